"""Stops and votes that involve an unfinished edit, an absent organization or leaving voters, alone and together."""

from __future__ import annotations

import functools
from dataclasses import replace

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.ledger.services import list_services
from bevel_tui.network.model import Network
from bevel_tui.plan.corrections import has_only_jobs
from bevel_tui.plan.decide.absence import missing_nodes
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.moves.cluster_rules import require_former_clusters
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer, ObservedState
from bevel_tui.plan.observed.questions import FormerCluster
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import BevelError, Code
from tests.laws import sample_networks
from tests.laws.cluster_model import ClusterModel
from tests.operations.deploy.absence.outages import edit

PLACES = (("alpha", "east"), ("beta", "west"), ("gamma", "north"))


@functools.cache
def make_network(ledger, *voter_counts):
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {"type": ledger},
        "gateway": {"type": "haproxy"},
        "clusters": [],
        "organizations": [],
    }
    for (name, cluster), count in zip(PLACES, voter_counts, strict=False):
        nodes = {"validators": count, "members": 0} if ledger == "besu" else {"orderers": count, "peers": 1}
        document["clusters"].append({"name": cluster, "context": cluster, "domain": f"{cluster}.example.test"})
        document["organizations"].append({"name": name, "cluster": cluster, ledger: nodes})
    return resolve_defaults(Network.model_validate(document))


def deploy(network):
    model = ClusterModel()
    model.deploy(network).enforce()
    return model


def list_reasons(proposal, code):
    return [refusal.effect.reason for refusal in proposal.refusals if refusal.effect.code == code]


@pytest.mark.parametrize("ledger", ["besu", "fabric"])
@pytest.mark.parametrize(
    ("before", "after", "forgotten", "advice"),
    [
        ((3,), (3, 1), ("west",), "run: bevel-tui rollback trade --forget-cluster west"),
        ((3, 1), (3, 2), (), "run: bevel-tui rollback trade"),
    ],
    ids=["new-cluster", "new-voter"],
)
def test_a_held_edit_that_blocks_the_resumption_is_predicted_and_can_be_undone(
    ledger, before, after, forgotten, advice
):
    previous = make_network(ledger, *before)
    held = make_network(ledger, *after)
    model = deploy(previous)
    model.store_first_record(model.propose(held))

    stop = model.propose_stop(held, "alpha")
    model.stop(held)
    resumption = model.propose_without(held, "west")

    reason = list_reasons(resumption, "organization-needed")[0]
    assert list(stop.running.clusters) == ["east"]
    assert list_reasons(stop, "no-resume") == [f"the stopped nodes cannot start again without cluster west: {reason}"]
    assert resumption.error.remedy.endswith(advice)
    rollback = model.propose(previous, forgotten=forgotten) if forgotten else model.propose_without(previous, "west")
    assert rollback.error is None


def test_a_new_edit_that_needs_an_absent_cluster_is_refused_with_the_advice_to_postpone_it():
    model = deploy(make_network("besu", 2, 2, 1))
    refused = model.propose_without(make_network("besu", 2, 2, 2), "north")
    assert refused.error.code == Code.CLUSTER_UNREACHABLE
    assert refused.error.remedy.endswith("undo the part of your change that needs it until then.")


@pytest.mark.parametrize("before", [(1, 1), (1, 1, 1)], ids=["new-cluster", "new-voter"])
def test_an_orderer_that_was_never_installed_needs_its_cluster_to_join_but_not_to_be_dropped(before):
    previous = make_network("fabric", *before)
    held = make_network("fabric", 1, 1, 2)
    model = deploy(previous)
    model.store_first_record(model.propose(held))
    assert {one.effect.organization for one in model.propose_without(held, "north").refusals} >= {"gamma"}
    is_new = len(before) == 2
    rollback = model.propose(previous, forgotten=("north",)) if is_new else model.propose_without(previous, "north")
    assert rollback.error is None


