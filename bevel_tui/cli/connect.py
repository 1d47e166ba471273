"""`bevel-tui connect`: writes connection files for applications. A private key is included only on request."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.api.contracts import find_client_command, has_contracts
from bevel_tui.api.inventory import list_deployed_endpoints
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.contracts import ClientIdentity
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.shell import quoted
from bevel_tui.views.deployment.addresses import list_main_addresses

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.plan.graph import Plan


@click.command(cls=help_format.ClickCommand)
@options.preset
@click.option(
    "--folder",
    "-o",
    "--output",
    "output",
    type=options.PlaceOrFormat("text", "json", flag="--folder"),
    metavar="FOLDER",
    help="Output folder. Default: NETWORK-connection. `-o text` and `-o json` only print the addresses.",
)
@click.option(
    "--offline",
    is_flag=True,
    help="Do not contact the clusters. Write only addresses, without certificates or the genesis.",
)
@click.option(
    "--identity",
    metavar="ORG[/USER]",
    help="Also write the private key of this organization or user for the client program. The file is readable only by you.",
)
@click.option(
    "--msp",
    "msps",
    multiple=True,
    metavar="ORG[/USER]",
    help="Also write an MSP folder with this private key, and the environment for Fabric's own tools. Can be repeated.",
)
@click.option("--force", is_flag=True, help="Overwrite existing files.")
@options.kubeconfig
def command(
    preset: str | None,
    output: Path | None,
    offline: bool,
    identity: str | None,
    msps: tuple[str, ...],
    force: bool,
    kubeconfig: str | None,
) -> None:
    """Write connection files for applications: Fabric connection profiles, Ethereum addresses or the Indy genesis.

    For ledgers with contracts, the folder also contains a client program. For Besu and GoQuorum, ORG.env has the URLs
    with the token, the chain ID and the certificate. A private key is included only with --identity or --msp. Files
    that contain keys or tokens are readable only by you.

    \b
    Examples:
      bevel-tui connect --folder use
      bevel-tui connect --msp carrier
      bevel-tui connect -o json
    """
    from bevel_tui.views.deployment.address_access import describe_access

    preset = options.require_preset(preset)
    if (identity is not None or msps) and (offline or options.chosen_format()):
        option = "--msp" if msps else "--identity"
        raise click.UsageError(
            f"{option} saves a key from a cluster, so it cannot be used with --offline, -o text or -o json."
        )
    form = options.chosen_format()
    if offline:
        network = options.load_network(preset, decide=False)
    else:  # the addresses alone follow from the preset
        network = options.load_deployed(preset, is_required=form is None)
    if network.has_undecided_domains:
        raise BevelError(
            Code.USAGE,
            f"Network {network.name} has no addresses yet because its cluster domains are set to `auto`.",
            remedy="Deploy the network first. With --offline, specify the domains: --domain CLUSTER=DOMAIN.",
        )
    plan = _find_plan(network, kubeconfig, offline=offline)
    if form is not None:
        _print_addresses(network, plan, form)
        return
    output = output or Path(f"{network.name}-connection")
    names, missing = asyncio.run(
        write_files(network, plan, output, kubeconfig, offline=offline, identity=identity, msps=msps, force=force)
    )
    endpoints = list_deployed_endpoints(network, plan.endpoints)
    addresses = list_main_addresses(endpoints)
    if addresses:
        print_text(f"Applications connect to network {network.name} at:")
        click.echo("".join(f"  {line}\n" for line in addresses))
    access = describe_access(endpoint for endpoint in endpoints if endpoint.is_main)
    if access:
        print_text(access)
    for reason in missing:
        print_text(f"skipped: {reason}", err=True)
    print_text(f"Wrote to {output}: {', '.join(names)}")
    for name in names:
        if (output / name / "env.sh").is_file():
            print_text(f"Set up Fabric's tools: . {quoted(output / name / 'env.sh')}")
    environments = [name for name in names if name.endswith(".env")]
    if environments:
        chosen = f"{identity}.env" if f"{identity}.env" in environments else environments[0]
        print_text(f"Set ETH_RPC_URL and ETH_WS_URL: set -a; . {quoted((output / chosen).absolute())}; set +a")
    if has_contracts(network) and not (offline or missing):
        print_text(f"Run the client: cd {quoted(output)} && {find_client_command(network)}")
    if environments and not offline:
        warning = asyncio.run(describe_outdated_nodes(network, plan, kubeconfig))
        if warning:
            print_text(f"warning: {warning}", err=True)


async def describe_outdated_nodes(network: Network, plan: Plan, kubeconfig: str | None) -> str:
    """Return what to do about nodes that reject the URLs in the environment files, or "" if there are none."""
    from bevel_tui.explorer.outdated_nodes import find_outdated_organizations

    organizations = await find_outdated_organizations(network, plan.endpoints, kubeconfig)
    if not organizations:
        return ""
    correct = bevel_tui_command(network.name, "deploy --corrections").spell()
    return (
        f"The nodes of {join_names(organizations)} do not accept the token in a URL yet. "
        "Use the URLs in ethereum.json with the header `Authorization: Bearer $RPC_TOKEN`, as client.py does, "
        f"or update the nodes, which restart one at a time: {correct}"
    )


def _find_plan(network: Network, kubeconfig: str | None, *, offline: bool) -> Plan:
    """Return the deployed network's plan, or else the preset's, with a note if its ports may be wrong."""
    from bevel_tui.operations.deploy.inspection.read_running_network import read_deployed_plan

    plan = api.plan(network)
    if not any(endpoint.protocol == "tcp" and (endpoint.exposed or endpoint.node_port) for endpoint in plan.endpoints):
        return plan
    deployed = None if offline else asyncio.run(read_deployed_plan(network, kubeconfig))
    if deployed is None:
        print_text("note: The p2p ports come from the preset. A deployed network may have others.", err=True)
    return deployed or plan


def _print_addresses(network: Network, plan: Plan, form: str) -> None:
    from bevel_tui.views.deployment.address_access import describe_access, describe_token

    endpoints = list_deployed_endpoints(network, plan.endpoints)
    if form == "json":
        documents = [endpoint.model_dump(mode="json") for endpoint in endpoints]
        click.echo(json.dumps(documents, indent=2, ensure_ascii=False))
        return
    for endpoint in endpoints:
        click.echo(f"{endpoint.url}{'' if endpoint.exposed else '  (inside the cluster only)'}")
    for note in filter(None, (describe_access(endpoints), describe_token(network.name, endpoints))):
        print_text(note, err=True)


async def write_files(
    network: Network,
    plan: Plan,
    output: Path,
    kubeconfig: str | None,
    *,
    offline: bool = False,
    identity: str | None = None,
    msps: tuple[str, ...] = (),
    force: bool = False,
) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Write the connection files to a folder, and return its new entries and the reasons for any omissions.

    Raises BevelError.
    """
    from bevel_tui.explorer import connection_files, contracts, environment_files
    from bevel_tui.interop.export import files as folder
    from bevel_tui.operations.deploy.inspection.read_running_network import read_running_chain_id

    if not offline:
        network = await read_running_chain_id(network, kubeconfig)
    places = () if offline else connection_files.find_places(network, plan)
    published_texts = await api.published(network, places, kubeconfig)
    if published_texts.missing and has_contracts(network):
        with suppress(BevelError):  # `missing` already says why the certificates could not be read
            roots = await contracts.read_trusted_roots(network, kubeconfig)
            published_texts = published_texts.fill(connection_files.place_roots(plan, roots))
    machine = environment_files.read_client_machine(output)
    files = connection_files.render_files(network, plan, published_texts.texts, machine)
    missing = list(published_texts.missing)
    for name in msps:
        files |= await contracts.read_identity_files(network, _parse_identity(name), kubeconfig)
    if identity is not None:
        files |= await contracts.read_client_files(network, _parse_identity(identity), kubeconfig)
    elif not offline and has_contracts(network):
        with _note_omission(missing, "client program files"):
            files |= await contracts.read_client_files(network, None, kubeconfig)
    for name in () if offline else contracts.list_partner_folders(network):
        with _note_omission(missing, name):
            files |= await contracts.read_partner_files(network, name, kubeconfig)
    folder.write_export(output, files, {}, force=force)
    entries = {"".join(path.partition("/")[:2]) for path in files}
    return tuple(sorted(entries)), tuple(missing)


def _parse_identity(text: str) -> ClientIdentity:
    organization, _, user = text.partition("/")
    return ClientIdentity(organization, user)


@contextmanager
def _note_omission(missing: list[str], subject: str) -> Iterator[None]:
    """Add a failure to `missing` instead of raising it, because the addresses are useful without access to a cluster."""
    try:
        yield
    except BevelError as error:
        if error.code is Code.DESTRUCTIVE:  # a context points to the wrong cluster
            raise
        missing.append(f"{subject}: {error.message}")
