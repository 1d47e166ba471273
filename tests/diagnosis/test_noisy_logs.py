"""Healthy programs log warnings too. These must not displace the cause of a problem."""

import re

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.logs.log_lines import select_harmless_events, select_problem_lines
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import NO_TLS, failed_check, halted
from tests.diagnosis.root_causes import describe_cluster, describe_snapshot
from tests.diagnosis.traffic_symptoms import GATEWAY_LOG, TIMED_OUT_PROBE

NODE_LOG = "org/node-0/node"


@pytest.mark.parametrize("check", [TIMED_OUT_PROBE, halted(7)], ids=lambda check: check.code)
@pytest.mark.parametrize(
    ("lines", "is_quoted"),
    [
        (("[WARNING] odd option",), False),
        (("[WARNING] odd option",) * 2, True),
        (("bird: unable to open odd file",), False),
        (("[ERROR] odd option",), True),
        (("[WARNING] Server org_node_8545/SRV_1 is odd",), True),
        (("[WARNING] odd config : missing timeouts for frontend 'https'.",) * 2, False),
    ],
)
def test_single_warning_of_a_gateway_is_no_cause(check, lines, is_quoted):
    assert ("odd" in describe_cluster(build.behind_gateway(), logs={GATEWAY_LOG: lines}, checks=(check,))) == is_quoted


def test_log_of_a_halted_node_precedes_the_gateways():
    logs = {GATEWAY_LOG: ("ERROR odd route",), NODE_LOG: ("WARN odd genesis",)}
    description = describe_cluster(build.behind_gateway(), logs=logs, checks=(halted(7),))
    assert re.search("odd genesis.*haproxy-ingress-6d4b-1.*odd route", description)


@pytest.mark.parametrize(("line", "is_quoted"), [("ERROR odd column", True), ("WARN odd column", False)])
def test_halted_node_quotes_errors_of_other_programs(line, is_quoted):
    objects = build.merge(build.behind_gateway(), build.cluster_component("tessera", "org", "tessera"))
    logs = {"org/tessera-6d4b-1/tessera": (line,)}
    assert ("odd column" in describe_cluster(objects, logs=logs, checks=(halted(7),))) == is_quoted


def test_repeated_errors_displace_a_single_one():
    lines = ("ERROR Throttling: Rate exceeded", *("ERROR odd subnets",) * 2)
    description = describe_cluster(build.behind_gateway(), logs={NODE_LOG: lines}, checks=(halted(7),))
    assert "odd subnets" in description and "Rate exceeded" not in description


def test_repeated_warning_precedes_a_more_frequent_notice():
    lines = ("WARN odd withdrawals", "ERROR Illegal block 0x12345", *("INFO Unable to find sync target",) * 2) * 2
    description = describe_cluster(build.behind_gateway(), logs={NODE_LOG: lines}, checks=(halted(7),))
    assert "odd withdrawals" in description and "sync target" not in description


def test_configuration_errors_of_emissary_count_despite_their_level():
    line = "2025-12-31 23:58:00 diagd 3.9.1 [P37TAEW] INFO: error node.org.1 TLSContext node has an odd secret"
    description = describe_cluster(build.behind_gateway(), logs={GATEWAY_LOG: (line,)}, checks=(NO_TLS,))
    assert line.partition("INFO: ")[2] in description and "diagd" not in description


def test_traceback_of_a_running_program_gives_its_exception():
    frame = ('  File "/app/server.py", line 164, in ready', "    return await handler(request)")
    lines = (
        "23:59:29 ERROR Handler error",
        "Traceback (most recent call last):",
        *frame * 3,
        "web.Forbidden: odd ledger",
    )
    description = describe_cluster(build.behind_gateway(), logs={NODE_LOG: lines}, checks=(halted(7),))
    assert "Handler error: web.Forbidden: odd ledger" in description


@pytest.mark.parametrize(
    ("log", "noise"),
    [
        (["odd cookie", "[os_mon] cpu supervisor port (cpu_sup): Erlang has closed"], "Erlang"),
        (["[Warning] TIMESTAMP is deprecated", "[ERROR] odd folder"], "TIMESTAMP"),
        (["ERROR odd manager", "ERROR Attempted to stop already stopped network."], "stopped network"),
        (["throw er; // Unhandled 'error' event", "Error: odd status", "Emitted 'error' event on Socket at:"], "event"),
        ([f"ERROR odd response {'-' * 80} 404"], "---"),
    ],
)
def test_noise_around_a_last_error_is_left_out(log, noise):
    description = describe_snapshot(build.crash(*log))
    assert "odd" in description and noise not in description


