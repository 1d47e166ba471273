"""Addresses that nobody knows when planning: from Services and nodes, and from what a ledger has written down."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any, cast

import pytest

from bevel_tui.clusters import endpoint_addresses
from bevel_tui.clusters.cluster_values import fill_cluster_values
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.operations.deploy.dns import addresses
from bevel_tui.operations.deploy.run.outcome_exit_code import list_endpoints
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.graph import Plan
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import AddressStep, ClusterFact, Endpoint, ObjectRef, Recorded, ReleaseStep

SERVICE = ObjectRef("v1", "Service", "edge", "gateway")
GENESIS = ObjectRef("v1", "ConfigMap", "ptg", "university-ns")
GATEWAY, NODE = ClusterFact("gateway-address"), ClusterFact("node-address")
PLAN = cast(
    "Plan",
    SimpleNamespace(
        steps=(
            AddressStep(id="east/address", cluster="east", service=SERVICE),
            AddressStep(id="west/address", cluster="west", service=SERVICE),
        )
    ),
)


class World:
    """A cluster with a gateway's Service, nodes and a genesis."""

    server = ""

    def __init__(self, *ingress: dict[str, str], nodes: list[Any] | None = None, genesis: str | None = None) -> None:
        self.service = {"status": {"loadBalancer": {"ingress": list(ingress)}}}
        self.nodes = nodes
        self.genesis = genesis

    async def get(self, ref: ObjectRef) -> dict[str, Any] | None:
        if ref == SERVICE:
            return self.service
        assert ref == GENESIS
        return None if self.genesis is None else {"data": {"pool": self.genesis}}

    async def list(self, api_version: str, kind: str, *_: Any) -> list[dict[str, Any]]:
        assert (api_version, kind) == ("v1", "Node")
        if self.nodes is None:
            raise ApiError(403, "Forbidden", "nodes is forbidden")
        return self.nodes


def client(world: World) -> ClusterClient:
    return cast("ClusterClient", world)


def node(name: str, **found: str) -> dict[str, Any]:
    listed = [{"type": kind, "address": text} for kind, text in found.items()]
    return {"metadata": {"name": name}, "status": {"addresses": listed}}


def genesis(*entries: tuple[str, str]) -> str:
    """As the secondary genesis renders it: a line is empty."""
    lines = [json.dumps({"txn": {"data": {"data": {"alias": alias, "node_ip": ip}}}}) for alias, ip in entries]
    return "\n" + "\n".join(lines)


def endpoint(**more: Any) -> Endpoint:
    recorded = Recorded(GENESIS, "pool", "university-steward-1", "txn.data.data.alias", "txn.data.data.node_ip")
    standard: dict[str, Any] = {"host": "<gateway of east>", "address": GATEWAY, "recorded": recorded}
    return Endpoint(
        "e", "east", "university", "university-steward-1", port=15010, protocol="tcp", probe="tcp", service="s.n:9711",
        **{**standard, **more},
    )  # fmt: skip


async def test_the_gateways_address_is_an_ipv4_one() -> None:
    world = World({"ip": "2001:db8::1"}, {"ip": "192.0.2.7"})
    assert await endpoint_addresses.find_address(GATEWAY, "east", client(world), PLAN) == "192.0.2.7"


@pytest.mark.parametrize(
    ("ingress", "words"), [([], "has none"), ([{"hostname": "lb.example"}], r"only has lb\.example")]
)
async def test_gateway_without_an_address_gives_an_error_with_remedy(ingress: list[Any], words: str) -> None:
    with pytest.raises(BevelError, match=words) as caught:
        await endpoint_addresses.find_address(GATEWAY, "east", client(World(*ingress)), PLAN)
    assert "public_ip" in str(caught.value.remedy)


async def test_a_nodes_outer_address_comes_first_and_nodes_by_name() -> None:
    nodes = [
        node("b", InternalIP="10.0.0.2"),
        node("a", Hostname="a", InternalIP="10.0.0.1", ExternalIP="192.0.2.1"),
        node("c", InternalIP="2001:db8::3"),
    ]
    world = World(nodes=nodes)
    assert await endpoint_addresses.node_addresses(client(world)) == ("192.0.2.1", "10.0.0.2")
    assert await endpoint_addresses.find_address(NODE, "east", client(world), PLAN) == "192.0.2.1"
    with pytest.raises(BevelError, match="no Kubernetes node in cluster east"):
        await endpoint_addresses.find_address(NODE, "east", client(World(nodes=[])), PLAN)


async def test_nodes_that_may_not_be_read_are_unknown() -> None:
    assert await endpoint_addresses.read_node_addresses_if_allowed(client(World())) == ()


async def test_values_get_the_addresses_of_all_clusters() -> None:
    """The founder's genesis names the gateways of the others."""
    clusters = {
        "east": SimpleNamespace(client=World({"ip": "192.0.2.1"})),
        "west": SimpleNamespace(client=World({"ip": "192.0.2.2"})),
    }
    ctx = cast(
        "RunContext",
        SimpleNamespace(
            clusters=clusters, plan=PLAN, tools=SimpleNamespace(inbox=SimpleNamespace(received=ReceivedContent()))
        ),
    )
    tree = {"stewards": [{"publicIp": GATEWAY}, {"publicIp": ClusterFact("gateway-address", cluster="west")}]}
    east = client(clusters["east"].client)
    assert await fill_cluster_values(tree, east, addresses.make_address_lookup(ctx, "east")) == {
        "stewards": [{"publicIp": "192.0.2.1"}, {"publicIp": "192.0.2.2"}]
    }
    with pytest.raises(BevelError, match="needs the address of cluster north, but cannot read it"):
        await fill_cluster_values(
            [ClusterFact("gateway-address", cluster="north")], east, addresses.make_address_lookup(ctx, "east")
        )


async def located(world: World, **more: Any) -> Endpoint:
    (found,) = await endpoint_addresses.locate_endpoints([endpoint(**more)], client(world), PLAN)
    return found


async def test_before_the_genesis_an_endpoint_is_at_the_gateway() -> None:
    assert (await located(World({"ip": "192.0.2.1"}))).host == "192.0.2.1"
    assert (await located(World())).host == "<gateway of east>"


async def test_after_the_genesis_it_is_where_the_genesis_says() -> None:
    made = genesis(("other", "192.0.2.9"), ("university-steward-1", "192.0.2.1"))
    found = await located(World({"ip": "192.0.2.66"}, genesis=made))
    assert (found.host, found.address) == ("192.0.2.1", GATEWAY)
    assert (await located(World({"ip": "192.0.2.66"}, genesis="no JSON"))).host == "192.0.2.66"


async def test_address_in_the_preset_is_compared_with_the_genesis() -> None:
    same = genesis(("university-steward-1", "192.0.2.1"))
    stated = {"host": "192.0.2.1", "address": None}
    assert (await located(World(genesis=same), **stated)).address is None
    moved = await located(World(genesis=genesis(("university-steward-1", "192.0.2.5"))), **stated)
    assert (moved.host, moved.address) == ("192.0.2.5", GATEWAY)


def test_the_summary_names_addresses_once_they_are_known() -> None:
    step = ReleaseStep(id="r", cluster="east", release="r", chart="c", chart_version="1", endpoints=(endpoint(),))
    assert [e.url for e in list_endpoints([step], {}, {})] == ["tcp://<gateway of east>:15010"]
    assert [e.url for e in list_endpoints([step], {"e": "192.0.2.1"}, {})] == ["tcp://192.0.2.1:15010"]
