"""Rules for Jobs that have failed, or that cannot complete because of a sidecar."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule, locate
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN
from bevel_tui.diagnosis.logs.log_lines import select_error_lines
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import age, identify_object, list_job_pods, quote
from bevel_tui.diagnosis.rules.failing_containers import report_memory_kill
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Clue, Facts, FindingDraft
from bevel_tui.records.objects import Pod, Workload
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ClusterSnapshot

_REASONS = {
    "BackoffLimitExceeded": "it reached its limit for failed pods",
    "DeadlineExceeded": "it exceeded its time limit",
}


@cluster_rule
def report_failed_jobs(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report Jobs that have the Failed condition (BackoffLimitExceeded, DeadlineExceeded or PodFailurePolicy)."""
    for job in snapshot.of("Job"):
        if job.condition("Failed").is_true:
            yield _report_failed_job(snapshot, job)


def _report_failed_job(snapshot: ClusterSnapshot, job: Workload) -> FindingDraft:
    failed = job.condition("Failed")
    pods = list_job_pods(snapshot, job.namespace, job.name)
    reason = failed.reason or "Failed"
    message = quote(failed.message)
    log = select_error_lines(_read_last_log(snapshot, job, pods))
    last_error = quote(find_main_error(log))
    cause = f"Job {job.name} failed: {_REASONS.get(reason, reason)}."
    remedy: str | Remedy = find_remedy(last_error, is_job=True) or UNKNOWN
    memory_kill = _find_memory_kill(snapshot, pods)
    if memory_kill:
        cause = f"{cause} {memory_kill.cause}"
        remedy = memory_kill.advice
    elif reason == "DeadlineExceeded" and not log:
        remedy = "Check the namespace's events to see whether the Job's pod started. If it only needed more time, raise activeDeadlineSeconds."
    elif not log and not pods:
        remedy = "Kubernetes has deleted the Job's pod and its log. Deploy again to rerun the Job and see why it fails."
    finding = locate(snapshot, "Job", job).report(
        "JOB-BACKOFF",
        cause,
        remedy,
        evidence=(f"{reason}: {message}" if message else reason, *log),
        command=kubectl(job.namespace, f"logs job/{job.name} --all-containers") if pods else None,
        terminal=True,
        facts=Facts(quotation=last_error or reason),
    )
    return finding.add(Clue(f"Its log shows: {last_error}") if last_error else None)


def _find_memory_kill(snapshot: ClusterSnapshot, pods: list[Pod]) -> FindingDraft | None:
    """Return a POD-OOM finding if a container in any of these pods was OOM-killed.

    The container rules skip finished pods, and a killed process does not log a reason, so Jobs need their own check.
    """
    for pod in pods:
        for container in pod.all_statuses:
            if container.terminated.reason == "OOMKilled":
                return report_memory_kill(snapshot, pod, container)
    return None


#: how long other containers in a Job's pod may keep running after the first ones have finished
_SIDECAR_GRACE_SECONDS = 120.0


@cluster_rule
def report_lingering_sidecars(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report JOB-HELD if a Job's containers have succeeded, but an injected sidecar is still running."""
    for pod in snapshot.of("Pod"):
        job = pod.owner
        if job.kind != "Job" or pod.phase != "Running":
            continue
        proxy = _find_lingering_sidecar(snapshot, pod)
        if not proxy:
            continue
        hint = "see the service mesh's documentation"
        arguments = f"describe pod {pod.name}"
        if proxy == "istio-proxy":
            hint = "label istio-injection=disabled"
            arguments = f"exec {pod.name} -c istio-proxy -- pilot-agent request POST quitquitquit"
        yield ClusterItem(snapshot.cluster, "Job", pod.namespace or "", job.name).report(
            "JOB-HELD",
            f"Job {job.name} has finished its work, but container {proxy} is still running in its pod {pod.name}.",
            f"Stop that container. To prevent this, disable sidecar injection in the namespace ({hint}).",
            blames=(identify_object("Pod", pod),),
            command=kubectl(pod.namespace, arguments),
        )


def _find_lingering_sidecar(snapshot: ClusterSnapshot, pod: Pod) -> str | None:
    """Return the name of a container that is still running well after the pod's other containers have succeeded."""
    ends = [container.terminated for container in pod.statuses if container.terminated]
    if not ends or any(end.exit_code or age(snapshot, end.finished_at) < _SIDECAR_GRACE_SECONDS for end in ends):
        return None
    return next((container.name for container in pod.statuses if "running" in container.part("state")), None)


def _read_last_log(snapshot: ClusterSnapshot, job: Workload, pods: list[Pod]) -> tuple[str, ...]:
    """Return the last log lines from the Job's newest pod that has a log.

    Fall back to the log of a deleted pod, because Kubernetes deletes a repeatedly restarting pod once its Job has
    failed permanently.
    """
    keys = []
    for pod in sorted(pods, key=lambda pod: pod.created_at or 0.0, reverse=True):
        keys += [key for key in snapshot.logs if key.startswith(f"{pod.namespace}/{pod.name}/")]
    log_key_pattern = re.compile(rf"{re.escape(f'{job.namespace}/{job.name}')}-[a-z0-9]{{5}}/.+")
    keys += filter(log_key_pattern.fullmatch, reversed(tuple(snapshot.logs)))
    return next(filter(None, map(snapshot.logs.get, keys)), ())
