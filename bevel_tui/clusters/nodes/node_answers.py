"""Ask the programs of a ledger's nodes whether they work, all at the same time.

An open port proves nothing, because the kernel accepts connections for a program that hangs. So each program gets a request
in its own protocol. The requests use forwarded ports. That way needs no pod, no write and no gateway, and NetworkPolicies do
not close it. It therefore proves the program, and not the way to it. Nodes that pass a request on prove the way
between organizations.
"""

from __future__ import annotations

import asyncio
import base64
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.port_forward import forward_port
from bevel_tui.diagnosis.health.partitions import STUCK, count_missing_blocks, list_suspect_pools
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program, Relay
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import ProbeError, Target, connected
from bevel_tui.records.snapshot import LedgerFigures, NetworkFacts, ProgramAnswer, ProgramState, Snapshot
from bevel_tui.records.steps import ObjectRef

_AT_ONCE = 64
#: the preface of HTTP/2 and an empty SETTINGS frame. A server must reply with its own settings (RFC 9113, 3.4)
_HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000040000000000")
#: seconds between two readings of a node that may be stuck
_AGAIN = 0.5


class ProgramReply(NamedTuple):
    """The outcome of one request. `page` is the body of a successful HTTP response, and `seconds` the time until the answer."""

    state: ProgramState
    detail: str = ""
    page: str = ""
    seconds: float = 0.0


class NodeAnswers(NamedTuple):
    """The fields `answers` and `ledgers` of a snapshot."""

    answers: tuple[ProgramAnswer, ...] = ()
    figures: tuple[LedgerFigures, ...] = ()


async def ask_program(client: KubeClient, namespace: str, pod: str, program: Program, seconds: float) -> ProgramReply:
    """Send one request to a program. It is only ``silent`` if the cluster has forwarded its port and no byte came in `seconds`."""
    async with AsyncExitStack() as stack:
        try:
            async with asyncio.timeout(seconds):
                local_port = await stack.enter_async_context(forward_port(client, namespace, pod, program.port))
        except ApiError as error:
            return ProgramReply("unasked", error.message)
        except (TimeoutError, OSError):
            return ProgramReply("unasked", f"the cluster did not forward a port within {seconds:g} s")
        started = _read_waiting_time()
        try:
            page = await _send_request(Target("localhost", local_port, "127.0.0.1", Dialer(), seconds), program)
        except (ProbeError, OSError) as error:
            if isinstance(error, TimeoutError) or (isinstance(error, ProbeError) and error.kind == "timeout"):
                return ProgramReply("silent", f"no answer on port {program.port} within {seconds:g} s")
            # sandboxed runtimes such as gVisor refuse forwarded ports of programs that work
            return ProgramReply("unasked", f"the forwarded port {program.port} was closed")
        return ProgramReply("answers", page=page, seconds=_read_waiting_time() - started)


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


async def ask_nodes(snapshot: Snapshot, network: NetworkFacts, clients: Mapping[str, KubeClient]) -> NodeAnswers:
    """Ask every program in the running pods of a network. `clients` are by the names of the snapshot's clusters."""
    shape = read_shape(network.document)
    if shape is None or shape.metrics is None:
        return NodeAnswers()
    seconds = shape.network.probe.timeout
    states = [state for state in list_node_states(snapshot, network) if state.pod and state.cluster in clients]
    # one slow moment must not hide a hung program
    for _ in range(2):
        asker = _Asker(network.name, shape.metrics, clients, seconds)
        answers, slow = await _ask_all(asker, states)
        judged = [_doubt_silence(answer, slow) for answer in answers]
        if judged == answers:
            break
    return NodeAnswers(tuple(judged), tuple(one for several in asker.figures.values() for one in several))


async def _ask_all(asker: _Asker, states: Sequence[NodeState]) -> tuple[list[ProgramAnswer], dict[str, str]]:
    """The answers, and the cluster of each organization where an answer took over half of the timeout."""
    questions = [(state, program) for state in states for program in state.programs]
    tasks = [asyncio.ensure_future(asker.ask(state, program)) for state, program in questions]
    relays = [asyncio.ensure_future(asker.ask_partners(state)) for state in states]
    try:
        # a program that hangs must not delay the second reading of the others
        if tasks:
            await asyncio.wait(tasks, timeout=1.0)
        await asker.follow_suspects(states)
        replies, relayed = await asyncio.gather(*tasks), await asyncio.gather(*relays)
    finally:
        for task in (*tasks, *relays):
            task.cancel()
        await asyncio.gather(*tasks, *relays, return_exceptions=True)
    answers, slow_clusters = [answer for several in relayed for answer in several], set()
    for (state, program), reply in zip(questions, replies, strict=True):
        names = (asker.network, state.node.organization, state.node.release, program.name)
        answers.append(ProgramAnswer(*names, state=reply.state, detail=reply.detail, start=state.start))
        if reply.seconds > asker.seconds / 2:
            slow_clusters.add(state.cluster)
    return answers, {state.node.organization: state.cluster for state in states if state.cluster in slow_clusters}


