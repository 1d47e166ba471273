"""An organization that an unfinished run has added can take another domain, as long as nothing contains its first one."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.moves.unstarted_organizations import find_unstarted_organizations
from tests.plan.decide.moves.editable_model import CLAIM, deploy, make_object, make_release_record, shared_state
from tests.plan.decide.removals.shrinking_networks import PAIR, TRIO


@shared_state
def begin_adding_gamma():
    model = deploy(PAIR)
    model.store_first_record(model.propose(TRIO))
    return model


def change_domains(network):
    clusters = tuple(one.model_copy(update={"domain": f"{one.name}.other.test"}) for one in network.clusters)
    return network.model_copy(update={"clusters": clusters})


def find_unstarted(model, preset=None, connected=None, **facts):
    proposal = model.plan(TRIO, "read", connected)
    proposal = replace(proposal, network=preset or change_domains(TRIO))
    return find_unstarted_organizations(proposal, replace(proposal.former_state, **facts), proposal.former_steps)


@pytest.mark.parametrize(
    ("objects", "is_unstarted"),
    [
        pytest.param([], True, id="nothing"),
        pytest.param([make_release_record("gamma-bes", "ledger-policies", "pay")], True, id="only-its-policies"),
        pytest.param([make_release_record("gamma-bes", "member-gamma-1", "pay")], False, id="a-node"),
        pytest.param([make_object(CLAIM, "gamma-bes", "data-besu-node-member-gamma-1-0")], False, id="a-volume"),
    ],
)
def test_a_new_organization_is_unstarted_until_it_has_a_ledger_release_or_data(objects, is_unstarted):
    model = begin_adding_gamma()
    model.add("north", *objects)
    assert find_unstarted(model) == ({"gamma"} if is_unstarted else set())


def adopt_all(network):
    organizations = tuple(one.model_copy(update={"state": "existing"}) for one in network.organizations)
    return network.model_copy(update={"organizations": organizations})


@pytest.mark.parametrize(
    "circumstances",
    [
        pytest.param({"preset": TRIO}, id="same-domain"),
        pytest.param({"preset": change_domains(PAIR)}, id="dropped-again"),
        pytest.param({"connected": ["east", "west"]}, id="cluster-not-connected"),
        pytest.param({"is_complete": True}, id="complete-deployment"),
        pytest.param({"completed": None}, id="first-deployment"),
        pytest.param({"completed": TRIO}, id="part-of-a-complete-deployment"),
        pytest.param({"created": frozenset({"gamma"})}, id="has-had-keys"),
        pytest.param(
            {"founding": TRIO.model_copy(update={"organizations": TRIO.organizations[::-1]})}, id="in-genesis"
        ),
        pytest.param({"applied": seen_by(TRIO, ["alpha"])}, id="another-operators"),
        pytest.param({"applied": adopt_all(TRIO)}, id="adopted"),
    ],
)
def test_no_other_organization_counts_as_unstarted(circumstances):
    assert find_unstarted(begin_adding_gamma(), **circumstances) == set()
