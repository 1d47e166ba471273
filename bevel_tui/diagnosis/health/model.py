"""The health of a network as a single value, shared by `status`, `diagnose`, `check`, the dashboard, `mcp` and
deployments.

A transaction follows a path: DNS name, public address, node port, gateway, Service, pod, process, and finally the endorsers
and the quorum. For each node, only the broken link closest to the ledger is reported, because the links before it fail
as a consequence.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from operator import itemgetter
from typing import Literal

from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.network.ledger import ledger_forks
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.reachability.channel_health import ChannelHealth
from bevel_tui.reachability.trace.elimination import ConnectionFault
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.measurements import ConnectionCounts
from bevel_tui.records.trace import HopKind
from bevel_tui.text.enumerations import join_names

Answer = Literal["yes", "no", "unknown"]
#: The links from the client to the ledger: the hops of a trace, and then those within the node and beyond it.
#: - ``certificate``: the node serves a TLS certificate that its clients and the other nodes reject.
#: - ``requests``: client requests fail on a node that otherwise works.
#: - ``peers``: the node has no peers, although other nodes do.
#: - ``blocks``: the node is not receiving new blocks.
#: - ``download``: the node is still syncing old blocks, which needs no repair.
#: - ``vote``: a voter follows the others but does not vote.
#: - ``ahead``: the node has blocks that the orderers have lost.
#: - ``fork``: the node has other blocks than the voters.
#: - ``state``: the peer has the same blocks as the others, but another state.
Link = HopKind | Literal[
    "program", "certificate", "requests", "chaincode", "channel", "peers", "blocks", "download", "vote", "ahead", "fork",
    "state",
]  # fmt: skip
#: Why a node is or is not taking part. Most faults can be confirmed ("no") or only suspected ("unknown").
NodeCode = Literal[
    # It takes part. With `no-quorum`, it responds but the others have no quorum either.
    "working", "no-quorum",
    # It takes part, but its own clients are affected. A validator that is behind does not take part.
    "unreachable", "requests-fail", "behind", "syncing",
    # It has no ready pod, a process does not respond, or it only fails its readiness probe.
    "down", "hung", "unready",
    # It runs, but does not take part.
    "cut-off", "missed-turns", "no-vote", "no-channel", "no-chaincode", "certificate", "ahead", "fork", "never-joined",
    "state",
    # It runs, and an unfinished change has yet to give it a vote.
    "joining",
    # There is no evidence either way.
    "not-installed", "unseen", "unasked", "starting", "no-leader",
]  # fmt: skip
#: the links that keep a running node from taking part, and the code that each gives it
DISABLING: dict[Link, NodeCode] = {
    "certificate": "certificate",
    "chaincode": "no-chaincode",
    "channel": "no-channel",
    "vote": "no-vote",
    "peers": "cut-off",
    "ahead": "ahead",
    "fork": "fork",
    "state": "state",
}
VOTER_ROLES = ledger_forks.VOTER_ROLES
#: describes a node that responds on a forwarded port but not through its gateway
UNREACHED_POD = "is responding, but its gateway cannot connect to it"
#: minimum number of transactions behind a nonce gap that is worth a note; a few always arrive out of order
_NOTABLE_GAP = 10
_MOST_REASONS = 3
_JOINED_SENTENCES = {
    "yes": "follows the chain, but {}",
    "no": "is not following the chain: {}",
    "unknown": "unknown whether it follows the chain: {}",
}
#: (from, to): connections from the pods of one cluster to another cluster
Direction = tuple[str, str]
#: (from, to): connections from the nodes of one organization to those of another
Partners = tuple[str, str]


@dataclass(frozen=True, slots=True)
class BrokenLink:
    """The broken link on the path to a node.

    - `reason`: a clause that describes the fault.
    - `channels`, `contract`: the channels and contract that are affected. Empty means all.
    - `far_ends`: the nodes at the other end of the link.
    - `error`: the evidence, either a message or counters from the node.
    - `is_unconfirmed`: the fault is suspected but not confirmed.
    - `step`: the step at which client requests fail.
    - `is_refusal`: the node rejects these requests immediately.
    - `has_mismatch`: it rejects them because the endorsers' results differ.
    - `serves_clients`: the node does not vote or endorse, but still passes on its clients' transactions.
    - `host`, `check`: set if a check detected the fault.
    - `fault`: set if a forwarded query detected it.
    """

    link: Link
    state: NodeState = field(repr=False)
    reason: str
    channels: tuple[str, ...] = ()
    contract: str = ""
    far_ends: tuple[NodeState, ...] = field(default=(), repr=False)
    error: str = ""
    is_unconfirmed: bool = False
    step: str = ""
    is_refusal: bool = False
    serves_clients: bool = False
    host: str = ""
    check: CheckResult | None = field(default=None, repr=False)
    fault: ConnectionFault | None = field(default=None, repr=False)
    has_mismatch: bool = False

    @property
    def shuts_out_partners(self) -> bool:
        """Whether other organizations cannot open a connection to the node."""
        return bool(self.host) or self.link == "certificate"

    @property
    def holds_up_peer(self) -> bool:
        """Whether calls to a chaincode hang. The peer's commits and its other requests then wait for them."""
        is_hung_server = self.link == "program" and self.state.node.role == "chaincode"
        return is_hung_server or (self.link == "chaincode" and not self.is_refusal)

    @property
    def is_at_ingress(self) -> bool:
        """Whether the fault is at or in front of the gateway, rather than in one of its routes or backends."""
        is_own_route = self.check is not None and (
            self.check.id == "route-object" or self.check.code == "protocol-backend"
        )
        return self.link in {"dns", "address", "node-port"} or (self.link == "gateway" and not is_own_route)

    @property
    def may_be_local(self) -> bool:
        """Whether the link may be broken only from this machine, for example if it is outside a private network."""
        if self.check is None or self.check.category == "gateway":
            return False
        trace = self.check.trace
        if trace is not None and any(hop.list_failures("pod", "forward") for hop in trace.hops):
            return False
        return self.link in {"dns", "address", "node-port"}


