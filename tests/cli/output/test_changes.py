"""What `plan --diff` prints."""

import io
import json
from dataclasses import replace

from bevel_tui.cli.output.changes import print_plan, to_json
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.operations.deploy.plan_diff import Change, Preview, value_differences
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.effects import make_effect
from bevel_tui.records.errors import BevelError, Code

UPGRADE = Change("east/gateway", "upgrade", "values differ")
ROWS = (
    ChangeRow(sign="+", subject="bank/peer1", detail="in west"),
    ChangeRow(sign="~", subject="channel loans: batch timeout", old="2s", new="1s", restarts=()),
    ChangeRow(sign="-", subject="shop/peer2", detail="in east", data="deleted"),
)


def summarize(preview, *, wide=False, width=0, encoding="utf-8"):
    stream = io.TextIOWrapper(io.BytesIO(), encoding)
    print_plan(TextStream(stream, width=width), "net", preview, wide=wide)
    return stream.buffer.getvalue().decode().splitlines()


def test_the_counts_match_the_rows_and_releases_are_left_out():
    removed = make_effect("nodes-remove", "peer", "shop/peer2 is removed with its data")
    deleted = replace(make_effect("data-deleted", "east", "the run deletes a volume", "warning"), is_loss=True)
    removal = Change("east/shop/peer2", "remove", "no longer in the preset", "remove", needs="peer2")
    assert summarize(Preview((removed, deleted), (UPGRADE, removal), rows=ROWS), width=80) == [
        "Network net: 1 to add, 1 to change, 1 to remove, but only with your consent.",
        "",
        "  + bank/peer1                    in west",
        "  ~ channel loans: batch timeout  2s → 1s  no restart",
        "  - shop/peer2                    in east  deletes its keys and data",
        "",
        "  ! the run deletes a volume",
        "",
        "Use -o wide for the Helm releases and their values.",
    ]


def test_a_row_wraps_on_a_terminal_but_not_in_a_pipe():
    row = ChangeRow(sign="~", subject="pods: labels", old="old " * 9, new="new " * 9, restarts=("9 peers of bank",))
    preview = Preview(changes=(UPGRADE,), rows=(row,))
    assert max(map(len, summarize(preview, width=60))) < 60
    assert (
        summarize(preview, encoding="ascii")[2] == f"  ~ pods: labels  {row.old} -> {row.new}  restarts 9 peers of bank"
    )


def test_no_refusal_is_left_out():
    refusals = tuple(Change(f"east/org{n}", "refuse", f"keys {n} are missing", "refuse") for n in range(9))
    lines = summarize(Preview(changes=refusals))
    assert lines[0] == "Network net cannot be deployed with this preset."
    assert lines[2:11] == [f"  ✗ east/org{n}: keys {n} are missing" for n in range(9)]


def test_the_effects_of_a_refused_run_are_only_in_the_wide_output():
    restarts = make_effect("nodes-restart", "peer", "bank/peer0 restarts")
    preview = Preview((restarts,), (UPGRADE,), rows=ROWS, error=BevelError(Code.DESTRUCTIVE, "It needs a new ledger."))
    assert summarize(preview) == ["Network net cannot be deployed with this preset."]
    assert "  • bank/peer0 restarts" in summarize(preview, wide=True)


def test_json_says_which_effects_are_permanent():
    restarts = make_effect("nodes-restart", "peer", "bank/peer0 restarts")
    preview = Preview((restarts, replace(restarts, is_one_way=True)), (UPGRADE,))
    assert [effect["permanent"] for effect in json.loads(to_json("net", preview))["effects"]] == [False, True]


def test_a_long_helm_value_is_shown_once_and_where_it_differs():
    old, new = ({"config": f"{'x' * 300} level={level} {'y' * 300}"} for level in ("INFO", "DEBUG"))
    differences = tuple(value_differences(old, new))
    upgrades = tuple(replace(UPGRADE, step=f"east/bank/validator-{n}", differences=differences) for n in range(4))
    (line,) = (line for line in summarize(Preview(changes=upgrades), wide=True) if "config:" in line)
    before, after = line.split(" -> ")
    assert ("level=INFO" in before, "level=DEBUG" in after, len(line) < 170) == (True, True, True)
