"""Messages from public reports whose words once selected a wrong remedy or the wrong line.

The expected words are model-labelled. Each case begins with the address of its report below https://github.com/.
"""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import Subject, explain
from bevel_tui.records.objects import Pod
from tests.diagnosis.reported import builders, fault
from tests.diagnosis.root_causes import describe_crash

_BUILD = 'Error: could not build chaincode: docker build failed: Error returned from build: 1 "'
_STARTED = "2025-12-31 23:59:01.000 UTC 000f INFO [nodeCmd] serve -> Started peer"
_REFUSED = "2025-12-31 23:59:00.000 UTC 000e WARN [couchdb] handleRequest -> dial tcp 172.28.0.5:5984: connect: connection refused"


@pytest.mark.parametrize(
    ("report", "line", "expected"),
    [
        ("besu-eth/besu/issues/7325", '{"message":"Host not authorized."}', "host-allowlist"),
        ("OffchainLabs/prysm/issues/13863", "ERROR error=403 Forbidden: invalid host specified", "http.vhosts"),
        ("besu-eth/besu/pull/2320", "Unable to read genesis file. com.fasterxml.jackson.core.JsonParseException: Unrecognized token 'bob'", "syntax"),
        ("besu-eth/besu/pull/6373", "ParameterException: --sync-min-peers can't be used with FULL sync-mode", "Remove option --sync-min-peers"),
        ("Consensys-Incorporated/quorum/issues/1662", "Fatal: Consensus not specified. Exiting!!", "geth init"),
        ("Phala-Network/phala-blockchain/issues/534", 'Error: Backend("Invalid argument: Column families not opened: col11")', "files are damaged"),
        ("bcgov/von-network/issues/249", "./scripts/manage: line 129: ./cli-scripts/create-wallet.run: Permission denied", "executable"),
        ("MetaMask/metamask-extension/issues/3135", "Transaction Failed: Error: intrinsic gas too low", NO_REMEDY.text),
        ("luguslabs/habs/issues/197", 'Error: Input("Node name too long. If unsure, use none.")', NO_REMEDY.text),
    ],
)  # fmt: skip
def test_the_reason_in_a_log_selects_the_remedy(report: str, line: str, expected: str) -> None:
    assert expected in describe_crash(line), fault.GITHUB + report


@pytest.mark.parametrize(
    ("report", "subject", "message", "expected"),
    [
        ("yadayada/acd_cli/issues/497", "mount", "fuse: mount failed: No such device", "kernel"),
        (
            "juicedata/juicefs-csi-driver/issues/1",
            "mount",
            "special device /jfs/aws-us-east-1 does not exist.",
            NO_REMEDY.text,
        ),
        (
            "kubernetes/kubernetes/issues/99475",
            "mount",
            "failed to sync secret cache: timed out waiting for the condition",
            "kubelet",
        ),
        (
            "longhorn/longhorn/issues/1565",
            "attach",
            "Status [500 Internal Server Error]. Body: [message=unable to attach: volume a not scheduled]",
            NO_REMEDY.text,
        ),
        (
            "crossplane-contrib/provider-aws/issues/1858",
            "provision",
            "IdempotentParameterMismatch: Please use a different client token.",
            "KMS",
        ),
        (
            "kubernetes-sigs/azurefile-csi-driver/issues/1845",
            "provision",
            "code = Unavailable desc = error reading from server: EOF",
            "restarted",
        ),
        (
            "GoogleCloudPlatform/cloud-ops-sandbox/issues/392",
            "balancer",
            "Constraint constraints/compute.restrictLoadBalancerCreationForTypes violated",
            "policy in the cloud account",
        ),
        (
            "kubernetes-sigs/cluster-api-provider-openstack/issues/572",
            "balancer",
            "Request forbidden: rule:create_floatingip is disallowed by policy",
            "grant its role",
        ),
        (
            "MoJo2600/pihole-kubernetes/issues/59",
            "balancer",
            "address also in use by pihole/pihole-udp",
            "externalTrafficPolicy",
        ),
        (
            "containerd/containerd/issues/3369",
            "pull",
            "stat /var/lib/containerd/snapshots/404/fs: no such file or directory",
            NO_REMEDY.text,
        ),
        (
            "kubernetes/kubernetes/issues/84285",
            "create",
            "securityContext.privileged: Forbidden: disallowed by cluster policy",
            "--allow-privileged",
        ),
    ],
)
def test_the_reason_in_an_event_selects_the_remedy(report: str, subject: Subject, message: str, expected: str) -> None:
    explanation = explain(subject, message, Pod(builders.pod()), remedy=NO_REMEDY)
    assert expected in explanation.remedy.text, fault.GITHUB + report


