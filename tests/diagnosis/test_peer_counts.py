"""Nodes that have just started get time to find each other before their missing peers count as evidence."""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.health.peer_counts import is_discovering
from bevel_tui.diagnosis.relations.ledger_nodes import list_node_states
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    JUST_NOW,
    LONG_AGO,
    PARTITIONED,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    take_snapshot,
)

LEADERLESS = fabric_pages(per_cluster(2, 2), per_cluster(0))
BESU_CONNECTED = besu_pages(per_cluster(5, 5), per_cluster(1, 1))
BESU_PARTITIONED = besu_pages(per_cluster(2, 2), per_cluster(1, 1))


@pytest.mark.parametrize(
    ("members", "channel", "pages", "since", "expected"),
    [
        pytest.param(TWO_CLUSTER_FABRIC, "allchannel", PARTITIONED, JUST_NOW, True, id="new-peers-miss-others"),
        pytest.param(TWO_CLUSTER_FABRIC, "allchannel", LEADERLESS, JUST_NOW, True, id="new-orderers-have-no-leader"),
        pytest.param(TWO_CLUSTER_FABRIC, "allchannel", HEALTHY, JUST_NOW, False, id="new-peers-see-all"),
        pytest.param(TWO_CLUSTER_FABRIC, "allchannel", PARTITIONED, LONG_AGO, False, id="old-peers-miss-others"),
        pytest.param(BESU, "", BESU_PARTITIONED, JUST_NOW, True, id="new-validators-miss-others"),
        pytest.param(BESU, "", BESU_CONNECTED, JUST_NOW, False, id="new-validators-see-all"),
    ],
)
def test_only_new_nodes_that_miss_others_are_discovering(members, channel, pages, since, expected):
    network = describe_network(*members)
    states = list_node_states(take_snapshot(network, pages, since=since), network)
    assert is_discovering(states, channel) is expected
