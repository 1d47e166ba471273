"""`bevel-tui plan`: shows the steps of a deployment, or with --diff its changes."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.records.errors import BevelError, Code, ExitCode

if TYPE_CHECKING:
    from bevel_tui.deploy.plan_diff import Change
    from bevel_tui.network.model import Network


@click.command(cls=help_format.Command)
@options.preset
@click.option("-o", "--output", type=click.Choice(["text", "json", "mermaid"]), default="text", show_default=True)
@click.option("--diff", is_flag=True, help="Read the clusters and show what would change, and why.")
@click.option("--exit-code", is_flag=True, help="Like --diff, but exit with code 6 if anything would change.")
@options.kubeconfig
@options.charts
@options.allow
@options.forget
@click.pass_context
def command(ctx: click.Context, /, preset: str | None, **given: Any) -> None:
    """Show the steps of a deployment. The command works offline unless you use --diff or --exit-code.

    \b
    Examples:
      bevel-tui plan --preset my-network.yaml             every step, offline
      bevel-tui plan --preset my-network.yaml --diff      what would change
      bevel-tui plan --preset my-network.yaml -o mermaid  as a diagram
    """
    from bevel_tui.output.pager import paged

    with paged():
        code = plan(options.require_preset(preset), **given)
    ctx.exit(code)


def plan(
    preset: str,
    *,
    own: tuple[str, ...],
    output: str,
    diff: bool,
    exit_code: bool,
    kubeconfig: str | None,
    charts: str | None,
    gateway_charts: str | None,
    allow_destructive: tuple[str, ...],
    forget_clusters: tuple[str, ...],
) -> int:
    """Print the plan or the changes. With --exit-code, exit 6 if something would change."""
    from bevel_tui.garbage_collection import pause_garbage_collection
    from bevel_tui.plan.build import refuse_new_network

    network = options.load_network(preset, own, decide=False)
    if not (diff or exit_code):
        if charts is None:
            refuse_new_network(network)
        with pause_garbage_collection():
            _print_plan(network, output)
        return ExitCode.OK
    if output == "mermaid":
        raise BevelError(Code.USAGE, "--diff does not support Mermaid output: use -o text or -o json.")
    from bevel_tui.clusters.options import RunOptions

    run_options = RunOptions(
        kubeconfig=kubeconfig,
        charts=charts,
        gateway_charts=gateway_charts,
        allow_destructive=allow_destructive,
        forget_clusters=forget_clusters,
        journal=False,
    )
    plan_changes = asyncio.run(api.changes(network, run_options))
    from bevel_tui.output import changes

    render_changes = changes.to_json if output == "json" else changes.text
    sys.stdout.write(render_changes(network.name, plan_changes).removesuffix("\n") + "\n")
    sys.stdout.flush()
    if output == "text":
        _print_version_notes(network, kubeconfig)
        _warn_of_exposure(network, kubeconfig)
    return judge_changes(plan_changes, exit_code=exit_code)


def _print_version_notes(network: Network, kubeconfig: str | None) -> None:
    """Say on stderr that an upgrade cannot be undone, or that the version is no longer maintained."""
    from bevel_tui.api.running_network import list_version_notes

    for note in asyncio.run(list_version_notes(network, kubeconfig)):
        sys.stderr.write(f"note: {note}\n")


def _warn_of_exposure(network: Network, kubeconfig: str | None) -> None:
    """Say on stderr what is open to strangers, because an unchanged preset leaves it so."""
    from bevel_tui.api.evidence import read_exposure_warnings
    from bevel_tui.output.text_stream import Paper

    warnings = asyncio.run(read_exposure_warnings(network, kubeconfig))
    paper = Paper(sys.stderr)
    for warning in warnings:
        paper.line(f"warning [{warning.code}]: {warning.facts['organization']}: {warning.summary}")
    for remedy in dict.fromkeys(" ".join(filter(None, (warning.remedy, warning.command))) for warning in warnings):
        paper.line(f"  remedy: {remedy}")


def judge_changes(changes: Sequence[Change], *, exit_code: bool) -> int:
    """Return the exit code for printed changes. Raises BevelError(DESTRUCTIVE) if a deployment would refuse them.

    Records alone prove no loss if they do not identify these clusters, because somebody may have copied them. Without
    `exit_code`, that is a warning.
    """
    if remedy := " ".join(dict.fromkeys(change.remedy for change in changes if change.remedy)):
        refusal = BevelError(
            Code.DESTRUCTIVE, "This deployment is blocked because it would lose keys or data.", remedy=remedy
        )
        if exit_code or not all(change.is_presumed for change in changes if change.remedy):
            raise refusal
        from bevel_tui.output import errors

        errors.show(refusal, is_warning=True)
    _refuse_destructive(changes)
    if codes := ", ".join(dict.fromkeys(change.obstacle for change in changes if change.obstacle)):
        raise BevelError(Code.NOT_ADMITTED, f"The clusters would refuse a part of this deployment ({codes}).")
    return ExitCode.CHANGES if exit_code and changes else ExitCode.OK


def _refuse_destructive(changes: Sequence[Change]) -> None:
    """Raises BevelError(DESTRUCTIVE) for changes of the preset that a deployment refuses."""
    needed = list(dict.fromkeys(change.needs for change in changes if change.needs))
    hopeless = [change for change in changes if change.group == "refuse" and change.differences and not change.needs]
    if not needed and not hopeless:
        return
    if hopeless:
        from bevel_tui.deploy.decide.loss_gate import IMPOSSIBLE

        raise BevelError(
            Code.DESTRUCTIVE,
            "This deployment is blocked because the change cannot be applied to a running network.",
            details=tuple(f"{change.step}: {change.cause}" for change in hopeless),
            remedy=IMPOSSIBLE,
        )
    flags = " ".join(f"--allow-destructive {name}" for name in needed)
    raise BevelError(
        Code.DESTRUCTIVE,
        "This deployment is blocked because it would delete network data.",
        remedy=f"Undo the change in the preset. To delete the data, add: {flags}",
    )


def _print_plan(network: Network, output: str) -> None:
    from bevel_tui.plan import render

    deployment_plan = api.plan(network)
    render_plan = {"text": render.text, "json": render.to_json, "mermaid": render.mermaid}[output]
    text = render_plan(deployment_plan)
    if output == "text":
        from bevel_tui.views.requirements import list_requirements

        requirements = "\n".join(f"  {line}" for line in list_requirements(api.footprint(deployment_plan)))
        text += f"\nCluster requirements\n{requirements}\n"
    sys.stdout.write(text)
