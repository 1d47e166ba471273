"""`bevel-tui rollback`: deploys an earlier revision of a network, in the same way as `deploy` does a preset."""

from __future__ import annotations

import sys
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import options
from bevel_tui.cli.common.revision_argument import RevisionCommand
from bevel_tui.cli.deploy import DeployArguments, deploy_network
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.effects import ACCESS
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.invocation import get_invocation, set_invocation
from bevel_tui.system.tasks import run_blocking

if TYPE_CHECKING:
    from bevel_tui.plan.revisions.rollback_preset import Rollback


@click.command(cls=RevisionCommand)
@options.preset
@click.option("--dry-run", is_flag=True, help="Show the changes without making them.")
@options.kubeconfig
@options.charts
@options.timeout
@options.allow
@options.forget
@options.ignore_links
@options.wait
@options.yes
@options.run_output
@options.color
def command(
    preset: str | None, revision: int | None, dry_run: bool, yes: bool, output: str, color: str, **run_fields: Any
) -> int:
    """Deploy an earlier revision, by default the newest successful one that differs from the current one.

    You need no preset file. The preview and the safety rules are those of `deploy`. The network keeps what cannot be
    undone, such as a larger volume. It also keeps today's restrictions of access, unless you add
    `--allow-destructive access`.

    \b
    Examples:
      bevel-tui rollback my-network                 undo the last change
      bevel-tui rollback my-network 3 --dry-run     preview the way to revision 3
    """
    from bevel_tui.cli.common.effects_prompt import decide_plan_exit_code, print_preview

    shrink_tls_buffers()
    network = options.load_network(preset, decide=False)
    run_options = api.RunOptions(**run_fields, journal=not dry_run, left_alone=options.get_left_alone())
    arguments = DeployArguments(sandbox=False, yes=yes, output=output, color=color, speed=1.0, local=False)
    code = None
    while code is None:
        rollback = run_blocking(api.prepare_rollback(network, revision, run_options))
        # A retry must name the revision, because the default one depends on how this run ends.
        revision = rollback.revision.number
        set_invocation(get_invocation()._replace(arguments=(str(revision),)))
        run_options = replace(run_options, restores=revision)
        _announce_rollback(rollback)
        if dry_run:
            preview = print_preview(rollback.network, run_options, as_json=output == "jsonl", wide=output != "text")
            return decide_plan_exit_code(preview, exit_code=False)
        code = run_blocking(deploy_network(rollback.network, arguments, run_options))
    if code in (ExitCode.OK, ExitCode.UNREACHABLE, ExitCode.WAITING):
        _report_outdated_file(network.name)
    return code


def _announce_rollback(rollback: Rollback) -> None:
    printer = TextStream(sys.stderr)
    revision = rollback.revision
    printer.line(f"Rolling back network {rollback.network.name} to revision {revision.number}.")
    if revision.outcome != "succeeded":
        printer.line(f"warning: The deployment of revision {revision.number} did not succeed ({revision.outcome}).")
    for setting in rollback.kept:
        printer.line(f"note: {setting}")
    if any(setting.is_access for setting in rollback.kept):
        printer.line(f"note: To also go back to that revision's access, add --allow-destructive {ACCESS}.")


def _report_outdated_file(name: str) -> None:
    printer = TextStream(sys.stderr)
    printer.line("note: Your preset file and source code were not changed, so deploying them would undo this rollback.")
    printer.line(f"To print the preset that is now deployed: {bevel_tui_command(name, 'history -o yaml').spell()}")
