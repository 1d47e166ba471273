"""Sample node heights, blocks and transactions, and a fake stream that feeds them to the ledger screen."""

from __future__ import annotations

import asyncio
from typing import Any

from bevel_tui.records.ledger import LedgerBlock, LedgerTransaction, NodeHeight
from tests.sample_events import T0

TRANSFER = LedgerTransaction(
    id="0x88df016429689c079f3b2f6ad39fa052532c56795b733da78a91ebe6a713944b",
    kind="transfer(address,uint256)",
    sender="0xa7d9ddbe1f17865597fbd27ec712455208b6b76d",
    valid=False,
    status="reverted",
    details={"to": "0xf02c1c8e6114b1dbe8937a39260b5b0a374432bb", "arguments": ("0x4bdd0d16", "1000")},
)


def node(name: str, organization: str, cluster: str, height: int | None, problem: str = "") -> NodeHeight:
    return NodeHeight(node=name, organization=organization, cluster=cluster, height=height, problem=problem)


def block(number: int, *transactions: LedgerTransaction) -> LedgerBlock:
    return LedgerBlock(
        number=number,
        hash=f"0x{number:064x}",
        time=T0 - 5.0 * (100 - number),
        proposer=f"validator-{number % 4 + 1}",
        organization="supplychain",
        transactions=transactions,
    )


ENTRIES = [
    *(node(f"validator-{number}", "supplychain", "east", 100) for number in range(1, 5)),
    node("member-carrier-1", "carrier", "west", 90),
    node("member-store-1", "store", "west", None, "10.0.0.1:80 refuses the connection"),
    *(block(number, *[TRANSFER] * (number % 10 == 8)) for number in range(1, 101)),
]


async def stream_entries(network: Any, query: Any, **_options: Any) -> Any:
    for entry in ENTRIES:
        yield entry
    await asyncio.Event().wait()
