"""An organization's revocation lists: their record in its namespace, and their way into the ledger.

Nodes do not ask the CA, so each channel needs the lists. Lists are only added, and the record takes over those that it
finds in a channel. A record from an older backup therefore withdraws no revocation.
"""

from __future__ import annotations

import json
from functools import partial

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.operations.renewal.renewal_jobs import change_ledger
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.plan.running.user_states import RevocationRecord, find_record
from bevel_tui.platforms.common.renewal.renewal_records import IDENTITIES_KEY, LISTS_KEY, REVOCATIONS, CertificateChange
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.restricted_job import read_reports

#: one to collect the lists, one to spread them, and one because a pod can mount an outdated ConfigMap
_ROUNDS = 3


async def read_record(org: OrganizationRenewal) -> RevocationRecord:
    """The record as it is now. Raises BevelError."""
    return await evaluate_in(org.access, partial(find_record, org))


async def write_record(org: OrganizationRenewal, record: RevocationRecord) -> None:
    """Raises ApiError."""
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
    """Give the record and all channels of the organization the same lists. Raises BevelError and ApiError."""
    channels = set(org.own.changeable_channels(org.network, org.organization))
    record.channels = set()
    for _ in range(_ROUNDS):
        await write_record(org, record)
        present: dict[str, set[str]] = {channel: set() for channel in channels}
        for kind, details in read_reports(await change_ledger(org, CertificateChange("revoke"))):
            if kind == "list":
                channel, _, text = details.partition(" ")
                present[channel].add(text)
        record.lists.update(*present.values())
        if all(lists == record.lists for lists in present.values()):
            record.channels = channels
            await write_record(org, record)
            return
    raise renewal_error(f"Some channels of {org.organization.name} still lack a revocation list.")
