"""`bevel-tui dns`: prints the DNS records to create."""

from __future__ import annotations

import asyncio
import sys
from typing import TYPE_CHECKING, Literal

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.records.errors import ExitCode

if TYPE_CHECKING:
    from bevel_tui.reachability.dns.record_formats import Form

#: A copy of `api.dns_forms`, which is too slow to import here. A test keeps the two in sync.
FORMS = ("table", "zone", "route53", "azure", "gcp", "digitalocean", "external-dns", "nsupdate", "terraform")
PROVIDERS = ("aws", "azure", "gcp", "digitalocean")


@click.command(cls=help_format.ClickCommand)
@options.preset
@options.output(*FORMS, "json")
@click.option("--cluster", metavar="NAME", help="Show only the records for this cluster's domain.")
@click.option(
    "--zone", metavar="NAME", help="Show only the records in this DNS zone, or name a zone that cannot be looked up."
)
@click.option(
    "--provider",
    type=click.Choice(PROVIDERS),
    help="Cloud provider for -o terraform. Default: the zone's provider, or else the cluster's.",
)
@options.kubeconfig
@options.color
def command(
    preset: str | None,
    output: Form | Literal["json"],
    cluster: str | None,
    zone: str | None,
    provider: str | None,
    kubeconfig: str | None,
    color: str,
) -> int:
    """Show the DNS records to create, in your DNS provider's format.

    The table also shows the current response from each name server. The exit code is 5 if a domain does not resolve to
    its gateway.

    \b
    Examples:
      bevel-tui dns my-network.yaml               the records and their state
      bevel-tui dns my-network.yaml -o zone       lines for a zone file
      bevel-tui dns my-network.yaml -o terraform  resources for your cloud
    """
    from bevel_tui.cli.output import dns
    from bevel_tui.cli.output.choose_renderer import results

    network = options.load_deployed(preset)
    if cluster is not None and cluster not in {network_cluster.name for network_cluster in network.clusters}:
        raise click.UsageError(f"The preset has no cluster named {cluster}.")
    domain_states = asyncio.run(api.domains(network, api.RunOptions(kubeconfig=kubeconfig, journal=False)))
    states = []
    for state in domain_states:
        if cluster in (None, state.cluster):
            needs_records = not network.has_address_names(network.cluster(state.cluster))
            states.append(state if needs_records else state.model_copy(update={"records": (), "changes": ()}))
    if zone is not None:
        states = dns.select_zone(states, zone.lower().rstrip("."))
    if output == "json":
        sys.stdout.write(dns.to_json(states, network=network.name) + "\n")
    elif output == "table":
        dns.print_table(results(colour=color), states)
    else:
        dns.print_changes(states, output, provider)
    return ExitCode.OK if all(state.ready for state in states) else ExitCode.UNREACHABLE
