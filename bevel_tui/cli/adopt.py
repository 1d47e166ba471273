"""`bevel-tui adopt`: writes a preset for a network deployed by other tools, and lists the settings to fill in."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.output_file import require_new_file, write_preset
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.records.commands import next_command, spell_preset
from bevel_tui.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.interop.adoption.releases_to_networks import Adopted


@click.command(cls=help_format.ClickCommand)
@click.option(
    "--context",
    "contexts",
    metavar="CONTEXT",
    multiple=True,
    help="kubeconfig context for one of the network's clusters. Repeatable. Default: every context that responds.",
)
@click.option(
    "-n",
    "--namespace",
    "namespaces",
    metavar="NAMESPACE",
    multiple=True,
    help="Search only this namespace. Repeatable.",
)
@click.option("--name", help="Name of the network in the preset. Default: derived from the founder and the platform.")
@options.preset_file
@click.option("--force", is_flag=True, help="Overwrite FILE.")
@options.kubeconfig
def command(
    contexts: tuple[str, ...],
    namespaces: tuple[str, ...],
    name: str | None,
    output: Path | None,
    force: bool,
    kubeconfig: str | None,
) -> None:
    """Write a preset for a network deployed with Bevel's playbooks, Flux or `helm install`. The command does not change the clusters.

    It does not read installed chaincodes, or Argo CD's `valueFiles`. With Argo CD, each chart's folder must be named
    after the chart. Substrate must have been deployed with Bevel v1.3.0.

    \b
    Examples:
      bevel-tui adopt --context east --context west --file my-network.yaml
      bevel-tui check my-network.yaml         test it
      bevel-tui plan my-network.yaml --diff   preview the changes
    """
    require_new_file(output, force=force)
    adopted = asyncio.run(
        api.adopt(tuple(dict.fromkeys(contexts)), namespaces=namespaces, name=name, kubeconfig=kubeconfig)
    )
    write_adopted_preset(adopted, output, kubeconfig)


def write_adopted_preset(found: Adopted, output: Path | None, kubeconfig: str | None) -> None:
    """Write the preset to a file or stdout, and the adoption report to stderr. Raises BevelError(USAGE)."""
    from bevel_tui.interop.adoption.preset_text import preset_text

    write_preset(preset_text(found), output)
    for line in report_adoption(found, output, kubeconfig):
        print_text(line, err=True)


def report_adoption(found: Adopted, output: Path | None, kubeconfig: str | None) -> Iterator[str]:
    """Yield the lines of a report on what was found, which settings are unknown, and what to do next."""
    from bevel_tui.interop.adoption.preset_text import describe_managers
    from bevel_tui.platforms.registry import platform

    network = found.network
    record = platform(network.platform.type)
    yield f"Network {network.name}: {record.title}" + (f"; written to {output}" if output else "")
    for organization in network.organizations:
        nodes = _count_nodes(organization.nodes(record.roles_field, record.roles).model_dump())
        yield f"  {organization.name} in cluster {organization.cluster}: {nodes or 'no nodes'}"
    if found.unknown:
        yield "Fill in these settings, which were not found in the clusters:"
        yield from (f"  {path}: {sentence}" for path, sentence in found.unknown)
    yield from describe_managers(found)
    if output is None:
        return
    flags = spell_preset(str(output)) + (f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else "")
    yield "Next:"
    yield "  " + next_command(f"check {flags}").spell()
    yield "  " + next_command(f"plan {flags} --diff").spell()
    yield "  " + next_command(f"deploy {flags}").spell() + "   (bevel-tui then manages the network)"


def _count_nodes(roles: dict[str, object]) -> str:
    counts = {role: count for role, count in roles.items() if type(count) is int and count}
    return ", ".join(f"{count} {_to_singular(role) if count == 1 else role}" for role, count in counts.items())


def _to_singular(roles: str) -> str:
    """Return the singular of a role name such as "notaries" or "orderers"."""
    return f"{roles.removesuffix('ies')}y" if roles.endswith("ies") else roles.removesuffix("s")
