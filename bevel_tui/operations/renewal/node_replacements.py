"""Replace the nodes whose certificates are due, as the rule for stopping a node (`network.stop_rule`) permits."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from typing import NamedTuple

from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.operation import StopSignal
from bevel_tui.network.stop_rule import list_stoppable_nodes
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.operations.renewal.replace_nodes import replace_node, require_working_orderers
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.common.renewal.renewal_records import EnrolledIdentity
from bevel_tui.reachability.joined_streams import join_streams
from bevel_tui.records.errors import BevelError
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import Step
from bevel_tui.tasks import gather_all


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
