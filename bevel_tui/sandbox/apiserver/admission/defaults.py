"""Sets the default values that Kubernetes sets for each kind.

An object that a client reads back or reapplies must look as it would on a real server, so this module covers the
defaults that clients see and compare, and no others. All functions modify their argument in place, so it must not be
shared.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterable

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object, Workload, get_mutable
from bevel_tui.sandbox.apiserver.admission.pod_defaults import (
    fill_pod,
    fill_pod_spec,
    quality_of_service,
    set_missing,
)
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, invalid, invalid_value
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.apiserver.schema import Type

DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"


def fill_defaults(kind: Kind, obj: MutableObject, old: MutableObject | None) -> None:
    """Set the default values in `obj`. For an update, `old` is the stored object."""
    if kind.custom:
        _fill_schema_defaults(obj, kind.type)
        return
    set_missing(obj, **_TOP_LEVEL_DEFAULTS.get(kind.resource, {}))
    if kind.resource in _SPEC_DEFAULTS:
        set_missing(obj.setdefault("spec", {}), **_SPEC_DEFAULTS[kind.resource])
    if kind.resource in _SPEC_RULES:
        _SPEC_RULES[kind.resource](obj.setdefault("spec", {}))
    if kind.resource in _RULES:
        _RULES[kind.resource](obj)
    if kind.resource == "jobs.batch":
        _fill_job_selector(obj, old)
    if old is None and kind.resource in _INITIAL_STATUS:
        obj["status"] = _INITIAL_STATUS[kind.resource](obj)


def _fill_schema_defaults(value: object, type_: Type) -> None:
    """Set the defaults from a CRD's schema."""
    if isinstance(value, dict):
        for name in type_.names:
            field = type_.field(name)
            if field is None or name == "metadata":
                continue
            if name not in value and field.default is not None:
                value[name] = field.default
            if name in value:
                _fill_schema_defaults(value[name], field)
        if type_.shape == "map":
            for item in value.values():
                _fill_schema_defaults(item, type_.element)
    elif isinstance(value, list) and type_.shape == "list":
        for item in value:
            _fill_schema_defaults(item, type_.element)


# ---------------------------------------------------------------- workloads


def _fill_template(spec: MutableObject) -> None:
    template = spec.setdefault("template", {})
    template.setdefault("metadata", {})
    if template["metadata"].get("creationTimestamp") is None:
        template["metadata"].pop("creationTimestamp", None)
    fill_pod_spec(template.setdefault("spec", {}))


def _fill_strategy(spec: MutableObject, field: str, **rolling_update: object) -> None:
    """Default the update strategy to RollingUpdate with the given parameters."""
    set_missing(spec, **{field: {}})
    set_missing(spec[field], type="RollingUpdate")
    if spec[field]["type"] == "RollingUpdate":
        set_missing(spec[field], rollingUpdate={})
        set_missing(spec[field]["rollingUpdate"], **rolling_update)


def _fill_deployment(spec: MutableObject) -> None:
    set_missing(spec, replicas=1, revisionHistoryLimit=10, progressDeadlineSeconds=600)
    _fill_strategy(spec, "strategy", maxSurge="25%", maxUnavailable="25%")
    _fill_template(spec)


def _fill_stateful_set(spec: MutableObject) -> None:
    set_missing(spec, replicas=1, revisionHistoryLimit=10, podManagementPolicy="OrderedReady")
    _fill_strategy(spec, "updateStrategy", partition=0)
    set_missing(spec, persistentVolumeClaimRetentionPolicy={}, serviceName="")
    set_missing(spec["persistentVolumeClaimRetentionPolicy"], whenDeleted="Retain", whenScaled="Retain")
    for claim in spec.get("volumeClaimTemplates") or ():
        set_missing(claim, apiVersion="v1", kind="PersistentVolumeClaim", status={"phase": "Pending"})
        set_missing(claim.setdefault("spec", {}), volumeMode="Filesystem")
    _fill_template(spec)


def _fill_daemon_set(spec: MutableObject) -> None:
    set_missing(spec, revisionHistoryLimit=10)
    _fill_strategy(spec, "updateStrategy", maxSurge=0, maxUnavailable=1)
    _fill_template(spec)


