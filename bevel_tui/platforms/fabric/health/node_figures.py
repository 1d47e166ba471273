"""The state of a peer or an orderer in each of its channels, from its metrics. Pure.

A peer forgets another one 25 seconds after its last sign of life, and updates its count every 5 seconds
[hyperledger/fabric: gossip/gossip/channel/channel.go]. An orderer without a leader reports 0 active consenters, and a follower
repeats its leader's number [orderer/consensus/etcdraft/tracker.go].
"""

from __future__ import annotations

from bevel_tui.platforms.common.node_metrics import read_samples
from bevel_tui.reachability.ledger_facts import UNNAMED, make_figures
from bevel_tui.records.snapshot import LedgerFigures

_LENGTH, _PEERS = "ledger_blockchain_height", "gossip_membership_total_peers_known"
_RAFT = tuple(f"consensus_etcdraft_{name}" for name in ("is_leader", "active_nodes", "cluster_size"))
#: an orderer that has become a follower keeps its last Raft metrics [orderer/common/multichannel/metrics.go]
_RELATION, _FOLLOWER = "participation_consensus_relation", 2


def read_page(page: str, node: LedgerFigures = UNNAMED) -> list[LedgerFigures]:
    """One record for each channel in the metrics of a peer or orderer."""
    by_channel: dict[str, dict[str, int]] = {}
    for sample in read_samples(page, _LENGTH, _PEERS, _RELATION, *_RAFT):
        by_channel.setdefault(sample.labels.get("channel", ""), {})[sample.name] = sample.value
    all_figures = []
    for channel, numbers in sorted(by_channel.items()):
        raft = [numbers[name] for name in _RAFT if name in numbers and numbers.get(_RELATION) != _FOLLOWER]
        if _LENGTH in numbers or raft:
            all_figures.append(make_figures(node, channel, numbers.get(_LENGTH), numbers.get(_PEERS), raft))
    return all_figures
