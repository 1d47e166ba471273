"""Checks the required fields and valid values of each kind, covering only rules that charts and users often break."""

from __future__ import annotations

import json
import re
from collections.abc import Callable

from bevel_tui.records.objects import ContainerSpec, JsonView, KubeObject, Object, Workload, matches_selector
from bevel_tui.sandbox.apiserver.admission.object_names import DNS_LABEL, LABEL_TEXT, check_labels, check_pattern
from bevel_tui.sandbox.apiserver.errors import Cause, invalid_value, required, too_long, unsupported
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.text.quantities import quantity

_CONFIG_KEY = re.compile(r"[-._a-zA-Z0-9]+")
_ENV_NAME = re.compile(r"[ -<>-~]+")


def check_body(kind: Kind, obj: Object) -> list[Cause]:
    rule = _CHECKS.get(kind.resource)
    return rule(KubeObject(obj)) if rule else []


def _check_workload(obj: KubeObject) -> list[Cause]:
    workload = Workload(obj)
    template = workload.template
    pod = workload.pod_spec
    causes = _check_not_negative(obj.spec, "spec", "replicas", "minReadySeconds", "revisionHistoryLimit")
    selector = obj.spec.part("selector")
    if not selector:
        causes.append(required("spec.selector"))
    if not selector or not matches_selector(selector, template.labels):
        labels = template.meta.value("labels")  # the message distinguishes null from an empty map
        causes.append(
            invalid_value("spec.template.metadata.labels", labels, "`selector` does not match template `labels`")
        )
    causes += check_labels(template.labels, "spec.template.labels")
    policy = pod.get("restartPolicy", "Always")
    if policy != "Always":
        causes.append(unsupported("spec.template.spec.restartPolicy", policy, ["Always"]))
    if obj.kind == "StatefulSet":
        # the claim templates also provide volumes for the pods
        volume_names = {volume.get("name") for volume in pod.volumes}
        claims = [{"name": claim.name} for claim in workload.claim_templates if claim.name not in volume_names]
        return causes + pod_spec({**pod, "volumes": [*pod.volumes, *claims]}, "spec.template.spec")
    return causes + pod_spec(pod, "spec.template.spec")


def _check_not_negative(spec: Object, field: str, *names: str) -> list[Cause]:
    values = [(name, spec.get(name)) for name in names]
    return [
        invalid_value(f"{field}.{name}", value, "must be greater than or equal to 0")
        for name, value in values
        if isinstance(value, int) and value < 0
    ]


def _check_job_spec(spec: JsonView, field: str) -> list[Cause]:
    pod = spec.part("template", "spec")
    causes = _check_not_negative(spec, field, "parallelism", "completions", "activeDeadlineSeconds", "backoffLimit")
    policy = pod.get("restartPolicy")
    if policy in {None, "Always"}:
        text = 'valid values: "OnFailure", "Never"'
        causes.append(required(f"{field}.template.spec.restartPolicy", text))
        return causes + pod_spec({**pod, "restartPolicy": None}, f"{field}.template.spec")
    return causes + pod_spec(pod, f"{field}.template.spec")


def _check_cron_job(obj: KubeObject) -> list[Cause]:
    spec = obj.spec
    causes = [] if spec.get("schedule") else [required("spec.schedule")]
    return causes + _check_job_spec(spec.part("jobTemplate", "spec"), "spec.jobTemplate.spec")


def pod_spec(spec: Object, field: str) -> list[Cause]:
    """Return the validation errors for a pod spec."""
    causes: list[Cause] = []
    if not spec.get("containers"):
        causes.append(required(f"{field}.containers"))
    volumes: set[str] = set()
    for n, volume in enumerate(spec.get("volumes") or ()):
        causes += _check_new_name(f"{field}.volumes[{n}].name", volume.get("name") or "", volumes)
        for source, key in (("configMap", "name"), ("secret", "secretName")):
            if volume.get(source) is not None and not volume[source].get(key):
                causes.append(required(f"{field}.volumes[{n}].{source}.{key}"))
    policy = spec.get("restartPolicy")
    names: set[str] = set()
    for group in ("initContainers", "containers"):
        for n, container in enumerate(spec.get(group) or ()):
            field_path = f"{field}.{group}[{n}]"
            causes += _check_new_name(f"{field_path}.name", container.get("name") or "", names)
            causes += _check_container(ContainerSpec(container), field_path, volumes)
    if policy not in {None, "Always", "OnFailure", "Never"}:
        causes.append(unsupported(f"{field}.restartPolicy", policy, ["Always", "OnFailure", "Never"]))
    return causes


