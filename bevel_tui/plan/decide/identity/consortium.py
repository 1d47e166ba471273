"""The rules for a deployment by one operator of a consortium. `network.consortium.agreement` compares the terms.

Another operator's bundle can keep this one from signing, and from changing the common terms. It can never keep it from
repairing its nodes or from changing its own settings, such as revoking a user.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import TypeVar

from bevel_tui.network.consortium.agreement import Agreement, TermsRevision, compare_terms
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.consortium.terms import list_differences, read_terms
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.plan.decide.proposal import DraftProposal
from bevel_tui.plan.observed.questions import BundleReports, ImportedBundles
from bevel_tui.plan.observed.recorded_state_loader import read_bundled_state
from bevel_tui.plan.observed.stored_records import NETWORK_KEY, parse_inventory, select_inventory
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import BUNDLE_REJECTED, Notice
from bevel_tui.records.labels import SIGNING_KEY_SECRET
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.remedy import advise
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.printable import printable

Facts = TypeVar("Facts", bound=PermanentFacts)

TERMS_EARLIER = "terms-earlier"
#: the codes of the notices about the other operators' presets and bundles
NOTICE_CODES = (TERMS_EARLIER, str(Code.TERMS_OUTDATED), str(Code.TERMS_DIFFER), BUNDLE_REJECTED)
_MOST_DIFFERENCES = 5


def add_agreement(proposal: DraftProposal) -> DraftProposal:
    """Return the proposal with the agreement and its notices. Raises BevelError if the preset must not be deployed."""
    network = proposal.network
    command = proposal.command
    if network.consortium is None or not command.goal.runs_preset:
        return proposal
    reports = proposal.running.answer(ImportedBundles(network.name))
    inventory = select_inventory(proposal.running.records.values())
    recorded = read_terms(parse_inventory(network.name, inventory[NETWORK_KEY])) if NETWORK_KEY in inventory else None
    terms = read_terms(network)
    published = {name: sender.revision for name, sender in reports.senders.items()}
    overruled = [name for name, revision in published.items() if _name_consent(name, revision) in command.allowed]
    agreement = compare_terms(terms, recorded, managed_organizations(network), published, overruled)
    agreement = replace(agreement, is_unconfirmed=reports.exchange_failure is not None)
    if not command.only_repairs:
        _require_keys(proposal, reports)
        if terms != recorded:
            _refuse_edit(agreement, reports)
    return replace(proposal, agreement=agreement).add_notices((*reports.rejections, *_report_terms(agreement, network)))


def _name_consent(organization: str, revision: TermsRevision) -> str:
    """Return the value that overrules these terms. It has their digest, so that a repeated command spares later ones."""
    return f"terms/{organization}/{revision.digest[:8]}"


def _require_keys(proposal: DraftProposal, reports: BundleReports) -> None:
    network = proposal.network
    for organization in filter(lambda one: proposal.attendance.is_present(one.name), proposal.own_organizations):
        _require_own_key(proposal, organization, reports)
        has_deployed = organization.name in reports.senders or organization.name in reports.rekeyed
        if has_deployed and not proposal.running.has_records:
            raise BevelError(
                Code.SIGNING_KEY,
                f"{organization.name} has deployed with this consortium ID before, but its cluster has no record of that.",
                remedy="Restore a backup. For a new ledger, agree on a new consortium.id with the other operators. If they "
                "have removed you and are admitting you again with a new key, delete your file in the exchange.",
            )
    if keyless := [one.name for one in network.organizations if one.signing_key is None]:
        raise BevelError(
            Code.SIGNING_KEY,
            f"The preset has no signing_key for {join_names(keyless)}.",
            remedy="Ask each operator for the entry that `handoff key` prints, over a channel that you trust.",
        )


def _require_own_key(proposal: DraftProposal, organization: Organization, reports: BundleReports) -> None:
    name = organization.name
    secrets = map(KubeObject, proposal.namespace_of(organization).secrets)
    key = next((SigningKey.parse(secret.data) for secret in secrets if secret.name == SIGNING_KEY_SECRET), None)
    create = next_command("handoff key")
    if key is None:
        remedy = advise(
            "Check the context, and restore a backup if it had one. Otherwise, create a key and agree on it with the others: ",
            create,
        )
        raise BevelError(
            Code.SIGNING_KEY, f"{name} has no signing key in cluster {organization.cluster}.", remedy=remedy
        )
    if organization.signing_key not in key.public_keys:
        remedy = advise("Put the right one into the preset, and agree on it with the other operators: ", create)
        message = f"The preset's signing_key for {name} is not the one in cluster {organization.cluster}."
        raise BevelError(Code.SIGNING_KEY, message, remedy=remedy)
    if name in reports.senders and reports.senders[name].key not in key.public_keys:
        replace_key = next_command("handoff key --replace")
        remedy = advise(
            "Restore a newer backup. Otherwise, create a key and agree on it with the others: ", replace_key
        )
        raise BevelError(Code.SIGNING_KEY, f"The signing key of {name} has been replaced since.", remedy=remedy)


def _refuse_edit(agreement: Agreement, reports: BundleReports) -> None:
    """Raise BevelError unless terms that are new to this operator are known to be the newest."""
    if reports.exchange_failure is not None:
        raise reports.exchange_failure
    if not agreement.may_sign:
        raise describe_disagreement(agreement)


def describe_disagreement(agreement: Agreement) -> BevelError:
    """Return the error for an operator whom others have left behind, or have contradicted."""
    rivals = agreement.differing or agreement.later
    names = join_names(list(rivals))
    consents = (_name_consent(*rival) for rival in {**agreement.differing, **agreement.later}.items())
    flags = " ".join(f"--allow-destructive {consent}" for consent in consents)
    overrule = f"\nOnly if they have agreed that yours replaces theirs, add: {flags}"
    details = tuple(_describe_differences(agreement.own, rivals))
    if agreement.differing:
        message = f"Your preset disagrees with the one that {names} deployed."
        remedy = f"Agree on one preset, then run the same command again.{overrule}"
        return BevelError(Code.TERMS_DIFFER, message, details=details, remedy=remedy)
    message = f"Your preset is older than the one that {names} deployed."
    remedy = f"Get the newest preset, then run the same command again.{overrule}"
    return BevelError(Code.TERMS_OUTDATED, message, details=details, remedy=remedy)


def _describe_differences(own: TermsRevision, rivals: Mapping[str, TermsRevision]) -> Iterator[str]:
    names_by_difference: dict[tuple[str, str, str], list[str]] = {}
    for name, rival in rivals.items():
        for difference in list_differences(own.terms, rival.terms)[:_MOST_DIFFERENCES]:
            names_by_difference.setdefault(difference, []).append(name)
    for (path, ours, theirs), names in names_by_difference.items():
        yield f"{printable(path)}: {ours} in yours, but {printable(theirs)} for {join_names(names)}"


def find_preset_wait(agreement: Agreement) -> OperatorWait | None:
    """Return the wait for the preset of those who have left this operator behind or contradict it, if anybody has."""
    rivals = {**agreement.later, **agreement.differing}
    if not rivals:
        return None
    paths = {path for rival in rivals.values() for path, _, _ in list_differences(agreement.own.terms, rival.terms)}
    fields = join_names(sorted(map(printable, paths)), most=2)
    subject = f"agreement on {fields}" if agreement.differing else f"newer preset, which changes {fields}"
    return OperatorWait(organizations=tuple(sorted(rivals)), subject=subject, source="preset")


def explain_wait(agreement: Agreement, wait: OperatorWait) -> OperatorWait:
    """Return the wait in terms of presets, if that is what keeps the awaited operators from acting."""
    preset_wait = find_preset_wait(agreement)
    if preset_wait is not None and set(wait.organizations) <= set(preset_wait.organizations):
        return preset_wait
    if wait.source == "bundle" and set(wait.organizations) <= agreement.earlier.keys():
        return wait.model_copy(update={"subject": "deployment of the new preset"})
    return wait


def _report_terms(agreement: Agreement, network: Network) -> Iterator[Notice]:
    if agreement.earlier:
        yield Notice(text=f"Not yet on this preset: {join_names(list(agreement.earlier))}.", code=TERMS_EARLIER)
    if agreement.later or agreement.differing:
        error = describe_disagreement(agreement)
        text = f"{error.message} This run only looks after your own nodes, and signs nothing."
        yield Notice(level="warning", text=text, code=str(error.code))
    for name in managed_organizations(network):
        if removers := [other for other, revision in agreement.later.items() if not revision.has_member(name)]:
            text = f"The newer preset of {join_names(removers)} removes {name}, whose nodes then lose access to the ledger."
            yield Notice(level="warning", text=text, code=str(Code.TERMS_OUTDATED))


def add_shared_histories(proposal: DraftProposal, recorded_state: Facts) -> Facts:
    """Return the facts with the histories of those on the same terms, from which an operator learns what it skipped."""
    if proposal.agreement is None:
        return recorded_state
    network = proposal.network
    senders = proposal.running.answer(ImportedBundles(network.name)).senders
    shared = {}
    for name in sorted(senders, key=lambda name: name != founder(network).name):
        is_on_our_terms = senders[name].revision.terms == proposal.agreement.own.terms
        if is_on_our_terms and (state := read_bundled_state(senders[name].memory, network)) is not None:
            shared[name] = state.ledger
    return replace(recorded_state, shared=shared)


def refuse_new_ledger(network: Network) -> None:
    """Raise BevelError in a consortium, where the old ledger's bundles would pass for those of the new one."""
    if network.consortium is not None:
        raise BevelError(
            Code.USAGE,
            "A deployment cannot replace the ledger of a consortium.",
            remedy=advise(
                "For a new ledger, agree on new keys and a new consortium.id after every operator has run: ",
                next_command("destroy --purge-data"),
            ),
        )
