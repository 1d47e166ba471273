"""How far the request of a failed check has come: to no one, to the load balancer, or to the gateway.

The code of a check ends with its kind of failure (`reachability.protocols.streams.FailureKind`), in all released versions.
"""

from __future__ import annotations

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Facts, Finding

#: problems that a check only finds after it has connected
CONNECTED = frozenset({"NET-ANSWER", "TLS-SERVED"})
_UNANSWERED = frozenset({"closed", "refused", "timeout", "unreachable"})
_GATEWAY_ERRORS = frozenset({502, 503, 504})
#: the status line of a response. Stored snapshots have the status only there
_STATUS_LINE = LazyRegex(r"^HTTP (\d{3})\b")


def read_check_facts(result: CheckResult) -> Facts:
    """Return the facts of a failed check for its finding."""
    status_line = _STATUS_LINE.search_lines(result.evidence)
    return Facts(
        check_code=result.code or "",
        check_target=result.target,
        http_status=int(status_line[1]) if status_line else None,
    )


def is_timed_out(finding: Finding) -> bool:
    """Whether the check of an address got no response."""
    return finding.kind == "Host" and finding.facts.check_code.partition("-")[2] == "timeout"


def is_unreached_address(finding: Finding) -> bool:
    """Whether a check has failed without an answer from the gateway, so that its load balancer may be the cause."""
    kind = finding.facts.check_code.partition("-")[2]
    # without HTTP, nothing shows who has left the request unanswered
    is_silent_backend = kind == "backend" and finding.facts.http_status is None
    is_unanswered = finding.code in CONNECTED and (kind in _UNANSWERED or is_silent_backend)
    return finding.kind == "Host" and (finding.code == "NET-CLOSED" or is_unanswered)


def is_unreached_backend(finding: Finding) -> bool:
    """Whether the gateway has answered a check in place of the component."""
    return finding.code == "NET-ANSWER" and finding.facts.http_status in _GATEWAY_ERRORS


def may_be_lost_behind_gateway(finding: Finding) -> bool:
    """Whether a check has connected, and the component has not answered. With TLS passthrough, the gateway sends no status."""
    return is_unreached_backend(finding) or (finding.code in CONNECTED and is_unreached_address(finding))
