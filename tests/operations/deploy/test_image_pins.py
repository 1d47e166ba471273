"""A chaincode's servers keep the digest that first ran, whatever happens to the tag."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.plan.observed.image_pins import parse_image_id
from bevel_tui.records.events import CheckDone, ReleaseApplied
from bevel_tui.records.objects import Pod
from bevel_tui.records.steps import ObjectRef
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.docs.pages import ROOT

PRESET = str(ROOT / "tests" / "sandbox" / "fabric_with_chaincode.yaml")
IMAGE = "example.test/assets:1"
MOVED = f"sha256:{'ab' * 32}"
NAMESPACES = {"bevel-east": "supplychain-net", "bevel-west": "carrier-net"}


async def list_servers(deployed: DeployedNetwork, name: str = "assets") -> list[Pod]:
    servers = []
    for context, namespace in NAMESPACES.items():
        async with await KubeClient.connect(context, deployed.options.kubeconfig) as client:
            pods = map(Pod, await client.list("v1", "Pod", namespace))
            servers += [pod for pod in pods if pod.name.startswith(f"cc-{name}") and not pod.has_ended]
    return servers


async def read_images(deployed: DeployedNetwork, name: str = "assets") -> set[str]:
    return {pod.pod_spec.containers[0].image for pod in await list_servers(deployed, name)}


async def delete_servers(deployed: DeployedNetwork, name: str, *, with_deployment: bool = False) -> None:
    for pod in await list_servers(deployed, name):
        context = next(context for context, namespace in NAMESPACES.items() if namespace == pod.namespace)
        deployment = ObjectRef("apps/v1", "Deployment", pod.workload.name, pod.namespace)
        async with await KubeClient.connect(context, deployed.options.kubeconfig) as client:
            await client.delete(deployment if with_deployment else pod.ref)
    await asyncio.sleep(10)


async def deploy(deployed: DeployedNetwork, network, outcome: str = "ok", **options) -> list:
    events = [event async for event in api.deploy(network, replace(deployed.options, **options))]
    assert events[-1].outcome == outcome, events[-1]
    return events


def list_applied(events: list) -> list[str]:
    return [event.release for event in events if isinstance(event, ReleaseApplied)]


async def check_images(deployed: DeployedNetwork, network) -> dict[str, tuple[str, str | None]]:
    options = replace(deployed.options, vantage="both")
    results = [event.result async for event in api.check(network, options) if isinstance(event, CheckDone)]
    return {result.target: (result.status, result.code) for result in results if result.id == "image-digest"}


@with_deployed_copy(PRESET)
async def test_a_moved_tag_is_reported_and_changes_no_code(deployed: DeployedNetwork) -> None:
    world = deployed.sandbox.runtime.world
    (pinned,) = await read_images(deployed)
    assert pinned.startswith(f"{IMAGE}@sha256:")
    assert await check_images(deployed, deployed.network) == {IMAGE: ("ok", None)}

    world.pushed[IMAGE] = MOVED
    assert list_applied(await deploy(deployed, deployed.network)) == []
    assert await check_images(deployed, deployed.network) == {IMAGE: ("warning", "image-moved")}
    await delete_servers(deployed, "assets", with_deployment=True)
    await deploy(deployed, deployed.network)
    assert await read_images(deployed) == {pinned}

    world.unpullable.add(IMAGE)
    assert await check_images(deployed, deployed.network) == {IMAGE: ("skipped", None)}


@pytest.mark.parametrize(
    ("image", "image_id", "digest"),
    [
        ("example.test/a:1", f"example.test/a@{MOVED}", MOVED),
        ("docker.io/library/a:1", f"docker-pullable://a@{MOVED}", MOVED),
        ("localhost:5001/a", f"localhost:5001/a@{MOVED}", MOVED),
        ("example.test/a:1", f"mirror.test/a@{MOVED}", ""),
        ("example.test/a:1", MOVED, ""),
        ("example.test/a:1", "", ""),
    ],
)
def test_only_a_digest_of_the_same_repository_can_be_pulled(image: str, image_id: str, digest: str) -> None:
    assert parse_image_id(image, image_id) == digest
