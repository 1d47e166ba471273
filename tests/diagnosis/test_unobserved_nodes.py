"""An outage needs a test that failed, and a partition needs more evidence than one node without peers."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_cluster_links, evaluate_health
from bevel_tui.reachability.check_kind import category_of
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import ProcessQueryResult, RequestCounts
from bevel_tui.records.trace import Hop, HopAttempt, PathTrace
from bevel_tui.views.network_state import evaluate_networks
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    JUST_NOW,
    PARTITIONED,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    evaluate_snapshot,
    per_cluster,
    take_snapshot,
)

LONE_MEMBER = ("besu", ("bank", "east", 4, 0), ("fund", "west", 0, 1))
FIVE_MINUTES_AGO = "2027-01-15T07:55:00Z"
PEER = "peer0.carrier-net.west.example.test"
MEMBER = "http://member-fund-1rpc.west.example.test"


def read_health(snapshot):
    return evaluate_health(snapshot, snapshot.networks[0])


def read_state(snapshot):
    (state,) = evaluate_networks(snapshot, diagnose(snapshot)).values()
    return state.name


def add_failure(snapshot, id, target, code, cluster="west", **fields):
    fields |= {"category": category_of(id), "cluster": cluster, "status": "failed", "summary": "failed"}
    return replace(snapshot, checks=(CheckResult(id=id, target=target, code=code, **fields),))


def add_read(snapshot, state):
    names = (snapshot.networks[0].name, "maker", "peer0", "peer")
    return replace(snapshot, answers=(*snapshot.answers, ProcessQueryResult(*names, state, "", "None/0", "carrier")))


def take_isolated_member(block_age):
    return take_snapshot(
        describe_network(*LONE_MEMBER), besu_pages(per_cluster(3, 0), per_cluster(3, block_age)), since=FIVE_MINUTES_AGO
    )


@pytest.mark.parametrize(
    ("pages", "read", "state"),
    [(HEALTHY, "answers", "degraded"), (HEALTHY, "silent", "down"), (PARTITIONED, "unasked", "down")],
)
def test_a_peer_without_a_kubelet_is_down_only_if_the_others_miss_it(pages, read, state):
    snapshot = add_read(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), pages, lost=["carrier/peer0", "carrier/cc-assets"]), read
    )
    assert read_state(snapshot) == state
    assert diagnose(snapshot).roots[0].code == "NODE-NOTREADY"


@pytest.mark.parametrize(("peers", "block_age", "answer"), [(5, 3, "yes"), (5, 300, "no"), (3, 3, "no")])
def test_validators_without_a_kubelet_count_while_they_create_blocks(peers, block_age, answer):
    pages = besu_pages(per_cluster(peers, peers), per_cluster(block_age, block_age))
    snapshot = take_snapshot(describe_network(*BESU), pages, lost=["bank/validator-1", "bank/validator-2"])
    assert evaluate_snapshot(snapshot) == (answer, [])


def test_a_halted_chain_confirms_a_lost_machine_on_a_ledger_without_metrics():
    snapshot = take_snapshot(
        describe_network("quorum", ("bank", "east", 4, 0)), None, lost=["bank/validator-1", "bank/validator-2"]
    )
    assert read_state(snapshot) == "degraded"
    assert read_state(add_failure(snapshot, "ledger-grows", "node", "ledger-halted", "east")) == "down"


@pytest.mark.parametrize(
    ("id", "code", "read", "answer", "blocked"),
    [
        ("tls-handshake", "tls-trust", "answers", "yes", ()),
        ("tls-handshake", "tls-closed", "answers", "unknown", ("carrier",)),
        ("tls-handshake", "tls-closed", "silent", "no", ("maker", "carrier")),
        ("dns-resolves", "dns-no-record", "answers", "yes", ("carrier",)),
    ],
)
def test_an_organization_can_commit_only_if_it_reaches_its_endorsers(id, code, read, answer, blocked):
    health = read_health(
        add_failure(add_read(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), read), id, PEER, code)
    )
    assert (health.answer, health.blocked) == (answer, blocked)


@pytest.mark.parametrize(("sender", "may_be_local"), [("here", True), ("pod", False)])
def test_the_trace_decides_which_link_is_broken(sender, may_be_local):
    hop = Hop("address", "address", "failed", (HopAttempt(sender, "address", "closed"),))
    trace = PathTrace(PEER, "west", "closed", (hop,), stops_at="address")
    snapshot = add_failure(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "tls-handshake", PEER, "tls-closed", trace=trace
    )
    (broken,) = read_health(snapshot).broken_links
    assert (broken.link, broken.may_be_local) == ("address", may_be_local)


def test_a_missing_peer_count_does_not_confirm_a_lost_machine():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, lost=["carrier/peer0"])
    snapshot = replace(snapshot, ledgers=tuple(replace(one, peers=None) for one in snapshot.ledgers))
    assert [state.state for state in read_health(snapshot).nodes if str(state.node) == "carrier/peer0"] == ["unseen"]


def test_clients_of_an_unobserved_peer_are_not_sent_elsewhere():
    health = read_health(
        add_read(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, lost=["carrier/peer0"]), "answers")
    )
    assert (
        health.reason == "possibly not from carrier: carrier/peer0 could not be queried (the kubelet is not reporting)"
    )


@pytest.mark.parametrize(("failed", "answer"), [(61, "no"), (2, "unknown")])
def test_overdue_calls_confirm_a_chaincode_that_has_failed_frequently(failed, answer):
    requests = (
        RequestCounts(step="chaincode", channel="allchannel", contract="assets", passed=48, failed=failed),
        RequestCounts(step="chaincode", passed=48, waiting=5, waited=6.0),
    )
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    answers = [replace(one, requests=requests) if one.node == "peer0" else one for one in snapshot.answers]
    assert read_health(replace(snapshot, answers=tuple(answers))).answer == answer


@pytest.mark.parametrize(("block_age", "blocked"), [(3, ("fund",)), (15, ())])
def test_a_new_node_without_peers_is_reported_once_it_has_received_a_block(block_age, blocked):
    snapshot = take_snapshot(
        describe_network(*LONE_MEMBER), besu_pages(per_cluster(3, 0), per_cluster(3, block_age)), since=JUST_NOW
    )
    assert read_health(snapshot).blocked == blocked


def test_a_node_that_never_had_peers_is_restarted():
    snapshot = take_isolated_member(block_age=400)
    first = diagnose(snapshot).roots[0]
    assert (first.code, first.name, first.effect) == ("LEDGER-ISOLATED", "besu-node-member-fund-1-0", "restarts")
    assert evaluate_snapshot(snapshot) == ("yes", [])
    assert read_health(snapshot).blocked == ("fund",)


def test_an_egress_policy_explains_an_isolated_node():
    snapshot = take_isolated_member(block_age=400)
    east, west = snapshot.clusters
    policy = {
        "metadata": {"name": "deny", "namespace": "fund-bes"},
        "spec": {"podSelector": {}, "policyTypes": ["Egress"]},
    }
    west = replace(west, objects={**west.objects, "NetworkPolicy": (policy,)})
    assert [root.code for root in diagnose(replace(snapshot, clusters=(east, west))).roots] == ["NET-EGRESS"]


def test_lost_peers_or_a_failed_probe_pod_show_a_partition():
    probed = add_failure(
        take_isolated_member(400), "cluster-path", "west -> east", "path-inside", "east", vantage="west"
    )
    assert evaluate_snapshot(take_isolated_member(100)) == evaluate_snapshot(probed) == ("yes", ["east-west"])


@pytest.mark.parametrize(("peers", "code", "answer"), [(0, "ledger-no-peers", "no"), (4, "ledger-halted", "unknown")])
def test_a_failed_ledger_check_names_the_organization(peers, code, answer):
    snapshot = take_snapshot(
        describe_network(*LONE_MEMBER), besu_pages(per_cluster(4, peers), per_cluster(3, 3)), since=JUST_NOW
    )
    health = read_health(add_failure(snapshot, "ledger-peers", MEMBER, code))
    assert {name: one.answer for name, one in health.organizations.items()} == {"bank": "yes", "fund": answer}


@pytest.mark.parametrize(("pages", "codes"), [(PARTITIONED, ["CLUSTER-DNS"]), (HEALTHY, [])])
def test_cluster_dns_has_no_grace_period_once_nodes_lose_contact(pages, codes):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), pages)
    east, west = snapshot.clusters
    server = {
        "kind": "Deployment",
        "metadata": {"name": "coredns", "namespace": "kube-system", "labels": {"k8s-app": "kube-dns"}},
        "spec": {"replicas": 1},
        "status": {"conditions": [{"type": "Available", "status": "False", "lastTransitionTime": JUST_NOW}]},
    }
    objects = {**west.objects, "Deployment": (*west.objects["Deployment"], server)}
    snapshot = replace(snapshot, clusters=(east, replace(west, objects=objects)))
    assert [root.code for root in diagnose(snapshot).roots] == codes
    assert read_health(snapshot).reason == ("DNS lookups are failing in west" if codes else "")


def test_keys_reveal_a_partition_that_outside_peers_hide():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(300, 300)))
    nodes = read_health(snapshot).nodes
    checks = []
    for state in nodes:
        neighbours = [str(one.node) for one in nodes if one.cluster == state.cluster and one is not state]
        facts = {"node": str(state.node), "peers": " ".join([*neighbours, "a", "b", "c"])}
        place = {"cluster": state.cluster, "target": min(state.hosts)}
        checks.append(CheckResult(id="ledger-peers", status="ok", summary="", facts=facts, **place))
    assert evaluate_snapshot(snapshot) == ("no", [])
    assert evaluate_snapshot(replace(snapshot, checks=tuple(checks))) == ("no", ["east-west"])


def test_a_count_confirms_no_link_if_it_may_include_an_unobserved_node():
    network = describe_network(*BESU, ("shop", "north", 0, 1))
    assert (
        evaluate_cluster_links(
            take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(3, 3)), hidden=["north"])
        )
        == {}
    )


def test_a_refused_connection_that_stops_at_the_gateway_does_not_blame_the_load_balancer():
    hop = Hop("gateway", "gateway", "failed", (HopAttempt("forward", "haproxy-a:443", "closed", is_serving=False),))
    trace = PathTrace(PEER, "west", "refused", (hop,), stops_at="gateway")
    snapshot = add_failure(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY),
        "tcp-connect",
        "192.0.2.7:443",
        "tcp-refused",
        trace=trace,
    )
    assert [broken.link for broken in read_health(snapshot).broken_links] == ["gateway"]
