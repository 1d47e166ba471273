"""API server errors, and the rules for which of them are transient.

The same rules apply to our own requests, to Helm and to a run's steps. They have to match on message text, because
servers report many transient errors as a plain status 500, and Helm reports only the message.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import Remedy

if TYPE_CHECKING:
    from bevel_tui.records.snapshot import AccessState

#: failures that a retry won't fix: bad certificates, credentials or addresses, rejection by a proxy, or our own
#: cancellation
_PERMANENT_CAUSE = (
    r"x509:|tls: |getting credentials|no such host|server gave http response|unsupported protocol|invalid header|"
    r"stopped after \d+ redirects|forbidden|unauthorized|authentication|permission denied|context canceled"
)
#: Go's prefixes for a request that got no response [url.Error, net.OpError]. The rest of the message comes from the
#: operating system or HTTP/2 and has too many variants to list, so every cause is transient unless known to be
#: permanent.
NO_RESPONSE = (
    r"(?:\b(?:get|put|post|patch|delete|head) \"?https?://\S+:|\b(?:dial|read|write) tcp\S* \S+) "
    rf"(?!.*(?:{_PERMANENT_CAUSE}))"
)
#: something behind the API server is slow, busy or restarting
TRANSIENT_TEXT = "|".join(
    (
        # Admission webhooks and quotas. Quota usage is stored in an object, so concurrent requests can conflict on it.
        rf"(?:failed calling webhook|internal error occurred).*(?:{NO_RESPONSE}|connection (?:refused|reset|lost)|\beof\b|"
        r"deadline exceeded|timed out|timeout(?!=))",
        r"no endpoints available for service|no agent available",
        r"cannot be fulfilled on \w*resourcequotas|status unknown for quota",
        # Storage: etcd, or the databases that k3s and MicroK8s use.
        r"etcdserver: (?:request timed out|leader changed|no leader|too many requests)|database is locked",
        r"rpc error: code = (?:Unavailable|DeadlineExceeded)",
        # The API server itself, and client-go's messages for the statuses below.
        r"not yet ready to handle request|apiserver is shutting down|request did not complete within",
        r"the server (?:is currently unable to handle|was unable to return a response|has received too many requests)",
        r"an error on the server .* has prevented the request",
        # Any explicit request to retry, such as a ServerTimeout or client-go's error for a truncated response.
        r"please (?:retry|try again)",
    )
)
_TRANSIENT = re.compile(TRANSIENT_TEXT, re.IGNORECASE | re.DOTALL)
#: HTTP statuses that do not indicate a problem with the request itself (0 means no response)
_TRANSIENT_STATUSES = frozenset({0, 429, 502, 503, 504})
#: the `reason` of an ApiError caused by an untrusted certificate
UNTRUSTED = "Untrusted"


class AccessError(BevelError):
    """A cluster cannot be used. `state` gives the reason in a form that views can display."""

    def __init__(
        self,
        code: Code,
        state: AccessState,
        message: str,
        *,
        remedy: str | Remedy | None = None,
        details: tuple[str, ...] = (),
    ) -> None:
        super().__init__(code, message, remedy=remedy, details=details)
        self.state: AccessState = state


class ApiError(Exception):
    """An error from the API server, with an HTTP `status` (0 if there was no response), a `reason` and a `message`.

    If the request could not be sent because a login failed, `login` holds that error and the status is 401.
    """

    def __init__(self, status: int, reason: str, message: str, *, login: BevelError | None = None) -> None:
        super().__init__(f"{message} ({reason or status})")
        self.status = status
        self.reason = reason
        self.message = message
        self.login = login

    @property
    def is_transient(self) -> bool:
        """Whether retrying the same request may succeed."""
        if self.status in _TRANSIENT_STATUSES:
            return self.reason != UNTRUSTED
        if self.reason == "ServerTimeout":
            return True
        return _TRANSIENT.search(self.message) is not None and "denied the request" not in self.message

    @property
    def state(self) -> AccessState:
        """The cluster access state that this error implies."""
        if isinstance(self.login, AccessError):
            return self.login.state
        if self.status in {401, 403}:
            return "expired" if self.status == 401 else "denied"
        return "untrusted" if self.reason == UNTRUSTED else "unreachable"


@contextlib.contextmanager
def suppress_status(*statuses: int) -> Iterator[None]:
    """Suppress any ApiError that has one of the given HTTP statuses."""
    try:
        yield
    except ApiError as error:
        if error.status not in statuses:
            raise
