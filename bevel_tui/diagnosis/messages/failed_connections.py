"""Recognize the messages of failed connections and of failed name lookups."""

from __future__ import annotations

from functools import lru_cache
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.findings import Finding

#: TCP has connected, so routes and closed ports are not the cause [Go: net/http]
SLOW_HANDSHAKE = "TLS handshake timeout"
LOCAL_ADDRESS = LazyRegex(r"(?i)\b127\.\d+\.\d+\.\d+:\d|\blocalhost(?::| port )\d|\[::1\]:\d")
_FAILED = LazyRegex(
    r"(?i)connection (?:refused|reset|timed out|error)|i/o timeout|timed? ?out|deadline exceeded|no route to host|host is down|unreachable|ECONNREFUSED|"
    r"ETIMEDOUT|EHOSTUNREACH|(?:failed|unable|cannot|could not) to connect|connect call failed|connection attempt"
)
#: errors of TLS and of other protocols, which need a working connection
_PROTOCOL_ERROR = LazyRegex(
    r"(?i)Handshake\w*Exception|\bSSLException\b|\bmalformed HTTP|\bexecution aborted|\bBGP notification|\bgoaway\b|"
    r"\bunexpected peer|\bhandshake failed: tls:|\bcertificates?\b|\bx509:"
)
_HTTP_ERROR = LazyRegex(
    r"(?i)\b(?:status ?(?:code)?|code)\W{1,3}[45]\d\d\b|\bHTTP[ /][\d.]* ?[45]\d\d\b|"
    r"\b[45]\d\d (?:Bad|Unauth|Forb|Not|Internal|Service)"
)
#: curl; Go; Java; Node.js; glibc and Besu, whose messages have no name
_FAILED_LOOKUP = LazyRegex(
    r"(?:Could not resolve host:|\blookup(?= \S+ on )|UnknownHostException:?|\bEAI_AGAIN|in name resolution|DNS query resolved)"
    r"(?: (?P<host>[\w-]+\.[\w.-]*\w))?"
)
#: getaddrinfo(3)
_NO_NAME_SERVER = LazyRegex(r"Temporary failure in name resolution|\bEAI_AGAIN\b")


class FailedLookup(NamedTuple):
    """`host` is empty unless the message has a name with a domain. `is_unanswered`: no name server has responded."""

    host: str
    is_unanswered: bool


def find_failed_lookup(finding: Finding) -> FailedLookup | None:
    """Return the query to the cluster's DNS that has failed. Nodes resolve the names of registries and volumes themselves."""
    if finding.kind not in {"Job", "Pod"} or BY_CODE[finding.code].group in {"images", "storage"}:
        return None
    matches = list(_FAILED_LOOKUP.finditer(finding.facts.quotation))
    if not matches:
        return None
    host = next((match["host"] for match in matches if match["host"]), "")
    return FailedLookup(host, _NO_NAME_SERVER.search(finding.facts.quotation) is not None)


def find_stage(error: str) -> Literal["name", "connection", "TLS", "answer"]:
    """How far a gRPC request has come, by its error [grpc-go: transport/http2_client.go]. A mere timeout does not tell that."""
    if _FAILED_LOOKUP.search(error) or "no such host" in error:
        return "name"
    if "x509:" in error or " tls:" in error:
        return "TLS"
    return "connection" if "dial tcp" in error else "answer"


def states_protocol_error(text: str) -> bool:
    """Whether a message has an error that only occurs after a connection was made."""
    return _PROTOCOL_ERROR.search(text) is not None


@lru_cache(maxsize=16)  # several derivations ask about the same message
def states_failed_connection(text: str) -> bool:
    """Whether a message says that a connection failed before there was an answer."""
    if not _FAILED.search(text):
        return False
    return not (states_protocol_error(text) or _HTTP_ERROR.search(text) or SLOW_HANDSHAKE in text)


def states_failed_local_connection(text: str) -> bool:
    """Whether a message says that a program in the same pod was not reached."""
    return LOCAL_ADDRESS.search(text) is not None and states_failed_connection(text)
