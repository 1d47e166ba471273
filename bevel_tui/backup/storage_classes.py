"""StorageClasses while volumes are restored.

A volume with a StorageClass of its cluster gets a class of the new cluster.

Other volumes name the StorageClass of their release, which the deployment creates later from the settings of the new
cluster. Driver, zones and encryption keys of the lost cluster may not exist there. So a temporary class with the name
provides the volumes, and is deleted when they are bound.
"""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import Any

from bevel_tui.backup.encrypted_backup_file import Volume
from bevel_tui.clusters.cluster_values import DEFAULT_CLASS
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Storage
from bevel_tui.records.objects import MutableObject, get_annotations, get_labels

_VERSION = "storage.k8s.io/v1"
#: label of a temporary class
_TEMPORARY = "bevel-tui.dev/restore"
#: the parts of a class that decide how and where a volume is created
_SETTINGS = ("provisioner", "parameters", "allowedTopologies", "mountOptions", "volumeBindingMode")


async def assign_cluster_classes(
    client: Cluster, volumes: Iterable[Volume], storage: Storage | None, chosen: str | None
) -> list[Volume]:
    """The volumes with a class that this cluster has, except those with the class of their release. Changes nothing.

    The first that exists is used: `chosen`, the volume's own class, the preset's class, the default class, any class with
    the driver of a snapshot. Raises BevelError(usage) if the cluster has no suitable class, and ApiError.
    """
    try:
        classes = _order_classes(await client.list(_VERSION, "StorageClass"))
    except ApiError as error:
        if error.status != 403:
            raise
        return [_with_class(volume, chosen) if chosen else volume for volume in volumes]
    assigned = []
    for volume in volumes:
        own_name = volume.claim["spec"].get("storageClassName")
        if _has_release_class(volume) or not (own_name or chosen):
            assigned.append(volume)
            continue
        driver = volume.snapshot["driver"] if volume.snapshot else None
        of_driver = [item for item in classes if item.get("provisioner") == driver]
        usable = of_driver or classes  # a class of Kubernetes' former drivers has another provisioner than its volumes
        others = [item["metadata"]["name"] for item in usable if of_driver or _is_default(item)]
        names = [chosen] if chosen else [own_name, storage.class_name if storage else None, *others]
        name = next((name for name in names if name and _find_class(usable, name=name)), None)
        if name is None:
            message = f"The cluster in context {client.context!r} has no StorageClass {names[0]} for {volume.name}."
            raise _unsuitable_class_error(message, usable)
        assigned.append(_with_class(volume, name))
    return assigned


def _has_release_class(volume: Volume) -> bool:
    """Whether a chart has created the volume's class. [bevel-storageclass/templates/_helpers.tpl]"""
    return str(volume.claim["spec"].get("storageClassName")).endswith(f"storage-{volume.release}")


def _with_class(volume: Volume, name: str) -> Volume:
    return replace(volume, claim={**volume.claim, "spec": {**volume.claim["spec"], "storageClassName": name}})


def _order_classes(classes: Iterable[MutableObject]) -> list[MutableObject]:
    """The default classes first, and the newest first among equals, because Kubernetes uses the newest default class."""
    by_age = sorted(classes, key=lambda item: str(item["metadata"].get("creationTimestamp") or ""), reverse=True)
    return sorted(by_age, key=lambda item: not _is_default(item))


