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
from bevel_tui.diagnosis.object_fields import has_ended, has_ready_containers, list_mounted_objects
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.findings import Finding, Severity
from bevel_tui.records.objects import Object, get_namespace, get_spec, get_status
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

CODE = "SHARED"
#: minimum number of pods that fail alike: if they share something, and otherwise
_WITH_SHARE, _WITHOUT_SHARE = 3, 6
_NUMBERS = re.compile(r"\d+")


class SharedCause(NamedTuple):
    """A finding for several root causes, with their ids."""

    finding: Finding
    members: tuple[str, ...]


def find_shared_causes(snapshot: Snapshot, roots: Iterable[Finding]) -> Iterator[SharedCause]:
    """Yield the findings for root causes that are alike."""
    roots = [finding for finding in roots if finding.severity != "info"]
    yield from _join_hosts(snapshot, roots)
    yield from _join_routes(roots)
    yield from _join_deletions(roots)
    for cluster in snapshot.clusters:
        yield from _join_pods(cluster, [f for f in roots if f.cluster == cluster.cluster and f.kind == "Pod"])


def _list_silent_gateways(snapshot: Snapshot) -> dict[tuple[str, str], set[str]]:
    """The hosts by cluster and gateway, if they are several, and a check has failed with the same code for all that it was run for."""
    if "silent gateways" not in snapshot.memo:
        gateways = {
            (endpoint.cluster, endpoint.host): endpoint.gateway
            for network in snapshot.networks
            for endpoint in network.endpoints
            if endpoint.gateway
        }
        results_by_check: dict[tuple[str, str, str], list[CheckResult]] = {}
        for result in snapshot.checks:
            gateway = gateways.get((result.cluster, split_target(result.target)[0]))
            if gateway and result.status != "skipped" and result.category != "dns":
                results_by_check.setdefault((result.cluster, gateway, result.id), []).append(result)
        silent_gateways: dict[tuple[str, str], set[str]] = {}
        for (cluster_name, gateway, _), results in results_by_check.items():
            hosts = {split_target(result.target)[0] for result in results}
            if len(hosts) > 1 and {(result.status, result.code) for result in results} == {("failed", results[0].code)}:
                silent_gateways.setdefault((cluster_name, gateway), set()).update(hosts)
        snapshot.memo["silent gateways"] = silent_gateways
    return dict(snapshot.memo["silent gateways"])


