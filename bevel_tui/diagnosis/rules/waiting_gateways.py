"""Suppress findings about an HAProxy Ingress gateway that is only waiting for its load balancer.

HAProxy Ingress keeps exiting until the Service in its ``--publish-service`` option has an address, so these crashes are
only a symptom [haproxy-ingress: pkg/controller/config/config.go].
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.finding import locate
from bevel_tui.diagnosis.object_fields import find_service_pods, has_address, read_logs, selects
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import KubeService, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot

_LOG_LINE = "does not (yet) have ingress points"


def drop_gateway_symptoms(snapshot: ClusterSnapshot, findings: Iterable[FindingDraft]) -> Iterator[FindingDraft]:
    """Drop the findings about a gateway whose load balancer is still pending.

    Once the load balancer has an address, replace any crash finding left over from the wait with an explanation.
    """
    for finding in findings:
        pod = _find_pod(snapshot, finding) if finding.code in list_codes("awaits-address") else Pod(None)
        service = _find_load_balancer(snapshot, finding.namespace, pod)
        if service is None:
            yield finding
        elif has_address(service):
            is_from_wait = finding.code == "POD-CRASH" and _has_exited_for_address(snapshot, pod)
            yield _report_early_start(snapshot, pod) if is_from_wait else finding


def _find_pod(snapshot: ClusterSnapshot, finding: FindingDraft) -> Pod:
    """Return the pod that a finding is about.

    For a Service, return one of its pods, and for a workload, its pod template.
    """
    obj = snapshot.find(finding.kind, finding.namespace, finding.name)
    if finding.kind == "Service":
        return next(iter(find_service_pods(snapshot, KubeService(obj))), Pod(None))
    return Pod(obj) if finding.kind == "Pod" else Workload(obj).template


def _find_load_balancer(snapshot: ClusterSnapshot, namespace: str | None, pod: Pod) -> KubeService | None:
    """Return the LoadBalancer Service that selects an HAProxy Ingress pod, if any.

    Snapshots do not include container arguments, so this Service is assumed to be the one in ``--publish-service``.
    """
    if not any("haproxy-ingress" in container.image for container in pod.pod_spec.containers):
        return None
    for service in snapshot.of("Service"):
        selects_pod = service.namespace == namespace and service.selector and selects(service.selector, pod.labels)
        if selects_pod and service.type == "LoadBalancer":
            return service
    return None


def _has_exited_for_address(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    return any(_LOG_LINE in line for lines in read_logs(snapshot, pod).values() for line in lines)


def _report_early_start(snapshot: ClusterSnapshot, pod: Pod) -> FindingDraft:
    return locate(snapshot, "Pod", pod).report(
        "POD-CRASH",
        "The gateway exited because its load balancer had no address yet. It has one now.",
        "Wait up to five minutes for Kubernetes to restart the container, or delete the pod.",
        command=kubectl(pod.namespace, f"delete pod {pod.name}"),
    )
