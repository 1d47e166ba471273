"""Wait for a release's objects to become ready, and report what is holding them up.

Readiness is determined from the watched objects, which the diagnosis rules also search for causes. A permanent problem
ends the wait, and the last log lines of the failed containers are then reported.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from bevel_tui.clusters.jobs import recreate_job
from bevel_tui.diagnosis.diagnose import diagnose_objects
from bevel_tui.diagnosis.finish import finish_finding
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.remedies.remedies_from_objects import derive_remedy
from bevel_tui.kubernetes_objects.readiness import Readiness, evaluate_readiness, has_readiness_rule, is_job_finishing
from bevel_tui.network.ledger.catch_up import Backlog, describe_wait
from bevel_tui.operations.deploy.install.earlier_failures import EarlierFailures, OldFindings
from bevel_tui.operations.deploy.install.outdated_pods import find_outdated_pods
from bevel_tui.operations.deploy.install.release_logs import ReleaseLogs
from bevel_tui.operations.deploy.install.release_milestones import ReleaseMilestones
from bevel_tui.operations.deploy.install.release_objects import ReleaseObjects, find_workload
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, skip_for
from bevel_tui.operations.deploy.run.wait_for_nodes import list_needed_backlogs, list_needed_nodes, report_progress
from bevel_tui.platforms.common.naming import read_served_chaincode
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.commands import CommandAccess, kubectl
from bevel_tui.records.events import FindingRaised, ResourceChanged
from bevel_tui.records.findings import Finding, FindingDraft, list_causes
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.system.tasks import run_tasks

#: Seconds to collect changes before checking the objects again.
_DEBOUNCE = 0.05
#: Recheck the objects after this many seconds even if nothing changed, because some rules are time-based (for example,
#: Unschedulable for 15 s).
_RECHECK_SECONDS = 1.0
#: Seconds to wait for the objects that a release's Jobs create, once everything else is ready.
PRODUCED_TIMEOUT_SECONDS = 60.0
_MAX_REASONS_SHOWN = 8
#: After this many seconds, also watch the pods of dependencies in other namespaces.
_WATCH_DEPENDENCIES_AFTER = 10.0
#: After this many seconds without progress, also consider dependencies that the release only needed a milestone from.
_STUCK_AFTER = 30.0
#: Seconds that a Job may still run after an awaited release has failed. That release may already have done its part.
_GRACE_SECONDS = 20.0
#: The failures of a container that another attempt does not cure.
_LASTING_POD_CODES = frozenset({"POD-OOM", "POD-START", "POD-CFG"})
STOPPED_WAIT = Result("cancelled", "stopped after Helm finished, while waiting for objects to become ready")
#: The delays, in seconds, before the first, second and third rerun of a completed Job. Watches can lag, and a CA or DNS
#: name may not be available yet.
_RERUN_AFTER = (5.0, 15.0, 30.0)


@dataclass(slots=True)
class ReleaseWait:
    """Watches one release, first while Helm is running (`watch_helm`) and then until it is ready (`until`)."""

    ctx: RunContext
    step: ReleaseStep
    objects: ReleaseObjects
    logs: ReleaseLogs
    earlier_failures: EarlierFailures
    job_reruns: JobReruns
    #: The release's milestones that other steps are waiting for.
    parts: ReleaseMilestones = field(default_factory=ReleaseMilestones)
    _old_findings: OldFindings = field(default_factory=OldFindings)
    _states: dict[ObjectRef, Readiness] = field(default_factory=dict)
    _state_changed_at: float = field(default_factory=lambda: asyncio.get_running_loop().time())
    _complete_since: float | None = None
    _nodes: list[LedgerNode] | None = None
    _reported_reasons: tuple[str, ...] = ()
    _reported_findings: set[tuple[str, str, str, str]] = field(default_factory=set)

    @classmethod
    def of(cls, ctx: RunContext, step: ReleaseStep) -> ReleaseWait:
        """Create a wait for the objects that the plan expects `step` to create."""
        objects = ReleaseObjects.of(ctx, step)
        return cls(ctx, step, objects, ReleaseLogs(objects), EarlierFailures(objects), JobReruns(ctx, step))

    async def follow(self) -> None:
        """Start the watches and wait for the initial listing. Raises ApiError, for example on a 403."""
        await self.objects.follow(self.parts.objects)
        self.earlier_failures.record_existing_objects()

    def record_existing_objects(self) -> None:
        """Record the existing objects so that they are not mistaken for results.

        Call this before making any changes.
        """
        self.objects.record_existing_objects()
        self.parts.record_existing_objects(self.objects.find)

    async def watch_helm(self, ended: asyncio.Event) -> Finding | None:
        """Watch the release and its hooks until `ended` is set.

        Return early with the finding if a problem is permanent.
        """
        started = asyncio.get_running_loop().time()
        while True:
            stamps = await self._refresh_watches(started)
            self._update_states()
            problem = await self._find_problem(helm=True)
            if problem is not None or ended.is_set():
                return problem
            await self._wait_for_change(stamps, ended)

    async def until(self) -> Result | None:
        """Wait until all of the release's objects are ready.

        Return None on success, or the step's result if there is a permanent problem, the run is stopped, or it leaves a
        Job to wait for other operators or for a release that has failed.
        """
        started = asyncio.get_running_loop().time()
        while True:
            stamps = await self._refresh_watches(started)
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
            if postponed := self._await_operators():
                return postponed
            if failed_id := self._find_failed_release(started):
                return skip_for(failed_id)
            found = (self.objects.find(ref) for ref in self.objects.targets if ref.kind == "Job")
            jobs = [job for job in found if job]
            await self.job_reruns.rerun_if_due(jobs, missing_products, asyncio.get_running_loop().time())
            problem = self._find_missing_result(is_ready, missing_products)
            if problem:
                self.ctx.emit(FindingRaised(step=self.step.id, finding=problem))
                return Result.failed(problem.cause, problem.remedy)
            await self._wait_for_change(stamps, self.ctx.cancel.stopping)

    def _await_operators(self) -> Result | None:
        """Report whom a Job waits for, if that has changed. Return the step's result if the run does not wait."""
        wait = self.logs.operator_wait
        if wait is None:
            if self.ctx.progress.waits.pop(self.step.id, None):
                self._reported_reasons = ()
            return None
        return None if wait == self.ctx.progress.waits.get(self.step.id) else self.ctx.await_operators(self.step, wait)

    def _find_failed_release(self, started: float) -> str | None:
        """Return the ID of a failed step once all of `finishes_after` have ended, and the Job has had time to notice."""
        progress = self.ctx.progress
        awaited_ids = [name for name in self.step.finishes_after if name in progress.needs]
        if any(name not in progress.results for name in awaited_ids):
            return None
        ended = max([started, *(progress.results[name].finished or started for name in awaited_ids)])
        if asyncio.get_running_loop().time() - ended < _GRACE_SECONDS:
            return None
        cause_ids = (progress.results[name].blocked_by or name for name in awaited_ids)
        return next((name for name in cause_ids if name in progress.results and progress.results[name].problem), None)

    async def _refresh_watches(self, started: float) -> tuple[int, int]:
        """Check that the watches still work, and return the current `stamp` of both caches. Raises ApiError.

        `_wait_for_change` uses the stamps to detect changes made after this call.
        """
        if asyncio.get_running_loop().time() - started > _WATCH_DEPENDENCIES_AFTER:
            await self.objects.watch_needed_releases()
        stamps = self.objects.object_cache.stamp, self.objects.cluster_cache.stamp
        self.objects.check_watches()
        return stamps

    async def _wait_for_change(self, stamps: tuple[int, int], end_event: asyncio.Event) -> None:
        """Wait until an object changes, `end_event` is set, or it is time for the periodic recheck."""
        async with run_tasks(
            self.objects.object_cache.changed(stamps[0], _RECHECK_SECONDS),
            self.objects.cluster_cache.changed(stamps[1], _RECHECK_SECONDS),
            end_event.wait(),
        ) as waits:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        if not end_event.is_set():
            await asyncio.sleep(_DEBOUNCE)

    # ------------------------------------------------------------ states

    def _update_states(self) -> bool:
        """Update the readiness of every object and report any changes. Return whether all targets are ready."""
        is_ready = True
        for ref in (*self.objects.targets, *self.objects.hooks):
            if not has_readiness_rule(ref.kind):
                continue
            existing_object = self.objects.find(ref)
            is_hook = ref in self.objects.hooks
            if is_hook and (existing_object is None or existing_object.uid in self.objects.history):
                continue
            state = evaluate_readiness(ref.kind, existing_object)
            if state.state == "progressing" and self._is_finishing(ref, existing_object):
                state = Readiness("ready", "complete")
            if state != self._states.get(ref):
                self._record_state(ref, state)
            if not is_hook and state.state != "ready":
                is_ready = False
        finished_jobs = {ref for ref, state in self._states.items() if ref.kind == "Job" and state.state == "ready"}
        self.parts.report_existing(self.objects.find, finished_jobs)
        return is_ready

    def _is_finishing(self, ref: ObjectRef, job: KubeObject | None) -> bool:
        """Return whether a Job can be treated as complete, about three seconds before Kubernetes marks it as such.

        This lets dependent releases and a new network's probe pods start sooner. If neither follows, the release waits
        for the real status, so that the next command sees its Jobs as complete.
        """
        if ref.kind != "Job" or job is None or not is_job_finishing(job, self.objects.list_pods()):
            return False
        if self.ctx.checks.needs_transaction and self.ctx.network.probe.pods and self.ctx.options.vantage != "here":
            return True
        return any(isinstance(step, ReleaseStep) and self.step.id in step.needs for step in self.ctx.plan.steps)

    def _record_state(self, ref: ObjectRef, state: Readiness) -> None:
        is_first = ref not in self._states
        self._states[ref] = state
        self._state_changed_at = asyncio.get_running_loop().time()
        if is_first and state.state == "pending":  # don't report an object just because it does not exist yet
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
        """Report all findings and reasons for waiting, and return the first permanent problem, if any.

        Set `helm` while Helm is still running, to include the objects of its hooks.
        """
        snapshot = self.objects.take_snapshot()
        if await self.logs.fetch(snapshot):
            snapshot = self.objects.take_snapshot()
        if self.step.id not in self.ctx.started_releases and self._has_started_container(snapshot):
            self.ctx.started_releases.add(self.step.id)
        if self._list_backlogs():  # the same attempt may succeed once the nodes have caught up
            self.logs.job_errors.forget()
        drafts = [*self._find_job_errors(hooks=helm), *self._diagnose(snapshot, hooks=helm)]
        if not any(draft.terminal for draft in drafts):
            drafts = [draft for draft in drafts if not self._is_about_failed_attempt(snapshot, draft)]
        findings = [finish_finding(draft, CommandAccess(self.objects.access.context)) for draft in drafts]
        self._report_findings(findings)
        self._report_reasons(findings, helm=helm)
        for finding in findings:
            if finding.terminal:
                self.logs.report_failure(snapshot, finding)
                return finding
        return None

    def _is_about_failed_attempt(self, snapshot: ClusterSnapshot, finding: FindingDraft) -> bool:
        """Return whether an error only explains why an attempt of one of the release's Jobs has failed.

        The next attempt may succeed, so `job_errors` just warns until the Job has failed for good.
        """
        pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
        if pod is None or finding.severity != "error" or finding.code in _LASTING_POD_CODES:
            return False
        workload = find_workload(snapshot, pod, "Pod")
        has_exited = any((status.terminated or status.last_terminated).exit_code for status in pod.all_statuses)
        return has_exited and workload.kind == "Job" and workload in self.objects.own_workloads(hooks=True)

    def _list_backlogs(self) -> list[Backlog]:
        """Return the backlogs on which the nodes that the release needs are making progress."""
        if not self.ctx.catch_up.list_backlogs():
            return []
        if self._nodes is None:
            self._nodes = list_needed_nodes(self.ctx, self.step)
        return list_needed_backlogs(self.ctx, self.step, self._nodes)

    def _has_started_container(self, snapshot: ClusterSnapshot) -> bool:
        own_workloads = self.objects.own_workloads(hooks=True)
        for pod in self.objects.list_pods():
            has_started = any(one.running or one.terminated or one.last_terminated for one in pod.all_statuses)
            if has_started and find_workload(snapshot, pod, "Pod") in own_workloads:
                return True
        return False

    def _find_job_errors(self, *, hooks: bool) -> Iterable[FindingDraft]:
        """Return findings for the errors logged by unfinished Jobs."""
        missing_products = () if hooks else self.objects.find_missing_products()
        refs = (*self.objects.targets, *self.objects.hooks) if hooks else self.objects.targets
        states = {ref: evaluate_readiness("Job", self.objects.find(ref)).state for ref in refs if ref.kind == "Job"}
        open_jobs = [ref for ref, state in states.items() if missing_products or state not in {"ready", "failed"}]
        return self.logs.job_errors.findings(self.step.cluster, open_jobs, missing_products)

    def _diagnose(self, snapshot: ClusterSnapshot, *, hooks: bool) -> Iterable[FindingDraft]:
        """Yield the findings that are holding up this release, each preceded by its causes."""
        drafts = {draft.id: draft for draft in diagnose_objects(snapshot, self.ctx.pending(self.step.cluster))}
        own = {finding.id: finding for finding in self._select_own(snapshot, list(drafts.values()), hooks=hooks)}
        chains = {one.id: one for finding in own.values() for one in reversed(list_causes(finding, drafts))}
        for key, finding in chains.items():
            # A cause outside the release does not end the wait.
            yield self._derive_remedy(snapshot, own.get(key) or replace(finding, terminal=False))

    def _select_own(
        self, snapshot: ClusterSnapshot, findings: Sequence[FindingDraft], *, hooks: bool
    ) -> Iterator[FindingDraft]:
        """Yield the findings about this release, and any errors in the releases that it depends on."""
        now = asyncio.get_running_loop().time()
        own_workloads = self.objects.own_workloads(hooks=hooks)
        needed_workloads = self.objects.needed_workloads(partly=now - self._state_changed_at > _STUCK_AFTER)
        judged = (replace(one, terminal=True) if _is_server_crash(snapshot, one) else one for one in findings)
        for finding in self._old_findings.evaluate(snapshot, judged, now):
            obj = snapshot.find(finding.kind, finding.namespace, finding.name)
            if obj is None or (finding.kind == "Pod" and obj.uid in _find_outdated_pods(snapshot)):
                continue
            if hooks and finding.code == "WL-ZERO":
                continue  # Helm is about to restore the replica count
            workload = find_workload(snapshot, obj, finding.kind)
            is_old = obj.uid in self.objects.history and (hooks or not obj.owner)
            is_own = workload in own_workloads and not is_old
            if is_own or (workload in needed_workloads and finding.severity == "error"):
                yield finding

    def _derive_remedy(self, snapshot: ClusterSnapshot, finding: FindingDraft) -> FindingDraft:
        """Add the remedy that `diagnose` would suggest, as far as it can be derived from the watched objects."""
        release = ReleaseState(str(self.step.namespace), self.step.release, 0, "", network=self.ctx.plan.network_name)
        # Leave out Services, because those in other namespaces are not watched and would appear to be missing.
        objects = {kind: items for kind, items in snapshot.objects.items() if kind != "Service"}
        return finding.add(derive_remedy(replace(snapshot, objects=objects, releases=(release,)), finding))

    def _find_missing_result(self, is_ready: bool, missing_products: tuple[ObjectRef, ...]) -> Finding | None:
        """Return a finding if the release is ready but an object that its Jobs should have created is overdue."""
        if not is_ready or not missing_products:
            self._complete_since = None
            return None
        now = asyncio.get_running_loop().time()
        if self._complete_since is None:
            self._complete_since = now
        if now - self._complete_since < max(
            PRODUCED_TIMEOUT_SECONDS, *(product.within for product in self.step.produces)
        ):
            return None
        ref = missing_products[0]
        logs = kubectl(self.step.namespace, "logs -l job-name --all-containers --prefix")
        command = logs.for_context(self.ctx.access(self.step).context)
        return Finding(
            code="JOB-NO-RESULT",
            cluster=self.step.cluster,
            namespace=ref.namespace,
            kind=ref.kind,
            name=ref.name,
            cause=f"Release {self.step.release} finished without creating {ref.kind} {ref.name}.",
            evidence=tuple(f"{missing_ref.kind} {missing_ref.name} is missing" for missing_ref in missing_products),
            remedy=f"Check the logs of the release's Jobs: {command.spell()}",
            terminal=True,
        )

    # ------------------------------------------------------------ reports

    def _report_findings(self, findings: Iterable[Finding]) -> None:
        """Report each finding when it first appears, and again if it becomes permanent."""
        for finding in findings:
            key = (finding.code, finding.kind, finding.name, f"{finding.severity}{finding.terminal}")
            if key not in self._reported_findings:
                self._reported_findings.add(key)
                self.ctx.emit(FindingRaised(step=self.step.id, finding=finding))

    def _report_reasons(self, findings: Iterable[Finding], *, helm: bool) -> None:
        """Report what the step is waiting for, if it has changed since the last report."""
        reasons = ["Helm to apply the release"] if helm else []
        reasons += [finding.cause for finding in findings if not finding.terminal]
        reasons += self._list_awaited_objects(helm=helm)
        if len(reasons) > _MAX_REASONS_SHOWN:
            reasons = [*reasons[:_MAX_REASONS_SHOWN], f"and {len(reasons) - _MAX_REASONS_SHOWN} more"]
        backlogs = self._list_backlogs()
        all_reasons = (*(describe_wait(backlog.progress) for backlog in backlogs), *reasons)
        if reasons and all_reasons != self._reported_reasons and self.logs.operator_wait is None:
            self._reported_reasons = all_reasons
            report_progress(self.ctx, self.step, backlogs, *reasons)

    def _list_awaited_objects(self, *, helm: bool) -> Iterator[str]:
        for ref, state in self._states.items():
            if helm and ref not in self.objects.hooks:
                continue  # while Helm is running, only its hooks are expected to exist
            if state.state not in {"ready", "failed"}:
                yield f"{ref.kind} {ref.name}" + (f": {state.message}" if state.message else "")
        if not helm:
            yield from (f"{ref.kind} {ref.name} to be created" for ref in self.objects.find_missing_products())


