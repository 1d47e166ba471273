"""`status` and `diagnose` print the board that the dashboard has, and `status` keeps to its budgets."""

import io
import math
import re
from dataclasses import replace
from functools import cache, partial
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from bevel_tui import api
from bevel_tui.cli.common.status_preview import build_partial_board
from bevel_tui.cli.output.status import print_diagnosis, print_status
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.health.evaluate import EARLIER_STATUS_FACT
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.network.load import parse_stored
from bevel_tui.network.save import dump
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.records.invocation import Invocation, set_invocation
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.layout import draw_board, draw_mark
from bevel_tui.views.board.model import CLIENTS, DNS, CellAddress
from bevel_tui.views.board.running_network import build_board
from bevel_tui.views.board.unknown_cells import explain_unknown_cells
from bevel_tui.views.local_findings import adapt_findings
from bevel_tui.views.situation.evaluate import evaluate_situations
from tests.diagnosis.ledger_snapshots import describe_network, take_snapshot
from tests.diagnosis.write_trials import WALLET, add_write_trials
from tests.laws.generated_ledgers import CLUSTERS, LedgerWorld, observe_ledger
from tests.laws.sample_networks import NODES, make_network
from tests.marks import repeat_except
from tests.sampling import count_examples
from tests.ui.dashboard import sample_snapshots
from tests.ui.dashboard.sample_snapshots import two_networks

REAL = Path(__file__).parents[1] / "diagnosis" / "real"


def observe_pods(ledger):
    """Return a snapshot like that of `--no-checks`."""
    network = make_network(ledger)
    return take_snapshot(build_network_facts(network, dump(network)), lambda _: "")


def observe_hung_nodes(network, nodes=()):
    return observe_ledger(LedgerWorld(network, dict.fromkeys(nodes, "hung"), frozenset(), frozenset()))


SAMPLES = ("healthy", "partitioned", "two_faults", "unfinished", "before_first_query", "with_unreachable_cluster")
SNAPSHOTS = {
    **{path.name.partition(".")[0]: partial(api.load_snapshot, path) for path in sorted(REAL.glob("*.json.gz"))},
    **{name: getattr(sample_snapshots, name) for name in SAMPLES},
    **{f"{ledger}-pods": partial(observe_pods, ledger) for ledger in NODES},
}


#: the boards that differ most in their marks, causes and unknown cells
TELLING = (
    *SAMPLES,
    "besu-absent-validators",
    "besu-leaked-subscriptions",
    "besu-their-validator-stopped",
    "fabric-chaincode-port",
    "fabric-hung-server-lost-queries",
    "fabric-stale-override-after-restart",
    "fabric-their-gateway-stopped",
    "fabric-their-servers-stopped",
    "fabric-wrong-tls-secret-after-start",
    "indy-pods",
)
each_snapshot = pytest.mark.parametrize("name", repeat_except(SNAPSHOTS, *TELLING))


def examine(snapshot):
    diagnosis = adapt_findings(api.diagnose(snapshot), snapshot)
    situation = next(iter(evaluate_situations(snapshot, diagnosis).values()))
    return snapshot, diagnosis, situation, build_board(snapshot, situation)


@cache
def load(name):
    return examine(SNAPSHOTS[name]())


def run(command, snapshot, diagnosis, width=80, *, unicode=True, **options):
    printer = TextStream(io.StringIO(), width=width)
    printer.unicode = unicode
    command(printer, snapshot, diagnosis, **options)
    return printer.stream.getvalue()


def assert_same_cells(snapshot, diagnosis, board, width, *, unicode):
    drawn = draw_board(board, Canvas(width, unicode=unicode))
    for command in (print_status, print_diagnosis):
        lines = run(command, snapshot, diagnosis, width, unicode=unicode).split("\n\n")[1].splitlines()
        assert lines == [strip_styles(line) for line in drawn.lines]
        assert max(map(len, lines)) <= width
        for address, (line, columns) in drawn.places.items():
            cell = board.find_cell(address)
            text = lines[line][columns.start : columns.stop].strip()
            signs = "".join(draw_mark(mark.state, unicode=unicode)[0] for mark in cell.marks)
            numbers = ",".join(map(str, sorted({mark.cause for mark in cell.marks} - {0})))
            assert text in {" ".join(filter(None, (signs, numbers, words))) for words in (cell.words, cell.short_words)}


