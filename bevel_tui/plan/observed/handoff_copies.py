"""Find the copy of a deleted ConfigMap that another organization received through a handoff, such as the genesis."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import HandoffStep, ObjectRef, Produced, Step


def find_handoff_copy(
    running: ObservedState, steps: Sequence[Step], cluster: str, product: Produced
) -> KubeObject | None:
    """Return a complete copy with the same name in another of this operator's namespaces, or None."""
    for step in steps:
        if not isinstance(step, HandoffStep) or (step.cluster, step.source) != (cluster, product.ref):
            continue
        if step.crossing or step.target_cluster not in running.clusters:
            continue
        for target in _list_targets(step, steps):
            if (target.kind, target.name) == ("ConfigMap", product.ref.name):
                copy = running.view(step.target_cluster, target)
                if product.keys and all(copy.data.get(key, "").strip() for key in product.keys):
                    return copy
    return None


def _list_targets(handoff: HandoffStep, steps: Sequence[Step]) -> list[ObjectRef]:
    if handoff.target_object is not None:
        return [handoff.target_object]
    receivers = (step for step in select_releases(steps) if step.id == handoff.target_step)
    return [ref for step in receivers for ref in list_rendered(step, "ConfigMap")]
