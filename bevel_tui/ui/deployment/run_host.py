"""What screens need from the application that owns the runs."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from bevel_tui.ui.deployment.session import Deployment, Session


class RunHost(Protocol):
    """The application, for screens that start or show runs."""

    #: runs that screens have started. They continue when their screen closes
    sessions: list[Session]
    #: seconds since the epoch
    clock: Callable[[], float]

    def begin(self, deployment: Deployment) -> Session:
        """Start a run that outlives its screen."""

    def show_run(self, session: Session) -> None:
        """Show the deployment screen of a run: the open one if it exists, else a new one."""

    def offer_transaction(self, session: Session) -> None:
        """Show the ledger that a run has deployed, with the question for a transaction."""
