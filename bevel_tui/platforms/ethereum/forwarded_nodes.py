"""Reach a node's JSON-RPC API through the cluster's API server, for nodes without a working public hostname."""

from __future__ import annotations

from contextlib import AsyncExitStack
from dataclasses import replace

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.ethereum.rpc_interfaces import HTTP_PORT
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.network import Network


async def forward_node(network: Network, access: ContractAccess, node: NodeAccess, stack: AsyncExitStack) -> NodeAccess:
    """Forward a local port to a node's only pod, and return the node at that address.

    The forwarded port goes directly to the node, so it needs no token.
    """
    service, _, namespace = node.endpoint.service.rpartition(":")[0].partition(".")
    forwarding = access.forward_port(node.endpoint.cluster, namespace, f"{service}-0", HTTP_PORT)
    target = Target(
        "localhost", await stack.enter_async_context(forwarding), "127.0.0.1", Dialer(), network.probe.timeout
    )
    return replace(node, endpoint=replace(node.endpoint, protocol="http"), target=target, trust=None)
