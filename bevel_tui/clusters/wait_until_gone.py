"""Wait for an object to be deleted, or for a group of pods to come or go."""

from __future__ import annotations

from collections.abc import Callable
from typing import Literal

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.kubernetes_objects.readiness import is_being_deleted
from bevel_tui.records.objects import Object, Pod
from bevel_tui.records.steps import ObjectRef


async def wait_until_deleted(
    client: ClusterClient, ref: ObjectRef, unless: Callable[[Object], bool] = lambda _: False
) -> Literal[True]:
    """Wait until a terminating object is gone, or until `unless` returns True for it. May raise ApiError."""
    async for change, obj in client.watch(ref.api_version, ref.kind, ref.namespace, fields=f"metadata.name={ref.name}"):
        if change == "SYNCED":
            if not is_being_deleted(await client.get(ref)):
                break  # the object is gone, though a new one with the same name may exist
        elif obj["metadata"]["name"] == ref.name and (change == "DELETED" or unless(obj)):
            break
    return True


async def wait_for_pods(
    client: ClusterClient, namespace: str, is_selected: Callable[[Pod], bool], is_reached: Callable[[list[Pod]], bool]
) -> list[Pod]:
    """Watch the selected pods in a namespace until they meet a condition, and return them. May raise ApiError."""
    pods: dict[str, Pod] = {}
    is_synced = False
    async for change, obj in client.watch("v1", "Pod", namespace):
        pod = Pod(obj)
        is_synced = is_synced or change == "SYNCED"
        if change == "DELETED":
            pods.pop(pod.name, None)
        elif pod and is_selected(pod):
            pods[pod.name] = pod
        if is_synced and is_reached(list(pods.values())):
            return list(pods.values())
    raise AssertionError("the watch ended unexpectedly")
