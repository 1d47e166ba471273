"""Opens the dashboard on recorded snapshots, waits until it is drawn, and reads the text of its tabs."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from textual.pilot import Pilot
from textual.screen import Screen

from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.lines import Lines
from tests.sample_events import T0
from tests.ui.dashboard.sample_snapshots import FakeWatch
from tests.ui.snapshot import run_app, settle


@asynccontextmanager
async def open_dashboard(
    fake_watch: FakeWatch,
    size: tuple[int, int] = (120, 40),
    *,
    readonly: bool = False,
    retried: list[str] | None = None,
) -> AsyncIterator[tuple[Pilot[Any], SnapshotSource]]:
    source = SnapshotSource(fake_watch, readonly=readonly, clock=lambda: T0)
    screen = DashboardScreen(source, retry=retried.append if retried is not None else None)
    async with run_app(BevelApp(screen, clock=lambda: T0), size) as pilot:
        await wait_until_drawn(pilot, source, 1)
        yield pilot, source


async def wait_until_drawn(pilot: Pilot[Any], source: SnapshotSource, revision: int) -> None:
    """Until the screen shows that many snapshots and actions."""
    while source.revision < revision and source.problem is None:
        assert pilot.app._exception is None
        await pilot.pause(0.02)
    redraw = getattr(pilot.app.screen, "redraw", None)
    if redraw is not None:
        redraw()
    await settle(pilot)


def read_tab_text(screen: Screen[Any], tab: str) -> str:
    """What a tab of an object says."""
    return "\n".join("".join(span for span, _ in line) for line in screen.query_one(f"#{tab}", Lines)._shown)
