"""A narrow screen shortens or wraps a name between its parts, never inside one."""

import pytest

from bevel_tui.records import events as ev
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.views.board.run_activity import draw_slow_step
from bevel_tui.views.state import RunView


def plain(lines):
    return ["".join(text for text, _ in line) for line in lines]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("peer0.carrier-net.west.example.com", ["x peer0.carrier-net.", "  west.example.com"]),
        ("https://rpc.maker.example.com/path", ["x https://rpc.maker.", "  example.com/path"]),
        ("besu-node-validator-carrier-1", ["x besu-node-validator-", "  carrier-1"]),
        ("0123456789" * 3, ["x 01234567890123456789", "  0123456789"]),
    ],
)
def test_a_long_name_wraps_between_its_parts(name, expected):
    assert plain(wrap(Canvas(22), "x ", name)) == expected


def draw_first_step(*events):
    steps = (
        ev.PlannedStep(id="east/namespace/ingress-controller", kind="namespace", cluster="east"),
        ev.PlannedStep(
            id="gateway", kind="release", cluster="east", release="validator-with-a-long-name-1", is_node=True,
            needs=("east/namespace/ingress-controller",),
        ),
    )  # fmt: skip
    started = ev.RunStarted(time=0, network="n", plan="p", platform="besu", clusters=("east",), steps=steps)
    return plain(draw_slow_step(RunView.of([started, *events]), 9.0, Canvas(80)))[0].removesuffix(" (9 s)")


@pytest.mark.parametrize(
    ("reason", "message", "shown"),
    [
        ("Service haproxy-ingress: no address yet", "no address yet", ": no address yet"),
        ("the pods of StatefulSet besu-node-validator-1", "", ": waiting for the pods of StatefulSet…"),
        ("the name of a server (ns1.example.org: no such name)", "", ": waiting for the name of a server…"),
    ],
)
def test_a_long_wait_loses_whole_words(reason, message, shown):
    there = {"time": 0, "step": "gateway", "cluster": "east"}
    service = ev.ResourceChanged(kind="Service", name="haproxy-ingress", state="pending", message=message, **there)
    events = ev.StepStarted(kind="release", **there), service, ev.StepWaiting(waiting_for=(reason,), **there)
    assert draw_first_step(*events).endswith(shown)
