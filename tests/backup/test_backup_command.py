"""`bevel-tui backup`: earlier backups stay, and what is missing is reported while the rest is saved."""

from __future__ import annotations

import asyncio
import shlex
import sys
from pathlib import Path

import pyrage
import pytest
import pytest_asyncio

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.records.events import RunFinished
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from bevel_tui.views.deployment.next_steps import suggest_for_open_items
from tests.operations.deploy.commands import run_bevel_tui
from tests.operations.simulated_runs import make_options

pytestmark = [pytest.mark.sandbox, pytest.mark.asyncio(loop_scope="module")]

NETWORK = api.load("besu-two-clusters")
CONTEXTS = [cluster.context for cluster in NETWORK.clusters]
SPACE = "supplychain-bes"
VALIDATOR_KEYS = ObjectRef("v1", "Secret", "besu-node-validator-2-keys", SPACE)
MEMBER_KEYS = ObjectRef("v1", "Secret", "besu-node-member-carrier-1-keys", "carrier-bes")
RECORDS = ("bevel-tui-besu-two-clusters", "bevel-tui-besu-two-clusters.founding")
KEY = pyrage.x25519.Identity.generate()


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def running(tmp_path_factory: pytest.TempPathFactory):
    domains = [cluster.domain for cluster in NETWORK.clusters if cluster.domain]
    folder = tmp_path_factory.mktemp("sandbox")
    async with serve([ClusterSpec(name) for name in CONTEXTS], speed=50, state_dir=folder, domains=domains) as running:
        await deploy(running)
        yield running


async def deploy(running: RunningSandbox, network=NETWORK) -> None:
    last = [event async for event in api.deploy(network, make_options(running))][-1]
    assert isinstance(last, RunFinished) and last.exit_code == 0, last


async def backup(running: RunningSandbox, folder: Path) -> tuple[int, str, str]:
    options = ("--to", str(KEY.to_public()), "-o", str(folder))
    return await run_bevel_tui(running, "backup", "--preset", "besu-two-clusters", *options)


def saved(folder: Path) -> dict[str, set[str]]:
    """The names of the objects in each file."""
    backups = {file.name: api.unseal_backup(file.read_bytes(), [str(KEY).encode()]) for file in folder.iterdir()}
    return {name: {obj["metadata"]["name"] for obj in one.objects} for name, one in backups.items()}


@pytest.mark.repeated
async def test_the_suggested_command_creates_a_key_that_opens_the_backup(running, tmp_path) -> None:
    _, *words = shlex.split(suggest_for_open_items(NETWORK, None)["back-up"].command)
    line = (sys.executable, "-m", "bevel_tui", *words, "--kubeconfig", running.kubeconfig, "--yes")
    process = await asyncio.create_subprocess_exec(*line, cwd=tmp_path, stdout=-1, stderr=-2)
    output, _ = await process.communicate()
    assert process.returncode == 0, output
    key = (tmp_path / "backup-key.txt").read_bytes()
    opened = {api.unseal_backup(file.read_bytes(), [key]).organization for file in tmp_path.glob("*.age")}
    assert opened == {"supplychain", "carrier"}


@pytest.mark.repeated
async def test_a_second_backup_with_fewer_keys_keeps_the_first_and_says_so(
    running: RunningSandbox, tmp_path: Path
) -> None:
    folder = tmp_path / "backups"
    code, listed, _ = await backup(running, folder)
    assert (code, listed.splitlines()[-1]) == (0, "Backed up the keys of supplychain and carrier.")
    first = saved(folder)
    async with await KubeClient.connect(CONTEXTS[0], str(running.kubeconfig)) as client:
        key = await client.get(VALIDATOR_KEYS)
        await client.delete(VALIDATOR_KEYS)
        code, _, told = await backup(running, folder)
        assert code == 1 and f"Secret {SPACE}/{VALIDATOR_KEYS.name} is missing" in told
        second = saved(folder)
        assert first.items() < second.items() and len(second) == 2 * len(first)

        (tmp_path / "key").write_text(str(KEY))
        file = next(name for name, names in first.items() if VALIDATOR_KEYS.name in names)
        code, told, _ = await run_bevel_tui(running, "restore", str(folder / file), "--key", str(tmp_path / "key"))
        assert code == 0 and told.startswith("1 of ")
        restored = await client.get(VALIDATOR_KEYS)
        assert restored is not None and key is not None and restored["data"] == key["data"]


@pytest.mark.repeated
async def test_a_lost_organization_comes_back_into_a_changed_network(running: RunningSandbox, tmp_path: Path) -> None:
    """Meanwhile, its backup is missing, and the records of the network are newer than its last one."""
    await backup(running, tmp_path / "old")
    grown = NETWORK.model_dump(by_alias=True, exclude_unset=True)
    grown["organizations"][0]["besu"]["members"] = 2
    await deploy(running, Network.model_validate(grown))
    async with await KubeClient.connect(CONTEXTS[1], str(running.kubeconfig)) as client:
        records = [await client.get(ObjectRef("v1", "ConfigMap", name, "bevel-tui")) for name in RECORDS]
        key = await client.get(MEMBER_KEYS)
        await delete_namespace(client, "carrier-bes")

        code, listed, told = await backup(running, tmp_path / "new")
        assert code == 1 and "carrier-bes" in told and "bevel-tui restore FILE" in told
        assert "objects from supplychain" in listed and "Backed up" not in listed
        assert len(saved(tmp_path / "new")) == 1

        (tmp_path / "key").write_text(str(KEY))
        file = next(name for name, names in saved(tmp_path / "old").items() if MEMBER_KEYS.name in names)
        code, _, told = await run_bevel_tui(
            running, "restore", str(tmp_path / "old" / file), "--key", str(tmp_path / "key")
        )
        assert code == 0, told
        after = [await client.get(ObjectRef("v1", "ConfigMap", name, "bevel-tui")) for name in RECORDS]
        assert after == records
        restored = await client.get(MEMBER_KEYS)
        assert restored is not None and key is not None and restored["data"] == key["data"]
    await deploy(running, Network.model_validate(grown))


async def delete_namespace(client: KubeClient, name: str) -> None:
    await client.delete(ObjectRef("v1", "Namespace", name))
    async for change, _ in client.watch("v1", "Namespace"):
        if change in {"SYNCED", "DELETED"} and await client.get(ObjectRef("v1", "Namespace", name)) is None:
            break
