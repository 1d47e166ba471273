"""Define which kinds a snapshot watches, and which fields of their objects it keeps.

Diagnosis only reads some fields, so the rest are removed in place before an object is stored. Bevel's pods have entire
shell scripts in their arguments, which would exhaust memory with thousands of pods. The full object is fetched again
when the user asks to see it.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from sys import intern
from typing import NamedTuple

from bevel_tui.kubernetes_objects import volume_marks
from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.kubernetes_objects.kinds import KUSTOMIZE_API
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.stored_records import BACKED_UP, FAILED_CHECKS, OWED
from bevel_tui.records.gateways.facts import AMBASSADOR_API, GATEWAY_API, GATEWAY_API_ROUTES
from bevel_tui.records.labels import (
    FINGERPRINT,
    HOME,
    LOST_DATA,
    PEER_STATE,
    PEER_STATE_EVIDENCE,
    RESTORED,
    RESTORED_FROM,
)
from bevel_tui.records.link_tests import LINK_TEST
from bevel_tui.records.objects import (
    RELEASE_ANNOTATION,
    JsonView,
    KubeObject,
    MutableObject,
    Pod,
    PodSpec,
    get_mutable,
)


class WatchedKind(NamedTuple):
    """A kind of object to watch.

    With `metadata_only`, the server sends only metadata, so Secret values are never transferred. `place` limits the
    watch to one namespace. `extra` marks a kind that only helps to explain problems, so missing permissions for it are
    not reported. A kind has `shared_namespaces` if its objects only matter there and in the networks' namespaces, so
    that those of other tenants need not be listed.
    """

    api_version: str
    kind: str
    namespaced: bool = True
    metadata_only: bool = False
    place: str | None = None
    extra: bool = False
    shared_namespaces: tuple[str, ...] | None = None


SYSTEM_NAMESPACE = "kube-system"
_ADMISSION = "admissionregistration.k8s.io/v1"

KINDS: tuple[WatchedKind, ...] = (
    WatchedKind("v1", "Pod", shared_namespaces=(SYSTEM_NAMESPACE,)),
    WatchedKind("v1", "Event", shared_namespaces=()),
    WatchedKind("v1", "Service"),
    WatchedKind("v1", "PersistentVolumeClaim", shared_namespaces=()),
    WatchedKind("v1", "Secret", metadata_only=True, shared_namespaces=()),
    WatchedKind("v1", "ConfigMap", metadata_only=True, shared_namespaces=(HOME,)),
    WatchedKind("v1", "ServiceAccount", metadata_only=True, shared_namespaces=()),
    WatchedKind("v1", "ResourceQuota", shared_namespaces=()),
    WatchedKind("coordination.k8s.io/v1", "Lease", place=HOME),
    WatchedKind("v1", "Node", namespaced=False),
    WatchedKind("v1", "PersistentVolume", namespaced=False, extra=True),
    WatchedKind("v1", "Namespace", namespaced=False),
    WatchedKind("apps/v1", "Deployment"),
    WatchedKind("apps/v1", "StatefulSet"),
    WatchedKind("apps/v1", "DaemonSet"),
    WatchedKind("apps/v1", "ReplicaSet", shared_namespaces=()),
    WatchedKind("batch/v1", "Job", shared_namespaces=()),
    WatchedKind("discovery.k8s.io/v1", "EndpointSlice"),
    WatchedKind("networking.k8s.io/v1", "Ingress"),
    WatchedKind("networking.k8s.io/v1", "IngressClass", namespaced=False),
    WatchedKind("networking.k8s.io/v1", "NetworkPolicy", extra=True, shared_namespaces=()),
    WatchedKind("storage.k8s.io/v1", "StorageClass", namespaced=False),
    WatchedKind("apiextensions.k8s.io/v1", "CustomResourceDefinition", namespaced=False),
    WatchedKind(_ADMISSION, "ValidatingWebhookConfiguration", namespaced=False),
    WatchedKind(_ADMISSION, "MutatingWebhookConfiguration", namespaced=False),
    WatchedKind(AMBASSADOR_API, "Mapping"),
    WatchedKind(AMBASSADOR_API, "TCPMapping"),
    WatchedKind(AMBASSADOR_API, "Host"),
    WatchedKind(AMBASSADOR_API, "Listener"),
    *(WatchedKind(GATEWAY_API, kind, extra=True) for kind in GATEWAY_API_ROUTES),
    WatchedKind("helm.toolkit.fluxcd.io/v2", "HelmRelease"),
    WatchedKind("monitoring.coreos.com/v1", "Prometheus", extra=True),
    WatchedKind("monitoring.coreos.com/v1", "ServiceMonitor", extra=True),
    WatchedKind("monitoring.coreos.com/v1", "PrometheusRule", extra=True),
)

#: Flux's Kustomizations are not watched, but every snapshot lists them once
KUSTOMIZATIONS = WatchedKind(KUSTOMIZE_API, "Kustomization")

API_VERSION = {watched.kind: watched.api_version for watched in KINDS}


_META = (
    "name",
    "generateName",
    "namespace",
    "uid",
    "resourceVersion",
    "labels",
    "creationTimestamp",
    "deletionTimestamp",
    "generation",
    "finalizers",
)
_EVENT = (
    "involvedObject",
    "reason",
    "message",
    "type",
    "count",
    "lastTimestamp",
    "eventTime",
    "series",
    "source",
    "reportingComponent",
)
_DAMAGE_MARKS = (PEER_STATE, PEER_STATE_EVIDENCE, LOST_DATA)
#: of these annotations of a claim, only their presence is kept
_CLAIM_HISTORY = (FINGERPRINT, RESTORED, RESTORED_FROM)
_ANNOTATIONS = frozenset(
    {TRACKING, OWED, volume_marks.ANNOTATION, FAILED_CHECKS, "storageclass.kubernetes.io/is-default-class"}
)
_POD = (
    "schedulerName",
    "schedulingGates",
    "imagePullSecrets",
    "nodeName",
    "serviceAccountName",
    "volumes",
    "containers",
    "initContainers",
    "restartPolicy",
    "nodeSelector",
)
_POD_STATUS = ("phase", "conditions", "containerStatuses", "initContainerStatuses", "reason", "message", "startTime")
_VOLUME_SOURCES = frozenset({"persistentVolumeClaim", "secret", "configMap", "hostPath"})
_INVOLVED_OBJECT_FIELDS = ("kind", "name", "namespace", "uid", "fieldPath")
#: non-secret environment variables that show which service a pod connects to
_ENV = frozenset({"VAULT_ADDR", "vault_address"})

#: arguments that define which DNS records an external-dns instance owns
_SCOPE_ARGUMENTS = frozenset({"--txt-owner-id", "--domain-filter"})
#: arguments that make external-dns or an ingress controller ignore objects
_FILTER_ARGUMENT = re.compile(
    r"--(?:dry-run(?:=true)?|(?:(?:annotation|label|service-type)-filter|exclude-domains|(?:watch-)?namespace(?:-whitelist|-blacklist)?)=.{1,200})$"
)


def reduce_object(obj: MutableObject) -> MutableObject:
    """Strip the fields that no diagnosis rule reads from an object, in place.

    Secret and ConfigMap values are always removed.
    """
    view = KubeObject(obj)
    annotations = {intern(key): value for key, value in view.annotations.items() if _is_kept_annotation(view, key)}
    if view.kind == "PersistentVolumeClaim":
        annotations |= {key: view.annotations[key] for key in _DAMAGE_MARKS if key in view.annotations}
        annotations |= {key: "" for key in _CLAIM_HISTORY if key in view.annotations}
    _reduce_metadata(obj)
    if annotations:
        obj["metadata"]["annotations"] = annotations
    if view.kind in _REDUCERS:
        _REDUCERS[view.kind](obj)
    return obj


def _is_kept_annotation(obj: KubeObject, key: str) -> bool:
    """Return whether to keep an annotation.

    Services and routes keep the annotations that define their DNS names, IngressClass and health probes.
    """
    if key == RELEASE_ANNOTATION:
        return FLUX_NAME in obj.labels
    if key.startswith((BACKED_UP, LINK_TEST)):
        return True
    is_routing = key.startswith(("external-dns.", "kubernetes.io/ingress.class")) or "health-probe" in key
    return key in _ANNOTATIONS or (is_routing and obj.kind in {"Service", "Ingress", "Host", "Mapping"})


def _reduce_metadata(obj: MutableObject) -> None:
    meta = get_mutable(obj, "metadata")
    owners = KubeObject(obj).owners
    _keep_fields(meta, _META)
    if owners:
        meta["ownerReferences"] = [{key: owner.get(key) for key in ("kind", "name", "controller")} for owner in owners]


#: non-secret fields that link objects of other kinds to a network's objects
_LINKS = ("dnsName", "group", "secretName", "service", "signerName", "targetNamespace", "type", "username", "version")
#: fields that refer to another object; they can also hold a template with values, so only the `_REFERENCE` keys are
#: kept
_REFERENCES = ("chartRef", "destination", "secretStoreRef", "sourceRef", "target")
_REFERENCE = ("kind", "name", "namespace")


def reduce_related(obj: MutableObject) -> MutableObject:
    """Strip an object of any kind down to its metadata, status and links to other objects, in place."""
    _reduce_metadata(obj)
    _keep_fields(obj, ("apiVersion", "kind", "metadata", "spec", "status"))
    _keep_links(get_mutable(obj, "spec"))
    for field in ("certificate", "inventory"):
        get_mutable(obj, "status").pop(field, None)
    return obj


def _keep_links(spec: MutableObject, *other_fields: str) -> None:
    _keep_fields(spec, (*_LINKS, *_REFERENCES, *other_fields))
    for field in _REFERENCES:
        if isinstance(spec.get(field), dict):
            _keep_fields(spec[field], _REFERENCE)


def reduce_to_identity(obj: MutableObject) -> MutableObject:
    """Strip an object down to the identifying fields that the watch needs, in place."""
    _keep_fields(get_mutable(obj, "metadata"), ("name", "namespace", "resourceVersion"))
    _keep_fields(obj, ("apiVersion", "kind", "metadata"))
    return obj


def is_definition_of(definition: KubeObject, api_version: str, kind: str) -> bool:
    """Return whether a CustomResourceDefinition defines the given kind, in any version."""
    return definition.spec.text("names", "kind") == kind and api_version.startswith(f"{definition.spec.text('group')}/")


def _keep_fields(tree: MutableObject, fields: tuple[str, ...]) -> None:
    """Keep only the given fields, in place.

    To save memory, the dict is rebuilt with shared keys and no spare capacity.
    """
    kept_fields = {field: tree[field] for field in fields if field in tree}
    tree.clear()
    tree.update(kept_fields)


def _list_mutable(tree: MutableObject, *fields: str) -> list[MutableObject]:
    """Return the items of the given list fields, so that they can be modified in place."""
    return [item for field in fields for item in tree.get(field) or ()]


def _reduce_pod(obj: MutableObject) -> None:
    spec = get_mutable(obj, "spec")
    status = get_mutable(obj, "status")
    if spec.get("schedulerName") == "default-scheduler":
        del spec["schedulerName"]
    # with hostNetwork, ClusterFirst behaves like Default
    dns_policy = spec.get("dnsPolicy", "ClusterFirst")
    uses_node_resolver = dns_policy == "Default" or (dns_policy == "ClusterFirst" and spec.get("hostNetwork"))
    _keep_fields(spec, _POD)
    if uses_node_resolver:
        spec["dnsPolicy"] = "Default"
    spec["volumes"] = [volume for volume in _list_mutable(spec, "volumes") if _VOLUME_SOURCES & volume.keys()]
    unready_containers = {entry.name for entry in Pod(obj).all_statuses if not entry.is_ready}
    for container in _list_mutable(spec, "containers", "initContainers"):
        _reduce_container(container, is_unready=container.get("name") in unready_containers)
    _reduce_pod_status(status)


def _reduce_container(container: MutableObject, *, is_unready: bool) -> None:
    variables = _list_mutable(container, "env")
    mounts = _list_mutable(container, "volumeMounts")
    environment = [variable for variable in variables if variable.get("name") in _ENV and "value" in variable]
    if "/external-dns" in str(
        container.get("image")
    ):  # the remedy for a missing external-dns Secret needs the key's name
        environment += [variable for variable in variables if "secretKeyRef" in get_mutable(variable, "valueFrom")]
    _keep_fields(container, ("name", "image", "resources", "ports", "envFrom"))
    if environment:
        container["env"] = environment
    if mounts and is_unready:  # the mounts show which volume should provide a missing file
        container["volumeMounts"] = list(map(_reduce_mount, mounts))


def _reduce_pod_status(status: MutableObject) -> None:
    _keep_fields(status, _POD_STATUS)
    for entry in _list_mutable(status, "containerStatuses", "initContainerStatuses"):
        _keep_fields(entry, ("name", "image", "imageID", "state", "lastState", "ready", "started", "restartCount"))
    for condition in _list_mutable(status, "conditions"):
        _keep_fields(condition, ("type", "status", "reason", "message", "lastTransitionTime"))
        condition["type"] = intern(str(condition.get("type")))


def _reduce_mount(mount: MutableObject) -> MutableObject:
    return {field: intern(str(mount[field])) for field in ("name", "mountPath", "subPath") if mount.get(field)}


def _reduce_event(obj: MutableObject) -> None:
    _keep_fields(obj, ("apiVersion", "kind", "metadata", *_EVENT))
    _keep_fields(obj["metadata"], ("name", "namespace", "resourceVersion"))
    subject = get_mutable(obj, "involvedObject")
    _keep_fields(subject, _INVOLVED_OBJECT_FIELDS)
    for field in ("kind", "namespace"):
        if field in subject:
            subject[field] = intern(str(subject[field]))
    for field in ("reason", "type", "reportingComponent"):
        if obj.get(field):
            obj[field] = intern(str(obj[field]))
        else:
            obj.pop(field, None)
    component = JsonView(obj.pop("source", None)).text("component")
    if component:
        obj["source"] = {"component": intern(component)}


def _reduce_workload(obj: MutableObject) -> None:
    """Keep only a workload's counts, selector, claim templates and ServiceAccount, and a StatefulSet's images."""
    spec = get_mutable(obj, "spec")
    pod = PodSpec(get_mutable(spec, "template", "spec"))
    _keep_fields(
        spec,
        (
            "replicas",
            "selector",
            "serviceName",
            "volumeClaimTemplates",
            "updateStrategy",
            "backoffLimit",
            "activeDeadlineSeconds",
            "suspend",
            "completions",
            "podManagementPolicy",
            "progressDeadlineSeconds",
            "paused",
        ),
    )
    spec["serviceAccountName"] = pod.get("serviceAccountName")
    if obj["kind"] == "StatefulSet":
        spec["images"] = {container.name: container.image for container in pod.containers}
    scope = _read_scope_settings(pod)
    if scope:
        spec["told"] = scope
    filters = [argument for argument in _list_arguments(pod) if _FILTER_ARGUMENT.match(argument)]
    if filters:
        spec["filters"] = filters


def _read_scope_settings(pod: PodSpec) -> dict[str, str]:
    """Return the settings that determine which routes or DNS records a gateway or external-dns instance owns."""
    variables = {one.text("name"): one.text("value") for container in pod.containers for one in container.env}
    settings = {"AMBASSADOR_ID": variables["AMBASSADOR_ID"]} if variables.get("AMBASSADOR_ID") else {}
    for argument in _list_arguments(pod):
        name, equals, value = argument.partition("=")
        if equals and name in _SCOPE_ARGUMENTS:
            settings[name] = f"{settings.get(name, '')},{value}".strip(",")
    return settings


def _list_arguments(pod: PodSpec) -> list[str]:
    return [word for container in pod.containers for word in (*container.texts("command"), *container.texts("args"))]


def _reduce_helm_release(obj: MutableObject) -> None:
    """Keep only a HelmRelease's name and chart, because its values and patches may contain passwords."""
    _keep_links(get_mutable(obj, "spec"), "chart", "releaseName", "suspend")


