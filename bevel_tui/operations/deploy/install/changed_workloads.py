"""Take manually changed workloads back, so that Helm can apply their release again."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.transport import FIELD_MANAGER
from bevel_tui.diagnosis.object_fields import containers, selects
from bevel_tui.plan.decide.steps.manual_changes import (
    KINDS,
    find_object,
    foreign_managers,
    pair_containers,
    workloads_of,
)
from bevel_tui.platforms.common.pod_policy import qualify_image
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Object, get_labels, get_spec
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: attempts to replace an object that others change at the same time
_ATTEMPTS = 10
_VERSION = re.compile(r"^(?P<repository>.+):v?(?P<version>\d+(?:\.\d+)+)[^/]*$")


async def take_back(client: ClusterClient, step: ReleaseStep, wanted: Iterable[Object]) -> tuple[str, ...]:
    """Prepare manually changed workloads for Helm's next apply, which would have a conflict with their other managers.

    `wanted` are the objects that Helm will apply. Returns a sentence for each changed workload. Raises
    BevelError(STEP_FAILED) if an older version would replace a newer one, which may have converted the node's data, and
    ApiError.
    """
    return await _take_back(client, workloads_of(step), tuple(wanted), by_hand=True)


async def take_back_revision(client: ClusterClient, namespace: str, wanted: Iterable[Object]) -> None:
    """Do the same before Helm applies the objects of an earlier revision. Its versions may all be older."""
    objects = tuple(wanted)
    refs = tuple(
        ObjectRef(str(obj["apiVersion"]), str(obj["kind"]), str(obj["metadata"]["name"]), namespace)
        for obj in objects
        if obj.get("kind") in KINDS and obj["metadata"].get("namespace") in (None, namespace)
    )
    await _take_back(client, refs, objects, by_hand=False)


async def _take_back(
    client: ClusterClient, refs: Iterable[ObjectRef], objects: Sequence[Object], *, by_hand: bool
) -> tuple[str, ...]:
    """`by_hand`: only versions that somebody set by hand are compared with the planned ones."""
    notices, prepared = [], []
    for ref in refs:
        live, planned = await client.get(ref), find_object(ref, objects)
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


async def _remove_foreign_managers(client: ClusterClient, ref: ObjectRef) -> None:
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
    client: ClusterClient, ref: ObjectRef, planned_workload: Object, live: Object, *, by_hand: bool
) -> None:
    for planned, current in pair_containers(planned_workload, live):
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


async def _has_run(client: ClusterClient, ref: ObjectRef, live: Object, image: str) -> bool:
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
