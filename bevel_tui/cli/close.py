"""`bevel-tui close`: secures a network that was deployed with insecure defaults.

It runs as a deployment, so it uses the same node order, the same Lease and the same recovery after an interruption.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.confirmation import describe_contexts
from bevel_tui.cli.common.effects_prompt import confirm_effects, needs_new_consent, print_preview
from bevel_tui.cli.common.run_output import show_run
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.records.commands import ANY_PRESET, bevel_tui_command
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.remedy import advise

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


@click.command(cls=help_format.ClickCommand)
@options.preset
@click.option("--dry-run", is_flag=True, help="Show the changes without making them.")
@options.kubeconfig
@options.charts
@options.timeout
@options.wait
@options.yes
@options.output("text", "plain", "jsonl")
@options.color
def command(preset: str | None, dry_run: bool, yes: bool, output: str, color: str, **run_fields: Any) -> int:
    """Replace a network's default passwords, and stop exposing its administration APIs.

    You only need this command if `status` or `check` suggests it (docs/upgrade.md). Nodes restart one at a time. If you
    specify a file, the command also deploys its changes, and shows their effects. If it is interrupted, run it again.

    \b
    Examples:
      bevel-tui close my-network --dry-run
      bevel-tui close my-network
    """
    network = options.load_network(preset, decide=False)
    _refuse_adopted_network(network)
    run_options = api.RunOptions(**run_fields, journal=not dry_run, close=True, left_alone=options.get_left_alone())
    if dry_run:
        print_preview(network, run_options, as_json=output == "jsonl")
        return ExitCode.OK
    return asyncio.run(_close_network(network, run_options, output, color, yes=yes))


def _refuse_adopted_network(network: Network) -> None:
    if all(organization.state == "existing" for organization in network.organizations if organization.managed):
        raise BevelError(
            Code.USAGE,
            f"All of your organizations in network {network.name} are adopted, so their releases' values are not changed.",
            remedy=advise(
                "Close them with the tool that deployed them. To see what is exposed, run: ",
                bevel_tui_command(ANY_PRESET, "check"),
            ),
        )


async def _close_network(network: Network, run_options: api.RunOptions, output: str, color: str, *, yes: bool) -> int:
    from bevel_tui.cli.output import summary
    from bevel_tui.cli.output.choose_renderer import results

    if not yes:
        question = f"Close network {network.name} in {describe_contexts(network)}? Its nodes restart one at a time."
        remedy = "Add --yes to close the network without a prompt, or --dry-run to see the changes."
        run_options = await confirm_effects(question, network, run_options, remedy=remedy)
    with cancel_on_signals() as cancel:
        events = api.deploy(network, run_options, cancel=cancel)
        code, view = await show_run(events, output, color, network, has_shown_plan=not yes)
    if output != "jsonl" and needs_new_consent(view):
        return await _close_network(network, run_options, output, color, yes=yes)
    if output != "jsonl":
        summary.write(results(colour=color), view, network=network, is_wide=output != "text", has_shown_plan=not yes)
    return code
