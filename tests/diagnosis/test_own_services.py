"""The verdict is about the channels that our clients can use: not other companies', and not one that has yet to start."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.network.load import parse_stored
from bevel_tui.network.ownership import seen_by
from bevel_tui.network.save import dump
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.records.network_record import HOME, UNFINISHED, inventory_name
from tests.diagnosis.ledger_snapshots import take_snapshot
from tests.platforms.networks import make_document

MEMBERS = {"maker": "east", "carrier": "west", "bank": "north"}
CHANNELS = {"orders": list(MEMBERS), "finance": ["carrier", "bank"]}


def observe(operator=None, *, finance_blocks=8, has_finance_leader=True, is_unfinished=False):
    """Return the health of a network whose channel `orders` works, as one operator or as the operator of all sees it."""
    channels = [{"name": name, "participants": participants} for name, participants in CHANNELS.items()]
    roles = {"orderers": 1, "peers": 1}
    organizations = [{"name": name, "cluster": cluster, "fabric": roles} for name, cluster in MEMBERS.items()]
    tree = make_document({"type": "fabric", "channels": channels}, "haproxy", organizations)
    tree["clusters"] = [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in MEMBERS.values()]
    network = parse_stored(json.dumps(tree), source="test")
    network = seen_by(network, [operator]) if operator else network

    def write_page(node):
        lines = []
        for channel, participants in CHANNELS.items():
            has_leader = channel == "orders" or has_finance_leader
            numbers = {"ledger_blockchain_height": 1 + (finance_blocks if channel == "finance" else 8)}
            if node.role == "orderer":
                numbers["consensus_etcdraft_is_leader"] = int(has_leader and node.organization == "maker")
                numbers["consensus_etcdraft_active_nodes"] = 3 * has_leader
                numbers["consensus_etcdraft_cluster_size"] = 3
            elif node.organization in participants:
                numbers["gossip_membership_total_peers_known"] = len(participants) - 1
            else:
                continue
            lines += [f'{name}{{channel="{channel}"}} {number}\n' for name, number in numbers.items()]
        return "".join(lines)

    facts = build_network_facts(network, dump(network))
    snapshot = take_snapshot(facts, write_page)
    snapshot = replace(snapshot, answers=tuple(replace(answer, has_metrics=True) for answer in snapshot.answers))
    if is_unfinished:
        metadata = {"name": inventory_name(network.name), "namespace": HOME, "annotations": {UNFINISHED: "change"}}
        east, *others = snapshot.clusters
        east = replace(east, objects={**east.objects, "ConfigMap": ({"kind": "ConfigMap", "metadata": metadata},)})
        snapshot = replace(snapshot, clusters=(east, *others))
    return evaluate_health(snapshot, facts)


@pytest.mark.parametrize(("operator", "answer"), [("maker", "yes"), ("carrier", "no")])
def test_a_channel_without_a_leader_only_stops_its_members(operator, answer):
    assert observe(operator, has_finance_leader=False).answer == answer


def test_the_operator_of_all_sees_who_is_outside_the_stopped_channel():
    health = observe(has_finance_leader=False)
    assert (health.answer, health.blocked) == ("no", ("carrier", "bank"))


@pytest.mark.parametrize(
    ("blocks", "is_unfinished", "answer"),
    [(0, True, "yes"), (0, False, "no"), (8, True, "no")],
    ids=["new", "never started", "has worked"],
)
def test_only_a_channel_that_a_change_has_yet_to_start_is_left_out(blocks, is_unfinished, answer):
    health = observe(finance_blocks=blocks, has_finance_leader=False, is_unfinished=is_unfinished)
    assert health.answer == answer
