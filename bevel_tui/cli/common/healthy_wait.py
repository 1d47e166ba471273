"""Wait for `status --wait` until the network is Healthy, and report each change of its state on stderr.

A watch tells when to look again. The result always comes from the reading that plain `status` takes.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Mapping
from contextlib import aclosing
from typing import NamedTuple

from bevel_tui import api
from bevel_tui.cli.common import options
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.clusters.shared_connections import end_observation
from bevel_tui.clusters.stop_pause_retry import limit_time
from bevel_tui.operations.watch.watch import Watching
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.system.tasks import run_blocking
from bevel_tui.views.network_state import NetworkState, are_all_healthy, evaluate_networks

#: seconds between rounds of checks, which are the only way to see that a name or a gateway has begun to work
_CHECK_INTERVAL = 5.0
#: The changes of several objects arrive one by one, so a state is only reported once it has lasted this long.
_SETTLING_SECONDS = 2.0


class WaitResult(NamedTuple):
    """The last reading, and whether the time ran out before it was Healthy."""

    snapshot: Snapshot
    diagnosis: Diagnosis
    has_timed_out: bool


def wait_until_healthy(
    read_status: Callable[[], tuple[Snapshot, Diagnosis]], preset: str | None, kubeconfig: str | None, seconds: float
) -> WaitResult:
    """Wait for the preset's network, or else for all networks. Raises BevelError like `read_status`."""
    deadline = time.monotonic() + seconds
    progress = _Progress(TextStream(sys.stderr))
    while True:
        snapshot, diagnosis = read_status()
        states = evaluate_networks(snapshot, diagnosis)
        if are_all_healthy(states):
            return WaitResult(snapshot, diagnosis, has_timed_out=False)
        if time.monotonic() >= deadline:
            progress.printer.line(f"Timed out after {seconds:g} s: the network is not Healthy.")
            return WaitResult(snapshot, diagnosis, has_timed_out=True)
        progress.report(states)
        end_observation()
        networks, contexts, namespaces = options.choose_scope(None, preset)
        watch = api.watch(networks, contexts, kubeconfig=kubeconfig, probe=_CHECK_INTERVAL, namespaces=namespaces)
        run_blocking(_follow_watch(watch, networks[0].name if networks else None, deadline, progress))


class _Progress:
    """Prints a line when a network's state changes."""

    def __init__(self, printer: TextStream) -> None:
        self.printer = printer
        self._reported: dict[str, str] = {}

    def report(self, states: Mapping[str, NetworkState]) -> None:
        for name, state in states.items():
            if state.name != "asking" and self._reported.get(name) != state.name:
                self._reported[name] = state.name
                self.printer.line(self.printer.sign(state.sign), f"{name}: {state.word}. {state.text}.", hang=2)


async def _follow_watch(watch: Watching, name: str | None, deadline: float, progress: _Progress) -> None:
    """Return at the deadline, or when the watch has run its checks and finds the network Healthy."""
    names: list[str] = []
    since = 0.0
    async with limit_time(deadline - time.monotonic()), watch as watching, aclosing(watching.snapshots()) as snapshots:
        async for snapshot in snapshots:
            states = evaluate_networks(snapshot, api.diagnose(snapshot), is_asking=True)
            states = {network: state for network, state in states.items() if name in (None, network)}
            if are_all_healthy(states) and snapshot.checks:
                return
            if names != [state.name for state in states.values()]:
                names, since = [state.name for state in states.values()], snapshot.taken
            if snapshot.taken - since >= _SETTLING_SECONDS and not are_all_healthy(states):
                progress.report(states)
