"""Order in which steps are removed. `destroy` and `obsolete_releases` use it. The module performs no I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.records.steps import (
    DnsStep,
    HandoffStep,
    KeysStep,
    NamespaceStep,
    ObjectRef,
    ReleaseStep,
    SecretStep,
    Step,
)


def is_kept_with_data(step: Step) -> bool:
    """Whether a step's Secret has keys, or a password without which the keys cannot be read."""
    return isinstance(step, KeysStep) or (isinstance(step, SecretStep) and bool(step.fixed_reason))


def removal_order(steps: Iterable[Step]) -> tuple[Step, ...]:
    """Return the steps that can be removed, each before the steps that it needed."""
    return tuple(
        step
        for step in reversed(tuple(steps))
        if step.managed
        and (
            isinstance(step, ReleaseStep | SecretStep | KeysStep | NamespaceStep)
            or (isinstance(step, DnsStep) and (step.update is not None or step.mode == "external-dns"))
            or (isinstance(step, HandoffStep) and step.target_object is not None and step.crossing != "export")
        )
    )


def removal_needs(steps: Iterable[Step]) -> dict[str, tuple[str, ...]]:
    """Return for every step to remove the steps that must be removed before it:

    - all steps of its cluster that depended on it, directly or through steps that are not removed
    - for the first ledger release of a namespace: all other ledger releases of the namespace
    - for the release of a gateway: all ledger releases of the cluster

    Clusters do not wait for each other, because a handoff is a copy. A cluster whose removal fails thus does not block
    the others.
    """
    steps = tuple(steps)
    order = removal_order(steps)
    # a Secret outlasts the releases of its namespace, even if it was created after them
    removable_ids = {step.id for step in order if not (isinstance(step, SecretStep) and step.too_late_at)}
    dependants: dict[str, set[str]] = {step.id: set() for step in steps}
    for step in reversed(steps):
        for need in step.needs:
            if need in dependants:
                dependants[need] |= {step.id} | dependants[step.id]
    cluster = {step.id: cluster_of(step) for step in steps}
    removed_before: dict[str, set[str]] = {
        step.id: {name for name in dependants[step.id] & removable_ids if cluster[name] == cluster[step.id]}
        for step in order
    }
    releases = [step for step in order if isinstance(step, ReleaseStep)]
    firsts: dict[tuple[str, str | None], str] = {}
    for step in reversed(releases):
        if step.origin == "ledger":
            firsts.setdefault((step.cluster, step.namespace), step.id)
    for step in order:
        place = (cluster_of(step), step.namespace)
        ids_in_place = {
            other_release.id for other_release in releases if (other_release.cluster, other_release.namespace) == place
        } - {step.id}
        if isinstance(step, NamespaceStep | SecretStep | KeysStep):
            removed_before[step.id] |= ids_in_place
        elif firsts.get(place) == step.id:
            removed_before[step.id] |= {
                other_release.id
                for other_release in releases
                if other_release.id in ids_in_place and other_release.origin == "ledger"
            }
    for gateway in releases:
        if gateway.origin != "gateways":
            continue
        for other_release in releases:
            # Except for a release that is removed after this gateway, because the gateway was installed later.
            ledger = other_release.cluster == gateway.cluster and other_release.origin == "ledger"
            if ledger and not _waits_for(other_release.id, gateway.id, removed_before):
                removed_before[gateway.id].add(other_release.id)
    return {name: tuple(sorted(earlier_ids)) for name, earlier_ids in removed_before.items()}


def _waits_for(step: str, earlier_step: str, removed_before: Mapping[str, set[str]]) -> bool:
    """Whether `step` is removed only after `wanted`, directly or indirectly."""
    visited: set[str] = set()
    open_ends = [step]
    while open_ends:
        name = open_ends.pop()
        if name == earlier_step:
            return True
        if name not in visited:
            visited.add(name)
            open_ends.extend(removed_before[name])
    return False


def cluster_of(step: Step) -> str:
    """Return the cluster that contains the objects of a step."""
    return step.target_cluster if isinstance(step, HandoffStep) else step.cluster


def step_object(step: Step) -> ObjectRef | None:
    """Return the object that a step creates itself, or None."""
    if isinstance(step, SecretStep | KeysStep):
        return ObjectRef("v1", "Secret", step.name, step.namespace)
    return step.target_object if isinstance(step, HandoffStep) else None


def in_order(order: tuple[Step, ...], needs: Mapping[str, tuple[str, ...]]) -> tuple[Step, ...]:
    """Return `order` with each step after all steps that must be removed before it. The executor requires this order."""
    ordered_steps: dict[str, Step] = {}
    by_id = {step.id: step for step in order}

    def visit(step: Step) -> None:
        if step.id in ordered_steps:
            return
        for need in needs[step.id]:
            visit(by_id[need])
        ordered_steps[step.id] = step

    for step in order:
        visit(step)
    return tuple(ordered_steps.values())
