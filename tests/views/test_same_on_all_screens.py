"""Commands and screens give a fault the same cause, name its node alike, and keep the preset's order."""

from dataclasses import replace

from bevel_tui import api
from bevel_tui.diagnosis.causes.change_symptoms import add_symptoms
from bevel_tui.diagnosis.explanation.groups import state_group_cause
from bevel_tui.network.changes.node_effects import NodeChange, format_nodes
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.text.enumerations import sort_names
from bevel_tui.ui.wizard.plan_summary import plan_graph

PRESET_ORDER = ["east", "west", "north"]


def make_finding(code: str, cause: str, *, caused_by: str | None = None, **facts: str) -> Finding:
    place = {"cluster": "west", "namespace": "bank-net", "kind": "Service", "name": "peer0"}
    finding = Finding(code=code, cause=cause, remedy="Deploy again.", caused_by=caused_by, **place)
    return finding.with_facts(replace(finding.facts, **facts))


def test_a_manual_change_is_described_by_its_object_rather_than_by_a_failed_check():
    change = make_finding("CHANGED", "Service peer0 differs from its release.")
    check = make_finding("SVC-NOEP", "No pod is ready.", caused_by=change.id, check_code="route-nobody-ready")
    selector = make_finding("SVC-SELECTOR", "Service peer0 does not select any pods.", caused_by=change.id)
    (root,) = add_symptoms(Diagnosis(findings=(change, check, selector))).roots
    assert root.facts.symptom_code == "SVC-SELECTOR"


def test_status_names_every_stopped_node_and_its_cluster():
    stopped = [make_finding("WL-ZERO", "Scaled.", organization="bank", node=node) for node in ("peer0", "peer1")]
    assert state_group_cause(stopped[:1]) == "bank/peer0 in west was scaled to 0."
    assert state_group_cause(stopped) == "bank's peer0 and peer1 in west were scaled to 0."


def test_a_group_of_nodes_names_its_organizations_in_the_presets_order():
    positions = {"bank": 2, "maker": 0, "carrier": 1}
    nodes = [NodeChange(name, name, "peer0", "peer", "restart", position=index) for name, index in positions.items()]
    assert format_nodes(nodes) == "3 peers of maker, carrier and bank"


def test_the_wizards_plan_lists_clusters_in_the_presets_order():
    lines = plan_graph(api.plan(api.load("fabric-three-clusters")), 100, PRESET_ORDER).plain.splitlines()
    assert [line.split()[0] for line in lines if line.startswith(tuple(PRESET_ORDER))] == PRESET_ORDER


def test_names_without_a_position_come_last():
    assert sort_names({"north", "cloud", "west"}, PRESET_ORDER) == ["west", "north", "cloud"]
