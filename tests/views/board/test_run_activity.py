"""The names of running steps, the slow step and the clusters' panels."""

from bevel_tui import api
from bevel_tui.operations.deploy.run.outcome_exit_code import to_planned_step
from bevel_tui.records import events as ev
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.run_activity import draw_cluster_panels, draw_slow_step, name_work
from bevel_tui.views.state import RunView


def start_run():
    steps = tuple(map(to_planned_step, api.plan(api.load("fabric-two-clusters")).steps))
    return RunView.of([ev.RunStarted(network="n", plan="p", platform="fabric", clusters=("east", "west"), steps=steps)])


def test_releases_are_named_after_their_purpose():
    view = start_run()
    names = {name_work(view, step) for step in view.steps.values()}
    assert names >= {"gateway", "carrier's CA", "carrier/peer0", "channel allchannel", "carrier/peer0 joins allchannel"}
    view.command = "destroy"
    assert "carrier/peer0 joins allchannel" not in {name_work(view, step) for step in view.steps.values()}


def test_the_slow_step_shows_its_newest_event_and_no_log_line():
    view = start_run()
    there = {"step": "west/carrier-net/peer0", "cluster": "west"}
    for event, latest in (
        (ev.StepStarted(time=1, kind="release", **there), "started"),
        (ev.StepWaiting(time=2, waiting_for=("its volume",), **there), "waiting for its volume"),
        (ev.LogLine(time=3, source="a/b/c", text="Opening the ledger", **there), "waiting for its volume"),
        (ev.ResourceChanged(time=4, kind="Pod", name="peer0-0", state="ready", **there), "Pod peer0-0: ready"),
    ):
        view.apply(event)
        (line,) = draw_slow_step(view, 9, Canvas(120))
        assert strip_styles(line) == f"  west  carrier/peer0: {latest} (8 s)"
    assert draw_slow_step(view, 4, Canvas(120)) == []


def test_a_panel_lists_its_running_steps_before_the_finished_ones():
    view = start_run()
    there = {"kind": "release", "cluster": "west"}
    view.apply(ev.StepStarted(time=1, step="west/carrier-net/carrier-ca", **there))
    view.apply(ev.StepFinished(time=3, step="west/carrier-net/carrier-ca", outcome="ok", duration=2, **there))
    view.apply(ev.StepStarted(time=3, step="west/carrier-net/peer0", **there))
    assert list(map(strip_styles, draw_cluster_panels(view, 9, Canvas(51, 4, unicode=False)))) == [
        "+- east ----------------+ +- west ----------------+",
        "|                       | | * peer0           6 s |",
        "|                       | | + CA              2 s |",
        "+-----------------------+ +-----------------------+",
    ]


def test_a_partner_s_steps_are_left_out_of_the_panels():
    view = start_run()
    view.apply(ev.StepStarted(time=1, step="west/carrier-net/peer0", kind="release", cluster="west"))
    view.others = {"carrier": "west"}
    assert "peer0" not in "".join(map(strip_styles, draw_cluster_panels(view, 9, Canvas(80, 6))))
