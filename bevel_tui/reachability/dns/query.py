"""Send one question to one name server, through the Dialer's map. Failures are returned as outcomes.

Functions import dnspython when they run, because it costs a fifth of a second at every start.
"""

from __future__ import annotations

import contextlib
import functools
import time
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Literal

from bevel_tui.reachability.dns.answers import Answer, Outcome, Server
from bevel_tui.reachability.dns_records import is_in_domain
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.tasks import gather_or_stop

if TYPE_CHECKING:
    import dns.message
    import dns.rrset


@functools.cache
def skip_https_support() -> None:
    """Call it before the first import of dnspython's queries, which would otherwise load httpx for DNS over HTTPS."""
    with contextlib.suppress(ImportError, AttributeError):
        import dns._features

        dns._features.force("doh", False)


#: EDNS payload size that passes every network without fragmentation (DNS flag day 2020)
_PAYLOAD = 1232


@dataclass(frozen=True, slots=True)
class Authority:
    """A server's answer to a question without recursion: the authority for a name.

    `owner`: the server itself is authoritative for this zone. `delegation`: it refers to this zone's `nameservers`.
    Both None: it refused or did not answer.
    """

    owner: str | None = None
    delegation: str | None = None
    nameservers: tuple[str, ...] = ()
    glue: dict[str, tuple[str, ...]] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class DnsReply:
    """The reply to one question: a message, or the reason for its absence (`outcome`, `detail`)."""

    message: dns.message.Message | None
    outcome: Outcome = "answer"
    transport: Literal["udp", "tcp"] = "udp"
    detail: str = ""


