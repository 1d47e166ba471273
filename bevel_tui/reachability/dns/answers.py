"""Answers of name servers: one server's answer, and the combined answer of all authoritative servers."""

from __future__ import annotations

import ipaddress
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

#: `referral`: the server referred to others (an authoritative server that does so is lame); `invalid`: the reply was
#: no DNS message; `disagree`: the authoritative servers differ; `no-authority`: none was found or reached.
Outcome = Literal[
    "answer",
    "nxdomain",
    "nodata",
    "servfail",
    "refused",
    "timeout",
    "referral",
    "invalid",
    "disagree",
    "no-authority",
]

_WORDS: dict[str, str] = {
    "nxdomain": "no such name",
    "nodata": "the name exists, but has no address",
    "servfail": "server failure",
    "refused": "refused",
    "timeout": "no answer in time",
    "referral": "refers to other servers",
    "invalid": "no valid DNS answer",
    "disagree": "the authoritative servers disagree",
    "no-authority": "no authoritative server can be reached",
}


def words_of(outcome: Outcome) -> str:
    """An outcome as text."""
    return _WORDS.get(outcome, outcome)


def _describe_chain(chain: Sequence[str]) -> str:
    return f" (via {' -> '.join(chain)})" if chain else ""


@dataclass(frozen=True, slots=True)
class Server:
    """A name server. `name` is its host name, if known."""

    address: str
    port: int = 53
    name: str | None = None

    @classmethod
    def parse(cls, text: str) -> Server:
        """Parse ``address``, ``address:port`` or ``[v6]:port``. Raises ValueError."""
        host = text
        port = 53
        if text.startswith("["):
            host, _, port_text = text[1:].partition("]")
            port = int(port_text.lstrip(":") or 53)
        elif text.count(":") == 1:
            host, _, port_text = text.partition(":")
            port = int(port_text)
        if not 0 < port < 65536:
            raise ValueError(f"{text}: no such port")
        return cls(str(ipaddress.ip_address(host)), port)

    @property
    def label(self) -> str:
        """Host name and address for evidence, with the port unless it is 53."""
        address = f"[{self.address}]" if ":" in self.address and self.port != 53 else self.address
        address_and_port = address if self.port == 53 else f"{address}:{self.port}"
        return f"{self.name} ({address_and_port})" if self.name else address_and_port


@dataclass(frozen=True, slots=True)
class Answer:
    """One server's answer for a name, with A and AAAA records together.

    - `chain`: the targets of CNAME records, in order.
    - `ttl`, `negative_ttl`: seconds. `negative_ttl` is the caching time of a missing name (RFC 2308).
    - `transport`: tcp if the answer over UDP was truncated, even if TCP then failed.
    - `took`: seconds.
    """

    server: Server
    name: str
    outcome: Outcome
    addresses: tuple[str, ...] = ()
    chain: tuple[str, ...] = ()
    ttl: int | None = None
    negative_ttl: int | None = None
    authoritative: bool = False
    transport: Literal["udp", "tcp"] = "udp"
    took: float = 0.0
    detail: str = ""
    #: the extended error (RFC 8914): the server's reason
    extended: tuple[str, ...] = ()
    #: the zone that denies the name, and its primary server
    soa: tuple[str, str] | None = None

    @property
    def cached_seconds(self) -> int | None:
        """For how long a resolver may keep this answer."""
        return self.ttl if self.outcome == "answer" else self.negative_ttl

    @property
    def is_definite(self) -> bool:
        """Whether the server has said what the name has, or that it has nothing."""
        return self.outcome in ("answer", "nxdomain", "nodata")

    @property
    def words(self) -> str:
        """The answer as text, for the DNS gate and for evidence."""
        if self.outcome == "answer":
            return f"{' '.join(self.addresses) or 'alias'}{_describe_chain(self.chain)}"
        remembered = f", cached for {self.negative_ttl} s" if self.negative_ttl and self.outcome == "nxdomain" else ""
        return f"{words_of(self.outcome)}{f' ({self.detail})' if self.detail else ''}{remembered}"


#: reasons for a missing authoritative server, as codes of the check `dns-zone`
ZoneProblem = Literal["dns-no-resolver", "dns-unreachable", "dns-nameserver-unresolvable", "dns-delegation-broken"]


@dataclass(frozen=True, slots=True)
class Zone:
    """A zone and its authoritative servers: one for each address of each name server.

    - `name`: None if the servers were given and not searched.
    - `problem`, `code`: the reason if no server was found.
    - `parent`: servers of the parent zone, which delegate the zone to `nameservers`. `unresolved` are those without
      an address.
    """

    name: str | None
    servers: tuple[Server, ...]
    problem: str = ""
    code: ZoneProblem | None = None
    parent: tuple[Server, ...] = ()
    nameservers: tuple[str, ...] = ()
    unresolved: tuple[str, ...] = ()


#: Who has answered. `private-zone`: resolvers with a zone of their own. `resolvers`: resolvers, because the authoritative
#: servers cannot be reached. `pods`: the cluster's DNS, for a name that this machine does not resolve.
Source = Literal["authorities", "hosts-file", "private-zone", "resolvers", "pods"]


@dataclass(frozen=True, slots=True)
class Lookup:
    """The combined answer of the servers that know a name."""

    name: str
    zone: Zone
    answers: tuple[Answer, ...]
    outcome: Outcome
    addresses: tuple[str, ...] = ()
    chain: tuple[str, ...] = ()
    ttl: int | None = None
    negative_ttl: int | None = None
    source: Source = "authorities"

    @classmethod
    def from_source(cls, name: str, label: str, addresses: tuple[str, ...], source: Source) -> Lookup:
        """Return an answer that comes from no name server. `label` names its origin."""
        origin = Server(label)
        answer = Answer(origin, name, "answer", addresses, authoritative=True)
        return cls(name, Zone(None, (origin,)), (answer,), "answer", addresses, source=source)

    @property
    def words(self) -> str:
        """The answer as text."""
        if self.outcome == "answer":
            return f"{' '.join(self.addresses)}{_describe_chain(self.chain)}"
        if self.outcome == "no-authority" and self.zone.problem:
            return f"{words_of(self.outcome)}: {self.zone.problem}"
        return words_of(self.outcome)


def merge_answers(name: str, zone: Zone, answers: Sequence[Answer]) -> Lookup:
    """Combine the answers of all authoritative servers. Servers without any answer are ignored if another one
    answers."""
    spoke = [answer for answer in answers if answer.is_definite]
    if not spoke:
        outcome = answers[0].outcome if answers else "no-authority"
        chain = next((answer.chain for answer in answers if answer.chain), ())  # a circle, which nobody can answer
        return Lookup(name, zone, tuple(answers), outcome, chain=chain)
    first = spoke[0]
    same = len({(answer.outcome, tuple(sorted(answer.addresses)), answer.chain) for answer in spoke}) == 1
    addresses = tuple(dict.fromkeys(address for answer in spoke for address in answer.addresses))
    return Lookup(
        name,
        zone,
        tuple(answers),
        first.outcome if same else "disagree",
        addresses=addresses,
        chain=first.chain,
        ttl=min((a.ttl for a in spoke if a.ttl is not None), default=None),
        negative_ttl=max((a.negative_ttl for a in spoke if a.negative_ttl is not None), default=None),
    )
