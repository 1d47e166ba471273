"""Run a pod that mounts a stopped node's volumes, to read or replace their files.

The data only travels over the `kubectl exec` streams, never through a log, another pod or a disk.
"""

from __future__ import annotations

import contextlib
import zlib
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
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
from bevel_tui.tasks import gather_or_stop

ROLE_COPY = "volume-copy"
CONTAINER = "copy"
#: the maximum number of copy pods at a time, because they all share this machine's connection
CONCURRENT_PODS = 4
#: timeout in seconds for the pod to start; a cloud provider may have to attach the disk to another machine
START = 600.0
#: seconds without a command after which the pod exits. The longer time is for nodes that stay stopped, and lets the pod
#: wait for a second pod to start
SHORT_IDLE_TIMEOUT = 60
LONG_IDLE_TIMEOUT = int(START) + 120
#: exits when no command has run for a while, so that the pod is not left behind if bevel-tui is killed; any process
#: other than this shell counts as a command
_WAIT = (
    'n=0; while sleep 20; do set -- /proc/[0-9]*; [ "$#" -gt 1 ] && n=0; n=$((n+20)); [ "$n" -le {} ] || exit 0; done'
)
#: Works with GNU tools and with busybox, which has no `find -delete`. `head` limits the input to the archive's size,
#: because API servers before Kubernetes 1.30 cannot signal the end of input. Only root can set the mode of the volume's
#: top directory, so other users unpack into a subdirectory first.
FILL = (
    'find "$2" -mindepth 1 -maxdepth 1 -exec rm -rf {} + && to="$2" && '
    '{ [ "$(id -u)" = 0 ] || { to="$2/.unpacked" && mkdir "$to"; }; } && '
    'head -c "$1" | tar -xzpf - --numeric-owner -C "$to" && '
    '{ [ "$to" = "$2" ] || { find "$to" -mindepth 1 -maxdepth 1 -exec mv {} "$2" ";" && rmdir "$to"; }; }'
)
#: Unpacks an archive of unknown size. Each chunk follows a line with its size, and an empty chunk ends the input.
_UNPACK = (
    'while read -r size && [ "$size" -gt 0 ]; do dd bs="$size" count=1 iflag=fullblock 2>/dev/null || exit; done '
    '| tar -xzpf - --numeric-owner -C "$1"'
)
_CHUNK_SIZE = 1024 * 1024
#: the largest file that is read into memory; ledgers start a new file after about 64 MiB
_MAX_FILE_SIZE = 512 * 1024 * 1024


@dataclass(frozen=True, slots=True)
class VolumePod:
    """A running pod with mounted volumes. Its methods identify a volume by its claim, and raise CommandFailed or ApiError."""

    access: ConnectedCluster
    namespace: str
    name: str

    def archive(self, claim: str, paths: Sequence[str] = ()) -> AbstractAsyncContextManager[ExecStream]:
        """Stream a volume's contents, or only `paths`, as a gzipped tar archive. Raises ApiError."""
        members = [f"./{path}" for path in paths] or ["."]
        command = ("tar", "-czf", "-", "-C", _folder_of(claim), *members)
        return self.access.client.exec(self.namespace, self.name, CONTAINER, command)

    def fill(self, claim: str, size: int) -> AbstractAsyncContextManager[ExecStream]:
        """Replace a volume's contents with a gzipped tar archive of `size` bytes. Raises ApiError."""
        command = ("sh", "-c", FILL, "fill", str(size), _folder_of(claim))
        return self.access.client.exec(self.namespace, self.name, CONTAINER, command, stdin=True)

    async def unpack(self, claim: str, read: Callable[[], Awaitable[bytes]]) -> None:
        """Add the files of a gzipped tar archive to a volume. `read` returns the next part, or b"" at the end."""
        command = ("sh", "-c", _UNPACK, "unpack", _folder_of(claim))
        async with self.access.client.exec(self.namespace, self.name, CONTAINER, command, stdin=True) as stream:

            async def send() -> None:
                while True:
                    chunk = bytearray()
                    while len(chunk) < _CHUNK_SIZE and (part := await read()):
                        chunk += part
                    await stream.write(b"%d\n%b" % (len(chunk), bytes(chunk)))
                    if not chunk:
                        return

            await gather_or_stop(stream.read(), send())  # tar can fail early, for example if the volume is full

    async def list_files(self, claim: str) -> list[str]:
        """Return the paths of a volume's files, relative to its root."""
        root = _folder_of(claim)
        output = await self._run("find", root, "-name", "lost+found", "-prune", "-o", "-type", "f", "-print")
        return [line.removeprefix(f"{root}/") for line in output.decode(errors="replace").splitlines()]

    async def read_file(self, claim: str, path: str) -> bytes:
        """Return a file's content. Raises ValueError if it is too large."""
        compressed = await self._run("gzip", "-1", "-c", f"{_folder_of(claim)}/{path}")
        decompressor = zlib.decompressobj(wbits=zlib.MAX_WBITS | 16)
        content = decompressor.decompress(compressed, _MAX_FILE_SIZE)
        if not decompressor.eof:
            raise ValueError(f"{path} is too large, or was not received completely")
        return content

    async def delete_paths(self, claim: str, paths: Sequence[str]) -> None:
        """Delete files and directories from a volume, if they exist."""
        await self._run("rm", "-rf", *(f"{_folder_of(claim)}/{path}" for path in paths))

    async def _run(self, *command: str) -> bytes:
        output = bytearray()
        async with self.access.client.exec(self.namespace, self.name, CONTAINER, command) as stream:
            while len(output) < _MAX_FILE_SIZE and (part := await stream.read()):
                output += part
        return bytes(output)


