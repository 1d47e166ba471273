"""Decide which findings are root causes, and which are their consequences.

Every finding belongs to an object, a host, a release or a cluster. Causes are only searched along known dependencies:
a pod depends on its claims and its node, a missing Secret on the Job that creates it, a Job on its pods, a host on
the Service and pods behind it, and a release on those before it in the plan. The closest dependency with a problem of
its own is the cause.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from itertools import takewhile
from typing import NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE, LAST_RESORT, ONLY_AS_CAUSE, rank_as_cause
from bevel_tui.diagnosis.causes.broken_links import (
    NETWORK_CODES,
    is_past_complaint,
    link_by_health,
    list_causes_on_paths,
)
from bevel_tui.diagnosis.causes.log_relevance import add_other_logs, is_noise_for
from bevel_tui.diagnosis.causes.shared_causes import has_silent_gateway
from bevel_tui.diagnosis.check_outcomes import CONNECTED, is_timed_out, is_unreached_address, is_unreached_backend
from bevel_tui.diagnosis.command_effects import find_effect
from bevel_tui.diagnosis.finding import get_advice, lacks_remedy, replace_remedy
from bevel_tui.diagnosis.logs.log_lines import split_count
from bevel_tui.diagnosis.messages.failed_connections import find_failed_lookup
from bevel_tui.diagnosis.relations.rollouts import WRONG_CERTIFICATE
from bevel_tui.diagnosis.rules.all_rules import is_possible_cause
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph, DependencyNode, locate_finding, parse_key
from bevel_tui.diagnosis.rules.fallback_rules import CODES as UNNAMED
from bevel_tui.diagnosis.rules.outages import OUTAGE, PARTITION
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot

#: maximum number of dependencies between a problem and its cause
_FAR = 12
#: groups with messages of a registry, a script or the API server, which a node's state does not explain
_NODE_INDEPENDENT_GROUPS = {"images", "configuration", "vault", "scripts"}
#: exceptions: connections that fail if the node has no network
_CUT_OFF = {"POD-IMG-TIMEOUT", "VLT-NET", "POD-EGRESS", "POD-CONNECT", "POD-RESOLVE"}
GRAVITY = {"error": 0, "warning": 1, "info": 2}
#: problems of a ledger node that other nodes do not cause
_OWN = {"LEDGER-GENESIS", "LEDGER-CHANNEL"}
#: number of characters from which the last clause of a message shows that another finding repeats it
_CLAUSE = 15
#: deliberate changes by users, which have no cause
BY_HAND = ONLY_AS_CAUSE | {"GW-CONFLICT", "JOB-SUSPENDED", "NET-POLICY", "NODE-CORDONED", "WL-ZERO"}


class _RankKey(NamedTuple):
    layer: int
    gravity: int
    id: str


def link_causes(snapshot: Snapshot, found: Iterable[Finding]) -> Diagnosis:
    """Connect findings with their causes, and put each root cause before its consequences. Normal waits without a
    cause are left out."""
    unique: dict[str, Finding] = {}
    for finding in found:
        if not is_past_complaint(snapshot, finding):
            unique.setdefault(finding.id, finding)
    outages = [unique.pop(key) for key in tuple(unique) if unique[key].code in NETWORK_CODES]
    findings_by_subject: dict[DependencyNode, list[Finding]] = {}
    for finding in unique.values():
        findings_by_subject.setdefault(locate_finding(finding), []).append(finding)
        for node_key in finding.blames if finding.kind == "Node" else ():  # nodes with the same problem share a finding
            findings_by_subject.setdefault(parse_key(finding.cluster, node_key), []).append(finding)
    for several in findings_by_subject.values():
        several.sort(key=_rank_finding)
    needs = DependencyGraph(snapshot)
    causes: dict[str, str] = {}
    has_last_resort = any(finding.code in LAST_RESORT for finding in unique.values())
    for finding in sorted(unique.values(), key=_rank_finding):
        cause = _find_cause(finding, findings_by_subject, needs, causes, has_last_resort=has_last_resort)
        if cause is not None:
            causes[finding.id] = cause.id
    spare = {
        key
        for key, finding in unique.items()
        if finding.code in UNNAMED and _repeats_other_finding(finding, findings_by_subject, causes)
    }
    kept_findings = {
        key: finding.model_copy(
            update={
                "caused_by": _reported_cause(key, causes, spare),
                "effect": find_effect(finding.command) if finding.command else None,
            }
        )
        for key, finding in unique.items()
        if key not in spare and (finding.severity != "info" or _has_problem_as_cause(key, causes, unique))
    }
    followed = {finding.caused_by for finding in kept_findings.values()}
    reported_findings = {
        key: finding
        for key, finding in kept_findings.items()
        if key in followed
        or _is_other_program(finding)
        or not (finding.code in ONLY_AS_CAUSE or _is_about_system_program(snapshot, finding))
    }
    unreported_logs = [
        finding for key, finding in kept_findings.items() if finding.code == "POD-LOG" and key not in reported_findings
    ]
    reported_findings = link_by_health(needs, reported_findings, outages)
    ordered_findings = tuple(order_findings(needs, _raise_warnings(_inherit_remedies(reported_findings))))
    return Diagnosis(findings=tuple(add_other_logs(needs, ordered_findings, unreported_logs)))


def _is_other_program(finding: Finding) -> bool:
    """Whether a workload runs another image than its release says. A deployment would change it back."""
    return finding.code == "CHANGED" and finding.facts.is_image_changed


def _is_about_system_program(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding is about one of the cluster's own programs. These are only reported as causes."""
    if finding.kind == "Kustomization":  # it belongs to a network, whose releases show no sign of its failure
        return False
    cluster = snapshot.cluster(finding.cluster)
    is_about_program = is_possible_cause(finding) and BY_CODE[finding.code].group != "cluster"
    return is_about_program and cluster is not None and not cluster.covers(finding.namespace)


