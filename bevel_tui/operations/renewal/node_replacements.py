"""Replace the nodes whose certificates are due, as the rule for stopping a node (`network.stop_rule`) permits.

Each node gets its certificates and restarts. `judge_pod` says whether it works, as after any restart. It cannot tell whether the
node serves its new certificate and still has its channels, because that needs the organization's keys. A Job asks that. If a
check fails, the old certificates return.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_control import read_pods, restart_node
from bevel_tui.clusters.nodes.node_pods import NodePods
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.operation import StopSignal
from bevel_tui.network.stop_rule import list_stoppable_nodes
from bevel_tui.operations.renewal.enrolment import run_renewal_job
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.operations.renewal.secret_data import end_replacement, write_new_certificates
from bevel_tui.plan.running.organization_certificates import REMEDY, read_expiry, renewal_error
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.common.renewal.renewal_records import EnrolledIdentity, RenewedNode, compute_fingerprint
from bevel_tui.reachability.joined_streams import join_streams
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Pod
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import Step
from bevel_tui.tasks import gather_all

#: timeout in seconds until a replaced pod is ready
_READY = 600.0
#: the same for a node that was down already, most likely for another reason
_READY_AFTER_OUTAGE = 90.0


class DueNode(NamedTuple):
    """A node with its organization. It has no `ledger_node` if no service depends on it."""

    org: OrganizationRenewal
    identity: EnrolledIdentity
    ledger_node: LedgerNode | None

    def rank(self) -> tuple[bool, int]:
        """An interrupted renewal is first, and then the node that leads the fewest channels."""
        return not self.identity.cut_off, self.org.leads.get(self.identity.name, 0)


async def replace_due_nodes(
    organizations: Sequence[OrganizationRenewal], steps: Sequence[Step], stop_signal: StopSignal
) -> AsyncGenerator[Renewal, None]:
    """Replace the due nodes of this operator's organizations. Raises the first BevelError.

    Nodes that are down go first and together, because expired certificates may be the cause. One that stays down does
    not hold the others back. Working nodes stop one at a time, because each stop fails the requests of its clients.
    """
    if not any(map(_list_due_identities, organizations)):
        return
    stops = NodeStops(organizations[0].network, steps, {org.access.name: org.access for org in organizations})
    down, waiting = await _split_due_nodes(organizations, stops)
    errors: list[BevelError] = []
    try:
        async with aclosing(replace_lanes([[node] for node in down], stops, stop_signal)) as reports:
            async for report in reports:
                yield report
    except BevelError as error:
        errors.append(error)
    with_orderers = {org.organization.name: org for org, identity, _ in waiting if identity.role == "orderer"}
    await gather_all(map(require_working_orderers, with_orderers.values()))
    async with aclosing(replace_lanes([waiting], stops, stop_signal)) as reports:
        async for report in reports:
            yield report
    if errors:
        raise errors[0]


def _list_due_identities(org: OrganizationRenewal) -> list[EnrolledIdentity]:
    return [identity for identity in org.due if identity.role in {"orderer", "peer"}]


async def _split_due_nodes(
    organizations: Sequence[OrganizationRenewal], stops: NodeStops
) -> tuple[list[DueNode], list[DueNode]]:
    """Return the due nodes that are down, and the others. Each organization notes which of its nodes are down."""
    nodes = {
        (node.organization, node.release): node
        for node in list_stoppable_nodes(organizations[0].network)
        if node.managed
    }
    _, down_nodes = await stops.plan_lanes(list(nodes.values()))
    down: list[DueNode] = []
    working: list[DueNode] = []
    for org in organizations:
        org.down = {node.release for node in down_nodes if node.organization == org.organization.name}
        for identity in _list_due_identities(org):
            node = nodes.get((org.organization.name, identity.name))
            (down if node in down_nodes else working).append(DueNode(org, identity, node))
    return down, working


async def replace_lanes(
    lanes: Sequence[Sequence[DueNode]], stops: NodeStops, stop_signal: StopSignal
) -> AsyncGenerator[Renewal, None]:
    """Replace the nodes of all lanes. After an error, the other lanes end with the node that they are replacing. Raises
    the first error (BevelError)."""
    errors: list[BevelError] = []

    async def replace_lane(lane: Sequence[DueNode]) -> AsyncGenerator[Renewal, None]:
        waiting = list(lane)
        try:
            while waiting and not errors:
                stop_signal.check()
                # a restart can change the leaders, and the check after each node has asked for them
                due_node = min(waiting, key=DueNode.rank)
                waiting.remove(due_node)
                async for report in _replace_in_turn(due_node, stops, stop_signal):
                    yield report
        except BevelError as error:
            errors.append(error)

    async with aclosing(join_streams(map(replace_lane, lanes))) as reports:
        async for report in reports:
            yield report
    if errors:
        raise errors[0]


async def _replace_in_turn(
    due_node: DueNode, stops: NodeStops, stop_signal: StopSignal
) -> AsyncGenerator[Renewal, None]:
    org, identity, node = due_node
    remarks = []
    if node is not None:
        async for stop_report in stops.wait_for_turn(node, stop_signal.check):
            if stop_report.kind == "waits":
                yield org.report("due", identity, stop_report.text)
            else:
                remarks.append(stop_report.text)
    async for report in replace_node(org, identity, " ".join(remarks)):
        yield report
    if node is not None:
        stops.note_return(node.id)


async def replace_node(
    org: OrganizationRenewal, identity: EnrolledIdentity, remark: str
) -> AsyncGenerator[Renewal, None]:
    """Renew one node. If it fails, restore the old certificates, unless they have expired, and raise BevelError."""
    await write_new_certificates(org, identity)
    yield org.report("enrolled", identity, remark)
    seconds = _READY_AFTER_OUTAGE if identity.name in org.down else _READY
    node = replace(_find_pods(org, identity), network=org.network, role=identity.role)
    try:
        await _restart(node, seconds)
        # the other working orderers must take part in consensus before the next node is replaced
        others = org.known.of("orderer") if identity.role == "orderer" else ()
        expected = [await _expect_node(org, identity, _read_new_fingerprint(org, identity))]
        expected += [await _expect_node(org, other) for other in others if other.name not in {identity.name, *org.down}]
        await _require_accepted_certificates(org, expected)
    except BevelError as error:
        if min(read_expiry(entry.before or entry.pem) for entry in identity.held) > time.time():
            await end_replacement(org, identity, is_verified=False)
            with contextlib.suppress(BevelError):  # the failure may have other causes than the certificates
                await _restart(node, seconds)
            yield org.report("restored", identity, error.message)
        raise
    org.down.discard(identity.name)
    await end_replacement(org, identity, is_verified=True)
    yield org.report("renewed", identity)


async def require_working_orderers(org: OrganizationRenewal) -> None:
    """Check that the orderers that count as working have their channels, except those whose renewal was interrupted.
    Raises BevelError."""
    orderers = [orderer for orderer in org.known.of("orderer") if not orderer.cut_off and orderer.name not in org.down]
    await _require_accepted_certificates(org, [await _expect_node(org, orderer) for orderer in orderers])


def _find_pods(org: OrganizationRenewal, identity: EnrolledIdentity) -> NodePods:
    return NodePods.of_stateful_set(org.access, org.namespace, org.own.workload(identity))


def _read_new_fingerprint(org: OrganizationRenewal, identity: EnrolledIdentity) -> str:
    """That of the TLS certificate in the node's Secret. Empty if it has none."""
    tls = next((entry for entry in identity.held if entry.profile), None)
    return compute_fingerprint(org.new.get((tls.secret, tls.certificate), tls.pem)) if tls else ""


