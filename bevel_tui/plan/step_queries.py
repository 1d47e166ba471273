"""Questions about steps that many rules ask, so that each has one answer."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.network.model import Network
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step


def select_releases(steps: Iterable[Step], organization: str | None = None) -> list[ReleaseStep]:
    """Return all releases among the steps, or only those of one organization."""
    return [step for step in steps if isinstance(step, ReleaseStep) and organization in (None, step.organization)]


def locate_release(step: ReleaseStep) -> tuple[str, str, str]:
    """Return the cluster, the namespace and the name. They identify a release across plans, and its id does not."""
    return step.cluster, str(step.namespace), step.release


def list_rendered(step: ReleaseStep, *kinds: str, with_hooks: bool = True) -> list[ObjectRef]:
    """Return the objects that a release's chart renders: all, or those of these kinds."""
    items = step.expects if with_hooks else [item for item in step.expects if not item.hook]
    return [item.ref for item in items if not kinds or item.ref.kind in kinds]


def add_needed_ids(steps: Sequence[Step], ids: Iterable[str]) -> set[str]:
    """Return the ids with those of all steps that they need, also indirectly. `steps` must be ordered."""
    needed_ids = set(ids)
    for step in reversed(steps):
        if step.id in needed_ids:
            needed_ids.update(step.needs)
    return needed_ids


def add_dependent_ids(steps: Iterable[Step], ids: Iterable[str]) -> set[str]:
    """Return the ids with those of all steps that need them, also indirectly. `steps` must be ordered."""
    dependent_ids = set(ids)
    for step in steps:
        if not dependent_ids.isdisjoint(step.needs):
            dependent_ids.add(step.id)
    return dependent_ids


def list_founder_ids(network: Network, role: str) -> set[str]:
    """Return the ids of the founder's releases with a role."""
    first = founder(network)
    names = (release.name for release in releases(network, first) if release.role == role)
    return {release_id(first.cluster, namespace_of(network, first), name) for name in names}
