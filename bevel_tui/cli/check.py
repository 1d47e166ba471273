"""`bevel-tui check`: tests DNS names, gateways and the ledger."""

from __future__ import annotations

import asyncio
import sys
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.records.errors import BevelError, Code, ExitCode

if TYPE_CHECKING:
    from bevel_tui.clusters.stop_pause_retry import Cancellation
    from bevel_tui.diagnosis.explanation.model import CauseList
    from bevel_tui.network.model import Network
    from bevel_tui.views.state import RunView

#: Exit codes of runs that produced check results.
_COMPLETED_CODES = frozenset({ExitCode.OK, ExitCode.UNREACHABLE})


@click.command(cls=help_format.ClickCommand)
@options.preset
@options.output("text", "wide", "json", "junit")
@click.option(
    "--from",
    "vantage",
    type=click.Choice(["here", "clusters", "both"]),
    default="both",
    show_default=True,
    help="Where to run the checks: on this machine, in a short-lived pod in every cluster, or both.",
)
@click.option(
    "--wait",
    "retry",
    type=options.Duration(),
    default=0.0,
    metavar="TIME",
    help="How long to keep retrying failed checks.",
)
@click.option(
    "--transaction",
    is_flag=True,
    help="Send a zero-value transaction in one cluster and read it back in all other clusters. On Indy, it leaves an identity on the ledger.",
)
@click.option(
    "--fail-on-exposure",
    is_flag=True,
    help="Also fail for exposure that the preset has chosen, such as `access: public`.",
)
@click.option("--watch", is_flag=True, help="Repeat the checks until you press Ctrl+C, and print any changes.")
@click.option(
    "--interval",
    type=options.Duration(),
    default=10.0,
    metavar="TIME",
    help="Interval between rounds of checks with --watch. Default: 10s.",
)
@options.kubeconfig
@options.color
def command(preset: str | None, output: str, color: str, watch: bool, interval: float, **run_fields: Any) -> int:
    """Test that DNS names resolve to gateways, that gateways route to the ledger, and that the ledger works.

    Without a preset, the command checks the network in your contexts.
    Exit codes: 0 no check failed, 5 a check failed, 3 no cluster could be used.

    \b
    Examples:
      bevel-tui check                              the network in your contexts
      bevel-tui check my-network.yaml              the network in a preset
      bevel-tui check --wait 10m
      bevel-tui check --transaction
      bevel-tui check -o junit      for a CI job
    """
    if watch and output == "junit":
        raise click.UsageError(
            "--watch runs until you press Ctrl+C, so it cannot write a JUnit report. Use -o text, wide or json."
        )
    network = options.load_deployed(preset, decide=False)
    run = api.RunOptions(**run_fields, journal=False)
    return asyncio.run(_run_checks(network, run, output, color, interval if watch else None))


async def _run_checks(network: Network, run: api.RunOptions, output: str, color: str, interval: float | None) -> int:
    """Run the checks and print the results to stdout, repeatedly if `interval` is set.

    No progress is shown, because a round takes only seconds.
    """
    with cancel_on_signals() as cancel:
        if interval is not None:
            return await _watch_checks(network, run, output, color, interval, cancel)
        view = await _run_round(network, run, cancel)
        explanation = await _explain_failures(network, run, view, cancel)
    finished = view.finished
    if finished is None or finished.exit_code not in _COMPLETED_CODES:
        return _show_failure(view)
    _show_results(network, view, explanation, output, color)
    return finished.exit_code


async def _run_round(network: Network, run: api.RunOptions, cancel: Cancellation) -> RunView:
    from bevel_tui.views.state import RunView

    view = RunView()
    async for event in api.check(network, run, cancel=cancel):
        view.apply(event)
    return view


async def _explain_failures(
    network: Network, run: api.RunOptions, view: RunView, cancel: Cancellation
) -> CauseList | None:
    """Diagnose the network if a check has failed, and give the failed checks in `view` their causes.

    Return None if there is no diagnosis, in which case the checks keep their own advice.
    """
    if view.finished is None or view.finished.exit_code != ExitCode.UNREACHABLE:
        return None
    from bevel_tui.records.events import CheckDone
    from bevel_tui.views.local_findings import explain_results

    try:
        reading = api.snapshot(
            [network],
            kubeconfig=run.kubeconfig,
            probe=True,
            probe_others=False,
            probe_endpoints=run.vantage != "clusters",
        )
        snapshot = await cancel.unless_stopped(reading)
    except BevelError:
        return None
    if snapshot is None:
        return None
    explanation, results = explain_results(view.checks, snapshot, network.name, run.kubeconfig)
    for result in results:
        view.apply(CheckDone(result=result))
    return explanation


def _show_results(network: Network, view: RunView, explanation: CauseList | None, output: str, color: str) -> None:
    from bevel_tui.cli.output import checks
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.views.hosts.link_grid import build_run_grid

    code = view.finished.exit_code if view.finished else None
    if output == "json":
        text = checks.to_json(
            view.checks, network=network.name, simulated=view.simulated, exit_code=code, explanation=explanation
        )
        sys.stdout.write(text + "\n")
    elif output == "junit":
        from bevel_tui.cli.output.junit import to_junit

        sys.stdout.write(to_junit(view.checks, network=network.name) + "\n")
    else:
        printer = results(colour=color)
        checks.text(
            printer,
            view.checks,
            grid=build_run_grid(view),
            simulated=view.simulated,
            wide=output == "wide",
            explanation=explanation,
        )


async def _watch_checks(
    network: Network, run: api.RunOptions, output: str, color: str, interval: float, cancel: Cancellation
) -> int:
    """Repeat the checks until Ctrl+C, and return the exit code of the last complete round.

    Text output shows all results once and then only the changes, while JSON output has one document per round. The
    watch continues if a cluster is temporarily unreadable.
    """
    from bevel_tui.cli.output import checks
    from bevel_tui.cli.output.check_watch import CheckWatcher
    from bevel_tui.views.hosts.link_grid import build_run_grid

    watcher = CheckWatcher(color, wide=output == "wide")
    code = int(ExitCode.OK)
    while True:
        view = await _run_round(network, run, cancel)
        explanation = await _explain_failures(network, run, view, cancel)
        if cancel.stopping.is_set():
            return code
        finished = view.finished
        code = finished.exit_code if finished else int(ExitCode.FAILED)
        if output == "json":
            text = checks.to_json(
                view.checks,
                network=network.name,
                simulated=view.simulated,
                exit_code=code,
                indent=None,
                explanation=explanation,
            )
            sys.stdout.write(text + "\n")
        elif code in _COMPLETED_CODES:
            watcher.round(view.checks, grid=build_run_grid(view), simulated=view.simulated, explanation=explanation)
        else:
            watcher.print_error(
                finished.error if finished and finished.error else "bevel-tui could not run the checks."
            )
        sys.stdout.flush()  # so that a pipe receives each round immediately
        if await cancel.pause(interval):
            return code


def _show_failure(view: RunView) -> int:
    from bevel_tui.cli.output.errors import show

    finished = view.finished
    if finished is None:
        raise BevelError(Code.STEP_FAILED, "bevel-tui could not run the checks.")
    interrupted = finished.exit_code == ExitCode.INTERRUPTED
    message, *facts = (finished.error or "bevel-tui could not run the checks.").splitlines()
    default_code = Code.INTERRUPTED if interrupted else Code.STEP_FAILED
    code = Code(finished.code) if finished.code else default_code
    show(BevelError(code, message, remedy=finished.remedy, details=tuple(facts)))
    return finished.exit_code
