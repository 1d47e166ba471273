"""The revocations of a deployment. They follow its steps, because a new channel needs the revocation lists too.

The certificates in the Secrets decide, and not only the change of the preset: earlier versions revoked nothing, and a
restore can bring back a revoked certificate.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.clusters.gather import gather_all
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.renewal import revocation
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal, read_own_organizations, renewal_error
from bevel_tui.operations.renewal.revocation_record import (
    RevocationRecord,
    is_published,
    publish_lists,
    read_record,
    write_record,
)
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.effects import CERTIFICATE, IDENTITY, USER, USER_STAYS, Effect, make_effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice


async def plan_revocations(proposal: Proposal, ctx: RunContext) -> Proposal:
    """Add the effects that only the Secrets show, and the organizations with work. Raises BevelError and ApiError."""
    organizations = (
        [] if proposal.former_state is None else await read_own_organizations(proposal.network, ctx.clusters)
    )
    organizations = [org for org in organizations if org.organization.state == "new"]
    records = await gather_all(map(read_record, organizations))
    return _decide_revocations(proposal, ctx.decisions, list(zip(organizations, records, strict=True)))


def _decide_revocations(
    proposal: Proposal,
    decisions: Mapping[str, Decision],
    observed: Sequence[tuple[OrganizationRenewal, RevocationRecord]],
) -> Proposal:
    _refuse_unusable_consents(proposal, [org.organization.name for org, _ in observed])
    judged_names = {effect.name for effect in proposal.effects if effect.is_guarded}
    all_effects, revoking = list(proposal.effects), {}
    for org, record in observed:
        effects = [effect for effect in _list_effects(proposal, org, record) if effect.name not in judged_names]
        all_effects += effects
        if (
            any(effect.code != USER_STAYS for effect in effects)
            or _select_subjects(judged_names, USER, org)
            or not is_published(org, record)
            or ((record.lists or revocation.find_users(org)) and _may_lack_lists(proposal, decisions, org))
        ):
            revoking[org.organization.name] = org.organization.cluster
    return replace(proposal, effects=tuple(all_effects), revoking=revoking)


def _refuse_unusable_consents(proposal: Proposal, names: list[str]) -> None:
    """These consents are also requests, so a mistyped one must not pass for a revocation."""
    owner = f"(?:{'|'.join(names)})"
    for consent in proposal.command.allowed:
        is_usable = names and re.fullmatch(rf"{CERTIFICATE}{owner}/[0-9a-fA-F]{{1,40}}|{IDENTITY}{owner}/.+", consent)
        is_release = any(
            consent.endswith(f"{step.namespace}/{getattr(step, 'release', '')}") for step in proposal.former_steps
        )
        if consent.startswith((CERTIFICATE, IDENTITY)) and not is_usable and not is_release:
            raise BevelError(
                Code.USAGE,
                f"{consent!r} names nothing that bevel-tui can revoke for your organizations.",
                remedy=f"Write {CERTIFICATE}ORGANIZATION/SERIAL-NUMBER (hexadecimal), or {IDENTITY}ORGANIZATION/NAME.",
            )


def _list_effects(proposal: Proposal, org: OrganizationRenewal, record: RevocationRecord) -> Iterator[Effect]:
    name, unfinished = org.organization.name, revocation.list_unfinished(org, record)
    for user in sorted(unfinished):
        fate = "gets new keys" if user in org.own.list_users(org.organization) else "loses access"
        sentence = f"user {user} of {name} {fate}, because an earlier run has revoked it or begun to"
        yield make_effect("user-revoked", f"{name}/{user}", sentence, "note", f"{USER}{name}/{user}")
    for user, deviation in revocation.list_deviations(org).items():
        consent, sentence = f"{USER}{name}/{user}", f"user {user} of {name} {deviation}"
        if consent in proposal.command.allowed:
            yield make_effect("user-revoked", f"{name}/{user}", f"{sentence}: it is revoked now", "risk", consent)
        elif user not in unfinished:
            sentence += f". To revoke it, run: bevel-tui deploy {proposal.network.name} --allow-destructive {consent}"
            yield make_effect(USER_STAYS, f"{name}/{user}", sentence, "warning", consent)
    identities, serials = _list_strangers(proposal, org, record)
    revocation.refuse_own(org, identities, serials)
    if identities or serials:
        sentence = f"{name} revokes {', '.join([*map(ascii, identities), *(f'{serial:x}' for serial in serials)])}"
        yield make_effect("strangers-revoked", name, sentence, "warning")


def _may_lack_lists(proposal: Proposal, decisions: Mapping[str, Decision], org: OrganizationRenewal) -> bool:
    """Whether a channel is new, or the CA is installed again: the record or the ledger may then be from a backup."""
    ca = release_id(org.organization.cluster, org.namespace, org.own.authority(proposal.network, org.organization))
    is_returning = ca in decisions and decisions[ca].action == "install"
    return is_returning or any(effect.code == "channel-created" for effect in proposal.effects)


def _select_subjects(consents: Iterable[str], kind: str, org: OrganizationRenewal) -> set[str]:
    prefix = f"{kind}{org.organization.name}/"
    return {consent.removeprefix(prefix) for consent in consents if consent.startswith(prefix)}


def _list_strangers(
    proposal: Proposal, org: OrganizationRenewal, record: RevocationRecord
) -> tuple[list[str], list[int]]:
    """The identities and serial numbers that the user has named, and that are not revoked yet."""
    consents = proposal.command.allowed
    serials = {int(text, 16) for text in _select_subjects(consents, CERTIFICATE, org)}
    identities = _select_subjects(consents, IDENTITY, org) - record.identities
    return sorted(identities), sorted(serials - record.serials)


async def begin_revocations(run: Run) -> None:
    """Store that channels may lack lists, so that the next run looks if this one fails. Raises BevelError and ApiError."""
    for org in await read_own_organizations(run.network, run.clusters) if run.proposal.revoking else ():
        if org.organization.name in run.proposal.revoking:
            record = await read_record(org)
            record.channels = set()
            await write_record(org, record)


async def apply_revocations(run: Run) -> None:
    """Revoke as the effects have announced, and give every channel the lists. Raises BevelError and ApiError."""
    if run.proposal.former_state is None:
        return
    consents = [effect.name for effect in run.proposal.effects if effect.is_guarded]
    tolerated = [effect.name for effect in run.proposal.effects if effect.code == USER_STAYS]
    for org in await read_own_organizations(run.network, {name: run.clusters[name] for name in run.leases}):
        await _settle_organization(
            run, org, _select_subjects(consents, USER, org), _select_subjects(tolerated, USER, org)
        )


async def _settle_organization(run: Run, org: OrganizationRenewal, consented: set[str], tolerated: set[str]) -> None:
    name, record = org.organization.name, await read_record(org)

    def list_open_users() -> set[str]:
        # a user whom this run has enrolled again has the attributes that the CA remembered
        outdated = revocation.list_deviations(org).keys() & org.own.list_users(org.organization).keys()
        return revocation.list_unfinished(org, record) | (outdated - tolerated)

    async def revoke(users: set[str], identities: list[str], serials: list[int]) -> None:
        subjects = ", ".join([*sorted(users), *(["strangers"] if identities or serials else [])])
        run.emit(Notice(cluster=org.access.name, text=f"{name} is revoking the certificates of {subjects}."))
        await revocation.revoke(org, record, users, identities, serials)
        text = f"The channels of {name} refuse the revoked certificates of {subjects}."
        if staying := ", ".join(sorted(users & org.own.list_users(org.organization).keys())):
            text += f" Give applications the new keys of {staying} (`bevel-tui connect`)."
        run.emit(Notice(cluster=org.access.name, text=f"{text} Make a new backup.", code="revoked"))

    users, (identities, serials) = consented | list_open_users(), _list_strangers(run.proposal, org, record)
    if users or identities or serials:
        await revoke(users, identities, serials)
    elif not is_published(org, record):
        await publish_lists(org, record)
    if users := list_open_users():  # the channels knew more than the record
        await revoke(users, [], [])
    if users := list_open_users():
        raise renewal_error(f"The CA of {name} did not give {', '.join(sorted(users))} the preset's attributes.")