def test_a_rollback_offers_to_go_on_without_a_cluster_that_never_joined():
    previous = make_network("besu", 3)
    model = deploy(previous)
    model.store_first_record(model.propose(make_network("besu", 3, 1)))
    proposal = model.propose(previous)
    failure = NoAnswer(Code.CLUSTER_UNREACHABLE, "It does not respond.", remedy="Check it.")
    running = ObservedState("trade", answers={FormerCluster("west", previous): failure})
    with pytest.raises(BevelError) as raised:
        require_former_clusters(replace(proposal, running=running), proposal.former_state, proposal.removals)
    assert raised.value.remedy == ("Check it. To undo the unfinished change that added it, add: --forget-cluster west")


def test_a_stop_needs_consent_if_its_resumption_cannot_be_decided():
    network = make_network("besu", 3, 1)
    model = deploy(network)
    model.failures["east", "StatefulSet"] = Forbidden(Code.ACCESS_DENIED, "You may not list StatefulSets.")
    assert list_reasons(model.propose_stop(network, "alpha"), "no-resume") == [
        "whether the stopped nodes can start again is unknown: You may not list StatefulSets"
    ]
    assert model.propose_stop(network, "alpha", allowed=("no-resume",)).error is None


def test_a_stop_is_refused_if_it_cannot_see_whether_a_claim_is_being_deleted():
    network = make_network("besu", 3, 1)
    model = deploy(network)
    model.failures["east", "PersistentVolumeClaim"] = Forbidden(Code.ACCESS_DENIED, "You may not list claims.")
    with pytest.raises(Forbidden):
        model.propose_stop(network, "alpha", allowed=("no-resume",))


def test_leaving_and_absent_validators_are_both_missing_from_a_vote():
    model = deploy(make_network("besu", 4, 2, 3))
    wanted = make_network("besu", 4, 2)
    assert model.propose(wanted, allowed=("gamma",)).error is None
    assert list_reasons(model.propose(wanted, allowed=("gamma",), left_alone=("beta",)), "organization-needed") == [
        "beta is needed because the ledger needs 5 of 9 validators for this change, and only 4 would take part"
    ]


@pytest.mark.parametrize(("counts", "is_refused"), [((3, 2), True), ((4, 2), False)])
@pytest.mark.parametrize("forgotten", [(), ("west",)], ids=["stopped", "lost"])
def test_a_vote_needs_blocks_that_the_leaving_validators_no_longer_create(counts, is_refused, forgotten):
    network = make_network("besu", *counts)
    model = deploy(network)
    if not forgotten:
        model.stop(network)
    proposal = model.propose(make_network("besu", counts[0]), allowed=("beta",), forgotten=forgotten)
    assert [refusal.effect.code for refusal in proposal.refusals] == ["too-few-voters"] * is_refused


@pytest.mark.parametrize(("state", "is_refused"), [("down", True), ("working", False)])
def test_a_job_is_refused_if_the_ledger_has_stopped_without_the_absent_voters(state, is_refused):
    network = make_network("fabric", 1, 2)
    proposal = deploy(network).propose(network, left_alone=("beta",))
    job = next(step for step in select_releases(proposal.plan.steps, "alpha") if has_only_jobs(step))
    proposal = replace(proposal, decisions={job.id: Decision("install", "it is new")})
    states = {service: dict.fromkeys(service.quorum.list_nodes(), state) for service in list_services(network)}
    needs = missing_nodes._list_halt_needs(proposal, proposal.former_state, states)
    reason = (
        "beta is needed because channel allchannel needs 2 of 3 orderers for this change, and only 1 would take part"
    )
    assert [need.reason for need in needs] == [reason] * is_refused


def test_new_stewards_do_not_count_towards_the_quorum_that_admits_them():
    delta = {"name": "delta", "cluster": "south", "indy": {"stewards": 3}}
    wanted = edit(sample_networks.make_network("indy"), ("organizations.3", delta))
    proposal = sample_networks.deploy_in_turn(("indy",)).propose(wanted, left_alone=("beta",))
    assert list_reasons(proposal, "organization-needed") == [
        "beta is needed because the pool needs 6 of 8 stewards for this change, and only 5 would take part"
    ]
