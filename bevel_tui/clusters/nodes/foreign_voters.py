"""Ask other operators' voters for their leader and height, if none of ours reports on a channel.

Their metrics have no route in a closed network, so they are asked through their gateways, as a member of the channel.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.cluster_ledger import ClusterLedger
from bevel_tui.clusters.nodes.node_polls import POLL_INTERVAL, poll_stalled_nodes
from bevel_tui.clusters.nodes.node_querier import NodeQuerier
from bevel_tui.clusters.nodes.write_trials import ClientAccess
from bevel_tui.diagnosis.health.judge.consensus import ELECTION_SECONDS
from bevel_tui.diagnosis.health.model import VOTER_ROLES
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.node_questions import NotAskedError
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.reachability.channel_health import ChannelHealth
from bevel_tui.records.errors import BevelError
from bevel_tui.records.ledger_configuration import CONSENTERS, UNTELLING_CONSENTERS
from bevel_tui.records.snapshot import ProcessQueryResult
from bevel_tui.records.steps import Endpoint
from bevel_tui.system.tasks import gather_all


async def poll_foreign_voters(
    querier: NodeQuerier,
    states: Sequence[NodeState],
    answers: Sequence[ProcessQueryResult],
    read_access: Callable[[], Awaitable[ClientAccess]],
) -> None:
    """Add the figures of those voters that respond. `states` are our own nodes, and `answers` their responses.

    A voter keeps reporting a leader that has gone, and an election takes a while. They are therefore asked until a
    majority has a leader, or for as long as an election takes.
    """
    voters = [state for state in querier.all_states if state.is_external and state.node.role in VOTER_ROLES]
    if not voters or querier.metrics.block_period or all(channel.voters for channel in querier.list_channels()):
        return
    try:
        access = await read_access()
    except (NotAskedError, ApiError, BevelError):
        return
    ledger = ClusterLedger(access.network, access.plan, access.clusters)
    closed = {(one.organization, one.release): one for one in access.plan.endpoints if one.metrics_pod is not None}
    endpoints = {state: closed.get((state.node.organization, state.node.release)) for state in voters}
    untelling = _list_untelling_channels(answers)

    async def ask_voter(state: NodeState, endpoint: Endpoint) -> None:
        blank = querier.make_blank(state, time.time())
        heads = await ledger.read_signed_heads(endpoint) or ()
        known = (one for one in heads if one.has_leader is False or (one.has_leader and one.channel not in untelling))
        querier.store_figures(
            state, [replace(blank, channel=one.channel, height=one.height, has_leader=one.has_leader) for one in known]
        )

    majority = count_majority(sum(state.node.role in VOTER_ROLES for state in querier.all_states))
    deadline = time.monotonic() + ELECTION_SECONDS + POLL_INTERVAL
    while True:
        is_last = time.monotonic() >= deadline
        await gather_all(ask_voter(state, endpoint) for state, endpoint in endpoints.items() if endpoint)
        # another request to a silent voter would only time out again
        endpoints = {state: one for state, one in endpoints.items() if querier.figures.get(state.node.id)}
        leader_counts = [_count_led(channel) for channel in querier.list_channels() if channel.voters]
        if is_last or not endpoints or min(leader_counts) >= majority:
            break
        await asyncio.sleep(POLL_INTERVAL)
    if endpoints:
        await poll_stalled_nodes(querier, [*states, *endpoints])


def _list_untelling_channels(answers: Sequence[ProcessQueryResult]) -> set[str]:
    """Return the channels whose voters would hide a lost leader. Their number can differ from the preset's."""
    configurations = (one for answer in answers for one in answer.configurations)
    settings = ((one.channel, one.find_setting(CONSENTERS)) for one in configurations)
    return {channel for channel, setting in settings if setting and len(setting.items) == UNTELLING_CONSENTERS}


def _count_led(channel: ChannelHealth) -> int:
    return sum(bool(voter.has_leader) for voter in channel.voters)
