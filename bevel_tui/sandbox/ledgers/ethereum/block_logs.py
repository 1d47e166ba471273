"""The line that a node logs for a block [besu: QbftBesuControllerBuilder; GoQuorum: core/blockchain_insert.go]."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from bevel_tui.sandbox.clock import moment
from bevel_tui.sandbox.ledgers.common.block_logger import BlockLogSource, LoggedChain
from bevel_tui.sandbox.ledgers.common.log_formats import format_besu_line
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger, SimulatedNode
from bevel_tui.sandbox.ledgers.ethereum.transactions import TRANSFER_GAS
from bevel_tui.sandbox.workloads.shared_state import World


def _list_chains(world: World) -> Iterator[LoggedChain]:
    ledger = world.ledger(Ledger)
    for node in ledger.nodes():
        container = node.pod["spec"]["containers"][0]["name"]
        describe = partial(_describe_block, ledger, node)
        yield LoggedChain(node.site, node.pod, container, node.chain, ledger.block_number(node), describe)


def _describe_block(ledger: Ledger, node: SimulatedNode, number: int) -> list[str]:
    count = len(ledger.transactions_in(node, number))
    gas = count * TRANSFER_GAS
    block_hash = ledger.block_hash(node, number)
    if not node.config:
        time = moment().strftime("%m-%d|%H:%M:%S.%f")[:-3]
        fields = f"txs={count} mgas={gas / 1e6:.3f} number={number} hash={block_hash[2:8]}..{block_hash[-6:]}"
        return [f"INFO [{time}] Imported new chain segment               blocks=1 {fields}"]
    verb = "Produced" if ledger.proposer(node, number) == node.key else "Imported"
    share = gas / max(ledger.read_gas_limit(node), 1)
    message = f"{verb} #{number:,} / {count} tx / 0 pending / {gas:,} ({share:.1%}) gas / ({block_hash})"
    return [format_besu_line("BftProcessorExecutor-QBFT-0", "QbftBesuControllerBuilder", message)]


SOURCE = BlockLogSource(_list_chains, ("besu-node", "quorum-node"))
