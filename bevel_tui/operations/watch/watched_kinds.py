"""Kinds in a snapshot, with one list-and-watch per kind and cluster, and the fields of their objects that are kept.

Diagnosis reads only some fields. The others are removed in place, before an object is stored. Bevel's pods contain
whole shell scripts in their arguments, and with thousands of pods these would fill the memory. The complete object is
read again when the user wants to see it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from sys import intern
from typing import NamedTuple

from bevel_tui.plan.running.running_values import FLUX_NAME
from bevel_tui.records.argocd import TRACKING
from bevel_tui.records.gateways.facts import AMBASSADOR_API, GATEWAY_API, GATEWAY_API_ROUTES
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import MutableObject, get_annotations, get_labels, get_mutable


class WatchedKind(NamedTuple):
    """One watched kind.

    `metadata_only`: the server sends only the metadata, so that values of Secrets are not transferred. `optional`: the
    cluster may lack the kind. `place`: the only relevant namespace. `extra`: the kind only helps to explain problems,
    so missing permissions are not reported.
    """

    api_version: str
    kind: str
    namespaced: bool = True
    metadata_only: bool = False
    optional: bool = False
    place: str | None = None
    extra: bool = False


#: annotation of Helm with the name of the release; kept on objects of Flux, whose records may be in another namespace
HELM_RELEASE = "meta.helm.sh/release-name"
_ADMISSION = "admissionregistration.k8s.io/v1"

KINDS: tuple[WatchedKind, ...] = (
    WatchedKind("v1", "Pod"),
    WatchedKind("v1", "Event"),
    WatchedKind("v1", "Service"),
    WatchedKind("v1", "PersistentVolumeClaim"),
    WatchedKind("v1", "Secret", metadata_only=True),
    WatchedKind("v1", "ConfigMap", metadata_only=True),
    WatchedKind("v1", "ServiceAccount", metadata_only=True),
    WatchedKind("v1", "ResourceQuota"),
    WatchedKind("coordination.k8s.io/v1", "Lease", place=HOME),
    WatchedKind("v1", "Node", namespaced=False),
    WatchedKind("v1", "PersistentVolume", namespaced=False, extra=True),
    WatchedKind("v1", "Namespace", namespaced=False),
    WatchedKind("apps/v1", "Deployment"),
    WatchedKind("apps/v1", "StatefulSet"),
    WatchedKind("apps/v1", "DaemonSet"),
    WatchedKind("apps/v1", "ReplicaSet"),
    WatchedKind("batch/v1", "Job"),
    WatchedKind("discovery.k8s.io/v1", "EndpointSlice"),
    WatchedKind("networking.k8s.io/v1", "Ingress"),
    WatchedKind("networking.k8s.io/v1", "IngressClass", namespaced=False),
    WatchedKind("networking.k8s.io/v1", "NetworkPolicy", extra=True),
    WatchedKind("storage.k8s.io/v1", "StorageClass", namespaced=False),
    WatchedKind("apiextensions.k8s.io/v1", "CustomResourceDefinition", namespaced=False),
    WatchedKind(_ADMISSION, "ValidatingWebhookConfiguration", namespaced=False, optional=True),
    WatchedKind(_ADMISSION, "MutatingWebhookConfiguration", namespaced=False, optional=True),
    WatchedKind(AMBASSADOR_API, "Mapping", optional=True),
    WatchedKind(AMBASSADOR_API, "TCPMapping", optional=True),
    WatchedKind(AMBASSADOR_API, "Host", optional=True),
    WatchedKind(AMBASSADOR_API, "Listener", optional=True),
    *(WatchedKind(GATEWAY_API, kind, optional=True, extra=True) for kind in GATEWAY_API_ROUTES),
    WatchedKind("helm.toolkit.fluxcd.io/v2", "HelmRelease", optional=True),
    WatchedKind("monitoring.coreos.com/v1", "Prometheus", optional=True, extra=True),
    WatchedKind("monitoring.coreos.com/v1", "ServiceMonitor", optional=True, extra=True),
    WatchedKind("monitoring.coreos.com/v1", "PrometheusRule", optional=True, extra=True),
)

API_VERSION = {watched.kind: watched.api_version for watched in KINDS}


_META = (
    "name",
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
_ABOUT = ("kind", "name", "namespace", "uid", "fieldPath")
#: environment variables without secrets that show which service a pod connects to
_ENV = frozenset({"VAULT_ADDR", "vault_address"})

#: arguments that define the DNS records of an external-dns
_SCOPE_ARGUMENTS = frozenset({"--txt-owner-id", "--domain-filter"})
#: arguments with which external-dns or an ingress controller ignores objects
_FILTER_ARGUMENT = re.compile(
    r"--(?:dry-run(?:=true)?|(?:(?:annotation|label|service-type)-filter|exclude-domains|(?:watch-)?namespace(?:-whitelist|-blacklist)?)=.{1,200})$"
)


def reduce_object(obj: MutableObject) -> MutableObject:
    """Remove the fields of an object that no rule reads, in place. Values of Secrets and ConfigMaps are always removed."""
    kind = str(obj.get("kind") or "")
    annotations = get_annotations(obj)
    _keep_fields(get_mutable(obj, "metadata"), _META, owners=True)
    shrink = _SHRINK.get(kind)
    if shrink is not None:
        shrink(obj, annotations)
    if HELM_RELEASE in annotations and FLUX_NAME in get_labels(obj):
        kept_annotations = get_annotations(obj)
        obj["metadata"]["annotations"] = {**kept_annotations, HELM_RELEASE: intern(annotations[HELM_RELEASE])}
    if TRACKING in annotations:
        meta = obj["metadata"]
        meta["annotations"] = {**meta.get("annotations", {}), TRACKING: annotations[TRACKING]}
    return obj


#: fields of other kinds that link their objects to those of a network. None of them contains a secret
_LINKS = ("dnsName", "group", "secretName", "service", "signerName", "targetNamespace", "type", "username", "version")
#: fields that refer to another object. They may also have a template with values, so only `_REFERENCE` is kept of them
_REFERENCES = ("chartRef", "destination", "secretStoreRef", "sourceRef", "target")
_REFERENCE = ("kind", "name", "namespace")


def reduce_related(obj: MutableObject) -> MutableObject:
    """Remove everything except the metadata, the status and the links of an object of any kind, in place."""
    _keep_fields(get_mutable(obj, "metadata"), _META, owners=True)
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
    """Remove everything except the object's identity, which the watch needs, in place."""
    _keep_fields(get_mutable(obj, "metadata"), ("name", "namespace", "resourceVersion"))
    _keep_fields(obj, ("apiVersion", "kind", "metadata"))
    return obj


