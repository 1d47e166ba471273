"""Decide which of a gateway's addresses can be used in DNS records and hostnames.

A load balancer or Gateway can list several addresses, and not all of them are meant for clients. When a DNS answer is
checked, however, any of these addresses is accepted, because a private zone may return the private one.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Sequence

from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import AddressStep
from bevel_tui.text.name_syntax import is_ip

#: the code of a check that fails because the gateway has no usable address
UNUSABLE_ADDRESS = "dns-gateway-unusable"
EXISTING_GATEWAY_REMEDY = (
    "Ask the gateway's owner to expose it through a load balancer. If it has one, set that address in "
    "clusters[].existing_gateway.address."
)
_BROADCAST = "255.255.255.255"
#: Other loopback addresses are left out, because simulated clusters use them.
LOCALHOST = frozenset({"127.0.0.1", "::1"})

#: RFC 1918, 4193 and 6598, link-local and loopback. Python's `is_private` would also include the documentation ranges.
_PRIVATE_NETWORKS = tuple(
    ipaddress.ip_network(text)
    for text in (
        *("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "127.0.0.0/8"),
        *("fc00::/7", "fe80::/10", "::1/128"),
    )
)
_PRIVATE_SUFFIXES = (".internal", ".local", ".lan", ".corp", ".home.arpa")


def is_private(address: str) -> bool:
    """Return whether an IP address or hostname is only valid in a private network.

    The hostnames of private AWS load balancers start with ``internal-``.
    """
    if not is_ip(address):
        name = address.rstrip(".").lower()
        return name.endswith(_PRIVATE_SUFFIXES) or name.startswith("internal-")
    return any(ipaddress.ip_address(address) in network for network in _PRIVATE_NETWORKS)


def is_aws_name(address: str) -> bool:
    """Return whether an address is the hostname of an AWS load balancer."""
    return address.rstrip(".").endswith((".amazonaws.com", ".amazonaws.com.cn"))


def is_publishable(address: str) -> bool:
    """Return whether a DNS record that points to this address could work outside the cluster."""
    if is_ip(address):
        parsed = ipaddress.ip_address(address)
        return not (parsed.is_unspecified or parsed.is_link_local or parsed.is_multicast or address == _BROADCAST)
    labels = address.rstrip(".").lower().split(".")
    # Kubernetes names a Service NAME.NAMESPACE.svc, followed by the cluster's own domain
    is_service = labels[2:3] == ["svc"] and (len(labels) == 3 or "cluster" in labels[3:] or is_private(address))
    return len(labels) > 1 and labels[-1] != "localhost" and labels[-2:] != ["cluster", "local"] and not is_service


def choose_addresses(addresses: Sequence[str]) -> tuple[str, ...]:
    """Choose the targets for DNS records: either one hostname or a list of IP addresses, preferring public ones.

    A private IPv4 address is kept alongside a public IPv6 address, because many clusters have no IPv6. Return an empty
    tuple if no address is publishable.
    """
    usable = [address for address in dict.fromkeys(addresses) if is_publishable(address)]
    usable = [address for address in usable if not is_loopback(address)] or usable
    usable = _prefer_public(usable)
    name = next((address for address in usable if not is_ip(address)), None)
    return tuple(usable) if name is None else (name,)


def _prefer_public(addresses: list[str]) -> list[str]:
    public = [address for address in addresses if not is_private(address)]
    if not public:
        return addresses
    if any(":" not in address for address in public):
        return public
    return [address for address in addresses if address in public or ":" not in address]


def describe_unusable(addresses: Sequence[str], *, has_other_clusters: bool = False) -> str:
    """Explain why no client can reach a gateway with these addresses.

    Return "" if one can, or if there are no addresses. 127.0.0.1 is a valid target for a DNS record, but it leads the
    pods of other clusters to themselves.
    """
    targets = choose_addresses(addresses)
    if addresses and not targets:
        return f"the gateway has only {', '.join(addresses)}, which cannot be reached from outside its cluster"
    if targets and has_other_clusters and LOCALHOST.issuperset(targets):
        return f"the gateway has only {', '.join(targets)}, which the other clusters cannot reach"
    return ""


def advise_usable_address(gateway: AddressStep | None, *, has_other_clusters: bool = False) -> str:
    """Return the remedy for a gateway that has no usable address, which depends on where its address comes from."""
    if gateway is None or not (gateway.needs or gateway.address or gateway.public_address):
        return EXISTING_GATEWAY_REMEDY
    if gateway.address:
        return "Set clusters[].existing_gateway.address to an address at which pods and clients reach the gateway."
    if gateway.public_address:
        return "Set clusters[].gateway_address to an address at which pods and clients reach the gateway."
    remedy = (
        "Set clusters[].gateway_address to an address at which pods and clients reach the gateway (on Docker Desktop, "
        "this machine's LAN address), and deploy again. Or use a load balancer that assigns such addresses, like MetalLB."
    )
    if has_other_clusters:
        return f"{remedy} To try several clusters on one machine, deploy with --local."
    return f"{remedy} A new network in one cluster needs no gateway: see the presets fabric-laptop and besu-laptop."


def find_address_problem(
    gateway: AddressStep | None, addresses: Sequence[str], *, has_other_clusters: bool = False
) -> Problem | None:
    """Return why waiting cannot make the gateway reachable at `addresses`, or None if one of them is usable."""
    cause = describe_unusable(addresses, has_other_clusters=has_other_clusters)
    if not cause:
        return None
    return Problem(cause, advise_usable_address(gateway, has_other_clusters=has_other_clusters), code=UNUSABLE_ADDRESS)


def is_loopback(address: str) -> bool:
    """Return whether an address is one of the sender's own."""
    return is_ip(address) and ipaddress.ip_address(address).is_loopback
