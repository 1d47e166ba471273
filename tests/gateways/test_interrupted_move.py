"""A move between gateways that has stopped halfway leaves two of them. Neither may be forgotten and stay open."""

from __future__ import annotations

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.plan.step_queries import select_releases
from tests.gateways.pairs import make_pair
from tests.laws.cluster_model import ClusterModel

GATEWAY_RELEASES = {"emissary-ingress", "haproxy"}


class InterruptedMove(ClusterModel):
    def install_only_gateways(self, network):
        proposal = self.propose(network)
        self.store_first_record(proposal)
        for cluster in network.clusters:
            self._install(proposal, proposal.plan.step(f"{cluster.name}/gateway"))


def make_network(gateway):
    return resolve_defaults(make_pair("besu", gateway, ("dns", {"mode": "external-dns"})))


@pytest.mark.parametrize(
    ("command", "gateway", "removed"),
    [
        ("destroy", "ambassador", GATEWAY_RELEASES),
        ("destroy", "haproxy", GATEWAY_RELEASES),
        ("deploy", "ambassador", {"haproxy"}),
        ("deploy", "haproxy", {"emissary-ingress"}),
    ],
    ids=["destroy-former", "destroy-moved", "revert", "finish"],
)
def test_the_next_command_removes_each_gateway_that_it_does_not_need(command, gateway, removed):
    model = InterruptedMove()
    model.deploy(make_network("ambassador")).enforce()
    model.install_only_gateways(make_network("haproxy"))

    proposal = model.propose(make_network(gateway), command)

    releases = [step for step in select_releases(proposal.removed) if proposal.permit.allows("uninstall", step.id)]
    assert {step.release for step in releases} & GATEWAY_RELEASES == removed
