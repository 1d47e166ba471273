"""Simulates the client endpoint of an Indy node, which is served over ZeroMQ with the node's own key."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import hashlib
import json
import re
import time
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from bevel_tui.platforms.common.base58 import encode
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.records.objects import JsonView
from bevel_tui.sandbox.ledgers.indy.programs import (
    Pools,
    build_transaction,
    find_reachable_stewards,
    ledger_id,
    parse_transactions,
)
from bevel_tui.sandbox.workloads.fake_containers import find_file
from bevel_tui.sandbox.workloads.shared_state import Component, PlatformServices, World
from bevel_tui.system.tasks import run_tasks

if TYPE_CHECKING:
    import zmq.asyncio

#: Ledger IDs [plenum: common/constants.py].
_POOL = 0
_DOMAIN = 1
_CONFIG = 2
_SECRET_KEY = re.compile(r'secret-key = "([^"]+)"')


async def _serve_node(
    world: World, component: Component, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    """Serve a client connection through a dedicated ZeroMQ socket."""
    import zmq  # noqa: PLC0415 - heavy
    import zmq.asyncio  # noqa: PLC0415 - heavy

    with zmq.asyncio.Context() as context, context.socket(zmq.ROUTER) as node:
        node.linger = 0
        node.curve_server = True
        node.curve_secretkey = _read_secret_key(component).encode()
        port = node.bind_to_random_port("tcp://127.0.0.1")
        async with run_tasks(_handle_requests(world, component, node)):
            node_reader, node_writer = await asyncio.open_connection("127.0.0.1", port)
            try:
                async with run_tasks(_forward_bytes(reader, node_writer), _forward_bytes(node_reader, writer)) as pumps:
                    await asyncio.wait(pumps, return_when=asyncio.FIRST_COMPLETED)
            finally:
                node_writer.transport.abort()


def _read_secret_key(component: Component) -> str:
    """Return the secret key that the node's init container writes to a file. Raise ValueError if there is none."""
    name = component.pod["metadata"]["labels"]["app"]
    namespace = component.pod["metadata"]["namespace"]
    secret = component.site.view.read("Secret", namespace, f"{name}-client-private-private-keys")
    text = base64.b64decode(secret.data.get("value", "")).decode()
    match = _SECRET_KEY.search(text.replace('\\"', '"'))
    if match is None:
        raise ValueError(f"{name} has no key")
    return match[1]


async def _forward_bytes(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()


async def _handle_requests(world: World, component: Component, node: zmq.asyncio.Socket) -> None:
    while True:
        sender, text = await node.recv_multipart()
        request = json.loads(text)
        request_ids = {"identifier": request["identifier"], "reqId": request["reqId"]}
        operation = request["operation"]
        if operation.get("type") == "3" and operation.get("ledgerId") in (_POOL, _DOMAIN, _CONFIG):
            response = read_transaction(world, component, operation["ledgerId"], int(operation["data"]))
            replies = {"REQACK": request_ids, "REPLY": {"result": {**request_ids, "type": "3", **response}}}
        else:
            replies = {"REQNACK": {**request_ids, "reason": "the sandbox answers GET_TXN only"}}
        for kind, fields in replies.items():
            await node.send_multipart([sender, json.dumps({"op": kind, **fields}).encode()])


def read_transaction(world: World, component: Component, ledger: int = _DOMAIN, number: int = 1) -> dict[str, object]:
    """Return a node's response to GET_TXN, with `data` set to None if the ledger has no such transaction.

    The node picks up new identities and signatures only while it is connected to a pool that has a quorum.
    """
    genesis = {name: find_file(world.read_mounts(component.pod), key).decode() for name, key in GENESIS.items()}
    name = component.pod["metadata"]["labels"]["app"]
    pool = ledger_id(genesis["ptg"])
    pools = world.ledger(Pools)
    identities = list(pools.identities.get(pool, {}).items())
    ledger_states = pools.known.setdefault(pool, {})
    nodes, is_working = find_reachable_stewards(world, genesis["ptg"], "node", component.site)
    participants = {node.pod["metadata"]["labels"]["app"] for node in nodes} | set(pools.joined_nodes.get(pool, {}))
    if name in participants and is_working:
        ledger_states[name] = (len(identities), int(time.time()))
    size, signed = ledger_states.get(name, (0, 0))
    domain = parse_transactions(genesis["dtg"])
    transactions = {
        _DOMAIN: [*domain, *_list_identities(pools, pool, domain, size)],
        _POOL: [*parse_transactions(genesis["ptg"]), *_list_joined_nodes(pools, pool)],
        _CONFIG: [],
    }[ledger]
    if number > len(transactions):
        return {"data": None, "seqNo": None}
    content = [domain, identities[:size]] if ledger == _DOMAIN else transactions
    root = encode(hashlib.sha256(json.dumps(content).encode()).digest())
    document = transactions[number - 1]
    txn_metadata = {**JsonView(document).part("txnMetadata"), "seqNo": number}
    sizes = {"ledgerSize": len(transactions), "rootHash": root}
    response: dict[str, object] = {"data": {**document, "txnMetadata": txn_metadata, **sizes}, "seqNo": number}
    if signed:
        signature = {
            "participants": sorted(participants),
            "value": {"ledger_id": ledger, "timestamp": signed, "txn_root_hash": root},
        }
        response["state_proof"] = {"multi_signature": signature}
    return response


def _list_identities(pools: Pools, pool: str, domain: Sequence[dict[str, Any]], size: int) -> list[dict[str, object]]:
    """Return the first `size` NYM transactions written after the genesis, all signed by the first trustee."""
    founders = (entry["txn"]["data"] for entry in domain)
    trustee = next((str(data.get("dest")) for data in founders if data.get("role") == "0"), "")
    return [
        _make_transaction("1", trustee, pools.times[pool][did], {"dest": did, "verkey": verkey, "role": role or None})
        for did, (verkey, role) in list(pools.identities.get(pool, {}).items())[:size]
    ]


def _list_joined_nodes(pools: Pools, pool: str) -> list[dict[str, object]]:
    transactions = []
    for alias, node in pools.joined_nodes.get(pool, {}).items():
        addresses = {
            f"{side}_{part}": value
            for side, address in (("node", node.node_address), ("client", node.client_address))
            for part, value in zip(("ip", "port"), address, strict=True)
        }
        data = {"data": {"alias": alias, **addresses, "services": ["VALIDATOR"]}, "dest": node.verkey}
        transactions.append(_make_transaction("0", "", pools.times[pool][alias], data))
    return transactions


def _make_transaction(kind: str, author: str, written: int, data: Mapping[str, object]) -> dict[str, object]:
    identity = hashlib.sha256(json.dumps([kind, written, data]).encode()).hexdigest()
    return build_transaction(kind, data, {"from": author}, txnId=identity, txnTime=written)


SERVICES = PlatformServices(raw={"zmq": _serve_node})
