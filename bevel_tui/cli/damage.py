"""`bevel-tui damage`: stores the evidence of damaged data on the nodes' claims, and acknowledges losses."""

from __future__ import annotations

import asyncio

import click

from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.confirmation import confirm, describe_contexts


@click.command(cls=help_format.ClickCommand)
@options.preset
@click.option("--acknowledge", is_flag=True, help="Stop reporting the private data that is known to be lost.")
@options.kubeconfig
@options.yes
@options.color
def command(preset: str | None, acknowledge: bool, kubeconfig: str | None, yes: bool, color: str) -> None:
    """Store the known damage to your nodes' data on their volume claims, and list it.

    A restart erases the evidence that a Fabric peer has lost its state. bevel-tui stores it before it stops a peer, so you
    only need this command before you stop one yourself. It changes nothing but annotations.

    `status` reports a wrong state until the peer's claims are replaced, and lost private data until you acknowledge it.

    \b
    Examples:
      bevel-tui damage my-network.yaml
      bevel-tui damage --acknowledge
    """
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.operations.volumes.known_damage import store_known_damage

    network = options.load_deployed(preset)
    printer = results(colour=color)
    if acknowledge:
        confirm(f"Stop reporting the lost data of network {network.name} in {describe_contexts(network)}?", yes=yes)
    damage = asyncio.run(store_known_damage(network, kubeconfig, acknowledge=acknowledge))
    for sentence in (*damage.states, *damage.losses):
        printer.line(sentence)
    if acknowledge and damage.losses:
        printer.line("The loss is acknowledged, and will no longer be reported.")
    if acknowledge and damage.states:
        printer.line("A wrong state cannot be acknowledged. See docs/recovery.md#a-peer-with-the-wrong-state.")
    if damage.unreachable:
        raise damage.unreachable[0]
    if not damage.states and not damage.losses:
        printer.line("No damage is known.")
