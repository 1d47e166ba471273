"""Decide which of a gateway's addresses can be used in DNS records and hostnames.

A load balancer or Gateway can list several addresses, and not all of them are meant for clients. When a DNS answer is
checked, however, any of these addresses is accepted, because a private zone may return the private one.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Sequence
from functools import lru_cache

#: RFC 1918, 4193 and 6598, link-local and loopback. Python's `is_private` would also include the documentation ranges.
_PRIVATE_NETWORKS = tuple(
    ipaddress.ip_network(text)
    for text in (
        *("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "127.0.0.0/8"),
        *("fc00::/7", "fe80::/10", "::1/128"),
    )
)
_PRIVATE_SUFFIXES = (".internal", ".local", ".lan", ".corp", ".home.arpa")


@lru_cache(maxsize=4096)  # in a large network, each host is compared once for every pair of clusters
def is_ip(text: str) -> bool:
    """Return whether `text` is an IPv4 or IPv6 address."""
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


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
        return not (parsed.is_unspecified or parsed.is_link_local or parsed.is_multicast)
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
    usable = [address for address in usable if not _is_loopback(address)] or usable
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


def describe_unpublishable(addresses: Sequence[str]) -> str:
    """Explain why no DNS record can point to a gateway with these addresses.

    Return "" if one can, or if there are no addresses.
    """
    if not addresses or choose_addresses(addresses):
        return ""
    return f"the gateway has only {', '.join(addresses)}, which cannot be reached from outside its cluster"


UNPUBLISHABLE_REMEDY = (
    "Ask the gateway's owner to expose it through a load balancer. If it has one, set that address in "
    "clusters[].existing_gateway.address."
)


def _is_loopback(address: str) -> bool:
    return is_ip(address) and ipaddress.ip_address(address).is_loopback
