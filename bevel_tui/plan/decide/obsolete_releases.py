"""Releases that a changed Network no longer contains: removal steps and their consequences.

The removal steps come from the old plan and have the prefix ``remove/``. Objects that the new plan also creates are
kept. The module performs no I/O.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace

from bevel_tui.plan.removal_order import removal_needs, removal_order, step_object
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.steps import DnsStep, HandoffStep, NamespaceStep, ObjectRef, ReleaseStep, Step

PREFIX = "remove/"


@dataclass(frozen=True, slots=True)
class RemovalSteps:
    """Steps to remove, in order. Each needs the steps that must be removed before it.

    `early` steps are removed before any installation, because new objects take their place. `late` steps are removed
    after all installations. `kept` has the objects of the old plan that the new plan also contains, by cluster.
    """

    early: tuple[Step, ...] = ()
    late: tuple[Step, ...] = ()
    kept: frozenset[tuple[str, ObjectRef]] = frozenset()

    @property
    def steps(self) -> tuple[Step, ...]:
        """Return all removal steps."""
        return (*self.early, *self.late)


def find_removal_steps(
    old: Sequence[Step], new: Sequence[Step], *, anew: Collection[str] | None = (), nodes: Collection[str] = ()
) -> RemovalSteps:
    """Return the steps of `old` that are missing in `new`, and those of the organizations in `anew`, which are rebuilt.

    If `anew` is None, all organizations are rebuilt because the ledger gets a new genesis. Gateways stay. `nodes` are the
    ids of single steps that are rebuilt.
    """
    new_identities = {_identity_of(step) for step in new}
    rebuilt_ids = {step.id for step in old if step.organization is not None and _is_rebuilt(step.organization, anew)}
    rebuilt_ids |= {step.id for step in old if step.id in nodes}
    obsolete_steps = [
        step for step in removal_order(old) if _identity_of(step) not in new_identities or step.id in rebuilt_ids
    ]
    if not obsolete_steps:
        return RemovalSteps()
    obsolete_ids = {step.id for step in obsolete_steps}
    needs = removal_needs(old)
    kept_objects = frozenset(
        _all_objects(
            step
            for step in new
            if step.id not in nodes and not (step.organization and _is_rebuilt(step.organization, anew))
        )
    )
    planned = {_identity_of(step) for step in new}
    new_objects = frozenset(_all_objects(new))
    renamed = {
        step.id: replace(
            step, id=PREFIX + step.id, needs=tuple(PREFIX + n for n in needs[step.id] if n in obsolete_ids)
        )
        for step in obsolete_steps
    }
    early: set[str] = set()
    used_clusters = {step.cluster for step in new if step.organization is None}
    for step in obsolete_steps:
        # external-dns must remove the record while its controller still manages the old domain
        withdrawn = isinstance(step, DnsStep) and step.mode == "external-dns" and step.cluster in used_clusters
        if (
            withdrawn
            or step.id in rebuilt_ids
            or _identity_of(step) in planned
            or any(rendered_object in new_objects for rendered_object in _rendered_objects(step))
        ):
            early |= {step.id, *_removed_before(step.id, needs, obsolete_ids)}
    return RemovalSteps(
        tuple(renamed[step.id] for step in obsolete_steps if step.id in early),
        tuple(renamed[step.id] for step in obsolete_steps if step.id not in early),
        kept_objects,
    )


def list_added_steps(old: Sequence[Step], new: Sequence[Step]) -> list[Step]:
    """Return the steps of `new` that `old` lacks. The releases of all gateways have one id, so another gateway gets its own."""
    old_identities = {step.id: _identity_of(step) for step in old}
    added = []
    for step in new:
        if step.id not in old_identities:
            added.append(step)
        elif isinstance(step, ReleaseStep) and _identity_of(step) != old_identities[step.id]:
            added.append(replace(step, id=release_id(step.cluster, str(step.namespace), step.release)))
    return added


def _is_rebuilt(organization: str, rebuilt_organizations: Collection[str] | None) -> bool:
    return rebuilt_organizations is None or organization in rebuilt_organizations


def _identity_of(step: Step) -> tuple[str, ...]:
    """Return the identity of a step across two plans: cluster, namespace and name of a release; the id of other steps."""
    if isinstance(step, ReleaseStep):
        return ("release", step.cluster, str(step.namespace), step.release)
    if isinstance(step, DnsStep):
        return ("dns", step.cluster, step.domain)
    ref = step_object(step)
    if ref is not None:
        cluster = step.target_cluster if isinstance(step, HandoffStep) else step.cluster
        return ("object", cluster, str(ref.namespace), ref.kind, ref.name)
    return ("step", step.id)


def _removed_before(step: str, needs: dict[str, tuple[str, ...]], names: Collection[str]) -> set[str]:
    """Return all steps that must be removed before `step`, directly or indirectly."""
    earlier_ids: set[str] = set()
    open_ends = [step]
    while open_ends:
        for need in needs[open_ends.pop()]:
            if need in names and need not in earlier_ids:
                earlier_ids.add(need)
                open_ends.append(need)
    return earlier_ids


def _rendered_objects(step: Step) -> Iterable[tuple[str, ObjectRef]]:
    if isinstance(step, ReleaseStep):
        yield from ((step.cluster, item.ref) for item in step.expects)


def _all_objects(steps: Iterable[Step]) -> Iterable[tuple[str, ObjectRef]]:
    for step in steps:
        yield from _rendered_objects(step)
        if isinstance(step, ReleaseStep):
            yield from ((step.cluster, product.ref) for product in step.produces)
        ref = step_object(step)
        if ref is not None:
            yield (step.target_cluster if isinstance(step, HandoffStep) else step.cluster, ref)
        if isinstance(step, NamespaceStep):
            yield step.cluster, ObjectRef("v1", "Namespace", str(step.namespace))


# ---------------------------------------------------------------- permission
