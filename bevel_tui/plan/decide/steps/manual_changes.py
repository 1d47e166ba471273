"""Workloads of a release that somebody changed in the cluster: scaled to 0, or with other images or commands.

Helm and the digest of a release do not show such changes. Other changes are left alone: more or fewer pods, resources,
and everything that admission webhooks add.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from bevel_tui.plan.running.release_records import decode
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.records.objects import Object, get_metadata, get_pod_spec, get_spec
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef, ReleaseStep

KINDS = ("StatefulSet", "Deployment")


#: fields of a container that decide which program runs
_PROGRAM = ("image", "command", "args")


#: the annotation with which Helm marks its objects; its field manager also applied the other fields
_HELM_MARK = "f:meta.helm.sh/release-name"


#: controllers of Kubernetes, such as the HorizontalPodAutoscaler, whose changes are no manual changes
_CONTROLLERS = "kube-"


def changed_workload(
    observed: RunningCluster, step: ReleaseStep, records: Sequence[Record], *, adopted: bool = False
) -> str:
    """Describe the first workload of an installed release that somebody changed. Empty if there is none.

    The programs of an `adopted` release belong to whoever installed it, so only a stop counts there. Raises BevelError
    if the cluster cannot be used.
    """
    suspects = []
    for ref in workloads_of(step):
        live = observed.find(ref)
        if live is not None and (_is_stopped(live) or (foreign_managers(live) and not adopted)):
            suspects.append((ref, live))
    if not suspects or not records:
        return ""
    installed = _read_manifest(observed, step, records)
    for ref, live in suspects:
        installed_workload = find_object(ref, installed)
        if installed_workload is not None and _is_stopped(live) and not _is_stopped(installed_workload):
            return f"{ref.kind} {ref.name} is scaled to 0"
        for change in (
            other_programs(installed_workload, live) if installed_workload is not None and not adopted else ()
        ):
            return f"{ref.kind} {ref.name} {change}"
    return ""


def is_in_manifest(observed: RunningCluster, step: ReleaseStep, records: Sequence[Record], ref: ObjectRef) -> bool:
    """Whether the installed revision contains an object. True if its manifest cannot be read."""
    installed = _read_manifest(observed, step, records)
    return not installed or find_object(ref, installed) is not None


def _read_manifest(observed: RunningCluster, step: ReleaseStep, records: Sequence[Record]) -> Sequence[Object]:
    """The objects of the newest revision. Empty if Helm's record cannot be read."""
    if not records:
        return ()
    try:
        return observed.unpack(step, records[-1], decode).objects
    except ValueError:
        return ()


def other_programs(wanted: Object, live: Object) -> Iterator[str]:
    """Yield the manual changes of a workload's containers, as the end of a sentence. `wanted` is from the release.

    Without another field manager there are none: an admission webhook changed what Helm applied, and would do so again.
    """
    if not foreign_managers(live):
        return
    for wanted_container, live_container in pair_containers(wanted, live):
        name = wanted_container.get("name")
        if live_container is None:
            yield f"is missing its container {name}"
            continue
        for key in _PROGRAM:
            live_value, planned_value = live_container.get(key), wanted_container.get(key)
            if planned_value and live_value != planned_value:
                yield f"has a different {key} in container {name}" + (
                    f": {live_value} instead of {planned_value}" if key == "image" else ""
                )


def foreign_managers(live: Object) -> tuple[Mapping[str, Any], ...]:
    """The entries in managedFields of people and programs that set the number or the spec of a workload's pods.

    Helm itself and controllers of Kubernetes are left out.
    """
    entries = get_metadata(live).get("managedFields") or ()
    helm = {entry.get("manager") for entry in entries if _marks_release(entry)}
    return tuple(
        entry
        for entry in entries
        if _sets_pods(entry)
        and entry.get("manager") not in helm
        and not str(entry.get("manager")).startswith(_CONTROLLERS)
    )


def pair_containers(
    planned_workload: Object, live: Object
) -> Iterator[tuple[Mapping[str, Any], Mapping[str, Any] | None]]:
    """Each container of a release's workload with the live one of the same name."""
    for field in ("initContainers", "containers"):
        current = {container.get("name"): container for container in get_pod_spec(live).get(field) or ()}
        for container in get_pod_spec(planned_workload).get(field) or ():
            yield container, current.get(container.get("name"))


def workloads_of(step: ReleaseStep) -> tuple[ObjectRef, ...]:
    """The StatefulSets and Deployments of a release."""
    return tuple(item.ref for item in step.expects if item.ref.kind in KINDS and not item.hook)


def find_object(ref: ObjectRef, objects: Iterable[Object]) -> Object | None:
    """The object with this kind and name."""
    return next(
        (obj for obj in objects if (obj.get("kind"), get_metadata(obj).get("name")) == (ref.kind, ref.name)),
        None,
    )


def _sets_pods(entry: Mapping[str, Any]) -> bool:
    spec = (entry.get("fieldsV1") or {}).get("f:spec") or {}
    return "f:replicas" in spec or "f:spec" in (spec.get("f:template") or {})


def _marks_release(entry: Mapping[str, Any]) -> bool:
    metadata = (entry.get("fieldsV1") or {}).get("f:metadata") or {}
    return _HELM_MARK in (metadata.get("f:annotations") or {})


def _is_stopped(workload: Object) -> bool:
    return get_spec(workload).get("replicas") == 0
