"""Rules for Jobs that have failed, or that a sidecar keeps from completing."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN
from bevel_tui.diagnosis.logs.log_lines import select_error_lines
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import age, quote
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import (
    Object,
    find_condition,
    find_owner,
    get_metadata,
    get_name,
    get_namespace,
    get_status,
)
from bevel_tui.records.snapshot import ClusterSnapshot


def report_failed_jobs(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report Jobs with the condition Failed: BackoffLimitExceeded, DeadlineExceeded, PodFailurePolicy."""
    for job in snapshot.of("Job"):
        failed = find_condition(job, "Failed")
        if failed is None or failed.get("status") != "True":
            continue
        reason = str(failed.get("reason") or "Failed")
        failure_text = {
            "BackoffLimitExceeded": "it reached its limit for failed pods",
            "DeadlineExceeded": "it exceeded its time limit",
        }.get(reason, reason)
        message = quote(failed.get("message"))
        log = read_job_errors(snapshot, job)
        last_error = quote(find_main_error(log))
        has_pod = any(
            find_owner(pod) == ("Job", get_name(job))
            for pod in snapshot.of("Pod")
            if get_namespace(pod) == get_namespace(job)
        )
        remedy: str = find_remedy(last_error) or UNKNOWN
        if reason == "DeadlineExceeded" and not log:
            remedy = "Check the namespace's events to see whether the Job's pod started. If it only needed more time, raise activeDeadlineSeconds."
        command = kubectl(get_namespace(job), f"logs job/{get_name(job)} --all-containers") if has_pod else None
        yield make_finding(
            "JOB-BACKOFF",
            snapshot,
            "Job",
            job,
            f"Job {get_name(job)} failed: {failure_text}." + (f" Its log shows: {last_error}" if last_error else ""),
            remedy,
            evidence=(f"{reason}: {message}" if message else reason, *log),
            command=command,
            terminal=True,
            facts=Facts(quotation=last_error or reason),
        )


#: seconds for which other containers of a Job's pod may run after the first ones have finished
_BESIDE = 120.0


def report_lingering_sidecars(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report JOB-HELD if a Job's containers have succeeded, but an injected sidecar is still running."""
    for pod in snapshot.of("Pod"):
        above = find_owner(pod)
        if above is None or above[0] != "Job" or get_status(pod).get("phase") != "Running":
            continue
        proxy, pod_namespace = _find_lingering_sidecar(snapshot, pod), get_namespace(pod)
        if proxy is None:
            continue
        istio = proxy == "istio-proxy"
        yield make_finding(
            "JOB-HELD",
            snapshot,
            "Job",
            above[1],
            f"Job {above[1]} has finished its work, but container {proxy} is still running in its pod {get_name(pod)}.",
            "Stop that container. To prevent this, disable sidecar injection in the namespace "
            + ("(label istio-injection=disabled)." if istio else "(see the service mesh's documentation)."),
            where=pod_namespace,
            blames=(f"Pod/{pod_namespace}/{get_name(pod)}",),
            command=kubectl(
                pod_namespace, f"exec {get_name(pod)} -c istio-proxy -- pilot-agent request POST quitquitquit"
            )
            if istio
            else kubectl(pod_namespace, f"describe pod {get_name(pod)}"),
        )


def _find_lingering_sidecar(snapshot: ClusterSnapshot, pod: Object) -> str | None:
    """The first container that still runs, a while after all others have succeeded."""
    running_names, ends = [], []
    for entry in get_status(pod).get("containerStatuses") or ():
        state = entry.get("state") or {}
        if "running" in state:
            running_names.append(str(entry.get("name")))
        if state.get("terminated"):
            ends.append(state["terminated"])
    for end in ends:
        if end.get("exitCode") or age(snapshot, end.get("finishedAt")) < _BESIDE:
            return None
    return running_names[0] if ends and running_names else None


def read_job_errors(snapshot: ClusterSnapshot, job: Object) -> tuple[str, ...]:
    """The last log lines of a Job, from its newest pod with a log. Otherwise from a deleted pod, because a Job that
    fails permanently deletes the pod that it kept restarting."""
    pods = [pod for pod in snapshot.of("Pod") if find_owner(pod) == ("Job", get_name(job))]
    newest = sorted(pods, key=lambda p: str(get_metadata(p).get("creationTimestamp")), reverse=True)
    for pod in newest:
        for key, lines in snapshot.logs.items():
            if key.startswith(f"{get_namespace(pod)}/{get_name(pod)}/") and lines:
                return _last_error_lines(lines)
    log_key_pattern = re.compile(rf"{re.escape(f'{get_namespace(job)}/{get_name(job)}')}-[a-z0-9]{{5}}/.+")
    for key, lines in reversed(tuple(snapshot.logs.items())):
        if log_key_pattern.fullmatch(key) and lines:
            return _last_error_lines(lines)
    return ()


def _last_error_lines(lines: tuple[str, ...]) -> tuple[str, ...]:
    return select_error_lines(lines)
