"""Keep a printed command from erasing the evidence that a Fabric peer has lost its state."""

from __future__ import annotations

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.stored_states import find_logged_crash, find_stored_mark
from bevel_tui.records.commands import ShellCommand, bevel_tui_command
from bevel_tui.records.snapshot import Snapshot


def store_evidence_first(snapshot: Snapshot, cluster: str, command: ShellCommand) -> ShellCommand:
    """Put `bevel-tui damage` before a kubectl or helm command that may replace a pod with such evidence.

    bevel-tui's own commands store the evidence themselves.
    """
    namespaces = {step.namespace for step in command.steps if not step.subcommand and step.effect != "reads"}
    for network in snapshot.networks if namespaces else ():
        for state in evaluate_health(snapshot, network).nodes:
            is_affected = state.node.role == "peer" and state.cluster == cluster and state.node.namespace in namespaces
            if is_affected and find_logged_crash(snapshot, state) and not find_stored_mark(snapshot, state):
                return bevel_tui_command(network.name, "damage").bind(command.access).and_then(command)
    return command
