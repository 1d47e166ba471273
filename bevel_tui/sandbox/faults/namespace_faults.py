"""Namespace-level faults: admission failures, manual changes, and leftovers from hooks and incomplete removals."""

from __future__ import annotations

import base64
import fnmatch
import gzip
import json
import time
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from functools import partial
from typing import TypeVar

from aiohttp import web

from bevel_tui.records.objects import KubeObject, KubeService, MutableObject, Object, Pod
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, forbidden
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.ledger_certificates import self_signed
from bevel_tui.sandbox.workloads.fault import declare_fault
from bevel_tui.sandbox.workloads.shared_state import Site
from bevel_tui.sandbox.workloads.watch_cache import build_object

#: removes a fault
Heal = Callable[[], Awaitable[object]]
Value = TypeVar("Value")
#: the name of the objects that faults create
_NAME = "fault"
_HELM_LABELS = {"labels": {"app.kubernetes.io/managed-by": "Helm"}}
_SYSTEM_NAMESPACES = {"default", "kube-system", "kube-public", "kube-node-lease", "bevel-tui"}
#: the finalizer of a controller that no longer exists
FINALIZER = "example.com/cleanup"


def make_undo(undo: Callable[[Value], object], value: Value) -> Heal:
    """Return an async function that removes a fault by calling ``undo(value)``."""

    async def heal() -> None:
        undo(value)

    return heal


def chain_healers(healers: list[Heal]) -> Heal:
    """Return a function that runs each of `healers` in order, including any that are appended to the list later."""

    async def heal() -> None:
        for healer in healers:
            await healer()

    return heal


def _act_on_each(
    site: Site, target: str, kind: str, act: Callable[[KubeObject, list[Heal]], Coroutine[object, object, None]]
) -> Heal:
    """Call `act` once for every object of `kind` in the matching namespaces, including objects that are created later.

    A `target` of the form ``NAMESPACE/NAME`` selects single objects.
    `act` also receives a list, to which it appends the functions that undo its changes.
    """
    active_kinds = {kind}
    healers = [make_undo(active_kinds.discard, kind)]

    def handle_change(change: str, _kind: str, obj: MutableObject) -> None:
        namespace_name = str(obj["metadata"].get("namespace") or obj["metadata"]["name"])
        place = f"{namespace_name}/{obj['metadata']['name']}" if "/" in target else namespace_name
        if (
            active_kinds
            and change == "ADDED"
            and namespace_name not in _SYSTEM_NAMESPACES
            and fnmatch.fnmatch(place, target)
        ):
            site.background_tasks.start(act(KubeObject(obj), healers))

    site.view.listen([kind], handle_change)
    return chain_healers(healers)


def _create_in_namespaces(site: Site, target: str, make: Callable[[str], list[MutableObject]]) -> Heal:
    """Create objects in every matching namespace, and delete them again when the fault is removed."""

    async def fill(namespace: KubeObject, healers: list[Heal]) -> None:
        for obj in make(namespace.name):
            healers.append(partial(site.client.delete, KubeObject(obj).ref))
            await site.client.create(obj)

    return _act_on_each(site, target, "Namespace", fill)


def _create_one(site: Site, target: str, kind: str, spec: Object, metadata: Object | None = None) -> Heal:
    return _create_in_namespaces(
        site, target, lambda namespace: [build_object(kind, namespace, _NAME, metadata, spec=spec)]
    )


# ---------------------------------------------------------------- admission


