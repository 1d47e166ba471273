"""Detection of changes to immutable fields, before Helm fails on them.

The template of a Job cannot be changed, and a failed Job stays failed. Such a Job must be deleted first. Bevel's Jobs
without hooks are ordinary objects of their release and remain after completion. The immutable fields of a StatefulSet,
especially its volume claims, only change if the user deletes the StatefulSet. bevel-tui refuses such a change and
explains it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject, Object, Workload
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: immutable fields in the spec of a Job
_FIXED = ("template", "completions", "selector", "completionMode")
#: immutable fields in the spec of a StatefulSet (Kubernetes 1.34, pkg/apis/apps/validation: all except replicas,
#: ordinals, template, updateStrategy, revisionHistoryLimit, persistentVolumeClaimRetentionPolicy and minReadySeconds)
_FIXED_SET = ("volumeClaimTemplates", "serviceName", "selector", "podManagementPolicy")


def _select_kind(kind: str, manifest: Iterable[Object]) -> dict[str, Workload]:
    return {obj.name: obj for obj in map(Workload, manifest) if obj.kind == kind}


def immutable_changes(
    names: Iterable[str], installed: Mapping[str, Workload], wanted: Mapping[str, Workload]
) -> dict[str, str]:
    """Return the StatefulSets whose immutable fields would change, with the old and new values of these fields.

    `names` are the existing StatefulSets. `installed` and `wanted` are rendered by the installed and by the new
    release.
    """
    changes = {}
    for name in names:
        if name in installed and name in wanted:
            old, new = installed[name].spec, wanted[name].spec
            if fields := [field for field in _FIXED_SET if old.get(field) != new.get(field)]:
                changes[name] = "; ".join(_describe_change(field, old.get(field), new.get(field)) for field in fields)
    return changes


def _describe_change(field: str, old_value: object, new_value: object) -> str:
    """Describe one change. For volume claims, only the differences are listed."""
    if field != "volumeClaimTemplates":
        return f"{field} {old_value} -> {new_value}"
    old, new = (dict(_leaf_values(claims)) for claims in (old_value, new_value))
    changes = [
        f"{key} {old.get(key, 'unset')} -> {new.get(key, 'unset')}" for key in old | new if old.get(key) != new.get(key)
    ]
    return f"{field}: {', '.join(changes) or 'another order'}"


def _leaf_values(value: object, path: str = "") -> Iterator[tuple[str, object]]:
    """Yield every value of a tree with its path. Entries of a list are identified by name if they have one."""
    if isinstance(value, Mapping):
        for key, inner in value.items():
            yield from _leaf_values(inner, f"{path}.{key}" if path else str(key))
    elif isinstance(value, list):
        for index, inner in enumerate(value):
            name = KubeObject(inner).name if isinstance(inner, Mapping) else None
            yield from _leaf_values(inner, f"{path}[{name or index}]")
    else:
        yield path, value


def jobs_to_delete(
    live: Iterable[Workload], old_objects: Iterable[Object], new_objects: Iterable[Object]
) -> dict[str, str]:
    """Return the names of live Jobs that must be deleted before an upgrade, with the reason.

    The objects of the installed release are compared with those of the new one, because the live object also has fields
    that the API server added. A completed Job without changes stays.
    """
    installed, wanted = _read_fixed_fields(old_objects), _read_fixed_fields(new_objects)
    reasons = {}
    for job in live:
        if job.condition("Failed").is_true:
            reasons[job.name] = "it has failed"
        elif job.name in installed and job.name in wanted and installed[job.name] != wanted[job.name]:
            reasons[job.name] = "its template would change, which Kubernetes does not allow"
    return reasons


def _read_fixed_fields(manifest: Iterable[Object]) -> dict[str, list[object]]:
    """The immutable values of the Jobs without hooks, by name."""
    jobs = [job for job in _select_kind("Job", manifest).values() if "helm.sh/hook" not in job.annotations]
    return {job.name: [job.spec.get(field) for field in _FIXED] for job in jobs}


def refuse_immutable_changes(
    step: ReleaseStep, context: str, names: list[str], old_objects: Iterable[Object], new_objects: Iterable[Object]
) -> None:
    """Raise BevelError(FIXED_FIELD). Helm would fail later, after changing other objects."""
    changes = immutable_changes(
        names, _select_kind("StatefulSet", old_objects), _select_kind("StatefulSet", new_objects)
    )
    for name, change in changes.items():
        raise BevelError(
            Code.FIXED_FIELD,
            f"Immutable fields in StatefulSet {step.namespace}/{name} would change: {change}.",
            remedy="Restore the previous values in the preset (usually clusters[].storage). "
            "To apply the change anyway, without affecting pods or volumes, run "
            f"{kubectl(context, step.namespace)} delete statefulset {name} "
            "--cascade=orphan, then run the same command again. Existing volumes keep their class.",
        )
