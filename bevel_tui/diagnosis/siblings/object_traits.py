"""Describe a node by its complete objects: the pod as admitted, and the files that it mounts.

Anyone may have put a secret into these, so a value is masked unless its format is harmless.
"""

from __future__ import annotations

import hmac
import os
import re
from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.diagnosis.relations.rollouts import REVISION
from bevel_tui.diagnosis.siblings.replicas import GENESIS_FILE, Replica
from bevel_tui.kubernetes_objects.changed_objects import mask_field_names, show_value
from bevel_tui.kubernetes_objects.comparison import list_editors
from bevel_tui.records.node_traits import Trait, TraitSource
from bevel_tui.records.objects import (
    MESH_PROXIES,
    RELEASE_ANNOTATION,
    TOKEN_FOLDER,
    KubeObject,
    Pod,
    Workload,
    parse_time,
)
from bevel_tui.text.structured_files import FieldPath, flatten_tree, join_path, read_fields

#: The key is never stored, so nobody can guess a masked value from its fingerprint in a saved snapshot.
_FINGERPRINT_KEY = os.urandom(16)
#: what Kubernetes adds to every pod, and what follows from another field
_AUTOMATIC_FIELD = re.compile(
    r"(?:hostname|subdomain|nodeName|priority|preemptionPolicy|enableServiceLinks|tolerations|imagePullSecrets|"
    r"serviceAccount\w*|ephemeralContainers|overhead|volumes)\b"
    rf"|\w+\[[^]]+\]\.(?:volumeMounts\[{TOKEN_FOLDER}|resources\.requests|resizePolicy)"
)
_MESH_FIELD = re.compile(r"istio|linkerd|kuma|consul|Probe\.|fsGroup")
#: the annotations with which network plugins limit a pod; they record per-pod state in most others
_LIMITING_ANNOTATIONS = ("kubernetes.io/ingress-bandwidth", "kubernetes.io/egress-bandwidth")
#: what registry mirrors, cloud identities and monitoring agents routinely change
_PLATFORM_FIELD = re.compile(r"\.image(PullPolicy)?$|env\[(AWS|AZURE|GOOGLE|DD|OTEL|KUBERNETES)_|\[/var/run/secrets/")
_LOCAL_GENESIS_FIELD = re.compile(r"discovery|checkpoint|comment|priv(ate)?.?key")
_HEX_NUMBER = re.compile(r"0x0*[0-9a-f]{1,32}", re.IGNORECASE)
_EMPTY_VALUES = frozenset({"", "null", "[]", "{}", "false"})


def describe_admission(replica: Replica, pod: Pod, owner: Workload) -> Iterator[Trait]:
    """Yield the fields in which a pod differs from the template of its StatefulSet or ReplicaSet.

    An added container is one trait. Neither a mesh nor a template that has yet to be rolled out is a suspect.
    """
    is_outdated = len({pod.labels.get(REVISION), owner.status.value("updateRevision")} - {None}) == 2
    planned_containers = {container.name for container in owner.pod_spec.all_containers}
    added = [container for container in pod.pod_spec.all_containers if container.name not in planned_containers]
    has_mesh = any(container.name in MESH_PROXIES for container in added)
    for container in added:
        is_mesh = has_mesh and _MESH_FIELD.search(container.name) is not None
        image = show_value(("image",), container.image)
        is_suspect = not (is_mesh or is_outdated)
        yield Trait("pod", f"container {container.name}", image, since=pod.created_at, is_suspect=is_suspect)
    planned = read_pod_fields(owner.template, owner.template)
    admitted = read_pod_fields(pod, owner.template)
    added_items = {(f"[{container.name}]",) for container in added}
    for path in {**planned, **admitted}:
        field = join_path(path)
        if planned.get(path) == admitted.get(path) or path[1:2] in added_items or _AUTOMATIC_FIELD.match(field):
            continue
        if not (has_mesh and _MESH_FIELD.search(field)):
            trait = make_trait("pod", replica.generalize(name_pod_field(path)), path, admitted.get(path, ""))
            before = show_value(path, planned.get(path, ""))
            is_suspect = not (is_outdated or _PLATFORM_FIELD.search(field))
            yield replace(trait, planned=before, since=_date_field(pod, path), is_suspect=is_suspect)


