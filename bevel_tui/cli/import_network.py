"""`bevel-tui import`: converts a Bevel network.yaml to a preset, and prints notes on stderr."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.output_file import require_new_file, write_preset
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.text.display.state_labels import plural
from bevel_tui.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.interop.adoption.releases_to_networks import Adopted, RunningNetwork
    from bevel_tui.interop.network_yaml.contexts_and_namespaces import ImportedLocations
    from bevel_tui.interop.network_yaml.read import Imported


@click.command(cls=help_format.ClickCommand)
@click.argument("file", type=click.Path(path_type=Path), metavar="NETWORK.YAML")
@options.preset_file
@click.option(
    "--name",
    help="Name of the network. Default: network.name in the file, or a name derived from the platform and env.type.",
)
@click.option(
    "--context",
    "contexts",
    metavar="ORG=CONTEXT",
    multiple=True,
    help="kubeconfig context for an organization. Overrides the context in the file. Repeatable.",
)
@click.option(
    "--existing",
    is_flag=True,
    help="Read a running network from the clusters listed in the file, as `bevel-tui adopt` does.",
)
@click.option("--as-new", is_flag=True, help="Treat existing organizations as new.")
@click.option("--without-vault", is_flag=True, help="Store keys in Kubernetes Secrets instead of Vault.")
@click.option("--force", is_flag=True, help="Overwrite FILE.")
@click.option("-v", "--verbose", is_flag=True, help="Also list the network.yaml fields that bevel-tui does not need.")
@options.kubeconfig
def command(file: Path, existing: bool, kubeconfig: str | None, **given: Any) -> None:
    """Convert a Bevel network.yaml to a preset. If any part of the file is not supported, no preset is written.

    \b
    Examples:
      bevel-tui import network.yaml --file my-network.yaml
      bevel-tui plan my-network.yaml
      bevel-tui import network.yaml --existing --file my-network.yaml
    """
    if existing:
        if given["as_new"] or given["without_vault"]:
            raise click.UsageError(
                "--existing is for running networks; --as-new and --without-vault are for new networks."
            )
        contexts = dict(_split_pair(text) for text in given["contexts"])
        describe_running(file, contexts, given["name"], given["output"], kubeconfig, force=given["force"])
    else:
        import_file(file, **given)


def describe_running(
    file: Path, contexts: dict[str, str], name: str | None, output: Path | None, kubeconfig: str | None, *, force: bool
) -> None:
    """Write a preset for the running network that a network.yaml refers to (`--existing`). Raises BevelError."""
    from bevel_tui.cli.adopt import write_adopted_preset
    from bevel_tui.interop.network_yaml.contexts_and_namespaces import read_locations
    from bevel_tui.network.load import read_text

    require_new_file(output, force=force)
    file_places = read_locations(
        read_text(file), str(file), {org.lower(): context for org, context in contexts.items()}
    )

    adopted = asyncio.run(_describe_network(file_places, name or file_places.name or None, kubeconfig))
    write_adopted_preset(adopted, output, kubeconfig)
    running = {organization.name for organization in adopted.network.organizations}
    missing = sorted(file_places.namespaces.keys() - running)
    if missing:
        print_text(
            f"Not found in the clusters: {', '.join(missing)}. To deploy these organizations, add them to the preset.",
            err=True,
        )


async def _describe_network(file_places: ImportedLocations, name: str | None, kubeconfig: str | None) -> Adopted:
    """Describe the running network that a network.yaml refers to. Raises BevelError."""
    namespaces = set(file_places.namespaces.values())
    try:
        running_networks = await api.running_networks(file_places.contexts, kubeconfig=kubeconfig)
    except BevelError as error:
        if error.code != Code.ACCESS_DENIED:
            raise
        return await api.adopt(file_places.contexts, namespaces=tuple(namespaces), name=name, kubeconfig=kubeconfig)
    return _choose_network(running_networks, file_places).describe(name)


def _choose_network(running_networks: tuple[RunningNetwork, ...], file_places: ImportedLocations) -> RunningNetwork:
    from bevel_tui.interop.adoption.releases_to_networks import NoNetworkError, SeveralNetworksError
    from bevel_tui.platforms.registry import platform

    namespaces = set(file_places.namespaces.values())
    platform_networks = [network for network in running_networks if network.kind == file_places.platform]
    if not platform_networks:
        raise NoNetworkError(
            Code.USAGE,
            f"There is no {platform(file_places.platform).title} network in {', '.join(file_places.contexts)}.",
            details=tuple(f"found: {network.label}" for network in running_networks),
            remedy=advise(
                "Specify the context for an organization: ",
                next_command("import FILE --existing --context ORG=CONTEXT"),
            ),
        )
    # A file that adds an organization may list only the new organization.
    chosen = [
        network for network in platform_networks if namespaces & {place.namespace for place in network.places}
    ] or platform_networks
    if len(chosen) > 1:
        several = SeveralNetworksError(", ".join(file_places.contexts), chosen)
        command = ["adopt", *(f"--context {quoted(context)}" for context in file_places.contexts)]
        command += [f"-n {namespace}" for namespace in several.networks[0][1]]
        several.set_advice(advise("Adopt one of these networks: ", next_command(" ".join(command))))
        raise several
    return chosen[0]


def import_file(
    file: Path,
    *,
    output: Path | None,
    name: str | None,
    contexts: tuple[str, ...],
    as_new: bool,
    without_vault: bool,
    force: bool,
    verbose: bool,
) -> None:
    """Convert a network.yaml to a preset, and print the import notes. Raises BevelError."""
    from bevel_tui.interop.network_yaml.new_network import require_loadable
    from bevel_tui.interop.network_yaml.read import format_header
    from bevel_tui.network.save import dump
    from bevel_tui.platforms.common.interop.network_yaml import Options

    require_new_file(output, force=force)
    contexts_by_organization = dict(_split_pair(text) for text in contexts)
    imported = api.import_network_yaml(
        file, Options(name=name, contexts=contexts_by_organization, as_new=as_new, without_vault=without_vault)
    )
    unknown_names = sorted(
        set(contexts_by_organization) - {organization.name for organization in imported.network.organizations}
    )
    if unknown_names:
        raise BevelError(
            Code.USAGE,
            f"--context specifies an organization that is not in {file}: {', '.join(unknown_names)}",
            remedy="Organizations: " + ", ".join(o.name for o in imported.network.organizations),
        )
    folder = output.parent if output else Path()
    first, _, body = dump(imported.network, folder=folder).partition("\n")
    preset = f"{first}\n#\n{format_header(imported.notes, file.name)}{body}"
    require_loadable(preset, str(file), folder)
    write_preset(preset, output)
    for line in _report_import(imported, output, verbose=verbose):
        print_text(line, err=True)


def _split_pair(text: str) -> tuple[str, str]:
    organization, equals, context = text.partition("=")
    if not (organization and equals and context):
        raise click.UsageError(f"--context {text}: expected ORGANIZATION=CONTEXT")
    return organization, context


def _report_import(imported: Imported, output: Path | None, *, verbose: bool) -> list[str]:
    from bevel_tui.platforms.common.interop.import_notes import HEADINGS

    lines = []
    for kind, heading in HEADINGS.items():
        notes = [note for note in imported.notes if note.kind == kind]
        if notes and kind == "left-out" and not verbose:
            lines.append(f"{heading}: {len(notes)} keys (-v lists them)")
        elif notes:
            lines += [f"{heading}:", *(f"  {note}" for note in notes)]
    network = imported.network
    size = f"{plural(len(network.organizations), 'organization')} in {plural(len(network.clusters), 'cluster')}"
    place = f"; written to {output}" if output else ""
    return [*lines, f"Network {network.name}: {network.platform.type}, {size}{place}"]
