"""Whether a Kubernetes object is pending, progressing, ready or failed, for each kind."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.kubernetes_objects.readiness import (
    balancer_addresses,
    evaluate_readiness,
    has_readiness_rule,
    is_job_finishing,
)


def make_object(spec: dict[str, Any] | None = None, generation: int = 1, **status: Any) -> dict[str, Any]:
    return {"metadata": {"name": "x", "generation": generation}, "spec": spec or {}, "status": status}


def make_condition(kind: str, status: str = "True", **more: str) -> dict[str, str]:
    return {"type": kind, "status": status, **more}


READINESS_CASES = [
    pytest.param("Deployment", make_object({"replicas": 2}), "progressing", id="deployment-not-observed"),
    pytest.param(
        "Deployment",
        make_object({"replicas": 2}, observedGeneration=1, replicas=2, updatedReplicas=2, availableReplicas=2),
        "ready",
        id="deployment-available",
    ),
    pytest.param(
        "Deployment",
        make_object({"replicas": 2}, observedGeneration=1, replicas=2, updatedReplicas=1, availableReplicas=2),
        "progressing",
        id="deployment-partly-updated",
    ),
    pytest.param(
        "Deployment",
        make_object({"replicas": 2}, observedGeneration=1, replicas=3, updatedReplicas=2, availableReplicas=2),
        "progressing",
        id="deployment-with-an-old-pod",
    ),
    pytest.param(
        "Deployment",
        make_object({"replicas": 2}, observedGeneration=1, replicas=2, updatedReplicas=2, availableReplicas=1),
        "progressing",
        id="deployment-partly-available",
    ),
    pytest.param(
        "Deployment", make_object({"replicas": 0}, observedGeneration=1), "ready", id="deployment-scaled-to-0"
    ),
    pytest.param(
        "Deployment",
        make_object({}, generation=2, observedGeneration=1, replicas=1, updatedReplicas=1, availableReplicas=1),
        "progressing",
        id="deployment-old-generation",
    ),
    pytest.param(
        "Deployment",
        make_object(
            {},
            observedGeneration=1,
            conditions=[make_condition("Progressing", "False", reason="ProgressDeadlineExceeded")],
        ),
        "failed",
        id="deployment-deadline-exceeded",
    ),
    pytest.param(
        "StatefulSet", make_object({}, observedGeneration=1), "progressing", id="statefulset-without-ready-pods"
    ),
    pytest.param(
        "StatefulSet",
        make_object(
            {}, observedGeneration=1, readyReplicas=1, updatedReplicas=1, currentRevision="a", updateRevision="a"
        ),
        "ready",
        id="statefulset-ready",
    ),
    pytest.param(
        "StatefulSet",
        make_object({}, observedGeneration=1, readyReplicas=1, currentRevision="a", updateRevision="a"),
        "progressing",
        id="statefulset-adopted-an-outdated-pod",
    ),
    pytest.param(
        "StatefulSet",
        make_object({}, observedGeneration=1, readyReplicas=1, currentRevision="a", updateRevision="b"),
        "progressing",
        id="statefulset-old-revision",
    ),
    pytest.param(
        "StatefulSet",
        make_object(
            {"updateStrategy": {"type": "OnDelete"}},
            observedGeneration=1,
            readyReplicas=1,
            currentRevision="a",
            updateRevision="b",
        ),
        "ready",
        id="statefulset-on-delete",
    ),
    pytest.param(
        "StatefulSet",
        make_object(
            {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": 2}}},
            observedGeneration=1,
            readyReplicas=3,
            updatedReplicas=1,
        ),
        "ready",
        id="statefulset-partitioned",
    ),
    pytest.param(
        "DaemonSet",
        make_object(
            {},
            observedGeneration=1,
            desiredNumberScheduled=2,
            updatedNumberScheduled=2,
            numberAvailable=2,
            numberReady=2,
        ),
        "ready",
        id="daemonset-available",
    ),
    pytest.param(
        "DaemonSet",
        make_object({}, observedGeneration=1, desiredNumberScheduled=0),
        "progressing",
        id="daemonset-without-nodes",
    ),
    pytest.param(
        "DaemonSet",
        make_object(
            {},
            observedGeneration=1,
            desiredNumberScheduled=2,
            updatedNumberScheduled=2,
            numberAvailable=1,
            numberReady=1,
        ),
        "progressing",
        id="daemonset-partly-available",
    ),
    pytest.param("Job", make_object({}), "pending", id="job-not-started"),
    pytest.param("Job", make_object({}, active=1), "progressing", id="job-active"),
    pytest.param("Job", make_object({}, active=1, failed=2), "progressing", id="job-retrying"),
    pytest.param("Job", make_object({}, conditions=[make_condition("Complete")]), "ready", id="job-complete"),
    pytest.param(
        "Job",
        make_object({}, conditions=[make_condition("Complete", "False")], active=1),
        "progressing",
        id="job-not-complete",
    ),
    pytest.param(
        "Job",
        make_object({}, conditions=[make_condition("Failed", reason="BackoffLimitExceeded")]),
        "failed",
        id="job-failed",
    ),
    pytest.param("Job", make_object({"suspend": True}), "progressing", id="job-suspended"),
    pytest.param("PersistentVolumeClaim", make_object({}, phase="Bound"), "ready", id="claim-bound"),
    pytest.param("PersistentVolumeClaim", make_object({}), "progressing", id="claim-unbound"),
    pytest.param("Service", make_object({"type": "ClusterIP"}), "ready", id="service-cluster-ip"),
    pytest.param("Service", make_object({"type": "LoadBalancer"}), "progressing", id="load-balancer-without-address"),
    pytest.param(
        "Service",
        make_object({"type": "LoadBalancer"}, loadBalancer={"ingress": [{"hostname": "lb.example.com"}]}),
        "ready",
        id="load-balancer-with-address",
    ),
    pytest.param("CustomResourceDefinition", make_object({}), "progressing", id="crd-not-established"),
    pytest.param(
        "CustomResourceDefinition",
        make_object({}, conditions=[make_condition("Established")]),
        "ready",
        id="crd-established",
    ),
    pytest.param(
        "CustomResourceDefinition",
        make_object({}, conditions=[make_condition("NamesAccepted", "False", message="taken")]),
        "failed",
        id="crd-name-conflict",
    ),
    pytest.param("Pod", make_object({}, phase="Succeeded"), "ready", id="pod-succeeded"),
    pytest.param("Pod", make_object({}, phase="Running"), "progressing", id="pod-not-ready"),
    pytest.param(
        "Pod", make_object({}, phase="Running", conditions=[make_condition("Ready")]), "ready", id="pod-ready"
    ),
    pytest.param("Pod", make_object({}, phase="Failed", reason="Evicted"), "failed", id="pod-evicted"),
    pytest.param("Mapping", make_object({}, state="whatever"), "ready", id="kind-without-a-rule"),
]


@pytest.mark.parametrize(("kind", "obj", "state"), READINESS_CASES)
def test_readiness_follows_from_the_status_of_the_object(kind: str, obj: dict[str, Any], state: str) -> None:
    assert evaluate_readiness(kind, obj).state == state


def test_missing_object_is_pending() -> None:
    assert evaluate_readiness("Service", None).state == "pending"


def test_terminating_object_is_not_ready() -> None:
    terminating = {"metadata": {"name": "x", "deletionTimestamp": "2024-01-01T00:00:00Z"}, "spec": {}}
    assert evaluate_readiness("Service", terminating).state == "progressing"


def test_custom_resource_has_no_readiness_rule() -> None:
    assert not has_readiness_rule("Mapping")


def test_load_balancer_addresses_keep_their_order_and_skip_empty_entries() -> None:
    service = make_object({}, loadBalancer={"ingress": [{"ip": "192.0.2.1"}, {}, {"hostname": "lb.example.com"}]})
    assert balancer_addresses(service) == ("192.0.2.1", "lb.example.com")


def test_external_ips_are_the_addresses_without_a_load_balancer() -> None:
    spec = {"type": "NodePort", "externalIPs": ["192.0.2.7"]}
    assert balancer_addresses({"spec": spec, "status": {"loadBalancer": {}}}) == ("192.0.2.7",)


def make_job_pod(*exit_codes, owner="job", deleted=None, **status):
    """A pod with one container for each exit code. None stands for a container that is still running."""
    states = [{"running": {}} if code is None else {"terminated": {"exitCode": code}} for code in exit_codes]
    return {
        "metadata": {"ownerReferences": [{"uid": owner}], "deletionTimestamp": deleted},
        "status": {"phase": "Running", "containerStatuses": [{"state": state} for state in states], **status},
    }


@pytest.mark.parametrize(
    ("pod", "completions", "is_finishing"),
    [
        pytest.param(make_job_pod(0, 0), 1, True, id="all-succeeded"),
        pytest.param(make_job_pod(0), 2, False, id="more-completions-needed"),
        pytest.param(make_job_pod(), 1, False, id="no-container-status"),
        pytest.param(make_job_pod(0, None), 1, False, id="one-still-running"),
        pytest.param(make_job_pod(0, 1), 1, False, id="one-failed"),
        pytest.param(make_job_pod(0, owner="earlier job"), 1, False, id="pod-of-an-earlier-job"),
        pytest.param(make_job_pod(0, deleted="2026-01-01T00:00:00Z"), 1, False, id="pod-deleted"),
        pytest.param(make_job_pod(0, reason="Evicted"), 1, False, id="pod-evicted"),
        pytest.param(make_job_pod(0, conditions=[make_condition("DisruptionTarget")]), 1, False, id="pod-disrupted"),
    ],
)
def test_job_is_finishing_once_its_own_containers_succeed(pod, completions, is_finishing):
    assert is_job_finishing({"metadata": {"uid": "job"}, "spec": {"completions": completions}}, [pod]) is is_finishing
