"""Find nodes with volumes, and stop them while their volumes are copied.

All pods of a release stop together, so that the copies of a node and its database are from the same moment.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator, Iterable, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.labels import STOPPED
from bevel_tui.clusters.node_roles import (
    START_REPORT,
    find_consensus_container,
    find_endorser,
    reports_consensus,
    reports_start,
)
from bevel_tui.kube.client import ref_of
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import MutableObject, get_labels
from bevel_tui.records.pod_behaviour import Behaviour
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ReleaseStep, Step

_OF_RELEASE = "meta.helm.sh/release-name"
#: timeouts in seconds until old pods have ended, and until new ones work
_GONE, _WORKS = 300.0, 900.0
#: seconds between two reads of a log
_AGAIN = 1.0


@dataclass(frozen=True, slots=True)
class Node:
    """A release whose pods have volumes. `chart` is empty if the release is not in the plan."""

    access: Access
    organization: str
    namespace: str
    release: str
    chart: str
    workloads: tuple[MutableObject, ...]

    @property
    def id(self) -> str:
        """The id of its release's step."""
        return release_id(self.access.name, self.namespace, self.release)

    @property
    def consensus(self) -> Behaviour | None:
        """The container that takes part in consensus."""
        return find_consensus_container(self.chart)

    @property
    def endorser(self) -> Behaviour | None:
        """The container that signs transactions for its organization."""
        return find_endorser(self.chart)

    @property
    def claims(self) -> tuple[str, ...]:
        """The names of the PersistentVolumeClaims."""
        return tuple(dict.fromkeys(claim for workload in self.workloads for claim in _list_claims(workload)))

    @property
    def pod_spec(self) -> MutableObject:
        """The spec of the first workload's pods."""
        return dict(self.workloads[0]["spec"]["template"]["spec"])


async def find_nodes(organization: str, access: Access, namespace: str, steps: Sequence[Step]) -> list[Node]:
    """An organization's nodes with volumes, in reverse order of installation. Nodes are thus copied before those that
    they depend on. Raises ApiError."""
    releases = [s for s in steps if isinstance(s, ReleaseStep) and (s.cluster, s.namespace) == (access.name, namespace)]
    order = {step.release: number for number, step in enumerate(releases)}
    charts = {step.release: step.chart for step in releases}
    workloads_by_release: dict[str, list[MutableObject]] = {}
    for kind in ("StatefulSet", "Deployment"):
        for workload in await access.client.list("apps/v1", kind, namespace):
            meta = workload["metadata"]
            release = (meta.get("annotations") or {}).get(_OF_RELEASE) or meta["name"]
            workloads_by_release.setdefault(str(release), []).append(workload)
    nodes = [
        Node(access, organization, namespace, release, charts.get(release, ""), tuple(workloads))
        for release, workloads in sorted(
            workloads_by_release.items(), key=lambda item: order.get(item[0], -1), reverse=True
        )
    ]
    return [node for node in nodes if node.claims]


def _list_claims(workload: MutableObject) -> Iterable[str]:
    spec = workload["spec"]
    for template in spec.get("volumeClaimTemplates") or ():
        for number in range(_count_pods(workload)):
            yield f"{template['metadata']['name']}-{workload['metadata']['name']}-{number}"
    for volume in spec["template"]["spec"].get("volumes") or ():
        if claim := volume.get("persistentVolumeClaim"):
            yield str(claim["claimName"])


def _count_pods(workload: MutableObject) -> int:
    """The number of pods, without regard to a stop by a backup."""
    pods_before_stop = get_labels(workload).get(STOPPED)
    replicas = workload["spec"].get("replicas")
    return int(pods_before_stop) if pods_before_stop else 1 if replicas is None else int(replicas)


async def start_stopped(nodes: Iterable[Node]) -> list[Node]:
    """Start the nodes that an interrupted backup has left stopped, and return them. Raises ApiError."""
    stopped_nodes = [node for node in nodes if any(STOPPED in get_labels(workload) for workload in node.workloads)]
    for node in stopped_nodes:
        await _start_node(node)
    for node in stopped_nodes:
        await _wait_until_working(node)
    return stopped_nodes


