"""Whatever has broken, the headline, the board, the node table, the incident page and the history tell one story."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.explanation.locations import add_node_names
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.snapshot_file import from_tree, load
from bevel_tui.network.save import dump
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.ledger_configuration import BlockingSetting, LedgerChange, LedgerConfiguration, SettingChange
from bevel_tui.text.display.state_labels import CAUSE
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.layout import draw_board
from bevel_tui.views.board.running_network import build_board
from bevel_tui.views.dashboard.changes import ChangeHistory
from bevel_tui.views.dashboard.node_rows import list_node_rows
from bevel_tui.views.dashboard.place_lines import describe_quorum
from bevel_tui.views.dashboard.repair_outcome import AppliedRepair, evaluate_repair
from bevel_tui.views.situation.chains import list_cluster_chains
from bevel_tui.views.situation.evaluate import evaluate_situations
from bevel_tui.views.snapshots.overview import overview
from tests.diagnosis.fixture_files import FILES, read_fixture
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    per_cluster,
    take_snapshot,
)
from tests.ui.dashboard.sample_snapshots import healthy
from tests.views.situation.marks import list_marks

STORED = sorted(Path(__file__).parents[2].rglob("*.json.gz"))
#: What the board may show for a node's mark in the table. It ticks no untested node, and puts a cause in one place.
BOARD_STATES = {
    CAUSE: {"cause"},
    "failed": {"cause", "affected"},
    "suspect": {"warning"},
    "warning": {"warning"},
    "affected": {"affected"},
    "unknown": {"unknown"},
    "waiting": {"running"},
    "absent": {"planned"},
    "stopped": {"stopped"},
    "ok": {"ok", "unknown"},
}


def sample(paths, step):
    """All of the paths, of which a default run takes every `step`-th."""
    return [
        pytest.param(path, id=f"{path.parent.name}-{path.stem}", marks=[pytest.mark.repeated] * bool(number % step))
        for number, path in enumerate(paths)
    ]


def check_agreement(snapshot):
    diagnosis = add_node_names(diagnose(snapshot), snapshot)
    situations = evaluate_situations(snapshot, diagnosis)
    chains = [chain for one in situations.values() for chain in one.chains] or list_cluster_chains(snapshot, diagnosis)
    shown = {root.id for chain in chains for root in chain.roots}
    shown |= {link.finding.id for chain in chains for link in chain.links if link.finding}
    assert shown >= {root.id for root in diagnosis.roots}
    if len(situations) != 1:
        return None
    (situation,) = situations.values()
    rows = overview(snapshot, diagnosis)
    board = build_board(snapshot, situation, keeps_untested=True)
    table = list_node_rows(snapshot, rows, situations)
    headline = f"{situation.state.word.upper()} {situation.state.text}"
    on_board = {
        (row.organization, mark.release): mark.state
        for row in board.rows
        for cell in row.cells.values()
        for mark in cell.marks
    }
    for row in table:
        if board.rows:
            assert on_board[row.organization.place.organization, row.name] in BOARD_STATES[row.mark]
        name = re.escape(f"{row.organization.place.organization}/{row.name}")
        if "DOWN" in headline and re.search(rf"{name} (is|are) not (ready|responding)", headline):
            assert row.condition.state == "failed"
        assert row.condition.words not in ("healthy", "leader") or row.mark in ("ok", "warning")
    check_board(snapshot, situation, board)
    check_page(situation, headline)
    check_history(snapshot, diagnosis, situations, headline)
    return situation


def check_board(snapshot, situation, board):
    kinds = {chain.roots[0].kind for chain in situation.chains if chain.links[0].state == CAUSE}
    for canvas in (Canvas(138), Canvas(78), Canvas(60)) if situation.nodes else ():
        is_marked = any("✗" in text for line in draw_board(board, canvas).lines for text, _ in line)
        assert is_marked or not kinds - {"Ledger", "Setting", "Clock"}, canvas
    passed = {(check.vantage, check.cluster) for check in snapshot.checks if check.status == "ok"}
    assert {link for link, mark in situation.links.items() if mark == "ok"} <= passed


def check_page(situation, headline):
    outcomes = {link.state for chain in situation.chains for link in chain.links if link.role == "outcome"}
    if "DOWN" in headline:
        assert outcomes == {"failed"}
        # Requests can also fail although every quorum holds, which the row of clients then shows.
        answers = [*(meter.answer for meter in situation.quorums), *situation.clients.values()]
        assert "no" in answers or not answers
    stopped = {node.name for node in situation.nodes if node.condition.state == "failed" and not node.has_ready_pod}
    assert stopped.isdisjoint(name for meter in situation.quorums for name, answer in meter.members if answer == "yes")
    faulty = {node.name for node in situation.nodes if node.is_latent}
    for meter in situation.quorums:
        counted = {name for name, answer in meter.members if answer == "yes"}
        assert faulty & counted <= meter.at_risk <= counted
    if "DEGRADED" in headline or "UNKNOWN" in headline:
        assert situation.causes
    if "HEALTHY" in headline:
        assert not (situation.causes or situation.onset or situation.open_outage)
        assert not outcomes and all(node.condition.state != "failed" for node in situation.nodes)
    if "Ledger accepts" in headline:
        assert not any(meter.is_short for meter in situation.quorums)


def check_history(snapshot, diagnosis, situations, headline):
    history = ChangeHistory()
    history.record(snapshot, situations)
    entries = list(history.entries)
    own = [entry for entry in entries if entry.about.kind == "Ledger" and not entry.about.cluster]
    states = [entry.state for entry in own if entry.state not in ("running", "info")]
    assert states == ["failed"] * ("DOWN" in headline) + ["warning"] * ("DEGRADED" in headline)
    history.record(snapshot, evaluate_situations(snapshot, diagnosis, situations))
    assert list(history.entries) == entries


@pytest.mark.parametrize("path", sample(STORED, 12))
def test_views_agree_on_real_faults(path):
    assert check_agreement(load(path)).nodes


@pytest.mark.parametrize("path", sample(FILES, 12))
def test_views_agree_on_the_fixtures_of_all_codes(path):
    check_agreement(from_tree(read_fixture(path)["snapshot"]))


@pytest.mark.parametrize("ledger", ["quorum", "corda", "corda-enterprise", "indy", "substrate"])
def test_views_agree_on_the_other_ledgers(ledger):
    network = api.load(f"{ledger}-two-clusters")
    facts = build_network_facts(network, dump(network))
    snapshot = take_snapshot(facts, lambda node: "")
    assert check_agreement(snapshot).state.name != "down"
    empty = tuple(replace(one, objects={**one.objects, "Pod": ()}) for one in snapshot.clusters)
    situation = check_agreement(replace(snapshot, clusters=empty))
    assert situation.state.name == "down" and any(meter.is_short for meter in situation.quorums)
    lost = str(read_shape(facts.document).nodes[0])
    assert lost in [
        node.name for node in check_agreement(take_snapshot(facts, lambda node: "", lost=[lost])).nodes if node.is_cause
    ]


def test_the_side_of_a_partition_that_has_the_quorum_keeps_working():
    network = describe_network("besu", ("bank", "east", 2, 0), ("fund", "west", 2, 0), ("shop", "north", 2, 0))
    situation = check_agreement(take_snapshot(network, besu_pages(per_cluster(3, 3, 1), per_cluster(2, 2, 200))))
    marks = {(node.step.cluster, node.mark) for node in situation.nodes}
    assert marks == {("east", "ok"), ("west", "ok"), ("north", "affected")}
    assert {link for link, state in situation.links.items() if state == CAUSE} >= {("north", "east"), ("north", "west")}
    assert situation.quorums[0].count_members("yes") == 4


def test_an_endorser_that_no_request_reaches_does_not_count():
    situation = check_agreement(load(next(path for path in STORED if path.name == "fabric-blocked-port.json.gz")))
    (meter,) = (meter for meter in situation.quorums if meter.role == "endorser")
    assert dict(meter.members)["carrier"] == "no"


@pytest.mark.parametrize(
    ("code", "place", "at_risk"),
    [
        (
            "WL-ZERO",
            ("StatefulSet", "supplychain-bes", "besu-node-validator-2"),
            "supplychain/validator-2",
        ),
        (
            "DNS-RECORD",
            ("Domain", None, "east.example.test"),
            "supplychain/validator-1, supplychain/validator-2, supplychain/validator-3 and supplychain/validator-4",
        ),
    ],
)
def test_a_voter_that_still_works_despite_a_fault_is_at_risk(code, place, at_risk):
    kind, namespace, name = place
    fault = Finding(
        code=code, severity="error", cause="", remedy="", cluster="east", kind=kind, namespace=namespace, name=name
    )
    (situation,) = evaluate_situations(healthy(), Diagnosis(findings=(fault,))).values()
    assert describe_quorum(situation.quorums[0]) == f"4 of 4, needs 3. At risk: {at_risk}"


def test_a_deleted_key_is_one_cause_and_fails_no_other_repair():
    snapshot = load(next(path for path in STORED if path.name == "fabric-deleted-secret.json.gz"))
    situation = check_agreement(snapshot)
    assert len(situation.causes) == 1
    repair = AppliedRepair("peer0", "west", "carrier-net", "trade", snapshot.taken - 200, frozenset({"scaled"}))
    assert evaluate_repair(repair, snapshot, diagnose(snapshot), situation.state).state == "ok"
    assert evaluate_repair(repair, snapshot, diagnose(snapshot), situation.state, is_recovering=True).state == "waiting"


def test_an_outage_does_not_mark_another_network_in_the_same_clusters():
    fabric = take_snapshot(
        replace(describe_network(*TWO_CLUSTER_FABRIC), name="orders"), HEALTHY, hung=["carrier/peer0"]
    )
    besu = take_snapshot(
        replace(describe_network(*BESU), name="coin"), besu_pages(per_cluster(5, 5), per_cluster(3, 3))
    )
    clusters = tuple(
        replace(one, objects={kind: (*own, *other.objects[kind]) for kind, own in one.objects.items()})
        for one, other in zip(fabric.clusters, besu.clusters, strict=True)
    )
    parts = {name: getattr(fabric, name) + getattr(besu, name) for name in ("networks", "ledgers", "answers")}
    snapshot = replace(fabric, clusters=clusters, **parts)
    diagnosis = diagnose(snapshot)
    situations = evaluate_situations(snapshot, diagnosis)
    assert {name: one.state.name for name, one in situations.items()} == {"orders": "down", "coin": "running"}
    assert not situations["coin"].has_incident
    marks = {name: list_marks(build_board(snapshot, one), ["cause"]) for name, one in situations.items()}
    assert marks == {"orders": ["carrier/peer#1"], "coin": []}


def test_a_channels_setting_is_the_cause_and_marks_no_node_as_failed():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    timeout = SettingChange("Orderer/BatchTimeout", "batch timeout", "500ms", "500m", ("order",))
    configuration = LedgerConfiguration(
        next(figures.channel for figures in snapshot.ledgers),
        changes=(LedgerChange((timeout,), 412, snapshot.taken - 240, ("maker", "carrier")),),
        blocking=(BlockingSetting(timeout.field, "order", "Blocks take too long"),),
    )
    answers = tuple(replace(answer, configurations=(configuration,)) for answer in snapshot.answers)
    snapshot = replace(snapshot, answers=answers)
    situation = check_agreement(snapshot)
    assert situation.state.name == "down"
    assert [root.code for chain in situation.causes for root in chain.roots] == ["LEDGER-SETTING"]
    assert {node.mark for node in situation.nodes if node.role in ("peer", "orderer")} == {"ok"}
    history = ChangeHistory()
    history.record(snapshot, {situation.network: situation})
    assert snapshot.taken - 240 in [entry.time for entry in history.entries]
