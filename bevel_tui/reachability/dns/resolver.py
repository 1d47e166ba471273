"""Questions to name servers, authoritative servers first.

A recursive resolver caches a missing name for up to the zone's SOA minimum (RFC 2308), and all its clients then wait.
Therefore `Resolver.lookup` asks the authoritative servers, and `Resolver.here` asks recursive resolvers only for names that
those have. What counts in the end is the answer that this machine and the nodes get. So if the public answer is not the
right one, `lookup` also looks for a private zone, in a way that caches nothing that they need (`private_zones`).
"""

from __future__ import annotations

import asyncio
import functools
import ipaddress
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from bevel_tui.reachability.dns.answers import Answer, Lookup, Server, Zone, merge_answers
from bevel_tui.reachability.dns.private_zones import PodNames, look_up_in_system, look_up_privately
from bevel_tui.reachability.dns.query import DnsClient, skip_https_support
from bevel_tui.reachability.dns_records import is_in_domain
from bevel_tui.reachability.gateway_addresses import is_aws_name, is_ip
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.tasks import gather_or_stop

#: servers of a parent zone that are tried before the search ends
_TRIES = 3
#: the most aliases that are followed from zone to zone
_CHAIN = 8


@dataclass(slots=True)
class Resolver:
    """Asks name servers through a `Dialer`.

    - `authorities`: servers that are authoritative for all names (the sandbox's DNS server). No zone is searched
      then.
    - `recursive`: resolvers of this machine and of the preset.
    - `timeout`: seconds for one question to one server. UDP is tried twice.
    - `hosts_file`: a hosts file, whose names no server is asked for. None: no such file counts.
    - `domains`: the address of all names in a domain of local clusters. Only their pods have a server for these.
    - `asks_system`: whether the operating system may know resolvers that `recursive` lacks.
    - `pods`: the last place to ask. None: no pod is started.
    """

    dialer: Dialer
    authorities: tuple[Server, ...] = ()
    recursive: tuple[Server, ...] = ()
    timeout: float = 2.0
    hosts_file: Path | None = None
    domains: Mapping[str, str] = field(default_factory=dict)
    asks_system: bool = False
    pods: PodNames | None = None
    _zones: dict[str, Zone] = field(default_factory=dict)
    _walked: dict[str, Zone] = field(default_factory=dict)
    _first: asyncio.Lock = field(default_factory=asyncio.Lock)

    @classmethod
    def choose(
        cls, dialer: Dialer, *, authority: str | None = None, resolvers: Sequence[str] = (), timeout: float = 2.0
    ) -> Resolver:
        """The resolver for a run: the sandbox's server (`authority`), or else the resolvers of this machine and of
        the preset."""
        if authority is not None:
            return cls(dialer, authorities=(Server.parse(authority),), timeout=timeout)
        given_servers = tuple(Server.parse(text) for text in resolvers)
        given_addresses = {(server.address, server.port) for server in given_servers}
        system = tuple(server for server in system_servers() if (server.address, server.port) not in given_addresses)
        recursive = (*system, *given_servers)
        return cls(dialer, (), recursive, timeout, find_path(), asks_system=sys.platform == "darwin")

    def is_in_hosts_file(self, name: str) -> bool:
        """Whether the hosts file of this machine has a name, which no DNS server is asked for then."""
        return bool(self._find_in_hosts_file(name))

    def _find_in_hosts_file(self, name: str) -> tuple[str, ...]:
        return () if self.hosts_file is None else find_addresses(self.hosts_file, name)

    @property
    def wire(self) -> DnsClient:
        """Access to single questions."""
        return DnsClient(self.dialer, self.timeout)

    async def lookup(
        self, name: str, *, accept: Callable[[Lookup], bool] | None = None, is_in_use: bool = False, _depth: int = 0
    ) -> Lookup:
        """Return the first answer that the caller accepts: of the hosts file, the public servers, a private zone, or pods.

        If it accepts none, or without `accept`, the result is that of the zone which this machine uses. `is_in_use`: others ask resolvers for the name
        anyway, so they may cache that it is missing. Failures of servers are outcomes, never exceptions.
        """
        local = self._look_up_locally(name)
        if local:
            return local
        public = await self._look_up_publicly(name, _depth)
        if self.authorities:
            return public
        # while the public servers differ, a resolver may ask the one that lacks the name
        if (accept is not None and accept(public)) or public.outcome == "disagree" or "." not in name:
            return public
        return await self._look_up_elsewhere(public, accept or has_addresses, is_in_use=is_in_use)

    def _look_up_locally(self, name: str) -> Lookup | None:
        for domain, address in self.domains.items():
            if is_in_domain(name, domain):
                return Lookup.from_source(name, "the description of the local clusters", (address,), "authorities")
        listed_addresses = self._find_in_hosts_file(name)
        if listed_addresses:
            return Lookup.from_source(name, str(self.hosts_file), listed_addresses, "hosts-file")
        return None

    async def _look_up_elsewhere(self, public: Lookup, accept: Callable[[Lookup], bool], *, is_in_use: bool) -> Lookup:
        """Prefer a private zone and the system to the public answer, and that to the answer of pods."""
        private = await look_up_privately(self.wire, self.recursive, public, is_in_use=is_in_use)
        if private is not None and accept(private):
            return private
        if self.asks_system and (system := await look_up_in_system(public.name)) and accept(system):
            return system
        if accept(public):
            return public
        inside = await self._look_up_in_pods(public)
        if inside and accept(inside):
            return inside
        return public if private is None else _choose_local_view(public, private)

    async def find_private_view(self, public: Lookup) -> Lookup | None:
        """Return the answer of a private zone that hides a public answer from this machine. None without such a zone."""
        if self.authorities or public.source != "authorities" or not public.addresses or not public.zone.name:
            return None
        private = await look_up_privately(self.wire, self.recursive, public, is_in_use=False)
        return private if private is not None and private.source == "private-zone" else None

    async def find_gateway_addresses(self, addresses: Sequence[str]) -> tuple[str, ...]:
        """Return the addresses behind the host names among a gateway's `addresses`.

        AWS tells the name of a load balancer minutes before it exists, so no resolver may cache that it is missing.
        """
        names = [address for address in addresses if not is_ip(address)]
        lookups = await gather_or_stop(
            *(self.lookup(name, accept=has_addresses, is_in_use=not is_aws_name(name)) for name in names)
        )
        return tuple(address for lookup in lookups for address in lookup.addresses)

    async def _look_up_in_pods(self, public: Lookup) -> Lookup | None:
        """A pod cannot disable DNSSEC validation. Below a signed zone, its question could hide the records that come later."""
        if self.pods is None:
            return None
        is_risky = public.outcome == "nxdomain" and not self.pods.expects_private_zone
        if is_risky and await self.wire.has_signed_gaps(public.answers[0].server, public.name):
            return None
        return await self.pods.look_up(public.name)

    async def _look_up_publicly(self, name: str, depth: int) -> Lookup:
        """Ask all authoritative servers in parallel. If an alias (CNAME) leads out of the zone, its target is looked up."""
        zone = await self.zone(name)
        if not zone.servers:
            return Lookup(name, zone, (), "no-authority")
        answers = await self._ask_all(zone.servers, name)
        if any(answer.outcome == "referral" for answer in answers) and not self.authorities:
            # The zone was delegated after the search, or a server is lame: search once more.
            self.forget(name)
            zone = await self.zone(name)
            if zone.servers:
                answers = await self._ask_all(zone.servers, name)
        lookup = merge_answers(name, zone, answers)
        if lookup.outcome == "answer" and not lookup.addresses and lookup.chain:
            return await self._follow_alias(lookup, depth)
        return lookup

    async def _follow_alias(self, alias: Lookup, depth: int) -> Lookup:
        if depth >= _CHAIN:
            return Lookup(alias.name, alias.zone, alias.answers, "servfail", chain=alias.chain)
        name = alias.chain[-1]
        target = await self.lookup(name, accept=has_addresses, is_in_use=not is_aws_name(name), _depth=depth + 1)
        return replace(
            alias,
            outcome=target.outcome,
            addresses=target.addresses,
            chain=(*alias.chain, *target.chain),
            ttl=min((ttl for ttl in (alias.ttl, target.ttl) if ttl is not None), default=None),
            negative_ttl=target.negative_ttl,
        )

    async def texts(self, name: str, view: Lookup | None = None) -> tuple[str, ...]:
        """The TXT records of a name, from the first server that answers. If `view` comes from resolvers, these are asked."""
        import dns.rdatatype

        recursion = view is not None and view.source in ("private-zone", "resolvers")
        for server in self.recursive if recursion else (await self.zone(name)).servers:
            reply = await self.wire.query(server, name, "TXT", recursion=recursion)
            if reply.message is None:
                continue
            record_sets = (r for r in reply.message.answer if r.rdtype == dns.rdatatype.TXT)
            return tuple(
                "".join(part.decode("utf-8", "replace") for part in item.strings) for r in record_sets for item in r
            )
        return ()

    async def here(self, lookup: Lookup) -> tuple[Answer, ...]:
        """Ask the recursive resolvers for a name that an authoritative server has.

        Raises ValueError if the authoritative servers do not have it, because the resolvers would cache the missing
        name.
        """
        if lookup.outcome != "answer":
            raise ValueError(f"no recursive resolver can be used for {lookup.name}: {lookup.outcome}")
        if lookup.source != "authorities":
            return ()
        return await self._ask_all(self.recursive, lookup.name, recursion=True)

    async def zone(self, name: str) -> Zone:
        """The zone of `name` and its authoritative servers, searched from the top-level domain down.

        Names of one domain share the search: later ones start at the zone that was found.
        """
        if self.authorities:
            return Zone(None, self.authorities)
        known_zone = self._zones.get(name)
        if known_zone is not None:
            return known_zone
        if self._nearest_known_zone(name) is None:
            async with self._first:
                zone = await self._find_zone(name)
        else:
            zone = await self._find_zone(name)
        if zone.servers:
            self._zones[name] = zone
            if zone.name:
                self._walked[zone.name] = zone
        return zone

    def forget(self, name: str) -> None:
        """Search again when this name is requested next."""
        for zone_name in [zone_name for zone_name in self._walked if is_in_domain(name, zone_name)]:
            del self._walked[zone_name]
        self._zones.pop(name, None)

    def _nearest_known_zone(self, name: str) -> Zone | None:
        """The deepest known zone above `name`."""
        zones_above = [zone for zone_name, zone in self._walked.items() if is_in_domain(name, zone_name)]
        return max(zones_above, key=lambda zone: len(zone.name or ""), default=None)

    async def _find_zone(self, name: str) -> Zone:
        zone = await self._follow_delegations(name)
        return zone if zone.servers else await self._authorities_among_resolvers(name) or zone

    async def _ask_all(self, servers: Sequence[Server], name: str, *, recursion: bool = False) -> tuple[Answer, ...]:
        return await gather_or_stop(*(self.wire.ask(server, name, recursion=recursion) for server in servers))

    async def _follow_delegations(self, name: str) -> Zone:
        """Follow the delegations from the top-level domain down. Recursive resolvers are asked only for the top-level
        domain and for addresses of name servers."""
        labels = name.rstrip(".").split(".")
        deepest_zone = self._nearest_known_zone(name) or Zone(labels[-1], await self._servers_of(labels[-1]))
        if not deepest_zone.servers:
            return Zone(None, (), f"no resolver returned the name servers for .{labels[-1]}", "dns-no-resolver")
        zone = deepest_zone.name or labels[-1]
        for _ in range(len(labels) + 2):
            servers = deepest_zone.servers
            for server in servers[:_TRIES]:
                authority = await self.wire.authority(server, name)
                if authority.owner is not None or authority.delegation is not None:
                    break
            else:
                problem = ", ".join(server.label for server in servers[:_TRIES])
                if deepest_zone.nameservers:
                    return deepest_zone  # the delegation is there, and whoever is asked next finds its servers lame or silent
                return Zone(None, (), f"no answer from the servers for {zone} ({problem})", "dns-unreachable")
            if authority.delegation is None:
                return await self._find_own_zone(server, deepest_zone, authority.owner or zone)
            if not _is_deeper(authority.delegation, zone, name):
                if deepest_zone.nameservers:
                    return deepest_zone
                problem = f"{server.label} refers {name} to {authority.delegation}, which is not a valid delegation for that name"
                return Zone(None, (), problem, "dns-delegation-broken")
            zone = authority.delegation
            deepest_zone = await self._build_zone(zone, servers, authority.nameservers, authority.glue)
            if not deepest_zone.servers:
                problem = f"the name servers for {zone} do not resolve ({', '.join(authority.nameservers)})"
                return replace(deepest_zone, problem=problem, code="dns-nameserver-unresolvable")
        return Zone(None, (), f"the delegation chain for {name} never ends", "dns-delegation-broken")

    async def _find_own_zone(self, server: Server, parent: Zone, owner: str) -> Zone:
        """The zone for which a server of `parent` has answered with authority."""
        if not owner.endswith(f".{parent.name}"):
            return replace(parent, name=owner)
        # This server has both the parent and the child zone, so it gave no referral. It knows the child's servers.
        child = await self._build_zone(owner, parent.servers, await self.wire.nameservers(server, owner), {})
        return child if child.servers else replace(child, servers=(server,))

    async def _build_zone(
        self, name: str, parent: tuple[Server, ...], nameservers: tuple[str, ...], glue: dict[str, tuple[str, ...]]
    ) -> Zone:
        servers = await self._addresses_of(nameservers, glue)
        resolved = {server.name for server in servers}
        unresolved = tuple(nameserver for nameserver in nameservers if nameserver not in resolved)
        return Zone(name, servers, parent=parent, nameservers=nameservers, unresolved=unresolved)

    async def _servers_of(self, zone: str) -> tuple[Server, ...]:
        for resolver in self.recursive:
            names = await self.wire.nameservers(resolver, zone, recursion=True)
            if names:
                return await self._addresses_of(names[:_TRIES], {})
        return ()

    async def _addresses_of(self, names: Sequence[str], glue: dict[str, tuple[str, ...]]) -> tuple[Server, ...]:
        """The servers for each address of each name server, from glue records or else from a recursive resolver.

        IPv6 addresses are used only if there are no others, because many machines cannot reach them.
        """

        async def find_servers(name: str) -> tuple[Server, ...]:
            addresses = glue.get(name, ())
            for resolver in self.recursive:
                if addresses:
                    break
                addresses = (await self.wire.ask(resolver, name, recursion=True)).addresses
            four = tuple(address for address in addresses if ":" not in address)
            return tuple(Server(address, 53, name) for address in four or addresses)

        servers_by_name = await gather_or_stop(*(find_servers(name) for name in names))
        return tuple(dict.fromkeys(server for servers in servers_by_name for server in servers))

    async def _authorities_among_resolvers(self, name: str) -> Zone | None:
        """Recursive resolvers that are authoritative for the zone, as is common for company domains. They are asked
        without recursion."""
        authorities = await gather_or_stop(*(self.wire.authority(server, name) for server in self.recursive))
        owners = [
            (server, reply.owner)
            for server, reply in zip(self.recursive, authorities, strict=True)
            if reply.owner is not None
        ]
        return Zone(owners[0][1], tuple(server for server, _ in owners)) if owners else None


