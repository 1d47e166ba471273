"""Test the paths between organizations, by asking a node to forward a read-only request (a "relayed read").

`relay_sample` chooses the reads between peers.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from itertools import chain

from bevel_tui.clusters.nodes.node_querier import NodeQuerier
from bevel_tui.clusters.nodes.node_sessions import SharedResources
from bevel_tui.clusters.nodes.relay_sample import RelayPath, choose_follow_ups, choose_sample
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.masking.redaction import mask_text
from bevel_tui.platforms.common.node_metrics import ReadOutcome, Relay, RelayedRead
from bevel_tui.platforms.common.node_questions import NotAskedError
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.snapshot import NetworkFacts, ProcessQueryResult
from bevel_tui.system.tasks import gather_all, gather_or_stop

#: contracts get a multiple of the timeout, because the peer may have to start the contract first
_CONTRACT_TIMEOUTS = 3


async def query_partners(
    querier: NodeQuerier, resources: SharedResources | None, states: Sequence[NodeState]
) -> list[ProcessQueryResult]:
    """Query the other organizations through those of the nodes that relay requests."""
    relay = querier.metrics.relay
    if relay is None:
        return []
    clusters = {state.node.organization: state.cluster for state in querier.all_states}
    senders = {state.node: state for state in states if state.node.role == relay.role}
    paths = [
        RelayPath(node, read, (state.cluster, clusters.get(read.organization, "")))
        for node, state in senders.items()
        for read in relay.list_partners(node.organization)
    ]

    async def test_paths(chosen: Sequence[RelayPath]) -> list[ProcessQueryResult]:
        reads = group_pairs((path.sender, path.read) for path in chosen)
        answers = await gather_or_stop(
            *(_relay_reads(querier, resources, senders[node], relay, reads[node], querier.seconds) for node in reads)
        )
        return list(chain(*answers))

    sample = choose_sample(paths)
    answers = await test_paths(sample)
    await querier.has_figures.wait()
    peers = (state.node for state in querier.all_states if state.node.role == relay.role)
    observed = {node.organization for node in peers if querier.figures.get(node.id)}
    return answers + await test_paths(choose_follow_ups(paths, sample, answers, observed))


async def query_contract_servers(
    querier: NodeQuerier, health: Health, *, only_external: bool
) -> tuple[ProcessQueryResult, ...]:
    """Query each contract in each endorsing organization. See `node_queries.query_contracts`."""
    relay = querier.metrics.relay
    if relay is None:
        return ()
    seconds = _CONTRACT_TIMEOUTS * querier.seconds
    senders = [
        state
        for state in health.nodes
        if state.node.role == relay.role and state.has_answered and state.cluster in querier.clients
    ]
    external = {state.node.organization for state in health.nodes if state.is_external}
    wanted = _list_contract_reads(querier.network, health)
    wanted = [read for read in wanted if read.organization in external or not only_external]
    reads = _assign_reads(wanted, senders, health)
    querier.has_figures.set()
    answers = await gather_all(_relay_reads(querier, None, state, relay, reads[state], seconds) for state in reads)
    return tuple(chain(*answers))


def _assign_reads(
    reads: Sequence[RelayedRead], senders: Sequence[NodeState], health: Health
) -> dict[NodeState, list[RelayedRead]]:
    """Choose the peer that sends each read: one on the read's channel, preferably in the target organization.

    Reads are dropped if their organization has a broken link, because its contract may be hung. A link that rejects
    requests immediately does not count, since that does not indicate a hang. Another organization's peer must have
    reached the target, or else a lost connection would be blamed on the contract.
    """
    broken = {link.state.node.organization for link in health.broken_links if not link.is_refusal}
    by_sender: dict[NodeState, list[RelayedRead]] = {}
    for read in reads:
        members = [one for one in senders if one.find_figures(read.channel) and _has_reached(one, read.organization)]
        if members and read.organization not in broken:
            sender = next((state for state in members if state.node.organization == read.organization), members[0])
            by_sender.setdefault(sender, []).append(read)
    return by_sender


def _has_reached(sender: NodeState, organization: str) -> bool:
    reached = {read.partner for read in sender.relayed if read.state == "answers"}
    return organization in {sender.node.organization, *reached}


def _list_contract_reads(network: NetworkFacts, health: Health) -> list[RelayedRead]:
    """Return the reads that test the network's contracts.

    A contract is skipped if it is known to be down, or if any of its nodes is not installed.
    """
    shape = read_shape(network.document)
    absent = {state.node for state in health.nodes if state.state == "absent"}
    reads = []
    for service in shape.services if shape else ():
        nodes = list(service.quorum.list_nodes())
        if service.contract and service.name not in health.stopped and absent.isdisjoint(nodes):
            reads += [RelayedRead(node.organization, service.channel, service.contract) for node in nodes]
    return list(dict.fromkeys(reads))


async def _relay_reads(
    querier: NodeQuerier,
    resources: SharedResources | None,
    state: NodeState,
    relay: Relay,
    reads: Sequence[RelayedRead],
    seconds: float,
) -> list[ProcessQueryResult]:
    """Have a node relay the reads, and return the responses."""
    node = state.node
    try:
        async with querier.open_session(state, resources) as session:
            asked = time.time()
            outcomes = await relay.ask(session, reads, seconds)
    except NotAskedError as error:
        # querying the node directly already reports a port that cannot be forwarded
        is_reported = error.reason in {"missing", "unusable"} or error.is_about_port
        outcomes = {} if is_reported else dict.fromkeys(reads, ReadOutcome("unasked", str(error)))
    except (ProbeError, OSError) as error:
        detail = str(error) or f"no response within {querier.seconds:g} s"
        outcomes = dict.fromkeys(reads, ReadOutcome("unasked", detail))
    names = (querier.network.name, node.organization, node.release, node.role)
    return [
        ProcessQueryResult(
            *names,
            one.state,
            mask_text(one.detail),
            state.start,
            *read,
            asked=asked,
            has_timed_out=one.has_timed_out,
        )
        for read, one in outcomes.items()
    ]