def _fill_job(spec: MutableObject) -> None:
    if spec.get("completions") is None and spec.get("parallelism") is None:
        spec["completions"] = 1
    set_missing(
        spec,
        parallelism=1,
        backoffLimit=6,
        completionMode="NonIndexed",
        suspend=False,
        manualSelector=False,
        podReplacementPolicy="TerminatingOrFailed",
    )
    _fill_job_template(spec)


def _fill_job_template(spec: MutableObject) -> None:
    """Set the defaults in a Job's pod template, except for the restart policy.

    Jobs have no default restart policy, so a missing value must stay missing and fail validation.
    """
    pod = spec.setdefault("template", {}).setdefault("spec", {})
    restart_policy = pod.get("restartPolicy")
    _fill_template(spec)
    if restart_policy is None:
        pod.pop("restartPolicy", None)


def _fill_job_selector(obj: MutableObject, old: MutableObject | None) -> None:
    """Generate the selector and the pod labels that link a Job to its pods, based on the Job's UID."""
    spec = obj["spec"]
    if old is not None:
        # an apply that omits the generated values must not remove them
        template = Workload(old).template.labels
        generated = {k: v for k, v in template.items() if k.endswith(("controller-uid", "job-name"))}
        spec["template"]["metadata"].setdefault("labels", {})
        for key, value in generated.items():
            spec["template"]["metadata"]["labels"].setdefault(key, value)
        set_missing(spec, selector=old["spec"].get("selector"))
        return
    if spec.get("manualSelector"):
        return
    uid = obj["metadata"]["uid"]
    name = obj["metadata"]["name"]
    labels = spec["template"]["metadata"].setdefault("labels", {})
    labels |= {
        "batch.kubernetes.io/controller-uid": uid,
        "batch.kubernetes.io/job-name": name,
        "controller-uid": uid,
        "job-name": name,
    }
    set_missing(spec, selector={"matchLabels": {"batch.kubernetes.io/controller-uid": uid}})


def _fill_cron_job(spec: MutableObject) -> None:
    set_missing(spec, concurrencyPolicy="Allow", suspend=False, successfulJobsHistoryLimit=3, failedJobsHistoryLimit=1)
    job_spec = spec.setdefault("jobTemplate", {}).setdefault("spec", {})
    _fill_job_template(job_spec)


# ---------------------------------------------------------------- other kinds


def _fill_service(obj: MutableObject) -> None:
    spec = obj.setdefault("spec", {})
    set_missing(spec, type="ClusterIP", sessionAffinity="None")
    if spec["sessionAffinity"] == "ClientIP":
        set_missing(spec, sessionAffinityConfig={"clientIP": {"timeoutSeconds": 10800}})
    for port in spec.get("ports") or ():
        set_missing(port, protocol="TCP", targetPort=port.get("port"))
    if spec["type"] == "ExternalName":
        return
    set_missing(spec, internalTrafficPolicy="Cluster", ipFamilies=["IPv4"], ipFamilyPolicy="SingleStack")
    if spec["type"] in {"NodePort", "LoadBalancer"}:
        set_missing(spec, externalTrafficPolicy="Cluster")
    else:
        spec.pop("externalTrafficPolicy", None)
    if spec["type"] == "LoadBalancer":
        set_missing(spec, allocateLoadBalancerNodePorts=True)
    else:
        spec.pop("allocateLoadBalancerNodePorts", None)
        if "status" in obj:  # only a LoadBalancer Service keeps its external address
            obj["status"] = {**obj["status"], "loadBalancer": {}}


def _fill_secret(obj: MutableObject) -> None:
    set_missing(obj, type="Opaque")
    for key, value in (obj.pop("stringData", None) or {}).items():
        obj.setdefault("data", {})[key] = base64.b64encode(value.encode()).decode()


def _fill_namespace(obj: MutableObject) -> None:
    obj["metadata"].setdefault("labels", {})["kubernetes.io/metadata.name"] = obj["metadata"].get("name", "")
    set_missing(obj.setdefault("spec", {}), finalizers=["kubernetes"])


def _fill_binding(obj: MutableObject) -> None:
    set_missing(obj.setdefault("roleRef", {}), apiGroup="rbac.authorization.k8s.io")
    for subject in obj.get("subjects") or ():
        if subject.get("kind") != "ServiceAccount":
            set_missing(subject, apiGroup="rbac.authorization.k8s.io")


