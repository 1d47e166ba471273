"""Which nodes a backup stops, and how it saves each of their volumes. All of this is known before the first stop."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import chain
from typing import Literal

from bevel_tui.network.model import Network, Organization
from bevel_tui.operations.backup.backup_file import SavedVolume
from bevel_tui.operations.object_parts import select_fields
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running import volume_marks
from bevel_tui.plan.running.rights import MissingRights, Permission, describe_needs, render_roles
from bevel_tui.plan.running.running import Forbidden, Running, UnknownKind, apply_to_each
from bevel_tui.plan.running.running_values import FLUX_NAME
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.argocd import application_of
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import STOPPED
from bevel_tui.records.objects import KubeObject, MutableObject, Object, Workload
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step
from bevel_tui.records.text.shell import kubectl, quoted

#: with ``snapshot``, files are copied if the storage driver has no snapshots
Method = Literal["copy", "snapshot"]
SNAPSHOTS = "snapshot.storage.k8s.io"
_CLASS = "storage.k8s.io/v1"
_DEFAULT = "snapshot.storage.kubernetes.io/is-default-class"
#: prefixes of the annotations that a restored claim needs. By Helm's, a release accepts an existing object
_KEPT_ANNOTATIONS = ("meta.helm.sh/", volume_marks.ANNOTATION)
_RIGHTS = {
    ("batch", "jobs"): ("list", "create", "delete"),
    ("", "pods"): ("list", "watch"),
    ("", "events"): ("list", "watch"),
    ("", "pods/exec"): ("get", "create"),  # the server's version determines the required one
    ("", "persistentvolumeclaims"): ("get",),
    ("apps", "statefulsets"): ("patch", "watch"),
}
_OF_RELEASE = "meta.helm.sh/release-name"
#: label with the namespace of the HelmRelease that an object belongs to
_FLUX_NAMESPACE = "helm.toolkit.fluxcd.io/namespace"


@dataclass(frozen=True, slots=True)
class NodeCopy:
    """The volumes of one node, by claim. `snapshot_classes` is empty if their files are copied."""

    node: VolumeNode
    volumes: Mapping[str, SavedVolume]
    snapshot_classes: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class VolumeProposal:
    """`nodes` are all that have volumes. `failures` are the organizations whose volumes cannot be saved."""

    network: Network
    steps: tuple[Step, ...]
    nodes: tuple[VolumeNode, ...]
    copies: tuple[NodeCopy, ...]
    failures: Mapping[str, BevelError]


def decide_volumes(
    proposal: Proposal, organizations: Collection[str], method: Method, releases: Collection[str]
) -> VolumeProposal:
    """Decide for these organizations; with `releases`, only for these nodes. Raises BevelError for what concerns all."""
    running, own = proposal.running, proposal.own_organizations
    nodes = list(chain.from_iterable(apply_to_each(partial(_find_nodes, proposal), own)))
    available = {node.release for node in nodes}
    if unknown := sorted(set(releases) - available):
        message = f"Your organizations have no release {', '.join(unknown)} with volumes."
        raise BevelError(Code.USAGE, message, remedy=f"Name one of: {', '.join(sorted(available))}")
    wanted = releases or available
    failures: dict[str, BevelError] = {}

    def plan_copies(organization: Organization) -> list[NodeCopy]:
        chosen = [node for node in nodes if node.organization == organization.name and node.release in wanted]
        try:
            require_rights(running, organization.cluster, namespace_of(proposal.network, organization), method)
            return apply_to_each(partial(_plan_copy, running, method), chosen)
        except BevelError as error:
            failures[organization.name] = error
            return []

    saving = [organization for organization in own if organization.name in organizations]
    copies = tuple(chain.from_iterable(apply_to_each(plan_copies, saving)))
    return VolumeProposal(proposal.network, proposal.plan.steps, tuple(nodes), copies, failures)


def _find_nodes(proposal: Proposal, organization: Organization) -> list[VolumeNode]:
    cluster, namespace = organization.cluster, namespace_of(proposal.network, organization)
    found = apply_to_each(
        lambda kind: proposal.running.list(cluster, "apps/v1", kind, namespace), ("StatefulSet", "Deployment")
    )
    workloads = [Workload(workload) for of_kind in found for workload in of_kind]
    return list_volume_nodes(organization.name, cluster, namespace, workloads, proposal.plan.steps)


def require_rights(running: Running, cluster: str, namespace: str, method: Method) -> None:
    """Raises BevelError with a Role if the user may not save the volumes in a namespace."""
    required = {Permission(namespace, *resource, verb) for resource, verbs in _RIGHTS.items() for verb in verbs}
    useful = {Permission(None, "storage.k8s.io", "storageclasses", "get")}
    if method == "snapshot" and _find_snapshot_classes(running, cluster):
        verbs = ("create", "get", "list", "watch", "delete")
        required |= {Permission(namespace, SNAPSHOTS, "volumesnapshots", verb) for verb in verbs}
        # to keep them when their cluster is gone
        required.add(Permission(None, SNAPSHOTS, "volumesnapshotcontents", "patch"))
        useful.add(Permission(None, "", "persistentvolumes", "get"))  # without it, files are copied
    denied = running.answer(MissingRights(cluster, frozenset(required | useful)))
    if not required.isdisjoint(denied):
        raise BevelError(
            Code.ACCESS_DENIED,
            f"You do not have permission to save volumes in cluster {cluster}. Nothing was changed.",
            details=(*describe_needs(denied), *render_roles(denied, "bevel-tui-volumes").splitlines()),
            remedy="Ask the cluster administrator to apply the roles shown and to bind them to your user.",
        )


def _plan_copy(running: Running, method: Method, node: VolumeNode) -> NodeCopy:
    claims = dict(zip(node.claims, apply_to_each(partial(_find_claim, running, node), node.claims), strict=True))
    volumes = {name: _describe_volume(running, node, claim) for name, claim in claims.items()}
    by_driver = _find_snapshot_classes(running, node.cluster) if method == "snapshot" else {}
    drivers = {name: _find_driver(running, node.cluster, claim) if by_driver else "" for name, claim in claims.items()}
    if not by_driver.keys() >= set(drivers.values()):
        return NodeCopy(node, volumes, {})
    return NodeCopy(node, volumes, {name: by_driver[driver] for name, driver in drivers.items()})


def _find_claim(running: Running, node: VolumeNode, name: str) -> KubeObject:
    claim = running.get(node.cluster, ObjectRef("v1", "PersistentVolumeClaim", name, node.namespace))
    if claim is None:
        raise BevelError(Code.STEP_FAILED, f"PersistentVolumeClaim {node.namespace}/{name} is missing.")
    return KubeObject(claim)


def _find_snapshot_classes(running: Running, cluster: str) -> dict[str, str]:
    """The VolumeSnapshotClass of each driver. Empty if the cluster has no snapshots, or the user may not read them."""
    try:
        classes = running.list_if_allowed(cluster, f"{SNAPSHOTS}/v1", "VolumeSnapshotClass")
    except UnknownKind:
        return {}
    default_last = sorted(map(KubeObject, classes), key=lambda obj: obj.annotations.get(_DEFAULT) == "true")
    return {obj.text("driver"): obj.name for obj in default_last}


def _get_if_allowed(running: Running, cluster: str, ref: ObjectRef) -> KubeObject:
    """Empty if the object is absent, or if the user may not read it."""
    try:
        return KubeObject(running.get(cluster, ref))
    except Forbidden:
        return KubeObject()


def _find_driver(running: Running, cluster: str, claim: KubeObject) -> str:
    """The CSI driver of a claim's volume. Empty if it has none, or if the user may not read PersistentVolumes."""
    ref = ObjectRef("v1", "PersistentVolume", str(claim.spec.get("volumeName")))
    return _get_if_allowed(running, cluster, ref).spec.text("csi", "driver")


