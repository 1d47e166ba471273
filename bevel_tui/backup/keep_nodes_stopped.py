"""Save the volumes of a stopped node only while it stays stopped.

Argo CD and Flux can start a node again within seconds, because Git describes it as running. Copies of a database that is
in use may be useless, so the work ends with an error then.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import TypeVar

from bevel_tui.backup.stop_nodes import Node, owns_pod, stop_node
from bevel_tui.helm.running_values import FLUX_NAME
from bevel_tui.records.argocd import application_of
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.shell import kubectl, quoted

T = TypeVar("T")

#: label with the namespace of the HelmRelease that an object belongs to
_FLUX_NAMESPACE = "helm.toolkit.fluxcd.io/namespace"


async def while_stopped(node: Node, work: Callable[[], Awaitable[T]]) -> T:
    """Stop a node, return the result of `work`, and start the node again.

    Raises BevelError if a pod of the node appears meanwhile, and the errors of `work` and `stopped`.
    """
    async with stop_node(node):
        working = asyncio.ensure_future(work())
        watching = asyncio.create_task(_wait_for_new_pod(node))
        try:
            await asyncio.wait({working, watching}, return_when=asyncio.FIRST_COMPLETED)
            if watching.done():
                raise _restart_error(node, watching.result())
            result = await working
            for pod in await node.access.client.list("v1", "Pod", node.namespace):  # the watch may be late
                if owns_pod(node, pod):
                    raise _restart_error(node, str(pod["metadata"]["name"]))
            return result
        finally:
            for task in (working, watching):
                task.cancel()
            await asyncio.gather(working, watching, return_exceptions=True)


async def _wait_for_new_pod(node: Node) -> str:
    """Wait for a pod of the node, and return its name. Raises ApiError."""
    async for change, pod in node.access.client.watch("v1", "Pod", node.namespace):
        if pod and change in {"ADDED", "MODIFIED"} and owns_pod(node, pod):
            return str(pod["metadata"]["name"])
    raise AssertionError("a watch has no end")


def _restart_error(node: Node, pod: str) -> BevelError:
    return BevelError(
        Code.STEP_FAILED,
        f"Another program started pod {pod} in cluster {node.access.name} while the volumes of {node.release} were being "
        "saved. The volumes were not saved, because their content may have changed in the meantime.",
        remedy=_describe_pause(node),
    )


def _describe_pause(node: Node) -> str:
    """How to pause the program that applies the node."""
    meta = node.workloads[0]["metadata"]
    labels = meta.get("labels") or {}
    if application := application_of(node.workloads[0]):
        command = f"argocd app set {quoted(application)} --sync-policy none"
        return f"Disable automated sync for the Application, and re-enable it after the backup: {command}"
    if FLUX_NAME in labels:
        flux_target = (
            f"{labels[FLUX_NAME]} -n {labels.get(_FLUX_NAMESPACE, node.namespace)} --context {node.access.context}"
        )
        return f"Suspend the HelmRelease, and resume it after the backup: flux suspend helmrelease {flux_target}"
    kubectl_arguments = f"{meta['name']} --show-managed-fields -o yaml"
    return (
        "Pause the program that sets the number of replicas. To find its name, run: "
        f"{kubectl(node.access.context, node.namespace)} get {node.workloads[0]['kind'].lower()} {kubectl_arguments}"
    )
