"""Determine how far a failed check's request got: nowhere, to the load balancer, or to the gateway.

In all released versions, a check's code ends with the kind of failure (`reachability.protocols.streams.FailureKind`).
"""

from __future__ import annotations

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Facts, Finding

#: problems that a check can only detect after it has connected
CONNECTED = frozenset({"NET-ANSWER", "TLS-SERVED"})
_UNANSWERED = frozenset({"closed", "refused", "timeout", "unreachable"})
_GATEWAY_ERRORS = frozenset({502, 503, 504})
#: the status line of a response, which is the only place where stored snapshots record the status
_STATUS_LINE = LazyRegex(r"^HTTP (\d{3})\b")


def read_check_facts(result: CheckResult) -> Facts:
    """Return the `Facts` for the finding about a failed check."""
    status_line = _STATUS_LINE.search_lines(result.evidence)
    return Facts(
        check_code=result.code or "",
        check_target=result.target,
        http_status=int(status_line[1]) if status_line else None,
    )


def is_timed_out(finding: Finding) -> bool:
    """Return whether the check of an address timed out."""
    return finding.kind == "Host" and finding.facts.check_code.partition("-")[2] == "timeout"


def is_unreached_address(finding: Finding) -> bool:
    """Return whether a check failed without a response from the gateway, which points to the load balancer."""
    kind = finding.facts.check_code.partition("-")[2]
    # without HTTP, there is no way to tell which hop failed to respond
    is_silent_backend = kind == "backend" and finding.facts.http_status is None
    is_unanswered = finding.code in CONNECTED and (kind in _UNANSWERED or is_silent_backend)
    return finding.kind == "Host" and (finding.code == "NET-CLOSED" or is_unanswered)


def is_unreached_backend(finding: Finding) -> bool:
    """Return whether a check got an HTTP 502, 503 or 504 from the gateway instead of a response from the backend."""
    return finding.code == "NET-ANSWER" and finding.facts.http_status in _GATEWAY_ERRORS


def may_be_lost_behind_gateway(finding: Finding) -> bool:
    """Return whether a check connected to the gateway but got no response from the backend.

    This includes TLS passthrough, where the gateway sends no HTTP status.
    """
    return is_unreached_backend(finding) or (finding.code in CONNECTED and is_unreached_address(finding))
