"""What platforms let `reachability` ask: the components in their own language, and nodes about the ledger around them."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from bevel_tui.reachability.protocols.streams import ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

#: the check that sends a transaction
TRANSACTION = "ledger-transaction"
#: the check that sends a transaction which only some organizations can read
PRIVATE_TRANSACTION = "ledger-private-transaction"
#: asks an endpoint over one connection or several. Raises ProbeError, which says what kind of no it was
Ask = Callable[[Endpoint, Target, Trust | None], Coroutine[object, object, ProbeResult]]


class ProtocolProbe(NamedTuple):
    """How a component is asked whether it is well. `alpn` is what a client offers in the TLS handshake before."""

    ask: Ask
    alpn: tuple[str, ...] = ("http/1.1",)


@dataclass(frozen=True, slots=True)
class NodeQuestions:
    """What endpoints with this `probe` are asked about the other nodes, by check id, once all of the cluster have started.

    What a node knows too little of (a warning) is remedied by its restart.
    """

    probe: str = ""
    asks: Mapping[str, Ask] = field(default_factory=dict)


NO_QUESTIONS = NodeQuestions()


@dataclass(frozen=True, slots=True)
class NodeInterface:
    """A node's interface behind a gateway, for the one check that writes. Without `trust` it has no TLS."""

    cluster: str
    url: str
    target: Target
    trust: Trust | None = None
