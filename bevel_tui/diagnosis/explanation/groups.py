"""Group the findings that have the same cause, and name each group and its place."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from bevel_tui.diagnosis.explanation.finding_subject import is_lost_organization, name_cause
from bevel_tui.diagnosis.short_findings import split_cause
from bevel_tui.records.checks import name_connection
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.node_traits import NodeDifference
from bevel_tui.text.display.state_labels import clean, plural
from bevel_tui.text.enumerations import join_names

#: words that keep their capital letter when a title continues a sentence
_PROPER_NAMES = ("ConfigMap", "CouchDB", "Kubernetes", "OpenShift", "Secret", "Vault")
#: IPv4 addresses and durations, which differ between pods with the same problem
_INCIDENTAL = re.compile(r"\b\d+(?:\.\d+){3}\b|\b\d+ (?:s|min)\b")


def normalize_sentence(sentence: str, names: Iterable[str]) -> str:
    """Replace the given names, and any IP addresses and durations, in a sentence with ``#``."""
    for name in sorted(filter(None, names), key=len, reverse=True):
        sentence = sentence.replace(name, "#")
    return _INCIDENTAL.sub("#", sentence)


def group_by_cause(findings: Sequence[Finding]) -> list[list[Finding]]:
    """Group findings that have the same cause."""
    groups: dict[tuple[str, ...], list[Finding]] = {}
    for finding in findings:
        groups.setdefault((finding.code, *_make_group_key(finding)), []).append(finding)
    return list(groups.values())


def _make_group_key(finding: Finding) -> tuple[str, ...]:
    # cluster-wide warnings are grouped, even though each sentence contains its own cluster's name and numbers
    if finding.severity != "error" and finding.name in ("", finding.cluster):
        return ()
    sentence = finding.facts.problem or finding.cause
    facts = finding.facts
    if facts.node:
        sentence = normalize_sentence(sentence, (finding.name, finding.namespace or "", facts.node, facts.organization))
    return sentence, finding.remedy


def list_consequences(diagnosis: Diagnosis, finding: Finding) -> Iterator[Finding]:
    """Yield all direct and indirect consequences of a finding."""
    for consequence in diagnosis.consequences(finding):
        yield consequence
        yield from list_consequences(diagnosis, consequence)


def list_differences(group: Sequence[Finding]) -> tuple[NodeDifference, ...]:
    """Return how the nodes of a group differ from their siblings."""
    return tuple(dict.fromkeys(difference for finding in group for difference in finding.differences))


def state_job_cause(group: Sequence[Finding]) -> str:
    """Return what the logs of Jobs show, after their steps and clusters. Return "" for any other group."""
    if not all(finding.facts.job_step for finding in group):
        return ""
    steps = join_names(dict.fromkeys(finding.facts.job_step for finding in group), most=3)
    clusters = join_names(dict.fromkeys(finding.cluster for finding in group), most=3)
    return f"{steps} in {clusters}: {group[0].facts.log_meaning}"


def is_about_nodes(group: Sequence[Finding]) -> bool:
    """Return whether each finding is about exactly one ledger node."""
    return all(finding.facts.node for finding in group)


def name_nodes(group: Sequence[Finding], *, with_organization: bool = True) -> str:
    """List the affected nodes, such as ``acme/peer0``, ``acme's peer0 and peer1`` or ``acme/peer0 and bank/peer0``."""
    nodes = list(dict.fromkeys((finding.facts.organization, finding.facts.node) for finding in group))
    if len({organization for organization, _ in nodes}) > 1:
        return join_names(map("/".join, nodes), most=3)
    if len(nodes) == 1 and with_organization:
        return "/".join(nodes[0])
    names = join_names((node for _, node in nodes), most=3)
    return f"{nodes[0][0]}'s {names}" if with_organization else names


def summarize_cause(group: Sequence[Finding]) -> str:
    """Return a clause that names a group's cause and location, such as ``a Service is missing (peer0 in west)``."""
    if group[0].code == "WL-ZERO" and is_about_nodes(group):
        return clean(f"{name_nodes(group)} {'was' if len(group) == 1 else 'were'} scaled to 0")
    return f"{_continue_sentence(name_cause(group[0]))} ({describe_locations(group)})"


def state_group_cause(group: Sequence[Finding]) -> str:
    """Return one sentence for a group. Stopped nodes are named as nodes, and not by their workloads."""
    if group[0].code == "WL-ZERO" and is_about_nodes(group):
        return f"{describe_locations(group)} {'was' if len(group) == 1 else 'were'} scaled to 0."
    first, *others = group
    sentence = state_job_cause(group) or state_cause(first)
    names_only_first = bool(others) and is_about_nodes(group) and sentence.endswith(f" {name_nodes([first])}.")
    return f"{sentence.removesuffix('.')} (also {name_nodes(others)})." if names_only_first else sentence


def state_cause(finding: Finding) -> str:
    """Return one sentence for a list of causes. For a manual change, it says what has broken and where."""
    facts = finding.facts
    if not facts.symptom:
        return split_cause(finding)[0]
    if facts.node:
        return f"{describe_locations([finding])}: {_continue_sentence(name_cause(finding))}."
    is_located = finding.trace is not None  # the cause of a failed request names its cluster
    return facts.symptom if is_located else f"In {finding.cluster}: {facts.symptom}"


def _continue_sentence(title: str) -> str:
    title = title.removesuffix(".")
    return title if title.startswith(_PROPER_NAMES) else title[:1].lower() + title[1:]


def describe_locations(group: Sequence[Finding]) -> str:
    """Return the location of a group of findings, short enough for a list row."""
    first = group[0]
    clusters = join_names(dict.fromkeys(each.cluster for each in group), most=3)
    if is_about_nodes(group):
        return clean(f"{name_nodes(group)} in {clusters}")
    if len(group) > 1:
        return clean(" in ".join(filter(None, (plural(len(group), "place"), clusters))))
    if connection := name_connection(first.name):
        return clean(connection)
    if first.kind == "Ledger" or not first.cluster:
        return clean(first.name)
    name = first.namespace if is_lost_organization(first) else first.facts.deleted_object or first.name
    return clean(first.cluster if name in (None, "", first.cluster) else f"{name} in {first.cluster}")
