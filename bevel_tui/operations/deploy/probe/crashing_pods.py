"""Report the pods that fail behind a failed check.

Some charts give their nodes no readiness probe. Their releases are complete as soon as the program starts, and an error
that ends it later only shows as an address without an answer.
"""

from __future__ import annotations

from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.records.events import FindingRaised
from bevel_tui.records.findings import insert_context
from bevel_tui.records.steps import CheckStep, ReleaseStep
from bevel_tui.tasks import gather_or_stop


async def report_crashing_pods(ctx: RunContext, step: CheckStep) -> None:
    """Emit a finding for each pod of the checked releases that ends with errors."""
    from bevel_tui.diagnosis.rules.all_rules import apply_rules  # a run whose checks pass needs no rules

    own, access = _list_checked_objects(ctx, step), ctx.access(step)
    namespaces = sorted({namespace for namespace, _, _ in own})
    object_caches = [ctx.tools.watcher.object_cache(step.cluster, access.client, namespace) for namespace in namespaces]
    await gather_or_stop(*(object_cache.follow(("Pod", "ReplicaSet", "Event")) for object_cache in object_caches))
    snapshot = ctx.tools.watcher.snapshot(step.cluster, object_caches, ctx.failure_logs.get(step.cluster, {}))
    for finding in apply_rules(snapshot, ctx.pending(step.cluster)):
        pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
        if pod and finding.severity == "error" and (pod.namespace, *workload_of(snapshot, pod, "Pod")) in own:
            ctx.emit(FindingRaised(step=step.id, finding=insert_context(finding, access.context)))


def _list_checked_objects(ctx: RunContext, step: CheckStep) -> set[tuple[str, str, str]]:
    """Namespace, kind and name of the objects in the releases with endpoints."""
    needed = (ctx.progress.steps.get(name) for name in ctx.progress.needs.get(step.id, ()))
    releases = (release for release in needed if isinstance(release, ReleaseStep) and release.endpoints)
    refs = (item.ref for release in releases for item in release.expects)
    return {(ref.namespace, ref.kind, ref.name) for ref in refs if ref.namespace is not None}
