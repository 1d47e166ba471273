"""A Job that connects to a server with TLS until the server shows an expected certificate.

Its image needs sh and openssl.
"""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.platforms.common.renewal.script_job import ScriptJob
from bevel_tui.records.restricted_job import read_reports
from bevel_tui.records.text.shell import read_script

#: seconds that the server has to show the certificate
PATIENCE = 180


def build_job(server: str, fingerprint: str) -> ScriptJob:
    """`server` is ``host:port``, and `fingerprint` the certificate's SHA-256 in hex."""
    return ScriptJob(
        role="shown-certificate",
        script=read_script(__file__, "wait_for_certificate_job.sh"),
        arguments=[server, fingerprint],
        seconds=PATIENCE + 120,
        environment={"PATIENCE": str(PATIENCE)},
    )


def read_refusal(lines: Iterable[str]) -> str | None:
    """The reason why the server does not show the certificate, from the Job's log. None if it does."""
    return next((reason.strip() for kind, reason in read_reports(lines) if kind == "refused"), None)
