"""Whether a ledger accepts transactions, for states of its pods and numbers that real nodes reported."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import WORKS, evaluate_cluster_links, evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.invocation import Invocation
from bevel_tui.records.snapshot import ClusterSnapshot, ListedVoters, ProcessQueryResult
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    JUST_NOW,
    NOW,
    PARTITIONED,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    evaluate_snapshot,
    fabric_pages,
    per_cluster,
    read_line,
    take_snapshot,
)

THREE = ("fabric", ("maker", "east", 3, 1), ("carrier", "west", 0, 1), ("store", "north", 0, 1))
SPREAD = ("fabric", ("maker", "east", 1, 1), ("carrier", "west", 1, 0), ("store", "north", 1, 0))
ORDERERS_APART = ("fabric", ("maker", "east", 3, 0), ("carrier", "west", 0, 1))
ONE_CLUSTER = ("fabric", ("maker", "east", 3, 1), ("carrier", "east", 0, 1))

CASES = {
    "healthy": (TWO_CLUSTER_FABRIC, fabric_pages(per_cluster(2, 2), per_cluster(3)), {}, "yes", []),
    "partition": (TWO_CLUSTER_FABRIC, PARTITIONED, {}, "no", ["east-west"]),
    "peers that have just started": (TWO_CLUSTER_FABRIC, PARTITIONED, {"since": JUST_NOW}, "unknown", []),
    "no metrics": (TWO_CLUSTER_FABRIC, lambda node: "", {}, "unknown", []),
    "no leader": (TWO_CLUSTER_FABRIC, fabric_pages(per_cluster(2, 2), per_cluster(0)), {}, "no", []),
    "one of two peers is lost": (TWO_CLUSTER_FABRIC, fabric_pages(per_cluster(1, 1), per_cluster(3)), {"lost": ["maker/peer1"]}, "yes", []),
    "the only peer of a cluster is lost": (TWO_CLUSTER_FABRIC, PARTITIONED, {"lost": ["carrier/peer0"]}, "no", []),
    "a member cannot see the orderers": (TWO_CLUSTER_FABRIC, fabric_pages(per_cluster(2, 2), per_cluster(3)), {"hidden": ["east"]}, "unknown", []),
    "a member is cut off": (TWO_CLUSTER_FABRIC, PARTITIONED, {"hidden": ["east"]}, "no", ["east-west"]),
    "a majority remains": (THREE, fabric_pages(per_cluster(1, 1, 0), per_cluster(3)), {}, "yes", ["east-north", "north-west"]),
    "the majority lacks the orderers": (THREE, fabric_pages(per_cluster(0, 1, 1), per_cluster(3)), {}, "no", ["east-north", "east-west"]),
    "one orderer is cut off": (SPREAD, fabric_pages(per_cluster(0), per_cluster(2, 2, 0)), {}, "yes", ["east-north", "north-west"]),
    "no metric shows the way to the orderers": (ORDERERS_APART, fabric_pages(per_cluster(0), per_cluster(3)), {}, "unknown", []),
    "one cluster": (ONE_CLUSTER, fabric_pages(per_cluster(1), per_cluster(3)), {}, "yes", []),
    "two namespaces are separated": (ONE_CLUSTER, fabric_pages(per_cluster(0), per_cluster(3)), {}, "no", []),
    "healthy Besu": (BESU, besu_pages(per_cluster(5, 5), per_cluster(3, 3)), {}, "yes", []),
    "Besu with few peers and fresh blocks": (BESU, besu_pages(per_cluster(2, 2), per_cluster(3, 3)), {}, "yes", []),
    "Besu in a partition": (BESU, besu_pages(per_cluster(2, 2), per_cluster(35, 35)), {}, "no", ["east-west"]),
    "Besu without blocks": (BESU, besu_pages(per_cluster(5, 5), per_cluster(300, 300)), {}, "no", []),
    "GoQuorum with enough ready pods": (("quorum", ("bank", "east", 4, 0)), None, {"lost": ["bank/validator-1"]}, "unknown", []),
    "GoQuorum whose kubelet is silent": (("quorum", ("bank", "east", 4, 0)), None, {"lost": ["bank/validator-1", "bank/validator-2"]}, "unknown", []),
}  # fmt: skip


@pytest.mark.parametrize("name", CASES)
def test_the_verdict_follows_from_pods_and_metrics(name):
    network, pages, options, *expected = CASES[name]
    assert list(evaluate_snapshot(take_snapshot(describe_network(*network), pages, **options))) == expected


def test_a_lost_node_names_the_outage_and_the_chaincode():
    diagnosis = diagnose(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), PARTITIONED, lost=["carrier/peer0", "carrier/cc-assets"])
    )
    (outage,) = (finding for finding in diagnosis.findings if finding.code == "LEDGER-OUTAGE")
    assert [finding.code for finding in diagnosis.chain(outage)] == ["LEDGER-OUTAGE", "NODE-NOTREADY"]
    assert "chaincode assets" in outage.cause


def test_the_verdict_names_nodes_that_are_not_installed():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), PARTITIONED, hidden=["west"])
    emptied = ClusterSnapshot("west", NOW, {"Pod": ()})
    verdict = evaluate_health(replace(snapshot, clusters=(*snapshot.clusters, emptied)), snapshot.networks[0])
    assert verdict.answer == "unknown"
    assert "carrier/peer0" in verdict.reason and verdict.reason.endswith("not installed")


def test_links_show_what_the_nodes_see():
    both = [("east", "west"), ("west", "east")]
    assert evaluate_cluster_links(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), PARTITIONED)) == dict.fromkeys(
        both, "failed"
    )
    assert evaluate_cluster_links(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), fabric_pages(per_cluster(2, 2), per_cluster(3)))
    ) == dict.fromkeys(both, "ok")
    assert evaluate_cluster_links(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), lambda node: "")) == {}


def test_a_running_deployment_is_no_outage():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), PARTITIONED)
    east, west = snapshot.clusters
    lease = {"metadata": {"name": "bevel-tui-net"}, "spec": {"holderIdentity": "a", "renewTime": JUST_NOW}}
    east = replace(east, objects={**east.objects, "Lease": (lease,)})
    assert evaluate_snapshot(replace(snapshot, clusters=(east, west))) == ("unknown", [])


@pytest.mark.parametrize(
    ("pages", "is_reported"),
    [
        (fabric_pages(per_cluster(2, 2), per_cluster(3)), False),
        (fabric_pages(per_cluster(2, 2), per_cluster(0)), True),
        (lambda node: "", True),
    ],
    ids=["a leader", "no leader", "no metrics"],
)
def test_a_present_leader_outweighs_a_peers_log(pages, is_reported):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), pages)
    east, west = snapshot.clusters
    west.find("Pod", "carrier-net", "fabric-peernode-peer0-0")["status"]["containerStatuses"] = [{"name": "peer0"}]
    line = 'WARN [gateway] Submit -> Unsuccessful response status=SERVICE_UNAVAILABLE info="no Raft leader"'
    west = replace(west, logs={"carrier-net/fabric-peernode-peer0-0/peer0": (line,)})
    codes = {finding.code for finding in diagnose(replace(snapshot, clusters=(east, west))).findings}
    assert ("FAB-LEADER" in codes) == is_reported


def test_the_line_says_that_a_lost_node_stops_nothing():
    snapshot = take_snapshot(
        describe_network(*BESU), besu_pages(per_cluster(4, 4), per_cluster(3, 3)), lost=["bank/validator-1"]
    )
    (network,) = snapshot.networks
    failed = CheckResult(id=WORKS, cluster="east", target=network.name, status="failed", summary="HTTP 503")
    (line,) = list_ledger_lines(replace(snapshot, checks=(failed,)))
    assert (line.status, line.facts["answer"]) == ("failed", "yes")
    assert line.summary == "accepts transactions, but bank/validator-1 is not ready"


def fail_check(network, check_id, organization):
    """A failed check for each endpoint of the organization's nodes that carries transactions."""
    endpoints = [e for e in network.endpoints if e.organization == organization and e.id.endswith(("/rpc", "/grpc"))]
    return tuple(
        CheckResult(id=check_id, cluster=e.cluster, target=e.host, status="failed", summary="broken") for e in endpoints
    )