@dataclass(frozen=True, slots=True)
class DnsClient:
    """Single exchanges with name servers. `timeout` is in seconds. UDP is tried twice, and TCP once after a truncated
    answer."""

    dialer: Dialer
    timeout: float = 2.0

    async def ask(self, server: Server, name: str, *, recursion: bool = False, unchecked: bool = False) -> Answer:
        """Ask `server` for A and AAAA records of `name`, and combine the answers."""
        started = time.perf_counter()
        query = functools.partial(self.query, server, name, recursion=recursion, unchecked=unchecked)
        answers = (_read_answer(server, name, reply) for reply in await gather_or_stop(query("A"), query("AAAA")))
        return replace(_combine_answers(*answers), took=time.perf_counter() - started)

    async def read_set(
        self, server: Server, name: str, kind: str, *, recursion: bool = False
    ) -> list[tuple[str, str, int]] | None:
        """The (type, value, TTL) of the records at exactly this name, without those of an alias's target. None: no answer."""
        import dns.rcode
        import dns.rdatatype

        message = (await self.query(server, name, kind, recursion=recursion, unchecked=recursion)).message
        if message is None or message.rcode() not in (dns.rcode.NOERROR, dns.rcode.NXDOMAIN):
            return None
        return [
            (kind, _name_text(item), rrset.ttl)
            for rrset in message.answer
            if _name_text(rrset.name) == name and rrset.rdtype == dns.rdatatype.from_text(kind)
            for item in sorted(rrset)
        ]

    async def find_zone(self, resolver: Server, name: str) -> str | None:
        """The zone of a name according to a recursive resolver. None if it does not tell, as for an alias."""
        import dns.rdatatype

        message = (await self.query(resolver, name, "SOA", recursion=True, unchecked=True)).message
        if message is None or any(rrset.rdtype == dns.rdatatype.CNAME for rrset in message.answer):
            return None
        soa = _find_soa((*message.answer, *message.authority))
        return soa[0] if soa else None

    async def has_signed_gaps(self, server: Server, name: str) -> bool:
        """Whether a zone proves that a name is missing with a signed range of names, which resolvers may cache whole (RFC 8198)."""
        import dns.rcode
        import dns.rdatatype

        message = (await self.query(server, name, "A", signatures=True)).message
        if message is None or message.rcode() != dns.rcode.NXDOMAIN:
            return False
        return any(rrset.rdtype in (dns.rdatatype.NSEC, dns.rdatatype.NSEC3) for rrset in message.authority)

    async def authority(self, server: Server, name: str) -> Authority:
        """Ask `server` for the authority of a name, without recursion, so that nothing is cached."""
        import dns.flags
        import dns.rcode
        import dns.rdatatype

        reply = await self.query(server, name, "SOA")
        message = reply.message
        if message is None:
            return Authority()
        if not message.flags & dns.flags.AA:
            return _read_referral(message)
        for rrset in (*message.answer, *message.authority):
            owner = _name_text(rrset.name)
            # not the SOA of an alias's target
            if rrset.rdtype == dns.rdatatype.SOA and is_in_domain(name, owner):
                return Authority(owner=owner)
        if message.rcode() == dns.rcode.NOERROR and message.answer:
            # for an alias, the answer has no SOA record, although the server is authoritative
            return Authority(owner="")
        return Authority()

    async def nameservers(self, server: Server, zone: str, *, recursion: bool = False) -> tuple[str, ...]:
        """The names of a zone's servers according to `server`; empty if it does not know them."""
        import dns.rdatatype

        reply = await self.query(server, zone, "NS", recursion=recursion)
        if reply.message is None:
            return ()
        record_sets = [rrset for rrset in reply.message.answer if rrset.rdtype == dns.rdatatype.NS]
        return tuple(sorted(_name_text(item.target) for rrset in record_sets for item in rrset))

    async def query(
        self,
        server: Server,
        name: str,
        rdtype: str,
        *,
        recursion: bool = False,
        signatures: bool = False,
        unchecked: bool = False,
    ) -> DnsReply:
        """Send one question. `signatures`: request DNSSEC records, too. `unchecked`: request an answer without
        validation (RFC 4035, 3.2.2)."""
        skip_https_support()
        import dns.exception
        import dns.flags
        import dns.message

        try:
            query = dns.message.make_query(name, rdtype, use_edns=0, payload=_PAYLOAD, want_dnssec=signatures)
        except dns.exception.DNSException as error:
            return DnsReply(None, "invalid", detail=str(error))
        if not recursion:
            query.flags &= ~dns.flags.RD
        if unchecked:
            query.flags |= dns.flags.CD
        return await self._send(query, *self.dialer.route(server.address, server.port))

    async def _send(self, query: dns.message.Message, address: str, port: int) -> DnsReply:
        """Try UDP twice, and TCP after a truncated answer."""
        import dns.asyncquery
        import dns.exception
        import dns.flags

        transport: Literal["udp", "tcp"] = "udp"
        for attempt in (1, 2):
            try:
                message = await self._udp(query, address, port)
                if not message.flags & dns.flags.TC:
                    return DnsReply(message)
                transport = "tcp"
                return DnsReply(
                    await dns.asyncquery.tcp(query, address, timeout=self.timeout, port=port), transport=transport
                )
            except dns.exception.Timeout:
                if attempt == 2 or transport == "tcp":
                    return DnsReply(None, "timeout", transport, _cut_short(transport, "times out"))
            except ConnectionRefusedError:
                problem = _cut_short(transport, "is refused") or "connection refused"
                return DnsReply(None, "refused", transport, problem)
            except OSError as error:
                problem = error.strerror or str(error)
                return DnsReply(None, "timeout", transport, _cut_short(transport, problem) or problem)
            except (dns.exception.DNSException, EOFError) as error:
                name_of = type(error).__name__
                return DnsReply(None, "invalid", transport, _cut_short(transport, name_of) or name_of)
        raise AssertionError("unreachable")

    async def _udp(self, query: dns.message.Message, address: str, port: int) -> dns.message.Message:
        """Use a connected socket, which reports a closed port (ICMP) at once. Other sockets wait for the timeout."""
        import socket

        import dns.asyncbackend
        import dns.asyncquery
        import dns.inet

        backend = dns.asyncbackend.get_backend("asyncio")
        family = dns.inet.af_for_address(address)
        async with await backend.make_socket(family, socket.SOCK_DGRAM, 0, None, (address, port)) as sock:  # type: ignore[no-untyped-call]
            return await dns.asyncquery.udp(
                query, address, timeout=self.timeout, port=port, sock=sock, ignore_errors=False
            )


def _name_text(name: object) -> str:
    return str(name).rstrip(".").lower()


def _find_soa(record_sets: Iterable[dns.rrset.RRset]) -> tuple[str, str] | None:
    import dns.rdatatype

    soa = next((rrset for rrset in record_sets if rrset.rdtype == dns.rdatatype.SOA), None)
    return None if soa is None else (_name_text(soa.name), _name_text(soa[0].mname))


def _cut_short(transport: str, words: str) -> str:
    return f"the answer was truncated, and TCP {words}" if transport == "tcp" else ""


def _extended_errors(message: dns.message.Message) -> tuple[str, ...]:
    """The extended errors of a message (RFC 8914) as text: the code's name and the server's addition."""
    errors = []
    for error in message.extended_errors():
        code = getattr(error.code, "name", str(error.code)).replace("_", " ").lower()
        errors.append(f"{code}: {error.text}" if error.text else code)
    return tuple(errors)