def _reduce_monitoring(obj: MutableObject) -> None:
    """Keep only the selectors of a monitoring object, because Prometheus and ServiceMonitor targets may contain tokens."""
    _keep_fields(
        get_mutable(obj, "spec"),
        ("serviceMonitorNamespaceSelector", "serviceMonitorSelector", "ruleNamespaceSelector", "ruleSelector"),
    )


def _reduce_mapping(obj: MutableObject) -> None:
    """Remove the headers of a Mapping, which may contain tokens."""
    for field in ("add_request_headers", "add_response_headers", "headers", "regex_headers"):
        get_mutable(obj, "spec").pop(field, None)


def _reduce_volume(obj: MutableObject) -> None:
    """Keep only a PersistentVolume's claim, node affinity, StorageClass and reclaim policy."""
    _keep_fields(
        get_mutable(obj, "spec"), ("claimRef", "nodeAffinity", "storageClassName", "persistentVolumeReclaimPolicy")
    )
    _keep_fields(get_mutable(obj, "spec", "claimRef"), ("namespace", "name", "uid"))


def _reduce_storage_class(obj: MutableObject) -> None:
    obj.pop("parameters", None)  # some drivers put passwords in the parameters


def _reduce_definition(obj: MutableObject) -> None:
    spec = KubeObject(obj).spec
    versions = [{"name": version.get("name"), "served": version.get("served")} for version in spec.parts("versions")]
    obj["spec"] = {"group": spec.get("group"), "names": spec.get("names"), "versions": versions}
    strategy = spec.text("conversion", "strategy")
    if strategy:
        service = spec.value("conversion", "webhook", "clientConfig", "service")
        obj["spec"]["conversion"] = {"strategy": strategy, "service": service}


