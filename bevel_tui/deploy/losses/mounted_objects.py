"""Create deleted Secrets and ConfigMaps again from the running pods that mount them.

After the deletion of such an object, the kubelet leaves its files in running pods as they are. Their copy ends with the pod.
[kubernetes: pkg/volume/secret/secret.go, pkg/volume/configmap/configmap.go]
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.kube.client import ApiError
from bevel_tui.kube.exec_streams import CommandFailed
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import Object, get_status
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ObjectRef, Produced, ReleaseStep


@dataclass(frozen=True, slots=True)
class MountedObject:
    """A deleted object, and a container that still has it. `paths` are the files of its data keys."""

    cluster: str
    ref: ObjectRef
    pod: str
    container: str
    paths: Mapping[str, str]
    necessary_keys: Collection[str]


def _list_necessary_keys(product: Produced) -> Collection[str]:
    """The data keys without which a copy is useless. Empty if the object is not recovered."""
    if product.ref.kind == "Secret":
        return product.private
    return product.keys if product.ref.kind == "ConfigMap" and product.keep else ()


async def find_mounted(access: Access, product: Produced) -> MountedObject | None:
    """Find a running container that mounts all necessary keys of a deleted object. Raises ApiError."""
    necessary_keys = _list_necessary_keys(product)
    for pod in await access.client.list("v1", "Pod", product.ref.namespace):
        statuses = get_status(pod).get("containerStatuses") or ()
        running = {status["name"] for status in statuses if "running" in (status.get("state") or {})}
        for container in pod["spec"].get("containers") or ():
            paths = dict(_find_paths(pod, container, product))
            if container["name"] in running and necessary_keys and set(necessary_keys) <= set(paths):
                name = str(pod["metadata"]["name"])
                return MountedObject(access.name, product.ref, name, container["name"], paths, necessary_keys)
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


async def find_deleted(access: Access, step: ReleaseStep) -> tuple[MountedObject, ...]:
    """Return the deleted objects of a release's Jobs that running pods still have. Raises ApiError."""
    produced = [product for product in step.produces if _list_necessary_keys(product)]
    missing = [product for product in produced if await access.client.get(product.ref) is None]
    copies = [await find_mounted(access, product) for product in missing]
    return tuple(copy for copy in copies if copy is not None)


async def create_deleted(ctx: RunContext, step: ReleaseStep) -> None:
    """Create the deleted objects of an installed release again. Raises ApiError, and BevelError if a pod does not allow
    it."""
    access = ctx.access(step)
    for copy in await find_deleted(access, step):
        ref, files = copy.ref, await _read_files(access, copy)
        if ref.kind == "Secret":
            files = {key: base64.b64encode(content) for key, content in files.items()}
        document = {
            "apiVersion": "v1",
            "kind": ref.kind,
            "metadata": {"name": ref.name, "namespace": ref.namespace},
            "data": {key: content.decode(errors="replace") for key, content in files.items()},
        }
        if await create_missing(access.client, document):
            text = f"{ref.kind} {ref.namespace}/{ref.name} was deleted. bevel-tui is recreating it from pod {copy.pod}."
            ctx.emit(Notice(cluster=step.cluster, step=step.id, text=text))


async def _read_files(access: Access, copy: MountedObject) -> dict[str, bytes]:
    """Return the files of an object by data key. Raises ApiError, and BevelError if a necessary one cannot be read."""
    data = {}
    for key, path in copy.paths.items():
        try:
            data[key] = await _read_file(access.client, copy, path)
        except CommandFailed as failure:
            if key in copy.necessary_keys:
                raise _unreadable_error(access, copy, str(failure)) from None
        except ApiError as error:
            if error.status != 403:
                raise
            raise _unreadable_error(access, copy, error.message) from None
    return data


async def _read_file(client: Cluster, copy: MountedObject, path: str) -> bytes:
    content = b""
    async with client.exec(str(copy.ref.namespace), copy.pod, copy.container, ("cat", path)) as stream:
        while piece := await stream.read():
            content += piece
    return content


def _unreadable_error(access: Access, copy: MountedObject, reason: str) -> BevelError:
    return BevelError(
        Code.STEP_FAILED,
        f"{copy.ref.kind} {copy.ref.namespace}/{copy.ref.name} was deleted. Pod {copy.pod} still has its files, but they "
        f"cannot be read: {reason}",
        remedy=f"Save the files before you restart the pod: {kubectl(access.context, copy.ref.namespace)} exec "
        f"{copy.pod} -c {copy.container} -- cat {next(iter(copy.paths.values()))}",
    )