def _doubt_silence(answer: ProgramAnswer, slow: Mapping[str, str]) -> ProgramAnswer:
    """If even the answers of a cluster were slow, silence there proves nothing. `slow` has these clusters by organization."""
    cluster = slow.get(answer.organization) or slow.get(answer.partner)
    if answer.state == "silent" and cluster:
        return replace(answer, state="unasked", detail=f"cluster {cluster} answers slowly")
    return answer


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


class _Asker:
    """Collects the newest figures of each node, by the id of the node."""

    def __init__(self, network: str, metrics: NodeMetrics, clients: Mapping[str, KubeClient], seconds: float) -> None:
        self.network, self._metrics, self._clients, self.seconds = network, metrics, clients, seconds
        self._limit = asyncio.Semaphore(_AT_ONCE)
        self.figures: dict[str, tuple[LedgerFigures, ...]] = {}

    async def ask(self, state: NodeState, program: Program) -> ProgramReply:
        node = state.node
        async with self._limit:
            asked = time.time()
            reply = await ask_program(self._clients[state.cluster], node.namespace, state.pod, program, self.seconds)
        if reply.page and program.port == self._metrics.port:
            blank = LedgerFigures(state.cluster, node.organization, node.release, network=self.network, asked=asked)
            earlier = {one.channel: one for one in self.figures.get(node.id, ())}
            current = self._metrics.read_page(reply.page, blank)
            self.figures[node.id] = tuple(_add_durations(one, earlier.get(one.channel)) for one in current)
        return reply

    async def ask_partners(self, state: NodeState) -> list[ProgramAnswer]:
        """What the other organizations answer through a node. Empty if the node does not pass requests on."""
        relay, node = self._metrics.relay, state.node
        if relay is None or node.role != relay.role or not (partners := relay.list_partners(node.organization)):
            return []
        blank = ProgramAnswer(self.network, node.organization, node.release, node.role, "unasked", start=state.start)
        try:
            failures = await self._pass_on(state, relay)
        except ApiError as error:
            is_denied = error.status == 403
            detail = f"you lack the right to get Secrets in namespace {node.namespace}" if is_denied else error.message
        except (ProbeError, OSError) as error:
            detail = str(error) or f"no answer within {self.seconds:g} s"
        else:
            return [
                replace(blank, partner=name, state="silent" if failure else "answers", detail=failure)
                for name, failure in failures.items()
            ]
        return [replace(blank, partner=name, detail=detail) for name in partners]

    async def _pass_on(self, state: NodeState, relay: Relay) -> Mapping[str, str]:
        """Empty if the node has no usable Secret, or if ports cannot be forwarded, which its programs report."""
        node, client = state.node, self._clients[state.cluster]
        async with self._limit, AsyncExitStack() as stack:
            async with asyncio.timeout(self.seconds):
                try:
                    port = await stack.enter_async_context(forward_port(client, node.namespace, state.pod, relay.port))
                except ApiError:
                    return {}
                ref = ObjectRef("v1", "Secret", relay.secret.format(release=node.release), node.namespace)
                data = (await client.get(ref) or {}).get("data") or {}
            target = Target(f"{node.release}.{node.namespace}", port, "127.0.0.1", Dialer(), self.seconds)
            try:
                return await relay.ask(node, {key: base64.b64decode(value) for key, value in data.items()}, target)
            except (KeyError, ValueError):
                return {}

    async def follow_suspects(self, states: Sequence[NodeState]) -> None:
        """Read nodes again whose first reading may show a standstill, until they move on or count as stuck."""
        states = [replace(state, figures=self.figures.get(state.node.id, ())) for state in states]
        longest_wait = self._metrics.longest_wait
        if not self._metrics.block_period:
            lagging = [s for s in states if count_missing_blocks(s, states) and s.settled <= time.time()]
            await asyncio.gather(*(self._follow(state, STUCK, lambda one: one.since) for state in lagging))
        elif longest_wait is not None and longest_wait <= self.seconds:
            pools = list_suspect_pools(states)
            await asyncio.gather(*(self._follow(state, longest_wait, lambda one: one.waited) for state in pools))

    async def _follow(self, state: NodeState, seconds: float, read_duration: Callable[[LedgerFigures], float]) -> None:
        """Read a node until a duration in its figures has begun again, or has reached `seconds`."""
        program = next(program for program in state.programs if program.port == self._metrics.port)
        deadline = time.monotonic() + seconds + _AGAIN
        while time.monotonic() < deadline:
            await asyncio.sleep(_AGAIN)
            await self.ask(state, program)
            if not all(map(read_duration, self.figures[state.node.id])):
                return
