"""Finish setting up a local cluster through its API after its node has started.

The API server is only intermittently available during startup, so these functions poll instead of watching.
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
from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.steps import ObjectRef

_COREDNS = ObjectRef("v1", "ConfigMap", "coredns", "kube-system")
#: applies first to the API server, and then separately to the pods
_TIMEOUT_SECONDS = 240.0
_PAUSE = 2.0


async def configure_dns(local: LocalNetwork, cluster: str) -> bool:
    """Configure CoreDNS to resolve all of the network's domains, and return whether anything changed.

    Raise BevelError(LOCAL) if the API server does not respond in time.
    """
    data = {"Corefile": render_corefile(local.domains)}
    deadline = asyncio.get_running_loop().time() + _TIMEOUT_SECONDS
    async with await _connect(local, cluster) as client:
        while True:
            try:
                if KubeObject(await client.get(_COREDNS)).data == data:
                    return False
                await client.patch(_COREDNS, {"data": data})
                for pod in map(Pod, await client.list("v1", "Pod", "kube-system", labels="k8s-app=kube-dns")):
                    await client.delete(pod.ref)  # a running pod would take a minute to see the new file
                return True
            except ApiError as error:
                if asyncio.get_running_loop().time() > deadline:
                    remedy = f"Check the node's log: {local.engine} logs {local.clusters[cluster].node}"
                    message = f"The local cluster {cluster} is not responding: {error.message}"
                    raise BevelError(Code.LOCAL, message, remedy=remedy) from None
            await asyncio.sleep(_PAUSE)


async def wait_for_pods(local: LocalNetwork, cluster: str, node_start: str) -> None:
    """Wait until the cluster's long-running pods are ready. `node_start` is an ISO 8601 timestamp.

    A timeout is not an error, because the deployment diagnoses any pods that never become ready.
    """
    since = datetime.fromisoformat(node_start).replace(microsecond=0)
    async with await _connect(local, cluster) as client, limit_time(_TIMEOUT_SECONDS):
        while True:
            await asyncio.sleep(_PAUSE)
            with suppress(ApiError):
                if has_started([Pod(obj) for obj in await client.list("v1", "Pod", None)], since):
                    return


def has_started(pods: Sequence[Pod], node_start: datetime) -> bool:
    """Return whether CoreDNS's pods exist and all long-running pods are ready.

    CoreDNS's pods are created late, so all existing pods can be ready before the cluster has finished starting.
    """
    has_dns = any(pod.labels.get("k8s-app") == "kube-dns" and not pod.is_being_deleted for pod in pods)
    return has_dns and not any(is_awaited(pod, node_start) for pod in pods)


def is_awaited(pod: Pod, node_start: datetime) -> bool:
    """Return whether a long-running pod has not yet become ready since the node started.

    After a restart, a pod shows its previous status until the kubelet updates it.
    """
    if pod.spec.get("restartPolicy", "Always") != "Always" or pod.is_being_deleted:
        return False
    starts = [status.running.started_at for status in pod.statuses]
    is_current = all(start is not None and start >= node_start.timestamp() for start in starts)
    return not is_current or evaluate_readiness("Pod", pod).state != "ready"


async def _connect(local: LocalNetwork, cluster: str) -> KubeClient:
    return await KubeClient.connect(name_context(local.name, cluster), str(locate_kubeconfig(local.name)), verify=False)
