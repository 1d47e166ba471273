"""Edits and deploys a preset through the CLI, and checks which objects have changed."""

from __future__ import annotations

import asyncio
import copy
import json
import subprocess
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import yaml

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.plan.observed import fingerprints, volume_marks
from bevel_tui.records.simulation import CONFIGMAP_KEY, CONFIGMAP_NAME, CONFIGMAP_NAMESPACE, Simulation
from bevel_tui.records.steps import ObjectRef

Run = Callable[..., subprocess.CompletedProcess[str]]
CONTEXTS = ("bevel-east", "bevel-west")
KINDS = [
    ("v1", "Namespace"), ("v1", "ConfigMap"), ("v1", "Secret"), ("v1", "Service"), ("v1", "Pod"),
    ("v1", "PersistentVolumeClaim"), ("apps/v1", "StatefulSet"), ("apps/v1", "Deployment"), ("batch/v1", "Job"),
    ("storage.k8s.io/v1", "StorageClass"), ("getambassador.io/v3alpha1", "Mapping"),
    ("getambassador.io/v3alpha1", "TCPMapping"),
]  # fmt: skip
#: what every change of a network writes: its own inventory
OURS = "bevel-tui"

Versions = dict[tuple[str, str, str, str], dict[str, Any]]


async def _versions(kubeconfig: str) -> Versions:
    found = {}
    for context in CONTEXTS:
        async with await KubeClient.connect(context, kubeconfig) as client:
            for api_version, kind in KINDS:
                try:
                    listed = await client.list(api_version, kind)
                except ApiError as error:
                    assert error.status == 404
                    continue
                for obj in listed:
                    meta = obj["metadata"]
                    if meta.get("namespace") not in {"kube-system", "kube-node-lease", OURS}:
                        found[context, kind, meta.get("namespace", ""), meta["name"]] = obj
    return found


class Operator:
    """Runs commands on one preset file."""

    def __init__(self, bevel: Run, kubeconfig: str, folder: Path, document: Mapping[str, Any]) -> None:
        self.bevel = bevel
        self.kubeconfig = kubeconfig
        self.document = copy.deepcopy(dict(document))
        self.path = folder / f"{document['name']}.yaml"

    def __call__(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        self.path.write_text(yaml.safe_dump(self.document))
        return self.bevel(*arguments, "--preset", str(self.path), "--kubeconfig", self.kubeconfig)

    def diff(self, *arguments: str) -> dict[str, dict[str, Any]]:
        result = self("plan", "--exit-code", "-o", "json", *arguments)
        assert result.returncode in {0, 2, 6}, result.stderr
        rows = json.loads(result.stdout)["changes"]
        assert (result.returncode == 0) == (not rows)
        return {row["step"]: row for row in rows}

    def deploy(self, *arguments: str) -> list[dict[str, Any]]:
        result = self("--yes", "-o", "jsonl", *arguments)
        assert result.returncode == 0, result.stdout[-3000:] + result.stderr
        return [json.loads(line) for line in result.stdout.splitlines()]

    def refused(self, *words: str) -> None:
        """Assert that both the plan and the deployment exit with code 2, and change nothing."""
        before = read_resource_versions(self.kubeconfig)
        for command in (("--yes",), ("plan", "--diff")):
            result = self(*command)
            assert result.returncode == 2, result.stdout + result.stderr
            for word in words:
                assert word in result.stdout + result.stderr, result.stdout + result.stderr
        assert read_resource_versions(self.kubeconfig) == before


def read_resource_versions(kubeconfig: str) -> Versions:
    return asyncio.run(_versions(kubeconfig))


def list_changed_objects(before: Versions, after: Versions) -> tuple[set[str], set[str], set[str]]:
    """Objects added, changed and gone, as ``kind namespace/name``.

    What follows every node is left out: the gateway's ports, Helm's records of the policies, and the fingerprints.
    """

    def words(keys: Any) -> set[str]:
        own = [key for key in keys if "emissary-ingress" not in key[3] and ".ledger-policies." not in key[3]]
        return {f"{kind} {space}/{name}" for _, kind, space, name in own}

    return (
        words(after.keys() - before.keys()),
        words(key for key in before.keys() & after.keys() if _is_changed(before[key], after[key])),
        words(before.keys() - after.keys()),
    )


def _is_changed(old: dict[str, Any], new: dict[str, Any]) -> bool:
    """Whether the object was written. After a new fingerprint or mark of a volume, the rest of its content decides."""
    old, new = copy.deepcopy(old), copy.deepcopy(new)
    marks = [
        [
            obj["metadata"].get("annotations", {}).pop(name, None)
            for name in (fingerprints.ANNOTATION, volume_marks.ANNOTATION)
        ]
        for obj in (old, new)
    ]
    if marks[0] != marks[1]:
        for obj in (old, new):
            obj["metadata"] |= {"resourceVersion": "", "managedFields": []}
    return old != new


def read_release_actions(events: list[dict[str, Any]]) -> dict[str, str]:
    return {e["release"]: e["action"] for e in events if e["type"] == "release-applied"}


async def find_gateway_address(kubeconfig: str, port: int) -> str:
    """The loopback address of a port of the founder's gateway."""
    async with await KubeClient.connect("bevel-east", kubeconfig) as client:
        found = await client.get(ObjectRef("v1", "ConfigMap", CONFIGMAP_NAME, CONFIGMAP_NAMESPACE))
        service = await client.get(ObjectRef("v1", "Service", "emissary-ingress", "ambassador"))
    assert found is not None
    assert service is not None
    address = service["status"]["loadBalancer"]["ingress"][0]["ip"]
    return Simulation.model_validate_json(found["data"][CONFIGMAP_KEY]).dial[f"{address}:{port}"]


async def _rpc(kubeconfig: str, release: str, method: str) -> Any:
    """Call the administration API of one of the founder's nodes. A temporary route replaces a port-forward."""
    import aiohttp

    target, host = await find_gateway_address(kubeconfig, 80), "administration.east.example.test"
    ref = ObjectRef("getambassador.io/v3alpha1", "Mapping", "administration", "ambassador")
    async with await KubeClient.connect("bevel-east", kubeconfig) as client, aiohttp.ClientSession() as session:
        chart = "quorum-node" if method.startswith("istanbul") else "besu-node"
        services = (service["metadata"] for service in await client.list("v1", "Service"))
        backend = next(f"{m['name']}.{m['namespace']}:8548" for m in services if m["name"] == f"{chart}-{release}")
        metadata = {"name": ref.name, "namespace": ref.namespace}
        spec = {"hostname": host, "prefix": "/", "service": backend}
        await client.create({"apiVersion": ref.api_version, "kind": ref.kind, "metadata": metadata, "spec": spec})
        body = {"jsonrpc": "2.0", "method": method, "params": ["latest"], "id": 1}
        try:
            while True:
                async with session.post(f"http://{target}/", json=body, headers={"Host": host}) as answer:
                    if answer.status != 404:  # the gateway has seen the route
                        return (await answer.json())["result"]
                await asyncio.sleep(0.05)
        finally:
            await client.delete(ref)


def count_validators(
    kubeconfig: str, node: str = "validator-1", method: str = "qbft_getValidatorsByBlockNumber"
) -> int:
    """The number of validators, according to one of the founder's nodes."""
    return len(asyncio.run(_rpc(kubeconfig, node, method)))
