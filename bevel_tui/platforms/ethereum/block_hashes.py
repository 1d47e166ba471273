"""Read block hashes from a Besu or GoQuorum node, at a port that needs no token. See `HashReader`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.definition.recovery import BlockDigest, BlockDigests
from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.ethereum.rpc_interfaces import HTTP_PORT
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.reachability.protocols.json_rpc import RpcClient
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView

PORTS: Mapping[str, int] = {"validator": HTTP_PORT, "member": HTTP_PORT}
#: Clique's signers compete for the newest blocks. A minority of up to this many can seal one block each (EIP-225).
CLIQUE_DEPTH = 16


def count_unconfirmed(network: Network) -> int:
    """Return how many of the newest blocks the network's consensus may still replace."""
    return CLIQUE_DEPTH if read_settings(network).consensus == "clique" else 0


async def read_height(session: QuestionSession) -> int | None:
    """Return the number of the node's latest block."""
    (block,) = await _read_blocks(session, ["latest"])
    return int(block.text("number"), 16)


async def read_hashes(session: QuestionSession, blocks: Sequence[tuple[str, int]]) -> BlockDigests:
    """Return the hashes of the blocks that the node has."""
    headers = await _read_blocks(session, [hex(number) for _, number in blocks])
    digests = {}
    for header in headers:
        digests["", int(header.text("number"), 16)] = BlockDigest(header.text("hash").removeprefix("0x"))
    return digests


async def _read_blocks(session: QuestionSession, tags: Sequence[str]) -> list[JsonView]:
    client = RpcClient(await session.forward_port(PORTS[session.node.role]), limit=16 << 20)
    results = await client.read_results([("eth_getBlockByNumber", [tag, False]) for tag in tags])
    return [JsonView(result) for result in results if isinstance(result, dict) and result.get("hash")]
