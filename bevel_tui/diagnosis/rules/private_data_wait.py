"""Recognize a Fabric peer that is far behind because it waits for private data at each block."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain
from typing import NamedTuple

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.snapshot import Snapshot

#: A peer logs this every second while it holds a block back [fabric: gossip/privdata/pvtdataprovider.go]
_WAITING_LINE = "Failed fetching private data from remote peers"
#: On a busy channel, the heights of healthy nodes differ by a few blocks.
_MIN_LAG = 10
_REMEDY = (
    "Keep the peer's volumes, which may have the only copy of older private data. If another member of the collection is "
    "down, bring it back. After a recovery, deploy again, which lets the peer skip the wait. Otherwise, see "
    "docs/recovery.md#a-peer-is-stuck-waiting-for-private-data."
)


class PrivateDataWait(NamedTuple):
    """The cause and the remedy of a finding."""

    clause: str
    remedy: str = _REMEDY


def find_private_data_wait(health: Health, state: NodeState, log_lines: Iterable[str]) -> PrivateDataWait | None:
    """Explain a node's lag if its log shows that it is waiting for private data."""
    if not any(_WAITING_LINE in line for line in log_lines):
        return None
    for figures in state.figures:
        others = (other.find_figures(figures.channel) for other in health.nodes)
        newest = max(other.height or 0 for other in others if other is not None)
        if figures.height is not None and figures.height < newest - _MIN_LAG:
            return PrivateDataWait(
                f"Node {state.node} is at block {figures.height:,} of {newest:,} on channel {figures.channel}, because it "
                "waits at each block for private data that it cannot get from any other peer"
            )
    return None


def find_wait_at_host(snapshot: Snapshot, host: str) -> PrivateDataWait | None:
    """Like `find_private_data_wait`, for the node that a check has reached at a hostname."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        for state in health.nodes:
            cluster = snapshot.cluster(state.cluster)
            if host in state.hosts and cluster is not None:
                logs = (
                    log for key, log in cluster.logs.items() if key.startswith(f"{state.node.namespace}/{state.pod}/")
                )
                return find_private_data_wait(health, state, chain.from_iterable(logs))
    return None
