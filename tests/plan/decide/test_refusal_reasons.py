"""A refusal gives its reason once, without the refusals that follow from it."""

from __future__ import annotations

import pytest

from bevel_tui.network.model import Network
from bevel_tui.records.effects import ConsentNeededError
from tests.laws.sample_networks import NODES, deploy_in_turn, make_network
from tests.marks import repeat_except


def propose_organizations(ledger, edit):
    network = make_network(ledger)
    wanted = network.model_copy(update={"organizations": edit(network.organizations)})
    return deploy_in_turn((ledger,)).propose(wanted)


@pytest.mark.parametrize("ledger", repeat_except(NODES, "besu", "fabric", "corda"))
def test_renaming_the_founder_has_one_reason_and_one_consent(ledger):
    proposal = propose_organizations(ledger, lambda old: (old[0].model_copy(update={"name": "acme"}), *old[1:]))
    undo, new_ledger = proposal.error.remedy.splitlines()
    assert (proposal.error.details, undo) == ((), "Change organizations[0].name back to alpha.")
    assert new_ledger.count("--allow-destructive") == 1
    assert not isinstance(proposal.error, ConsentNeededError)
    assert not [effect for effect in proposal.effects if effect.code.startswith(("member-", "consenter-"))]


def test_the_deletions_of_one_organization_share_a_reason():
    error = propose_organizations("fabric", lambda old: old[:2]).error
    assert isinstance(error, ConsentNeededError)
    assert error.details == ("gamma would be removed, along with its volumes, keys and ledger data",)


def test_a_renamed_cluster_is_not_also_reported_as_a_move():
    text = make_network("besu").model_dump_json(by_alias=True)
    text = text.replace('"name":"east"', '"name":"eu"').replace('"cluster":"east"', '"cluster":"eu"')
    error = deploy_in_turn(("besu",)).propose(Network.model_validate_json(text)).error
    assert error.details == ("cluster eu was deployed under the name east",)
    assert "--allow-destructive" not in error.remedy
