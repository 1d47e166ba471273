"""Names that contain an address, for clusters without a DNS zone: ``203-0-113-10.sslip.io`` and all names below it.

Public services such as sslip.io, or a name server of one's own, answer such a name with the address in it. A gateway's
address is only known after its installation. Until then, a placeholder of the same length stands for the domain.
"""

from __future__ import annotations

import re
from ipaddress import AddressValueError, IPv4Address

#: the value of `clusters[].domain` that asks for such a name
AUTO = "auto"
#: the service that answers, unless `dns.service` names another one
DEFAULT_SERVICE = "sslip.io"

#: names for documentation and tests (RFC 2606, 6761); presets have them where users must write their own
_EXAMPLES = ("test", "example", "invalid", "example.com", "example.net", "example.org")

#: The label has the length of the longest IPv4 address, so that every limit for names is checked for the worst case.
_PLACEHOLDER = re.compile(r"^ip-of-cluster(-[0-9]|[0-9]{2})\.")
_DASHED_ADDRESS = re.compile(r"^([0-9]{1,3}(?:-[0-9]{1,3}){3})\.")


def make_placeholder(number: int, service: str) -> str:
    """Return the domain of a cluster whose gateway has no address yet. `number` counts from 1 to 99."""
    return f"ip-of-cluster{f'-{number}' if number < 10 else number}.{service}"


def is_placeholder(domain: str | None) -> bool:
    """Whether a domain stands for one that the gateway's address will decide."""
    return domain is not None and _PLACEHOLDER.match(domain) is not None


def is_example(domain: str | None) -> bool:
    """Whether a domain is reserved for examples and tests. ``--domain auto`` replaces such a domain."""
    return domain is not None and any(f".{domain}".endswith(f".{example}") for example in _EXAMPLES)


def is_ipv4(text: str) -> bool:
    """Whether a text is an IPv4 address."""
    try:
        IPv4Address(text)
    except AddressValueError:
        return False
    return True


def make_domain(address: str, service: str) -> str:
    """Return the domain that leads to an IPv4 address."""
    return f"{address.replace('.', '-')}.{service}"


def read_address(domain: str | None, service: str | None = None) -> str | None:
    """Return the IPv4 address in the first label of a domain. None without one, or if it belongs to another service."""
    label = _DASHED_ADDRESS.match(domain or "")
    if label is None or (service is not None and domain != f"{label[1]}.{service}"):
        return None
    try:
        return str(IPv4Address(label[1].replace("-", ".")))
    except AddressValueError:
        return None


def find_domain(host: str) -> str | None:
    """Return the part of a host name from the label with its address on. None without such a label."""
    labels = host.split(".")
    domains = (".".join(labels[start:]) for start in range(len(labels)))
    return next((domain for domain in domains if read_address(domain) is not None), None)


def advise_address(address: str, service: str) -> str:
    """Return the remedy for a gateway that has lost the address in its names. `service` is ``namespace/name``."""
    return (
        f"Reassign {address} to Service {service}: assign it through your provider or, for MetalLB, in the preset (clusters[]."
        f"gateway_annotations: {{metallb.io/loadBalancerIPs: {address}}}), then deploy again. The ledger's host names cannot change, "
        "so a new address would require a new ledger."
    )


def advise_blocked_address(domain: str, service: str) -> str:
    """Return the remedy for names that the service answers with another address. `service` is ``namespace/name``.

    sslip.io does so for addresses that were reported for abuse (xip/xip.go, ``blocklist``).
    """
    return (
        f"{domain.partition('.')[2]} blocks this address, usually because of an earlier owner of the address. To keep the ledger, "
        "ask the operators of the service to unblock the address. nip.io uses the same servers. The ledger's host names cannot change, so only "
        "for a new network: remove it with `bevel-tui destroy --purge-data`, which deletes its ledger. Then assign another address to Service "
        f"{service}, or set clusters[].domain to your own domain."
    )


def advise_resolution(domain: str) -> str:
    """Return the remedy for names with an address that do not resolve."""
    service = domain.partition(".")[2]
    return (
        f"Allow the local DNS servers to query the name servers for {service}. If the local servers filter out private addresses (DNS rebinding protection), "
        f"add an exception for {service}: rebind-domain-ok=/{service}/ (dnsmasq), private-domain: {service} (Unbound). In an isolated "
        "network, run your own wildcard DNS service, and set dns.service in the preset to that service's domain."
    )
