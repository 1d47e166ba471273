"""What `plan --diff` prints."""

import io
from dataclasses import replace

from bevel_tui.cli.output.changes import text
from bevel_tui.cli.output.plan_summary import print_plan
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.operations.deploy.plan_diff import Change, Preview, value_differences
from bevel_tui.records.effects import make_effect

RESTART = make_effect("nodes-restart", "validator", "4 validators of bank restart one at a time")


def summarize(*changes, effects=()):
    stream = io.StringIO()
    print_plan(TextStream(stream), "net", Preview(effects, changes))
    return stream.getvalue().splitlines()


def test_a_removed_node_is_one_line_without_its_releases():
    loss = replace(make_effect("nodes-remove", "validator", "validator-5 is removed with its data"), is_loss=True)
    removal = Change("east/bank/validator-5", "remove", "no longer in the preset", "remove", needs="validator-5")
    ports = Change("east/gateway", "upgrade", "values differ", differences=tuple(value_differences({"a": 1}, {"a": 2})))
    assert summarize(ports, removal, effects=(loss,)) == [
        "Network net would change, but only with your consent.",
        "",
        "  - validator-5 is removed with its data",
        "",
        "Use -o wide to see the 2 steps and the changed values.",
    ]


def test_no_refusal_and_no_loss_is_left_out():
    refusals = [Change(f"east/org{n}", "refuse", f"keys {n} are missing", "refuse") for n in range(9)]
    removals = [Change(f"east/org/job{n}", "remove", "it has data", "remove", needs="org") for n in range(9)]
    lines = summarize(
        *removals, *refusals, Change("west", "remove", "it no longer exists", "remove"), effects=(RESTART,)
    )
    assert lines[0] == "Network net cannot be deployed with this preset."
    assert lines[2:11] == [f"  ✗ east/org{n}: keys {n} are missing" for n in range(9)]
    assert lines[11] == f"  - remove {', '.join(change.step for change in removals)}: it has data"
    assert lines[12] == "  - remove west: it no longer exists"


def test_a_long_value_is_shown_once_and_where_it_differs():
    old, new = ({"config": f"{'x' * 300} level={level} {'y' * 300}"} for level in ("INFO", "DEBUG"))
    differences = tuple(value_differences(old, new))
    upgrades = [
        Change(f"east/bank/validator-{n}", "upgrade", "values differ", differences=differences) for n in range(4)
    ]
    (line,) = (line for line in summarize(*upgrades, effects=(RESTART,)) if "config:" in line)
    before, after = line.split(" -> ")
    assert ("level=INFO" in before, "level=DEBUG" in after, len(line) < 160) == (True, True, True)


def test_changes_end_with_their_number_by_kind():
    repair = Change("east/org/node", "repair", "StatefulSet node is scaled to 0")
    install = Change("west/org/node", "install", "it is not installed", group="add")
    assert text("net", Preview(changes=(repair,))).splitlines()[-1] == "Plan: 1 to change."
    assert text("net", Preview(changes=(repair, install))).splitlines()[-1] == "Plan: 1 to add, 1 to change."
