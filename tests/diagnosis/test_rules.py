"""The diagnosis rules for Kubernetes objects: when each rule reports a finding, and similar cases in which it does not.

A finding is terminal if the problem cannot resolve on its own, so a deployment stops waiting. Some tests also pass the
pending objects, which later steps of the plan will create.
"""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bevel_tui.diagnosis.object_fields import quote, workload_of
from bevel_tui.diagnosis.rules.all_rules import RULES
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.steps import ObjectRef
from tests.diagnosis.snapshot_builders import apply_rules

NOW = 1_700_000_000.0


def format_time_ago(seconds_ago: float) -> str:
    return datetime.fromtimestamp(NOW - seconds_ago, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def make_snapshot(logs: dict[str, tuple[str, ...]] | None = None, **objects: Any) -> ClusterSnapshot:
    return ClusterSnapshot("east", NOW, {kind: tuple(items) for kind, items in objects.items()}, logs or {})


def make_pod(name: str = "node-0", *, owner: tuple[str, str] | None = None, **status: Any) -> dict[str, Any]:
    meta: dict[str, Any] = {"name": name, "namespace": "org", "uid": f"uid-{name}"}
    if owner:
        meta["ownerReferences"] = [{"kind": owner[0], "name": owner[1], "controller": True}]
    return {
        "metadata": meta,
        "spec": {"containers": [{"name": "main", "image": "example/node:1"}]},
        "status": {"phase": "Pending", **status},
    }


def make_waiting_status(reason: str, message: str = "", image: str = "example/node:1") -> dict[str, Any]:
    entry = {"name": "main", "image": image, "state": {"waiting": {"reason": reason, "message": message}}}
    return {"containerStatuses": [entry]}


def make_event(
    involved_object: dict[str, Any], kind: str, reason: str, message: str, count: int = 1, ago: float = 1
) -> dict[str, Any]:
    meta = involved_object["metadata"]
    return {
        "metadata": {"name": f"e-{reason}-{ago}", "namespace": meta.get("namespace")},
        "involvedObject": {
            "kind": kind,
            "name": meta["name"],
            "namespace": meta.get("namespace"),
            "uid": meta.get("uid"),
        },
        "reason": reason,
        "message": message,
        "count": count,
        "lastTimestamp": format_time_ago(ago),
    }


def get_only(findings: tuple[Any, ...]) -> Any:
    assert len(findings) == 1, findings
    return findings[0]


# ---------------------------------------------------------------- images

NOT_FOUND = 'rpc error: code = NotFound desc = failed to pull and unpack image "example/node:1": not found'


def test_missing_image_is_not_terminal_after_the_first_pull() -> None:
    finding = get_only(apply_rules(make_snapshot(Pod=[make_pod(**make_waiting_status("ErrImagePull", NOT_FOUND))])))
    assert (finding.code, finding.terminal) == ("POD-IMG-NOTFOUND", False)


def test_missing_image_is_terminal_once_the_kubelet_backs_off() -> None:
    message = f'Back-off pulling image "example/node:1": ErrImagePull: {NOT_FOUND}'
    finding = get_only(apply_rules(make_snapshot(Pod=[make_pod(**make_waiting_status("ImagePullBackOff", message))])))
    assert (finding.code, finding.terminal) == ("POD-IMG-NOTFOUND", True)
    assert "example/node:1" in finding.cause
    assert any("NotFound" in line for line in finding.evidence)


def test_missing_image_is_recognized_from_the_event_of_an_older_kubelet() -> None:
    pod = make_pod(**make_waiting_status("ImagePullBackOff", 'Back-off pulling image "example/node:1"'))
    failure = make_event(pod, "Pod", "Failed", f'Failed to pull image "example/node:1": {NOT_FOUND}', count=2)
    assert get_only(apply_rules(make_snapshot(Pod=[pod], Event=[failure]))).code == "POD-IMG-NOTFOUND"


def test_denied_image_pull_is_a_terminal_authorization_error() -> None:
    pod = make_pod(
        **make_waiting_status(
            "ImagePullBackOff", "pull access denied, repository does not exist or may require authorization"
        )
    )
    finding = get_only(apply_rules(make_snapshot(Pod=[pod])))
    assert (finding.code, finding.terminal) == ("POD-IMG-AUTH", True)


def test_registry_timeout_is_only_a_warning() -> None:
    pod = make_pod(
        **make_waiting_status("ImagePullBackOff", "Back-off pulling image: dial tcp 203.0.113.1:443: i/o timeout")
    )
    failure = make_event(pod, "Pod", "Failed", 'Failed to pull image "example/node:1": i/o timeout', count=9)
    finding = get_only(apply_rules(make_snapshot(Pod=[pod], Event=[failure])))
    assert (finding.code, finding.terminal, finding.severity) == ("POD-IMG-TIMEOUT", False, "warning")


def test_invalid_image_name_is_terminal_immediately() -> None:
    finding = get_only(
        apply_rules(
            make_snapshot(Pod=[make_pod(**make_waiting_status("InvalidImageName", "invalid reference format"))])
        )
    )
    assert (finding.code, finding.terminal) == ("POD-IMG-NAME", True)


def test_starting_running_and_finished_pods_give_no_image_finding() -> None:
    pulling = make_pod(**make_waiting_status("ContainerCreating"))
    running = make_pod("b", phase="Running", containerStatuses=[{"name": "main", "state": {"running": {}}}])
    ended = make_pod("c", **{**make_waiting_status("ImagePullBackOff", NOT_FOUND), "phase": "Failed"})
    assert apply_rules(make_snapshot(Pod=[pulling, running, ended])) == ()


# ---------------------------------------------------------------- container configuration


def make_misconfigured_pod(age: float, message: str = 'secret "keys" not found') -> dict[str, Any]:
    """A pod that was scheduled `age` seconds ago. By default, it needs the missing Secret org/keys."""
    conditions = [{"type": "PodScheduled", "status": "True", "lastTransitionTime": format_time_ago(age)}]
    return make_pod(**make_waiting_status("CreateContainerConfigError", message), conditions=conditions)


def test_missing_secret_is_terminal() -> None:
    finding = get_only(apply_rules(make_snapshot(Pod=[make_misconfigured_pod(age=30)])))
    assert (finding.code, finding.terminal) == ("POD-CFG", True)
    assert finding.blames == ("Secret/org/keys",)


def test_missing_secret_is_only_a_warning_if_a_step_will_create_it() -> None:
    pending = frozenset({ObjectRef("v1", "Secret", "keys", "org")})
    finding = get_only(apply_rules(make_snapshot(Pod=[make_misconfigured_pod(age=30)]), pending))
    assert (finding.terminal, finding.severity) == (False, "warning")


def test_missing_secret_is_terminal_if_pending_objects_only_share_its_name() -> None:
    pending = frozenset({ObjectRef("v1", "Secret", "keys", "other"), ObjectRef("v1", "ConfigMap", "keys", "org")})
    assert get_only(apply_rules(make_snapshot(Pod=[make_misconfigured_pod(age=30)]), pending)).terminal


def test_missing_secret_is_not_terminal_right_after_scheduling() -> None:
    assert not get_only(apply_rules(make_snapshot(Pod=[make_misconfigured_pod(age=3)]))).terminal


def test_finding_names_the_missing_key_of_a_secret() -> None:
    finding = get_only(
        apply_rules(
            make_snapshot(
                Pod=[make_misconfigured_pod(age=30, message="couldn't find key token in Secret org/roottoken")]
            )
        )
    )
    assert finding.blames == ("Secret/org/roottoken",) and " token" in finding.cause


# ---------------------------------------------------------------- jobs


def make_job(*conditions: dict[str, str], **status: Any) -> dict[str, Any]:
    return {
        "metadata": {"name": "certs", "namespace": "org", "uid": "uid-certs"},
        "status": {"conditions": list(conditions), **status},
    }


def test_failed_job_is_terminal_and_quotes_the_log_of_its_newest_pod() -> None:
    failed = make_job(
        {"type": "FailureTarget", "status": "True", "reason": "BackoffLimitExceeded"},
        {"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded", "message": "Job has reached the limit"},
    )
    old, new = make_pod("certs-a", owner=("Job", "certs")), make_pod("certs-b", owner=("Job", "certs"))
    old["metadata"]["creationTimestamp"], new["metadata"]["creationTimestamp"] = (
        format_time_ago(60),
        format_time_ago(10),
    )
    old["status"]["phase"] = new["status"]["phase"] = "Failed"
    logs = {"org/certs-a/main": ("old output",), "org/certs-b/main": ("trying", "enroll: connection refused", "")}
    finding = get_only(apply_rules(make_snapshot(logs, Job=[failed], Pod=[old, new])))
    assert (finding.code, finding.terminal) == ("JOB-BACKOFF", True)
    assert "enroll: connection refused" in finding.cause
    assert "old output" not in " ".join(finding.evidence)


def test_remedy_for_an_oom_killed_job_names_the_memory_limit() -> None:
    failed = make_job({"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"})
    killed = make_pod("certs-a", owner=("Job", "certs"))
    killed["metadata"]["labels"] = {"job-name": "certs"}
    state = {"terminated": {"reason": "OOMKilled", "exitCode": 137}}
    killed["spec"] = {"containers": [{"name": "main", "resources": {"limits": {"memory": "64Mi"}}}]}
    killed["status"] = {"phase": "Failed", "containerStatuses": [{"name": "main", "state": state}]}
    finding = get_only(apply_rules(make_snapshot(Job=[failed], Pod=[killed])))
    assert finding.code == "JOB-BACKOFF" and "pods.roles.job.resources.limits.memory" in finding.remedy


def test_failed_job_quotes_the_log_of_its_deleted_pod() -> None:
    failed = make_job({"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"})
    logs = {"org/certs-admin-x1y2z/main": ("another job",), "org/certs-x1y2z/main": ("enroll: refused",)}
    finding = get_only(apply_rules(make_snapshot(logs, Job=[failed])))
    assert finding.facts.quotation == "enroll: refused" and finding.cause.endswith("enroll: refused")


def test_retrying_and_completed_jobs_give_no_finding() -> None:
    retrying = make_job(failed=2, active=1)
    complete = make_job({"type": "Complete", "status": "True"}, failed=1)
    assert apply_rules(make_snapshot(Job=[retrying, complete])) == ()


# ---------------------------------------------------------------- scheduling


def make_unschedulable_pod(waited: float, message: str) -> dict[str, Any]:
    return make_pod(
        conditions=[
            {
                "type": "PodScheduled",
                "status": "False",
                "reason": "Unschedulable",
                "message": message,
                "lastTransitionTime": format_time_ago(waited),
            }
        ]
    )


@pytest.mark.parametrize(
    ("message", "code"),
    [
        pytest.param("0/3 nodes are available: 3 Insufficient cpu.", "POD-SCHED-CPU", id="cpu"),
        pytest.param("0/3 nodes are available: 3 Insufficient memory.", "POD-SCHED-MEM", id="memory"),
        pytest.param("0/3 nodes are available: 3 node(s) had untolerated taint {x: y}.", "POD-SCHED-TAINT", id="taint"),
        pytest.param(
            "0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector.",
            "POD-SCHED-AFFINITY",
            id="affinity",
        ),
        pytest.param("0/3 nodes are available: 3 Too many pods.", "POD-SCHED-TOOMANY", id="too-many-pods"),
        pytest.param(
            "0/3 nodes are available: 3 node(s) had volume node affinity conflict.",
            "POD-SCHED-VOLUME",
            id="volume-affinity",
        ),
        pytest.param("no nodes available to schedule pods", "POD-SCHED", id="no-nodes"),
    ],
)
def test_unschedulable_pod_becomes_terminal_after_a_minute_without_an_autoscaler(message: str, code: str) -> None:
    early = get_only(apply_rules(make_snapshot(Pod=[make_unschedulable_pod(waited=59, message=message)])))
    late = get_only(apply_rules(make_snapshot(Pod=[make_unschedulable_pod(waited=60, message=message)])))
    assert (early.code, early.terminal) == (code, False)
    assert (late.code, late.terminal) == (code, True)


#: cluster-autoscaler: core/scaleup, eventing_scale_up_processor.go; karpenter: scheduling/events.go
_SCALE_UP = ("TriggeredScaleUp", "pod triggered scale-up: [{pool-1 3->4 (max: 10)}]")
_NOMINATED = ("Nominated", "Pod should schedule on: nodeclaim/default-x7k2p")
_AT_MAXIMUM = ("NotTriggerScaleUp", "pod didn't trigger scale-up: 1 max node group size reached")
_BACKOFF = ("NotTriggerScaleUp", "pod didn't trigger scale-up: 1 in backoff after failed scale-up")


# Each event ends with its age in seconds. `waited` is how long the pod has been unschedulable.
@pytest.mark.parametrize(
    ("events", "waited", "severity"),
    [
        pytest.param([(*_SCALE_UP, 50)], 70, "info", id="scaling-up"),
        pytest.param([(*_NOMINATED, 880)], 900, "info", id="node-nominated"),
        pytest.param([(*_NOMINATED, 900)], 920, "error", id="nominated-too-long-ago"),
        pytest.param([(*_AT_MAXIMUM, 5)], 14, "warning", id="just-reached-maximum"),
        pytest.param([(*_AT_MAXIMUM, 5)], 15, "error", id="stays-at-maximum"),
        pytest.param([(*_AT_MAXIMUM, 200), (*_SCALE_UP, 100)], 300, "info", id="scale-up-after-maximum"),
        pytest.param([(*_SCALE_UP, 200), (*_AT_MAXIMUM, 100)], 300, "error", id="maximum-after-scale-up"),
        pytest.param([(*_BACKOFF, 10)], 300, "info", id="autoscaler-backoff"),
    ],
)
def test_severity_of_an_unschedulable_pod_depends_on_autoscaler_events(
    events: list[tuple[str, str, float]], waited: float, severity: str
) -> None:
    pod = make_unschedulable_pod(waited, "0/3 nodes are available: 3 Insufficient cpu.")
    autoscaler_events = [make_event(pod, "Pod", reason, message, ago=ago) for reason, message, ago in events]
    finding = get_only(apply_rules(make_snapshot(Pod=[pod], Event=autoscaler_events)))
    assert (finding.severity, finding.terminal) == (severity, severity == "error")


def make_pod_for_scheduler(scheduler: str, age: float) -> dict[str, Any]:
    pod = make_pod()
    pod["spec"]["schedulerName"] = scheduler
    pod["metadata"]["creationTimestamp"] = format_time_ago(age)
    return pod


def test_pod_that_its_scheduler_ignores_for_under_a_minute_gives_no_finding() -> None:
    assert apply_rules(make_snapshot(Pod=[make_pod_for_scheduler("stork", age=59)])) == ()


def test_pod_that_its_scheduler_ignores_for_a_minute_names_the_scheduler() -> None:
    finding = get_only(apply_rules(make_snapshot(Pod=[make_pod_for_scheduler("stork", age=60)])))
    assert finding.code == "POD-SCHED" and "stork" in finding.cause


@pytest.mark.parametrize(
    ("image", "advice"),
    [
        ("ghcr.io/hyperledger/bevel-fabric-peer:2.5.99", "platform.version"),
        ("ghcr.io/hyperledger/bevel-fabric-ca:latest", "registry mirror"),
        ("hyperledger/fabric-ca:1.5.99", "registry mirror"),
        ("docker.io/emissaryingress/emissary:3.9.1", "registry mirror"),
        ("quay.io/jcmoraisjr/haproxy-ingress:v0.14.6", "registry mirror"),
    ],
)
def test_remedy_for_a_missing_image_names_the_version_field_or_the_mirror(image: str, advice: str) -> None:
    message = f'failed to pull and unpack image "{image}": not found'
    finding = get_only(
        apply_rules(make_snapshot(Pod=[make_pod(**make_waiting_status("ImagePullBackOff", message, image))]))
    )
    assert finding.code == "POD-IMG-NOTFOUND" and advice in finding.remedy


def test_new_pod_with_an_unbound_claim_gives_no_finding() -> None:
    assert (
        apply_rules(
            make_snapshot(
                Pod=[make_unschedulable_pod(waited=4, message="pod has unbound immediate PersistentVolumeClaims")]
            )
        )
        == ()
    )


def test_scheduled_and_gated_pods_give_no_finding() -> None:
    scheduled = make_pod(
        conditions=[{"type": "PodScheduled", "status": "True", "lastTransitionTime": format_time_ago(900)}]
    )
    gated = make_pod("b", conditions=[{"type": "PodScheduled", "status": "False", "reason": "SchedulingGated"}])
    assert apply_rules(make_snapshot(Pod=[scheduled, gated])) == ()


# ---------------------------------------------------------------- storage


def make_claim(storage_class: str | None, phase: str = "Pending", ago: float = 60) -> dict[str, Any]:
    spec = {} if storage_class is None else {"storageClassName": storage_class}
    return {
        "metadata": {
            "name": "data-node-0",
            "namespace": "org",
            "uid": "uid-c",
            "creationTimestamp": format_time_ago(ago),
        },
        "spec": spec,
        "status": {"phase": phase},
    }


def make_storage_class(name: str, default: bool = False) -> dict[str, Any]:
    annotations = {"storageclass.kubernetes.io/is-default-class": "true"} if default else {}
    return {"metadata": {"name": name, "annotations": annotations}}


def test_claim_for_a_missing_storage_class_is_terminal() -> None:
    snapshot = make_snapshot(
        PersistentVolumeClaim=[make_claim("storage-node")], StorageClass=[make_storage_class("fast", default=True)]
    )
    finding = get_only(apply_rules(snapshot))
    assert (finding.code, finding.terminal) == ("PVC-NOSC", True)
    assert "storage-node" in finding.cause
    assert "fast" in finding.evidence[-1]


def test_missing_storage_class_is_not_terminal_if_a_step_will_create_it() -> None:
    snapshot = make_snapshot(
        PersistentVolumeClaim=[make_claim("storage-node")], StorageClass=[make_storage_class("fast", default=True)]
    )
    pending = frozenset({ObjectRef("storage.k8s.io/v1", "StorageClass", "storage-node")})
    assert not get_only(apply_rules(snapshot, pending)).terminal


def test_claim_without_a_class_is_terminal_if_there_is_no_default_class() -> None:
    assert get_only(
        apply_rules(
            make_snapshot(
                PersistentVolumeClaim=[make_claim(storage_class=None)], StorageClass=[make_storage_class("a")]
            )
        )
    ).terminal


def test_claim_without_a_class_gives_no_finding_if_there_is_a_default_class() -> None:
    assert (
        apply_rules(
            make_snapshot(
                PersistentVolumeClaim=[make_claim(storage_class=None)],
                StorageClass=[make_storage_class("a", default=True)],
            )
        )
        == ()
    )


def test_new_claim_without_a_class_is_not_terminal_yet() -> None:
    assert not get_only(
        apply_rules(make_snapshot(PersistentVolumeClaim=[make_claim(storage_class=None, ago=2)], StorageClass=[]))
    ).terminal


def test_bound_and_waiting_claims_give_no_finding() -> None:
    bound, waiting_for_provisioner = make_claim("gone", phase="Bound"), make_claim("here")
    waiting_for_static_volume = make_claim(storage_class="")
    claims = [bound, waiting_for_static_volume, waiting_for_provisioner]
    assert apply_rules(make_snapshot(PersistentVolumeClaim=claims, StorageClass=[make_storage_class("here")])) == ()


def test_pending_claim_gives_no_finding_if_storage_classes_cannot_be_listed() -> None:
    # A kind that the snapshot omits could not be listed.
    assert apply_rules(make_snapshot(PersistentVolumeClaim=[make_claim("storage-node")])) == ()


def test_event_reveals_a_missing_storage_class_if_classes_cannot_be_listed() -> None:
    claim = make_claim("storage-node")
    message = 'storageclass.storage.k8s.io "storage-node" not found'
    failure = make_event(claim, "PersistentVolumeClaim", "ProvisioningFailed", message)
    assert get_only(apply_rules(make_snapshot(PersistentVolumeClaim=[claim], Event=[failure]))).terminal


def test_an_unschedulable_pod_is_explained_by_its_claim() -> None:
    pod = make_unschedulable_pod(waited=60, message="pod has unbound immediate PersistentVolumeClaims")
    pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data-node-0"}}]
    snapshot = make_snapshot(Pod=[pod], PersistentVolumeClaim=[make_claim("gone")], StorageClass=[])
    assert [f.code for f in apply_rules(snapshot)] == ["PVC-NOSC"]


@pytest.mark.parametrize(
    ("phase", "waited", "codes"),
    [
        pytest.param("Bound", 600, [], id="bound"),
        pytest.param("Pending", 60, [], id="provisioning"),
        pytest.param("Pending", 600, ["POD-SCHED-VOLUME"], id="provisioning-too-long"),
    ],
)
def test_pod_waiting_for_its_volume_is_reported_only_if_provisioning_takes_too_long(
    phase: str, waited: int, codes: list[str]
) -> None:
    pod = make_unschedulable_pod(waited, "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.")
    pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data-node-0"}}]
    claim = make_claim("gp3", phase)
    classes = [{"metadata": {"name": "gp3"}, "provisioner": "ebs.csi.aws.com"}]
    snapshot = make_snapshot(Pod=[pod], PersistentVolumeClaim=[claim], StorageClass=classes)
    assert [f.code for f in apply_rules(snapshot)] == codes


# ---------------------------------------------------------------- quota, mounts


def make_stateful_set(existing_pods: int) -> dict[str, Any]:
    """The StatefulSet `node`, which wants one pod and has the claim template `data`."""
    return {
        "metadata": {"name": "node", "namespace": "org", "uid": "uid-s"},
        "spec": {"replicas": 1, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]},
        "status": {"replicas": existing_pods},
    }


