"""Find the edits that a deployment applies, and the steps that carry out each one.

An edit's steps are those that would be planned differently without it. They tell what the edit restarts and, after a
failed run, whether it was applied.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.network.changes.changed_fields import ChangedField, undo_change
from bevel_tui.plan.change_list.preset_rows import PresetEdit, describe_edits
from bevel_tui.plan.changes import PlannedChanges, add_implicit_settings, has_changed
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.unapplied_changes import Steps, plan_steps
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.change_rows import ChangeRow

#: Each edit needs a plan of its own, so this limits the number of edits times the number of steps.
_MAX_PLANNED_STEPS = 3000
_EXPOSURE = "organizations.exposure"


def trace_edits(proposal: Proposal) -> Iterator[tuple[PresetEdit, set[str] | None]]:
    """Yield each edit with the IDs of the steps that depend on it, or with None if they cannot be determined."""
    facts = proposal.former_state
    if facts is None:
        return
    edits = _list_edits(proposal.changes)
    is_affordable = len(edits) * len(proposal.plan.steps) <= _MAX_PLANNED_STEPS
    edited = _plan_all_edits(proposal, facts) if edits and is_affordable else None
    for edit in edits:
        yield edit, None if edited is None else _find_steps(proposal, facts, edited, edit.field)
    yield from _trace_closing(proposal, facts)


def _list_edits(changes: PlannedChanges) -> list[PresetEdit]:
    """Return the edits since the last complete deployment, and those that take back an incomplete one."""
    edits: dict[str, PresetEdit] = {}
    for edit in describe_edits(changes.network, (*changes.edits, *changes.unstored_edits)):
        edits.setdefault(edit.field.name, edit)
    return [edit for edit in edits.values() if edit.field.key != _EXPOSURE]


def _plan_all_edits(proposal: Proposal, facts: PermanentFacts) -> Steps | None:
    if any(effect.kind in ("found", "never") for effect in proposal.effects):
        return None
    return plan_steps(proposal.command.planner, facts, proposal.network)


def _find_steps(proposal: Proposal, facts: PermanentFacts, edited: Steps, field: ChangedField) -> set[str] | None:
    planner = proposal.command.planner
    unedited = plan_steps(planner, facts, undo_change(add_implicit_settings(proposal.network), field))
    if unedited is None:  # the other edits are not valid without this one
        return None
    step_ids = {PREFIX + step_id for step_id in unedited.keys() - edited.keys()}
    for step in edited.values():
        if step.id not in unedited or has_changed(unedited[step.id], step):
            step_ids.add(step.id)
    return step_ids


def _trace_closing(proposal: Proposal, facts: PermanentFacts) -> Iterator[tuple[PresetEdit, set[str]]]:
    """Yield an edit for each organization that gets closed. The records decide this, because `close` edits no preset."""
    open_names = {each.name for each in facts.deployed.organizations if not facts.is_closed(each)}
    for index, organization in enumerate(proposal.network.organizations):
        name = organization.name
        if name in open_names and (proposal.new_state or facts).is_closed(organization):
            field = ChangedField(("organizations", index, "exposure"), name, _EXPOSURE, "open", "closed")
            row = ChangeRow(sign="~", subject=f"{name}: exposure", old="open", new="closed")
            yield PresetEdit(field, [row]), {step.id for step in proposal.plan.steps if step.organization == name}