def _folder_of(claim: str) -> str:
    return f"/volumes/{claim}"


@asynccontextmanager
async def run_volume_pod(
    access: ConnectedCluster,
    network: Network,
    namespace: str,
    claims: Sequence[str],
    like: Object,
    idle_timeout: int = SHORT_IDLE_TIMEOUT,
) -> AsyncIterator[VolumePod]:
    """Run a pod that mounts the given claims, and delete it on exit.

    `like` is the node's own pod spec, from which the scheduling settings and pull secrets are copied. Call
    `delete_leftover_pods` before starting the first pod. Raises BevelError or ApiError.
    """
    job = build_job(name_job(ROLE_COPY), access.name, namespace, network, claims, like, idle_timeout)
    with _explain_failure(access, namespace):
        async with start_job(access, job) as started:
            yield VolumePod(access, namespace, await started.wait_for_start(START))


async def delete_leftover_pods(access: ConnectedCluster, namespace: str, network: str) -> None:
    """Delete the volume pods that killed runs left behind, because those pods keep the volumes in use.

    The caller must hold the network's Lease. Raises BevelError.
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
            remedy=f"For details, run: {kubectl(access.context, namespace)} get pods,events",
        ) from None


def build_pull_secret(network: Network, step: SecretStep) -> Object:
    """Build the Secret with the registry credentials.

    Raises BevelError if the values that the preset refers to are not set.
    """
    meta = {"name": step.name, "namespace": step.namespace, "labels": network_labels(network.name)}
    data = Secrets.resolve([step]).data(step)
    return {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "type": step.secret_type, "data": data}


def build_job(
    name: str,
    cluster: str,
    namespace: str,
    network: Network,
    claims: Sequence[str],
    like: Object,
    idle_timeout: int = SHORT_IDLE_TIMEOUT,
) -> MutableObject:
    """Build the Job whose pod mounts the volumes. See `run_volume_pod` for `like`."""
    labels = {**network_labels(network.name), ROLE: ROLE_COPY}
    as_node = not like or PodSpec(like).flag("securityContext", "runAsNonRoot")
    spec = {
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 0,
        # root can read every user's files and preserve their ownership
        "securityContext": {"runAsUser": 0, "runAsGroup": 0, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [
            {
                "name": CONTAINER,
                "image": network.probe_image,
                "imagePullPolicy": "IfNotPresent",
                "command": ["/bin/sh", "-c", _WAIT.format(idle_timeout)],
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
    # the volumes may only be reachable from the machine where the node runs
    placed_job["spec"]["template"]["spec"].update(select_fields(like, *SCHEDULING))
    return placed_job
