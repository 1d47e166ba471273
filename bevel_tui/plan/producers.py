"""Which step of a plan creates an object, and which of its data keys are private."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step


def find_producer(steps: Iterable[Step], source: ObjectRef, cluster: str) -> ReleaseStep | None:
    """Return the release that creates an object."""
    for step in select_releases(steps):
        if step.cluster == cluster and source in (*list_rendered(step), *(product.ref for product in step.produces)):
            return step
    return None


def list_private_keys(steps: Iterable[Step], source: ObjectRef, cluster: str) -> tuple[str, ...]:
    """Return the data keys of an object that the steps declare private."""
    products = (product for step in select_releases(steps) if step.cluster == cluster for product in step.produces)
    return tuple(key for product in products if product.ref == source for key in product.private)