@pytest.mark.parametrize(
    ("node", "answer"), [("carrier/cc-assets", "no"), ("maker/orderer2", "yes"), ("carrier/peer0", "no")]
)
def test_a_silent_program_is_the_one_root_cause(node, answer):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=[node])
    assert read_line(snapshot)[:2] == ("failed", answer)
    (root,) = diagnose(snapshot).roots
    assert root.code == "POD-HUNG" and node.partition("/")[2] in root.name


def test_the_lines_remedy_keeps_the_users_options():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=["maker/orderer2"])
    (line,) = list_ledger_lines(snapshot)
    invocation = Invocation("check", options=(("--kubeconfig", "k"),), preset="pay.yaml")
    expected = "To find the cause, run bevel-tui diagnose pay.yaml --kubeconfig k."
    assert line.advice.complete(invocation).text == expected


def test_a_server_that_was_not_asked_is_unknown():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    denied = [replace(one, state="unasked", detail="no pods/portforward") for one in snapshot.answers]
    (line,) = list_ledger_lines(replace(snapshot, answers=tuple(denied)))
    assert line.facts["answer"] == "unknown" and "pods/portforward" in line.summary


def test_an_answer_does_not_outlive_a_restart():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=["carrier/cc-assets"])
    snapshot.cluster("west").find("Pod", "carrier-net", "cc-assets-0")["metadata"]["uid"] = "new"
    assert read_line(snapshot)[1] == "unknown"


