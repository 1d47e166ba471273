"""The demo ends with a healthy network if the user follows its suggestions, and leaves nothing behind if they quit."""

from __future__ import annotations

import pytest

from bevel_tui.cli.demo import build_app, start_demo
from tests.ui.deploy_user import DeployScreenUser
from tests.ui.pseudo_terminal import run_in_pseudo_terminal
from tests.ui.snapshot import press_yes, run_app, save_screenshot

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


async def follow(user: DeployScreenUser, *steps: tuple[str, ...]) -> None:
    """For each step, press its keys and wait for its texts."""
    for keys, *texts in steps:
        for key in keys.split():
            await user.press_keys(key)
        await user.wait_for_text(*texts)
        save_screenshot(user.app, f"demo-{user.app.guide.step}-{keys}-{texts[0][:4]}")


@pytest.mark.usefixtures("sandbox_in_process")
async def test_following_every_suggestion_ends_healthy():
    async with start_demo() as demo, run_app(app := build_app(demo), (80, 24)) as pilot:
        user = DeployScreenUser(app, pilot)
        await follow(
            user,
            ("", "Demo 1/5"),
            ("", "The network is running", "Healthy", "6, needs 4", "✓ carrier's client is writing"),
        )
        open_items = app.screen.source.list_open_items(demo.network.name)
        assert [item.state for item in open_items if item.topic == "access"] == ["ok"]
        await follow(
            user,
            ("b", "✓ transfer(0x"),
            ("ctrl+n", "The ledger survives", "Degraded", "✓ carrier's client is writing"),
            ("ctrl+n", "It has caught up", "Healthy", ", 0 failed"),
            ("ctrl+n", "Demo 3/5", "Down", "3 of 6, needs 4", "✗ carrier's client cannot write", "Undo manual changes"),
            ("a", "Repair network", "Not now"),
        )
        await press_yes(pilot)
        await follow(
            user,
            (
                "",
                "an upgrade that goes wrong",
                "✓ The repair of",
                "Healthy",
                "6, needs 4",
                "✓ carrier's client is writing",
            ),
            ("ctrl+n", "Press a to roll it back", "A change failed on", "✓ carrier's client is writing"),
            ("a", "Roll back demo", "Not now"),
        )
        await press_yes(pilot)
        await follow(user, ("", "set up your own network", "Healthy", "6, needs 4", "✓ carrier's client is writing"))
        await pilot.press("q")
    assert app.return_value == 0
    assert not app.wants_wizard
    assert len(app.sessions) == 3


def test_quitting_during_the_start_leaves_nothing_behind(tmp_path):
    with run_in_pseudo_terminal(tmp_path, "demo") as terminal:
        terminal.wait("Demo 1/5")
        terminal.text("q")
        assert terminal.ended() == 0
    assert terminal.said("open the wizard") and not terminal.said("Traceback")
    assert list(tmp_path.rglob("kubeconfig")) == []
