"""The health of a network as one value. `status`, `diagnose`, `check`, the dashboard, `mcp` and a deployment all show this.

A transaction has a path: name, load balancer, gateway, route, Service, pod, program, and then endorsers and quorum. Only the
broken link that is nearest to the ledger counts for a node, because the links before it fail as a consequence.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from operator import itemgetter
from typing import Literal

from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.reachability.ledger_judge import ChannelHealth
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.text.enumerations import join_names

Answer = Literal["yes", "no", "unknown"]
#: from the client to the ledger. ``requests``: those of clients fail at a node that works otherwise. ``blocks``: the node does not
#: get the new blocks. ``download``: it gets the old ones first, which needs no repair. ``vote``: a voter only follows the others
Link = Literal[
    "name", "load balancer", "gateway", "route", "Service", "pod", "program",
    "requests", "chaincode", "channel", "blocks", "download", "vote",
]  # fmt: skip
#: the links with which a running node does not count for a service
DISABLING = frozenset[Link]({"chaincode", "channel", "vote"})
#: said of a node that answers at a forwarded port
UNREACHED_POD = "answers, but its gateway cannot connect to it"
#: transactions behind a nonce gap from which a note is due. A few arrive out of order all the time
_NOTABLE_GAP = 10
#: connections from the pods of one cluster to another cluster
Direction = tuple[str, str]
#: connections from the nodes of one organization to those of another
Partners = tuple[str, str]


@dataclass(frozen=True, slots=True)
class BrokenLink:
    """The broken link on the path to a node. `reason` is a clause. `host` and `check` are set if a check has found it.

    - `channels`, `contract`: only these are affected. Empty: all.
    - `far_ends`: the nodes to which the link leads from this one. `error`: the evidence, in the node's words or numbers.
    - `is_doubt`: the evidence is no proof.
    - `step`: where the requests of clients end. `is_refusal`: the node answers them at once, with an error.
    """

    link: Link
    state: NodeState = field(repr=False)
    reason: str
    channels: tuple[str, ...] = ()
    contract: str = ""
    far_ends: tuple[NodeState, ...] = field(default=(), repr=False)
    error: str = ""
    is_doubt: bool = False
    step: str = ""
    is_refusal: bool = False
    host: str = ""
    check: CheckResult | None = field(default=None, repr=False)


@dataclass(frozen=True, slots=True)
class Verdict:
    """The answer for one service or one organization. `reason` is a clause, and `culprits` are the nodes that it lacks."""

    answer: Answer
    reason: str = ""
    culprits: tuple[NodeState, ...] = ()


@dataclass(frozen=True, slots=True)
class Health:
    """`reason` is a clause without a full stop. It is empty only if nothing is wrong.

    - `organizations`: whether the clients of each can send. Organizations without a node for clients are left out.
    - `channels`: what the nodes' readings show, by the name of the channel.
    - `stopped`: the names of the services that do not work. Empty for a network that is not deployed.
    - `culprits`: the nodes that these services lack.
    - `cuts`: the directions in which clusters cannot connect.
    - `unreached`: the organizations whose nodes cannot connect to another's, although nothing else on that way is broken.
    - `stuck_pools`: the nodes whose transactions get into no block, because a link that seems to work loses their messages.
    - `lacks_consensus`: one of the `stopped` services orders transactions.
    - `strangers`: voters outside the preset that may be what such a service lacks.
    - `has_connected_quorum`: the chain has stopped, although enough validators respond and are connected.
    - `has_grown_rounds`: the validators had lost their quorum. Enough are back and connected, but in different rounds.
    - `is_asking`: the answer is only unknown because running nodes have not been asked yet.
    - `is_changing`: it is unknown because a run holds the Lease.
    """

    answer: Answer
    reason: str = ""
    nodes: tuple[NodeState, ...] = field(default=(), repr=False)
    organizations: dict[str, Verdict] = field(default_factory=dict)
    broken_links: tuple[BrokenLink, ...] = ()
    channels: dict[str, ChannelHealth] = field(default_factory=dict, repr=False)
    stopped: tuple[str, ...] = ()
    culprits: tuple[NodeState, ...] = ()
    cuts: frozenset[Direction] = frozenset()
    unreached: frozenset[Partners] = frozenset()
    stuck_pools: tuple[NodeState, ...] = field(default=(), repr=False)
    lacks_consensus: bool = False
    strangers: tuple[str, ...] = ()
    has_connected_quorum: bool = False
    has_grown_rounds: bool = False
    is_asking: bool = False
    is_changing: bool = False

    @property
    def sentence(self) -> str:
        """The answer and its reason, to follow the word "Ledger"."""
        if self.answer == "yes":
            return f"takes transactions, but {self.reason}" if self.reason else "takes transactions"
        if self.answer == "unknown":
            return f"unknown whether it takes transactions: {self.reason}"
        return f"takes no transactions: {self.reason}"

    @property
    def blocked(self) -> tuple[str, ...]:
        """The organizations whose clients cannot send."""
        return tuple(name for name, verdict in self.organizations.items() if verdict.answer == "no")

    @property
    def is_split(self) -> bool:
        """Whether some nodes cannot connect to others."""
        return bool(self.cuts or self.unreached)

    @property
    def note(self) -> str:
        """A clause about something that only affects single clients, and is no fault of the ledger. Usually empty."""
        gapped, state = max(
            ((one.gapped, state) for state in self.nodes for one in state.figures), key=itemgetter(0), default=(0, None)
        )
        if state is None or gapped < _NOTABLE_GAP or self.answer != "yes":
            return ""
        return f"{gapped} transactions at {state.node} are waiting for a missing nonce of their sender"

    @property
    def is_impaired(self) -> bool:
        """Whether a path is broken, or may be. A node that is downloading the chain is not."""
        has_broken_link = any(broken.link != "download" for broken in self.broken_links)
        return bool(self.stopped or self.is_split or self.stuck_pools or has_broken_link)

    @property
    def has_certain_fault(self) -> bool:
        """Whether something is broken for everybody. A check from this machine may only fail here, so it does not count."""
        has_broken_node = any(
            not one.is_doubt and one.check is None and one.link != "download" for one in self.broken_links
        )
        return bool(self.stopped or self.is_split or self.stuck_pools or has_broken_node)

    @property
    def needs_repair(self) -> bool:
        """Whether something is broken that does not end by itself."""
        waiting = {broken.state.node.organization for broken in self.broken_links if broken.link == "download"}
        lasting = {*DISABLING, "program", "requests"}
        has_broken_node = any(broken.link in lasting and not broken.is_doubt for broken in self.broken_links)
        return bool(self.stopped or self.is_split or set(self.blocked) - waiting or has_broken_node)

    def list_alike(self, broken: BrokenLink) -> list[BrokenLink]:
        """The links at which the requests of clients end in the same way, which have one finding. Includes `broken`."""
        if broken.link != "requests":
            return [broken]
        end = (broken.link, broken.step, broken.is_doubt, broken.is_refusal)
        return [one for one in self.broken_links if (one.link, one.step, one.is_doubt, one.is_refusal) == end]


def rank_verdict(verdict: Verdict) -> int:
    """No is the lowest, and yes the highest."""
    return ("no", "unknown", "yes").index(verdict.answer)


def name_nodes(states: Sequence[NodeState]) -> str:
    """``peer0 of maker and peer1 of maker``. Many nodes are counted."""
    return join_names([str(state.node) for state in states], most=3)


def describe_failures(states: Sequence[NodeState]) -> str:
    """A clause about nodes that are down. It names those that hang, or else all."""
    hung = [state for state in states if state.silent_programs]
    if len(states) == 1 and states[0].is_only_unready:
        return f"{states[0].node} runs, but fails its readiness probe"
    if not hung:
        return f"{name_nodes(states)} {'is' if len(states) == 1 else 'are'} not ready"
    names = [
        str(state.node) if state.node.role in state.silent_programs else f"{state.silent_programs[0]} of {state.node}"
        for state in hung
    ]
    return f"{join_names(names, most=3)} {'does' if len(hung) == 1 else 'do'} not answer"
