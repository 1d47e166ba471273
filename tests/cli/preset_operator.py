"""Edits and deploys a preset through the CLI, with a process for each command."""

from __future__ import annotations

import copy
import json
import subprocess
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import yaml

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.simulation import CONFIGMAP_KEY, CONFIGMAP_NAME, CONFIGMAP_NAMESPACE, Simulation
from bevel_tui.records.steps import ObjectRef

Run = Callable[..., subprocess.CompletedProcess[str]]
KINDS = [
    ("v1", "Namespace"), ("v1", "ConfigMap"), ("v1", "Secret"), ("v1", "Service"), ("v1", "Pod"),
    ("v1", "PersistentVolumeClaim"), ("apps/v1", "StatefulSet"), ("apps/v1", "Deployment"), ("batch/v1", "Job"),
    ("storage.k8s.io/v1", "StorageClass"), ("getambassador.io/v3alpha1", "Mapping"),
    ("getambassador.io/v3alpha1", "TCPMapping"),
]  # fmt: skip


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
