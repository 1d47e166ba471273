"""The users of an organization as its Secrets and its record of revocations show them."""

from __future__ import annotations

import json
from collections.abc import Collection
from dataclasses import dataclass, field

from bevel_tui.plan.running.organization_certificates import OrganizationCertificates
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.renewal.renewal_records import (
    IDENTITIES_KEY,
    LISTS_KEY,
    REVOCATIONS,
    REVOKED,
    REVOKING,
    EnrolledIdentity,
)
from bevel_tui.platforms.common.renewal.revocation_lists import read_serials
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef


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


def find_record(org: OrganizationCertificates, running: Running) -> RevocationRecord:
    """The organization's record; an empty one if it has none."""
    config_map = running.view(org.organization.cluster, ObjectRef("v1", "ConfigMap", REVOCATIONS, org.namespace))
    if not config_map:
        return RevocationRecord()
    data = config_map.data
    return RevocationRecord(
        set(json.loads(data.get(LISTS_KEY, "[]"))),
        set(data.get(IDENTITIES_KEY, "").splitlines()),
        set(data.get("channels", "").split()),
    )


def is_published(org: OrganizationCertificates, record: RevocationRecord) -> bool:
    """Whether no channel of the organization may lack a list."""
    return record.channels in (None, set(org.own.changeable_channels(org.network, org.organization)))


def find_users(org: OrganizationCertificates) -> dict[str, EnrolledIdentity]:
    """The users in the Secrets that a preset has enrolled, by name. An adopted organization has none."""
    users = org.known.of("user") if org.organization.state == "new" else ()
    return {user.name: user for user in users if user.enrolment == org.own.name_user(user.name, org.namespace)}


def list_unfinished(org: OrganizationCertificates, record: RevocationRecord) -> set[str]:
    """The users who need no further consent: a run has begun to revoke them, or their Secrets have a revoked certificate.
    These have returned to the preset, or come from an older backup."""
    wanted = org.own.list_users(org.organization)
    revoked = record.serials
    return {
        name
        for name, user in find_users(org).items()
        if (name in wanted if user.state == REVOKED else user.state == REVOKING or bool(user.serials & revoked))
    }


def list_deviations(org: OrganizationCertificates) -> dict[str, str]:
    """The users whose certificates the preset does not describe, each with the difference."""
    wanted = org.own.list_users(org.organization)
    deviations = {}
    for name, user in find_users(org).items():
        if user.state == REVOKED:
            continue
        if name not in wanted:
            deviations[name] = "has left the preset, and keeps access without a revocation"
        elif (attributes := org.own.read_attributes(user)) != wanted[name]:
            listed = ", ".join(f"{key}={value}" for key, value in attributes.items())
            deviations[name] = f"has a certificate with other attributes than in the preset ({listed or 'none'})"
    return deviations


def list_own_identities(org: OrganizationCertificates) -> list[EnrolledIdentity]:
    """The identities of the preset. Removed nodes and users can still have Secrets."""
    names = {*org.own.list_users(org.organization), *(one.name for one in releases(org.network, org.organization))}
    return [one for one in org.known.all if one.name in names or one.role == "administrator"]


def refuse_own(org: OrganizationCertificates, identities: Collection[str], serials: Collection[int]) -> None:
    """Raises BevelError(USAGE) if a supposed stranger is one of the organization's own identities."""
    own_names = [
        one.enrolment for one in list_own_identities(org) if one.enrolment in identities or one.serials & {*serials}
    ]
    own_names += {org.own.ca_admin_name(org.organization)} & {*identities}
    if own_names:
        raise BevelError(
            Code.USAGE,
            f"{', '.join(own_names)} belongs to {org.organization.name} itself, and cannot be revoked in this way.",
            remedy="Omit that consent. To revoke a user, remove it from the preset, or run: bevel-tui renew --new-key USER",
        )
