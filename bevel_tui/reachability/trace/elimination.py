"""Locate failed connections by testing each possible cause against every observation. Does no I/O.

A failure makes some parts of its path suspects, depending on how far it got. A success clears a suspect only if it
proves that the same thing works now. Of the suspects that are left, those that explain the most failures remain.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Literal

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.trace import LOOKUP_FAILURES, UNCONNECTED, HopKind, HopOutcome, Suspect

HERE = "here"
#: Different results of the same connection count as mixed if they are at most this many seconds apart.
ROUND_SECONDS = 20.0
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

    source: Literal["check", "trace", "probe", "relay", "log", "sockets", "peers", "counters"]
    origin: str
    cluster: str
    #: how far it got
    outcome: HopOutcome
    host: str = ""
    address: str = ""
    port: int = 0
    size: TransferSize = TransferSize.CONNECTION
    #: how many seconds before the snapshot a failed attempt began or a successful one ended; 0 if that is unknown
    age: float = 0.0
    #: False if the connection may have been opened before the fault, which a firewall or load balancer would leave open
    is_new: bool = True
    #: the organizations whose nodes had to process the request, the sender first
    organizations: tuple[str, ...] = ()
    #: where the connection entered the path; a trace also enters behind the public address
    entry: HopKind = "address"
    #: if more is known than the outcome: the only suspects of a failure, or the only parts that a success has passed
    narrowed_to: tuple[Suspect, ...] = ()
    error: str = ""
    check: CheckResult | None = field(default=None, compare=False, repr=False)

    @property
    def direction(self) -> tuple[str, str]:
        """The origin and the target cluster."""
        return self.origin, self.cluster


@dataclass(frozen=True, slots=True)
class ConnectionFault:
    """A failure, and the suspects that remain for it, in order from the client to the node."""

    failure: Observation
    suspects: tuple[Suspect, ...]
    #: whether a new connection passed the same link in the same round, which clears nothing if it came first
    has_link_worked: bool = False

    @property
    def is_intermittent(self) -> bool:
        """Whether the results are mixed, because every suspect, or a link that is one, has also been seen working."""
        return not self.suspects or (self.has_link_worked and "link" in self.suspects)

    @property
    def is_local(self) -> bool:
        """Whether only this machine is shut out."""
        return self.failure.origin == HERE and is_before_address(self.suspects)

    @property
    def is_between_clusters(self) -> bool:
        """Whether a connection failed on its way from one cluster to another. A slow response does not show that."""
        failure = self.failure
        if failure.origin in (HERE, failure.cluster) or "link" not in self.suspects or self.is_intermittent:
            return False
        if failure.outcome in UNCONNECTED:
            return True
        is_cut_short = failure.source == "probe" or (failure.source, failure.outcome) == ("relay", "closed")
        return is_cut_short and failure.is_new and self.suspects == ("link",)


#: a suspect and the names that identify it, which all failures that it can explain have in common
_Candidate = tuple[Suspect, frozenset[str]]


def eliminate(observations: Sequence[Observation]) -> list[ConnectionFault]:
    """Return a fault for each current failure. The order of the observations does not affect its suspects."""
    successes = _Successes(one for one in observations if one.outcome == "ok")
    possible: dict[Observation, list[_Candidate]] = {}
    explained: dict[_Candidate, set[tuple[str, ...]]] = {}
    for failure in dict.fromkeys(one for one in observations if one.outcome != "ok"):
        ages = {one: successes.find_clearing_age(one, failure) for one in _list_candidates(failure, observations)}
        # A log only tells what has happened, whereas a test from the same round shows an intermittent fault.
        margin = 0.0 if failure.source == "log" else ROUND_SECONDS
        if all(age + margin < failure.age for age in ages.values()):
            continue
        possible[failure] = [candidate for candidate, age in ages.items() if age > failure.age]
        for candidate in possible[failure]:
            # A path counts once, however many of its hostnames and ports fail, and however many sources report it.
            explained.setdefault(candidate, set()).add((*failure.direction, failure.entry))
    faults = []
    for failure, candidates in possible.items():
        oldest = failure.age + ROUND_SECONDS
        # What has only just worked remains a suspect, but cannot displace one that has not.
        untested = [one for one in candidates if successes.find_clearing_age(one, failure) > oldest]
        most = max((len(explained[one]) for one in untested or candidates), default=0)
        suspects = dict.fromkeys(one[0] for one in candidates if len(explained[one]) >= most)
        link: _Candidate = ("link", _identify("link", failure))
        faults.append(ConnectionFault(failure, tuple(suspects), successes.find_clearing_age(link, failure) <= oldest))
    return faults


class _Successes:
    """The successes by what they have in common with a failure, so that each failure is only compared with a few."""

    def __init__(self, successes: Iterable[Observation]) -> None:
        self._newest_first: dict[tuple[str, ...], list[Observation]] = defaultdict(list)
        for one in sorted(successes, key=lambda one: one.age):
            keys = [("client", one.origin), ("dns", one.origin, one.host), ("link", *one.direction)]
            keys += [("cluster", one.cluster), ("host", one.cluster, one.host)]
            for key in (*keys, *(("program", name) for name in one.organizations)):
                self._newest_first[key].append(one)

    def find_clearing_age(self, candidate: _Candidate, failure: Observation) -> float:
        """Return the age of the newest success that clears a failure's candidate, or infinity if none does."""
        related = self._newest_first[_choose_key(candidate, failure)]
        return next((one.age for one in related if _is_cleared(candidate, failure, one)), math.inf)


