"""A Besu chain in two simulated clusters changes its rules, although the run is interrupted after each node."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.stop_pause_retry import Cancellation
from tests.faults.besu_scenarios import change_network, delete_namespaces, deploy, read_blocks
from tests.faults.fault_testbed import FaultTestbed, read_outcome
from tests.marks import repeated

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

CONSORTIUM = str(Path(__file__).with_name("consortium.yaml"))
TINY = str(Path(__file__).with_name("tiny.yaml"))


def list_periods(testbed: FaultTestbed) -> list[int | None]:
    """The changed block period of each node that gets blocks."""
    nodes = [node for node in testbed.ledger.nodes() if testbed.ledger.is_receiving_blocks(node)]
    return [testbed.ledger.read_rules(node).get("blockperiodseconds") for node in nodes]


async def interrupt_after_nodes(testbed: FaultTestbed, network: Any, count: int) -> None:
    cancel, restarted = Cancellation(), []

    def stop(event: Any) -> None:
        if event.type == "step-finished" and event.outcome == "ok" and "/validator-" in event.step:
            restarted.append(event.step)
            if len(restarted) == count:
                cancel.request()

    assert read_outcome(await testbed.deploy(network=network, when=stop, cancel=cancel))[0] != 0
    assert len(restarted) >= count


@pytest.mark.parametrize("testbed", [CONSORTIUM], indirect=True, ids=["consortium"])
@pytest.mark.parametrize("restart_counts", [(2,), repeated((1, 2, 3, 4))], ids=["half", "each"])
async def test_no_interruption_splits_the_chain(testbed: FaultTestbed, restart_counts: tuple[int, ...]) -> None:
    await deploy(
        testbed, change_network(testbed.network, (2, 0), (2, 0), evm_version="london", block_period=3), check=False
    )
    (first_block,) = {block for _, block in read_blocks(testbed, "east", "west").values()}
    backups = await api.take_backup(testbed.network, kubeconfig=testbed.kubeconfig)
    wanted = change_network(testbed.network, (2, 0), (2, 0), evm_version="osaka", block_period=2)
    for count in restart_counts:
        await interrupt_after_nodes(testbed, wanted, count)
        testbed.ledger.skip_to(int(time.time()) + 3600)
        assert list_periods(testbed) in ([None] * 4, [2] * 4)
        testbed.ledger.rule_clock.skipped_to = 0
    await deploy(testbed, wanted)
    assert list_periods(testbed) == [2] * 4
    writes = testbed.writes("east"), testbed.writes("west")
    await deploy(testbed, wanted)
    assert (testbed.writes("east"), testbed.writes("west")) == writes

    async with await testbed.client("west") as client:
        await delete_namespaces(client, "buyer-bes", "bevel-tui")
    (backup,) = [backup for backup in backups if backup.cluster == "west"]
    await api.restore_backup(backup, "bevel-west", kubeconfig=testbed.kubeconfig)
    await deploy(testbed, change_network(wanted, (2, 0), (2, 1)))
    assert list_periods(testbed) == [2] * 5
    assert {block for _, block in read_blocks(testbed, "east", "west").values()} == {first_block}


@pytest.mark.parametrize("testbed", [TINY], indirect=True, ids=["tiny"])
async def test_a_chain_on_london_changes_its_period_at_a_block(testbed: FaultTestbed) -> None:
    await deploy(testbed, change_network(testbed.network, (1, 0), evm_version="london", block_period=3))
    height = testbed.ledger.block_number(next(testbed.ledger.nodes()))
    await deploy(testbed, change_network(testbed.network, (1, 0), block_period=2))
    rules = testbed.ledger.read_rules(next(testbed.ledger.nodes()))
    assert rules["blockperiodseconds"] == 2
    assert height + 390 / 3 < rules["block"] < 1_000_000
