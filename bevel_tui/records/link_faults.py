"""Group the blocked links between clusters into faults, so that all commands name and place them in the same way."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence

from bevel_tui.records.checks import FAULT_FACT, LINK_CHECK, PATH_CHECK, CheckResult
from bevel_tui.records.findings import LINK_FINDING, Finding
from bevel_tui.records.gateways.node_ports import format_ports
from bevel_tui.text.enumerations import join_names


def is_blocked_link(result: CheckResult) -> bool:
    """Return whether a pod has found a link blocked. A gateway that this machine cannot reach either does not count."""
    if result.vantage == "here" or result.status not in ("failed", "warning"):
        return False
    return result.id == LINK_CHECK or (result.id == PATH_CHECK and result.trace is not None)


def get_fault(link: CheckResult) -> str | None:
    """Return the kind of a blocked link's fault, such as ``link-dns``."""
    return link.facts.get(FAULT_FACT, link.code)


def group_by_fault(links: Sequence[CheckResult]) -> list[list[CheckResult]]:
    """Group the links that fail in the same way and have an end in common, as they do at one cluster's firewall."""
    groups: dict[tuple[str | None, ...], list[CheckResult]] = {}
    for link in sorted(links, key=lambda link: link.status != "failed"):
        alike = [other for other in links if _identify_failure(other) == _identify_failure(link)]
        ends = Counter(end for other in alike for end in {other.vantage, other.cluster})
        common_end = max(sorted({link.vantage, link.cluster}), key=ends.__getitem__)
        groups.setdefault((*_identify_failure(link), common_end), []).append(link)
    return list(groups.values())


def _identify_failure(link: CheckResult) -> tuple[str | None, ...]:
    return get_fault(link), link.facts.get("reason")


def locate_fault(directions: Collection[tuple[str, str]]) -> set[str]:
    """Return the one cluster that all (origin, target) pairs have in common, or else their origins."""
    ends = {end for direction in directions for end in direction}.intersection(*directions)
    return ends if len(ends) == 1 else {origin for origin, _ in directions}


def describe_fault(links: Sequence[CheckResult]) -> str:
    """Return a clause about one group of `group_by_fault`."""
    first, *others = links
    if not others:
        return first.summary
    if get_fault(first) != "link-blocked":
        directions = join_names([f"from {link.vantage} to {link.cluster}" for link in others], most=3)
        return f"{first.summary} (also {directions})"
    center = min(locate_fault([(link.vantage, link.cluster) for link in links]))
    targets = join_names(sorted(link.cluster for link in links if link.vantage == center), "or", most=3)
    origins = join_names(sorted(link.vantage for link in links if link.vantage != center), most=3)
    clauses = [f"pods in {center} cannot reach {targets}"] if targets else []
    if origins:
        clauses.append(f"pods in {origins} cannot reach {center}")
    ports = format_ports(port for link in links if link.trace for port in link.trace.facts.blocked_ports)
    return f"{', and '.join(clauses)}: {first.facts.get('reason', 'blocked')}{f' on TCP {ports}' if ports else ''}"


def merge_remedies(links: Sequence[CheckResult]) -> str:
    """Join the remedies of a fault's links. Lines that follow the same introduction are listed below it."""
    groups: dict[str, dict[str, None]] = {}
    for link in links:
        introduction, *lines = (link.remedy or "").splitlines() or [""]
        groups.setdefault(introduction, {}).update(dict.fromkeys(lines))
    return "\n".join(line for introduction, lines in groups.items() for line in (introduction, *lines) if line)


def make_fault_finding(links: Sequence[CheckResult]) -> Finding:
    """Return the finding for one group of `group_by_fault`."""
    first = links[0]
    clause = describe_fault(links)
    finding = Finding(
        code=LINK_FINDING,
        cluster=first.vantage,
        kind="Path",
        name=first.target,
        cause=f"{clause[:1].upper()}{clause[1:]}.",
        remedy="",
        trace=first.trace,
    )
    return finding.with_advice(merge_remedies(links), first.advice.command)
