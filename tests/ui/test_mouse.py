"""The wizard with the mouse alone. Each click goes to a text that the user can see."""

from __future__ import annotations

import pytest

from bevel_tui.network import load
from bevel_tui.ui.wizard.session import Hooks
from tests.ui.snapshot import read_screen, run_app, settle
from tests.ui.wizard import DeployRequests, get_current_step, open_wizard, ready_context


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


@pytest.mark.repeated
@pytest.mark.parametrize(("size", "next_step"), [((80, 24), "^n"), ((140, 40), " ›")], ids=["footer", "buttons"])
async def test_the_mouse_alone_deploys_a_network(size, next_step, monkeypatch, tmp_path):
    deployed = DeployRequests()
    app, setup = open_wizard(
        monkeypatch, tmp_path, map(ready_context, ("oslo", "lima", "rome")), hooks=Hooks(deploy=deployed)
    )
    async with run_app(app, size) as pilot:
        await click(pilot, "• New network")
        for box in ("[ ]  oslo", "[ ]  lima", "[ ]  rome", "[x]  lima"):
            await click(pilot, box)
        assert (get_current_step(pilot), setup.draft.contexts) == ("clusters", ("oslo", "rome"))
        for text in (
            next_step,
            "○ Hyperledger Fabric",
            next_step,
            next_step,
            "None are needed",
            next_step,
            "Everyone",
            next_step,
        ):
            await click(pilot, text)
        for text in (
            "Nodes  ",
            "+ Add",
            "+ Add",
            "- Remove",
            "○ rome",
            next_step,
            "Size  ",
            "For a trial",
            next_step,
            next_step,
        ):
            await click(pilot, text)
        await click(pilot, "Save your answers as")
        await click(pilot, "enter Save")
    network = deployed.calls[0][0]
    assert network == load.load("fabric-network.yaml")
    assert all(cluster.domain.endswith(".sslip.io") for cluster in network.clusters)
    assert [organization.cluster for organization in network.organizations] == ["oslo", "rome", "rome"]
    assert network.pods.size == "small"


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