@pytest.mark.parametrize(("since", "line"), [(4.0, ("failed", "yes", "carrier")), (1.0, ("ok", "yes", ""))])
def test_a_peer_that_stays_behind_leaves_its_link_unconfirmed(since, line):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    figures = tuple(
        replace(f, height=7, since=since, asked=NOW + since) if f.cluster == "west" else f for f in snapshot.ledgers
    )
    snapshot = replace(snapshot, ledgers=figures)
    assert read_line(snapshot) == line
    assert evaluate_cluster_links(snapshot).get(("west", "east")) == ("ok" if line[0] == "ok" else None)


@pytest.mark.parametrize(("check_id", "for_all"), [("route-object", "no"), ("dns-resolves", "unknown")])
def test_a_broken_way_stops_only_its_own_organization(check_id, for_all):
    network = describe_network(*BESU)
    snapshot = take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(3, 3)))
    one, other = (fail_check(network, check_id, name) for name in ("fund", "bank"))
    assert read_line(replace(snapshot, checks=one)) == ("failed", "yes", "fund")
    assert read_line(replace(snapshot, checks=one + other))[1] == for_all


def test_a_blocked_organization_is_listed_while_the_others_are_unknown():
    network = describe_network(*TWO_CLUSTER_FABRIC)
    snapshot = replace(take_snapshot(network, HEALTHY), checks=fail_check(network, "route-object", "carrier"))
    assert read_line(snapshot) == ("failed", "unknown", "carrier")


def test_the_link_nearest_to_the_ledger_is_the_broken_one():
    network = describe_network(*TWO_CLUSTER_FABRIC)
    checks = fail_check(network, "dns-resolves", "carrier") + fail_check(network, "route-object", "carrier")
    for hung, link in (([], "gateway"), (["carrier/peer0"], "program")):
        (broken,) = evaluate_health(
            replace(take_snapshot(network, HEALTHY, hung=hung), checks=checks), network
        ).broken_links
        assert broken.link == link


def with_voters(network, needed, *strangers, without=()):
    nodes = [node for node in read_shape(network.document).nodes if node.role == "validator"]
    listed = tuple((node.organization, node.release) for node in nodes if node.release not in without)
    return replace(network, voters=(ListedVoters("", needed, listed, strangers),))


def test_voters_that_have_left_still_count():
    network = describe_network("quorum", ("bank", "east", 4, 0))
    for needed, answer in ((4, "unknown"), (5, "no")):
        assert evaluate_snapshot(take_snapshot(with_voters(network, needed), None))[0] == answer


