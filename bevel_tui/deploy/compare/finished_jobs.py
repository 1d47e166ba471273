"""Releases that have only Jobs, and whose pod policy has changed.

A finished Job must not run again for a new label or mirror: it has cast a vote or committed a chaincode. A Job that has
not finished may need exactly this change, because it cannot pull its image or finds no node.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.clusters.release_revision import Record
from bevel_tui.deploy.decide.release_digests import release_digest
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.helm.release_records import unpacked
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.platforms.common.pod_policy import LONG_RUNNING, POD_POLICY, read_policy
from bevel_tui.records.steps import ObjectRef, ReleaseStep


async def has_unfinished_job(cluster: CachedCluster, step: ReleaseStep) -> bool:
    """Whether a Job of the release exists and has not succeeded. Hooks do not count."""
    jobs = [await cluster.find(item.ref) for item in step.expects if item.ref.kind == "Job" and not item.hook]
    return any(job is not None and judge_readiness("Job", job).state != "ready" for job in jobs)


async def differs_only_in_job_policy(
    ctx: RunContext, cluster: CachedCluster, step: ReleaseStep, installed: Record, followed: Mapping[str, bytes]
) -> bool:
    """Whether a release has only Jobs, and would be installed as planned if it had kept its pod policy."""
    kinds = {item.ref.kind for item in step.expects}
    if "Job" not in kinds or not kinds.isdisjoint(LONG_RUNNING):
        return False
    try:
        record = unpacked(await cluster.get(ObjectRef("v1", "Secret", installed.secret, step.namespace)) or {})
    except ValueError:
        return False
    planned_policy, installed_policy = read_policy(step.values), read_policy(record.get("config") or {})
    if planned_policy == installed_policy:
        return False
    # equal entries keep their planned order, on which the text of a generated chart depends
    policy = {
        key: planned_policy[key] if planned_policy.get(key) == entry else entry
        for key, entry in installed_policy.items()
    }
    shared = {key: value for key, value in step.values.get("global", {}).items() if key != "podPolicy"}
    shared |= {"podPolicy": policy} if policy else {}
    values = {key: value for key, value in {**step.values, "global": shared}.items() if key != "global" or value}
    other_patches = tuple(name for name in step.patches if name != POD_POLICY)
    for patches in dict.fromkeys((step.patches, other_patches, (*other_patches, POD_POLICY))):
        former_step = replace(step, values=values, patches=patches)
        chart = await ctx.tools.charts.locate(former_step)  # a generated chart depends on the policy
        if release_digest(former_step, chart.digest, followed) == installed.digest:
            return True
    return False