@pytest.mark.parametrize(
    ("report", "lines", "expected"),
    [
        (
            "hyperledger-indy/indy-plenum/issues/12",
            ("TypeError: 'NoneType' object is not subscriptable", "607 DEBUG Close loop"),
            "subscriptable",
        ),
        (
            "besu-eth/besu/issues/4176",
            ("Service engineJsonRpc failed to start", "ERROR | Besu | Failed to stop Besu"),
            "engineJsonRpc",
        ),
        (
            "hyperledger/fabric/issues/4951",
            (f"{_BUILD}vendor/a.go:12:2:", "//go:build comment without // +build comment", '"'),
            "older version of Go",
        ),
        (
            "Consensys-Incorporated/teku/issues/7269",
            ("FATAL Failed to initialize storage.", "java.lang.RuntimeException: Could not create random access file."),
            "random access",
        ),
        (
            "openwallet-foundation/acapy-vc-authn-oidc/issues/57",
            ('{"error":"acapy_call_failed","error_description":"Cannot fetch public did"}',),
            "public did",
        ),
    ],
)
def test_the_finding_quotes_the_deciding_line(report: str, lines: tuple[str, ...], expected: str) -> None:
    assert expected in describe_crash(*lines), fault.GITHUB + report


# The following logs and messages are constructed.


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (
            (
                "Error: ABORTED, see details",
                "  details: [",
                "      message: 'asset1 already exists',",
                "Node.js v18.19.0",
            ),
            "asset1",
        ),
        (
            ("Error: POST failure of request: POST https://ca:7054/enroll", '{"hosts":["peer0"]}: odd response'),
            "odd response",
        ),
        (
            ("java.lang.IllegalArgumentException: Invalid period", 'Caused by: java.lang.NumberFormatException: "5s"'),
            "Invalid period",
        ),
        (
            (
                "Error: failed to create deliver client: connection error: authentication handshake failed: tls: "
                "first record does not look like a TLS handshake",
            ),
            "without TLS",
        ),
    ],
)
def test_a_wrapped_error_keeps_its_reason(lines: tuple[str, ...], expected: str) -> None:
    assert expected in describe_crash(*lines)


@pytest.mark.parametrize(
    "last_line", ["panic: the ledger is under construction", "Withdrawal request contract address not found"]
)
def test_a_survived_problem_selects_no_remedy(last_line: str) -> None:
    description = describe_crash(_REFUSED, _STARTED, last_line)
    assert last_line in description
    assert NO_REMEDY.text in description


@pytest.mark.parametrize(
    "last_line", ["panic: unable to connect to CouchDB, check the port", "FATAL the node stops, see the errors above"]
)
def test_a_consequence_does_not_displace_the_earlier_problem(last_line: str) -> None:
    assert "172.28.0.5:5984" in describe_crash(_REFUSED, _STARTED, last_line)


@pytest.mark.parametrize(
    "message",
    [
        "Enrollment information does not exist. Please execute enroll command first.",
        "Gap in the chain. Please resync the node.",
        "Request rejected. Please check your configuration.",
        "client rate limiter Wait returned an error: context canceled",
        "failed to get instance metadata for node worker-1: instance not found",
        "Volume capabilities not supported",
        "invalid block range",
    ],
)
def test_a_harmful_or_unrelated_phrase_selects_no_remedy(message: str) -> None:
    assert find_remedy(message).text == ""
