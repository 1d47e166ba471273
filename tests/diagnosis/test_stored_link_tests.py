"""A stored link test explains what the nodes show now. It never outweighs them, and never makes an outage."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.link_tests import find_test_age, list_stored_tests
from bevel_tui.records.checks import LINK_CHECK, PATH_CHECK, CheckResult
from bevel_tui.records.link_tests import LINK_TEST, format_link_test
from bevel_tui.records.network_record import HOME, inventory_name
from bevel_tui.records.trace import PathTrace
from tests.diagnosis.ledger_snapshots import (
    HEALTHY,
    NOW,
    PARTITIONED,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    evaluate_snapshot,
    per_cluster,
    take_snapshot,
)

ADDRESS = "198.51.100.1"
BLOCKED = CheckResult(
    id=LINK_CHECK,
    category="clusters",
    cluster="east",
    vantage="west",
    target="west -> east",
    status="failed",
    code="link-blocked",
    summary="pods in west cannot reach east: no response on TCP 80, 443",
    remedy="Allow:\nTCP 80, 443 from west to east",
    command="kubectl --context theirs get networkpolicy",
    checked_at=NOW - 600,
    trace=PathTrace("peer0.east.example.test", "east", "timeout", (), origin="west"),
)
PASSED = BLOCKED.model_copy(update={"status": "ok"})


def observe(pages, annotation, address=ADDRESS):
    """Return a snapshot in which west has stored `annotation` about east, whose gateway now has `address`."""
    network = describe_network(*TWO_CLUSTER_FABRIC)
    snapshot = take_snapshot(network, pages)
    east, west = snapshot.clusters
    namespace, name = network.endpoints[0].gateway.split("/")
    status = {"loadBalancer": {"ingress": [{"ip": address}]}}
    gateway = {"kind": "Service", "metadata": {"name": name, "namespace": namespace}, "status": status}
    metadata = {
        "name": inventory_name(network.name),
        "namespace": HOME,
        "annotations": {f"{LINK_TEST}east": annotation},
    }
    east = replace(east, objects={**east.objects, "Service": (gateway,) if address else ()})
    west = replace(west, objects={**west.objects, "ConfigMap": ({"kind": "ConfigMap", "metadata": metadata},)})
    return replace(snapshot, clusters=(east, west))


def list_links(snapshot):
    return [finding for finding in diagnose(snapshot).findings if finding.code == "NET-LINK"]


def test_failed_test_is_the_cause_of_a_partition_with_its_rules_and_age():
    diagnosis = diagnose(observe(PARTITIONED, format_link_test(BLOCKED, [ADDRESS])))
    (link,) = (root for root in diagnosis.roots if root.code.startswith("NET-"))
    assert (link.code, link.severity, link.remedy) == ("NET-LINK", "error", BLOCKED.remedy)
    assert link.cause == "Pods in west cannot reach east: no response on TCP 80, 443 (tested 10 min ago)."
    assert link.advice.command.subcommand == "check"


def test_failed_test_only_warns_while_the_nodes_work():
    snapshot = observe(HEALTHY, format_link_test(BLOCKED, [ADDRESS]))
    assert evaluate_snapshot(snapshot) == ("yes", [])
    assert [finding.severity for finding in list_links(snapshot)] == ["warning"]


def test_failed_test_is_dropped_once_the_ledger_has_recovered():
    annotation = format_link_test(BLOCKED, [ADDRESS], was_ledger_impaired=True)
    assert [len(list_links(observe(pages, annotation))) for pages in (PARTITIONED, HEALTHY)] == [1, 0]


def test_current_test_replaces_the_stored_one():
    current = PASSED.model_copy(update={"id": PATH_CHECK, "code": None})
    assert list_links(replace(observe(HEALTHY, format_link_test(BLOCKED, [ADDRESS])), checks=(current,))) == []


@pytest.mark.parametrize(
    ("pages", "annotation", "address", "age"),
    [
        (HEALTHY, format_link_test(PASSED, [ADDRESS]), ADDRESS, 600),
        (PARTITIONED, format_link_test(PASSED, [ADDRESS]), ADDRESS, None),
        (HEALTHY, format_link_test(PASSED, [ADDRESS]), "198.51.100.2", None),
        (PARTITIONED, format_link_test(BLOCKED, [ADDRESS]), "198.51.100.2", None),
        (HEALTHY, format_link_test(PASSED, [ADDRESS]), "", None),
        (HEALTHY, '{"result": 7', ADDRESS, None),
    ],
    ids=["current", "cut-since", "new-address", "blocked-at-old-address", "gateway-deleted", "edited"],
)
def test_stored_test_only_counts_while_it_applies(pages, annotation, address, age):
    snapshot = observe(pages, annotation, address)
    assert find_test_age(snapshot, snapshot.networks[0]) == age
    assert len(list_stored_tests(snapshot, snapshot.networks[0])) == (age is not None)


@pytest.mark.parametrize(
    ("peers", "suspects"),
    [
        (per_cluster(3, 3, 1), ["north"]),
        (per_cluster(1, 3, 3), ["east"]),
        (per_cluster(5, 3, 5), []),
        (per_cluster(5, 3, 3), ["west"]),
    ],
    ids=["north-cut-off", "hub-cut-off", "only-west-read-since", "connected-through-hub"],
)
def test_missing_peers_mark_the_cluster_that_was_cut_off(peers, suspects):
    network = describe_network("besu", ("maker", "east", 2, 0), ("carrier", "west", 2, 0), ("bank", "north", 2, 0))
    findings = diagnose(take_snapshot(network, besu_pages(peers, per_cluster(1, 1, 1)))).findings
    assert [finding.cluster for finding in findings if finding.code == "LEDGER-MESH"] == suspects


def test_a_cut_in_the_middle_of_a_reading_marks_the_node_with_the_fewest_peers():
    network = describe_network("besu", ("maker", "east", 2, 0), ("carrier", "west", 2, 0), ("bank", "north", 2, 0))
    before, after = (besu_pages(peers, per_cluster(1, 1, 1)) for peers in (per_cluster(5, 5, 5), per_cluster(3, 3, 1)))
    snapshot = take_snapshot(network, lambda node: (before if node.release == "validator-bank-1" else after)(node))
    (finding,) = (finding for finding in diagnose(snapshot).findings if finding.code == "LEDGER-MESH")
    assert (finding.cluster, finding.name) == ("north", "validator-bank-2")


def test_partition_without_a_test_lists_the_rules_for_all_ports():
    (partition,) = (one for one in diagnose(observe(PARTITIONED, "")).findings if one.code == "NET-PARTITION")
    assert partition.remedy.splitlines()[1:] == [
        "TCP 80, 443 from east to west (its gateway)",
        f"TCP 80, 443 from west to east ({ADDRESS})",
    ]
