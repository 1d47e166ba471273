"""An organization's revocation lists: their record in its namespace, and their way into the ledger.

Nodes do not ask the CA, so each channel needs the lists. Lists are only added, and the record takes over those that it
finds in a channel. A record from an older backup therefore withdraws no revocation.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.labels import network_labels
from bevel_tui.kube.client import ref_of
from bevel_tui.platforms.common.renewal.renewal_records import IDENTITIES_KEY, LISTS_KEY, REVOCATIONS, Change
from bevel_tui.platforms.common.renewal.revocation_lists import read_serials
from bevel_tui.records.restricted_job import read_reports
from bevel_tui.records.steps import ObjectRef
from bevel_tui.renewal.organization_state import OrganizationRenewal, renewal_error
from bevel_tui.renewal.renew_in_ledger import run_ledger_job

#: one to collect the lists, one to spread them, and one because a pod can mount an outdated ConfigMap
_ROUNDS = 3


@dataclass(slots=True)
class RevocationRecord:
    """`lists` are PEM in Base64, and `identities` are names at the CA that have no valid certificate.

    `channels` are known to have all lists. None: the organization has no record.
    """

    lists: set[str] = field(default_factory=set)
    identities: set[str] = field(default_factory=set)
    channels: set[str] | None = None

    @property
    def serials(self) -> set[int]:
        """The revoked serial numbers."""
        return read_serials(self.lists)


async def read_record(org: OrganizationRenewal) -> RevocationRecord:
    """Raises ApiError."""
    config_map = await org.access.client.get(ObjectRef("v1", "ConfigMap", REVOCATIONS, org.namespace))
    if config_map is None:
        return RevocationRecord()
    data = config_map.get("data") or {}
    return RevocationRecord(
        set(json.loads(data.get(LISTS_KEY, "[]"))),
        set(data.get(IDENTITIES_KEY, "").splitlines()),
        set(data.get("channels", "").split()),
    )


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
        await org.access.client.patch(ref_of(config_map), {"data": data})


def is_published(org: OrganizationRenewal, record: RevocationRecord) -> bool:
    """Whether no channel of the organization is known to need a look."""
    return record.channels in (None, set(org.own.changeable_channels(org.network, org.organization)))


async def publish_lists(org: OrganizationRenewal, record: RevocationRecord) -> None:
    """Give the record and all channels of the organization the same lists. Raises BevelError and ApiError."""
    channels = set(org.own.changeable_channels(org.network, org.organization))
    record.channels = set()
    for _ in range(_ROUNDS):
        await write_record(org, record)
        present: dict[str, set[str]] = {channel: set() for channel in channels}
        for kind, details in read_reports(await run_ledger_job(org, Change("revoke"))):
            if kind == "list":
                channel, _, text = details.partition(" ")
                present[channel].add(text)
        record.lists.update(*present.values())
        if all(lists == record.lists for lists in present.values()):
            record.channels = channels
            await write_record(org, record)
            return
    raise renewal_error(f"Some channels of {org.organization.name} still lack a revocation list.")
