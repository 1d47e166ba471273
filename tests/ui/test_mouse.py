"""The wizard with the mouse and the arrow keys. Each click goes to a text that the user can see."""

from __future__ import annotations

from tests.ui.snapshot import read_screen, run_app, settle
from tests.ui.wizard import open_wizard, ready_context


async def wait_for_final_screen(pilot):
    """Return the screen once all workers have finished and their results are drawn."""
    await settle(pilot)
    while not all(worker.is_finished for worker in pilot.app.workers):
        await pilot.app.workers.wait_for_complete()
        await settle(pilot)
    return read_screen(pilot.app)


async def click(pilot, text):
    """Click the last place that shows the text, and check that the screen reacts."""
    before = await wait_for_final_screen(pilot)  # the home screen rebuilds its list when its worker finishes
    lines = before.splitlines()
    rows = [row for row, line in enumerate(lines) if text in line]
    assert rows, f"no {text!r} in\n{before}"
    await pilot.click(offset=(lines[rows[-1]].index(text) + 1, rows[-1]))
    assert await wait_for_final_screen(pilot) != before, f"the click on {text!r} had no effect on\n{before}"


async def test_arrows_pass_through_choices_without_choosing(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path, [ready_context("oslo")])
    async with run_app(app, (80, 24)) as pilot:
        await click(pilot, "• New network")
        await click(pilot, "Review")
        await click(pilot, "Keys  ")
        before = setup.draft.document()
        await pilot.press("down", "down", "down")
        assert setup.draft.document() == before
        await pilot.press("space")
        await settle(pilot)
        assert "vault" in setup.draft.document()
