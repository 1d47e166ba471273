"""What the board of a deployment on eight clusters costs, as a share of one core (aim: less than 5 %).

    .venv/bin/python benchmarks/drawing.py

The screen looks at a run ten times a second. This measures the worst case, in which a step starts or ends before each look:
the model, the layout, and Textual's painting of the widget. Processor time counts, because other programs disturb it less.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator

from textual.app import ComposeResult

from bevel_tui import api
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.operations.deploy.run.outcome_exit_code import to_planned_step
from bevel_tui.records import events
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.deployment.run_screen import REDRAW_EVERY
from bevel_tui.ui.widgets.board_view import BoardView
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.state import RunView

CLUSTERS = 8


class BoardScreen(BaseScreen):
    """Only the board."""

    def body(self) -> ComposeResult:
        yield BoardView()


def play_run() -> Iterator[events.AnyEvent]:
    """The events of a Fabric network with an organization in each cluster."""
    draft = Draft()
    draft.pick([f"cluster-{number}" for number in range(CLUSTERS)])
    draft.set(("platform", "type"), "fabric")
    draft.set(("clusters", 0, "domain"), "cluster-0.example.org")
    draft.set(("~", "reach"), "everyone")
    network = draft.evaluate().network
    if network is None:
        raise SystemExit(draft.evaluate().errors)
    plan = api.plan(network)
    steps = tuple(map(to_planned_step, plan.steps))
    yield events.RunStarted(network=network.name, plan=plan.id, platform="fabric", clusters=plan.clusters, steps=steps)
    for step in steps:
        yield events.StepStarted(step=step.id, kind=step.kind, cluster=step.cluster)
        yield events.StepFinished(step=step.id, kind=step.kind, cluster=step.cluster, outcome="ok", duration=1.0)


async def measure(size: tuple[int, int]) -> None:
    """Print the time of one look, and its share of a core."""
    app = BevelApp(BoardScreen())
    view = RunView()
    run = list(play_run())
    async with app.run_test(size=size):
        drawing = app.screen.query_one(BoardView)
        began = time.process_time()
        for event in run:
            view.apply(event)
            drawing.show_board(build_run_board(view), size[1] // 2)
            drawing.render_lines(drawing.size.region)
        seconds = (time.process_time() - began) / len(run)
    print(
        f"{size[0]}x{size[1]}, {len(view.steps)} steps: {seconds * 1000:.1f} ms for a frame, {seconds / REDRAW_EVERY:.1%} of a core"
    )


if __name__ == "__main__":
    for terminal_size in ((80, 24), (140, 45)):
        asyncio.run(measure(terminal_size))
