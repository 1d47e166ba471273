"""Resuming a stopped network with a preset that has fewer nodes."""

from __future__ import annotations

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.records.errors import Code
from tests.laws.cluster_model import ClusterModel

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


def propose_edit(ledger, *, is_stopped=True, **edits):
    model = ClusterModel()
    model.deploy(make_preset(ledger)).enforce()
    if is_stopped:
        model.stop(make_preset(ledger))
    return model.propose(make_preset(ledger, **edits))


def list_dropped(proposal):
    return [(effect.subject, effect.kind) for effect in proposal.effects if effect.code == "node-dropped"]


@pytest.mark.parametrize(
    ("ledger", "counts", "node"),
    [
        ("fabric", {"peers": 1}, "mint/peer1"),
        ("fabric", {"orderers": 2}, "mint/orderer3"),
        ("besu", {"members": 1}, "mint/member-mint-2"),
        ("quorum", {"members": 1}, "mint/member-mint-1"),
        ("quorum", {"validators": 6}, "mint/validator-6"),
    ],
)
def test_a_node_that_is_not_resumed_gets_a_warning(ledger, counts, node):
    proposal = propose_edit(ledger, **counts)
    assert proposal.error is None
    assert list_dropped(proposal) == [(node, "warning")]


@pytest.mark.parametrize("is_stopped", [True, False])
def test_a_majority_of_orderers_can_only_leave_while_running(is_stopped):
    proposal = propose_edit("fabric", is_stopped=is_stopped, orderers=1)
    assert proposal.error.code is Code.DESTRUCTIVE
    assert ("too-few-consenters" in {effect.code for effect in proposal.effects}) == is_stopped


@pytest.mark.parametrize("ledger", ["besu", "quorum"])
def test_dropping_validators_that_a_stopped_ledger_cannot_vote_out_is_refused(ledger):
    assert propose_edit(ledger, validators=4).error.code is Code.DESTRUCTIVE


@pytest.mark.parametrize("edits", [{"is_stopped": False, "peers": 1}, {"names": ["mint"]}])
def test_data_that_would_be_deleted_is_not_said_to_remain(edits):
    proposal = propose_edit("fabric", **edits)
    assert proposal.error.code is Code.DESTRUCTIVE
    assert list_dropped(proposal) == []
