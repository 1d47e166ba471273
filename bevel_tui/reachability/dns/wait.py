"""The DNS gate: wait until a domain leads to its gateway, and report the records to create and the answers of
servers.

Bevel's playbooks fail if the DNS records do not exist in time. This wait ends by itself. It asks the authoritative
servers until all of them agree (see `resolver`), and then the recursive resolvers. It waits for a resolver with an
old answer only if its caching time is known, because later steps use the same resolver. It reports the others without
waiting. So it does with a private zone that hides the right public records, because the nodes may not use that zone.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal, Protocol

from bevel_tui.reachability.dns.answers import Answer, Lookup, Server
from bevel_tui.reachability.dns.explain_wrong_answers import PROXY_ADVICE, is_proxied, resolver_fault
from bevel_tui.reachability.dns.private_zones import PROBE_LABEL
from bevel_tui.reachability.dns_records import is_ip, leads_there, records, zone_lines
from bevel_tui.reachability.gateway_addresses import UNPUBLISHABLE_REMEDY, choose_addresses, describe_unpublishable
from bevel_tui.records.events import DnsChange, DnsRecord
from bevel_tui.records.text import address_names
from bevel_tui.tasks import gather_or_stop

Mode = Literal["manual", "external-dns", "rfc2136", "skip"]

#: seconds that recursive resolvers get to expire answers from before the records existed
PATIENCE = 300.0


class GateResolver(Protocol):
    """The functions of a `Resolver` that the gate needs."""

    @property
    def recursive(self) -> Sequence[Server]:
        """The recursive resolvers of this machine and of the preset."""
        ...

    async def lookup(self, name: str, *, accept: Callable[[Lookup], bool]) -> Lookup:
        """The first answer that the caller accepts, or else that of the zone which this machine uses."""
        ...

    async def find_gateway_addresses(self, addresses: Sequence[str]) -> tuple[str, ...]:
        """The addresses behind a gateway's host names."""
        ...

    async def find_private_view(self, public: Lookup) -> Lookup | None:
        """The answer of a private zone that hides a public answer from this machine."""
        ...

    async def here(self, lookup: Lookup) -> tuple[Answer, ...]:
        """The answers of the recursive resolvers for a name that the authoritative servers have. Raises ValueError
        for other names."""
        ...


@dataclass(frozen=True, slots=True)
class GateState:
    """The result of one round. `servers` maps each asked server to its answer as text.

    - `addresses`: targets of the names once `ready`.
    - `behind`: resolvers that still give another answer then.
    - `elsewhere`: the addresses with which the authoritative servers answer instead of the gateway's.
    - `waiting_for`: one line for progress views.
    - `is_only_inside`: pods resolve the names, but this machine does not.
    - `is_hidden`: the public records are right, but this machine uses a private zone that `waiting_for` names.
    - `changes`: `records` compared with their zones. The caller of `gate` adds them.
    """

    domain: str
    ready: bool
    records: tuple[DnsRecord, ...] = ()
    zone_lines: tuple[str, ...] = ()
    servers: dict[str, str] = field(default_factory=dict)
    addresses: tuple[str, ...] = ()
    waiting_for: str = ""
    zone: str | None = None
    behind: dict[str, str] = field(default_factory=dict)
    elsewhere: tuple[str, ...] = ()
    is_only_inside: bool = False
    changes: tuple[DnsChange, ...] = ()
    is_hidden: bool = False


async def gate(
    domain: str,
    hosts: Sequence[str],
    expected: Sequence[str],
    *,
    resolver: GateResolver,
    mode: Mode = "manual",
    ttl: int = 300,
    first: float = 1.0,
    longest: float = 15.0,
    patience: float = PATIENCE,
    sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
) -> AsyncIterator[GateState]:
    """Yield the state at once and after each change. The last one is `ready`.

    - `expected`: the gateway's addresses, or the load balancer's host name. `hosts`: the names that must lead there.
    - `first`, `longest`: seconds between rounds. The pause grows by half each time, and returns to `first` after a
      change, because the user is probably working on the records.
    - `patience`: seconds for resolvers to expire old answers, from the first agreement of the authoritative servers.
      With 0, the wait does not include them.

    Mode ``skip`` is ready at once without any question, unless `patience` is 0 and the domain contains an address that the
    gateway does not have. The gate has no timeout of its own: the caller's applies.
    """
    if mode == "skip":
        yield _judge_without_questions(domain, expected, patience)
        return
    wanted_records = records(domain, expected, ttl, hosts, mode)
    names = tuple(dict.fromkeys(host for host in hosts if not is_ip(host))) or (f"{PROBE_LABEL}.{domain}",)
    unanswered = GateState(domain, False, wanted_records, zone_lines(wanted_records))
    last: GateState | None = None
    pause = first
    behind_them = _Followers(resolver, patience)
    while True:
        state, agreed = await _ask_servers(unanswered, names, expected, resolver, mode)
        late = 0
        if agreed:
            if last is not None and resolver.recursive and agreed[0].source == "authorities" and not behind_them.asked:
                waiting_for = "the recursive resolvers to answer"
                yield replace(last, servers=state.servers, zone=state.zone, waiting_for=waiting_for)
            state, late = await behind_them.follow(state, agreed)
            state = await _look_for_private_zone(state, agreed[0], expected, resolver)
        if state != last:
            yield state
            if not late:  # a resolver's time that runs down is no sign of life
                pause = first
            last = state
        if state.ready:
            return
        await sleep(min(max(late, first), longest) if late else pause)
        pause = min(pause * 1.5, longest)