QUOTA_EXCEEDED = 'create Pod node-0 failed error: pods "node-0" is forbidden: exceeded quota: q, requested: pods=1'


def test_exceeded_quota_is_terminal_while_pods_are_missing() -> None:
    failure = make_event(make_stateful_set(existing_pods=0), "StatefulSet", "FailedCreate", QUOTA_EXCEEDED, count=3)
    quota = {
        "metadata": {"name": "q", "namespace": "org"},
        "status": {"hard": {"pods": "1"}, "used": {"pods": "1"}},
    }
    finding = get_only(
        apply_rules(
            make_snapshot(StatefulSet=[make_stateful_set(existing_pods=0)], Event=[failure], ResourceQuota=[quota])
        )
    )
    assert (finding.code, finding.terminal) == ("QUOTA", True)
    assert "quota q: pods 1 of 1" in finding.evidence


def test_quota_event_is_ignored_once_the_pod_exists() -> None:
    failure = make_event(make_stateful_set(existing_pods=0), "StatefulSet", "FailedCreate", QUOTA_EXCEEDED, count=3)
    assert apply_rules(make_snapshot(StatefulSet=[make_stateful_set(existing_pods=1)], Event=[failure])) == ()


def test_other_create_failure_is_not_reported_as_an_exceeded_quota() -> None:
    failure = make_event(
        make_stateful_set(existing_pods=0), "StatefulSet", "FailedCreate", 'serviceaccount "vault-auth" not found'
    )
    assert apply_rules(make_snapshot(StatefulSet=[make_stateful_set(existing_pods=0)], Event=[failure])) == ()


