"""What the views say about a run is true: its counts, its causes, its estimate and its time."""

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.operations.deploy.run.outcome_exit_code import to_planned_step
from bevel_tui.records import events as ev
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import RollbackStarted, RunStarted
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.deployment.preparation import Preparation
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.deployment.run_progress import draw_bar
from bevel_tui.views.deployment.step_names import qualify_step_name
from bevel_tui.views.state import RunView
from tests.sample_events import IMAGE

ORGANIZATIONS = ("bank", "carrier", "store")


def start(*, time=0.0, **more):
    common = {"kind": "release", "cluster": "east", "release": "peer0", "is_node": True, "estimate": 60, **more}
    steps = tuple(ev.PlannedStep(id=name, organization=name, **common) for name in ORGANIZATIONS)
    return ev.RunStarted(time=time, network="n", plan="p", platform="fabric", clusters=("east",), steps=steps)


def begin(step, kind="release", time=1.0):
    return ev.StepStarted(time=time, step=step, kind=kind, cluster="east")


def end(step, outcome, kind="release"):
    return ev.StepFinished(time=2, step=step, kind=kind, cluster="east", outcome=outcome)


def test_only_the_steps_that_have_succeeded_are_done():
    view = RunView.of([start(), end("bank", "ok"), end("carrier", "failed"), end("store", "skipped")])
    assert "".join(text for text, _ in draw_bar(view, Canvas(40))[0]).endswith(" 1/3")


def test_one_missing_image_is_one_problem_with_three_places():
    view = RunView.of([start()])
    for name in ORGANIZATIONS:
        view.apply(ev.FindingRaised(step=name, finding=IMAGE.model_copy(update={"namespace": name})))
        view.apply(end(name, "failed"))
    assert [problem.places for problem in list_run_problems(view)] == [tuple(f"{name}/peer0" for name in ORGANIZATIONS)]


@pytest.mark.parametrize(
    "event",
    [
        ev.DnsWaiting(step="bank", cluster="east", domain="east.test", records=()),
        ev.RunPaused(),
        ev.RunHeld(steps=("store",)),
        ev.FindingRaised(step="bank", finding=IMAGE),
        ev.Notice(time=600, text="ten minutes later"),
    ],
    ids=lambda event: event.type,
)
def test_no_estimate_while_the_end_is_unknown(event):
    view = RunView.of([start(), begin("bank")])
    assert view.estimate_time_left() == 60
    view.apply(event)
    assert view.estimate_time_left() is None


def test_a_repair_draws_installed_nodes_as_present():
    board = build_run_board(RunView.of([start(existed=True), begin("carrier")]))
    assert [row.cells["PEER"].state for row in board.rows] == ["ok", "ok", "ok"]


def test_local_clusters_are_steps_and_their_time_counts():
    view = RunView.of(
        [begin("east/cluster", "cluster", time=100), end("east/cluster", "ok", "cluster"), start(time=160)]
    )
    view.apply(ev.RunFinished(time=190, outcome="ok", exit_code=0, duration=30))
    assert view.elapsed() == 90
    starting = build_run_board(RunView.of([begin("east/cluster", "cluster")]))
    assert (starting.verdict.sentence, starting.rows[0].cluster) == ("Starting the clusters on this machine", "east")


async def test_a_preparation_yields_its_events_and_can_be_stopped():
    cancel = Cancellation()

    async def work(emit):
        emit(begin("east/cluster", "cluster"))
        await asyncio.Event().wait()

    events = Preparation(work, cancel).follow()
    assert (await anext(events)).step == "east/cluster"
    cancel.request()
    with pytest.raises(BevelError) as stopped:
        await anext(events)
    assert stopped.value.code == Code.INTERRUPTED


def test_the_bar_shows_progress_without_colour():
    view = RunView.of([start(), end("bank", "ok")])
    bar = "".join(text for text, _ in draw_bar(view, Canvas(22))[0])
    assert bar == "  " + "━" * 5 + "─" * 10 + "  1/3"


@pytest.mark.parametrize("preset", ["besu-two-clusters", "fabric-two-clusters"])
def test_steps_in_one_cluster_have_different_names(preset):
    steps = tuple(map(to_planned_step, api.plan(api.load(preset)).steps))
    started = RunStarted(network="n", plan="p", platform="", clusters=(), steps=steps)
    undone = tuple(step.model_copy(update={"id": f"rollback:{step.id}"}) for step in steps if step.release)
    view = RunView.of([started, RollbackStarted(steps=undone)])
    names = [(step.cluster, qualify_step_name(step)) for step in view.steps.values()]
    assert len(set(names)) == len(names)
