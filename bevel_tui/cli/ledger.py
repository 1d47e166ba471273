"""`bevel-tui ledger`: shows a ledger's block heights, blocks and transactions."""

from __future__ import annotations

import asyncio
import json
import sys
import time
from contextlib import aclosing, suppress
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.run_settings import read_appearance
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from bevel_tui.records.remedy import advise

if TYPE_CHECKING:
    from bevel_tui.cli.output.text_stream import TextStream
    from bevel_tui.network.model import Network

#: How many blocks to show without --since.
BLOCKS = 20


@click.command(cls=help_format.ClickCommand)
@click.argument("entry", metavar="[BLOCK|TRANSACTION]", required=False)
@options.preset
@click.option("-f", "--follow", is_flag=True, help="Keep printing new blocks until you press Ctrl+C.")
@click.option(
    "--since", type=options.Duration(), metavar="TIME", help="Show only blocks created within this period, such as 10m."
)
@click.option("--channel", default="", metavar="NAME", help="Show only this channel (for ledgers that use channels).")
@click.option(
    "--organization",
    default="",
    metavar="ORG",
    help="Show only this organization's nodes, blocks and transactions.",
)
@options.output("text", "json", text="With --follow, JSON output contains one object per line.")
@options.kubeconfig
@options.color
def command(entry: str | None, preset: str | None, **given: Any) -> int:
    """Show each node's block height and the latest blocks and transactions.

    In a terminal, the command opens a live view of the ledger. If you specify a block number, block hash or transaction
    ID, the command prints that block or transaction. It changes nothing, unless you send a transaction from the view.

    Without a preset, the command reads the network in your contexts.
    Exit codes: 0 success, 5 no node responded, 3 no cluster could be used.

    \b
    Examples:
      bevel-tui ledger                             the network in your contexts
      bevel-tui ledger --preset my-network.yaml --since 1h -o json
      bevel-tui ledger --preset my-network.yaml --follow
      bevel-tui ledger 1234                        block 1234
    """
    arguments = LedgerArguments(**given)
    if entry is not None and (arguments.follow or arguments.since is not None):
        raise click.UsageError("--follow and --since apply only to lists. Omit them to print one block or transaction.")
    network = options.load_deployed(preset, is_required=True)
    _require_known_names(network, arguments)
    if entry is not None:
        return asyncio.run(_print_entry(network, entry, arguments))
    is_plain = arguments.output == "text" and not arguments.follow and arguments.since is None
    if is_plain and options.can_show_screens():
        return _open_screen(network, arguments)
    return asyncio.run(_print_ledger(network, arguments))


@dataclass(frozen=True, slots=True, kw_only=True)
class LedgerArguments:
    """The command-line options of `bevel-tui ledger`."""

    follow: bool
    since: float | None
    channel: str
    organization: str
    output: str
    kubeconfig: str | None
    color: str


def _require_known_names(network: Network, arguments: LedgerArguments) -> None:
    """Raise BevelError if --organization is not one of the network's organizations."""
    names = [organization.name for organization in network.organizations]
    if arguments.organization and arguments.organization not in names:
        message = f"Network {network.name} has no organization named {arguments.organization}."
        raise BevelError(Code.USAGE, message, remedy=f"Use one of: {', '.join(names)}.")


async def _print_entry(network: Network, name: str, arguments: LedgerArguments) -> int:
    from bevel_tui.cli.output import ledger
    from bevel_tui.cli.output.choose_renderer import results

    entry = await api.open_ledger_entry(network, name, channel=arguments.channel, kubeconfig=arguments.kubeconfig)
    if entry is None:
        raise BevelError(
            Code.USAGE,
            f"The ledger in network {network.name} has no block or transaction {name}.",
            remedy=advise(
                "Use a block number, block hash or transaction ID. To list recent blocks and transactions, run ",
                next_command("ledger"),
                ".",
            ),
        )
    if arguments.output == "json":
        sys.stdout.write(json.dumps({"version": ledger.JSON_VERSION, **ledger.to_data(entry)}, indent=2) + "\n")
    else:
        ledger.write_entry(results(colour=arguments.color), entry)
    return ExitCode.OK


def _open_screen(network: Network, arguments: LedgerArguments) -> int:
    appearance = read_appearance()
    from bevel_tui.ui.app import BevelApp
    from bevel_tui.ui.dashboard.ledger_screen import LedgerScreen

    screen = LedgerScreen(
        network,
        kubeconfig=arguments.kubeconfig,
        channel=arguments.channel,
        organization=arguments.organization,
        find_simulated=partial(_has_simulated_cluster, network, arguments.kubeconfig),
    )
    with api.terminal_taken():
        return BevelApp(screen, **appearance).run() or 0


async def _has_simulated_cluster(network: Network, kubeconfig: str | None) -> bool:
    with suppress(BevelError):
        async with aclosing(api.look(kubeconfig, [cluster.context for cluster in network.clusters])) as rows:
            return any([row.simulated async for row in rows])
    return False


async def _print_ledger(network: Network, arguments: LedgerArguments) -> int:
    """Print heights and blocks, continuing until Ctrl+C with --follow, and return the exit code."""
    from bevel_tui.cli.output import ledger
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.explorer.explorer_rows import LedgerView

    view = LedgerView(arguments.organization, keeps_all=arguments.output == "json" and not arguments.follow)
    printer = results(colour=arguments.color)
    since = None if arguments.since is None else time.time() - arguments.since
    query = LedgerQuery(blocks=BLOCKS, since=since, channel=arguments.channel, follow=arguments.follow)
    if arguments.follow and arguments.output == "json":
        ledger.write_start(printer, network.name, network.platform.type)

    async def read() -> None:
        async with aclosing(api.follow_ledger(network, query, kubeconfig=arguments.kubeconfig)) as entries:
            async for given_entry in entries:
                entry = view.apply(given_entry)
                if entry is not None:
                    _print_update(printer, entry, arguments)

    with cancel_on_signals() as cancel:
        await cancel.unless_stopped(read())
    if arguments.output == "json" and not arguments.follow:
        printer.raw(ledger.to_document(view, network.name, network.platform.type))
    elif arguments.output == "text":
        ledger.write_heights(printer, view)
        printer.line(view.describe_state(time.time()))
    has_response = any(not height.problem for height in view.heights.values())
    return ExitCode.OK if has_response else ExitCode.UNREACHABLE


def _print_update(printer: TextStream, entry: LedgerBlock | NodeHeight, arguments: LedgerArguments) -> None:
    from bevel_tui.cli.output import ledger

    if arguments.output == "json":
        if arguments.follow:
            ledger.write_data(printer, entry)
    elif isinstance(entry, LedgerBlock):
        ledger.write_block(printer, entry)
    elif arguments.follow and entry.problem:
        ledger.write_problem(printer, entry)
