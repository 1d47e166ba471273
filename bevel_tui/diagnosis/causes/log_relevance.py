"""Decide which logs of running pods (POD-LOG) are relevant to a problem.

If a check fails while all pods are ready, several of them may be logging warnings or errors. The pod closest to the
failure in the dependency graph is reported as the cause, although that is only a guess.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import filterfalse

from bevel_tui.diagnosis.catalogue import BY_CODE, list_codes
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import FAILED_REQUEST, LOST_BACKEND
from bevel_tui.diagnosis.logs.log_lines import (
    NO_LEVEL,
    is_below_warning,
    is_ended_warning,
    is_problem_line,
    is_repeated_in,
    is_single_warning,
    read_level,
    split_count,
)
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.log_topics import mentions_network
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.diagnosis.relations.failed_checks import is_unreached_backend
from bevel_tui.diagnosis.relations.rollouts import WRONG_CERTIFICATE
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph, locate_finding
from bevel_tui.records.findings import Clue, FindingDraft
from bevel_tui.records.snapshot import Snapshot

#: maximum number of other pods that a finding quotes
_MAX_QUOTED_PODS = 2
#: log lines about TLS, except for a client rejecting the certificate, which is only a consequence
_ABOUT_TLS = LazyRegex(r"(?i)^(?!.*remote error: tls:).*(?:cert|tls|ssl|secret|x509|\bkey|\bpem\b|\bcrt\b)")
#: What a log must mention to explain a failed check or a finding, by code. None means that the cause is visible on a
#: Kubernetes object. A server that presents a certificate is running, so its other errors are unrelated.
_EXPLAINING_LOGS: dict[str, LazyRegex | None] = {
    "route-missing": None,
    "TLS-NAMES": None,
    "TLS-MISSING": _ABOUT_TLS,
    **dict.fromkeys(WRONG_CERTIFICATE, _ABOUT_TLS),
}


def is_noise_for(graph: DependencyGraph, candidate: FindingDraft, problem: FindingDraft) -> bool:
    """Return whether `candidate` is a log finding that is irrelevant to `problem`."""
    if candidate.code != "POD-LOG":
        return False
    if _is_contradicted(graph, candidate, problem):
        return True
    if problem.code == "SVC-LBPEND" and problem.evidence:  # the Service already reports a reason
        return all(split_count(line)[1] == 1 for line in candidate.evidence)
    if BY_CODE[problem.code].group == "scheduling":  # an autoscaler warns once for each attempt
        return False
    is_own_log = locate_finding(candidate) in graph.list_ledger_pods(locate_finding(problem))
    return not is_own_log and _is_startup_noise(graph.snapshot, candidate)


def _is_startup_noise(snapshot: Snapshot, finding: FindingDraft) -> bool:
    """Return whether a running pod's log has only the kind of warnings that are normal at startup.

    These are warnings that occurred once or have stopped, and that do not mention any of a network's objects.
    """
    cluster = snapshot.cluster(finding.cluster)
    if cluster is None or any(mentions_network(cluster, line) for line in finding.evidence):
        return False
    return all(is_ended_warning(line, cluster.now) or _is_one_off_warning(line) for line in finding.evidence)


def _is_one_off_warning(line: str) -> bool:
    """Return whether a line is a one-off warning, or a one-off unrecognized failure without a log level.

    A failed request in an access log is never treated as a one-off. It may be the request that a check sent, which also
    appears only once.
    """
    if read_level(line) == NO_LEVEL and is_problem_line(line) and split_count(line)[1] == 1:
        return not FAILED_REQUEST.search(line) and not find_remedy(line)
    return is_single_warning(line)


def _is_contradicted(graph: DependencyGraph, log: FindingDraft, failure: FindingDraft) -> bool:
    """Return whether the way in which a check failed rules out a log as the cause.

    This is the case if the log is unrelated to the check's error code, if the check's request never got as far as the
    pod, or if the request reached a backend that the log reports as down.
    """
    code = failure.facts.check_code or failure.code
    if code in _EXPLAINING_LOGS:
        topic = _EXPLAINING_LOGS[code]
        return topic is None or not any(map(topic.search, log.evidence))
    got_response = failure.facts.http_status is not None and not is_unreached_backend(failure)
    if failure.kind == "Ledger" or got_response:
        return is_about_lost_backend(log)
    # a gateway still accepts connections when its backend is down
    return failure.code == "NET-CLOSED" and (graph.is_ledger_pod(locate_finding(log)) or is_about_lost_backend(log))


def is_about_lost_backend(finding: FindingDraft) -> bool:
    """Return whether a finding quotes a gateway's report that a backend is not responding."""
    return finding.code == "POD-LOG" and LOST_BACKEND.search(find_main_error(finding.evidence)) is not None


def add_other_logs(
    graph: DependencyGraph, findings: Sequence[FindingDraft], unreported_logs: Iterable[FindingDraft]
) -> Iterator[FindingDraft]:
    """Yield the findings, with the errors from `unreported_logs` (POD-LOG) added.

    In each cluster, the errors are added to the first root cause that is a log or a failed check.
    """
    most_severe_first = sorted(unreported_logs, key=lambda log: (min(map(read_level, log.evidence)), log.id))
    logs_by_cluster = group_pairs((log.cluster, log) for log in most_severe_first)
    for finding in findings:
        is_root = finding.caused_by is None and finding.code not in list_codes("between-nodes")
        is_uncertain = is_root and (finding.code == "POD-LOG" or finding.kind in {"Host", "Ledger"})
        logs = logs_by_cluster.pop(finding.cluster, []) if is_uncertain else []
        yield _quote_logs(graph, finding, logs, findings) if logs else finding


def _quote_logs(
    graph: DependencyGraph, root: FindingDraft, logs: list[FindingDraft], findings: Sequence[FindingDraft]
) -> FindingDraft:
    problems = [finding for finding in findings if root.id in {finding.id, finding.caused_by}]
    quoted_pods = 0
    for log in logs:
        if _is_in_other_network(graph.snapshot, log, root):
            continue
        if any(_is_contradicted(graph, log, problem) for problem in problems) or _is_startup_noise(graph.snapshot, log):
            continue
        error = quote(find_main_error(list(filterfalse(is_below_warning, log.evidence))))
        if error and quoted_pods < _MAX_QUOTED_PODS and not is_repeated_in(split_count(error)[0], root.facts.quotation):
            root = root.add(Clue(f"Pod {log.name} also reports: {error}", quotation=error))
            quoted_pods += 1
    return root


def _is_in_other_network(snapshot: Snapshot, log: FindingDraft, root: FindingDraft) -> bool:
    """Return whether two findings are in the namespaces of different networks that share a cluster."""
    log_networks = _list_networks(snapshot, log)
    root_networks = _list_networks(snapshot, root)
    return bool(log_networks and root_networks) and log_networks.isdisjoint(root_networks)


def _list_networks(snapshot: Snapshot, finding: FindingDraft) -> set[str]:
    return {one.name for one in snapshot.networks if finding.namespace in one.namespaces.get(finding.cluster, ())}
