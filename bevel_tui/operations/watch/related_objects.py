"""Read the objects related to a problem: cert-manager, Flux, MetalLB and secret operator resources, and node events."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.diagnosis.catalogue import CodeRole, list_codes
from bevel_tui.diagnosis.causes.circumstances import NODE_MEMORY
from bevel_tui.diagnosis.relations.failed_checks import is_unreached_address
from bevel_tui.diagnosis.relations.secret_operators import SECRET_DEFINITIONS, find_store, identify_secret
from bevel_tui.diagnosis.rules.failing_containers import has_killed_container
from bevel_tui.diagnosis.rules.flux import (
    find_target_namespace,
    has_failed,
    is_network_kustomization,
    list_kustomizations,
    list_suspect_sources,
)
from bevel_tui.diagnosis.rules.load_balancers import METALLB_KINDS
from bevel_tui.kubernetes_objects.kinds import KUSTOMIZE_API
from bevel_tui.operations.watch.watched_kinds import is_definition_of, reduce_object, reduce_related
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import (
    KubeEvent,
    KubeObject,
    MutableObject,
    Pod,
)
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.steps import ObjectRef


class RelatedKind(NamedTuple):
    """A kind to read when a finding has a code with this `role`.

    If `namespaced` is true, only the finding's namespace is read.
    """

    role: CodeRole
    api_version: str
    kind: str
    namespaced: bool = True


_CERT_MANAGER = "cert-manager.io/v1"
_ACME = "acme.cert-manager.io/v1"
#: event reasons that indicate packet loss [node-problem-detector; the node monitoring agent of EKS]
_PACKET_LOSSES = ("Conntrack", "PPSExceeded")
RELATED: tuple[RelatedKind, ...] = (
    RelatedKind("awaits-approval", "certificates.k8s.io/v1", "CertificateSigningRequest", namespaced=False),
    RelatedKind("awaits-certificate", _CERT_MANAGER, "Certificate"),
    RelatedKind("awaits-certificate", _CERT_MANAGER, "CertificateRequest"),
    RelatedKind("awaits-certificate", _CERT_MANAGER, "Issuer"),
    RelatedKind("awaits-certificate", _CERT_MANAGER, "ClusterIssuer", namespaced=False),
    RelatedKind("awaits-certificate", _ACME, "Order"),
    RelatedKind("awaits-certificate", _ACME, "Challenge"),
)


class _Reader:
    """Lists each kind at most once per namespace, and collects the relevant objects."""

    def __init__(self, client: KubeClient, snapshot: ClusterSnapshot) -> None:
        self._client = client
        self._snapshot = snapshot
        self._lists: dict[tuple[str, str | None], list[KubeObject]] = {}
        self.kept: dict[str, dict[tuple[str | None, str], KubeObject]] = {}

    async def list(self, api_version: str, kind: str, place: str | None) -> Iterable[KubeObject]:
        if (kind, place) not in self._lists:
            served_version = find_served_version(self._snapshot, api_version, kind)
            objects = await list_objects(self._client, served_version, kind, place)
            reduce = reduce_object if kind == "Event" else reduce_related
            self._lists[kind, place] = [KubeObject(reduce(obj)) for obj in objects]
        return self._lists[kind, place]

    def keep(self, kind: str, objects: Iterable[KubeObject]) -> None:
        for obj in objects:
            self.kept.setdefault(kind, {})[obj.namespace, obj.name] = obj

    async def keep_named(self, ref: ObjectRef) -> None:
        objects = await self.list(ref.api_version, ref.kind, ref.namespace)
        self.keep(ref.kind, (obj for obj in objects if obj.name == ref.name))


async def read_related_objects(
    client: KubeClient, snapshot: ClusterSnapshot, findings: tuple[FindingDraft, ...], suspects: tuple[Pod, ...]
) -> dict[str, tuple[KubeObject, ...]]:
    """Return the objects related to the findings, by kind. `suspects` are the running pods behind failing addresses."""
    reader = _Reader(client, snapshot)
    for related, place in _list_related_kinds(findings, suspects):
        reader.keep(related.kind, await reader.list(related.api_version, related.kind, place))
    await _read_warned_certificates(reader, snapshot)
    await _read_advertisements(reader, findings)
    missing_keys = _find_missing_objects(snapshot, findings)
    await _read_secret_definitions(reader, missing_keys)
    await _read_flux_objects(reader, snapshot, {key.split("/")[1] for key in missing_keys})
    await _read_node_events(reader, snapshot, findings)
    await _read_packet_losses(reader, findings, suspects)
    return {kind: tuple(objects.values()) for kind, objects in reader.kept.items()}


async def list_objects(client: KubeClient, api_version: str, kind: str, place: str | None) -> list[MutableObject]:
    """Return the objects of a kind in a namespace, or an empty list if they cannot be read."""
    try:
        return list(await client.list(api_version, kind, place))
    except ApiError:
        return []


def find_served_version(snapshot: ClusterSnapshot, api_version: str, kind: str) -> str:
    """Return `api_version` if the cluster serves it, or else the last version that it does serve.

    An older operator only serves older API versions.
    """
    group, _, version = api_version.partition("/")
    for definition in snapshot.of("CustomResourceDefinition"):
        if is_definition_of(definition, api_version, kind):
            served_versions = [one.text("name") for one in definition.spec.parts("versions") if one.flag("served")]
            if served_versions and version not in served_versions:
                return f"{group}/{served_versions[-1]}"
    return api_version


def _list_related_kinds(
    findings: tuple[FindingDraft, ...], suspects: tuple[Pod, ...]
) -> Iterator[tuple[RelatedKind, str | None]]:
    """Yield the kinds to read for these findings, each with its namespace."""
    for related in RELATED:
        places: set[str | None] = set()
        for finding in findings:
            if finding.code not in list_codes(related.role):
                continue
            if not related.namespaced:
                places.add(None)
            elif (
                finding.kind == "Host" and not finding.namespace
            ):  # a host has no namespace, so use those of the pods behind it
                places.update(pod.namespace for pod in suspects)
            else:
                places.add(finding.namespace)
        yield from ((related, place) for place in sorted(places, key=str))


def _find_missing_objects(snapshot: ClusterSnapshot, findings: tuple[FindingDraft, ...]) -> set[str]:
    """Return the keys of the missing Secrets and ConfigMaps that the findings blame."""
    keys = {key for finding in findings for key in finding.blames if key.startswith(("Secret/", "ConfigMap/"))}
    return {key for key in keys if snapshot.find(*key.split("/", 2)) is None}


async def _read_warned_certificates(reader: _Reader, snapshot: ClusterSnapshot) -> None:
    """Collect the Certificates that have cert-manager warnings.

    Their Secrets keep working until they expire, so the problem is not visible anywhere else.
    """
    for event in snapshot.of("Event"):
        subject = event.subject
        if (event.type, subject.kind) == ("Warning", "Certificate"):
            await reader.keep_named(ObjectRef(_CERT_MANAGER, "Certificate", subject.name, subject.get("namespace")))


async def _read_advertisements(reader: _Reader, findings: tuple[FindingDraft, ...]) -> None:
    """Collect MetalLB's address pools and advertisements if an address is not responding."""
    for kind in METALLB_KINDS if any(map(is_unreached_address, findings)) else ():
        reader.keep(kind, await reader.list("metallb.io/v1beta1", kind, None))


