"""Build a Kubernetes Job that runs one shell script in an unprivileged pod, and read the script's results.

The cluster ends the pod after its `activeDeadlineSeconds`, which begin on a node, and the Job some minutes later: an
autoscaler may have to add the node first. It deletes both after `ttlSecondsAfterFinished`, even if bevel-tui was killed.
The pod meets Pod Security "restricted" and mounts no token. It has requests and limits, because a
ResourceQuota can require them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.records.objects import MutableObject

#: seconds after which the cluster deletes a finished Job
KEPT = 60
#: seconds that the pod may wait for a node
NODE_WAIT = 960
#: any user that is not root
_USER = 10001


class JobVolume(NamedTuple):
    """A volume of the pod, and its mount path. `source` is the volume's source as in a pod's spec."""

    name: str
    path: str
    source: Mapping[str, object]


#: a /tmp of the pod's own, in memory
SCRATCH = JobVolume("tmp", "/tmp", {"emptyDir": {"medium": "Memory"}})  # noqa: S108 - only in the pod
#: prefix of the log lines in which a script reports its results
MARK = "bevel-tui:"


def project_secret(name: str, paths: Mapping[str, str]) -> MutableObject:
    """The source of a projected volume with some values of a Secret, if they exist. `paths` are the files by key."""
    items = [{"key": key, "path": path} for key, path in paths.items()]
    return {"secret": {"name": name, "items": items, "optional": True}}


def read_reports(lines: Iterable[str]) -> Iterator[tuple[str, str]]:
    """The results in a script's log: the first word of each, and the rest of its line. Other lines are skipped."""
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
    """The Job as JSON.

    `image` needs /bin/sh. `memory` is the container's limit. `deadline` is the pod's timeout in seconds. `pod` is added to
    the pod's spec.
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
            "activeDeadlineSeconds": deadline + NODE_WAIT,
            "ttlSecondsAfterFinished": KEPT,
            "template": {"metadata": {"labels": dict(labels)}, "spec": spec},
        },
    }