async def temporary_classes(
    client: Cluster, volumes: Iterable[Volume], storage: Storage | None, chosen: str | None
) -> list[MutableObject]:
    """The classes that the cluster lacks for these volumes. Changes nothing.

    `storage` are the preset's settings, and `chosen` is the class of the cluster that the user names for new volumes.
    Raises BevelError(usage) if the cluster has no suitable class, and ApiError.
    """
    volumes = [volume for volume in volumes if _has_release_class(volume)]
    if not volumes:
        return []
    present = await client.list(_VERSION, "StorageClass")
    lasting = [item for item in present if _TEMPORARY not in get_labels(item)]
    names = {item["metadata"]["name"] for item in lasting}
    if chosen is not None and chosen not in names:
        raise _unsuitable_class_error(
            f"The cluster in context {client.context!r} has no StorageClass {chosen}.", lasting
        )
    temporary: dict[str, MutableObject] = {}
    for volume in volumes:
        name = str(volume.claim["spec"].get("storageClassName") or "")
        if name and name not in names and name not in temporary:
            settings = settings_for(volume, storage, lasting, chosen)
            if settings is None:
                raise _unsuitable_class_error(
                    f"The cluster in context {client.context!r} has no default StorageClass for volume {volume.name}.",
                    lasting,
                )
            meta = {"name": name, "labels": {_TEMPORARY: "unfinished"}}
            temporary[name] = {"apiVersion": _VERSION, "kind": "StorageClass", "metadata": meta, **settings}
    return list(temporary.values())


@asynccontextmanager
async def provide_classes(client: Cluster, classes: Sequence[MutableObject]) -> AsyncIterator[None]:
    """Create temporary classes, and delete them when the volumes are bound. After an error they stay for the next
    restore. Raises ApiError."""
    for storage_class in classes:
        await create_missing(client, storage_class)
    yield
    for storage_class in classes:
        with contextlib.suppress(ApiError):  # the deployment then uses the class as it is
            await client.delete(ref_of(storage_class))


def settings_for(
    volume: Volume, storage: Storage | None, classes: Sequence[MutableObject], chosen: str | None
) -> MutableObject | None:
    """The settings for a new volume. None if the cluster has no suitable class.

    The first that exists is used: the class that the user names; for a snapshot, a class with its driver; the class or
    driver that the preset names; the default class; a class with the driver of the lost cluster.
    """
    saved = volume.storage_class or {}
    reclaim_policy = {"reclaimPolicy": saved["reclaimPolicy"]} if "reclaimPolicy" in saved else {}
    ordered = _order_classes(classes)
    if chosen is not None:
        return {**_select_settings(_find_class(ordered, name=chosen) or {}), **reclaim_policy}
    if volume.snapshot:
        driver = volume.snapshot["driver"]
        fallback = {"provisioner": driver, "volumeBindingMode": "WaitForFirstConsumer"}
        return {**_select_settings(_find_class(ordered, provisioner=driver) or fallback), **reclaim_policy}
    if storage is not None and storage.class_name and (preset_class := _find_class(ordered, name=storage.class_name)):
        return {**_select_settings(preset_class), **reclaim_policy}
    if (
        storage is not None
        and storage.provisioner
        and (same_driver_class := _find_class(ordered, provisioner=storage.provisioner))
    ):
        return {**_select_settings(same_driver_class), "parameters": dict(storage.parameters), **reclaim_policy}
    default = ordered[0] if ordered and _is_default(ordered[0]) else None
    source = default or _find_class(ordered, provisioner=str(saved.get("provisioner")))
    return None if source is None else {**_select_settings(source), **reclaim_policy}


def _find_class(
    classes: Iterable[MutableObject], *, name: str | None = None, provisioner: str | None = None
) -> MutableObject | None:
    for storage_class in classes:
        if storage_class["metadata"]["name"] == name or storage_class.get("provisioner") == provisioner:
            return storage_class
    return None


def _is_default(storage_class: Mapping[str, Any]) -> bool:
    return get_annotations(storage_class).get(DEFAULT_CLASS) == "true"


def _select_settings(storage_class: Mapping[str, Any]) -> MutableObject:
    return {key: storage_class[key] for key in _SETTINGS if storage_class.get(key)}


def _unsuitable_class_error(message: str, classes: Iterable[MutableObject]) -> BevelError:
    names = ", ".join(sorted(item["metadata"]["name"] for item in classes)) or "no StorageClass"
    return BevelError(Code.USAGE, message, remedy=f"Specify a StorageClass with --storage-class. Available: {names}")
