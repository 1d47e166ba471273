"""Changes to a ledger's voters, rules and allowlist while a cluster is away, and what its return must not undo."""

from __future__ import annotations

import pytest

from bevel_tui.plan.decide.absence.needed_organizations import map_step_needs
from bevel_tui.plan.decide.absence.stored_handoffs import is_source_outdated
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.steps import HandoffStep
from tests.laws import sample_networks
from tests.laws.cluster_model import ClusterModel
from tests.operations.deploy.absence.outages import edit

BETAS_MEMBER = ("organizations.1.besu.members", 2)
GAMMAS_MEMBER = ("organizations.2.besu.members", 2)
SIX_VALIDATORS = {"validators": {f"0x{number}": "" for number in range(6)}}


def deploy_spread(ledger, **nodes):
    """Return a network whose three organizations have the same nodes, and the clusters in which it runs."""
    changes = [(f"organizations.{number}.{ledger}", dict(nodes)) for number in range(3)]
    network = edit(sample_networks.make_network(ledger), *changes)
    model = ClusterModel()
    model.deploy(network).enforce()
    return network, model


def list_needs(proposal):
    return [refusal.effect.reason for refusal in proposal.refusals if refusal.effect.code == "organization-needed"]


def test_a_validator_only_leaves_if_those_present_are_a_quorum_without_it():
    network, model = deploy_spread("besu", validators=2, members=0)
    smaller = edit(network, ("organizations.1.besu.validators", 1))
    assert list_needs(model.propose(smaller)) == []
    assert list_needs(model.propose_without(smaller, "south")) == [
        "gamma is needed because the ledger needs 4 of 6 validators for this change, and only 3 would take part"
    ]


def test_a_new_orderer_needs_all_ordering_organizations():
    network, model = deploy_spread("fabric", orderers=1, peers=1)
    larger = edit(network, ("organizations.1.fabric.orderers", 2))
    assert model.propose(larger).error is None
    assert list_needs(model.propose_without(larger, "east")) == [
        "alpha is needed because an orderer only joins channel allchannel while all of its other orderers are active"
    ]


def test_a_chain_rule_does_not_change_without_an_organization():
    network, model = deploy_spread("besu", validators=2, members=0)
    model.ledger_lists = SIX_VALIDATORS
    slower = edit(network, ("platform.block_period", 3))
    assert model.propose(slower).error is None
    assert list_needs(model.propose_without(slower, "south")) == [
        "gamma is needed because all organizations must make the chain rule change together, "
        "and a node that misses it leaves the chain"
    ]


@pytest.mark.parametrize(("changes", "needed"), [([BETAS_MEMBER], []), ([BETAS_MEMBER, GAMMAS_MEMBER], ["gamma"])])
def test_an_allowlist_only_waits_for_an_absent_organization_whose_nodes_change(changes, needed):
    wanted = edit(sample_networks.make_network("besu"), *changes)
    proposal = sample_networks.deploy_in_turn(("besu",)).propose_without(wanted, "south")
    needs = map_step_needs(proposal).get("west/beta-bes/admit-nodes", ())
    assert [need.organization for need in needs] == needed


def test_the_run_after_another_outage_starts_from_the_newest_record():
    network, model = deploy_spread("besu", validators=2, members=1)
    edited = edit(network, BETAS_MEMBER)
    model.execute(model.propose_without(edited, "east")).enforce()

    proposal = model.propose_without(edited, "south")  # east, which is read first, has missed the edit

    former_releases = {step.release for step in select_releases(proposal.former_steps, "beta")}
    assert "member-beta-2" in former_releases


@pytest.mark.parametrize("away", [(), ("east",)], ids=["present", "away"])
def test_the_peer_list_of_a_founder_that_missed_a_removal_is_not_handed_on(away):
    """It would put the removed node back on the other organizations' allowlists."""
    network, model = deploy_spread("besu", validators=2, members=1)
    model.ledger_lists = SIX_VALIDATORS
    smaller = edit(network, ("organizations.1.besu.members", 0))
    model.execute(model.propose_without(smaller, *away, allowed=("member-beta-1",))).enforce()

    proposal = model.propose(smaller)

    handoffs = [step for step in proposal.plan.steps if isinstance(step, HandoffStep)]
    outdated = {(step.organization, step.source.name) for step in handoffs if is_source_outdated(proposal, step)}
    assert outdated == ({("alpha", "besu-peers")} if away else set())