ADMISSION_ERRORS = [
    # plugin/pkg/admission/limitranger/admission.go, minConstraint and maxConstraint
    pytest.param(
        'pods "besu-0" is forbidden: minimum memory usage per Container is 2Gi. No request is specified',
        "LIMIT",
        id="below-limit-range",
    ),
    pytest.param(
        'pods "besu-0" is forbidden: [maximum cpu usage per Pod is 1, but limit is 2]', "LIMIT", id="above-limit-range"
    ),
    # staging/src/k8s.io/pod-security-admission/admission/admission.go
    pytest.param(
        'pods "besu-0" is forbidden: violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false',
        "POD-SECURITY",
        id="pod-security",
    ),
    pytest.param('Internal error occurred: failed calling webhook "a.example.test"', "WL-CREATE", id="webhook"),
]


@pytest.mark.parametrize(("message", "code"), ADMISSION_ERRORS)
def test_finding_names_the_admission_plugin_that_refused_a_pod(message: str, code: str) -> None:
    failure = make_event(make_stateful_set(existing_pods=0), "StatefulSet", "FailedCreate", message)
    findings = apply_rules(make_snapshot(StatefulSet=[make_stateful_set(existing_pods=0)], Event=[failure]))
    is_terminal = code != "WL-CREATE"  # a webhook may recover
    assert [(f.code, f.terminal) for f in findings] == [(code, is_terminal)]


