"""Find out why a server rejected a client, in cases where the server only writes the reason to its own log."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.diagnosis.knowledge.entries import Entry
from bevel_tui.platforms.registry import log_patterns
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import ClusterSnapshot


def find_rejected_namespaces(findings: Iterable[FindingDraft]) -> set[str | None]:
    """Return the namespaces in which a client was rejected without being given the reason."""
    codes = {pattern.problem.code for pattern in log_patterns() if pattern.reasons}
    return {finding.namespace for finding in findings if finding.code in codes}


def select_rejections(lines: Iterable[str]) -> tuple[str, ...]:
    """Return the lines in which a server gives the reason for a rejection."""
    reasons = [reason for pattern in log_patterns() for reason in pattern.reasons]
    return tuple(line for line in lines if any(reason.pattern.search(line) for reason in reasons))


def find_rejection(snapshot: ClusterSnapshot, client: KubeObject, client_error: Entry) -> Problem | None:
    """Search the logs of the other pods in `client`'s namespace for the reason behind its error.

    The result's `places` holds the name of the pod that logged the reason.
    """
    if not client_error.reasons:
        return None
    for key, lines in snapshot.logs.items():
        pod_namespace, pod_name, _ = key.split("/")
        if pod_namespace != client.namespace or pod_name == client.name:
            continue
        for line in reversed(lines):  # a failing client keeps retrying, so its rejection is near the end
            for reason in client_error.reasons:
                match = reason.pattern.search(line)
                if match:
                    return Problem(
                        match["reason"],
                        reason.problem.remedy,
                        places=(pod_name,),
                        evidence=(line,),
                    )
    return None
