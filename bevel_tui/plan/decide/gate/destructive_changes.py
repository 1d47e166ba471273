"""Describe the deletions caused by a preset change, and the ``--allow-destructive`` values that permit them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.step_queries import list_rendered, locate_release
from bevel_tui.records.effects import Effect
from bevel_tui.records.steps import ReleaseStep, Step


def names_of(step: Step) -> frozenset[str]:
    """Return the ``--allow-destructive`` values that permit removing a step."""
    names = {step.id.removeprefix(PREFIX)}
    if isinstance(step, ReleaseStep):
        names |= {step.release, f"{step.namespace}/{step.release}", f"{step.cluster}/{step.namespace}/{step.release}"}
        if step.organization is not None:
            names.add(f"{step.organization}/{step.release}")
    if step.organization is not None:
        names.add(step.organization)
    return frozenset(names)


def is_harmless(step: Step) -> bool:
    """Return whether a step can be removed without destroying ledger data.

    For example, gateways hold no such data, and a vote stays valid on the ledger after the release that cast it is
    removed.
    """
    if not isinstance(step, ReleaseStep) or step.origin != "ledger":
        return True
    has_data = any(product.keep or product.private for product in step.produces)
    return not has_data and not list_rendered(step, "StatefulSet", "PersistentVolumeClaim")


def starts_new_ledger(effects: Iterable[Effect]) -> bool:
    """Return whether the deployment replaces the ledger, which removes all organizations.

    In that case, allowing the new genesis also allows their data to be deleted.
    """
    return any(effect.kind == "found" for effect in effects)


def list_moved(effects: Iterable[Effect]) -> set[str]:
    """Return the organizations that the deployment recreates in a different location."""
    return {effect.name for effect in effects if effect.kind == "move"}


def describe_deletions(steps: Sequence[Step], staying: Collection[str] = ()) -> list[Effect]:
    """Return a data deletion effect for each step.

    Each effect suggests an ``--allow-destructive`` value that permits no more than necessary: the organization's name,
    or the release's name if the organization is in `staying` and only loses some releases.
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
    """If `step` is a release that only creates a node's keys, return that node's release from `removed`.

    A single ``--allow-destructive`` value covers both releases.
    """
    if not isinstance(step, ReleaseStep) or list_rendered(step, "StatefulSet"):
        return None
    return next((node for node in removed if node.id == f"{step.id}-node"), None)
