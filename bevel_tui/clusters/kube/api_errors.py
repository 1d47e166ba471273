"""Errors of API servers, and the one policy that says which of them pass. Our requests, Helm and a run's steps share it.

Servers report many passing faults as status 500 with a text, and Helm reports only the text.
"""

from __future__ import annotations

import re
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
#: a part behind the API server did not answer [kubernetes: apiserver/pkg/admission/plugin/webhook; etcd: api/v3rpc/rpctypes]
PASSING_TEXT = (
    rf"failed calling webhook.*(?:{LOST_CONNECTION}|deadline exceeded|no endpoints available)|"
    r"etcdserver: (?:request timed out|leader changed|no leader)|not yet ready to handle request|"
    r"the server is currently unable to handle|apiserver is shutting down"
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
