"""Check that a ledger's nodes are responding, in rounds whose requests grow with the number of nodes.

A round sends a request to each process (`query_process`), asks the platform's own questions (`node_questions`), and tests the
paths between organizations (`relayed_reads`). `node_polls` takes further samples where one is not enough, such as of the
request counters that show what real clients are experiencing. `node_querier` limits how much of this runs at once.

A timeout only counts against a node if neither its cluster nor this machine was slow at the time.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Container, Mapping, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from itertools import chain, starmap
from typing import NamedTuple

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.port_forward import record_refusals
from bevel_tui.clusters.nodes.block_hashes import add_block_hashes, keep_uncompared
from bevel_tui.clusters.nodes.foreign_voters import poll_foreign_voters
from bevel_tui.clusters.nodes.node_polls import (
    POLL_INTERVAL,
    poll_leaderless_voters,
    poll_next_block,
    poll_request_counts,
    poll_stalled_nodes,
    poll_voters_behind,
)
from bevel_tui.clusters.nodes.node_querier import NodeQuerier, drop_pool_counts, identify_answer, identify_start
from bevel_tui.clusters.nodes.node_samples import has_failed_or_pending
from bevel_tui.clusters.nodes.node_sessions import (
    ForwardedSession,
    SharedResources,
    ask_questions,
    measure_clock_offsets,
    share_resources,
)
from bevel_tui.clusters.nodes.past_errors import identify_errors, read_past_errors, store_past_errors
from bevel_tui.clusters.nodes.query_process import ProcessResponse, query_process
from bevel_tui.clusters.nodes.relayed_reads import query_contract_servers, query_partners
from bevel_tui.clusters.nodes.unmetered_nodes import ask_nodes_without_metrics
from bevel_tui.clusters.nodes.voter_dials import add_voter_dials
from bevel_tui.clusters.nodes.write_trials import ClientAccess
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.request_errors import is_frequent
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states
from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program
from bevel_tui.platforms.common.node_questions import NodeReply
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.system.loop_delays import TOO_BUSY, measure_delays
from bevel_tui.system.tasks import gather_or_stop, run_tasks

#: the reasons of a `ClientTrial` that another attempt may not meet
_TRANSIENT_REASONS = frozenset({"unreachable", "cluster-error"})
#: how many seconds the questions wait for a node's metrics, because a hung process must not delay the other nodes
_SCRAPE_SECONDS = 1.0


class NodeAnswers(NamedTuple):
    """The results of querying nodes, which become a snapshot's `answers` and `ledgers` fields."""

    answers: tuple[ProcessQueryResult, ...] = ()
    figures: tuple[LedgerMetrics, ...] = ()


NO_ANSWERS = NodeAnswers()


async def read_figures(session: ForwardedSession, metrics: NodeMetrics) -> Sequence[LedgerMetrics] | None:
    """Scrape a node's metrics once, for its counters. Return None if the node does not respond."""
    reply = await query_process(session, Program("metrics", "", metrics.port, "/metrics"))
    return metrics.read_page(reply.page, replace(UNNAMED, asked=time.time())) if reply.state == "answers" else None


async def query_nodes(
    snapshot: Snapshot,
    network: NetworkFacts,
    clients: Mapping[str, ClusterClient],
    read_access: Callable[[], Awaitable[ClientAccess]],
    earlier: NodeAnswers = NO_ANSWERS,
    *,
    relays: bool = True,
) -> NodeAnswers:
    """Query every node process in a network's running pods. `clients` is keyed by the snapshot's cluster names.

    Counters are compared with those in `earlier`. If `relays` is false, the results of relayed reads in `earlier` are
    reused instead of being repeated, because every such read shows up in the logs of both nodes. The same goes for the
    platform's logged questions, and block hashes are not read. `read_access` is only called to ask other operators' voters.
    """
    querier = NodeQuerier.create(network, clients, earlier.answers)
    if querier is None:
        if not relays:
            return earlier
        asked, heights = await ask_nodes_without_metrics(snapshot, network, clients)
        return NodeAnswers(asked, await add_block_hashes(snapshot, network, clients, heights))
    querier.clock_offsets = measure_clock_offsets(snapshot)
    querier.latencies = {cluster.cluster: cluster.access.latency or 0.0 for cluster in snapshot.clusters}
    querier.all_states = list_node_states(snapshot, network)
    states = querier.list_states(snapshot)
    starts = {identify_start(state) for state in states}
    kept = [] if relays else [one for one in earlier.answers if identify_answer(one) in starts]
    reused = [one for one in kept if one.partner]
    known_starts = set(map(identify_answer, kept))
    relaying = [state for state in states if identify_start(state) not in known_starts]
    async with AsyncExitStack() as stack:
        # Retry once, so that a brief slowdown or a lost connection leaves nothing untested.
        for _ in range(2):
            resources: SharedResources | None = await stack.enter_async_context(share_resources())
            with record_refusals() as refusals:
                async with run_tasks(*([_request_hashes_early(querier, snapshot, resources)] if relays else [])):
                    answers, has_excused = await _query_all(querier, resources, states, relaying)
            if refusals and querier.figures:  # if no stream works, a quota is not the reason
                await stack.aclose()
                querier.fit_stream_quota()
                resources = None
                answers, has_excused = await _query_all(querier, resources, states, relaying)
            if not has_excused and not _has_lost_all_trials(answers):
                break
        await poll_leaderless_voters(querier, states)  # slow voters had not responded when the first poll began
        await poll_voters_behind(querier, states)
        answers, _ = await gather_or_stop(
            add_voter_dials(querier, snapshot, states, answers),
            poll_foreign_voters(querier, states, answers, read_access),
        )
        if not earlier.figures:  # a caller that keeps querying sees the next block anyway
            await poll_next_block(querier, snapshot, states)
        figures = tuple(chain(*querier.figures.values()))
        if relays:
            figures = await add_block_hashes(snapshot, network, clients, figures, answers, resources, querier.slots)
        else:
            figures = keep_uncompared(figures, earlier.figures)
    return NodeAnswers((*reused, *answers), figures)