@pytest.mark.parametrize(("message", "code"), ADMISSION_ERRORS)
def test_admission_error_is_ignored_once_the_pod_exists(message: str, code: str) -> None:
    failure = make_event(make_stateful_set(existing_pods=0), "StatefulSet", "FailedCreate", message)
    assert apply_rules(make_snapshot(StatefulSet=[make_stateful_set(existing_pods=1)], Event=[failure])) == ()


MOUNT_FAILED = 'MountVolume.SetUp failed for volume "genesis" : configmap "besu-genesis" not found'


def make_failed_mount_snapshot(**other_objects: Any) -> ClusterSnapshot:
    pod = make_pod(**make_waiting_status("ContainerCreating"))
    failure = make_event(pod, "Pod", "FailedMount", MOUNT_FAILED, count=30)
    return make_snapshot(Pod=[pod], Event=[failure], **other_objects)


def test_missing_volume_source_is_a_warning() -> None:
    finding = get_only(apply_rules(make_failed_mount_snapshot()))
    assert (finding.code, finding.terminal, finding.severity) == ("POD-MOUNT", False, "warning")
    assert "ConfigMap besu-genesis" in finding.cause


def test_missing_volume_source_is_only_info_if_a_step_will_create_it() -> None:
    pending = frozenset({ObjectRef("v1", "ConfigMap", "besu-genesis", "org")})
    assert get_only(apply_rules(make_failed_mount_snapshot(), pending)).severity == "info"


