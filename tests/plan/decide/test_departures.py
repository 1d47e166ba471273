"""Organizations that leave a network on three clusters, lose their cluster, or change their operator."""

from __future__ import annotations

import functools

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.observed.operators import OPERATORS_KEY
from bevel_tui.plan.observed.stored_records import inventory_ref
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.sequences import networks

LEDGERS = pytest.mark.parametrize("platform", ["besu", "fabric"])


def make_network(platform, without=(), edit=lambda document: None):
    document = networks.make_preset(platform, 3)
    document["clusters"] = [one for one in document["clusters"] if one["name"] not in without]
    document["organizations"] = [one for one in document["organizations"] if one["cluster"] not in without]
    edit(document)
    return resolve_defaults(Network.model_validate(document))


@functools.cache
def deploy_world(platform):
    model = ClusterModel()
    model.deploy(make_network(platform)).enforce()
    return model


def store_wrong_owner(platform):
    """What 0.9.0 left after `deploy --as alpha --as beta`."""
    model = deploy_world(platform).copy()
    model.deploy(seen_by(make_network(platform), ["alpha", "beta"])).enforce()
    for objects in model.objects.values():
        record = objects[inventory_ref("trade")]
        data = {key: text for key, text in record["data"].items() if key != OPERATORS_KEY}
        objects[inventory_ref("trade")] = {**record, "data": data}
    objects = model.objects_in("north")
    objects[inventory_ref("trade")]["data"] |= {
        "network.yaml": deploy_world(platform).objects_in("north")[inventory_ref("trade")]["data"]["network.yaml"]
    }
    return model


def list_codes(items):
    return [item.code for item in items]


@LEDGERS
def test_forgotten_cluster_keeps_its_steps_as_gone(platform):
    proposal = deploy_world(platform).propose(make_network(platform, ["north"]), forgotten=("north",))
    assert proposal.error is None
    assert {step.is_gone for step in proposal.former_steps if step.id.startswith("north/")} == {True}
    assert not any(step.is_gone for step in proposal.former_steps if step.id.startswith("east/"))
    assert not [step.id for step in proposal.removed if step.cluster == "north" and step.kind == "release"]


@pytest.mark.parametrize(
    ("platform", "count"),
    [("besu", "4 validators run and the quorum is 3"), ("fabric", "2 orderers run and the quorum is 2")],
)
def test_forgetting_a_cluster_says_what_the_network_survives(platform, count):
    proposal = deploy_world(platform).propose(make_network(platform, ["north"]), forgotten=("north",))
    (effect,) = (effect for effect in proposal.effects if effect.code == "cluster-becomes-critical")
    assert (effect.subject, effect.reason.rpartition("; afterwards, ")[2]) == ("east or west", count)


def test_replacement_in_the_same_edit_says_that_the_network_survives_again():
    def replace_north(document):
        document["clusters"][2] = {"name": "south", "context": "north", "domain": "south.example.test"}
        document["organizations"][2] |= {"name": "delta", "cluster": "south"}

    model = deploy_world("besu").copy()
    model.cluster_by_context["north"] = "new cluster"
    proposal = model.propose(make_network("besu", edit=replace_north), forgotten=("north",))
    assert proposal.error is None
    assert [effect.reason for effect in proposal.effects if effect.code == "voters-afterwards"] == [
        "afterwards, 6 validators run and the quorum is 4, so the ledger survives the loss of any one cluster"
    ]


@pytest.mark.parametrize("purge", [False, True])
def test_destroying_one_organization_warns_that_no_validator_is_spare(purge):
    network = seen_by(make_network("besu"), ["gamma"])
    command = Command("destroy", purge=purge, allowed=("validators", "quorum"), planner=plan_network)
    clusters = {cluster.name: ObservedCluster(cluster.context) for cluster in network.clusters}
    proposal = deploy_world("besu").evaluate(lambda running: decide(network, running, command), network, clusters)
    assert [(effect.kind, effect.reason) for effect in proposal.effects if effect.code == "voters-afterwards"] == [
        (
            "warning",
            "afterwards, 4 of 6 validators run and the quorum is 4, so the ledger stops if any validator or its cluster fails",
        )
    ]


@LEDGERS
def test_another_operators_organization_needs_consent_to_leave(platform):
    model = store_wrong_owner(platform)
    smaller = make_network(platform, ["north"])
    assert [(one.effect.code, one.effect.name) for one in model.propose(smaller).refusals] == [
        ("organization-leaves", "gamma")
    ]
    assert model.propose(smaller, allowed=("gamma",)).error is None
    assert model.propose(smaller, forgotten=("north",)).error is None


def test_setting_the_owner_is_offered_until_it_has_been_done():
    model = store_wrong_owner("besu")
    network = make_network("besu")
    assert "owner-uncertain" in list_codes(model.deploy(network).notices)
    assert "owner-uncertain" in list_codes(model.propose(network).notices)
    assert "owner-changes" in list_codes(model.deploy(network, sets_owner=True).effects)
    assert "owner-uncertain" not in list_codes(model.propose(network).notices)
    assert "owner-changes" not in list_codes(model.propose(network, sets_owner=True).effects)


@LEDGERS
def test_replacement_cluster_with_another_domain_gets_advice_without_its_old_nodes(platform):
    def change_domain(document):
        document["clusters"][2] |= {"context": "spare", "domain": "other.example.test"}

    model = deploy_world(platform).copy()
    model.restore(make_network(platform), "north", "spare")
    proposal = model.propose(make_network(platform, edit=change_domain))
    assert [effect.code for effect in proposal.effects if effect.kind == "never"] == ["cluster-lost"]
    assert model.propose(make_network(platform, ["north"]), forgotten=("north",)).error is None


@LEDGERS
def test_forgetting_the_founders_cluster_advises_a_restore(platform):
    proposal = deploy_world(platform).propose(make_network(platform, ["east"]), forgotten=("east",))
    (effect,) = (one.effect for one in proposal.refusals if one.effect.path == "organizations[0].name")
    assert effect.reason == (
        "the first organization cannot leave the ledger. To keep the ledger, keep alpha and cluster east in the preset, and "
        "restore its backup into a new cluster. Without a backup, the others can continue with `deploy --as` "
        "(docs/recovery.md#the-first-organization-has-no-backup)"
    )


def test_losing_most_validators_advises_a_restore_instead_of_a_vote():
    proposal = deploy_world("besu").propose(make_network("besu", ["west", "north"]), forgotten=("west", "north"))
    (effect,) = (one.effect for one in proposal.refusals if one.effect.code == "too-few-voters")
    assert effect.reason.rpartition("; ")[2] == (
        "keep beta and gamma in the preset, and restore enough of them from backups into new clusters (docs/recovery.md#a-cluster-is-lost)"
    )
