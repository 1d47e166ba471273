"""Log messages with the same words have different causes, and each cause has its own remedy.

The expected words are model-labelled. Cases from public reports begin with the report's address below https://github.com/, and their
messages are shortened. The other cases are constructed.
"""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.findings import Finding
from tests.diagnosis.derived_remedies import SERVICE, derive_finding
from tests.diagnosis.reported import builders, fault, make_metadata, pod
from tests.diagnosis.root_causes import describe_crash

_UNKNOWN_CA = "x509: certificate signed by unknown authority"


@pytest.mark.parametrize(
    ("report", "log", "expected"),
    [
        (
            "kubernetes/minikube/issues/5256",
            "proxy start: fork/exec /usr/local/bin/kubectl: exec format error",
            "type of that file",
        ),
        (
            "fluent/fluent-bit/issues/5500",
            "[error] [plugins/in_tail/tail_fs.c:139 errno=28] No space left on device",
            "max_user_watches",
        ),
        (
            "hirosystems/bitcoin-indexer/issues/216",
            "ERRO IO error: lock hold by current process, acquire time 1700832341: /data/LOCK: No locks available",
            "opened its database twice",
        ),
        (
            "besu-eth/besu/issues/2710",
            "org.rocksdb.RocksDBException: While lock file: /opt/besu/data/database/LOCK: No locks available",
            "does not allow it to lock its database",
        ),
        (
            "facebook/rocksdb/issues/13430",
            "Corruption: unknown checksum type 4 from footer of ./rocks_db/030119.sst",
            "version that last wrote",
        ),
        ("ethereum/go-ethereum/issues/16471", "Error: Returned error: missing trie node b03d68ac (path )", "pruned"),
        ("kulupu/kulupu/issues/13", "Trie lookup error: Database missing expected key", "pruned"),
        (
            "etcd-io/etcd/issues/16220",
            "panic: tocommit(3730) is out of range [lastIndex(0)]\nvendor/go.etcd.io/etcd/server/v3/etcdserver.(*zapRaftLogger).Panicf",
            "working node",
        ),
        (
            "m-lab/tcp-info/issues/126",
            "error: listen unix /var/local/tcpinfoeventsocket/tcpevents.sock: bind: address already in use",
            "left this file behind",
        ),
        ("elastic/cloud-on-k8s/issues/4943", "x509: certificate has expired or is not yet valid", "node's clock"),
        (
            "hyperledger-labs/minifabric/issues/5",
            "x509: certificate is valid for tlsca.org1.example.com, not ca.org1.example.com",
            "which certificate file",
        ),
        (
            "enix/kube-image-keeper/issues/153",
            "http: TLS handshake error from 10.251.1.83:60588: remote error: tls: bad certificate",
            "caBundle",
        ),
        (
            "kubernetes-retired/dashboard/issues/2275",
            f'{_UNKNOWN_CA} (possibly because of "crypto/rsa: verification error" while trying to verify candidate authority certificate "kubernetes")',
            "same name",
        ),
        ("uswitch/kiam/issues/312", f"Post https://sts.amazonaws.com/: {_UNKNOWN_CA}", "ca-certificates"),
        (
            "hyperledger/fabric-ca/issues/266",
            f"Cannot run peer because error when setting up MSP: the supplied identity is not valid: {_UNKNOWN_CA}",
            "intermediatecerts",
        ),
        ("ginuerzh/gost/issues/815", "dial tcp: lookup http: no such host", "Remove the scheme"),
        (
            "hyperledger-bevel/bevel-operator-fabric/issues/23",
            "dial tcp: lookup org1-ca.default: no such host",
            "headless",
        ),
        (
            "happilymarrieddad/k8s-hyperledger-fabric-2.2/issues/4",
            "VSCC error: implicit policy evaluation failed - 0 sub-policies were satisfied, but this policy "
            "requires 1 of the 'Endorsement' sub-policies to be satisfied",
            "--peerAddresses",
        ),
        (
            "hyperledger/fabric/issues/4162",
            "panic: ledger: error decoding the block number",
            "rename the ledger's `index`",
        ),
        (
            "Luxoft/cordentity-poc-supply-chain/issues/29",
            "Exception during node startup: Incompatible schema change detected. Reason: Schema-validation: missing table [A]",
            "no migration script",
        ),
        (
            "argoproj/argo-helm/pull/937",
            "Error: unknown flag: --git-commit-email john@doe.com\nUsage:\n  argocd-image-updater run [flags]",
            "in one argument",
        ),
        (
            "mpolden/echoip/issues/104",
            "flag provided but not defined: -H X-Forwarded-For\nUsage of /opt/echoip/echoip:",
            "in one argument",
        ),
        ("Blockholicdotcom/Geth-PoA-Ethereum-Setup/issues/1", "flag provided but not defined: -rpc", "was renamed"),
        (
            "jlmcgraw/processFaaData/issues/4",
            r"./create_databases.sh: line 4: $'\r': command not found",
            "line endings",
        ),
        (
            "wuestkamp/cka-example-environments/issues/6",
            "Failed to watch *v1.Service: Get https://10.96.0.1:443/api/v1/services?watch=true: dial tcp 10.96.0.1:443: connect: connection refused",
            "API server is running",
        ),
    ],
)
def test_the_words_that_prove_a_cause_select_its_remedy(report: str, log: str, expected: str) -> None:
    assert expected in describe_crash(*log.splitlines()), fault.GITHUB + report


