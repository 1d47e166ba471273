"""The simulated DNS administrator, who creates records for the gateways of all networks in a cluster."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.save import dump
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve

pytestmark = pytest.mark.sandbox

NAMESPACE = "bevel-tui"


def build_gateway(name: str, image: str) -> list[dict[str, Any]]:
    labels = {"app": name}
    container = {"name": name, "image": image, "ports": [{"containerPort": 443}]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    metadata = {"name": name, "namespace": NAMESPACE}
    return [
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": metadata,
            "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
        },
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": metadata,
            "spec": {"type": "LoadBalancer", "selector": labels, "ports": [{"port": 443}]},
        },
    ]


async def read_address(client: KubeClient, service: str) -> str | None:
    ready_service = await client.get(ObjectRef("v1", "Service", service, NAMESPACE)) or {}
    ingress = ready_service.get("status", {}).get("loadBalancer", {}).get("ingress") or [{}]
    return ingress[0].get("ip")


async def test_domains_lead_to_the_gateways_of_their_networks(tmp_path: Path) -> None:
    gateways = {"fabric-one-cluster": "haproxy", "besu-two-clusters": "ambassador"}
    images = {"haproxy": "quay.io/jcmoraisjr/haproxy-ingress:1", "ambassador": "docker.io/emissaryingress/emissary:4"}
    async with serve([ClusterSpec("bevel-east")], speed=50, state_dir=tmp_path) as running:
        names = running.runtime.world.names  # type: ignore[attr-defined]
        async with await KubeClient.connect("bevel-east", str(running.kubeconfig)) as client:
            await client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
            for gateway, image in images.items():
                for obj in build_gateway(gateway, image):
                    await client.create(obj)
            for preset in gateways:
                text = (
                    dump(api.load(preset))
                    .replace("domain: east.", f"domain: {preset}.")
                    .replace("external-dns", "manual")
                )
                metadata = {"name": f"bevel-tui-{preset}", "namespace": NAMESPACE}
                data = {"network.yaml": text, "cluster": "east"}
                await client.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
            async with asyncio.timeout(60):
                for preset, gateway in gateways.items():
                    while (address := await read_address(client, gateway)) is None:
                        await asyncio.sleep(0.1)
                    while names.addresses(f"peer.{preset}.example.test") != [address]:
                        await asyncio.sleep(0.1)
