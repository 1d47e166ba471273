"""Ask the programs of a ledger's nodes whether they work, all at the same time.

An open port proves nothing, because the kernel accepts connections for a program that hangs. So each program gets a request
in its own protocol. The requests use forwarded ports. That way needs no pod, no write and no gateway, and NetworkPolicies do
not close it. It therefore proves the program, and not the way to it. Nodes that pass a request on prove the way
between organizations, and their counters show what real clients meet.
"""

from __future__ import annotations

import asyncio
import base64
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, field, replace
from itertools import chain, starmap
from typing import NamedTuple

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.partitions import list_suspect_pools
from bevel_tui.diagnosis.health.requests import DOUBTFUL, is_frequent
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program, ReadOutcome, Relay, RelayedRead
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.reachability.ledger_judge import STUCK, judge_channels
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import ProbeError, Target, connected
from bevel_tui.records.masking.redaction import mask_text
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import LedgerFigures, NetworkFacts, ProgramAnswer, ProgramState, RequestCounts, Snapshot
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_all, gather_or_stop, run_tasks

_AT_ONCE = 64
#: the statuses with which an API server says that it cannot connect to a kubelet
_NO_KUBELET = frozenset({500, 502, 503, 504})
#: the preface of HTTP/2 and an empty SETTINGS frame. A server must reply with its own settings (RFC 9113, 3.4)
_HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000040000000000")
#: seconds between two readings of a node that may be stuck
_AGAIN = 0.5
#: seconds between two readings of the counters, which must hold a request of a client that sends one each second
_RECOUNT = 1.2
#: seconds after which a command stops counting, and stops waiting for a request at a step that has often failed
_LONGEST_RECOUNT = 12.0
_LONGEST_SILENCE = 4.0
#: seconds for which a failed request counts if no other follows. A client may wait 30 s for each failure
_RECENT = 45.0
#: seconds that a client must grant a request. A block can take two
_FAIR_DEADLINE = 3.0
#: a peer may first have to start a contract, so a contract gets several timeouts
_CONTRACT_TIMEOUTS = 3
#: the organization, the release and the start of a node. Counters begin anew with each start
_Start = tuple[str, str, str]


class ProgramReply(NamedTuple):
    """The outcome of one request. `page` is the body of a successful HTTP response, and `seconds` the time until the answer."""

    state: ProgramState
    detail: str = ""
    page: str = ""
    seconds: float = 0.0
    is_unreachable: bool = False


class NodeAnswers(NamedTuple):
    """The fields `answers` and `ledgers` of a snapshot."""

    answers: tuple[ProgramAnswer, ...] = ()
    figures: tuple[LedgerFigures, ...] = ()


NO_ANSWERS = NodeAnswers()


async def ask_program(
    client: ClusterClient, namespace: str, pod: str, program: Program, seconds: float
) -> ProgramReply:
    """Send one request to a program. It is only ``silent`` if the cluster has forwarded its port and no byte came in `seconds`."""
    async with AsyncExitStack() as stack:
        try:
            async with asyncio.timeout(seconds):
                local_port = await stack.enter_async_context(client.forward_port(namespace, pod, program.port))
        except ApiError as error:
            return ProgramReply("unasked", error.message, is_unreachable=error.status in _NO_KUBELET)
        except (TimeoutError, OSError):
            return ProgramReply(
                "unasked", f"the cluster did not forward a port within {seconds:g} s", is_unreachable=True
            )
        started = _read_waiting_time()
        try:
            page = await _send_request(Target("localhost", local_port, "127.0.0.1", Dialer(), seconds), program)
        except (ProbeError, OSError) as error:
            if isinstance(error, TimeoutError) or (isinstance(error, ProbeError) and error.kind == "timeout"):
                return ProgramReply("silent", f"no answer on port {program.port} within {seconds:g} s")
            # sandboxed runtimes such as gVisor refuse forwarded ports of programs that work
            return ProgramReply("unasked", f"the forwarded port {program.port} was closed")
        return ProgramReply("answers", page=page, seconds=_read_waiting_time() - started)


