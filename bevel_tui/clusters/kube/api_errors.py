"""Errors of API servers, and the one policy that says which of them pass. Our requests, Helm and a run's steps share it.

Servers report many passing faults as status 500 with a text, and Helm reports only the text.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError, Code

if TYPE_CHECKING:
    from bevel_tui.records.snapshot import AccessState

#: errors of a connection that stops responding [go: net, net/http; client-go]
LOST_CONNECTION = (
    r"connection (?:refused|reset)|connection lost|broken pipe|no route to host|network is unreachable|i/o timeout|"
    r"\beof\b|tls handshake timeout|client\.timeout exceeded|sent goaway|use of closed|server misbehaving|"
    r"temporary failure in name resolution"
)
#: a part behind the API server is slow, busy or restarting
PASSING_TEXT = "|".join(
    (
        # admission: webhooks and quotas. A quota counts in an object of its own, which simultaneous requests change.
        rf"(?:failed calling webhook|internal error occurred).*(?:{LOST_CONNECTION}|deadline exceeded|timed out|timeout(?!=))",
        r"no endpoints available for service|no agent available|cannot be fulfilled on \w*resourcequotas",
        # storage: etcd, and the databases of k3s and MicroK8s
        r"etcdserver: (?:request timed out|leader changed|no leader|too many requests)|database is locked",
        r"rpc error: code = (?:Unavailable|DeadlineExceeded)",
        # the API server itself, and client-go's words for the statuses below
        r"not yet ready to handle request|apiserver is shutting down|request did not complete within",
        r"the server (?:is currently unable to handle|was unable to return a response|has received too many requests)",
        r"an error on the server .* has prevented the request",
    )
)
_PASSING = re.compile(PASSING_TEXT, re.IGNORECASE | re.DOTALL)
#: HTTP statuses that say nothing about the request; 0: no response
_PASSING_STATUSES = frozenset({0, 429, 502, 503, 504})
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
    def is_passing(self) -> bool:
        """Whether the same request may succeed in a moment."""
        if self.status in _PASSING_STATUSES:
            return self.reason != UNTRUSTED
        return _PASSING.search(self.message) is not None and "denied the request" not in self.message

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