def _judge_without_questions(domain: str, expected: Sequence[str], patience: float) -> GateState:
    address = address_names.read_address(domain)
    has_moved = address is not None and all(map(is_ip, expected)) and address not in expected
    if patience == 0 and has_moved:
        problem = f"the gateway to regain the address {address}, which the host names contain"
        return GateState(domain, False, addresses=tuple(expected), waiting_for=problem)
    return GateState(domain, True, addresses=tuple(expected))


class _Followers:
    """The recursive resolvers, after the authoritative servers agree. Names that all resolvers answer correctly are
    not asked again."""

    def __init__(self, resolver: GateResolver, patience: float) -> None:
        self._resolver = resolver
        self._patience = patience
        self._ends: float | None = None
        self._done: set[str] = set()
        #: resolver -> its correct answer, and its wrong answer for each name
        self._right: dict[str, str] = {}
        self._wrong: dict[str, dict[str, str]] = {}

    @property
    def asked(self) -> bool:
        """Whether the resolvers were asked before."""
        return self._ends is not None

    async def follow(self, state: GateState, agreed: Sequence[Lookup]) -> tuple[GateState, int]:
        """Add the resolvers' answers to the state. It is not ready while a wrong cached answer will expire in time.
        Also returns the seconds until the last one expires."""
        current_time = asyncio.get_running_loop().time()
        if self._ends is None:
            self._ends = current_time + self._patience
        # if authoritative servers give different answers (a changing ALIAS), a resolver could still cache a missing
        # name
        open_ends = [lookup for lookup in agreed if lookup.name not in self._done and lookup.outcome == "answer"]
        late: list[tuple[int, str]] = []
        answers = await gather_or_stop(*(self._resolver.here(lookup) for lookup in open_ends))
        for lookup, resolver_answers in zip(open_ends, answers, strict=True):
            waits = self._store_answers(lookup, resolver_answers)
            late += [(seconds, resolver) for seconds, resolver in waits if current_time + seconds <= self._ends]
        behind = {resolver: next(iter(wrong.values())) for resolver, wrong in self._wrong.items() if wrong}
        seconds, waiting_for = max(late, default=(0, ""))
        servers = {**state.servers, **self._right, **behind}
        state = replace(state, ready=not late, servers=servers, behind=behind, waiting_for=waiting_for)
        return state, max(seconds, 1) if late else 0

    def _store_answers(self, lookup: Lookup, answers: Sequence[Answer]) -> list[tuple[int, str]]:
        """Store the answers of all resolvers for a name. Returns the waits for wrong ones."""
        waits = [wait for answer in answers if (wait := self._store_answer(lookup, answer)) is not None]
        if all(lookup.name not in self._wrong.get(_resolver_of(answer), {}) for answer in answers):
            self._done.add(lookup.name)
        return waits

    def _store_answer(self, lookup: Lookup, answer: Answer) -> tuple[int, str] | None:
        """Store a resolver's answer. Returns the seconds until a wrong answer expires, and its resolver, if known."""
        resolver = _resolver_of(answer)
        fault = resolver_fault(answer, lookup)
        if fault is None:
            self._right[resolver] = answer.words
            self._wrong.get(resolver, {}).pop(lookup.name, None)
            return None
        seconds = answer.cached_seconds
        passes = fault.code in ("dns-negative-cache", "dns-resolver-stale") and seconds is not None
        answer_text = answer.words.partition(", cached")[0]
        self._right.setdefault(resolver, "")
        lasts = f", for another {seconds} s" if passes else ""
        self._wrong.setdefault(resolver, {})[lookup.name] = f"{lookup.name}: {answer_text}{lasts}"
        if not passes or seconds is None:
            return None
        return seconds, f"the old answer from {resolver} for {lookup.name} to expire, in {seconds} s"


