"""Choose the revision to roll back to, and derive the preset that a deployment needs for that."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from bevel_tui.network.changes.changed_fields import ChangedField
from bevel_tui.network.context_option import use_operator_settings
from bevel_tui.network.model import Network
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.stored_records import StoredHistory
from bevel_tui.plan.revisions.kept_access import keep_restrictions
from bevel_tui.plan.revisions.kept_fields import RollbackDraft
from bevel_tui.plan.revisions.kept_results import keep_dependent_fields, keep_lasting_results
from bevel_tui.plan.revisions.masked_presets import fill_masked, parse_masked
from bevel_tui.plan.revisions.revision_log import (
    find_revision,
    find_stored_network,
    list_differences,
    list_revisions,
    require_history,
)
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.effects import ACCESS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.records.revisions import KeptSetting, Revision


@dataclass(frozen=True, slots=True)
class Rollback:
    """Deploying `network` rolls back to `revision`, except for the settings in `kept`."""

    revision: Revision
    network: Network
    kept: tuple[KeptSetting, ...]


def prepare_rollback(
    network: Network, histories: Collection[StoredHistory], number: int | None, consents: Collection[str] = ()
) -> Rollback:
    """Return the rollback to revision `number`, or to the default one. Raises BevelError.

    `network` only says how this machine reaches the clusters, and which organizations it acts for. With the consent
    ``access``, the revision's own restrictions apply.
    """
    revisions = list_revisions(network.name, histories)
    stored = find_stored_network(network.name, histories)
    require_history(network.name, revisions if stored else ())
    today = _use_own_settings(network, stored or network)
    current = revisions[-1]
    is_pending = stored_records.has_pending_work(stored_records.select_founding(histories))
    if number is None and is_pending and current.is_applied:
        number = current.restores  # complete that rollback for those who have missed it, instead of undoing it
    revision = (
        choose_default(network.name, revisions) if number is None else find_revision(network.name, revisions, number)
    )
    earlier, secrets = fill_masked(revision.preset, today)
    _require_secrets(network.name, revision, [path for path, is_found in secrets.items() if not is_found])
    draft = RollbackDraft(today, _use_own_settings(network, earlier))
    draft.kept += [KeptSetting(path, "the history does not store secrets") for path in secrets]
    is_different = bool(draft.list_changes() or (secrets and _is_predecessor(revision, current)))
    if earlier.platform.type == today.platform.type:  # otherwise, the gate refuses
        facts = _read_facts(network.name, histories)
        older = [parse_masked(one.preset) for one in revisions if one.number < revision.number and one.is_applied]
        if ACCESS not in consents:
            keep_restrictions(draft, facts)
        draft.keep(_is_about_signatures, "the operators have agreed on it since")
        _apply_ledger_rules(draft, facts, older)
        keep_lasting_results(draft, facts)
        keep_dependent_fields(draft)
    is_resumed = current.restores == revision.number and (is_pending or current.outcome != "succeeded")
    if is_different and not is_resumed and not draft.list_changes():
        raise _describe_empty_rollback(network.name, revision, draft.kept)
    return Rollback(revision, draft.network, tuple(dict.fromkeys(draft.kept)))


def choose_default(name: str, revisions: Sequence[Revision]) -> Revision:
    """Return the newest successful revision that differs from the current one. Raises BevelError if there is none.

    If the current one is unfinished, it need not differ. Otherwise, repeating an interrupted rollback would go further.
    """
    *earlier, current = revisions
    for revision in reversed(earlier):
        if revision.outcome != "succeeded":
            continue
        if current.outcome != "succeeded" or _is_predecessor(revision, current):
            return revision
        if list_differences(parse_masked(current.preset), parse_masked(revision.preset)):
            return revision
    raise BevelError(
        Code.USAGE,
        f"Network {name} has no earlier successful revision that differs from the current one.",
        remedy=advise("To list its revisions: ", bevel_tui_command(name, "history")),
    )


def _is_predecessor(revision: Revision, current: Revision) -> bool:
    """Return whether `current` has replaced `revision`. They differ then, if only in a secret that neither stores."""
    return revision.number + 1 == current.number


def _is_about_signatures(change: ChangedField) -> bool:
    return change.name.partition(".")[0] == "consortium" or change.name.endswith(".signing_key")


def _use_own_settings(own: Network, preset: Network) -> Network:
    return use_operator_settings(own, preset).model_copy(update={"probe": preset.probe})


def _read_facts(name: str, histories: Collection[StoredHistory]) -> PermanentFacts:
    applied = stored_records.find_applied_network(name, histories)
    try:
        return stored_records.read_facts(stored_records.select_founding(histories), applied)
    except stored_records.UNREADABLE as error:
        raise stored_records.describe_unreadable(name, error) from None


def _apply_ledger_rules(draft: RollbackDraft, facts: PermanentFacts, older: Sequence[Network]) -> None:
    kind = draft.today.platform.type
    adapt_rollback = platform(kind).history_hooks().adapt_rollback
    network, kept = adapt_rollback(facts, draft.network, [one for one in older if one.platform.type == kind])
    draft.network = network
    draft.kept += kept


def _require_secrets(name: str, revision: Revision, missing_paths: Sequence[str]) -> None:
    if missing_paths:
        raise BevelError(
            Code.USAGE,
            f"Revision {revision.number} had values that look like secrets, which the history does not store.",
            details=tuple(missing_paths),
            remedy=advise(
                "Write its preset to a file, fill in those values, and deploy that file: ",
                bevel_tui_command(name, f"history {revision.number} -o yaml"),
            ),
        )


def _describe_empty_rollback(name: str, revision: Revision, kept: Sequence[KeptSetting]) -> BevelError:
    remedy = advise("To choose another revision: ", bevel_tui_command(name, "history"))
    if any(setting.is_access for setting in kept):
        command = bevel_tui_command(name, f"rollback {revision.number} --allow-destructive {ACCESS}")
        remedy = advise("To also go back to that revision's access: ", command)
    return BevelError(
        Code.USAGE,
        f"Revision {revision.number} differs from the deployed preset only in settings that a rollback keeps.",
        details=tuple(map(str, kept)),
        remedy=remedy,
    )
