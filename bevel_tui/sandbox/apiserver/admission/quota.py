"""Enforces ResourceQuotas and LimitRanges, and sets the default requests and limits of containers."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterable, Mapping
from decimal import Decimal
from operator import gt, lt

from bevel_tui.records.objects import ContainerSpec, JsonView, KubeObject, MutableObject, Object, Pod, get_mutable
from bevel_tui.sandbox.apiserver.admission.pod_defaults import list_containers
from bevel_tui.sandbox.apiserver.errors import forbidden
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.apiserver.store import Store, StoreEvent
from bevel_tui.text.quantities import FACTORS, quantity

#: resources that a quota can count without the ``count/`` prefix
_UNPREFIXED_RESOURCES = {
    "pods",
    "services",
    "secrets",
    "configmaps",
    "persistentvolumeclaims",
    "replicationcontrollers",
    "resourcequotas",
}


def usage_of(kind: Kind, obj: MutableObject) -> dict[str, Decimal]:
    """Return how much quota an object uses, keyed by quota resource name."""
    used: dict[str, Decimal] = {f"count/{kind.resource}": Decimal(1)}
    if kind.resource in _UNPREFIXED_RESOURCES:
        used[kind.resource] = Decimal(1)
    spec = KubeObject(obj).spec
    if kind.resource == "pods":
        if Pod(obj).phase in {"Succeeded", "Failed"}:
            return {}
        for part, prefixes in (("requests", ("requests.", "")), ("limits", ("limits.",))):
            for container in spec.parts("containers"):
                for name, value in container.mapping("resources", part).items():
                    for prefix in prefixes:
                        used[prefix + name] = used.get(prefix + name, Decimal(0)) + quantity(value)
    elif kind.resource == "persistentvolumeclaims":
        size = spec.mapping("resources", "requests").get("storage", 0)
        used["requests.storage"] = quantity(size)
        if spec.get("storageClassName"):
            class_prefix = f"{spec['storageClassName']}.storageclass.storage.k8s.io"
            used[f"{class_prefix}/requests.storage"] = quantity(size)
            used[f"{class_prefix}/persistentvolumeclaims"] = Decimal(1)
    elif kind.resource == "services":
        if spec.get("type") == "LoadBalancer":
            used["services.loadbalancers"] = Decimal(1)
        if spec.get("type") in {"NodePort", "LoadBalancer"}:
            used["services.nodeports"] = Decimal(len(spec.get("ports") or ()))
    return used


def _format_usage(values: Mapping[str, object], names: Iterable[str]) -> str:
    return ",".join(f"{name}={values[name]}" for name in sorted(names))


def sum_namespace_usage(store: Store, kinds: Iterable[Kind], namespace: str) -> dict[str, Decimal]:
    """Return the total usage of the given kinds in a namespace, keyed by quota resource name."""
    total: dict[str, Decimal] = {}
    for kind in kinds:
        for obj in store.collection(kind.resource).all(namespace):
            for name, value in usage_of(kind, obj).items():
                total[name] = total.get(name, Decimal(0)) + value
    return total


def check_quotas(store: Store, kind: Kind, obj: MutableObject) -> None:
    """Raise ApiRefusal(403) if a new object would exceed one of its namespace's quotas."""
    namespace = obj["metadata"].get("namespace")
    quotas = list(store.collection("resourcequotas").all(namespace)) if namespace else []
    if not quotas:
        return
    new_usage = usage_of(kind, obj)
    name = obj["metadata"].get("name", "")
    total = sum_namespace_usage(store, [kind], namespace)
    for quota in quotas:
        hard = JsonView(quota).mapping("spec", "hard")
        if kind.resource == "pods":
            missing = [n for n in hard if n.split(".")[-1] in {"cpu", "memory"} and n not in new_usage]
            if missing:
                missing_list = "; ".join(f"{m} for: {_name_containers_without(obj, m)}" for m in missing)
                refusal_reason = f"failed quota: {quota['metadata']['name']}: must specify {missing_list}"
                raise forbidden(kind.plural, kind.group, name, refusal_reason)
        exceeded = [n for n in hard if n in new_usage and total.get(n, Decimal(0)) + new_usage[n] > quantity(hard[n])]
        if exceeded:
            used = {n: _format_amount(total.get(n, Decimal(0)), hard[n]) for n in exceeded}
            requested = {n: _format_amount(new_usage[n], hard[n]) for n in exceeded}
            refusal_reason = (
                f"exceeded quota: {quota['metadata']['name']}, requested: {_format_usage(requested, exceeded)}, "
                f"used: {_format_usage(used, exceeded)}, limited: {_format_usage(hard, exceeded)}"
            )
            raise forbidden(kind.plural, kind.group, name, refusal_reason)


