"""Derive remedies for a missing or inaccessible file from the volume that is mounted at its path."""

from __future__ import annotations

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.quoted_message import QuotedMessage
from bevel_tui.diagnosis.object_fields import is_missing, list_claim_names
from bevel_tui.records.commands import kubectl
from bevel_tui.records.objects import JsonView, Pod
from bevel_tui.records.remedy import Remedy
from bevel_tui.text.shell import quoted

#: a path with at least two parts
_PATH = LazyRegex(r"(?<![\w./:-])(?P<path>/[\w@.-]+(?:/[\w@.*-]+)+)")
#: messages about a file that is missing, empty or actually a directory
_ABSENT = LazyRegex(
    r"(?i)no such file|not found|does(?:n't| not) exist|is a directory|not a directory|cannot (?:find|read|open|load)|could not (?:find|read|open|load)|"
    r"(?:unable|failed) to (?:find|read|open|load)|missing|FileNotFound|NoSuchFile"
)
_DENIED = LazyRegex(r"(?i:permission denied|AccessDeniedException)")
#: reasons why a program cannot load a file that does exist
_PRESENT = LazyRegex(
    rf"(?i)^(?!.*no such file).*(?:{_DENIED.pattern}|read-only|command not found|\b(?:pars(?:e|ing)|syntax|unmarshal|invalid|missing field)\b|"
    r"input/output error|temporarily unavailable|stale (?:NFS )?file handle|not permitted|cannot allocate|corrupt|password|decrypt|decod(?:e|ing))"
)
#: kernel file systems, which no volume provides
_KERNEL = ("/proc/", "/sys/", "/dev/")


def derive_file(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy that points to the ConfigMap, Secret, claim or init container that should provide a missing file."""
    if not _ABSENT.search(quotation.text) or _PRESENT.search(quotation.text):
        return None
    path, mount, volume = _find_volume(quotation)
    return _describe_source(quotation, path, mount, volume) if path else None


def derive_file_access(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy for a permission error on a file from a hostPath, Secret or ConfigMap volume."""
    if not _DENIED.search(quotation.text):
        return None
    path, _, volume = _find_volume(quotation)
    if "hostPath" in volume:
        return Remedy(
            f"{path} comes from {volume.text('hostPath', 'path')} on the Kubernetes node (hostPath), where fsGroup has no effect. Correct the owner, "
            "mode or SELinux label of that path on the node, or run the container as its owner."
        )
    if "secret" in volume or "configMap" in volume:
        return Remedy(
            f"{path} comes from the read-only volume {volume['name']}. To read or execute the file, correct defaultMode or "
            "securityContext.fsGroup. To change the file, copy it to an emptyDir first."
        )
    return None


def derive_full_volume(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy for a full disk if the path in the message is not on a PersistentVolumeClaim."""
    path_match = _PATH.search(quotation.text)
    if path_match is None or path_match["path"].startswith(_KERNEL) or not any(_list_mounts(quotation.pod)):
        return None
    path, mount, volume = _find_volume(quotation)
    if "persistentVolumeClaim" in volume or _has_full_claim(quotation):
        return None
    if path:
        location = f"{path} is on volume {mount['name']}, which is not backed by a claim."
    else:
        location = f"{path_match['path']} is on the Kubernetes node's disk, not on a volume."
    return Remedy(
        f"{location} Configure the application to store its data on a claim, or mount one at this path. "
        "If the files are temporary, free up space there.",
        quotation.settings.command,
    )


def _has_full_claim(quotation: QuotedMessage) -> bool:
    """Return whether the kubelet reports one of the pod's claims as full. A path may lead there through a symlink."""
    volumes = quotation.cluster.measurements.volumes
    spaces = (volumes.get(f"{quotation.pod.namespace}/{claim}") for claim in list_claim_names(quotation.pod))
    return any(space is not None and space.is_full for space in spaces)


def _find_volume(quotation: QuotedMessage) -> tuple[str, JsonView, JsonView]:
    """Return the first mounted path in a message, along with its mount and volume.

    All three are empty if there is none.
    """
    volumes = {volume.text("name"): volume for volume in quotation.pod.pod_spec.volumes}
    for match in _PATH.finditer(quotation.text):
        path = match["path"].rstrip(".")
        for mount in _list_mounts(quotation.pod):
            if not path.startswith(_KERNEL) and f"{path}/".startswith(f"{mount.text('mountPath').rstrip('/')}/"):
                return path, mount, volumes.get(mount.text("name"), JsonView())
    return "", JsonView(), JsonView()


def _list_mounts(pod: Pod) -> list[JsonView]:
    """Return the volume mounts of a pod's containers, longest path first."""
    containers = (*pod.pod_spec.containers, *pod.pod_spec.init_containers)
    mounts = [mount for container in containers for mount in container.mounts]
    return sorted(mounts, key=lambda mount: -len(mount.text("mountPath")))


def _describe_source(quotation: QuotedMessage, path: str, mount: JsonView, volume: JsonView) -> Remedy:
    mount_path = mount.text("mountPath").rstrip("/")
    key = mount.text("subPath") or path.removeprefix(mount_path).strip("/")
    if "configMap" in volume:
        return _describe_mounted_key(quotation, path, "ConfigMap", volume.text("configMap", "name"), key)
    if "secret" in volume:
        return _describe_mounted_key(quotation, path, "Secret", volume.text("secret", "secretName"), key)
    read_logs = kubectl(quotation.pod.namespace, f"logs {quotation.pod.name} --all-containers --prefix --tail=50")
    if "persistentVolumeClaim" in volume:
        claim = volume.value("persistentVolumeClaim", "claimName")
        return Remedy(
            f"{path} should be on the volume for claim {claim}. Compare the path with the files on the volume, "
            "and read the logs of the pod's init containers. If the file existed before, restore it from a "
            "backup, and keep the volume's data.",
            read_logs,
        )
    if "hostPath" in volume:
        node = quotation.pod.pod_spec.node_name
        return Remedy(
            f"{path} is a file on Kubernetes node {node}. Check that the volume's hostPath ({volume.text('hostPath', 'path')}) is correct for this node. "
            "If so, install or start the software that provides this file on the node, or use a different node."
        )
    return Remedy(
        f"If an earlier container in the pod writes {path}, read the logs of the pod's init containers. Otherwise, compare the path "
        f"with the files on volume {mount['name']}, which hides the image's files in {mount_path}.",
        read_logs,
    )


def _describe_mounted_key(quotation: QuotedMessage, path: str, kind: str, name: str, key: str) -> Remedy:
    origin = f"{path} comes from {kind} {name}"
    command = kubectl(quotation.pod.namespace, f"describe {kind.lower()} {quoted(name)}")
    if is_missing(quotation.cluster, kind, quotation.pod.namespace, name):
        return Remedy(f"{origin}, which does not exist. Deploy the release that creates it.", command)
    check = f"{origin}, which must have the key {key}." if key else f"{origin}, so check its keys."
    repair = quotation.settings.text if kind == "ConfigMap" else "If the key existed before, restore it from a backup."
    return Remedy(f"{check} {repair}", command)
