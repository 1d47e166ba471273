"""Creates the objects that a new cluster starts with, and those that its controllers add to every namespace."""

from __future__ import annotations

import asyncio

from bevel_tui.records.objects import MutableObject
from bevel_tui.sandbox.apiserver.admission.pod_defaults import SYSTEM
from bevel_tui.sandbox.apiserver.crds import build_condition
from bevel_tui.sandbox.apiserver.deletion import PERMANENT_NAMESPACES
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.apiserver.store import StoreEvent
from bevel_tui.sandbox.apiserver.verbs import Api, Write

_ROOT_CA = "kube-root-ca.crt"
_IN_EACH_NAMESPACE = {("serviceaccounts", "default"), ("configmaps", _ROOT_CA)}
_ALL: list[MutableObject] = [
    {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]},
    {"nonResourceURLs": ["*"], "verbs": ["*"]},
]
_READ = ["get", "list", "watch"]
_WRITE = ["create", "delete", "deletecollection", "patch", "update"]
#: API group -> the resources that the view, edit and admin roles cover
_NAMESPACED = {
    "": "configmaps endpoints events limitranges persistentvolumeclaims pods pods/log pods/status replicationcontrollers "
    "resourcequotas serviceaccounts services services/status namespaces",
    "apps": "controllerrevisions daemonsets deployments deployments/scale replicasets replicasets/scale statefulsets "
    "statefulsets/scale",
    "autoscaling": "horizontalpodautoscalers",
    "batch": "cronjobs jobs jobs/status",
    "discovery.k8s.io": "endpointslices",
    "networking.k8s.io": "ingresses networkpolicies",
    "policy": "poddisruptionbudgets",
}


def _build_rules(verbs: list[str], *, secrets: bool) -> list[MutableObject]:
    rules: list[MutableObject] = [
        {"apiGroups": [group], "resources": names.split(), "verbs": verbs} for group, names in _NAMESPACED.items()
    ]
    if secrets:
        rules.append({"apiGroups": [""], "resources": ["secrets"], "verbs": verbs})
        rules.append({"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": verbs})
    return rules


class Bootstrap:
    """Creates a cluster's initial objects, and the default ServiceAccount and root certificate of each namespace."""

    def __init__(self, api: Api, authority_pem: str) -> None:
        self._api = api
        self._authority = authority_pem
        self._write = Write(manager="kube-controller-manager")
        api.store.listeners.append(self._handle_change)

    def run(self) -> None:
        """Create any initial objects that do not exist yet."""
        for name in PERMANENT_NAMESPACES:
            self._create("namespaces", None, name, {})
        spec = {"clusterIP": "10.96.0.1", "ports": [{"name": "https", "port": 443, "targetPort": 6443}]}
        self._create("services", "default", "kubernetes", {"spec": spec})
        rbac = "clusterroles.rbac.authorization.k8s.io"
        manage = _build_rules([*_READ, *_WRITE], secrets=True)
        grant = {"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles", "rolebindings"]}
        roles = {
            "cluster-admin": _ALL,
            "admin": [*manage, {**grant, "verbs": [*_READ, *_WRITE]}],
            "edit": manage,
            "view": _build_rules(_READ, secrets=False),
        }
        for name, rules in roles.items():
            self._create(rbac, None, name, {"rules": rules})
        binding = {
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [{"kind": "Group", "name": "system:masters"}],
        }
        self._create("clusterrolebindings.rbac.authorization.k8s.io", None, "cluster-admin", binding)
        for name, value in SYSTEM.items():
            self._create("priorityclasses.scheduling.k8s.io", None, name, {"value": value})
        for group, versions in self._api.kinds.group_versions().items():
            for version in versions:
                body = {
                    "spec": {"group": group, "version": version, "groupPriorityMinimum": 17000, "versionPriority": 15}
                }
                self._create("apiservices.apiregistration.k8s.io", None, f"{version}.{group}", body, local=True)

    def _create(
        self, resource: str, namespace: str | None, name: str, body: MutableObject, *, local: bool = False
    ) -> None:
        kind = self._api.kinds.storage(resource)
        if kind is None or self._api.store.get(resource, namespace, name):
            return
        meta: MutableObject = {"name": name}
        if namespace:
            meta["namespace"] = namespace
        obj: object = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": meta, **body}
        try:
            created_object = self._api.create(kind, namespace, obj, self._write)
        except ApiRefusal:
            return  # the namespace is terminating
        if local:
            conditions = [build_condition("Available", "Local", "Local APIServices are always available")]
            self._api.store.put(resource, {**created_object, "status": {"conditions": conditions}})

    def _handle_change(self, resource: str, event: StoreEvent) -> None:
        meta = event.obj["metadata"]
        if resource == "namespaces" and event.change == "ADDED":
            asyncio.get_running_loop().call_soon(self._fill_namespace, meta["name"])
        elif event.change == "DELETED" and (resource, meta["name"]) in _IN_EACH_NAMESPACE:
            asyncio.get_running_loop().call_soon(self._fill_namespace, meta["namespace"])

    def _fill_namespace(self, namespace: str) -> None:
        namespace_object = self._api.store.get("namespaces", None, namespace)
        if namespace_object is None or namespace_object["metadata"].get("deletionTimestamp"):
            return
        self._create("serviceaccounts", namespace, "default", {})
        self._create("configmaps", namespace, _ROOT_CA, {"data": {"ca.crt": self._authority}})