@pytest.mark.parametrize(("time", "is_quoted"), [("23:59:00", True), ("23:50:00", False), ("05:29:00", True)])
def test_warning_that_has_ended_explains_no_address(time, is_quoted):
    logs = {NODE_LOG: (f"{time} WARN odd metadata",) * 2}
    assert ("odd metadata" in describe_cluster(build.behind_gateway(), logs=logs, checks=(NO_TLS,))) == is_quoted


def test_current_warning_displaces_one_that_has_ended():
    logs = {NODE_LOG: (*("23:50:00 WARN odd metadata",) * 2, "23:59:00 WARN odd vote")}
    description = describe_cluster(build.behind_gateway(), logs=logs, checks=(halted(7),))
    assert "odd vote" in description and "odd metadata" not in description


@pytest.mark.parametrize(("source", "is_quoted"), [(GATEWAY_LOG, True), (NODE_LOG, False)])
def test_closed_port_is_not_explained_behind_the_gateway(source, is_quoted):
    closed = failed_check("tcp-connect", "tcp-refused", "port 443 refuses the connection")
    description = describe_cluster(build.behind_gateway(), logs={source: ("ERROR odd state",)}, checks=(closed,))
    assert ("odd state" in description) == is_quoted


@pytest.mark.parametrize(("route", "is_quoted"), [("org/node", True), ("monitoring/kibana", False)])
def test_errors_about_routes_of_other_applications_are_ignored(route, is_quoted):
    logs = {GATEWAY_LOG: (f"ERROR Ingress '{route}': odd backend",) * 2}
    assert ("odd backend" in describe_cluster(build.behind_gateway(), logs=logs, checks=(NO_TLS,))) == is_quoted


def test_reload_of_haproxy_is_no_cause():
    lines = (
        "[WARNING] (69) : Proxy org_node_7443_tcp stopped (cumulated conns: FE: 0, BE: 0).",
        "[WARNING] (14) : Former worker (69) exited with code 0 (Exit)",
    )
    assert "WARNING" not in describe_cluster(build.behind_gateway(), logs={GATEWAY_LOG: lines * 2}, checks=(NO_TLS,))


def test_entries_with_hexadecimal_numbers_are_counted_together():
    lines = [
        f"2025-12-31 23:59:00.000 UTC {number} WARN [peer] Deliver -> odd endpoints" for number in ("006b", "00e1")
    ]
    description = describe_cluster(build.behind_gateway(), logs={NODE_LOG: tuple(lines)}, checks=(halted(7),))
    assert "odd endpoints (2 times)" in description


@pytest.mark.parametrize(("time", "is_quoted"), [("23:59:00", True), ("23:50:00", False)])
def test_failed_grpc_connection_keeps_its_reason(time, is_quoted):
    lines = (
        f"2025-12-31 {time}.827 UTC 0107 DEBU [grpc] WarningDepth -> grpc: addrConn.createTransport failed to connect to {{",
        '  "Addr": "peer0.org:7051",',
        '  "Metadata": null',
        '}. Err: connection error: desc = "transport: Error while dialing dial tcp: lookup peer0.org: no such host"',
    )
    (complaint,) = select_problem_lines(lines * 2).values()
    assert "failed to connect: connection error" in complaint
    assert bool(diagnose(build.running_snapshot(complaint)).findings) == is_quoted


def test_single_warning_of_a_mentioned_server_is_left_out():
    logs = {GATEWAY_LOG: ("ERROR node has an odd backend",), NODE_LOG: ("WARN odd option",)}
    description = describe_cluster(build.behind_gateway(), logs=logs, checks=(NO_TLS,))
    assert "odd backend" in description and "odd option" not in description


def test_job_that_waits_in_vain_quotes_its_neighbours():
    given = build.failing_job("+ peer approve -o orderer.west.example.test:443", "Error: timed out waiting for txid")
    logs = {"org/peer-6d4b-1/peer": ("WARN odd endpoints",)}
    assert "odd endpoints" in describe_cluster(
        **build.with_other_objects(given, build.cluster_component("peer", "org", "peer"), logs)
    )


