"""Find the fault that explains the answers of name servers.

Pure: `checks` sends the questions. Each fault has a stable code (documented in `catalogue`), a sentence and a
remedy.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from bevel_tui.reachability.dns.answers import Answer, Lookup
from bevel_tui.reachability.dns_records import is_ip, leads_there, normalize_address, normalize_addresses
from bevel_tui.reachability.gateway_addresses import choose_addresses, is_private
from bevel_tui.reachability.remedies import NO_AUTHORITY_REMEDY, Remedies
from bevel_tui.records.problem import Problem
from bevel_tui.records.text import address_names

#: https://www.cloudflare.com/ips/
_CLOUDFLARE = tuple(
    ipaddress.ip_network(text)
    for text in (
        *("103.21.244.0/22", "103.22.200.0/22", "103.31.4.0/22", "104.16.0.0/13", "104.24.0.0/14", "108.162.192.0/18"),
        *("131.0.72.0/22", "141.101.64.0/18", "162.158.0.0/15", "172.64.0.0/13", "173.245.48.0/20", "188.114.96.0/20"),
        *("190.93.240.0/20", "197.234.240.0/22", "198.41.128.0/17", "2606:4700::/32", "2a06:98c0::/29"),
    )
)
_TRANSFER_REMEDY = (
    "Wait until the zone's secondary servers have the new records, or fix the zone transfer (check the SOA serial)."
)
PROXY_ADVICE = "these addresses belong to Cloudflare's proxy, which does not forward the ledger's connections: set the records to \"DNS only\""


def is_proxied(addresses: Collection[str]) -> bool:
    """Whether an answer has the addresses of Cloudflare's proxy in place of the record's own."""
    return any(ipaddress.ip_address(address) in network for address in addresses for network in _CLOUDFLARE)


def missing_address_fault(
    host: str, lookup: Lookup, serials: Mapping[str, int], blocker: str | None, remedies: Remedies
) -> Problem:
    """The reason why the authoritative servers have no address for `host`.

    `serials` are the zone's versions by server. `blocker` is an existing name that prevents the domain's wildcard
    from answering (RFC 4592, 2.2.1).
    """
    if lookup.outcome == "disagree":
        return _explain_disagreement(host, lookup, serials)
    fault = _find_truncation(host, lookup) or _find_broken_alias(host, lookup, remedies)
    if fault:
        return fault
    unresolved = f"{host} does not resolve: {lookup.words}"
    match lookup.outcome:
        case "no-authority":
            return Problem(unresolved, NO_AUTHORITY_REMEDY, code=lookup.zone.code or "dns-unreachable")
        case "timeout":
            return Problem(unresolved, NO_AUTHORITY_REMEDY, code="dns-unreachable")
        case "refused" | "referral":
            remedy = "Load the zone on its servers, or correct its NS records in the parent zone."
            return Problem(unresolved, remedy, code="dns-lame-delegation")
        case "servfail" | "invalid":
            remedy = "Read the name server's log. The server hosts the zone, but fails to answer queries."
            return Problem(unresolved, remedy, code="dns-servfail")
    if blocker is not None:
        summary = f"{host} does not resolve, although the wildcard exists: {blocker} exists and hides the wildcard"
        remedy = f"Remove the records for {blocker}, or add a record for {host}. {remedies.create(host)}"
        return Problem(summary, remedy, code="dns-wildcard-blocked")
    zone = lookup.zone.name
    if zone is not None and "." not in zone:
        summary = f"{host} does not resolve: the servers for .{zone} do not delegate its domain"
        remedy = "Register and delegate the domain, or correct clusters[].domain in the preset."
        return Problem(summary, remedy, code="dns-not-delegated")
    return Problem(unresolved, remedies.create(host), code="dns-no-record")


def _explain_disagreement(host: str, lookup: Lookup, serials: Mapping[str, int]) -> Problem:
    if not serials:
        return Problem(f"{host} does not resolve: {lookup.words}", _TRANSFER_REMEDY, code="dns-servers-disagree")
    newest = max(serials.values())
    behind = [label for label, serial in serials.items() if serial < newest]
    if behind:
        summary = f"{host}: {', '.join(behind)} still has an older version of the zone (serial below {newest})"
        return Problem(summary, _TRANSFER_REMEDY, code="dns-secondary-behind")
    summary = (
        f"{host}: the authoritative servers return different answers, although they have the same version of the zone"
    )
    remedy = "Fix the zone's servers: two of them return different answers (because of views, or two primaries)."
    return Problem(summary, remedy, code="dns-servers-disagree")


def _find_truncation(host: str, lookup: Lookup) -> Problem | None:
    failures = [a for a in lookup.answers if a.transport == "tcp" and a.outcome in ("timeout", "refused", "invalid")]
    if not failures or not failures[0].detail.startswith("the answer was truncated"):
        return None
    server = failures[0].server.label
    summary = f"{host}: the answer from {server} is too large for UDP, and the query over TCP failed"
    remedy = f"Open TCP port 53 to {server}: DNS needs both UDP and TCP (RFC 7766)."
    return Problem(summary, remedy, code="dns-tcp-blocked")


def _find_broken_alias(host: str, lookup: Lookup, remedies: Remedies) -> Problem | None:
    if lookup.chain and lookup.outcome in ("servfail", "invalid"):
        summary = f"{host}: its aliases form a loop or a chain that is too long"
        return Problem(summary, remedies.create(host), code="dns-alias-loop")
    if lookup.chain and lookup.outcome in ("nxdomain", "nodata", "answer"):
        summary = f"{host} is an alias of {lookup.chain[-1]}, which has no address"
        return Problem(summary, remedies.create(host), code="dns-alias-dangling")
    return None


@dataclass(frozen=True, slots=True)
class TargetMismatch:
    """The expected and the actual target of a name.

    - `behind`: addresses of the gateway's host name, if it has one.
    - `others`: gateways of other clusters, address -> cluster.
    - `above`: addresses of a random label beside the domain, which come from a wildcard in a parent domain.
    """

    host: str
    answered: tuple[str, ...]
    chain: tuple[str, ...]
    expected: tuple[str, ...]
    behind: tuple[str, ...]
    ttl: int | None = None
    others: Mapping[str, str] = field(default_factory=dict)
    above: tuple[str, ...] = ()


def target_fault(way: TargetMismatch, remedies: Remedies) -> Problem | None:
    """The reason why a name does not lead to its gateway, or a weakness of its records. None if there is no problem."""
    answered = normalize_addresses(way.answered)
    right = {normalize_address(address) for address in (*way.expected, *way.behind) if is_ip(address)}
    gateway_names = [name for name in way.expected if not is_ip(name)]
    if leads_there(way.answered, way.chain, way.expected, way.behind):
        return _missing_gateway_address(way, answered, right, gateway_names, remedies)
    if gateway_names and not way.behind:
        summary = f"the gateway's own name {gateway_names[0]} has no address, so no name can resolve to the gateway"
        return Problem(summary, remedies.address(), code="dns-gateway-name")
    wrong = answered - right
    if is_proxied(wrong):
        return Problem(_describe_target(way), f"{PROXY_ADVICE[0].upper()}{PROXY_ADVICE[1:]}.", code="dns-wrong-address")
    if wrong != answered:
        return _explain_extra_addresses(way, wrong)
    return _explain_other_target(way, wrong, right, remedies, has_gateway_name=bool(gateway_names))


def _describe_target(way: TargetMismatch) -> str:
    return f"{way.host} resolves to {' '.join(way.answered)}, but the gateway is at {' '.join(way.expected)}"


def _explain_extra_addresses(way: TargetMismatch, wrong: set[str]) -> Problem:
    extra = " ".join(sorted(wrong))
    gateway = " ".join(way.expected)
    if all(":" in address for address in wrong):
        summary = f"{way.host} has the IPv6 address {extra}, which does not belong to the gateway; many clients try IPv6 first"
        return Problem(summary, f"Remove the AAAA record {extra} for {way.host}.", code="dns-stray-ipv6")
    summary = (
        f"{way.host} also resolves to {extra}, which is not the gateway ({gateway}); clients may use either address"
    )
    return Problem(summary, f"Remove the address {extra} from the records for {way.host}.", code="dns-extra-address")


def _explain_other_target(
    way: TargetMismatch, wrong: set[str], right: set[str], remedies: Remedies, *, has_gateway_name: bool
) -> Problem:
    """None of the name's addresses is the gateway's."""
    gateway = " ".join(way.expected)
    wrong_target = _describe_target(way)
    fix = remedies.replace(way.host, way.answered)
    if way.ttl and way.ttl > 3600:
        fix += f" Resolvers may return the old answer for another {way.ttl} s."
    clusters_by_address = {normalize_address(address): name for address, name in way.others.items()}
    other_gateways = wrong & clusters_by_address.keys()
    if other_gateways:
        cluster = clusters_by_address[min(other_gateways)]
        summary = f"{way.host} resolves to {' '.join(way.answered)}, the gateway in cluster {cluster}"
        return Problem(summary, fix, code="dns-other-cluster")
    if way.above and normalize_addresses(way.above) == wrong:
        summary = f"{wrong_target}: the domain has no record of its own, so a parent domain's wildcard matches instead"
        return Problem(summary, remedies.create(way.host), code="dns-wildcard-elsewhere")
    if way.chain and has_gateway_name:
        summary = f"{way.host} is an alias of {way.chain[-1]}, but the gateway is at {gateway}"
        return Problem(summary, fix, code="dns-alias-elsewhere")
    if _has_private_address(wrong) and right and not _has_private_address(right):
        summary = f"{wrong_target}: the record has an address that is reachable only from its private network"
        return Problem(summary, fix, code="dns-internal-address")
    return Problem(wrong_target, fix, code="dns-wrong-address")


def address_name_fault(host: str, lookup: Lookup, domain: str) -> Problem:
    """The fault of a name that contains its address and does not resolve. No record can be missing."""
    summary = f"{host} does not resolve: {lookup.words}"
    return Problem(summary, address_names.advise_resolution(domain), code="dns-address-name")


def blocked_address_fault(way: TargetMismatch, domain: str, remedies: Remedies) -> Problem:
    """The fault of a name whose authoritative servers answer with another address than the name contains."""
    summary = f"{way.host} resolves to {' '.join(way.answered)} instead of the address in its name"
    return Problem(summary, address_names.advise_blocked_address(domain, remedies.service), code="dns-address-blocked")


def moved_gateway_fault(way: TargetMismatch, address: str, remedies: Remedies) -> Problem:
    """The fault of a name that contains an address which the gateway no longer has."""
    summary = f"{way.host} contains {address}, but the gateway's address is now {' '.join(way.expected)}"
    return Problem(summary, address_names.advise_address(address, remedies.service), code="dns-gateway-moved")


def _missing_gateway_address(
    way: TargetMismatch, answered: Collection[str], right: Collection[str], named: Sequence[str], remedies: Remedies
) -> Problem | None:
    if named:
        return None  # an alias, or what its provider made of one: addresses change as the load balancer likes
    published = normalize_addresses(choose_addresses(way.expected))
    if published.isdisjoint(answered):  # a private zone names the private addresses
        published = set(filter(is_private, right))
    absent = sorted(published - set(answered))
    if not absent:
        return None
    families = {":" in address for address in answered}
    summary = f"{way.host} does not resolve to {' '.join(absent)}, which is also one of the gateway's addresses"
    fix = f"Add the missing records: {remedies.records(way.host, absent)}"
    if all((":" in address) not in families for address in absent):
        family = "IPv6" if ":" in absent[0] else "IPv4"
        return Problem(f"{summary}: no {family} client can connect", fix, code="dns-family-missing", severity="warning")
    return Problem(summary, fix, code="dns-address-missing", severity="warning")


def resolver_fault(answer: Answer, lookup: Lookup, *, unchecked: bool = False) -> Problem | None:
    """The difference between a recursive resolver and the authoritative servers. None if they agree.

    `unchecked`: the resolver fails, but answers a request without validation.
    """
    expected_addresses = normalize_addresses(lookup.addresses)
    if set(answer.chain) & set(lookup.chain):
        return None
    answered = normalize_addresses(answer.addresses)
    if answered and answered <= expected_addresses:
        return None
    resolver = f"resolver {answer.server.label}"
    if not answer.is_definite:
        return _failing_resolver(answer, lookup, resolver, unchecked)
    if answer.authoritative:
        summary = f"{resolver} has its own zone and returns {answer.words}; the public servers return {lookup.words}"
        return Problem(summary, _HORIZON, code="dns-split-horizon", severity="warning")
    if answer.outcome == "answer":
        if _has_private_address(answered) != _has_private_address(expected_addresses):
            summary = f"{resolver} returns {answer.words}; the public servers return {lookup.words}"
            return Problem(summary, _HORIZON, code="dns-split-horizon", severity="warning")
        ends = f", for another {answer.ttl} s" if answer.ttl is not None else ""
        summary = (
            f"{lookup.name} resolves to {lookup.words}, but {resolver} still has the old answer, {answer.words}{ends}"
        )
        return Problem(summary, _waiting_remedy(answer.ttl), code="dns-resolver-stale", severity="warning")
    return _explain_missing_name(answer, lookup, resolver)


def _explain_missing_name(answer: Answer, lookup: Lookup, resolver: str) -> Problem:
    addresses = normalize_addresses(lookup.addresses)
    if answer.negative_ttl is None and _has_private_address(addresses) and answer.outcome == "nodata":
        summary = f"{resolver} filters out the private address of {lookup.name} (DNS rebinding protection)"
        remedy = "Exclude the domain from the resolver's rebinding protection (rebind-domain-ok, private-domain)."
        return Problem(summary, remedy, code="dns-rebind-protection", severity="warning")
    ends = f"; the answer expires in {answer.negative_ttl} s" if answer.negative_ttl is not None else ""
    summary = f"{lookup.name} resolves to {lookup.words}, but {resolver} still has a cached answer that the name does not exist{ends}"
    return Problem(summary, _waiting_remedy(answer.negative_ttl), code="dns-negative-cache", severity="warning")


def _failing_resolver(answer: Answer, lookup: Lookup, who: str, unchecked: bool) -> Problem:
    extended_errors = "; ".join(answer.extended)
    explanation = f" ({extended_errors})" if extended_errors else ""
    if unchecked or any("dnssec" in text or "signature" in text for text in answer.extended):
        summary = f"{who} rejects {lookup.name}: the zone's signatures fail DNSSEC validation{explanation}"
        remedy = "Re-sign the zone, or remove its DS record at the registrar until the signatures are correct."
        return Problem(summary, remedy, code="dns-dnssec-bogus", severity="warning")
    summary = f"{who} cannot resolve {lookup.name}: {answer.words}{explanation}"
    remedy = f"Ask the operator of {answer.server.label} whether the resolver can reach the zone's servers, or use another resolver."
    return Problem(summary, remedy, code="dns-resolver-fails", severity="warning")


_HORIZON = (
    "If clients of that resolver, such as pods, need to connect, add the same record to the internal zone. Otherwise, "
    "ignore this warning."
)


def _waiting_remedy(seconds: int | None) -> str:
    when = f" ({seconds} s)" if seconds is not None else ""
    return f"Wait until the resolver's cached answer expires{when}, or flush its cache."


def _has_private_address(addresses: Collection[str]) -> bool:
    return bool(addresses) and all(map(is_private, addresses))
