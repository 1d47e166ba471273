"""Derive a cluster's domain from its gateway's address (`clusters[].domain: auto`).

The ledger stores hostnames permanently, so a domain is chosen only once and is then taken from the network's records.
For a new cluster, it is derived from the gateway's current address. If the gateway does not exist yet, a deployment
installs it first.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence
from ipaddress import IPv4Address
from typing import NoReturn

from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import set_undecided_domains, use_recorded_domains
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.gateway_service import find_gateway_service
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each
from bevel_tui.plan.step_queries import add_needed_ids, has_several_gateways, map_needs
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.reachability.gateway_addresses import advise_usable_address, choose_addresses, describe_unusable
from bevel_tui.records.commands import DEPLOY
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import AddressStep, DnsStep, Step
from bevel_tui.text import address_names
from bevel_tui.text.name_syntax import is_ip

_OWN_DOMAIN = "Alternatively, set your own domain for the cluster in the preset: clusters[].domain."


def find_undecided(plan: Plan) -> tuple[str, ...]:
    """Return the clusters whose hostnames are not known yet, because they depend on the gateway's address."""
    return tuple(
        step.cluster for step in plan.steps if isinstance(step, DnsStep) and address_names.is_placeholder(step.domain)
    )


def decide_domains(
    network: Network,
    plan: Plan,
    running: ObservedState,
    recorded_state: PermanentFacts | None,
    allowed: Container[str] = (),
) -> Network:
    """Return the network with every domain filled in that can be determined now, or the same object if none can.

    `allowed` holds the ``--allow-destructive`` values. Raise BevelError(GATEWAY_ADDRESS) if a gateway's address cannot
    be embedded in a hostname.
    """
    if recorded_state is not None:
        network = use_recorded_domains(network, (recorded_state.founding, recorded_state.applied), allowed)
    with_domain = {step.cluster for step in plan.steps if isinstance(step, DnsStep)} & running.clusters.keys()
    undecided = {name for name in with_domain if address_names.is_placeholder(network.cluster(name).domain)}
    gateways = _list_gateways(plan.steps, undecided)
    domains = {}
    for step, service in pair_each(lambda step: find_gateway_service(running, step), gateways):
        if service is None:
            continue
        addresses = balancer_addresses(service)
        if addresses:
            address = choose_address(
                step,
                addresses,
                simulated=running.clusters[step.cluster].is_simulated,
                has_other_clusters=has_several_gateways(plan.steps),
            )
            domains[step.cluster] = address_names.make_domain(address, network.dns.service)
    decided_network = set_undecided_domains(network, domains)
    _refuse_equal_domains(decided_network)
    return decided_network


def choose_address(
    gateway: AddressStep, addresses: Iterable[str], *, simulated: bool = False, has_other_clusters: bool = False
) -> str:
    """Return the gateway address to embed in hostnames. Raise BevelError(GATEWAY_ADDRESS) if none is suitable."""
    addresses = tuple(addresses)
    remedy = advise_usable_address(gateway, has_other_clusters=has_other_clusters)
    reason = describe_unusable(addresses, has_other_clusters=has_other_clusters)
    if reason:
        message = f"Cannot derive hostnames for cluster {gateway.cluster}: {reason}."
        raise BevelError(Code.GATEWAY_ADDRESS, message, remedy=remedy)
    ipv4_addresses = choose_addresses([address for address in addresses if is_ip(address) and ":" not in address])
    for address in ipv4_addresses:
        if simulated or not IPv4Address(address).is_loopback:
            return address
    if ipv4_addresses:
        raise BevelError(
            Code.GATEWAY_ADDRESS,
            f"The gateway in cluster {gateway.cluster} has the address {ipv4_addresses[0]}, which is reachable only from "
            "this machine. Pods cannot use names that contain this address.",
            remedy=remedy,
        )
    _refuse_addresses(gateway.cluster, addresses)


def _refuse_addresses(cluster: str, addresses: Sequence[str]) -> NoReturn:
    place = f"The gateway in cluster {cluster}"
    names = [address for address in addresses if not is_ip(address)]
    if names:
        raise BevelError(
            Code.GATEWAY_ADDRESS,
            f"{place} has only a hostname, {names[0]}. The addresses behind it can change, but the hostnames in the "
            "ledger cannot.",
            remedy="If the load balancer has a static address (AWS: a network load balancer with Elastic IPs), set it in "
            "the preset: clusters[].domain: 203-0-113-10.sslip.io (substitute your address). " + _OWN_DOMAIN,
        )
    raise BevelError(
        Code.GATEWAY_ADDRESS,
        f"{place} has no IPv4 address, only {addresses[0]}. When the domain is `auto`, hostnames must contain an IPv4 address.",
        remedy="Assign an IPv4 address to the load balancer as well (ipFamilyPolicy: PreferDualStack). " + _OWN_DOMAIN,
    )


def _refuse_equal_domains(network: Network) -> None:
    """Raise BevelError(GATEWAY_ADDRESS) if the gateways of two clusters have the same address."""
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


def require_domains(network: Network, plan: Plan) -> None:
    """Raise BevelError(GATEWAY_ADDRESS) if some of the plan's hostnames are not known yet."""
    undecided = find_undecided(plan)
    if undecided:
        raise BevelError(
            Code.GATEWAY_ADDRESS,
            f"Network {network.name} has no hostnames yet: the gateway in cluster {', '.join(undecided)} has no address.",
            remedy=advise("Deploy the network: ", DEPLOY, ". The names are then derived from the gateways' addresses."),
        )


def select_gateway_steps(steps: tuple[Step, ...], clusters: tuple[str, ...]) -> tuple[Step, ...]:
    """Return the steps that must run before the gateways in the given clusters have an address."""
    needed_ids = add_needed_ids(map_needs(steps), (step.id for step in _list_gateways(steps, clusters)))
    return tuple(step for step in steps if step.id in needed_ids)


def check_missing_addresses(proposal: DecidedProposal) -> Additions:
    """Reject the proposal if it needs the address of a gateway that another operator installs."""
    gateways = _list_gateways(proposal.plan.steps, find_undecided(proposal.plan))
    foreign = [step.cluster for step in gateways if not step.managed]
    if not foreign:
        return Additions()
    error = BevelError(
        Code.GATEWAY_ADDRESS,
        f"Another operator installs the gateway in cluster {', '.join(foreign)}, so its address is unknown here.",
        remedy="Agree on a domain for each cluster, and set it in every operator's preset: clusters[].domain.",
    )
    return Additions(rejection=error)


def _list_gateways(steps: Iterable[Step], clusters: Container[str]) -> list[AddressStep]:
    return [step for step in steps if isinstance(step, AddressStep) and step.cluster in clusters]
