"""A running node only starts to enforce an allowlist once that lists the network's own nodes."""

from __future__ import annotations

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.plan.step_queries import select_releases
from tests.gateways.pairs import make_pair
from tests.laws.cluster_model import ClusterModel


def make_network(access, *changes):
    return resolve_defaults(make_pair("besu", "haproxy", ("access", access), *changes))


@pytest.mark.parametrize(
    ("former_access", "awaited"),
    [("public", ("east/north-bes/admit-nodes", "west/south-bes/member-south-2")), ("closing", ())],
    ids=["new", "existing"],
)
def test_a_node_restarts_after_a_new_allowlist_has_all_keys(former_access, awaited):
    model = ClusterModel()
    model.deploy(make_network(former_access)).enforce()

    proposal = model.propose(make_network("closing", ("organizations.1.besu.members", 2)))

    (validator,) = (step for step in select_releases(proposal.plan.steps) if step.release == "validator-1")
    assert (proposal.error, validator.upgrades_after) == (None, awaited)
