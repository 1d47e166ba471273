"""Join problems that are alike, and report them once at what the affected objects share: a gateway, a node, a mounted object.

If no address of a gateway answers although the components are ready, the problem is between the gateway and the components. If
several pods are failing in the same way, and only on one node, the problem is at the node.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.finding import ClusterItem, get_advice, kubectl, locate_cluster
from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.object_fields import blame_node, has_ready_containers, list_mounted_objects
from bevel_tui.diagnosis.rules.dependencies import locate_finding, parse_key
from bevel_tui.diagnosis.short_findings import split_cause
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.findings import Finding, Severity
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot, object_key

#: minimum number of pods that fail alike: if they share something, and otherwise
_WITH_SHARE = 3
_WITHOUT_SHARE = 6
_NUMBERS = LazyRegex(r"\d+")


#: a finding, and the root causes for which it stands
SharedCause = tuple[Finding, list[Finding]]


def find_shared_causes(snapshot: Snapshot, roots: Iterable[Finding]) -> Iterator[SharedCause]:
    """Yield the findings for root causes that are alike."""
    roots = [finding for finding in roots if finding.severity != "info"]
    yield from _join_hosts(snapshot, roots)
    yield from _join_routes(roots)
    yield from _join_deletions(roots)
    for cluster in snapshot.clusters:
        yield from _join_pods(cluster, [f for f in roots if f.cluster == cluster.cluster and f.kind == "Pod"])


@cache_in_snapshot
def _list_silent_gateways(snapshot: Snapshot) -> dict[tuple[str, str], set[str]]:
    """The hosts by cluster and gateway, if they are several, and a check has failed with the same code for all that it was run for."""
    silent_gateways: dict[tuple[str, str], set[str]] = {}
    for (cluster_name, gateway, _), results in _group_checks(snapshot).items():
        hosts = {split_target(result.target)[0] for result in results}
        if len(hosts) > 1 and {(result.status, result.code) for result in results} == {("failed", results[0].code)}:
            silent_gateways.setdefault((cluster_name, gateway), set()).update(hosts)
    return silent_gateways


def _group_checks(snapshot: Snapshot) -> dict[tuple[str, str, str], list[CheckResult]]:
    """The checks that have gone through a gateway, by cluster, gateway and id."""
    gateways = {(e.cluster, e.host): e.gateway for network in snapshot.networks for e in network.endpoints if e.gateway}
    groups: dict[tuple[str, str, str], list[CheckResult]] = {}
    for result in snapshot.checks:
        gateway = gateways.get((result.cluster, split_target(result.target)[0]))
        if gateway and result.status != "skipped" and result.category != "dns":
            groups.setdefault((result.cluster, gateway, result.id), []).append(result)
    return groups


def has_silent_gateway(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding is about a host of a gateway behind which all hosts fail in the same way."""
    return finding.kind == "Host" and any(
        cluster_name == finding.cluster and finding.name.partition(":")[0] in hosts
        for (cluster_name, _), hosts in _list_silent_gateways(snapshot).items()
    )


