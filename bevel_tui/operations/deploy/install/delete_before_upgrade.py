"""What prevents Helm from installing or upgrading a release, and is removed before it runs.

The template of a Job cannot be changed, and a failed Job stays failed. Such a Job must be deleted first. Bevel's Jobs
without hooks are ordinary objects of their release and remain after completion. The immutable fields of a StatefulSet,
especially its volume claims, only change if the user deletes the StatefulSet. bevel-tui refuses such a change and
explains it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.read_revisions import installed_objects
from bevel_tui.operations.deploy.install import aggregated_roles, changed_workloads
from bevel_tui.operations.deploy.install.api_outage import check_response
from bevel_tui.operations.deploy.install.helm_field_manager import migrate_field_manager
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.repair_table import Repair, to_forget
from bevel_tui.plan.running.release_records import objects
from bevel_tui.plan.running.running import pair_each
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject, Object, Workload
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: immutable fields in the spec of a Job
_FIXED = ("template", "completions", "selector", "completionMode")
#: immutable fields in the spec of a StatefulSet (Kubernetes 1.34, pkg/apis/apps/validation: all except replicas,
#: ordinals, template, updateStrategy, revisionHistoryLimit, persistentVolumeClaimRetentionPolicy and minReadySeconds)
_FIXED_SET = ("volumeClaimTemplates", "serviceName", "selector", "podManagementPolicy")


async def remove_obstacles(
    ctx: RunContext, step: ReleaseStep, operation: HelmOperation, records: tuple[Record, ...], repair: Repair
) -> None:
    """Remove obsolete records, an incomplete removal, and Jobs that cannot be changed, as `repair` says.

    Raises ApiError, and BevelError(FIXED_FIELD) if the upgrade would change immutable fields.
    """
    client = ctx.access(step).client
    if repair.uninstall:
        removal = replace(operation, verb="uninstall", chart=None, values={}, labels={}, keep_hooks=False)
        check_response(await ctx.tools.driver.run(removal))
        return
    jobs, stateful_sets = await _read_jobs_and_sets(ctx, step)
    old_objects: Sequence[Object] = ()
    new_objects: Sequence[Object] = ()

    async def render() -> Sequence[Object]:
        return new_objects or objects(await ctx.tools.driver.render(operation))

    if records:
        old_objects = await installed_objects(client, str(step.namespace), _running_revision(records).secret)
    if records and (stateful_sets or not all(job.condition("Failed").is_true for job in jobs)):
        new_objects = await render()
    if repair.verb == "upgrade":
        refuse_immutable_changes(step, operation.context, stateful_sets, old_objects, new_objects)
    for name, reason in jobs_to_delete(jobs, old_objects, new_objects).items():
        ctx.notify(step, f"bevel-tui creates Job {step.namespace}/{name} again: {reason}.")
        await client.delete(ObjectRef("batch/v1", "Job", name, step.namespace))
    await migrate_field_manager(client, str(step.namespace), old_objects)
    await aggregated_roles.release_rules(client, step)
    if repair.verb == "upgrade":
        for text in await changed_workloads.take_back(client, str(step.namespace), old_objects, render):
            ctx.notify(step, text)
    for record in to_forget(records, repair.forget):
        await client.delete(ObjectRef("v1", "Secret", record.secret, step.namespace))


async def _read_jobs_and_sets(ctx: RunContext, step: ReleaseStep) -> tuple[list[Workload], list[str]]:
    """Return the release's existing Jobs, and the names of its existing StatefulSets."""
    refs = list_rendered(step, "Job", "StatefulSet", with_hooks=False)
    answers = await ctx.evaluate(lambda now: pair_each(partial(now.running.get, step.cluster), refs))
    jobs = [Workload(obj) for ref, obj in answers if obj is not None and ref.kind == "Job"]
    return jobs, [ref.name for ref, obj in answers if obj is not None and ref.kind == "StatefulSet"]


def _running_revision(records: tuple[Record, ...]) -> Record:
    """Return the record of the revision that is most likely running. A failed revision may have changed no object."""
    newest = {record.status: record for record in records}
    return newest.get("deployed") or newest.get("superseded") or records[-1]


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
            old = installed[name].spec
            new = wanted[name].spec
            fields = [field for field in _FIXED_SET if old.get(field) != new.get(field)]
            if fields:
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
    installed = _read_fixed_fields(old_objects)
    wanted = _read_fixed_fields(new_objects)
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
    installed = _select_kind("StatefulSet", old_objects)
    wanted = _select_kind("StatefulSet", new_objects)
    for name, change in immutable_changes(names, installed, wanted).items():
        raise BevelError(
            Code.FIXED_FIELD,
            f"Immutable fields in StatefulSet {step.namespace}/{name} would change: {change}.",
            remedy="Restore the previous values in the preset (usually clusters[].storage). "
            "To apply the change anyway, without affecting pods or volumes, run "
            f"{kubectl(context, step.namespace)} delete statefulset {name} "
            "--cascade=orphan, then run the same command again. Existing volumes keep their class.",
        )