def _check_new_name(field: str, name: str, known_names: set[str]) -> list[Cause]:
    """Validate the name of a volume or container, and add it to `known_names`."""
    is_duplicate = name in known_names
    known_names.add(name)
    if not name:
        return [required(field)]
    if is_duplicate:
        return [Cause("FieldValueDuplicate", f'Duplicate value: "{name}"', field)]
    return check_pattern(field, name, DNS_LABEL, 63, LABEL_TEXT)


def _check_mounts(container: ContainerSpec, field_path: str, volumes: set[str]) -> list[Cause]:
    causes = []
    for n, mount in enumerate(container.mounts):
        if mount.get("name") not in volumes:
            message = f'Not found: "{mount.get("name")}"'
            causes.append(Cause("FieldValueNotFound", message, f"{field_path}.volumeMounts[{n}].name"))
        if not mount.get("mountPath"):
            causes.append(required(f"{field_path}.volumeMounts[{n}].mountPath"))
    paths = [mount.text("mountPath") for mount in container.mounts]
    for n, path in enumerate(paths):
        if path and path in paths[:n]:
            causes.append(invalid_value(f"{field_path}.volumeMounts[{n}].mountPath", path, "must be unique"))
    return causes


def _check_container(container: ContainerSpec, field_path: str, volumes: set[str]) -> list[Cause]:
    causes = []
    if not container.image:
        causes.append(required(f"{field_path}.image"))
    elif container.image != container.image.strip():
        causes.append(
            invalid_value(f"{field_path}.image", container.image, "must not have leading or trailing whitespace")
        )
    causes += _check_mounts(container, field_path, volumes)
    for n, port in enumerate(container.ports):
        number = port.get("containerPort", 0)
        if not number:
            causes.append(required(f"{field_path}.ports[{n}].containerPort"))
        elif not 0 < number < 65536:
            causes.append(
                invalid_value(
                    f"{field_path}.ports[{n}].containerPort", number, "must be between 1 and 65535, inclusive"
                )
            )
        if len(port.get("name", "")) > 15:
            causes.append(
                invalid_value(f"{field_path}.ports[{n}].name", port["name"], "must be no more than 15 characters")
            )
    for n, env in enumerate(container.env):
        if not env.get("name"):
            causes.append(required(f"{field_path}.env[{n}].name"))
        elif not _ENV_NAME.fullmatch(env["name"]):
            text = "a valid environment variable name must consist only of printable ASCII characters other than '='"
            causes.append(invalid_value(f"{field_path}.env[{n}].name", env["name"], text))
        if env.get("value") and env.get("valueFrom"):
            causes.append(
                invalid_value(f"{field_path}.env[{n}].valueFrom", "", "may not be specified when `value` is not empty")
            )
    for name, limit in container.limits.items():
        request = container.requests.get(name)
        if request is not None and quantity(request) > quantity(limit):
            limit_text = f"must be less than or equal to {name} limit of {limit}"
            causes.append(invalid_value(f"{field_path}.resources.requests", request, limit_text))
    return causes


def _check_keys(obj: KubeObject) -> list[Cause]:
    causes = []
    for part in ("data", "binaryData"):
        for key in obj.mapping(part):
            if not _CONFIG_KEY.fullmatch(key) or len(key) > 253:
                text = (
                    "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. "
                    "'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"
                )
                causes.append(invalid_value(f"{part}[{key}]", key, text))
    size = sum(len(str(v)) for part in ("data", "binaryData") for v in obj.mapping(part).values())
    if size > 1024 * 1024 * (4 / 3 if obj.get("kind") == "Secret" else 1):
        causes.append(too_long("data", "1048576 bytes"))
    return causes


_SECRET_KEYS = {
    "kubernetes.io/tls": ("tls.crt", "tls.key"),
    "kubernetes.io/dockerconfigjson": (".dockerconfigjson",),
    "kubernetes.io/ssh-auth": ("ssh-privatekey",),
}


def _check_secret(obj: KubeObject) -> list[Cause]:
    keys = _SECRET_KEYS.get(obj.get("type", ""), ())
    return _check_keys(obj) + [required(f"data[{key}]") for key in keys if key not in obj.data]


