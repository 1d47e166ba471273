"""Examine the path from a client to each node, and find the broken link that is closest to the ledger."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product

from bevel_tui.diagnosis.health.chain_validators import find_activity, list_voted_out
from bevel_tui.diagnosis.health.changing_voters import list_changing_voters, list_joining_channels
from bevel_tui.diagnosis.health.client_trials import find_lost_endorser, find_unloaded_channel
from bevel_tui.diagnosis.health.forks import find_diverged_nodes
from bevel_tui.diagnosis.health.joined_chain import find_chain_link
from bevel_tui.diagnosis.health.lagging_voters import find_lagging_voter
from bevel_tui.diagnosis.health.model import UNREACHED_POD, BrokenLink, Health, describe_failures
from bevel_tui.diagnosis.health.request_errors import RequestEvaluator
from bevel_tui.diagnosis.messages.failed_connections import INVALID_CERTIFICATE
from bevel_tui.diagnosis.object_fields import find_service_pods
from bevel_tui.diagnosis.relations.failed_checks import infer_trace, locate_failure
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.diagnosis.relations.new_members import has_unfinished_change
from bevel_tui.diagnosis.relations.rollouts import WRONG_CERTIFICATE
from bevel_tui.reachability.channel_health import ChannelHealth
from bevel_tui.reachability.trace.failures import CHECKED_HOPS
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, PlannedEndpoint, Snapshot
from bevel_tui.text.enumerations import join_names

#: how the Ledger line describes a failure at each hop, and of the checks that show more than the hop
_FAILURES = {
    "dns": "the hostname of {node} does not resolve",
    "dns-address": "the hostname of {node} points to the wrong address",
    "dns-zone": "the DNS zone for {node} is not working",
    "route-object": "the route to {node} is not working",
    "address": "{node} is unreachable through the load balancer in {cluster}",
    "node-port": "{node} is unreachable through the gateway's node port in {cluster}",
    "gateway": "{node} is unreachable through the gateway in {cluster}",
    "service": "the Service for {node} is not working",
    "pod": "requests to {node} fail at its pod",
}
#: how many blocks a peer can fall behind before a keepalive ends its connection to a silent orderer
_FAILOVER_BLOCKS = 50
#: the code of a TLS check that could not run, because it had no usable CA certificate
_UNVERIFIED = "tls-trust"


class PathEvaluator:
    """Finds the broken links in one network. `health` must already contain the nodes and channels."""

    def __init__(self, snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, health: Health) -> None:
        self._snapshot = snapshot
        self._network = network
        self._shape = shape
        self._states = health.nodes
        self._voted_out = list_voted_out(shape, health.nodes)
        self._changing_voters = list_changing_voters(snapshot, network, health.nodes)
        # a different genesis block explains different hashes
        self._diverged = {} if list_other_ledgers(snapshot) else find_diverged_nodes(snapshot, network, health)
        self._channels = _exclude_nodes(health.channels, self._diverged.values())
        self._failures = _list_path_failures(snapshot, health)
        request_timeout = shape.metrics.choose_request_timeout(shape.network.probe.timeout) if shape.metrics else 0.0
        self._requests = RequestEvaluator(snapshot, health.nodes, request_timeout)

    def find_broken_links(self) -> Iterator[BrokenLink]:
        """Yield the broken links, at most one per node."""
        for state in self._states:
            if state.unresponsive_processes or state.state == "down":
                yield BrokenLink(
                    "program" if state.unresponsive_processes else "pod", state, describe_failures([state])
                )
            elif state.has_silent_kubelet:
                reason = f"the state of {state.node} is unknown, because its kubelet is not reporting"
                yield BrokenLink("pod", state, reason, is_unconfirmed=True)
            elif state.node in self._diverged:
                yield self._diverged[state.node]
            elif self._shape.metrics is not None and state.state != "absent":
                link = self._find_link(state)
                if link:
                    yield link
            elif link := self._find_isolation(state) or self._find_lag(state):
                yield link

    def _find_link(self, state: NodeState) -> BrokenLink | None:
        finders = [
            self._find_unlisted_key,
            self._find_shared_key,
            self._find_isolation,
            self._find_lag,
            self._find_failed_check,
            self._find_down_gateway,
            self._requests.find_link,
        ]
        if self._shape.network.platform.joins_chain:  # our nodes cannot be judged by comparing them with each other
            finders = [self._find_chain_link, *finders[finders.index(self._find_failed_check) :]]
        elif state.settled <= self._snapshot.taken:
            finders = [self._find_missing_channels, self._find_missing_vote, self._find_left_channel, *finders]
            finders += (self._find_lagging_voter, self._find_lost_share)
        elif state.node.role == "peer" and any(counts.refused for counts in state.requests):
            finders.insert(0, self._find_missing_channels)  # a peer opens its ledgers before it handles a request
        for find in (find_unloaded_channel, self._find_invalid_certificate, *finders):
            link = find(state)
            if link:
                return link
        return None

    def _find_invalid_certificate(self, state: NodeState) -> BrokenLink | None:
        """Detect a certificate that was rejected on a direct connection to the node, however recently it started."""
        checked = self._find_failed_check(state)
        if checked and checked.check and checked.check.code not in WRONG_CERTIFICATE:
            checked = None
        errors = [
            one.detail for one in state.relayed if one.state == "unasked" and INVALID_CERTIFICATE.search(one.detail)
        ]
        if checked and checked.check and (errors or checked.link == "pod"):
            return replace(checked, link="certificate", reason=f"{state.node} serves an invalid TLS certificate")
        errors = [error for error in errors if "x509:" not in error]  # Go reports that about a signing identity
        if not errors or self._is_trusted_by_partners(state) or self._is_verified(state):
            return None
        return BrokenLink("certificate", state, f"{state.node} serves an invalid TLS certificate", error=errors[0])

    def _is_verified(self, state: NodeState) -> bool:
        """Return whether a check has accepted the certificate, and the node has peers that confirm this."""
        passed = (one for one in self._snapshot.checks if (one.id, one.status) == ("tls-handshake", "ok"))
        return any(split_target(one.target)[0] in state.hosts for one in passed) and any(
            one.peers for one in state.figures
        )

    def _is_trusted_by_partners(self, state: NodeState) -> bool:
        """Return whether other organizations still use a node, on open connections or with other TLS roots."""
        reached = {one.partner for other in self._states for one in other.relayed if one.state == "answers"}
        return state.node.organization in reached and any(figures.peers for figures in state.figures)

    def _find_chain_link(self, state: NodeState) -> BrokenLink | None:
        return find_chain_link(self._shape, state)

    def _find_unlisted_key(self, state: NodeState) -> BrokenLink | None:
        """Detect a validator whose key is not in the validator set, but only if the chain has halted.

        For a chain that is running, see `_find_lost_share`.
        """
        is_halted = any(one.is_unlisted and self._shape.is_overdue(one.block_age) for one in state.figures)
        if state.node.role != "validator" or not is_halted:
            return None
        return BrokenLink("vote", state, f"{state.node} is using a key that is not in the validator set")

    def _find_lost_share(self, state: NodeState) -> BrokenLink | None:
        """Detect a node that the ledger no longer uses as a voter or an endorser, although the preset does.

        Only the inventory tells whether an unfinished change has yet to give it that share.
        """
        has_inventory = any(cluster.knows("ConfigMap") for cluster in self._snapshot.clusters)
        if not has_inventory or has_unfinished_change(self._snapshot, self._network):
            return None
        if state in self._voted_out:
            return BrokenLink("vote", state, f"{state.node} is not in the validator set", serves_clients=True)
        return find_lost_endorser(state, self._shape.services, self._states)

    def _find_shared_key(self, state: NodeState) -> BrokenLink | None:
        """Detect a node that has another one's key. Their peers only accept whichever connects first."""
        own = find_activity(state)
        if own is None or not own.address or any(one.peers for one in state.figures):
            return None
        for other in self._states:
            activity = find_activity(other)
            if other is not state and activity is not None and activity.address == own.address:
                return BrokenLink("vote", state, f"{state.node} is using the same key as {other.node}")
        return None

    def _find_missing_channels(self, state: NodeState) -> BrokenLink | None:
        metrics = self._shape.metrics
        if metrics is None or state.node.role not in metrics.roles or not _has_metrics(state, self._states):
            return None
        missing = tuple(name for name in metrics.list_channels(state.node) if not state.find_figures(name))
        if not missing or _has_pending_releases(self._snapshot, self._network):
            return None
        return BrokenLink("channel", state, f"{state.node} is not in channel {join_names(missing, most=3)}", missing)

    def _find_missing_vote(self, state: NodeState) -> BrokenLink | None:
        joining = list_joining_channels(self._changing_voters, state.node)
        followed = tuple(one.channel for one in state.figures if one.has_leader is None and one.channel not in joining)
        if state.node.role != "orderer" or not followed:
            return None
        reason = f"{state.node} is not voting in channel {join_names(followed, most=3)}"
        return BrokenLink("vote", state, reason, followed)

    def _find_left_channel(self, state: NodeState) -> BrokenLink | None:
        """Detect an orderer that has left a channel, by comparing its metrics with those of the other orderers.

        Such an orderer still reports active members, while other orderers report that they have no leader. Orderers
        also disagree briefly during an election, so the fault is only confirmed if clients are getting errors.
        """
        for figures in state.figures:
            leaderless = self._channels[figures.channel].list_leaderless_voters(figures)
            witnesses = [one for one in self._states if one.find_figures(figures.channel) in leaderless]
            if witnesses and all(witness.settled <= figures.asked for witness in witnesses):
                reason = f"{state.node} has stopped serving channel {figures.channel}"
                error = (
                    f"it still reports {figures.active_voters} active orderers, but {witnesses[0].node} has no leader"
                )
                is_unconfirmed = "ordering" not in self._requests.stalled_steps
                return BrokenLink(
                    "channel", state, reason, (figures.channel,), error=error, is_unconfirmed=is_unconfirmed
                )
        return None

    def _find_lagging_voter(self, state: NodeState) -> BrokenLink | None:
        return find_lagging_voter(self._channels, self._states, state)

    def _find_isolation(self, state: NodeState) -> BrokenLink | None:
        """Detect a node that has no peers while other nodes do, and therefore cannot pass on its clients' transactions."""
        figures = state.find_figures("")
        if figures is None or figures.peers or list_other_ledgers(self._snapshot):
            return None
        is_alone = figures.peers == 0 and not state.is_searching(figures)
        if not is_alone and not self._has_failed(state, "ledger-no-peers"):
            return None
        if any(one.kind == "consensus" and one.quorum.is_met({state.node}) for one in self._shape.services):
            return None  # the only validator needs no peers
        connected = tuple(other for other in self._states if any(one.peers for one in other.figures))
        return BrokenLink("peers", state, f"{state.node} has no peers", far_ends=connected) if connected else None

    def _find_lag(self, state: NodeState) -> BrokenLink | None:
        tolerated = self._shape.metrics.tolerated_lag if self._shape.metrics else None
        for figures in state.figures:
            lag = self._channels[figures.channel].find_lag(figures)
            missing_blocks = lag.blocks if lag and lag.is_stuck else 0
            if self._has_failed(state, "ledger-halted"):  # a syncing node would receive blocks continuously
                missing_blocks = lag.blocks if lag else self._count_missing_blocks(figures)
            if missing_blocks and state.settled <= figures.asked:
                return self._build_stuck_link(state, missing_blocks)
            if lag and figures.peers and tolerated is not None and lag.blocks > tolerated:
                reason = f"{state.node} is still syncing and is {lag.blocks} blocks behind"
                return BrokenLink("download", state, reason)
        return None

    def _build_stuck_link(self, state: NodeState, missing_blocks: int) -> BrokenLink:
        for check in list_other_ledgers(self._snapshot):
            if check.cluster == state.cluster:  # block heights of different ledgers are not comparable
                return BrokenLink("blocks", state, f"{state.node} is on another chain", error=check.summary)
        # An orderer that falls silent closes no connection, so its peers wait for a while before they choose another.
        if missing_blocks <= _FAILOVER_BLOCKS and any(map(self._is_silent_orderer, self._states)):
            reason = f"{state.node} may still be waiting for blocks from an orderer that is not responding"
            return BrokenLink("blocks", state, reason, is_unconfirmed=True)
        blocks = "1 block" if missing_blocks == 1 else f"{missing_blocks} blocks"
        return BrokenLink("blocks", state, f"{state.node} is stuck {blocks} behind")

    def _is_silent_orderer(self, state: NodeState) -> bool:
        cluster = self._snapshot.cluster(state.cluster)
        is_cluster_silent = cluster is not None and cluster.access.state == "unreachable"
        is_silent = is_cluster_silent or state.is_unreachable or bool(state.unresponsive_processes)
        return state.node.role == "orderer" and is_silent and not state.figures

    def _count_missing_blocks(self, figures: LedgerMetrics) -> int:
        """Return how far a node is behind, or 0 if the gap could be due to a block that is still in transit."""
        others = self._channels[figures.channel].peers
        gap = max((other.height or 0 for other in others), default=0) - (figures.height or 0)
        return gap if gap > 1 and figures.height is not None else 0

    def _has_failed(self, state: NodeState, code: str) -> bool:
        return any(check.code == code for check in list_ledger_failures(self._snapshot, state))

    def _find_failed_check(self, state: NodeState) -> BrokenLink | None:
        links = []
        for check, endpoint in product(self._failures, list_client_endpoints(self._shape, state)):
            if _is_test_of(check, endpoint):
                links.append(self._build_check_link(state, check, endpoint))
        return min(links, key=lambda link: link.is_unconfirmed, default=None)

    def _build_check_link(self, state: NodeState, check: CheckResult, endpoint: PlannedEndpoint) -> BrokenLink:
        hop = locate_failure(check)
        reason = _FAILURES.get(check.id, _FAILURES[hop]).format(node=state.node, cluster=endpoint.cluster)
        link = BrokenLink(hop, state, reason, error=check.summary, host=endpoint.host, check=check)
        if check.code == "protocol-backend" and hop == "gateway" and state.has_answered:
            # both the gateway and the node responded, so the fault lies between them
            return replace(link, reason=f"{state.node} {UNREACHED_POD}")
        passed = (
            one for one in self._snapshot.checks if (one.id, one.status, one.vantage) == ("protocol", "ok", "here")
        )
        if check.id == "tcp-connect" and any(_has_target(one, endpoint) for one in passed):
            reason = f"one of the addresses of the load balancer in {endpoint.cluster} is unreachable"
            return replace(link, reason=reason, is_unconfirmed=True)
        return link

    def _find_down_gateway(self, state: NodeState) -> BrokenLink | None:
        """Detect a gateway without a ready pod.

        This looks at the pods because the checks against a hung gateway may not have finished yet.
        """
        for endpoint in list_client_endpoints(self._shape, state):
            pods = list_gateway_pods(self._snapshot, endpoint)
            if pods and not any(pod.is_ready for pod in pods):
                return BrokenLink("gateway", state, f"the gateway in {endpoint.cluster} is down", host=endpoint.host)
        return None


