"""The board marks the place of a fault, dims what suffers from it, and ticks only what has passed a test."""

import json
import re
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest
import yaml

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.snapshot_file import from_tree, load
from bevel_tui.records.checks import CheckResult
from bevel_tui.sandbox.faults.catalogue import FAULTS
from bevel_tui.text.display.state_labels import CAUSE, strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.layout import draw_board
from bevel_tui.views.state import RunView
from tests.diagnosis.record import normalize_snapshot
from tests.remedies.cases import CASES
from tests.sampling import repeat_unless, sample_every
from tests.ui.dashboard.sample_snapshots import (
    before_first_query,
    healthy,
    scaled_to_zero,
    unfinished,
    with_unreachable_cluster,
)
from tests.ui.replayed_sessions import load_recording
from tests.views.situation.marks import build_snapshot_board, list_marks

DIAGNOSIS = Path(__file__).parents[2] / "diagnosis"
RECORDINGS = {path.stem.partition("sandbox-")[2]: path for path in DIAGNOSIS.glob("fixtures/*/must-sandbox-*.yaml")}
NAMESPACE, WORKLOAD = "carrier-bes", "besu-node-member-carrier-1"


@pytest.mark.parametrize(
    ("name", "marks"),
    sample_every(
        2,
        [
            ("besu-body-limit", ["east gateway"]),
            ("besu-blocked-port", ["carrier/member#1"]),
            ("besu-lame-delegation", ["east DNS"]),
            ("besu-removed-peers", ["east links", "west links"]),
            ("besu-wrong-load-balancer", ["west gateway"]),
            ("certificate-expired", ["carrier/peer#1"]),
            ("couchdb-disk-full", ["carrier/peer#1"]),
            ("fabric-cut-outward", ["west links"]),
            ("fabric-dead-resolver-after-restart", ["west"]),
            ("fabric-hung-chaincode", ["carrier/chaincode#1"]),
            ("fabric-removed-orderers", ["supplychain/orderer#2", "supplychain/orderer#3"]),
            ("hung-orderer", ["supplychain/orderer#1"]),
        ],
    ),
)
def test_real_faults_are_red_where_they_were_made(name, marks):
    assert list_marks(build_snapshot_board(load(DIAGNOSIS / "real" / f"{name}.json.gz")), [CAUSE]) == marks


@cache
def read_healthy():
    return normalize_snapshot(replace(healthy(), ledgers=()))


def strike_west(fault):
    """The healthy network, where the recording of a fault replaces the node in west."""
    text = json.dumps(yaml.load(RECORDINGS[fault.name].read_text(), yaml.CSafeLoader)["snapshot"])
    text = re.sub(rf'"{fault.name}(?=["/])', f'"{NAMESPACE}', text) if fault.scope != "cluster" else text
    text = re.sub(r'(?<=")node(?=")|\bnode(?=-0\b)', WORKLOAD, text)
    (struck,) = from_tree(json.loads(text)).clusters
    east, west = read_healthy().clusters
    objects = dict(west.objects)
    for kind, recorded in struck.objects.items():
        names = {(one["metadata"].get("namespace"), one["metadata"]["name"]) for one in recorded}
        if kind == "Pod" and fault.scope != "cluster":
            names.add((NAMESPACE, f"{WORKLOAD}-0"))
        others = [one for one in objects.get(kind, ()) if (one["metadata"].get("namespace"), one["metadata"]["name"]) not in names]  # fmt: skip
        objects[kind] = (*others, *recorded)
    west = replace(west, objects=objects, logs=struck.logs, access=struck.access, unreadable=struck.unreadable)
    west = replace(west, releases=(*west.releases, *struck.releases), certificates=struck.certificates)
    return replace(read_healthy(), clusters=(east, west))


#: these only show on a new pod, a new claim or a Service without other backends, so each has its own test below
LATENT = {"cordoned", "no-storage-class", "service-selector"}


MARKED = [fault for fault in FAULTS if fault.name in RECORDINGS.keys() - LATENT]


def is_telling(fault):
    """Whether the mark is elsewhere than on the node, or the fault stands for the many that strike its pod."""
    return "marks" in CASES[fault.name] or fault.name in {
        "certificate-expired",
        "role-missing",
        "rights",
        "image-missing",
        "disk-full",
    }


@pytest.mark.parametrize("fault", repeat_unless(MARKED, is_telling), ids=lambda fault: fault.name)
def test_faults_of_the_sandbox_are_marked_where_they_strike(fault):
    place = "west" if fault.scope == "cluster" else CASES[fault.name].get("marks", "carrier/member#1")
    board = build_snapshot_board(strike_west(fault))
    assert (list_marks(board, [CAUSE]) or list_marks(board)) == [place]


def read_recording(name, namespace):
    """The objects in a fault's recording, with its node renamed to the node in west."""
    text = json.dumps(yaml.load(RECORDINGS[name].read_text(), yaml.CSafeLoader)["snapshot"])
    text = text.replace(f'"{namespace}"', f'"{NAMESPACE}"')
    text = re.sub(r'(?<=")node(?=")|\bnode(?=-0\b)', WORKLOAD, text)
    (cluster,) = from_tree(json.loads(text)).clusters
    return cluster.objects


