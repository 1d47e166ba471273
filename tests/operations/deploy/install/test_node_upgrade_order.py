"""Which orderer is the leader, and its place among the nodes of an upgrade."""

import pytest

from bevel_tui.clusters.nodes.node_roles import find_led_channels
from bevel_tui.operations.deploy.install.rolling_restart import chain_lane
from bevel_tui.plan.observed.node_roles import find_consensus_container

LEADERSHIP = find_consensus_container("fabric-orderernode").consensus.leadership
ELECTED = [
    "Raft leader changed: 0 -> 2 channel=a node=2",
    "Start accepting requests as Raft leader at block [4] channel=a node=2",
]


@pytest.mark.parametrize(
    ("lines", "channels"),
    [
        (ELECTED, {"a"}),
        (["Created block [9], there are 0 blocks in flight channel=b node=2"], {"b"}),
        ([*ELECTED, "Raft leader changed: 2 -> 0 channel=a node=2"], set()),
        ([*ELECTED, "Raft leader changed: 0 -> 3 channel=b node=2"], {"a"}),
        (["Writing block [9] (Raft index: 12) to ledger channel=a node=2"], set()),
    ],
)
def test_last_line_about_a_channel_shows_its_leader(lines, channels):
    assert find_led_channels(lines, LEADERSHIP) == channels


def test_nodes_take_turns_after_those_that_are_down():
    needs = {"ca": (), "o1": ("ca",), "o2": ("ca",), "o3": ("ca",), "peer": ("o1",)}
    ordered, after = chain_lane(needs, ["o3"], ["o2", "o1"])
    assert ordered == {"ca": (), "o3": ("ca",), "o2": ("ca", "o3"), "o1": ("ca", "o2"), "peer": ("o1",)}
    assert list(ordered) == ["ca", "o3", "o2", "o1", "peer"]
    assert after == {"o2": ("o3",)}


def test_leader_stays_before_a_handoff_that_others_need():
    needs = {"o1": (), "handoff": ("o1",), "o2": ("handoff",)}
    assert chain_lane(needs, [], ["o2", "o1"]) == ({**needs, "o2": ("handoff", "o1")}, {})
