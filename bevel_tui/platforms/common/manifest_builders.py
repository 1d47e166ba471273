"""Build simplified manifests that contain only the relevant parts of a chart's output.

Each manifest has the fields that Kubernetes validates (so a strict API server accepts it), that the sandbox's
simulations read (environment, arguments and mounts), and that gateways use for routing. Names, labels, ports, mounts
and inputs match the real charts, but scripts are omitted.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.charts.pod_behaviour import ChartFile
from bevel_tui.records.gateways.facts import AMBASSADOR_API
from bevel_tui.records.objects import MutableObject, Object

RBAC = "rbac.authorization.k8s.io/v1"
READ_WRITE_ONCE = ["ReadWriteOnce"]


def labels(
    release: str, namespace: str, *, name: str, component: str, part_of: str, app: str | None = None
) -> MutableObject:
    """Return the labels that all Bevel charts use. Selectors match on all of them."""
    return {
        **({"app": app} if app else {}),
        "app.kubernetes.io/name": name,
        "app.kubernetes.io/component": component,
        "app.kubernetes.io/part-of": part_of,
        "app.kubernetes.io/namespace": namespace,
        "app.kubernetes.io/release": release,
    }


def meta(name: str, namespace: str | None = None, labels: Mapping[str, str] | None = None) -> MutableObject:
    """Build an object's metadata."""
    return {
        "name": name,
        **({"namespace": namespace} if namespace else {}),
        **({"labels": dict(labels)} if labels else {}),
    }


def hook(manifest: MutableObject, hook: str, *, weight: int = 0, delete: str = "before-hook-creation") -> MutableObject:
    """Turn a manifest into a Helm hook, modifying it in place."""
    annotations = manifest["metadata"].setdefault("annotations", {})
    annotations["helm.sh/hook"] = hook
    annotations["helm.sh/hook-weight"] = str(weight)
    annotations["helm.sh/hook-delete-policy"] = delete
    return manifest


# ---------------------------------------------------------------- plain objects


