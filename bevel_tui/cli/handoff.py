"""`bevel-tui handoff`: creates signing keys, and exports, imports and shows bundles. Results go to stdout, so that they can be piped."""

from __future__ import annotations

import asyncio
import hmac
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.confirmation import confirm
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.records.commands import DEPLOY
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.printable import printable

if TYPE_CHECKING:
    from bevel_tui.clusters.state.bundle_file import Bundle
    from bevel_tui.operations.deploy.handoff.create_keys import KeyChange


@click.group(cls=help_format.ClickGroup)
def command() -> None:
    """Work with other operators who deploy their own parts of the same preset.

    With `consortium.exchange` in the preset, you only need `key`, because `deploy` then delivers the bundles.

    \b
    Examples:
      bevel-tui handoff key --preset my-network.yaml --as carrier
      bevel-tui handoff export --preset my-network.yaml --for carrier
      bevel-tui handoff import from-carrier.handoff.yaml --preset my-network.yaml
    """


@command.command("key")
@options.preset
@click.option("--rotate", is_flag=True, help="Change to a new key that the old one signs. The preset stays as it is.")
@click.option("--replace", is_flag=True, help="Discard a leaked key. The other operators must agree on the new one.")
@options.yes
@options.kubeconfig
def create_key(preset: str | None, rotate: bool, replace: bool, yes: bool, kubeconfig: str | None) -> None:
    """Create your organization's signing key in its cluster, and print its entry for the preset. An existing key is kept.

    \b
    Examples:
      bevel-tui handoff key --preset my-network.yaml --as carrier
    """
    if rotate and replace:
        raise click.UsageError("--rotate cannot be combined with --replace.")
    network = options.load_network(preset, decide=False)
    if replace:
        loss = "The others reject your bundles until they have all deployed a preset with the new key."
        confirm("Discard your signing key?", yes=yes, details=(loss,))
    change: KeyChange = "rotate" if rotate else "replace" if replace else "create"
    keys = asyncio.run(api.create_signing_keys(network, change, api.RunOptions(kubeconfig=kubeconfig, journal=False)))
    # These lines are pasted into a preset, so they are not wrapped.
    if keys[0].consortium_id:
        note = "already in your preset" if network.consortium else "all copies of the preset need the same"
        click.echo(f"consortium:\n  id: {keys[0].consortium_id}  # {note}")
    click.echo("organizations:")
    for key in keys:
        click.echo(f"  - name: {key.organization}\n    signing_key: {key.public_key}")
    for key in keys:
        verb = "Created" if key.is_new else "Found"
        print_text(f"{verb} the signing key of {key.organization} in its cluster.", err=True)
    if not all(key.is_agreed for key in keys):
        print_text("Add these fields to the preset, and agree on it over a channel that you trust.", err=True)
        print_text("Take a backup after you have deployed it, so that you can restore the key.", err=True)
    elif rotate:
        print_text(f"Take a new backup. The other operators accept the key after: {DEPLOY.spell()}", err=True)


_bundle = click.argument("bundle", type=click.Path(path_type=Path))


@command.command("export")
@options.preset
@click.option(
    "--for",
    "receivers",
    metavar="ORG",
    multiple=True,
    required=True,
    help="Organization that receives the handoff bundle. Repeatable.",
)
@click.option(
    "--file",
    "-o",
    "--output",
    "output",
    type=options.PlaceOrFormat(),
    metavar="FILE",
    help="Handoff bundle file to write. Default: NETWORK-for-ORG.handoff.yaml in the current folder.",
)
@options.kubeconfig
def export_bundle(preset: str | None, receivers: tuple[str, ...], output: Path | None, kubeconfig: str | None) -> None:
    """Write a bundle for other operators, with all public data that is available so far.

    \b
    Examples:
      bevel-tui handoff export --preset my-network.yaml --for carrier
    """
    from bevel_tui.clusters.state.bundle_file import save_bundle

    network = options.load_network(preset)
    bundle = asyncio.run(api.hand_over(network, receivers, api.RunOptions(kubeconfig=kubeconfig, journal=False)))
    path = output or Path(f"{network.name}-for-{'-'.join(bundle.receivers)}.handoff.yaml")
    save_bundle(bundle, path)
    _write_lines(*_describe_bundle(bundle), f"written to {path}")
    if bundle.pending:
        _write_lines(
            "Export again when the remaining material is ready. The next handoff bundle will also include this material."
        )
    if bundle.signatures:
        _write_lines("Send the file. It is signed, so any channel will do.")
    else:
        _write_lines("Send the file. Give the recipient the digest over a separate channel, such as a phone call.")


