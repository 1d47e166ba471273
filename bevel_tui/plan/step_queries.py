"""Shared helpers for looking up steps and their dependencies, so that all rules get the same results."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.kubernetes_objects.volume_marks import is_scratch_claim
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.records.steps import AddressStep, DnsStep, ObjectRef, ReleaseStep, Step

#: maps a step ID to the IDs of the steps that it waits for
Needs = Mapping[str, tuple[str, ...]]


def select_releases(steps: Iterable[Step], organization: str | None = None) -> list[ReleaseStep]:
    """Return the release steps, optionally limited to one organization."""
    return [step for step in steps if isinstance(step, ReleaseStep) and organization in (None, step.organization)]


def locate_release(step: ReleaseStep) -> tuple[str, str, str]:
    """Return a release's cluster, namespace and name. Unlike the step ID, these identify it across plans."""
    return step.cluster, str(step.namespace), step.release


def list_rendered(step: ReleaseStep, *kinds: str, with_hooks: bool = True) -> list[ObjectRef]:
    """Return the objects that a release's chart renders, optionally limited to the given kinds."""
    items = step.expects if with_hooks else [item for item in step.expects if not item.hook]
    return [item.ref for item in items if not kinds or item.ref.kind in kinds]


def list_rendered_claims(step: ReleaseStep) -> list[ObjectRef]:
    """Return the claims with data that a release's chart creates itself, rather than through a StatefulSet."""
    return [ref for ref in list_rendered(step, "PersistentVolumeClaim") if not is_scratch_claim(ref.name)]


def find_gateway(steps: Iterable[Step], cluster: str) -> AddressStep | None:
    """Return the first address step of a cluster's gateway, or None if the cluster has no gateway."""
    return next((step for step in steps if isinstance(step, AddressStep) and step.cluster == cluster), None)


def get_gateway_of(steps: Iterable[Step], step: DnsStep) -> AddressStep:
    """Return the address step of the gateway that a DNS step's domain must resolve to."""
    return next(other for other in steps if isinstance(other, AddressStep) and other.id == step.address_step)


def map_needs(steps: Iterable[Step]) -> Needs:
    """Map each step's ID to its dependencies, preserving the order of the steps."""
    return {step.id: step.needs for step in steps}


def add_needed_ids(needs: Mapping[str, Iterable[str]], ids: Iterable[str]) -> set[str]:
    """Return `ids` plus the IDs of all their direct and indirect dependencies."""
    needed_ids = set()
    open_ids = list(ids)
    while open_ids:
        step_id = open_ids.pop()
        if step_id not in needed_ids:
            needed_ids.add(step_id)
            open_ids += needs.get(step_id, ())
    return needed_ids


def add_dependent_ids(needs: Needs, ids: Iterable[str]) -> set[str]:
    """Return `ids` plus the IDs of all steps that depend on them, directly or indirectly.

    `needs` must be in dependency order.
    """
    dependent_ids = set(ids)
    for step_id, own_needs in needs.items():
        if not dependent_ids.isdisjoint(own_needs):
            dependent_ids.add(step_id)
    return dependent_ids


def put_needs_first(needs: Needs) -> Needs:
    """Reorder the steps so that each comes before the steps that depend on it, and otherwise keep their order."""
    ordered_needs: dict[str, tuple[str, ...]] = {}

    def add_step(step_id: str) -> None:
        if step_id not in ordered_needs:
            for need in needs[step_id]:
                add_step(need)
            ordered_needs[step_id] = needs[step_id]

    for step_id in needs:
        add_step(step_id)
    return ordered_needs


def list_founder_ids(network: Network, role: str) -> set[str]:
    """Return the step IDs of the founder's releases that have the given role."""
    first = founder(network)
    names = (release.name for release in releases(network, first) if release.role == role)
    return {release_id(first.cluster, namespace_of(network, first), name) for name in names}


def find_producer(steps: Iterable[Step], source: ObjectRef, cluster: str) -> ReleaseStep | None:
    """Return the release that creates the `source` object in a cluster, or None."""
    for step in select_releases(steps):
        if step.cluster == cluster and source in (*list_rendered(step), *(product.ref for product in step.produces)):
            return step
    return None


def list_private_keys(steps: Iterable[Step], source: ObjectRef, cluster: str) -> tuple[str, ...]:
    """Return the data keys of an object that the steps declare private."""
    products = (product for step in select_releases(steps) if step.cluster == cluster for product in step.produces)
    return tuple(key for product in products if product.ref == source for key in product.private)


def has_several_gateways(steps: Iterable[Step]) -> bool:
    """Return whether the nodes of one cluster have to reach the gateway of another."""
    return len({step.cluster for step in steps if isinstance(step, AddressStep)}) > 1
