"""Rules for a cluster's DNS that is running, but gives its pods no address or the wrong one (DNS-UPSTREAM, DNS-OVERRIDE).

Both look like a partition. They are reported only for names that this machine resolves correctly, because the fault is
otherwise in the zone.
"""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_address
from typing import NamedTuple

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.health.dialled_addresses import find_expected_addresses, list_own_addresses
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.packet_loss import list_gateway_addresses
from bevel_tui.diagnosis.messages.failed_connections import FAILED_DIAL, find_failed_lookup
from bevel_tui.diagnosis.object_fields import is_external, list_stopped_name_servers, read_logs
from bevel_tui.reachability.trace.elimination import Observation
from bevel_tui.reachability.trace.resolvers import advise_on_upstream, advise_on_wrong_address
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot
from bevel_tui.records.trace import LOOKUP_FAILURES
from bevel_tui.text.enumerations import join_names

UPSTREAM = "DNS-UPSTREAM"
OVERRIDE = "DNS-OVERRIDE"
RESOLVER = "Resolver"
_DNS_LABEL = ("k8s-app", "kube-dns")


class _WrongAddress(NamedTuple):
    """An `address` that pods use for `host`, whose gateway is in cluster `target`."""

    host: str
    target: str
    address: str
    evidence: str


@snapshot_rule
def report_resolvers(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report the clusters whose nodes have lost contact because of the answers of the cluster's DNS."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        for cluster in snapshot.clusters if health.faults or health.is_impaired else ():
            if cluster.cluster in network.clusters and not list_stopped_name_servers(cluster):
                yield from _report_upstream(snapshot, network, health, cluster)
                yield from _report_override(snapshot, network, health, cluster)


def is_explained_by_resolver(finding: FindingDraft, resolver: FindingDraft) -> bool:
    """Return whether `finding` is about a failed lookup that the finding of a cluster's DNS explains."""
    if finding.trace is not None:
        return finding.trace.origin == resolver.cluster and finding.trace.outcome in LOOKUP_FAILURES
    if finding.cluster != resolver.cluster:
        return False
    lookup = find_failed_lookup(finding)
    if lookup is not None and lookup.host:
        return resolver.code == UPSTREAM and is_external(lookup.host)
    return finding.code == "POD-RESOLVE"


def _list_failed_lookups(health: Health, cluster: str) -> list[Observation]:
    """Return the failed lookups of a cluster's nodes, if these nodes are affected now."""
    failures = (fault.failure for fault in health.faults if fault.suspects and fault.failure.origin == cluster)
    lookups = [one for one in failures if one.outcome in LOOKUP_FAILURES and one.source != "probe"]
    has_failing_clients = any(one.link == "requests" and one.state.cluster == cluster for one in health.broken_links)
    is_current = cluster in health.dns_failures or has_failing_clients or any(one.source == "relay" for one in lookups)
    return lookups if is_current else []


def _has_lost_contact(health: Health, cluster: str) -> bool:
    waiting = (one.state.cluster for one in health.broken_links if one.link in {"peers", "blocks"})
    return cluster in waiting or any(cluster in cut for cut in health.cuts)


def _report_upstream(
    snapshot: Snapshot, network: NetworkFacts, health: Health, cluster: ClusterSnapshot
) -> Iterator[FindingDraft]:
    name = cluster.cluster
    broken_zones = {one.cluster for one in snapshot.checks if (one.category, one.status) == ("dns", "failed")}
    lookups = [one for one in _list_failed_lookups(health, name) if one.cluster not in broken_zones]
    unanswered = [one for one in lookups if one.outcome in {"no-upstream", "no-resolver"}]
    has_probe_resolved = any(
        (one.id, one.vantage, one.status) == ("cluster-path", name, "ok") for one in snapshot.checks
    )
    is_isolated = _has_lost_contact(health, name) and not (broken_zones or has_probe_resolved)
    if not (unanswered or is_isolated):
        return
    servers = _list_silent_servers(cluster, network)
    if servers:
        cause = (
            f"DNS queries from the pods in {name} reach the cluster's DNS, but it gets no response from its upstream "
            f"name server {join_names(servers, 'or', most=3)}."
        )
    elif any(one.outcome == "no-upstream" for one in unanswered):
        cause = f"DNS queries from the pods in {name} reach the cluster's DNS, but it gets no answer from its upstream name servers."
    else:
        return
    yield ClusterItem(name, RESOLVER, "", name).report(
        UPSTREAM,
        cause,
        advise_on_upstream(name, list(servers)),
        command=kubectl("kube-system", f"logs -l {'='.join(_DNS_LABEL)} --tail=20"),
        evidence=[*servers.values(), *(one.error for one in unanswered[:2])],
    )


def _list_silent_servers(cluster: ClusterSnapshot, network: NetworkFacts) -> dict[str, str]:
    """Return the name servers that the cluster's DNS could not ask for the network's names, each with a log line."""
    servers = {}
    for pod in (pod for pod in cluster.of("Pod") if _DNS_LABEL in pod.labels.items()):
        for line in (line for log in read_logs(cluster, pod).values() for line in log):
            dial = FAILED_DIAL.search(line.replace(" read: ", " "))
            if dial and dial["port"] == "53" and any(domain in line for domain in network.domains.values() if domain):
                servers[dial["host"]] = line
    return servers


def _report_override(
    snapshot: Snapshot, network: NetworkFacts, health: Health, cluster: ClusterSnapshot
) -> Iterator[FindingDraft]:
    name = cluster.cluster
    dialled = [one for one in _list_failed_lookups(health, name) if one.outcome == "wrong-record" and one.address]
    if dialled:
        wrong = _WrongAddress(dialled[0].host, dialled[0].cluster, dialled[0].address, dialled[0].error)
        claim = f"Pods in {name} resolve {wrong.host} to {wrong.address}"
    elif stray := _find_stray_connection(snapshot, network, health, cluster):
        wrong = stray
        claim = f"Nodes in {name} keep dialling {wrong.address}, which is no gateway's address"
    else:
        return
    expected = join_names(sorted(find_expected_addresses(snapshot, network, wrong.target, wrong.host)), most=3)
    yield ClusterItem(name, RESOLVER, "", name).report(
        OVERRIDE,
        f"{claim}, but the gateway in {wrong.target} is at {expected}.",
        advise_on_wrong_address(name, wrong.address),
        command=kubectl("kube-system", "get configmap coredns -o yaml"),
        evidence=[wrong.evidence],
    )


def _find_stray_connection(
    snapshot: Snapshot, network: NetworkFacts, health: Health, cluster: ClusterSnapshot
) -> _WrongAddress | None:
    """Find unanswered connections to a ledger port at an unknown address, while that port's gateway gets none.

    This is the only evidence from nodes that don't report what they dial. Other operators' nodes can be anywhere.
    """
    has_partners = health.is_joined or health.unknown_voters or not all(one.node.managed for one in health.nodes)
    if has_partners or not _has_lost_contact(health, cluster.cluster):
        return None
    connections = cluster.measurements.connections
    gateways = {name: list_gateway_addresses(snapshot, network, name) for name in network.clusters}
    known = list_own_addresses(cluster).union(*gateways.values())
    for address, counts in connections.items():
        if address in known or address in network.document or not counts.unanswered_ports:
            continue
        for endpoint in network.endpoints:
            if endpoint.cluster == cluster.cluster or endpoint.port not in counts.unanswered_ports:
                continue
            expected = find_expected_addresses(snapshot, network, endpoint.cluster, endpoint.host)
            versions = {ip_address(one).version for one in expected}
            if ip_address(address).version in versions and expected.isdisjoint(connections):
                evidence = f"connection attempts to {address}:{endpoint.port} get no response"
                return _WrongAddress(endpoint.host, endpoint.cluster, address, evidence)
    return None
