"""A preset that says nothing about access leaves a stranger no way in, or is refused with the line that it lacks.

The ways in are judged from the objects in the clusters, and not with the product's own list of them.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from ipaddress import ip_network
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import HELM_PROCESSES, SPEED, with_deployed_copy
from tests.marks import repeated
from tests.virtual_clock import run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

RANGES_LINE = "exposure: {source_ranges: [CIDR, ...]}"
PUBLIC_LINE = "access: public"
#: ledger -> its gateway, and the fewest nodes that it accepts
SMALLEST = {
    "besu": ("haproxy", "besu: {validators: 1, members: 0}"),
    "quorum": ("haproxy", "quorum: {validators: 4, members: 0}"),
    "corda": ("ambassador", "corda: {notaries: 1, nodes: 0}"),
    "corda-enterprise": ("ambassador", "corda: {notaries: 1, nodes: 0}"),
    "indy": ("ambassador", "indy: {trustee: true, stewards: 4}"),
    "substrate": ("ambassador", "substrate: {validators: 1, members: 1}"),
}
NEEDING_RANGES = ("quorum", "corda", "corda-enterprise", "indy")
#: ledger -> the ports of its pods that only serve clients with a token or a known identity
AUTHENTICATED_PORTS = {
    "besu": {8549},
    "quorum": {8549},
    "fabric": {7050, 7051, 7054},
    "substrate": {30333, 4001},  # the genesis lists the authorized nodes, and IPFS needs the swarm key
}
BESU_P2P_PORT = 30303
KINDS = {
    "Service": "v1",
    "Ingress": "networking.k8s.io/v1",
    "NetworkPolicy": "networking.k8s.io/v1",
    "StatefulSet": "apps/v1",
    "Mapping": "getambassador.io/v3alpha1",
    "TCPMapping": "getambassador.io/v3alpha1",
}


def write_smallest(ledger: str, *, has_gateway: bool, lines: str = "") -> Network:
    gateway, nodes = SMALLEST[ledger]
    domain = ", domain: east.example.test" if has_gateway and ledger != "indy" else ""
    ports = ", p2p_ports: 30010-30050" if ledger == "indy" and not has_gateway else ""
    images = ", images: corda" if ledger == "corda-enterprise" else ""
    return parse(f"""
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform: {{type: {ledger}{images}}}
gateway: {{type: {gateway if has_gateway else "none"}{ports}}}
clusters: [{{name: east, context: east{domain}}}]
organizations: [{{name: maker, cluster: east, {nodes}}}]
{lines}
""")


async def read_objects(context: str, kubeconfig: str) -> dict[str, list]:
    objects = {}
    async with await KubeClient.connect(context, kubeconfig) as client:
        for kind, version in KINDS.items():
            try:
                objects[kind] = list(await client.list(version, kind))
            except ApiError as error:
                assert error.status == 404  # Emissary's kinds
                objects[kind] = []
    return objects


def list_routed_ports(objects: dict[str, list]) -> Iterator[tuple[str, int]]:
    """Yield the name of each gateway route with the Service port behind it, except for health checks."""
    ports = {
        (service["metadata"]["name"], port.get("name")): port["port"]
        for service in objects["Service"]
        for port in service["spec"].get("ports", ())
    }
    for ingress in objects["Ingress"]:
        spec = ingress["spec"]
        paths = [path for rule in spec.get("rules", ()) for path in rule["http"]["paths"]]
        backends = [path["backend"] for path in paths if (path["path"], path["pathType"]) != ("/healthz", "Exact")]
        for backend in filter(None, [spec.get("defaultBackend"), *backends]):
            name, port = backend["service"]["name"], backend["service"]["port"]
            yield ingress["metadata"]["name"], port.get("number") or ports[name, port["name"]]
    for mapping in (*objects["Mapping"], *objects["TCPMapping"]):
        yield mapping["metadata"]["name"], int(mapping["spec"]["service"].rpartition(":")[2])


def is_open_balancer(service: dict) -> bool:
    ranges = service["spec"].get("loadBalancerSourceRanges") or ["0.0.0.0/0"]
    return service["spec"].get("type") == "LoadBalancer" and any(ip_network(text).prefixlen < 8 for text in ranges)


def list_open_doors(ledger: str, objects: dict[str, list]) -> Iterator[str]:
    yield from (
        f"node port {one['metadata']['name']}" for one in objects["Service"] if one["spec"].get("type") == "NodePort"
    )
    nodes = objects["StatefulSet"]
    if any(map(is_open_balancer, objects["Service"])):
        safe_ports = set(AUTHENTICATED_PORTS.get(ledger, ()))
        if ledger == "besu" and all("peer-filter" in json.dumps(node["spec"]["template"]) for node in nodes):
            safe_ports.add(BESU_P2P_PORT)
        yield from (f"route {name} to {port}" for name, port in list_routed_ports(objects) if port not in safe_ports)
    for node in nodes:
        rules = list_ingress_rules(node, objects["NetworkPolicy"])
        if rules is None or any(map(admits_every_namespace, rules)):
            yield f"pods reach {node['metadata']['name']}"


def list_ingress_rules(node: dict, policies: list) -> list | None:
    """Return the rules that apply to a StatefulSet's pods, or None if no policy selects them."""
    labels = node["spec"]["template"]["metadata"]["labels"]
    selecting = [
        policy["spec"]
        for policy in policies
        if policy["metadata"]["namespace"] == node["metadata"]["namespace"]
        and policy["spec"]["podSelector"].get("matchLabels", {}).items() <= labels.items()
        and all(term["key"] in labels for term in policy["spec"]["podSelector"].get("matchExpressions", ()))
    ]
    return [rule for spec in selecting for rule in spec.get("ingress", ())] if selecting else None