def _choose_key(candidate: _Candidate, failure: Observation) -> tuple[str, ...]:
    """Return what a success must share with a failure before `_is_cleared` can be true."""
    suspect, owners = candidate
    if suspect == "program":
        return ("program", *owners)
    if suspect == "client":
        return ("client", failure.origin)
    if suspect == "dns":
        return ("dns", failure.origin, failure.host)
    if suspect == "link":
        return ("link", *failure.direction)
    return ("cluster", failure.cluster) if failure.outcome in UNCONNECTED else ("host", failure.cluster, failure.host)


def _is_current(observation: Observation, other: Observation) -> bool:
    """Return whether an observation is from the same round as another, or from a later one."""
    return observation.age <= other.age + ROUND_SECONDS


def _has_witness(failure: Observation, observations: Sequence[Observation]) -> bool:
    """Return whether another cluster is connected to a failure's target, without also failing to open connections."""
    visits = [one for one in observations if one.cluster == failure.cluster and one.origin not in (HERE, one.cluster)]
    visits = [one for one in visits if _is_current(one, failure)]
    failing = {one.origin for one in visits if one.outcome in UNCONNECTED}
    return any(one.outcome == "ok" and one.origin not in failing for one in visits)


def is_before_address(suspects: Sequence[Suspect]) -> bool:
    """Return whether the fault is known to be on the client's side of the public address."""
    return bool(suspects) and set(suspects) <= {"client", "link"}


def _list_suspects(failure: Observation) -> tuple[Suspect, ...]:
    if failure.outcome in LOOKUP_FAILURES:
        return ("dns",)
    if failure.outcome in UNCONNECTED:  # a gateway accepts connections even if the node is down
        return ("link", *_FRONT)
    if failure.outcome in ("closed", "silent"):
        return ("link", *_FRONT, *_BACKEND)
    return ("address", "gateway", *_BACKEND)  # links and node ports do not change what they carry


def _list_candidates(failure: Observation, observations: Sequence[Observation]) -> list[_Candidate]:
    suspects = failure.narrowed_to or _list_suspects(failure)
    is_dropped = failure.origin == HERE and failure.outcome in ("timeout", "unreachable") and "link" in suspects
    # Without a witness, this machine would explain all its failures at once, even if every load balancer were down.
    if is_dropped and _has_witness(failure, observations):
        suspects = ("client", *suspects)
    candidates: list[_Candidate] = [(one, _identify(one, failure)) for one in suspects if one != "program"]
    if not failure.host:  # the connection may have been for any of the failing nodes behind that address
        hosts = {one.host for one in observations if one.cluster == failure.cluster and one.outcome != "ok"}
        candidates += [
            (one, frozenset([failure.cluster, host])) for one in suspects if one in _BACKEND for host in hosts
        ]
    if failure.outcome == "silent":  # a slow response looks like a lost one
        candidates += [("program", frozenset([name])) for name in failure.organizations]
    return candidates


def _identify(suspect: Suspect, failure: Observation) -> frozenset[str]:
    if suspect in _FRONT:
        return frozenset([failure.cluster])
    if suspect in _BACKEND:
        return frozenset([failure.cluster, failure.host])
    return frozenset([failure.origin, failure.cluster] if suspect == "link" else [failure.origin])


def _is_cleared(candidate: _Candidate, failure: Observation, success: Observation) -> bool:
    suspect, owners = candidate
    is_same_origin = success.origin == failure.origin
    if suspect == "program":  # a node that forwards requests promptly can still be slow to process them
        roles = zip(failure.organizations, success.organizations, strict=False)
        return any(failed == passed and failed in owners for failed, passed in roles)
    if not success.is_new or (success.narrowed_to and suspect not in success.narrowed_to):
        return False
    if failure.outcome == "certificate" and not (is_same_origin and success.source == failure.source):
        return False  # each client has its own trust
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
