"""A gateway stays while a ledger contains its address, because a new load balancer would get another one."""

import pytest

from bevel_tui.plan.step_queries import select_releases
from tests.laws import sample_networks


@pytest.mark.parametrize(("ledger", "is_kept"), [("indy", True), ("besu", False)])
def test_a_stop_keeps_the_gateway_only_if_the_ledger_contains_its_address(ledger, is_kept):
    model, network = sample_networks.deploy_in_turn((ledger,)), sample_networks.make_network(ledger)
    assert list_uninstalled_gateways(model.propose(network, "destroy")) == (
        set() if is_kept else set(sample_networks.SITES)
    )
    assert list_uninstalled_gateways(model.propose(network, "destroy", purge=True)) == set(sample_networks.SITES)


def test_purging_a_neighbour_keeps_the_gateway_whose_address_is_in_a_stopped_ledger():
    needs = sample_networks.GatewayNeeds("ambassador", ("10.0.0.0/8",), "test", "15210-15243")
    neighbour = ("besu", needs, "test", sample_networks.ORGANIZATIONS, sample_networks.SITES, "test")
    model = sample_networks.deploy_in_turn(neighbour, ("indy",))
    model.stop(sample_networks.make_network("indy"))
    purge = model.propose(sample_networks.make_network(*neighbour), "destroy", purge=True)
    assert list_uninstalled_gateways(purge) == set()
    assert {refusal.effect.words["network"] for refusal in purge.refusals} == {"trade"}


def list_uninstalled_gateways(proposal):
    """Return the clusters whose gateway the proposal uninstalls."""
    proposal.enforce()
    gateways = [step for step in select_releases(proposal.removed) if step.origin == "gateways"]
    return {step.cluster for step in gateways if proposal.permit.allows("uninstall", step.id)}