async def read_figures(
    client: ClusterClient, namespace: str, pod: str, metrics: NodeMetrics, seconds: float
) -> Sequence[LedgerFigures] | None:
    """One reading of a node's metrics. None if it does not answer."""
    reply = await ask_program(client, namespace, pod, Program("metrics", "", metrics.port, "/metrics"), seconds)
    return metrics.read_page(reply.page, replace(UNNAMED, asked=time.time())) if reply.state == "answers" else None


def _read_waiting_time() -> float:
    """A clock that stops while this thread computes, because that delays answers without any fault of the cluster."""
    return time.monotonic() - time.thread_time()


async def _send_request(target: Target, program: Program) -> str:
    if program.path is not None:
        response = await http(target, None, False, {}, path=program.path, limit=16 << 20)
        return response.text if response.status == 200 else ""
    async with connected(target, {}) as (reader, writer), asyncio.timeout(target.timeout):
        writer.write(_HTTP2_PREFACE)
        if not await reader.read(1):
            raise ConnectionResetError
    return ""


async def ask_nodes(
    snapshot: Snapshot,
    network: NetworkFacts,
    clients: Mapping[str, ClusterClient],
    earlier: NodeAnswers = NO_ANSWERS,
    *,
    relays: bool = True,
) -> NodeAnswers:
    """Ask every program in the running pods of a network. `clients` are by the names of the snapshot's clusters.

    Counters are compared with the `earlier` answers. Without `relays`, a node that has passed a read on is not asked for
    another, because both sides log each of them.
    """
    asker = _Asker.create(network, clients, earlier)
    if asker is None:
        return NO_ANSWERS
    states = asker.list_states(snapshot)
    starts = {_identify_start(state) for state in states}
    kept = [] if relays else [one for one in earlier.answers if one.partner and _identify_answer(one) in starts]
    relaying = [state for state in states if _identify_start(state) not in map(_identify_answer, kept)]
    # one slow moment must not hide a hung program
    for _ in range(2):
        answers, slow = await _ask_all(asker, states, relaying)
        judged = [_doubt_silence(answer, slow) for answer in answers]
        if judged == answers:
            break
    return NodeAnswers((*kept, *judged), tuple(chain(*asker.figures.values())))


async def recount_requests(
    snapshot: Snapshot, network: NetworkFacts, clients: Mapping[str, ClusterClient], nodes: NodeAnswers
) -> NodeAnswers:
    """Return the answers with what clients meet now, for a caller that asks only once.

    A counter does not tell when it has grown. So the nodes are read again if any request has ever failed or is waiting, until
    requests pass, none comes, or they are overdue.
    """
    suspects = [counts for answer in nodes.answers for counts in answer.requests if _has_unfinished(counts)]
    if not suspects or (asker := _Asker.create(network, clients, nodes)) is None:
        return nodes
    await asker.recount(asker.list_states(snapshot), since=max(counts.asked for counts in suspects))
    answers = (
        replace(one, requests=asker.requests[_identify_answer(one)]) if one.requests else one for one in nodes.answers
    )
    return nodes._replace(answers=tuple(answers))


async def ask_contracts(
    health: Health, network: NetworkFacts, clients: Mapping[str, ClusterClient]
) -> tuple[ProgramAnswer, ...]:
    """Send one read to each contract in each organization that endorses it, unless `health` shows that way as broken.

    A peer commits no block until the contract has answered, which takes minutes if it never does. So ask last, and only once.
    """
    asker = _Asker.create(network, clients, NO_ANSWERS)
    if asker is None or asker.metrics.relay is None:
        return ()
    relay = asker.metrics.relay
    seconds = _CONTRACT_TIMEOUTS * asker.seconds
    senders = [s for s in health.nodes if s.node.role == relay.role and s.has_answered and s.cluster in clients]
    reads = _assign_reads(_list_contract_reads(network, health), senders, health)
    return tuple(chain(*await gather_all(asker.pass_on(state, relay, reads[state], seconds) for state in reads)))


