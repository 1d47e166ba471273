"""Explain a 401 caused by an expired client certificate, since the API server does not give a reason."""

from __future__ import annotations

from datetime import UTC, datetime

from bevel_tui.clusters.kube.api_errors import AccessError
from bevel_tui.clusters.kube.exec_plugins import Credential
from bevel_tui.diagnosis.preflight.access import check_client_certificate
from bevel_tui.records.errors import Code


def raise_if_expired(context: str, rejected: Credential) -> None:
    """Raise AccessError if the rejected credential is an expired client certificate with no token."""
    if rejected.pair is None or rejected.token:
        return
    problem = check_client_certificate(rejected.pair[0], datetime.now(UTC))
    if problem is not None and problem.severity == "error":
        message = f"Access to the cluster in context {context!r} was denied: {problem.cause}."
        raise AccessError(Code.ACCESS_DENIED, "certificate-expired", message, remedy=problem.remedy)
