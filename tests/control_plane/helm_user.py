"""A user who installs networks with helm and kubectl on real control planes."""

from __future__ import annotations

import asyncio
import base64
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.survey.providers import find_gateways
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.gateways.external_dns_annotations import OLD_ANNOTATION
from bevel_tui.records.labels import HOME
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from tests.control_plane.planes import ControlPlane, write_kubeconfig
from tests.interop.adoption.manual_installation import HelmUser

#: kind, namespace, name, and what must not change of it
Facts = dict[tuple[str, str, str], Any]


#: what people replace in the READMEs' values by the address of the cluster's API server, which Vault asks about tokens
_SERVER = ("https://yourkubernetes.com", "https://kubernetes.url")


class ControlPlaneUser(HelmUser):
    """Clusters are shared between tests: a gateway that a cluster has is used again."""

    async def install(self, step: ReleaseStep, files: Mapping[str, bytes] | None = None) -> None:
        """Also fill in the address of the API server."""
        filled = dict.fromkeys(_SERVER, self.box.clients[step.cluster].server)
        await super().install(replace(step, values=_filled(step.values, filled)), files)

    async def gateway(self, context: str, kind: str, edition: str | None = None) -> None:
        if not await self._gateways(context, kind):
            # both editions in one cluster would own the same CustomResourceDefinitions
            await super().gateway(context, kind, "edge-stack" if kind == "ambassador" else edition)
        await self._lead(context, kind)

    async def ready(self, context: str, namespace: str, seconds: float = 240, *, jobs: bool = False) -> None:
        """Jobs that wait for Vault's roles are repeated after 10, 20, 40 and 80 seconds: the controller is real."""
        await super().ready(context, namespace, seconds, jobs=jobs)

    async def name(self, context: str, domain: str) -> None:
        """`gateway` creates the record."""

    async def _gateways(self, context: str, kind: str = "") -> list[tuple[str, ObjectRef]]:
        services = await self.box.clients[context].list("v1", "Service")
        return [
            (one.kind, ObjectRef("v1", "Service", one.service, one.namespace))
            for one in find_gateways(services)
            if one.address and kind in ("", one.kind)
        ]

    async def _lead(self, context: str, kind: str) -> None:
        """Lead the cluster's domain to this gateway: external-dns makes the record."""
        async with asyncio.timeout(60):
            while not await self._gateways(context, kind):
                await asyncio.sleep(0.1)
        chosen = None
        for found, service in await self._gateways(context):
            names = None
            if found == kind and chosen is None:
                chosen, names = service, f"*.{context}.example.test"
            patch = {"metadata": {"annotations": {OLD_ANNOTATION: names}}}
            await self.box.clients[context].patch(service, patch)


def _filled(values: Any, known: Mapping[str, str]) -> Any:
    if isinstance(values, Mapping):
        return {key: _filled(value, known) for key, value in values.items()}
    return known.get(values, values) if isinstance(values, str) else values


@asynccontextmanager
async def open_control_plane_user(folder: Path, planes: Sequence[ControlPlane]) -> AsyncIterator[ControlPlaneUser]:
    """Yield a user with a kubeconfig for these clusters, and delete the user's networks afterwards.

    The READMEs' networks cannot coexist, because they use the same gateway ports and StorageClass names.
    """
    kubeconfig = write_kubeconfig(folder / "kubeconfig", planes)
    clients = {plane.name: await KubeClient.connect(plane.name, str(kubeconfig)) for plane in planes}
    box: Any = SimpleNamespace(clients=clients, kubeconfig=kubeconfig)
    try:
        yield ControlPlaneUser(box, folder / "charts")
    finally:
        await asyncio.gather(*map(_emptied, clients.values()))
        for client in clients.values():
            await client.close()


async def _emptied(client: KubeClient) -> None:
    """Delete the namespaces of ledgers and of inventories, and wait until they are gone."""
    endings = (HOME, *(f"-{record.namespace_suffix}" for record in PLATFORMS.values()))
    names = [one["metadata"]["name"] for one in await client.list("v1", "Namespace")]
    going = [ObjectRef("v1", "Namespace", name) for name in names if name.endswith(endings)]
    for one in await client.list("storage.k8s.io/v1", "StorageClass"):
        if "meta.helm.sh/release-name" in (one["metadata"].get("annotations") or {}):
            going.append(ObjectRef("storage.k8s.io/v1", "StorageClass", one["metadata"]["name"]))
    for ref in going:
        await client.delete(ref)
    async with asyncio.timeout(120):
        for ref in going:
            while await client.get(ref) is not None:
                await asyncio.sleep(0.2)


async def describe_network(user: HelmUser, namespaces: Sequence[str]) -> Facts:
    """Names, ports and certificates of a network: its workloads, its Services with their ports, and its Secrets."""
    found: Facts = {}
    for client in user.box.clients.values():
        for namespace in namespaces:
            for kind in ("StatefulSet", "Deployment"):
                for one in await client.list("apps/v1", kind, namespace):
                    found[kind, namespace, one["metadata"]["name"]] = one["metadata"]["uid"]
            for one in await client.list("v1", "Service", namespace):
                ports = [(port["port"], port.get("nodePort")) for port in one["spec"].get("ports") or ()]
                found["Service", namespace, one["metadata"]["name"]] = ports
            for one in await client.list("v1", "Secret", namespace):
                if one["type"] != "helm.sh/release.v1":
                    data = {key: base64.b64decode(text) for key, text in (one.get("data") or {}).items()}
                    found["Secret", namespace, one["metadata"]["name"]] = data
    return found
