"""Addresses of gateways and nodes that are unknown while planning, and addresses that a ledger has recorded.

Indy's pool genesis permanently contains the IPv4 address of every steward. The address must be known before the genesis
is created and must never change. The checks at the end compare both.
"""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from bevel_tui.clusters.cluster_values import AddressOf
from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.plan.graph import Plan
from bevel_tui.reachability.gateway_addresses import choose_addresses
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.kubernetes.readiness import balancer_addresses
from bevel_tui.records.objects import get_status
from bevel_tui.records.steps import AddressStep, ClusterFact, DnsStep, Endpoint, ObjectRef, Recorded

if TYPE_CHECKING:  # `status` reads addresses without a run
    from bevel_tui.operations.deploy.run.run_context import RunContext

_REMEDY = "Set the cluster's static IPv4 address in the preset: clusters[].public_ip."


def find_gateway_step(plan: Plan, cluster: str) -> AddressStep | None:
    """Return the step that has the address of a cluster's gateway; None if no gateway is planned."""
    return next((step for step in plan.steps if isinstance(step, AddressStep) and step.cluster == cluster), None)


def gateway_of(plan: Plan, step: DnsStep) -> AddressStep:
    """Return the step with the address to which a domain must resolve."""
    return next(
        other_step
        for other_step in plan.steps
        if isinstance(other_step, AddressStep) and other_step.id == step.address_step
    )


def in_plan(ctx: RunContext, here: str) -> AddressOf:
    """Return a function that finds addresses for steps in cluster `here`."""

    async def address_of(fact: ClusterFact) -> str:
        name = fact.cluster or here
        access = ctx.clusters.get(name)
        received = None if access is not None else ctx.tools.inbox.received.address(replace(fact, cluster=name))
        if received is not None:
            return received
        if access is None:
            raise BevelError(
                Code.STEP_FAILED,
                f"this run needs the address of cluster {name}, but cannot read it",
                remedy=_REMEDY,
            )
        return await find_address(fact, name, access.client, ctx.plan)

    return address_of


async def find_address(fact: ClusterFact, cluster: str, client: ClusterClient, plan: Plan) -> str:
    """Return the IPv4 address that a fact refers to. Raises BevelError(STEP_FAILED), and ApiError."""
    if fact.what == "node-address":
        node_ips = await node_addresses(client)
        if node_ips:
            return node_ips[0]
        raise BevelError(Code.STEP_FAILED, f"no node in cluster {cluster} has an IPv4 address", remedy=_REMEDY)
    step = find_gateway_step(plan, cluster)
    service = await read_gateway_service(client.get, step) if step is not None else None
    gateway_addresses = balancer_addresses(service) if service is not None else ()
    if ipv4_addresses := choose_addresses([address for address in gateway_addresses if _is_ipv4(address)]):
        return ipv4_addresses[0]
    problem = f"has only {', '.join(gateway_addresses)}" if gateway_addresses else "has none"
    raise BevelError(
        Code.STEP_FAILED,
        f"the gateway in cluster {cluster} needs an IPv4 address, but its Service {problem}",
        remedy=f"Reserve static addresses for the load balancer (AWS: a network load balancer with Elastic IPs). {_REMEDY}",
    )


async def node_addresses(client: ClusterClient) -> tuple[str, ...]:
    """Return the IPv4 addresses of a cluster's nodes, sorted by node name. Raises ApiError.

    The external address of a node takes precedence over the internal one.
    """
    ipv4_addresses = []
    for node in sorted(await client.list("v1", "Node"), key=lambda n: str(n["metadata"]["name"])):
        status_addresses = get_status(node).get("addresses") or ()
        by_type = {
            str(a.get("type")): str(a.get("address")) for a in status_addresses if _is_ipv4(str(a.get("address")))
        }
        node_address = by_type.get("ExternalIP") or by_type.get("InternalIP")
        if node_address is not None:
            ipv4_addresses.append(node_address)
    return tuple(ipv4_addresses)


def _is_ipv4(text: str) -> bool:
    try:
        ipaddress.IPv4Address(text)
    except ValueError:
        return False
    return True


# ---------------------------------------------------------------- endpoints


async def locate_endpoints(endpoints: Iterable[Endpoint], client: ClusterClient, plan: Plan) -> tuple[Endpoint, ...]:
    """Return the endpoints of one cluster with the address that the ledger has recorded, or else the current one.

    An unknown address keeps its description. Raises ApiError.
    """
    objects: dict[ObjectRef, Mapping[str, Any]] = {}
    facts: dict[ClusterFact, str | None] = {}
    located_endpoints = []
    for endpoint in endpoints:
        recorded = endpoint.recorded
        if recorded is not None and recorded.ref not in objects:
            objects[recorded.ref] = (await client.get(recorded.ref) or {}).get("data") or {}
        written = (
            None
            if recorded is None
            else read_recorded_address(recorded, str(objects[recorded.ref].get(recorded.key, "")))
        )
        fact = endpoint.address
        if fact is not None and fact not in facts:
            try:
                facts[fact] = await find_address(fact, endpoint.cluster, client, plan)
            except BevelError:
                facts[fact] = None
        host = written or (facts[fact] if fact is not None else None) or endpoint.host
        if fact is None and host != endpoint.host:
            # The ledger has recorded another address than the preset. A check must show whether it still leads to this
            # cluster.
            fact = ClusterFact("node-address" if endpoint.node_port else "gateway-address")
        located_endpoints.append(replace(endpoint, host=host, address=fact))
    return tuple(located_endpoints)


def read_recorded_address(recorded: Recorded, text: str) -> str | None:
    """Return the address in the text that `recorded` refers to; None if there is none."""
    for document in _parse_documents(text):
        if _find_value(document, recorded.name_at) == recorded.name:
            value = _find_value(document, recorded.address_at)
            return str(value) if value else None
    return None


def _parse_documents(text: str) -> Iterator[Any]:
    for line in text.splitlines():
        try:
            yield json.loads(line)
        except ValueError:
            continue


def _find_value(document: Any, path: str) -> Any:
    for part in path.split("."):
        if not isinstance(document, dict):
            return None
        document = document.get(part)
    return document


async def nodes_or_none(client: ClusterClient) -> tuple[str, ...]:
    """Return the same as `node_addresses`, or an empty tuple if the user may not list nodes."""
    try:
        return await node_addresses(client)
    except ApiError as error:
        if error.status == 403:
            return ()
        raise
