"""A remedy needs more evidence than a word in a message."""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import Subject, explain, extract_core_message
from bevel_tui.records.objects import Pod
from tests.diagnosis.derived_remedies import derive_finding
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import NO_PEERS, failed_check
from tests.diagnosis.root_causes import describe_cluster, describe_snapshot

_FRAMES = ["main.run({0x1?, 0x2})", "\t/src/main.go:1 +0x1 fp=0xc0 sp=0xc1 pc=0x4"]


@pytest.mark.parametrize(
    "message",
    [
        "install retries exhausted",
        "https://mirror.test/main: temporary error",
        "process timed out at server:init/6(line:334)",
        "lock on ledger.blocks timed out",
        "peer 1: invalid character 'B' looking for beginning of value",
        "authentication failed: the mechanism is not enabled",
        "failed to get token: unknown region",
    ],
)
def test_a_word_or_symptom_selects_no_remedy(message: str) -> None:
    assert find_remedy(message).text == ""


@pytest.mark.parametrize(
    ("log", "expected"),
    [
        (["curl: (7) Failed to connect", "Error: Failed to obtain Vault token."], "Vault cannot be reached"),
        (["Error: odd response", "Error: Failed to obtain Vault token."], "cannot log in to Vault. Its log shows: Error: odd"),
        (["WARN too many open files", "Error: odd state"], NO_REMEDY.text),
        (["Error: an empty password is not permitted"], "received an empty password"),
        (["ERROR: https://alpinelinux.org/main: temporary error"], "cannot reach the Internet"),
        (["ERROR: cannot resize shared memory: No space left on device"], "medium: Memory"),
        (["{error,enospc}"], "has no claim"),
        (["OSError: liba.so: cannot open shared object file"], "A library"),
        (['Error: Get "https://10.96.0.1:443/api/v1": TLS handshake timeout'], "NO_PROXY"),
        (["Error making request.", "URL: GET /", "Message:", "Client sent an HTTP request to an HTTPS server."], "uses TLS"),
        (["fatal error: odd signal", *_FRAMES * 300], "odd signal"),
        ([], "log is empty"),
    ],
)  # fmt: skip
def test_details_of_a_crash_decide(log: list[str], expected: str) -> None:
    assert expected in describe_cluster(**build.crashing_pod(*log))


@pytest.mark.parametrize(
    ("log", "expected"),
    [
        (("2025-12-31 23:59:01 E | odd member", "2025-12-31 23:59:02 W | could not connect"), "reports: odd member"),
        (("out of memory", "ERROR process has ended"), "out of memory"),
        (("INFO Generated new public key 0x1",), "could not find its key"),
    ],
)
def test_a_running_node_explains_its_failed_check(log: tuple[str, ...], expected: str) -> None:
    assert expected in describe_cluster(build.running_pod(), logs={"org/node-0/node": log}, checks=(NO_PEERS,))


@pytest.mark.parametrize(
    ("subject", "message", "expected"),
    [
        ("mount", "failed to find device path /dev/a", "lsblk"),
        ("balancer", "user supplied IP address 192.0.2.4 was not found", "resource group"),
        ("balancer", "no quota project is set", NO_REMEDY.text),
        ("provision", "odd mountPermissions", NO_REMEDY.text),
        ("resize", "odd attachedAt time", NO_REMEDY.text),
        ("release", "nodePort: provided port is not in the valid range", "30000"),
        ("probe", 'strconv.Atoi: parsing "http": invalid syntax', "no port with the name"),
        (
            "pull",
            'Head "https://a.test/v2/": dial tcp [2001:db8::1]:443: connect: network is unreachable',
            "IPv6 route",
        ),
    ],
)
def test_details_of_an_event_decide(subject: Subject, message: str, expected: str) -> None:
    assert expected in explain(subject, message, Pod(build.pod()), remedy=NO_REMEDY).remedy.text


def test_a_gateway_timeout_does_not_blame_readiness() -> None:
    check = failed_check("protocol", "protocol-backend", "the component is not responding (HTTP 504)")
    assert "route's timeout" in describe_cluster(build.running_pod(), checks=(check,))


def test_a_full_subnet_is_not_a_quota() -> None:
    assert derive_finding("It fails: not enough IP space", code="SVC-LBPEND", kind="Service").remedy == NO_REMEDY.text


def test_a_cluster_issuer_reads_secrets_from_one_namespace() -> None:
    finding = derive_finding('It fails: secrets "ca" not found', code="CONDITION", kind="ClusterIssuer")
    assert "cert-manager's namespace" in finding.remedy


def test_a_rejected_structure_does_not_displace_its_field() -> None:
    message = f"spec.template: Invalid value: core.Pod{{{'A:1, ' * 200}}}: field is immutable"
    assert extract_core_message(message) == "spec.template: Invalid value: field is immutable"


def test_exhausted_retries_show_the_original_failure() -> None:
    conditions = [
        {"type": "Ready", "status": "False", "reason": "InstallFailed", "message": "install retries exhausted"},
        {"type": "Released", "status": "False", "reason": "InstallFailed", "message": "odd hook"},
    ]
    release = {"metadata": build.make_metadata("peer"), "status": {"conditions": conditions}}
    assert "exhausted: odd hook" in describe_snapshot(build.snapshot_of(HelmRelease=[release]))


def test_a_job_past_its_deadline_names_the_setting() -> None:
    failed = {"type": "Failed", "status": "True", "reason": "DeadlineExceeded"}
    job = {"metadata": build.make_metadata("join"), "status": {"conditions": [failed]}}
    assert "activeDeadlineSeconds" in describe_snapshot(build.snapshot_of(Job=[job]))


def test_an_unready_network_agent_has_its_log_read() -> None:
    agent = build.crashing_agent("calico-node", "calico-system", "calico/node:v3")
    running = {"state": {"running": {"startedAt": build.time_ago(800)}}, "restartCount": 0, "lastState": {}}
    agent["Pod"][0]["status"]["containerStatuses"][0] |= running
    given = build.crashing_node("Error: dial tcp 10.100.3.7:7050: i/o timeout")
    agent_log = {"calico-system/calico-node-x7k2p/calico-node": ("FATAL dial tcp 10.0.0.1:5473: i/o timeout",)}
    assert "5473" in describe_cluster(build.merge(given["objects"], agent), logs=given["logs"] | agent_log)


@pytest.mark.parametrize(
    ("line", "first_step", "condition"),
    [
        ("Error Code: 71 - Authorization failure", "Read the CA's log", "If a registration"),
        ("ENDORSEMENT_POLICY_FAILURE", "VSCC error", "If endorsements are missing"),
        ("HikariPool-1 - Connection is not available", "Caused by", "Without such a line"),
    ],
)
def test_a_message_with_several_causes_says_where_the_reason_is(line: str, first_step: str, condition: str) -> None:
    given = build.crashing_node(f"Error: {line}")
    text = describe_cluster(given["objects"], logs=given["logs"])
    assert text.index(first_step) < text.index(condition)


def test_a_repeated_corefile_plugin_gets_no_advice_about_forward() -> None:
    remedy = find_remedy("plugin/kubernetes: this plugin can only be used once per Server Block").text
    assert "only once" in remedy
    assert "forward" not in remedy


def test_a_limit_ratio_names_its_resource() -> None:
    reason = "memory max limit to request ratio per Pod is 2, but provided ratio is 4"
    assert reason in describe_cluster(build.merge(build.refused_pods(f'pods "node-0" is forbidden: {reason}')))
