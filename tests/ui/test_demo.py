"""The demo ends with a healthy network, whether the user follows its suggestions or not."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui.cli.demo import PRESET, build_app
from bevel_tui.network.load import parse
from tests.ui.deploy_user import DeployScreenUser
from tests.ui.snapshot import run_app, save_screenshot

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


async def follow(user: DeployScreenUser, *steps: tuple[str, ...]) -> None:
    """For each step, press its keys and wait for its texts."""
    for keys, *texts in steps:
        for key in keys.split():
            await user.press_keys(key)
        await user.wait_for_text(*texts)
        save_screenshot(user.app, f"demo-{user.app.guide.step}-{keys}-{texts[0][:4]}")


async def test_following_every_suggestion_ends_healthy():
    app = build_app(parse(PRESET))
    async with run_app(app, (80, 24)) as pilot:
        user = DeployScreenUser(app, pilot)
        await follow(
            user,
            ("", "Demo 1/5", "Ready to deploy"),
            ("ctrl+n", "Demo 2/5", "Gateway", "◐"),
            ("ctrl+c", "their data will be lost"),
            ("n", "Press Ctrl+N to open the dashboard"),
            ("ctrl+n", "Press b to read", "✓ Client is writing"),
            ("b", "✓ transfer(0x"),
            ("ctrl+n", "The ledger survives", "DEGRADED", "✓ Client is writing"),
            ("ctrl+n", "It has caught up", "✓ HEALTHY", ", 0 failed"),
            ("ctrl+n", "Demo 4/5", "DOWN", "3 of 6, needs 4", "✗ Client cannot write", "Undo manual changes"),
            ("a", "Helm reapplies", "Not now"),
            ("y", "Demo 5/5", "✓ The repair of", "✓ HEALTHY", "6/6 nodes", "✓ Client is writing"),
        )
        await pilot.press("q")
    assert app.return_value == 0
    assert len(app.sessions) == 1


@pytest.mark.repeated
async def test_leaving_the_path_and_skipping_the_repair_ends_healthy():
    app = build_app(parse(PRESET))
    async with run_app(app, (140, 40)) as pilot:
        user = DeployScreenUser(app, pilot)
        await follow(
            user,
            ("", "Demo 1/5", "Ready to deploy"),
            ("ctrl+n", "Demo 2/5", "steps done"),
            ("p escape", "The deployment is still running"),  # paused, so that it cannot finish first
            ("ctrl+n p", "Press Ctrl+N to open the dashboard"),
            ("w", "6/6 nodes", "✓ HEALTHY"),
            ("ctrl+n escape", "return to the dashboard"),
            ("ctrl+n", "The ledger survives"),
            ("ctrl+t y ctrl+n", "Demo 3/5"),  # the firewall is removed while the links are being tested
        )
        while app.guide.step < 5:
            app.action_next()
            await asyncio.sleep(1)
        await follow(user, ("w", "Demo 5/5", "✓ HEALTHY", "6/6 nodes"))
