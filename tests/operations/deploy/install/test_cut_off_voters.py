"""Backups and deployments on simulated clusters that a firewall separates."""

import asyncio
from contextlib import asynccontextmanager

import pyrage
import pytest

from bevel_tui import api
from bevel_tui.backup import save_volumes
from bevel_tui.backup.backup_folder import BackupOptions, write_backups
from bevel_tui.clusters.nodes import node_stops
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.errors import BevelError
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import with_deployed_copy
from tests.network.documents import BESU, FABRIC, build_network, with_values
from tests.operations.deploy.absence.outages import TRADE
from tests.operations.simulated_runs import make_options
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


def spread_besu(east, west):
    counts = [(f"organizations.{n}.besu", {"validators": count, "members": 0}) for n, count in enumerate((east, west))]
    periods = [("platform.block_period", 1), ("platform.empty_block_period", 2)]
    return with_values(BESU, ("gateway", {"type": "haproxy"}), *periods, *counts)


def spread_fabric(east, west):
    counts = [(f"organizations.{n}.fabric", {"orderers": count, "peers": 1}) for n, count in enumerate((east, west))]
    return with_values(FABRIC, *counts)


async def cut_off_last_cluster(whole, running, answer):
    """Return once `status` would show the split with this answer."""
    await activate_fault(running.runtime.world, running.clusters, f"partition:{whole.clusters[-1].context}")
    while True:
        await asyncio.sleep(2)
        snapshot = await api.snapshot([whole], kubeconfig=str(running.kubeconfig), probe=True)
        health = evaluate_health(snapshot, snapshot.networks[0])
        if health.is_split and health.quorums[0].answer == answer:
            return


@asynccontextmanager
async def separate_clusters(whole, folder, answer):
    """Deploy, cut the clusters apart, and yield the run's options."""
    specs, domains = [ClusterSpec(c.context) for c in whole.clusters], [c.domain for c in whole.clusters]
    async with serve(specs, speed=50, state_dir=folder / "state", domains=domains) as running:
        options = make_options(running)
        assert [event async for event in api.deploy(whole, options)][-1].exit_code == 0
        await cut_off_last_cluster(whole, running, answer)
        yield options


async def expect_only_cut_off_voter_saved(whole, kubeconfig, folder, needed, cut_off):
    """Return the error's further lines, which say what a recovery would be missing."""
    key = str(pyrage.x25519.Identity.generate().to_public())
    backup = BackupOptions(
        recipients=[key], folder=folder, volumes="copy", releases=(needed, cut_off), kubeconfig=kubeconfig
    )
    with pytest.MonkeyPatch.context() as monkeypatch, pytest.raises(BevelError) as raised:
        monkeypatch.setattr(save_volumes, "_SKIP_SECONDS", 0.0)
        await write_backups(whole, backup, Cancellation(), tell=print, warn=print)
    assert raised.value.exit_code == 1
    skipped, *further_lines = raised.value.details
    assert f"{needed}-0 is not saved" in skipped
    assert skipped.endswith(f"{whole.organizations[-1].name}/{cut_off} is cut off.")
    (archive,) = folder.glob("*.tar.gz.age")
    assert cut_off in archive.name
    return further_lines


@with_deployed_copy(TRADE)
async def test_a_backup_skips_the_needed_orderer_and_saves_the_one_that_is_cut_off(deployed, tmp_path):
    await cut_off_last_cluster(deployed.network, deployed.sandbox, "yes")
    voters = ("orderer1", "orderer-bank-1")
    kubeconfig = deployed.options.kubeconfig
    assert await expect_only_cut_off_voter_saved(deployed.network, kubeconfig, tmp_path / "backup", *voters) == []


@pytest.mark.repeated
@in_virtual_time
async def test_a_backup_skips_the_needed_validator_and_saves_the_one_that_is_cut_off(tmp_path):
    whole = build_network(spread_besu(3, 1))
    async with separate_clusters(whole, tmp_path, "yes") as options:
        voters = ("validator-1", "validator-carrier-1")
        _, missing = await expect_only_cut_off_voter_saved(whole, options.kubeconfig, tmp_path / "backup", *voters)
    assert missing.startswith("A recovery needs the volumes of supplychain/validator-1,")


@pytest.mark.repeated
@pytest.mark.parametrize("document", [spread_fabric(2, 2), spread_besu(2, 2)], ids=["fabric", "besu"])
@in_virtual_time
async def test_a_change_reaches_every_voter_while_none_has_a_quorum(document, tmp_path, monkeypatch):
    monkeypatch.setenv("B", "a-long-password")
    monkeypatch.setattr(node_stops, "TIMEOUT_SECONDS", 20.0)
    role = "orderer" if document["platform"]["type"] == "fabric" else "validator"
    after = build_network(with_values(document, ("pods", {"roles": {role: {"labels": {"team": "ledger"}}}})))
    async with separate_clusters(build_network(document), tmp_path, "no") as options:
        events = [event async for event in api.deploy(after, options)]
    changed = [e.step for e in events if e.type == "step-finished" and e.outcome == "ok" and f"/{role}" in e.step]
    assert (len(changed), events[-1].exit_code) == (4, 0)
