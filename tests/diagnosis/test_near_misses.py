"""Reported faults with one decisive fact changed, so that their rules must not apply."""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.finding import has_no_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import Subject, find_meaning
from bevel_tui.diagnosis.rules.stalled_containers import find_overdue_containers
from tests.diagnosis.reported import RecordedFault, evaluate
from tests.diagnosis.reported.builders import running_pod, snapshot_of, time_ago
from tests.diagnosis.reported.collection import collect
from tests.diagnosis.root_causes import copy_fault, find_roots


def list_root_names(fault: RecordedFault) -> list[str]:
    return [root.name for root in find_roots(fault)]


@pytest.mark.parametrize("name", ["script-without-jq", "vault-expects-another-issuer"])
@pytest.mark.parametrize(
    "lines",
    [
        ('Error from server (NotFound): secrets "keys" not found', "Waiting") * 9,
        ("Error: busy",) * 5 + ("Building the package",),
        ("Error: busy",) * 5 + tuple(f"Copied {percent}%" for percent in range(30)),
        ("Error: busy",),
    ],
)
def test_a_slow_container_is_silent(name: str, lines: tuple[str, ...]) -> None:
    fault = copy_fault(name)
    assert find_roots(fault._replace(logs=dict.fromkeys(fault.logs, lines))) == []


def test_logs_of_young_jobs_and_sidecars_are_not_read() -> None:
    (job_pod,) = copy_fault("script-without-jq").objects["Pod"]
    job_pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] = time_ago(300)
    (sidecar_pod,) = copy_fault("vault-expects-another-issuer").objects["Pod"]
    sidecar_pod["status"]["initContainerStatuses"][0]["ready"] = True
    assert not list(find_overdue_containers(snapshot_of(Pod=[job_pod, sidecar_pod]).clusters[0]))


@pytest.mark.parametrize(("reason", "roots"), [("Progressing", []), ("InstallFailed", ["peer"])])
def test_a_source_only_explains_a_missing_chart(reason: str, roots: list[str]) -> None:
    fault = copy_fault("flux-branch-missing")
    fault.objects["HelmRelease"][0]["status"]["conditions"][0]["reason"] = reason
    assert list_root_names(fault) == roots
    assert not collect([fault])[0].snapshot.clusters[0].of("GitRepository")


@pytest.mark.parametrize("name", ["proxy-may-not-set-conntrack", "node-driver-cannot-load-its-module"])
def test_an_agent_is_only_the_cause_if_it_fails_on_the_same_node(name: str) -> None:
    fault = copy_fault(name)
    (agent,) = (pod for pod in fault.objects["Pod"] if pod["metadata"]["name"].endswith("x7k2p"))
    assert list_root_names(fault) == [agent["metadata"]["name"]]
    agent["spec"]["nodeName"] = "worker-2"
    assert list_root_names(fault) == ["node-0"]
    agent["spec"]["nodeName"] = "worker-1"
    agent["status"]["conditions"] = running_pod()["Pod"][0]["status"]["conditions"]
    agent["status"]["containerStatuses"][0] |= {"ready": True, "state": {"running": {}}, "lastState": {}}
    assert list_root_names(fault) == ["node-0"]


def test_a_program_without_pods_is_silent_if_nothing_waits_for_it() -> None:
    fault = copy_fault("balancer-controller-without-account")
    fault.objects["Service"].pop()
    assert find_roots(fault) == []


def test_the_helper_of_another_volume_is_not_the_cause() -> None:
    fault = copy_fault("setup-script-of-a-volume-gets-no-folder")
    metadata = fault.objects["Pod"][-1]["metadata"]
    metadata["name"] = metadata["name"].replace("8ffdf006", "00000000")
    assert list_root_names(fault) == ["local-path-provisioner-6d4b-1"]


def test_a_missing_zone_is_silent_if_the_names_resolve() -> None:
    roots = find_roots(copy_fault("domain-filter-below-the-zone")._replace(checks=()))
    assert roots == []