def _is_server_crash(snapshot: ClusterSnapshot, finding: FindingDraft) -> bool:
    """Return whether a chaincode's server keeps crashing. Unlike a node, it waits for nothing that a run creates."""
    pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.code == "POD-CRASH" else None
    if pod is None:
        return False
    workload = find_workload(snapshot, pod, "Pod")
    return workload.kind == "Deployment" and bool(read_served_chaincode(workload.name))


@cache_in_snapshot
def _find_outdated_pods(snapshot: ClusterSnapshot) -> frozenset[str]:
    return find_outdated_pods(snapshot.of("StatefulSet"), snapshot.of("Pod"))


@dataclass(slots=True)
class JobReruns:
    """Reruns a step's Jobs if they completed without creating their objects.

    Bevel's enrolment script does not use ``set -e``. If its CA is not listening yet or the CA's hostname does not
    resolve, the script logs an error and exits successfully without creating its Secrets, so Kubernetes never retries
    it. Only steps marked with `ReleaseStep.rerun` are rerun, because other Jobs might create a second genesis.
    """

    ctx: RunContext
    step: ReleaseStep
    times: int = 0
    _since: float | None = None

    async def rerun_if_due(self, jobs: Sequence[KubeObject], missing: tuple[ObjectRef, ...], now: float) -> None:
        """Rerun the step's existing `jobs` if objects are still `missing` after the delay. Raises ApiError."""
        are_complete = {evaluate_readiness("Job", job).state for job in jobs} == {"ready"}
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
        missing_names = ", ".join(f"{ref.kind} {ref.name}" for ref in missing)
        for job in jobs:
            text = f"Job {step.namespace}/{job.name} completed without creating {missing_names}."
            self.ctx.warn(step, f"{text} Rerunning it ({self.times} of {len(_RERUN_AFTER)}).")
            ref = ObjectRef("batch/v1", "Job", job.name, step.namespace)
            await recreate_job(self.ctx.access(step).client, ref, "ready")