def _list_path_failures(snapshot: Snapshot, health: Health) -> list[CheckResult]:
    """Return the failed checks of the paths to the nodes, except those that are this machine's fault."""
    failures = [c for c in snapshot.checks if c.status == "failed" and c.vantage == "here" and c.id in CHECKED_HOPS]
    local = [fault.failure.check for fault in health.faults if fault.is_local]
    failures = [infer_trace(snapshot, check) for check in failures if check.code != _UNVERIFIED and check not in local]
    return sorted(failures, key=lambda check: list(CHECKED_HOPS).index(check.id))


def list_nodes_failing_checks(snapshot: Snapshot, health: Health) -> Iterator[NodeState]:
    """Yield the ready nodes with an endpoint that has failed a check, and has not responded at another address."""
    failures = _list_path_failures(snapshot, health)
    passed = [check for check in snapshot.checks if (check.id, check.status) == ("protocol", "ok")]
    for state in health.nodes if failures else ():
        unproven = [one for one in state.endpoints if not any(_has_target(check, one) for check in passed)]
        for check, endpoint in product(failures, unproven):
            is_own_port = check.id not in {"protocol", "tls-handshake"} or _has_target(check, endpoint)
            if state.state == "ready" and is_own_port and _is_test_of(check, endpoint):
                yield state
                break