@pytest.mark.parametrize(("zones", "code"), [("example.test. .example.test", "DNS-RECORD"), ("ample.test", "POD-LOG")])
def test_only_our_own_missing_zone_is_a_cause(zones: str, code: str) -> None:
    fault = copy_fault("domain-filter-below-the-zone")
    logs = {key: tuple(line.replace("[]", f"[{zones}]") for line in lines) for key, lines in fault.logs.items()}
    assert [root.code for root in find_roots(fault._replace(logs=logs))] == [code]


def test_a_claim_may_wait_for_a_pod_without_a_node() -> None:
    fault = copy_fault("pod-bypasses-the-scheduler")
    del fault.objects["Pod"][0]["spec"]["nodeName"]
    assert "data-node-0" not in list_root_names(fault)


@pytest.mark.parametrize("limit", ["3500M", "16Mi", "0"])
def test_a_usable_memory_limit_is_not_the_cause(limit: str) -> None:
    fault = copy_fault("memory-limit-with-the-wrong-unit")
    fault.objects["Pod"][0]["spec"]["containers"][0]["resources"]["limits"]["memory"] = limit
    assert [root.code for root in find_roots(fault)] == ["POD-SANDBOX"]


def test_a_peer_that_catches_up_is_silent() -> None:
    logs = {"org/node-0/node": ("INFO [kvledger] commit -> [common] Committed block [2]",)}
    assert find_roots(copy_fault("peer-rejects-block-signatures")._replace(logs=logs)) == []


def test_unknown_image_errors_are_quoted() -> None:
    pull, inspection = copy_fault("kubelet-limits-its-pulls"), copy_fault("short-image-name-ambiguous")
    pull.objects["Event"][0]["message"] = 'Failed to pull image "registry.example.com/node:1": odd layer'
    inspection.objects["Pod"][0]["status"]["containerStatuses"][0]["state"]["waiting"]["message"] = "odd layer"
    for fault in (pull, inspection):
        (root,) = find_roots(fault)
        assert "odd layer" in root.cause and has_no_remedy(root) and not root.terminal


def test_the_remedy_for_a_default_certificate_includes_passthrough() -> None:
    assert evaluate(collect([copy_fault("nginx-passthrough-off")])[0]).heals


@pytest.mark.parametrize(
    ("subject", "message", "guess"),
    [
        ("pull", "mkdir /var/lib/containerd/tmp: permission denied", "registry"),
        ("pull", "content digest sha256:ab12: not found", "registry"),
        ("pull", "x509: unhandled critical extension", "CA"),
        ("pull", "unexpected media type text/html for sha256:ab12: not found", "Push"),
        ("pull", "dial tcp: lookup registry.test on [::1]:53: read: connection refused", "firewall"),
        ("provision", 'pods "helper" is forbidden: violates PodSecurity "baseline:latest"', "Grant"),
        ("provision", 'pods "helper" is forbidden: no PriorityClass with name high was found', "Grant"),
        (
            "provision",
            "error generating accessibility requirements: topology map[a:b] does not match topology keys from CSINode",
            "allowedTopologies",
        ),
        ("attach", "could not get instance: UnauthorizedOperation", "delete the node"),
        ("provision", "RequestLimitExceeded", "quota"),
        ("balancer", 'Failed to allocate IP for "org/gateway": invalid annotation', "exhausted"),
        ("release", 'Service "node" is invalid: spec.clusterIP: field is immutable', "Delete"),
        ("release", 'ConfigMap "a" is invalid: Too long: must have at most 262144 bytes', "record"),
    ],
)
def test_a_similar_message_gets_no_guess(subject: Subject, message: str, guess: str) -> None:
    meaning = find_meaning(subject, message)
    assert meaning is None or guess not in f"{meaning[0].cause} {meaning[0].remedy}"