@pytest.mark.parametrize(
    ("report", "line", "unexpected"),
    [
        ("johanneswuerbach/newrelic-sysmond-service/pull/1", "Error: invalid license key - must be 40 characters exactly", "Edge Stack"),
        ("ethereum/go-ethereum/issues/16471", "Error: Returned error: missing trie node b03d68ac (path )", "its database is corrupted"),
    ],
)  # fmt: skip
def test_reported_messages_get_no_cause_of_another_report(report: str, line: str, unexpected: str) -> None:
    assert unexpected not in describe_crash(line), fault.GITHUB + report


@pytest.mark.parametrize(
    ("log", "unexpected"),
    [
        ("requesting vault token\ncurl: (6) Could not resolve host: dl.k8s.io", "Vault"),
        ("*** Error in `node': malloc(): memory corruption: 0x0000000001cf2df0 ***", "its database"),
        ("Error: fork/exec /opt/builder/bin/detect: permission denied", "write to its volume"),
        ("Error: Post https://ca.example.com:7054/api/v1/enroll: dial tcp 192.0.2.7:7054: i/o timeout", "API server"),
        ("/scripts/config.sh: line 5: PEER: unbound variable", "syntax error"),
        ("Error: invalid config file /opt/corda/node.conf", "version that last wrote"),
        ("Error: unknown error: 42", "Correct the"),
        ("start.sh: line 4: --networkid: command not found", "use an image"),
    ],
)
def test_similar_words_do_not_select_a_remedy(log: str, unexpected: str) -> None:
    assert unexpected not in describe_crash(*log.splitlines())


def test_a_rate_limit_is_no_quota() -> None:
    cause = "Service gateway has no address: RequestLimitExceeded: Request rate limit exceeded"
    assert "unused resources" not in derive_finding(cause, code="SVC-LBPEND", kind="Service", name="gateway").remedy


@pytest.mark.parametrize(
    ("address", "cluster_ip", "expected"),
    [
        ("orderer.org.east.example.com:443", "10.96.0.7", "resolves to the gateway"),
        ("10.0.0.9:8050", "10.96.0.7", "has ready pods"),
        ("orderer:8050", "None", "has ready pods"),
        ("orderer.org.svc.cluster.local:8050", "10.96.0.7", "has port 7050, not 8050"),
    ],
)
def test_only_a_cluster_ip_must_use_the_service_ports(address: str, cluster_ip: str, expected: str) -> None:
    service = {"metadata": make_metadata("orderer"), "spec": {"clusterIP": cluster_ip, "ports": [{"port": 7050}]}}
    assert expected in derive_finding(f"failed to connect to {address}: timed out", Service=(service,)).remedy


def test_a_service_is_not_missed_in_the_wrong_namespace() -> None:
    def ask_for(host: str) -> Finding:
        return derive_finding(f"failed to connect to {host}:5432: timed out", network="net", Service=(SERVICE,))

    assert ask_for("db.org.svc").command.endswith("-n org get services")
    assert ask_for("db.other.svc").command.endswith("-n other get services")


@pytest.mark.parametrize(
    ("volume", "reason", "expected"),
    [
        ({"persistentVolumeClaim": {"claimName": "data"}}, "no such file or directory", "Compare the path with the files"),
        ({"persistentVolumeClaim": {"claimName": "data"}}, "input/output error", "has no known fix"),
        ({"hostPath": {"path": "/srv/data"}}, "no such file or directory", "hostPath (/srv/data)"),
        ({"emptyDir": {}}, "no such file or directory", "hides the image's files in /data"),
    ],
)  # fmt: skip
def test_a_missing_file_leads_to_a_check_first(volume: dict[str, Any], reason: str, expected: str) -> None:
    failing = pod()
    failing["spec"]["volumes"] = [{"name": "data", **volume}]
    failing["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    assert (
        expected
        in derive_finding(f"Container node fails: failed to open /data/chain/db: {reason}", Pod=(failing,)).remedy
    )


def test_a_full_heap_also_points_to_large_requests() -> None:
    (root,) = diagnose(builders.crash("java.lang.OutOfMemoryError: Java heap space")).roots
    assert "RPC requests" in root.remedy, fault.GITHUB + "besu-eth/besu/issues/5006"


def test_download_of_a_chaincode_build_is_no_failed_component() -> None:
    line = 'Error: docker build failed: Error returned from build: 1 "go: Get "https://proxy.example.org/shim.mod": dial tcp 192.0.2.1:443: i/o timeout'
    (root,) = diagnose(builders.crash(line)).roots
    assert "go mod vendor" in root.remedy, "constructed after " + fault.GITHUB + "hyperledger/fabric/issues/3501"
