"""Work out the dependencies between the objects in a snapshot, which root cause analysis then follows."""

from __future__ import annotations

from collections import deque
from collections.abc import Container, Iterable, Iterator, Mapping
from functools import cached_property
from itertools import product

from bevel_tui.diagnosis.finding import ClusterItem, locate, locate_cluster
from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import is_error, is_failure, split_count
from bevel_tui.diagnosis.messages.failed_connections import find_failed_lookup
from bevel_tui.diagnosis.messages.general_remedies import is_known_error
from bevel_tui.diagnosis.object_fields import (
    find_selected,
    has_address,
    is_missing,
    is_name_server,
    is_owned_by,
    list_mounted_objects,
    list_objects,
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
from bevel_tui.diagnosis.relations.network_presence import find_deployed, is_installed, list_planned_releases
from bevel_tui.diagnosis.relations.secret_operators import SECRET_DEFINITIONS, find_store, identify_secret
from bevel_tui.diagnosis.rules.cluster_rules import WEBHOOK_KINDS
from bevel_tui.diagnosis.rules.controller_failures import find_failed_helpers
from bevel_tui.diagnosis.rules.flux import find_target_namespace, identify_helm_release
from bevel_tui.diagnosis.rules.manual_changes import list_read_objects
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.gateways.external_dns_annotations import announced, has_common_domain
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.gateways.routes import read_routes
from bevel_tui.records.objects import KubeObject, KubeService, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, PlannedEndpoint, Snapshot, SnapshotStep

#: apiserver: NewCallWebhookError. Logs may escape the quotation marks
_FAILED_WEBHOOK = LazyRegex(r'failed calling webhook \\*"(?P<webhook>[^"\\]+)')
ROUTES = (*ROUTE_KINDS, "Host")
#: cert-manager's kinds, in order from the certificate to the domain ownership challenge
CERT_MANAGER_KINDS = ("Certificate", "CertificateRequest", "Order", "Challenge")
#: kinds that issue certificates
ISSUERS = ("Issuer", "ClusterIssuer")
WORKLOADS = ("Job", "StatefulSet", "Deployment", "DaemonSet", "ReplicaSet")
#: the field that marks a Karpenter log entry as being about a specific pod
_ABOUT_ONE_POD = LazyRegex(r'(?i)"pod": ?["{]')
#: external-provisioner: getSnapshotSource
_DATA_SOURCE = LazyRegex(r"DataSource Type (?P<kind>\w+) by Name (?P<name>[\w.-]+)")


_Planned = tuple[NetworkFacts, SnapshotStep]


def parse_key(cluster: str, key: str) -> ClusterItem:
    """Parse a ``Kind/namespace/name`` key, as used in findings and plans.

    A key that starts with ``@cluster/`` refers to an object in that cluster instead of `cluster`.
    """
    if key.startswith("@"):
        cluster, _, key = key[1:].partition("/")
    return ClusterItem(cluster, *split_key(key))


def locate_release(step: SnapshotStep) -> ClusterItem:
    """Return the item for the Helm release that a step installs."""
    return ClusterItem(step.cluster, "Release", step.namespace or "", step.release or "")


def list_blamed_nodes(finding: FindingDraft) -> list[ClusterItem]:
    """Return the other Kubernetes nodes that a finding covers. Nodes with the same problem share one finding."""
    return [parse_key(finding.cluster, key) for key in finding.blames] if finding.kind == "Node" else []


def locate_finding(finding: FindingDraft) -> ClusterItem:
    """Return the item that a finding is about."""
    return ClusterItem(finding.cluster, finding.kind, finding.namespace or "", finding.name)


@cache_in_snapshot
def locate_node(snapshot: Snapshot, endpoint: PlannedEndpoint) -> ClusterItem:
    """Return the item for the ledger node behind an endpoint.

    The item has a namespace only if another organization in the same cluster has a node with the same name.
    """
    namespaces = {
        e.service_namespace for e in snapshot.list_endpoints(endpoint.cluster) if e.release == endpoint.release
    }
    namespace = endpoint.service_namespace if len(namespaces) > 1 else ""
    return ClusterItem(endpoint.cluster, "Ledger", namespace, endpoint.release)


def _is_endpoint_of(endpoint: PlannedEndpoint, node: ClusterItem) -> bool:
    is_same_release = (endpoint.cluster, endpoint.release) == (node.cluster, node.name)
    return is_same_release and node.namespace in {"", endpoint.service_namespace}


def list_node_services(snapshot: Snapshot, node: ClusterItem) -> Iterator[tuple[ClusterSnapshot, KubeService]]:
    """Yield ``(cluster, service)`` for each Service of a ledger node."""
    cluster = snapshot.cluster(node.cluster)
    for endpoint in (endpoint for endpoint in snapshot.list_endpoints(node.cluster) if _is_endpoint_of(endpoint, node)):
        service = cluster.find("Service", endpoint.service_namespace, endpoint.service_name) if cluster else None
        if cluster and service:
            yield cluster, service


class DependencyGraph:
    """The dependencies between the objects in one snapshot, computed on demand."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.snapshot = snapshot
        self._planned = [(network, step) for network in snapshot.networks for step in network.steps]
        self._changed = [
            (ClusterItem(cluster.cluster, change.kind, change.namespace, change.name), change.release)
            for cluster in snapshot.clusters
            for change in cluster.changed
        ]

    def of(self, subject: ClusterItem) -> Iterator[ClusterItem]:
        """Yield the direct dependencies of `subject`, closest first."""
        if subject.kind == "Cluster":
            return
        cluster = self.snapshot.cluster(subject.cluster)
        if subject.kind == "Host":
            yield from self._list_host_dependencies(subject)
        elif subject.kind == "Release":
            yield from self._list_release_dependencies(subject)
        elif subject.kind == "Ledger":
            yield from self._list_ledger_dependencies(subject)
        elif cluster is not None and subject.kind == "Domain":
            yield from _list_record_sources(cluster, subject.name)
        elif cluster is not None and subject.kind != "Vault":
            yield from self._list_object_dependencies(cluster, subject)
        yield locate_cluster(subject.cluster)

    def find_pod(self, subject: ClusterItem) -> Pod | None:
        """Return the pod that `subject` refers to, or None if the pod is missing or `subject` is not a pod."""
        if subject.kind != "Pod":
            return None
        return self._get_cluster(subject.cluster).find("Pod", subject.namespace, subject.name)

    def list_nearest(self, finding: FindingDraft) -> Iterator[ClusterItem]:
        """Yield the items to examine first when looking for the cause of a finding.

        In order, these are the objects that the finding blames, the webhooks in its evidence, the dependencies of its
        object, the data source from which its volume cannot be restored, and the DNS server if a lookup failed.
        """
        own_item = locate_finding(finding)
        cluster = self._get_cluster(finding.cluster)
        yield from (parse_key(finding.cluster, blamed) for blamed in finding.blames)
        hooks = {match["webhook"] for match in map(_FAILED_WEBHOOK.search, finding.evidence) if match}
        for kind, config in list_objects(cluster, WEBHOOK_KINDS if hooks else ()):
            if hooks.intersection(hook.text("name") for hook in config.parts("webhooks")):
                yield locate(cluster, kind, config)
        yield from self.of(own_item)
        for match in filter(None, map(_DATA_SOURCE.search, finding.evidence)):
            yield own_item._replace(kind=match["kind"], name=match["name"])
        if finding.namespace != "kube-system" and find_failed_lookup(
            finding
        ):  # the DNS server does not depend on itself
            yield from (locate(cluster, "Deployment", obj) for obj in filter(is_name_server, cluster.of("Deployment")))

    def list_ledger_pods(self, subject: ClusterItem) -> Iterator[ClusterItem]:
        """Yield the pods that run a ledger node, or nothing if `subject` is not a ledger node."""
        if subject.kind == "Ledger":
            for cluster, service in list_node_services(self.snapshot, subject):
                yield from _locate_selected(cluster, "Pod", service.namespace, service.selector)

    def is_ledger_pod(self, pod: ClusterItem) -> bool:
        """Return whether a pod serves one of a network's endpoints."""
        releases = {
            e.release for e in self.snapshot.list_endpoints(pod.cluster) if e.service_namespace == pod.namespace
        }
        return any(pod in self.list_ledger_pods(ClusterItem(pod.cluster, "Ledger", "", name)) for name in releases)

    def _get_cluster(self, name: str) -> ClusterSnapshot:
        """Return the snapshot of a cluster, or an empty snapshot if the cluster was not observed."""
        return self.snapshot.cluster(name) or ClusterSnapshot(name, 0.0)

    # ------------------------------------------------------------ objects

    def _list_object_dependencies(self, cluster: ClusterSnapshot, subject: ClusterItem) -> Iterator[ClusterItem]:
        obj = cluster.find(subject.kind, subject.namespace, subject.name)
        yield from self._locate_controllers(cluster, subject, Pod(obj))
        yield from _list_certificate_objects(cluster, subject)
        if obj is None:
            yield from _list_secret_definitions(cluster, subject)
            yield from self._locate_creators(subject)
            yield from _list_kustomizations(cluster, subject)
        elif isinstance(obj, Pod):
            yield from self._list_pod_dependencies(cluster, obj)
        elif isinstance(obj, Workload):
            yield from self._list_workload_dependencies(cluster, subject, obj)
        elif isinstance(obj, KubeService):
            yield from self._list_service_dependencies(cluster, subject, obj.selector)
        elif subject.kind in ROUTE_KINDS:
            yield from _list_route_dependencies(cluster, subject, obj)
        else:
            yield from _list_other_dependencies(cluster, subject, obj)
        if subject.namespace:
            yield ClusterItem(subject.cluster, "Namespace", "", subject.namespace)

    def _locate_controllers(
        self, cluster: ClusterSnapshot, subject: ClusterItem, waiting: Pod
    ) -> Iterator[ClusterItem]:
        """Yield the workloads of the controllers that an object is waiting for.

        For a DaemonSet such as a network plugin, yield only the pod that runs on the same node as the object.
        """
        node = subject.name if subject.kind == "Node" else waiting.pod_spec.node_name
        for program in list_programs(cluster, subject.key):
            if program.role == "autoscaler" and not _is_waiting_for_scale_up(cluster, program, waiting):
                continue  # the autoscaler's other problems are not the cause
            for workload in (parse_key(subject.cluster, key) for key in program.workloads):
                if workload.kind == "DaemonSet" and node:
                    yield from self._locate_agent(cluster, workload, node, program.role)
                else:
                    yield workload

    def _locate_agent(
        self, cluster: ClusterSnapshot, agents: ClusterItem, node: str, role: str
    ) -> Iterator[ClusterItem]:
        for dependency in self._list_object_dependencies(cluster, agents):
            pod = self.find_pod(dependency)
            # if the driver is running, the finding about the failed mount already quotes its log
            if pod and pod.pod_spec.node_name == node and not (role == "mounts" and pod.is_ready):
                yield dependency

    def _list_workload_dependencies(
        self, cluster: ClusterSnapshot, subject: ClusterItem, workload: Workload
    ) -> Iterator[ClusterItem]:
        account = workload.spec.text("serviceAccountName")
        if account and cluster.find("ServiceAccount", subject.namespace, account) is None:
            yield subject._replace(kind="ServiceAccount", name=account)
        yield from self._owned_objects.get(subject, ())
        if not cluster.covers(subject.namespace):  # snapshots do not include the ReplicaSets of cluster components
            yield from _locate_selected(cluster, "Pod", subject.namespace, workload.match_labels)

    @cached_property
    def _owned_objects(self) -> dict[ClusterItem, list[ClusterItem]]:
        owned: dict[ClusterItem, list[ClusterItem]] = {}
        for cluster, kind in product(self.snapshot.clusters, ("Pod", "ReplicaSet")):
            for obj in cluster.of(kind):
                own_item = locate(cluster, kind, obj)
                owner = obj.owner
                owned.setdefault(own_item._replace(kind=owner.kind, name=owner.name), []).append(own_item)
        return owned

    def _list_service_dependencies(
        self, cluster: ClusterSnapshot, subject: ClusterItem, selector: Mapping[str, str]
    ) -> Iterator[ClusterItem]:
        """Yield the pods and workloads that a Service selects, then any workloads that are missing from its release.

        A workload is included even if it has no pods.
        """
        if not selector:
            return
        yield from _locate_selected(cluster, "Pod", subject.namespace, selector)
        workloads: list[ClusterItem] = []
        for kind in ("StatefulSet", "Deployment", "DaemonSet"):
            workloads += _locate_selected(cluster, kind, subject.namespace, selector)
        yield from workloads
        for _, step in self._list_creating_steps(subject):
            for planned in _locate_rendered(step, WORKLOADS):
                if cluster.find(planned.kind, planned.namespace, planned.name) is None:
                    yield planned
        if not workloads:  # Helm creates a Service before its workload, which the API server may then reject
            yield subject._replace(kind="Release")

    def _list_pod_dependencies(self, cluster: ClusterSnapshot, pod: Pod) -> Iterator[ClusterItem]:
        own_item = locate(cluster, "Pod", pod)
        for kind, name in list_mounted_objects(pod):
            if kind == "PersistentVolumeClaim" or is_missing(cluster, kind, own_item.namespace, name):
                yield own_item._replace(kind=kind, name=name)
        workload = workload_of(cluster, pod, "Pod")
        if self._changed:
            read = {own_item._replace(kind=kind, name=name) for kind, name in (*list_read_objects(pod), workload)}
            yield from (subject for subject, _ in self._changed if subject in read)
        account = pod.pod_spec.service_account
        if account and is_missing(cluster, "ServiceAccount", own_item.namespace, account):
            yield own_item._replace(kind="ServiceAccount", name=account)
        yield from self._list_missing_job_results(cluster, own_item._replace(kind=workload[0], name=workload[1]))
        node = pod.pod_spec.node_name
        if node:
            yield ClusterItem(cluster.cluster, "Node", "", node)

    def _list_missing_job_results(self, cluster: ClusterSnapshot, workload: ClusterItem) -> Iterator[ClusterItem]:
        """Yield the missing objects that Jobs in a workload's release, or in a preceding release, should have created.

        Bevel's init containers wait for these objects without mounting them. Nothing is yielded if the workload is
        itself a Job, because Jobs are what create the objects.
        """
        for network, step in self._list_creating_steps(workload) if workload.kind != "Job" else ():
            needed_steps = self._list_needed_steps(network, step)
            for creator in (step, *(needed for needed in needed_steps if needed.organization == step.organization)):
                yield from list_missing(cluster, creator.produces)

    # ------------------------------------------------------------ plans

    @cached_property
    def _steps(self) -> dict[tuple[str, str], SnapshotStep]:
        return {(network.name, step.id): step for network, step in self._planned}

    @cached_property
    def _releases(self) -> dict[ClusterItem, _Planned]:
        return {locate_release(step): (network, step) for network, step in self._planned if step.release}

    @cached_property
    def _creating_steps(self) -> dict[tuple[str, str], list[_Planned]]:
        return group_pairs(
            ((step.cluster, key), (network, step))
            for network, step in self._planned
            for key in (*step.renders, *step.produces)
        )

    def _list_creating_steps(self, subject: ClusterItem) -> list[_Planned]:
        return self._creating_steps.get((subject.cluster, subject.key), [])

    def _list_needed_steps(self, network: NetworkFacts, step: SnapshotStep) -> list[SnapshotStep]:
        return [self._steps[network.name, need] for need in step.needs if (network.name, need) in self._steps]

    def _locate_creators(self, subject: ClusterItem) -> Iterator[ClusterItem]:
        """Yield the releases and workloads that should have created a missing object.

        A release is skipped if it is installed and its chart renders the object. Such a release did create the object,
        so the object must have been deleted afterwards.
        """
        for network, step in self._list_creating_steps(subject):
            if subject.kind != "Job" and subject.key in step.renders and self._is_installed(step):
                continue
            if step.release:
                yield from (*_locate_rendered(step, WORKLOADS), locate_release(step))
            else:
                yield from self._list_preceding_releases(network, step)

    def _is_installed(self, step: SnapshotStep) -> bool:
        return find_deployed(self._get_cluster(step.cluster), step) is not None

    def _list_preceding_releases(self, network: NetworkFacts, step: SnapshotStep) -> Iterator[ClusterItem]:
        visited: set[str] = set()
        waiting = deque(self._list_needed_steps(network, step))
        while waiting:
            needed = waiting.popleft()
            if needed.id in visited:
                continue
            visited.add(needed.id)
            if needed.release:
                yield locate_release(needed)
            else:
                waiting += self._list_needed_steps(network, needed)

    def _list_release_dependencies(self, release: ClusterItem) -> Iterator[ClusterItem]:
        yield from self._find_flux_release(release)
        if release not in self._releases:
            return
        network, step = self._releases[release]
        yield from _locate_rendered(step, {*WORKLOADS, "PersistentVolumeClaim", "Service"})
        if not self._is_installed(step):
            cluster = self._get_cluster(step.cluster)
            if not is_installed(cluster, step):  # HELM-MISSING is reported on the cluster's first missing release
                missing = [one for one in list_planned_releases(network, cluster) if not is_installed(cluster, one)]
                yield from map(locate_release, missing[:1])
            yield from self._list_preceding_releases(network, step)

    def _find_flux_release(self, release: ClusterItem) -> Iterator[ClusterItem]:
        cluster = self._get_cluster(release.cluster)
        for obj in cluster.of("HelmRelease"):
            if identify_helm_release(obj) == (release.namespace, release.name):
                yield locate(cluster, "HelmRelease", obj)

    # ------------------------------------------------------------ addresses

    def _list_host_dependencies(self, host: ClusterItem) -> Iterator[ClusterItem]:
        for network in self.snapshot.networks:
            for endpoint in network.endpoints:
                if host.cluster == endpoint.cluster and is_address(host.name.partition(":")[0]):
                    if host.name.endswith(f":{endpoint.port}") or host.name in {endpoint.host, endpoint.id}:
                        yield from self._list_endpoint_dependencies(network, endpoint)
                elif host.name in {endpoint.host, endpoint.id, f"{endpoint.host}:{endpoint.port}"}:
                    own_host = ClusterItem(endpoint.cluster, "Host", "", endpoint.host)
                    if own_host != host:
                        yield own_host
                    yield from self._list_endpoint_dependencies(network, endpoint)

    def _list_endpoint_dependencies(self, network: NetworkFacts, endpoint: PlannedEndpoint) -> Iterator[ClusterItem]:
        """Yield the objects behind a ledger endpoint, in order from its domain and gateway to the component itself."""
        domain = network.domains.get(endpoint.cluster)
        if domain:
            yield ClusterItem(endpoint.cluster, "Domain", "", domain)
        yield from _list_matching_routes(self._get_cluster(endpoint.cluster), endpoint)
        yield from self._find_damaged_routes(network, endpoint)
        if endpoint.gateway:
            yield parse_key(endpoint.cluster, f"Service/{endpoint.gateway}")
        yield ClusterItem(endpoint.cluster, "Service", endpoint.service_namespace, endpoint.service_name)
        release = ClusterItem(endpoint.cluster, "Release", endpoint.service_namespace, endpoint.release)
        yield from self._find_flux_release(release)
        if release in self._releases:
            _, step = self._releases[release]
            yield from (release, *_locate_rendered(step, WORKLOADS))

    def _find_damaged_routes(self, network: NetworkFacts, endpoint: PlannedEndpoint) -> Iterator[ClusterItem]:
        """Yield the changed or deleted routes in an endpoint's release, and in any release that adds routes for it."""
        place = (endpoint.cluster, endpoint.service_namespace)
        releases = {endpoint.release}
        for step in network.steps:
            if (step.cluster, step.namespace) == place and _has_routes_of(step, endpoint.release):
                releases.add(str(step.release))
                yield from self._find_deleted_routes(step)
        for changed, release in self._changed:
            if (changed.cluster, changed.namespace) == place and release in releases and changed.kind in ROUTES:
                yield changed

    def _find_deleted_routes(self, step: SnapshotStep) -> list[ClusterItem]:
        """Return all objects missing from an installed release, provided that at least one of them is a route.

        The other objects are included because the release's HELM-GONE finding may be attached to any of them.
        """
        missing = [item for item in list_missing(self._get_cluster(step.cluster), step.renders) if item.kind != "Job"]
        return missing if any(item.kind in ROUTES for item in missing) and self._is_installed(step) else []

    def _list_ledger_dependencies(self, subject: ClusterItem) -> Iterator[ClusterItem]:
        """Yield a ledger node's pods, its hosts and the controllers it waits for, then the network's other nodes."""
        yield from self.list_ledger_pods(subject)
        cluster = self._get_cluster(subject.cluster)
        for network in self.snapshot.networks:
            own_endpoints = [e for e in network.endpoints if _is_endpoint_of(e, subject)]
            if not own_endpoints:
                continue
            for endpoint in own_endpoints:
                yield ClusterItem(endpoint.cluster, "Host", "", endpoint.host)
            yield from self._locate_controllers(cluster, subject, Pod())
            for endpoint in network.endpoints:
                if endpoint not in own_endpoints:
                    yield locate_node(self.snapshot, endpoint)
                    yield ClusterItem(endpoint.cluster, "Host", "", endpoint.host)


def _locate_selected(
    cluster: ClusterSnapshot, kind: str, namespace: str | None, selector: Mapping[str, str]
) -> list[ClusterItem]:
    return [locate(cluster, kind, obj) for obj in find_selected(cluster, kind, namespace, selector)]


def _locate_rendered(step: SnapshotStep, kinds: Container[str]) -> list[ClusterItem]:
    return [parse_key(step.cluster, key) for key in step.renders if key.partition("/")[0] in kinds]


def list_missing(cluster: ClusterSnapshot, keys: Iterable[str]) -> list[ClusterItem]:
    """Return the items for those of the given keys whose objects do not exist."""
    return [parse_key(cluster.cluster, key) for key in keys if is_missing(cluster, *split_key(key))]


def _has_routes_of(step: SnapshotStep, release: str) -> bool:
    """Return whether a step installs `release`, or a routes-only release that is named after it."""
    is_named_after_it = (step.release or "").rpartition("-")[0] == release
    return step.release == release or (is_named_after_it and len(_locate_rendered(step, ROUTES)) == len(step.renders))


def _list_certificate_objects(cluster: ClusterSnapshot, subject: ClusterItem) -> Iterator[ClusterItem]:
    """Yield the cert-manager objects that `subject` depends on.

    These are the objects that it owns, the objects that create it if it is a Secret, and the issuers if it is a
    Certificate or CertificateRequest.
    """
    for kind, obj in list_objects(cluster, CERT_MANAGER_KINDS):
        creates_it = subject.kind == "Secret" and obj.spec.text("secretName") == subject.name
        if (obj.namespace or "") == subject.namespace and (creates_it or is_owned_by(obj, subject.kind, subject.name)):
            yield locate(cluster, kind, obj)
    if subject.kind in {"Certificate", "CertificateRequest"}:
        yield from (locate(cluster, *issuer) for issuer in list_objects(cluster, ISSUERS))


def _list_secret_definitions(cluster: ClusterSnapshot, missing: ClusterItem) -> Iterator[ClusterItem]:
    for kind in SECRET_DEFINITIONS:
        yield from (locate(cluster, kind, obj) for obj in cluster.of(kind) if identify_secret(obj) == missing.key)


def _list_kustomizations(cluster: ClusterSnapshot, missing: ClusterItem) -> Iterator[ClusterItem]:
    """Yield the Kustomizations that might define a missing Secret or ConfigMap."""
    for obj in cluster.of("Kustomization"):
        if missing.kind in {"Secret", "ConfigMap"} and find_target_namespace(obj) == missing.namespace:
            yield locate(cluster, "Kustomization", obj)


def _list_other_dependencies(cluster: ClusterSnapshot, subject: ClusterItem, obj: KubeObject) -> Iterator[ClusterItem]:
    store = find_store(obj) if subject.kind == "ExternalSecret" else None
    if store:
        yield ClusterItem(subject.cluster, store.kind, store.namespace or "", store.name)
    elif subject.kind == "HelmRelease":  # the HelmRelease is out of date if a Kustomization's error mentions it
        for kustomization in cluster.of("Kustomization"):
            if f"{subject.key} " in kustomization.condition("Ready").message:
                yield locate(cluster, "Kustomization", kustomization)
    elif subject.kind == "PersistentVolumeClaim":
        yield from (locate(cluster, "Pod", helper) for helper in find_failed_helpers(cluster, obj))
        class_name = obj.spec.text("storageClassName")
        if class_name:
            yield ClusterItem(subject.cluster, "StorageClass", "", class_name)


def _list_route_dependencies(
    cluster: ClusterSnapshot, subject: ClusterItem, route: KubeObject
) -> Iterator[ClusterItem]:
    class_name = route.spec.text("ingressClassName")
    if class_name:
        yield ClusterItem(subject.cluster, "IngressClass", "", class_name)
    for service in list_backend_services(route, subject.kind):
        yield parse_key(subject.cluster, f"Service/{service}")
    for entry in route.spec.parts("tls") if subject.kind == "Ingress" else ():
        yield from _list_certificate_objects(cluster, subject._replace(kind="Secret", name=entry.text("secretName")))


def _list_matching_routes(cluster: ClusterSnapshot, endpoint: PlannedEndpoint) -> Iterator[ClusterItem]:
    """Yield the gateway's Listeners, then the routes that match the endpoint's host or TCP port."""
    yield from (locate(cluster, "Listener", listener) for listener in cluster.of("Listener"))
    for kind, route in list_objects(cluster, ROUTE_KINDS):
        has_port = kind == "TCPRoute" and any(each.port == endpoint.port for each in read_routes(kind, [route]))
        if has_port or endpoint.host in list_route_hosts(route, kind):
            yield locate(cluster, kind, route)


def _list_record_sources(cluster: ClusterSnapshot, domain: str) -> Iterator[ClusterItem]:
    """Yield the objects that a domain's DNS records depend on.

    First come the Services from which external-dns creates the records or, if there are none, the domain's Ingresses
    that have no address. They are followed by the external-dns instances whose filter includes the domain.
    """
    services = [locate(cluster, "Service", s) for s in cluster.of("Service") if _has_name_in(domain, announced(s))]
    yield from services
    for route in () if services else cluster.of("Ingress"):
        if _has_name_in(domain, list_route_hosts(route, "Ingress")) and not has_address(route):
            yield locate(cluster, "Ingress", route)
    for program in list_programs(cluster, f"Domain//{domain}"):
        for key in program.workloads:
            if has_common_domain(domain, read_scope_settings(cluster.find(*split_key(key))).get("--domain-filter", "")):
                yield parse_key(cluster.cluster, key)


def _has_name_in(domain: str, hosts: Iterable[str]) -> bool:
    return any(f".{host.strip('.')}".endswith(f".{domain}") for host in hosts)


def _is_waiting_for_scale_up(cluster: ClusterSnapshot, autoscaler: AwaitedProgram, pod: Pod) -> bool:
    """Return whether a pending pod is waiting for the autoscaler to add a node.

    This is true in two cases: the autoscaler has announced a node for the pod, or the pod does not fit on any node and
    the autoscaler has not reacted because of a persistent problem of its own.
    """
    if waits_for_node(cluster, pod):
        return True
    if not is_ignored_by_autoscaler(cluster, pod) or any(map(is_failure, list_mentions(cluster, autoscaler, pod))):
        return False
    lines = (line for _, line in list_program_lines(cluster, autoscaler) if not _ABOUT_ONE_POD.search(line))
    return not autoscaler.is_ready or any(
        is_error(line) and (split_count(line)[1] > 1 or is_known_error(line)) for line in lines
    )


def is_address(host: str) -> bool:
    """Return whether a host is an IPv4 address."""
    parts = host.split(".")
    return len(parts) == 4 and all(part.isdigit() for part in parts)


def list_route_hosts(route: KubeObject, kind: str) -> list[str]:
    """Return the hostnames that a route object serves, without ports."""
    hosts = (each.host.partition(":")[0] for each in read_routes(kind, [route]))
    return [host for host in dict.fromkeys(hosts) if host not in ("", "*")]


def list_backend_services(route: KubeObject, kind: str) -> Iterable[str]:
    """Return the backend Services of a route object as ``namespace/name``."""
    backends = (each.backend for each in read_routes(kind, [route]))
    return tuple(dict.fromkeys(backend.service_key for backend in backends if backend))