def has_addresses(lookup: Lookup) -> bool:
    """For `Resolver.lookup`: accept any address, so that a private zone is asked only for a name that is not public."""
    return bool(lookup.addresses)


def _choose_local_view(public: Lookup, private: Lookup) -> Lookup:
    """The answer of the zone that this machine uses."""
    if private.addresses or (private.source == "private-zone" and "." in (private.zone.name or "")):
        return private
    if public.outcome == "no-authority":
        return replace(public, zone=replace(public.zone, name=private.zone.name), answers=private.answers)
    return public


def _is_deeper(delegation: str, zone: str, name: str) -> bool:
    return delegation != zone and delegation.endswith(f".{zone}") and is_in_domain(name, delegation)


def system_servers() -> tuple[Server, ...]:
    """The resolvers of this machine (resolv.conf, or the registry on Windows). May be empty."""
    skip_https_support()
    import dns.exception
    import dns.resolver

    try:
        configured = dns.resolver.Resolver(configure=True)
    except (dns.exception.DNSException, OSError):
        return ()
    return tuple(Server(str(address), configured.port) for address in configured.nameservers)


def find_path() -> Path:
    """The path of this machine's hosts file, in which names are found before any DNS server is asked. Pods do not see
    it."""
    if sys.platform == "win32":
        return Path(os.environ.get("SYSTEMROOT", r"C:\Windows"), "System32", "drivers", "etc", "hosts")
    return Path("/etc/hosts")


def find_addresses(path: Path, name: str) -> tuple[str, ...]:
    """The addresses of a name in a hosts file. Empty if the file does not have it or cannot be read."""
    try:
        changed = path.stat().st_mtime_ns
        return _read_addresses(path, changed).get(name.lower().rstrip("."), ())
    except OSError:
        return ()


@functools.lru_cache(maxsize=4)
def _read_addresses(path: Path, changed: int) -> Mapping[str, tuple[str, ...]]:
    """The addresses by name. `changed` is the time of the file's last change, so that each version is read once."""
    addresses_by_name: dict[str, list[str]] = {}
    for line in path.read_text(encoding="utf-8", errors="replace").splitlines():
        address, *names = line.partition("#")[0].split() or [""]
        try:
            normal_address = str(ipaddress.ip_address(address))
        except ValueError:
            continue
        for name in names:
            addresses = addresses_by_name.setdefault(name.lower().rstrip("."), [])
            if normal_address not in addresses:
                addresses.append(normal_address)
    return {name: tuple(addresses) for name, addresses in addresses_by_name.items()}