def _date_field(pod: Pod, path: FieldPath) -> float | None:
    """Return when a field was set. A running pod's resources, images and metadata can be changed in place."""
    section = "f:metadata" if path[0] in {"labels", "annotations"} else "f:spec"
    keys = [f'k:{{"name":"{part[1:-1]}"}}' if part.startswith("[") else f"f:{part}" for part in path]
    owners = (one for one in pod.meta.parts("managedFields") if one.value("fieldsV1", section, *keys) is not None)
    return max(filter(None, (owner.time("time") for owner in owners)), default=pod.created_at)


def read_pod_fields(pod: Pod, template: Pod) -> dict[FieldPath, str]:
    """Return the fields that affect how a pod runs. Of its labels, only those that `template` has count."""
    labels = {name: pod.labels.get(name) for name in template.labels}
    annotations = {name: pod.annotations.get(name) for name in _LIMITING_ANNOTATIONS}
    fields = {}
    for path, value in flatten_tree({**pod.spec, "labels": labels, "annotations": annotations}).items():
        is_item_key = path[-2:-1] == (f"[{value}]",)
        is_variable = path[-1] == "value"
        if not is_item_key and (is_variable or value not in _EMPTY_VALUES):
            fields[path] = value
    return fields


def name_pod_field(path: FieldPath) -> str:
    """Return a name such as ``env[GOGC] in container peer0``."""
    if not path[0].endswith("ontainers"):
        return f"pod field {join_path(path)}"
    field = join_path(path[2:]).removesuffix(".value")
    kind = "init container" if path[0] == "initContainers" else "container"
    return f"{field} in {kind} {path[1].strip('[]')}"


def describe_files(config_map: KubeObject) -> Iterator[Trait]:
    """Yield the fields of a ConfigMap's structured files. Those of a release are as planned, except in a genesis."""
    edited_at, _ = _find_last_edit(config_map)
    for file_name, text in config_map.data.items():
        source: TraitSource = "genesis" if file_name == GENESIS_FILE else "file"
        fields = read_fields(file_name, text) or {}
        if source == "genesis":
            fields = _normalize_genesis(fields)
        is_planned = source == "file" and RELEASE_ANNOTATION in config_map.annotations
        for path, value in fields.items():
            name = f"{join_path(mask_field_names(path))} in {file_name}"
            trait = make_trait(source, name, ("data", file_name, *path), value)
            yield replace(trait, origin=f"ConfigMap/{config_map.name}", since=edited_at, is_expected=is_planned)


def _normalize_genesis(fields: dict[FieldPath, str]) -> dict[FieldPath, str]:
    """Return the fields that nodes must agree on, in one spelling. Outside ``config``, zero is the default."""
    normalized = {}
    for path, value in fields.items():
        keys = tuple(key.lower().removeprefix("0x") for key in path)
        text = str(int(value, 16)) if _HEX_NUMBER.fullmatch(value) else value.lower()
        if not any(map(_LOCAL_GENESIS_FIELD.search, keys)) and (text != "0" or "config" in keys):
            normalized[keys] = text
    return normalized


def describe_edit(replica: Replica, kind: str, obj: KubeObject) -> Iterator[Trait]:
    """Yield a trait if a Secret or ConfigMap that a Job has created was written after the last deployment."""
    edited_at, editor = _find_last_edit(obj)
    is_automated = bool(obj.owner) or editor.startswith(("bevel-tui", "cert-manager", "velero"))
    if edited_at is None or is_automated or RELEASE_ANNOTATION in obj.annotations:
        return
    moments = [release.modified for release in replica.cluster.releases if release.namespace == obj.namespace]
    moments += (
        job.status.time("completionTime") for job in replica.cluster.of("Job") if job.namespace == obj.namespace
    )
    if edited_at > max(filter(None, moments), default=edited_at):
        name = replica.generalize(f"{kind} {obj.name}")
        value = f"written with {editor}"
        yield Trait("edit", name, value, planned="unchanged", origin=f"{kind}/{obj.name}", since=edited_at)


def _find_last_edit(obj: KubeObject) -> tuple[float | None, str]:
    entries = [entry for entry in list_editors(obj) if "f:data" in entry.get("fieldsV1", ())]
    time, manager = max(((str(entry.get("time", "")), entry["manager"]) for entry in entries), default=("", ""))
    return parse_time(time), manager


def make_trait(source: TraitSource, name: str, path: FieldPath, value: str) -> Trait:
    """Return a trait for the field at `path`. A value that must be masked is compared by its fingerprint."""
    shown = show_value(path, value)
    if shown == value:
        return Trait(source, name, value)
    return Trait(source, name, shown, hmac.digest(_FINGERPRINT_KEY, value.encode(errors="replace"), "sha256")[:8].hex())
