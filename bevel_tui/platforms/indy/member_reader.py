"""Read the current stewards' nodes from the pool ledger of an Indy network."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess
from bevel_tui.platforms.indy.members import STEWARDS
from bevel_tui.platforms.indy.names import CLIENTS
from bevel_tui.platforms.indy.pool_queries import Pool, read_size
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView

#: the type of a transaction that adds or changes a node [plenum: common/transactions.py]
_NODE_TYPE = "0"


async def read_members(network: Network, access: LedgerAccess) -> dict[str, dict[str, str]]:
    """Return the pool's active steward nodes according to the pool ledger. See `MemberReader.read_members`."""
    pool = Pool(access, list(await access.nodes(CLIENTS)), {})
    responses = [await pool.get_transaction("pool", 1)]
    responses += [await pool.get_transaction("pool", number) for number in range(2, read_size(responses[0]) + 1)]
    return {STEWARDS: list_validators(responses)}


def list_validators(answers: Iterable[Mapping[str, object]]) -> dict[str, str]:
    """Return the aliases of the pool's active validators, keyed by node key.

    `answers` must contain all transactions of the pool ledger, in order. Each transaction only updates the fields it
    contains, and one with empty `services` demotes its node.
    """
    nodes: dict[str, dict[str, object]] = {}
    for answer in answers:
        transaction = JsonView(answer).part("data", "txn")
        if str(transaction.get("type")) == _NODE_TYPE:
            nodes.setdefault(str(transaction["data"]["dest"]), {}).update(transaction.part("data", "data"))
    return {
        key: str(node.get("alias")) for key, node in nodes.items() if "VALIDATOR" in JsonView(node).texts("services")
    }
