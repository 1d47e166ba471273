"""Faults of namespaces: refusals by admission, manual changes, and remains of hooks and incomplete removals."""

from __future__ import annotations

import base64
import fnmatch
import gzip
import json
import time
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from bevel_tui.records.objects import KubeObject, KubeService, MutableObject, Pod
from bevel_tui.records.steps import ObjectRef

if TYPE_CHECKING:
    from aiohttp import web

    from bevel_tui.sandbox.apiserver import SimulatedCluster
    from bevel_tui.sandbox.apiserver.kinds import Kind
    from bevel_tui.sandbox.workloads.shared_state import Site

#: removes a fault
Heal = Callable[[], Awaitable[None]]
_OWN = {"default", "kube-system", "kube-public", "kube-node-lease", "bevel-tui"}
#: the finalizer of a controller that no longer exists
FINALIZER = "example.com/cleanup"


def _act_on_each(site: Site, target: str, kind: str, act: Callable[[MutableObject], Awaitable[object]]) -> Heal:
    """Call `act` once for every object of a kind in the matching namespaces, including objects that are created
    later."""
    on = True

    def seen(change: str, _kind: str, obj: MutableObject) -> None:
        meta = obj["metadata"]
        place = str(meta.get("namespace") or meta["name"])
        if on and change == "ADDED" and place not in _OWN and fnmatch.fnmatch(place, target):
            site.background_tasks.start(act(obj))  # type: ignore[arg-type]

    site.view.listen([kind], seen)
    for obj in site.view.all(kind):
        seen("ADDED", kind, obj)

    async def heal() -> None:
        nonlocal on
        on = False

    return heal


def _create_in_namespaces(site: Site, target: str, make: Callable[[str], list[MutableObject]]) -> Heal:
    """Create objects in every matching namespace. They are deleted when the fault is removed."""
    created_objects: list[MutableObject] = []

    async def fill(space: MutableObject) -> None:
        for obj in make(space["metadata"]["name"]):
            created_objects.append(obj)
            await site.client.create(obj)

    stop = _act_on_each(site, target, "Namespace", fill)

    async def heal() -> None:
        await stop()
        for obj in created_objects:
            await site.client.delete(KubeObject(obj).ref)

    return heal


def _build_object(version: str, kind: str, namespace: str, name: str = "fault", **fields: object) -> MutableObject:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": namespace}, **fields}


# ---------------------------------------------------------------- admission


