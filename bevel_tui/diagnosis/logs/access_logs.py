"""Explain failed requests in Envoy's access log, for which Emissary and Istio log only a response flag and no error."""

from __future__ import annotations

from bevel_tui.diagnosis.lazy_regex import LazyRegex

#: HAProxy's report that a backend is not responding
LOST_BACKEND = LazyRegex(r"has no server available|Server \S+ is DOWN")
#: [Envoy: access logging, RESPONSE_FLAGS]
_FLAGS = {
    "DC": "the client closed the connection",
    "NC": "the route's backend is not configured",
    "NR": "no route or filter chain matches",
    "RL": "a rate limit was reached",
    "RLSE": "the rate limit service failed",
    "UAEX": "the external authorization service (AuthService) failed or denied the request",
    "UC": "the backend closed the connection",
    "UF": "the connection to the backend failed",
    "UH": "the route has no healthy backend",
    "UO": "a circuit breaker is open",
    "UPE": "the backend responded with a different protocol",
    "UR": "the backend reset the connection",
    "URX": "all retries failed",
    "UT": "the backend did not respond within the route's timeout",
}
#: flags caused by the gateway's settings or the backend (healthy gateways also log disconnects and unknown hosts)
_SERVER_FLAGS = "|".join(sorted(_FLAGS.keys() - {"DC", "NR"}))
FAILED_REQUEST = LazyRegex(rf'" \d{{1,3}} (?P<flags>(?:{_SERVER_FLAGS})(?:,[A-Z]+)*|NR(?= filter_chain_not_found)) ')


def explain_response_flags(message: str) -> str:
    """Return a sentence that explains the response flags in an access log entry, or "" for any other message."""
    match = FAILED_REQUEST.search(message)
    if match is None:
        return ""
    meanings = [f"{flag} means that {_FLAGS[flag]}" for flag in match["flags"].split(",") if flag in _FLAGS]
    return f" {', and '.join(meanings)}."
