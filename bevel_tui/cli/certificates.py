"""`bevel-tui certificates`: lists when certificates expire."""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.records.errors import ExitCode


@click.command(cls=help_format.ClickCommand)
@options.preset
@click.option(
    "--within",
    type=options.Period(),
    metavar="PERIOD",
    help="List only certificates that expire within this period, such as 90d, 12w or 36h.",
)
@click.option(
    "--exit-code",
    "use_exit_code",
    is_flag=True,
    help="Exit with code 7 if a certificate expires in the period set by --within (default: 90d).",
)
@options.snapshot
@options.output("text", "json")
@options.kubeconfig
@options.color
def command(
    preset: str | None,
    within: float | None,
    use_exit_code: bool,
    file: Path | None,
    output: str,
    kubeconfig: str | None,
    color: str,
) -> int:
    """List a network's certificates across all its clusters, sorted by expiry date.

    Without a preset, the command lists certificates for all networks in your contexts. It reads no private keys and
    changes nothing. If you do not have permission to read Secrets, the command lists the certificates that the gateways present.
    It does not open PKCS #12 key stores.

    Exit codes: 0 on success, or 3 if no cluster could be used. With --exit-code, the command also exits with 7 if a
    certificate expires within the period, or with 3 if no expiring certificates were found but some certificates could
    not be read.

    \b
    Examples:
      bevel-tui certificates my-network.yaml
      bevel-tui certificates --within 60d --exit-code     for a cron job
    """
    from bevel_tui.cli.output import certificates
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.cli.output.pager import paged
    from bevel_tui.diagnosis.certificate_list import SOON

    networks, contexts, namespaces = options.choose_scope(file, preset, is_required=True)
    if file is not None:
        expiry = api.expiry(api.load_snapshot(file))
    else:
        expiry = asyncio.run(api.certificates(networks, contexts, kubeconfig=kubeconfig, namespaces=namespaces))
    if output == "json":
        sys.stdout.write(certificates.to_json(expiry, within) + "\n")
    else:
        with paged():
            certificates.text(results(colour=color), expiry, within)
    if use_exit_code and expiry.within(SOON if within is None else within):
        return ExitCode.FINDINGS
    return ExitCode.CLUSTER if expiry.missing and (use_exit_code or not expiry.certificates) else ExitCode.OK
