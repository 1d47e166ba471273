"""The dashboard's backup pauses writes only after a yes."""

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.wizard.network_actions import NetworkActions
from bevel_tui.ui.wizard.session import Setup
from tests.ui.deploy_states import Home


@pytest.mark.parametrize(("key", "answer"), [("y", True), ("n", False), ("escape", False)])
async def test_only_yes_accepts_the_pause(key, answer):
    app = BevelApp(Home())
    async with app.run_test() as pilot:
        actions = NetworkActions(app, Setup(), api.load("corda-two-clusters"))
        asking = asyncio.create_task(actions._ask_to_pause(["Writes will pause during this backup:"]))
        await pilot.pause()
        await pilot.press(key)
        assert await asking is answer
