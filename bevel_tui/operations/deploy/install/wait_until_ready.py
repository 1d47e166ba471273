"""Wait for the objects of a release, and report the reasons for waiting.

Watched objects show whether the release is ready. The diagnosis rules find causes in the same objects. A permanent
problem ends the wait, and the last log lines of the failed containers are reported.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from bevel_tui.clusters.jobs import recreate_job
from bevel_tui.operations.deploy.install.earlier_failures import EarlierFailures, OldFindings
from bevel_tui.operations.deploy.install.outdated_pods import find_outdated_pods
from bevel_tui.operations.deploy.install.release_logs import ReleaseLogs
from bevel_tui.operations.deploy.install.release_milestones import ReleaseParts
from bevel_tui.operations.deploy.install.release_objects import ReleaseObjects, find_workload
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.events import FindingRaised, ResourceChanged
from bevel_tui.records.findings import Diagnosis, Finding, insert_context
from bevel_tui.records.kubernetes.readiness import Readiness, has_readiness_rule, is_job_finishing, judge_readiness
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.shell import kubectl
from bevel_tui.tasks import run_tasks

#: seconds for which changes are collected before the objects are checked again
_DEBOUNCE = 0.05
#: seconds after which objects are checked again without a change, because some rules depend on time (Unschedulable
#: for 15 s)
_AGEING = 1.0
#: timeout in seconds for missing products of a release after everything is ready
PRODUCED_PATIENCE = 60.0
_WAITING_SHOWN = 8
#: seconds after which the pods of needed releases in other namespaces are watched too
_ELSEWHERE_AFTER = 10.0
#: seconds without progress after which the wait also considers releases of which it needed only a part
_STUCK_AFTER = 30.0
STOPPED_WAIT = Result("cancelled", "stopped while waiting for its objects; Helm had finished")
#: seconds from completion to the first, second and third repetition: watches lag, and a CA or DNS name may need time
_RERUN_AFTER = (5.0, 15.0, 30.0)


@dataclass(slots=True)
class ReleaseWait:
    """The wait for one release: first while Helm runs (`watch_helm`), then until everything is ready (`until`)."""

    ctx: RunContext
    step: ReleaseStep
    objects: ReleaseObjects
    logs: ReleaseLogs
    earlier_failures: EarlierFailures
    job_reruns: JobReruns
    #: parts of the release that other steps wait for
    parts: ReleaseParts = field(default_factory=ReleaseParts)
    _old_findings: OldFindings = field(default_factory=OldFindings)
    _states: dict[ObjectRef, Readiness] = field(default_factory=dict)
    _state_changed_at: float = field(default_factory=lambda: asyncio.get_running_loop().time())
    _complete_since: float | None = None
    _reported_reasons: tuple[str, ...] = ()
    _reported_findings: set[tuple[str, str, str, str]] = field(default_factory=set)

    @classmethod
    def of(cls, ctx: RunContext, step: ReleaseStep) -> ReleaseWait:
        """Create the wait for the objects that the plan expects of `step`."""
        objects = ReleaseObjects.of(ctx, step)
        return cls(ctx, step, objects, ReleaseLogs(objects), EarlierFailures(objects), JobReruns(ctx, step))

    async def follow(self) -> None:
        """Start the watches for this wait, and return when the existing objects are known. Raises ApiError (403...)."""
        await self.objects.follow(self.parts.objects)
        self.earlier_failures.remember()

    def remember(self) -> None:
        """Record the existing objects, so that they do not count as results. Call this before changes."""
        self.objects.remember_history()
        self.parts.remember(self.objects.find)

    async def watch_helm(self, ended: asyncio.Event) -> Finding | None:
        """Observe the release and its hooks until Helm has `ended`, or a permanent problem is found. Return that."""
        began = asyncio.get_running_loop().time()
        while True:
            stamps = await self._refresh_watches(began)
            self._update_states()
            problem = await self._find_problem(helm=True)
            if problem is not None or ended.is_set():
                return problem
            await self._wait_for_change(stamps, ended)

    async def until(self) -> Result | None:
        """Return None when everything is ready, or the step's result after a permanent problem or a stop."""
        began = asyncio.get_running_loop().time()
        while True:
            stamps = await self._refresh_watches(began)
            await self.earlier_failures.restart()
            is_ready = self._update_states()
            problem = await self._find_problem(helm=False)
            if problem:
                return Result.failed(problem.cause, problem.remedy)
            missing_products = self.objects.find_missing_products()
            if is_ready and not missing_products:
                return None
            if self.ctx.cancel.stopping.is_set():
                return STOPPED_WAIT
            jobs = [job for ref in self.objects.targets if ref.kind == "Job" and (job := self.objects.find(ref))]
            await self.job_reruns.rerun_if_due(jobs, missing_products, asyncio.get_running_loop().time())
            problem = self._find_missing_result(is_ready, missing_products)
            if problem:
                self.ctx.emit(FindingRaised(step=self.step.id, finding=problem))
                return Result.failed(problem.cause, problem.remedy)
            await self._wait_for_change(stamps, self.ctx.cancel.stopping)

    async def _refresh_watches(self, began: float) -> tuple[int, int]:
        """Check the watches, and return the stamps of the objects that the next evaluation will see. Raises ApiError."""
        if asyncio.get_running_loop().time() - began > _ELSEWHERE_AFTER:
            await self.objects.watch_needed_releases()
        stamps = self.objects.object_cache.stamp, self.objects.cluster_cache.stamp
        self.objects.check_watches()
        return stamps

    async def _wait_for_change(self, stamps: tuple[int, int], end_event: asyncio.Event) -> None:
        """Wait for a change or for `end_event`, but at most `_AGEING` seconds."""
        async with run_tasks(
            self.objects.object_cache.changed(stamps[0], _AGEING),
            self.objects.cluster_cache.changed(stamps[1], _AGEING),
            end_event.wait(),
        ) as waits:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        if not end_event.is_set():
            await asyncio.sleep(_DEBOUNCE)

    # ------------------------------------------------------------ states

    def _update_states(self) -> bool:
        """Determine the state of every object, and report changes. Return True if all targets are ready."""
        is_ready = True
        for ref in (*self.objects.targets, *self.objects.hooks):
            if not has_readiness_rule(ref.kind):
                continue
            existing_object = self.objects.find(ref)
            is_hook = ref in self.objects.hooks
            if is_hook and (existing_object is None or existing_object.uid in self.objects.history):
                continue
            state = judge_readiness(ref.kind, existing_object)
            if state.state == "progressing" and self._is_finishing(ref, existing_object):
                state = Readiness("ready", "complete")
            if state != self._states.get(ref):
                self._record_state(ref, state)
            if not is_hook and state.state != "ready":
                is_ready = False
        self.parts.report_existing(self.objects.find)
        return is_ready

    def _is_finishing(self, ref: ObjectRef, job: KubeObject | None) -> bool:
        """Whether later releases may start, although Kubernetes needs about three more seconds to complete the Job.

        The last releases wait for that, so that the next command finds their Jobs complete.
        """
        if ref.kind != "Job" or job is None or not is_job_finishing(job, self.objects.list_pods()):
            return False
        return any(isinstance(step, ReleaseStep) and self.step.id in step.needs for step in self.ctx.plan.steps)

    def _record_state(self, ref: ObjectRef, state: Readiness) -> None:
        is_first = ref not in self._states
        self._states[ref] = state
        self._state_changed_at = asyncio.get_running_loop().time()
        if is_first and state.state == "pending":  # an object that does not exist yet is no news
            return
        self.ctx.emit(
            ResourceChanged(
                step=self.step.id,
                cluster=self.step.cluster,
                namespace=ref.namespace,
                kind=ref.kind,
                name=ref.name,
                state=state.state,
                message=state.message,
            )
        )

    # ------------------------------------------------------------ problems

    async def _find_problem(self, *, helm: bool) -> Finding | None:
        """Report all findings and reasons for waiting, and return the first permanent problem.

        `helm` means that Helm is still running. The objects of its hooks then count too.
        """
        snapshot = self.objects.take_snapshot()
        if await self.logs.fetch(snapshot):
            snapshot = self.objects.take_snapshot()
        findings = [*self._find_job_errors(hooks=helm), *self._diagnose(snapshot, hooks=helm)]
        self._report_findings(findings)
        self._report_reasons(findings, helm=helm)
        for finding in findings:
            if finding.terminal:
                self.logs.report_failure(snapshot, finding)
                return self._add_context(finding)
        return None

    def _find_job_errors(self, *, hooks: bool) -> Iterable[Finding]:
        """Return the errors in the logs of Jobs that are not done."""
        missing_products = () if hooks else self.objects.find_missing_products()
        refs = (*self.objects.targets, *self.objects.hooks) if hooks else self.objects.targets
        states = {ref: judge_readiness("Job", self.objects.find(ref)).state for ref in refs if ref.kind == "Job"}
        open_jobs = [ref for ref, state in states.items() if missing_products or state not in {"ready", "failed"}]
        return self.logs.job_errors.findings(self.step.cluster, open_jobs, missing_products)

    def _diagnose(self, snapshot: ClusterSnapshot, *, hooks: bool) -> Iterable[Finding]:
        """Yield the findings that keep this release waiting, each after its causes."""
        from bevel_tui.diagnosis.diagnose import diagnose_objects  # a run without changes needs no rules

        diagnosis = Diagnosis(findings=diagnose_objects(snapshot, self.ctx.pending(self.step.cluster)))
        own = {finding.id: finding for finding in self._select_own(snapshot, diagnosis.findings, hooks=hooks)}
        chains = {one.id: one for finding in own.values() for one in reversed(diagnosis.chain(finding))}
        for key, finding in chains.items():
            # a cause outside the release does not end the wait
            yield self._derive_remedy(snapshot, own.get(key) or finding.model_copy(update={"terminal": False}))

    def _select_own(self, snapshot: ClusterSnapshot, findings: Sequence[Finding], *, hooks: bool) -> Iterator[Finding]:
        """Yield the findings about this release, and errors of the releases that it needs, because it waits for them."""
        now = asyncio.get_running_loop().time()
        own_workloads = self.objects.own_workloads(hooks=hooks)
        needed_workloads = self.objects.needed_workloads(partly=now - self._state_changed_at > _STUCK_AFTER)
        outdated_pods = find_outdated_pods(snapshot.of("StatefulSet"), snapshot.of("Pod"))
        for finding in self._old_findings.judge(snapshot, findings, now):
            obj = snapshot.find(finding.kind, finding.namespace, finding.name)
            if obj is None or (finding.kind == "Pod" and obj.uid in outdated_pods):
                continue
            if hooks and finding.code == "WL-ZERO":
                continue  # Helm is about to restore the number of pods
            workload = find_workload(snapshot, obj, finding.kind)
            is_old = obj.uid in self.objects.history and (hooks or not obj.owner)
            is_own = workload in own_workloads and not is_old
            if is_own or (workload in needed_workloads and finding.severity == "error"):
                yield finding

    def _derive_remedy(self, snapshot: ClusterSnapshot, finding: Finding) -> Finding:
        """Return the finding with the remedy that `diagnose` gives, as far as the watched objects tell it."""
        from bevel_tui.diagnosis.finding import mask_finding
        from bevel_tui.diagnosis.remedies.remedies_from_objects import derive_remedies

        release = ReleaseState(str(self.step.namespace), self.step.release, 0, "", network=self.ctx.plan.network_name)
        # the Services of other namespaces are not watched, and would count as missing
        objects = {kind: items for kind, items in snapshot.objects.items() if kind != "Service"}
        return mask_finding(next(derive_remedies(replace(snapshot, objects=objects, releases=(release,)), [finding])))

    def _find_missing_result(self, is_ready: bool, missing_products: tuple[ObjectRef, ...]) -> Finding | None:
        """Return a finding if everything is ready and the Jobs are complete, but an object that they should have created
        is missing."""
        if not is_ready or not missing_products:
            self._complete_since = None
            return None
        now = asyncio.get_running_loop().time()
        if self._complete_since is None:
            self._complete_since = now
        if now - self._complete_since < max(PRODUCED_PATIENCE, *(product.within for product in self.step.produces)):
            return None
        ref = missing_products[0]
        return Finding(
            code="JOB-NO-RESULT",
            cluster=self.step.cluster,
            namespace=ref.namespace,
            kind=ref.kind,
            name=ref.name,
            cause=f"Release {self.step.release} is complete, but {ref.kind} {ref.name}, which it should have created, is missing.",
            evidence=tuple(f"{missing_ref.kind} {missing_ref.name} is missing" for missing_ref in missing_products),
            remedy=f"Check the logs of the release's Jobs: {kubectl(self.ctx.access(self.step).context, self.step.namespace)} "
            "logs -l job-name --all-containers --prefix",
            terminal=True,
        )

    # ------------------------------------------------------------ reports

    def _report_findings(self, findings: Iterable[Finding]) -> None:
        """Report each finding once, and again if it becomes permanent."""
        for finding in findings:
            key = (finding.code, finding.kind, finding.name, f"{finding.severity}{finding.terminal}")
            if key not in self._reported_findings:
                self._reported_findings.add(key)
                self.ctx.emit(FindingRaised(step=self.step.id, finding=self._add_context(finding)))

    def _report_reasons(self, findings: Iterable[Finding], *, helm: bool) -> None:
        """Report what the step waits for, if that has changed."""
        reasons = ["Helm to apply the release"] if helm else []
        reasons += [finding.cause for finding in findings if not finding.terminal]
        reasons += self._list_awaited_objects(helm=helm)
        if len(reasons) > _WAITING_SHOWN:
            reasons = [*reasons[:_WAITING_SHOWN], f"and {len(reasons) - _WAITING_SHOWN} more"]
        if reasons and tuple(reasons) != self._reported_reasons:
            self._reported_reasons = tuple(reasons)
            self.ctx.report_wait(self.step, *reasons)

    def _list_awaited_objects(self, *, helm: bool) -> Iterator[str]:
        for ref, state in self._states.items():
            if helm and ref not in self.objects.hooks:
                continue  # Helm is still applying the release, so only the objects of its hooks are expected
            if state.state not in {"ready", "failed"}:
                yield f"{ref.kind} {ref.name}" + (f": {state.message}" if state.message else "")
        if not helm:
            yield from (f"{ref.kind} {ref.name} to be created" for ref in self.objects.find_missing_products())

    def _add_context(self, finding: Finding) -> Finding:
        return insert_context(finding, self.objects.access.context)


