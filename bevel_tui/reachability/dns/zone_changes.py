"""Compute the DNS changes for each name: its desired records, its zone and its current records.

All output formats are generated from these changes.

The wildcard under the cluster's domain belongs to the network, so it is always replaced. A record for the bare domain
is optional, and that name may already be in use for a website or mail. It is therefore only set if it has no records
yet, or the same records as the wildcard.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.reachability.dns.answers import Lookup, Server
from bevel_tui.reachability.dns.private_zones import PROBE_LABEL, make_random_name
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.dns_records import is_in_domain, resolves_to_gateway
from bevel_tui.reachability.gateway_addresses import is_aws_name
from bevel_tui.records.events import DnsChange, DnsRecord
from bevel_tui.system.tasks import gather_or_stop
from bevel_tui.text.name_syntax import is_ip

_ADDRESS_TYPES = ("CNAME", "A", "AAAA")
#: the record types that commonly accompany an address, none of which can coexist with a CNAME (RFC 1034, 3.6.2)
_OTHER_TYPES = ("TXT", "MX", "CAA")


@dataclass(frozen=True, slots=True)
class NameContent:
    """The current contents of a zone at one name. `records` is None if they could not be read."""

    zone: str | None = None
    records: tuple[DnsRecord, ...] | None = None
    has_other_types: bool = False
    is_private: bool = False


async def read_changes(
    resolver: Resolver, wanted: Sequence[DnsRecord], addresses: Sequence[str]
) -> tuple[DnsChange, ...]:
    """Compare the records from `dns_records.records` with their zones.

    `addresses` must list all of the gateway's addresses.
    """
    names = list(dict.fromkeys(record.name for record in wanted))
    contents = await gather_or_stop(
        *(_read_name(resolver, name, addresses, is_host=_is_host(name, names)) for name in names)
    )
    behind = await resolver.find_gateway_addresses(addresses)
    return list_changes(wanted, dict(zip(names, contents, strict=True)), (*addresses, *behind))


def list_changes(
    wanted: Sequence[DnsRecord], contents: Mapping[str, NameContent], gateway: Sequence[str] = ()
) -> tuple[DnsChange, ...]:
    """Return a change for each name whose records can safely be set.

    A Route 53 ALIAS record looks like plain address records when it is queried, so it is left unchanged if all its
    addresses are in `gateway`.
    """
    changes = []
    for name in dict.fromkeys(record.name for record in wanted):
        content = contents.get(name, NameContent())
        records = tuple(record for record in wanted if record.name == name)
        zone = content.zone or guess_zone(name)
        wildcard = contents.get(f"*.{name}", NameContent())
        is_optional = any(record.name == f"*.{name}" for record in wanted)
        is_alias = records[0].type == "CNAME"
        if is_optional and not _may_set_domain(content, wildcard, is_alias=is_alias, is_apex=name == zone):
            continue
        if _is_equivalent_alias(content.records or (), records, gateway):
            continue
        changes.append(
            DnsChange(
                zone=zone,
                name=name,
                wanted=records,
                present=content.records,
                is_private=content.is_private,
                is_zone_guessed=content.zone is None,
            )
        )
    return tuple(changes)


def _may_set_domain(domain: NameContent, wildcard: NameContent, *, is_alias: bool, is_apex: bool) -> bool:
    """Return whether the records of the bare domain can safely be set.

    Its current records, if any, must match the wildcard's. In addition, a CNAME is not allowed at the zone apex or
    alongside other record types.
    """
    if domain.records and _list_values(domain.records) != _list_values(wildcard.records or ()):
        return False
    return not (is_alias and (is_apex or domain.has_other_types))


def move_into_zone(change: DnsChange, zone: str) -> DnsChange | None:
    """Reassign a change to the zone that the user specified, or return None if the name belongs to a different zone.

    The specified zone may be a child of the zone that was discovered. In that case it is not visible from this machine,
    so its current records are marked as unknown.
    """
    if change.zone == zone:
        return change.model_copy(update={"is_zone_guessed": False})
    if not is_in_domain(change.name, zone) or not (zone.endswith(f".{change.zone}") or change.is_zone_guessed):
        return None
    if change.name == zone and change.wanted[0].type == "CNAME":
        return None
    is_private = change.is_private or not change.is_zone_guessed
    return change.model_copy(update={"zone": zone, "present": None, "is_private": is_private, "is_zone_guessed": False})


def guess_zone(name: str) -> str:
    """Guess the zone of a record whose zone is unknown. It is usually the parent of the record's domain."""
    domain = name.removeprefix("*.")
    parent = domain.partition(".")[2]
    return parent if "." in parent else domain