def _exclude_nodes(channels: Mapping[str, ChannelHealth], diverged: Iterable[BrokenLink]) -> dict[str, ChannelHealth]:
    """Return the channels without the peers on another branch, whose blocks no other node is missing."""
    excluded = {link.state.find_figures(channel) for link in diverged for channel in link.channels}
    remaining = {}
    for name, channel in channels.items():
        remaining[name] = replace(channel, peers=tuple(peer for peer in channel.peers if peer not in excluded))
    return remaining


def list_ledger_failures(snapshot: Snapshot, state: NodeState) -> list[CheckResult]:
    """Return the failed checks of a node's peers and blocks."""
    failures = (check for check in snapshot.checks if check.status == "failed")
    own = (check for check in failures if split_target(check.target)[0] in state.hosts)
    return [check for check in own if check.code in {"ledger-no-peers", "ledger-halted"}]


def list_gateway_pods(snapshot: Snapshot, endpoint: PlannedEndpoint) -> tuple[Pod, ...]:
    """Return the pods of the gateway in front of an endpoint, or none if they cannot be read."""
    cluster = snapshot.cluster(endpoint.cluster)
    if cluster is None or not endpoint.gateway:
        return ()
    namespace, _, name = endpoint.gateway.partition("/")
    return find_service_pods(cluster, cluster.find("Service", namespace, name))


