"""The deletions that follow from a changed preset alone, and the names that consent to them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.step_queries import list_rendered, locate_release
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
    return not list_rendered(step, "StatefulSet", "PersistentVolumeClaim") and not step.produces


def begins_new_ledger(effects: Iterable[Effect]) -> bool:
    """Whether the deployment removes all organizations. The consent to the new genesis then covers their data."""
    return any(effect.kind == "found" for effect in effects)


def list_moved(effects: Iterable[Effect]) -> set[str]:
    """Return the organizations that the deployment creates again in another place."""
    return {effect.name for effect in effects if effect.kind == "move"}


def describe_deletions(steps: Sequence[Step], staying: Collection[str] = ()) -> list[Effect]:
    """Return the deletion of each step's data. The proposed consent allows no more than necessary.

    That is the organization, unless it is among the `staying` ones, which only lose some releases.
    """
    deletions = []
    for step in steps:
        node = _find_node_of_keys(step, steps) or step
        subject = "/".join(locate_release(step)) if isinstance(step, ReleaseStep) else step.id.removeprefix(PREFIX)
        name = node.release if isinstance(node, ReleaseStep) else node.id.removeprefix(PREFIX)
        if node.organization is not None and node.organization not in staying:
            name = node.organization
        consents = names_of(step) | names_of(node)
        deletions.append(Effect(action="delete-data", subject=subject, steps=(step.id,), consents=consents, name=name))
    return deletions


def _find_node_of_keys(step: Step, removed: Iterable[Step]) -> Step | None:
    """Return the removed node for which a release only creates the keys. One consent covers both."""
    if not isinstance(step, ReleaseStep) or list_rendered(step, "StatefulSet"):
        return None
    return next((node for node in removed if node.id == f"{step.id}-node"), None)
