"""A Job that repeatedly connects to a TLS server until it presents the expected certificate.

The Job's image must include sh and openssl.
"""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.kubernetes_objects.restricted_job import read_reports
from bevel_tui.platforms.common.certificates.script_job import ScriptJob
from bevel_tui.text.shell import read_script

#: seconds to wait for the server to present the certificate
TIMEOUT_SECONDS = 180


def build_job(server: str, fingerprint: str) -> ScriptJob:
    """Build the Job that waits for `server` (``host:port``) to present the certificate with the hex SHA-256
    `fingerprint`.
    """
    return ScriptJob(
        role="shown-certificate",
        script=read_script(__file__, "wait_for_certificate_job.sh"),
        arguments=[server, fingerprint],
        seconds=TIMEOUT_SECONDS + 120,
        environment={"PATIENCE": str(TIMEOUT_SECONDS)},
    )


def read_refusal(lines: Iterable[str]) -> str | None:
    """Parse the Job's log for the reason why the server did not present the certificate.

    Return None if it did present it.
    """
    return next((reason.strip() for kind, reason in read_reports(lines) if kind == "refused"), None)