def _has_metrics(state: NodeState, states: Sequence[NodeState]) -> bool:
    """Return whether a node exposes metrics, which nodes deployed by bevel-tui 0.1 do not.

    Older snapshots do not record this, so for them it is assumed if any node has metrics.
    """
    for answer in state.answers:
        if (answer.program, answer.state) == (state.node.role, "answers"):
            return any(other.figures for other in states) if answer.has_metrics is None else answer.has_metrics
    return False


def _has_pending_releases(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether some releases are not installed yet, in which case a node may still join its channels."""
    installed = {(one.cluster, r.namespace, r.name) for one in snapshot.clusters for r in one.releases}
    planned = {(s.cluster, s.namespace, s.release) for s in network.steps if s.release and s.organization and s.managed}
    seen = {cluster for cluster, _, _ in planned & installed}
    return any(cluster in seen for cluster, _, _ in planned - installed)


def list_other_ledgers(snapshot: Snapshot) -> list[CheckResult]:
    """Return the checks that found a node with a different genesis block or chain ID."""
    return [check for check in snapshot.checks if check.code in {"ledger-other-genesis", "ledger-other-chain"}]


def list_client_endpoints(shape: LedgerShape, state: NodeState) -> list[PlannedEndpoint]:
    """Return a node's endpoints that accept transactions, or an empty list if its platform does not identify them."""
    return [one for one in state.endpoints if shape.metrics and one.id.endswith(f"/{shape.metrics.client_endpoint}")]


def _has_target(check: CheckResult, endpoint: PlannedEndpoint) -> bool:
    host, port = split_target(check.target)
    return host == endpoint.host and port in (None, endpoint.port)


def _is_test_of(check: CheckResult, endpoint: PlannedEndpoint) -> bool:
    if check.cluster != endpoint.cluster:
        return False
    if check.id in {"route-backend", "lb-address"}:
        return check.target in {endpoint.service, endpoint.gateway}
    if check.id in {"port-on-service", "tcp-connect"}:
        return bool(endpoint.gateway) and check.target.endswith(f":{endpoint.port}")
    if check.id == "dns-zone":
        return endpoint.host.endswith(f".{check.target}")
    return split_target(check.target)[0] == endpoint.host