@dataclass(frozen=True, slots=True)
class PacketLoss:
    """Packet loss between the pods in cluster `source` and the gateway of cluster `target`, which is at `address`."""

    source: str
    target: str
    address: str
    connections: ConnectionCounts

    def __str__(self) -> str:
        return f"packets between {self.source} and {self.target} are being lost"


@dataclass(frozen=True, slots=True)
class Availability:
    """Whether one service or one organization can process transactions: yes, no or unknown.

    `reason` is a clause that explains the answer, and `failed_nodes` are the failed nodes that are responsible.
    """

    answer: Answer
    reason: str = ""
    failed_nodes: tuple[NodeState, ...] = ()


YES = Availability("yes")


@dataclass(frozen=True, slots=True)
class Participation:
    """Whether a node is taking part in the `channels` and the `contract`, or in all if they are empty.

    `reason` is a clause that names the node. It is empty if nothing is wrong.
    """

    answer: Answer
    code: NodeCode
    reason: str = ""
    channels: tuple[str, ...] = ()
    contract: str = ""


@dataclass(frozen=True, slots=True)
class QuorumCount:
    """Whether a service works, and the nodes that count towards its quorum (`working`) or might (`possible`).

    A consensus service has the voters that the ledger lists. Those outside the preset have no organization.
    """

    service: Service
    answer: Answer
    working: frozenset[LedgerNode]
    possible: frozenset[LedgerNode]
    #: when a consensus service made its latest block, on this machine's clock
    block_time: float | None = None
    #: a clause that explains any answer but "yes"
    reason: str = ""
    #: the nodes that the service is missing, if that is why the answer is "no"
    failed_nodes: tuple[NodeState, ...] = field(default=(), repr=False)
    #: the service is down for our clients, but voters that we cannot see could form a quorum
    may_work_elsewhere: bool = False
    #: the answer is "no" only because endorsers that work cannot be reached
    is_only_unreachable: bool = False
    #: the highest block that any node reports
    height: int | None = None
    #: when a consensus service was first seen without a leader or a quorum, unless it has been seen to resume
    stalled_since: float | None = None
    #: the time and the height at which the quorum came to depend on voters that have fallen silent
    silent_since: tuple[float, int] | None = None
    #: when `height` was first seen
    height_since: float | None = field(default=None, compare=False)
    #: when `height` was last seen to increase
    advanced_at: float | None = None
    #: the answer rests on a block that is ahead of the clusters' clocks
    has_future_block: bool = False