def _keep_fields(tree: MutableObject, fields: tuple[str, ...], *, owners: bool = False) -> None:
    """Keep only these fields, in place.

    The new dictionary shares its keys with other objects and has no spare capacity.
    """
    if owners and tree.get("ownerReferences"):
        tree["ownerReferences"] = [
            {field: owner.get(field) for field in ("kind", "name", "controller")} for owner in tree["ownerReferences"]
        ]
        fields = (*fields, "ownerReferences")
    kept_fields = {field: tree[field] for field in fields if field in tree}
    tree.clear()
    tree.update(kept_fields)


def _reduce_pod(obj: MutableObject, _: Mapping[str, str]) -> None:
    spec = get_mutable(obj, "spec")
    if spec.get("schedulerName") == "default-scheduler":
        del spec["schedulerName"]
    # on the node's network, ClusterFirst means the same as Default
    dns_policy = spec.get("dnsPolicy", "ClusterFirst")
    uses_node_resolver = dns_policy == "Default" or (dns_policy == "ClusterFirst" and spec.get("hostNetwork"))
    _keep_fields(
        spec,
        (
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
        ),
    )
    if uses_node_resolver:
        spec["dnsPolicy"] = "Default"
    status = get_mutable(obj, "status")
    unready_containers = {entry.get("name") for entry in _list_container_statuses(status) if not entry.get("ready")}
    for field in ("containers", "initContainers"):
        for container in spec.get(field) or ():
            environment = [e for e in container.get("env") or () if e.get("name") in _ENV and "value" in e]
            if "/external-dns" in str(
                container.get("image")
            ):  # the remedy for its missing Secret needs the name of the key
                environment += [e for e in container.get("env") or () if "secretKeyRef" in (e.get("valueFrom") or {})]
            # only a container with a problem needs its mounts, which tell who provides a missing file
            mounts = container.get("volumeMounts") if container.get("name") in unready_containers else None
            _keep_fields(container, ("name", "image", "resources", "ports", "envFrom"))
            if environment:
                container["env"] = environment
            if mounts:
                container["volumeMounts"] = [_reduce_mount(mount) for mount in mounts]
    spec["volumes"] = [
        volume
        for volume in spec.get("volumes") or ()
        if {"persistentVolumeClaim", "secret", "configMap", "hostPath"} & volume.keys()
    ]
    _keep_fields(
        status, ("phase", "conditions", "containerStatuses", "initContainerStatuses", "reason", "message", "startTime")
    )
    for field in ("containerStatuses", "initContainerStatuses"):
        for entry in status.get(field) or ():
            _keep_fields(entry, ("name", "image", "state", "lastState", "ready", "started", "restartCount"))
    for condition in status.get("conditions") or ():
        _keep_fields(condition, ("type", "status", "reason", "message", "lastTransitionTime"))
        condition["type"] = intern(str(condition.get("type")))


