"""The root causes of a diagnosis as problems. Equal causes are one, so that `diagnose` and the dashboard count alike."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.rules.manual_changes import summarize_changes
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.finding_subject import is_lost_organization
from bevel_tui.views.problems import from_finding, merge_equal
from bevel_tui.views.state_labels import clean, few, plural

#: the kinds of objects that a summary of consequences counts. The others only lie between these
_COUNTED = {"Pod": "pod", "Host": "host name"}
#: characters of the details that a brief problem shows in full
_BRIEF_DETAILS = 320


def group_by_cause(findings: Sequence[Finding]) -> list[list[Finding]]:
    """The findings, with those together that have one cause."""
    groups: dict[tuple[str, ...], list[Finding]] = {}
    for finding in findings:
        # warnings about whole clusters are equal, although each sentence has the name and figures of its cluster
        is_general = finding.severity != "error" and finding.name in ("", finding.cluster)
        words = () if is_general else (finding.facts.problem or finding.cause, finding.remedy)
        groups.setdefault((finding.code, *words), []).append(finding)
    return list(groups.values())


def list_consequences(diagnosis: Diagnosis, finding: Finding) -> Iterator[Finding]:
    """All that follows from a finding, directly or not."""
    for consequence in diagnosis.consequences(finding):
        yield consequence
        yield from list_consequences(diagnosis, consequence)


def describe_cause(diagnosis: Diagnosis, group: Sequence[Finding], *, is_brief: bool = False) -> Problem:
    """The problem of findings with one cause, with what fails as a result. `is_brief` keeps only the first of long details."""
    kinds = _count_kinds(below for finding in group for below in list_consequences(diagnosis, finding))
    consequences = [plural(kinds[kind], noun) for kind, noun in _COUNTED.items() if kinds[kind]]
    if kinds["Ledger"] and group[0].kind != "Ledger":
        consequences.append("the ledger")
    problem = merge_equal(map(from_finding, group))[0]
    is_too_long = is_brief and sum(map(len, problem.details)) > _BRIEF_DETAILS
    return replace(problem, consequences=tuple(consequences), details=problem.details[: 1 if is_too_long else None])


def _count_kinds(findings: Iterable[Finding]) -> Counter[str]:
    objects = {(finding.kind, finding.cluster, finding.namespace, finding.name) for finding in findings}
    return Counter(kind for kind, *_ in objects)


def describe_harmless_changes(snapshot: Snapshot, diagnosis: Diagnosis) -> str:
    """A clause about the manual changes, unless one of them is a cause and has its own finding."""
    return "" if any(root.code == "CHANGED" for root in diagnosis.roots) else summarize_changes(snapshot)


def name_places(group: Sequence[Finding]) -> str:
    """Where findings with one cause are, short enough for a row of a list."""
    first = group[0]
    if len(group) > 1:
        return clean(f"{plural(len(group), 'place')} in {few(list(dict.fromkeys(each.cluster for each in group)))}")
    if first.kind == "Ledger":
        return clean(first.name)
    name = first.namespace if is_lost_organization(first) else first.name
    return clean(first.cluster if name in (None, "", first.cluster) else f"{name} in {first.cluster}")
