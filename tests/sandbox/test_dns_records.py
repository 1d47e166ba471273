"""Who makes DNS records in the sandbox: the person in manual mode, external-dns by annotation."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable
from typing import Any

import dns.message

from bevel_tui.network.load import load
from bevel_tui.network.save import dump
from bevel_tui.records.gateways.external_dns_annotations import OLD_ANNOTATION
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.name_server import NameServer

Box = Any


async def becomes(question: Callable[[], bool], seconds: float = 60.0) -> None:
    async with asyncio.timeout(seconds):
        while not question():
            await asyncio.sleep(0.01)


def service(name: str, **annotations: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name, "namespace": "test", "annotations": annotations},
        "spec": {"type": "LoadBalancer", "ports": [{"port": 80}]},
    }


async def test_waiting_queries_are_answered_in_one_turn() -> None:
    server = NameServer()
    await server.start()
    host, _, port = server.address.partition(":")
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        for number in range(50):
            client.sendto(dns.message.make_query(f"host{number}.example.test", "A").to_wire(), (host, int(port)))
        while not server.queries:
            await asyncio.sleep(0)
    await server.stop()
    assert len(server.queries) == 50


async def test_external_dns_follows_its_annotation(box: Box) -> None:
    names = box.world.names
    await box.apply("east", service("edge", **{OLD_ANNOTATION: "*.a.example.com.,b.example.com"}))
    await becomes(lambda: names.addresses("x.a.example.com") == names.addresses("b.example.com") == ["127.101.1.1"])
    ref = ObjectRef("v1", "Service", "edge", "test")
    await box.clients["east"].patch(ref, {"metadata": {"annotations": {OLD_ANNOTATION: "b.example.com"}}})
    await becomes(lambda: names.addresses("x.a.example.com") == [])
    assert names.addresses("b.example.com") == ["127.101.1.1"]
    await box.clients["east"].delete(ref)
    await becomes(lambda: names.addresses("b.example.com") == [])


async def test_services_without_the_annotation_get_no_records(box: Box) -> None:
    await box.apply("east", service("edge"))
    await box.until(
        "east",
        ("Service",),
        lambda: box.state("east", "Service", "edge").get("status", {}).get("loadBalancer", {}).get("ingress"),
    )
    assert not box.world.names._zones


async def test_each_domain_leads_to_the_gateway_of_its_network(box: Box) -> None:
    """Two networks with different gateways share a cluster. A third one with a domain of the first changes no record."""
    await box.apply("east", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "bevel-tui"}})
    for app, image in (("haproxy", "haproxy-ingress:v0.14.6"), ("emissary", "emissary:3.9.1")):
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": app, "namespace": "test", "labels": {"app": app}},
            "spec": {"containers": [{"name": app, "image": image}]},
        }
        edge = service(app)
        edge["spec"]["selector"] = {"app": app}
        await box.apply("east", pod)
        await box.apply("east", edge)
    for preset, name, domain in (
        ("fabric-two-clusters", "fab", "fab.example.test"),
        ("besu-two-clusters", "bes", "bes.example.test"),
        ("besu-two-clusters", "again", "fab.example.test"),
    ):
        network = load(preset)
        clusters = tuple(
            cluster.model_copy(update={"domain": domain}) if cluster.name == "east" else cluster
            for cluster in network.clusters
        )
        text = dump(network.model_copy(update={"name": name, "clusters": clusters}))
        inventory = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": f"bevel-tui-{name}", "namespace": "bevel-tui"},
            "data": {"network.yaml": text, "cluster": "east"},
        }
        await box.apply("east", inventory)
        await becomes(lambda domain=domain: len(box.world.names.addresses(f"x.{domain}")) == 1)  # type: ignore[misc]
    names = box.world.names
    assert names.addresses("x.fab.example.test") != names.addresses("x.bes.example.test")


async def test_sandbox_creates_each_requested_record_once(open_plan_runner: Any) -> None:
    async with open_plan_runner("fabric-two-clusters") as run:
        names = run.box.world.names
        assert names.addresses("x.east.example.test") == []
        await run.run(until="east/dns")
        assert names.addresses("x.y.east.example.test") == names.addresses("east.example.test") == ["127.101.1.1"]
        assert names.addresses("x.west.example.test") == []
        # what was taken away on purpose is not put back by an unrelated change
        names.remove("*.east.example.test")
        await run.create("bevel-east", {**service("other"), "metadata": {"name": "other", "namespace": "default"}})
        view = run.view("east")
        await view.until(
            ["Service"],
            lambda: (
                (view.get("Service", "default", "other") or {}).get("status", {}).get("loadBalancer", {}).get("ingress")
            ),
        )
        await run.box.world.clock.sleep(10)
        assert names.addresses("x.east.example.test") == []


async def test_real_control_planes_keep_their_controllers(tmp_path: Any) -> None:
    from contextlib import AsyncExitStack

    from bevel_tui.clusters.kube.client import KubeClient
    from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
    from bevel_tui.sandbox.assembly import SandboxRuntime

    async with AsyncExitStack() as stack:
        server = await stack.enter_async_context(SimulatedCluster("real"))
        path = write_kubeconfig([server], tmp_path / "kubeconfig")
        client = await KubeClient.connect("real", str(path))
        stack.push_async_callback(client.close)
        conductor = SandboxRuntime(speed=50, controllers=False)
        await conductor.start({"real": client})
        stack.push_async_callback(conductor.stop)
        spec = {"containers": [{"name": "main", "image": "x"}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": "default"}, "spec": spec}
        job_spec = {"template": {"spec": {**spec, "restartPolicy": "Never"}}}
        job = {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": "j", "namespace": "default"},
            "spec": job_spec,
        }
        await client.create(pod)
        await client.create(job)
        view = conductor.world.sites["real"].view
        await view.until(["Pod"], lambda: view.get("Pod", "default", "p"))
        await conductor.world.clock.sleep(20)
        assert [p["metadata"]["name"] for p in view.all("Pod")] == ["p"], "no Job controller"
        assert "nodeName" not in view.get("Pod", "default", "p")["spec"], "no scheduler"
        binding = {
            "apiVersion": "v1",
            "kind": "Binding",
            "metadata": {"name": "p"},
            "target": {"kind": "Node", "name": "real-node-2"},
        }
        await client.request("POST", "/api/v1/namespaces/default/pods/p/binding", body=binding)
        await view.until(
            ["Pod"], lambda: (view.get("Pod", "default", "p") or {}).get("status", {}).get("phase") == "Running"
        )
        leases = await client.list("coordination.k8s.io/v1", "Lease", "kube-node-lease")
        assert {lease["spec"]["holderIdentity"] for lease in leases} == {f"real-node-{n}" for n in (1, 2, 3)}
