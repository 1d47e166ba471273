"""Commands that need a deployed network say so, but only if the clusters prove that there is none."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui.sandbox.workloads.watch_cache import build_object
from tests.faults.first_runs import start_clusters
from tests.sequences.shell import Shell
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox

COMMANDS = (
    "connect",
    "connect --identity alpha",
    "contract deploy Token.json --yes",
    "contract invoke token mint",
    "contract query token total",
    "certificates --exit-code",
    "ledger",
    "history",
    "rollback --yes",
)


async def run(user, command):
    line = f"bevel-tui {command} --preset {user.preset} --kubeconfig {user.sandbox.kubeconfig}"
    return await Shell(asyncio.get_running_loop()).run(line)


@in_virtual_time
async def test_each_command_says_that_the_network_is_not_deployed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "Token.json").write_text('{"abi": [], "bytecode": "0x6000"}')
    async with start_clusters(tmp_path, "two-clusters") as user:
        for command in COMMANDS:
            result = await run(user, command)
            assert result.code == 2, str(result)
            assert "Network first is not deployed in contexts east and west." in result.output, str(result)
            assert f"bevel-tui {user.arguments}" in result.output, str(result)
        assert not (tmp_path / "first-connection").exists()
        assert (await run(user, "connect -o json")).code == (await run(user, "connect --offline")).code == 0


@in_virtual_time
async def test_nodes_without_records_count_as_deployed(tmp_path):
    async with start_clusters(tmp_path, "two-clusters") as user:
        client = user.sandbox.runtime.world.sites["west"].client
        await client.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "beta-bes"}})
        labels = {"app": "node"}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "node", "image": "node"}]}}
        spec = {"replicas": 0, "serviceName": "node", "selector": {"matchLabels": labels}, "template": template}
        await client.apply(build_object("StatefulSet", "beta-bes", "node", spec=spec) | {"apiVersion": "apps/v1"})
        assert (await run(user, "certificates")).code == 0


@in_virtual_time
async def test_a_cluster_that_cannot_be_read_proves_nothing(tmp_path):
    async with start_clusters(tmp_path, "two-clusters") as user:
        result = await run(user, "history --context west=missing")
        assert (result.code, "not deployed" in result.output) == (3, False), str(result)
