"""Domains that contain the address of their gateway (`clusters[].domain: auto`).

The ledger keeps its host names for ever, so they are decided once: a domain that the network's record has stays. For a
new cluster, the present address of the gateway gives the domain.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from ipaddress import IPv4Address

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.interfaces import PlanLike
from bevel_tui.deploy.dns.addresses import find_gateway_step
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError
from bevel_tui.kube.readiness import balancer_addresses
from bevel_tui.network.history import Past
from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import set_undecided_domains, use_recorded_domains
from bevel_tui.reachability.dns_records import is_ip
from bevel_tui.records import address_names
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import DnsStep

_OWN_DOMAIN = "Alternatively, set your own domain for the cluster in the preset: clusters[].domain."


def find_undecided(plan: PlanLike) -> tuple[str, ...]:
    """Return the clusters of a plan whose host names wait for the address of the gateway."""
    return tuple(
        step.cluster for step in plan.steps if isinstance(step, DnsStep) and address_names.is_placeholder(step.domain)
    )


async def use_decided_domains(run: Run, past: Past | None) -> None:
    """Replace the run's Network and plan if domains can be decided now. Raises BevelError."""
    decided_network = await decide_domains(run.network, run.plan, run.clusters, past, run.options.allow_destructive)
    if decided_network is not run.network and run.planner is not None:
        run.network = decided_network
        run.adopt(run.planner(run.network, None))


async def decide_domains(
    network: Network, plan: PlanLike, clusters: Mapping[str, Access], past: Past | None, allowed: Container[str] = ()
) -> Network:
    """Return the Network with every domain that can be decided now.

    `allowed` are the names of ``--allow-destructive``.
    The result is the same object if nothing was decided. Raises BevelError(GATEWAY_ADDRESS) for a gateway whose address no name
    can contain, and errors of clusters.
    """
    if past is not None:
        network = use_recorded_domains(network, (past.founding, past.applied), allowed)
    waiting = [
        step.cluster
        for step in plan.steps
        if isinstance(step, DnsStep)
        and step.cluster in clusters
        and address_names.is_placeholder(network.cluster(step.cluster).domain)
    ]
    addresses = await gather_all(_read_gateway_address(clusters[name], plan) for name in waiting)
    domains = {
        name: address_names.make_domain(address, network.dns.service)
        for name, address in zip(waiting, addresses, strict=True)
        if address is not None
    }
    decided_network = set_undecided_domains(network, domains)
    _refuse_equal_domains(decided_network)
    return decided_network


async def _read_gateway_address(access: Access, plan: PlanLike) -> str | None:
    """Return the IPv4 address of a cluster's gateway; None if it has no address yet. Raises BevelError."""
    gateway = find_gateway_step(plan, access.name)
    if gateway is None:
        return None
    try:
        service = await read_gateway_service(access.client.get, gateway)
    except ApiError as error:
        raise cluster_error(access.client, error) from None
    addresses = balancer_addresses(service) if service is not None else ()
    return choose_address(access.name, addresses, simulated=access.simulation is not None) if addresses else None


def choose_address(cluster: str, addresses: Iterable[str], *, simulated: bool = False) -> str:
    """Return the address of a gateway that its names will contain. Raises BevelError(GATEWAY_ADDRESS)."""
    addresses = tuple(addresses)
    ipv4_addresses = [address for address in addresses if is_ip(address) and ":" not in address]
    reachable_addresses = [a for a in ipv4_addresses if simulated or not IPv4Address(a).is_loopback]
    if reachable_addresses:
        return reachable_addresses[0]
    place = f"The gateway in cluster {cluster}"
    if ipv4_addresses:
        raise BevelError(
            Code.GATEWAY_ADDRESS,
            f"{place} has the address {ipv4_addresses[0]}, which is reachable only from this machine. Other clusters cannot use names "
            "that contain this address.",
            remedy="Use a load balancer whose addresses the other clusters can reach, such as MetalLB. The command "
            "`minikube tunnel` assigns 127.0.0.1 when minikube runs in Docker on macOS or Windows. " + _OWN_DOMAIN,
        )
    names = [address for address in addresses if not is_ip(address)]
    if names:
        raise BevelError(
            Code.GATEWAY_ADDRESS,
            f"{place} has only a host name, {names[0]}. The addresses behind it can change, but the host names in the "
            "ledger cannot.",
            remedy="If the load balancer has a static address (AWS: a network load balancer with Elastic IPs), set it in "
            "the preset: clusters[].domain: 203-0-113-10.sslip.io (substitute your address). " + _OWN_DOMAIN,
        )
    raise BevelError(
        Code.GATEWAY_ADDRESS,
        f"{place} has no IPv4 address, only {addresses[0]}. When the domain is `auto`, host names must contain an IPv4 address.",
        remedy="Assign an IPv4 address to the load balancer as well (ipFamilyPolicy: PreferDualStack). " + _OWN_DOMAIN,
    )


def _refuse_equal_domains(network: Network) -> None:
    """Raises BevelError(GATEWAY_ADDRESS) if the gateways of two clusters have the same address."""
    clusters_by_domain: dict[str, str] = {}
    for cluster in network.clusters:
        if address_names.read_address(cluster.domain, network.dns.service) is None:
            continue
        other_cluster = clusters_by_domain.setdefault(str(cluster.domain), cluster.name)
        if other_cluster != cluster.name:
            raise BevelError(
                Code.GATEWAY_ADDRESS,
                f"The gateways in clusters {other_cluster} and {cluster.name} have the same address, so {cluster.domain} would "
                "resolve to only one of them.",
                remedy="Assign a different address range to each cluster's load balancer, then run the same command "
                "again. " + _OWN_DOMAIN,
            )


def require_domains(network: Network, plan: PlanLike) -> None:
    """Raises BevelError(GATEWAY_ADDRESS) if host names of the plan are not decided yet."""
    undecided = find_undecided(plan)
    if undecided:
        raise BevelError(
            Code.GATEWAY_ADDRESS,
            f"Network {network.name} has no host names yet: the gateway in cluster {', '.join(undecided)} has no address.",
            remedy="Deploy the network: bevel-tui deploy --preset FILE. The names are then derived from the gateways' addresses.",
        )
