"""Report the progress of local clusters as step events.

The clusters are created before the run starts. Using the same events as a run lets views display them like any other
step.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager

from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import AnyEvent, StepFinished, StepOutcome, StepStarted, StepWaiting

Emit = Callable[[AnyEvent], None]

KIND = "cluster"


class ClusterSteps:
    """Emits the events for one step per cluster, with the ID ``NAME/cluster``."""

    def __init__(self, emit: Emit) -> None:
        self._emit = emit
        self._start_times: dict[str, float] = {}

    @contextmanager
    def run(self, clusters: Iterable[str]) -> Iterator[None]:
        """Start a step for each cluster. Steps that are still unfinished on exit are reported as cancelled."""
        for cluster in clusters:
            self._start_times[cluster] = time.monotonic()
            self._emit(StepStarted(step=f"{cluster}/{KIND}", kind=KIND, cluster=cluster, time=time.time()))
        try:
            yield
        finally:
            for cluster in list(self._start_times):
                self.finish(cluster, "cancelled")

    @contextmanager
    def wait(self, clusters: Iterable[str], subject: str) -> Iterator[None]:
        """Report that the clusters are waiting for `subject`. If the block raises BevelError, their steps fail."""
        clusters = [cluster for cluster in clusters if cluster in self._start_times]
        for cluster in clusters:
            self._emit(StepWaiting(step=f"{cluster}/{KIND}", cluster=cluster, waiting_for=(subject,), time=time.time()))
        try:
            yield
        except BevelError as error:
            for cluster in clusters:
                self.finish(cluster, "failed", error.message)
            raise

    def finish(self, cluster: str, outcome: StepOutcome, reason: str | None = None) -> None:
        """Finish a cluster's step if it is running."""
        if cluster not in self._start_times:
            return
        duration = time.monotonic() - self._start_times.pop(cluster)
        self._emit(
            StepFinished(
                step=f"{cluster}/{KIND}",
                kind=KIND,
                cluster=cluster,
                outcome=outcome,
                duration=duration,
                reason=reason,
                time=time.time(),
            )
        )


def report_waits(report: Callable[[str], None]) -> Emit:
    """Return an event handler that calls `report` with a message whenever a cluster is waiting for something."""

    def emit(event: AnyEvent) -> None:
        if isinstance(event, StepWaiting):
            report(f"Cluster {event.cluster} is waiting for {event.waiting_for[0]}.")

    return emit
