"""Test each of our organizations the way that its applications go, without sending a transaction.

The test follows the nodes' queries, because it calls contracts, and a peer commits no block while a call to a hung
contract is waiting. It takes one connection for each organization.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Container, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from bevel_tui.clusters.ca_certificates import read_trusts
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.gateway_access import make_resolver, read_dialer
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_querier import NodeStart, identify_answer, identify_start
from bevel_tui.clusters.nodes.node_sessions import ForwardedSession, measure_clock_offsets, open_node
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.judge.clients import choose_entry_node
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.rejection_causes import select_mismatches
from bevel_tui.diagnosis.health.write_tests import find_write_test
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.diagnosis.relations.missing_corrections import list_missing_corrections
from bevel_tui.masking.redaction import mask_text
from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.common.client_routes import ClientRoute
from bevel_tui.platforms.common.node_questions import NodeReply, NotAskedError, WriteTest
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.protocols.address_families import choose_address
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.records.client_trials import TIMED_OUT, ClientTrial
from bevel_tui.records.errors import BevelError, describe_exception
from bevel_tui.records.snapshot import NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.records.steps import Endpoint
from bevel_tui.system.loop_delays import TOO_BUSY, measure_delays
from bevel_tui.system.tasks import SharedResults, gather_all
from bevel_tui.text.name_syntax import is_ip

#: Seconds before a contract that has timed out is called again [hyperledger/fabric: core/endorser/endorser.go]
HUNG_CONTRACT_SECONDS = 120.0
_LOG_LINES = 200
_MAX_CONCURRENT_TRIALS = 16


@dataclass(frozen=True, slots=True)
class ClientAccess:
    """The plan of a network, and our clusters by the names that its preset gives them."""

    network: Network
    plan: Plan
    clusters: Mapping[str, ConnectedCluster]


async def add_write_trials(
    snapshot: Snapshot,
    network: NetworkFacts,
    read_access: Callable[[], Awaitable[ClientAccess]],
    earlier: Sequence[ProcessQueryResult] = (),
    *,
    is_quiet: bool = False,
) -> Snapshot:
    """Return the snapshot with the trials added to the answers of the nodes that applications use.

    `earlier` are the previous round's answers. If it `is_quiet`, a round repeats no trial that was accepted then.
    `read_access` raises NotAskedError if no request may be sent.
    """
    shape = read_shape(network.document)
    test = find_write_test(shape) if shape else None
    if test is None:
        return snapshot
    if any(trial.address for answer in snapshot.answers for trial in answer.trials):
        snapshot = replace(snapshot, answers=tuple(map(_drop_write_trials, snapshot.answers)))
    health = evaluate_health(snapshot, network)
    trials = _keep_trials(earlier, health, is_quiet=is_quiet)
    states = [state for state in _list_client_nodes(health) if identify_start(state) not in trials]
    uncorrected = {one.step_id for one in list_missing_corrections(snapshot, network) if one.name == test.correction}
    tester = _WriteTester(test, health, uncorrected, measure_clock_offsets(snapshot), read_access, SharedResults())
    try:
        trials |= dict(zip(map(identify_start, states), await gather_all(map(tester.try_node, states)), strict=True))
    finally:
        await tester.shared.close()
    answers = []
    for answer in snapshot.answers:
        own = () if answer.partner or answer.network != network.name else trials.pop(identify_answer(answer), ())
        answers.append(replace(answer, trials=(*answer.trials, *own)) if own else answer)
    return replace(snapshot, answers=tuple(answers))


def _drop_write_trials(answer: ProcessQueryResult) -> ProcessQueryResult:
    return replace(answer, trials=tuple(trial for trial in answer.trials if not trial.address))


def _keep_trials(
    earlier: Sequence[ProcessQueryResult], health: Health, *, is_quiet: bool
) -> dict[NodeStart, Sequence[ClientTrial]]:
    """Return the trials that are not due again. A contract's server that has started since its timeout is tried at once."""
    servers = group_pairs(
        (one.node.organization, one.ready_since) for one in health.nodes if one.node.role == "chaincode"
    )
    kept: dict[NodeStart, Sequence[ClientTrial]] = {}
    for answer in earlier:
        trials = [trial for trial in answer.trials if trial.address]
        oldest = max((time.time() - HUNG_CONTRACT_SECONDS, *servers.get(answer.organization, ())))
        is_hung = any(trial.reason == TIMED_OUT and trial.asked > oldest for trial in trials)
        if is_hung or (is_quiet and {trial.outcome for trial in trials} == {"accepted"}):
            kept[identify_answer(answer)] = trials
    return kept


def _list_client_nodes(health: Health) -> list[NodeState]:
    """Return the node that each of our organizations' applications use, if it has been queried."""
    states = []
    for organization in health.organizations:
        state = choose_entry_node([state for state in health.nodes if state.node.organization == organization])
        if state.node.managed and state.answers:
            states.append(state)
    return states


