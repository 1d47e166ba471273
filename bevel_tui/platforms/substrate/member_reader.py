"""Read the authorities of a Substrate chain from its storage. No gateway exposes a node's RPC, so the API server forwards it."""

from __future__ import annotations

import json

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable
from bevel_tui.platforms.substrate.members import AUTHORITIES
from bevel_tui.platforms.substrate.names import RPC_PORT
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.records.network import Network
from bevel_tui.records.steps import Endpoint
from bevel_tui.tasks import gather_or_stop

#: the storage key of the authorities: twox128("Aura") and twox128("Authorities")
STORAGE_KEY = "0x57f8dc2f5ab09467896f47300f0424385e0621c4869aa60c02be9adcc98a0d1d"
_KEY_BYTES = 32


async def read_members(network: Network, access: ContractAccess) -> dict[str, dict[str, str]]:
    """See `MemberReader.read_members`. The node with the newest block counts."""
    endpoints = [node.endpoint for node in await access.nodes("tcp")]
    own = [endpoint for endpoint in endpoints if endpoint.health is not None and endpoint.cluster in access.clusters]
    answers = await gather_or_stop(*(_ask_node(network, access, endpoint) for endpoint in own))
    _, keys = max((answer for answer in answers if answer is not None), default=(0, []))
    if not keys:
        raise LedgerUnreadable("no node has reported the authorities through a forwarded port (pods/portforward)")
    return {AUTHORITIES: dict.fromkeys(keys, "")}


async def _ask_node(network: Network, access: ContractAccess, endpoint: Endpoint) -> tuple[int, list[str]] | None:
    """The number of the node's newest block, and its authorities. A node's Service has the name of its pod."""
    pod, _, namespace = str(endpoint.health).rpartition(":")[0].partition(".")
    calls = [
        {"jsonrpc": "2.0", "id": 0, "method": "chain_getHeader", "params": []},
        {"jsonrpc": "2.0", "id": 1, "method": "state_getStorage", "params": [STORAGE_KEY]},
    ]
    try:
        async with access.forward_port(endpoint.cluster, namespace, pod, RPC_PORT) as port:
            target = Target("localhost", port, "127.0.0.1", Dialer(), network.probe.timeout)
            headers = {"Content-Type": "application/json"}
            body = json.dumps(calls).encode()
            response = await http(target, None, False, {}, method="POST", headers=headers, body=body)
        results = {answer["id"]: answer["result"] for answer in json.loads(response.body)}
        return int(results[0]["number"], 16), decode_keys(results[1])
    except (ProbeError, LedgerUnreadable, LookupError, TypeError, ValueError, AttributeError):
        return None


def decode_keys(text: str) -> list[str]:
    """The keys in a list in SCALE encoding. Its length comes first, in fewer bytes than a key has. Raises ValueError."""
    data = bytes.fromhex(text.removeprefix("0x"))
    starts = range(len(data) % _KEY_BYTES, len(data), _KEY_BYTES)
    return [f"0x{data[start : start + _KEY_BYTES].hex()}" for start in starts]
