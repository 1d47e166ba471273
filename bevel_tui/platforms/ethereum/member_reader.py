"""Read the current validators from a Besu or GoQuorum ledger.

The RPC method that lists the validators is part of the voting API, which the nodes of closed (hardened) organizations
do not expose. With QBFT and IBFT, the validators are read from the block header instead, so only Clique needs that
method.
"""

from __future__ import annotations

import asyncio
from contextlib import AsyncExitStack
from dataclasses import replace

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable, NodeAccess
from bevel_tui.platforms.ethereum.contracts.node_session import forward_node
from bevel_tui.platforms.ethereum.ledger.abi import parse_hex
from bevel_tui.platforms.ethereum.ledger.ledger_requests import request_batch
from bevel_tui.platforms.ethereum.members import VALIDATORS
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.platforms.ethereum.signing import decode_validators
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.network import Network
from bevel_tui.tasks import run_tasks

#: how many seconds to wait for the other nodes once one has responded
_GRACE_SECONDS = 1.0


async def read_members(network: Network, access: ContractAccess) -> dict[str, dict[str, str]]:
    """Return the validators according to the node with the most recent block. See `MemberReader.read_members`.

    Nodes are queried at their public hostnames first, and through the API servers if none responds.
    """
    nodes = await access.nodes("json-rpc")
    public = [node for node in nodes if node.target is not None]
    forwarded = [replace(node, target=None) for node in nodes if node.endpoint.cluster in access.clusters]
    for group in (public, forwarded):
        height, addresses = max(await _query_nodes(network, access, group), default=(0, []))
        if height:  # a node that only has the genesis block has not seen any votes
            return {VALIDATORS: dict.fromkeys(addresses, "")}
    raise LedgerUnreadable("none of the nodes returned the list of validators")


async def _query_nodes(
    network: Network, access: ContractAccess, nodes: list[NodeAccess]
) -> list[tuple[int, list[str]]]:
    """Query the nodes concurrently, and stop waiting shortly after the first response in case a node hangs."""
    async with run_tasks(*(_query_node(network, access, node) for node in nodes)) as tasks:
        for first in asyncio.as_completed(tasks):
            if (await first)[0]:
                await asyncio.wait(tasks, timeout=_GRACE_SECONDS)
                break
        return [task.result() for task in tasks if task.done()]


async def _query_node(network: Network, access: ContractAccess, node: NodeAccess) -> tuple[int, list[str]]:
    """Return the node's latest block number and its validators, or ``(0, [])`` if it does not report them."""
    consensus = read_settings(network).consensus
    try:
        async with AsyncExitStack() as stack:
            reached = node if node.target else await forward_node(network, access, node, stack)
            (header,) = await request_batch(reached, [("eth_getBlockByNumber", ["latest", False])], required=True)
            if consensus == "clique":
                (signers,) = await request_batch(reached, [("clique_getSigners", ["latest"])], required=True)
                addresses = [signer.lower() for signer in signers]
            else:
                validators = decode_validators(parse_hex(header["extraData"]), is_istanbul=consensus == "ibft")
                addresses = [f"0x{address.hex()}" for address in validators]
        return int(header["number"], 16) if addresses else 0, addresses
    except (ProbeError, LedgerUnreadable, LookupError, TypeError, ValueError, AttributeError):
        return 0, []
