"""Which step of a plan creates an object, and which of its data keys are private."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step


def find_producer(steps: Iterable[Step], source: ObjectRef, cluster: str) -> ReleaseStep | None:
    """Return the release that creates an object."""
    for step in steps:
        if not isinstance(step, ReleaseStep) or step.cluster != cluster:
            continue
        if any(product.ref == source for product in step.produces) or any(item.ref == source for item in step.expects):
            return step
    return None


def list_private_keys(steps: Iterable[Step], source: ObjectRef, cluster: str) -> tuple[str, ...]:
    """Return the data keys of an object that the steps declare private."""
    releases = (step for step in steps if isinstance(step, ReleaseStep) and step.cluster == cluster)
    return tuple(
        key for step in releases for product in step.produces if product.ref == source for key in product.private
    )