def _assign_reads(
    reads: Sequence[RelayedRead], senders: Sequence[NodeState], health: Health
) -> dict[NodeState, list[RelayedRead]]:
    """A read goes to a member of its channel, if possible to one of its own organization. A refusal shows no hung contract."""
    broken = {link.state.node.organization for link in health.broken_links if not link.is_refusal}
    by_sender: dict[NodeState, list[RelayedRead]] = {}
    for read in reads:
        members = [state for state in senders if state.find_figures(read.channel)]
        if members and read.organization not in broken:
            sender = next((state for state in members if state.node.organization == read.organization), members[0])
            by_sender.setdefault(sender, []).append(read)
    return by_sender


def _list_contract_reads(network: NetworkFacts, health: Health) -> list[RelayedRead]:
    """The reads of the contracts that may work, and of which nothing is still to be installed."""
    shape = read_shape(network.document)
    absent = {state.node for state in health.nodes if state.state == "absent"}
    reads = []
    for service in shape.services if shape else ():
        nodes = list(service.quorum.list_nodes())
        if service.contract and service.name not in health.stopped and absent.isdisjoint(nodes):
            reads += [RelayedRead(node.organization, service.channel, service.contract) for node in nodes]
    return list(dict.fromkeys(reads))


async def _ask_all(
    asker: _Asker, states: Sequence[NodeState], relaying: Sequence[NodeState]
) -> tuple[list[ProgramAnswer], dict[str, str]]:
    """The answers, and the cluster of each organization where an answer took over half of the timeout."""
    questions = [(state, program) for state in states for program in state.programs]
    async with (
        run_tasks(*starmap(asker.ask, questions)) as tasks,
        run_tasks(*map(asker.ask_partners, relaying)) as relays,
    ):
        # a program that hangs must not delay the second reading of the others
        if tasks:
            await asyncio.wait(tasks, timeout=1.0)
        await asker.follow_suspects(states)
        replies = await gather_or_stop(*tasks)
        relayed = await gather_or_stop(*relays)
    answers = list(chain(*relayed))
    slow_clusters = set()
    for (state, program), reply in zip(questions, replies, strict=True):
        answers.append(asker.make_answer(state, program, reply))
        if reply.seconds > asker.seconds / 2:
            slow_clusters.add(state.cluster)
    return answers, {state.node.organization: state.cluster for state in states if state.cluster in slow_clusters}


def _identify_start(state: NodeState) -> _Start:
    return state.node.organization, state.node.release, state.start


def _identify_answer(answer: ProgramAnswer) -> _Start:
    return answer.organization, answer.node, answer.start


def _has_unfinished(counts: RequestCounts) -> bool:
    return bool(counts.failed or counts.refused or counts.waiting)


def _is_undecided(counts: RequestCounts, seconds: float) -> bool:
    """Whether another reading can change the verdict, after `seconds` of counting."""
    if counts.recent_failed or counts.waited or 0 < counts.recent_refused < DOUBTFUL:
        return True
    is_silent = not counts.is_passing and not counts.recent_refused
    return is_silent and seconds < _LONGEST_SILENCE and is_frequent(counts.failed + counts.refused, counts)


def add_recent_counts(counts: RequestCounts, earlier: RequestCounts) -> RequestCounts:
    """Add what has happened since the last request that passed, from an earlier reading of the same counters."""
    if counts.passed > earlier.passed:
        return replace(counts, is_passing=True)
    failed = counts.failed - earlier.failed
    refused = counts.refused - earlier.refused
    if counts.waiting and earlier.waiting and not refused:
        counts = replace(counts, waited=earlier.waited + counts.asked - earlier.asked)
    failed_at = counts.asked if failed or refused else earlier.failed_at
    expired = counts.expired - earlier.expired
    hasty = expired if counts.expired_seconds - earlier.expired_seconds < _FAIR_DEADLINE * expired else 0
    if counts.asked - earlier.failed_at <= _RECENT:
        failed = failed + earlier.recent_failed
        refused = refused + earlier.recent_refused
        hasty += earlier.recent_hasty
    return replace(counts, recent_failed=failed, recent_refused=refused, recent_hasty=hasty, failed_at=failed_at)