def test_validators_voted_out_by_hand_are_not_missed():
    network, gone = describe_network(*BESU), ["validator-1", "validator-2"]
    pages, lost = besu_pages(per_cluster(3, 3), per_cluster(3, 3)), [f"bank/{name}" for name in gone]
    assert evaluate_snapshot(take_snapshot(network, pages, lost=lost))[0] == "no"
    assert evaluate_snapshot(take_snapshot(with_voters(network, 2, without=gone), pages, lost=lost))[0] == "yes"


def test_missing_strangers_are_not_taken_for_grown_rounds():
    network, halted = describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(300, 300))
    assert evaluate_health(take_snapshot(network, halted), network).has_connected_quorum
    network = with_voters(network, 5, "0xa", "0xb", "0xc")
    health = evaluate_health(take_snapshot(network, halted), network)
    assert (health.answer, health.has_connected_quorum) == ("no", False)
    assert "0xa" in health.reason
    assert evaluate_snapshot(take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(3, 3))))[0] == "yes"


@pytest.mark.parametrize(("height", "blocked"), [(17, ("fund",)), (18, ())])
def test_a_node_that_downloads_the_chain_serves_no_clients(height, blocked):
    network, current, old = (
        describe_network(*BESU),
        besu_pages(per_cluster(5, 5), per_cluster(3, 3)),
        besu_pages(per_cluster(5, 5), per_cluster(0, 900)),
    )
    snapshot = take_snapshot(
        network,
        lambda node: old(node).replace("23.0", str(height)) if str(node) == "fund/member-fund-1" else current(node),
    )
    health = evaluate_health(snapshot, network)
    assert (health.answer, health.blocked, health.needs_repair) == ("yes", blocked, False)
    assert read_line(snapshot)[0] == "warning"


@pytest.mark.parametrize(
    ("peers", "waited", "answer"), [(4, 25.0, "unknown"), (4, 1.0, "yes"), (5, 25.0, "yes")], ids=str
)
def test_empty_blocks_do_not_hide_waiting_transactions(peers, waited, answer):
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(peers, 5), per_cluster(3, 3)))
    first, *others = snapshot.ledgers
    snapshot = replace(snapshot, ledgers=(replace(first, waiting=1, waited=waited), *others))
    assert evaluate_snapshot(snapshot)[0] == answer
    assert [root.code for root in diagnose(snapshot).roots] == ["NET-PARTITION"] * (answer == "unknown")


def test_a_hung_token_proxy_stops_clients_but_not_votes():
    network = describe_network(*BESU)
    network = replace(network, document=network.document + "exposure: {rpc: token}\n")
    snapshot = take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(3, 3)))
    for pod in (pod for cluster in snapshot.clusters for pod in cluster.of("Pod")):
        pod["spec"]["containers"] = [{"name": "rpc-proxy"}]
    proxies = tuple(
        replace(answer, program="rpc-proxy", state="silent" if answer.organization == "fund" else "answers")
        for answer in snapshot.answers
    )
    snapshot = replace(snapshot, answers=snapshot.answers + proxies)
    health = evaluate_health(snapshot, network)
    assert (health.answer, health.blocked) == ("yes", ("fund",))
    assert {finding.code for finding in diagnose(snapshot).roots} <= {"POD-HUNG", "SHARED"}
    assert read_line(snapshot)[0] == "failed"


def relay(snapshot, *requests):
    """Add the outcomes of requests that peers have passed on: (node, partner, state)."""
    answers = []
    for node, partner, state in requests:
        organization, release = node.split("/")
        names = (snapshot.networks[0].name, organization, release, "peer")
        detail = "dial tcp 192.0.2.1:443: i/o timeout" if state == "silent" else "no right"
        answers.append(ProcessQueryResult(*names, state, detail, "None/0", partner))
    return replace(snapshot, answers=snapshot.answers + tuple(answers))


LOST = ("carrier/peer0", "maker", "silent")