def _read_referral(message: dns.message.Message) -> Authority:
    import dns.rdatatype

    delegation = next((rrset for rrset in message.authority if rrset.rdtype == dns.rdatatype.NS), None)
    if delegation is None:
        return Authority()
    glue: dict[str, tuple[str, ...]] = {}
    for kind in (dns.rdatatype.A, dns.rdatatype.AAAA):
        for rrset in message.additional:
            if rrset.rdtype == kind:
                name = _name_text(rrset.name)
                glue[name] = (*glue.get(name, ()), *map(str, rrset))
    names = tuple(sorted(_name_text(item.target) for item in delegation))
    return Authority(delegation=_name_text(delegation.name), nameservers=names, glue=glue)


def _read_answer(server: Server, name: str, reply: DnsReply) -> Answer:
    """The reply to an A or AAAA question as an `Answer`."""
    import dns.exception
    import dns.flags
    import dns.message
    import dns.rcode

    message = reply.message
    if message is None:
        return Answer(server, name, reply.outcome, detail=reply.detail, transport=reply.transport)
    is_authoritative = bool(message.flags & dns.flags.AA)
    errors = _extended_errors(message)
    base = Answer(server, name, "answer", authoritative=is_authoritative, transport=reply.transport, extended=errors)
    rcode = message.rcode()
    if rcode == dns.rcode.REFUSED:
        return replace(base, outcome="refused", detail="the server does not answer queries for this name")
    if rcode not in (dns.rcode.NOERROR, dns.rcode.NXDOMAIN):
        detail = "" if rcode == dns.rcode.SERVFAIL else dns.rcode.to_text(rcode)
        return replace(base, outcome="servfail", detail=detail, chain=_find_alias_loop(message))
    if not isinstance(message, dns.message.QueryMessage):
        return replace(base, outcome="invalid", detail="not an answer to a query")
    try:
        chained = message.resolve_chaining()
    except dns.exception.DNSException as error:
        return replace(base, outcome="invalid", detail=type(error).__name__, chain=_find_alias_loop(message))
    return _read_chain(base, message, chained)


def _read_chain(base: Answer, message: dns.message.Message, chained: dns.message.ChainingResult) -> Answer:
    """Complete an answer with what is at the end of its aliases."""
    import dns.rcode
    import dns.rdatatype

    chain = tuple(_name_text(item.target) for rrset in chained.cnames for item in rrset)
    if chained.answer is not None:
        addresses = tuple(sorted(str(item) for item in chained.answer))
        return replace(base, addresses=addresses, chain=chain, ttl=chained.minimum_ttl)
    base = replace(base, soa=_find_soa(message.authority))
    negative = chained.minimum_ttl if base.soa else None
    if message.rcode() == dns.rcode.NXDOMAIN:
        return replace(base, outcome="nxdomain", chain=chain, negative_ttl=negative)
    if chain:
        return replace(base, chain=chain, ttl=min(rrset.ttl for rrset in chained.cnames), negative_ttl=negative)
    referral = not base.authoritative and any(rrset.rdtype == dns.rdatatype.NS for rrset in message.authority)
    return replace(base, outcome="referral" if referral else "nodata", negative_ttl=negative)


def _find_alias_loop(message: dns.message.Message) -> tuple[str, ...]:
    """The aliases of an answer that form a loop, or nothing. Knot returns the loop, BIND returns SERVFAIL."""
    import dns.rdatatype

    aliases = {_name_text(r.name): _name_text(r[0].target) for r in message.answer if r.rdtype == dns.rdatatype.CNAME}
    name = next(iter(aliases), "")
    visited = []
    while name in aliases and aliases[name] not in visited:
        name = aliases[name]
        visited.append(name)
    return tuple(visited) if name in aliases else ()


def _combine_answers(four: Answer, six: Answer) -> Answer:
    """Combine the IPv4 and IPv6 answers: addresses first, then an alias, then the more severe failure."""
    addresses = (*four.addresses, *six.addresses)
    best_answers = [answer for answer in (four, six) if answer.addresses] or [a for a in (four, six) if a.chain]
    if best_answers:
        ttls = [answer.ttl for answer in best_answers if answer.ttl is not None]
        outcome: Outcome = "answer" if addresses else best_answers[0].outcome
        return replace(best_answers[0], outcome=outcome, addresses=addresses, ttl=min(ttls, default=None))
    order: tuple[Outcome, ...] = ("servfail", "timeout", "refused", "invalid", "referral", "nxdomain", "nodata")
    return min((four, six), key=lambda answer: order.index(answer.outcome))
