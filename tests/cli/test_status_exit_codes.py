"""`status` exits with 0 only if it has seen the ledger work, whatever a deployment or another company is doing."""

from __future__ import annotations

import asyncio
import json
import time
from datetime import UTC, datetime

import pytest
from click.testing import CliRunner

from bevel_tui.cli import cli
from bevel_tui.records.objects import KubeObject
from tests.cli.virtual_commands import run_command
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE
from tests.sequences.shell import Shell


async def read_status(kubeconfig, options="", preset=TRADE):
    """Return the exit code, the network's state and the whole document."""
    line = f"bevel-tui status {preset} --kubeconfig {kubeconfig} -o json {options}"
    result = await Shell(asyncio.get_running_loop()).run(line)
    document = json.loads(result.output[result.output.index("{\n") :])
    return result.code, document["network_states"]["trade"], document


async def scale(deployed, cluster, role, replicas):
    client = deployed.sandbox.runtime.world.sites[f"bevel-{cluster}"].client
    for node in map(KubeObject, await client.list("apps/v1", "StatefulSet")):
        if role in node.name:
            await client.patch(node.ref, {"spec": {"replicas": replicas}})


async def hold_lease(deployed):
    """Take the network's Lease, as a deployment does. It lasts for a minute."""
    renewed = datetime.fromtimestamp(time.time(), UTC).strftime("%Y-%m-%dT%H:%M:%S.000000Z")
    lease = {
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {"name": "bevel-tui-trade", "namespace": "bevel-tui"},
        "spec": {"holderIdentity": "another run", "renewTime": renewed, "leaseDurationSeconds": 60},
    }
    await deployed.sandbox.runtime.world.sites["bevel-east"].client.apply(lease)


@with_deployed_copy(TRADE)
async def test_ready_pods_are_no_evidence(deployed):
    code, state, document = await read_status(deployed.sandbox.kubeconfig, "--no-checks")
    assert (code, state, document["state"]) == (9, "unknown", "unknown")
    await run_command(f"bevel-tui diagnose {TRADE} --kubeconfig {deployed.sandbox.kubeconfig} --no-checks", 0)


@with_deployed_copy(TRADE)
async def test_a_stopped_or_deleted_network_has_its_own_code(deployed):
    kubeconfig = deployed.sandbox.kubeconfig
    await run_command(f"bevel-tui destroy {TRADE} --kubeconfig {kubeconfig} --yes")
    assert (await read_status(kubeconfig))[:2] == (9, "stopped")
    await run_command(f"bevel-tui destroy {TRADE} --kubeconfig {kubeconfig} --yes --purge-data")
    assert (await read_status(kubeconfig))[:2] == (9, "absent")


@with_deployed_copy(TRADE)
async def test_a_run_explains_a_state_but_hides_no_outage(deployed):
    kubeconfig = deployed.sandbox.kubeconfig
    await hold_lease(deployed)
    assert (await read_status(kubeconfig))[:2] == (0, "deploying")

    await scale(deployed, "west", "peer", 0)
    await asyncio.sleep(10)
    code, state, document = await read_status(kubeconfig)
    assert (code, state, document["ledgers"][0]["not_from"]) == (7, "degraded", ["carrier"])

    for cluster in ("west", "north"):
        await scale(deployed, cluster, "orderer", 0)
    await asyncio.sleep(10)
    await hold_lease(deployed)
    output = await run_command(f"bevel-tui status {TRADE} --kubeconfig {kubeconfig}", 7)
    assert " Down " in output.splitlines()[0]
    assert "◐ A bevel-tui run is changing the network." in output.splitlines()


@pytest.mark.parametrize("arguments", [["--wait", "--no-checks"], ["--wait", "--snapshot", TRADE], ["--timeout", "1m"]])
def test_options_that_cannot_wait_are_refused(arguments):
    result = CliRunner().invoke(cli, ["status", *arguments], prog_name="bevel-tui")
    assert (result.exit_code, "--wait" in result.output.splitlines()[-1]) == (2, True), result.output