def replace_in_west(recorded, *kinds, **whole_kinds):
    """The healthy network, with the node's objects of `kinds` taken from a recording, and `whole_kinds` replaced."""
    east, west = read_healthy().clusters
    objects = {**west.objects, **whole_kinds}
    for kind in kinds:
        others = [one for one in objects[kind] if not is_of_node(one)]
        objects[kind] = (*others, *filter(is_of_node, recorded[kind]))
    return replace(read_healthy(), clusters=(east, replace(west, objects=objects)))


def is_of_node(kube_object):
    name = kube_object["metadata"]["name"]
    return WORKLOAD in name or name == "node-sim"


def list_root_causes(snapshot):
    return [(finding.code, finding.cluster) for finding in diagnose(snapshot).findings if not finding.caused_by]


def test_cordoned_machines_mark_their_cluster_as_the_cause_and_the_pending_pod_as_affected():
    recorded = read_recording("no-cpu", "no-cpu")
    (pod,) = recorded["Pod"]
    pod["status"]["conditions"][0]["message"] = "0/3 nodes are available: 3 node(s) were unschedulable."
    machines = read_recording("cordoned", "work")["Node"]
    _east, west = read_healthy().clusters
    cordoned = [{**own, "spec": other["spec"]} for own, other in zip(west.objects["Node"], machines, strict=True)]
    snapshot = replace_in_west(recorded, "Pod", "StatefulSet", "EndpointSlice", Node=cordoned)
    assert list_root_causes(snapshot) == [("NODE-CORDONED", "west")]
    assert list_marks(build_snapshot_board(snapshot), [CAUSE]) == ["west"]
    assert list_marks(build_snapshot_board(snapshot), ["affected"]) == ["carrier/member#1"]


def test_a_missing_storage_class_marks_the_organization_whose_claim_is_pending():
    recorded = read_recording("no-storage-class", "work")
    kinds = ("Pod", "StatefulSet", "EndpointSlice", "PersistentVolumeClaim")
    _east, west = read_healthy().clusters
    without_default = [one for one in west.objects["StorageClass"] if one["metadata"]["name"] != "standard"]
    snapshot = replace_in_west(recorded, *kinds, StorageClass=without_default)
    assert list_root_causes(snapshot) == [("PVC-NOSC", "west")]
    assert build_snapshot_board(snapshot).locate_cause(1) == ("carrier", "ORG")  # as for every claim, see volume-lost


def test_a_wrong_selector_marks_the_node_whose_service_has_no_backends():
    snapshot = replace_in_west(read_recording("service-selector", "service-selector"), "Service", "EndpointSlice")
    assert list_root_causes(snapshot) == [("SVC-SELECTOR", "west")]
    assert list_marks(build_snapshot_board(snapshot)) == ["carrier/member#1"]


def test_a_lost_quorum_is_red_at_the_stopped_nodes_only():
    board = build_snapshot_board(scaled_to_zero("validator-1", "validator-2"))
    assert list_marks(board) == ["supplychain/validator#1", "supplychain/validator#2"]
    assert board.rows[1].cells["CLIENTS"].words == "cannot write"


def test_a_wrong_name_is_shown_on_a_small_terminal_and_removes_the_tick_of_its_link():
    board = build_snapshot_board(load(DIAGNOSIS / "real" / "besu-lame-delegation.json.gz"))
    assert "west links" not in list_marks(board, ["ok"])
    assert "✗ 1" in strip_styles(draw_board(board, Canvas(78)).lines[1])


def test_only_a_tested_gateway_has_a_tick():
    assert [row.cells["GATEWAY"].state for row in build_snapshot_board(healthy()).rows] == ["ok", "ok"]
    assert [row.cells["GATEWAY"].state for row in build_snapshot_board(before_first_query()).rows] == [
        "unknown",
        "unknown",
    ]


def test_an_unfinished_deployment_has_no_fault():
    assert list_marks(build_snapshot_board(unfinished())) == []


def test_an_unreachable_cluster_is_red():
    assert list_marks(build_snapshot_board(with_unreachable_cluster())) == ["west"]


@pytest.mark.parametrize(
    ("check_id", "category", "mark"),
    [("dns-address", "dns", "west DNS"), ("protocol", "ledger", "carrier/member#1")],
)
def test_the_checks_of_a_run_mark_the_first_broken_link(check_id, category, mark):
    def break_check(event):
        check = getattr(event, "result", None)
        if not isinstance(check, CheckResult) or (check.id, check.cluster) != (check_id, "west"):
            return event
        return event.model_copy(update={"result": check.model_copy(update={"status": "failed", "category": category})})

    view = RunView.of(map(break_check, load_recording("besu-haproxy")))
    assert list_marks(build_run_board(view)) == [mark]
