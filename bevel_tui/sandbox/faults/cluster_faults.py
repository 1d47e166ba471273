"""Cluster-wide faults, which either modify objects or make the API server reject, delay or drop requests."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Sequence
from email.utils import formatdate
from functools import partial

from aiohttp import web

from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.admission.defaults import DEFAULT_CLASS
from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.apiserver.state import Fault
from bevel_tui.sandbox.clock import timestamp
from bevel_tui.sandbox.faults.namespace_faults import Heal, build_idle_spec, make_undo
from bevel_tui.sandbox.workloads.fault import declare_fault
from bevel_tui.sandbox.workloads.shared_state import Site
from bevel_tui.sandbox.workloads.watch_cache import build_object


@declare_fault("cluster", "node-down", "NODE-NOTREADY", "a node does not report its status")
async def node_down(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Set the condition that the node lifecycle controller puts on a node when its kubelet stops reporting."""
    message = "Kubelet stopped posting node status."
    return await _set_node_condition(site, "Ready", "Unknown", "NodeStatusUnknown", message)


@declare_fault("cluster", "node-pressure", "NODE-PRESSURE", "a node is short of memory")
async def node_pressure(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Set the condition that the kubelet puts on a node when it is low on memory."""
    message = "kubelet has insufficient memory available"
    return await _set_node_condition(site, "MemoryPressure", "True", "KubeletHasInsufficientMemory", message)


@declare_fault("cluster", "node-network", "NODE-NETWORK", "a node has no pod network")
async def node_network(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Set the condition that the route controller puts on a node when it cannot create a route."""
    message = "RouteController failed to create a route"
    return await _set_node_condition(site, "NetworkUnavailable", "True", "NoRouteCreated", message)


async def _set_node_condition(site: Site, kind: str, state: str, reason: str, message: str) -> Heal:
    node = site.view.all("Node")[0]
    old_conditions = [condition.json for condition in KubeObject(node).conditions]
    entry = {"type": kind, "status": state, "reason": reason, "message": message, "lastTransitionTime": timestamp()}
    new_conditions = [*(c for c in old_conditions if c["type"] != kind), entry]
    await site.cluster_writer.update_status(node, conditions=new_conditions)
    return partial(site.cluster_writer.update_status, node, conditions=old_conditions)


@declare_fault("cluster", "cordoned", "NODE-CORDONED", "all nodes are cordoned")
async def cordoned(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Cordon every node, as `kubectl cordon` does."""
    nodes = site.view.all("Node")
    await _update_each(site, nodes, spec={"unschedulable": True})
    return partial(_update_each, site, nodes, spec={"unschedulable": None})


async def _update_each(site: Site, objects: Sequence[Object], **parts: object) -> None:
    for obj in objects:
        await site.cluster_writer.update(obj, **parts)


@declare_fault("cluster", "webhook-down", "WH-DOWN", "an admission webhook is down")
async def webhook_down(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Register a webhook whose Service is missing, so that the API server rejects new pods.

    [kubernetes: apiserver admission/plugin/webhook/validating/dispatcher.go, NewCallWebhookError]
    """
    service = {"namespace": "policies", "name": "policy"}
    hook = {
        "name": "check.example.test",
        "failurePolicy": "Fail",
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
        "clientConfig": {"service": service},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
    }
    configuration = build_object("ValidatingWebhookConfiguration", None, "policy", webhooks=[hook])
    await site.client.create(configuration)
    return partial(site.client.delete, KubeObject(configuration).ref)


@declare_fault("cluster", "no-storage-class", "PVC-NOSC", "no StorageClass is the default")
async def no_storage_class(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Mark every default StorageClass as non-default."""
    defaults = [c for c in site.view.read_all("StorageClass") if c.annotations.get(DEFAULT_CLASS) == "true"]
    await _update_each(site, defaults, metadata={"annotations": {DEFAULT_CLASS: "false"}})
    return partial(_update_each, site, defaults, metadata={"annotations": {DEFAULT_CLASS: "true"}})


@declare_fault("cluster", "cluster-dns", "CLUSTER-DNS", "the cluster's DNS server is down")
async def cluster_dns(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Scale CoreDNS to zero."""
    labels = {"k8s-app": "kube-dns"}
    spec = build_idle_spec(labels, "coredns", "registry.k8s.io/coredns/coredns:v1.12.1")
    deployment = build_object("Deployment", "kube-system", "coredns", {"labels": labels}, spec=spec)
    await site.client.create(deployment)
    return partial(site.cluster_writer.update, deployment, spec={"replicas": 1})


@declare_fault("cluster", "definition-clash", "CRD-NOTREADY", "a custom resource definition is not accepted")
async def crd_clash(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a CRD whose names are already in use [kubernetes: apiextensions-apiserver naming_controller.go]."""
    message = '"meshes" is already in use'
    entry = {"type": "NamesAccepted", "status": "False", "reason": "PluralConflict", "message": message}
    ref = await _create_crd(site)
    status = {"conditions": [{**entry, "lastTransitionTime": timestamp()}]}
    await site.client.patch(ref, {"status": status}, subresource="status")
    return partial(site.client.delete, ref)


@declare_fault("cluster", "conversion-down", "CRD-CONVERSION", "a conversion webhook is down")
async def conversion_down(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Create a CRD whose conversion webhook has no endpoints."""
    service = {"namespace": "emissary-system", "name": "emissary-apiext", "path": "/webhooks/crd-convert"}
    webhook = {"clientConfig": {"service": service}, "conversionReviewVersions": ["v1"]}
    ref = await _create_crd(site, conversion={"strategy": "Webhook", "webhook": webhook})
    return partial(site.client.delete, ref)


async def _create_crd(site: Site, **fields: object) -> ObjectRef:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": "example.test",
        "scope": "Namespaced",
        "names": {"plural": "meshes", "singular": "mesh", "kind": "Mesh", "listKind": "MeshList"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    definition = build_object("CustomResourceDefinition", None, "meshes.example.test", spec={**spec, **fields})
    await site.client.create(definition)
    return KubeObject(definition).ref


@declare_fault("cluster", "api-down", "API-DOWN", "the API server drops users' connections")
async def api_down(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Drop the user's connections without responding. The simulator is not affected."""

    def drop_connection(request: web.BaseRequest) -> None:
        if request.transport is not None:
            request.transport.abort()
        raise ConnectionResetError

    return intercept_requests(server, drop_connection)


@declare_fault("cluster", "expired", "AUTH-EXPIRED", "the API server rejects the credentials")
async def expired(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Reject the user's requests with a 401, as if the token had expired."""

    def reject(request: web.BaseRequest) -> None:
        raise ApiRefusal(401, "Unauthorized", reason="Unauthorized")

    return intercept_requests(server, reject)


@declare_fault("cluster", "denied", "AUTH-DENIED", "the user has no permissions in the cluster")
async def denied(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Reject the user's requests with a 403, as if the user had no permissions."""

    def reject(request: web.BaseRequest) -> None:
        raise ApiRefusal(403, f'User "admin" cannot get path "{request.path}"', reason="Forbidden")

    return intercept_requests(server, reject)


@declare_fault("cluster", "rights", "RBAC-READ", "the user is not allowed to list Services")
async def rights(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Deny the user permission to list Services."""

    message = 'services is forbidden: User "admin" cannot list resource "services" in API group "" at the cluster scope'

    def reject(request: web.BaseRequest) -> None:
        if request.path.endswith("/services"):
            raise ApiRefusal(403, message, reason="Forbidden")

    return intercept_requests(server, reject)


@declare_fault("cluster", "api-slow", "API-SLOW", "the API server is slow to respond")
async def api_slow(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Delay responses from /version by three seconds."""

    async def delay(request: web.BaseRequest) -> None:
        if request.path == "/version":
            await asyncio.sleep(3.0)

    return intercept_requests(server, delay)


@declare_fault("cluster", "clock", "API-SKEW", "the cluster's clock is ten minutes ahead")
async def clock(site: Site, server: SimulatedCluster | None, target: str) -> Heal:
    """Make the cluster's clock appear ten minutes fast in the Date header of /version."""

    def respond_with_skewed_date(request: web.BaseRequest) -> web.Response | None:
        if request.path != "/version":
            return None
        date = formatdate(time.time() + 600.0, usegmt=True)
        return web.json_response({"gitVersion": "v1.34.1"}, headers={"Date": date})

    return intercept_requests(server, respond_with_skewed_date)


def intercept_requests(server: SimulatedCluster | None, handler: Fault) -> Heal:
    """Pass the user's requests to `handler` first. If it returns None, the server handles the request as usual."""
    if server is None:
        raise ValueError("this fault requires a simulated API server")
    token = f"Bearer {server.admin.token}"

    def fault(request: web.BaseRequest) -> web.StreamResponse | Awaitable[web.StreamResponse | None] | None:
        return handler(request) if request.headers.get("Authorization") == token else None

    server.faults.append(fault)
    return make_undo(server.faults.remove, fault)