def test_failed_mount_is_ignored_once_the_volume_source_exists() -> None:
    genesis = {"metadata": {"name": "besu-genesis", "namespace": "org"}}
    assert apply_rules(make_failed_mount_snapshot(ConfigMap=[genesis])) == ()


# ---------------------------------------------------------------- common


def test_event_of_a_deleted_pod_with_the_same_name_is_ignored() -> None:
    pod = make_pod(**make_waiting_status("ContainerCreating"))
    failure = make_event(pod, "Pod", "FailedMount", MOUNT_FAILED)
    failure["involvedObject"]["uid"] = "another"
    assert apply_rules(make_snapshot(Pod=[pod], Event=[failure])) == ()


def test_deployment_of_a_pod_is_found_through_its_replica_set() -> None:
    owner = {"kind": "Deployment", "name": "web", "controller": True}
    replica_set = {"metadata": {"name": "web-6c", "namespace": "org", "ownerReferences": [owner]}}
    web = make_pod("web-6c-x", owner=("ReplicaSet", "web-6c"))
    assert workload_of(make_snapshot(Pod=[web], ReplicaSet=[replica_set]), web, "Pod") == ("Deployment", "web")


def test_deployment_of_a_pod_is_derived_from_the_name_of_an_unlisted_replica_set() -> None:
    web = make_pod("web-6c-x", owner=("ReplicaSet", "web-6c"))
    assert workload_of(make_snapshot(Pod=[web]), web, "Pod") == ("Deployment", "web")