async def sample_nodes(
    states: Sequence[NodeState], network: NetworkFacts, clients: Mapping[str, ClusterClient], earlier: NodeAnswers
) -> NodeAnswers:
    """Query these nodes' processes once, and ask only the questions that leave no trace in their logs.

    Unlike `query_nodes`, this never waits for a second sample, so it is fast enough to precede every stop of a node.
    """
    querier = NodeQuerier.create(network, clients, earlier.answers)
    if querier is None:
        return NO_ANSWERS
    async with share_resources() as resources:
        answers, _ = await _query_all(querier, resources, states, (), polls=False)
    return NodeAnswers(tuple(answers), tuple(chain(*querier.figures.values())))


async def recount_requests(
    snapshot: Snapshot, network: NetworkFacts, clients: Mapping[str, ClusterClient], nodes: NodeAnswers
) -> NodeAnswers:
    """Update `nodes` with whether client requests are currently succeeding.

    This is for callers that query the nodes only once, because a single sample of a counter does not show when it
    increased. If a request is pending, or has failed since `past_errors` were stored, the nodes are sampled repeatedly
    until requests succeed, no requests arrive, or the pending ones are overdue.
    """
    suspects = [counts for answer in nodes.answers for counts in answer.requests if has_failed_or_pending(counts)]
    trials = [trial for answer in nodes.answers for trial in answer.trials if trial.contract or trial.refusals]
    # if the nodes refuse even our own requests, those of other clients can add nothing
    if not suspects or (trials and all(trial.refusals > 1 and not trial.collection for trial in trials)):
        return nodes
    may_be_failing = _has_new_errors(nodes.answers, read_past_errors(network.name))
    querier = NodeQuerier.create(network, clients, nodes.answers)
    if querier is None or not (may_be_failing or any(counts.waiting for counts in suspects)):
        return nodes
    since = max(counts.asked for counts in suspects)
    # waiting for a hung process has already spread the samples over a whole timeout
    is_last = any(answer.state == "silent" and not answer.partner for answer in nodes.answers)
    await poll_request_counts(querier, querier.list_states(snapshot), since, has_errors=may_be_failing, is_last=is_last)
    answers = [
        replace(one, requests=querier.requests[identify_answer(one)]) if one.requests else one for one in nodes.answers
    ]
    if may_be_failing:
        store_past_errors(network.name, answers)
    return nodes._replace(answers=tuple(map(drop_pool_counts, answers)))


def _has_new_errors(answers: Sequence[ProcessQueryResult], past_errors: Container[str]) -> bool:
    """Return whether any errors are not known to be over. Frequent ones never are, because clients may have given up."""
    for answer in answers:
        for counts in answer.requests:
            errors = counts.failed + counts.refused
            if errors and (identify_errors(answer, counts) not in past_errors or is_frequent(errors, counts)):
                return True
    return False


async def query_contracts(
    health: Health, network: NetworkFacts, clients: Mapping[str, ClusterClient], *, only_external: bool = False
) -> tuple[ProcessQueryResult, ...]:
    """Query each contract in each endorsing organization, skipping paths that `health` shows to be broken.

    Call this last and only once: a peer cannot commit blocks until the contract responds, and a hung contract takes
    minutes to time out. `only_external` leaves out the organizations whose nodes we can query directly.
    """
    querier = NodeQuerier.create(network, clients, ())
    return await query_contract_servers(querier, health, only_external=only_external) if querier else ()


