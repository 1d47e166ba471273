"""`bevel-tui bundle`: writes a support archive without secrets."""

from __future__ import annotations

import sys
from datetime import UTC, datetime
from pathlib import Path

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.diagnose import explain_failed_write, get_snapshot
from bevel_tui.cli.output.text_stream import print_text


@click.command(cls=help_format.ClickCommand)
@options.preset
@options.snapshot
@click.option(
    "--to",
    "path",
    metavar="FILE",
    type=click.Path(path_type=Path),
    help="Archive file to write. Default: a timestamped file name.",
)
@click.option("--no-checks", is_flag=True, help="Skip the reachability checks.")
@options.kubeconfig
def command(
    preset: str | None,
    file: Path | None,
    path: Path | None,
    no_checks: bool,
    kubeconfig: str | None,
) -> None:
    """Write a support archive with a snapshot, findings, events, logs, checks, plan and versions. Secrets are
    masked.

    REDACTED.txt in the archive lists what was masked. The command does not upload or change anything.

    \b
    Examples:
      bevel-tui bundle
    """
    snapshot, _ = get_snapshot(file, preset, kubeconfig, probe=not no_checks)
    stamp = datetime.fromtimestamp(snapshot.taken, UTC).strftime("%Y%m%d-%H%M%S")
    target = path or Path(f"bevel-tui-bundle-{stamp}.tar.gz")
    with explain_failed_write(target):
        names = api.bundle(snapshot, target)
    sys.stdout.write(f"{target}\n")
    print_text(
        f"{len(names)} files, secrets masked. Before you send the archive, read the included REDACTED.txt.", err=True
    )
