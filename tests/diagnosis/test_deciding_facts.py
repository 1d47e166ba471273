"""A finding keeps the fact that decides the remedy, wherever it stands. The messages differ from those in `reported`."""

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.logs.log_lines import select_problem_lines
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import explain
from bevel_tui.diagnosis.rules.workloads import explain_failed_call
from bevel_tui.records.objects import Pod
from tests.diagnosis.recorded_cluster import read_cluster
from tests.diagnosis.reported import builders
from tests.diagnosis.reported.checks import NO_TLS

CALL = 'Internal error occurred: failed calling webhook "hook.example.test": failed to call webhook: '
TIMEOUT = (
    "Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[]: context deadline exceeded"
)
SERVER_LOG = {"org/server-6d4b-1/server": ("2025-12-31 23:59:20 ERROR request dropped: frame of 9000000 bytes",)}


async def find_roots(objects, logs=None, checks=()):
    return diagnose(await read_cluster(objects, logs or {}, checks)).roots


@pytest.mark.parametrize(
    ("subject", "message", "fact"),
    [
        ("pull", "failed to copy: short read: expected 3021 bytes but got 0", "expected 3021 bytes"),
        ("balancer", 'Failed to allocate IP: no available IPs in pool "edge" (family ipv6)', "family ipv6"),
    ],
)
def test_paraphrase_quotes_words_that_it_does_not_explain(subject, message, fact):
    assert fact in explain(subject, message, Pod(builders.pod())).cause


def test_complete_paraphrase_has_no_quotation():
    explanation = explain("schedule", "3 Insufficient cpu", Pod(builders.pod()))
    assert explanation.code == "POD-SCHED-CPU" and "Insufficient" not in explanation.cause


@pytest.mark.parametrize(
    ("reason", "remedy"),
    [
        ('received invalid webhook response: expected response.uid="7d", got ""', "rejects the response"),
        ("the server responded with the status code 413", NO_REMEDY.text),
        ("x509: certificate is valid for localhost, not hook.policy.svc", "SERVICE.NAMESPACE.svc"),
    ],
)
def test_webhook_that_answers_is_not_reported_as_down(reason, remedy):
    call = explain_failed_call(CALL + reason, "hook.example.test")
    assert reason in call.cause and "not responding" not in call.cause
    assert remedy in call.remedy.text


async def test_error_of_a_driver_outranks_a_later_timeout():
    error = builders.event("FailedMount", 'MountVolume.MountDevice failed for volume "pv": unknown option "fast"')
    error["metadata"]["name"], error["lastTimestamp"] = "earlier", builders.time_ago(100)
    (root,) = await find_roots(builders.merge(builders.pod_with_warning("FailedMount", TIMEOUT), {"Event": [error]}))
    assert 'unknown option "fast"' in root.cause


def test_complaint_keeps_its_lines_until_the_next_entry():
    lines = (
        "2025-12-31 23:59:20 ERROR query was not run",
        "Detail: column owner is of type uuid",
        "2025-12-31 23:59:21 INFO next round",
        "three peers",
    )
    assert list(select_problem_lines(lines).values()) == [f"{lines[0]}; {lines[1]}"]


@pytest.mark.parametrize(
    ("last_line", "is_server_blamed"),
    [
        ("Sending the file to http://server/files", True),
        ("Sending the file to http://other/files", False),
        ("Error: the file for http://server/files is odd", False),
    ],
)
async def test_client_without_own_error_blames_the_named_server(last_line, is_server_blamed):
    client = builders.failing_job(last_line)
    server = builders.component_with_replica_set("server", "org", "registry.example.com/server:1")
    service = builders.service_with_endpoint("server", "org", 80, {"app": "server"}, ready=True)
    (root,) = await find_roots(builders.merge(client["objects"], server, service), client["logs"] | SERVER_LOG)
    assert (root.code == "POD-LOG" and "frame of 9000000 bytes" in root.cause) == is_server_blamed


async def test_unready_certificate_explains_a_failed_handshake():
    objects = builders.behind_gateway()
    objects["Ingress"][0]["spec"]["tls"] = [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}]
    unready = {
        "type": "Ready",
        "status": "False",
        "message": "Issuing certificate as Secret does not contain a certificate",
    }
    objects["Secret"] = [{"metadata": builders.make_metadata("node-tls")}]
    objects["Certificate"] = [
        {
            "metadata": builders.make_metadata("node-tls"),
            "spec": {"secretName": "node-tls"},
            "status": {"conditions": [unready]},
        }
    ]
    (root,) = await find_roots(objects, checks=(NO_TLS,))
    assert "does not contain a certificate" in root.cause


@pytest.mark.parametrize(
    "instruction", ["Pass --chain-id to select one", "Call client.open() before the first request"]
)
def test_instruction_of_a_program_is_not_turned_into_advice(instruction):
    assert find_remedy(f"Stopped in state 3.{instruction}").text == ""
