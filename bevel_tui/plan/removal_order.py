"""Determine the order in which `destroy` and `obsolete_releases` remove steps. This module performs no I/O."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import product

from bevel_tui.plan.step_queries import add_needed_ids, select_releases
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
    """Return whether a step's Secret holds keys, or a password that is needed to read the keys."""
    return isinstance(step, KeysStep) or (isinstance(step, SecretStep) and bool(step.fixed_reason))


def removal_order(steps: Iterable[Step]) -> tuple[Step, ...]:
    """Return the removable steps in reverse dependency order."""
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
    """Map each removable step to the steps that must be removed before it.

    These are:

    - all steps in its cluster that depended on it, directly or through steps that are not removed
    - for the first ledger release in a namespace, all other ledger releases in that namespace
    - for a gateway release, all ledger releases in the cluster

    Clusters do not wait for each other, because a handoff is only a copy. A failed removal in one cluster therefore
    does not block the others.
    """
    steps = tuple(steps)
    order = removal_order(steps)
    releases = select_releases(order)
    removed_before = _find_removed_dependants(steps, order)
    for step in order:
        removed_before[step.id].update(release.id for release in _select_removed_first(step, releases))
    gateways = [step for step in releases if step.origin == "gateways"]
    for gateway, release in product(gateways, releases):
        if (release.origin, release.cluster) != ("ledger", gateway.cluster):
            continue
        # Skip a release that has to be removed after this gateway, because the gateway was installed later.
        if gateway.id not in add_needed_ids(removed_before, [release.id]):
            removed_before[gateway.id].add(release.id)
    return {name: tuple(sorted(earlier_ids)) for name, earlier_ids in removed_before.items()}


def _find_removed_dependants(steps: Sequence[Step], order: Sequence[Step]) -> dict[str, set[str]]:
    """Map each step in `order` to the removable steps in its cluster that depended on it."""
    dependants: defaultdict[str, set[str]] = defaultdict(set)
    for step in reversed(steps):
        for need in step.needs:
            dependants[need] |= {step.id} | dependants[step.id]
    ids_by_cluster: defaultdict[str, set[str]] = defaultdict(set)
    for step in order:
        # a Secret outlives the releases in its namespace, even if it was created after them
        if not (isinstance(step, SecretStep) and step.too_late_at):
            ids_by_cluster[cluster_of(step)].add(step.id)
    return {step.id: dependants[step.id] & ids_by_cluster[cluster_of(step)] for step in order}


def _select_removed_first(step: Step, releases: Sequence[ReleaseStep]) -> list[ReleaseStep]:
    """Return the releases in a step's namespace that must be removed before the step.

    `releases` must be in removal order.
    """
    neighbours = [other for other in releases if (other.cluster, other.namespace) == (step.cluster, step.namespace)]
    if isinstance(step, NamespaceStep | SecretStep | KeysStep):
        return neighbours
    ledger = [other for other in neighbours if other.origin == "ledger"]
    return ledger[:-1] if ledger and ledger[-1] is step else []


def cluster_of(step: Step) -> str:
    """Return the cluster that contains a step's objects."""
    return step.target_cluster if isinstance(step, HandoffStep) else step.cluster


def step_object(step: Step) -> ObjectRef | None:
    """Return the object that a step creates directly, without Helm, or None."""
    if isinstance(step, SecretStep | KeysStep):
        return ObjectRef("v1", "Secret", step.name, step.namespace)
    return step.target_object if isinstance(step, HandoffStep) else None
