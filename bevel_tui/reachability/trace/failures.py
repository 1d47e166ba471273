"""Select the failed checks that a trace can explain, and translate their errors to the outcomes of a hop."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.trace import HopKind, HopOutcome

#: by `FailureKind`. The other kinds are reported by the node itself, so the path to it works.
_OUTCOMES: dict[str, HopOutcome] = {
    "refused": "refused",
    "timeout": "timeout",
    "unreachable": "unreachable",
    "closed": "closed",
    "tls": "not-tls",
    "old-protocol": "not-tls",
    "other-ca": "certificate",
    "wrong-name": "certificate",
    "default-certificate": "certificate",
    "route": "route",
    "backend": "backend",
    "answer": "answer",
}
#: The hop that each check tests, nearest to the node first. Without a trace, a TLS or protocol check is attributed to
#: the gateway, although it can fail anywhere behind the public address.
CHECKED_HOPS: dict[str, HopKind] = {
    "route-backend": "service",
    **dict.fromkeys(("route-object", "tls-handshake", "protocol"), "gateway"),
    **dict.fromkeys(("lb-address", "port-on-service", "tcp-connect"), "address"),
    **dict.fromkeys(("dns-address", "dns-resolves", "dns-zone"), "dns"),
}
_DNS_OUTCOMES: dict[str, HopOutcome] = {"dns-resolves": "no-record", "dns-address": "wrong-record"}


def read_http_status(evidence: Sequence[str]) -> int | None:
    """Return the status of a response. Stored results record it only in their evidence."""
    return next((int(line[5:8]) for line in evidence if line.startswith("HTTP ") and line[5:8].isdecimal()), None)


def classify_error(kind: str, evidence: Sequence[str], *, is_connected: bool) -> HopOutcome:
    """Return the outcome for a probe's error, or ``ok`` if the error shows that the request reached the node."""
    status = read_http_status(evidence)
    if kind == "timeout" and is_connected:
        return "silent"
    if kind == "backend" and status is None:
        return "closed"
    if kind == "answer" and status in {502, 503, 504}:
        return "backend"
    if kind == "answer" and status == 400:
        return "bad-request"
    return _OUTCOMES.get(kind, "ok")


def read_outcome(result: CheckResult) -> HopOutcome:
    """Return how a check's request failed, or ``ok`` if the result shows no fault on the path."""
    if (result.status, result.vantage) != ("failed", "here"):
        return "ok"
    if result.id not in {"tcp-connect", "tls-handshake", "protocol"}:
        return _DNS_OUTCOMES.get(result.id, "ok")
    kind = (result.code or "").partition("-")[2]
    return classify_error(kind, result.evidence, is_connected=result.id != "tcp-connect")


def is_traceable(result: CheckResult) -> bool:
    """Return whether a request from this machine failed somewhere on the path to a node."""
    return read_outcome(result) != "ok"
