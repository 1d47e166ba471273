"""The DNS records that lead a cluster's domain to its gateway, and the comparison with answers.

Pure. The DNS gate shows these records, and the checks use them in remedies. Bevel requires `*.<external_url_suffix>`.
A wildcard also covers the two labels of Fabric's hosts (RFC 4592).
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Sequence
from functools import lru_cache

from bevel_tui.reachability.gateway_addresses import choose_addresses
from bevel_tui.reachability.gateway_addresses import is_ip as is_ip  # noqa: PLC0414 - a re-export
from bevel_tui.records.events import DnsRecord
from bevel_tui.records.gateways.external_dns_annotations import list_names


@lru_cache(maxsize=4096)
def normalize_address(address: str) -> str:
    """The canonical form of an address or host name, for comparison."""
    return str(ipaddress.ip_address(address)) if is_ip(address) else address.rstrip(".").lower()


def normalize_addresses(addresses: Iterable[str]) -> set[str]:
    """The canonical forms of addresses or host names."""
    return set(map(normalize_address, addresses))


def is_in_domain(name: str, domain: str | None) -> bool:
    """Whether a name is the domain itself or lies below it."""
    return domain is not None and f".{name}".endswith(f".{domain}")


def find_parent_domain(host: str, domain: str | None) -> str:
    """The domain whose wildcard record covers a host: `domain`, or for hosts outside of it the host without its first
    label."""
    return domain if domain and host.endswith(f".{domain}") else host.partition(".")[2]


def records(
    domain: str, addresses: Sequence[str], ttl: int, hosts: Sequence[str] = (), mode: str = "manual"
) -> tuple[DnsRecord, ...]:
    """The records for `domain` with a gateway at `addresses` (IP addresses, or the load balancer's host name).

    The wildcard comes first, because the ledger needs it. The record of the domain itself is for users who type it.
    Then come wildcards for those `hosts` that are outside of the domain, because an organization can have its own. A host
    name gives a CNAME. Without a publishable address there is no record. In the mode external-dns, only the names on the gateway's
    Service get a record.
    """
    if mode == "external-dns":
        names = list(list_names(domain, hosts))
    else:
        other_domains = dict.fromkeys(find_parent_domain(host, domain) for host in hosts if not is_ip(host))
        names = [f"*.{domain}", domain, *(f"*.{other}" for other in other_domains if other != domain)]
    targets = choose_addresses(addresses)
    built = (_build_record(name, target, ttl) for name in names for target in targets)
    # the gateway's own name has its record
    return tuple(record for record in built if (record.type, record.value) != ("CNAME", record.name))


def _build_record(name: str, target: str, ttl: int) -> DnsRecord:
    value = normalize_address(target)
    if not is_ip(target):
        return DnsRecord(name=name, type="CNAME", value=value, ttl=ttl)
    return DnsRecord(name=name, type="A" if ipaddress.ip_address(target).version == 4 else "AAAA", value=value, ttl=ttl)


def zone_line(record: DnsRecord) -> str:
    """A record as a line of a zone file (RFC 1035)."""
    value = f'"{record.value}"' if record.type == "TXT" else record.value
    return f"{record.name}. {record.ttl} IN {record.type} {value}{'.' if record.type == 'CNAME' else ''}"


def zone_lines(wanted: Sequence[DnsRecord]) -> tuple[str, ...]:
    """Records as lines of a zone file."""
    return tuple(map(zone_line, wanted))


def leads_there(addresses: Sequence[str], chain: Sequence[str], expected: Sequence[str], behind: Sequence[str]) -> bool:
    """Whether an answer leads to the gateway.

    `addresses` and `chain` (aliases) are the answer. `expected` are the gateway's addresses or its host name,
    `behind` the addresses of that host name. The answer is correct if an alias is the load balancer's name, because
    its addresses can change, or if every address belongs to the gateway. One old address is an error, because clients
    use any of them.
    """
    names = {normalize_address(name) for name in expected if not is_ip(name)}
    if names & normalize_addresses(chain):
        return True
    right = {normalize_address(address) for address in (*expected, *behind) if is_ip(address)}
    answered = normalize_addresses(addresses)
    return bool(answered) and answered <= right
