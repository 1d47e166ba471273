"""The summary that a removal shows before it deletes anything lists exactly what it may delete in each cluster."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.plan.decide.removals.removal_listing import describe_removal, list_removals
from tests.plan.decide.moves.editable_model import deploy, make_network
from tests.plan.decide.removals.shrinking_networks import NEIGHBOURS, PAIR, TRIO, validators

WITH_DNS = make_network(
    "besu", {"alpha": ("east", validators(1))}, dns={"mode": "external-dns", "external_dns": {"provider": "aws"}}
)


def list_texts(proposal):
    return [notice.text for notice in list_removals(proposal)]


def keep_removals(proposal, *step_ids):
    return replace(proposal, removed=tuple(step for step in proposal.removed if step.id in step_ids))


def test_a_context_is_named_if_it_differs_from_the_cluster():
    assert describe_removal("east", "prod", "nothing").text == "To delete in east (context prod): nothing."


def test_a_stop_lists_the_nodes_and_the_gateway_of_each_cluster():
    assert list_texts(deploy(PAIR).propose(PAIR, "destroy")) == [
        "To delete in east: the nodes of alpha; the gateway.",
        "To delete in west: the nodes of beta; the gateway.",
    ]


def test_a_purge_also_lists_the_data_and_the_namespaces():
    assert list_texts(deploy(PAIR).propose(PAIR, "destroy", purge=True)) == [
        f"To delete in {cluster}: the nodes of {name}; the ledger data and keys of {name}; the gateway; "
        f"namespaces {name}-bes and ingress-controller."
        for cluster, name in (("east", "alpha"), ("west", "beta"))
    ]


def test_what_stays_for_another_organization_is_not_listed():
    proposal = deploy(NEIGHBOURS).propose_stop(NEIGHBOURS, "beta", purge=True)
    assert list_texts(proposal) == [
        "To delete in east: the nodes of beta; the ledger data and keys of beta; namespace beta-bes."
    ]


def test_a_namespace_that_may_not_be_deleted_is_not_listed():
    proposal = keep_removals(deploy(PAIR).propose(PAIR, "destroy", purge=True), "east/ingress-controller")
    proposal = replace(proposal, permit=Permit(frozenset({("uninstall", "east/ingress-controller")})))
    assert list_texts(proposal) == ["To delete in east: nothing.", "To delete in west: nothing."]


def test_a_purge_lists_the_data_of_a_stopped_organization_but_not_of_a_purged_one():
    model = deploy(NEIGHBOURS)
    model.delete_namespace("east", "beta-bes")
    proposal = keep_removals(model.propose(NEIGHBOURS, "destroy", purge=True))
    assert list_texts(proposal) == ["To delete in east: the ledger data and keys of alpha."]


def test_a_purge_lists_the_data_of_an_organization_that_the_preset_lacks():
    proposal = deploy(TRIO).propose(PAIR, "destroy", purge=True)
    assert list_texts(keep_removals(proposal, "north/gamma-bes"))[2] == (
        "To delete in north: the ledger data and keys of gamma; namespace gamma-bes."
    )


@pytest.mark.parametrize(
    ("step_ids", "parts"),
    [
        pytest.param(["east/ingress-controller/bevel-gateway-admission"], "nothing", id="admission-policy"),
        pytest.param(["east/external-dns/external-dns"], "external-dns", id="external-dns"),
        pytest.param(["east/gateway", "east/external-dns/external-dns"], "the gateway; external-dns", id="both"),
        pytest.param(["east/dns"], "the DNS records of east.pay.test", id="dns-records"),
    ],
)
def test_shared_parts_have_their_own_names(step_ids, parts):
    proposal = keep_removals(deploy(WITH_DNS).propose(WITH_DNS, "destroy"), *step_ids)
    assert list_texts(proposal) == [f"To delete in east: {parts}."]


def test_another_shared_release_is_listed_by_its_name():
    proposal = keep_removals(deploy(WITH_DNS).propose(WITH_DNS, "destroy"), "east/gateway")
    proposal = replace(proposal, removed=(replace(proposal.removed[0], origin="own", release="storage"),))
    assert list_texts(proposal) == ["To delete in east: storage."]
