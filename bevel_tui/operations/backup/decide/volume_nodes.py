"""The nodes whose volumes a backup saves. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from bevel_tui.plan.running.running_values import FLUX_NAME
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.argocd import application_of
from bevel_tui.records.labels import STOPPED
from bevel_tui.records.objects import Object, Workload
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step
from bevel_tui.records.text.shell import kubectl, quoted

_OF_RELEASE = "meta.helm.sh/release-name"
#: label with the namespace of the HelmRelease that an object belongs to
_FLUX_NAMESPACE = "helm.toolkit.fluxcd.io/namespace"


@dataclass(frozen=True, slots=True)
class VolumeNode:
    """A release whose pods have volumes. `chart` is empty if the release is not in the plan."""

    cluster: str
    organization: str
    namespace: str
    release: str
    chart: str
    workloads: tuple[Workload, ...]

    @property
    def id(self) -> str:
        """The id of its release's step."""
        return release_id(self.cluster, self.namespace, self.release)

    @property
    def claims(self) -> tuple[str, ...]:
        """The names of the PersistentVolumeClaims."""
        return tuple(dict.fromkeys(claim for workload in self.workloads for claim in _list_claims(workload)))

    @property
    def replicas(self) -> dict[ObjectRef, int]:
        """The number of pods of each workload while the node runs."""
        return {
            ObjectRef("apps/v1", workload.kind, workload.name, self.namespace): _count_pods(workload)
            for workload in self.workloads
        }

    @property
    def pod_spec(self) -> Object:
        """The spec of the first workload's pods."""
        return self.workloads[0].pod_spec.json

    @property
    def is_left_stopped(self) -> bool:
        """Whether an interrupted backup has stopped the node."""
        return any(STOPPED in workload.labels for workload in self.workloads)


def list_volume_nodes(
    organization: str, cluster: str, namespace: str, workloads: Iterable[Workload], steps: Sequence[Step]
) -> list[VolumeNode]:
    """The nodes among a namespace's StatefulSets and Deployments, in reverse order of installation.

    Nodes are thus copied before those that they depend on.
    """
    releases = [s for s in steps if isinstance(s, ReleaseStep) and (s.cluster, s.namespace) == (cluster, namespace)]
    order = {step.release: number for number, step in enumerate(releases)}
    charts = {step.release: step.chart for step in releases}
    by_release: dict[str, list[Workload]] = {}
    for workload in workloads:
        by_release.setdefault(workload.annotations.get(_OF_RELEASE) or workload.name, []).append(workload)
    nodes = [
        VolumeNode(cluster, organization, namespace, release, charts.get(release, ""), tuple(by_release[release]))
        for release in sorted(by_release, key=lambda release: order.get(release, -1), reverse=True)
    ]
    return [node for node in nodes if node.claims]


def _list_claims(workload: Workload) -> Iterable[str]:
    for template in workload.claim_templates:
        for number in range(_count_pods(workload)):
            yield f"{template.name}-{workload.name}-{number}"
    for volume in workload.pod_spec.volumes:
        if name := volume.text("persistentVolumeClaim", "claimName"):
            yield name


def _count_pods(workload: Workload) -> int:
    return int(workload.labels.get(STOPPED) or workload.replicas)


def advise_pause(node: VolumeNode, context: str) -> str:
    """How to pause the program that applies the node. Argo CD and Flux start a stopped node again within seconds."""
    workload = node.workloads[0]
    labels = workload.labels
    if application := application_of(workload):
        command = f"argocd app set {quoted(application)} --sync-policy none"
        return f"Disable automated sync for the Application, and re-enable it after the backup: {command}"
    if FLUX_NAME in labels:
        target = f"{labels[FLUX_NAME]} -n {labels.get(_FLUX_NAMESPACE, node.namespace)} --context {context}"
        return f"Suspend the HelmRelease, and resume it after the backup: flux suspend helmrelease {target}"
    return (
        "Pause the program that sets the number of replicas. To find its name, run: "
        f"{kubectl(context, node.namespace)} get {workload.kind.lower()} {workload.name} --show-managed-fields -o yaml"
    )
