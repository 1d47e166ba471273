"""What is done through the API of a local cluster after its node has started.

The API server appears and disappears in that time, so these functions repeat their requests instead of watching.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.local.configuration import render_corefile
from bevel_tui.clusters.local_networks import LocalNetwork, locate_kubeconfig, name_context
from bevel_tui.clusters.stop_pause_retry import limit_time
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.steps import ObjectRef

_COREDNS = ObjectRef("v1", "ConfigMap", "coredns", "kube-system")
#: seconds for the API server, and then for the pods
_PATIENCE = 240.0
_PAUSE = 2.0


async def configure_dns(local: LocalNetwork, cluster: str) -> bool:
    """Let the cluster's pods resolve all domains. Return whether that was a change. Raises BevelError(LOCAL)."""
    data = {"Corefile": render_corefile(local.domains)}
    deadline = asyncio.get_running_loop().time() + _PATIENCE
    async with await _connect(local, cluster) as client:
        while True:
            try:
                if KubeObject(await client.get(_COREDNS)).data == data:
                    return False
                await client.patch(_COREDNS, {"data": data})
                for pod in map(Pod, await client.list("v1", "Pod", "kube-system", labels="k8s-app=kube-dns")):
                    await client.delete(pod.ref)  # a running pod would get the file only after a minute
                return True
            except ApiError as error:
                if asyncio.get_running_loop().time() > deadline:
                    remedy = f"Read the log of its node: {local.engine} logs {local.clusters[cluster].node}"
                    message = f"The local cluster {cluster} does not respond: {error.message}"
                    raise BevelError(Code.LOCAL, message, remedy=remedy) from None
            await asyncio.sleep(_PAUSE)


async def wait_for_pods(local: LocalNetwork, cluster: str, node_start: str) -> None:
    """Wait until the lasting pods are ready. `node_start` is a time in ISO 8601. The deployment explains pods that stay away."""
    since = datetime.fromisoformat(node_start).replace(microsecond=0)
    async with await _connect(local, cluster) as client, limit_time(_PATIENCE):
        while True:
            await asyncio.sleep(_PAUSE)
            with suppress(ApiError):
                if has_started([Pod(obj) for obj in await client.list("v1", "Pod", None)], since):
                    return


def has_started(pods: Sequence[Pod], node_start: datetime) -> bool:
    """Whether all lasting pods are ready. CoreDNS must be among them, because its controller creates it late."""
    has_dns = any(pod.labels.get("k8s-app") == "kube-dns" and not pod.is_being_deleted for pod in pods)
    return has_dns and not any(is_awaited(pod, node_start) for pod in pods)


def is_awaited(pod: Pod, node_start: datetime) -> bool:
    """Whether a lasting pod is not ready yet. After a restart, a pod keeps its former status until the kubelet reports."""
    if pod.spec.get("restartPolicy", "Always") != "Always" or pod.is_being_deleted:
        return False
    starts = [status.running.started_at for status in pod.statuses]
    is_current = all(start is not None and start >= node_start.timestamp() for start in starts)
    return not is_current or judge_readiness("Pod", pod).state != "ready"


async def _connect(local: LocalNetwork, cluster: str) -> KubeClient:
    return await KubeClient.connect(name_context(local.name, cluster), str(locate_kubeconfig(local.name)), verify=False)
