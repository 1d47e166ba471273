"""The DNS checks for one cluster: whether a host resolves, and whether it leads to the gateway.

This module sends the questions in the right order. `zones` and `explain_wrong_answers` interpret the answers.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from bevel_tui.reachability.check_kind import CheckOutcome
from bevel_tui.reachability.dns import explain_wrong_answers, zones
from bevel_tui.reachability.dns.answers import Answer, Lookup, Zone
from bevel_tui.reachability.dns.explain_wrong_answers import TargetMismatch
from bevel_tui.reachability.dns.private_zones import PROBE_LABEL
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.dns.zones import ZoneFacts
from bevel_tui.reachability.dns_records import leads_there, normalize_address, normalize_addresses
from bevel_tui.reachability.gateway_addresses import is_private
from bevel_tui.reachability.remedies import Remedies
from bevel_tui.records.checks import CheckStatus
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import Endpoint
from bevel_tui.records.text import address_names
from bevel_tui.tasks import gather_or_stop

ONLY_INSIDE = "dns-only-inside"
ONLY_INSIDE_REMEDY = "The nodes need nothing more. To use the ledger from this machine, connect it to the clusters' network and use its resolver."


@dataclass(slots=True)
class NameChecks:
    """DNS checks for one cluster. `addresses` are those of the gateway's Service. `others` are gateways of other
    clusters: address -> cluster."""

    domain: str | None
    addresses: tuple[str, ...]
    resolver: Resolver
    remedies: Remedies
    others: Mapping[str, str] = field(default_factory=dict)
    #: the hosts that only pods resolve
    only_inside: set[str] = field(default_factory=set)
    _lookups: dict[str, Lookup] = field(default_factory=dict)
    _zones: dict[str, ZoneFacts] = field(default_factory=dict)

    async def zone_of(self, host: str) -> Zone | None:
        """The zone of a host. None if the authoritative servers were given or the host is in the hosts file, because
        then there is no delegation to check. None also for names that contain their address: the user cannot change the
        zone. And None for a private zone, which has no delegation."""
        is_fixed = (
            self.resolver.authorities
            or self.resolver.domains
            or self.resolver.is_in_hosts_file(host)
            or address_names.read_address(self.domain) is not None
        )
        if is_fixed or (await self._look_up(host)).source in ("private-zone", "pods"):
            return None
        return await self.resolver.zone(host)

    async def zone(self, host: str) -> CheckOutcome:
        """Whether the host's zone is delegated, served and correctly signed."""
        zone = await self.resolver.zone(host)
        facts = await zones.survey_zone(self.resolver.wire, zone)
        verdict = zones.judge(facts)
        if zone.name is not None:
            self._zones[zone.name] = facts
        if not verdict.passed:
            self.resolver.forget(host)  # the next attempt finds out anew what was mended
        return verdict

    async def resolves(self, host: str) -> CheckOutcome:
        """Whether the authoritative servers know the host, and whether the recursive resolvers agree."""
        lookup = await self._look_up(host)
        evidence = [f"{answer.server.label}: {answer.words}{_format_ttl(answer.ttl)}" for answer in lookup.answers]
        phases = {"resolve": max((answer.took for answer in lookup.answers), default=0.0)}
        if lookup.outcome == "no-authority":
            evidence.append(f"authority: {lookup.zone.problem}")
        if lookup.outcome == "answer" and lookup.addresses:
            self._lookups[host] = lookup  # the next edge's first attempt need not ask again
            return await self._judge_resolved(host, lookup, evidence, phases)
        blocker = await self._find_blocking_name(host, lookup, evidence)
        fault = explain_wrong_answers.missing_address_fault(host, lookup, self._serials(lookup), blocker, self.remedies)
        if address_names.read_address(self.domain) is not None and host.endswith(f".{self.domain}"):
            fault = explain_wrong_answers.address_name_fault(host, lookup, str(self.domain))
        return CheckOutcome("failed", fault.cause, tuple(evidence), fault.remedy, phases, code=fault.code)

    def _serials(self, lookup: Lookup) -> dict[str, int]:
        facts = self._zones.get(lookup.zone.name or "")
        return facts.serials if facts is not None else {}

    async def _find_blocking_name(self, host: str, lookup: Lookup, evidence: list[str]) -> str | None:
        """The existing name that prevents the domain's wildcard from answering for a host, if there is a wildcard.

        Only authoritative servers are asked. A name exists if it has records of another type, or names below it.
        """
        domain = self.domain
        if (
            lookup.outcome not in ("nxdomain", "nodata")
            or lookup.source != "authorities"
            or lookup.chain
            or not domain
            or not host.endswith(f".{domain}")
        ):
            return None
        if not (await self._ask_authorities(f"{PROBE_LABEL}.{domain}")).addresses:
            return None
        evidence.append(f"*.{domain} matches other names")
        if lookup.outcome == "nodata":
            return host
        name = host.partition(".")[2]
        while name != domain:
            if (await self._ask_authorities(name)).outcome != "nxdomain":
                return name
            name = name.partition(".")[2]
        return domain

    async def _compare_resolvers(self, lookup: Lookup, evidence: list[str]) -> Problem | None:
        """The first difference between a recursive resolver and the authoritative servers."""
        faults: list[Problem] = []
        for answer in await self.resolver.here(lookup):
            evidence.append(f"resolver {answer.server.label}: {answer.words}{_format_ttl(answer.cached_seconds)}")
            evidence += [f"resolver {answer.server.label} adds: {text}" for text in answer.extended]
            unchecked = answer.outcome == "servfail" and await self._answers_unchecked(answer)
            if unchecked:
                evidence.append(f"resolver {answer.server.label} answers when validation is disabled")
            fault = explain_wrong_answers.resolver_fault(answer, lookup, unchecked=unchecked)
            if fault is not None:
                faults.append(fault)
        return faults[0] if faults else None

    async def _answers_unchecked(self, answer: Answer) -> bool:
        query = partial(self.resolver.wire.query, answer.server, answer.name, recursion=True, unchecked=True)
        replies = await gather_or_stop(query("A"), query("AAAA"))
        return any(reply.message is not None and bool(reply.message.answer) for reply in replies)

    async def _judge_resolved(
        self, host: str, lookup: Lookup, evidence: list[str], phases: dict[str, float]
    ) -> CheckOutcome:
        summary = f"{host} is {lookup.words}"
        if self.resolver.is_in_hosts_file(host):
            summary += f" ({self.resolver.hosts_file} on this machine; pods need a record in their cluster's DNS)"
        if lookup.source == "private-zone":
            summary += " (in a private zone)"
        if lookup.source == "pods":
            self.only_inside.add(host)
            summary = f"{host} resolves to {lookup.words} in the cluster, but not on this machine"
            weakness: Problem | None = Problem(summary, ONLY_INSIDE_REMEDY, code=ONLY_INSIDE)
        else:
            weakness = await self._compare_resolvers(lookup, evidence)
        verdict = CheckOutcome("ok", summary, tuple(evidence), None, phases, addresses=lookup.addresses)
        if weakness is None:
            return verdict
        return replace(verdict, status="warning", words=weakness.cause, remedy=weakness.remedy, code=weakness.code)

    async def leads(self, host: str, known: CheckOutcome) -> CheckOutcome:
        """Whether the host leads to this gateway."""
        lookup = self._lookups.pop(host, None) or await self._look_up(host)
        answered = lookup.addresses or known.addresses
        behind = await self._gateway_addresses()
        evidence: tuple[str, ...] = (f"answer: {' '.join(answered)}", *self._describe_gateway(behind))
        if lookup.chain:
            evidence = (*evidence, f"aliases: {' -> '.join(lookup.chain)}")
        way = TargetMismatch(host, answered, lookup.chain, self.addresses, behind, lookup.ttl, self.others)
        fault = await self._find_target_fault(way, is_from_hosts_file=lookup.source == "hosts-file")
        if fault is None:
            return CheckOutcome("ok", f"{host} resolves to the gateway", evidence, addresses=answered)
        is_local_answer = lookup.source in ("private-zone", "hosts-file", "pods") and all(map(is_private, answered))
        if self.remedies.is_forwarded and is_local_answer:  # the connection checks show whether it is the gateway's
            return CheckOutcome("ok", f"{host} resolves to a private address (split DNS)", evidence, addresses=answered)
        if self.resolver.is_in_hosts_file(host):
            line = f"{' '.join((behind or self.addresses)[:1])} {host}"
            fault = replace(fault, remedy=f"Add {line} to {self.resolver.hosts_file} on this machine.")
        status: CheckStatus = "failed" if fault.severity == "error" else "warning"
        return CheckOutcome(status, fault.cause, evidence, fault.remedy, addresses=answered, code=fault.code)

    async def _find_target_fault(self, way: TargetMismatch, *, is_from_hosts_file: bool) -> Problem | None:
        fault = explain_wrong_answers.target_fault(way, self.remedies)
        if fault is not None and fault.code in ("dns-wrong-address", "dns-internal-address", "dns-alias-elsewhere"):
            above = await self._parent_wildcard_addresses()
            fault = explain_wrong_answers.target_fault(replace(way, above=above), self.remedies)
        address = address_names.read_address(self.domain)
        if fault is None or address is None:
            return fault
        if way.answered == (address,):
            has_moved = fault.severity == "error"
            return explain_wrong_answers.moved_gateway_fault(way, address, self.remedies) if has_moved else None
        if address not in way.answered and not is_from_hosts_file:
            return explain_wrong_answers.blocked_address_fault(way, str(self.domain), self.remedies)
        return fault

    def _describe_gateway(self, behind: Sequence[str]) -> tuple[str, ...]:
        gateway = f"gateway: {' '.join(self.addresses)}"
        return (gateway, f"the gateway's name resolves to: {' '.join(behind)}") if behind else (gateway,)

    async def _gateway_addresses(self) -> tuple[str, ...]:
        return await self.resolver.find_gateway_addresses(self.addresses)

    async def _look_up(self, host: str) -> Lookup:
        """The answer that counts for a host. Without the gateway's addresses, it is the one that this machine gets."""
        behind = await self._gateway_addresses()

        def is_right(lookup: Lookup) -> bool:
            return bool(lookup.addresses) and leads_there(lookup.addresses, lookup.chain, self.addresses, behind)

        return await self.resolver.lookup(host, accept=is_right if self.addresses else None, is_in_use=True)

    async def _ask_authorities(self, name: str) -> Lookup:
        return await self.resolver.lookup(name, accept=lambda _: True)

    async def _parent_wildcard_addresses(self) -> tuple[str, ...]:
        """The addresses of a random label beside the domain, which come from a wildcard in a parent domain."""
        parent = (self.domain or "").partition(".")[2]
        if "." not in parent:
            return ()
        return (await self._ask_authorities(f"{PROBE_LABEL}.{parent}")).addresses

    async def literal(self, endpoint: Endpoint) -> CheckOutcome:
        """Whether an address in the ledger is still the gateway's."""
        host = endpoint.host
        behind = await self._gateway_addresses()
        evidence = self._describe_gateway(behind)
        if normalize_address(host) in normalize_addresses((*self.addresses, *behind)):
            return CheckOutcome("ok", f"{host} is the gateway's address", evidence, addresses=(host,))
        summary = f"{host} is not one of the gateway's addresses ({' '.join((*self.addresses, *behind))})"
        if endpoint.address is None:
            summary = f"{summary}; according to the preset, it routes to the gateway"
            return CheckOutcome(
                "warning", summary, evidence, self.remedies.stated(host), addresses=(host,), code="address-stated"
            )
        return CheckOutcome("failed", summary, evidence, self.remedies.recorded(host), code="address-recorded")


def _format_ttl(seconds: int | None) -> str:
    return f", TTL {seconds} s" if seconds is not None else ""
