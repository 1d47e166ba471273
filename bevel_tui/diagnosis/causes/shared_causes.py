"""Join problems that are alike, and report them once at what the affected objects share: a gateway, a node, a mounted object.

If no address of a gateway answers although the components are ready, the problem is between the gateway and the components. If
several pods are failing in the same way, and only on one node, the problem is at the node.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from bevel_tui.diagnosis.finding import get_advice, kubectl, make_finding
from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.diagnosis.object_fields import has_ready_containers, list_mounted_objects
from bevel_tui.diagnosis.short_findings import split_cause
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.findings import Finding, Severity
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

CODE = "SHARED"
#: minimum number of pods that fail alike: if they share something, and otherwise
_WITH_SHARE, _WITHOUT_SHARE = 3, 6
_NUMBERS = re.compile(r"\d+")


class SharedCause(NamedTuple):
    """A finding for several root causes."""

    finding: Finding
    members: list[Finding]


class _UsedObject(NamedTuple):
    kind: str
    namespace: str | None
    name: str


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
    endpoints = (endpoint for network in snapshot.networks for endpoint in network.endpoints)
    gateways = {(endpoint.cluster, endpoint.host): endpoint.gateway for endpoint in endpoints if endpoint.gateway}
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
    for (cluster_name, gateway), all_hosts in _list_silent_gateways(snapshot).items():
        failures = (finding for finding in roots if (finding.cluster, finding.kind) == (cluster_name, "Host"))
        members = [finding for finding in failures if finding.name.partition(":")[0] in all_hosts]
        hosts = {finding.name.partition(":")[0] for finding in members}
        if hosts != all_hosts:
            continue
        gateway_namespace, _, service = gateway.partition("/")
        finding = make_finding(
            CODE,
            cluster_name,
            "Service",
            service,
            f"None of the {len(hosts)} addresses behind gateway {gateway} works, although the components are ready.",
            "Check the gateway's log and settings, and check whether its pods can connect to the components.",
            command=kubectl(gateway_namespace, "get pods,services"),
            where=gateway_namespace,
            evidence=(members[0].cause, *members[0].evidence[:2]),
            severity=_find_severity(members),
        )
        yield SharedCause(finding, members)


def _join(
    members: list[Finding], share: _UsedObject, cause: str, evidence: Iterable[str] = (), first_step: str = ""
) -> SharedCause:
    """Report the members at the object that they share, with the remedy and the command of the first one."""
    first = members[0]
    finding = make_finding(
        CODE,
        first.cluster,
        share.kind,
        share.name,
        cause,
        first_step + get_advice(first),
        where=share.namespace,
        command=first.command,
        evidence=evidence,
        severity=_find_severity(members),
    )
    return SharedCause(finding, members)


def _join_routes(roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each IngressClass or TLS Secret because of which several routes fail."""
    groups: dict[tuple[str, str, _UsedObject], list[Finding]] = {}
    for finding in roots:
        if finding.facts.ingress_class:
            share = _UsedObject("IngressClass", None, finding.facts.ingress_class)
        elif finding.facts.tls_secret:
            share = _UsedObject("Secret", finding.namespace, finding.facts.tls_secret)
        else:
            continue
        groups.setdefault((finding.cluster, finding.code, share), []).append(finding)
    for (_, _, share), members in groups.items():
        if len(members) < 2:
            continue
        effect = f"Ingresses of class {share.name} are not served"
        if share.kind == "Secret":
            effect = f"routes fail because of Secret {share.name}"
        yield _join(members, share, f"{len(members)} {effect}. {members[0].cause}", members[0].evidence)


def _join_deletions(roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for the releases that have lost objects, if one command restores them all."""
    groups = group_pairs((f.command, f) for f in roots if f.code == "HELM-GONE" and f.command)
    for members in groups.values():
        if len(members) < _WITH_SHARE:
            continue
        first, kinds = members[0], ", ".join(sorted({finding.kind for finding in members}))
        share = _UsedObject(first.kind, first.namespace, first.name)
        yield _join(members, share, f"Objects of {len(members)} releases were deleted ({kinds}).")


def _join_pods(cluster: ClusterSnapshot, findings: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each group of pods that fail in the same way."""
    # the sentences are only compared with each other, so their wording does not matter
    groups = group_pairs(((f.code, _NUMBERS.sub("", split_cause(f)[0].replace(f.name, ""))), f) for f in findings)
    for members in groups.values():
        if len(members) < _WITH_SHARE:
            continue
        first, summary = members[0], f"{len(members)} pods are failing in the same way"
        evidence = (", ".join(finding.name for finding in members[:8]), *first.evidence[:3])
        if share := _find_share(cluster, members):
            cause = f"{summary}, and all use {share.kind} {share.name}. {first.cause}"
            yield _join(members, share, cause, evidence, f"Check {share.kind} {share.name} first. ")
        elif len(members) >= _WITHOUT_SHARE:
            yield _join(members, _UsedObject("Cluster", None, cluster.cluster), f"{summary}. {first.cause}", evidence)


def _find_severity(findings: Iterable[Finding]) -> Severity:
    return "error" if any(finding.severity == "error" for finding in findings) else "warning"


def _find_share(cluster: ClusterSnapshot, members: list[Finding]) -> _UsedObject | None:
    """The object that all of these pods use and no healthy pod uses: their node, or a mounted object."""
    pods = [pod for finding in members if (pod := cluster.find("Pod", finding.namespace, finding.name))]
    common = _list_used_objects(pods[0]) if pods else []
    for uses in map(_list_used_objects, pods[1:]):
        common = [used_object for used_object in common if used_object in uses]
    if not common:
        return None
    healthy = _count_all_uses(cluster) - _count_uses(pods)
    return next((used_object for used_object in common if used_object not in healthy), None) if healthy else None


@cache_in_snapshot
def _count_all_uses(cluster: ClusterSnapshot) -> Counter[_UsedObject]:
    return _count_uses(cluster.of("Pod"))


def _count_uses(pods: Iterable[Pod]) -> Counter[_UsedObject]:
    ready_pods = (pod for pod in pods if pod.phase == "Running" and not pod.has_ended and has_ready_containers(pod))
    return Counter(used for pod in ready_pods for used in _list_used_objects(pod))


def _list_used_objects(pod: Pod) -> list[_UsedObject]:
    node = pod.pod_spec.node_name
    mounted = [_UsedObject(kind, pod.namespace, name) for kind, name in list_mounted_objects(pod)]
    return [_UsedObject("Node", None, node), *mounted] if node else mounted