def is_done(change: DnsChange) -> bool:
    """Return whether the zone already has the desired records.

    TTLs are ignored, because the zone's owner chooses them.
    """
    return change.present is not None and _list_values(change.present) == _list_values(change.wanted)


def _list_values(records: Sequence[DnsRecord]) -> set[tuple[str, str]]:
    return {(record.type, record.value) for record in records}


def _is_equivalent_alias(present: Sequence[DnsRecord], wanted: Sequence[DnsRecord], gateway: Sequence[str]) -> bool:
    values = [record.value for record in present]
    return is_aws_name(wanted[0].value) and all(map(is_ip, values)) and resolves_to_gateway(values, (), gateway, ())


def _is_host(name: str, names: Sequence[str]) -> bool:
    return not name.startswith("*.") and f"*.{name}" not in names


@dataclass(frozen=True, slots=True)
class _ZoneReader:
    """Reads a zone's records from one server, which is a recursive resolver if `recursion` is set."""

    resolver: Resolver
    server: Server
    recursion: bool

    async def read(self, name: str, kinds: Sequence[str] = _ADDRESS_TYPES) -> list[tuple[str, str, int]] | None:
        """Return (type, value, TTL) for each record at a name, or None if any query fails."""
        wire = self.resolver.wire
        sets = await gather_or_stop(
            *(wire.read_set(self.server, name, kind, recursion=self.recursion) for kind in kinds)
        )
        return None if None in sets else [entry for entries in sets for entry in entries or ()]

    async def is_inherited(self, name: str, entries: Sequence[tuple[str, str, int]], *, is_private: bool) -> bool:
        """Return whether a name's records actually come from a wildcard in a parent domain."""
        domain = name.removeprefix("*.")
        above = await self.read(make_random_name(domain.partition(".")[2])) or ()
        if {entry[:2] for entry in above} != {entry[:2] for entry in entries}:
            return False
        if name == domain or (self.recursion and not is_private):
            return True
        # The parent's wildcard also matches the bare domain, unless that domain exists (RFC 4592, 2.2.2).
        return bool(await self.read(domain))


async def _choose_view(resolver: Resolver, domain: str, addresses: Sequence[str]) -> Lookup:
    """Return the answer from the zone that needs the records.

    An incorrect private zone takes priority over a correct public one.
    """
    view = await resolver.lookup(f"{PROBE_LABEL}.{domain}", accept=lambda lookup: _points_to(lookup, addresses))
    if not _points_to(view, addresses):
        return view
    private = await resolver.find_private_view(view)
    if private is None or _points_to(private, addresses):
        return view
    return private


def _choose_reader(resolver: Resolver, view: Lookup) -> _ZoneReader | None:
    for answer in view.answers:
        if answer.is_definite and is_ip(answer.server.address):
            return _ZoneReader(resolver, answer.server, view.source != "authorities" or view.outcome == "no-authority")
    return None


def _name_zone(view: Lookup, domain: str) -> str | None:
    """Return the zone that the delegations lead to, or else the one that a server names in its answer.

    A top-level zone only means that the domain is not delegated.
    """
    named = (answer.zone for answer in view.answers if answer.authoritative and is_in_domain(domain, answer.zone))
    zone = view.zone.name or next(named, None)
    return zone if "." in (zone or "") else None


async def _read_name(resolver: Resolver, name: str, addresses: Sequence[str], *, is_host: bool) -> NameContent:
    domain = name.removeprefix("*.")
    view = await _choose_view(resolver, domain, addresses)
    zone = _name_zone(view, domain)
    is_private = view.source == "private-zone"
    is_wildcard = name != domain
    unknown = NameContent(zone, is_private=is_private)
    reader = _choose_reader(resolver, view)
    if reader is None:
        return unknown
    if reader.recursion and not is_wildcard and (is_host or not is_private):
        return unknown  # don't make a resolver cache a negative answer for a host or a public domain
    # A random label returns the wildcard's records with their full TTL, even through a cache.
    entries = await reader.read(make_random_name(domain) if is_wildcard else name)
    if entries is None:
        return unknown
    if entries and domain != zone and await reader.is_inherited(name, entries, is_private=is_private):
        return unknown
    records = tuple(
        DnsRecord.model_validate({"name": name, "type": t, "value": v, "ttl": ttl}) for t, v, ttl in entries
    )
    has_other_types = not is_wildcard and bool(await reader.read(name, _OTHER_TYPES))
    return NameContent(zone, records, has_other_types, is_private)


def _points_to(lookup: Lookup, addresses: Sequence[str]) -> bool:
    return resolves_to_gateway(lookup.addresses, lookup.chain, addresses, ())
