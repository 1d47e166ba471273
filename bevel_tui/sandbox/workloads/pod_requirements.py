"""Resolves the objects that a pod needs in order to start, and produces the kubelet's errors if any are missing.

These functions only read from the cache. As in the kubelet, volumes are checked first (FailedMount, with the pod stuck
in ContainerCreating), followed by each container's environment (CreateContainerConfigError).
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping

from bevel_tui.records.objects import JsonView, KubeObject, Object
from bevel_tui.sandbox.workloads.watch_cache import WatchCache

_SOURCES = (("configMapRef", "ConfigMap"), ("secretRef", "Secret"))
_KEY_SOURCES = (("configMapKeyRef", "ConfigMap"), ("secretKeyRef", "Secret"))
#: The pod fields that environment variables can reference.
_POD_FIELDS = {
    "metadata": {"name", "namespace", "uid"},
    "spec": {"nodeName", "serviceAccountName"},
    "status": {"podIP"},
}


def _list_data_keys(obj: Object) -> set[str]:
    return {*(obj.get("data") or ()), *(obj.get("binaryData") or ())}


def read_value(obj: Object, key: str) -> bytes | None:
    """Return the decoded value of `key` in a ConfigMap or Secret, or None if the key is missing."""
    source = KubeObject(obj)
    if source.kind != "Secret" and key in source.data:
        return str(source.data[key]).encode()
    value = source.value("data" if source.kind == "Secret" else "binaryData", key)
    return None if value is None else base64.b64decode(value)


def _list_sources(volume: Object) -> Iterator[tuple[str, str, Object]]:
    """Yield (kind, name, source) for each ConfigMap and Secret that backs a volume."""
    if "configMap" in volume:
        source = JsonView(volume["configMap"])
        yield "ConfigMap", source.get("name", ""), source
    elif "secret" in volume:
        source = JsonView(volume["secret"])
        yield "Secret", source.get("secretName", ""), source
    elif "projected" in volume:
        for part in volume["projected"].get("sources") or ():
            for key, kind in (("configMap", "ConfigMap"), ("secret", "Secret")):
                if key in part:
                    yield kind, part[key].get("name", ""), part[key]


def find_mount_error(view: WatchCache, pod: Object) -> str | None:
    """Return the FailedMount message for the first volume that cannot be mounted, or None if all of them can."""
    namespace = pod["metadata"]["namespace"]
    for volume in pod["spec"].get("volumes") or ():
        for kind, name, source in _list_sources(volume):
            if source.get("optional") or not name:
                # With the vault type "kubernetes", the charts create an unnamed ConfigMap volume, which the kubelet
                # leaves empty.
                continue
            kind_name = kind.lower()
            source_object = view.get(kind, namespace, name)
            if source_object is None:
                return f'MountVolume.SetUp failed for volume "{volume["name"]}" : {kind_name} "{name}" not found'
            for item in source.get("items") or ():
                if item["key"] not in _list_data_keys(source_object):
                    return (
                        f'MountVolume.SetUp failed for volume "{volume["name"]}" : '
                        f"references non-existent {'config' if kind == 'ConfigMap' else 'secret'} key: {item['key']}"
                    )
    return None


def find_environment_error(view: WatchCache, pod: Object, container: Object) -> str | None:
    """Return the CreateContainerConfigError message for a container's environment, or None if it can be resolved."""
    namespace = pod["metadata"]["namespace"]
    for source in container.get("envFrom") or ():
        for field, kind in _SOURCES:
            reference = source.get(field)
            if reference and not reference.get("optional") and view.get(kind, namespace, reference["name"]) is None:
                return f'{kind.lower()} "{reference["name"]}" not found'
    for variable in container.get("env") or ():
        origin = JsonView(variable).part("valueFrom")
        for field, kind in _KEY_SOURCES:
            reference = origin.get(field)
            if not reference or reference.get("optional"):
                continue
            source_object = view.get(kind, namespace, reference["name"])
            if source_object is None:
                return f'{kind.lower()} "{reference["name"]}" not found'
            if reference["key"] not in _list_data_keys(source_object):
                return f"couldn't find key {reference['key']} in {kind} {namespace}/{reference['name']}"
    return None


def environment(view: WatchCache, pod: Object, container: Object) -> dict[str, str]:
    """Return a container's environment with all references resolved, omitting optional ones that are missing."""
    namespace = pod["metadata"]["namespace"]
    variables: dict[str, str] = {}
    for source in container.get("envFrom") or ():
        for field, kind in _SOURCES:
            if field not in source:
                continue
            if obj := view.get(kind, namespace, source[field]["name"]):
                for key in _list_data_keys(obj):
                    variables[source.get("prefix", "") + key] = (read_value(obj, key) or b"").decode(errors="replace")
    for variable in container.get("env") or ():
        origin = JsonView(variable).part("valueFrom")
        value: str | None = _expand_value(variable.get("value", ""), variables)
        if origin:
            value = _resolve_reference(view, pod, namespace, origin)
        if value is not None:
            variables[variable["name"]] = value
    return variables


