"""Workloads of a release that somebody changed in the cluster: scaled to 0, or with other images or commands.

Helm and the digest of a release do not show such changes. Other changes are left alone: more or fewer pods, resources,
and everything that admission webhooks add.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.clusters.release_revision import Record
from bevel_tui.diagnosis.object_fields import containers, selects
from bevel_tui.helm.release_records import decode
from bevel_tui.kube.client import ApiError
from bevel_tui.kube.transport import FIELD_MANAGER
from bevel_tui.platforms.common.pod_policy import qualify_image
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Object, get_labels, get_metadata, get_pod_spec, get_spec
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ObjectRef, ReleaseStep

_KINDS = ("StatefulSet", "Deployment")
#: fields of a container that decide which program runs
_PROGRAM = ("image", "command", "args")
#: the annotation with which Helm marks its objects; its field manager also applied the other fields
_HELM_MARK = "f:meta.helm.sh/release-name"
#: controllers of Kubernetes, such as the HorizontalPodAutoscaler, whose changes are no manual changes
_CONTROLLERS = "kube-"
#: attempts to replace an object that others change at the same time
_ATTEMPTS = 10
_VERSION = re.compile(r"^(?P<repository>.+):v?(?P<version>\d+(?:\.\d+)+)[^/]*$")


async def changed_workload(
    observed: CachedCluster, step: ReleaseStep, records: Sequence[Record], *, adopted: bool = False
) -> str:
    """Describe the first workload of an installed release that somebody changed. Empty if there is none.

    The programs of an `adopted` release belong to whoever installed it, so only a stop counts there. Raises BevelError
    if the cluster cannot be used.
    """
    suspects = []
    for ref in _workloads_of(step):
        live = await observed.get(ref)
        if live is not None and (_is_stopped(live) or (foreign_managers(live) and not adopted)):
            suspects.append((ref, live))
    if not suspects or not records:
        return ""
    installed = await _read_manifest(observed, step, records)
    for ref, live in suspects:
        installed_workload = _find_object(ref, installed)
        if installed_workload is not None and _is_stopped(live) and not _is_stopped(installed_workload):
            return f"{ref.kind} {ref.name} is scaled to 0"
        for change in (
            other_programs(installed_workload, live) if installed_workload is not None and not adopted else ()
        ):
            return f"{ref.kind} {ref.name} {change}"
    return ""


async def is_in_manifest(observed: CachedCluster, step: ReleaseStep, records: Sequence[Record], ref: ObjectRef) -> bool:
    """Whether the installed revision contains an object. True if its manifest cannot be read."""
    installed = await _read_manifest(observed, step, records)
    return not installed or _find_object(ref, installed) is not None


async def _read_manifest(observed: CachedCluster, step: ReleaseStep, records: Sequence[Record]) -> Sequence[Object]:
    """The objects of the newest revision. Empty if Helm's record cannot be read."""
    if not records:
        return ()
    secret = await observed.get(ObjectRef("v1", "Secret", records[-1].secret, step.namespace))
    try:
        return decode(secret).objects if secret is not None else ()
    except ValueError:
        return ()


def other_programs(wanted: Object, live: Object) -> Iterator[str]:
    """Yield the manual changes of a workload's containers, as the end of a sentence. `wanted` is from the release.

    Without another field manager there are none: an admission webhook changed what Helm applied, and would do so again.
    """
    if not foreign_managers(live):
        return
    for wanted_container, live_container in _pair_containers(wanted, live):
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


async def take_back(client: Cluster, step: ReleaseStep, wanted: Iterable[Object]) -> tuple[str, ...]:
    """Prepare manually changed workloads for Helm's next apply, which would have a conflict with their other managers.

    `wanted` are the objects that Helm will apply. Returns a sentence for each changed workload. Raises
    BevelError(STEP_FAILED) if an older version would replace a newer one, which may have converted the node's data, and
    ApiError.
    """
    return await _take_back(client, _workloads_of(step), tuple(wanted), by_hand=True)


async def take_back_revision(client: Cluster, namespace: str, wanted: Iterable[Object]) -> None:
    """Do the same before Helm applies the objects of an earlier revision. Its versions may all be older."""
    objects = tuple(wanted)
    refs = tuple(
        ObjectRef(str(obj["apiVersion"]), str(obj["kind"]), str(obj["metadata"]["name"]), namespace)
        for obj in objects
        if obj.get("kind") in _KINDS and obj["metadata"].get("namespace") in (None, namespace)
    )
    await _take_back(client, refs, objects, by_hand=False)