def has_silent_gateway(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding is about a host of a gateway behind which all hosts fail in the same way."""
    return finding.kind == "Host" and any(
        cluster_name == finding.cluster and finding.name.partition(":")[0] in hosts
        for (cluster_name, _), hosts in _list_silent_gateways(snapshot).items()
    )


def _join_hosts(snapshot: Snapshot, roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each gateway behind which no address works, unless one of them has a cause of its own."""
    for (cluster_name, gateway), all_hosts in _list_silent_gateways(snapshot).items():
        members = [
            finding
            for finding in roots
            if finding.cluster == cluster_name
            and finding.kind == "Host"
            and finding.name.partition(":")[0] in all_hosts
        ]
        hosts = {finding.name.partition(":")[0] for finding in members}
        if hosts != all_hosts:
            continue
        gateway_namespace, _, service = gateway.partition("/")
        first = members[0]
        cause = f"None of the {len(hosts)} addresses behind gateway {gateway} works, although the components are ready"
        remedy = "Check the gateway's log and settings, and check whether its pods can connect to the components."
        command = kubectl(gateway_namespace, "get pods,services")
        yield SharedCause(
            make_finding(
                CODE,
                cluster_name,
                "Service",
                service,
                f"{cause}.",
                remedy,
                command=command,
                where=gateway_namespace,
                evidence=(first.cause, *first.evidence[:2]),
                severity=_find_severity(members),
            ),
            tuple(finding.id for finding in members),
        )


def _join_routes(roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each IngressClass or TLS Secret because of which several routes fail."""
    groups: dict[tuple[str, str, str | None, str, str], list[Finding]] = {}
    for finding in roots:
        if finding.facts.ingress_class:
            key = (finding.cluster, "IngressClass", None, finding.facts.ingress_class, finding.code)
            groups.setdefault(key, []).append(finding)
        elif finding.facts.tls_secret:
            secret_key = (finding.cluster, "Secret", finding.namespace, finding.facts.tls_secret, finding.code)
            groups.setdefault(secret_key, []).append(finding)
    for (cluster_name, kind, namespace, name, _), members in groups.items():
        if len(members) < 2:
            continue
        first = members[0]
        effect = f"routes fail because of Secret {name}" if namespace else f"Ingresses of class {name} are not served"
        yield SharedCause(
            make_finding(
                CODE,
                cluster_name,
                kind,
                name,
                f"{len(members)} {effect}. {first.cause}",
                get_advice(first),
                where=namespace,
                command=first.command,
                evidence=first.evidence,
                severity=_find_severity(members),
            ),
            tuple(finding.id for finding in members),
        )


def _join_deletions(roots: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for the releases that have lost objects, if one command restores them all."""
    groups: dict[str, list[Finding]] = {}
    for finding in roots:
        if finding.code == "HELM-GONE" and finding.command:
            groups.setdefault(finding.command, []).append(finding)
    for command, members in groups.items():
        if len(members) < _WITH_SHARE:
            continue
        first, kinds = members[0], ", ".join(sorted({finding.kind for finding in members}))
        yield SharedCause(
            make_finding(
                CODE,
                first.cluster,
                first.kind,
                first.name,
                f"Objects of {len(members)} releases were deleted ({kinds}).",
                get_advice(first),
                where=first.namespace,
                command=command,
                severity=_find_severity(members),
            ),
            tuple(finding.id for finding in members),
        )


def _join_pods(cluster: ClusterSnapshot, findings: list[Finding]) -> Iterator[SharedCause]:
    """Yield a finding for each group of pods that fail in the same way."""
    groups: dict[tuple[str, str], list[Finding]] = {}
    for finding in findings:
        # the sentences are only compared with each other, so their wording does not matter
        shape = _mask_identity(finding.facts.problem or finding.cause, finding.name)
        groups.setdefault((finding.code, shape), []).append(finding)
    for members in groups.values():
        if len(members) < _WITH_SHARE:
            continue
        pods = [pod for finding in members if (pod := cluster.find("Pod", finding.namespace, finding.name))]
        share = _find_share(cluster, pods)
        if share is None and len(members) < _WITHOUT_SHARE:
            continue
        kind, share_namespace, share_name = share or ("Cluster", None, cluster.cluster)
        first = members[0]
        where = f", and all use {kind} {share_name}" if share else ""
        yield SharedCause(
            make_finding(
                CODE,
                cluster,
                kind,
                share_name,
                f"{len(members)} pods are failing in the same way{where}. {first.cause}",
                f"Check {kind} {share_name} first. " + get_advice(first) if share else get_advice(first),
                where=share_namespace,
                command=first.command,
                evidence=(", ".join(finding.name for finding in members[:8]), *first.evidence[:3]),
                severity=_find_severity(members),
            ),
            tuple(finding.id for finding in members),
        )


def _mask_identity(sentence: str, name: str) -> str:
    return _NUMBERS.sub("", sentence.replace(name, ""))


def _find_severity(findings: Iterable[Finding]) -> Severity:
    return "error" if any(finding.severity == "error" for finding in findings) else "warning"


def _find_share(cluster: ClusterSnapshot, pods: list[Object]) -> tuple[str, str | None, str] | None:
    """The object that all of these pods use and no healthy pod uses: their node, or a mounted object."""
    shares = [_list_used_objects(pod) for pod in pods]
    common = (
        [used_object for used_object in shares[0] if all(used_object in share for share in shares)] if shares else []
    )
    if not common:
        return None
    if "uses of ready pods" not in cluster.memo:
        cluster.memo["uses of ready pods"] = _count_uses(cluster.of("Pod"))
    healthy = cluster.memo["uses of ready pods"] - _count_uses(pods)
    return next((used_object for used_object in common if healthy and used_object not in healthy), None)


def _count_uses(pods: Iterable[Object]) -> Counter[tuple[str, str | None, str]]:
    """The number of uses of each object by the pods that are ready."""
    return Counter(used for pod in pods if not has_ended(pod) and _is_ready(pod) for used in _list_used_objects(pod))


def _is_ready(pod: Object) -> bool:
    return get_status(pod).get("phase") == "Running" and has_ready_containers(pod)


def _list_used_objects(pod: Object) -> list[tuple[str, str | None, str]]:
    node = get_spec(pod).get("nodeName")
    mounted = [(kind, get_namespace(pod), object_name) for kind, object_name in list_mounted_objects(pod)]
    return [("Node", None, str(node)), *mounted] if node else mounted
