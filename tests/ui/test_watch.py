"""The way from a finished deployment to the dashboard."""

from __future__ import annotations

from typing import Any

from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import load
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.session import Deployment
from tests.ui.replayed_sessions import ReplayedSession, load_recording
from tests.ui.snapshot import read_screen, run_app, settle


async def test_finished_deployment_leads_to_the_dashboard() -> None:
    watched: list[Any] = []
    events = load_recording("besu-haproxy")
    app = BevelApp(BaseScreen(), clock=lambda: events[-1].time)
    async with run_app(app, (120, 40)) as pilot:
        deployment = Deployment(network=load("besu-haproxy"), options=RunOptions(), watch=watched.append)
        session = ReplayedSession(events, deployment=deployment)
        await session.ended()
        await app.push_screen(DeployScreen(session))
        await settle(pilot)
        assert "w Dashboard" in read_screen(app)
        await pilot.press("w")
        await settle(pilot)
        assert watched == [app]
