"""A finding includes the facts from earlier events, from the pod's workload and from its node."""

import re

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from tests.diagnosis.reported import builders as build
from tests.diagnosis.root_causes import describe_cluster

REFUSED_PROBE = "Readiness probe failed: dial tcp 10.0.0.5:8545: connect: connection refused"


def build_unready_pod(*events):
    pod = build.pod(state={"running": {"startedAt": build.time_ago(800)}}, phase="Running")
    return build.merge({"Pod": [pod], "Event": [build.event("Unhealthy", REFUSED_PROBE), *events]})


def build_removal(reason, pod_name="node-0", *, count=1, seconds_ago=300):
    event = build.normal_event(reason, "odd policy", f"Pod/{pod_name}")
    event["involvedObject"]["uid"] = "an earlier pod"
    return {**event, "count": count, "lastTimestamp": build.time_ago(seconds_ago)}


@pytest.mark.parametrize(
    ("removal", "is_quoted", "is_cause"),
    [
        (build_removal("Descheduled", count=3), True, True),
        (build_removal("Evicted"), True, False),
        (build_removal("Descheduled", count=3, seconds_ago=3000), False, False),
        (build_removal("Descheduled", "other-0", count=3), False, False),
    ],
)
def test_repeated_evictions_explain_an_unready_pod(removal, is_quoted, is_cause):
    description = describe_cluster(build_unready_pod(removal))
    assert ("odd policy" in description, "karpenter.sh/do-not-disrupt" in description) == (is_quoted, is_cause)


def test_evictions_of_its_pods_explain_a_failed_job():
    failed = {"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"}
    job = {"metadata": build.make_metadata("import"), "spec": {}, "status": {"conditions": [failed]}}
    events = [build_removal("Evicted", f"import-{suffix}") for suffix in ("4mz7d", "c8w2n")]
    assert re.search(r"\b2\b.*Evicted", describe_cluster(build.merge({"Job": [job], "Event": events})))


def test_preempted_pod_needs_a_higher_priority():
    objects = build.unscheduled("0/1 nodes are available: 1 Insufficient memory.", build_removal("Preempted"))
    assert "PriorityClass" in describe_cluster(build.merge(objects))


@pytest.mark.parametrize(
    ("revision", "partition", "advice"),
    [("old", 0, "problem, delete the pod"), ("old", 1, "lower the partition"), ("new", 0, "")],
)
def test_pod_with_an_earlier_template_must_be_replaced(revision, partition, advice):
    crash = build.crashing_node("Error: odd setting")
    crash["objects"]["Pod"][0]["metadata"]["labels"]["controller-revision-hash"] = revision
    (workload,) = crash["objects"]["StatefulSet"]
    workload["status"]["updateRevision"] = "new"
    workload["spec"]["updateStrategy"] = {"rollingUpdate": {"partition": partition}}
    description = describe_cluster(**crash)
    assert advice in description and ("outdated template" in description) == bool(advice)


@pytest.mark.parametrize("updated_replicas", [0, 1])
def test_paused_rollout_keeps_a_correction_from_its_pod(updated_replicas):
    objects = build.merge(build.component_with_replica_set("node", "org", "node:1", fails=True))
    objects["Deployment"][0]["spec"]["paused"] = True
    objects["Deployment"][0]["status"]["updatedReplicas"] = updated_replicas
    assert ("kubectl rollout resume" in describe_cluster(objects)) == (not updated_replicas)


@pytest.mark.parametrize(
    ("exit_code", "node_name", "is_cause"), [(137, "worker-1", True), (137, "worker-2", False), (1, "worker-1", False)]
)
def test_node_without_memory_explains_a_killed_container(exit_code, node_name, is_cause):
    event = build.event("SystemOOM", "victim process: java", f"Node/{node_name}", count=1, namespace=None)
    crash = build.with_other_objects(build.crashing_with_code(exit_code, "Starting"), {"Event": [event]}, {})
    assert ("SystemOOM" in describe_cluster(**crash)) == is_cause


@pytest.mark.parametrize(("reason", "is_quoted"), [("FreeDiskSpaceFailed", True), ("DNSConfigForming", False)])
def test_failing_node_has_its_newest_unusual_warning(reason, is_quoted):
    event = build.event(reason, "odd images", "Node/worker-1", count=1, namespace=None)
    event["involvedObject"]["uid"] = "worker-1"
    objects = build.merge({"Node": [build.node(DiskPressure="True")], "Event": [event]})
    assert ("odd images" in describe_cluster(objects)) == is_quoted


