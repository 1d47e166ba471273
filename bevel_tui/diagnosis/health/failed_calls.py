"""The outcome of the last transaction that a client has sent through a node, from the node's log of requests.

This is the one log that raises a doubt by itself. A peer that cannot connect to other clusters still gets their gossip and
their blocks, so all its answers look healthy.
"""

from __future__ import annotations

from bevel_tui.diagnosis.knowledge.entries import Entry, load_table
from bevel_tui.diagnosis.logs.log_lines import find_age
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.snapshot import Snapshot

CODE = "FAB-TIMEOUT"
#: seconds for which a timeout describes the present
_CURRENT = 60.0


def has_timed_out(snapshot: Snapshot, state: NodeState) -> bool:
    """Whether a transaction through a node has just timed out, and none has succeeded since."""
    cluster = snapshot.cluster(state.cluster)
    if cluster is None:
        return False
    for line in reversed(cluster.logs.get(f"{state.node.namespace}/{state.pod}/{state.node.release}", ())):
        if _load_entry().is_ended_by(line):
            return False
        if _load_entry().search(line):
            return not is_past_timeout(line, cluster.now)
    return False


def is_past_timeout(line: str, now: float) -> bool:
    """Whether a log line reports a timeout that is too old to count."""
    return bool(_load_entry().search(line)) and (find_age(line, now) or 0.0) > _CURRENT


def _load_entry() -> Entry:
    return next(entry for entry in load_table("running_logs") if entry.code == CODE)
