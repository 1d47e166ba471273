"""Which nodes a backup stops, and how it saves each of their volumes. All of this is known before the first stop."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import partial
from itertools import chain
from typing import Literal

from bevel_tui.network.model import Network, Organization
from bevel_tui.operations.backup.backup_file import SavedVolume
from bevel_tui.operations.backup.decide.volume_nodes import VolumeNode, list_volume_nodes
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running import volume_marks
from bevel_tui.plan.running.rights import MissingRights, Permission, describe_needs, render_roles
from bevel_tui.plan.running.running import Forbidden, Running, UnknownKind, apply_to_each
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject, MutableObject, Object, Workload
from bevel_tui.records.steps import ObjectRef, Step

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


@dataclass(frozen=True, slots=True)
class NodeCopy:
    """The volumes of one node, by claim. `snapshot_classes` is None if their files are copied."""

    node: VolumeNode
    volumes: Mapping[str, SavedVolume]
    snapshot_classes: Mapping[str, str] | None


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
        required |= {
            Permission(namespace, SNAPSHOTS, "volumesnapshots", verb)
            for verb in ("create", "get", "list", "watch", "delete")
        }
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
        return NodeCopy(node, volumes, None)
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
    spec = _select_fields(claim.spec, ("accessModes", "resources", "storageClassName", "volumeMode"))
    saved_claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
    name, saved_class = claim.spec.text("storageClassName"), None
    if name and (live := _get_if_allowed(running, node.cluster, ObjectRef(_CLASS, "StorageClass", name))):
        saved_class = {**live, "apiVersion": _CLASS, "kind": "StorageClass", "metadata": _select_metadata(live)}
    return SavedVolume(release=node.release, claim=saved_claim, storage_class=saved_class)


def _select_fields(fields: Object, names: Iterable[str]) -> MutableObject:
    return {name: fields[name] for name in names if fields.get(name)}


def _select_metadata(obj: KubeObject) -> MutableObject:
    annotations = {key: text for key, text in obj.annotations.items() if key.startswith(_KEPT_ANNOTATIONS)}
    return _select_fields({**obj.meta, "annotations": annotations}, ("name", "namespace", "labels", "annotations"))