def _inherit_remedies(findings_by_id: dict[str, Finding]) -> dict[str, Finding]:
    """Give an error in a controller's log the remedy of its consequence, if the controller has also reported it there.

    The rule for the waiting object knows more messages, because it knows who has written them.
    """
    inherited = dict(findings_by_id)
    for finding in findings_by_id.values():
        cause = findings_by_id.get(finding.caused_by or "")
        if cause is None or cause.code != "POD-LOG":
            continue
        if not lacks_remedy(cause) or lacks_remedy(finding):
            continue
        last_clause = split_count(cause.facts.quotation)[0].rpartition(": ")[2]
        if len(last_clause) >= _CLAUSE and last_clause in " ".join((finding.facts.quotation, *finding.evidence)):
            inherited[cause.id] = replace_remedy(cause, get_advice(finding))
    return inherited


def _raise_warnings(findings_by_id: dict[str, Finding]) -> dict[str, Finding]:
    """Turn warnings into errors if they cause an error."""
    grave = set()
    for finding in findings_by_id.values():
        cause = finding.caused_by if finding.severity == "error" else None
        while cause in findings_by_id and cause not in grave:
            grave.add(cause)
            cause = findings_by_id[cause].caused_by
    return {
        key: finding.model_copy(update={"severity": "error"})
        if key in grave and finding.severity == "warning"
        else finding
        for key, finding in findings_by_id.items()
    }


def _repeats_other_finding(
    finding: Finding, findings_by_subject: dict[DependencyNode, list[Finding]], causes: dict[str, str]
) -> bool:
    """Whether a finding with the cluster's own message repeats the finding of a specific rule."""
    return finding.id in causes or any(
        other_finding.code not in UNNAMED for other_finding in findings_by_subject[locate_finding(finding)]
    )


