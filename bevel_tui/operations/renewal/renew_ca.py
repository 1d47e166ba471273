"""Renew the certificate of an organization's CA. Only its expiry date changes."""

from __future__ import annotations

import time
from collections.abc import AsyncGenerator, Sequence
from dataclasses import replace
from datetime import UTC, datetime

from bevel_tui.operations.renewal.certificate_copies import replace_copies
from bevel_tui.operations.renewal.node_replacements import replace_pod
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal, reread_secrets
from bevel_tui.operations.renewal.renewal_jobs import change_ledger_configuration, sign_with_ca
from bevel_tui.operations.renewal.secret_data import encode_certificate, patch_secret, patch_secret_and_vault
from bevel_tui.plan.running.organization_certificates import CA_PERIOD, UNFINISHED, read_expiry, renewal_error
from bevel_tui.platforms.common.renewal.extend_certificate import LongerCertificate, lifetime
from bevel_tui.platforms.common.renewal.renewal_records import BEFORE, CertificateChange
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import ObjectRef


async def renew_authority(
    org: OrganizationRenewal, everywhere: Sequence[OrganizationRenewal]
) -> AsyncGenerator[Renewal, None]:
    """Renew one CA. `everywhere` are the organizations whose namespaces may contain copies of its certificate.

    The ledger's configuration is changed first, so that it accepts the nodes' old and new certificates alike. The old
    certificate stays in the Secret until the end, so that a later run can continue. Raises BevelError.
    """
    platform_renewal, data = org.own, "tls.crt"
    if org.known.ca_before is None:
        if read_expiry(org.known.ca) < time.time():
            reason = "has expired, so its nodes can no longer connect. Renewing the CA requires a working ledger."
            raise renewal_error(f"The CA certificate of {org.organization.name} {reason}")
        old, period = org.known.ca, org.ca_period or lifetime(org.known.ca)
        renewal_time = datetime.now(UTC).replace(microsecond=0)
        new = (await sign_with_ca(org, [LongerCertificate(old, renewal_time + period)]))[0]
        annotations = {CA_PERIOD: f"{period.total_seconds():.0f}", UNFINISHED: renewal_time.isoformat()}
        await patch_secret_and_vault(
            org,
            platform_renewal.CA_SECRET,
            {data: encode_certificate(new), data + BEFORE: encode_certificate(old)},
            annotations,
        )
        org.known, org.ca_renewed = replace(org.known, ca=new, ca_before=old), True
    old, new = org.known.ca_before or b"", org.known.ca
    yield org.report_ca("enrolled")
    places = await change_ledger_configuration(org, CertificateChange("replace", old=old, new=new))
    yield org.report_ca("published", ", ".join(places))
    await replace_pod(org.access, org.namespace, platform_renewal.authority_workload(org.network, org.organization))
    from_git: list[str] = []
    for copy_holder in everywhere:
        from_git += await replace_copies(copy_holder.access, copy_holder.namespace, ("ConfigMap",), old, new)
    await patch_secret_and_vault(org, platform_renewal.CA_SECRET, {data + BEFORE: None})
    await reread_secrets(org)
    yield org.report_ca("renewed", f"also replace its certificate in Git: {', '.join(from_git)}" if from_git else "")


async def mark_run_finished(org: OrganizationRenewal) -> None:
    """Record that the run that renewed the CA has renewed everything else, too. Raises BevelError."""
    if org.ca_renewed:
        await patch_secret(
            org.access, ObjectRef("v1", "Secret", org.own.CA_SECRET, org.namespace), {}, {UNFINISHED: None}
        )
        org.ca_renewed = False