def admits_every_namespace(rule: dict) -> bool:
    return not rule.get("from") or any(source.get("namespaceSelector") == {} for source in rule["from"])


async def find_open_doors(network: Network, kubeconfig: str) -> list[str]:
    doors = []
    for cluster in network.clusters:
        objects = await read_objects(cluster.context, kubeconfig)
        assert objects["StatefulSet"]
        doors += list_open_doors(network.platform.type, objects)
    return doors


def deploy(network: Network, folder: Path) -> tuple[str, list[str]]:
    """Return the remedy if the deployment is refused before it has changed anything, or else the open doors."""

    async def run() -> tuple[str, list[str]]:
        specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
        domains = [cluster.domain for cluster in network.clusters if cluster.domain]
        async with serve(specs, speed=SPEED, state_dir=folder, domains=domains) as sandbox:
            options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False, helm_processes=HELM_PROCESSES)
            finished = [event async for event in api.deploy(network, options)][-1]
            if finished.exit_code == 2:
                objects = await read_objects(network.clusters[0].context, options.kubeconfig)
                assert not objects["StatefulSet"] and not any(map(is_open_balancer, objects["Service"]))
                return finished.remedy, []
            assert finished.outcome == "ok", finished
            return "", await find_open_doors(network, options.kubeconfig)

    return run_in_virtual_time(run())


@with_deployed_copy("besu-haproxy")
async def test_the_tutorials_network_is_closed(deployed) -> None:
    assert await find_open_doors(deployed.network, deployed.options.kubeconfig) == []


@with_deployed_copy("fabric-two-clusters")
async def test_fabric_is_closed(deployed) -> None:
    assert await find_open_doors(deployed.network, deployed.options.kubeconfig) == []


@pytest.mark.parametrize(
    "name",
    [
        "corda-two-clusters",
        "indy-one-cluster",
        *(repeated(f"{ledger}-two-clusters") for ledger in ("besu", "quorum", "corda-enterprise", "indy", "substrate")),
    ],
)
def test_a_shipped_preset_is_closed_in_the_sandbox(name: str, tmp_path: Path) -> None:
    remedy, doors = deploy(api.load(name), tmp_path)
    assert doors == []
    assert PUBLIC_LINE in remedy if name == "indy-one-cluster" else remedy == ""


@pytest.mark.parametrize(
    ("ledger", "has_gateway", "has_ranges"),
    [
        ("corda", True, False),
        ("quorum", True, False),
        *(repeated(ledger, True, False) for ledger in ("corda-enterprise", "indy", "substrate")),
        *(repeated(ledger, False, False) for ledger in ("besu", "indy")),
        *(repeated(ledger, True, True) for ledger in ("quorum", "indy")),
    ],
)
def test_the_smallest_preset_is_closed_or_refused(
    ledger: str, has_gateway: bool, has_ranges: bool, tmp_path: Path
) -> None:
    lines = RANGES_LINE.replace("CIDR, ...", "127.0.0.0/8") if has_ranges else ""
    remedy, doors = deploy(write_smallest(ledger, has_gateway=has_gateway, lines=lines), tmp_path)
    assert doors == []
    lacks_ranges = has_gateway and ledger in NEEDING_RANGES and not has_ranges
    is_refused = lacks_ranges or (ledger == "indy" and not has_gateway)
    assert (bool(remedy), PUBLIC_LINE in remedy, RANGES_LINE in remedy) == (is_refused, is_refused, lacks_ranges)


def test_the_doors_of_a_public_network_are_found(tmp_path: Path) -> None:
    """Without this, the other tests would also pass if `find_open_doors` were blind."""
    _, doors = deploy(write_smallest("besu", has_gateway=True, lines=PUBLIC_LINE), tmp_path)
    assert {int(door.split()[-1]) for door in doors if door.startswith("route")} >= {8545, 8546, 30303}