def _reported_cause(key: str, causes: dict[str, str], spare: set[str]) -> str | None:
    """The closest cause that is reported."""
    cause = causes.get(key)
    while cause in spare:
        cause = causes.get(cause)
    return cause


def _has_problem_as_cause(key: str, causes: dict[str, str], unique: dict[str, Finding]) -> bool:
    """Whether the chain of causes contains a problem other than a normal wait."""
    while key in causes:
        key = causes[key]
        if unique[key].severity != "info":
            return True
    return False


def _rank_finding(finding: Finding) -> _RankKey:
    return _RankKey(rank_as_cause(finding.code), GRAVITY[finding.severity], finding.id)


#: kinds of objects whose problems a finding of last resort may explain
_EXPLAINED = frozenset(
    {"Certificate", "Domain", "HelmRelease", "Host", "Ingress", "Ledger", "PersistentVolumeClaim", "Pod", "Service"}
)


def _find_cause(
    finding: Finding,
    findings_by_subject: dict[DependencyNode, list[Finding]],
    needs: DependencyGraph,
    causes: dict[str, str],
    *,
    has_last_resort: bool,
) -> Finding | None:
    if finding.code == "WL-ZERO":  # the same hand may have changed other fields of the workload
        return next((one for one in findings_by_subject[locate_finding(finding)] if one.code == "CHANGED"), None)
    if finding.code in BY_HAND or finding.code in LAST_RESORT or finding.code == "EXPOSED":
        return None
    cause = _search_cause(finding, findings_by_subject, needs, causes, is_last=False)
    names_server = finding.kind == "Job" and any(key.startswith("Service/") for key in finding.blames)
    is_explainable = finding.kind in _EXPLAINED or finding.code == "NODE-UNINIT" or names_server
    if cause is None and has_last_resort and is_explainable:
        cause = _search_cause(finding, findings_by_subject, needs, causes, is_last=True)
    return cause


def _search_cause(
    finding: Finding,
    findings_by_subject: dict[DependencyNode, list[Finding]],
    needs: DependencyGraph,
    causes: dict[str, str],
    *,
    is_last: bool,
) -> Finding | None:
    """Search the closest cause among the findings of last resort, or among all others."""
    here = locate_finding(finding)
    for candidate in findings_by_subject[here]:
        if (
            candidate.id != finding.id
            and (candidate.code in LAST_RESORT) == is_last
            and rank_as_cause(candidate.code) < rank_as_cause(finding.code)
            and not _has_cause(candidate.id, finding.id, causes)
            and not (candidate.facts.is_guess and finding.facts.tls_secret)  # the Secret itself shows that problem
        ):
            return candidate
    ignores_nodes = BY_CODE[finding.code].group in _NODE_INDEPENDENT_GROUPS and finding.code not in _CUT_OFF
    first = _possible_causes(finding, here, needs)
    if finding.code in _OWN:
        first = takewhile(lambda dependency: dependency.kind != "Ledger", first)
    queue = deque([(dependency, 1) for dependency in first])
    visited = {here}
    while queue:
        dependency, far = queue.popleft()
        if dependency in visited:
            continue
        visited.add(dependency)
        if dependency.kind == "Node" and ignores_nodes:
            continue
        for candidate in findings_by_subject.get(dependency, ()):
            if (
                candidate.id != finding.id
                and (candidate.code in LAST_RESORT) == is_last
                and not _has_cause(candidate.id, finding.id, causes)
                and _can_explain(candidate, finding)
                and not (candidate.facts.is_guess and _rules_out_guesses(needs.snapshot, finding))
                and not is_noise_for(needs, candidate, finding)
            ):
                return candidate
        if far < _FAR:
            queue.extend((further, far + 1) for further in needs.of(dependency))
    return None


