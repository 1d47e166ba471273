"""Renew certificates while some organizations are away or cut off, by the same rules as a deployment."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.service_states import read_service_states
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations, seen_by
from bevel_tui.plan.decide.absence.missing_nodes import (
    ServiceStates,
    describe_pauses,
    describe_stall,
    find_lasting_shortfalls,
    list_cut_off_names,
)
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.observed.operators import find_own_names
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError
from bevel_tui.records.renewal import Renewal
from bevel_tui.renewal.decide.decide_renewal import RenewalProposal
from bevel_tui.text.enumerations import join_names

_CUT_OFF = "its nodes are cut off from the others"
_LEADERLESS = "its orderers have no leader"


def select_present(network: Network, silent: Collection[str]) -> Network:
    """Return the network without managing the organizations in the `silent` clusters."""
    present = [one.name for one in network.organizations if one.managed and one.cluster not in silent]
    return seen_by(network, present) if silent else network


def list_unread(network: Network, silent: Collection[str]) -> Iterator[Renewal]:
    """Yield a report for each managed organization whose certificates cannot be read."""
    for one in network.organizations:
        if one.managed and one.cluster in silent:
            text = f"cluster {one.cluster} does not respond"
            yield Renewal(
                state="left", cluster=one.cluster, organization=one.name, name=one.name, role="node", ends=0, text=text
            )


def require_all_clusters(network: Network, silent: Mapping[str, BevelError]) -> None:
    """Raise BevelError if a cluster did not respond, because its certificates may be due too."""
    names = join_names(report.organization for report in list_unread(network, silent))
    for error in silent.values():
        message = f"The certificates of {names} were not checked or renewed. The others need no further renewal."
        raise BevelError(error.code, message, details=(error.message,), remedy=error.advice)


def require_present_users(network: Network, silent: Mapping[str, BevelError], names: Collection[str]) -> None:
    """Raise BevelError if a name (``USER`` or ``ORGANIZATION/USER``) may mean a user in a silent cluster."""
    enrolment = platform(network.platform.type).enrolment()
    for one in network.organizations:
        users = enrolment.list_users(one) if enrolment and one.managed and one.cluster in silent else ()
        for user in users:
            if user in names or f"{one.name}/{user}" in names:
                error = silent[one.cluster]
                message = f"Only the CA of {one.name} can replace the keys of {one.name}/{user}. Nothing was changed."
                raise BevelError(error.code, message, details=(error.message,), remedy=error.advice)


def list_leaderless_names(states: ServiceStates, restarting_ids: Collection[str]) -> set[str]:
    """Return the organizations whose running voters are all stalled on a channel, so that nothing confirms a renewal.

    Whether they are cut off or the whole channel has stopped may be unknown, and makes no difference. A channel is left
    out if the renewal restarts one of its voters that is down, because that may end the stall.
    """
    names: set[str] = set()
    for service, own_states in states.items():
        voters = {node: own_states.get(node) for node in service.quorum.list_nodes() if service.kind == "consensus"}
        if not any(state == "down" and node.id in restarting_ids for node, state in voters.items()):
            working = {node.organization for node, state in voters.items() if state == "working"}
            names |= {node.organization for node, state in voters.items() if state == "stalled"} - working
    return names


async def approve_restarts(
    proposal: RenewalProposal,
    clusters: Mapping[str, ConnectedCluster],
    restarting_ids: Collection[str],
    allowed: Collection[str],
    now: float,
) -> frozenset[str]:
    """Return the nodes that may restart without a node to spare. Raise BevelError if the renewal would wait in vain.

    A node with an expired certificate is cut off too, but the renewal brings it back.
    """
    network = proposal.network
    if not restarting_ids or len(network.clusters) == 1:
        return frozenset()
    own_names = await evaluate(partial(find_own_names, network), start_observation(network, clusters), clusters)
    absent = own_names.difference(managed_organizations(network))
    states = await read_service_states(seen_by(network, own_names), proposal.steps, clusters)
    due = [report for report in proposal.list_reports() if report.state == "due"]
    has_expired = any(report.ends <= now for report in due)
    cut_off = set() if has_expired else list_cut_off_names(states) & own_names
    reasons = dict.fromkeys(() if has_expired else list_leaderless_names(states, restarting_ids), _LEADERLESS)
    reasons |= dict.fromkeys(cut_off, _CUT_OFF)
    stalled = reasons.keys() & {report.organization for report in due if report.role in ("orderer", "peer")}
    refusals = [describe_stall(network, name, reasons[name], stalled) for name in sorted(stalled)]
    shortfalls = find_lasting_shortfalls(states, restarting_ids, absent | cut_off)
    loss_gate.enforce(loss_gate.evaluate(refusals or describe_pauses(shortfalls), allowed))
    return frozenset(node.id for node in shortfalls)
