"""Which certificates of the organizations with CAs are due, including those of the CAs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.running.organization_certificates import (
    CA_PERIOD,
    UNFINISHED,
    OrganizationCertificates,
    read_expiry,
    read_organization,
)
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.plan.running.user_states import find_record, find_users, list_unfinished
from bevel_tui.platforms.common.renewal.renewal_records import (
    REVOKED,
    EnrolledIdentity,
    describe_issuer,
    is_self_signed,
    parse_certificate,
)
from bevel_tui.records.effects import USER
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject, Object

#: minimum remaining lifetime of a CA in seconds while other certificates are renewed: a year for them, and half a
#: year to spare
_CA_LASTS = 548 * 86400.0
#: after this time, an unfinished run no longer prevents the next renewal of the CA
_RECENT = timedelta(days=30)
_EXPIRED = (
    "the ledger identifies this administrator by its certificate, which must be valid to register its replacement"
)
_LIMITED_BY_CA = "no certificate can outlive its CA, so the CA has to be renewed first"


@dataclass(frozen=True, slots=True)
class RenewalScope:
    """The certificates to renew: those that expire within `within` seconds, and with `authorities` those of all CAs.

    With `new_keys`, only those of these users (``USER`` or ``ORGANIZATION/USER``).
    """

    within: float
    authorities: bool = False
    new_keys: tuple[str, ...] = ()


def list_due_organizations(
    network: Network, running: Running, wanted: RenewalScope
) -> tuple[OrganizationCertificates, ...]:
    """This operator's organizations with the certificates that are due in each. Raises BevelError."""
    own = [organization for organization in network.organizations if organization.managed]
    everywhere = apply_to_each(lambda organization: _decide_organization(network, organization, running, wanted), own)
    if wanted.new_keys:
        _choose_users(everywhere, wanted.new_keys)
    return tuple(everywhere)


def _choose_users(everywhere: Sequence[OrganizationCertificates], names: Iterable[str]) -> None:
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
            raise _unclear_user_error(name, matches, list(users))
        org, user = users[matches[0]]
        if user not in org.due:
            org.due += (user,)


def _unclear_user_error(name: str, matches: list[str], known: list[str]) -> BevelError:
    message = f"bevel-tui has enrolled {'more than one' if matches else 'no'} user {name!r} for your organizations."
    remedy = f"Use one of: {', '.join(matches or known)}." if known else "Only the preset's users can get new keys."
    return BevelError(Code.USAGE, message, remedy=remedy)


def _decide_organization(
    network: Network, organization: Organization, running: Running, wanted: RenewalScope
) -> OrganizationCertificates:
    org = read_organization(network, organization, running)
    if not org.known.all:
        message = f"Namespace {org.namespace} in cluster {organization.cluster} contains no certificates: {organization.name} is not deployed there."
        raise BevelError(Code.USAGE, message, remedy="Deploy the network first: bevel-tui deploy --preset FILE")
    _read_annotations(org, running.namespace(organization.cluster, org.namespace).secrets, running.time)
    if not wanted.new_keys:
        _decide_due_certificates(org, wanted, _find_barred_users(org, running), running.time)
    return org


def _find_barred_users(org: OrganizationCertificates, running: Running) -> dict[str, str]:
    """The users whose keys must not get another certificate, each with the reason."""
    deploy = f"bevel-tui deploy {org.network.name}"
    reasons = {
        name: f"it is not in the preset; revoke it: {deploy} --allow-destructive {USER}{org.organization.name}/{name}"
        for name in find_users(org).keys() - org.own.list_users(org.organization).keys()
    }
    return reasons | dict.fromkeys(list_unfinished(org, find_record(org, running)), f"finish its revocation: {deploy}")


def _read_annotations(org: OrganizationCertificates, secrets: Iterable[Object], now: float) -> None:
    annotations = next((obj.annotations for obj in map(KubeObject, secrets) if obj.name == org.own.CA_SECRET), {})
    if CA_PERIOD in annotations:
        org.ca_period = timedelta(seconds=float(annotations[CA_PERIOD]))
    if UNFINISHED in annotations:
        org.ca_renewed = datetime.fromtimestamp(now, UTC) - datetime.fromisoformat(annotations[UNFINISHED]) < _RECENT


def _decide_due_certificates(
    org: OrganizationCertificates, wanted: RenewalScope, barred: Mapping[str, str], now: float
) -> None:
    renewable = []
    left = []
    for identity in org.known.all:
        if identity.name not in barred:
            renewable.append(identity)
        elif identity.state != REVOKED:
            left.append((identity, barred[identity.name]))
    expiring = [identity for identity in renewable if _is_due(identity, now + wanted.within)]
    if _is_ca_due(org, wanted, now, has_due_identities=bool(expiring)):
        ca = parse_certificate(org.known.ca_before or org.known.ca)
        org.ca_due = is_self_signed(ca)
        org.ca_left = "" if org.ca_due else describe_issuer(ca)
    due = []
    for identity in renewable if org.ca_due else expiring:
        if _is_locked_out(org, identity, now):
            left.append((identity, _EXPIRED))
        elif org.ca_left and _is_limited_by_ca(org, identity, now):
            left.append((identity, _LIMITED_BY_CA))
        else:
            due.append(identity)
    org.due = tuple(due)
    org.left = tuple(left)


def _is_due(identity: EnrolledIdentity, deadline: float) -> bool:
    return identity.cut_off or identity.outdated or identity.ends < deadline


def _is_ca_due(org: OrganizationCertificates, wanted: RenewalScope, now: float, *, has_due_identities: bool) -> bool:
    """No certificate outlives its CA, so the CA is renewed with the others if its remaining lifetime is short."""
    if not org.known.ca:
        return False
    if org.known.ca_before is not None:
        return True
    seconds_left = read_expiry(org.known.ca) - now
    is_needed = seconds_left < wanted.within or (has_due_identities and seconds_left < _CA_LASTS)
    return (wanted.authorities or is_needed) and not org.ca_renewed


def _is_limited_by_ca(org: OrganizationCertificates, identity: EnrolledIdentity, now: float) -> bool:
    """Whether the CA's present certificate leaves no room for a later expiry date."""
    return not identity.cut_off and read_expiry(org.known.ca) <= max(now, *(entry.ends for entry in identity.held))


def _is_locked_out(org: OrganizationCertificates, identity: EnrolledIdentity, now: float) -> bool:
    """Whether an administrator would have to register the new certificate with an expired one."""
    has_expired = identity.role == "administrator" and not identity.cut_off and identity.held[0].ends < now
    return has_expired and org.own.is_administrator_in_ledger(org.organization)
