"""Determine which certificates a deployment revokes.

This is based on the certificates in the Secrets, not just on the preset change, because earlier versions did not revoke
anything and a restore can bring back a revoked certificate.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from bevel_tui.plan.decide.proposal import Additions, DecidedProposal, DraftProposal, NodeWork
from bevel_tui.plan.decide.steps.repair_only import is_beside_unfinished_change
from bevel_tui.plan.observed import user_states
from bevel_tui.plan.observed.observed_state import pair_each
from bevel_tui.plan.observed.organization_certificates import OrganizationCertificates, list_own_organizations
from bevel_tui.plan.observed.user_states import RevocationRecord, is_published
from bevel_tui.platforms.common.certificates.enrolment_records import REPLACED, REVOKED
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.effects import CERTIFICATE, IDENTITY, USER, USER_STAYS, Effect, make_effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise


def plan_revocations(proposal: DecidedProposal) -> Additions:
    """Return the effects of the revocations that the certificates in the Secrets call for.

    Also return the cluster of each organization that has certificates to revoke or lists to publish. Raise BevelError
    if an ``--allow-destructive`` value requests an invalid revocation.
    """
    if is_beside_unfinished_change(proposal):
        return Additions()
    running = proposal.running
    organizations = [] if proposal.former_state is None else list_own_organizations(proposal.network, running)
    organizations = [org for org in organizations if org.organization.state == "new"]
    organizations = [org for org in organizations if not proposal.attendance.is_absent(org.organization.name)]
    records = pair_each(lambda org: user_states.find_record(org, running), organizations)
    _refuse_malformed_revocations(proposal, [org.organization.name for org in organizations])
    guarded_names = {effect.name for effect in proposal.effects if effect.is_guarded}
    all_effects = []
    revoking = {}
    for org, record in records:
        effects = [effect for effect in _list_effects(proposal, org, record) if effect.name not in guarded_names]
        all_effects += effects
        is_revoking = any(effect.code != USER_STAYS for effect in effects) or select_subjects(guarded_names, USER, org)
        if is_revoking or _may_be_missing_lists(proposal, org, record):
            revoking[org.organization.name] = org.organization.cluster
    return Additions(effects=all_effects, nodes=NodeWork(revoking=revoking))


def drop_finished_revocations(proposal: DraftProposal, effects: tuple[Effect, ...]) -> tuple[Effect, ...]:
    """Drop the revocations that an unfinished deployment has made, so that they need no second consent."""
    if not any(effect.code == "user-revoked" for effect in effects):
        return effects
    finished: set[str] = set()
    for org in list_own_organizations(proposal.network, proposal.running):
        deviations = user_states.list_deviations(org)
        for name, user in user_states.find_users(org).items():
            if user.state in (REVOKED, REPLACED) and name not in deviations:
                finished.add(f"{org.organization.name}/{name}")
    return tuple(effect for effect in effects if effect.code != "user-revoked" or effect.subject not in finished)


def _refuse_malformed_revocations(proposal: DecidedProposal, names: list[str]) -> None:
    """Raise BevelError(USAGE) for a malformed certificate or identity in ``--allow-destructive``.

    These values don't just allow a revocation, they request it. If a typo were ignored, the run would succeed without
    revoking anything.
    """
    owner = f"(?:{'|'.join(names)})"
    for consent in proposal.command.allowed:
        is_usable = names and re.fullmatch(rf"{CERTIFICATE}{owner}/[0-9a-fA-F]{{1,40}}|{IDENTITY}{owner}/.+", consent)
        is_release = any(
            consent.endswith(f"{step.namespace}/{getattr(step, 'release', '')}") for step in proposal.former_steps
        )
        if consent.startswith((CERTIFICATE, IDENTITY)) and not is_usable and not is_release:
            raise BevelError(
                Code.USAGE,
                f"{consent!r} does not match anything that bevel-tui can revoke for your organizations.",
                remedy=f"Use {CERTIFICATE}ORGANIZATION/SERIAL-NUMBER (hexadecimal), or {IDENTITY}ORGANIZATION/NAME.",
            )


def _list_effects(
    proposal: DecidedProposal, org: OrganizationCertificates, record: RevocationRecord
) -> Iterator[Effect]:
    name = org.organization.name
    unfinished = user_states.list_unfinished(org, record)
    for user in sorted(unfinished):
        outcome = "gets new keys" if user in org.own.list_users(org.organization) else "loses access"
        sentence = f"user {name}/{user} {outcome}, because an earlier run started or completed its revocation"
        result = f"the revocation of user {name}/{user}, which an earlier run started, is complete"
        yield make_effect("user-revoked", f"{name}/{user}", sentence, "note", f"{USER}{name}/{user}", result=result)
    for user, deviation in user_states.list_deviations(org).items():
        consent = f"{USER}{name}/{user}"
        sentence = f"user {name}/{user} {deviation}"
        if consent in proposal.command.allowed:
            result = f"revoked the outdated certificate of user {name}/{user}"
            yield make_effect(
                "user-revoked", f"{name}/{user}", f"{sentence}; this run revokes it", "risk", consent, result=result
            )
        elif user not in unfinished:
            revoke = bevel_tui_command(proposal.network.name, f"deploy --allow-destructive {consent}")
            effect = make_effect(USER_STAYS, f"{name}/{user}", sentence, "warning", consent)
            yield replace(effect, postscript=advise("To revoke it, run: ", revoke))
    identities, serials = list_requested_revocations(proposal, org, record)
    user_states.refuse_own(org, identities, serials)
    if identities or serials:
        revoked = ", ".join([*map(ascii, identities), *(f"{serial:x}" for serial in serials)])
        yield make_effect(
            "strangers-revoked", name, f"{name} revokes {revoked}", "warning", result=f"{name} revoked {revoked}"
        )


def _may_be_missing_lists(proposal: DecidedProposal, org: OrganizationCertificates, record: RevocationRecord) -> bool:
    """Return whether a channel may be missing some of the organization's revocation lists.

    The record is not trusted if the CA is being reinstalled, because the record or the ledger may then have been
    restored from a backup. An organization that was removed by hand returns to its channel without any lists.
    """
    is_joining = any((one.code, one.subject) == ("member-joins", org.organization.name) for one in proposal.effects)
    if not is_published(org, record) or (record.lists and (proposal.returning.rewound_to or is_joining)):
        return True
    if not record.lists and not user_states.find_users(org):
        return False
    ca = release_id(org.organization.cluster, org.namespace, org.own.authority(proposal.network, org.organization))
    is_returning = ca in proposal.decisions and proposal.decisions[ca].action == "install"
    return is_returning or any(effect.code == "channel-created" for effect in proposal.effects)


def select_subjects(consents: Iterable[str], kind: str, org: OrganizationCertificates) -> set[str]:
    """Return the organization's users, identities or serial numbers that are named in `consents`.

    Only entries of the form ``<kind><organization>/<name>`` are considered, where `kind` is a prefix such as `USER`.
    """
    prefix = f"{kind}{org.organization.name}/"
    return {consent.removeprefix(prefix) for consent in consents if consent.startswith(prefix)}


def list_requested_revocations(
    proposal: DecidedProposal, org: OrganizationCertificates, record: RevocationRecord
) -> tuple[list[str], list[int]]:
    """Return the identities and serial numbers that the user asked to revoke and that are not revoked yet."""
    consents = proposal.command.allowed
    serials = {int(text, 16) for text in select_subjects(consents, CERTIFICATE, org)}
    identities = select_subjects(consents, IDENTITY, org) - record.identities
    return sorted(identities), sorted(serials - record.serials)
