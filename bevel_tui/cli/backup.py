"""`bevel-tui backup`: saves keys, genesis, certificates and the volumes that a recovery needs, encrypted to a public key."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Literal

import click

from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.confirmation import ask, can_prompt, confirm, describe_contexts
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.output.text_stream import print_text

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


@click.command(cls=help_format.ClickCommand)
@options.preset
@click.option(
    "--to",
    "recipients",
    metavar="PUBLIC-KEY",
    multiple=True,
    help="Public key for encryption: an age key (age1...), an SSH key (ssh-ed25519 ...), or a file that lists keys. Repeatable.",
)
@click.option(
    "--new-key",
    metavar="FILE",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Create a private key in this file, and encrypt the backup for it. Never overwrites a file.",
)
@click.option(
    "--folder",
    "-o",
    "--output",
    "folder",
    metavar="FOLDER",
    type=options.PlaceOrFormat(flag="--folder", file_okay=False),
    default=Path(),
    help="Folder for the backups. Default: the current folder.",
)
@click.option(
    "--volumes",
    type=click.Choice(["needed", "copy", "snapshot", "none"]),
    help="Which volumes to save: those that a recovery needs, copies or VolumeSnapshots of all, or none. Snapshots need a "
    "storage driver that supports them. Each node stops while it is saved. Default: needed, but with --yes or without a "
    "terminal, no node is stopped.",
)
@click.option(
    "--release",
    "releases",
    metavar="RELEASE",
    multiple=True,
    help="Save volumes only for this release, for example supplychain-ca. With --volumes needed, save them as well. Repeatable.",
)
@options.vault
@options.kubeconfig
@options.yes
@options.color
def command(
    preset: str | None,
    recipients: tuple[str, ...],
    new_key: Path | None,
    folder: Path,
    volumes: Literal["none", "needed", "snapshot", "copy"] | None,
    releases: tuple[str, ...],
    vault: str | None,
    kubeconfig: str | None,
    yes: bool,
    color: str,
) -> None:
    """Save your organizations' keys, genesis and certificates in one file per organization, encrypted with your public key.

    To create a key pair, add `--new-key key.txt`, or run `age-keygen -o key.txt`. Keep the private key elsewhere: only
    `bevel-tui restore` needs it. The backup also includes the volumes that hold the only copy of some data, such as a Corda
    node's database, or a ledger that runs in one cluster. If saving them pauses writes, the command asks first. A scheduled
    job needs `--volumes needed --yes` to stop nodes.

    A backup never overwrites an earlier one. If an organization, a key, or a needed or requested volume is missing, the command saves
    everything else and exits with an error.

    Copying volumes needs any proxy to pass WebSockets. For a stopped network with a private registry, the registry's
    credentials must be in your environment.

    \b
    Examples:
      bevel-tui backup --to age1...
      bevel-tui backup --to ~/.ssh/id_ed25519.pub
      bevel-tui backup --to age1... --volumes needed --yes
    """
    from bevel_tui.backup.backup_folder import BackupOptions, create_key, read_recipients, write_backups
    from bevel_tui.cli.output.choose_renderer import results

    if not recipients and new_key is None:
        raise click.UsageError("Missing option '--to'. If you have no key yet, use --new-key FILE.")
    if releases and volumes in {None, "none"}:
        raise click.UsageError("--release requires --volumes.")
    network = options.load_deployed(preset)
    keys = read_recipients(recipients) if recipients else []  # fail before contacting any cluster
    if volumes in {"copy", "snapshot"} or (volumes == "needed" and not can_prompt()):
        _confirm_stops(network, releases, yes=yes)
    if new_key is not None:
        key_file, public_key = create_key(new_key)
        keys.append(public_key)
        print_text(f"Created private key {key_file}. A restore needs it, so store it apart from the backup.", err=True)
        print_text(f"For later backups, use: --to {public_key}", err=True)
    named_context = options.find_named_context()
    backup_options = BackupOptions(
        recipients=keys,
        folder=folder,
        volumes=volumes,
        releases=releases,
        vault=vault,
        kubeconfig=kubeconfig,
        retired_contexts=(named_context,) if named_context else (),
    )

    async def ask_to_pause(notes: Sequence[str]) -> bool:
        return ask(f"Save these volumes of network {network.name} now?", notes)

    async def back_up() -> None:
        with cancel_on_signals() as cancel:
            await write_backups(
                network,
                backup_options,
                cancel,
                tell=results(colour=color).line,
                warn=partial(print_text, err=True),
                ask=ask_to_pause if can_prompt() and not yes else None,  # a scheduled job may have a terminal
            )

    asyncio.run(back_up())


def _confirm_stops(network: Network, releases: Sequence[str], *, yes: bool) -> None:
    from bevel_tui.backup.decide.backup_notes import describe_pauses
    from bevel_tui.network.ledger.stop_rule import list_stoppable_nodes

    stopped_nodes = ", ".join(releases) or "all running nodes with volumes"
    place = f"network {network.name} in {describe_contexts(network)}"
    own_nodes = [node for node in list_stoppable_nodes(network) if node.managed]
    notes = describe_pauses(network, [node.id for node in own_nodes if not releases or node.release in releases])
    question = f"Save the volumes of {place}? This stops {stopped_nodes}."
    confirm(question, yes=yes, details=tuple(note.strip() for note in notes))
