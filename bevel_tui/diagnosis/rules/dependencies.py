"""Dependencies between the objects of a snapshot. The search for causes follows them."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from functools import cached_property
from itertools import product
from typing import NamedTuple

from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.diagnosis.logs.log_lines import is_error, is_failure, split_count
from bevel_tui.diagnosis.messages.general_remedies import is_known_error
from bevel_tui.diagnosis.object_fields import (
    find_selected,
    has_address,
    is_missing,
    is_name_server,
    is_owned_by,
    list_mounted_objects,
    read_scope_settings,
    split_key,
    workload_of,
)
from bevel_tui.diagnosis.relations.autoscaling import is_ignored_by_autoscaler, waits_for_node
from bevel_tui.diagnosis.relations.awaited_controllers import (
    AwaitedProgram,
    list_mentions,
    list_program_lines,
    list_programs,
)
from bevel_tui.diagnosis.relations.network_presence import is_installed, list_planned_releases
from bevel_tui.diagnosis.relations.secret_operators import SECRET_DEFINITIONS, find_store, identify_secret
from bevel_tui.diagnosis.rules.cluster_rules import WEBHOOK_KINDS
from bevel_tui.diagnosis.rules.controller_failures import find_failed_helpers
from bevel_tui.diagnosis.rules.flux import find_target_namespace, identify_helm_release
from bevel_tui.diagnosis.rules.manual_changes import list_read_objects
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.external_dns_annotations import announced, has_common_domain
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.gateways.routes import read_routes
from bevel_tui.records.objects import KubeObject, KubeService, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, PlannedEndpoint, Snapshot, SnapshotStep

#: apiserver: NewCallWebhookError. Logs may escape the quotation marks
_FAILED_WEBHOOK = re.compile(r'failed calling webhook \\*"(?P<webhook>[^"\\]+)')
ROUTES = (*ROUTE_KINDS, "Host")
#: kinds of cert-manager, from the certificate to the proof that the domain is ours
RELATED = ("Certificate", "CertificateRequest", "Order", "Challenge")
#: kinds that issue certificates
ISSUERS = ("Issuer", "ClusterIssuer")
WORKLOADS = ("Job", "StatefulSet", "Deployment", "DaemonSet", "ReplicaSet")
#: the field of Karpenter's entries about a pod
_ABOUT_ONE_POD = re.compile(r'"pod": ?["{]', re.IGNORECASE)
#: external-provisioner: getSnapshotSource
_DATA_SOURCE = re.compile(r"DataSource Type (?P<kind>\w+) by Name (?P<name>[\w.-]+)")


_Planned = tuple[NetworkFacts, SnapshotStep]


class DependencyNode(NamedTuple):
    """An object, or an item that is not a Kubernetes object: ``Release``, ``Host``, ``Vault``, ``Cluster``.
    `namespace` is empty if it has none."""

    cluster: str
    kind: str
    namespace: str
    name: str

    @property
    def key(self) -> str:
        """``Kind/namespace/name``."""
        return f"{self.kind}/{self.namespace}/{self.name}"


def parse_key(cluster: str, key: str) -> DependencyNode:
    """Parse ``Kind/namespace/name``, the format in findings and plans. The prefix ``@cluster/`` refers to another
    cluster."""
    if key.startswith("@"):
        cluster, _, key = key[1:].partition("/")
    return DependencyNode(cluster, *split_key(key))


def _locate(cluster: ClusterSnapshot, kind: str, obj: KubeObject) -> DependencyNode:
    return DependencyNode(cluster.cluster, kind, obj.namespace or "", obj.name)


def _locate_release(step: SnapshotStep) -> DependencyNode:
    return DependencyNode(step.cluster, "Release", step.namespace or "", step.release or "")


def list_blamed_nodes(finding: Finding) -> list[DependencyNode]:
    """The other Kubernetes nodes that a finding is about. Nodes with the same problem share one."""
    return [parse_key(finding.cluster, key) for key in finding.blames] if finding.kind == "Node" else []


def list_data_sources(cluster: str, namespace: str | None, messages: Iterable[str]) -> list[DependencyNode]:
    """The snapshots from which a storage driver cannot restore a volume, according to its messages."""
    matches = map(_DATA_SOURCE.search, messages)
    return [DependencyNode(cluster, match["kind"], namespace or "", match["name"]) for match in matches if match]


def locate_finding(finding: Finding) -> DependencyNode:
    """The thing that a finding is about."""
    return DependencyNode(finding.cluster, finding.kind, finding.namespace or "", finding.name)


def locate_node(snapshot: Snapshot, endpoint: PlannedEndpoint) -> DependencyNode:
    """The ledger node behind an endpoint. It has a namespace only if another organization in its cluster uses the same name."""
    namespaces = set(_index_node_namespaces(snapshot)[endpoint.cluster, endpoint.release])
    namespace = endpoint.service_namespace if len(namespaces) > 1 else ""
    return DependencyNode(endpoint.cluster, "Ledger", namespace, endpoint.release)


@cache_in_snapshot
def _index_node_namespaces(snapshot: Snapshot) -> dict[tuple[str, str], list[str]]:
    endpoints = (endpoint for network in snapshot.networks for endpoint in network.endpoints)
    return group_pairs(((endpoint.cluster, endpoint.release), endpoint.service_namespace) for endpoint in endpoints)


def _is_endpoint_of(endpoint: PlannedEndpoint, node: DependencyNode) -> bool:
    is_same_release = (endpoint.cluster, endpoint.release) == (node.cluster, node.name)
    return is_same_release and node.namespace in {"", endpoint.service_namespace}


def list_node_services(snapshot: Snapshot, node: DependencyNode) -> Iterator[tuple[ClusterSnapshot, KubeService]]:
    """Yield the Services of a ledger node, each after its cluster."""
    cluster = snapshot.cluster(node.cluster)
    if cluster is None:
        return
    for network in snapshot.networks:
        for endpoint in network.endpoints:
            if not _is_endpoint_of(endpoint, node):
                continue
            service = cluster.find("Service", endpoint.service_namespace, endpoint.service_name)
            if service is not None:
                yield cluster, service


class DependencyGraph:
    """The dependencies in one snapshot, determined on demand."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.snapshot = snapshot
        self._clusters = {cluster.cluster: cluster for cluster in snapshot.clusters}
        self._changed = [
            (DependencyNode(cluster.cluster, change.kind, change.namespace, change.name), change.release)
            for cluster in snapshot.clusters
            for change in cluster.changed
        ]

    def of(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The direct dependencies of `subject`, the closest first."""
        if subject.kind == "Cluster":
            return
        cluster = self._clusters.get(subject.cluster)
        if subject.kind == "Host":
            yield from self._needs_of_host(subject)
        elif subject.kind == "Release":
            yield from self._needs_of_release(subject)
        elif subject.kind == "Ledger":
            yield from self._needs_of_ledger(subject)
        elif cluster is not None and subject.kind == "Domain":
            yield from _list_record_sources(cluster, subject.name)
        elif cluster is not None and subject.kind != "Vault":
            yield from self._needs_of_object(cluster, subject)
        yield DependencyNode(subject.cluster, "Cluster", "", subject.cluster)

    def find_pod(self, subject: DependencyNode) -> Pod | None:
        """The pod that a dependency names. None if it is missing, and for other kinds."""
        if subject.kind != "Pod":
            return None
        return self._get_cluster(subject.cluster).find("Pod", subject.namespace, subject.name)

    def list_failed_webhooks(self, cluster_name: str, messages: Iterable[str]) -> Iterator[DependencyNode]:
        """The configurations of the webhooks that the API server could not call, according to its messages."""
        hooks = {match["webhook"] for match in map(_FAILED_WEBHOOK.search, messages) if match}
        for kind in WEBHOOK_KINDS if hooks else ():
            for config in self._get_cluster(cluster_name).of(kind):
                if any(hook.text("name") in hooks for hook in config.parts("webhooks")):
                    yield DependencyNode(cluster_name, kind, "", config.name)

    def list_name_servers(self, cluster_name: str) -> list[DependencyNode]:
        """The Deployments of a cluster's DNS."""
        cluster = self._get_cluster(cluster_name)
        return [_locate(cluster, "Deployment", obj) for obj in cluster.of("Deployment") if is_name_server(obj)]

    def list_ledger_pods(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The pods in which a ledger node runs. Empty for other things."""
        if subject.kind == "Ledger":
            for cluster, service in list_node_services(self.snapshot, subject):
                yield from _locate_selected(cluster, "Pod", service.namespace, service.selector)

    def is_ledger_pod(self, pod: DependencyNode) -> bool:
        """Whether a pod is behind an endpoint of a network."""
        endpoints = (endpoint for network in self.snapshot.networks for endpoint in network.endpoints)
        releases = {endpoint.release for endpoint in endpoints if endpoint.service_namespace == pod.namespace}
        return any(
            pod in self.list_ledger_pods(DependencyNode(pod.cluster, "Ledger", "", release)) for release in releases
        )

    def _get_cluster(self, name: str) -> ClusterSnapshot:
        """A cluster that was not observed has no objects."""
        return self._clusters.get(name) or ClusterSnapshot(name, 0.0)

    # ------------------------------------------------------------ objects

    def _needs_of_object(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        obj = cluster.find(subject.kind, subject.namespace, subject.name)
        for program in list_programs(cluster, subject.key):
            yield from self._locate_program(cluster, subject, Pod(obj), program)
        yield from _list_certificate_objects(cluster, subject)
        if obj is None:
            yield from _list_secret_definitions(cluster, subject)
            yield from self._steps_that_create(subject)
            yield from _list_kustomizations(cluster, subject)
        elif isinstance(obj, Pod):
            yield from self._needs_of_pod(cluster, obj)
        elif isinstance(obj, Workload):
            yield from self._needs_of_workload(cluster, subject, obj)
        elif isinstance(obj, KubeService):
            yield from self._needs_of_service(cluster, subject, obj.selector)
        elif list_needs := _NEEDS_BY_KIND.get(subject.kind):
            yield from list_needs(cluster, subject, obj)
        if subject.namespace:
            yield DependencyNode(subject.cluster, "Namespace", "", subject.namespace)

    def _locate_program(
        self, cluster: ClusterSnapshot, subject: DependencyNode, waiting: Pod, program: AwaitedProgram
    ) -> Iterator[DependencyNode]:
        """The program for which an object waits. Of a network plugin, which runs on every node, only the pod on the same
        node."""
        if program.role == "autoscaler" and not _owes_node(cluster, program, waiting):
            return  # its other problems are not the cause
        node = subject.name if subject.kind == "Node" else waiting.pod_spec.node_name
        for key in program.workloads:
            workload = parse_key(subject.cluster, key)
            if workload.kind == "DaemonSet" and node:
                yield from self._locate_agent(cluster, workload, node, program.role)
            else:
                yield workload

    def _locate_agent(
        self, cluster: ClusterSnapshot, daemon_set: DependencyNode, node: str, role: str
    ) -> Iterator[DependencyNode]:
        for dependency in self._needs_of_object(cluster, daemon_set):
            pod = self.find_pod(dependency)
            # the failure of a mount already quotes the log of its running driver
            if pod and pod.pod_spec.node_name == node and not (role == "mounts" and pod.is_ready):
                yield dependency

    def _needs_of_workload(
        self, cluster: ClusterSnapshot, subject: DependencyNode, workload: Workload
    ) -> Iterator[DependencyNode]:
        account = workload.spec.text("serviceAccountName")
        if account and cluster.find("ServiceAccount", subject.namespace, account) is None:
            yield subject._replace(kind="ServiceAccount", name=account)
        yield from self._owned_objects.get(subject, ())
        if not cluster.covers(subject.namespace):  # snapshots omit ReplicaSets of the cluster's own programs
            yield from _locate_selected(cluster, "Pod", subject.namespace, workload.match_labels)

    @cached_property
    def _owned_objects(self) -> dict[DependencyNode, list[DependencyNode]]:
        owned: dict[DependencyNode, list[DependencyNode]] = {}
        for cluster, kind in product(self.snapshot.clusters, ("Pod", "ReplicaSet")):
            for obj in cluster.of(kind):
                here, owner = _locate(cluster, kind, obj), obj.owner
                owned.setdefault(here._replace(kind=owner.kind, name=owner.name), []).append(here)
        return owned

    def _needs_of_service(
        self, cluster: ClusterSnapshot, subject: DependencyNode, selector: Mapping[str, str]
    ) -> Iterator[DependencyNode]:
        """The pods that a Service selects, their workloads even if these have no pods, and the missing workloads of its release."""
        if not selector:
            return
        yield from _locate_selected(cluster, "Pod", subject.namespace, selector)
        workloads: list[DependencyNode] = []
        for kind in ("StatefulSet", "Deployment", "DaemonSet"):
            workloads += _locate_selected(cluster, kind, subject.namespace, selector)
        yield from workloads
        for _, step in self._list_makers(subject):
            for planned in _locate_rendered(step, WORKLOADS):
                if cluster.find(planned.kind, planned.namespace, planned.name) is None:
                    yield planned
        if not workloads:  # Helm creates a Service before its workload, which the API server may then reject
            yield subject._replace(kind="Release")

    def _needs_of_pod(self, cluster: ClusterSnapshot, pod: Pod) -> Iterator[DependencyNode]:
        here = _locate(cluster, "Pod", pod)
        for kind, name in list_mounted_objects(pod):
            if kind == "PersistentVolumeClaim" or is_missing(cluster, kind, here.namespace, name):
                yield here._replace(kind=kind, name=name)
        workload = workload_of(cluster, pod, "Pod")
        if self._changed:
            read = {here._replace(kind=kind, name=name) for kind, name in (*list_read_objects(pod), workload)}
            yield from (subject for subject, _ in self._changed if subject in read)
        account = pod.pod_spec.service_account
        if account and is_missing(cluster, "ServiceAccount", here.namespace, account):
            yield here._replace(kind="ServiceAccount", name=account)
        yield from self._missing_job_results(cluster, here._replace(kind=workload[0], name=workload[1]))
        if node := pod.pod_spec.node_name:
            yield DependencyNode(cluster.cluster, "Node", "", node)

    def _missing_job_results(self, cluster: ClusterSnapshot, workload: DependencyNode) -> Iterator[DependencyNode]:
        """Missing objects that the Jobs of a workload's release, or of those before it, should have created. Bevel's init containers wait for
        them without mounting them. Jobs are excluded, because they create these objects."""
        if workload.kind == "Job":
            return
        for network, step in self._list_makers(workload):
            needed_steps = self._list_needed_steps(network, step)
            for maker in (step, *(needed for needed in needed_steps if needed.organization == step.organization)):
                yield from (
                    parse_key(cluster.cluster, key) for key in maker.produces if is_missing(cluster, *split_key(key))
                )

    # ------------------------------------------------------------ plans

    @cached_property
    def _planned(self) -> list[_Planned]:
        return [(network, step) for network in self.snapshot.networks for step in network.steps]

    @cached_property
    def _steps(self) -> dict[tuple[str, str], SnapshotStep]:
        return {(network.name, step.id): step for network, step in self._planned}

    @cached_property
    def _releases(self) -> dict[DependencyNode, _Planned]:
        return {_locate_release(step): (network, step) for network, step in self._planned if step.release}

    @cached_property
    def _makers(self) -> dict[tuple[str, str], list[_Planned]]:
        return group_pairs(
            ((step.cluster, key), (network, step))
            for network, step in self._planned
            for key in (*step.renders, *step.produces)
        )

    def _list_makers(self, subject: DependencyNode) -> list[_Planned]:
        return self._makers.get((subject.cluster, subject.key), [])

    def _list_needed_steps(self, network: NetworkFacts, step: SnapshotStep) -> list[SnapshotStep]:
        return [self._steps[network.name, need] for need in step.needs if (network.name, need) in self._steps]

    def _steps_that_create(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The step that should have created a missing object. Not for rendered objects of installed releases, because
        these were deleted later."""
        for network, step in self._list_makers(subject):
            if subject.kind != "Job" and subject.key in step.renders and self._is_installed(step):
                continue
            if step.release:
                yield from (*_locate_rendered(step, WORKLOADS), _locate_release(step))
            else:
                yield from self._preceding_releases(network, step)

    def _is_installed(self, step: SnapshotStep) -> bool:
        releases = self._get_cluster(step.cluster).releases
        return any((r.namespace, r.name, r.status) == (step.namespace, step.release, "deployed") for r in releases)

    def _preceding_releases(self, network: NetworkFacts, step: SnapshotStep) -> Iterator[DependencyNode]:
        visited: set[str] = set()
        waiting = deque(self._list_needed_steps(network, step))
        while waiting:
            needed = waiting.popleft()
            if needed.id in visited:
                continue
            visited.add(needed.id)
            if needed.release:
                yield _locate_release(needed)
            else:
                waiting += self._list_needed_steps(network, needed)

    def _needs_of_release(self, release: DependencyNode) -> Iterator[DependencyNode]:
        yield from self._find_flux_release(release)
        if release not in self._releases:
            return
        network, step = self._releases[release]
        yield from _locate_rendered(step, {*WORKLOADS, "PersistentVolumeClaim", "Service"})
        if not self._is_installed(step):
            yield from self._first_missing_release(network, step)
            yield from self._preceding_releases(network, step)

    def _find_flux_release(self, release: DependencyNode) -> Iterator[DependencyNode]:
        cluster = self._get_cluster(release.cluster)
        for obj in cluster.of("HelmRelease"):
            if identify_helm_release(obj) == (release.namespace, release.name):
                yield _locate(cluster, "HelmRelease", obj)

    def _first_missing_release(self, network: NetworkFacts, step: SnapshotStep) -> list[DependencyNode]:
        """The first missing release of the cluster, at which HELM-MISSING is reported."""
        cluster = self._get_cluster(step.cluster)
        if is_installed(cluster, step):
            return []
        return [_locate_release(s) for s in list_planned_releases(network, cluster) if not is_installed(cluster, s)][:1]

    # ------------------------------------------------------------ addresses

    def _needs_of_host(self, host: DependencyNode) -> Iterator[DependencyNode]:
        for network in self.snapshot.networks:
            for endpoint in network.endpoints:
                if host.cluster == endpoint.cluster and is_address(host.name.partition(":")[0]):
                    if host.name.endswith(f":{endpoint.port}") or host.name in {endpoint.host, endpoint.id}:
                        yield from self._needs_of_endpoint(network, endpoint)
                elif host.name in {endpoint.host, endpoint.id, f"{endpoint.host}:{endpoint.port}"}:
                    if (own_host := DependencyNode(endpoint.cluster, "Host", "", endpoint.host)) != host:
                        yield own_host
                    yield from self._needs_of_endpoint(network, endpoint)

    def _needs_of_endpoint(self, network: NetworkFacts, endpoint: PlannedEndpoint) -> Iterator[DependencyNode]:
        """The objects behind a host name of the ledger: the gateway's Service, then the component's."""
        if domain := network.domains.get(endpoint.cluster):
            yield DependencyNode(endpoint.cluster, "Domain", "", domain)
        yield from _list_claiming_routes(self._get_cluster(endpoint.cluster), endpoint)
        yield from self._find_damaged_routes(network, endpoint)
        if endpoint.gateway:
            yield parse_key(endpoint.cluster, f"Service/{endpoint.gateway}")
        yield DependencyNode(endpoint.cluster, "Service", endpoint.service_namespace, endpoint.service_name)
        release = DependencyNode(endpoint.cluster, "Release", endpoint.service_namespace, endpoint.release)
        yield from self._find_flux_release(release)
        if release in self._releases:
            _, step = self._releases[release]
            yield from (release, *_locate_rendered(step, WORKLOADS))

    def _find_damaged_routes(self, network: NetworkFacts, endpoint: PlannedEndpoint) -> Iterator[DependencyNode]:
        """The changed and deleted routes of an endpoint's release, and of the release that adds routes to it."""
        place, releases = (endpoint.cluster, endpoint.service_namespace), {endpoint.release}
        for step in network.steps:
            if (step.cluster, step.namespace) == place and _has_routes_of(step, endpoint.release):
                releases.add(str(step.release))
                yield from self._find_deleted_routes(step)
        for changed, release in self._changed:
            if (changed.cluster, changed.namespace) == place and release in releases and changed.kind in ROUTES:
                yield changed

    def _find_deleted_routes(self, step: SnapshotStep) -> list[DependencyNode]:
        """The missing objects of an installed release, if a route is among them. HELM-GONE is reported at any one of them."""
        if not self._is_installed(step):
            return []
        cluster = self._get_cluster(step.cluster)
        keys = (key for key in step.renders if not key.startswith("Job/"))
        missing = [parse_key(step.cluster, key) for key in keys if is_missing(cluster, *split_key(key))]
        return missing if any(subject.kind in ROUTES for subject in missing) else []

    def _needs_of_ledger(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The pods and endpoints of a ledger's node and the programs that it waits for, then all others in its network."""
        yield from self.list_ledger_pods(subject)
        cluster = self._get_cluster(subject.cluster)
        for network in self.snapshot.networks:
            own_endpoints = [e for e in network.endpoints if _is_endpoint_of(e, subject)]
            if not own_endpoints:
                continue
            for endpoint in own_endpoints:
                yield DependencyNode(endpoint.cluster, "Host", "", endpoint.host)
            for program in list_programs(cluster, subject.key):
                yield from self._locate_program(cluster, subject, Pod(), program)
            for endpoint in network.endpoints:
                if endpoint not in own_endpoints:
                    yield locate_node(self.snapshot, endpoint)
                    yield DependencyNode(endpoint.cluster, "Host", "", endpoint.host)


def _locate_selected(
    cluster: ClusterSnapshot, kind: str, namespace: str | None, selector: Mapping[str, str]
) -> list[DependencyNode]:
    return [_locate(cluster, kind, obj) for obj in find_selected(cluster, kind, namespace, selector)]


def _locate_rendered(step: SnapshotStep, kinds: Container[str]) -> list[DependencyNode]:
    return [parse_key(step.cluster, key) for key in step.renders if key.partition("/")[0] in kinds]


def _has_routes_of(step: SnapshotStep, release: str) -> bool:
    """Whether a step installs a release, or one that is named after it and only has routes."""
    is_named_after_it = (step.release or "").rpartition("-")[0] == release
    return step.release == release or (is_named_after_it and len(_locate_rendered(step, ROUTES)) == len(step.renders))


def _list_certificate_objects(cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
    """The objects of cert-manager that belong to an object or create a Secret, and the issuers of a certificate."""
    for kind in RELATED:
        for obj in cluster.of(kind):
            creates_it = subject.kind == "Secret" and obj.spec.text("secretName") == subject.name
            if (obj.namespace or "") == subject.namespace and (
                creates_it or is_owned_by(obj, subject.kind, subject.name)
            ):
                yield _locate(cluster, kind, obj)
    if subject.kind in {"Certificate", "CertificateRequest"}:
        yield from (_locate(cluster, kind, issuer) for kind in ISSUERS for issuer in cluster.of(kind))


def _list_secret_definitions(cluster: ClusterSnapshot, missing: DependencyNode) -> Iterator[DependencyNode]:
    for kind in SECRET_DEFINITIONS:
        yield from (_locate(cluster, kind, obj) for obj in cluster.of(kind) if identify_secret(obj) == missing.key)


def _list_kustomizations(cluster: ClusterSnapshot, missing: DependencyNode) -> Iterator[DependencyNode]:
    """The Kustomizations that may have a missing Secret or ConfigMap."""
    for obj in cluster.of("Kustomization"):
        if missing.kind in {"Secret", "ConfigMap"} and find_target_namespace(obj) == missing.namespace:
            yield _locate(cluster, "Kustomization", obj)


def _list_stores(cluster: ClusterSnapshot, subject: DependencyNode, definition: KubeObject) -> Iterator[DependencyNode]:
    if store := find_store(definition):
        yield DependencyNode(subject.cluster, store.kind, store.namespace or "", store.name)


def _list_rejected_updates(
    cluster: ClusterSnapshot, subject: DependencyNode, _: KubeObject
) -> Iterator[DependencyNode]:
    """The Kustomization whose error names a HelmRelease, so that the release lacks its newest changes."""
    for obj in cluster.of("Kustomization"):
        if f"{subject.key} " in obj.condition("Ready").message:
            yield _locate(cluster, "Kustomization", obj)


def _list_claim_needs(cluster: ClusterSnapshot, subject: DependencyNode, claim: KubeObject) -> Iterator[DependencyNode]:
    yield from (_locate(cluster, "Pod", helper) for helper in find_failed_helpers(cluster, claim))
    if class_name := claim.spec.text("storageClassName"):
        yield DependencyNode(subject.cluster, "StorageClass", "", class_name)


def _list_route_needs(cluster: ClusterSnapshot, subject: DependencyNode, route: KubeObject) -> Iterator[DependencyNode]:
    if class_name := route.spec.text("ingressClassName"):
        yield DependencyNode(subject.cluster, "IngressClass", "", class_name)
    for service in list_backend_services(route, subject.kind):
        yield parse_key(subject.cluster, f"Service/{service}")
    for entry in route.spec.parts("tls") if subject.kind == "Ingress" else ():
        yield from _list_certificate_objects(cluster, subject._replace(kind="Secret", name=entry.text("secretName")))


#: the kinds whose dependencies follow from their cluster alone
_NEEDS_BY_KIND: dict[str, Callable[[ClusterSnapshot, DependencyNode, KubeObject], Iterator[DependencyNode]]] = {
    "ExternalSecret": _list_stores,
    "HelmRelease": _list_rejected_updates,
    "PersistentVolumeClaim": _list_claim_needs,
    **dict.fromkeys(ROUTE_KINDS, _list_route_needs),
}


def _list_claiming_routes(cluster: ClusterSnapshot, endpoint: PlannedEndpoint) -> Iterator[DependencyNode]:
    """The Ingresses and Mappings with this host, after the gateway's Listeners."""
    yield from (_locate(cluster, "Listener", listener) for listener in cluster.of("Listener"))
    for kind in ROUTE_KINDS:
        for route in cluster.of(kind):
            has_port = kind == "TCPRoute" and any(each.port == endpoint.port for each in read_routes(kind, [route]))
            if has_port or endpoint.host in list_route_hosts(route, kind):
                yield _locate(cluster, kind, route)


def _list_record_sources(cluster: ClusterSnapshot, domain: str) -> Iterator[DependencyNode]:
    """The Services from which external-dns creates the domain's records. Without any, the Ingresses of the domain that
    have no address. Then the external-dns whose filter includes the domain."""
    services = [_locate(cluster, "Service", s) for s in cluster.of("Service") if _has_name_in(domain, announced(s))]
    yield from services or _list_unpublished_routes(cluster, domain)
    for program in list_programs(cluster, f"Domain//{domain}"):
        for key in program.workloads:
            if has_common_domain(domain, read_scope_settings(cluster.find(*split_key(key))).get("--domain-filter", "")):
                yield parse_key(cluster.cluster, key)


def _list_unpublished_routes(cluster: ClusterSnapshot, domain: str) -> Iterator[DependencyNode]:
    for route in cluster.of("Ingress"):
        if _has_name_in(domain, list_route_hosts(route, "Ingress")) and not has_address(route):
            yield _locate(cluster, "Ingress", route)


def _has_name_in(domain: str, hosts: Iterable[str]) -> bool:
    return any(f".{host.strip('.')}".endswith(f".{domain}") for host in hosts)


def _owes_node(cluster: ClusterSnapshot, autoscaler: AwaitedProgram, pod: Pod) -> bool:
    """Whether an autoscaler has promised a node for a pod, or has a lasting problem and has not answered a pod that lacks room."""
    if waits_for_node(cluster, pod):
        return True
    if not is_ignored_by_autoscaler(cluster, pod) or any(map(is_failure, list_mentions(cluster, autoscaler, pod))):
        return False
    lines = (line for _, line in list_program_lines(cluster, autoscaler) if not _ABOUT_ONE_POD.search(line))
    return not autoscaler.is_ready or any(
        is_error(line) and (split_count(line)[1] > 1 or is_known_error(line)) for line in lines
    )


def is_address(host: str) -> bool:
    """Whether a host is an IPv4 address."""
    parts = host.split(".")
    return len(parts) == 4 and all(part.isdigit() for part in parts)


def list_route_hosts(route: KubeObject, kind: str) -> list[str]:
    """The host names in an object with routes, without ports."""
    hosts = (each.host.partition(":")[0] for each in read_routes(kind, [route]))
    return [host for host in dict.fromkeys(hosts) if host not in ("", "*")]


def list_backend_services(route: KubeObject, kind: str) -> Iterable[str]:
    """The Services (``namespace/name``) to which an object with routes leads."""
    backends = (each.backend for each in read_routes(kind, [route]))
    return tuple(dict.fromkeys(f"{backend.namespace}/{backend.service}" for backend in backends if backend))
