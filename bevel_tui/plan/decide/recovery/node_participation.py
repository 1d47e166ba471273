"""Ask the judge about a node for the rules in this folder, which have an `ObservedState` instead of a snapshot."""

from __future__ import annotations

from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.judge.nodes import judge_node
from bevel_tui.diagnosis.health.model import Participation, find_participation
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, State
from bevel_tui.plan.observed.node_roles import list_ledger_sets
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.records.steps import ReleaseStep

#: allowed clock skew between this machine and a node, in seconds, because a deployment does not measure it
_CLOCK_TOLERANCE = 20.0


def judge_release(running: ObservedState, step: ReleaseStep) -> Participation:
    """Return whether one of this operator's nodes is taking part, according to its StatefulSets.

    A node that is scaled to 0 has the code ``not-installed``, because nothing starts it before a deployment does.
    """
    names = list_ledger_sets(step)
    workloads = [one for one in running.namespace(step.cluster, step.namespace).stateful_sets if one.ref in names]
    state: State = "absent"
    if any(workload.replicas for workload in workloads):
        state = "ready" if any(workload.ready_replicas for workload in workloads) else "down"
    node = LedgerNode(step.organization or "", step.cluster, str(step.namespace), step.release, "")
    return find_participation(judge_node(Evidence((), ()), NodeState(node, step.cluster, state)), "", None)


def is_taking_part(running: ObservedState, step: ReleaseStep) -> bool:
    """Return whether the judge counts a node as working."""
    return judge_release(running, step).answer == "yes"


def is_stopped(running: ObservedState, step: ReleaseStep) -> bool:
    """Return whether a node will not start by itself. One that is merely down may come back at any time."""
    return judge_release(running, step).code == "not-installed"


def is_block_overdue(metrics: NodeMetrics | None, block_age: float | None) -> bool:
    """Return whether the judge would call a chain with a block of this age halted, whatever this machine's clock."""
    if block_age is None:
        return False
    if metrics is None:  # GoQuorum's nodes report their blocks, but the judge knows no block period for them
        return block_age - _CLOCK_TOLERANCE > LATENESS
    return Evidence((), (), metrics).is_overdue(block_age - _CLOCK_TOLERANCE)
