"""The sandbox's authoritative name server, with UDP and TCP on loopback. Other parts of the sandbox edit its zones.

Answers follow the rules for authorities: AA, an SOA with every negative answer, a distinction between NODATA and
NXDOMAIN, wildcards by RFC 4592, CNAMEs resolved within its zones, truncation to the client's limit, and REFUSED
outside its zones. `queries` records every query, so that tests can check the number and rate of a client's queries.

An address zone answers as sslip.io does: a name with a label such as ``203-0-113-10`` leads to this address.
"""

from __future__ import annotations

import asyncio
import contextlib
import socket
import struct
from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple, cast

import dns.exception
import dns.flags
import dns.message
import dns.name
import dns.opcode
import dns.rcode
import dns.rdataclass
import dns.rdatatype
import dns.rrset
import dns.update

from bevel_tui.records.text import address_names

#: bytes; the checks of a large network send hundreds of queries at once. The system may grant less
_RECEIVE_BUFFER = 2**21
SERVER_NAME = "ns1.bevel-tui.sandbox."
#: seconds for which clients may cache a negative answer (RFC 2308); short, as in zones that people edit
NEGATIVE_TTL = 60
#: seconds for which clients may cache an address that the name contains; it never changes
ADDRESS_TTL = 604800
_PLAIN_UDP = 512
_MAX_CHAIN = 8


class Query(NamedTuple):
    """A received query."""

    name: str
    type: str
    transport: str


@dataclass(slots=True)
class _Zone:
    """A zone. `records` maps owner names to type -> (ttl, values). `has_address_names`: names contain their address."""

    origin: dns.name.Name
    serial: int = 1
    has_address_names: bool = False
    #: addresses in names -> the address with which the zone answers instead
    blocked: dict[str, str] = field(default_factory=dict)
    records: dict[dns.name.Name, dict[str, tuple[int, set[str]]]] = field(default_factory=dict)

    def exists(self, name: dns.name.Name) -> bool:
        """Whether a name exists: it or a name below it has records (an empty non-terminal)."""
        return name == self.origin or any(owner.is_subdomain(name) for owner in self.records)

    def find(self, name: dns.name.Name) -> dict[str, tuple[int, set[str]]] | None:
        """The records of a name, or of its wildcard if the name does not exist. None for NXDOMAIN (RFC 4592 3.3)."""
        if self.exists(name):
            return self.records.get(name, {})
        address = self._read_address(name) if self.has_address_names else None
        if address is not None:
            return {"A": (ADDRESS_TTL, {self.blocked.get(address, address)})}
        encloser = name.parent()
        while not self.exists(encloser):
            encloser = encloser.parent()
        return self.records.get(dns.name.Name((b"*", *encloser.labels)))

    def _read_address(self, name: dns.name.Name) -> str | None:
        """The address in a name of an address zone. None if it contains none."""
        service = str(self.origin).rstrip(".")
        while name != self.origin:
            address = address_names.read_address(str(name).rstrip("."), service)
            if address is not None:
                return address
            name = name.parent()
        return None


