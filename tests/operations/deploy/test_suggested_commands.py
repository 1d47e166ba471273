"""Printed commands that change an object of another owner. The real kubectl runs them, and the owner's content stays."""

import asyncio
import base64
import json
import os
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.operations.deploy.admission.volumes import PatchDryRun, _check_expansion
from bevel_tui.operations.deploy.dns.gateway_step import _advise_ports
from bevel_tui.plan.observed.observed_state import ObservedState, OneObject
from bevel_tui.plan.planned_claims import PlannedClaim
from bevel_tui.records.gateways.external_dns_annotations import advise_credentials
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import AddressStep, ObjectRef
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
from tests.tools import binaries

pytestmark = pytest.mark.sandbox


@pytest.fixture
async def client(tmp_path):
    async with SimulatedCluster("east") as cluster:
        kubeconfig = write_kubeconfig([cluster], tmp_path / "kubeconfig")
        async with await KubeClient.connect("east", str(kubeconfig)) as connected:
            yield connected


@pytest.fixture
def paste(tmp_path):
    """Run the commands of a sentence in a shell."""
    try:
        path = f"{binaries.kubectl().parent}{os.pathsep}{os.environ['PATH']}"
    except binaries.BinaryMissingError as missing:
        pytest.skip(str(missing))
    environment = {"PATH": path, "HOME": str(tmp_path), "KUBECONFIG": str(tmp_path / "kubeconfig")}

    async def run(sentence):
        command = sentence[sentence.index("kubectl ") :]
        process = await asyncio.create_subprocess_shell(
            command, cwd=tmp_path, env=environment, stderr=asyncio.subprocess.PIPE
        )
        _, errors = await process.communicate()
        assert process.returncode == 0, errors

    return run


async def test_added_ports_keep_the_ports_of_the_service(client, paste):
    ports = [{"name": "https", "port": 443, "targetPort": 8443}, {"name": "mail", "port": 25, "targetPort": 2525}]
    spec = {"type": "LoadBalancer", "selector": {"app": "front"}, "ports": ports}
    metadata = {"name": "front", "namespace": "default"}
    before = await client.create({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec})
    step = AddressStep(id="east/address", cluster="east", service=KubeObject(before).ref)
    await paste(_advise_ports("east", step, (15010, 15011)))
    after = (await client.get(KubeObject(before).ref))["spec"]
    assert [port["port"] for port in after["ports"]] == [443, 25, 15010, 15011]
    assert after | {"ports": after["ports"][:2]} == before["spec"]


async def test_allowed_expansion_keeps_the_rest_of_the_class(client, paste):
    content = {"provisioner": "disk.example.com", "parameters": {"type": "fast"}, "reclaimPolicy": "Retain"}
    metadata = {"name": "gold", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    before = await client.create(
        {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": metadata, **content}
    )
    small, large = (
        {"spec": {"storageClassName": "gold", "resources": {"requests": {"storage": size}}}} for size in ("1Gi", "2Gi")
    )
    claim = ObjectRef("v1", "PersistentVolumeClaim", "data", "default")
    planned = PlannedClaim(claim, ObjectRef("apps/v1", "StatefulSet", "node", "default"), large, small, small)
    answers = {
        OneObject("east", KubeObject(before).ref): before,
        PatchDryRun("east", claim, json.dumps(planned.size_patch)): "the storageclass must support resize",
    }
    _, remedy = _check_expansion(
        ObservedState("trade", {"east": SimpleNamespace(context="east")}, answers), "east", planned
    )
    await paste(remedy)
    after = await client.get(KubeObject(before).ref)
    assert after.pop("metadata")["annotations"] == before.pop("metadata")["annotations"]
    assert after == before | {"allowVolumeExpansion": True}


@pytest.mark.parametrize("verb", ["create", "apply", "apply --server-side"])
async def test_added_key_keeps_the_keys_of_the_secret(client, paste, tmp_path, verb):
    theirs = {"other": base64.b64encode(b"theirs").decode()}
    metadata = {"name": "login", "namespace": "default", "labels": {"team": "dns"}}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": theirs}
    (tmp_path / "secret.json").write_text(json.dumps(secret))
    (tmp_path / "token").write_text("ours")
    await paste(f"kubectl --context east {verb} -f secret.json")
    await paste(advise_credentials("default", "login", "token", exists=True).for_context("east").render())
    after = await client.get(ObjectRef("v1", "Secret", "login", "default"))
    assert after["data"] == theirs | {"token": base64.b64encode(b"ours").decode()}
    assert after["metadata"]["labels"] == {"team": "dns"}
