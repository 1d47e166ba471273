"""While a change of orderers is unfinished, the ledger's consenters count, and followers are only joining."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.ledger_configuration import CONSENTERS, LedgerConfiguration, LedgerSetting
from bevel_tui.records.network_record import HOME, UNFINISHED, inventory_name
from tests.diagnosis.ledger_snapshots import describe_network, fabric_pages, per_cluster, take_snapshot

SPREAD = ("fabric", ("maker", "east", 1, 1), ("carrier", "west", 1, 1), ("bank", "north", 1, 1))


def write_page(node):
    """maker's three orderers still vote, although only the first is in the preset."""
    if node.role == "orderer" and node.organization != "maker":
        return 'ledger_blockchain_height{channel="allchannel"} 9\n'
    return fabric_pages(per_cluster(2, 2, 2), per_cluster(3))(node)


def mark_unfinished(snapshot):
    metadata = {"name": inventory_name("net"), "namespace": HOME, "annotations": {UNFINISHED: "matrix"}}
    first, *others = snapshot.clusters
    objects = {**first.objects, "ConfigMap": ({"kind": "ConfigMap", "metadata": metadata},)}
    return replace(snapshot, clusters=(replace(first, objects=objects), *others))


def report_consenters(snapshot, *names):
    setting = LedgerSetting(CONSENTERS, "consenters", "", tuple(f"{name}.example.test:443" for name in names))
    first, *others = snapshot.answers
    configuration = LedgerConfiguration(channel="allchannel", settings=(setting,))
    return replace(snapshot, answers=(replace(first, configurations=(configuration,)), *others))


def read_health(snapshot):
    return evaluate_health(snapshot, snapshot.networks[0])


def test_followers_of_an_unfinished_change_are_joining():
    health = read_health(mark_unfinished(take_snapshot(describe_network(*SPREAD), write_page)))
    assert (health.answer, health.needs_repair) == ("yes", False)
    assert health.note == "carrier/orderer-carrier-1 and bank/orderer-bank-1 are joining, and do not vote yet"
    codes = {health.verdict.find(state.node).code for state in health.nodes if state.node.role == "orderer"}
    assert codes == {"working", "joining"}


def test_a_follower_is_a_fault_after_a_complete_deployment():
    assert read_health(take_snapshot(describe_network(*SPREAD), write_page)).needs_repair


def test_new_orderers_that_are_down_are_outside_the_quorum():
    lost = ("carrier/orderer-carrier-1", "bank/orderer-bank-1")
    snapshot = take_snapshot(
        describe_network(*SPREAD), lambda node: "" if str(node) in lost else write_page(node), hung=lost
    )
    health = read_health(report_consenters(mark_unfinished(snapshot), "orderer1", "orderer2", "orderer3"))
    count = health.verdict.find_consensus("allchannel")
    assert count.answer == "yes"
    assert [node.release for node in count.service.quorum.list_nodes()] == ["orderer1", "orderer2", "orderer3"]