@dataclass(frozen=True, slots=True)
class Verdict:
    """The judge's answers for each node, each quorum, and each organization that has nodes for clients."""

    nodes: Mapping[LedgerNode, tuple[Participation, ...]] = field(default_factory=dict)
    quorums: tuple[QuorumCount, ...] = ()
    clients: Mapping[str, Availability] = field(default_factory=dict)

    def find(self, node: LedgerNode, channel: str = "", contract: str | None = None) -> Participation:
        """Return whether a node takes part in a channel and a contract. By default, the worst of them counts."""
        return find_participation(self.nodes.get(node, ()), channel, contract)

    def find_consensus(self, channel: str = "") -> QuorumCount | None:
        """Return the count of a channel's voters. Use "" for a ledger without channels."""
        counts = (count for count in self.quorums if count.service.kind == "consensus")
        return next((count for count in counts if count.service.channel == channel), None)


@dataclass(frozen=True, slots=True)
class Health:
    """Whether a ledger accepts transactions, and what is wrong with it.

    - `reason`: a clause without a full stop. It is empty only if nothing is wrong.
    - `organizations`: whether each organization's clients can send transactions. Organizations that have no node for
      clients are omitted.
    - `channels`: the state of each channel according to the nodes' metrics, by name.
    - `stopped`: the names of the services that are down. Empty for a network that is not deployed.
    - `failed_nodes`: the failed nodes that these services need.
    - `tolerated`: the failed nodes that no quorum and no organization depends on.
    - `faults`: the failed connections, each with the suspects that fit all observations.
    - `cuts`: the directions in which the nodes of one cluster have no connection to those of another.
    - `failed_links`: the `cuts` in which a connection was seen to fail between the clusters.
    - `hanging_links`: the directions in which connections open, but large packets seem to be lost.
    - `gateway_faults`: the `faults` for which another operator's gateway is the suspect.
    - `has_unused_links`: nodes have lost their peers in another cluster, although new connections arrive there.
    - `dns_failures`: the clusters whose nodes have lost contact and cannot resolve names.
    - `stuck_pools`: the nodes whose transactions are not included in blocks, because a link that appears to work is
      dropping their messages.
    - `packet_losses`: the directions in which connections between clusters keep retransmitting.
    - `is_consensus_down`: one of the `stopped` services is responsible for ordering transactions.
    - `unknown_voters`: voters outside the preset that such a service may need for its quorum.
    - `has_connected_quorum`: the chain has stopped, although enough validators are responding and connected.
    - `has_grown_rounds`: the validators lost their quorum, and although enough are connected again, they are in
      different rounds.
    - `is_asking`: the answer is unknown only because running nodes have not been queried yet.
    - `is_changing`: the answer is unknown while a run holds the Lease, so the run may be the reason.
    """

    answer: Answer
    reason: str = ""
    nodes: tuple[NodeState, ...] = field(default=(), repr=False)
    organizations: dict[str, Availability] = field(default_factory=dict)
    broken_links: tuple[BrokenLink, ...] = ()
    channels: dict[str, ChannelHealth] = field(default_factory=dict, repr=False)
    stopped: tuple[str, ...] = ()
    failed_nodes: tuple[NodeState, ...] = ()
    tolerated: tuple[NodeState, ...] = field(default=(), repr=False)
    faults: tuple[ConnectionFault, ...] = field(default=(), repr=False)
    cuts: frozenset[Direction] = frozenset()
    failed_links: frozenset[Direction] = frozenset()
    hanging_links: frozenset[Direction] = frozenset()
    gateway_faults: tuple[ConnectionFault, ...] = field(default=(), repr=False)
    has_unused_links: bool = False
    dns_failures: tuple[str, ...] = ()
    stuck_pools: tuple[NodeState, ...] = field(default=(), repr=False)
    packet_losses: tuple[PacketLoss, ...] = ()
    is_consensus_down: bool = False
    unknown_voters: tuple[str, ...] = ()
    has_connected_quorum: bool = False
    has_grown_rounds: bool = False
    is_asking: bool = False
    is_changing: bool = False
    #: the chain belongs to partners and no transaction was sent, so the answer is whether our nodes follow it
    is_joined: bool = False
    verdict: Verdict = field(default_factory=Verdict, repr=False)
    #: a setting of the ledger, or the contents of its blocks and pools, prove that some organization cannot write
    is_obstructed: bool = False
    #: clauses about the transactions of single senders or collections that do not get through, because of a fault or without one
    restriction: str = ""
    remark: str = ""
    #: the parts of a client's path that could not be tested, each as a phrase with the reason
    untested: tuple[str, ...] = ()
    #: for each of our organizations that has no known fault but was not tested on its applications' route, the reason
    untested_clients: Mapping[str, str] = field(default_factory=dict)

    @property
    def quorums(self) -> tuple[QuorumCount, ...]:
        """The ledger's quorums. There are none on a partner's chain, whose voters the preset does not list."""
        return () if self.is_joined else self.verdict.quorums

    @property
    def is_down(self) -> bool:
        """Whether a deployed ledger has an outage. A network that is stopped or not installed has none."""
        return self.answer == "no" and bool(self.verdict.nodes)

    @property
    def has_outage(self) -> bool:
        """Whether a deployed ledger is known to be unusable, for everyone or for one organization."""
        return self.is_down or bool(self.blocked)

    @property
    def is_proven(self) -> bool:
        """Whether the ledger was seen to work, also for each of our organizations whose nodes we can see."""
        own = {state.node.organization for state in self.nodes if state.node.managed and state.pod}
        clients = (verdict for name, verdict in self.organizations.items() if name in own)
        return self.answer == "yes" and all(verdict.answer == "yes" for verdict in clients)

    @property
    def may_work_elsewhere(self) -> bool:
        """Whether the ledger is only known to be down for our clients, because unseen voters could form a quorum."""
        return self.answer == "no" and any(count.may_work_elsewhere for count in self.verdict.quorums)

    @property
    def missed_nodes(self) -> tuple[NodeState, ...]:
        """The `failed_nodes`, or else the other operators' voters that may be the ones whose votes are missing."""
        is_short = any(channel.find_voter_problem() == "ledger-stopped-consenter" for channel in self.channels.values())
        voters = (state for state in self.nodes if state.node.role in VOTER_ROLES)
        unproven = tuple(state for state in voters if self.verdict.find(state.node).answer != "yes")
        is_explained = self.failed_nodes or self.has_connected_quorum or self.unknown_voters
        if is_explained or not (self.is_consensus_down or is_short) or not all(one.is_external for one in unproven):
            return self.failed_nodes
        return tuple(state for state in unproven if state.cluster in self.suspected_gateways) or unproven

    @property
    def suspected_gateways(self) -> frozenset[str]:
        """The other operators' clusters whose gateways fail for our nodes, while other clusters can be reached."""
        return frozenset(fault.failure.cluster for fault in self.gateway_faults)

    @property
    def sentence(self) -> str:
        """The answer and its reason, worded to follow the label "Ledger"."""
        if self.is_joined and self.answer == "no" and self.is_only_syncing:
            return f"is catching up: {self.reason}"
        if self.is_joined:
            return _JOINED_SENTENCES[self.answer].format(self.reason) if self.reason else "follows the chain"
        if self.answer == "yes":
            return f"accepts transactions, but {self.reason}" if self.reason else "accepts transactions"
        if self.answer == "unknown":
            return f"unknown whether it accepts transactions: {self.reason}"
        if self.may_work_elsewhere:
            return f"does not accept transactions from our clients: {self.reason}"
        return f"does not accept transactions: {self.reason}"

    @property
    def blocked(self) -> tuple[str, ...]:
        """The organizations whose clients cannot send transactions."""
        return tuple(name for name, verdict in self.organizations.items() if verdict.answer == "no")

    @property
    def is_split(self) -> bool:
        """Whether the nodes of some clusters are apart."""
        return bool(self.cuts)

    @property
    def shut_out_from(self) -> list[str]:
        """The clusters whose gateways only this machine cannot reach."""
        return sorted({fault.failure.cluster for fault in self.faults if fault.is_local})

    @property
    def note(self) -> str:
        """A clause about an issue that affects only individual clients and is not a ledger fault. Usually empty."""
        if self.remark and self.answer == "yes":
            return self.remark
        gaps = [(figures.gapped, state) for state in self.nodes for figures in state.figures]
        gapped, state = max(gaps, key=itemgetter(0), default=(0, None))
        if state is None or gapped < _NOTABLE_GAP or self.answer != "yes":
            return ""
        return f"{gapped} transactions at {state.node} are queued behind a gap in their sender's nonces"

    @property
    def is_impaired(self) -> bool:
        """Whether a path is or may be broken. A node that is still syncing does not count."""
        has_broken_link = any(broken.link != "download" for broken in self.broken_links)
        return bool(self.stopped or self.is_split or self.stuck_pools or self.packet_losses or has_broken_link)

    @property
    def is_only_syncing(self) -> bool:
        """Whether some nodes are still downloading the chain, and nothing else is wrong."""
        return bool(self.broken_links) and not self.is_impaired

    @property
    def has_certain_fault(self) -> bool:
        """Whether there is a confirmed fault.

        A link that may be broken only from this machine does not count.
        """
        has_broken_node = any(state.has_silent_kubelet for state in self.nodes) or any(
            not (one.is_unconfirmed or one.may_be_local or one.link == "download") for one in self.broken_links
        )
        return bool(self.stopped or self.is_split or self.stuck_pools or self.packet_losses or has_broken_node)

    @property
    def needs_repair(self) -> bool:
        """Whether there is a fault that will not resolve by itself."""
        waiting = {broken.state.node.organization for broken in self.broken_links if broken.link == "download"}
        lasting = {*DISABLING, "program", "requests"}
        has_broken_node = any(broken.link in lasting and not broken.is_unconfirmed for broken in self.broken_links)
        return bool(
            self.stopped or self.is_split or self.packet_losses or set(self.blocked) - waiting or has_broken_node
        )

    def list_similar_links(self, broken: BrokenLink) -> list[BrokenLink]:
        """Return the links, including `broken`, at which client requests fail or nodes diverge in the same way.

        These links are reported together in one finding.
        """
        if broken.link not in {"requests", "ahead", "fork", "state"}:
            return [broken]
        end = (broken.link, broken.step, broken.is_unconfirmed, broken.is_refusal)
        return [one for one in self.broken_links if (one.link, one.step, one.is_unconfirmed, one.is_refusal) == end]