async def quota(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a ResourceQuota that allows no pods."""
    return _create_in_namespaces(
        site, target, lambda namespace: [_build_object("v1", "ResourceQuota", namespace, spec={"hard": {"pods": "0"}})]
    )


async def limit_range(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a LimitRange whose minimum exceeds the requests of pods. It applies to pods, because containers without
    requests would get a minimum for containers as their default."""
    limits = [{"type": "Pod", "min": {"memory": "64Gi"}}]
    return _create_in_namespaces(
        site, target, lambda namespace: [_build_object("v1", "LimitRange", namespace, spec={"limits": limits})]
    )


async def pod_security(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Enforce the level restricted, which Bevel's pods violate."""
    key = "pod-security.kubernetes.io/enforce"
    spaces: list[str] = []

    async def label(space: MutableObject) -> None:
        spaces.append(space["metadata"]["name"])
        await site.cluster_writer.patch("Namespace", None, spaces[-1], {"metadata": {"labels": {key: "restricted"}}})

    stop = _act_on_each(site, target, "Namespace", label)

    async def heal() -> None:
        await stop()
        for name in spaces:
            await site.cluster_writer.patch("Namespace", None, name, {"metadata": {"labels": {key: None}}})

    return heal


async def security_constraint(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Enforce OpenShift's default constraint: a pod may run as any user only if a binding allows its ServiceAccount
    the constraint anyuid [openshift: apiserver-library-go, securitycontextconstraints/sccadmission]."""
    from bevel_tui.sandbox.apiserver.errors import forbidden

    if server is None:
        raise ValueError("only simulated API servers refuse what real ones would allow")
    role, store = "system:openshift:scc:anyuid", server.store

    def plugin(kind: Kind, obj: MutableObject) -> None:
        namespace, account = obj["metadata"].get("namespace"), Pod(obj).spec.get("serviceAccountName")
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

    async def heal() -> None:
        server.api.plugins.remove(plugin)

    return heal


async def webhook_denies(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Refuse pods like a policy's webhook [kubernetes: apiserver admission/plugin/webhook/errors/statuserror.go]."""
    message = (
        'admission webhook "validate.kyverno.svc-fail" denied the request: images must come from registry.corp.example'
    )
    return _refuse_pods(server, target, 400, "BadRequest", message)


async def create_refused(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Refuse pods as if etcd had no space left [etcd: ErrNoSpace]."""
    return _refuse_pods(server, target, 500, "InternalError", "etcdserver: mvcc: database space exceeded")


def _refuse_pods(server: SimulatedCluster | None, target: str, code: int, reason: str, message: str) -> Heal:
    """Refuse all new pods in the matching namespaces."""
    from bevel_tui.sandbox.apiserver.errors import ApiRefusal

    if server is None:
        raise ValueError("only simulated API servers refuse what real ones would allow")

    def fault(request: web.BaseRequest) -> None:
        parts = request.path.split("/")
        wants_pod = request.method == "POST" and parts[:4] == ["", "api", "v1", "namespaces"] and parts[5:] == ["pods"]
        if wants_pod and fnmatch.fnmatch(parts[4], target):
            raise ApiRefusal(code, message.replace("{name}", "node-0"), reason=reason)

    server.faults.append(fault)

    async def heal() -> None:
        server.faults.remove(fault)

    return heal


# ---------------------------------------------------------------- remains and manual changes


async def namespace_stuck(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Delete the namespace while an object in it has the finalizer of a controller that no longer exists."""

    async def fill(space: MutableObject) -> None:
        namespace = space["metadata"]["name"]
        config_map = _build_object("v1", "ConfigMap", namespace)
        config_map["metadata"]["finalizers"] = [FINALIZER]
        await site.client.create(config_map)
        await site.client.delete(ObjectRef("v1", "Namespace", namespace))

    return _act_on_each(site, target, "Namespace", fill)


async def claim_lost(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Set the state that the persistent volume controller writes after the volume of a claim was deleted."""

    async def lose(claim: MutableObject) -> None:
        meta = claim["metadata"]
        await site.view.until(
            ["PersistentVolumeClaim"],
            lambda: site.view.read(claim["kind"], meta["namespace"], meta["name"]).phase == "Bound",
        )
        await site.cluster_writer.patch(
            "PersistentVolumeClaim",
            meta["namespace"],
            meta["name"],
            {"status": {"phase": "Lost"}},
            subresource="status",
        )

    return _act_on_each(site, target, "PersistentVolumeClaim", lose)


async def service_selector(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Change the selector of a Service."""
    old_selectors: list[tuple[str, str, dict[str, str]]] = []

    async def turn(service: MutableObject) -> None:
        meta = service["metadata"]
        selector = KubeService(service).selector
        old_selectors.append((meta["namespace"], meta["name"], dict(selector)))
        mistyped = {**dict.fromkeys(selector), "mistyped": "yes"}
        await site.cluster_writer.patch("Service", meta["namespace"], meta["name"], {"spec": {"selector": mistyped}})

    stop = _act_on_each(site, target, "Service", turn)

    async def heal() -> None:
        await stop()
        for namespace, name, selector in old_selectors:
            await site.cluster_writer.patch(
                "Service", namespace, name, {"spec": {"selector": {**selector, "mistyped": None}}}
            )

    return heal


async def job_suspended(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a suspended Job."""
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": "registry.example.com/job:1"}]}
    spec = {"suspend": True, "template": {"spec": pod}}
    return _create_in_namespaces(
        site, target, lambda namespace: [_with_helm_labels(_build_object("batch/v1", "Job", namespace, spec=spec))]
    )


async def scaled_down(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a Deployment of a release with zero replicas."""
    labels = {"app": "scaled"}
    pod = {"containers": [{"name": "main", "image": "registry.example.com/node:1"}]}
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
    return _create_in_namespaces(
        site,
        target,
        lambda namespace: [_with_helm_labels(_build_object("apps/v1", "Deployment", namespace, spec=spec))],
    )


def _with_helm_labels(obj: MutableObject) -> MutableObject:
    """The labels and annotations that Helm sets on its objects."""
    obj["metadata"]["labels"] = {"app.kubernetes.io/managed-by": "Helm"}
    return obj


async def ingress_class(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create an Ingress with a class that no controller serves."""
    return _create_in_namespaces(
        site, target, lambda namespace: [_build_ingress(namespace, "node", ingressClassName="traefik")]
    )


async def ingress_backend(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create an Ingress whose Service does not exist."""
    return _create_in_namespaces(site, target, lambda namespace: [_build_ingress(namespace, "gone")])


def _build_ingress(namespace: str, service: str, **spec: object) -> MutableObject:
    backend = {"service": {"name": service, "port": {"number": 8545}}}
    path = {"path": "/", "pathType": "Prefix", "backend": backend}
    rule = {"host": f"node.{namespace}.example.com", "http": {"paths": [path]}}
    return _build_object("networking.k8s.io/v1", "Ingress", namespace, spec={"rules": [rule], **spec})


async def certificate_expired(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a route with a certificate that expired yesterday."""

    def made(where: str) -> list[MutableObject]:
        host = f"node.{where}.example.com"
        secret = _build_object(
            "v1",
            "Secret",
            where,
            data={"tls.crt": _expired_certificate(host), "tls.key": _encode_base64("none of your business")},
        )
        route = _build_ingress(where, "node", tls=[{"hosts": [host], "secretName": "fault"}])
        return [secret, route]

    return _create_in_namespaces(site, target, made)


def _expired_certificate(host: str) -> str:
    from datetime import timedelta

    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.x509.oid import NameOID

    from bevel_tui.sandbox.clock import moment

    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, host)])
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(moment() - timedelta(days=30))
        .not_valid_after(moment() - timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), False)
        .sign(key, hashes.SHA256())
    )
    return base64.b64encode(certificate.public_bytes(serialization.Encoding.PEM)).decode()


def _encode_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


async def helm_pending(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create the release record that a Helm process leaves if it is killed, with an age of twenty minutes."""
    return _create_in_namespaces(
        site,
        target,
        lambda namespace: [_build_release(namespace, "pending-install", "Initial install underway", 1200.0)],
    )


async def helm_failed(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create the release record that Helm leaves after a failed installation."""
    message = 'Release "left" failed: Service "left" is invalid: spec.ports[0].nodePort: provided port is not in the valid range'
    return _create_in_namespaces(site, target, lambda namespace: [_build_release(namespace, "failed", message, 60.0)])


def _build_release(namespace: str, status: str, description: str, age: float) -> MutableObject:
    """Create Helm's record of a release: gzipped JSON in base64, encoded in base64 again as in every Secret [helm:
    pkg/storage/driver]."""
    then = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age))
    info = {"status": status, "description": description, "first_deployed": then, "last_deployed": then}
    chart = {"metadata": {"name": "left", "version": "1.0.0", "apiVersion": "v2"}}
    body = {
        "name": "left",
        "namespace": namespace,
        "version": 1,
        "info": info,
        "chart": chart,
        "config": {},
        "manifest": "",
    }
    packed = base64.b64encode(gzip.compress(json.dumps(body).encode(), mtime=0))
    secret = _build_object("v1", "Secret", namespace, "sh.helm.release.v1.left.v1", type="helm.sh/release.v1")
    secret["metadata"]["labels"] = {
        "owner": "helm", "name": "left", "status": status, "version": "1", "modifiedAt": str(int(time.time() - age)),
    }  # fmt: skip
    return {**secret, "data": {"release": base64.b64encode(packed).decode()}}


SPACES: dict[str, Callable[[Site, SimulatedCluster | None, str], Awaitable[Heal]]] = {
    function.__name__: function
    for function in (
        quota, limit_range, pod_security, security_constraint, webhook_denies, create_refused, namespace_stuck, claim_lost, service_selector,
        job_suspended, scaled_down, ingress_class, ingress_backend, certificate_expired, helm_pending, helm_failed,
    )
}  # fmt: skip
