"""A validator's key and volume are only deleted once the ledger no longer lists it, even after a successful vote."""

import base64
import hashlib
from dataclasses import replace

import pytest

from bevel_tui.network.model import Network
from bevel_tui.plan.decide.departures.listed_leavers import list_unconfirmed_leavers
from bevel_tui.plan.observed.ledger_members import find_node_keys
from tests.plan.decide.move_model import deploy_layout


def read_validator_keys(model):
    """Give the nodes valid public keys, and return the keys by which the ledger knows the validators."""
    for context in ("east", "old"):
        for secret in model.list_objects(context, "Secret"):
            if secret.name.endswith("-keys"):
                public = base64.b64encode(hashlib.sha512(secret.name.encode()).hexdigest().encode()).decode()
                model.put(context, {**secret, "data": {**secret.data, "nodekey.pub": public}})

    def find_keys(running):
        organizations = model.network.organizations
        return [key for one in organizations for key in find_node_keys(running, model.network, one).values()]

    return model.evaluate(find_keys, model.network)


def list_leavers_after_vote(listed_count, is_stopped):
    """Remove the last of five validators. Afterwards, the ledger lists the first `listed_count`, or does not respond."""
    model = deploy_layout("one-of-five-validators")
    keys = read_validator_keys(model)
    model.ledger_lists = {"validators": dict.fromkeys(keys, "")}
    if is_stopped:
        model.stop(model.network)
    document = model.network.model_dump(by_alias=True, exclude_unset=True)
    document["organizations"] = document["organizations"][:1]
    proposal = model.propose(Network.model_validate(document), allowed=("bank",))
    proposal.enforce()

    model.ledger_lists = listed_count and {"validators": dict.fromkeys(keys[:listed_count], "")}
    leavers = model.evaluate(
        lambda running: list_unconfirmed_leavers(replace(proposal, running=running)),
        proposal.network,
        proposal.running.clusters,
    )
    return [(leaver.member.node[0], leaver.is_unread) for leaver in leavers]


@pytest.mark.parametrize("is_stopped", [False, True], ids=["running", "stopped"])
@pytest.mark.parametrize(
    ("listed_count", "leavers"),
    [(4, []), (5, [("bank", False)]), (None, [("bank", True)])],
    ids=["voted-out", "still-listed", "unread"],
)
def test_a_validator_keeps_its_key_until_the_ledger_confirms_its_removal(listed_count, leavers, is_stopped):
    assert list_leavers_after_vote(listed_count, is_stopped) == leavers