@dataclass(slots=True)
class JobReruns:
    """Repeats the Jobs of a step that are complete but have not created their objects.

    Bevel's enrolment script has no ``set -e``. If its CA does not listen yet, or the CA's name does not resolve, it logs an
    error and succeeds without creating Secrets. Kubernetes then never restarts it. Only steps with `ReleaseStep.rerun` are
    repeated, because another Job might create a second genesis.
    """

    ctx: RunContext
    step: ReleaseStep
    times: int = 0
    _since: float | None = None

    async def rerun_if_due(self, jobs: Sequence[KubeObject], missing: tuple[ObjectRef, ...], now: float) -> None:
        """Run the Jobs again if the waiting time has passed. `jobs` are the existing Jobs of the step. Raises ApiError."""
        are_complete = {judge_readiness("Job", job).state for job in jobs} == {"ready"}
        if not self.step.rerun or not missing or not are_complete or self.times >= len(_RERUN_AFTER):
            self._since = None
            return
        if self._since is None:
            self._since = now
        if now - self._since < _RERUN_AFTER[self.times]:
            return
        self._since = None
        self.times += 1
        step = self.step
        lacking = ", ".join(f"{ref.kind} {ref.name}" for ref in missing)
        for job in jobs:
            text = f"Job {step.namespace}/{job.name} is complete, but has not created {lacking}."
            self.ctx.warn(step, f"{text} bevel-tui is running the Job again ({self.times} of {len(_RERUN_AFTER)}).")
            ref = ObjectRef("batch/v1", "Job", job.name, step.namespace)
            await recreate_job(self.ctx.access(step).client, ref, "ready")
