"""The types through which a platform supplies its probes: protocol checks for components, and ledger queries for nodes."""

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


@dataclass(frozen=True, slots=True)
class NodeQueries:
    """Queries about the other nodes, by check ID, for endpoints that use this `probe`.

    They run once all components in the cluster have started. A warning means that the node is missing information about
    the others, and its remedy is to restart the node.
    """

    probe: str = ""
    asks: Mapping[str, Ask] = field(default_factory=dict)


NO_NODE_QUERIES = NodeQueries()


@dataclass(frozen=True, slots=True)
class NodeInterface:
    """A node's API behind a gateway, used by the only check that writes to the ledger.

    It uses TLS only if `trust` is set.
    """

    cluster: str
    url: str
    target: Target
    trust: Trust | None = None