def test_stateful_set_of_a_claim_is_found_through_its_claim_template() -> None:
    snapshot = make_snapshot(StatefulSet=[make_stateful_set(existing_pods=1)])
    assert workload_of(snapshot, make_claim("x"), "PersistentVolumeClaim") == ("StatefulSet", "node")


def test_claim_without_a_stateful_set_is_its_own_workload() -> None:
    assert workload_of(make_snapshot(), make_claim("x"), "PersistentVolumeClaim") == (
        "PersistentVolumeClaim",
        "data-node-0",
    )


def test_terminal_findings_come_first() -> None:
    slow = make_pod("a", **make_waiting_status("ImagePullBackOff", "i/o timeout"))
    bad = make_pod("b", **make_waiting_status("InvalidImageName"))
    assert [f.terminal for f in apply_rules(make_snapshot(Pod=[slow, bad]))] == [True, False]


@given(st.text())
def test_quoted_messages_are_one_printable_line(text: str) -> None:
    line = quote(text)
    assert line.isprintable()
    assert len(line) <= 300


_JSON = st.recursive(
    st.none() | st.booleans() | st.integers(0, 9) | st.text(max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=8), inner, max_size=3),
    max_leaves=6,
)


@given(
    st.sampled_from(["Pod", "Job", "PersistentVolumeClaim", "StatefulSet"]),
    st.dictionaries(st.text(), _JSON, max_size=3),
)
def test_no_rule_crashes_on_an_object_without_spec_and_status(kind: str, extra: dict[str, Any]) -> None:
    obj = {**extra, "metadata": {"name": "x", "namespace": "org"}}
    obj.pop("spec", None)
    obj.pop("status", None)
    apply_rules(make_snapshot(**{kind: [obj]}))