def _doubt_silence(answer: ProgramAnswer, slow: Mapping[str, str]) -> ProgramAnswer:
    """If even the answers of a cluster were slow, silence there proves nothing. `slow` has these clusters by organization."""
    cluster = slow.get(answer.organization) or slow.get(answer.partner)
    if answer.state == "silent" and cluster:
        return replace(answer, state="unasked", detail=f"cluster {cluster} answers slowly")
    return answer


def _list_lagging(states: Sequence[NodeState]) -> list[NodeState]:
    channels = judge_channels(chain.from_iterable(state.figures for state in states)).values()
    behind = {peer for channel in channels for peer in channel.peers if channel.count_missing_blocks(peer)}
    return [state for state in states if behind.intersection(state.figures) and state.settled <= time.time()]


def _add_durations(figures: LedgerFigures, earlier: LedgerFigures | None) -> LedgerFigures:
    """Add for how long the height has not changed, and for how long transactions have waited."""
    if earlier is None:
        return figures
    seconds = figures.asked - earlier.asked
    if figures.height == earlier.height:
        figures = replace(figures, since=earlier.since + seconds)
    if figures.waiting and earlier.waiting and figures.committed == earlier.committed:
        figures = replace(figures, waited=earlier.waited + seconds)
    return figures


@dataclass(slots=True)
class _Asker:
    """Collects the newest figures of each node by its id, and its newest counts."""

    network: NetworkFacts
    metrics: NodeMetrics
    clients: Mapping[str, ClusterClient]
    seconds: float
    requests: dict[_Start, tuple[RequestCounts, ...]]
    figures: dict[str, tuple[LedgerFigures, ...]] = field(default_factory=dict)
    _limit: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(_AT_ONCE))

    @classmethod
    def create(cls, network: NetworkFacts, clients: Mapping[str, ClusterClient], earlier: NodeAnswers) -> _Asker | None:
        """None if the nodes of this ledger cannot be asked."""
        shape = read_shape(network.document)
        if shape is None or shape.metrics is None:
            return None
        requests = {_identify_answer(answer): answer.requests for answer in earlier.answers if answer.requests}
        return cls(network, shape.metrics, clients, shape.network.probe.timeout, requests)

    def list_states(self, snapshot: Snapshot) -> list[NodeState]:
        return [one for one in list_node_states(snapshot, self.network) if one.pod and one.cluster in self.clients]

    async def ask(self, state: NodeState, program: Program) -> ProgramReply:
        async with self._limit:
            asked = time.time()
            client = self.clients[state.cluster]
            reply = await ask_program(client, state.node.namespace, state.pod, program, self.seconds)
        if reply.page and program.port == self.metrics.port:
            self._store_page(state, reply.page, asked)
        return reply

    async def read_metrics(self, state: NodeState) -> None:
        await self.ask(state, next(program for program in state.programs if program.port == self.metrics.port))

    async def recount(self, states: Sequence[NodeState], since: float) -> None:
        """Read the nodes that have clients again, until no count is undecided or the requests are overdue."""
        used = {start for start, own in self.requests.items() if any(one.passed or _has_unfinished(one) for one in own)}
        states = [state for state in states if _identify_start(state) in used]
        asked = since
        deadline = since + min(self.metrics.choose_patience(self.seconds), _LONGEST_RECOUNT)
        while asked <= deadline:
            await asyncio.sleep(asked + _RECOUNT - time.time())
            asked = time.time()
            await gather_all(map(self.read_metrics, states))
            if not any(_is_undecided(counts, asked - since) for counts in chain(*self.requests.values())):
                return

    def _store_page(self, state: NodeState, page: str, asked: float) -> None:
        node = state.node
        start = _identify_start(state)
        blank = LedgerFigures(state.cluster, node.organization, node.release, network=self.network.name, asked=asked)
        earlier = {one.channel: one for one in self.figures.get(node.id, ())}
        current = self.metrics.read_page(page, blank)
        self.figures[node.id] = tuple(_add_durations(one, earlier.get(one.channel)) for one in current)
        earlier_counts = {(one.step, one.channel, one.contract): one for one in self.requests.get(start, ())}
        all_counts = [replace(counts, asked=asked) for counts in self.metrics.read_requests(page)]
        self.requests[start] = tuple(
            add_recent_counts(one, earlier_counts.get((one.step, one.channel, one.contract), one)) for one in all_counts
        )

    def make_answer(self, state: NodeState, program: Program, reply: ProgramReply) -> ProgramAnswer:
        names = (self.network.name, state.node.organization, state.node.release, program.name)
        answer = ProgramAnswer(*names, reply.state, reply.detail, state.start, is_unreachable=reply.is_unreachable)
        if program.port != self.metrics.port or reply.state != "answers":
            return answer
        requests = self.requests[_identify_start(state)] if reply.page else ()
        return replace(answer, has_metrics=bool(reply.page), requests=requests)

    async def ask_partners(self, state: NodeState) -> list[ProgramAnswer]:
        """What the other organizations answer through a node. Empty if the node does not pass requests on."""
        relay = self.metrics.relay
        if relay is None or state.node.role != relay.role:
            return []
        reads = relay.list_partners(state.node.organization)
        return await self.pass_on(state, relay, reads, self.seconds) if reads else []

    async def pass_on(
        self, state: NodeState, relay: Relay, reads: Sequence[RelayedRead], seconds: float
    ) -> list[ProgramAnswer]:
        """The answers to reads that a node passes on."""
        node = state.node
        try:
            outcomes = await self._send_reads(state, relay, reads, seconds)
        except ApiError as error:
            is_denied = error.status == 403
            detail = f"you lack the right to get Secrets in namespace {node.namespace}" if is_denied else error.message
            outcomes = dict.fromkeys(reads, ReadOutcome("unasked", detail))
        except (ProbeError, OSError) as error:
            detail = str(error) or f"no answer within {self.seconds:g} s"
            outcomes = dict.fromkeys(reads, ReadOutcome("unasked", detail))
        names = (self.network.name, node.organization, node.release, node.role)
        return [
            ProgramAnswer(*names, one.state, mask_text(one.detail), state.start, *read)
            for read, one in outcomes.items()
        ]

    async def _send_reads(
        self, state: NodeState, relay: Relay, reads: Sequence[RelayedRead], seconds: float
    ) -> Mapping[RelayedRead, ReadOutcome]:
        """Empty if the node has no usable Secret, or if ports cannot be forwarded, which its programs report."""
        node = state.node
        client = self.clients[state.cluster]
        async with self._limit, AsyncExitStack() as stack:
            async with asyncio.timeout(self.seconds):
                try:
                    port = await stack.enter_async_context(client.forward_port(node.namespace, state.pod, relay.port))
                except ApiError:
                    return {}
                ref = ObjectRef("v1", "Secret", relay.secret.format(release=node.release), node.namespace)
                data = KubeObject(await client.get(ref)).data
            target = Target(f"{node.release}.{node.namespace}", port, "127.0.0.1", Dialer(), seconds)
            try:
                secret = {key: base64.b64decode(value) for key, value in data.items()}
                return await relay.ask(node, secret, target, reads)
            except (KeyError, ValueError):
                return {}

    async def follow_suspects(self, states: Sequence[NodeState]) -> None:
        """Read nodes again whose first reading may show a standstill, until they move on or count as stuck."""
        states = [replace(state, figures=self.figures.get(state.node.id, ())) for state in states]
        longest_wait = self.metrics.longest_wait
        if not self.metrics.block_period:
            await gather_or_stop(
                *(self._follow(state, STUCK, lambda one: one.since) for state in _list_lagging(states))
            )
        elif longest_wait is not None and longest_wait <= self.seconds:
            pools = list_suspect_pools(states)
            await gather_or_stop(*(self._follow(state, longest_wait, lambda one: one.waited) for state in pools))

    async def _follow(self, state: NodeState, seconds: float, read_duration: Callable[[LedgerFigures], float]) -> None:
        """Read a node until a duration in its figures has begun again, or has reached `seconds`."""
        deadline = time.monotonic() + seconds + _AGAIN
        while time.monotonic() < deadline:
            await asyncio.sleep(_AGAIN)
            await self.read_metrics(state)
            if not all(map(read_duration, self.figures[state.node.id])):
                return
