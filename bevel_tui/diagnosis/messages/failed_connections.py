"""Recognize error messages about failed connections and failed DNS lookups."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.trace import HopOutcome

#: the TCP connection succeeded, so routing and closed ports are ruled out [Go: net/http]
SLOW_HANDSHAKE = "TLS handshake timeout"
LOCAL_ADDRESS = LazyRegex(r"(?i)\b127\.\d+\.\d+\.\d+:\d|\blocalhost(?::| port )\d|\[::1\]:\d")
_FAILED = LazyRegex(
    r"(?i)connection (?:refused|reset|timed out|error)|i/o timeout|timed? ?out|deadline exceeded|no route to host|host is down|unreachable|ECONNREFUSED|"
    r"ETIMEDOUT|EHOSTUNREACH|(?:failed|unable|cannot|could not) to connect|connect call failed|connection attempt"
)
#: TLS and other protocol errors, which can only occur on a working connection
_PROTOCOL_ERROR = LazyRegex(
    r"(?i)Handshake\w*Exception|\bSSLException\b|\bmalformed HTTP|\bexecution aborted|\bBGP notification|\bgoaway\b|"
    r"\bunexpected peer|\bhandshake failed: tls:|\bcertificates?\b|\bx509:"
)
_HTTP_ERROR = LazyRegex(
    r"(?i)\b(?:status ?(?:code)?|code)\W{1,3}[45]\d\d\b|\bHTTP[ /][\d.]* ?[45]\d\d\b|"
    r"\b[45]\d\d (?:Bad|Unauth|Forb|Not|Internal|Service)"
)
#: failed lookups in curl, Go, Java, Node.js, glibc and Besu (the last two do not include the hostname)
_FAILED_LOOKUP = LazyRegex(
    r"(?:Could not resolve host:|\blookup(?= \S+ on )|UnknownHostException:?|\bEAI_AGAIN|in name resolution|DNS query resolved)"
    r"(?: (?P<host>[\w-]+\.[\w.-]*\w))?"
)
#: an address, followed by the error of a connection or DNS query to it [Go: net; Fabric: internal/pkg/comm]
FAILED_DIAL = LazyRegex(
    r"(?<![\w.-])(?P<host>[\w.-]{1,253}):(?P<port>\d{1,5})'?: (?:connect: )?(?:(?P<refused>connection refused)|"
    r"i/o timeout|connection timed out|no route to host|failed to create new connection: context deadline exceeded)"
)
#: a certificate that no client of its CA accepts, whichever name it uses [OpenSSL: crypto/x509/x509_txt.c]
INVALID_CERTIFICATE = LazyRegex(
    r"unable to get (?:local )?issuer|self.signed certificate|certificate (?:has expired|signature failure)"
)
#: A caller that gives up cancels its request.
_TIMED_OUT = LazyRegex(
    r"(?i)deadline ?exceeded|\btimed? ?out|\bno (?:response|answer)\b|context canceled|failed to receive ACK"
)
#: getaddrinfo(3)
_NO_NAME_SERVER = LazyRegex(r"Temporary failure in name resolution|\bEAI_AGAIN\b")


class FailedLookup(NamedTuple):
    """A failed DNS lookup.

    `host` is empty unless the message includes a hostname with a domain. `is_unanswered` is true if no DNS server
    responded.
    """

    host: str
    is_unanswered: bool


def find_failed_lookup(finding: FindingDraft) -> FailedLookup | None:
    """Return the failed query to the cluster's DNS that a finding quotes, if any.

    Image and storage errors are ignored, because Kubernetes nodes resolve those names without the cluster's DNS.
    """
    if finding.kind not in {"Job", "Pod"} or BY_CODE[finding.code].group in {"images", "storage"}:
        return None
    matches = list(_FAILED_LOOKUP.finditer(finding.facts.quotation))
    if not matches:
        return None
    host = next((match["host"] for match in matches if match["host"]), "")
    return FailedLookup(host, _NO_NAME_SERVER.search(finding.facts.quotation) is not None)


def classify_connection_error(error: str) -> HopOutcome:
    """Return how far a gRPC request got [grpc-go: transport/http2_client.go]. A plain timeout does not reveal that.

    An unrecognized error is an unexpected ``answer``, which callers must quote.
    """
    if _FAILED_LOOKUP.search(error) or "no such host" in error:
        if "server misbehaving" in error:  # the cluster's DNS has responded, with a server failure
            return "no-upstream"
        return "no-record" if "no such host" in error else "no-resolver"
    if "x509:" in error or " tls:" in error:
        return "certificate" if "x509:" in error or "certificate" in error else "not-tls"
    if _HTTP_ERROR.search(error):
        return "answer"
    if "dial tcp" in error and "failed to create new connection: context" not in error:
        if "refused" in error:
            return "refused"
        if "no route" in error or "unreachable" in error or "host is down" in error:
            return "unreachable"
        if _TIMED_OUT.search(error):
            return "timeout"
    if "EOF" in error or "connection reset" in error or "broken pipe" in error:
        return "closed"
    return "silent" if not error or _TIMED_OUT.search(error) else "answer"


def states_protocol_error(text: str) -> bool:
    """Return whether a message contains an error that can only occur after a connection was established."""
    return _PROTOCOL_ERROR.search(text) is not None


@lru_cache(maxsize=16)  # several remedy rules test the same message
def states_failed_connection(text: str) -> bool:
    """Return whether a message reports a connection that failed before any response arrived."""
    if not _FAILED.search(text):
        return False
    return not (states_protocol_error(text) or _HTTP_ERROR.search(text) or SLOW_HANDSHAKE in text)


def states_failed_local_connection(text: str) -> bool:
    """Return whether a message reports a failed connection to a process in the same pod."""
    return LOCAL_ADDRESS.search(text) is not None and states_failed_connection(text)
