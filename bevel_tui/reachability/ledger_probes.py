"""The types that a platform uses to define its protocol checks for components and its ledger queries for nodes."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from bevel_tui.reachability.protocols.streams import ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

#: the check that sends a transaction
TRANSACTION = "ledger-transaction"
#: the check that sends a transaction that only some organizations can read
PRIVATE_TRANSACTION = "ledger-private-transaction"
#: Queries an endpoint over one or more connections. Raises ProbeError with the kind of failure.
Ask = Callable[[Endpoint, Target, Trust | None], Coroutine[object, object, ProbeResult]]


class ProtocolProbe(NamedTuple):
    """A health probe for one kind of component.

    `alpn` lists the protocols that the client offers in the TLS handshake.
    """

    ask: Ask
    alpn: tuple[str, ...] = ("http/1.1",)
    #: reads the result's facts from a forwarded port, for an endpoint with a `metrics_pod`
    read_facts: Callable[[Target], Coroutine[object, object, dict[str, str]]] | None = None
    #: whether a working component may close a new connection at once
    is_throttled: bool = False


@dataclass(frozen=True, slots=True)
class NodeQueries:
    """Checks that query a node for what it knows about the other nodes.

    `asks` maps each check ID to its query. The queries apply to endpoints whose probe is `probe`, and run once all
    components in the cluster have started. A warning means that the node is missing information about the other nodes,
    and the remedy is to restart it.
    """

    probe: str = ""
    asks: Mapping[str, Ask] = field(default_factory=dict)


NO_NODE_QUERIES = NodeQueries()


@dataclass(frozen=True, slots=True)
class NodeInterface:
    """The connection details for a node's API behind a gateway, used to send test transactions.

    Sending a test transaction is the only kind of check that writes to the ledger. The connection uses TLS only if
    `trust` is set.
    """

    cluster: str
    url: str
    target: Target
    trust: Trust | None = None
