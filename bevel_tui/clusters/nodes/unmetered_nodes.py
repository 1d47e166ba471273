"""Ask a platform's questions of nodes that have no usable metrics, such as GoQuorum's."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.nodes.node_sessions import ForwardedSession, ask_questions, share_resources
from bevel_tui.diagnosis.relations.ledger_nodes import list_node_states, read_shape
from bevel_tui.platforms.common.node_questions import NodeReply
from bevel_tui.platforms.registry import platform
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.tasks import gather_all


async def ask_nodes_without_metrics(
    snapshot: Snapshot, network: NetworkFacts, clients: Mapping[str, ClusterClient]
) -> tuple[ProcessQueryResult, ...]:
    """Return a result for each node that was asked. Without metrics, silence does not show that a node hangs."""
    shape = read_shape(network.document)
    questions = platform(shape.network.platform.type).checks().questions if shape else ()
    if shape is None or not questions:
        return ()
    states = [state for state in list_node_states(snapshot, network) if state.pod and state.cluster in clients]
    async with share_resources() as resources:
        sessions = [
            ForwardedSession(
                shape.network, one.node, one.pod, clients[one.cluster], resources, NodeReply(), _read_no_figures
            )
            for one in states
        ]
        reports = await gather_all(ask_questions(session, questions, is_quiet=False) for session in sessions)
    answers = []
    for state, report in zip(states, reports, strict=True):
        if any(report):
            node = state.node
            answers.append(
                ProcessQueryResult(
                    network.name,
                    node.organization,
                    node.release,
                    node.role,
                    "answers" if report.activity else "unasked",
                    detail="" if report.activity else next((trial.detail for trial in report.trials), ""),
                    start=state.start,
                    trials=report.trials,
                    activity=report.activity,
                )
            )
    return tuple(answers)


async def _read_no_figures() -> Sequence[LedgerMetrics]:
    return ()
