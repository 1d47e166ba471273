"""The root causes of a diagnosis as problems. Equal causes are one, so that `diagnose` and the dashboard count alike."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.rules.manual_changes import summarize_changes
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.finding_likeness import blank_names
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
        groups.setdefault((finding.code, *_describe_likeness(finding)), []).append(finding)
    return list(groups.values())


def _describe_likeness(finding: Finding) -> tuple[str, ...]:
    # warnings about whole clusters are equal, although each sentence has the name and figures of its cluster
    if finding.severity != "error" and finding.name in ("", finding.cluster):
        return ()
    sentence = finding.facts.problem or finding.cause
    facts = finding.facts
    if facts.node:
        sentence = blank_names(sentence, (finding.name, finding.namespace or "", facts.node, facts.organization))
    return sentence, finding.remedy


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
    problem = _describe_nodes(group) if _is_about_nodes(group) else merge_equal(map(from_finding, group))[0]
    is_too_long = is_brief and sum(map(len, problem.details)) > _BRIEF_DETAILS
    return replace(problem, consequences=tuple(consequences), details=problem.details[: 1 if is_too_long else None])


def _is_about_nodes(group: Sequence[Finding]) -> bool:
    return all(finding.facts.node for finding in group)


def _describe_nodes(group: Sequence[Finding]) -> Problem:
    """One problem and one repair for ledger nodes. A single node keeps the name of its Kubernetes object."""
    first = group[0]
    problem = from_finding(first, name_places(group) if len(group) > 1 or first.kind == "Ledger" else None)
    if first.code == "WL-ZERO":
        nodes = _name_nodes(group, with_organization=False)
        problem = replace(problem, cause=f"{nodes} {'was' if len(group) == 1 else 'were'} scaled to 0.")
    if first.effect == "reads":
        return problem
    return replace(problem, command="; ".join(dict.fromkeys(one.command for one in group if one.command)))


def _name_nodes(group: Sequence[Finding], *, with_organization: bool = True) -> str:
    """``acme's peer0 and peer1``, or ``acme/peer0 and bank/peer0``."""
    nodes = list(dict.fromkeys((finding.facts.organization, finding.facts.node) for finding in group))
    if len({organization for organization, _ in nodes}) > 1:
        return join_names(map("/".join, nodes), most=3)
    names = join_names((node for _, node in nodes), most=3)
    return f"{nodes[0][0]}'s {names}" if with_organization else names


def _count_kinds(findings: Iterable[Finding]) -> Counter[str]:
    objects = {(finding.kind, finding.cluster, finding.namespace, finding.name) for finding in findings}
    return Counter(kind for kind, *_ in objects)


def describe_harmless_changes(snapshot: Snapshot, diagnosis: Diagnosis) -> str:
    """A clause about the manual changes, unless one of them is a cause and has its own finding."""
    return "" if any(root.code == "CHANGED" for root in diagnosis.roots) else summarize_changes(snapshot)


def name_places(group: Sequence[Finding]) -> str:
    """Where findings with one cause are, short enough for a row of a list."""
    first = group[0]
    clusters = few(list(dict.fromkeys(each.cluster for each in group)))
    if _is_about_nodes(group):
        return clean(f"{_name_nodes(group)} in {clusters}")
    if len(group) > 1:
        return clean(f"{plural(len(group), 'place')} in {clusters}")
    if first.kind == "Ledger":
        return clean(first.name)
    name = first.namespace if is_lost_organization(first) else first.name
    return clean(first.cluster if name in (None, "", first.cluster) else f"{name} in {first.cluster}")