def config_map(name: str, namespace: str, data: Mapping[str, str | ChartFile]) -> MutableObject:
    """Build a ConfigMap."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta(name, namespace), "data": dict(data)}


def service_account(name: str, namespace: str, *, pull_secret: str | None = None) -> MutableObject:
    """Build a ServiceAccount. Its pods use `pull_secret` unless they specify their own."""
    return {
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": meta(name, namespace),
        **({"imagePullSecrets": [{"name": pull_secret}]} if pull_secret else {}),
    }


def rule(groups: Sequence[str], resources: Sequence[str], *verbs: str) -> MutableObject:
    """Build one rule of a Role or ClusterRole."""
    return {"apiGroups": list(groups), "resources": list(resources), "verbs": list(verbs)}


def role(name: str, namespace: str, rules: Sequence[MutableObject]) -> MutableObject:
    """Build a Role."""
    return {"apiVersion": RBAC, "kind": "Role", "metadata": meta(name, namespace), "rules": list(rules)}


def role_binding(name: str, namespace: str, *, role: str, account: str) -> MutableObject:
    """Bind a Role to a ServiceAccount in the same namespace."""
    return _bind_role("Role", meta(name, namespace), role, account, namespace)


def cluster_role_binding(name: str, *, role: str, account: str, namespace: str) -> MutableObject:
    """Bind a ClusterRole to a ServiceAccount."""
    return _bind_role("ClusterRole", meta(name), role, account, namespace)


def _bind_role(kind: str, metadata: MutableObject, role: str, account: str, namespace: str) -> MutableObject:
    return {
        "apiVersion": RBAC,
        "kind": f"{kind}Binding",
        "metadata": metadata,
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role},
        "subjects": [{"kind": "ServiceAccount", "namespace": namespace, "name": account}],
    }


def storage_class(name: str, *, provisioner: str, parameters: Mapping[str, str], binding: str) -> MutableObject:
    """Build a StorageClass."""
    return {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": meta(name),
        "provisioner": provisioner,
        "reclaimPolicy": "Delete",
        "volumeBindingMode": binding,
        **({"parameters": dict(parameters)} if parameters else {}),
    }


def claim(name: str, *, storage_class: str, size: str, namespace: str | None = None) -> MutableObject:
    """Build a PersistentVolumeClaim, or a volumeClaimTemplate if `namespace` is omitted."""
    body = {
        "metadata": meta(name, namespace),
        "spec": {
            "accessModes": READ_WRITE_ONCE,
            "storageClassName": storage_class,
            "resources": {"requests": {"storage": size}},
        },
    }
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **body} if namespace else body


def service(
    name: str,
    namespace: str,
    *,
    selector: Mapping[str, str],
    ports: Sequence[tuple[str, int] | tuple[str, int, str]],
    headless: bool = False,
) -> MutableObject:
    """Build a Service. Each of `ports` is (name, port) or (name, port, protocol)."""
    port_entries = [
        {"name": port[0], "port": port[1], "targetPort": port[1], "protocol": port[2] if len(port) > 2 else "TCP"}
        for port in ports
    ]
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": meta(name, namespace, {"app.kubernetes.io/name": name}),
        "spec": {
            "type": "ClusterIP",
            **({"clusterIP": "None"} if headless else {}),
            "selector": dict(selector),
            "ports": port_entries,
        },
    }


# ---------------------------------------------------------------- pods


def env(values: Mapping[str, str]) -> list[MutableObject]:
    """Build a list of environment variables from plain strings."""
    return [{"name": name, "value": value} for name, value in values.items()]


def _list_variables(variables: dict[str, str] | Sequence[MutableObject]) -> list[MutableObject]:
    return env(variables) if isinstance(variables, dict) else list(variables)


def secret_env(name: str, secret: str, key: str) -> MutableObject:
    """Build an environment variable that reads a key from a Secret."""
    return {"name": name, "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}


def container(
    name: str,
    image: str,
    *,
    script: Iterable[str] = (),
    env: dict[str, str] | Sequence[MutableObject] = (),
    env_from: str | None = None,
    mounts: Mapping[str, str] | None = None,
    ports: Mapping[str, int] | None = None,
) -> MutableObject:
    """Build a container.

    `script` contains the lines of its only argument. `env` is either a mapping of plain values or a list of complete
    entries, and `env_from` is the name of a ConfigMap. `mounts` maps volume names to paths, where ``path/file#file``
    mounts a single file from the volume (subPath).
    """
    text = "\n".join(script)
    port_entries = [{"name": key, "containerPort": port, "protocol": "TCP"} for key, port in (ports or {}).items()]
    return {
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        **({"command": ["sh", "-c"], "args": [text]} if text else {}),
        **({"env": _list_variables(env)} if env else {}),
        **({"envFrom": [{"configMapRef": {"name": env_from}}]} if env_from else {}),
        **({"ports": port_entries} if ports else {}),
        **({"volumeMounts": [_volume_mount(volume, path) for volume, path in mounts.items()]} if mounts else {}),
    }


def _volume_mount(volume: str, path: str) -> MutableObject:
    place, _, file = path.partition("#")
    return {"name": volume, "mountPath": place, **({"subPath": file} if file else {})}


def from_config_map(volume: str, name: str, *keys: str) -> MutableObject:
    """Build a volume from a ConfigMap, limited to `keys` if any are given."""
    items = {"items": [{"key": key, "path": key} for key in keys]} if keys else {}
    return {"name": volume, "configMap": {"name": name, **items}}


def from_secret(volume: str, name: str) -> MutableObject:
    """Build a volume from a Secret."""
    return {"name": volume, "secret": {"secretName": name}}


def empty(volume: str) -> MutableObject:
    """Build an in-memory emptyDir volume."""
    return {"name": volume, "emptyDir": {"medium": "Memory"}}


def pod(
    labels: Mapping[str, str],
    account: str,
    containers: Sequence[MutableObject],
    *,
    init: Sequence[MutableObject] = (),
    volumes: Sequence[MutableObject] = (),
    restart: str | None = None,
    pull_secret: str | None = None,
) -> MutableObject:
    """Build a pod template."""
    return {
        "metadata": {"labels": dict(labels)},
        "spec": {
            "serviceAccountName": account,
            **({"restartPolicy": restart} if restart else {}),
            **({"imagePullSecrets": [{"name": pull_secret}]} if pull_secret else {}),
            **({"initContainers": list(init)} if init else {}),
            "containers": list(containers),
            **({"volumes": list(volumes)} if volumes else {}),
        },
    }


def job(
    name: str, namespace: str, template: MutableObject, *, backoff: int, labels: Mapping[str, str] | None = None
) -> MutableObject:
    """Build a Job."""
    template["spec"].setdefault("restartPolicy", "OnFailure")
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": meta(name, namespace, labels or template["metadata"]["labels"]),
        "spec": {"backoffLimit": backoff, "template": template},
    }


def stateful_set(
    name: str, namespace: str, template: MutableObject, *, service: str, claims: Sequence[MutableObject]
) -> MutableObject:
    """Build a StatefulSet with one replica."""
    manifest = build_workload("StatefulSet", name, namespace, template, replicas=1, serviceName=service)
    manifest["spec"]["volumeClaimTemplates"] = list(claims)
    return manifest


def deployment(name: str, namespace: str, template: MutableObject, replicas: int = 1) -> MutableObject:
    """Build a Deployment."""
    return build_workload("Deployment", name, namespace, template, replicas=replicas)


def build_workload(kind: str, name: str, namespace: str, template: MutableObject, **spec: object) -> MutableObject:
    """Build a long-running workload whose selector matches all of its pods' labels."""
    selected = template["metadata"]["labels"]
    return {
        "apiVersion": "apps/v1",
        "kind": kind,
        "metadata": meta(name, namespace, selected),
        "spec": {**spec, "selector": {"matchLabels": dict(selected)}, "template": template},
    }


