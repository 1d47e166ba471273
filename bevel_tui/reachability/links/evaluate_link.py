"""Decide whether a link is passed, blocked or unproven. Does no I/O.

Holding back a network that would have worked is worse than letting a broken one try, so a failure only counts if the
port must have responded. That is so if the gateway answers on it by itself, or a ready node is behind it. An idle port
that refuses proves nothing. One that drops packets is blocked only if the load balancer is known to forward it, or if
the ports that must respond drop packets too.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.reachability.dns_records import is_ip, normalize_addresses
from bevel_tui.reachability.links.link_target import LinkTarget
from bevel_tui.reachability.probe_pod.script import PortReading, ProbeLog
from bevel_tui.reachability.protocols.address_families import is_dual_stack
from bevel_tui.reachability.trace.elimination import HERE
from bevel_tui.records.steps import Endpoint
from bevel_tui.records.trace import UNCONNECTED, HopOutcome

#: ``starting`` is unproven too, but another test will tell
LinkState = Literal["passed", "blocked", "unproven", "starting"]
LinkFault = Literal["link-dns", "link-blocked", "link-hairpin", "link-large-packets", "link-balancer"]

_DROPPED = frozenset({"timeout", "unreachable"})
_ACCEPTED = frozenset({"ok", "connected"})
#: what resolvers with a blocklist or rebinding protection return
_NOWHERE = frozenset({"127.0.0.1", "::1", "0.0.0.0", "::"})  # noqa: S104 - answers, not addresses to listen on


@dataclass(frozen=True, slots=True, kw_only=True)
class Link:
    """The verdict on the path from `origin`, which is ``here`` or a cluster, to a gateway.

    A link with a `fault` is blocked, unless it is `starting` because its load balancer is new. The other fields then
    describe the failure: `ports` and `hosts` cannot be reached, and `host` resolved to `addresses`.
    """

    origin: str
    target: LinkTarget
    state: LinkState
    fault: LinkFault | None = None
    outcome: HopOutcome = "ok"
    host: str = ""
    addresses: tuple[str, ...] = ()
    #: for an unproven link, the ports that have not passed
    ports: tuple[int, ...] = ()
    hosts: frozenset[str] = frozenset()

    def is_cutting_off(self, endpoint: Endpoint) -> bool:
        """Return whether an endpoint cannot be reached over this link now."""
        if endpoint.cluster != self.target.cluster or self.fault is None:
            return False
        return endpoint.port in self.ports or endpoint.host in self.hosts


def evaluate_link(origin: str, target: LinkTarget, logs: Mapping[str, ProbeLog]) -> Link:
    """Judge one link. `logs` has the readings of every origin so far, because the others serve as witnesses."""
    link = _LinkEvidence(origin, target, logs).evaluate()
    has_answered = link.fault is None and not target.is_idle(target.ports[0])
    return link if target.is_ready or has_answered else Link(origin=origin, target=target, state="starting")


class _LinkEvidence:
    def __init__(self, origin: str, target: LinkTarget, logs: Mapping[str, ProbeLog]) -> None:
        self._origin = origin
        self._target = target
        self._log = logs[origin]
        # kube-proxy takes a cluster's own pods straight to its gateway, so they say nothing about outside access.
        self._witnesses = {name: log for name, log in logs.items() if name not in (origin, target.cluster)}

    def evaluate(self) -> Link:
        target = self._target
        addresses = self._log.names.get(target.host)
        link = Link(origin=self._origin, target=target, state="unproven", host=target.host, addresses=addresses or ())
        if addresses is None:
            return link
        if self._is_unresolved(target.host):
            return self._blame_name(link, target.host, tuple(target.ports))
        blocked = tuple(sorted(filter(self._is_blocked, target.ports)))
        if blocked and self._is_other_address(addresses):
            return self._blame_name(link, target.host, blocked)
        if blocked:
            return self._blame_path(replace(link, state="blocked", ports=blocked))
        for endpoint in target.endpoints:
            if self._is_unresolved(endpoint.host):
                return self._blame_name(link, endpoint.host, ())
        unproven = tuple(sorted(port for port in target.ports if not self._has_passed(port)))
        return replace(link, state="unproven" if unproven else "passed", ports=unproven)

    def _read_port(self, port: int, log: ProbeLog | None = None) -> set[str]:
        """Return a port's outcomes at all addresses, except those of a family that the origin cannot use."""
        readings: Mapping[str, PortReading] = (log or self._log).links.get((self._target.host, port), {})
        outcomes: set[str] = {reading.outcome for reading in readings.values()}
        return (outcomes - {"unreachable"} or outcomes) if is_dual_stack(readings) else outcomes

    def _has_passed(self, port: int) -> bool:
        if port in self._target.answered_ports:
            return self._read_port(port) == {"ok"}
        return port in self._target.served_ports and self._read_port(port) == {"connected"}

    def _is_blocked(self, port: int) -> bool:
        target = self._target
        outcomes = self._read_port(port)
        if not outcomes or outcomes & _ACCEPTED:
            return False
        if not target.is_idle(port):
            return True
        others = [self._read_port(other) for other in target.ports if not target.is_idle(other)]
        is_all_dropped = bool(others) and all(other and other <= _DROPPED for other in others)
        is_forwarded = target.forwards_idle_ports or self._is_refused_elsewhere(port)
        return outcomes <= _DROPPED and (is_forwarded or is_all_dropped)

    def _is_refused_elsewhere(self, port: int) -> bool:
        """Return whether another cluster proves that an idle port is forwarded.

        An accepted connection does not, because a VPN or a sidecar can accept any. Nor does this machine, because an
        office network's firewall often rejects unusual ports.
        """
        return any("refused" in self._read_port(port, log) for name, log in self._witnesses.items() if name != HERE)

    def _has_witness(self, port: int) -> bool:
        """Return whether someone else gets as far on a port as can be expected."""
        is_accepted = any(self._read_port(port, log) & _ACCEPTED for log in self._witnesses.values())
        return is_accepted or (self._target.is_idle(port) and self._is_refused_elsewhere(port))

    def _is_unresolved(self, host: str) -> bool:
        addresses = self._log.names.get(host)
        return addresses is not None and set(addresses) <= _NOWHERE.difference(self._target.addresses)

    def _is_other_address(self, addresses: tuple[str, ...]) -> bool:
        expected = self._target.addresses
        is_known = bool(expected) and all(map(is_ip, expected)) and not is_ip(self._target.host)
        return is_known and normalize_addresses(addresses).isdisjoint(normalize_addresses(expected))

    def _blame_name(self, link: Link, host: str, ports: tuple[int, ...]) -> Link:
        addresses = self._log.names[host]
        outcome = "wrong-record" if addresses else self._log.resolver_failures.get(host, "no-record")
        hosts = frozenset(one.host for one in self._target.endpoints if self._is_unresolved(one.host))
        link = replace(link, state="blocked", host=host, addresses=addresses, ports=ports, hosts=hosts)
        return replace(link, fault="link-dns", outcome=outcome)

    def _blame_path(self, link: Link) -> Link:
        port = min(link.ports, key=self._target.is_idle)
        readings = self._log.links[link.host, port].values()
        outcome = next(one.outcome for one in readings if one.outcome in self._read_port(port))
        if outcome == "connected":
            raise ValueError(f"a blocked port cannot have the outcome {outcome}")
        link = replace(link, outcome=outcome)
        if outcome == "silent":
            return replace(link, fault="link-large-packets")
        if any(map(self._has_witness, link.ports)):
            is_hairpin = self._origin == self._target.cluster and outcome in UNCONNECTED
            return replace(link, fault="link-hairpin" if is_hairpin else "link-blocked")
        if self._origin == HERE and outcome in UNCONNECTED and not self._has_others_failed(port):
            return replace(link, fault="link-blocked")
        is_dark = len(link.ports) == len(self._target.ports) and outcome in _DROPPED
        is_starting = is_dark and self._target.has_new_balancer and not self._target.facts.source_ranges
        return replace(link, fault="link-balancer", state="starting" if is_starting else "blocked")

    def _has_others_failed(self, port: int) -> bool:
        return any(self._read_port(port, log) for log in self._witnesses.values())