async def _read_node_events(reader: _Reader, snapshot: ClusterSnapshot, findings: tuple[FindingDraft, ...]) -> None:
    """Collect the events for failing Kubernetes nodes, and the memory events for nodes on which a container was killed."""
    failing_nodes = {finding.name for finding in findings if finding.kind == "Node"}
    nodes_with_kills = _list_nodes_with_kills(snapshot, findings)
    if not failing_nodes and not nodes_with_kills:
        return
    for event in await _list_cluster_events(reader, "Node"):
        if event.subject.name in failing_nodes or (
            event.subject.name in nodes_with_kills and event.reason in NODE_MEMORY
        ):
            reader.keep("Event", [event])


def _list_nodes_with_kills(snapshot: ClusterSnapshot, findings: tuple[FindingDraft, ...]) -> set[str]:
    pods = (snapshot.find("Pod", finding.namespace, finding.name) for finding in findings if finding.kind == "Pod")
    return {pod.pod_spec.node_name for pod in pods if pod is not None and has_killed_container(pod)}


async def _read_packet_losses(reader: _Reader, findings: tuple[FindingDraft, ...], suspects: tuple[Pod, ...]) -> None:
    """If an address is not responding, collect the packet loss warnings for the machines that run the suspect pods."""
    if not any(map(is_unreached_address, findings)):
        return
    nodes = {pod.pod_spec.node_name for pod in suspects}
    for event in await _list_cluster_events(reader, "Node"):
        if event.subject.name in nodes and event.reason.startswith(_PACKET_LOSSES):
            reader.keep("Event", [event])


async def _list_cluster_events(reader: _Reader, kind: str) -> list[KubeEvent]:
    """Return the events for a cluster-scoped kind. Kubernetes stores these in the `default` namespace."""
    events = await reader.list("v1", "Event", "default")
    return [event for event in map(KubeEvent, events) if event.subject.kind == kind]


async def _read_secret_definitions(reader: _Reader, missing_keys: set[str]) -> None:
    """Collect the objects that should have created the missing Secrets, and their secret stores."""
    for place in sorted({key.split("/")[1] for key in missing_keys if key.startswith("Secret/")}):
        for kind, api_version in SECRET_DEFINITIONS.items():
            for definition in await reader.list(api_version, kind, place):
                if identify_secret(definition) in missing_keys:
                    reader.keep(kind, [definition])
                    await _read_store(reader, definition)


async def _read_store(reader: _Reader, definition: KubeObject) -> None:
    """Collect an ExternalSecret's store. The provider's error only appears in the store's events."""
    ref = find_store(definition)
    if ref is None:
        return
    await reader.keep_named(ref)
    if ref.namespace is None:
        reader.keep("Event", await _list_cluster_events(reader, ref.kind))


async def _read_flux_objects(reader: _Reader, snapshot: ClusterSnapshot, incomplete_namespaces: set[str]) -> None:
    """Collect the Flux objects that may explain a problem:

    - the Kustomizations that manage the networks' HelmReleases
    - failed Kustomizations that affect a network, or a namespace with a missing object
    - the sources that these Kustomizations or the HelmReleases are waiting for
    """
    for ref in list_kustomizations(snapshot):
        await reader.keep_named(ref)
    for kustomization in filter(has_failed, await reader.list(KUSTOMIZE_API, "Kustomization", None)):
        if find_target_namespace(kustomization) in incomplete_namespaces or is_network_kustomization(
            snapshot, kustomization
        ):
            reader.keep("Kustomization", [kustomization])
    for obj in (*snapshot.of("HelmRelease"), *reader.kept.get("Kustomization", {}).values()):
        for ref in list_suspect_sources(obj):
            await reader.keep_named(ref)
