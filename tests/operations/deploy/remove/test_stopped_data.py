"""What `destroy` keeps with the ledger's data, and what a later purge removes."""

from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.kubernetes_objects.volume_marks import ANNOTATION, read_mark
from bevel_tui.records.steps import ObjectRef, SecretStep
from tests.deployed import with_deployed_copy

TINY = str(Path(__file__).parents[3] / "faults" / "tiny.yaml")


async def destroy(deployed, **options):
    events = [event async for event in api.destroy(deployed.network, replace(deployed.options, **options))]
    assert events[-1].outcome == "ok", events[-1]


@with_deployed_copy(TINY)
async def test_destroy_records_which_images_used_each_volume(deployed):
    async with await KubeClient.connect("bevel-east", deployed.options.kubeconfig) as client:
        (claim,) = await client.list("v1", "PersistentVolumeClaim", "alpha-bes")
        images = read_mark(claim, None).opened
        reference = ObjectRef("v1", "PersistentVolumeClaim", claim["metadata"]["name"], "alpha-bes")
        await client.patch(reference, {"metadata": {"annotations": {ANNOTATION: None}}})  # as an older version left it

        await destroy(deployed)

        mark = read_mark(await client.get(reference), None)
        assert images and mark is not None and mark.opened == images


@with_deployed_copy(TINY)
async def test_purging_a_stopped_network_deletes_its_records(deployed):
    async with await KubeClient.connect("bevel-east", deployed.options.kubeconfig) as client:

        async def has_records():
            config_maps = await client.list("v1", "ConfigMap", "bevel-tui")
            return any("tiny" in config_map["metadata"]["name"] for config_map in config_maps)

        await destroy(deployed)
        assert await has_records()
        await destroy(deployed, purge_data=True)
        assert not await has_records()


@pytest.mark.looptime(start=0)
@pytest.mark.parametrize(("fixed_reason", "is_kept"), [("it encrypts the keys", True), ("", False)])
async def test_destroy_keeps_only_secrets_that_the_data_depends_on(harness, fixed_reason, is_kept):
    step = SecretStep(
        id="west/beta/secret/password",
        cluster="west",
        namespace="beta",
        needs=("west/beta",),
        name="password",
        data=(("password", "example"),),
        fixed_reason=fixed_reason,
    )
    harness.plan = type(harness.plan)((*harness.plan.steps, step))
    for command in ("deploy", "destroy"):
        assert (await harness.run(command))[-1].exit_code == 0
    assert (("v1", "Secret", "beta", "password") in harness.clusters["west"].objects) == is_kept