@declare_fault("namespace", "quota", "QUOTA", "new namespaces get a quota that allows no pods")
async def quota(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a ResourceQuota that allows no pods."""
    return _create_one(site, target, "ResourceQuota", {"hard": {"pods": "0"}})


@declare_fault("namespace", "limit-range", "LIMIT", "new namespaces get a LimitRange that no pod meets")
async def limit_range(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a LimitRange with a memory minimum that no pod's requests can meet.

    The minimum applies to whole pods, because a per-container minimum would become the default for containers that have
    no requests.
    """
    return _create_one(site, target, "LimitRange", {"limits": [{"type": "Pod", "min": {"memory": "64Gi"}}]})


@declare_fault("namespace", "pod-security", "POD-SECURITY", "new namespaces enforce restricted Pod Security")
async def pod_security(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Enforce the restricted Pod Security level, which Bevel's pods violate."""
    key = "pod-security.kubernetes.io/enforce"

    async def label(namespace: KubeObject, healers: list[Heal]) -> None:
        healers.append(partial(site.cluster_writer.update, namespace, metadata={"labels": {key: None}}))
        await site.cluster_writer.update(namespace, metadata={"labels": {key: "restricted"}})

    return _act_on_each(site, target, "Namespace", label)


@declare_fault("namespace", "security-constraint", "POD-SCC", "OpenShift's constraints reject pods that run as root")
async def security_constraint(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Enforce OpenShift's default security context constraint (SCC).

    A pod may run as an arbitrary user only if a RoleBinding grants its ServiceAccount the anyuid SCC [openshift:
    apiserver-library-go, securitycontextconstraints/sccadmission].
    """
    if server is None:
        raise ValueError("this fault requires a simulated API server")
    role = "system:openshift:scc:anyuid"
    store = server.store

    def plugin(kind: Kind, obj: MutableObject) -> None:
        namespace = obj["metadata"].get("namespace")
        account = Pod(obj).spec.get("serviceAccountName")
        if kind.resource != "pods" or not fnmatch.fnmatch(str(namespace), target):
            return
        bindings = store.collection("rolebindings.rbac.authorization.k8s.io").all(namespace)
        users = [s for b in bindings if b["roleRef"]["name"] == role for s in b.get("subjects") or ()]
        if not any(each.get("kind") == "ServiceAccount" and each.get("name") == account for each in users):
            message = (
                'unable to validate against any security context constraint: [provider "anyuid": Forbidden: not usable by user '
                "or serviceaccount, provider restricted-v2: .containers[0].runAsUser: Invalid value: 0: must be in the ranges: "
                "[1000740000, 1000749999]]"
            )
            raise forbidden("pods", "", obj["metadata"].get("name", ""), message)

    server.api.plugins.append(plugin)
    return make_undo(server.api.plugins.remove, plugin)


@declare_fault("namespace", "webhook-denies", "WH-DENIED", "a policy webhook rejects pods")
async def webhook_denies(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Reject pods with images from outside the company's registry, as a policy webhook would.

    [kubernetes: apiserver admission/plugin/webhook/errors/statuserror.go]
    """
    if server is None:
        raise ValueError("this fault requires a simulated API server")
    message = (
        'admission webhook "validate.kyverno.svc-fail" denied the request: images must come from registry.corp.example'
    )

    def plugin(kind: Kind, obj: MutableObject) -> None:
        pod = Pod(obj)
        if kind.resource != "pods" or not fnmatch.fnmatch(str(pod.namespace), target):
            return
        if not all(container.image.startswith("registry.corp.example/") for container in pod.pod_spec.all_containers):
            raise ApiRefusal(400, message, reason="BadRequest")

    server.api.plugins.append(plugin)
    return make_undo(server.api.plugins.remove, plugin)


@declare_fault("namespace", "create-refused", "WL-CREATE", "the API server cannot create pods")
async def create_refused(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Reject pods as if etcd had run out of space [etcd: ErrNoSpace]."""
    return _reject_pods(server, target, 500, "InternalError", "etcdserver: mvcc: database space exceeded")


def _reject_pods(server: SimulatedCluster | None, target: str, code: int, reason: str, message: str) -> Heal:
    """Reject all new pods in the matching namespaces."""
    if server is None:
        raise ValueError("this fault requires a simulated API server")

    def fault(request: web.BaseRequest) -> None:
        parts = request.path.split("/")
        is_pod_creation = (
            request.method == "POST" and parts[:4] == ["", "api", "v1", "namespaces"] and parts[5:] == ["pods"]
        )
        if is_pod_creation and fnmatch.fnmatch(parts[4], target):
            raise ApiRefusal(code, message, reason=reason)

    server.faults.append(fault)
    return make_undo(server.faults.remove, fault)


# ---------------------------------------------------------------- leftovers and manual changes


@declare_fault("namespace", "namespace-stuck", "NS-TERMINATING", "a finalizer blocks the deletion of a namespace")
async def namespace_stuck(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Leave each matching namespace stuck terminating, blocked by the finalizer of a controller that no longer exists."""
    deleted_names: set[str] = set()

    async def fill(namespace: KubeObject, _healers: list[Heal]) -> None:
        if namespace.name in deleted_names:  # it was recreated after a repair
            return
        deleted_names.add(namespace.name)
        await site.client.create(build_object("ConfigMap", namespace.name, _NAME, {"finalizers": [FINALIZER]}))
        await site.client.delete(namespace.ref)

    return _act_on_each(site, target, "Namespace", fill)


@declare_fault("namespace", "volume-lost", "PVC-LOST", "the volume behind a claim was deleted")
async def claim_lost(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Delete the volume of each claim, and mark the claim as Lost, as the persistent volume controller does.

    A claim that replaces a lost one keeps its volume.
    """
    lost_claims: set[ObjectRef] = set()

    async def lose(claim: KubeObject, _healers: list[Heal]) -> None:
        if claim.ref in lost_claims:
            return
        lost_claims.add(claim.ref)
        await site.view.until(
            [claim.kind], lambda: site.view.read(claim.kind, claim.namespace, claim.name).phase == "Bound"
        )
        await site.cluster_writer.update_status(claim, phase="Lost")
        bound_claim = site.view.read(claim.kind, claim.namespace, claim.name)
        volume = ObjectRef("v1", "PersistentVolume", bound_claim.spec.text("volumeName"))
        await site.client.patch(volume, {"metadata": {"finalizers": None}})
        await site.client.delete(volume)

    return _act_on_each(site, target, "PersistentVolumeClaim", lose)


@declare_fault("namespace", "service-selector", "SVC-SELECTOR", "a Service selects labels that no pod has")
async def service_selector(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Change the selector of each Service so that it matches no pods."""

    async def mistype(service: KubeObject, healers: list[Heal]) -> None:
        selector = KubeService(service).selector
        update = site.cluster_writer.update
        healers.append(partial(update, service, spec={"selector": {**selector, "mistyped": None}}))
        await update(service, spec={"selector": {**dict.fromkeys(selector), "mistyped": "yes"}})

    return _act_on_each(site, target, "Service", mistype)


@declare_fault("namespace", "job-suspended", "JOB-SUSPENDED", "a Job is suspended")
async def job_suspended(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a suspended Job."""
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": "registry.example.com/job:1"}]}
    return _create_one(site, target, "Job", {"suspend": True, "template": {"spec": pod}}, _HELM_LABELS)


@declare_fault("namespace", "scaled-down", "WL-ZERO", "a Deployment is scaled to 0")
async def scaled_down(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a Helm-managed Deployment with zero replicas."""
    spec = build_idle_spec({"app": "scaled"}, "main", "registry.example.com/node:1")
    return _create_one(site, target, "Deployment", spec, _HELM_LABELS)


def build_idle_spec(labels: Mapping[str, str], container: str, image: str) -> Object:
    """Build the spec for a Deployment with zero replicas."""
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": container, "image": image}]}}
    return {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}


@declare_fault("namespace", "ingress-class", "ING-CLASS", "an Ingress has a class that no controller serves")
async def ingress_class(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create an Ingress with a class that no controller serves."""
    return _create_in_namespaces(
        site, target, lambda namespace: [_build_ingress(namespace, "node", ingressClassName="traefik")]
    )


@declare_fault("namespace", "ingress-backend", "ING-BACKEND", "an Ingress points to a missing Service")
async def ingress_backend(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create an Ingress whose Service does not exist."""
    return _create_in_namespaces(site, target, lambda namespace: [_build_ingress(namespace, "gone")])


def _build_ingress(namespace: str, service: str, **spec: object) -> MutableObject:
    backend = {"service": {"name": service, "port": {"number": 8545}}}
    path = {"path": "/", "pathType": "Prefix", "backend": backend}
    rule = {"host": f"node.{namespace}.example.com", "http": {"paths": [path]}}
    return build_object("Ingress", namespace, _NAME, spec={"rules": [rule], **spec})


@declare_fault("namespace", "certificate-expired", "TLS-EXPIRED", "a route's certificate has expired")
async def certificate_expired(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a route with a certificate that expired yesterday."""

    def build_route(namespace: str) -> list[MutableObject]:
        host = f"node.{namespace}.example.com"
        certificate, _ = self_signed(host, [host], days=29, age=30)
        files = {"tls.crt": certificate, "tls.key": b"none of your business"}
        data = {name: base64.b64encode(content).decode() for name, content in files.items()}
        route = _build_ingress(namespace, "node", tls=[{"hosts": [host], "secretName": _NAME}])
        return [build_object("Secret", namespace, _NAME, data=data), route]

    return _create_in_namespaces(site, target, build_route)


@declare_fault("namespace", "helm-killed", "HELM-PENDING", "a Helm process was killed while it was running")
async def helm_pending(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create the release record that a killed Helm process leaves behind, backdated by twenty minutes."""
    return _create_release_record(site, target, "pending-install", "Initial install underway", 1200.0)


@declare_fault("namespace", "helm-failed", "HELM-FAILED", "a Helm release has failed")
async def helm_failed(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create the release record that Helm leaves after a failed installation."""
    message = 'Release "left" failed: Service "left" is invalid: spec.ports[0].nodePort: provided port is not in the valid range'
    return _create_release_record(site, target, "failed", message, 60.0)


def _create_release_record(site: Site, target: str, status: str, description: str, age: float) -> Heal:
    return _create_in_namespaces(site, target, lambda namespace: [_build_release(namespace, status, description, age)])


def _build_release(namespace: str, status: str, description: str, age: float) -> MutableObject:
    """Build the Secret in which Helm stores a release [helm: pkg/storage/driver].

    The release is gzipped, base64-encoded JSON, which is then base64-encoded again like all Secret data.
    """
    deployed_at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age))
    info = {"status": status, "description": description, "first_deployed": deployed_at, "last_deployed": deployed_at}
    chart = {"metadata": {"name": "left", "version": "1.0.0", "apiVersion": "v2"}}
    body = {"name": "left", "namespace": namespace, "version": 1, "info": info, "chart": chart}
    packed = base64.b64encode(gzip.compress(json.dumps({**body, "config": {}, "manifest": ""}).encode(), mtime=0))
    labels = {
        "owner": "helm",
        "name": "left",
        "status": status,
        "version": "1",
        "modifiedAt": str(int(time.time() - age)),
    }
    secret = build_object("Secret", namespace, "sh.helm.release.v1.left.v1", {"labels": labels})
    return {**secret, "type": "helm.sh/release.v1", "data": {"release": base64.b64encode(packed).decode()}}