def _rules_out_guesses(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether all hosts of the gateway fail alike, or the gateway serves others and this one has a wrong certificate."""
    has_wrong_certificate = finding.facts.check_code in WRONG_CERTIFICATE
    serves_others = any(
        (c.id, c.status, c.cluster) == ("tls-handshake", "ok", finding.cluster) for c in snapshot.checks
    )
    return has_silent_gateway(snapshot, finding) or (has_wrong_certificate and serves_others)


def _can_explain(candidate: Finding, finding: Finding) -> bool:
    """Whether a problem of another object can be the cause. Between two ledgers the cause must have a lower or equal
    layer. A wrong genesis block only affects its own node."""
    if candidate.code == "DNS-NOEXT" and (finding.kind == "Ledger" or finding.code in CONNECTED):
        return False  # the node or its gateway has answered, so its name resolves
    if candidate.code == "ING-IGNORED" and (is_unreached_backend(finding) or is_timed_out(finding)):
        return False  # a gateway without the route still accepts connections, and answers with 404
    is_own_pod = candidate.facts.is_from_ready_pod and candidate.namespace == finding.namespace
    if is_own_pod and finding.code in {"SVC-NOEP", "SVC-SELECTOR"}:
        return False  # a ready pod is an endpoint, whatever it logs
    if candidate.code == "POD-LOG" and finding.facts.check_code == "external-dns-error":
        return False  # the check has read the same log, and knows the remedy
    if candidate.code == "SVC-NOTRAFFIC":
        return is_unreached_address(finding)
    if {candidate.kind, finding.kind} != {"Ledger"}:
        return True
    return rank_as_cause(candidate.code) <= rank_as_cause(finding.code) and candidate.code != "LEDGER-GENESIS"


def _possible_causes(finding: Finding, here: DependencyNode, needs: DependencyGraph) -> Iterator[DependencyNode]:
    """The objects that the finding blames, the dependencies of its object, the source of a volume, and the DNS server if a
    lookup has failed."""
    for blamed in finding.blames:
        yield parse_key(finding.cluster, blamed)
    yield from needs.list_failed_webhooks(finding.cluster, finding.evidence)
    yield from needs.of(here)
    yield from needs.list_data_sources(finding.cluster, finding.namespace, finding.evidence)
    if finding.namespace != "kube-system" and find_failed_lookup(finding):  # the DNS server does not need itself
        yield from needs.list_name_servers(finding.cluster)


def _has_cause(start: str, goal: str, causes: dict[str, str]) -> bool:
    """Whether `goal` is already a cause of `start`, to prevent circular causes."""
    while start in causes:
        start = causes[start]
        if start == goal:
            return True
    return False


def order_findings(needs: DependencyGraph, findings_by_id: dict[str, Finding]) -> Iterator[Finding]:
    """Yield each root cause, followed by its consequences."""
    on_paths = list_causes_on_paths(needs, findings_by_id)
    under: dict[str | None, list[Finding]] = {}
    for finding in findings_by_id.values():
        parent = finding.caused_by if finding.caused_by in findings_by_id else None
        under.setdefault(parent, []).append(finding if parent else finding.model_copy(update={"caused_by": None}))

    def weight(finding: Finding) -> int:
        return 1 + sum(weight(consequence) for consequence in under.get(finding.id, ()))

    def rank(finding: Finding, root: bool) -> tuple[int, bool, bool, int, int, str]:
        """Sort by severity. Among root causes, inaccessible clusters, broken links of a ledger and those with consequences
        are first. Among consequences, an outage is."""
        deep = rank_as_cause(finding.code) if root else -(finding.code in {OUTAGE, PARTITION})
        alone = root and deep > 0 and weight(finding) == 1
        is_beside_paths = root and deep > 0 and finding.id not in on_paths
        return GRAVITY[finding.severity], is_beside_paths, alone, deep, -weight(finding), finding.id

    def walk(parent: str | None) -> Iterator[Finding]:
        for finding in sorted(under.get(parent, ()), key=lambda f: rank(f, parent is None)):
            yield finding
            yield from walk(finding.id)

    yield from walk(None)
