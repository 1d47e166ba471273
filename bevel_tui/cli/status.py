"""`bevel-tui status`: says whether each ledger works and, if not, why and how to fix it."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.diagnose import adapt_to_preset, get_snapshot
from bevel_tui.records.errors import ExitCode

if TYPE_CHECKING:
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.records.snapshot import Snapshot


#: seconds for which --wait waits by default
_DEFAULT_TIMEOUT = 600.0


@click.command(cls=help_format.ClickCommand)
@options.preset
@options.snapshot
@click.option("--no-checks", is_flag=True, help="Skip the reachability checks, and do not query the ledger nodes.")
@click.option(
    "--wait", is_flag=True, help="Wait until the network is Healthy. With a preset file, it need not exist yet."
)
@click.option("--timeout", type=options.Duration(), metavar="TIME", help="Time limit for --wait. Default: 10m.")
@options.output("text", "wide", "json", text="wide: also show clusters, Helm releases and all risks.")
@options.kubeconfig
@options.color
def command(
    preset: str | None,
    file: Path | None,
    no_checks: bool,
    wait: bool,
    timeout: float | None,
    output: str,
    kubeconfig: str | None,
    color: str,
) -> int:
    """Show whether the ledger accepts transactions, and the state of each organization.

    Without a preset, the command shows all networks in your contexts. It changes nothing.
    Exit codes: 0 the ledger was seen to work, 7 an outage or errors, 9 unknown or not deployed, 3 no cluster could be
    used, 4 --wait timed out.

    \b
    Examples:
      bevel-tui status                              networks in all contexts
      bevel-tui status my-network.yaml              the network in a preset
      bevel-tui status my-network.yaml --wait       wait until it is Healthy
    """
    if wait and (file or no_checks):
        raise click.UsageError("--wait queries the nodes, so it cannot be combined with --snapshot or --no-checks.")
    if timeout and not wait:
        raise click.UsageError("--timeout is the time limit for --wait. Add --wait, or remove --timeout.")

    def read_status() -> tuple[Snapshot, Diagnosis]:
        snapshot, network = get_snapshot(file, preset, kubeconfig, probe=not no_checks, probe_others=False)
        # imported now, so that the first requests do not wait for it
        from bevel_tui.views.snapshots.one_network import select_network

        return select_network(snapshot, api.diagnose(snapshot, kubeconfig=kubeconfig), network)

    has_timed_out = False
    if wait:
        from bevel_tui.cli.common.healthy_wait import wait_until_healthy

        snapshot, diagnosis, has_timed_out = wait_until_healthy(
            read_status, preset, kubeconfig, timeout or _DEFAULT_TIMEOUT
        )
    else:
        snapshot, diagnosis = read_status()
    _print_result(snapshot, diagnosis, preset, output, kubeconfig, color)

    from bevel_tui.views.exit_codes import choose_status_exit_code

    return ExitCode.TIMEOUT if has_timed_out else choose_status_exit_code(snapshot, diagnosis)


def _print_result(
    snapshot: Snapshot, diagnosis: Diagnosis, preset: str | None, output: str, kubeconfig: str | None, color: str
) -> None:
    from bevel_tui.cli.output import status
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.views.snapshots.overview import overview

    if output == "json":
        if diagnosis.findings:
            from bevel_tui.views.local_findings import adapt_findings

            diagnosis = adapt_findings(diagnosis, snapshot)
        sys.stdout.write(status.to_json(overview(snapshot, diagnosis), diagnosis, snapshot) + "\n")
    else:
        if diagnosis.findings:
            diagnosis = adapt_to_preset(diagnosis, snapshot, preset)
        status.print_status(results(colour=color), snapshot, diagnosis, kubeconfig=kubeconfig, wide=output == "wide")
