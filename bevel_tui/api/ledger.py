"""Read node heights, blocks and transactions from the ledger of a running network."""

from __future__ import annotations

from collections.abc import AsyncGenerator
from contextlib import aclosing
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight


async def follow_ledger(
    network: Network, query: LedgerQuery, *, kubeconfig: str | None = None, pods: bool = True
) -> AsyncGenerator[NodeHeight | LedgerBlock, None]:
    """Yield each node's height whenever it changes, and each block once. Read-only. Raises BevelError.

    Some ledgers can only be read through short-lived pods, which `pods=False` disables. Close the generator
    (`contextlib.aclosing`) to stop those pods.
    """
    from bevel_tui.explorer.read_ledger import follow_ledger as follow
    from bevel_tui.operations.deploy.inspection.read_running_network import read_running_defaults

    network = await read_running_defaults(network, kubeconfig)
    async with aclosing(follow(network, query, kubeconfig, pods=pods)) as entries:
        async for entry in entries:
            yield entry


async def open_ledger_entry(
    network: Network, name: str, *, channel: str = "", kubeconfig: str | None = None
) -> LedgerBlock | LedgerTransaction | None:
    """Look up a block by number or hash, or a transaction by hash or ID. Return None if nothing matches.

    Raises BevelError.
    """
    from bevel_tui.explorer.read_ledger import open_entry
    from bevel_tui.operations.deploy.inspection.read_running_network import read_running_defaults

    network = await read_running_defaults(network, kubeconfig)
    return await open_entry(network, name, channel, kubeconfig)