@command.command("import")
@options.preset
@_bundle
@click.option(
    "--digest",
    metavar="SHA256",
    help="Digest that you received from the sender of an unsigned bundle. A bundle with a different digest is rejected.",
)
@click.option(
    "--allow-destructive",
    metavar="genesis",
    multiple=True,
    help="Accept a genesis that differs from the one you imported earlier.",
)
@options.kubeconfig
def import_bundle(
    preset: str | None,
    bundle: Path,
    digest: str | None,
    allow_destructive: tuple[str, ...],
    kubeconfig: str | None,
) -> None:
    """Check a bundle against your plan and store it in your clusters. Any run that is waiting for the bundle then continues.

    \b
    Examples:
      bevel-tui handoff import from-carrier.handoff.yaml --preset my-network.yaml
    """
    network = options.load_network(preset)
    opened_bundle = api.open_bundle(bundle)
    if digest is not None and not hmac.compare_digest(opened_bundle.digest.encode(), digest.strip().lower().encode()):
        raise BevelError(
            Code.HANDOFF_REFUSED,
            f"The digest of {bundle} is {opened_bundle.digest}, which differs from --digest.",
            remedy="Nothing was imported. Ask the sender for the correct digest.",
        )
    run_options = api.RunOptions(kubeconfig=kubeconfig, allow_destructive=allow_destructive, journal=False)
    import_result = asyncio.run(api.take_over(network, opened_bundle, run_options))
    for note in import_result.notes:
        print_text(f"warning: {note}", err=True)
    _write_lines(*_describe_bundle(opened_bundle))
    targets = ", ".join(import_result.stored)
    if import_result.changed:
        _write_lines(f"imported into {targets}")
    else:
        _write_lines(f"nothing new: the handoff bundle is already stored in {targets}")
    _write_lines(f"A waiting deployment continues automatically. To start a deployment: {DEPLOY.spell()}")


@command.command("show")
@options.preset
@_bundle
def show_bundle(preset: str | None, bundle: Path) -> None:
    """Show the contents of a bundle. With --preset, also show whether your plan needs the bundle. The command changes nothing.

    \b
    Examples:
      bevel-tui handoff show from-carrier.handoff.yaml
    """
    opened_bundle = api.open_bundle(bundle, options.load_network(preset) if preset is not None else None)
    _write_lines(*_describe_bundle(opened_bundle, values=True))
    if preset is not None:
        is_signed = bool(opened_bundle.signatures)
        _write_lines("Its signatures are valid." if is_signed else "Your plan needs this handoff bundle.")


def _describe_bundle(bundle: Bundle, *, values: bool = False) -> list[str]:
    lines = [
        f"Handoff bundle for network {printable(bundle.network)} ({printable(bundle.platform)})",
        f"  from {printable(', '.join(bundle.senders))} to {printable(', '.join(bundle.receivers))}, created "
        f"{bundle.created:%Y-%m-%d %H:%M:%S} UTC",
    ]
    for item in bundle.items:
        source = f"{item.source.kind} {item.source.namespace}/{item.source.name}"
        lines.append(f"  {printable(item.handoff)}: {printable(source)}")
        if values:
            sizes = ", ".join(f"{printable(key)} ({len(value)} bytes)" for key, value in item.values().items())
            lines += [f"      {sizes}", f"      {item.sha256}"]
    lines += [f"  done: {printable(name)}" for name in bundle.done]
    lines += [f"  address of cluster {printable(name)}: {address}" for name, address in bundle.addresses.items()]
    lines += [f"  not ready yet: {printable(name)}" for name in bundle.pending]
    return [*lines, f"  {bundle.digest}"]


def _write_lines(*lines: str) -> None:
    for line in lines:
        print_text(line)
