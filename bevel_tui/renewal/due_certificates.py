"""Read the organizations of a renewal, and decide which of their certificates are due, including that of the CA."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any, cast

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.renewal.renewal_records import REVOKED, RenewalModule
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import USER
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import get_annotations
from bevel_tui.renewal.organization_state import (
    CA_PERIOD,
    UNFINISHED,
    OrganizationRenewal,
    end_of_validity,
    list_secrets,
)
from bevel_tui.renewal.revocation import find_users, list_unfinished
from bevel_tui.renewal.revocation_record import read_record

#: minimum remaining lifetime of a CA in seconds while other certificates are renewed: a year for them, and half a
#: year to spare
_CA_LASTS = 548 * 86400.0
#: after this time, an unfinished run no longer prevents the next renewal of the CA
_RECENT = timedelta(days=30)
_EXPIRED = (
    "the ledger identifies this administrator by its certificate, which must be valid to register its replacement"
)


@dataclass(frozen=True, slots=True)
class RenewalScope:
    """The certificates to renew: those that end within `within` seconds, and with `authorities` those of all CAs.

    With `new_keys`, only those of these users (``USER`` or ``ORGANIZATION/USER``).
    """

    within: float
    authorities: bool = False
    new_keys: tuple[str, ...] = ()


async def read_organizations(
    network: Network, clusters: Mapping[str, Access], wanted: RenewalScope
) -> tuple[OrganizationRenewal, ...]:
    """This operator's organizations with the certificates that are due in each. Raises BevelError."""
    everywhere = [
        await _read_organization(network, org, clusters, wanted) for org in network.organizations if org.managed
    ]
    if wanted.new_keys:
        _choose_users(everywhere, wanted.new_keys)
    return tuple(everywhere)


def _choose_users(everywhere: Sequence[OrganizationRenewal], names: Iterable[str]) -> None:
    """Make these users due. Raises BevelError(USAGE)."""
    users = {
        f"{org.organization.name}/{name}": (org, user)
        for org in everywhere
        for name, user in find_users(org).items()
        if name in org.own.list_users(org.organization)
    }
    for name in names:
        matches = [full_name for full_name, (_, user) in users.items() if name in (full_name, user.name)]
        if len(matches) != 1:
            raise BevelError(
                Code.USAGE,
                f"bevel-tui has enrolled {'more than one' if matches else 'no'} user {name!r} for your organizations.",
                remedy=f"Use one of: {', '.join(matches or users)}."
                if users
                else "Only the preset's users can get new keys.",
            )
        org, user = users[matches[0]]
        if user not in org.due:
            org.due += (user,)


async def _read_organization(
    network: Network, organization: Organization, clusters: Mapping[str, Access], wanted: RenewalScope
) -> OrganizationRenewal:
    access, namespace = clusters[organization.cluster], namespace_of(network, organization)
    platform_renewal = cast(
        "RenewalModule", platform(network.platform.type).renewal()
    )  # `connect_own_clusters` has checked it
    secrets = await list_secrets(access, namespace)
    identities = platform_renewal.identities(secrets)
    if not identities.all:
        message = f"Namespace {namespace} in cluster {access.name} contains no certificates: {organization.name} is not deployed there."
        raise BevelError(Code.USAGE, message, remedy="Deploy the network first: bevel-tui deploy --preset FILE")
    renewal = OrganizationRenewal(network, organization, access, namespace, platform_renewal, identities)
    _read_annotations(renewal, secrets)
    if not wanted.new_keys:
        _decide_due_certificates(renewal, wanted, await _find_barred_users(renewal))
    return renewal


async def _find_barred_users(org: OrganizationRenewal) -> dict[str, str]:
    """The users whose keys must not get another certificate, each with the reason."""
    deploy = f"bevel-tui deploy {org.network.name}"
    reasons = {
        name: f"it is not in the preset; revoke it: {deploy} --allow-destructive {USER}{org.organization.name}/{name}"
        for name in find_users(org).keys() - org.own.list_users(org.organization).keys()
    }
    return reasons | dict.fromkeys(list_unfinished(org, await read_record(org)), f"finish its revocation: {deploy}")


def _read_annotations(org: OrganizationRenewal, secrets: Iterable[Mapping[str, Any]]) -> None:
    annotations = next(
        (get_annotations(secret) for secret in secrets if secret["metadata"]["name"] == org.own.CA_SECRET),
        {},
    )
    if CA_PERIOD in annotations:
        org.ca_period = timedelta(seconds=float(annotations[CA_PERIOD]))
    if UNFINISHED in annotations:
        org.ca_renewed = datetime.now(UTC) - datetime.fromisoformat(annotations[UNFINISHED]) < _RECENT


def _decide_due_certificates(org: OrganizationRenewal, wanted: RenewalScope, barred: Mapping[str, str]) -> None:
    """Decide which certificates are due. No certificate outlives its CA, so the CA is renewed too if its remaining
    lifetime is short."""
    identities, current_time = org.known, time.time()
    org.left = tuple((one, barred[one.name]) for one in identities.all if one.name in barred and one.state != REVOKED)
    renewable = [identity for identity in identities.all if identity.name not in barred]
    due_identities = [
        identity
        for identity in renewable
        if identity.cut_off or identity.outdated or identity.ends - current_time < wanted.within
    ]
    if identities.ca:
        left = end_of_validity(identities.ca) - current_time
        needed = left < wanted.within or (bool(due_identities) and left < _CA_LASTS)
        org.ca_due = identities.ca_before is not None or ((wanted.authorities or needed) and not org.ca_renewed)
    identities_to_renew = renewable if org.ca_due else due_identities
    expired_administrators = [
        identity
        for identity in identities_to_renew
        if identity.role == "administrator" and not identity.cut_off and identity.held[0].ends < current_time
    ]
    if org.own.stands_in_ledger(org.organization):
        org.left += tuple((identity, _EXPIRED) for identity in expired_administrators)
    org.due = tuple(
        identity for identity in identities_to_renew if identity not in [unrenewable for unrenewable, _ in org.left]
    )