@asynccontextmanager
async def stop_node(node: Node) -> AsyncIterator[None]:
    """Context in which a node is stopped. Afterwards the node is started. If it worked before, wait until it works again.

    Raises BevelError and ApiError.
    """
    worked = await _is_ready(node)
    try:
        for workload in node.workloads:
            await _scale_workload(node, workload, 0, {STOPPED: str(_count_pods(workload))})
        await _wait_until_gone(node)
        yield
    finally:
        await _start_node(node)
    if worked:
        await _wait_until_working(node)
        if node.endorser is not None:
            await _wait_until_endorsing(node, node.endorser)


async def _wait_until_endorsing(node: Node, endorser: Behaviour) -> None:
    """Wait until a peer has opened its ledgers. Its pod is ready before that."""
    client = node.access.client
    with suppress(TimeoutError):  # a peer with a higher log level does not report its start
        async with asyncio.timeout(START_REPORT):
            pods = [pod for pod in await client.list("v1", "Pod", node.namespace) if owns_pod(node, pod)]
            while not any([await reports_start(client, pod, endorser) for pod in pods]):  # noqa: ASYNC110 - a log has no watch
                await asyncio.sleep(_AGAIN)


async def _start_node(node: Node) -> None:
    for workload in node.workloads:
        await _scale_workload(node, workload, _count_pods(workload), {STOPPED: None})


async def _scale_workload(node: Node, workload: MutableObject, pods: int, labels: dict[str, str | None]) -> None:
    body = {"metadata": {"labels": labels}, "spec": {"replicas": pods}}
    await node.access.client.patch(ref_of(workload), body)


async def _is_ready(node: Node) -> bool:
    current_workloads = [await node.access.client.get(ref_of(workload)) for workload in node.workloads]
    return all(
        judge_readiness(str(workload["kind"]), current_workload).state == "ready"
        for workload, current_workload in zip(node.workloads, current_workloads, strict=True)
    )


async def _wait_until_gone(node: Node) -> None:
    """Wait until all pods of the node are gone."""
    remaining_pods: set[str] = set()
    synced = False
    try:
        async with asyncio.timeout(_GONE):
            async for change, pod in node.access.client.watch("v1", "Pod", node.namespace):
                synced = synced or change == "SYNCED"
                if pod and owns_pod(node, pod):
                    (remaining_pods.discard if change == "DELETED" else remaining_pods.add)(str(pod["metadata"]["uid"]))
                if synced and not remaining_pods:
                    return
    except TimeoutError:
        raise _timeout_error(node, "did not stop", _GONE) from None


async def _wait_until_working(node: Node) -> None:
    """Wait until all pods of the node are ready, and take part in consensus if that is their role."""
    client = node.access.client
    try:
        async with asyncio.timeout(_WORKS):
            for workload in node.workloads:
                kind, name = str(workload["kind"]), workload["metadata"]["name"]
                async for _, current_workload in client.watch(
                    "apps/v1", kind, node.namespace, fields=f"metadata.name={name}"
                ):
                    if (
                        current_workload
                        and current_workload["spec"].get("replicas") != 0
                        and judge_readiness(kind, current_workload).state == "ready"
                    ):
                        break
            while node.consensus is not None:
                pods = [pod for pod in await client.list("v1", "Pod", node.namespace) if owns_pod(node, pod)]
                if pods and all([await reports_consensus(client, pod, node.consensus) for pod in pods]):
                    return
                await asyncio.sleep(_AGAIN)
    except TimeoutError:
        raise _timeout_error(node, "did not become ready again", _WORKS) from None


def _timeout_error(node: Node, problem: str, seconds: float) -> BevelError:
    return BevelError(
        Code.STEP_FAILED,
        f"{node.release} in cluster {node.access.name} {problem} within {seconds:.0f} s.",
        remedy=f"See: {kubectl(node.access.context, node.namespace)} get pods,events",
    )


def owns_pod(node: Node, pod: MutableObject) -> bool:
    """Whether a pod belongs to the node. The owners of a Deployment's pods are its ReplicaSets."""
    owners = [(owner["kind"], owner["name"]) for owner in pod["metadata"].get("ownerReferences") or ()]
    return any(
        (workload["kind"], workload["metadata"]["name"]) == (kind, name)
        or (kind == "ReplicaSet" and re.fullmatch(re.escape(workload["metadata"]["name"]) + r"-[a-z0-9]+", name))
        for workload in node.workloads
        for kind, name in owners
    )
