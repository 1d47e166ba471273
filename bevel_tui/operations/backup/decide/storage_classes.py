"""StorageClasses while volumes are restored.

A volume with a StorageClass of its cluster gets a class of the new cluster.

Other volumes name the StorageClass of their release, which the deployment creates later from the settings of the new
cluster. Driver, zones and encryption keys of the lost cluster may not exist there. So a temporary class with the name
provides the volumes, and is deleted when they are bound.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.cluster_values import DEFAULT_CLASS
from bevel_tui.operations.backup.backup_file import SavedVolume
from bevel_tui.plan.running.running import Forbidden, Running
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Storage
from bevel_tui.records.objects import Object, get_annotations, get_labels

_VERSION = "storage.k8s.io/v1"
#: label of a temporary class
_TEMPORARY = "bevel-tui.dev/restore"
#: the parts of a class that decide how and where a volume is created
_SETTINGS = ("provisioner", "parameters", "allowedTopologies", "mountOptions", "volumeBindingMode")


def assign_cluster_classes(
    running: Running, cluster: str, volumes: Iterable[SavedVolume], storage: Storage | None, chosen: str | None
) -> list[SavedVolume]:
    """The volumes with a class that this cluster has, except those with the class of their release.

    The first that exists is used: `chosen`, the volume's own class, the preset's class, the default class, any class with
    the driver of a snapshot. Raises BevelError(usage) if the cluster has no suitable class.
    """
    try:
        classes = _order_classes(running.list(cluster, _VERSION, "StorageClass"))
    except Forbidden:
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
            message = f"The cluster in context {running.clusters[cluster].context!r} has no StorageClass {names[0]} for {volume.name}."
            raise _unsuitable_class_error(message, usable)
        assigned.append(_with_class(volume, name))
    return assigned


def _has_release_class(volume: SavedVolume) -> bool:
    """Whether a chart has created the volume's class. [bevel-storageclass/templates/_helpers.tpl]"""
    return str(volume.claim["spec"].get("storageClassName")).endswith(f"storage-{volume.release}")


def _with_class(volume: SavedVolume, name: str) -> SavedVolume:
    return replace(volume, claim={**volume.claim, "spec": {**volume.claim["spec"], "storageClassName": name}})


def _order_classes(classes: Iterable[Object]) -> list[Object]:
    """The default classes first, and the newest first among equals, because Kubernetes uses the newest default class."""
    by_age = sorted(classes, key=lambda item: str(item["metadata"].get("creationTimestamp") or ""), reverse=True)
    return sorted(by_age, key=lambda item: not _is_default(item))


def list_temporary_classes(
    running: Running, cluster: str, volumes: Iterable[SavedVolume], storage: Storage | None, chosen: str | None
) -> list[Object]:
    """The classes that the cluster lacks for these volumes.

    `storage` are the preset's settings, and `chosen` is the class of the cluster that the user names for new volumes.
    Raises BevelError(usage) if the cluster has no suitable class.
    """
    volumes = [volume for volume in volumes if _has_release_class(volume)]
    if not volumes:
        return []
    present = running.list(cluster, _VERSION, "StorageClass")
    lasting = [item for item in present if _TEMPORARY not in get_labels(item)]
    names = {item["metadata"]["name"] for item in lasting}
    if chosen is not None and chosen not in names:
        raise _unsuitable_class_error(
            f"The cluster in context {running.clusters[cluster].context!r} has no StorageClass {chosen}.", lasting
        )
    temporary: dict[str, Object] = {}
    for volume in volumes:
        name = str(volume.claim["spec"].get("storageClassName") or "")
        if name and name not in names and name not in temporary:
            settings = settings_for(volume, storage, lasting, chosen)
            if settings is None:
                raise _unsuitable_class_error(
                    f"The cluster in context {running.clusters[cluster].context!r} has no default StorageClass for volume {volume.name}.",
                    lasting,
                )
            meta = {"name": name, "labels": {_TEMPORARY: "unfinished"}}
            temporary[name] = {"apiVersion": _VERSION, "kind": "StorageClass", "metadata": meta, **settings}
    return list(temporary.values())


def settings_for(
    volume: SavedVolume, storage: Storage | None, classes: Sequence[Object], chosen: str | None
) -> Object | None:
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


def _find_class(classes: Iterable[Object], *, name: str | None = None, provisioner: str | None = None) -> Object | None:
    for storage_class in classes:
        if storage_class["metadata"]["name"] == name or storage_class.get("provisioner") == provisioner:
            return storage_class
    return None


def _is_default(storage_class: Mapping[str, Any]) -> bool:
    return get_annotations(storage_class).get(DEFAULT_CLASS) == "true"


def _select_settings(storage_class: Mapping[str, Any]) -> Object:
    return {key: storage_class[key] for key in _SETTINGS if storage_class.get(key)}


def _unsuitable_class_error(message: str, classes: Iterable[Object]) -> BevelError:
    names = ", ".join(sorted(item["metadata"]["name"] for item in classes)) or "no StorageClass"
    return BevelError(Code.USAGE, message, remedy=f"Specify a StorageClass with --storage-class. Available: {names}")
