"""The lines that peers and orderers log for a block [fabric: kvledger/kv_ledger.go, etcdraft/chain.go]."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from bevel_tui.sandbox.ledgers.common.block_logger import BlockLogSource, LoggedChain
from bevel_tui.sandbox.ledgers.common.log_formats import format_fabric_line
from bevel_tui.sandbox.ledgers.fabric.blocks import ORDERER_PORT, PEER_PORT, RunningNode, running_nodes
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.workloads.shared_state import World

#: The sequence numbers of log lines, and Raft's entries, that precede the first block.
_STARTUP_ENTRIES = 4


def _list_chains(world: World) -> Iterator[LoggedChain]:
    ledgers = world.ledger(Ledgers)
    if not ledgers.channels:
        return
    for port, describe in ((PEER_PORT, _describe_commit), (ORDERER_PORT, _describe_write)):
        for key, node in running_nodes(world, port).items():
            container = _find_container(node, port)
            for name, copy in ledgers.get_copies(key).items():
                yield LoggedChain(node.site, node.pod, container, name, copy.height - 1, partial(describe, name))


def _find_container(node: RunningNode, port: int) -> str:
    containers = node.pod["spec"]["containers"]
    for container in containers:
        if any(entry.get("containerPort") == port for entry in container.get("ports") or ()):
            return str(container["name"])
    return str(containers[0]["name"])


def _describe_commit(channel: str, number: int) -> list[str]:
    sequence = _STARTUP_ENTRIES + 2 * number
    received = f"Received block [{number}] from buffer channel={channel}"
    committed = f"[{channel}] Committed block [{number}] with 1 transaction(s) in 1ms"
    return [
        format_fabric_line(sequence, "gossip.privdata", "StoreBlock", received),
        format_fabric_line(sequence + 1, "kvledger", "commit", committed),
    ]


def _describe_write(channel: str, number: int) -> list[str]:
    index = _STARTUP_ENTRIES + number
    message = f"Writing block [{number}] (Raft index: {index}) to ledger channel={channel}"
    return [format_fabric_line(index, "orderer.consensus.etcdraft", "writeBlock", message)]


SOURCE = BlockLogSource(_list_chains)
