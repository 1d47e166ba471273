"""Which of a gateway's addresses may become DNS records and host names. Pure.

A load balancer or a Gateway can list several addresses, and not all are meant for clients. Every one of them still counts as
the gateway's when an answer is judged, because a private zone may name the private one.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Sequence
from functools import lru_cache

#: RFC 1918, 4193 and 6598, link-local and loopback. Python's `is_private` also has the ranges for documentation.
_PRIVATE_NETWORKS = tuple(
    ipaddress.ip_network(text)
    for text in (
        *("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "127.0.0.0/8"),
        *("fc00::/7", "fe80::/10", "::1/128"),
    )
)
_PRIVATE_SUFFIXES = (".internal", ".local", ".lan", ".corp", ".home.arpa")


@lru_cache(maxsize=4096)  # the matrix of a large network compares each host for every pair of clusters
def is_ip(text: str) -> bool:
    """Whether `text` is an IPv4 or IPv6 address."""
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def is_private(address: str) -> bool:
    """Whether an address or a host name is meant for one network only. AWS begins such a name with ``internal-``."""
    if not is_ip(address):
        name = address.rstrip(".").lower()
        return name.endswith(_PRIVATE_SUFFIXES) or name.startswith("internal-")
    return any(ipaddress.ip_address(address) in network for network in _PRIVATE_NETWORKS)


def is_aws_name(address: str) -> bool:
    """Whether an address is the host name of a load balancer of AWS."""
    return address.rstrip(".").endswith((".amazonaws.com", ".amazonaws.com.cn"))


def is_publishable(address: str) -> bool:
    """Whether a record with this target can work outside the cluster."""
    if is_ip(address):
        parsed = ipaddress.ip_address(address)
        return not (parsed.is_unspecified or parsed.is_link_local or parsed.is_multicast)
    labels = address.rstrip(".").lower().split(".")
    # Kubernetes names a Service NAME.NAMESPACE.svc, followed by the cluster's own domain
    is_service = labels[2:3] == ["svc"] and (len(labels) == 3 or "cluster" in labels[3:] or is_private(address))
    return len(labels) > 1 and labels[-1] != "localhost" and labels[-2:] != ["cluster", "local"] and not is_service


def choose_addresses(addresses: Sequence[str]) -> tuple[str, ...]:
    """Return the targets for records: one host name, or IP addresses. Public ones come before private ones.

    A private IPv4 address stays beside a public IPv6 address, because many clusters have no IPv6. Empty if none is publishable.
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
    """Return why no record can lead to a gateway with these addresses. Empty if one can, or if there is no address."""
    if not addresses or choose_addresses(addresses):
        return ""
    return f"the gateway has only {', '.join(addresses)}, which cannot be reached from outside its cluster"


UNPUBLISHABLE_REMEDY = (
    "Ask the gateway's owner to expose it through a load balancer. If it has one, set that address in "
    "clusters[].existing_gateway.address."
)


def _is_loopback(address: str) -> bool:
    return is_ip(address) and ipaddress.ip_address(address).is_loopback
