"""Repetition of Jobs that are complete but have not created their objects.

Bevel's enrolment script has no ``set -e``. If its CA does not listen yet, or the CA's name does not resolve, it logs an
error and succeeds without creating Secrets. Kubernetes then never restarts it. Only steps with `ReleaseStep.rerun` are
repeated, because another Job might create a second genesis.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from bevel_tui.clusters.jobs import recreate_job
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: seconds from completion to the first, second and third repetition: watches lag, and a CA or DNS name may need time
PATIENCE = (5.0, 15.0, 30.0)


@dataclass(slots=True)
class JobReruns:
    """Counts the repetitions of a step's Jobs, and the time since they are complete without a result."""

    ctx: RunContext
    step: ReleaseStep
    times: int = 0
    _since: float | None = None

    async def rerun_if_due(self, jobs: Sequence[KubeObject], missing: tuple[ObjectRef, ...], now: float) -> None:
        """Run the Jobs again if the waiting time has passed. `jobs` are the existing Jobs of the step. Raises ApiError."""
        are_complete = {judge_readiness("Job", job).state for job in jobs} == {"ready"}
        if not self.step.rerun or not missing or not are_complete or self.times >= len(PATIENCE):
            self._since = None
            return
        if self._since is None:
            self._since = now
        if now - self._since < PATIENCE[self.times]:
            return
        self._since = None
        self.times += 1
        step, lacking = self.step, ", ".join(f"{ref.kind} {ref.name}" for ref in missing)
        for job in jobs:
            text = f"Job {step.namespace}/{job.name} is complete, but has not created {lacking}."
            self.ctx.warn(step, f"{text} bevel-tui is running the Job again ({self.times} of {len(PATIENCE)}).")
            ref = ObjectRef("batch/v1", "Job", job.name, step.namespace)
            await recreate_job(self.ctx.access(step).client, ref, "ready")
