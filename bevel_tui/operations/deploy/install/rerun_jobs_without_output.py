"""Repetition of Jobs that are complete but have not created their objects.

Bevel's enrolment script has no ``set -e``. If its CA does not listen yet, or the CA's name does not resolve, it logs an
error and succeeds without creating Secrets. Kubernetes then never restarts it. Only steps with `ReleaseStep.rerun` are
repeated, because another Job might create a second genesis.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from bevel_tui.clusters.jobs import recreate_job
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import Object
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

    async def rerun_if_due(self, jobs: Iterable[Object | None], missing: tuple[ObjectRef, ...], now: float) -> None:
        """Run the Jobs again if the waiting time has passed. `jobs` are the current Jobs of the step. Raises ApiError."""
        existing_jobs = [job for job in jobs if job is not None]
        complete = bool(existing_jobs) and all(judge_readiness("Job", job).state == "ready" for job in existing_jobs)
        if not self.step.rerun or not missing or not complete or self.times >= len(PATIENCE):
            self._since = None
            return
        self._since = self._since if self._since is not None else now
        if now - self._since < PATIENCE[self.times]:
            return
        self._since = None
        self.times += 1
        for job in existing_jobs:
            name = job["metadata"]["name"]
            lacking = ", ".join(f"{ref.kind} {ref.name}" for ref in missing)
            self.ctx.emit(
                Notice(
                    level="warning",
                    cluster=self.step.cluster,
                    step=self.step.id,
                    text=f"Job {self.step.namespace}/{name} is complete, but has not created {lacking}. bevel-tui "
                    f"is running the Job again "
                    f"({self.times} of {len(PATIENCE)}).",
                )
            )
            client = self.ctx.access(self.step).client
            await recreate_job(client, ObjectRef("batch/v1", "Job", name, self.step.namespace), "ready")