def test_every_rule_is_registered_once() -> None:
    assert len(set(RULES)) == len(RULES)
    assert len(RULES) >= 6  # an empty registry must not pass


FORBIDDEN_KINDS = {"Node": "nodes is forbidden", "Pod": "pods is forbidden"}
#: Neither kind can be listed in the whole cluster, but listing the pods of namespace org has worked.
PODS_READABLE_IN_ONE_NAMESPACE = ClusterSnapshot(
    "east", NOW, objects={"Pod": ()}, unreadable=FORBIDDEN_KINDS, namespaces=("org",)
)
NAMESPACE_OPTION = "-n"


def test_partly_readable_kinds_are_not_reported_as_unreadable() -> None:
    (finding,) = apply_rules(PODS_READABLE_IN_ONE_NAMESPACE)
    assert finding.code == "RBAC-READ"
    assert (
        finding.cause
        == "In cluster east, you cannot read these kinds: Node; you can read these kinds only in some namespaces: Pod."
    )


def test_remedy_does_not_suggest_naming_a_namespace_if_one_was_named() -> None:
    (finding,) = apply_rules(PODS_READABLE_IN_ONE_NAMESPACE)
    assert NAMESPACE_OPTION not in finding.remedy


def test_remedy_for_unreadable_kinds_suggests_naming_a_namespace() -> None:
    (finding,) = apply_rules(ClusterSnapshot("east", NOW, unreadable=FORBIDDEN_KINDS))
    assert finding.cause.endswith("cannot read these kinds: Node, Pod.")
    assert f"({NAMESPACE_OPTION})" in finding.remedy