@each_snapshot
def test_both_commands_print_the_cells_of_the_board(name):
    snapshot, diagnosis, _, board = load(name)
    assert_same_cells(snapshot, diagnosis, board, 80, unicode=False)
    assert_same_cells(snapshot, diagnosis, board, 200, unicode=True)


@settings(max_examples=count_examples(8, 25), deadline=None)
@given(st.data(), st.sampled_from(["fabric", "besu"]), st.integers(80, 200), st.booleans())
def test_both_commands_print_the_cells_of_the_board_whichever_nodes_hang(data, ledger, width, unicode):
    network = describe_network(ledger, *((*place, 2, 1) for place in CLUSTERS.items()), chaincodes=False)
    hung = data.draw(st.sets(st.sampled_from(read_shape(network.document).nodes), max_size=4))
    snapshot, diagnosis, _, board = examine(observe_hung_nodes(network, hung))
    assert_same_cells(snapshot, diagnosis, board, width, unicode=unicode)
    for node in hung:
        marks = board.find_cell(CellAddress(node.organization, node.role.upper())).marks
        assert [mark.state != "ok" for mark in marks if mark.release == node.release] == [True]


@each_snapshot
def test_each_number_on_the_board_has_a_cause_of_three_lines_or_five_with_a_manual_change(name):
    snapshot, diagnosis, situation, board = load(name)
    text = run(print_status, snapshot, diagnosis).replace(f"     {situation.explanation.outlook}\n", "", 1)
    causes = dict(re.findall(r"^[✗!i] (\d+) {2}(.*\n(?: {5}.*\n)*)", text, re.MULTILINE))
    numbers = {mark.cause for row in board.rows for cell in row.cells.values() for mark in cell.marks} - {0}
    assert numbers <= set(map(int, causes))
    for number, lines in causes.items():
        cause = situation.explanation.causes[int(number) - 1]
        most_lines = 5 if cause.finding.facts.change else 3
        if not cause.differences:
            assert sum(math.ceil(len(line) / 80) for line in f"✗ 1  {lines}".splitlines()) <= most_lines
    detailed = run(print_diagnosis, snapshot, diagnosis, 0)
    for number, cause in enumerate(situation.explanation.causes[:5], start=1):
        assert re.search(rf"^[✗!i] {number} .*\[{cause.finding.code}\]$", detailed, re.MULTILINE)


@each_snapshot
def test_each_question_mark_has_a_line_that_says_why(name):
    snapshot, diagnosis, _, board = load(name)
    drawn = "\n".join(map(strip_styles, draw_board(board, Canvas(200)).lines))
    doubts = explain_unknown_cells(board, snapshot)
    assert sum(map(len, doubts.values())) == len(re.findall(r"\?|unknown|not tested", drawn))
    lines = run(print_status, snapshot, diagnosis, 0).splitlines()
    for reason in doubts:
        assert reason and any(line.startswith("? ") and line.endswith(f": {reason}") for line in lines)


@each_snapshot
def test_the_preview_never_reports_success_or_a_tick_without_a_test(name):
    snapshot, *_ = load(name)
    board = build_partial_board(snapshot)
    assert board.verdict.sign != "ok"
    assert all(row.cells[CLIENTS].state != "ok" for row in board.rows if CLIENTS in row.cells)
    unasked = build_partial_board(replace(snapshot, checks=(), answers=(), ledgers=()))
    assert "ok" not in {mark.state for row in unasked.rows for cell in row.cells.values() for mark in cell.marks}


def test_a_warning_about_a_cluster_has_its_reason():
    snapshot, diagnosis, *_ = load("besu-deleted-class-slow-api")
    text = run(print_status, snapshot, diagnosis)
    assert "\n  ! 3 west " in text
    assert "\n! 3  The API server for cluster west took 2.1 s to respond to a small request.\n" in text


@pytest.mark.parametrize("command", [print_status, print_diagnosis])
def test_a_working_ledger_is_not_said_to_need_several_repairs(command):
    snapshot, diagnosis, *_ = load("two_faults")
    assert "2 causes" not in run(command, snapshot, diagnosis)


