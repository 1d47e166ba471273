"""Resuming a stopped network with a preset that has fewer nodes."""

from __future__ import annotations

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.records.errors import Code
from tests.laws.cluster_model import ClusterModel
from tests.marks import repeated

NODES = {
    "fabric": {"orderers": 3, "peers": 2},
    "besu": {"validators": 5, "members": 2},
    "quorum": {"validators": 7, "members": 2},
}


def make_preset(ledger, names=("mint", "bank"), **counts):
    organizations = [{"name": name, "cluster": "east"} for name in names]
    organizations[0][ledger] = NODES[ledger] | counts
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "pay",
        "platform": {"type": ledger},
        "gateway": {"type": "none"},
        "clusters": [{"name": "east", "context": "east"}],
        "organizations": organizations,
    }
    return resolve_defaults(Network.model_validate(document))


def propose_edit(ledger, *, is_stopped=True, allowed=(), **edits):
    model = ClusterModel()
    model.deploy(make_preset(ledger)).enforce()
    if is_stopped:
        model.stop(make_preset(ledger))
    return model.propose(make_preset(ledger, **edits), allowed=allowed)


@pytest.mark.parametrize(
    ("ledger", "counts", "node"),
    [
        ("fabric", {"peers": 1}, "mint/peer1"),
        ("fabric", {"orderers": 2}, "mint/orderer3"),
        ("besu", {"members": 1}, "mint/member-mint-2"),
        repeated("quorum", {"members": 1}, "mint/member-mint-1"),
        ("quorum", {"validators": 6}, "mint/validator-6"),
    ],
)
def test_a_node_that_is_not_resumed_is_deleted_with_consent(ledger, counts, node):
    release = node.partition("/")[2]
    (detail,) = propose_edit(ledger, **counts).error.details
    keys = "" if release == "validator-6" else "its keys and "  # GoQuorum's vote keeps reading that validator's Secret
    assert detail == f"{node} would be removed, along with {keys}the data in its volumes"
    proposal = propose_edit(ledger, allowed=(release,), **counts)
    assert proposal.error is None
    assert {step.id.rpartition("/")[2] for step in proposal.removed if proposal.permit.allows("delete", step.id)} == {
        release
    }


@pytest.mark.parametrize("is_stopped", [True, False])
def test_a_majority_of_orderers_can_only_leave_while_running(is_stopped):
    proposal = propose_edit("fabric", is_stopped=is_stopped, orderers=1)
    assert proposal.error.code is Code.DESTRUCTIVE
    assert ("too-few-consenters" in {effect.code for effect in proposal.effects}) == is_stopped


@pytest.mark.parametrize("ledger", ["besu", "quorum"])
def test_dropping_validators_that_a_stopped_ledger_cannot_vote_out_is_refused(ledger):
    assert propose_edit(ledger, validators=4).error.code is Code.DESTRUCTIVE