@pytest.mark.parametrize(
    ("group", "severity"),
    [
        pytest.param("cert-manager.io", "warning", id="third-party-group"),
        pytest.param("", "error", id="core-group"),
        pytest.param("*", "error", id="all-groups"),
    ],
)
def test_broken_webhook_is_only_a_warning_if_it_affects_only_third_party_kinds(group: str, severity: str) -> None:
    # An admission webhook and a conversion webhook both call a Service that does not exist.
    hook = {"name": "a", "service": {"namespace": "else", "name": "gone"}, "rules": [{"apiGroups": [group]}]}
    config = {"metadata": {"name": "c", "creationTimestamp": format_time_ago(900)}, "webhooks": [hook]}
    spec = {"group": group, "conversion": {"strategy": "Webhook", "service": hook["service"]}}
    definition = {"metadata": {"name": "d", "creationTimestamp": format_time_ago(900)}, "spec": spec}
    findings = apply_rules(
        make_snapshot(ValidatingWebhookConfiguration=[config], CustomResourceDefinition=[definition], Service=[], EndpointSlice=[])
    )  # fmt: skip
    assert [(f.code, f.severity) for f in findings] == [("CRD-CONVERSION", severity), ("WH-DOWN", severity)]


EXIT_SIGILL, EXIT_SIGKILL = 132, 137


def make_crashing_pod(exit_code):
    entry = {
        "name": "main",
        "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": exit_code, "finishedAt": format_time_ago(20)}},
    }
    return make_pod(phase="Running", containerStatuses=[entry])


@pytest.mark.parametrize(
    ("probe", "result", "setting"),
    [
        ("liveness", "context deadline exceeded", "timeoutSeconds"),
        ("liveness", "HTTP probe failed with statuscode: 503", "initialDelaySeconds"),
        ("startup", "connection refused", "failureThreshold"),
    ],
)
def test_restart_is_explained_by_the_probe_that_caused_it(probe, result, setting):
    pod = make_crashing_pod(EXIT_SIGKILL)
    events = [
        make_event(pod, "Pod", "Killing", f"Container main failed {probe} probe, will be restarted", ago=30),
        make_event(pod, "Pod", "Unhealthy", f"{probe.title()} probe failed: {result}", ago=31),
        make_event(pod, "Pod", "Unhealthy", "Readiness probe failed: no peers", ago=5),
    ]
    (finding,) = apply_rules(make_snapshot(Pod=[pod], Event=events))
    assert finding.code == "POD-LIVENESS" and probe in finding.cause and finding.cause.endswith(f": {result}.")
    assert setting in finding.remedy


def test_terminating_pod_quotes_why_it_cannot_be_stopped():
    pod = make_pod(phase="Running")
    pod["metadata"]["deletionTimestamp"] = format_time_ago(300)
    failure = make_event(pod, "Pod", "FailedKillPod", "unable to signal init: permission denied", ago=30)
    (finding,) = apply_rules(make_snapshot(Pod=[pod], Event=[failure]))
    assert finding.code == "POD-TERMINATING" and failure["message"] in finding.cause


def test_sidecar_restarted_by_its_startup_probe_is_reported():
    pod = make_pod(
        phase="Pending", initContainerStatuses=make_crashing_pod(EXIT_SIGKILL)["status"]["containerStatuses"]
    )
    killed = make_event(pod, "Pod", "Killing", "Init container main failed startup probe", ago=30)
    assert [finding.code for finding in apply_rules(make_snapshot(Pod=[pod], Event=[killed]))] == ["POD-INIT"]


@pytest.mark.parametrize(
    ("log", "ending"),
    [
        pytest.param((), "(SIGILL).", id="empty-log"),
        pytest.param(("Starting",), "(SIGILL). Its log ends with: Starting", id="log-without-an-error"),
        pytest.param(("fatal: no AVX",), "(exit code 132): fatal: no AVX", id="log-with-an-error"),
    ],
)
def test_crash_is_explained_by_its_signal_unless_the_log_has_an_error(log, ending):
    (finding,) = apply_rules(make_snapshot({"org/node-0/main": log}, Pod=[make_crashing_pod(EXIT_SIGILL)]))
    assert finding.cause.endswith(ending)


def test_gateway_without_a_kubernetes_node_is_down():
    metadata = {"name": "haproxy-ingress", "namespace": "edge", "creationTimestamp": format_time_ago(600)}
    gateway = {"metadata": metadata, "status": {"desiredNumberScheduled": 0}}
    (finding,) = apply_rules(make_snapshot(DaemonSet=[gateway]))
    assert finding.cause == "The gateway haproxy-ingress has no pod, because no Kubernetes node can run it."
