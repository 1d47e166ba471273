"""Build a Kubernetes Job that runs a shell script in an unprivileged pod, and read the script's results.

The cluster terminates the pod after its `activeDeadlineSeconds`, which count from when it starts on a node. The Job's
own deadline is several minutes longer, because an autoscaler may have to add that node first. The cluster deletes both
after `ttlSecondsAfterFinished`, even if bevel-tui was killed.

The pod meets the "restricted" Pod Security Standard and does not mount a token. It sets requests and limits, because a
ResourceQuota may require them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.records.objects import MutableObject

#: seconds after which the cluster deletes a finished Job
KEPT = 60
#: seconds that the pod may wait to be scheduled
SCHEDULING_TIMEOUT = 960
#: an arbitrary non-root user
_USER = 10001


class JobVolume(NamedTuple):
    """A volume of the pod, and its mount path. `source` is the volume's source as in a pod's spec."""

    name: str
    path: str
    source: Mapping[str, object]


#: a private, in-memory /tmp for the pod
SCRATCH = JobVolume("tmp", "/tmp", {"emptyDir": {"medium": "Memory"}})  # noqa: S108 - only in the pod
#: prefix of the log lines in which a script reports its results
MARK = "bevel-tui:"


def project_secret(name: str, paths: Mapping[str, str]) -> MutableObject:
    """Return a projected volume source for selected keys of an optional Secret.

    `paths` maps each key to a file path.
    """
    items = [{"key": key, "path": path} for key, path in paths.items()]
    return {"secret": {"name": name, "items": items, "optional": True}}


def read_reports(lines: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield each result in a script's log as (first word, rest of the line), skipping all other log lines."""
    for line in lines:
        mark, _, report = line.partition(" ")
        if mark == MARK:
            kind, _, content = report.partition(" ")
            yield kind, content


def restricted_job(
    name: str,
    namespace: str,
    labels: Mapping[str, str],
    *,
    container: str,
    image: str,
    script: str,
    arguments: Sequence[str],
    environment: Mapping[str, str],
    memory: str,
    deadline: int,
    volumes: Sequence[JobVolume] = (),
    pod: Mapping[str, object] | None = None,
) -> MutableObject:
    """Return the manifest for a Job that runs `script`.

    `image` must contain /bin/sh. `memory` is the container's memory limit, and `deadline` is the pod's timeout in
    seconds. `pod` is merged into the pod's spec.
    """
    spec: MutableObject = {
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 0,
        "activeDeadlineSeconds": deadline,
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": _USER,
            "runAsGroup": _USER,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [
            {
                "name": container,
                "image": image,
                "imagePullPolicy": "IfNotPresent",
                "command": ["/bin/sh", "-c", script, container],
                "args": list(arguments),
                "env": [{"name": key, "value": value} for key, value in environment.items()],
                "volumeMounts": [{"name": volume.name, "mountPath": volume.path} for volume in volumes],
                "resources": {
                    "requests": {"cpu": "50m", "memory": "32Mi"},
                    "limits": {"cpu": "500m", "memory": memory},
                },
                "securityContext": {
                    "allowPrivilegeEscalation": False,
                    "readOnlyRootFilesystem": True,
                    "capabilities": {"drop": ["ALL"]},
                },
            }
        ],
        "volumes": [{"name": volume.name, **volume.source} for volume in volumes],
        **(pod or {}),
    }
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name, "namespace": namespace, "labels": dict(labels)},
        "spec": {
            "backoffLimit": 0,
            "activeDeadlineSeconds": deadline + SCHEDULING_TIMEOUT,
            "ttlSecondsAfterFinished": KEPT,
            "template": {"metadata": {"labels": dict(labels)}, "spec": spec},
        },
    }