def _list_container_statuses(status: MutableObject) -> tuple[MutableObject, ...]:
    return (*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ()))


def _reduce_mount(mount: MutableObject) -> MutableObject:
    return {field: intern(str(mount[field])) for field in ("name", "mountPath", "subPath") if mount.get(field)}


def _reduce_event(obj: MutableObject, _: Mapping[str, str]) -> None:
    _keep_fields(obj, ("apiVersion", "kind", "metadata", *_EVENT))
    _keep_fields(obj["metadata"], ("name", "namespace", "resourceVersion"))
    _keep_fields(obj.get("involvedObject") or {}, _ABOUT)
    for field in ("kind", "namespace"):
        if field in (subject := obj.get("involvedObject") or {}):
            subject[field] = intern(str(subject[field]))
    for field in ("reason", "type", "reportingComponent"):
        if obj.get(field):
            obj[field] = intern(str(obj[field]))
        else:
            obj.pop(field, None)
    if component := (obj.pop("source", None) or {}).get("component"):
        obj["source"] = {"component": intern(str(component))}


def _reduce_workload(obj: MutableObject, _: Mapping[str, str]) -> None:
    """Keep the counts, the selector, the claim templates and the ServiceAccount of a workload."""
    spec = get_mutable(obj, "spec")
    pod = get_mutable(spec, "template", "spec")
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
    scope = _scope_settings(pod)
    if scope:
        spec["told"] = scope
    if filters := [argument for argument in _list_arguments(pod) if _FILTER_ARGUMENT.match(argument)]:
        spec["filters"] = filters


def _scope_settings(pod: MutableObject) -> dict[str, str]:
    """Return the settings of a gateway or external-dns that define which routes or DNS records belong to it."""
    settings: dict[str, str] = {}
    for container in pod.get("containers") or ():
        for entry in container.get("env") or ():
            if entry.get("name") == "AMBASSADOR_ID" and entry.get("value"):
                settings["AMBASSADOR_ID"] = str(entry["value"])
    for argument in _list_arguments(pod):
        name, equals, value = argument.partition("=")
        if equals and name in _SCOPE_ARGUMENTS:
            settings[name] = ",".join(part for part in (settings.get(name), value) if part)
    return settings


