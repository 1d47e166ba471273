"""For one broken network, `check`, `status`, `diagnose`, the dashboard and `deploy` give the same cause and the same fix."""

import asyncio

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.plan.observed.stored_records import inventory_ref
from bevel_tui.records.errors import ExitCode
from tests.deployed import with_deployed_copy
from tests.sequences.shell import Shell

PRESET = "fabric-two-clusters"


async def run(deployed, command):
    line = f"bevel-tui {command} {PRESET} --kubeconfig {deployed.sandbox.kubeconfig}"
    return await Shell(asyncio.get_running_loop()).run(line)


@with_deployed_copy(PRESET)
async def test_check_needs_no_right_to_store_its_result(deployed, monkeypatch):
    refused = []
    patch = KubeClient.patch

    async def refuse_inventory(client, ref, *arguments, **options):
        if ref == inventory_ref(PRESET):
            refused.append(client.context)
            raise ApiError(403, "Forbidden", "cannot patch configmaps")
        return await patch(client, ref, *arguments, **options)

    monkeypatch.setattr(KubeClient, "patch", refuse_inventory)
    assert ((await run(deployed, "check")).code, len(refused)) == (ExitCode.OK, 2)