def test_warning_of_the_kubelet_explains_a_failed_lookup():
    event = build.event("MissingClusterDNS", "kubelet does not have ClusterDNS IP configured")
    crash = build.with_other_objects(build.crashing_pod("curl: (6) Could not resolve host: db"), {"Event": [event]}, {})
    description = describe_cluster(**crash)
    assert "ClusterDNS IP" in description and "Check the spelling" not in description


@pytest.mark.parametrize(("target", "is_cause"), [("org/node", True), ("org/other", False)])
def test_scaled_object_explains_a_workload_without_replicas(target, is_cause):
    objects = {**build.running_pod(), "Pod": []}
    objects["StatefulSet"][0]["spec"]["replicas"] = 0
    message = f"Deactivated apps/v1.StatefulSet {target} from 1 to 0"
    event = build.normal_event("KEDAScaleTargetDeactivated", message, "ScaledObject/idle")
    assert ("minReplicaCount" in describe_cluster(build.merge(objects, {"Event": [event]}))) == is_cause


@pytest.mark.parametrize(
    ("holder", "advice"), [("data-node-0", "patch persistentvolume disk"), ("other", "which of the two claims")]
)
def test_lost_claim_keeps_its_existing_volume(holder, advice):
    claim = {
        "metadata": build.make_metadata("data-node-0"),
        "spec": {"volumeName": "disk"},
        "status": {"phase": "Lost"},
    }
    volume = {"metadata": build.make_metadata("disk", None), "spec": {"claimRef": {"namespace": "org", "name": holder}}}
    (finding,) = diagnose(build.snapshot_of(PersistentVolumeClaim=[claim], PersistentVolume=[volume])).roots
    assert advice in f"{finding.remedy} {finding.command}" and "Delete the claim" not in finding.remedy


def test_closed_readiness_gate_has_its_controllers_reason():
    gate = "target-health.elbv2.k8s.aws/node"
    objects = build.merge(build.running_pod())
    conditions = objects["Pod"][0]["status"]["conditions"]
    message = f'the status of pod readiness gate "{gate}" is not "True", but False'
    conditions[-1] |= {"status": "False", "reason": "ReadinessGatesNotReady", "message": message}
    conditions.append({"type": gate, "status": "False", "message": "Target is in an odd zone"})
    assert "Target is in an odd zone" in describe_cluster(objects)


def test_unscheduled_pod_names_the_label_that_nodes_lack():
    objects = build.unscheduled("0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.")
    objects["Pod"][0]["spec"]["nodeSelector"] = {"pool": "ledger", "os": "linux"}
    node = build.node()
    node["metadata"]["labels"] = {"os": "linux"}
    description = describe_cluster(build.merge(objects, {"Node": [node]}))
    assert "pool=ledger" in description and "os=linux" not in description


def test_error_of_the_scheduler_is_reported():
    objects = build.unscheduled("running PreBind plugin: odd extender")
    objects["Pod"][0]["status"]["conditions"][0]["reason"] = "SchedulerError"
    assert "odd extender" in describe_cluster(build.merge(objects))


def test_denied_certificate_request_has_the_approvers_reason():
    objects = build.ordered_certificate({"state": "valid"}, request="The request was denied")
    denial = {"type": "Denied", "status": "True", "message": "odd name is not allowed"}
    objects["CertificateRequest"][0]["status"]["conditions"].append(denial)
    assert "odd name is not allowed" in describe_cluster(objects)


def test_failed_snapshot_explains_the_claim_restored_from_it():
    objects = build.unprovisioned_by_ceph(
        "error getting handle for DataSource Type VolumeSnapshot by Name seed: not Ready"
    )
    objects["Event"].append(build.event("GetSnapshotClassFailed", "odd class", "VolumeSnapshot/seed"))
    assert "odd class" in describe_cluster(objects)


@pytest.mark.parametrize(
    ("objects", "advice"),
    [
        (build.unscheduled("0/1 nodes are available: 1 node(s) didn't satisfy existing pods anti-affinity rules."), "in their workload"),
        ({"Pod": [build.pod(phase="Failed", message='forbidden sysctl: "net.a" not allowed with host net enabled')]}, "on the Kubernetes node instead"),
    ],
)  # fmt: skip
def test_remedy_names_the_side_that_must_change(objects, advice):
    assert advice in describe_cluster(build.merge(objects))


def test_kubectl_on_its_default_address_lacks_a_token():
    crash = build.failing_job("The connection to the server localhost:8080 was refused - did you specify the right host or port?")  # fmt: skip
    assert "automountServiceAccountToken" in describe_cluster(**crash)
