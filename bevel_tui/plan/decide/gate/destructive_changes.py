"""Describe the deletions caused by a preset change, and the ``--allow-destructive`` values that permit them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.step_queries import list_rendered, locate_release
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.steps import KeysStep, ReleaseStep, Step

#: the `Effect.code` for data of which no other copy was seen, and the value for ``--allow-destructive``
LAST_COPY = "last-copy"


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

    For example, gateways hold no such data, a vote stays valid on the ledger after the release that cast it is removed,
    and a channel's genesis block is public and stays in place.
    """
    if not isinstance(step, ReleaseStep) or step.origin != "ledger":
        return True
    return not _has_keys(step) and not _has_volumes(step)


def _has_keys(step: Step) -> bool:
    return isinstance(step, ReleaseStep) and any(product.private for product in step.produces)


def _has_volumes(step: Step) -> bool:
    return isinstance(step, ReleaseStep) and bool(list_rendered(step, "StatefulSet", "PersistentVolumeClaim"))


def describe_loss(node: Step, removed: Iterable[Step]) -> str:
    """Return what is deleted along with a node, as a phrase such as "its keys". Other steps may hold its keys."""
    key_steps = [step for step in removed if _creates_keys_of(step, node)]
    has_keys = _has_keys(node) or bool(key_steps)
    if not _has_volumes(node):
        return "its keys" if has_keys else "everything that it contains"
    return "its keys and the data in its volumes" if has_keys else "the data in its volumes"


def _creates_keys_of(step: Step, node: Step) -> bool:
    if isinstance(step, KeysStep) and isinstance(node, ReleaseStep):
        return step.organization == node.organization and step.id.endswith(f"/{node.release}")
    return _find_node_of_keys(step, [node]) is not None


def describe_last_copy(subject: str, sentence: str, result: str = "", consent: str = LAST_COPY) -> Effect:
    """Return the effect of deleting data of which no other copy was seen."""
    effect = make_effect(LAST_COPY, subject, sentence, "risk", consent, result=result)
    return replace(effect, action="delete-copy", consents=frozenset({consent}))


def starts_new_ledger(effects: Iterable[Effect]) -> bool:
    """Return whether the deployment replaces the ledger, which removes all organizations.

    In that case, allowing the new genesis also allows their data to be deleted.
    """
    return any(effect.kind == "found" for effect in effects)


def list_moved(effects: Iterable[Effect]) -> set[str]:
    """Return the organizations that the deployment recreates in a different location."""
    return {effect.name for effect in effects if effect.kind == "move"}


def describe_deletions(
    steps: Sequence[Step], staying: Collection[str] = (), removed: Sequence[Step] = ()
) -> list[Effect]:
    """Return a data deletion effect for each step.

    Each effect suggests an ``--allow-destructive`` value that permits no more than necessary: the organization's name,
    or the release's name if the organization is in `staying` and only loses some releases. `removed` holds all
    steps that the run removes, including the harmless ones.
    """
    deletions = []
    for step in steps:
        node = _find_node_of_keys(step, steps) or step
        subject = step.id.removeprefix(PREFIX)
        if isinstance(node, ReleaseStep):
            subject = f"{node.organization}/{node.release}" if node.organization else "/".join(locate_release(node))
        name = node.release if isinstance(node, ReleaseStep) else node.id.removeprefix(PREFIX)
        loss = describe_loss(node, removed or steps)
        if node.organization is not None and node.organization not in staying:
            subject = name = node.organization
            loss = "its volumes, keys and ledger data"
        consents = names_of(step) | names_of(node)
        deletion = Effect(action="delete-data", subject=subject, steps=(step.id,), consents=consents, name=name)
        deletions.append(replace(deletion, reason=f"{subject} would be removed, along with {loss}"))
    return deletions


def _find_node_of_keys(step: Step, removed: Iterable[Step]) -> Step | None:
    """If `step` is a release that only creates a node's keys, return that node's release from `removed`.

    A single ``--allow-destructive`` value covers both releases.
    """
    if not isinstance(step, ReleaseStep) or list_rendered(step, "StatefulSet"):
        return None
    return next((node for node in removed if node.id == f"{step.id}-node"), None)
