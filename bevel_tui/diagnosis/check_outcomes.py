"""How far the request of a failed check has come: to no one, to the load balancer, or to the gateway.

The patterns match the summaries of `reachability.protocols`.
"""

from __future__ import annotations

import re

from bevel_tui.records.findings import Finding

#: problems that a check only finds after it has connected
CONNECTED = frozenset({"NET-ANSWER", "TLS-SERVED"})
_TIMED_OUT = re.compile(r"\b(?:no|not) (?:answer|response)\b|within [\d.]+ s\b")
_INTERRUPTED = re.compile(r"refuse|unreachable|\bclosed\b|\breset\b")
_GATEWAY_ERROR = re.compile(r"\bHTTP 50[234]\b")


def is_timed_out(finding: Finding) -> bool:
    """Whether the check of an address got no response."""
    return finding.kind == "Host" and _TIMED_OUT.search(finding.cause) is not None


def is_unreached_address(finding: Finding) -> bool:
    """Whether a check has failed without an answer from the gateway, so that its load balancer may be the cause."""
    is_unanswered = finding.code in CONNECTED and bool(is_timed_out(finding) or _INTERRUPTED.search(finding.cause))
    return finding.kind == "Host" and (finding.code == "NET-CLOSED" or is_unanswered)


def is_unreached_backend(finding: Finding) -> bool:
    """Whether the gateway has answered a check in place of the component."""
    return finding.code == "NET-ANSWER" and _GATEWAY_ERROR.search(finding.cause) is not None


def may_be_lost_behind_gateway(finding: Finding) -> bool:
    """Whether a check has connected, and the component has not answered. With TLS passthrough, the gateway sends no status."""
    return is_unreached_backend(finding) or (finding.code in CONNECTED and is_unreached_address(finding))
