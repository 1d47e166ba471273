"""Dependencies between the objects of a snapshot. The search for causes follows them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from bevel_tui.diagnosis.logs.log_lines import is_error, is_failure, split_count
from bevel_tui.diagnosis.messages.general_remedies import is_known_error
from bevel_tui.diagnosis.object_fields import (
    find_selected,
    has_address,
    is_name_server,
    list_mounted_objects,
    read_scope_settings,
    workload_of,
)
from bevel_tui.diagnosis.relations.autoscaling import is_ignored_by_autoscaler, waits_for_node
from bevel_tui.diagnosis.relations.awaited_controllers import (
    AwaitedProgram,
    list_mentions,
    list_program_lines,
    list_programs,
)
from bevel_tui.diagnosis.relations.secret_operators import SECRET_DEFINITIONS, find_store, identify_secret
from bevel_tui.diagnosis.rules.controller_failures import find_failed_helpers
from bevel_tui.diagnosis.rules.flux import find_target_namespace, identify_helm_release
from bevel_tui.diagnosis.rules.manual_changes import list_read_objects
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.external_dns_annotations import announced, has_common_domain
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.gateways.routes import read_routes
from bevel_tui.records.objects import (
    Object,
    find_condition,
    find_owner,
    get_name,
    get_namespace,
    get_spec,
    has_ready_condition,
)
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


class DependencyNode(NamedTuple):
    """An object, or an item that is not a Kubernetes object: ``Release``, ``Host``, ``Vault``, ``Cluster``.
    `namespace` is empty if it has none."""

    cluster: str
    kind: str
    namespace: str
    name: str


def parse_key(cluster: str, key: str) -> DependencyNode:
    """Parse ``Kind/namespace/name``, the format in findings and plans. The prefix ``@cluster/`` refers to another
    cluster."""
    if key.startswith("@"):
        cluster, _, key = key[1:].partition("/")
    kind, _, namespace_and_name = key.partition("/")
    key_namespace, _, key_name = namespace_and_name.partition("/")
    return DependencyNode(cluster, kind, key_namespace, key_name)


def locate_finding(finding: Finding) -> DependencyNode:
    """The thing that a finding is about."""
    return DependencyNode(finding.cluster, finding.kind, finding.namespace or "", finding.name)


def locate_node(snapshot: Snapshot, endpoint: PlannedEndpoint) -> DependencyNode:
    """The ledger node behind an endpoint. It has a namespace only if another organization in its cluster uses the same name."""
    if "namespaces of nodes" not in snapshot.memo:
        index: dict[tuple[str, str], set[str]] = {}
        for each in (each for network in snapshot.networks for each in network.endpoints):
            index.setdefault((each.cluster, each.release), set()).add(each.service_namespace)
        snapshot.memo["namespaces of nodes"] = index
    is_ambiguous = len(snapshot.memo["namespaces of nodes"][endpoint.cluster, endpoint.release]) > 1
    return DependencyNode(
        endpoint.cluster, "Ledger", endpoint.service_namespace if is_ambiguous else "", endpoint.release
    )


def _is_endpoint_of(endpoint: PlannedEndpoint, node: DependencyNode) -> bool:
    is_same_release = (endpoint.cluster, endpoint.release) == (node.cluster, node.name)
    return is_same_release and node.namespace in {"", endpoint.service_namespace}


def list_node_services(snapshot: Snapshot, node: DependencyNode) -> Iterator[tuple[ClusterSnapshot, Object]]:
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
        self._makers: dict[tuple[str, str], list[tuple[NetworkFacts, SnapshotStep]]] | None = None
        self._steps: dict[str, tuple[NetworkFacts, SnapshotStep]] = {}
        self._releases: dict[tuple[str, str, str], tuple[NetworkFacts, SnapshotStep]] = {}
        self._pods: dict[tuple[str, str, str, str], list[Object]] | None = None
        self._changed = [
            (DependencyNode(cluster.cluster, change.kind, change.namespace, change.name), change.release)
            for cluster in snapshot.clusters
            for change in cluster.changed
        ]

    def of(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The direct dependencies of `subject`, the closest first."""
        cluster = self._clusters.get(subject.cluster)
        if subject.kind == "Host":
            yield from self._needs_of_host(subject)
        elif subject.kind == "Release":
            yield from self._needs_of_release(subject)
        elif cluster is not None and subject.kind == "Domain":
            yield from self._needs_of_domain(cluster, subject)
        elif cluster is not None and subject.kind not in {"Cluster", "Vault", "Domain", "Ledger"}:
            yield from self._needs_of_object(cluster, subject)
        elif subject.kind == "Ledger":
            yield from self._needs_of_ledger(subject)
        if subject.kind != "Cluster":
            yield DependencyNode(subject.cluster, "Cluster", "", subject.cluster)

    def list_data_sources(
        self, cluster_name: str, place: str | None, messages: Iterable[str]
    ) -> Iterator[DependencyNode]:
        """The snapshots from which a storage driver cannot restore a volume, according to its messages."""
        for match in filter(None, map(_DATA_SOURCE.search, messages)):
            yield DependencyNode(cluster_name, match["kind"], place or "", match["name"])

    def list_failed_webhooks(self, cluster_name: str, messages: Iterable[str]) -> Iterator[DependencyNode]:
        """The configurations of the webhooks that the API server could not call, according to its messages."""
        cluster = self._clusters.get(cluster_name)
        hooks = {match["webhook"] for match in map(_FAILED_WEBHOOK.search, messages) if match}
        for kind in ("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration") if hooks else ():
            for config in cluster.of(kind) if cluster is not None else ():
                if any(hook.get("name") in hooks for hook in config.get("webhooks") or ()):
                    yield DependencyNode(cluster_name, kind, "", get_name(config))

    def list_name_servers(self, cluster_name: str) -> Iterator[DependencyNode]:
        """The Deployments of a cluster's DNS."""
        cluster = self._clusters.get(cluster_name)
        for deployment in filter(is_name_server, cluster.of("Deployment") if cluster is not None else ()):
            yield DependencyNode(cluster_name, "Deployment", "kube-system", get_name(deployment))

    def list_ledger_pods(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The pods in which a ledger node runs. Empty for other things."""
        if subject.kind != "Ledger":
            return
        for cluster, service in list_node_services(self.snapshot, subject):
            place = subject._replace(namespace=get_namespace(service) or "")
            yield from self._selected_pods(cluster, place, get_spec(service).get("selector"))

    def is_ledger_pod(self, pod: DependencyNode) -> bool:
        """Whether a pod is behind an endpoint of a network."""
        endpoints = (endpoint for network in self.snapshot.networks for endpoint in network.endpoints)
        releases = {endpoint.release for endpoint in endpoints if endpoint.service_namespace == pod.namespace}
        return any(
            pod in self.list_ledger_pods(DependencyNode(pod.cluster, "Ledger", "", release)) for release in releases
        )

    # ------------------------------------------------------------ objects

    def _needs_of_object(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        obj = cluster.find(subject.kind, subject.namespace or None, subject.name)
        for program in list_programs(cluster, f"{subject.kind}/{subject.namespace}/{subject.name}"):
            yield from self._locate_program(cluster, subject, obj, program)
        yield from self._find_related_objects(cluster, subject)
        yield from self._find_issuers(cluster, subject)
        if obj is None:
            yield from self._find_secret_definitions(cluster, subject)
            yield from self._steps_that_create(subject)
            yield from self._find_kustomizations(cluster, subject)
        elif subject.kind == "ExternalSecret" and (store := find_store(obj)):
            yield DependencyNode(subject.cluster, store.kind, store.namespace or "", store.name)
        elif subject.kind == "HelmRelease":
            yield from self._find_rejected_update(cluster, obj)
        elif subject.kind == "Pod":
            yield from self._needs_of_pod(cluster, obj)
        elif subject.kind in WORKLOADS:
            account = get_spec(obj).get("serviceAccountName")
            if account and cluster.find("ServiceAccount", subject.namespace, str(account)) is None:
                yield subject._replace(kind="ServiceAccount", name=str(account))
            yield from self._pods_of(cluster, subject)
            if not cluster.covers(subject.namespace):  # snapshots omit ReplicaSets of the cluster's own programs
                yield from self._selected_pods(
                    cluster, subject, (get_spec(obj).get("selector") or {}).get("matchLabels")
                )
        elif subject.kind == "Service":
            selector = get_spec(obj).get("selector") or {}
            yield from self._selected_pods(cluster, subject, selector)
            if selector:
                workloads = list(self._workloads_behind(cluster, subject, selector))
                yield from workloads
                yield from self._missing_workloads(cluster, subject)
                if not workloads:  # Helm creates a Service before its workload, which the API server may then reject
                    yield subject._replace(kind="Release")
        elif subject.kind == "PersistentVolumeClaim":
            for helper in find_failed_helpers(cluster, obj):
                yield DependencyNode(subject.cluster, "Pod", get_namespace(helper) or "", get_name(helper))
            class_name = get_spec(obj).get("storageClassName")
            if class_name:
                yield DependencyNode(subject.cluster, "StorageClass", "", str(class_name))
        elif subject.kind in ROUTE_KINDS:
            if class_name := get_spec(obj).get("ingressClassName"):
                yield DependencyNode(subject.cluster, "IngressClass", "", str(class_name))
            for service in list_backend_services(obj, subject.kind):
                service_namespace, _, service_name = service.partition("/")
                yield subject._replace(kind="Service", namespace=service_namespace, name=service_name)
            for entry in get_spec(obj).get("tls") or () if subject.kind == "Ingress" else ():
                secret = subject._replace(kind="Secret", name=str(entry.get("secretName")))
                yield from self._find_related_objects(cluster, secret)
        if subject.namespace:
            yield DependencyNode(subject.cluster, "Namespace", "", subject.namespace)

    def _locate_program(
        self, cluster: ClusterSnapshot, subject: DependencyNode, obj: Object | None, program: AwaitedProgram
    ) -> Iterator[DependencyNode]:
        """The program for which an object waits. Of a network plugin, which runs on every node, only the pod on the same
        node."""
        if program.role == "autoscaler" and not _owes_node(cluster, program, obj or {}):
            return  # its other problems are not the cause
        node = subject.name if subject.kind == "Node" else get_spec(obj or {}).get("nodeName")
        for key in program.workloads:
            workload = parse_key(subject.cluster, key)
            if workload.kind != "DaemonSet" or not node:
                yield workload
                continue
            for pod_subject in self._needs_of_object(cluster, workload):
                pod = (
                    cluster.find("Pod", pod_subject.namespace, pod_subject.name) if pod_subject.kind == "Pod" else None
                )
                if pod is None or get_spec(pod).get("nodeName") != node:
                    continue
                # the failure of a mount already quotes the log of its running driver
                if program.role != "mounts" or not has_ready_condition(pod):
                    yield pod_subject

    def _find_related_objects(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The objects of RELATED kinds that belong to an object, or that create a Secret."""
        for kind in RELATED:
            for obj in cluster.of(kind):
                is_secret = subject.kind == "Secret" and get_spec(obj).get("secretName") == subject.name
                if get_namespace(obj) == (subject.namespace or None) and (
                    is_secret or find_owner(obj) == (subject.kind, subject.name)
                ):
                    yield subject._replace(kind=kind, name=get_name(obj))

    def _find_secret_definitions(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The objects from which an operator should create a missing Secret."""
        for kind in SECRET_DEFINITIONS:
            for definition in cluster.of(kind):
                if identify_secret(definition) == f"{subject.kind}/{subject.namespace}/{subject.name}":
                    yield subject._replace(kind=kind, name=get_name(definition))

    def _find_kustomizations(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The Kustomizations that may have a missing Secret or ConfigMap."""
        for obj in cluster.of("Kustomization") if subject.kind in {"Secret", "ConfigMap"} else ():
            if find_target_namespace(obj) == subject.namespace:
                yield DependencyNode(subject.cluster, "Kustomization", get_namespace(obj) or "", get_name(obj))

    def _find_rejected_update(self, cluster: ClusterSnapshot, release: Object) -> Iterator[DependencyNode]:
        """The Kustomization whose error names a HelmRelease, so that the release lacks its newest changes."""
        mention = f"HelmRelease/{get_namespace(release)}/{get_name(release)} "
        for obj in cluster.of("Kustomization"):
            if mention in str((find_condition(obj, "Ready") or {}).get("message")):
                yield DependencyNode(cluster.cluster, "Kustomization", get_namespace(obj) or "", get_name(obj))

    def _find_issuers(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The issuers of a certificate."""
        for kind in ISSUERS if subject.kind in {"Certificate", "CertificateRequest"} else ():
            for issuer in cluster.of(kind):
                yield DependencyNode(subject.cluster, kind, get_namespace(issuer) or "", get_name(issuer))

    def _selected_pods(
        self, cluster: ClusterSnapshot, subject: DependencyNode, selector: Mapping[str, str] | None
    ) -> Iterator[DependencyNode]:
        """The pods in the same namespace that match the selector."""
        for pod in find_selected(cluster, "Pod", subject.namespace, selector or {}):
            yield subject._replace(kind="Pod", name=get_name(pod))

    def _needs_of_pod(self, cluster: ClusterSnapshot, pod: Object) -> Iterator[DependencyNode]:
        here = DependencyNode(cluster.cluster, "", get_namespace(pod) or "", "")
        for kind, mounted_name in list_mounted_objects(pod):
            if kind == "PersistentVolumeClaim" or (
                cluster.knows(kind) and cluster.find(kind, here.namespace, mounted_name) is None
            ):
                yield here._replace(kind=kind, name=mounted_name)
        yield from self._find_changed_objects(cluster, here, pod)
        account = str(get_spec(pod).get("serviceAccountName") or "")
        if (
            account
            and cluster.knows("ServiceAccount")
            and cluster.find("ServiceAccount", here.namespace, account) is None
        ):
            yield here._replace(kind="ServiceAccount", name=account)
        yield from self._missing_job_results(cluster, here, pod)
        node = get_spec(pod).get("nodeName")
        if node:
            yield DependencyNode(cluster.cluster, "Node", "", str(node))

    def _find_changed_objects(
        self, cluster: ClusterSnapshot, here: DependencyNode, pod: Object
    ) -> Iterator[DependencyNode]:
        """The pod's workload and mounted objects, if they differ from their release."""
        if self._changed:
            read = {*list_read_objects(pod), workload_of(cluster, pod, "Pod")}
            for subject, _ in self._changed:
                if (subject.cluster, subject.namespace) == (here.cluster, here.namespace) and (
                    subject.kind,
                    subject.name,
                ) in read:
                    yield subject

    def _missing_job_results(
        self, cluster: ClusterSnapshot, here: DependencyNode, pod: Object
    ) -> Iterator[DependencyNode]:
        """Missing objects that the Jobs of a pod's release, or of those before it, should have created. Bevel's init containers wait for them
        without mounting them. Pods of Jobs are excluded, because they create these objects."""
        kind, workload_name = workload_of(cluster, pod, "Pod")
        if kind == "Job":
            return
        for network, step in self._index_plan().get((here.cluster, f"{kind}/{here.namespace}/{workload_name}"), ()):
            needed_steps = [
                self._steps[f"{network.name}:{need}"][1]
                for need in step.needs
                if f"{network.name}:{need}" in self._steps
            ]
            own_steps = [each for each in needed_steps if each.organization == step.organization]
            for key in (*step.produces, *(key for each in own_steps for key in each.produces)):
                product = parse_key(here.cluster, key)
                if (
                    cluster.knows(product.kind)
                    and cluster.find(product.kind, product.namespace or None, product.name) is None
                ):
                    yield product

    def _pods_of(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        if self._pods is None:
            self._pods = {}
            for each_cluster in self.snapshot.clusters:
                for kind in ("Pod", "ReplicaSet"):
                    for obj in each_cluster.of(kind):
                        above = find_owner(obj)
                        if above is not None:
                            key = (each_cluster.cluster, above[0], get_namespace(obj) or "", above[1])
                            self._pods.setdefault(key, []).append(obj)
        for obj in self._pods.get((subject.cluster, subject.kind, subject.namespace, subject.name), ()):
            kind = "Pod" if "containers" in get_spec(obj) else "ReplicaSet"
            yield subject._replace(kind=kind, name=get_name(obj))

    def _workloads_behind(
        self, cluster: ClusterSnapshot, subject: DependencyNode, selector: Mapping[str, str]
    ) -> Iterator[DependencyNode]:
        """The workloads whose pods a Service selects, even if they have no pods."""
        for kind in ("StatefulSet", "Deployment", "DaemonSet"):
            for obj in find_selected(cluster, kind, subject.namespace, selector):
                yield subject._replace(kind=kind, name=get_name(obj))

    def _missing_workloads(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        """Missing workloads that the plan lists in the same release as a Service."""
        for _, step in self._index_plan().get((subject.cluster, f"Service/{subject.namespace}/{subject.name}"), ()):
            for key in step.renders:
                planned_object = parse_key(subject.cluster, key)
                if (
                    planned_object.kind in WORKLOADS
                    and cluster.find(planned_object.kind, planned_object.namespace, planned_object.name) is None
                ):
                    yield planned_object

    # ------------------------------------------------------------ plans

    def _index_plan(self) -> dict[tuple[str, str], list[tuple[NetworkFacts, SnapshotStep]]]:
        if self._makers is None:
            self._makers = {}
            for network in self.snapshot.networks:
                for step in network.steps:
                    self._steps[f"{network.name}:{step.id}"] = (network, step)
                    if step.release:
                        self._releases[step.cluster, step.namespace or "", step.release] = (network, step)
                    for key in (*step.renders, *step.produces):
                        self._makers.setdefault((step.cluster, key), []).append((network, step))
        return self._makers

    def _steps_that_create(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The step that should have created a missing object. Not for rendered objects of installed releases, because
        these were deleted later."""
        key = f"{subject.kind}/{subject.namespace}/{subject.name}"
        for network, step in self._index_plan().get((subject.cluster, key), ()):
            if subject.kind == "Job" or key not in step.renders or not self._is_installed(step):
                yield from self._step(network, step)

    def _is_installed(self, step: SnapshotStep) -> bool:
        cluster = self._clusters.get(step.cluster)
        return cluster is not None and any(
            (r.namespace, r.name, r.status) == (step.namespace, step.release, "deployed") for r in cluster.releases
        )

    def _step(self, network: NetworkFacts, step: SnapshotStep) -> Iterator[DependencyNode]:
        if step.release:
            for key in step.renders:
                if key.partition("/")[0] in WORKLOADS:
                    yield parse_key(step.cluster, key)
            yield DependencyNode(step.cluster, "Release", step.namespace or "", step.release)
        else:
            yield from self._preceding_releases(network, step)

    def _preceding_releases(self, network: NetworkFacts, step: SnapshotStep) -> Iterator[DependencyNode]:
        """The releases that precede a step of the plan."""
        visited_steps: set[str] = set()
        waiting = list(step.needs)
        while waiting:
            need = waiting.pop(0)
            if need in visited_steps:
                continue
            visited_steps.add(need)
            network_and_step = self._steps.get(f"{network.name}:{need}")
            if network_and_step is None:
                continue
            if network_and_step[1].release:
                yield DependencyNode(
                    network_and_step[1].cluster,
                    "Release",
                    network_and_step[1].namespace or "",
                    network_and_step[1].release,
                )
            else:
                waiting += network_and_step[1].needs

    def _needs_of_release(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        self._index_plan()
        yield from self._find_flux_release(subject.cluster, subject.namespace, subject.name)
        network_and_step = self._releases.get((subject.cluster, subject.namespace, subject.name))
        if network_and_step is None:
            return
        network, step = network_and_step
        for key in step.renders:
            if key.partition("/")[0] in {*WORKLOADS, "PersistentVolumeClaim", "Service"}:
                yield parse_key(step.cluster, key)
        if not self._is_installed(step):
            yield from self._first_missing_release(network, step)
            yield from self._preceding_releases(network, step)

    def _find_flux_release(self, cluster_name: str, place: str, release: str) -> Iterator[DependencyNode]:
        """The HelmRelease from which Flux installs a release into a namespace."""
        cluster = self._clusters.get(cluster_name)
        for obj in cluster.of("HelmRelease") if cluster is not None else ():
            if identify_helm_release(obj) == (place, release):
                yield DependencyNode(cluster_name, "HelmRelease", get_namespace(obj) or "", get_name(obj))

    def _first_missing_release(self, network: NetworkFacts, step: SnapshotStep) -> Iterator[DependencyNode]:
        """The first missing release of the cluster, at which HELM-MISSING is reported."""
        cluster = self._clusters.get(step.cluster)
        installed_releases = {(r.namespace, r.name) for r in cluster.releases} if cluster is not None else set()
        if (step.namespace, step.release) in installed_releases:
            return
        for candidate in network.steps:
            here = candidate.release and candidate.managed and candidate.cluster == step.cluster
            if here and (candidate.namespace, candidate.release) not in installed_releases:
                yield DependencyNode(candidate.cluster, "Release", candidate.namespace or "", str(candidate.release))
                return

    # ------------------------------------------------------------ addresses

    def _needs_of_host(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The objects behind a host name of the ledger: the gateway's Service, then the component's."""
        self._index_plan()
        for network in self.snapshot.networks:
            for endpoint in network.endpoints:
                is_local_address = subject.cluster == endpoint.cluster and is_address(subject.name.partition(":")[0])
                if not (
                    subject.name in {endpoint.host, endpoint.id, f"{endpoint.host}:{endpoint.port}"}
                    or (is_local_address and subject.name.endswith(f":{endpoint.port}"))
                ):
                    continue
                if not is_local_address and (endpoint.cluster, endpoint.host) != (subject.cluster, subject.name):
                    yield DependencyNode(endpoint.cluster, "Host", "", endpoint.host)
                domain = network.domains.get(endpoint.cluster)
                if domain:
                    yield DependencyNode(endpoint.cluster, "Domain", "", domain)
                yield from self._claimants(endpoint)
                yield from self._find_damaged_routes(network, endpoint)
                release_key = (endpoint.cluster, endpoint.service_namespace, endpoint.release)
                _, step = self._releases.get(release_key, (None, None))
                if endpoint.gateway:
                    target_namespace, _, service_name = endpoint.gateway.partition("/")
                    yield DependencyNode(endpoint.cluster, "Service", target_namespace, service_name)
                yield DependencyNode(endpoint.cluster, "Service", endpoint.service_namespace, endpoint.service_name)
                yield from self._find_flux_release(endpoint.cluster, endpoint.service_namespace, endpoint.release)
                if step is not None:
                    yield DependencyNode(endpoint.cluster, "Release", endpoint.service_namespace, endpoint.release)
                    yield from self._step(network, step)

    def _find_damaged_routes(self, network: NetworkFacts, endpoint: PlannedEndpoint) -> Iterator[DependencyNode]:
        """The changed and deleted routes of an endpoint's release, and of the release that adds routes to it."""
        place, names = (endpoint.cluster, endpoint.service_namespace), {endpoint.release}
        for step in (step for step in network.steps if (step.cluster, step.namespace) == place and step.release):
            is_named_after_it = str(step.release).rpartition("-")[0] == endpoint.release
            has_only_routes = all(key.partition("/")[0] in ROUTES for key in step.renders)
            if step.release == endpoint.release or (is_named_after_it and has_only_routes):
                names.add(str(step.release))
                yield from self._find_deleted_routes(step)
        for changed, release in self._changed:
            if (changed.cluster, changed.namespace) == place and release in names and changed.kind in ROUTES:
                yield changed

    def _find_deleted_routes(self, step: SnapshotStep) -> list[DependencyNode]:
        """The missing objects of an installed release, if a route is among them. HELM-GONE is reported at any one of them."""
        cluster = self._clusters.get(step.cluster)
        if cluster is None or not self._is_installed(step):
            return []
        missing = [
            subject
            for subject in (parse_key(step.cluster, key) for key in step.renders)
            if subject.kind != "Job"
            and cluster.knows(subject.kind)
            and cluster.find(subject.kind, subject.namespace, subject.name) is None
        ]
        return missing if any(subject.kind in ROUTES for subject in missing) else []

    def _claimants(self, endpoint: PlannedEndpoint) -> Iterator[DependencyNode]:
        """The Ingresses and Mappings with this host, after the gateway's Listeners."""
        cluster = self._clusters.get(endpoint.cluster)
        for listener in cluster.of("Listener") if cluster is not None else ():
            yield DependencyNode(endpoint.cluster, "Listener", get_namespace(listener) or "", get_name(listener))
        for kind in ROUTE_KINDS:
            for route in cluster.of(kind) if cluster is not None else ():
                has_port = kind == "TCPRoute" and any(each.port == endpoint.port for each in read_routes(kind, [route]))
                if has_port or endpoint.host in list_route_hosts(route, kind):
                    yield DependencyNode(endpoint.cluster, kind, get_namespace(route) or "", get_name(route))

    def _needs_of_domain(self, cluster: ClusterSnapshot, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The Services from which external-dns creates the domain's records. Without any, the Ingresses of the domain that
        have no address, and the external-dns whose filter includes the domain."""
        services = [service for service in cluster.of("Service") if _has_name_in(subject.name, announced(service))]
        for service in services:
            yield DependencyNode(subject.cluster, "Service", get_namespace(service) or "", get_name(service))
        for route in () if services else cluster.of("Ingress"):
            if _has_name_in(subject.name, list_route_hosts(route, "Ingress")) and not has_address(route):
                yield DependencyNode(subject.cluster, "Ingress", get_namespace(route) or "", get_name(route))
        for program in list_programs(cluster, f"Domain//{subject.name}"):
            for workload in (parse_key(subject.cluster, key) for key in program.workloads):
                settings = read_scope_settings(cluster.find(workload.kind, workload.namespace, workload.name) or {})
                if has_common_domain(subject.name, settings.get("--domain-filter", "")):
                    yield workload

    def _needs_of_ledger(self, subject: DependencyNode) -> Iterator[DependencyNode]:
        """The pods and endpoints of a ledger's node and the programs that it waits for, then all others in its network."""
        yield from self.list_ledger_pods(subject)
        for network in self.snapshot.networks:
            own_endpoints = [e for e in network.endpoints if _is_endpoint_of(e, subject)]
            if not own_endpoints:
                continue
            for endpoint in own_endpoints:
                yield DependencyNode(endpoint.cluster, "Host", "", endpoint.host)
            if cluster := self._clusters.get(subject.cluster):
                for program in list_programs(cluster, f"Ledger/{subject.namespace}/{subject.name}"):
                    yield from self._locate_program(cluster, subject, None, program)
            for endpoint in network.endpoints:
                if endpoint not in own_endpoints:
                    yield locate_node(self.snapshot, endpoint)
                    yield DependencyNode(endpoint.cluster, "Host", "", endpoint.host)


def _has_name_in(domain: str, hosts: Iterable[str]) -> bool:
    return any(f".{host.strip('.')}".endswith(f".{domain}") for host in hosts)


def _owes_node(cluster: ClusterSnapshot, autoscaler: AwaitedProgram, pod: Object) -> bool:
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


def list_route_hosts(route: Object, kind: str) -> list[str]:
    """The host names in an object with routes, without ports."""
    hosts = (each.host.partition(":")[0] for each in read_routes(kind, [route]))
    return [host for host in dict.fromkeys(hosts) if host not in ("", "*")]


def list_backend_services(route: Object, kind: str) -> Iterable[str]:
    """The Services (``namespace/name``) to which an object with routes leads."""
    backends = (each.backend for each in read_routes(kind, [route]))
    return tuple(dict.fromkeys(f"{backend.namespace}/{backend.service}" for backend in backends if backend))