def _drop_empty_rules(role: MutableObject) -> None:
    """Store an empty list of rules like a missing one, because protobuf cannot tell them apart."""
    if not role.get("rules"):
        role.pop("rules", None)


def _fill_network_policy(spec: MutableObject) -> None:
    set_missing(spec, policyTypes=["Ingress", "Egress"] if spec.get("egress") else ["Ingress"])
    for rule in (*(spec.get("ingress") or ()), *(spec.get("egress") or ())):
        for port in rule.get("ports") or ():
            set_missing(port, protocol="TCP")


def _fill_crd(spec: MutableObject) -> None:
    names = spec.setdefault("names", {})
    set_missing(names, singular=str(names.get("kind", "")).lower(), listKind=f"{names.get('kind', '')}List")
    set_missing(spec, conversion={"strategy": "None"})


def _fill_limit_range(obj: MutableObject) -> None:
    """Derive a LimitRange's container defaults from its bounds [kubernetes: pkg/apis/core/v1/defaults.go]."""
    for limit in get_mutable(obj, "spec").get("limits") or ():
        if limit.get("type") != "Container":
            continue
        bounds = JsonView(limit)
        default_limits = {**bounds.mapping("max"), **bounds.mapping("default")}
        default_requests = {**bounds.mapping("min"), **default_limits, **bounds.mapping("defaultRequest")}
        limit.update(
            {
                name: values
                for name, values in (("default", default_limits), ("defaultRequest", default_requests))
                if values
            }
        )


#: resource -> constant defaults for its `spec`
_SPEC_DEFAULTS: dict[str, dict[str, object]] = {
    "persistentvolumeclaims": {"volumeMode": "Filesystem"},
    "persistentvolumes": {"volumeMode": "Filesystem", "persistentVolumeReclaimPolicy": "Retain"},
    "horizontalpodautoscalers.autoscaling": {"minReplicas": 1},
    "replicasets.apps": {"replicas": 1},
}
#: resource -> constant defaults for its top-level fields
_TOP_LEVEL_DEFAULTS: dict[str, dict[str, object]] = {
    "storageclasses.storage.k8s.io": {"reclaimPolicy": "Delete", "volumeBindingMode": "Immediate"},
    "priorityclasses.scheduling.k8s.io": {"preemptionPolicy": "PreemptLowerPriority"},
}
_SPEC_RULES: dict[str, Callable[[MutableObject], None]] = {
    "deployments.apps": _fill_deployment,
    "statefulsets.apps": _fill_stateful_set,
    "daemonsets.apps": _fill_daemon_set,
    "replicasets.apps": _fill_template,
    "jobs.batch": _fill_job,
    "cronjobs.batch": _fill_cron_job,
    "networkpolicies.networking.k8s.io": _fill_network_policy,
    "customresourcedefinitions.apiextensions.k8s.io": _fill_crd,
}
_RULES: dict[str, Callable[[MutableObject], None]] = {
    "pods": fill_pod,
    "services": _fill_service,
    "secrets": _fill_secret,
    "namespaces": _fill_namespace,
    "limitranges": _fill_limit_range,
    "roles.rbac.authorization.k8s.io": _drop_empty_rules,
    "clusterroles.rbac.authorization.k8s.io": _drop_empty_rules,
    "rolebindings.rbac.authorization.k8s.io": _fill_binding,
    "clusterrolebindings.rbac.authorization.k8s.io": _fill_binding,
}
_INITIAL_STATUS: dict[str, Callable[[MutableObject], MutableObject]] = {
    "pods": lambda obj: {"phase": "Pending", "qosClass": quality_of_service(obj)},
    "namespaces": lambda _: {"phase": "Active"},
    # conditions is null rather than absent, because clients that iterate over it need the key
    "customresourcedefinitions.apiextensions.k8s.io": lambda obj: {
        "acceptedNames": {"kind": "", "plural": ""},
        "conditions": None,
        "storedVersions": [v["name"] for v in obj["spec"].get("versions") or () if v.get("storage")],
    },
    "persistentvolumeclaims": lambda _: {"phase": "Pending"},
    "persistentvolumes": lambda _: {"phase": "Pending"},
    "services": lambda _: {"loadBalancer": {}},
    "ingresses.networking.k8s.io": lambda _: {"loadBalancer": {}},
    **dict.fromkeys(("deployments.apps", "jobs.batch", "cronjobs.batch", "resourcequotas"), lambda _: {}),
    "statefulsets.apps": lambda _: {"availableReplicas": 0, "replicas": 0},
    "daemonsets.apps": lambda _: {
        "currentNumberScheduled": 0,
        "desiredNumberScheduled": 0,
        "numberMisscheduled": 0,
        "numberReady": 0,
    },
    "replicasets.apps": lambda _: {"replicas": 0},
}