async def _look_for_private_zone(
    state: GateState, public: Lookup, expected: Sequence[str], resolver: GateResolver
) -> GateState:
    """A resolver's other answer does not expire if it comes from a zone of its own."""
    private = await resolver.find_private_view(public) if state.behind else None
    if private is None or _leads_to_gateway(private, expected, await resolver.find_gateway_addresses(expected)):
        return state if state.ready else replace(state, behind={})
    zone = f"the private zone {private.zone.name}" if private.zone.name else "a private zone"
    answer = f"{private.name}: {_describe_wrong_answer(private, expected)}"
    problem = (
        f"the records for {state.domain} in {zone}, which hides the right public records from this machine ({answer})"
    )
    return replace(state, ready=True, waiting_for=problem, zone=private.zone.name, is_hidden=True)


def _resolver_of(answer: Answer) -> str:
    return f"resolver {answer.server.label}"


async def _ask_servers(
    state: GateState, names: Sequence[str], expected: Sequence[str], resolver: GateResolver, mode: Mode
) -> tuple[GateState, tuple[Lookup, ...]]:
    """Add the answers of the authoritative servers to the state, and return their lookups if all are right.

    Only the first name is asked until its answer is correct, to save requests.
    """
    behind = await resolver.find_gateway_addresses(expected)

    def is_right(lookup: Lookup) -> bool:
        return _leads_to_gateway(lookup, expected, behind)

    def wait_for(lookup: Lookup, servers: dict[str, str]) -> GateState:
        waiting_for = _describe_wait(state.domain, lookup, expected, mode)
        return replace(state, servers=servers, waiting_for=waiting_for, zone=lookup.zone.name)

    first = await resolver.lookup(names[0], accept=is_right)
    if not is_right(first):
        elsewhere = first.addresses if first.source == "authorities" else ()
        return replace(wait_for(first, _describe_servers(first)), elsewhere=elsewhere), ()
    lookups = (first, *await gather_or_stop(*(resolver.lookup(name, accept=is_right) for name in names[1:])))
    for lookup in lookups:
        if not is_right(lookup):
            return wait_for(lookup, {each.server.label: f"{lookup.name}: {each.words}" for each in lookup.answers}), ()
    state = replace(
        state, ready=True, servers=_describe_servers(first), addresses=first.addresses, zone=first.zone.name
    )
    return replace(state, is_only_inside=any(lookup.source == "pods" for lookup in lookups)), lookups


def _describe_servers(lookup: Lookup) -> dict[str, str]:
    servers = {answer.server.label: answer.words for answer in lookup.answers}
    if lookup.outcome == "no-authority":
        servers["authority"] = lookup.zone.problem or "not found"
    return servers


def _describe_wait(domain: str, lookup: Lookup, expected: Sequence[str], mode: Mode) -> str:
    unpublishable = describe_unpublishable(expected)
    if unpublishable:
        return f"an address that DNS can publish: {unpublishable}. {UNPUBLISHABLE_REMEDY}"
    actor = {"external-dns": "external-dns to create ", "rfc2136": "the server to accept "}.get(mode, "")
    place = f" in the private zone {lookup.zone.name}" if lookup.source == "private-zone" and lookup.zone.name else ""
    return f"{actor}the records for {domain}{place} ({lookup.name}: {_describe_wrong_answer(lookup, expected)})"


def _leads_to_gateway(lookup: Lookup, expected: Sequence[str], behind: Sequence[str]) -> bool:
    """Whether all answers of authoritative servers lead to the gateway, and there is at least one answer."""
    if lookup.outcome not in ("answer", "disagree") or not lookup.addresses:
        return False
    spoke = [answer for answer in lookup.answers if answer.is_definite]
    for answer in spoke:
        addresses = answer.addresses
        chain = answer.chain
        if chain and not addresses:  # the alias leads out of the zone
            addresses = lookup.addresses
            chain = (*chain, *lookup.chain)
        if answer.outcome != "answer" or not leads_there(addresses, chain, expected, behind):
            return False
    return bool(spoke)


def _describe_wrong_answer(lookup: Lookup, expected: Sequence[str]) -> str:
    if lookup.outcome != "answer":
        return lookup.words
    if not lookup.addresses:
        return "resolves to no address"
    proxy = f"; {PROXY_ADVICE}" if is_proxied(lookup.addresses) else ""
    return f"{lookup.words} instead of {' '.join(choose_addresses(expected))}{proxy}"