def _check_service(obj: KubeObject) -> list[Cause]:
    spec = obj.spec
    kind = spec.get("type", "ClusterIP")
    causes = []
    if kind not in {"ClusterIP", "NodePort", "LoadBalancer", "ExternalName"}:
        causes.append(unsupported("spec.type", kind, ["ClusterIP", "ExternalName", "LoadBalancer", "NodePort"]))
    ports = spec.get("ports") or []
    if not ports and kind != "ExternalName" and spec.get("clusterIP") != "None":
        causes.append(required("spec.ports"))
    if kind in {"NodePort", "LoadBalancer"} and spec.get("clusterIP") == "None":
        causes.append(invalid_value("spec.clusterIPs[0]", "None", f"may not be set to 'None' for {kind} services"))
    names: set[str] = set()
    numbers: set[tuple[int, str]] = set()
    for n, port in enumerate(ports):
        field_path = f"spec.ports[{n}]"
        if not 0 < port.get("port", 0) < 65536:
            causes.append(
                invalid_value(f"{field_path}.port", port.get("port", 0), "must be between 1 and 65535, inclusive")
            )
        target = port.get("targetPort")
        if isinstance(target, int) and not 0 < target < 65536:
            causes.append(invalid_value(f"{field_path}.targetPort", target, "must be between 1 and 65535, inclusive"))
        name = port.get("name", "")
        if len(ports) > 1 and not name:
            causes.append(required(f"{field_path}.name"))
        elif name and name in names:
            causes.append(Cause("FieldValueDuplicate", f'Duplicate value: "{name}"', f"{field_path}.name"))
        names.add(name)
        number = (port.get("port"), port.get("protocol", "TCP"))
        if number in numbers:
            port_text = json.dumps({"port": number[0], "protocol": number[1]}, separators=(",", ":"))
            causes.append(Cause("FieldValueDuplicate", f"Duplicate value: {port_text}", field_path))
        numbers.add(number)
    if kind == "ExternalName" and not spec.get("externalName"):
        causes.append(required("spec.externalName"))
    return causes


def _check_ingress(obj: KubeObject) -> list[Cause]:
    spec = obj.spec
    causes = []
    if not spec.get("rules") and not spec.get("defaultBackend"):
        causes.append(invalid_value("spec", [], "either `defaultBackend` or `rules` must be specified"))
    for n, rule in enumerate(spec.parts("rules")):
        for m, path in enumerate(rule.parts("http", "paths")):
            field_path = f"spec.rules[{n}].http.paths[{m}]"
            if not path.get("pathType"):
                causes.append(required(f"{field_path}.pathType", "pathType must be specified"))
                continue
            if path["pathType"] != "ImplementationSpecific" and not str(path.get("path", "")).startswith("/"):
                causes.append(invalid_value(f"{field_path}.path", path.get("path", ""), "must be an absolute path"))
            if not path.flag("backend", "service") and not path.flag("backend", "resource"):
                causes.append(required(f"{field_path}.backend", "either `service` or `resource` must be set"))
    return causes


def _check_claim(obj: KubeObject) -> list[Cause]:
    spec = obj.spec
    causes = []
    if not spec.get("accessModes"):
        causes.append(required("spec.accessModes", "at least 1 access mode is required"))
    if not spec.flag("resources", "requests", "storage"):
        causes.append(required("spec.resources[storage]"))
    return causes


def _check_role_binding(obj: KubeObject) -> list[Cause]:
    return [] if obj.flag("roleRef", "name") else [required("roleRef.name")]


def _check_crd(obj: KubeObject) -> list[Cause]:
    spec = obj.spec
    expected_name = f"{spec.text('names', 'plural')}.{spec.text('group')}"
    causes = []
    if obj["metadata"].get("name") != expected_name:
        causes.append(
            invalid_value("metadata.name", obj["metadata"].get("name"), 'must be spec.names.plural+"."+spec.group')
        )
    if sum(1 for v in spec.parts("versions") if v.get("storage")) != 1:
        causes.append(invalid_value("spec.versions", "", "must have exactly one version marked as storage version"))
    for n, version in enumerate(spec.parts("versions")):
        if not version.flag("schema", "openAPIV3Schema"):
            causes.append(required(f"spec.versions[{n}].schema.openAPIV3Schema", "schemas are required"))
    return causes


_CHECKS: dict[str, Callable[[KubeObject], list[Cause]]] = {
    "pods": lambda obj: pod_spec(obj.spec, "spec"),
    "services": _check_service,
    "configmaps": _check_keys,
    "secrets": _check_secret,
    "persistentvolumeclaims": _check_claim,
    "deployments.apps": _check_workload,
    "statefulsets.apps": _check_workload,
    "daemonsets.apps": _check_workload,
    "replicasets.apps": _check_workload,
    "jobs.batch": lambda obj: _check_job_spec(obj.spec, "spec"),
    "cronjobs.batch": _check_cron_job,
    "ingresses.networking.k8s.io": _check_ingress,
    "storageclasses.storage.k8s.io": lambda obj: [] if obj.get("provisioner") else [required("provisioner")],
    "rolebindings.rbac.authorization.k8s.io": _check_role_binding,
    "clusterrolebindings.rbac.authorization.k8s.io": _check_role_binding,
    "customresourcedefinitions.apiextensions.k8s.io": _check_crd,
}
