"""Which nodes a backup stops, and how it saves each of their volumes. All of this is known before the first stop."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any, Literal

from bevel_tui.network.model import Network, Organization
from bevel_tui.operations.backup.backup_file import SavedVolume
from bevel_tui.operations.backup.decide.volume_nodes import VolumeNode, list_volume_nodes
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running import volume_marks
from bevel_tui.plan.running.rights import MissingRights, Permission, describe_needs, render_roles
from bevel_tui.plan.running.running import Forbidden, Running, UnknownKind, apply_to_each
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Object, get_annotations, get_name, get_spec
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
    nodes = [node for found in apply_to_each(partial(_find_nodes, proposal), own) for node in found]
    available = {node.release for node in nodes}
    if unknown := sorted(set(releases) - available):
        message = f"Your organizations have no release {', '.join(unknown)} with volumes."
        raise BevelError(Code.USAGE, message, remedy=f"Name one of: {', '.join(sorted(available))}")
    failures: dict[str, BevelError] = {}

    def plan_copies(organization: Organization) -> list[NodeCopy]:
        chosen = [
            one for one in nodes if one.organization == organization.name and (not releases or one.release in releases)
        ]
        try:
            require_rights(running, organization.cluster, namespace_of(proposal.network, organization), method)
            return apply_to_each(partial(_plan_copy, running, method), chosen)
        except BevelError as error:
            failures[organization.name] = error
            return []

    found = apply_to_each(plan_copies, [each for each in own if each.name in organizations])
    copies = tuple(copy for own_copies in found for copy in own_copies)
    return VolumeProposal(proposal.network, proposal.plan.steps, tuple(nodes), copies, failures)


def _find_nodes(proposal: Proposal, organization: Organization) -> list[VolumeNode]:
    cluster, namespace = organization.cluster, namespace_of(proposal.network, organization)
    found = apply_to_each(
        lambda kind: proposal.running.list(cluster, "apps/v1", kind, namespace), ("StatefulSet", "Deployment")
    )
    workloads = [workload for of_kind in found for workload in of_kind]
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
        required.add(
            Permission(None, SNAPSHOTS, "volumesnapshotcontents", "patch")
        )  # to keep them when their cluster is gone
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


def _find_claim(running: Running, node: VolumeNode, name: str) -> Object:
    claim = running.get(node.cluster, ObjectRef("v1", "PersistentVolumeClaim", name, node.namespace))
    if claim is None:
        raise BevelError(Code.STEP_FAILED, f"PersistentVolumeClaim {node.namespace}/{name} is missing.")
    return claim


def _find_snapshot_classes(running: Running, cluster: str) -> dict[str, str]:
    """The VolumeSnapshotClass of each driver. Empty if the cluster has no snapshots, or the user may not read them."""
    try:
        classes = running.list_if_allowed(cluster, f"{SNAPSHOTS}/v1", "VolumeSnapshotClass")
    except UnknownKind:
        return {}
    default_last = sorted(classes, key=lambda each: get_annotations(each).get(_DEFAULT) == "true")
    return {str(each["driver"]): get_name(each) for each in default_last}


def _get_if_allowed(running: Running, cluster: str, ref: ObjectRef) -> Object | None:
    try:
        return running.get(cluster, ref)
    except Forbidden:
        return None


def _find_driver(running: Running, cluster: str, claim: Object) -> str:
    """The CSI driver of a claim's volume. Empty if it has none, or if the user may not read PersistentVolumes."""
    volume = _get_if_allowed(
        running, cluster, ObjectRef("v1", "PersistentVolume", str(get_spec(claim).get("volumeName")))
    )
    return str((get_spec(volume or {}).get("csi") or {}).get("driver") or "")


def _describe_volume(running: Running, node: VolumeNode, claim: Object) -> SavedVolume:
    """The claim without its binding to a volume or a machine, so that it can be created again, and its class."""
    spec, metadata = get_spec(claim), _select_metadata(claim)
    mark = volume_marks.read_mark(
        claim, volume_marks.find_pod(claim, running.namespace(node.cluster, node.namespace).pods)
    )
    if mark is not None:  # a restored volume must tell which versions can read it
        metadata.setdefault("annotations", {})[volume_marks.ANNOTATION] = volume_marks.format_mark(mark)
    kept = _select_fields(spec, ("accessModes", "resources", "storageClassName", "volumeMode"))
    name = spec.get("storageClassName")
    storage_class = _get_if_allowed(running, node.cluster, ObjectRef(_CLASS, "StorageClass", name)) if name else None
    return SavedVolume(
        release=node.release,
        claim={"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": kept},
        storage_class=None
        if storage_class is None
        else {
            **storage_class,
            "apiVersion": _CLASS,
            "kind": "StorageClass",
            "metadata": _select_metadata(storage_class),
        },
    )


def _select_fields(fields: Object, names: Iterable[str]) -> dict[str, Any]:
    return {name: fields[name] for name in names if fields.get(name)}


def _select_metadata(obj: Object) -> dict[str, Any]:
    annotations = {key: text for key, text in get_annotations(obj).items() if key.startswith(_KEPT_ANNOTATIONS)}
    return _select_fields(
        {**obj["metadata"], "annotations": annotations}, ("name", "namespace", "labels", "annotations")
    )
