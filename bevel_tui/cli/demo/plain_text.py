"""Run the stages of the demo as plain text, for when there is no terminal."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from bevel_tui import api
from bevel_tui.api.repairs import list_repairs
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.output import short_summary, summary
from bevel_tui.cli.output.choose_renderer import results
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.sandbox.practice import set_partition, simulate_clusters, stop_node
from bevel_tui.views.finding_groups import describe_cause
from bevel_tui.views.local_findings import adapt_findings
from bevel_tui.views.network_state import evaluate_networks
from bevel_tui.views.problems import list_paragraphs
from bevel_tui.views.state import RunView

#: How long to wait for the diagnosis to reflect a fault or a repair. It is generous to allow for busy machines.
_TIMEOUT_SECONDS = 300.0
#: Seconds between rounds of checks.
_PROBE_INTERVAL = 5.0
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
            await _show_partition(printer, snapshots, kubeconfig)
            await _show_repair(printer, snapshots, kubeconfig)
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


async def _show_partition(printer: TextStream, snapshots: AsyncIterator[Snapshot], kubeconfig: str) -> None:
    _print_heading(printer, "2. Cut the link between the clusters, and diagnose the fault")
    await set_partition(kubeconfig, is_cut=True)
    await _print_cause(printer, snapshots, "NET-PARTITION")
    _print_heading(printer, "3. Remove the firewall, and wait for the network to recover")
    await set_partition(kubeconfig, is_cut=False)
    await _print_recovery(printer, snapshots)


async def _show_repair(printer: TextStream, snapshots: AsyncIterator[Snapshot], kubeconfig: str) -> None:
    _print_heading(printer, "4. Stop a validator, and diagnose the fault")
    await stop_node(kubeconfig)
    snapshot, finding = await _print_cause(printer, snapshots, "WL-ZERO")
    _print_heading(printer, "5. Apply the repair that the dashboard offers")
    result = await api.act(list_repairs(snapshot, finding)[0], kubeconfig=kubeconfig)
    if not result.ok:
        raise BevelError(Code.SANDBOX, result.message)
    printer.line(result.message)
    await _print_recovery(printer, snapshots)


async def _print_cause(printer: TextStream, snapshots: AsyncIterator[Snapshot], code: str) -> tuple[Snapshot, Finding]:
    """Wait for a root cause with this code, print it, and return it with its snapshot."""
    async with _limit_wait():
        while True:
            snapshot = await anext(snapshots)
            diagnosis = adapt_findings(api.diagnose(snapshot), snapshot)
            for root in diagnosis.roots:
                if root.code == code:
                    problem = describe_cause(diagnosis, [root], is_brief=True)
                    printer.paragraphs(list_paragraphs(problem, unicode=printer.unicode, evidence=False))
                    return snapshot, root


async def _print_recovery(printer: TextStream, snapshots: AsyncIterator[Snapshot]) -> None:
    async with _limit_wait():
        while True:
            snapshot = await anext(snapshots)
            diagnosis = api.diagnose(snapshot)
            (state,) = evaluate_networks(snapshot, diagnosis).values()
            if state.name == "running" and not diagnosis.findings:
                printer.line(printer.sign("ok"), (f"{state.word}. {state.text}.", "green"))
                return


@asynccontextmanager
async def _limit_wait() -> AsyncIterator[None]:
    try:
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            yield
    except TimeoutError:
        raise BevelError(Code.TIMEOUT, "Timed out waiting for the diagnosis to detect the simulated change.") from None