def _expand_value(value: str, variables: Mapping[str, str]) -> str:
    """Expand a value as the kubelet does: ``$(NAME)`` refers to an earlier variable, and ``$$`` is a literal ``$``."""
    return re.sub(
        r"\$(?:\$|\(([^)]*)\))", lambda match: variables.get(match[1], match[0]) if match[1] else match[0][-1], value
    )


def _resolve_reference(view: WatchCache, pod: Object, namespace: str, origin: JsonView) -> str | None:
    for field, kind in _KEY_SOURCES:
        if field in origin:
            obj = view.get(kind, namespace, origin[field]["name"])
            data = read_value(obj, origin[field]["key"]) if obj else None
            return None if data is None else data.decode(errors="replace")
    part, _, field = origin.text("fieldRef", "fieldPath").partition(".")
    return JsonView(pod).text(part, field) if field in _POD_FIELDS.get(part, ()) else None


def files(view: WatchCache, pod: Object, container: Object) -> dict[str, bytes]:
    """Return the current contents of a container's ConfigMap and Secret mounts, keyed by absolute path."""
    namespace = pod["metadata"]["namespace"]
    volumes: dict[str, dict[str, bytes]] = {}
    for volume in pod["spec"].get("volumes") or ():
        entries: dict[str, bytes] = {}
        for kind, name, source in _list_sources(volume):
            obj = view.get(kind, namespace, name)
            if obj is None:
                continue
            items = source.get("items") or [{"key": key, "path": key} for key in _list_data_keys(obj)]
            for item in items:
                data = read_value(obj, item["key"])
                if data is not None:
                    entries[item["path"]] = data
        volumes[volume["name"]] = entries
    files_by_path: dict[str, bytes] = {}
    for mount in container.get("volumeMounts") or ():
        entries = volumes.get(mount["name"], {})
        mount_path = mount["mountPath"].rstrip("/")
        if mount.get("subPath"):
            if mount["subPath"] in entries:
                files_by_path[mount_path] = entries[mount["subPath"]]
        else:
            files_by_path |= {f"{mount_path}/{path}": data for path, data in entries.items()}
    return files_by_path


def get_container_command(container: Object) -> list[str]:
    """Return a container's command followed by its arguments."""
    return [*(container.get("command") or ()), *(container.get("args") or ())]


def get_pod_script(pod: Object) -> str:
    """Return the arguments of all of a pod's containers as a single string."""
    return "\n".join(str(argument) for c in pod["spec"].get("containers") or () for argument in c.get("args") or ())


def is_restored(view: WatchCache, pod: Object, claim: Object) -> bool:
    """Return whether a claim is older than the pod's StatefulSet.

    The simulated ledgers use this to detect a restore: a claim that is new to them but older than its StatefulSet was
    restored from a backup.
    """
    owners = (view.get("StatefulSet", pod["metadata"]["namespace"], owner.name) for owner in KubeObject(pod).owners)
    owner_created = min((str(owner["metadata"]["creationTimestamp"]) for owner in owners if owner), default="")
    return str(claim["metadata"]["creationTimestamp"]) < owner_created


def claim_names(pod: Object) -> list[str]:
    """Return the names of the PersistentVolumeClaims that a pod mounts."""
    return [
        volume["persistentVolumeClaim"]["claimName"]
        for volume in pod["spec"].get("volumes") or ()
        if "persistentVolumeClaim" in volume
    ]


def find_multi_attach_error(view: WatchCache, pod: Object) -> str:
    """Return a Multi-Attach error if one of the pod's single-node volumes is in use on another node.

    Otherwise, return an empty string.
    """
    namespace = pod["metadata"]["namespace"]
    node = pod["spec"].get("nodeName")
    for name in claim_names(pod):
        claim = view.read("PersistentVolumeClaim", namespace, name)
        if set(claim.spec.texts("accessModes")) & {"ReadWriteMany", "ReadOnlyMany"}:
            continue
        other_pods = [
            other_pod.name
            for other_pod in view.read_all("Pod", namespace)
            if other_pod.spec.get("nodeName") not in {None, node}
            and other_pod.phase not in {"Succeeded", "Failed"}
            and name in claim_names(other_pod)
        ]
        if other_pods:
            volume = claim.spec.get("volumeName")
            return f'Multi-Attach error for volume "{volume}" Volume is already used by pod(s) {", ".join(other_pods)}'
    return ""


def identify_data(claim: Object) -> str:
    """Return what identifies the data behind a claim: the UID of the claim that its volume was provisioned for."""
    view = KubeObject(claim)
    volume = view.spec.text("volumeName")
    return volume.removeprefix("pvc-") if volume.startswith("pvc-") else view.uid
