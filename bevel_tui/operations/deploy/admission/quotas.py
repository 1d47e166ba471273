"""The sum of the planned pods and claims of a namespace, against its ResourceQuotas.

A dry run tries one pod at a time, and counts the pod that it would replace. So the sum is calculated here.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal

from bevel_tui.operations.deploy.admission.planned_workloads import WORKLOADS, PlannedRelease, is_created_now
from bevel_tui.plan.decide.obstacle import Obstacle, make_problem
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.volumes import get_size, list_claims
from bevel_tui.records.objects import Object, find_owner, get_name, get_namespace, get_pod_spec, get_spec, get_status
from bevel_tui.records.text.quantities import quantity

#: amounts by their names in quotas, in thousandths
Usage = Counter[str]

_ALIASES = {"cpu": "requests.cpu", "memory": "requests.memory", "count/pods": "pods"}
_REMEDIES = {
    "storage": "Set smaller volumes in the preset (`pods.volume`, `pods.database_volume`, or `pods.size: small`), or raise the quota.",
    "cpu": "Set less in the preset (`pods.resources`, or `pods.size: small`), or raise the quota.",
    "memory": "Set less in the preset (`pods.resources`, or `pods.size: small`), or raise the quota.",
}


def judge_quotas(
    running: Running, releases: Sequence[PlannedRelease], admitted: Mapping[tuple[str, str], Object]
) -> list[Obstacle]:
    """Return the quotas that the changing releases of one namespace exceed. `admitted` as in `DryRun`. Raises Forbidden."""
    first = releases[0].step
    namespace = running.namespace(first.cluster, first.namespace)
    quotas = running.list(first.cluster, "v1", "ResourceQuota", namespace.name)
    # which pods a quota with scopes counts is known to the server only
    unscoped = [quota for quota in quotas if not get_spec(quota).keys() & {"scopes", "scopeSelector"}]
    if not unscoped:
        return []
    lasting, job = _sum_planned(releases, admitted)
    lasting.subtract(_sum_replaced(releases, namespace.pods, namespace.claims))
    return [
        Obstacle(
            first.cluster,
            first.id,
            make_problem(
                "QUOTA", f"ResourceQuota {namespace.name}/{get_name(quota)} {cause}", remedy, is_certain=is_certain
            ),
        )
        for quota in unscoped
        for cause, remedy, is_certain in _compare(quota, lasting, job)
    ]


def _compare(quota: Object, lasting: Usage, job: Usage) -> Iterator[tuple[str, str, bool]]:
    """Yield the cause, the remedy and the certainty for each amount that is too small."""
    used = get_status(quota).get("used") or {}
    for name, hard in (get_spec(quota).get("hard") or {}).items():
        key, taken = _ALIASES.get(name, name), _to_thousandths(used.get(name, 0))
        needed = taken + lasting[key] + job[key]
        if lasting[key] + job[key] <= 0 or needed <= _to_thousandths(hard):
            continue
        is_certain = (lasting[key] > 0 and needed - job[key] > _to_thousandths(hard)) or job[key] > _to_thousandths(
            hard
        )
        when = " while a Job runs" if job[key] else ""
        cause = f"allows {hard} of {name}, but the namespace needs {_format_amount(name, needed)}{when}"
        yield cause, _REMEDIES.get(name.rpartition(".")[2], "Raise the quota."), is_certain


def _sum_planned(releases: Iterable[PlannedRelease], admitted: Mapping[tuple[str, str], Object]) -> tuple[Usage, Usage]:
    """Return the usage of the lasting pods and the claims, and that of the largest Job."""
    lasting, job = Usage(), Usage()
    for release in releases:
        for obj in release.objects:
            if not is_created_now(obj, is_new=release.is_new):
                continue
            usage = Usage()
            if obj["kind"] in WORKLOADS:
                pod = admitted.get((release.model, get_name(obj)))
                usage = measure_pod(get_spec(pod) if pod is not None else get_pod_spec(obj))
            if obj["kind"] == "Job":
                job |= usage
                continue
            for claim in list_claims(obj):
                usage += _measure_claim(claim)
            for _ in range(int(get_spec(obj).get("replicas", 1))):
                lasting += usage
    return lasting, job


def select_replaced_pods(releases: Iterable[PlannedRelease], pods: Iterable[Object]) -> list[Object]:
    """Return those of the pods that the workloads of these releases keep running."""
    refs = (item.ref for release in releases for item in release.step.expects if item.ref.kind != "Job")
    names = {(ref.namespace, ref.name) for ref in refs}
    selected = []
    for pod in pods:
        kind, owner = find_owner(pod) or ("", "")
        workload = owner.rpartition("-")[0] if kind == "ReplicaSet" else owner
        if (get_namespace(pod), workload) in names and get_status(pod).get("phase") not in ("Succeeded", "Failed"):
            selected.append(pod)
    return selected


def _sum_replaced(releases: Sequence[PlannedRelease], pods: Iterable[Object], claims: Iterable[Object]) -> Usage:
    """Return the usage of the existing pods and claims of these releases."""
    names = {item.ref.name for release in releases for item in release.step.expects if item.ref.kind != "Job"}
    replaced = sum((measure_pod(get_spec(pod)) for pod in select_replaced_pods(releases, pods)), Usage())
    for claim in claims:
        without_ordinal = get_name(claim).rpartition("-")[0]
        if get_name(claim) in names or any(without_ordinal.endswith(f"-{name}") for name in names):
            replaced += _measure_claim(claim)
    return replaced


def measure_pod(spec: Object) -> Usage:
    """Return the usage of a pod: the sum of its containers, or its largest init container if that is more."""
    usage, largest = Usage(pods=1000), Usage()
    for container in spec.get("containers") or ():
        usage += _measure_container(container)
    for container in spec.get("initContainers") or ():
        if container.get("restartPolicy") == "Always":
            usage += _measure_container(container)
        else:
            largest |= _measure_container(container)
    return usage | largest


def _measure_container(container: Object) -> Usage:
    resources = container.get("resources") or {}
    limits = resources.get("limits") or {}
    amounts = {"limits": limits, "requests": {**limits, **(resources.get("requests") or {})}}
    return Usage(
        {f"{part}.{name}": _to_thousandths(amount) for part in amounts for name, amount in amounts[part].items()}
    )


def _measure_claim(claim: Object) -> Usage:
    usage = Usage({"persistentvolumeclaims": 1000, "requests.storage": _to_thousandths(get_size(claim))})
    if name := get_spec(claim).get("storageClassName"):
        usage += Usage({f"{name}.storageclass.storage.k8s.io/{key}": amount for key, amount in usage.items()})
    return usage


def _to_thousandths(amount: object) -> int:
    return int(quantity(amount or 0) * 1000)


def _format_amount(name: str, thousandths: int) -> str:
    if not name.endswith(("memory", "storage")):
        return f"{Decimal(thousandths) / 1000:f}"
    mebibytes = -(-thousandths // (1000 * 2**20))
    return f"{mebibytes}Mi" if mebibytes % 1024 else f"{mebibytes // 1024}Gi"
