"""Choose the services that the verdict is about: those that this operator's clients can use today.

A channel of other companies is not among them, even if one of our orderers serves it. Neither is a channel or a contract
that an unfinished change has yet to start. The rules for stopping a node look at all services instead.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.health.client_trials import list_trials
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, list_node_states
from bevel_tui.diagnosis.relations.new_members import has_unfinished_change
from bevel_tui.platforms.common.quorums import Service
from bevel_tui.records.client_trials import NOT_COMMITTED
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def list_own_services(snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape) -> tuple[Service, ...]:
    """Return the services to judge. For an operator without peers, these are the channels that it orders."""
    channels = _list_channels(shape, "peer") or _list_channels(shape, "orderer")
    if not channels:
        return shape.services
    uncommitted: set[tuple[str, str]] = set()
    if has_unfinished_change(snapshot, network):
        states = list_node_states(snapshot, network, shape)
        channels = (channels - list_unstarted_channels(shape, states)) or channels
        uncommitted = _list_uncommitted_contracts(states)
    own = (service for service in shape.services if not service.channel or service.channel in channels)
    return tuple(service for service in own if (service.channel, service.contract) not in uncommitted)


def list_unstarted_channels(shape: LedgerShape, states: Sequence[NodeState]) -> set[str]:
    """Return the channels that have no block yet, according to a node that belongs to them and has reported its metrics."""
    if shape.metrics is None:
        return set()
    witnesses = (state for state in states if any(answer.has_metrics for answer in state.answers))
    expected = {channel for state in witnesses for channel in shape.metrics.list_channels(state.node)}
    return expected - {figures.channel for state in states for figures in state.figures if figures.height}


def _list_channels(shape: LedgerShape, role: str) -> set[str]:
    if shape.metrics is None:
        return set()
    nodes = (node for node in shape.nodes if node.managed and node.role == role)
    return {channel for node in nodes for channel in shape.metrics.list_channels(node)}


def _list_uncommitted_contracts(states: Sequence[NodeState]) -> set[tuple[str, str]]:
    trials = [trial for state in states for trial in list_trials(state) if trial.contract]
    missing = {(trial.channel, trial.contract) for trial in trials if trial.reason == NOT_COMMITTED}
    return missing - {(trial.channel, trial.contract) for trial in trials if trial.outcome != "unasked"}