class NameServer:
    """All zones, and the two sockets that answer for them. `address` is ``ip:port`` after the start."""

    def __init__(self) -> None:
        self.address = ""
        self.queries: deque[Query] = deque(maxlen=10_000)
        self._zones: dict[dns.name.Name, _Zone] = {}
        #: results of `addresses` since the last change
        self._resolved: dict[str, list[str]] = {}
        self._udp: asyncio.DatagramTransport | None = None
        self._tcp: asyncio.Server | None = None

    # ------------------------------------------------------------ zones

    def add_zone(self, domain: str) -> None:
        """Add a zone for a domain, unless the domain or a parent already has one."""
        origin = _absolute_name(domain)
        if self._find_zone(origin) is None:
            self._zones[origin] = _Zone(origin)
            self._resolved.clear()

    def add_address_zone(self, domain: str) -> None:
        """Add a zone whose names contain the address that they lead to."""
        origin = _absolute_name(domain)
        self._zones.setdefault(origin, _Zone(origin)).has_address_names = True
        self._resolved.clear()

    def block_address(self, domain: str, address: str, answer: str) -> None:
        """Answer the names with `address` in an address zone with `answer`, as sslip.io does after reports of abuse."""
        self.add_address_zone(domain)
        self._zones[_absolute_name(domain)].blocked[address] = answer

    def add(self, name: str, rdtype: str, value: str, *, ttl: int = 300) -> None:
        """Add a record. If it has no zone, create one for its name, or for the parent of a wildcard."""
        owner = _absolute_name(name)
        zone = self._find_zone(owner)
        if zone is None:
            self.add_zone(str(owner.parent() if owner.is_wild() else owner))
            zone = self._zones[owner.parent() if owner.is_wild() else owner]
        _, values = zone.records.setdefault(owner, {}).setdefault(rdtype, (ttl, set()))
        values.add(value)
        zone.records[owner][rdtype] = (ttl, values)
        zone.serial += 1
        self._resolved.clear()

    def remove(self, name: str, rdtype: str | None = None) -> None:
        """Remove the records of a name, or only those of one type."""
        owner = _absolute_name(name)
        zone = self._find_zone(owner)
        if zone is None or owner not in zone.records:
            return
        if rdtype is not None:
            zone.records[owner].pop(rdtype, None)
        if rdtype is None or not zone.records[owner]:
            del zone.records[owner]
        zone.serial += 1
        self._resolved.clear()

    def set(self, name: str, rdtype: str, values: Iterable[str], *, ttl: int = 300) -> None:
        """Replace the records of a name and type."""
        self.remove(name, rdtype)
        for value in values:
            self.add(name, rdtype, value, ttl=ttl)

    def values(self, name: str, rdtype: str) -> frozenset[str]:
        """The values at exactly this name, without those of a wildcard."""
        owner = _absolute_name(name)
        zone = self._find_zone(owner)
        records = zone.records.get(owner, {}) if zone is not None else {}
        return frozenset(records[rdtype][1] if rdtype in records else ())

    def addresses(self, name: str) -> list[str]:
        """The IPv4 addresses of a name, as a resolver inside the sandbox gets them (without network traffic)."""
        if name not in self._resolved:
            response = self.respond(dns.message.make_query(_absolute_name(name), "A"))
            self._resolved[name] = [
                str(item) for rrset in response.answer if rrset.rdtype == dns.rdatatype.A for item in rrset
            ]
        return list(self._resolved[name])

    def _find_zone(self, name: dns.name.Name) -> _Zone | None:
        while True:
            if name in self._zones:
                return self._zones[name]
            if name == dns.name.root:
                return None
            name = name.parent()

    # ------------------------------------------------------------ answers

    def respond(self, query: dns.message.Message) -> dns.message.Message:
        """The complete answer to a parsed query. The transport truncates it."""
        response = dns.message.make_response(query, recursion_available=False)
        if isinstance(query, dns.update.UpdateMessage):
            response.set_rcode(self._apply_update(query))
            return response
        if query.opcode() != dns.opcode.QUERY or len(query.question) != 1:
            response.set_rcode(dns.rcode.NOTIMP)
            return response
        question = query.question[0]
        zone = self._find_zone(question.name)
        if zone is None or question.rdclass != dns.rdataclass.IN:
            response.set_rcode(dns.rcode.REFUSED)
            return response
        response.flags |= dns.flags.AA
        name = question.name
        record_type = dns.rdatatype.to_text(question.rdtype)
        for _ in range(_MAX_CHAIN):
            records = zone.find(name)
            if records is None:
                response.set_rcode(dns.rcode.NXDOMAIN)
                response.authority.append(self._soa(zone, NEGATIVE_TTL))
                return response
            if name == zone.origin and record_type in {"SOA", "NS"}:
                response.answer.append(self._soa(zone, 300) if record_type == "SOA" else self._ns(zone))
                return response
            if record_type in records:
                ttl, values = records[record_type]
                response.answer.append(dns.rrset.from_text(name, ttl, "IN", record_type, *sorted(values)))
                return response
            if "CNAME" not in records:
                response.authority.append(self._soa(zone, NEGATIVE_TTL))
                return response
            ttl, values = records["CNAME"]
            alias = dns.rrset.from_text(name, ttl, "IN", "CNAME", *sorted(values))
            response.answer.append(alias)
            name = alias[0].target
            following = self._find_zone(name)
            if following is None:
                return response
            zone = following
        response.set_rcode(dns.rcode.SERVFAIL)
        return response

    # ------------------------------------------------------------ dynamic updates (RFC 2136)

    def _apply_update(self, update: dns.update.UpdateMessage) -> dns.rcode.Rcode:
        """Check the prerequisites, then make all changes or none. Updates need no signature, because only this
        machine can send them."""
        zone = self._zones.get(update.zone[0].name)
        if zone is None:
            return dns.rcode.NOTAUTH
        required_values: dict[tuple[dns.name.Name, str], set[str]] = {}
        for item in update.prerequisite:
            kind = dns.rdatatype.to_text(item.rdtype)
            name_records = zone.records.get(item.name, {})
            present = bool(name_records) if kind == "ANY" else kind in name_records
            if item.deleting is None:
                required_values.setdefault((item.name, kind), set()).update(_rrset_values(item))
            elif (item.deleting == dns.rdataclass.ANY) != present:
                if kind == "ANY":
                    return dns.rcode.YXDOMAIN if present else dns.rcode.NXDOMAIN
                return dns.rcode.YXRRSET if present else dns.rcode.NXRRSET
        for (name, kind), values in required_values.items():
            if zone.records.get(name, {}).get(kind, (0, set()))[1] != values:
                return dns.rcode.NXRRSET
        for item in update.update:
            kind = dns.rdatatype.to_text(item.rdtype)
            if item.deleting == dns.rdataclass.ANY:
                self.remove(str(item.name), None if kind == "ANY" else kind)
            elif item.deleting == dns.rdataclass.NONE:
                self._remove_values(zone, item)
            else:
                for value in _rrset_values(item):
                    self.add(str(item.name), kind, value, ttl=item.ttl)
        return dns.rcode.NOERROR

    def _remove_values(self, zone: _Zone, removed: dns.rrset.RRset) -> None:
        """Remove single records, and keep the others of their name and type."""
        kind = dns.rdatatype.to_text(removed.rdtype)
        ttl, values = zone.records.get(removed.name, {}).get(kind, (0, set()))
        self.set(str(removed.name), kind, values - _rrset_values(removed), ttl=ttl)

    def _soa(self, zone: _Zone, ttl: int) -> dns.rrset.RRset:
        text = f"{SERVER_NAME} hostmaster.bevel-tui.sandbox. {zone.serial} 3600 600 86400 {NEGATIVE_TTL}"
        return dns.rrset.from_text(zone.origin, ttl, "IN", "SOA", text)

    def _ns(self, zone: _Zone) -> dns.rrset.RRset:
        return dns.rrset.from_text(zone.origin, 300, "IN", "NS", SERVER_NAME)

    def answer(self, wire: bytes, transport: str) -> bytes | None:
        """The answer to a query, both in wire format. None for a message that gets no answer."""
        try:
            query = dns.message.from_wire(wire)
        except dns.exception.DNSException:
            return None
        if query.flags & dns.flags.QR:
            return None
        for question in query.question:
            kind = dns.rdatatype.to_text(question.rdtype)
            self.queries.append(Query(str(question.name), kind, transport))
        response = self.respond(query)
        if transport == "tcp":
            return response.to_wire(max_size=65535)
        limit = max(query.payload if query.edns >= 0 else _PLAIN_UDP, _PLAIN_UDP)
        try:
            return response.to_wire(max_size=limit)
        except dns.exception.TooBig:
            short = dns.message.make_response(query)
            short.flags = response.flags | dns.flags.TC
            short.set_rcode(response.rcode())
            return short.to_wire()

    # ------------------------------------------------------------ sockets

    async def start(self, host: str = "127.0.0.1", port: int = 0) -> None:
        """Listen on UDP and TCP on one port. Raises OSError."""
        loop = asyncio.get_running_loop()
        for _ in range(20):
            self._tcp = await asyncio.start_server(self._serve_tcp, host, port)
            chosen = self._tcp.sockets[0].getsockname()[1]
            udp_socket = socket.socket(self._tcp.sockets[0].family, socket.SOCK_DGRAM)
            try:
                udp_socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _RECEIVE_BUFFER)
                udp_socket.bind((host, chosen))
                self._udp, _ = await loop.create_datagram_endpoint(partial(_Udp, self, udp_socket), sock=udp_socket)
            except OSError:
                udp_socket.close()
                # the port that the system chose for TCP is in use for UDP: try another one
                self._tcp.close()
                if port:
                    raise
                continue
            self.address = f"{host}:{chosen}"
            return
        raise OSError("no port is free on both UDP and TCP")

    async def stop(self) -> None:
        """Close both sockets."""
        if self._udp is not None:
            self._udp.close()
        if self._tcp is not None:
            self._tcp.close()

    async def _serve_tcp(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                (size,) = struct.unpack("!H", await asyncio.wait_for(reader.readexactly(2), 10))
                response = self.answer(await asyncio.wait_for(reader.readexactly(size), 10), "tcp")
                if response is None:
                    break
                writer.write(struct.pack("!H", len(response)) + response)
                await writer.drain()
        except (asyncio.IncompleteReadError, OSError, TimeoutError):
            pass
        finally:
            writer.close()


def _rrset_values(rrset: dns.rrset.RRset) -> set[str]:
    return {str(item) for item in rrset}


class _Udp(asyncio.DatagramProtocol):
    def __init__(self, server: NameServer, udp_socket: socket.socket) -> None:
        self._server = server
        self._socket = udp_socket
        self._transport: asyncio.DatagramTransport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.DatagramTransport", transport)

    def datagram_received(self, data: bytes, addr: tuple[str, int]) -> None:
        """Answer all waiting queries. asyncio reads one in each turn of the loop, and a large sandbox has long turns."""
        with contextlib.suppress(OSError):  # no query is left
            while True:
                response = self._server.answer(data, "udp")
                if response is not None and self._transport is not None:
                    self._transport.sendto(response, addr)
                data, addr = self._socket.recvfrom(65535)


def _absolute_name(name: str | dns.name.Name) -> dns.name.Name:
    text = str(name)
    return dns.name.from_text(text.lower() if text.endswith(".") else f"{text.lower()}.")
