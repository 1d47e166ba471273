"""One deployed network, read as `status` and an unchanged `deploy` read it: what that costs, and which changes it shows."""

import runpy
import time
from collections import Counter
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

move_away = runpy.run_path(str(Path(__file__).parents[3] / "benchmarks" / "distance.py"))["move_away"]
#: virtual seconds of a round trip
DISTANCE = 0.25
NAMESPACE = "supplychain-net"


async def read_status(network, kubeconfig):
    return await api.snapshot([network], kubeconfig=str(kubeconfig), probe=True)


async def deploy(network, kubeconfig):
    events = [event async for event in api.deploy(network, RunOptions(kubeconfig=str(kubeconfig), journal=False))]
    assert events[-1].outcome == "ok", events[-1].error
    return events


async def count_requests(command, network, sandbox, folder):
    """Return the round trips that a command waits for, with those of TLS, and its reads of objects."""
    reads, seconds = Counter(), []

    def note(request):
        if "watch" not in request.query and not request.path.endswith(("/portforward", "/version")):
            reads[request.path_qs, request.headers.get("Accept")] += 1

    (server,) = sandbox.clusters.values()
    for distance in (0.0, DISTANCE):
        async with move_away(sandbox.kubeconfig, folder / "moved", distance):
            reads.clear()
            server.faults.append(note)
            began = time.monotonic()
            await command(network, folder / "moved")
            seconds.append(time.monotonic() - began)
            server.faults.remove(note)
    return round((seconds[1] - seconds[0]) / DISTANCE), reads


@with_deployed_copy("fabric-one-cluster")
async def test_status_and_an_unchanged_deploy_need_few_requests(deployed, tmp_path):
    for command in (read_status, deploy):
        rounds, reads = await count_requests(command, deployed.network, deployed.sandbox, tmp_path)
        assert [read for read, times in reads.items() if times > 1] == [], command
        assert (0 < rounds <= 13, reads.total() <= 75) == (True, True), (command, rounds, reads.total())


async def add_tenant(client):
    """Add more pods than a bounded list returns, in a namespace that is listed first, and a route for our hostname."""
    await client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "a-tenant"}})
    spec = {"schedulerName": "none", "containers": [{"name": "app", "image": "example.test/app:1"}]}
    for namespace, count in (("a-tenant", 210), ("kube-system", 1)):
        for number in range(count):
            metadata = {"name": f"app-{number}", "namespace": namespace}
            await client.create({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    route = await client.get(ObjectRef("networking.k8s.io/v1", "Ingress", "peer0", NAMESPACE))
    await client.create({**route, "metadata": {"name": "copy", "namespace": "a-tenant"}})


@with_deployed_copy("fabric-one-cluster")
async def test_pods_of_other_tenants_are_not_read_but_their_routes_are(deployed):
    def list_names(snapshot, kind):
        return {(obj.namespace, obj.name) for obj in snapshot.clusters[0].of(kind)}

    def note(request):
        if request.path == "/api/v1/pods":
            queries.append(dict(request.query))

    kubeconfig = deployed.options.kubeconfig
    expected = list_names(await read_status(deployed.network, kubeconfig), "Pod") | {("kube-system", "app-0")}
    async with await KubeClient.connect("bevel-east", kubeconfig) as client:
        await add_tenant(client)
    queries = []
    (server,) = deployed.sandbox.clusters.values()
    server.faults.append(note)
    single = await read_status(deployed.network, kubeconfig)
    async with api.watch([deployed.network], kubeconfig=kubeconfig) as watching:
        await watching.settled(10.0)
        watched = watching.now()
    assert queries == [{"limit": "200"}] * 2
    for snapshot in (single, watched):
        assert list_names(snapshot, "Pod") == expected
        assert ("a-tenant", "copy") in list_names(snapshot, "Ingress")