def _name_containers_without(pod: MutableObject, resource: str) -> str:
    """Return the comma-separated names of the containers that do not set the given request or limit."""
    part, _, name = resource.rpartition(".")
    containers = Pod(pod).pod_spec.containers
    return ",".join(c.name for c in containers if name not in c.mapping("resources", part or "requests"))


def _format_amount(value: Decimal, like: object) -> str:
    """Format an amount in the same unit as the quantity `like`, if it is a whole number of that unit."""
    suffix = re.sub(r"[0-9.]", "", str(like))
    factor = FACTORS.get(suffix, Decimal(1))
    scaled = value / factor
    if scaled != scaled.to_integral_value():
        return str(value.normalize())
    return f"{int(scaled)}{suffix if factor != 1 and scaled else ''}"


def quota_status(quota: MutableObject, used: Mapping[str, Decimal]) -> MutableObject:
    """Return a quota's status as the quota controller would write it."""
    hard = JsonView(quota).mapping("spec", "hard")
    return {"hard": dict(hard), "used": {n: _format_amount(used.get(n, Decimal(0)), hard[n]) for n in hard}}


class QuotaController:
    """Updates the status of ResourceQuotas shortly after the usage changes."""

    def __init__(self, store: Store, kinds: Iterable[Kind]) -> None:
        self._store = store
        self._kinds = kinds
        self._pending_namespaces: set[str] = set()
        store.listeners.append(self._handle_change)

    def _handle_change(self, resource: str, event: StoreEvent) -> None:
        namespace = event.obj["metadata"].get("namespace")
        if (
            namespace
            and namespace not in self._pending_namespaces
            and any(self._store.collection("resourcequotas").all(namespace))
        ):
            self._pending_namespaces.add(namespace)
            asyncio.get_running_loop().call_soon(self._update_status, namespace)

    def _update_status(self, namespace: str) -> None:
        self._pending_namespaces.discard(namespace)
        used = sum_namespace_usage(self._store, self._kinds, namespace)
        for quota in list(self._store.collection("resourcequotas").all(namespace)):
            current_status = quota_status(quota, used)
            if quota.get("status") != current_status:
                self._store.put("resourcequotas", {**quota, "status": current_status})


# ---------------------------------------------------------------- LimitRange


def apply_limits(store: Store, pod: MutableObject) -> None:
    """Apply the namespace's LimitRanges to a new pod in place.

    Set the default requests and limits of its containers, and raise ApiRefusal(403) if a container or the pod as a
    whole is out of bounds.
    """
    limit_ranges = store.collection("limitranges").all(pod["metadata"]["namespace"])
    limits = [limit for ranges in limit_ranges for limit in JsonView(ranges).parts("spec", "limits")]
    # process containers first, because the pod-level check needs their defaults
    for limit in sorted(limits, key=lambda limit: limit.get("type") != "Container"):
        if limit.get("type") == "Pod":
            _check_bounds(pod, limit, _sum_resources(Pod(pod).pod_spec.containers))
        elif limit.get("type") == "Container":
            for container in list_containers(pod["spec"]):
                resources = container.setdefault("resources", {})
                for part, field in (("limits", "default"), ("requests", "defaultRequest")):
                    for name, value in limit.mapping(field).items():
                        resources.setdefault(part, {}).setdefault(name, value)
                for name, value in get_mutable(resources, "limits").items():
                    resources.setdefault("requests", {}).setdefault(name, value)
                _check_bounds(pod, limit, resources)


def _sum_resources(containers: Iterable[ContainerSpec]) -> dict[str, dict[str, str]]:
    """Sum the containers' requests and limits, omitting resources that no container specifies."""
    totals: dict[str, dict[str, str]] = {"requests": {}, "limits": {}}
    for container in containers:
        for part, sums in totals.items():
            for name, value in container.mapping("resources", part).items():
                sums[name] = str(quantity(sums.get(name, "0")) + quantity(value)) if name in sums else value
    return totals


def _check_bounds(pod: MutableObject, limit: JsonView, resources: Object) -> None:
    for field, extreme, amount, violates in (("max", "maximum", "limit", gt), ("min", "minimum", "request", lt)):
        for key, bound in limit.mapping(field).items():
            value = JsonView(resources).value(f"{amount}s", key)
            rule = f"{extreme} {key} usage per {limit['type']} is {bound}"
            if value is None:
                raise forbidden("pods", "", Pod(pod).name, f"{rule}.  No {amount} is specified")
            if violates(quantity(value), quantity(bound)):
                raise forbidden("pods", "", Pod(pod).name, f"{rule}, but {amount} is {value}")
