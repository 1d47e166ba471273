"""Record an organization's certificate revocation lists in its namespace, and publish them to the ledger.

Nodes do not query the CA, so every channel needs its own copy of the lists. Lists are only ever added, and any list
found in a channel is merged into the record, so restoring an older backup cannot undo a revocation.
"""

from __future__ import annotations

import json
from functools import partial

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.kubernetes_objects.restricted_job import read_reports
from bevel_tui.operations.certificates.certificate_jobs import change_ledger
from bevel_tui.operations.certificates.organization_state import OrganizationRenewal
from bevel_tui.plan.observed.organization_certificates import renewal_error
from bevel_tui.plan.observed.user_states import RevocationRecord, find_record
from bevel_tui.platforms.common.certificates.enrolment_records import (
    IDENTITIES_KEY,
    LISTS_KEY,
    REVOCATIONS,
    CertificateChange,
)
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject

#: one round to collect the lists, one to distribute them, and a spare in case a pod mounts a stale ConfigMap
_ROUNDS = 3


async def read_record(org: OrganizationRenewal) -> RevocationRecord:
    """Read the organization's current revocation record. Raises BevelError."""
    return await evaluate_in(org.access, partial(find_record, org))


async def write_record(org: OrganizationRenewal, record: RevocationRecord) -> None:
    """Create or update the ConfigMap that holds the revocation record. Raises ApiError."""
    data = {
        LISTS_KEY: json.dumps(sorted(record.lists)),
        IDENTITIES_KEY: "".join(f"{name}\n" for name in sorted(record.identities)),
        "channels": " ".join(sorted(record.channels or ())),
    }
    metadata = {"name": REVOCATIONS, "namespace": org.namespace, "labels": network_labels(org.network.name)}
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
    if not await create_missing(org.access.client, config_map):
        await org.access.client.patch(KubeObject(config_map).ref, {"data": data})


async def publish_lists(org: OrganizationRenewal, record: RevocationRecord) -> None:
    """Sync the revocation lists between the record and all of the organization's channels.

    Raises BevelError or ApiError.
    """
    channels = set(org.own.changeable_channels(org.network, org.organization)) - org.pending_channels
    change = CertificateChange("revoke", skipped_channels=org.pending_channels)
    record.channels = set()
    for _ in range(_ROUNDS):
        await write_record(org, record)
        present: dict[str, set[str]] = {channel: set() for channel in channels}
        for kind, details in read_reports(await change_ledger(org, change)):
            if kind == "list":
                channel, _, text = details.partition(" ")
                present[channel].add(text)
        record.lists.update(*present.values())
        if all(lists == record.lists for lists in present.values()):
            record.channels = channels
            await write_record(org, record)
            return
    raise renewal_error(f"Some of {org.organization.name}'s channels are still missing a revocation list.")
