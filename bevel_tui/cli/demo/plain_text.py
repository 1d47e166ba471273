"""Run the stages of the demo as plain text, for when there is no terminal."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import aclosing, asynccontextmanager
from dataclasses import replace

from bevel_tui import api
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.demo.demo_network import DemoNetwork
from bevel_tui.cli.output import summary
from bevel_tui.cli.output.choose_renderer import results
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.rules.failed_changes import CHANGE_FAILED
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.sandbox.practice import choose_outage
from bevel_tui.views.demo_guide import describe_client
from bevel_tui.views.findings.finding_groups import describe_cause
from bevel_tui.views.findings.problems import list_paragraphs
from bevel_tui.views.local_findings import adapt_findings
from bevel_tui.views.network_state import evaluate_networks
from bevel_tui.views.state import RunView

#: How long to wait for the diagnosis to reflect a fault or a repair. It is generous to allow for busy machines.
_TIMEOUT_SECONDS = 300.0
_NEXT_STEPS = (
    ("bevel-tui", "open the wizard, and set up your own network"),
    ("bevel-tui presets", "list examples to start from"),
)


async def print_demo(demo: DemoNetwork) -> int:
    """Run the demo with plain-text output, and return the exit code. Raises BevelError."""
    printer = results()
    printer.line(("1. Start six Besu validators on three simulated clusters, and a client", "bold"))
    code = await _deploy_network(printer, demo)
    if code != ExitCode.OK:
        return code
    await demo.start_client()
    await _print_client(printer, demo)
    async with demo.watch() as watching:
        snapshots = watching.snapshots()
        await _print_when_healthy(printer, snapshots)
        await _show_partition(printer, snapshots, demo)
        await _show_repair(printer, snapshots, demo)
        await _show_rollback(printer, snapshots, demo)
    print_next_steps(printer)
    return ExitCode.OK


async def _deploy_network(printer: TextStream, demo: DemoNetwork) -> int:
    """Return the deployment's exit code. Nothing is printed if it succeeds."""
    view = RunView()
    async with demo.open_clusters(demo.network) as (network, kubeconfig):
        with cancel_on_signals() as cancel:
            async for event in api.deploy(network, replace(demo.options, kubeconfig=kubeconfig), cancel=cancel):
                view.apply(event)
    code = view.finished.exit_code if view.finished else ExitCode.FAILED
    if code == ExitCode.INTERRUPTED:
        printer.line("The demo was interrupted. The simulated clusters are gone.")
    elif code != ExitCode.OK:
        summary.write(printer, view)
    return code


def print_next_steps(printer: TextStream) -> None:
    """Suggest commands to try after the demo."""
    _print_heading(printer, "The simulated clusters are gone. Next:")
    for command, purpose in _NEXT_STEPS:
        printer.line(f"  {command:<18} {purpose}")


def _print_heading(printer: TextStream, text: str) -> None:
    printer.line("")
    printer.line((text, "bold"))


async def _show_partition(printer: TextStream, snapshots: AsyncIterator[Snapshot], demo: DemoNetwork) -> None:
    cluster = demo.isolated_cluster
    _print_heading(printer, f"2. Cut off cluster {cluster.name} with a firewall, and diagnose the fault")
    await demo.set_partition(is_cut=True)
    await _print_cause(printer, snapshots, "NET-PARTITION")
    await _print_client(printer, demo)
    _print_heading(printer, "3. Remove the firewall, and wait for the nodes to catch up")
    await demo.set_partition(is_cut=False)
    await _print_when_healthy(printer, snapshots)


async def _show_repair(printer: TextStream, snapshots: AsyncIterator[Snapshot], demo: DemoNetwork) -> None:
    count = len(choose_outage(demo.network))
    _print_heading(printer, f"4. Scale {count} validators to 0, as a careless script would, and diagnose the outage")
    await demo.stop_ledger()
    await _print_client(printer, demo, is_failing=True)
    await _print_cause(printer, snapshots, "WL-ZERO", count)
    _print_heading(printer, "5. Run that repair, which the dashboard offers too")
    await demo.repair()
    printer.line("The manual changes were undone.")
    await _print_when_healthy(printer, snapshots)
    await _print_client(printer, demo)


async def _show_rollback(printer: TextStream, snapshots: AsyncIterator[Snapshot], demo: DemoNetwork) -> None:
    _print_heading(printer, "6. Upgrade to a mistyped version, without the usual test of its image")
    await demo.upgrade()
    await _print_cause(printer, snapshots, CHANGE_FAILED)
    await _print_client(printer, demo)
    _print_heading(printer, "7. Run that rollback, which the dashboard offers too")
    printer.line(f"The network is back at revision {await demo.roll_back()}.")
    await _print_when_healthy(printer, snapshots)
    await _print_client(printer, demo)


async def _print_client(printer: TextStream, demo: DemoNetwork, *, is_failing: bool = False) -> None:
    """Wait for a write that succeeds, or for one that fails, and print the client's totals."""
    async with _limit_wait(), aclosing(demo.follow_client()) as reports:
        async for report in reports:
            if bool(report.error) == is_failing:
                printer.line(printer.sign("failed" if is_failing else "ok"), describe_client(report))
                return
    raise BevelError(Code.SANDBOX, "The simulated client has stopped.")


async def _print_cause(printer: TextStream, snapshots: AsyncIterator[Snapshot], code: str, count: int = 1) -> None:
    """Wait for `count` root causes with this code, and print them."""
    async with _limit_wait():
        while True:
            snapshot = await anext(snapshots)
            diagnosis = adapt_findings(api.diagnose(snapshot), snapshot)
            roots = [root for root in diagnosis.roots if root.code == code]
            if len(roots) >= count:
                problem = describe_cause(diagnosis, roots, is_brief=True)
                printer.paragraphs(list_paragraphs(problem, unicode=printer.unicode, evidence=False))
                return


async def _print_when_healthy(printer: TextStream, snapshots: AsyncIterator[Snapshot]) -> None:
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
