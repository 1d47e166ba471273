"""The irreversible changes that follow from a changed preset alone, and the names that consent to them. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.decide.obsolete_releases import PREFIX
from bevel_tui.records.effects import Effect
from bevel_tui.records.steps import ReleaseStep, Step


def names_of(step: Step) -> frozenset[str]:
    """Return the names that allow the removal of a step."""
    names = {step.id.removeprefix(PREFIX)}
    if isinstance(step, ReleaseStep):
        names |= {step.release, f"{step.namespace}/{step.release}", f"{step.cluster}/{step.namespace}/{step.release}"}
    if step.organization is not None:
        names.add(step.organization)
    return frozenset(names)


def is_harmless(step: Step) -> bool:
    """Whether the removal of a step destroys no ledger data. Gateways hold none, and votes on the ledger stay valid."""
    if not isinstance(step, ReleaseStep) or step.origin != "ledger":
        return True
    stateful = any(item.ref.kind in {"StatefulSet", "PersistentVolumeClaim"} for item in step.expects)
    return not stateful and not step.produces


def begins_new_ledger(effects: Iterable[Effect]) -> bool:
    """Whether the deployment removes all organizations. The consent to the new genesis then covers their data."""
    return any(effect.kind == "found" for effect in effects)


def describe_deletion(step: Step, staying: Collection[str]) -> IrreversibleChange:
    """Return the deletion of a step's data. The proposed consent allows no more than necessary.

    That is the organization, unless it is among the `staying` ones, which only lose some releases.
    """
    subject = permission = step.id.removeprefix(PREFIX)
    if isinstance(step, ReleaseStep):
        subject, permission = f"{step.cluster}/{step.namespace}/{step.release}", step.release
    if step.organization is not None and step.organization not in staying:
        permission = step.organization
    return IrreversibleChange(
        kind="delete-data", subject=subject, steps=(step.id,), consents=names_of(step), permission=permission
    )


def list_preset_changes(
    effects: Sequence[Effect], removed: Iterable[Step], staying: Collection[str] = ()
) -> list[IrreversibleChange]:
    """Return the changed fields, and the deletions of the `removed` releases. `staying` as in `describe_deletion`."""
    changes = []
    for effect in effects:
        if not effect.is_guarded:
            continue
        permission = "" if effect.kind == "never" else effect.name
        consents = frozenset({permission} - {""})
        changes.append(
            IrreversibleChange(kind="set-field", subject=str(effect), consents=consents, permission=permission)
        )
    if begins_new_ledger(effects):
        return changes
    return changes + [describe_deletion(step, staying) for step in removed if not is_harmless(step)]