# ---------------------------------------------------------------- routes


def ingress(
    name: str, namespace: str, rules: Sequence[tuple[str, str, int]], *, passthrough: bool, ingress_class: str
) -> MutableObject:
    """Build an Ingress for HAProxy from (host, Service, port) rules.

    With `passthrough`, the gateway selects the backend by SNI and does not terminate TLS.
    """
    manifest: MutableObject = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": meta(name, namespace),
        "spec": {"ingressClassName": ingress_class, "rules": [_ingress_rule(*entry) for entry in rules]},
    }
    if passthrough:
        manifest["metadata"]["annotations"] = {"ingress.kubernetes.io/ssl-passthrough": "true"}
    return manifest


def _ingress_rule(host: str, service: str, port: int) -> MutableObject:
    backend = {"service": {"name": service, "port": {"number": port}}}
    return {"host": host, "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}


def ambassador(kind: str, name: str, namespace: str, spec: Object) -> MutableObject:
    """Build a routing resource for Emissary-ingress or Edge Stack."""
    return {"apiVersion": AMBASSADOR_API, "kind": kind, "metadata": meta(name, namespace), "spec": dict(spec)}


def build_listener(name: str, namespace: str, port: int, protocol: str, hosts_from: str) -> MutableObject:
    """Build a Listener for the routes in ``ALL`` namespaces or only in its own (``SELF``)."""
    binding = {"namespace": {"from": hosts_from}}
    spec = {"port": port, "protocol": protocol, "securityModel": "XFP", "hostBinding": binding}
    return ambassador("Listener", name, namespace, spec)


def tcp_listener(name: str, namespace: str, port: int) -> MutableObject:
    """Build a raw TCP Listener for the mappings in its own namespace."""
    return build_listener(name, namespace, port, "TCP", "SELF")