def test_a_lost_request_shows_a_cut_on_an_idle_ledger():
    snapshot = relay(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), LOST, ("maker/peer0", "carrier", "answers")
    )
    assert read_line(snapshot) == ("failed", "yes", "carrier")
    assert evaluate_health(snapshot, snapshot.networks[0]).cuts == {("west", "east")}
    assert [root.code for root in diagnose(snapshot).roots] == ["NET-PARTITION"]


@pytest.mark.parametrize(("other", "line"), [("silent", ("failed", "yes", "maker")), ("answers", ("ok", "yes", ""))])
def test_one_peer_that_gets_through_is_enough(other, line):
    requests = [("maker/peer0", "carrier", "silent"), ("maker/peer1", "carrier", other)]
    assert read_line(relay(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), *requests)) == line


def test_organizations_in_one_cluster_can_be_kept_apart():
    network = describe_network("fabric", ("maker", "east", 3, 1), ("carrier", "east", 0, 1))
    snapshot = relay(
        take_snapshot(network, fabric_pages(per_cluster(1), per_cluster(3))),
        LOST,
        ("maker/peer0", "carrier", "answers"),
    )
    assert read_line(snapshot) == ("failed", "yes", "carrier")
    assert evaluate_health(snapshot, network).cuts == set()
    assert [root.code for root in diagnose(snapshot).roots] == ["LEDGER-REQUESTS"]


@pytest.mark.parametrize("state", [{"hung": ["maker/peer1"]}, {"since": JUST_NOW}])
def test_a_hung_or_starting_partner_proves_no_cut(state):
    snapshot = relay(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, **state), LOST)
    health = evaluate_health(snapshot, snapshot.networks[0])
    assert (health.cuts, health.faults, health.organizations["carrier"].answer) == (set(), (), "unknown")


@pytest.mark.parametrize("check_id", ["route-object", "dns-resolves"])
def test_a_broken_way_stops_the_senders_that_need_it(check_id):
    network = describe_network(*TWO_CLUSTER_FABRIC)
    snapshot = replace(relay(take_snapshot(network, HEALTHY), LOST), checks=fail_check(network, check_id, "maker"))
    health = evaluate_health(snapshot, network)
    assert (health.answer, health.cuts) == ("no", set())


def test_a_missing_right_for_the_relay_raises_a_doubt():
    snapshot = relay(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), ("carrier/peer0", "maker", "unasked")
    )
    (line,) = list_ledger_lines(snapshot)
    assert line.status == "warning" and "no right" in line.facts["untested"]


def test_a_wrong_name_on_the_path_precedes_other_names():
    network = describe_network(*TWO_CLUSTER_FABRIC)
    (wrong,) = (
        check.model_copy(update={"code": "dns-wrong"}) for check in fail_check(network, "dns-address", "carrier")
    )
    hosts = {e.host for e in network.endpoints if e.organization == "carrier"} - {wrong.target}
    missing = [wrong.model_copy(update={"id": "dns-resolves", "code": "dns-missing", "target": host}) for host in hosts]
    roots = diagnose(replace(take_snapshot(network, HEALTHY), checks=(*missing, wrong))).roots
    assert [root.code for root in roots] == ["DNS-WRONG", "DNS-RECORD"]


@pytest.mark.parametrize(
    ("has_heights", "ending"), [(True, ""), (False, "; bevel-tui cannot test whether the nodes are in sync")]
)
def test_sync_is_only_called_untested_if_the_nodes_report_no_heights(has_heights, ending):
    network = describe_network(*BESU)
    snapshot = take_snapshot(network, besu_pages(per_cluster(4, 4), per_cluster(4, 4)))
    if not has_heights:
        snapshot = replace(snapshot, ledgers=tuple(replace(one, height=None) for one in snapshot.ledgers))
    total = CheckResult(
        id=WORKS, cluster="east", target=network.name, status="ok", summary="all respond", facts={"sync": "untested"}
    )
    (line,) = list_ledger_lines(replace(snapshot, checks=(total,)))
    assert line.summary == f"accepts transactions; all respond{ending}"
