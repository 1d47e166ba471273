"""Run the stages of the demo as plain text, for when there is no terminal."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable

from bevel_tui import api
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.output import short_summary, summary
from bevel_tui.cli.output.choose_renderer import results
from bevel_tui.cli.output.diagnosis import print_causes
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.sandbox.practice import set_partition, simulate_clusters
from bevel_tui.views.state import RunView

#: How long to wait for the diagnosis to reflect a firewall change. It is generous to allow for busy machines.
_TIMEOUT_SECONDS = 300.0
#: Seconds between rounds of checks.
_PROBE_INTERVAL = 10.0
_NEXT_STEPS = (
    ("bevel-tui", "set up a network on your clusters or on this machine"),
    ("bevel-tui presets", "list examples to start from"),
)


async def print_demo(network: Network, speed: float) -> int:
    """Run the demo with plain-text output, and return the exit code. Raises BevelError."""
    printer = results()
    printer.line(("1. Deploy Besu to two simulated clusters, and send a transaction", "bold"))
    async with simulate_clusters(network, speed=speed) as (simulated, kubeconfig):
        view = RunView()
        with cancel_on_signals() as cancel:
            async for event in api.deploy(simulated, api.RunOptions(kubeconfig=kubeconfig), cancel=cancel):
                view.apply(event)
        if view.finished is not None and view.finished.exit_code == ExitCode.INTERRUPTED:
            printer.line("The demo was interrupted. The simulated clusters are gone.")
            return ExitCode.INTERRUPTED
        if view.finished is None or not short_summary.is_short(view):
            summary.write(printer, view)
            return view.finished.exit_code if view.finished else ExitCode.FAILED
        short_summary.write(printer, view, view.finished)
        async with api.watch([simulated], kubeconfig=kubeconfig, probe=_PROBE_INTERVAL) as watching:
            snapshots = watching.snapshots()
            _print_heading(printer, "2. Cut the link between the clusters, and diagnose the fault")
            await set_partition(kubeconfig, is_cut=True)
            broken = await _wait_for(snapshots, lambda found: any(root.code == "NET-PARTITION" for root in found.roots))
            print_causes(printer, broken)
            _print_heading(printer, "3. Remove the firewall, and wait for the network to recover")
            await set_partition(kubeconfig, is_cut=False)
            await _wait_for(snapshots, lambda found: not found.findings)
            printer.line(("No problems found.", "green"))
    print_next_steps(printer)
    return ExitCode.OK


def print_next_steps(printer: TextStream) -> None:
    """Suggest commands to try after the demo."""
    _print_heading(printer, "The simulated clusters are gone. Next:")
    for command, purpose in _NEXT_STEPS:
        printer.line(f"  {command:<18} {purpose}")


def _print_heading(printer: TextStream, text: str) -> None:
    printer.line("")
    printer.line((text, "bold"))


async def _wait_for(snapshots: AsyncIterator[Snapshot], is_reached: Callable[[Diagnosis], bool]) -> Diagnosis:
    try:
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            while True:
                diagnosis = api.diagnose(await anext(snapshots))
                if is_reached(diagnosis):
                    break
    except TimeoutError:
        raise BevelError(
            Code.TIMEOUT, "Timed out waiting for the diagnosis to detect the simulated firewall change."
        ) from None
    return diagnosis