async def _expect_node(org: OrganizationRenewal, identity: EnrolledIdentity, fingerprint: str = "") -> RenewedNode:
    """Peers get no pod's address: clients in the cluster must find a peer by its name before the next one stops."""
    node = org.own.node(org.network, identity, org.namespace, fingerprint)
    if identity.role == "orderer":
        with contextlib.suppress(ApiError):  # the node's name works without it
            for pod in await read_pods(_find_pods(org, identity)):
                return replace(node, pod_address=Pod(pod).status.text("podIP"))
    return node


async def _require_accepted_certificates(org: OrganizationRenewal, nodes: Sequence[RenewedNode]) -> None:
    """Check that the nodes serve the expected certificates and have their channels, within their timeouts. Raises BevelError."""
    if not nodes:
        return
    answers = await run_renewal_job(org, nodes)
    problems = []
    for node in nodes:
        state, channels = answers.nodes.get(node.name, ("silent", ()))
        org.leads[node.name] = sum(bool(channel.get("leads")) for channel in channels)
        if state != "well":
            details = ", ".join(f"{c.get('name')}: {c.get('consensusRelation')}, {c.get('status')}" for c in channels)
            problems.append(f"{node.name}: {org.own.STATES.get(state, state)}" + (f" ({details})" if details else ""))
    if problems:
        message = f"Not every node of {org.organization.name} is healthy, so bevel-tui will not change any more nodes."
        raise BevelError(Code.STEP_FAILED, message, remedy=REMEDY, details=tuple(problems))


async def replace_pod(access: ConnectedCluster, namespace: str, workload: str) -> None:
    """Restart a StatefulSet with one pod that is no node of the ledger, and wait until it is ready. Raises BevelError."""
    await _restart(NodePods.of_stateful_set(access, namespace, workload), _READY)


async def _restart(node: NodePods, seconds: float) -> None:
    try:
        await restart_node(node, seconds)
    except ApiError as error:
        raise renewal_error(f"Pod {node.namespace}/{node.name}-0 cannot be replaced: {error.message}") from None
