"""Detection of changes to immutable fields, before Helm fails on them.

The template of a Job cannot be changed, and a failed Job stays failed. Such a Job must be deleted first. Bevel's Jobs
without hooks are ordinary objects of their release and remain after completion. The immutable fields of a StatefulSet,
especially its volume claims, only change if the user deletes the StatefulSet. bevel-tui refuses such a change and
explains it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Object, get_annotations, get_metadata, get_spec, get_status
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: immutable fields in the spec of a Job
_FIXED = ("template", "completions", "selector", "completionMode")


#: immutable fields in the spec of a StatefulSet (Kubernetes 1.34, pkg/apis/apps/validation: all except replicas,
#: ordinals, template, updateStrategy, revisionHistoryLimit, persistentVolumeClaimRetentionPolicy and minReadySeconds)
_FIXED_SET = ("volumeClaimTemplates", "serviceName", "selector", "podManagementPolicy")


def stateful_sets(manifest: Iterable[Mapping[str, Any]]) -> dict[str, Mapping[str, Any]]:
    """Return the StatefulSets among rendered objects, by name."""
    return {str(obj["metadata"]["name"]): obj for obj in manifest if obj and obj.get("kind") == "StatefulSet"}


def immutable_changes(
    names: Iterable[str], installed: Mapping[str, Mapping[str, Any]], wanted: Mapping[str, Mapping[str, Any]]
) -> dict[str, str]:
    """Return the StatefulSets whose immutable fields would change, with the old and new values of these fields.

    `names` are the existing StatefulSets. `installed` and `wanted` are rendered by the installed and by the new
    release.
    """
    changes = {}
    for name in names:
        if name in installed and name in wanted:
            old_spec, new_spec = (get_spec(objects_by_name[name]) for objects_by_name in (installed, wanted))
            different = [field for field in _FIXED_SET if old_spec.get(field) != new_spec.get(field)]
            if different:
                changes[name] = "; ".join(
                    _describe_change(field, old_spec.get(field), new_spec.get(field)) for field in different
                )
    return changes


def _describe_change(field: str, old_value: Any, new_value: Any) -> str:
    """Describe one change. For volume claims, only the differences are listed."""
    if field != "volumeClaimTemplates":
        return f"{field} {old_value} -> {new_value}"
    old, new = (dict(_leaf_values(claims)) for claims in (old_value, new_value))
    changes = [
        f"{key} {old.get(key, 'unset')} -> {new.get(key, 'unset')}" for key in old | new if old.get(key) != new.get(key)
    ]
    return f"{field}: {', '.join(changes) or 'another order'}"


def _leaf_values(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yield every value of a tree with its path. Entries of a list are identified by name if they have one."""
    if isinstance(value, Mapping):
        for key, inner in value.items():
            yield from _leaf_values(inner, f"{path}.{key}" if path else str(key))
    elif isinstance(value, list):
        for index, inner in enumerate(value):
            name = get_metadata(inner).get("name") if isinstance(inner, Mapping) else None
            yield from _leaf_values(inner, f"{path}[{name or index}]")
    else:
        yield path, value


def jobs_without_hooks(manifest: Iterable[Mapping[str, Any]]) -> dict[str, Mapping[str, Any]]:
    """Return the Jobs without hooks among rendered objects, by name."""
    return {
        str(obj["metadata"]["name"]): obj
        for obj in manifest
        if obj and obj.get("kind") == "Job" and "helm.sh/hook" not in get_annotations(obj)
    }


def jobs_to_delete(
    live: Iterable[Mapping[str, Any]],
    installed: Mapping[str, Mapping[str, Any]],
    wanted: Mapping[str, Mapping[str, Any]],
) -> dict[str, str]:
    """Return the names of live Jobs that must be deleted before an upgrade, with the reason.

    `installed` are the Jobs that the installed release rendered, `wanted` those of the new one. These are compared with
    each other, because the live object also has fields that the API server added. A completed Job without changes
    stays.
    """
    reasons = {}
    for job in live:
        name = str(get_metadata(job).get("name"))
        if any(
            c.get("type") == "Failed" and c.get("status") == "True" for c in get_status(job).get("conditions") or ()
        ):
            reasons[name] = "it has failed"
        elif (
            name in installed
            and name in wanted
            and _immutable_values(installed[name]) != _immutable_values(wanted[name])
        ):
            reasons[name] = "its template would change, which Kubernetes does not allow"
    return reasons


def _immutable_values(job: Object) -> dict[str, Any]:
    spec = get_spec(job)
    return {field: spec.get(field) for field in _FIXED}


def refuse_immutable_changes(
    step: ReleaseStep,
    context: str,
    names: list[str],
    old_objects: Iterable[Mapping[str, Any]],
    new_objects: Iterable[Mapping[str, Any]],
) -> None:
    """Raise BevelError(FIXED_FIELD). Helm would fail later, after changing other objects."""
    changes = immutable_changes(names, stateful_sets(old_objects), stateful_sets(new_objects))
    for name, change in changes.items():
        raise BevelError(
            Code.FIXED_FIELD,
            f"Immutable fields in StatefulSet {step.namespace}/{name} would change: {change}.",
            remedy="Restore the previous values in the preset (usually clusters[].storage). "
            "To apply the change anyway, without affecting pods or volumes, run "
            f"{kubectl(context, step.namespace)} delete statefulset {name} "
            "--cascade=orphan, then run the same command again. Existing volumes keep their class.",
        )