def test_a_raw_log_line_needs_wide_output():
    snapshot, diagnosis, *_ = load("fabric-read-only-orderers")
    assert "panic:" not in run(print_status, snapshot, diagnosis, 0)
    assert "panic:" in run(print_status, snapshot, diagnosis, 0, wide=True)


def test_of_twenty_organizations_only_the_faulty_one_keeps_its_row():
    members = ((f"org{number}", f"site{number}", int(number < 3), 1) for number in range(20))
    network = describe_network("besu", *members)
    hung = [node for node in read_shape(network.document).nodes if node.organization == "org16"]
    snapshot, diagnosis, *_ = examine(add_write_trials(observe_hung_nodes(network, hung), WALLET))
    _, row, rest, _ = run(print_status, snapshot, diagnosis).split("\n\n")[1].splitlines()
    assert (row.split()[1], rest) == ("org16", "  ● 19 other organizations without a fault")
    assert len(run(print_status, snapshot, diagnosis, wide=True).split("\n\n")[1].splitlines()) == 22


def test_each_of_several_networks_has_its_own_verdict():
    snapshot = replace(two_networks(), checks=sample_snapshots.healthy().checks)
    verdicts = re.findall(
        r"^(\S \S+) .* (\w+) · simulated · (?:Besu|Fabric)",
        run(print_status, snapshot, api.diagnose(snapshot)),
        re.MULTILINE,
    )
    assert verdicts == [("✓ besu-two-clusters", "Healthy"), ("? other", "Unknown")]


def test_a_stopped_network_is_resumed_without_the_edits_in_a_file():
    snapshot = sample_snapshots.stopped()
    set_invocation(Invocation("status", preset="edited.yaml", network="besu-two-clusters"))
    try:
        lines = run(print_status, snapshot, api.diagnose(snapshot)).splitlines()
    finally:
        set_invocation(None)
    assert "To resume it: bevel-tui deploy besu-two-clusters" in lines


def observe_consortium():
    """Return what carrier's operator sees, who runs only the cluster west."""
    network = describe_network("besu", ("maker", "east", 1, 0), ("carrier", "west", 2, 1), ("bank", "north", 1, 0))
    preset = parse_stored(network.document, source="test")
    organizations = tuple(one.model_copy(update={"managed": one.name == "carrier"}) for one in preset.organizations)
    preset = preset.model_copy(update={"organizations": organizations})
    network = build_network_facts(preset, dump(preset))
    return observe_ledger(LedgerWorld(network, {}, frozenset(), frozenset({"east", "north"})))


def test_other_operators_have_rows_and_their_clusters_are_no_mistake():
    snapshot, diagnosis, _, board = examine(observe_consortium())
    assert [(row.organization, row.is_external) for row in board.rows] == [
        ("maker", True),
        ("carrier", False),
        ("bank", True),
    ]
    assert_same_cells(snapshot, diagnosis, board, 80, unicode=True)
    text = run(print_status, snapshot, diagnosis)
    assert text.count("(theirs)") == 2 and "kubeconfig" not in text


def test_a_lookup_that_failed_during_a_run_earns_no_tick():
    snapshot = sample_snapshots.healthy()
    lookup = next(check for check in snapshot.checks if (check.id, check.cluster) == ("dns-resolves", "west"))
    set_aside = lookup.model_copy(update={"status": "skipped", "facts": {EARLIER_STATUS_FACT: "failed"}})
    snapshot = replace(snapshot, checks=tuple(set_aside if check is lookup else check for check in snapshot.checks))
    situation = next(iter(evaluate_situations(snapshot, api.diagnose(snapshot)).values()))
    assert [row.cells[DNS].state for row in build_board(snapshot, situation).rows] == ["ok", "unknown"]


def test_every_node_of_a_missing_context_is_unknown():
    snapshot = api.load_snapshot(REAL / "fabric-tag-pushed-again.json.gz")
    snapshot = replace(snapshot, clusters=tuple(one for one in snapshot.clusters if one.cluster != "north"))
    snapshot = replace(snapshot, checks=tuple(check for check in snapshot.checks if check.cluster != "north"))
    situation = next(iter(evaluate_situations(snapshot, api.diagnose(snapshot)).values()))
    assert "north" in snapshot.unseen
    assert build_board(snapshot, situation).find_cell(CellAddress("bank", "CA")).state == "unknown"
