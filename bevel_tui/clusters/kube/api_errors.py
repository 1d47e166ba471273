"""Errors of API servers, and the one policy for which of them are transient. Our requests, Helm and a run's steps share it.

Servers report many transient errors as status 500 with a message, and Helm reports only the message.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError, Code

if TYPE_CHECKING:
    from bevel_tui.records.snapshot import AccessState

#: causes of a failed request that a retry won't fix: trust, credentials, the address, a proxy's refusal, or our own cancellation
_PERMANENT_CAUSE = (
    r"x509:|tls: |getting credentials|no such host|server gave http response|unsupported protocol|invalid header|"
    r"stopped after \d+ redirects|forbidden|unauthorized|authentication|permission denied|context canceled"
)
#: Go's prefixes for a request that got no response [url.Error, net.OpError]. The rest comes from the operating system or from
#: HTTP/2 and has too many wordings to list, so every cause is transient unless it is known to be permanent.
NO_RESPONSE = (
    r"(?:\b(?:get|put|post|patch|delete|head) \"?https?://\S+:|\b(?:dial|read|write) tcp\S* \S+) "
    rf"(?!.*(?:{_PERMANENT_CAUSE}))"
)
#: something behind the API server is slow, busy or restarting
TRANSIENT_TEXT = "|".join(
    (
        # admission: webhooks and quotas. A quota counts in an object of its own, which simultaneous requests change.
        rf"(?:failed calling webhook|internal error occurred).*(?:{NO_RESPONSE}|connection (?:refused|reset|lost)|\beof\b|"
        r"deadline exceeded|timed out|timeout(?!=))",
        r"no endpoints available for service|no agent available",
        r"cannot be fulfilled on \w*resourcequotas|status unknown for quota",
        # storage: etcd, and the databases of k3s and MicroK8s
        r"etcdserver: (?:request timed out|leader changed|no leader|too many requests)|database is locked",
        r"rpc error: code = (?:Unavailable|DeadlineExceeded)",
        # the API server itself, and client-go's words for the statuses below
        r"not yet ready to handle request|apiserver is shutting down|request did not complete within",
        r"the server (?:is currently unable to handle|was unable to return a response|has received too many requests)",
        r"an error on the server .* has prevented the request",
        # whoever asks for a retry, such as a ServerTimeout, or client-go after a truncated response
        r"please (?:retry|try again)",
    )
)
_TRANSIENT = re.compile(TRANSIENT_TEXT, re.IGNORECASE | re.DOTALL)
#: HTTP statuses that say nothing about the request; 0: no response
_TRANSIENT_STATUSES = frozenset({0, 429, 502, 503, 504})
#: `reason` of an ApiError for a certificate that is not trusted
UNTRUSTED = "Untrusted"


class AccessError(BevelError):
    """A cluster cannot be used. `state` tells views why."""

    def __init__(
        self, code: Code, state: AccessState, message: str, *, remedy: str | None = None, details: tuple[str, ...] = ()
    ) -> None:
        super().__init__(code, message, remedy=remedy, details=details)
        self.state: AccessState = state


class ApiError(Exception):
    """An error response of the API server: HTTP `status` (0: no response), machine-readable `reason`, and `message`.

    `login` is the failed login, if the request could not be sent for that reason. The status is 401 then.
    """

    def __init__(self, status: int, reason: str, message: str, *, login: BevelError | None = None) -> None:
        super().__init__(f"{message} ({reason or status})")
        self.status = status
        self.reason = reason
        self.message = message
        self.login = login

    @property
    def is_transient(self) -> bool:
        """Whether the same request may succeed in a moment."""
        if self.status in _TRANSIENT_STATUSES:
            return self.reason != UNTRUSTED
        if self.reason == "ServerTimeout":
            return True
        return _TRANSIENT.search(self.message) is not None and "denied the request" not in self.message

    @property
    def state(self) -> AccessState:
        """What this error means for the access to the cluster."""
        if isinstance(self.login, AccessError):
            return self.login.state
        if self.status in {401, 403}:
            return "expired" if self.status == 401 else "denied"
        return "untrusted" if self.reason == UNTRUSTED else "unreachable"


@contextlib.contextmanager
def suppress_status(*statuses: int) -> Iterator[None]:
    """Like `contextlib.suppress`, for an ApiError with one of these HTTP statuses."""
    try:
        yield
    except ApiError as error:
        if error.status not in statuses:
            raise
