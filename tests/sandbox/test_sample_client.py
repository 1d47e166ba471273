"""The sample client's writes and the nodes' logs follow the state of the simulated ledger."""

from __future__ import annotations

import asyncio
from contextlib import aclosing
from pathlib import Path

from bevel_tui import api
from bevel_tui.sandbox.ledgers.common.block_logger import log_blocks
from bevel_tui.sandbox.practice import follow_client, set_partition, start_client
from bevel_tui.sandbox.simulated_platforms import load_block_logs
from bevel_tui.system.tasks import stop_tasks
from tests.deployed import DeployedNetwork, with_deployed_copy


async def read_logs(deployed: DeployedNetwork) -> str:
    lines = []
    for site, pod in list(deployed.sandbox.runtime.world.list_pods()):
        for container in pod["spec"]["containers"]:
            lines += await site.client.logs(pod["metadata"]["namespace"], pod["metadata"]["name"], container["name"])
    return "\n".join(lines)


async def check_client(deployed: DeployedNetwork, kind: str, log_lines: list[str]) -> None:
    network, kubeconfig = deployed.network, deployed.options.kubeconfig
    logs = {name: server.logs for name, server in deployed.sandbox.clusters.items()}
    logger = asyncio.create_task(log_blocks(deployed.sandbox.runtime.world, logs, load_block_logs()))
    # The last cluster has no voters, so its client depends on the link between the clusters.
    reordered = network.model_copy(update={"clusters": network.clusters[::-1]})
    await start_client(reordered, kubeconfig)
    async with asyncio.timeout(60), aclosing(follow_client(reordered, kubeconfig)) as reports:
        first = await anext(reports)
        assert (first.committed, first.error) == (1, "")

        await set_partition(kubeconfig, is_cut=True)
        failure = await anext(report async for report in reports if report.error)
        later = await anext(reports)
        assert (later.committed, later.failed, later.block) == (failure.committed, 2, None)
        text = await read_logs(deployed)
        assert [line for line in log_lines if line.format(first.block) not in text] == []

        await set_partition(kubeconfig, is_cut=False)
        recovery = await anext(report async for report in reports if not report.error)
    await stop_tasks(logger)
    block = await api.open_ledger_entry(network, str(recovery.block), kubeconfig=kubeconfig)
    assert {(transaction.kind, transaction.valid) for transaction in block.transactions} == {(kind, True)}


FABRIC_LINES = ["Committed block [{}] with 1 transaction", "Writing block [{}]"]


@with_deployed_copy("besu-two-clusters")
async def test_besu_client_fails_and_recovers_with_the_ledger(deployed):
    await check_client(deployed, "transfer(address,uint256)", ["Produced #{:,} / 1 tx", "Imported #{:,} / 1 tx"])


@with_deployed_copy(str(Path(__file__).with_name("fabric_with_chaincode.yaml")))
async def test_fabric_client_fails_and_recovers_with_the_ledger(deployed):
    await check_client(deployed, "assets CreateOrder", FABRIC_LINES)