async def _take_back(
    client: Cluster, refs: Iterable[ObjectRef], objects: Sequence[Object], *, by_hand: bool
) -> tuple[str, ...]:
    """`by_hand`: only versions that somebody set by hand are compared with the planned ones."""
    notices, prepared = [], []
    for ref in refs:
        live, planned = await client.get(ref), _find_object(ref, objects)
        entries = foreign_managers(live) if live is not None else ()
        if live is not None and planned is not None and (entries or not by_hand):
            await _refuse_older(client, ref, planned, live, by_hand=by_hand)
        if not entries:
            continue
        prepared.append(ref)
        other_managers = sorted({str(entry.get("manager")) for entry in entries} - {FIELD_MANAGER})
        if other_managers:
            notices.append(
                f"{ref.kind} {ref.name} was changed with {', '.join(other_managers)}. bevel-tui is reapplying its release."
            )
    for ref in prepared:
        await _remove_foreign_managers(client, ref)
    return tuple(notices)


async def _remove_foreign_managers(client: Cluster, ref: ObjectRef) -> None:
    """Remove the foreign managers of a workload. Its controller may change it at the same time."""
    for attempt in range(_ATTEMPTS):
        live = await client.get(ref)
        entries = foreign_managers(live) if live is not None else ()
        if live is None or not entries:
            return
        live["metadata"]["managedFields"] = [
            entry for entry in live["metadata"]["managedFields"] if entry not in entries
        ]
        try:
            await client.replace(live)
            return
        except ApiError as error:
            if error.status != 409 or attempt == _ATTEMPTS - 1:
                raise


async def _refuse_older(
    client: Cluster, ref: ObjectRef, planned_workload: Object, live: Object, *, by_hand: bool
) -> None:
    for planned, current in _pair_containers(planned_workload, live):
        live_image, planned_image = str((current or {}).get("image")), str(planned.get("image"))
        if not is_newer(live_image, planned_image) or not await _has_run(client, ref, live, live_image):
            continue
        reason = "The newer version may have converted the node's data to a format that the older version cannot read."
        comparison = (
            f"{ref.kind} {ref.namespace}/{ref.name} is running {live_image}, which is newer than {planned_image}"
        )
        if not by_hand:
            raise BevelError(
                Code.STEP_FAILED, f"{comparison} in that revision. {reason}", remedy="Keep the newer version."
            )
        version = _VERSION.sub(r"\g<version>", live_image)
        set_image = f"set image {ref.kind.lower()}/{ref.name} {planned.get('name')}={planned_image}"
        raise BevelError(
            Code.STEP_FAILED,
            f"{comparison} in the plan. The image was set manually. {reason}",
            remedy=f'Set platform.version: "{version}" in the preset, then run the same command again. If you know that the data is compatible with '
            f"the older version, run: {kubectl(client.context, ref.namespace)} {set_image}",
        )


async def _has_run(client: Cluster, ref: ObjectRef, live: Object, image: str) -> bool:
    """Whether a pod of the workload has started a container with this image. The kubelet reports imageID only then."""
    selector_labels = (get_spec(live).get("selector") or {}).get("matchLabels") or {}
    return any(
        entry.get("imageID") and str(entry.get("image")).endswith(image)
        for pod in await client.list("v1", "Pod", ref.namespace)
        if selects(selector_labels, get_labels(pod))
        for _, entry in containers(pod)
    )


def is_newer(image: str, other: str) -> bool:
    """Whether an image has a higher version than another one of the same repository. False if this is unknown."""
    first_match, second_match = _VERSION.match(image), _VERSION.match(other)
    if first_match is None or second_match is None:
        return False
    shorter, longer = sorted(
        (f"/{qualify_image(match['repository'])}" for match in (first_match, second_match)), key=len
    )
    if not longer.endswith(shorter):  # a mirror only adds a prefix
        return False
    first, second = ([int(part) for part in match["version"].split(".")] for match in (first_match, second_match))
    return first > second


def _pair_containers(
    planned_workload: Object, live: Object
) -> Iterator[tuple[Mapping[str, Any], Mapping[str, Any] | None]]:
    """Each container of a release's workload with the live one of the same name."""
    for field in ("initContainers", "containers"):
        current = {container.get("name"): container for container in get_pod_spec(live).get(field) or ()}
        for container in get_pod_spec(planned_workload).get(field) or ():
            yield container, current.get(container.get("name"))


def _workloads_of(step: ReleaseStep) -> tuple[ObjectRef, ...]:
    return tuple(item.ref for item in step.expects if item.ref.kind in _KINDS and not item.hook)


def _find_object(ref: ObjectRef, objects: Iterable[Object]) -> Object | None:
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
