"""Deleted Secrets and ConfigMaps whose files running pods still have.

After the deletion of such an object, the kubelet leaves its files in running pods as they are. Their copy ends with the pod.
[kubernetes: pkg/volume/secret/secret.go, pkg/volume/configmap/configmap.go]
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from bevel_tui.records.objects import (
    Object,
    get_status,
)
from bevel_tui.records.steps import (
    ObjectRef,
    Produced,
)


@dataclass(frozen=True, slots=True)
class MountedObject:
    """A deleted object, and a container that still has it. `paths` are the files of its data keys."""

    cluster: str
    ref: ObjectRef
    pod: str
    container: str
    paths: Mapping[str, str]
    necessary_keys: Collection[str]


def list_necessary_keys(product: Produced) -> Collection[str]:
    """The data keys without which a copy is useless. Empty if the object is not recovered."""
    if product.ref.kind == "Secret":
        return product.private
    return product.keys if product.ref.kind == "ConfigMap" and product.keep else ()


def find_mounted(cluster: str, pods: Iterable[Object], product: Produced) -> MountedObject | None:
    """Find a running container that mounts all necessary keys of a deleted object."""
    necessary_keys = list_necessary_keys(product)
    for pod in pods:
        statuses = get_status(pod).get("containerStatuses") or ()
        running = {status["name"] for status in statuses if "running" in (status.get("state") or {})}
        for container in pod["spec"].get("containers") or ():
            paths = dict(_find_paths(pod, container, product))
            if container["name"] in running and necessary_keys and set(necessary_keys) <= set(paths):
                name = str(pod["metadata"]["name"])
                return MountedObject(cluster, product.ref, name, container["name"], paths, necessary_keys)
    return None


def _find_paths(pod: Object, container: Object, product: Produced) -> Iterator[tuple[str, str]]:
    """Yield the data keys of the object that a container mounts, with their paths."""
    field, name_field = ("secret", "secretName") if product.ref.kind == "Secret" else ("configMap", "name")
    for volume in pod["spec"].get("volumes") or ():
        source = volume.get(field) or {}
        if source.get(name_field) != product.ref.name:
            continue
        items = source.get("items") or [{"key": key, "path": key} for key in product.keys]
        for mount in container.get("volumeMounts") or ():
            if mount["name"] != volume["name"]:
                continue
            for item in items:
                if not mount.get("subPath"):
                    yield item["key"], f"{mount['mountPath'].rstrip('/')}/{item['path']}"
                elif mount["subPath"] == item["path"]:
                    yield item["key"], mount["mountPath"]


def read_secret_data(secrets: Iterable[Mapping[str, Any]]) -> dict[str, dict[str, bytes]]:
    """Return the data of Secrets by their names."""
    return {
        str(secret["metadata"]["name"]): {
            key: base64.b64decode(text) for key, text in (secret.get("data") or {}).items()
        }
        for secret in secrets
    }
