"""The marks on the volumes of a run's nodes (`volume_marks`): reading them with their pods, and storing them."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.state import volume_marks
from bevel_tui.clusters.state.volume_marks import Images, VolumeMark
from bevel_tui.clusters.volume_claims import is_claim_of
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.records.objects import Object, get_annotations, get_name, get_pod_spec, get_spec
from bevel_tui.records.steps import ReleaseStep, Step


@dataclass(frozen=True, slots=True)
class NodeVolume:
    """A claim of one of the release's StatefulSets. `mark` is None if neither the claim nor a pod tells who has opened it."""

    step: ReleaseStep
    workload: str
    claim: Object
    pod: Object | None
    mark: VolumeMark | None


async def read_volumes(run: Run, steps: Iterable[Step]) -> list[NodeVolume]:
    """Return the existing volumes of this operator's releases among `steps`. Raises BevelError."""
    steps_by_place: dict[tuple[str, str], list[ReleaseStep]] = {}
    for step in steps:
        if isinstance(step, ReleaseStep) and step.managed and step.cluster in run.clusters and _list_workloads(step):
            steps_by_place.setdefault((step.cluster, str(step.namespace)), []).append(step)
    found = await gather_all(_read_namespace(run, *place, releases) for place, releases in steps_by_place.items())
    return [volume for volumes in found for volume in volumes]


async def _read_namespace(run: Run, cluster: str, namespace: str, steps: Sequence[ReleaseStep]) -> list[NodeVolume]:
    client = run.clusters[cluster].client
    try:
        claims = await client.list("v1", "PersistentVolumeClaim", namespace)
        pods = await client.list("v1", "Pod", namespace) if claims else []
    except ApiError as error:
        if error.status == 403:  # `review_permissions` lists all that is missing
            return []
        raise cluster_error(client, error) from None
    volumes = []
    for step in steps:
        for workload in _list_workloads(step):
            for claim in claims:
                if is_claim_of(get_name(claim), workload):
                    pod = volume_marks.find_pod(claim, pods)
                    volumes.append(NodeVolume(step, workload, claim, pod, volume_marks.read_mark(claim, pod)))
    return volumes


def _list_workloads(step: ReleaseStep) -> list[str]:
    return [item.ref.name for item in step.expects if item.ref.kind == "StatefulSet"]


def plan_images(step: ReleaseStep) -> Mapping[str, Images]:
    """Return the images of a release's StatefulSets, by their names."""
    return {
        get_name(manifest): volume_marks.list_images(get_pod_spec(manifest))
        for manifest in manifests(step)
        if manifest["kind"] == "StatefulSet"
    }


async def mark_before_changes(run: Run, steps: Iterable[Step]) -> None:
    """Store that the images of `steps` may open their volumes from now on. Raises BevelError."""
    volumes = await read_volumes(run, steps)
    former_steps = {step.id: step for step in run.history.former_steps}

    async def store(volume: NodeVolume) -> None:
        planned = plan_images(volume.step).get(volume.workload, frozenset())
        mark = volume.mark or presume_mark(volume, former_steps.get(volume.step.id))
        await _store_mark(run, volume, mark.expect(planned | _list_pod_images(volume)))

    await gather_all(map(store, volumes))


def presume_mark(volume: NodeVolume, former_step: Step | None) -> VolumeMark:
    """Return the mark of a volume that has none: the images of the recorded plan may have opened it, unless its pod waits."""
    if not isinstance(former_step, ReleaseStep):
        return VolumeMark()
    return VolumeMark(possible=plan_images(former_step).get(volume.workload, frozenset()) - _list_pod_images(volume))


async def mark_after_changes(run: Run, steps: Iterable[Step], *, is_stopping: bool = False) -> None:
    """Store which images have opened the volumes. Unless the nodes are stopping, a waiting pod may still start. Raises BevelError."""
    unique_steps = {step.id: step for step in steps}.values()
    await gather_all(
        _store_mark(run, volume, volume.mark if is_stopping else volume.mark.expect(_list_pod_images(volume)))
        for volume in await read_volumes(run, unique_steps)
        if volume.mark is not None
    )


def _list_pod_images(volume: NodeVolume) -> Images:
    return volume_marks.list_images(get_spec(volume.pod or {}))


async def _store_mark(run: Run, volume: NodeVolume, mark: VolumeMark) -> None:
    text = volume_marks.format_mark(mark)
    if get_annotations(volume.claim).get(volume_marks.ANNOTATION) == text:
        return
    # without the permission or the claim, the next run treats the volume as unknown
    with contextlib.suppress(ApiError):
        patch = {"metadata": {"annotations": {volume_marks.ANNOTATION: text}}}
        await run.clusters[volume.step.cluster].client.patch(ref_of(volume.claim), patch)
