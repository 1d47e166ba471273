"""Locate failed connections by testing each possible cause against every observation. Does no I/O.

A failure makes some parts of its path suspects, depending on how far it got. A success clears a suspect only if it
proves that the same thing works now. Of the suspects that are left, those that explain the most failures remain.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from itertools import dropwhile
from typing import Literal

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.trace import LOOKUP_FAILURES, LOST, UNCONNECTED, HopOutcome, PathTrace, Suspect

HERE = "here"
_FRONT: tuple[Suspect, ...] = ("address", "node-port", "gateway")
_BACKEND: tuple[Suspect, ...] = ("service", "pod")


class TransferSize(IntEnum):
    """How much a connection had to carry. A link can pass small packets and drop large ones."""

    CONNECTION = 0
    HANDSHAKE = 1
    RESPONSE = 2


@dataclass(frozen=True, slots=True)
class Observation:
    """One connection from `origin`, which is ``here`` or a cluster, to a node in `cluster`.

    `host`, `address` and `port` are empty if the observation is about all of them, or does not say.
    """

    source: Literal["check", "probe", "relay", "log", "peers", "counters"]
    origin: str
    cluster: str
    #: how far it got
    outcome: HopOutcome
    host: str = ""
    address: str = ""
    port: int = 0
    size: TransferSize = TransferSize.CONNECTION
    #: seconds before the snapshot; the tests of one round count as simultaneous
    age: float = 0.0
    #: False if the connection may have been opened before the fault, which a firewall or load balancer would leave open
    is_new: bool = True
    #: the organizations whose nodes had to process the request, the sender first
    organizations: tuple[str, ...] = ()
    #: the only suspects, if more is known than the outcome, as after a trace
    narrowed_to: tuple[Suspect, ...] = ()
    error: str = ""
    check: CheckResult | None = field(default=None, compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class ConnectionFault:
    """A failure, and the suspects that remain for it, in order from the client to the node."""

    failure: Observation
    suspects: tuple[Suspect, ...]

    @property
    def is_intermittent(self) -> bool:
        """Whether every suspect has also been seen working."""
        return not self.suspects

    @property
    def is_local(self) -> bool:
        """Whether only this machine is shut out."""
        return self.failure.origin == HERE and is_before_address(self.suspects)


#: a suspect and the names that identify it, which all failures that it can explain have in common
_Candidate = tuple[Suspect, frozenset[str]]


def eliminate(observations: Sequence[Observation]) -> list[ConnectionFault]:
    """Return a fault for each current failure. The order of the observations does not affect its suspects."""
    successes = [one for one in observations if one.outcome == "ok"]
    visited = _list_visited_clusters(observations)
    possible: dict[Observation, list[_Candidate]] = {}
    explained: dict[_Candidate, set[tuple[str, str, str]]] = {}
    for failure in (one for one in observations if one.outcome != "ok"):
        # This machine would explain all its failures at once, even if every load balancer were down.
        candidates = [one for one in _list_candidates(failure) if one[0] != "client" or failure.cluster in visited]
        possible[failure] = [one for one in candidates if _is_possible(one, failure, successes)]
        for candidate in possible[failure]:
            # A gateway's many hostnames and ports fail together, so they count as one failure.
            explained.setdefault(candidate, set()).add((failure.source, failure.origin, failure.cluster))
    faults = []
    for failure, candidates in possible.items():
        most = max((len(explained[one]) for one in candidates), default=0)
        suspects = dict.fromkeys(one[0] for one in candidates if len(explained[one]) == most)
        if suspects or not failure.age:  # an earlier failure of something that now works is over
            faults.append(ConnectionFault(failure, tuple(suspects)))
    return faults


def _list_visited_clusters(observations: Sequence[Observation]) -> set[str]:
    """Return the clusters that another cluster is connected to, without also failing to open connections."""
    visits = [one for one in observations if one.origin not in (HERE, one.cluster) and not one.age]
    failing = {(one.origin, one.cluster) for one in visits if one.outcome in UNCONNECTED}
    return {one.cluster for one in visits if one.outcome == "ok" and (one.origin, one.cluster) not in failing}


def is_before_address(suspects: Sequence[Suspect]) -> bool:
    """Return whether the fault is known to be on the client's side of the public address."""
    return bool(suspects) and set(suspects) <= {"client", "link"}


def _list_suspects(failure: Observation) -> tuple[Suspect, ...]:
    if failure.outcome in LOOKUP_FAILURES:
        return ("dns",)
    if failure.outcome in UNCONNECTED:  # a gateway accepts connections even if the node is down
        return ("link", *_FRONT)
    return ("link", *_FRONT, *_BACKEND) if failure.outcome in ("closed", "silent") else (*_FRONT, *_BACKEND)


def _list_candidates(failure: Observation) -> list[_Candidate]:
    suspects = failure.narrowed_to or _list_suspects(failure)
    if failure.origin == HERE and failure.outcome in ("timeout", "unreachable") and "link" in suspects:
        suspects = ("client", *suspects)
    candidates: list[_Candidate] = [(one, _identify(one, failure)) for one in suspects if one != "program"]
    if failure.outcome == "silent":  # a slow response looks like a lost one
        candidates += [("program", frozenset([name])) for name in failure.organizations]
    return candidates


def _identify(suspect: Suspect, failure: Observation) -> frozenset[str]:
    if suspect in _FRONT:
        return frozenset([failure.cluster])
    if suspect in _BACKEND:
        return frozenset([failure.host])
    return frozenset([failure.origin, failure.cluster] if suspect == "link" else [failure.origin])


def _is_possible(candidate: _Candidate, failure: Observation, successes: Sequence[Observation]) -> bool:
    return not any(_is_cleared(candidate, failure, success) for success in successes if success.age <= failure.age)


def _is_cleared(candidate: _Candidate, failure: Observation, success: Observation) -> bool:
    suspect, owners = candidate
    is_same_origin = success.origin == failure.origin
    if suspect == "program":
        return not owners.isdisjoint(success.organizations)
    if not success.is_new or failure.outcome == "certificate":  # each client has its own trust
        return False
    if suspect == "client":
        return is_same_origin
    if suspect == "dns":
        return is_same_origin and success.host == failure.host
    is_same_address = not success.address or failure.address in ("", success.address)
    is_same_target = success.cluster == failure.cluster and is_same_address and success.port in (0, failure.port)
    if not is_same_target or success.size < failure.size:
        return False
    if suspect == "link":
        return is_same_origin
    # kube-proxy takes a cluster's own pods straight to the gateway.
    if suspect in ("address", "node-port") and success.origin == success.cluster and not is_same_origin:
        return False
    return failure.outcome in UNCONNECTED or success.host == failure.host


def list_traced_suspects(trace: PathTrace) -> tuple[Suspect, ...]:
    """Return the hop at which a trace stops, and the neighbours that it cannot tell apart from that hop."""
    stop = trace.stops_at
    if stop in (None, "dns") or trace.outcome not in LOST or trace.facts.is_http_rejected:
        return (stop,) if stop else ()
    is_dropped = stop == "address" and trace.outcome not in ("closed", "backend")
    suspects: list[Suspect] = ["link"] if is_dropped else []
    for hop in dropwhile(lambda hop: hop.kind != stop, trace.hops):
        if hop.has_passed_from("here", "forward") or (hop.kind in _BACKEND and trace.outcome in UNCONNECTED):
            break
        # A pod reaches a node port without passing the machine's firewall.
        if hop.kind in (stop, "node-port") or hop.status == "untested":
            suspects.append(hop.kind)
    return tuple(suspects)
