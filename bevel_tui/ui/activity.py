"""Shows in the header of every screen what the user is waiting for.

    @activity("Reading the certificates")
    async def action_renew(self) -> None: ...

`activity` and `start_activity` run a worker. `show_activity` covers one part of a longer worker, such as the time until
a watch delivers its first result. A label disappears when its work returns, fails or is cancelled. The spinner's timer
only exists while there is a label. `tests/ui/test_activity.py` lists the workers that are started in any other way.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import partial, wraps
from time import monotonic
from typing import Any, Concatenate, ParamSpec, Protocol, TypeVar, cast
from weakref import WeakSet

from textual.app import App
from textual.dom import DOMNode
from textual.worker import Worker, WorkType

from bevel_tui.ui.widgets.header import Header

_Arguments = ParamSpec("_Arguments")
_Node = TypeVar("_Node", bound=DOMNode)

_FRAMES = "◐◓◑◒"
#: Work that ends before the first frame is never shown, so the header does not flicker.
_FRAME_SECONDS = 0.25
#: Seconds after which the elapsed time is shown too
_SLOW_SECONDS = 3
#: The workers for which a second request has been declined, so that a held key does not stack notifications
_ANNOUNCED: WeakSet[Worker[Any]] = WeakSet()


class QuitGuard(Protocol):
    """An object whose work goes on whichever screen is open."""

    def list_quit_warnings(self) -> list[str]:
        """Return a sentence for each thing that quitting would interrupt right now."""


class Activities:
    """The work in progress in one application."""

    def __init__(self, app: App[Any]) -> None:
        self._app = app
        #: Labels with their start times, oldest first
        self._running: list[tuple[str, float]] = []
        self._timer: asyncio.TimerHandle | None = None
        self._frame = 0
        self.quit_guards: WeakSet[QuitGuard] = WeakSet()

    @property
    def labels(self) -> list[str]:
        """The labels of the work in progress, oldest first."""
        return [label for label, _ in self._running]

    @property
    def quit_warnings(self) -> list[str]:
        """What quitting would interrupt, whichever screen is open."""
        return [warning for guard in self.quit_guards for warning in guard.list_quit_warnings()]

    @contextmanager
    def show(self, label: str) -> Iterator[None]:
        """Show `label` while the `with` block runs."""
        entry = (label, monotonic())
        self._running.append(entry)
        if self._timer is None:
            self._schedule_frame()
        try:
            yield
        finally:
            self._running.remove(entry)
            if not self._running and self._timer is not None:
                self._timer.cancel()
                self._timer = None
                self._update_headers("")

    def _schedule_frame(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(_FRAME_SECONDS, self._draw_frame)

    def _draw_frame(self) -> None:
        self._schedule_frame()
        if self._app.animation_level != "none":
            self._frame = (self._frame + 1) % len(_FRAMES)
        label, started = self._running[-1]
        seconds = int(monotonic() - started)
        elapsed = f" {seconds} s" if seconds >= _SLOW_SECONDS else ""
        others = len(set(self.labels)) - 1
        more = f" (+{others})" if others else ""
        self._update_headers(f"{_FRAMES[self._frame]} {label}…{elapsed}{more}")

    def _update_headers(self, text: str) -> None:
        for screen in self._app.screen_stack if self._app.is_running else ():
            for header in screen.query_children(Header):
                header.activity = text


@contextmanager
def show_activity(app: App[Any], label: str) -> Iterator[None]:
    """Show `label`, such as "Reading the ledger", while the `with` block runs. `app` must be a `BevelApp`."""
    with cast("Any", app).activities.show(label):
        yield


def add_quit_guard(app: App[Any], guard: QuitGuard) -> None:
    """Make quitting ask for confirmation whenever `guard` has a warning. `app` must be a `BevelApp`."""
    cast("Any", app).activities.quit_guards.add(guard)


def start_activity(
    node: DOMNode, label: str, work: Callable[[], Awaitable[object]], *, group: str = "", restarts: bool = False
) -> None:
    """Run `work` in a worker that ends with `node`, and show `label` until then.

    A node runs one worker per `group`, which defaults to the label. A second request is declined with a notification.
    With `restarts`, it replaces the first one instead, which suits a query whose input has changed.
    """
    app = node.app
    group = group or label

    async def run() -> None:
        with show_activity(app, label):
            await work()

    workers = (worker for worker in app.workers if worker.node is node and worker.group == group)
    running = next((worker for worker in workers if not (worker.is_finished or worker.is_cancelled)), None)
    if running is None or restarts:
        node.run_worker(cast("WorkType[None]", run), name=label, description=label, group=group, exclusive=True)
    elif running not in _ANNOUNCED:
        _ANNOUNCED.add(running)
        app.notify(f"{running.name}…", title="Already in progress", timeout=2)


def activity(
    label: str, *, group: str = "", restarts: bool = False
) -> Callable[
    [Callable[Concatenate[_Node, _Arguments], Awaitable[None]]], Callable[Concatenate[_Node, _Arguments], None]
]:
    """Turn an async method into one that returns immediately and runs through `start_activity`."""

    def decorate(
        method: Callable[Concatenate[_Node, _Arguments], Awaitable[None]],
    ) -> Callable[Concatenate[_Node, _Arguments], None]:
        @wraps(method)
        def start(node: _Node, /, *arguments: _Arguments.args, **options: _Arguments.kwargs) -> None:
            start_activity(node, label, partial(method, node, *arguments, **options), group=group, restarts=restarts)

        return start

    return decorate
