"""`bevel-tui renew`: renews the certificates of a running network, one node at a time."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import aclosing
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.confirmation import confirm, describe_contexts
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.records.renewal import Renewal


@click.command(cls=help_format.ClickCommand)
@options.preset
@click.option(
    "--within",
    type=options.Period(),
    default="90d",
    show_default=True,
    metavar="PERIOD",
    help="Renew certificates that expire within this period.",
)
@click.option("--ca", is_flag=True, help="Also renew the CA certificates, regardless of when they expire.")
@click.option(
    "--new-key",
    "new_keys",
    metavar="[ORGANIZATION/]USER",
    multiple=True,
    help="Replace this user's keys and revoke their certificates, without renewing anything else. Repeatable.",
)
@click.option("--dry-run", is_flag=True, help="Show what would be renewed without making changes.")
@click.option(
    "--allow-destructive",
    metavar="NAME",
    multiple=True,
    help="With `ledger-pause`, restart nodes that the ledger cannot spare while an organization is absent.",
)
@options.kubeconfig
@options.yes
@options.output("text", "jsonl")
@options.color
def command(
    preset: str | None,
    within: float,
    ca: bool,
    new_keys: tuple[str, ...],
    dry_run: bool,
    allow_destructive: tuple[str, ...],
    kubeconfig: str | None,
    yes: bool,
    output: str,
    color: str,
) -> None:
    """Renew a running network's certificates. Keys change only with --new-key.

    bevel-tui restarts the nodes that use a new certificate, one at a time. Nodes that are already down go first.
    If a Fabric node does not rejoin its channels, its old certificate is restored, and the renewal stops.
    The next run resumes an interrupted renewal.

    In a Fabric network, no certificate can outlive its CA. If a CA certificate expires in less than 18 months,
    bevel-tui renews that certificate first and replaces it in the channels. In Fabric 2.2, only organizations with
    orderers can replace it in the system channel. Corda's node certificates and their CAs are not renewed.

    \b
    Examples:
      bevel-tui renew --dry-run
      bevel-tui renew --within 60d --yes
      bevel-tui renew --ca --as carrier
      bevel-tui renew --new-key carrier/clerk
    """
    if ca and new_keys:
        raise click.UsageError("Use either --ca or --new-key.")
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.platforms.registry import platform
    from bevel_tui.renewal.progress_text import describe_renewal, list_next_steps, list_renewal_pauses

    network = options.load_deployed(preset)

    printer = results(colour=color)

    def print_renewal(renewal: Renewal) -> None:
        if output == "jsonl":
            printer.raw(renewal.model_dump_json())
        else:
            printer.line(*describe_renewal(renewal))

    async def renew() -> list[str]:
        """Run the renewal, and return the closing messages."""
        record = platform(network.platform.type)
        if record.certificates() is None and not new_keys:
            return [f"There is nothing to renew: {record.title} uses keys that never expire."]
        due = await api.due_renewals(network, within, authorities=ca, new_keys=new_keys, kubeconfig=kubeconfig)
        if not due:
            return [f"None of your certificates expires within {within / 86400:g} days, so there is nothing to renew."]
        work = [renewal for renewal in due if renewal.state == "due"]
        if dry_run or not work:
            for renewal in due:
                print_renewal(renewal)
            if not dry_run:
                _require_all_renewed(due)
            return []
        confirm(_format_question(network, work, new_keys), yes=yes, details=list_renewal_pauses(network, work))
        with cancel_on_signals() as cancel:
            run = api.renew(
                network,
                within,
                authorities=ca,
                new_keys=new_keys,
                kubeconfig=kubeconfig,
                cancel=cancel,
                allow_destructive=allow_destructive,
                warn=lambda notice: print_text(f"Warning: {notice.text}", err=True),
            )
            renewed = []
            try:
                async with aclosing(run) as renewals:
                    async for renewal in renewals:
                        print_renewal(renewal)
                        if renewal.state == "renewed":
                            renewed.append(renewal)
                _require_all_renewed(due)
            except BevelError:
                if renewed and output == "text":
                    for sentence in list_next_steps(network, renewed):
                        printer.line(sentence)
                raise
        return _describe_success(network, work, new_keys, is_complete=work == list(due))

    sentences = asyncio.run(renew())
    unselected = [one.name for one in network.organizations if not one.managed]
    if unselected and not new_keys and platform(network.platform.type).certificates() is not None:
        sentences.append(f"This run did not check the certificates of {join_names(unselected)}.")
    for sentence in sentences:
        if output == "text":
            printer.line(sentence)


def _format_question(network: Network, work: list[Renewal], new_keys: tuple[str, ...]) -> str:
    if new_keys:
        users = join_names(f"{user.organization}/{user.name}" for user in work)
        return f"Revoke all certificates of {users} in {describe_contexts(network)}, and create new keys?"
    identities = "1 identity" if len(work) == 1 else f"{len(work)} identities"
    return (
        f"Renew {identities} of network {network.name} in {describe_contexts(network)}, "
        "and restart the affected nodes one at a time?"
    )


def _require_all_renewed(reports: Sequence[Renewal]) -> None:
    """Raise BevelError if a due certificate is one that bevel-tui cannot renew, so that a scheduled job fails."""
    left = [report for report in reports if report.state == "left" and not report.is_reminder]
    names = [f"{report.organization}/{report.name}" for report in left]
    if names:
        raise BevelError(
            Code.STEP_FAILED,
            f"bevel-tui cannot renew the certificates of {join_names(names)}, although they are due.",
            remedy='Follow the advice in the lines marked "not renewed", and run the same command again.',
        )


def _describe_success(
    network: Network, work: list[Renewal], new_keys: tuple[str, ...], *, is_complete: bool
) -> list[str]:
    from bevel_tui.renewal.progress_text import list_next_steps

    if new_keys:
        users = join_names(f"{user.organization}/{user.name}" for user in work)
        return [
            f"bevel-tui replaced the keys of {users}, and revoked the old certificates.",
            f"Next, give applications the new keys (`{next_command('connect').spell()}`), and make a new backup.",
        ]
    exception = "" if is_complete else ', except those marked "not renewed"'
    summary = f"bevel-tui renewed all certificates that expire within the specified period{exception}."
    return [summary, *list_next_steps(network, work)]
