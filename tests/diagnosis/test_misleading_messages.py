"""Messages that have the words of a known problem, but another cause. The messages and the expected words are model-labelled."""

import pytest

from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.messages.kubernetes_messages import explain
from bevel_tui.records.objects import Pod
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import halted
from tests.diagnosis.root_causes import describe_cluster


@pytest.mark.parametrize(
    "message",
    [
        "KeysNotFoundException: Error: Keys not found for Node1. Please run init_indy_keys",
        "ArgsParseError: Either --admin-api-key or --admin-insecure-mode must be set but not both.",
        "Besu version 24.3.0 is lower than version 24.7.1. Use --version-compatibility-protection=false if you are certain.",
        "Error: no CA file specified. Please set an explicit 'verify none' statement on the server line.",
    ],
)
def test_harmful_instruction_is_not_repeated(message):
    remedy = describe_cluster(**build.crashing_pod(message)).partition(message)[2]
    assert remedy and not any(word in remedy for word in ("init_indy_keys", "insecure", "=false", "verify none"))


@pytest.mark.parametrize(
    "message",
    [
        "Error: the network id differs. Ensure that both the network and the provider are properly configured.",
        "Error: Database may be already in use. Possible solutions: close all other connections; use the server mode",
        "Error: the workers are absent. If you ran with `cargo run`, please run `cargo build` first.",
        "JsonParsingException: Invalid token=SQUARECLOSE at (line no=31, column no=3)",
        'SQLServerException: Cannot open database "corda" requested by the login. The login failed.',
        "Error: failed to connect to peer: read OPEN from 192.0.2.1:179: got BGP notification code 0x0605 (Connection Rejected)",
        "Error: unable to open file '/dev/stdout': Permission denied",
        "Transaction has been rejected: UnauthorizedClientRequest('Th7Mp already has a node',)",
        "Error: Invalid block 4 (0x7a5a): state root mismatch (expected=0x99cb, actual=0x8acc)",
        "Error: error creating x509 certificate: x509: requested SignatureAlgorithm does not match private key type",
        "IllegalStateException: IBFT1 (legacy) is no longer supported. Consider using IBFT2 or QBFT.",
        "Error: UnauthorizedClientRequest(\"Endorser must have one of the following roles: {'ENDORSER'}\",)",
        "Error: record a.example.test./MX '10 mail.example.test': Not in expected format",
        "beam.smp unknown flag -xAMPLE/c0okie+AAAA=",
    ],
)
def test_unknown_reason_gets_no_remedy(message):
    assert NO_REMEDY.text in describe_cluster(**build.crashing_pod(message))


@pytest.mark.parametrize(
    ("subject", "message", "expected"),
    [
        ("schedule", "1 MatchInterPodAffinity, 2 CheckServiceAffinity", NO_REMEDY.text),
        ("create", "applying apparmor profile: empty localhost AppArmor profile is forbidden", NO_REMEDY.text),
        ("network", 'plugin type="macvlan" failed (add): Link not found', NO_REMEDY.text),
        ("network", "Error reading manifest 3.1 in example.test/pause: unauthorized: authentication required", NO_REMEDY.text),
        ("pull", "denied: This API method requires billing to be enabled", NO_REMEDY.text),
        ("pull", "denied: requested access to the resource is denied", "image's name"),
        ("pull", "failed to extract layer sha256:00d2: unpigz: corrupted -- crc32 mismatch", NO_REMEDY.text),
        ("mount", "'fsck' found errors on /dev/sdd: it has unsupported feature(s): FEATURE_C12", NO_REMEDY.text),
        ("mount", "mount error(115): Operation now in progress", NO_REMEDY.text),
        ("mount", 'failed to mount the volume as "ext4", it already contains xfs. wrong fs type', "fsType to xfs"),
        ("provision", "code = PermissionDenied desc = The API has not been used in this project", NO_REMEDY.text),
        ("balancer", "Invalid value for field 'resource.IPAddress': '192.0.2.4'. Specified IP address is in-use", "what is using"),
        ("start", 'exec: "peer node start": executable file not found in $PATH', "separate items"),
    ],
)  # fmt: skip
def test_whole_message_of_kubernetes_decides(subject, message, expected):
    assert expected in explain(subject, message, Pod(build.pod()), remedy=NO_REMEDY).remedy.text


@pytest.mark.parametrize(
    ("log", "expected"),
    [
        (["2025-12-31 10:01:02 FATAL listen tcp 0.0.0.0:9443: bind: address already in use"], "its port (9443)"),
        (["Error: peer.test:443: connection error: EOF, received prior goaway: too_many_pings"], "keepalive interval"),
        (["Error: open /vault/data/node-id: permission denied"], "(/vault/data/node-id)"),
        (["Invalid value for option '--metrics-port': 'tcp://10.96.41.7:9545' is not an int"], "enableServiceLinks"),
        (["panic: runtime error: nil pointer dereference", "runtime.gopanic(0x1)", "example.test/store.(*Index).Load(0x0)"], "in store.(*Index).Load"),
        (["Error: consider a leader (orgLeader = true) for this peer. Consider a leader (orgLeader = true) for it."], "(orgLeader = true) for it."),
    ],
)  # fmt: skip
def test_finding_keeps_the_right_detail(log, expected):
    assert expected in describe_cluster(**build.crashing_pod(*log))


@pytest.mark.parametrize(
    ("path", "expected"), [("/home/node/db/1.sst", "Kubernetes node's disk"), ("/data/db/1.sst", "Expand the claim")]
)
def test_full_disk_is_the_claim_only_below_its_mount(path, expected):
    cluster = build.crashing_pod(f"Error: write {path}: no space left on device")
    pod = cluster["objects"]["Pod"][0] = build.with_claim(cluster["objects"]["Pod"][0])
    pod["spec"]["containers"][0]["volumeMounts"] = [{"name": pod["spec"]["volumes"][0]["name"], "mountPath": "/data"}]
    remedy = describe_cluster(**cluster).partition("on device ")[2]
    assert remedy.startswith(expected) or remedy.startswith(f"{path} is on the {expected}")


@pytest.mark.parametrize(
    ("line", "expected"),
    [("INFO Starting new round 4", "validators are ready"), ("INFO Waiting for a pivot block", NO_REMEDY.text)],
)
def test_halted_ledger_blames_validators_only_during_consensus(line, expected):
    assert expected in describe_cluster(**build.running_node(line), checks=(halted(3),))


def test_duplicate_in_a_pod_may_come_from_a_webhook():
    refusal = 'Pod "node-0" is invalid: spec.volumes[4].name: Duplicate value: "podinfo"'
    assert "mutating webhook" in describe_cluster(build.refused_pods(refusal))
