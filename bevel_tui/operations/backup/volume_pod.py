"""A pod that mounts the volumes of a stopped node, and reads or fills them as archives.

The content only passes through the streams of `kubectl exec`, never through a log, another pod or a disk.
"""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from dataclasses import dataclass

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import JobFailed, delete_leftover_jobs, name_job, start_job
from bevel_tui.clusters.kube.exec_streams import CommandFailed, ExecStream
from bevel_tui.clusters.secret_references import Secrets
from bevel_tui.network.model import Network
from bevel_tui.operations.object_parts import SCHEDULING, select_fields
from bevel_tui.plan.pod_settings import apply_to_job, has_restricted_pods
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import MutableObject, Object, PodSpec
from bevel_tui.records.restricted_job import KEPT
from bevel_tui.records.steps import SecretStep
from bevel_tui.records.text.shell import kubectl

ROLE_COPY = "volume-copy"
CONTAINER = "copy"
#: pods that read or fill volumes at the same time; all share the connection of this machine
CONCURRENT_PODS = 4
#: timeout in seconds for the pod's start; a cloud provider may have to attach the disk to another machine
START = 600.0
#: ends after a minute without a command, so that no pod stays if bevel-tui was killed; a running command is another
#: process beside this shell
_WAIT = 'n=0; while sleep 20; do set -- /proc/[0-9]*; [ "$#" -gt 1 ] && n=0; n=$((n+1)); [ "$n" -le 3 ] || exit 0; done'
#: works with GNU tools and with busybox, which has no `find -delete`; `head` gets the size, because servers before
#: Kubernetes 1.30 cannot signal the end of the input
#: Only root can give the volume's top folder the archive's mode, so other users unpack into a folder of their own
FILL = (
    'find "$2" -mindepth 1 -maxdepth 1 -exec rm -rf {} + && to="$2" && '
    '{ [ "$(id -u)" = 0 ] || { to="$2/.unpacked" && mkdir "$to"; }; } && '
    'head -c "$1" | tar -xzpf - --numeric-owner -C "$to" && '
    '{ [ "$to" = "$2" ] || { find "$to" -mindepth 1 -maxdepth 1 -exec mv {} "$2" ";" && rmdir "$to"; }; }'
)


@dataclass(frozen=True, slots=True)
class VolumePod:
    """A running pod with mounted volumes, identified by the names of their claims."""

    access: ConnectedCluster
    namespace: str
    name: str

    def archive(self, claim: str) -> AbstractAsyncContextManager[ExecStream]:
        """Stream a volume as a tar archive, compressed with gzip. Raises ApiError."""
        command = ("tar", "-czf", "-", "-C", _folder_of(claim), ".")
        return self.access.client.exec(self.namespace, self.name, CONTAINER, command)

    def fill(self, claim: str, size: int) -> AbstractAsyncContextManager[ExecStream]:
        """Replace a volume's content with a tar archive of `size` bytes, compressed with gzip. Raises ApiError."""
        command = ("sh", "-c", FILL, "fill", str(size), _folder_of(claim))
        return self.access.client.exec(self.namespace, self.name, CONTAINER, command, stdin=True)


def _folder_of(claim: str) -> str:
    return f"/volumes/{claim}"


@asynccontextmanager
async def run_volume_pod(
    access: ConnectedCluster, network: Network, namespace: str, claims: Sequence[str], like: Object
) -> AsyncIterator[VolumePod]:
    """Run a pod that mounts these volumes. `like` is the spec of the node's own pods, from which it takes scheduling
    and the registry's login.

    The pod is deleted at the end. Call `delete_leftover_pods` before the first one. Raises BevelError and ApiError.
    """
    job = build_job(name_job(ROLE_COPY), access.name, namespace, network, claims, like)
    with _explain_failure(access, namespace):
        async with start_job(access, job) as started:
            yield VolumePod(access, namespace, await started.wait_for_start(START))


async def delete_leftover_pods(access: ConnectedCluster, namespace: str, network: str) -> None:
    """Delete the pods that killed runs have left, because they hold volumes. The caller holds the network's Lease.

    Raises BevelError.
    """
    with _explain_failure(access, namespace):
        await delete_leftover_jobs(access, network, namespace, ROLE_COPY, has_lease=True)


@contextlib.contextmanager
def _explain_failure(access: ConnectedCluster, namespace: str) -> Iterator[None]:
    try:
        yield
    except (JobFailed, CommandFailed) as failure:
        raise BevelError(
            Code.STEP_FAILED,
            f"The pod that copies the volumes in {namespace} in cluster {access.name} failed: {failure}",
            remedy=f"See: {kubectl(access.context, namespace)} get pods,events",
        ) from None


def build_pull_secret(network: Network, step: SecretStep) -> Object:
    """The Secret with the registry login. Raises BevelError if the preset's references are not set."""
    meta = {"name": step.name, "namespace": step.namespace, "labels": network_labels(network.name)}
    data = Secrets.resolve([step]).data(step)
    return {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "type": step.secret_type, "data": data}


def build_job(
    name: str, cluster: str, namespace: str, network: Network, claims: Sequence[str], like: Object
) -> MutableObject:
    """The Job whose pod mounts the volumes. `like` is as in `run_volume_pod`."""
    labels = {**network_labels(network.name), ROLE: ROLE_COPY}
    as_node = not like or PodSpec(like).flag("securityContext", "runAsNonRoot")
    spec = {
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 0,
        # root can read files of all users and keep their owners
        "securityContext": {"runAsUser": 0, "runAsGroup": 0, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [
            {
                "name": CONTAINER,
                "image": network.probe_image,
                "imagePullPolicy": "IfNotPresent",
                "command": ["/bin/sh", "-c", _WAIT],
                "resources": {
                    "requests": {"cpu": "100m", "memory": "64Mi"},
                    "limits": {"cpu": "2", "memory": "256Mi"},
                },
                "securityContext": {"allowPrivilegeEscalation": False},
                "volumeMounts": [{"name": f"v{i}", "mountPath": _folder_of(claim)} for i, claim in enumerate(claims)],
            }
        ],
        "volumes": [{"name": f"v{i}", "persistentVolumeClaim": {"claimName": c}} for i, c in enumerate(claims)],
    }
    job = {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name, "namespace": namespace, "labels": labels},
        "spec": {
            "backoffLimit": 0,
            "ttlSecondsAfterFinished": KEPT,
            "template": {"metadata": {"labels": labels}, "spec": spec},
        },
    }
    placed_job = apply_to_job(network, cluster, job, as_node=as_node and has_restricted_pods(network))
    # the volumes may exist only where the node runs
    placed_job["spec"]["template"]["spec"].update(select_fields(like, *SCHEDULING))
    return placed_job
