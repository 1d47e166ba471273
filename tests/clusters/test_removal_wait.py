"""Which voters are judged while a node waits for its removal."""

import pytest

from bevel_tui.clusters.nodes.node_states import NodeReader
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.network.ledger.services import list_services
from bevel_tui.plan.build import build
from tests.network.documents import FABRIC, build_network, with_values


class NoClustersError(Exception):
    """Ends the wait at its first reading."""


def make_network(orderers):
    return build_network(
        with_values(
            FABRIC,
            ("organizations.0.fabric", {"orderers": orderers, "peers": 1}),
            ("organizations.1.fabric", {"orderers": 0, "peers": 1}),
        )
    )


async def test_removal_judges_the_remaining_voters_instead_of_the_former_ones(monkeypatch):
    judged_voters = []

    async def judge_nodes(self, nodes, services, voters=()):
        for service in services:
            if service.kind == "consensus":
                judged_voters.append([node.release for node in service.quorum.list_nodes()])
        raise NoClustersError

    monkeypatch.setattr(NodeReader, "judge_nodes", judge_nodes)
    before = make_network(orderers=3)
    after = make_network(orderers=1)
    stops = NodeStops(after, build(before).steps, {})
    stops.guard_services([*list_services(before), *list_services(after)])
    leaving = stops.find_node("east/supplychain-net/orderer3")
    with pytest.raises(NoClustersError):
        await anext(stops.wait_for_removal(leaving, list_services(after)))
    assert judged_voters == [["orderer1"]]