NODE_PORTS = range(30000, 32768)
_OUT_OF_RANGE = "provided port is not in the valid range. The range of valid ports is 30000-32767"


def allocate_addresses(service: MutableObject, old: MutableObject | None, services: Iterable[MutableObject]) -> None:
    """Allocate a Service's cluster IP (in 10.96.0.0/16) and node ports.

    Raise ApiRefusal(422) if the cluster IP was changed, or if a requested node port is taken or out of range.
    """
    spec = service["spec"]
    other_services = [s for s in services if s["metadata"]["uid"] != service["metadata"]["uid"]]
    old_spec = KubeObject(old).spec
    if spec["type"] == "ExternalName":
        for key in ("clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"):
            spec.pop(key, None)
        return
    old_address = old_spec.get("clusterIP")
    if old_address and not spec.get("clusterIP"):
        spec["clusterIP"] = old_address
    if old_address and old_address != spec["clusterIP"] and old_spec.get("type") != "ExternalName":
        raise _build_invalid_value_error(service, "spec.clusterIPs[0]", [spec["clusterIP"]], "may not change once set")
    if not spec.get("clusterIP"):
        taken_addresses = {s["spec"].get("clusterIP") for s in other_services}
        spec["clusterIP"] = _choose_address(taken_addresses, service["metadata"]["uid"])
    spec["clusterIPs"] = [spec["clusterIP"]]
    _allocate_node_ports(service, old_spec, other_services)


def _choose_address(taken_addresses: set[object], uid: str) -> str:
    start = int(uid.replace("-", "")[:8], 16)
    for step in range(65000):
        number = (start + step) % 65000 + 256  # the first addresses are reserved for Kubernetes
        address = f"10.96.{number // 256}.{number % 256}"
        if address not in taken_addresses and number % 256 not in {0, 255} and number < 65536:
            return address
    raise AssertionError("no cluster IP is left: the limit is about 65,000 Services")


def _allocate_node_ports(service: MutableObject, old_spec: Object, other_services: list[MutableObject]) -> None:
    spec = service["spec"]
    needs_node_ports = spec["type"] == "NodePort" or (
        spec["type"] == "LoadBalancer" and spec.get("allocateLoadBalancerNodePorts", True)
    )
    if not needs_node_ports:
        if spec["type"] == "ClusterIP":
            for port in spec.get("ports") or ():
                port.pop("nodePort", None)
        return
    taken_ports = {p.get("nodePort") for s in other_services for p in s["spec"].get("ports") or ()}
    previous_node_ports = {(p.get("port"), p.get("protocol")): p.get("nodePort") for p in old_spec.get("ports") or ()}
    ports = spec.get("ports") or []
    for n, port in enumerate(ports):
        number = port.get("nodePort") or previous_node_ports.get((port.get("port"), port.get("protocol")))
        if number:
            if number not in NODE_PORTS:
                raise _build_invalid_value_error(service, f"spec.ports[{n}].nodePort", number, _OUT_OF_RANGE)
            if number in taken_ports:
                raise _build_invalid_value_error(
                    service, f"spec.ports[{n}].nodePort", number, "provided port is already allocated"
                )
            port["nodePort"] = number
            taken_ports.add(number)
    start = int(service["metadata"]["uid"].replace("-", "")[-8:], 16)
    for n, port in enumerate(ports):
        if not port.get("nodePort"):
            free = (NODE_PORTS[(start + n + i) % len(NODE_PORTS)] for i in range(len(NODE_PORTS)))
            port["nodePort"] = next(number for number in free if number not in taken_ports)
            taken_ports.add(port["nodePort"])


def _build_invalid_value_error(service: Object, field: str, value: object, why: str) -> ApiRefusal:
    return invalid("Service", "", service["metadata"]["name"], [invalid_value(field, value, why)])
