"""Read the ledger of a Substrate network by running a pod in each cluster (see `ledger_script`).

Decoding a call requires the chain's runtime, so only a transaction's envelope is parsed. The envelope identifies the
signer, or shows that the block's proposer inserted the transaction.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from functools import partial

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, LedgerUnreadable, NodeAccess
from bevel_tui.platforms.common.explorer.ledger_pods import (
    build_command,
    describe_query,
    follow_clusters,
    make_height,
    read_texts,
)
from bevel_tui.platforms.substrate.explorer.ledger_script import ROLE, SCRIPT
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView

#: the transaction in which a proposer sets the block's timestamp in milliseconds (Timestamp.set, a compact integer)
_TIME = re.compile(r"0x2804[0-9a-f]{2}000b([0-9a-f]{12})")
#: how many characters of a transaction to show
_SHOWN = 1000


async def read(
    network: Network, access: LedgerAccess, name: str, channel: str
) -> LedgerBlock | LedgerTransaction | None:
    """Return the block with this number or hash, or None. Substrate nodes cannot look up transactions by hash."""
    if not re.fullmatch(r"\d+|0x[0-9a-fA-F]{64}", name):
        return None
    async with aclosing(follow(network, access, LedgerQuery(follow=False), name)) as entries:
        async for entry in entries:
            if isinstance(entry, LedgerBlock):
                return entry
    return None


async def follow(
    network: Network, access: LedgerAccess, query: LedgerQuery, entry: str = ""
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield the height of every node in the accessible clusters, and each block once.

    If `entry` is given, only yield the block with that number or hash.
    """
    nodes = [
        node
        for node in await access.nodes("tcp")
        if node.endpoint.health is not None and node.endpoint.cluster in access.clusters
    ]
    if not nodes:
        raise LedgerUnreadable("the network has no nodes in these clusters")
    follow_cluster = partial(_follow_cluster, network, access, query, entry)
    async with aclosing(follow_clusters(access, nodes, follow_cluster)) as entries:
        async for read_entry in entries:
            yield read_entry


async def _follow_cluster(
    network: Network, access: LedgerAccess, query: LedgerQuery, entry: str, nodes: Sequence[NodeAccess]
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    environment = {
        "NODES": " ".join(str(node.endpoint.health) for node in nodes),
        **describe_query(query, entry),
    }
    while True:
        command = build_command(network, nodes, ROLE, SCRIPT, environment)
        async with aclosing(read_texts(access, command)) as texts:
            async for kind, argument, text in texts:
                if kind == "height":
                    yield make_height(nodes[int(argument)], text)
                elif kind == "block":
                    block = parse_block(argument, JsonView(json.loads(text)["result"]))
                    environment["NEXT"] = str(block.number + 1)
                    yield block
        if not query.follow:
            return
        # the pod has reached its time limit, so continue with a new one


def parse_block(name: str, answer: JsonView) -> LedgerBlock:
    """Parse the result of `chain_getBlock` for the block whose hash is `name`.

    Raise ValueError, KeyError or TypeError if the result is malformed.
    """
    block = answer["block"]
    header = block["header"]
    extrinsics = [str(extrinsic) for extrinsic in block["extrinsics"]]
    matches = (_TIME.fullmatch(extrinsic) for extrinsic in extrinsics)
    times = [int.from_bytes(bytes.fromhex(match[1]), "little") / 1000 for match in matches if match]
    return LedgerBlock(
        number=int(str(header["number"]), 16),
        hash=name,
        time=times[0] if times else None,
        transactions=tuple(parse_extrinsic(extrinsic) for extrinsic in extrinsics if not _TIME.fullmatch(extrinsic)),
        details={"parent": str(header["parentHash"]), "state root": str(header["stateRoot"])},
    )


def parse_extrinsic(text: str) -> LedgerTransaction:
    """Parse an encoded transaction. Raise ValueError if it is not valid hex.

    The encoding starts with the length, then a version byte whose top bit marks a signature, and then the sender.
    """
    data = bytes.fromhex(text.removeprefix("0x"))
    body = data[{0: 1, 1: 2, 2: 4}.get(data[0] & 3, 1 + (data[0] >> 2) + 4) if data else 0 :]
    is_signed = bool(body and body[0] & 0x80)
    sender = f"0x{body[2:34].hex()}" if is_signed and body[1:2] == b"\0" else ""
    shown_text = text if len(text) <= _SHOWN else f"{text[:_SHOWN]} ... ({len(data)} bytes)"
    return LedgerTransaction(
        id="0x" + hashlib.blake2b(data, digest_size=32).hexdigest(),
        kind="signed transaction" if is_signed else "set by the proposer",
        sender=sender,
        valid=None,
        details={"content": shown_text},
    )