def _join_hosts(snapshot: Snapshot, roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each gateway behind which no address works, unless one of them has a cause of its own."""
    for (cluster_name, gateway), hosts in _list_silent_gateways(snapshot).items():
        failures = (finding for finding in roots if (finding.cluster, finding.kind) == (cluster_name, "Host"))
        members = [finding for finding in failures if finding.name.partition(":")[0] in hosts]
        if hosts == {finding.name.partition(":")[0] for finding in members}:
            service = parse_key(cluster_name, f"Service/{gateway}")
            finding = service.report(
                "SHARED",
                f"None of the {len(hosts)} addresses behind gateway {gateway} works, although the components are ready.",
                "Check the gateway's log and settings, and check whether its pods can connect to the components.",
                command=kubectl(service.namespace, "get pods,services"),
                evidence=(members[0].cause, *members[0].evidence[:2]),
                severity=_find_severity(members),
            )
            yield finding, members


def _join(
    members: list[Finding], share: ClusterItem, cause: str, evidence: Iterable[str] = (), first_step: str = ""
) -> SharedCause:
    """Report the members at the object that they share, with the remedy and the command of the first one."""
    remedy = first_step + get_advice(members[0])
    command = members[0].command
    severity = _find_severity(members)
    return share.report("SHARED", cause, remedy, command=command, evidence=evidence, severity=severity), members


def _join_routes(roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each IngressClass or TLS Secret because of which several routes fail."""
    groups: dict[tuple[str, ClusterItem, str], list[Finding]] = {}
    for finding in roots:
        name = finding.facts.ingress_class
        if name:
            share = ClusterItem(finding.cluster, "IngressClass", "", name)
            effect = f"Ingresses of class {name} are not served"
        elif name := finding.facts.tls_secret:
            share = ClusterItem(finding.cluster, "Secret", finding.namespace or "", name)
            effect = f"routes fail because of Secret {name}"
        else:
            continue
        groups.setdefault((finding.code, share, effect), []).append(finding)
    for (_, share, effect), members in groups.items():
        if len(members) > 1:
            yield _join(members, share, f"{len(members)} {effect}. {members[0].cause}", members[0].evidence)


def _join_deletions(roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for the releases that have lost objects, if one command restores them all."""
    for members in group_pairs((f.command, f) for f in roots if f.code == "HELM-GONE" and f.command).values():
        if len(members) >= _WITH_SHARE:
            kinds = ", ".join(sorted({finding.kind for finding in members}))
            yield _join(
                members, locate_finding(members[0]), f"Objects of {len(members)} releases were deleted ({kinds})."
            )


def _join_pods(cluster: ClusterSnapshot, findings: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each group of pods that fail in the same way."""
    # the sentences are only compared with each other, so their wording does not matter
    groups = group_pairs(((f.code, _NUMBERS.sub("", split_cause(f)[0].replace(f.name, ""))), f) for f in findings)
    for members in groups.values():
        if len(members) < _WITH_SHARE:
            continue
        first = members[0]
        summary = f"{len(members)} pods are failing in the same way"
        evidence = (", ".join(finding.name for finding in members[:8]), *first.evidence[:3])
        share = _find_share(cluster, members)
        if share:
            cause = f"{summary}, and all use {share.kind} {share.name}. {first.cause}"
            yield _join(members, share, cause, evidence, f"Check {share.kind} {share.name} first. ")
        elif len(members) >= _WITHOUT_SHARE:
            yield _join(members, locate_cluster(cluster.cluster), f"{summary}. {first.cause}", evidence)


def _find_severity(findings: Iterable[Finding]) -> Severity:
    return "error" if any(finding.severity == "error" for finding in findings) else "warning"


def _find_share(cluster: ClusterSnapshot, members: list[Finding]) -> ClusterItem | None:
    """The object that all of these pods use and no healthy pod uses: their node, or a mounted object."""
    pods = [pod for finding in members if (pod := cluster.find("Pod", finding.namespace, finding.name))]
    common = _list_used_keys(pods[0]) if pods else []
    for uses in map(_list_used_keys, pods[1:]):
        common = [key for key in common if key in uses]
    healthy = _count_all_uses(cluster) - _count_uses(pods) if common else None
    return next((parse_key(cluster.cluster, key) for key in common if healthy and key not in healthy), None)


@cache_in_snapshot
def _count_all_uses(cluster: ClusterSnapshot) -> Counter[str]:
    return _count_uses(cluster.of("Pod"))


def _count_uses(pods: Iterable[Pod]) -> Counter[str]:
    ready_pods = (pod for pod in pods if pod.phase == "Running" and not pod.has_ended and has_ready_containers(pod))
    return Counter(key for pod in ready_pods for key in _list_used_keys(pod))


def _list_used_keys(pod: Pod) -> list[str]:
    return [*blame_node(pod), *(object_key(kind, pod.namespace, name) for kind, name in list_mounted_objects(pod))]
