"""Look up gateway and node addresses that are unknown at planning time, and addresses recorded in a ledger.

Indy's pool genesis permanently records each steward's IPv4 address, so the address must be known before the genesis is
created and must never change. The final checks compare the recorded address with the current one.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace

from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.ledger_values import read_recorded_address
from bevel_tui.plan.step_queries import find_gateway, has_several_gateways
from bevel_tui.reachability.gateway_addresses import choose_addresses, find_address_problem
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import AddressStep, ClusterFact, Endpoint, ObjectRef
from bevel_tui.text.address_names import is_ipv4

ADDRESS_REMEDY = "Set the cluster's static IPv4 address in the preset: clusters[].public_ip."


def find_gateway_step(plan: Plan, cluster: str) -> AddressStep | None:
    """Return the step that provides a cluster's gateway address, or None if no gateway is planned."""
    return find_gateway(plan.steps, cluster)


async def read_gateway_addresses(client: ClusterClient, step: AddressStep | None) -> tuple[str, ...]:
    """Return a gateway's addresses, or an empty tuple if it is not planned or does not exist. Raises ApiError."""
    service = None if step is None else await read_gateway_service(client.get, step)
    return balancer_addresses(service or {})


async def find_address(fact: ClusterFact, cluster: str, client: ClusterClient, plan: Plan) -> str:
    """Return the IPv4 address that `fact` refers to. Raises BevelError(STEP_FAILED) or ApiError."""
    if fact.what == "node-address":
        node_ips = await node_addresses(client)
        if node_ips:
            return node_ips[0]
        raise BevelError(
            Code.STEP_FAILED, f"no Kubernetes node in cluster {cluster} has an IPv4 address", remedy=ADDRESS_REMEDY
        )
    gateway = find_gateway(plan.steps, cluster)
    gateway_addresses = await read_gateway_addresses(client, gateway)
    unusable = find_address_problem(gateway, gateway_addresses, has_other_clusters=has_several_gateways(plan.steps))
    if unusable:
        raise BevelError(Code.STEP_FAILED, f"in cluster {cluster}, {unusable.cause}", remedy=unusable.remedy)
    ipv4_addresses = choose_addresses([address for address in gateway_addresses if is_ipv4(address)])
    if ipv4_addresses:
        return ipv4_addresses[0]
    problem = f"only has {', '.join(gateway_addresses)}" if gateway_addresses else "has none"
    raise BevelError(
        Code.STEP_FAILED,
        f"the gateway in cluster {cluster} needs an IPv4 address, but its Service {problem}",
        remedy=f"Reserve static addresses for the load balancer (AWS: a network load balancer with Elastic IPs). {ADDRESS_REMEDY}",
    )


async def node_addresses(client: ClusterClient) -> tuple[str, ...]:
    """Return the IPv4 addresses of a cluster's nodes, sorted by node name. Raises ApiError.

    A node's external address takes precedence over its internal one.
    """
    ipv4_addresses = []
    for node in sorted(map(KubeObject, await client.list("v1", "Node")), key=lambda node: node.name):
        entries = node.status.parts("addresses")
        by_type = {entry.text("type"): entry.text("address") for entry in entries if is_ipv4(entry.text("address"))}
        node_address = by_type.get("ExternalIP") or by_type.get("InternalIP")
        if node_address is not None:
            ipv4_addresses.append(node_address)
    return tuple(ipv4_addresses)


async def locate_endpoints(endpoints: Iterable[Endpoint], client: ClusterClient, plan: Plan) -> tuple[Endpoint, ...]:
    """Fill in the addresses of one cluster's endpoints, preferring the address in the ledger to the current one.

    If neither is known, the endpoint keeps its descriptive placeholder. Raises ApiError.
    """
    objects: dict[ObjectRef, KubeObject] = {}
    current: dict[ClusterFact | None, str | None] = {}
    located_endpoints = []
    for endpoint in endpoints:
        recorded = endpoint.recorded
        fact = endpoint.address
        written = None
        if recorded is not None:
            if recorded.ref not in objects:
                objects[recorded.ref] = KubeObject(await client.get(recorded.ref))
            written = read_recorded_address(recorded, objects[recorded.ref].data.get(recorded.key, ""))
        if fact is not None and fact not in current:
            current[fact] = None
            with suppress(BevelError):
                current[fact] = await find_address(fact, endpoint.cluster, client, plan)
        host = written or current.get(fact) or endpoint.host
        if fact is None and host != endpoint.host:
            # The address in the ledger differs from the one in the preset, so a check has to verify that it still
            # points to this cluster.
            fact = ClusterFact("node-address" if endpoint.node_port else "gateway-address")
        located_endpoints.append(replace(endpoint, host=host, address=fact))
    return tuple(located_endpoints)


async def read_node_addresses_if_allowed(client: ClusterClient) -> tuple[str, ...]:
    """Return the nodes' IPv4 addresses, or an empty tuple if the user is not allowed to list nodes."""
    try:
        return await node_addresses(client)
    except ApiError as error:
        if error.status == 403:
            return ()
        raise
