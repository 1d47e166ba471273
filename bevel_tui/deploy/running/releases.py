"""How far the releases of a recorded plan have come. Only reads.

A run reads this only while the records say that a deployment is incomplete, or do not say it at all.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from typing import Any

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.helm.release_records import unpacked
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.network.history import Past
from bevel_tui.platforms.common.permanent_facts import Installed, Stage
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step

_UNKNOWN = Installed("begun")


async def settle_past(run: Run, past: Past, steps: Iterable[Step], stage: Stage = "settled") -> Past:
    """Return `past` with what has happened of its `steps`. Raises BevelError."""
    if platform(past.founding.platform.type).history() is None:
        return past.settle({}, stage)
    observed = {name: CachedCluster(access.client) for name, access in run.clusters.items()}
    releases = [step for step in steps if isinstance(step, ReleaseStep) and step.organization is not None]
    states = await gather_all(_read_release(observed.get(step.cluster), step, stage) for step in releases)
    installed = {step.organization for step, state in zip(releases, states, strict=True) if state.progress != "absent"}
    # the releases of an organization that had its keys were removed or lost, and no longer tell what they did
    vanished = {
        o.name for o in past.applied.organizations if past.created is None or o.name in past.created
    } - installed
    return past.settle(
        {
            step.id: _UNKNOWN if step.organization in vanished else state
            for step, state in zip(releases, states, strict=True)
        },
        stage,
    )


async def _read_release(cluster: CachedCluster | None, step: ReleaseStep, stage: Stage) -> Installed:
    if cluster is None or not step.managed:
        return _UNKNOWN
    records = await cluster.records(str(step.namespace), step.release)
    if not records:
        return Installed("absent")
    jobs = [item.ref for item in step.expects if item.ref.kind == "Job" and not item.hook]
    if stage == "complete" and not step.later:
        return Installed("done", step.values)
    has_succeeded = all([judge_readiness("Job", await cluster.find(job)).state == "ready" for job in jobs])
    values = _read_values(await cluster.get(ObjectRef("v1", "Secret", records[-1].secret, step.namespace)))
    return Installed("done" if has_succeeded and records[-1].status == "deployed" else "begun", values)


def _read_values(record: Mapping[str, Any] | None) -> Mapping[str, Any]:
    with contextlib.suppress(ValueError):
        return dict(unpacked(record or {}).get("config") or {})
    return {}
