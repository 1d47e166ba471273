"""Decide which certificates are due for renewal in organizations that have a CA, including the CA's own certificate."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.observed.observed_state import ObservedState, apply_to_each
from bevel_tui.plan.observed.organization_certificates import (
    UNFINISHED,
    OrganizationCertificates,
    read_expiry,
    read_organization,
)
from bevel_tui.plan.observed.user_states import find_record, find_users, list_unfinished
from bevel_tui.platforms.common.certificates.enrolment_records import (
    REVOKED,
    EnrolledIdentity,
    is_self_signed,
    parse_certificate,
)
from bevel_tui.platforms.common.certificates.key_origins import is_supplied
from bevel_tui.records.commands import DEPLOY, bevel_tui_command
from bevel_tui.records.effects import ROOT, USER
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import CA_PERIOD
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.remedy import advise

#: the lifetime in seconds that a CA must have left when other certificates are renewed: one year for the new
#: certificates, plus a six-month margin
_MIN_CA_LIFETIME = 548 * 86400.0
#: after this long, an unfinished run no longer prevents the CA from being renewed again
_UNFINISHED_RUN_WINDOW = timedelta(days=30)
_EXPIRED = "the ledger identifies this administrator by an expired certificate, so a new one cannot be registered"
_LIMITED_BY_CA = "no certificate can outlive its CA, which this run does not renew"
#: Fabric validates an identity at its own start date, which a reissued intermediate certificate usually postdates.
_INTERMEDIATE = (
    "renewing an intermediate CA is not supported (its issuer is {issuer}). Don't put a reissued certificate into the "
    "channels, because that can lock the administrator out; see docs/certificates.md#your-companys-ca"
)


@dataclass(frozen=True, slots=True)
class RenewalScope:
    """Selects the certificates to renew.

    Certificates that expire within `within` seconds are renewed, and so are all CA certificates if `authorities` is
    true. If `new_keys` is set, only the users it lists (``USER`` or ``ORGANIZATION/USER``) are renewed.
    """

    within: float
    authorities: bool = False
    new_keys: tuple[str, ...] = ()
    #: the ``--allow-destructive`` values
    allowed: tuple[str, ...] = ()


def list_due_organizations(
    network: Network, running: ObservedState, wanted: RenewalScope
) -> tuple[OrganizationCertificates, ...]:
    """Return the managed organizations, each with the certificates that are due. Raises BevelError."""
    own = [organization for organization in network.organizations if organization.managed]
    all_orgs = apply_to_each(lambda organization: _decide_organization(network, organization, running, wanted), own)
    if wanted.new_keys:
        _mark_users_due(all_orgs, wanted.new_keys)
    return tuple(all_orgs)


def _mark_users_due(all_orgs: Sequence[OrganizationCertificates], names: Iterable[str]) -> None:
    """Mark the named users as due. Raises BevelError(USAGE) if a name is unknown or ambiguous."""
    users = {
        f"{org.organization.name}/{name}": (org, user)
        for org in all_orgs
        for name, user in find_users(org).items()
        if name in org.own.list_users(org.organization)
    }
    for name in names:
        matches = [full_name for full_name, (_, user) in users.items() if name in (full_name, user.name)]
        if len(matches) != 1:
            raise _user_lookup_error(name, matches, list(users))
        org, user = users[matches[0]]
        if user not in org.due:
            org.due += (user,)


def _user_lookup_error(name: str, matches: list[str], known: list[str]) -> BevelError:
    if matches:
        message = f"More than one of your organizations has a user named {name!r}."
    else:
        message = f"bevel-tui has not enrolled a user named {name!r} in your organizations."
    remedy = (
        f"Use one of: {', '.join(matches or known)}." if known else "Only users listed in the preset can get new keys."
    )
    return BevelError(Code.USAGE, message, remedy=remedy)


def _decide_organization(
    network: Network, organization: Organization, running: ObservedState, wanted: RenewalScope
) -> OrganizationCertificates:
    org = read_organization(network, organization, running)
    if not org.known.all:
        message = f"Namespace {org.namespace} in cluster {organization.cluster} contains no certificates: {organization.name} is not deployed there."
        raise BevelError(Code.USAGE, message, remedy=advise("Deploy the network first: ", DEPLOY))
    _read_annotations(org, running.namespace(organization.cluster, org.namespace).secrets, running.time)
    if not wanted.new_keys:
        _decide_due_certificates(org, wanted, _find_barred_users(org, running), running.time)
    return org


def _find_barred_users(org: OrganizationCertificates, running: ObservedState) -> dict[str, str]:
    """Return the users whose keys must not get a new certificate, mapped to the reason."""
    deploy = bevel_tui_command(org.network.name).spell()
    reasons = {
        name: f"the user is not in the preset; to revoke it, run: {deploy} --allow-destructive {USER}{org.organization.name}/{name}"
        for name in find_users(org).keys() - org.own.list_users(org.organization).keys()
    }
    return reasons | dict.fromkeys(
        list_unfinished(org, find_record(org, running)), f"finish revoking this user: {deploy}"
    )


def _read_annotations(org: OrganizationCertificates, secrets: Iterable[Object], now: float) -> None:
    ca_secret = next((obj for obj in map(KubeObject, secrets) if obj.name == org.own.CA_SECRET), KubeObject(None))
    org.is_ca_supplied = is_supplied(ca_secret)
    annotations = ca_secret.annotations
    if CA_PERIOD in annotations:
        org.ca_period = timedelta(seconds=float(annotations[CA_PERIOD]))
    if UNFINISHED in annotations:
        org.ca_renewed = (
            datetime.fromtimestamp(now, UTC) - datetime.fromisoformat(annotations[UNFINISHED]) < _UNFINISHED_RUN_WINDOW
        )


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
        org.ca_skip_reason = _find_reason_to_leave_ca(org, wanted)
        org.ca_due = not org.ca_skip_reason
    due = []
    for identity in renewable if org.ca_due else expiring:
        if _is_locked_out(org, identity, now):
            left.append((identity, _EXPIRED))
        elif org.ca_skip_reason and _is_limited_by_ca(org, identity, now):
            left.append((identity, _LIMITED_BY_CA))
        else:
            due.append(identity)
    org.due = tuple(due)
    org.left = tuple(left)


def _find_reason_to_leave_ca(org: OrganizationCertificates, wanted: RenewalScope) -> str:
    """Return why a CA certificate that is due must not be overwritten, or "" if it can be renewed."""
    ca = parse_certificate(org.known.ca_before or org.known.ca)
    if not is_self_signed(ca):
        return _INTERMEDIATE.format(issuer=ca.issuer.rfc4514_string())
    consent = f"{ROOT}{org.organization.name}"
    if org.is_ca_supplied and org.known.ca_before is None and consent not in wanted.allowed:
        return f"you have supplied this root; to replace its certificate with a longer one for the same key, add: --allow-destructive {consent}"
    return ""


def _is_due(identity: EnrolledIdentity, deadline: float) -> bool:
    return identity.cut_off or identity.outdated or identity.ends < deadline


def _is_ca_due(org: OrganizationCertificates, wanted: RenewalScope, now: float, *, has_due_identities: bool) -> bool:
    """Return whether the CA certificate should be renewed.

    No certificate can outlive its CA, so a CA with little lifetime left is renewed together with the other
    certificates.
    """
    if not org.known.ca:
        return False
    if org.known.ca_before is not None:
        return True
    seconds_left = read_expiry(org.known.ca) - now
    is_needed = seconds_left < wanted.within or (has_due_identities and seconds_left < _MIN_CA_LIFETIME)
    return (wanted.authorities or is_needed) and not org.ca_renewed


def _is_limited_by_ca(org: OrganizationCertificates, identity: EnrolledIdentity, now: float) -> bool:
    """Return whether the CA certificate expires too soon for a renewal to extend this identity's certificates."""
    return not identity.cut_off and read_expiry(org.known.ca) <= max(now, *(entry.ends for entry in identity.held))


def _is_locked_out(org: OrganizationCertificates, identity: EnrolledIdentity, now: float) -> bool:
    """Return whether the identity is an administrator who is locked out of the ledger by an expired certificate.

    If the ledger identifies administrators by certificate, a valid one is needed to register its replacement.
    """
    has_expired = identity.role == "administrator" and not identity.cut_off and identity.held[0].ends < now
    return has_expired and org.own.is_administrator_in_ledger(org.organization)
