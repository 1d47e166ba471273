"""The panel of running steps: their names, their latest lines and the queue."""

from bevel_tui import api
from bevel_tui.operations.deploy.run.outcome_exit_code import to_planned_step
from bevel_tui.records import events as ev
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.deployment.run_activity import draw_activity, draw_recent_logs, name_work
from bevel_tui.views.state import RunView


def start_run():
    steps = tuple(map(to_planned_step, api.plan(api.load("fabric-two-clusters")).steps))
    return RunView.of([ev.RunStarted(network="n", plan="p", platform="fabric", clusters=("east", "west"), steps=steps)])


def read_panel(view):
    return [" ".join(strip_styles(line).strip("│").split()) for line in draw_activity(view, 9, Canvas(120, 20))[1:-1]]


def test_releases_are_named_after_their_purpose():
    view = start_run()
    names = {name_work(view, step) for step in view.steps.values()}
    assert names >= {"gateway", "carrier's CA", "carrier/peer0", "channel allchannel", "carrier/peer0 joins allchannel"}
    view.command = "destroy"
    assert "carrier/peer0 joins allchannel" not in {name_work(view, step) for step in view.steps.values()}


def test_spare_room_shows_the_newest_log_lines():
    view = start_run()
    for number in range(9):
        view.apply(ev.LogLine(step="west/carrier-net/peer0", source="a/b/c", text=str(number), about="output"))
    rows = [strip_styles(line).strip("│").split() for line in draw_recent_logs(view, Canvas(120, 8))[1:-1]]
    assert rows == [["carrier/peer0", str(number)] for number in range(3, 9)]
    assert draw_recent_logs(view, Canvas(120, 7)) == []


def test_a_step_shows_its_newest_line_and_the_queue_takes_one():
    view = start_run()
    there = {"step": "west/carrier-net/peer0", "cluster": "west"}
    for event, latest in (
        (ev.StepStarted(time=1, kind="release", **there), "started"),
        (ev.StepWaiting(time=2, waiting_for=("its volume",), **there), "waiting for its volume"),
        (ev.LogLine(time=3, source="a/b/c", text="Opening the ledger", **there), "Opening the ledger"),
        (ev.ResourceChanged(time=4, kind="Pod", name="peer0-0", state="ready", **there), "Pod peer0-0: ready"),
    ):
        view.apply(event)
        step, queue = read_panel(view)
        assert step == f"◐ west carrier/peer0 00:08 {latest}"
        assert queue.startswith(f"· {len(view.steps) - 1} steps queued: gateways, DNS, CAs")