async def _query_all(
    querier: NodeQuerier,
    resources: SharedResources | None,
    states: Sequence[NodeState],
    relaying: Sequence[NodeState],
    *,
    polls: bool = True,
) -> tuple[list[ProcessQueryResult], bool]:
    """Query all node processes. Return their responses, and whether a timeout among them is inconclusive."""
    queries = [(state, program) for state in states for program in state.programs]
    relaying_nodes = {state.node for state in relaying}
    querier.has_figures.clear()

    async def ask_node(state: NodeState) -> NodeReply:
        async with querier.open_session(state, resources) as session:
            return await ask_questions(session, querier.metrics.questions, is_quiet=state.node not in relaying_nodes)

    async def wait_for_scrapes(tasks: Sequence[asyncio.Future[ProcessResponse]]) -> None:
        async with querier.slots:  # slots are handed out in order, so all scrapes have been sent by now
            pass
        port = querier.metrics.port
        if scrapes := [task for (_, program), task in zip(queries, tasks, strict=True) if program.port == port]:
            await asyncio.wait(scrapes, timeout=_SCRAPE_SECONDS)
        querier.has_figures.set()

    async with (
        measure_delays() as delays,
        run_tasks(*starmap(querier.ask, queries)) as tasks,
        run_tasks(wait_for_scrapes(tasks)) as (scraping,),
        run_tasks(*map(ask_node, states)) as asking,
        run_tasks(query_partners(querier, resources, relaying)) as (relays,),
    ):
        await scraping
        if polls:
            await gather_or_stop(poll_stalled_nodes(querier, states), poll_leaderless_voters(querier, states))
        replies = await gather_or_stop(*tasks)
        # a node that is hung or out of reach would only let its questions time out too
        failed = {state.node for (state, _), reply in zip(queries, replies, strict=True) if _is_lost(reply)}
        reports = {}
        for state, task in zip(states, asking, strict=True):
            reports[state.node] = NodeReply() if state.node in failed and not task.done() else await task
        answers = list(await relays)
    slow_clusters = set()
    for (state, program), reply in zip(queries, replies, strict=True):
        answers.append(querier.make_answer(state, program, reply, reports[state.node]))
        if max(reply.seconds, querier.latencies.get(state.cluster, 0.0)) > querier.seconds / 2:
            slow_clusters.add(state.cluster)
    excuses = _list_excuses(states, slow_clusters, is_overloaded=delays.could_cause_any_timeout(querier.seconds))
    excused = [_excuse_timeout(answer, excuses) for answer in answers]
    return excused, excused != answers


async def _request_hashes_early(querier: NodeQuerier, snapshot: Snapshot, resources: SharedResources | None) -> None:
    """Ask for the block hashes while a round is held up, so that their timeout does not come on top of its own."""
    await querier.has_figures.wait()
    await asyncio.sleep(POLL_INTERVAL / 2)
    figures = await querier.await_figures()
    await add_block_hashes(snapshot, querier.network, querier.clients, figures, (), resources, querier.slots)


def _is_lost(reply: ProcessResponse) -> bool:
    return reply.state == "silent" or reply.is_unreachable


def _has_lost_all_trials(answers: Sequence[ProcessQueryResult]) -> bool:
    """Return whether no request as a client reached a responding peer, for a reason that may have passed."""
    trials = [trial for answer in answers if answer.state == "answers" for trial in answer.trials]
    is_untested = {(trial.stage, trial.outcome) for trial in trials} == {("channel", "unasked")}
    return is_untested and any(trial.reason in _TRANSIENT_REASONS for trial in trials)


def _list_excuses(states: Sequence[NodeState], slow_clusters: Container[str], *, is_overloaded: bool) -> dict[str, str]:
    """Return, by organization, why a timeout says nothing about its nodes.

    A cluster is slow if any response from its nodes or its API server took more than half the timeout.
    """
    if is_overloaded:
        return {state.node.organization: TOO_BUSY for state in states}
    slow = (state for state in states if state.cluster in slow_clusters)
    return {state.node.organization: f"cluster {state.cluster} is slow to respond" for state in slow}


def _excuse_timeout(answer: ProcessQueryResult, excuses: Mapping[str, str]) -> ProcessQueryResult:
    excuse = excuses.get(answer.organization) or excuses.get(answer.partner)
    return replace(answer, state="unasked", detail=excuse) if answer.state == "silent" and excuse else answer
