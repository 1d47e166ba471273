"""Keep a printed command from erasing the evidence that a Fabric peer has lost its state."""

from __future__ import annotations

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.stored_states import find_stored_mark, judge_peer
from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.network.ledger.damage_marks import build_mark_command
from bevel_tui.records.commands import ShellCommand
from bevel_tui.records.snapshot import Snapshot


def store_evidence_first(snapshot: Snapshot, cluster: str, command: ShellCommand) -> ShellCommand:
    """Mark a peer's claims before a kubectl or helm command that may replace a pod with such evidence.

    bevel-tui's own commands store the evidence themselves.
    """
    namespaces = {step.namespace for step in command.steps if not step.subcommand and step.effect != "reads"}
    for network in snapshot.networks if namespaces else ():
        for state in evaluate_health(snapshot, network).nodes:
            is_affected = state.node.role == "peer" and state.cluster == cluster and state.node.namespace in namespaces
            marking = _build_marking(snapshot, state) if is_affected else None
            if marking:
                command = marking.bind(command.access).and_then(command)
    return command


def _build_marking(snapshot: Snapshot, state: NodeState) -> ShellCommand | None:
    """Return the command that marks a peer whose damage shows only in its log, or None for any other peer."""
    cluster = snapshot.cluster(state.cluster)
    mark = judge_peer(snapshot, state)
    if cluster is None or mark is None or find_stored_mark(snapshot, state):
        return None
    names = [name for pod in list_node_pods(cluster, state) for name in list_claim_names(pod)]
    return build_mark_command(state.node.namespace, names, mark) if names else None
