"""The volumes of nodes, with what their marks (`volume_marks`) and their pods say about the images that have opened them."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.running import volume_marks
from bevel_tui.plan.running.running import Forbidden, Running, apply_to_each
from bevel_tui.plan.running.volume_marks import Images, VolumeMark, is_claim_of
from bevel_tui.records.objects import (
    Object,
    get_name,
    get_pod_spec,
    get_spec,
)
from bevel_tui.records.steps import (
    ReleaseStep,
    Step,
)


@dataclass(frozen=True, slots=True)
class NodeVolume:
    """A claim of one of the release's StatefulSets. `mark` is None if neither the claim nor a pod tells who has opened it."""

    step: ReleaseStep
    workload: str
    claim: Object
    pod: Object | None
    mark: VolumeMark | None


def list_volumes(running: Running, steps: Iterable[Step]) -> list[NodeVolume]:
    """Return the existing volumes of this operator's releases among `steps`."""
    own_steps = [
        step for step in steps if isinstance(step, ReleaseStep) and step.managed and step.cluster in running.clusters
    ]
    return [
        volume
        for volumes in apply_to_each(lambda step: _list_volumes_of(running, step), own_steps)
        for volume in volumes
    ]


def _list_volumes_of(running: Running, step: ReleaseStep) -> list[NodeVolume]:
    namespace, volumes = running.namespace(step.cluster, step.namespace), []
    with contextlib.suppress(Forbidden):  # the review of permissions reports all that the user lacks
        for workload in (item.ref.name for item in step.expects if item.ref.kind == "StatefulSet"):
            for claim in namespace.claims:
                if is_claim_of(get_name(claim), workload):
                    pod = volume_marks.find_pod(claim, namespace.pods)
                    volumes.append(NodeVolume(step, workload, claim, pod, volume_marks.read_mark(claim, pod)))
    return volumes


def plan_images(step: ReleaseStep) -> Mapping[str, Images]:
    """Return the images of a release's StatefulSets, by their names."""
    return {
        get_name(manifest): volume_marks.list_images(get_pod_spec(manifest))
        for manifest in manifests(step)
        if manifest["kind"] == "StatefulSet"
    }


def presume_mark(volume: NodeVolume, former_step: Step | None) -> VolumeMark:
    """Return the mark of a volume that has none: the images of the recorded plan may have opened it, unless its pod waits."""
    if not isinstance(former_step, ReleaseStep):
        return VolumeMark()
    return VolumeMark(possible=plan_images(former_step).get(volume.workload, frozenset()) - list_pod_images(volume))


def list_pod_images(volume: NodeVolume) -> Images:
    """Return the images of the volume's pod; none without a pod."""
    return volume_marks.list_images(get_spec(volume.pod or {}))
