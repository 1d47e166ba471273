"""Rules for controllers that are failing even though none of their own pods is crashing.

These are the controllers that other objects wait for (see `awaited_controllers`). `diagnose` reports these findings
only if they explain another problem.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule, locate
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, UNKNOWN_EVENT
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import select_error_lines
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import events_about, quote, read_logs
from bevel_tui.diagnosis.relations.awaited_controllers import list_actors
from bevel_tui.diagnosis.rules.missing_objects import MISSING_ACCOUNT
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.gateways.external_dns_annotations import announced
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ClusterSnapshot

#: provisioners name a volume after its claim's UID, and name their helper pods after the volume
_VOLUME = LazyRegex(r"pvc-[0-9a-f-]{36}")
#: external-dns logs the zones that it found and, at debug level, the records that have no zone [external-dns:
#: provider/aws/aws.go]
_ZONES = LazyRegex(
    r"record filter for domains: \[(?P<zones>[^\]]*)\]|Skipping record (?P<host>\S+) because no hosted zone"
)


@cluster_rule
def report_controllers_without_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report WL-CREATE for Deployments with a ReplicaFailure condition outside the networks' namespaces.

    The snapshot has no ReplicaSets or events for those namespaces, so the condition is the only evidence.
    """
    for workload in snapshot.of("Deployment"):
        failure = workload.condition("ReplicaFailure")
        if snapshot.covers(workload.namespace) or workload.ready_replicas or not failure.is_true:
            continue
        message = failure.message or failure.reason
        remedy: str | Remedy = find_remedy(message) or UNKNOWN_EVENT
        account = MISSING_ACCOUNT.search(message)
        if account:
            remedy = f"Create ServiceAccount {account['name']} in namespace {workload.namespace}, as described in the component's installation guide."
        yield locate(snapshot, "Deployment", workload).report(
            "WL-CREATE",
            f"Deployment {workload.name} cannot create its pods: {extract_core_message(message)}.",
            remedy,
            command=kubectl(workload.namespace, f"describe deployment {workload.name}"),
            evidence=(message,),
        )


def is_failed_helper(pod: Pod) -> bool:
    """Return whether a pod is a failed helper pod that a storage driver started for a single volume."""
    return pod.phase == "Failed" and not pod.owner and bool(_VOLUME.search(pod.name))


def find_failed_helpers(snapshot: ClusterSnapshot, claim: KubeObject) -> Iterator[Pod]:
    """Yield the failed helper pods that should have provisioned the volume for a pending claim."""
    if claim.phase != "Pending":
        return
    volumes = {f"pvc-{claim.uid}"}
    for event in events_about(snapshot, claim, "PersistentVolumeClaim"):
        volumes.update(_VOLUME.findall(event.message))
    for pod in _list_failed_helpers(snapshot):
        if volumes.intersection(_VOLUME.findall(pod.name)):
            yield pod


@cache_in_snapshot
def _list_failed_helpers(snapshot: ClusterSnapshot) -> list[Pod]:
    return list(filter(is_failed_helper, snapshot.of("Pod")))


@cluster_rule
def report_failed_helpers(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report PVC-PROV for the failed helper pods of pending claims."""
    for claim in snapshot.of("PersistentVolumeClaim"):
        for pod in find_failed_helpers(snapshot, claim):
            errors = [line for log in read_logs(snapshot, pod).values() for line in select_error_lines(log)]
            error = quote(find_main_error(errors))
            yield locate(snapshot, "Pod", pod).report(
                "PVC-PROV",
                f"The storage driver's helper pod for the claim {claim.name} has failed"
                + (f": {error}" if error else "."),
                NO_REMEDY + " The storage driver's configuration defines the helper pod and its setup script.",
                command=kubectl(pod.namespace, f"logs {pod.name}"),
                evidence=errors,
            )


@cluster_rule
def report_missing_zones(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report POD-LOG if external-dns skips a network's records because it cannot find a matching zone."""
    if not any(actor.role == "records" for actor in list_actors(snapshot)):
        return
    services = [service for service in snapshot.of("Service") if snapshot.covers(service.namespace)]
    hosts = [host for service in services for host in announced(service)]
    for key, lines in snapshot.logs.items():
        match = _ZONES.search_lines(reversed(lines))
        if match is None:
            continue
        skipped_hosts = [host for host in hosts if _is_skipped(host, match)]
        if skipped_hosts:
            pod_namespace, pod_name, _ = key.split("/")
            yield ClusterItem(snapshot.cluster, "Pod", pod_namespace, pod_name).report(
                "POD-LOG",
                f"external-dns is running, but found no matching zone for {skipped_hosts[0]}.",
                "Check that the zone exists in the account that external-dns uses, and that its filters select the zone. "
                "--domain-filter must match the name of the zone, not only a subdomain in it.",
                command=kubectl(pod_namespace, f"describe pod {pod_name}"),
                evidence=(match.string,),
            )


def _is_skipped(host: str, zones_match: re.Match[str]) -> bool:
    if zones_match["host"]:
        return zones_match["host"].strip(".") == host.strip(".")
    zones = tuple(f".{zone.strip('.')}" for zone in zones_match["zones"].split())
    return not f".{host.strip('.')}".endswith(zones)
