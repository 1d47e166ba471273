"""What a stranger can do with a ledger. `network.access.ways` decides which of these ways a preset leaves open."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

#: - json-rpc: through a gateway, unless JSON-RPC needs a token or has no route
#: - p2p: through a gateway, unless the nodes have an allowlist
#: - service: through a gateway or a node port, because nothing authenticates clients
#: - passwords: if an organization has the passwords of Bevel's charts
#: - pods: from another namespace, unless a NetworkPolicy keeps it out
WayKind = Literal["json-rpc", "p2p", "service", "passwords", "pods"]


@dataclass(frozen=True, slots=True)
class LedgerWays:
    """The ways into one kind of ledger."""

    sentences: Mapping[WayKind, str]
    """What each way lets a stranger do. A ledger that has no sentence for a way has no such way."""
    is_founder_only: bool = False
    """Whether only the first organization runs the `service`."""
    protections: str | None = None
    """A regular expression for the variables that turn on a node's own access control."""
