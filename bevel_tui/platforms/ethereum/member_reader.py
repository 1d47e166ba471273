"""Read the validators of a Besu or GoQuorum ledger.

The method that lists them belongs to the API for votes, which closed nodes do not publish. But every block of QBFT and IBFT
has them in its header. Only Clique needs the method.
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

#: seconds for the other nodes after one has answered
_AFTER_FIRST = 1.0


async def read_members(network: Network, access: ContractAccess) -> dict[str, dict[str, str]]:
    """See `MemberReader.read_members`. The node with the newest block counts.

    Nodes are asked by their public names. If none answers, they are asked through the API servers.
    """
    nodes = await access.nodes("json-rpc")
    public = [node for node in nodes if node.target is not None]
    forwarded = [replace(node, target=None) for node in nodes if node.endpoint.cluster in access.clusters]
    for group in (public, forwarded):
        height, addresses = max(await _ask_nodes(network, access, group), default=(0, []))
        if height:  # a node that has only the genesis knows no vote
            return {VALIDATORS: dict.fromkeys(addresses, "")}
    raise LedgerUnreadable("no node has reported the validators")


async def _ask_nodes(network: Network, access: ContractAccess, nodes: list[NodeAccess]) -> list[tuple[int, list[str]]]:
    """The answers that arrive soon after the first, so that a node that hangs costs no timeout."""
    async with run_tasks(*(_ask_node(network, access, node) for node in nodes)) as tasks:
        for first in asyncio.as_completed(tasks):
            if (await first)[0]:
                await asyncio.wait(tasks, timeout=_AFTER_FIRST)
                break
        return [task.result() for task in tasks if task.done()]


async def _ask_node(network: Network, access: ContractAccess, node: NodeAccess) -> tuple[int, list[str]]:
    """The number of the node's newest block, and its validators. 0 and none if it does not tell them."""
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