@pytest.mark.parametrize(
    ("last_lines", "check", "is_quoted"),
    [((), NO_TLS, True), ((), halted(7), False), (("[WARNING] Server org_node_8545/SRV_1 is UP",), NO_TLS, False)],
)
def test_backend_that_has_returned_is_no_cause(last_lines, check, is_quoted):
    logs = {GATEWAY_LOG: ("[ALERT] backend 'org_node_8545' has no server available!", *last_lines)}
    assert ("no server available" in describe_cluster(build.behind_gateway(), logs=logs, checks=(check,))) == is_quoted


def test_single_warnings_are_all_quoted_without_their_advice():
    lines = ("WARN odd start", "WARN the external endpoint is odd", "WARN Please use explicit addresses")
    description = describe_cluster(build.behind_gateway(), logs={NODE_LOG: lines}, checks=(halted(7),))
    assert all(line in description for line in lines) and NO_REMEDY.text in description


def test_single_error_of_a_controller_leaves_the_services_reason():
    objects = build.refused_by_controller("metallb", "metallb", "AllocationFailed", "odd annotation")
    logs = {"kube-system/metallb-6d4b-1/metallb": ("ERROR cannot update the webhook",)}
    assert "odd annotation" in describe_cluster(objects, logs=logs)


def test_error_that_a_healthy_node_logs_too_is_no_cause():
    objects = build.merge(build.behind_gateway(), build.cluster_component("twin", "org", "registry.example.com/node:1"))
    logs = dict.fromkeys((NODE_LOG, "org/twin-6d4b-1/twin"), ("ERROR odd bootstrap",) * 2)
    assert "odd bootstrap" not in describe_cluster(objects, logs=logs, checks=(NO_TLS,))


@pytest.mark.parametrize(("peers", "count"), [(2, 0), (0, 1)])
def test_a_healthy_besu_node_has_no_complaints(peers, count):
    lines = (
        "03:29:00 WARN  Besu | Forcing --bonsai-limit-trie-logs-enabled=false, since it cannot be enabled with FULL",
        "03:29:00 WARN  Besu | Forcing price bump for transaction replacement to 0, since min-gas-price is set to 0",
        "03:29:00 WARN  Besu | Forcing tx-pool-min-gas-price=0, since it cannot be greater than min-gas-price",
        "03:29:00 WARN  LinuxOperatingSystem | Did not find udev library in operating system.",
        "03:29:01 WARN  MainnetProtocolSpecs | Skipping system contract request processors for PoA consensus",
        f"03:29:13 INFO  FullSync | Unable to find sync target. Currently checking {peers} peers for usefulness",
    )
    assert len(select_problem_lines(lines * 2)) == count
    assert not select_harmless_events(lines * 2)


def test_halted_node_is_quoted_rather_than_its_sidecar():
    objects = build.behind_gateway()
    (pod,) = (pod for pod in objects["Pod"] if pod["metadata"]["name"] == "node-0")
    statuses = pod["status"]["containerStatuses"]
    statuses.insert(0, {**statuses[0], "name": "helper"})
    logs = {"org/node-0/helper": ("INFO odd helper",), NODE_LOG: ("INFO started", "INFO odd round")}
    description = describe_cluster(objects, logs=logs, checks=(halted(7),))
    assert "odd round" in description
    assert "odd helper" not in description


@pytest.mark.parametrize(("line", "is_quoted"), [("ERROR odd database", False), ("ERROR odd certificate", True)])
def test_only_a_log_about_tls_explains_a_wrong_certificate(line, is_quoted):
    check = failed_check("tls-handshake", "tls-wrong-name", "issued for another name", "node.east.example.test:443")
    description = describe_cluster(build.behind_gateway(), logs={NODE_LOG: (line,)}, checks=(check,))
    assert ("odd" in description) == is_quoted


@pytest.mark.parametrize(("created_ago", "is_quoted"), [(30, False), (600, True)])
def test_complaint_about_an_object_ends_with_its_creation(created_ago, is_quoted):
    objects = build.behind_gateway()
    objects["Service"][0]["metadata"]["creationTimestamp"] = build.time_ago(created_ago)
    line = f'{build.time_ago(120)} ERROR odd status err="Service \\"gateway\\" not found"'
    assert ("odd" in describe_cluster(objects, logs={GATEWAY_LOG: (line,)}, checks=(TIMED_OUT_PROBE,))) == is_quoted


def test_no_log_explains_a_missing_route():
    check = failed_check("route-object", "route-missing", "no Ingress matches the host", "node.east.example.test")
    assert "odd" not in describe_cluster(build.behind_gateway(), logs={GATEWAY_LOG: ("ERROR odd",)}, checks=(check,))