def _describe_volume(running: Running, node: VolumeNode, claim: KubeObject) -> SavedVolume:
    """The claim without its binding to a volume or a machine, so that it can be created again, and its class."""
    metadata, pods = _select_metadata(claim), running.namespace(node.cluster, node.namespace).pods
    mark = volume_marks.read_mark(claim, volume_marks.find_pod(claim, pods))
    if mark is not None:  # a restored volume must tell which versions can read it
        metadata.setdefault("annotations", {})[volume_marks.ANNOTATION] = volume_marks.format_mark(mark)
    spec = select_fields(claim.spec, "accessModes", "resources", "storageClassName", "volumeMode")
    saved_claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
    name, saved_class = claim.spec.text("storageClassName"), None
    if name and (live := _get_if_allowed(running, node.cluster, ObjectRef(_CLASS, "StorageClass", name))):
        saved_class = {**live, "apiVersion": _CLASS, "kind": "StorageClass", "metadata": _select_metadata(live)}
    return SavedVolume(release=node.release, claim=saved_claim, storage_class=saved_class)


def _select_metadata(obj: KubeObject) -> MutableObject:
    annotations = {key: text for key, text in obj.annotations.items() if key.startswith(_KEPT_ANNOTATIONS)}
    return select_fields({**obj.meta, "annotations": annotations}, "name", "namespace", "labels", "annotations")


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
