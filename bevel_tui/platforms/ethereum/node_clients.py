"""JSON-RPC clients with limits that are high enough to read an Ethereum node's blocks."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.reachability.protocols.json_rpc import RpcClient
from bevel_tui.reachability.protocols.streams import ProbeError

#: the maximum response size in bytes; a token transfer takes up about 700 bytes in its block
LIMIT = 32 * 1024 * 1024
#: the timeout for responses that contain blocks, unless the preset's timeout for checks is longer
BLOCK_SECONDS = 30.0


def with_block_timeout(node: NodeAccess) -> NodeAccess:
    """Return a copy of `node` whose timeout is long enough to download full blocks."""
    if node.target is None:
        return node
    return replace(node, target=replace(node.target, timeout=max(node.target.timeout, BLOCK_SECONDS)))


def create_client(node: NodeAccess) -> RpcClient:
    """Return a client for a node. Raise ProbeError if this machine has no way to it."""
    if node.target is None:
        raise ProbeError("unreachable", f"only pods in {node.endpoint.cluster} can reach {node.endpoint.release}")
    return RpcClient(node.target, node.trust, over_tls=node.endpoint.over_tls, limit=LIMIT)
