"""Request transactions from an Indy pool, which anyone can query without credentials."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, NodeAccess, PodUnavailable
from bevel_tui.platforms.indy.probes import public_key, request_transaction
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.objects import JsonView


def read_size(answer: Mapping[str, object]) -> int:
    """Return a ledger's size from any GET_TXN response, or 0 if the ledger is empty and the response has no data."""
    return JsonView(answer).number("data", "ledgerSize")


@dataclass(slots=True)
class Pool:
    """The pool's nodes, ordered so that the one that responded most recently is queried first."""

    access: LedgerAccess
    nodes: list[NodeAccess]
    organizations: Mapping[str, str]
    #: how many transactions have been read
    entries: int = 0
    problems: dict[str, str] = field(default_factory=dict)

    async def get_transaction(self, ledger: str, number: int) -> dict[str, object]:
        """Send GET_TXN to each node in turn and return the first response. Raise PodUnavailable if none responds."""
        for node in tuple(self.nodes):
            try:
                response = await query_node(node, ledger, number)
            except ProbeError as error:
                self.problems[node.endpoint.release] = error.words
                continue
            self.nodes = [node, *(other for other in self.nodes if other is not node)]
            return response
        reasons = "; ".join(f"{node}: {problem}" for node, problem in self.problems.items())
        raise PodUnavailable(f"no node in the pool is responding ({reasons or 'no nodes are known'})")


async def query_node(node: NodeAccess, ledger: str, number: int) -> dict[str, object]:
    """Send GET_TXN to one node and return its response. Raise ProbeError if that fails."""
    key = None if node.trust is None else public_key(node.trust.pem, node.endpoint.release)
    if node.target is None or key is None:
        raise ProbeError("answer", "its address or its public key cannot be read")
    return await request_transaction(node.target, key, ledger, number, {})
