"""A backup on simulated clusters that a firewall separates."""

import asyncio

import pyrage
import pytest

from bevel_tui import api
from bevel_tui.backup import save_volumes
from bevel_tui.backup.backup_folder import BackupOptions, write_backups
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.errors import BevelError
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


async def cut_off_last_cluster(whole, running, answer):
    """Return once `status` would show the split with this answer."""
    await activate_fault(running.runtime.world, running.clusters, f"partition:{whole.clusters[-1].context}")
    while True:
        await asyncio.sleep(2)
        snapshot = await api.snapshot([whole], kubeconfig=str(running.kubeconfig), probe=True)
        health = evaluate_health(snapshot, snapshot.networks[0])
        if health.is_split and health.quorums[0].answer == answer:
            return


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