def rank_availability(verdict: Availability | Participation) -> int:
    """Return a sort key that orders "no" before "unknown" before "yes"."""
    return ("no", "unknown", "yes").index(verdict.answer)


def find_participation(findings: Iterable[Participation], channel: str, contract: str | None) -> Participation:
    """Return the worst of a node's findings that apply to a channel ("" for any) and a contract (None for any)."""
    applicable = []
    for finding in findings:
        is_in_channel = not channel or not finding.channels or channel in finding.channels
        if is_in_channel and (contract is None or finding.contract in ("", contract)):
            applicable.append(finding)
    return min(applicable, key=rank_availability, default=Participation("unknown", "unseen"))


def join_node_names(states: Sequence[NodeState]) -> str:
    """Join node names, as in ``maker/peer0 and maker/peer1``. After the first three, the rest are only counted."""
    return join_names([str(state.node) for state in states], most=3)


def join_reasons(reasons: Iterable[str]) -> str:
    """Join the distinct clauses about several nodes. After the first three, the rest are only counted."""
    clauses = list(dict.fromkeys(filter(None, reasons)))
    if len(clauses) > _MOST_REASONS + 1:
        clauses[_MOST_REASONS:] = [f"there are {len(clauses) - _MOST_REASONS} more faults"]
    return ", and ".join(clauses)


def describe_failures(states: Sequence[NodeState]) -> str:
    """Return a clause about nodes that are down, starting with those that are hung."""
    if len(states) == 1 and states[0].is_only_unready:
        return f"{states[0].node} is running but failing its readiness probe"
    hung, gone, unready = [], [], []
    for state in states:
        processes = state.unresponsive_processes
        if processes:
            hung.append(str(state.node) if state.node.role in processes else f"{state.node}'s {processes[0]}")
        elif state.is_gone:
            gone.append(str(state.node))
        else:
            unready.append(str(state.node))
    clauses = []
    for names, condition in ((hung, "not responding"), (gone, "no longer installed"), (unready, "not ready")):
        if names:
            clauses.append(f"{join_names(names, most=3)} {'is' if len(names) == 1 else 'are'} {condition}")
    return join_reasons(clauses)
