"""Run the stages of the demo as plain text, for when there is no terminal."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import aclosing, asynccontextmanager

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
from bevel_tui.sandbox.practice import (
    choose_outage,
    follow_client,
    set_partition,
    simulate_clusters,
    start_client,
    stop_ledger,
)
from bevel_tui.views.demo_guide import describe_client
from bevel_tui.views.findings.finding_groups import describe_cause
from bevel_tui.views.findings.problems import list_paragraphs
from bevel_tui.views.local_findings import adapt_findings
from bevel_tui.views.network_state import evaluate_networks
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
    printer.line(("1. Deploy Besu to three simulated clusters, and start a client", "bold"))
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
        await start_client(simulated, kubeconfig)
        await _print_client(printer, simulated, kubeconfig)
        async with api.watch([simulated], kubeconfig=kubeconfig, probe=_PROBE_INTERVAL) as watching:
            snapshots = watching.snapshots()
            await _show_partition(printer, snapshots, simulated, kubeconfig)
            await _show_repair(printer, snapshots, simulated, kubeconfig)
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


async def _show_partition(
    printer: TextStream, snapshots: AsyncIterator[Snapshot], network: Network, kubeconfig: str
) -> None:
    cluster = network.clusters[-1]
    _print_heading(printer, f"2. Cut off cluster {cluster.name} with a firewall, and diagnose the fault")
    await set_partition(kubeconfig, is_cut=True, isolated=cluster.context)
    await _print_cause(printer, snapshots, "NET-PARTITION")
    await _print_client(printer, network, kubeconfig)
    _print_heading(printer, "3. Remove the firewall, and wait for the nodes to catch up")
    await set_partition(kubeconfig, is_cut=False)
    await _print_recovery(printer, snapshots)


async def _show_repair(
    printer: TextStream, snapshots: AsyncIterator[Snapshot], network: Network, kubeconfig: str
) -> None:
    count = len(choose_outage(network))
    _print_heading(printer, f"4. Scale {count} validators to 0, as a careless script would, and diagnose the outage")
    await stop_ledger(network, kubeconfig)
    await _print_client(printer, network, kubeconfig, is_failing=True)
    snapshot, findings = await _print_cause(printer, snapshots, "WL-ZERO", count)
    _print_heading(printer, "5. Apply the repair that the dashboard offers")
    for finding in findings:
        result = await api.act(list_repairs(snapshot, finding)[0], kubeconfig=kubeconfig)
        if not result.ok:
            raise BevelError(Code.SANDBOX, result.message)
        printer.line(result.message)
    await _print_recovery(printer, snapshots)
    await _print_client(printer, network, kubeconfig)


async def _print_client(printer: TextStream, network: Network, kubeconfig: str, *, is_failing: bool = False) -> None:
    """Wait for a write that succeeds, or for one that fails, and print the client's totals."""
    async with _limit_wait(), aclosing(follow_client(network, kubeconfig)) as reports:
        async for report in reports:
            if bool(report.error) == is_failing:
                printer.line(printer.sign("failed" if is_failing else "ok"), describe_client(report))
                return
    raise BevelError(Code.SANDBOX, "The simulated client has stopped.")


async def _print_cause(
    printer: TextStream, snapshots: AsyncIterator[Snapshot], code: str, count: int = 1
) -> tuple[Snapshot, list[Finding]]:
    """Wait for `count` root causes with this code, print them, and return them with their snapshot."""
    async with _limit_wait():
        while True:
            snapshot = await anext(snapshots)
            diagnosis = adapt_findings(api.diagnose(snapshot), snapshot)
            roots = [root for root in diagnosis.roots if root.code == code]
            if len(roots) >= count:
                problem = describe_cause(diagnosis, roots, is_brief=True)
                printer.paragraphs(list_paragraphs(problem, unicode=printer.unicode, evidence=False))
                return snapshot, roots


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
        raise BevelError(Code.TIMEOUT, "Timed out waiting for the simulated change to take effect.") from None
