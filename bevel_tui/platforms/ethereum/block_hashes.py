"""Read block hashes from a Besu or GoQuorum node, at a port that needs no token. See `HashReader`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.common.definition.recovery import BlockDigest, BlockDigests
from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.ethereum.node_clients import create_client
from bevel_tui.platforms.ethereum.rpc_interfaces import HTTP_PORT
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.reachability.protocols.json_rpc import RpcClient, parse_quantity
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView

PORTS: Mapping[str, int] = {"validator": HTTP_PORT, "member": HTTP_PORT}
#: Clique's signers compete for the newest blocks. A minority of up to this many can seal one block each (EIP-225).
CLIQUE_DEPTH = 16


def count_unconfirmed(network: Network) -> int:
    """Return how many of the newest blocks the network's consensus may still replace."""
    return CLIQUE_DEPTH if read_settings(network).consensus == "clique" else 0


async def read_hashes(session: QuestionSession, blocks: Sequence[tuple[str, int]]) -> BlockDigests:
    """Return the hashes of the blocks that the node has."""
    client = RpcClient(await session.forward_port(PORTS[session.node.role]), limit=16 << 20)
    return await _request_hashes(client, blocks)


async def read_public_hashes(node: NodeAccess, blocks: Sequence[tuple[str, int]]) -> BlockDigests:
    """Return the hashes of the blocks that the node has, through its gateway."""
    return await _request_hashes(create_client(node), blocks)


async def _request_hashes(client: RpcClient, blocks: Sequence[tuple[str, int]]) -> BlockDigests:
    headers = await client.read_results([("eth_getBlockByNumber", [hex(number), False]) for _, number in blocks])
    digests = {}
    for header in (JsonView(header) for header in headers if isinstance(header, dict) and header.get("hash")):
        digests["", parse_quantity(header.get("number"))] = BlockDigest(header.text("hash").removeprefix("0x"))
    return digests
