"""Rules for programs that objects wait for (`awaited_controllers`), and that fail although none of their own pods crashes.

`diagnose` only reports these findings as causes.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, UNKNOWN_EVENT
from bevel_tui.diagnosis.logs.log_lines import select_error_lines
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import containers, events_about, quote
from bevel_tui.diagnosis.relations.awaited_controllers import ACTOR
from bevel_tui.diagnosis.rules.missing_objects import MISSING_ACCOUNT
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.external_dns_annotations import announced
from bevel_tui.records.objects import Object, find_condition, find_owner, get_name, get_namespace, get_status
from bevel_tui.records.snapshot import ClusterSnapshot

#: provisioners name a volume after the uid of its claim, and their helper pods after the volume
_VOLUME = re.compile(r"pvc-[0-9a-f-]{36}")
#: external-dns logs the zones that it has found, and at the level debug the records without one [external-dns: provider/aws/aws.go]
_ZONES = re.compile(
    r"record filter for domains: \[(?P<zones>[^\]]*)\]|Skipping record (?P<host>\S+) because no hosted zone"
)


def report_programs_without_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WL-CREATE from the condition ReplicaFailure, in namespaces whose ReplicaSets and events are not read."""
    for workload in snapshot.of("Deployment"):
        if snapshot.covers(get_namespace(workload)) or get_status(workload).get("readyReplicas"):
            continue
        failure = find_condition(workload, "ReplicaFailure") or {}
        if failure.get("status") != "True":
            continue
        message = str(failure.get("message") or failure.get("reason"))
        remedy: str = find_remedy(message) or UNKNOWN_EVENT
        if account := MISSING_ACCOUNT.search(message):
            remedy = f"Create ServiceAccount {account['name']} in namespace {get_namespace(workload)}, as described in the program's installation guide."
        yield make_finding(
            "WL-CREATE",
            snapshot,
            "Deployment",
            workload,
            f"Deployment {get_name(workload)} cannot create its pods: {extract_core_message(message)}.",
            remedy,
            command=kubectl(get_namespace(workload), f"describe deployment {get_name(workload)}"),
            evidence=(message,),
        )


def is_failed_helper(pod: Object) -> bool:
    """Whether a pod that a storage driver started for one volume has failed."""
    return get_status(pod).get("phase") == "Failed" and find_owner(pod) is None and bool(_VOLUME.search(get_name(pod)))


def find_failed_helpers(snapshot: ClusterSnapshot, claim: Object) -> Iterator[Object]:
    """Yield the failed pods that should have prepared the volume of a pending claim."""
    if get_status(claim).get("phase") != "Pending":
        return
    if "failed helpers" not in snapshot.memo:
        snapshot.memo["failed helpers"] = tuple(filter(is_failed_helper, snapshot.of("Pod")))
    volumes = {f"pvc-{claim['metadata'].get('uid')}"}
    for event in events_about(snapshot, claim, "PersistentVolumeClaim"):
        volumes.update(_VOLUME.findall(str(event.get("message"))))
    for pod in snapshot.memo["failed helpers"]:
        if volumes.intersection(_VOLUME.findall(get_name(pod))):
            yield pod


def report_failed_helpers(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report PVC-PROV for the failed helper pods of pending claims."""
    for claim in snapshot.of("PersistentVolumeClaim"):
        for pod in find_failed_helpers(snapshot, claim):
            errors: list[str] = []
            for container, _ in containers(pod):
                errors += select_error_lines(snapshot.logs.get(f"{get_namespace(pod)}/{get_name(pod)}/{container}", ()))
            error = quote(find_main_error(errors))
            yield make_finding(
                "PVC-PROV",
                snapshot,
                "Pod",
                pod,
                f"The storage driver's helper pod for the claim {get_name(claim)} has failed"
                + (f": {error}" if error else "."),
                NO_REMEDY + " The storage driver's configuration defines the helper pod and its setup script.",
                command=kubectl(get_namespace(pod), f"logs {get_name(pod)}"),
                evidence=errors,
            )


def report_missing_zones(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-LOG if external-dns skips records of networks because it finds no zone for them."""
    if not any(actor["spec"]["role"] == "records" for actor in snapshot.of(ACTOR)):
        return
    services = [service for service in snapshot.of("Service") if snapshot.covers(get_namespace(service))]
    hosts = [host for service in services for host in announced(service)]
    for key, lines in snapshot.logs.items():
        match = next(filter(None, map(_ZONES.search, reversed(lines))), None)
        if match is None:
            continue
        if skipped_hosts := [host for host in hosts if _is_skipped(host, match)]:
            pod_namespace, pod_name, _ = key.split("/")
            yield make_finding(
                "POD-LOG",
                snapshot,
                "Pod",
                pod_name,
                f"external-dns is running, but finds no matching zone for {skipped_hosts[0]}.",
                "Check that the zone exists in the account that external-dns uses, and that its filters select the zone. "
                "--domain-filter must match the name of the zone, not only a subdomain in it.",
                where=pod_namespace,
                command=kubectl(pod_namespace, f"describe pod {pod_name}"),
                evidence=(match.string,),
            )


def _is_skipped(host: str, zones_match: re.Match[str]) -> bool:
    if zones_match["host"]:
        return zones_match["host"].strip(".") == host.strip(".")
    zones = tuple(f".{zone.strip('.')}" for zone in zones_match["zones"].split())
    return not f".{host.strip('.')}".endswith(zones)