def _reduce_webhooks(obj: MutableObject) -> None:
    for hook in _list_mutable(obj, "webhooks"):
        service = get_mutable(hook, "clientConfig").get("service")
        _keep_fields(hook, ("name", "failurePolicy", "rules", "namespaceSelector", "objectSelector"))
        hook["service"] = service


def _remove_values(obj: MutableObject) -> None:
    for field in ("data", "binaryData", "stringData"):
        obj.pop(field, None)


_REDUCERS: dict[str, Callable[[MutableObject], None]] = {
    "Pod": _reduce_pod,
    "Event": _reduce_event,
    **dict.fromkeys(("Deployment", "StatefulSet", "DaemonSet", "Job", "ReplicaSet"), _reduce_workload),
    "StorageClass": _reduce_storage_class,
    "PersistentVolume": _reduce_volume,
    "Mapping": _reduce_mapping,
    "Prometheus": _reduce_monitoring,
    "ServiceMonitor": _reduce_monitoring,
    "PrometheusRule": _reduce_monitoring,
    "CustomResourceDefinition": _reduce_definition,
    "ValidatingWebhookConfiguration": _reduce_webhooks,
    "MutatingWebhookConfiguration": _reduce_webhooks,
    "HelmRelease": _reduce_helm_release,
    "Secret": _remove_values,
    "ConfigMap": _remove_values,
}
