"""Report work that precedes the plan's steps, such as an image build, as a step of its own."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import StepFinished, StepOutcome, StepStarted, StepWaiting


@contextmanager
def report_as_step(emit: Emitter, cluster: str, kind: str, name: str) -> Iterator[Callable[[str], None]]:
    """Report the block as a step in `cluster`, and yield a function that reports what the step is waiting for."""
    started = time.monotonic()
    step = f"{cluster}/{name}"
    outcome: StepOutcome = "cancelled"
    reason = None
    emit(StepStarted(step=step, kind=kind, cluster=cluster))
    try:
        yield lambda text: emit(StepWaiting(step=step, cluster=cluster, waiting_for=(text,)))
        outcome = "ok"
    except BevelError as error:
        outcome = "failed"
        reason = error.message
        raise
    finally:
        took = time.monotonic() - started
        emit(StepFinished(step=step, kind=kind, cluster=cluster, outcome=outcome, duration=took, reason=reason))
