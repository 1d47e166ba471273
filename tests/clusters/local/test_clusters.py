"""The containers of `--local`, with stand-ins for kind and the engines, and a simulated API server."""

from __future__ import annotations

import asyncio
import json
import os
import socket
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.connect_clusters import close_connections, connect_all
from bevel_tui.clusters.gateway_access import make_resolver
from bevel_tui.clusters.kube import contexts
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.local import cluster_startup
from bevel_tui.clusters.local.containers import start_clusters
from bevel_tui.clusters.local.engine import find_engine
from bevel_tui.clusters.local.preset import use_local_clusters
from bevel_tui.clusters.local_networks import LocalNetwork, locate_kubeconfig, read_local_network
from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.operations.deploy.dns.gateway_step import assign_local_address
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
from bevel_tui.system import locations
from bevel_tui.text.shell import quoted
from tests.cli.conftest import Run, bevel  # noqa: F401 - a fixture
from tests.marks import repeated

pytestmark = pytest.mark.skipif(os.name == "nt", reason="the stand-ins are scripts")

NAME = "fabric-two-clusters"
COREDNS = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "coredns", "namespace": "kube-system"}}
INFO = {
    "docker": {"MemTotal": 8 << 30, "KernelVersion": "vm"},
    "podman": {"host": {"memTotal": 8 << 30, "kernel": "vm"}},
}


@dataclass
class Machine:
    folder: Path

    def read(self) -> dict[str, Any]:
        return json.loads((self.folder / "machine.json").read_text())

    @contextmanager
    def edit(self) -> Iterator[dict[str, Any]]:
        state = self.read()
        yield state
        (self.folder / "machine.json").write_text(json.dumps(state))

    def list_addresses(self) -> dict[str, str]:
        return {name: container["address"] for name, container in self.read()["containers"].items()}


@pytest.fixture
async def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Machine]:
    """It has a kind cluster of the user's own. One API server answers for all new clusters."""
    source = Path(__file__).with_name("programs.py").read_text()
    for name in ("kind", "docker", "podman"):
        (tmp_path / name).write_text(f"#!{sys.executable} -IS\n{source}")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("MACHINE", str(tmp_path / "machine.json"))
    monkeypatch.delenv("KIND_EXPERIMENTAL_PROVIDER", raising=False)
    monkeypatch.setattr(cluster_startup, "_PAUSE", 0.01)
    monkeypatch.setattr(cluster_startup, "has_started", lambda *_: True)  # no kubelet starts CoreDNS here
    async with SimulatedCluster("kind") as cluster:
        write_kubeconfig([cluster], tmp_path / "server")
        async with await KubeClient.connect("kind", str(tmp_path / "server")) as client:
            await client.create(COREDNS)
        own = {f"{NAME}-east-control-plane": {"network": "kind", "fixed": "", "address": "172.30.0.2"}}
        kubeconfig = yaml.safe_load((tmp_path / "server").read_text())
        state = {"info": INFO, "networks": {"kind": [], "bridge": []}, "containers": own, "kubeconfig": kubeconfig}
        state["images"] = ["127.0.0.1:5001/assets:1"]
        (tmp_path / "machine.json").write_text(json.dumps(state))
        yield Machine(tmp_path)


async def start() -> LocalNetwork:
    await start_clusters(use_local_clusters(api.load(NAME)), lambda _: None)
    local = read_local_network(NAME)
    assert local is not None
    return local


async def test_a_loopback_proxy_is_reported_before_nodes_are_created(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "http://localhost:3128")
    monkeypatch.setenv("NO_PROXY", "example.test")
    before = machine.list_addresses()
    at_warnings = []
    network = use_local_clusters(api.load("besu-laptop"))
    for _ in range(2):  # the second run creates no nodes
        await start_clusters(network, lambda _: at_warnings.append(machine.list_addresses()), lambda _: None)
    assert at_warnings == [before]


async def test_new_clusters_are_reached_through_loopback_only(machine: Machine) -> None:
    local = await start()
    containers, network = machine.read()["containers"], use_local_clusters(api.load(NAME))
    assert not (Path.home() / ".kube").exists()
    assert locate_kubeconfig(NAME).stat().st_mode & 0o077 == 0
    assert [context.name for context in contexts.read().contexts] == [cluster.context for cluster in network.clusters]
    command = f"kubectl --kubeconfig {quoted(locate_kubeconfig(NAME))} --context local.{NAME}.east"
    version = kubectl(None, "version")
    assert version.for_context(f"local.{NAME}.east").render() == f"{command} version"
    assert version.for_context("local.other.east").render() == "kubectl --context local.other.east version"
    registry = containers[local.registry_container]
    assert "com.docker.network.driver.mtu=1400" in machine.read()["networks"][local.container_network]
    assert registry["published"] == f"127.0.0.1:{local.registry_port}:5000"

    clusters = await connect_all(network, ["east"], None)
    east, west = clusters["east"], containers[local.clusters["west"].node]
    try:
        assert west["registry"] == [
            f"/etc/containerd/certs.d/{local.registry}",
            f'[host."http://{registry["address"]}:5000"]',
        ]
        assert {port["listenAddress"] for port in west["ports"]} == {"127.0.0.1"}
        dialer = east.environment.dialer
        (address,) = (await make_resolver(east, network).lookup("peer0.carrier-net.west.example.test")).addresses
        published = next(port["hostPort"] for port in west["ports"] if port["containerPort"] == 443)
        assert (address, dialer.route(address, 443)) == (west["address"], ("127.0.0.1", published))
        corefile = (await east.client.get(KubeObject(COREDNS).ref))["data"]["Corefile"]
        assert f"IN A {address}" in corefile.partition("west.example.test:53")[2]

        spec = {"type": "LoadBalancer", "ports": [{"port": 443}]}
        service = await east.client.create(
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "edge", "namespace": "default"}, "spec": spec}
        )
        await assign_local_address(east, service)
        assert balancer_addresses(await east.client.get(KubeObject(service).ref)) == (local.clusters["east"].address,)
    finally:
        await close_connections(clusters.values())


