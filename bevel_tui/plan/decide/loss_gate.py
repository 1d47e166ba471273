"""The gate for changes that cannot be undone: one table that every command asks. Pure.

A command lists the effects that cannot be undone, each with facts from the clusters: whose data it is, who else uses it, and which
names of ``--allow-destructive`` consent to it. The first row of `gate_table` that applies decides. A change to which no row
applies gets a permit. A new danger is therefore a new fact or a new row, and every command gets the same answer.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.plan.decide.gate_table import Refusal, load_rules
from bevel_tui.records.effects import Action, Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.kubernetes.permit import Permit, Verb

#: maximum number of reasons that a refusal lists
_NAMED = 20
#: what the steps of an accepted change may do
_VERBS: Mapping[Action, Verb] = {
    "use-data": "create",
    "restore": "create",
    "roll-back": "create",
    "remove-shared": "uninstall",
    "reinstall": "uninstall",
    "delete-data": "delete",
}


def judge(effects: Iterable[Effect], allowed: Collection[str] = ()) -> tuple[Refusal, ...]:
    """Return a refusal for each change that must not happen. `allowed` are the names of ``--allow-destructive``."""
    refusals = []
    for effect in (_add_consent(each) for each in effects if each.is_guarded):
        row = next((row for row in load_rules() if row.action == effect.action and row.when.is_met_by(effect)), None)
        # nobody consents for another network
        has_consent = not effect.owner and not effect.consents.isdisjoint(allowed)
        if row is not None and not has_consent:
            refusals.append(Refusal(effect, row))
    return tuple(refusals)


def _add_consent(effect: Effect) -> Effect:
    """A change of the preset has one consent, its `name`, unless no consent helps."""
    if effect.action != "set-field":
        return effect
    name = "" if effect.kind == "never" else effect.name
    return replace(effect, name=name, consents=frozenset({name} - {""}))


def issue_permit(effects: Sequence[Effect], allowed: Collection[str] = ()) -> Permit:
    """Return the permit for all changes without a refusal. Raises BevelError if one is refused."""
    refusals = judge(effects, allowed)
    enforce(refusals)
    grants = {(_VERBS[effect.action], step) for effect in effects if effect.action in _VERBS for step in effect.steps}
    for refusal in refusals:
        for step in refusal.effect.steps:  # what stays also keeps its data
            grants -= {(_VERBS[refusal.effect.action], step), ("delete", step)}
    return Permit(frozenset(grants))


def make_error(refusals: Iterable[Refusal]) -> BevelError | None:
    """Return one error with every refused change and every consent that is needed; None if the command can go on."""
    refused = [refusal for refusal in refusals if refusal.row.outcome == "refuse"]
    if not refused:
        return None
    refused.sort(key=lambda refusal: load_rules().index(refusal.row))
    reasons = list(dict.fromkeys(refusal.reason for refusal in refused))
    if len(reasons) > _NAMED:
        reasons[_NAMED:] = [f"and {len(reasons) - _NAMED} more"]
    first = refused[0]
    message = f"{first.fill(first.row.message)} Nothing was changed."
    return BevelError(first.row.code, message, details=tuple(reasons), remedy=_join_ways_out(refused))


def _join_ways_out(refused: Sequence[Refusal]) -> str:
    """Each state has its own ways out. Changes of the preset share those of their first row, with all their consents."""
    changes = [refusal for refusal in refused if not refusal.is_about_state]
    permissions = tuple(dict.fromkeys(refusal.effect.name for refusal in changes if refusal.effect.name))
    ways = [way for refusal in refused if refusal.is_about_state for way in refusal.list_ways_out()]
    for refusal in changes:
        if refusal.row is changes[0].row:
            ways += refusal.list_ways_out(permissions)
    ways.sort(key=lambda way: way.cost)
    return " ".join(dict.fromkeys(way.text for way in ways))


def enforce(refusals: Iterable[Refusal]) -> None:
    """Raises BevelError if a change is refused."""
    error = make_error(refusals)
    if error is not None:
        raise error


def list_kept_steps(refusals: Iterable[Refusal], outcomes: Collection[str] = ("keep", "share")) -> frozenset[str]:
    """Return the ids of the steps that stay, because rows with these outcomes say that others need them."""
    kept = (refusal.effect for refusal in refusals if refusal.row.outcome in outcomes)
    return frozenset(step for effect in kept if effect.action == "remove-shared" for step in effect.steps)


def describe_kept(refusals: Iterable[Refusal]) -> list[str]:
    """Return a warning for each change that is left out."""
    return [f"{refusal.reason} {refusal.remedy}".strip() for refusal in refusals if refusal.row.outcome == "keep"]