def _list_arguments(pod: MutableObject) -> list[str]:
    containers = pod.get("containers") or ()
    return [str(word) for each in containers for word in (*(each.get("command") or ()), *(each.get("args") or ()))]


def _reduce_helm_release(obj: MutableObject, _: Mapping[str, str]) -> None:
    """Keep the name and the chart of a HelmRelease. Its values and patches may contain passwords."""
    _keep_links(get_mutable(obj, "spec"), "chart", "releaseName", "suspend")


def _reduce_monitoring(obj: MutableObject, _: Mapping[str, str]) -> None:
    """Keep the selectors of a Prometheus. Its targets and those of a ServiceMonitor may contain tokens."""
    _keep_fields(
        get_mutable(obj, "spec"),
        ("serviceMonitorNamespaceSelector", "serviceMonitorSelector", "ruleNamespaceSelector", "ruleSelector"),
    )


def _reduce_mapping(obj: MutableObject, annotations: Mapping[str, str]) -> None:
    """Remove the headers of a Mapping, which may contain tokens."""
    _keep_routing_annotations(obj, annotations)
    for field in ("add_request_headers", "add_response_headers", "headers", "regex_headers"):
        get_mutable(obj, "spec").pop(field, None)


def _reduce_volume(obj: MutableObject, _: Mapping[str, str]) -> None:
    """Keep the claim of a volume and the nodes that can use it."""
    _keep_fields(get_mutable(obj, "spec"), ("claimRef", "nodeAffinity", "storageClassName"))
    _keep_fields(get_mutable(obj, "spec", "claimRef"), ("namespace", "name"))


def _reduce_storage_class(obj: MutableObject, annotations: Mapping[str, str]) -> None:
    obj.pop("parameters", None)  # some drivers take their passwords from them
    key = "storageclass.kubernetes.io/is-default-class"
    if key in annotations:
        obj["metadata"]["annotations"] = {key: annotations[key]}


def _keep_routing_annotations(obj: MutableObject, annotations: Mapping[str, str]) -> None:
    """Keep the annotations of Services and routes that define their DNS names, their IngressClass and their health probes."""
    routing_annotations = {
        key: value
        for key, value in annotations.items()
        if key.startswith(("external-dns.", "kubernetes.io/ingress.class")) or "health-probe" in key
    }
    if routing_annotations:
        obj["metadata"]["annotations"] = routing_annotations


def _reduce_definition(obj: MutableObject, _: Mapping[str, str]) -> None:
    spec = get_mutable(obj, "spec")
    conversion = (spec.get("conversion") or {}).get("strategy")
    versions = [{"name": v.get("name"), "served": v.get("served")} for v in spec.get("versions") or ()]
    webhook = ((spec.get("conversion") or {}).get("webhook") or {}).get("clientConfig", {}).get("service")
    obj["spec"] = {"group": spec.get("group"), "names": spec.get("names"), "versions": versions}
    if conversion:
        obj["spec"]["conversion"] = {"strategy": conversion, "service": webhook}


def _reduce_webhooks(obj: MutableObject, _: Mapping[str, str]) -> None:
    for hook in obj.get("webhooks") or ():
        service = (hook.get("clientConfig") or {}).get("service")
        _keep_fields(hook, ("name", "failurePolicy", "rules", "namespaceSelector", "objectSelector"))
        hook["service"] = service


def _remove_values(obj: MutableObject, _: Mapping[str, str]) -> None:
    for field in ("data", "binaryData", "stringData"):
        obj.pop(field, None)


_SHRINK: dict[str, Callable[[MutableObject, Mapping[str, str]], None]] = {
    "Pod": _reduce_pod,
    "Event": _reduce_event,
    **dict.fromkeys(("Deployment", "StatefulSet", "DaemonSet", "Job", "ReplicaSet"), _reduce_workload),
    "StorageClass": _reduce_storage_class,
    "PersistentVolume": _reduce_volume,
    "Service": _keep_routing_annotations,
    "Ingress": _keep_routing_annotations,
    "Host": _keep_routing_annotations,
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
