"""Simulates the user's router or load balancer in front of a gateway with a public address
(`clusters[].gateway_address`).

The gateway's ports are always forwarded from that address to its load balancer or node ports.
"""

from __future__ import annotations

from bevel_tui.records.gateways.external_dns_annotations import TARGETS, announced
from bevel_tui.records.objects import KubeService, Object
from bevel_tui.sandbox.workloads.services import balancer_addresses
from bevel_tui.sandbox.workloads.shared_state import Site
from bevel_tui.text import address_names


def list_public_addresses(site: Site, service: Object) -> list[str]:
    """Return the public addresses that are forwarded to a gateway's Service."""
    if KubeService(service).type != "NodePort" and not balancer_addresses(service):
        return []
    announced_addresses = announced(service, *TARGETS)
    return [address if address_names.is_ipv4(address) else resolve_public_name(site) for address in announced_addresses]


def resolve_public_name(site: Site) -> str:
    """Return the IP address that a cluster's `gateway_address` resolves to when it is a hostname."""
    return f"127.103.{site.number}.1"
