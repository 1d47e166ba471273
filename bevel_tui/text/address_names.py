"""DNS names that embed an IP address, such as ``203-0-113-10.sslip.io`` and its subdomains.

These are for clusters without a DNS zone. A public service such as sslip.io, or a self-hosted name server, resolves
each name to the address that it contains. A gateway's address is unknown until the gateway is installed, so a
placeholder of the same length is used as the domain until then.
"""

from __future__ import annotations

import re
from ipaddress import AddressValueError, IPv4Address

#: the value of `clusters[].domain` that requests such a name
AUTO = "auto"
#: the wildcard DNS service to use unless `dns.service` is set
DEFAULT_SERVICE = "sslip.io"

#: domains reserved for documentation and tests (RFC 2606, 6761); presets use them where users must fill in their own
_EXAMPLES = ("test", "example", "invalid", "example.com", "example.net", "example.org")

#: The label is as long as the longest IPv4 address, so that name length limits are checked against the worst case.
_PLACEHOLDER = re.compile(r"^ip-of-cluster(-[0-9]|[0-9]{2})\.")
_DASHED_ADDRESS = re.compile(r"^([0-9]{1,3}(?:-[0-9]{1,3}){3})\.")


def make_placeholder(number: int, service: str) -> str:
    """Return a placeholder domain for a cluster whose gateway has no address yet. `number` must be from 1 to 99."""
    return f"ip-of-cluster{f'-{number}' if number < 10 else number}.{service}"


def is_placeholder(domain: str | None) -> bool:
    """Return whether a domain is a placeholder that will be replaced once the gateway has an address."""
    return domain is not None and _PLACEHOLDER.match(domain) is not None


def is_example(domain: str | None) -> bool:
    """Return whether a domain is reserved for examples and tests. ``--domain auto`` replaces such domains."""
    return domain is not None and any(f".{domain}".endswith(f".{example}") for example in _EXAMPLES)


def is_ipv4(text: str) -> bool:
    """Return whether a string is an IPv4 address."""
    try:
        IPv4Address(text)
    except AddressValueError:
        return False
    return True


def make_domain(address: str, service: str) -> str:
    """Return the domain under `service` that resolves to an IPv4 address."""
    return f"{address.replace('.', '-')}.{service}"


def read_address(domain: str | None, service: str | None = None) -> str | None:
    """Return the IPv4 address embedded in a domain's first label.

    Return None if there is no such address, or if `service` is given and the domain belongs to a different service.
    """
    label = _DASHED_ADDRESS.match(domain or "")
    if label is None or (service is not None and domain != f"{label[1]}.{service}"):
        return None
    try:
        return str(IPv4Address(label[1].replace("-", ".")))
    except AddressValueError:
        return None


def find_domain(host: str) -> str | None:
    """Return the suffix of a hostname that starts at the embedded address, or None if it does not embed one."""
    labels = host.split(".")
    domains = (".".join(labels[start:]) for start in range(len(labels)))
    return next((domain for domain in domains if read_address(domain) is not None), None)


def advise_address(address: str, service: str) -> str:
    """Return the remedy for a gateway that no longer has the address in its hostnames.

    `service` is ``namespace/name``.
    """
    return (
        f"Reassign {address} to Service {service} through your provider or, for MetalLB, in the preset (clusters[]."
        f"gateway_annotations: {{metallb.io/loadBalancerIPs: {address}}}), then deploy again. The ledger's hostnames cannot change, "
        "so a new address would require a new ledger."
    )


def advise_blocked_address(domain: str, service: str) -> str:
    """Return the remedy for names that the DNS service resolves to a different address. `service` is
    ``namespace/name``.

    sslip.io does this for addresses that have been reported for abuse (xip/xip.go, ``blocklist``).
    """
    return (
        f"{domain.partition('.')[2]} blocks this address, usually because of a previous owner. To keep the ledger, "
        "ask the service's operators to unblock the address (nip.io uses the same servers). The ledger's hostnames cannot "
        "change, so the only alternative, if the network is new, is to remove it with `destroy --purge-data`, which "
        f"deletes its ledger. Then assign another address to Service {service}, or set clusters[].domain to your own domain."
    )


def advise_resolution(domain: str) -> str:
    """Return the remedy for address-based names that do not resolve."""
    service = domain.partition(".")[2]
    return (
        f"Allow the local DNS servers to query the name servers for {service}. If the local servers filter out private addresses (DNS rebinding protection), "
        f"add an exception for {service}: rebind-domain-ok=/{service}/ (dnsmasq), private-domain: {service} (Unbound). In an isolated "
        "network, run your own wildcard DNS service, and set dns.service in the preset to that service's domain."
    )
