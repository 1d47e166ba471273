"""`bevel-tui sandbox`: runs simulated clusters for use with kubectl, helm and deployments."""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.records.commands import kubectl, spell_preset
from bevel_tui.text.display.state_labels import plural
from bevel_tui.text.shell import quoted


@click.group(cls=help_format.ClickGroup)
def command() -> None:
    """Run simulated clusters on this machine. These clusters do not run containers.

    \b
    Examples:
      bevel-tui sandbox up besu-haproxy
      bevel-tui sandbox up --clusters 3 --speed 20
      bevel-tui sandbox up --imitate k3s
    """


@command.command()
@click.option(
    "--clusters",
    type=click.IntRange(1, 20),
    metavar="N",
    help="Number of clusters. Their contexts are named sandbox-1, sandbox-2, and so on.",
)
@options.only_preset
@options.speed
@click.option(
    "--fault",
    "faults",
    metavar="NAME[:TARGET]",
    multiple=True,
    help=(
        "Inject a fault for troubleshooting practice. It applies from startup to the names, namespaces or clusters that match TARGET. "
        "To break a running network, use kubectl."
    ),
)
@click.option(
    "--imitate",
    "imitations",
    metavar="NAME[:CONTEXT]",
    multiple=True,
    help="A kind of cluster to imitate, such as k3s, in all contexts or in those that match CONTEXT. Repeatable.",
)
@click.option(
    "--certificate-age",
    type=options.Period(),
    default="0d",
    metavar="PERIOD",
    help=(
        "Age of a Fabric network's certificates immediately after deployment. For example, with 340d, they expire in 25 days."
    ),
)
def up(
    clusters: int | None,
    preset: str | None,
    speed: float,
    faults: tuple[str, ...],
    imitations: tuple[str, ...],
    certificate_age: float,
) -> None:
    """Keep simulated clusters running until you press Ctrl+C. The command prints the path to their kubeconfig.

    \b
    Examples:
      bevel-tui sandbox up besu-haproxy
      bevel-tui sandbox up --clusters 3 --speed 20
    """
    if clusters is not None and preset is not None:
        raise click.UsageError("--clusters and a preset cannot be used together.")
    from bevel_tui.network.context_option import use_sandbox_contexts
    from bevel_tui.sandbox.faults.inject import parse_fault
    from bevel_tui.sandbox.imitations.catalogue import parse_imitation
    from bevel_tui.sandbox.process import run_foreground

    for fault in faults:
        parse_fault(fault)  # report an unknown fault before starting any cluster
    contexts = [f"sandbox-{number + 1}" for number in range(clusters or 2)]
    domains: list[str] = []
    deploy = "bevel-tui"  # the wizard
    if preset is not None:
        stated = api.load(preset)
        network = use_sandbox_contexts(stated)
        contexts = [cluster.context for cluster in network.clusters]
        deploy += f" deploy {spell_preset(preset) if Path(preset).is_file() else quoted(preset)}"
        for cluster in network.clusters:
            if cluster not in stated.clusters:  # --context also overrides a kubeconfig that leads to a real cluster
                deploy += f" --context {quoted(f'{cluster.name}={cluster.context}')}"
        domains = [cluster.domain for cluster in network.clusters if cluster.domain]
    for imitation in imitations:
        parse_imitation(imitation, contexts)

    def ready(kubeconfig: Path) -> None:
        if not (sys.stdout.isatty() and sys.stderr.isatty()):  # scripts read the path from the first line
            click.echo(kubeconfig)
        get_nodes = kubectl(None, "get nodes").for_context(contexts[0])
        print_text(
            f"The sandbox is running with {plural(len(contexts), 'context')}: {', '.join(map(quoted, contexts))}. Press Ctrl+C to stop.\n"
            "In another terminal:\n"
            f"  export KUBECONFIG={quoted(kubeconfig)}\n"
            f"  {get_nodes.render()}\n"
            f"  {deploy}",
            err=True,
        )
        if imitations:
            print_text(f"Imitating: {', '.join(imitations)}", err=True)
        if faults:
            print_text(f"Active faults: {', '.join(faults)}", err=True)

    print_text(f"Starting {plural(len(contexts), 'simulated cluster')}. This takes a few seconds.", err=True)
    age = certificate_age / 86400
    asyncio.run(
        run_foreground(
            contexts,
            speed=speed,
            domains=domains,
            faults=faults,
            imitations=imitations,
            certificate_age=age,
            ready=ready,
        )
    )


@command.command("faults")
def list_faults() -> None:
    """List the faults that a sandbox can simulate, each with its diagnosis.

    \b
    Examples:
      bevel-tui sandbox faults
    """
    from bevel_tui.sandbox.faults.catalogue import FAULTS

    width = max(len(fault.name) for fault in FAULTS)
    for fault in FAULTS:
        print_text(f"{fault.name:<{width}}  {fault.code:<18}  {fault.what}", hang=width + 22)


@command.command("imitations")
def print_imitations() -> None:
    """List the kinds of clusters that a sandbox can imitate.

    \b
    Examples:
      bevel-tui sandbox imitations
    """
    from bevel_tui.sandbox.imitations.catalogue import list_imitations

    imitations = list_imitations()
    width = max(len(imitation.name) for imitation in imitations)
    for imitation in imitations:
        print_text(f"{imitation.name:<{width}}  {imitation.description}", hang=width + 2)