@dataclass(frozen=True, slots=True)
class _WriteTester:
    """Makes the trials of one round."""

    test: WriteTest
    health: Health
    #: the IDs of the nodes that lack the test's correction
    uncorrected: Container[str]
    clock_offsets: Mapping[str, float]
    read_access: Callable[[], Awaitable[ClientAccess]]
    shared: SharedResults[Any]
    slots: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(_MAX_CONCURRENT_TRIALS))

    async def try_node(self, state: NodeState) -> Sequence[ClientTrial]:
        """Return a node's trials, or else a single one that says why none was made."""
        address = str(state.node)
        untested = ClientTrial(self.test.stage, "unasked", asked=time.time())
        try:
            self._require_working_path(state)
            access: ClientAccess = await self.shared.get("access", self.read_access)
            endpoint = self._find_endpoint(access, state)
            address = f"{endpoint.host}:{endpoint.port}"
            async with self.slots, measure_delays() as delays:
                trials = await self._try_endpoint(access, state, endpoint)
            has_timed_out = any(trial.reason == TIMED_OUT for trial in trials)
            if has_timed_out and delays.could_cause_any_timeout(access.network.probe.timeout):
                raise NotAskedError("unreachable", TOO_BUSY)
        except NotAskedError as error:
            trials = [replace(untested, reason=error.reason, detail=str(error))]
        except (ProbeError, OSError) as error:
            detail = f"this machine cannot reach {address} ({describe_exception(error)})"
            trials = [replace(untested, reason="unreachable", detail=detail)]
        except (ApiError, BevelError):
            trials = [replace(untested, reason="cluster-error", detail=f"cluster {state.cluster} could not be read")]
        return [replace(trial, address=address, detail=mask_text(trial.detail)) for trial in trials]

    def _require_working_path(self, state: NodeState) -> None:
        organization = state.node.organization
        links = (link for link in self.health.broken_links if link.state.node.organization == organization)
        if self.health.is_changing:
            raise NotAskedError("skipped", "a bevel-tui run is changing the network")
        if state.node.id in self.uncorrected:
            raise NotAskedError("skipped", f"the test needs the correction {self.test.correction}")
        if organization in self.health.blocked or any(link.holds_up_peer for link in links):
            raise NotAskedError("skipped", "a fault on their path had already been found")

    def _find_endpoint(self, access: ClientAccess, state: NodeState) -> Endpoint:
        wanted = (state.node.organization, state.node.release, self.test.probe)
        for endpoint in access.plan.endpoints:
            is_wanted = (endpoint.organization, endpoint.release, endpoint.probe) == wanted
            if is_wanted and endpoint.cluster in access.clusters:
                return endpoint
        raise NotAskedError("missing", f"the address of {state.node} is not known")

    async def _try_endpoint(self, access: ClientAccess, state: NodeState, endpoint: Endpoint) -> Sequence[ClientTrial]:
        cluster = access.clusters[endpoint.cluster]
        offset = self.clock_offsets.get(state.cluster, 0.0)
        async with open_node(access.network, state.node, state.pod, cluster.client, clock_offset=offset) as session:
            trust = (await read_trusts(cluster, [endpoint])).get(endpoint.id)
            route = ClientRoute(endpoint, await self._find_target(access, session, endpoint), trust)
            reply = NodeReply(tuple(trial for answer in state.answers for trial in answer.trials))
            trials = await self.test.ask(replace(session, earlier=reply), route)
            mismatches = await _read_mismatches(session, state)
        return [replace(trial, log=mismatches) for trial in trials]

    async def _find_target(self, access: ClientAccess, session: ForwardedSession, endpoint: Endpoint) -> Target:
        if not endpoint.exposed:  # `connect` tells these applications to forward the port
            target = await session.forward_port(endpoint.service_port)
            return replace(target, host=endpoint.host) if endpoint.over_tls else target
        cluster = access.clusters[endpoint.cluster]
        dialer, resolver = await self.shared.get(("names", cluster.name), lambda: _read_names(cluster, access.network))
        via = endpoint.host
        if f"{endpoint.host}:{endpoint.port}" not in dialer.routes and not is_ip(endpoint.host):
            lookup = await resolver.lookup(endpoint.host, is_in_use=True)
            if not lookup.addresses:
                raise NotAskedError("unreachable", f"this machine cannot resolve {endpoint.host}")
            via = choose_address(lookup.addresses, endpoint.host)
        return Target(endpoint.host, endpoint.port, via, dialer, session.seconds)


async def _read_mismatches(session: ForwardedSession, state: NodeState) -> tuple[str, ...]:
    """Our own call has a single endorser, so only the log shows whether real clients' endorsements fail to match."""
    if not any(counts.step == "endorsement" and counts.refused for counts in state.requests):
        return ()
    try:
        async with asyncio.timeout(session.seconds):
            lines = await session.client.logs(state.node.namespace, state.pod, state.node.release, tail=_LOG_LINES)
    except (ApiError, OSError):
        return ()
    return tuple(map(mask_text, select_mismatches(lines, session.read_time())))


async def _read_names(cluster: ConnectedCluster, network: Network) -> tuple[Dialer, Resolver]:
    return await read_dialer(cluster), make_resolver(cluster, network)