@pytest.mark.parametrize("engine", [repeated("docker"), "podman"])
async def test_nodes_regain_their_addresses_after_a_restart(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, engine: str
) -> None:
    monkeypatch.setenv("KIND_EXPERIMENTAL_PROVIDER", engine)
    local = await start()
    addresses = machine.list_addresses()
    with machine.edit() as state:  # the engine has started only west, which took the address of east
        state["containers"][local.clusters["west"].node]["address"] = local.clusters["east"].address
        state["containers"][local.clusters["east"].node]["address"] = ""
        state["containers"][local.registry_container]["address"] = ""
    monkeypatch.delenv("KIND_EXPERIMENTAL_PROVIDER")
    assert (await start(), local.engine) == (local, engine)
    assert machine.list_addresses() == addresses


async def test_a_second_attempt_replaces_only_the_failed_cluster(machine: Machine) -> None:
    with machine.edit() as state:
        state["failing"] = "west"
    events = []
    with pytest.raises(BevelError) as failure:
        await start_clusters(use_local_clusters(api.load(NAME)), lambda _: None, events.append)
    outcomes = {event.cluster: event.outcome for event in events if event.type == "step-finished"}
    assert outcomes == {"east": "cancelled", "west": "failed"}
    assert (failure.value.code, failure.value.details) == (Code.LOCAL, ("ERROR: failed to init node with kubeadm",))
    first = read_local_network(NAME)
    assert first is not None
    with machine.edit() as state:
        state["failing"] = ""
        state["containers"][first.clusters["east"].node]["ledger"] = "blocks"
    with socket.create_server(("127.0.0.1", first.lock_port)), pytest.raises(BevelError) as refusal:
        await start()
    assert refusal.value.code == Code.LEASE_HELD
    local = await start()
    assert machine.read()["containers"][local.clusters["east"].node]["ledger"] == "blocks"
    assert len(set(local.domains.values())) == 2


async def test_later_starts_tell_of_lost_memory_and_pruned_containers(machine: Machine) -> None:
    local = await start()
    with machine.edit() as state:
        del state["containers"][local.clusters["west"].node]
    reports: list[str] = []
    await start_clusters(use_local_clusters(api.load(NAME)), reports.append)
    assert reports[0].startswith("warning:") and "west" in reports[0] and "east" not in reports[0]
    with machine.edit() as state:
        state["info"]["docker"]["MemTotal"] = 2 << 30
    with pytest.raises(BevelError, match="insufficient resources for the local clusters"):
        await start()


async def test_the_purge_of_stopped_clusters_leaves_only_the_users_own(machine: Machine, bevel: Run) -> None:  # noqa: F811
    before = machine.read()
    preset = machine.folder / "trade.yaml"
    preset.write_text(Path("presets", f"{NAME}.yaml").read_text().replace(f"name: {NAME}", "name: trade"))
    await start_clusters(use_local_clusters(api.load(str(preset))), lambda _: None)
    with machine.edit() as state:
        state["images"].append(f"{read_local_network('trade').registry}/assets:1")
    path = locate_kubeconfig("trade")
    path.write_text(
        path.read_text().replace(before["kubeconfig"]["clusters"][0]["cluster"]["server"], "https://127.0.0.1:1")
    )

    for command in ("check trade", "status", "diagnose trade"):
        stopped = await asyncio.to_thread(bevel, *command.split())
        assert "bevel-tui deploy trade --local" in stopped.stdout + stopped.stderr, command
        assert stopped.returncode == 3, command
    # what describes the file is not about the local clusters
    plan = await asyncio.to_thread(bevel, "plan", str(preset), "-o", "json")
    assert (json.loads(plan.stdout)["id"], plan.stderr) == (api.plan(api.load(str(preset))).id, "")
    # the preset's own context exists, so its file does not mean the local clusters
    production = yaml.safe_load(path.read_text())
    production["contexts"][0]["name"] = "bevel-east"
    (machine.folder / "production").write_text(yaml.safe_dump(production))
    arguments = ("--purge-data", "--yes")
    other = await asyncio.to_thread(
        bevel, "destroy", str(preset), *arguments, KUBECONFIG=str(machine.folder / "production")
    )
    assert (other.returncode, len(machine.read()["containers"])) == (3, 4)

    purge = await asyncio.to_thread(bevel, "destroy", "trade", *arguments)
    assert purge.returncode == 0, purge.stdout + purge.stderr
    assert (machine.read(), list(locations.local_networks().iterdir())) == (before, [])


async def test_podman_is_used_if_docker_does_not_work(machine: Machine) -> None:
    for answer in (
        {"ServerErrors": ["Cannot connect to the Docker daemon"], "MemTotal": 0, "KernelVersion": ""},
        INFO["podman"],
    ):
        with machine.edit() as state:
            state["info"]["docker"] = answer
        assert (await find_engine(None)).name == "podman"


async def test_all_missing_programs_are_named_before_any_change(machine: Machine) -> None:
    for name in ("kind", "docker", "podman"):
        (machine.folder / name).unlink()
    with pytest.raises(BevelError) as error:
        await start()
    assert [detail.partition(":")[0] for detail in error.value.details] == ["kind", "docker", "podman"]
    assert not locations.local_networks().exists()
