"""A Job that connects to a server with TLS until the server shows an expected certificate.

Its image needs sh and openssl.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.restricted_job import SCRATCH, read_reports, restricted_job
from bevel_tui.records.text.shell import read_script

#: the value of the Job's label for its purpose
ROLE_SHOWN = "shown-certificate"
CONTAINER = "shown-certificate"
#: seconds that the server has to show the certificate
PATIENCE = 180

_SCRIPT = read_script(__file__, "wait_for_certificate_job.sh")


def job(
    name: str,
    namespace: str,
    labels: Mapping[str, str],
    image: str,
    *,
    server: str,
    fingerprint: str,
    pod: Object | None = None,
) -> MutableObject:
    """The Job as JSON. `server` is ``host:port``, and `fingerprint` the certificate's SHA-256 in hex. `pod` is added to
    the pod's spec."""
    return restricted_job(
        name,
        namespace,
        {**labels, ROLE: ROLE_SHOWN},
        container=CONTAINER,
        image=image,
        script=_SCRIPT,
        arguments=[server, fingerprint],
        environment={"PATIENCE": str(PATIENCE)},
        memory="64Mi",
        deadline=PATIENCE + 120,
        volumes=[SCRATCH],
        pod=pod,
    )


def read_refusal(lines: Iterable[str]) -> str | None:
    """The reason why the server does not show the certificate, from the Job's log. None if it does."""
    return next((reason.strip() for kind, reason in read_reports(lines) if kind == "refused"), None)
