"""The effects announce the order of restarts that the deployment follows."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

import pytest

from bevel_tui.network.changes.node_effects import NodeChange, list_node_effects
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.effects.object_change import ObjectChange
from bevel_tui.plan.decide.effects.step_effects import list_changed_nodes, list_step_effects
from bevel_tui.plan.step_queries import list_rendered, select_releases
from tests.laws.cluster_model import ClusterModel
from tests.laws.sample_networks import NEED_RANGES
from tests.marks import repeated

IN_TURN = "restart one at a time"
TOGETHER = "may restart at the same time"
BY_ORGANIZATION = "restart one at a time per organization"


def make_network(ledger, *organizations, **fields):
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {"type": ledger},
        "gateway": {"type": "haproxy" if ledger == "fabric" else "ambassador"},
        "clusters": [{"name": "east", "context": "east", **({} if ledger == "indy" else {"domain": "east.test"})}],
        "organizations": [
            {"name": name, "cluster": "east", ledger.removesuffix("-enterprise"): nodes}
            for name, nodes in zip(("alpha", "beta", "gamma"), organizations, strict=False)
        ],
        "exposure": {"source_ranges": ["10.0.0.0/8"] if ledger in NEED_RANGES else []},
        **fields,
    }
    if ledger == "corda-enterprise":
        document["registry"] = {"server": "registry.example.test", "username": {"env": "U"}, "password": {"env": "P"}}
    return resolve_defaults(Network.model_validate(document))


def propose_change(before, after):
    model = ClusterModel()
    assert model.deploy(before).error is None
    return model.propose(after)


def describe_restarts(proposal):
    """The sentence for each role, if the deployment upgrades every release."""
    upgrade = Decision("upgrade", "", records=(SimpleNamespace(status="deployed", digest="old"),), digest="new")
    restarts = [
        ObjectChange(step_id=step.id, cluster=step.cluster, ref=ref, before={}, after={}, deletes_pods=True)
        for step in select_releases(proposal.plan.steps)
        for ref in list_rendered(step, "StatefulSet")
    ]
    proposal = replace(proposal, decisions={step.id: upgrade for step in proposal.plan.steps})
    effects = list_step_effects(proposal, restarts, list_changed_nodes(proposal, restarts))
    return {effect.subject: effect.reason for effect in effects if effect.code == "nodes-restart"}


CORDA = ({"notaries": 1, "nodes": 0}, {"nodes": 1}, {"nodes": 1})
ETHEREUM = ({"validators": 4, "members": 0}, {"members": 1}, {"members": 1})


@pytest.mark.parametrize(
    ("ledger", "organizations", "expected"),
    [
        ("besu", ETHEREUM, {"validator": IN_TURN, "member": IN_TURN}),
        repeated("quorum", ETHEREUM, {"validator": IN_TURN, "member": IN_TURN}),
        repeated(
            "substrate", ({"validators": 4, "members": 1}, {"members": 1}), {"validator": IN_TURN, "member": IN_TURN}
        ),
        ("indy", ({"trustee": True, "stewards": 4},), {"steward": IN_TURN}),
        (
            "fabric",
            ({"orderers": 3, "peers": 0}, {"peers": 2}, {"peers": 2}),
            {"orderer": IN_TURN, "peer": BY_ORGANIZATION, "ca": TOGETHER},
        ),
        ("fabric", ({"orderers": 1, "peers": 0}, {"peers": 1}, {"peers": 1}), {"peer": IN_TURN}),
        repeated("corda", CORDA, {"node": TOGETHER}),
        ("corda-enterprise", CORDA, {"node": TOGETHER}),
    ],
)
def test_the_sentence_follows_the_order_of_restarts(ledger, organizations, expected):
    labelled = make_network(ledger, *organizations, pods={"labels": {"team": "trade"}})
    sentences = describe_restarts(propose_change(make_network(ledger, *organizations), labelled))
    for role, order in expected.items():
        assert sentences[role].endswith(order), sentences[role]


def test_lanes_across_an_organization_are_counted():
    nodes = [NodeChange(name, "alpha", name, "peer", "restart") for name in "abc"]
    (effect,) = list_node_effects(nodes, [{"a", "b"}])
    assert effect.reason.endswith("up to 2 at a time")


@pytest.mark.parametrize(
    ("ledger", "organizations", "count"),
    [
        ("corda", ({"notaries": 2, "nodes": 0}, *CORDA[1:]), 1),
        ("corda", (*CORDA[:2], {"notaries": 1, "nodes": 1}), 1),
        ("corda", (*CORDA[:2], {"nodes": 2}), 0),
        ("corda-enterprise", ({"notaries": 2, "nodes": 0}, *CORDA[1:]), 0),
    ],
)
def test_a_new_corda_notary_announces_all_restarts(ledger, organizations, count):
    effects = propose_change(make_network(ledger, *CORDA), make_network(ledger, *organizations)).effects
    assert [effect.kind for effect in effects if effect.code == "notary-restarts-nodes"] == ["warning"] * count


@pytest.mark.parametrize(("stopped", "restarting"), [(1, 0), (2, 4), (4, 0)])
def test_validators_that_have_lost_their_quorum_may_all_restart(stopped, restarting):
    network = make_network("besu", {"validators": 4, "members": 0})
    proposal = propose_change(network, network)
    validators = [step for step in select_releases(proposal.plan.steps) if list_rendered(step, "StatefulSet")][:stopped]
    starts = [
        ObjectChange(step_id=step.id, cluster="east", ref=ref, before={"spec": {"replicas": 0}}, after={})
        for step in validators
        for ref in list_rendered(step, "StatefulSet")
    ]
    repair = Decision("repair", "", records=(SimpleNamespace(status="deployed", digest="same"),), digest="same")
    proposal = replace(proposal, decisions={step.id: repair for step in validators})
    effects = list_step_effects(proposal, starts, list_changed_nodes(proposal, starts))
    assert sum(len(effect.objects) for effect in effects if effect.code == "nodes-restart") == restarting
