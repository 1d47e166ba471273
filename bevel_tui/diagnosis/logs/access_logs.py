"""Explain the failed requests in Envoy's access log. Emissary and Istio log no error for them, only a response flag."""

from __future__ import annotations

from bevel_tui.diagnosis.lazy_regex import LazyRegex

#: HAProxy reports that a backend does not answer
LOST_BACKEND = LazyRegex(r"has no server available|Server \S+ is DOWN")
#: [Envoy: access logging, RESPONSE_FLAGS]
_FLAGS = {
    "DC": "the client closed the connection",
    "NC": "the route's backend is not configured",
    "NR": "no route or filter chain matches",
    "RL": "a rate limit was reached",
    "RLSE": "the rate limit service has failed",
    "UAEX": "the external authorization service (AuthService) has failed or denied the request",
    "UC": "the backend closed the connection",
    "UF": "the connection to the backend has failed",
    "UH": "the route has no healthy backend",
    "UO": "a circuit breaker is open",
    "UPE": "the backend answered in another protocol",
    "UR": "the backend reset the connection",
    "URX": "all retries have failed",
    "UT": "the backend did not answer within the route's time limit",
}
#: flags that the gateway's settings or the backend cause. Healthy gateways also log clients that leave or ask for unknown hosts
_SERVER_FLAGS = "|".join(sorted(_FLAGS.keys() - {"DC", "NR"}))
FAILED_REQUEST = LazyRegex(rf'" \d{{1,3}} (?P<flags>(?:{_SERVER_FLAGS})(?:,[A-Z]+)*|NR(?= filter_chain_not_found)) ')


def explain_response_flags(message: str) -> str:
    """A sentence with the meaning of the flags in an entry of an access log. Empty for other messages."""
    match = FAILED_REQUEST.search(message)
    if match is None:
        return ""
    meanings = [f"{flag} means that {_FLAGS[flag]}" for flag in match["flags"].split(",") if flag in _FLAGS]
    return f" {', and '.join(meanings)}."
