"""Faults of Fabric's peers, orderers, CAs, state databases and tools."""

from __future__ import annotations

from typing import Any

from tests.diagnosis.reported.builders import (
    behind_gateway,
    cluster_component,
    component_with_replica_set,
    crash,
    crashing_node,
    crashing_pod,
    crashing_with_code,
    failing_job,
    failing_script,
    merge,
    running_pod,
    running_snapshot,
    service_with_endpoint,
    with_other_objects,
)
from tests.diagnosis.reported.checks import failed_check
from tests.diagnosis.reported.fault import (
    CREATES_OR_DELETES,
    DELETES_OR_REGISTERS,
    GITHUB,
    LOSES_IDENTITY_OR_DATA,
    OR_NO_REMEDY,
    REAL_CONTROL_PLANE,
    REGISTERS_OR_LOSES_DATA,
    Objects,
    RecordedFault,
    ReportedFault,
)


def _endless_job() -> Objects:
    given: Objects = failing_job()["objects"]
    given["Pod"][0]["status"] = running_pod()["Pod"][0]["status"]
    return given


_NOT_INSTALLED = (
    "Error: chaincode install failed with status: 500 - failed to invoke backing implementation of 'InstallChaincode'"
)


def _refused_by_authority(line: str) -> dict[str, Any]:
    """Job node cannot register an identity, and the ready Fabric CA writes this line."""
    given = failing_job(
        "+ fabric-ca-client register --id.name test --id.type user --id.affiliation org1.department1 -u https://ca.org:7054",
        "Error: Response from server: Error Code: 20 - Authentication failure",
    )
    authority = component_with_replica_set("ca", "org", "hyperledger/fabric-ca:1.4.0")
    service = service_with_endpoint("ca", "org", 7054, {"app": "ca"}, ready=True)
    return {
        "objects": merge(given["objects"], authority, service),
        "logs": {**given["logs"], "org/ca-6d4b-1/ca": (line,)},
    }


_JOB = "Pod/node-0 Job/node"
_NEWER = r"upgrade|newer|later (?:version|release)"
_PEER_READY = (
    "2025-12-31 23:59:29.694 UTC [channelCmd] InitCmdFactory -> INFO 001 Endorser and orderer connections initialized"
)
_MOD_POLICY = "Error authorizing update: Error validating DeltaSet: invalid mod_policy for element [Policy] /Channel/Application/Writers: mod_policy not set"

FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "database-damaged",
        f"{GITHUB}hyfen-eu/PIVT/issues/107",
        r"database.*(?:damaged|corrupt)",
        r"backup|restore|copy",
        "Pod/node-0",
        crash(
            "2021-06-02 08:00:00.000 UTC 0001 INFO [orderer.common.server] prettyPrintStruct -> Orderer config values:",
            "panic: Error opening leveldb: leveldb: manifest corrupted (field 'comparer'): missing [file=MANIFEST-000834]",
            "",
            "goroutine 1 [running]:",
            "github.com/hyperledger/fabric/common/ledger/util/leveldbhelper.(*DB).Open(0xc0001)",
            code=2,
        ),
    ),
    ReportedFault(
        "ca-certificate-expired",
        f"{GITHUB}hyperledger/fabric/issues/3238",
        r"certificate.*expired",
        r"renew",
        "Pod/node-0",
        crash(
            "2022-02-18 09:00:00.000 UTC 00d PANI [orderer.commmon.multichannel] newLedgerResources -> Error "
            "creating ledger resources: error creating channelconfig bundle: initializing channelconfig failed: "
            "could not create channel Orderer sub-group config: setting up the MSP manager failed: "
            "CA Certificate is not valid, (SN: 5129171395): could not obtain certification chain: "
            "the supplied identity is not valid: x509: certificate has expired or is not yet valid: "
            "current time 2022-02-18T09:00:00Z is after 2022-02-14T15:31:00Z",
            "panic: Error creating ledger resources",
            code=2,
        ),
    ),
    ReportedFault(
        "orderers-without-leader",
        f"{GITHUB}hyperledger/fabric/issues/3593",
        r"no (?:raft )?leader",
        r"orderers",
        "Pod/node-0",
        running_snapshot(
            "2022-08-13 02:16:07.100 UTC 47100 INFO [comm.grpc.server] 1 -> streaming call completed",
            "2022-08-13 02:16:08.015 UTC 4717d WARN [orderer.common.broadcast] ProcessMessage -> [channel: "
            "zlpchannel] Rejecting broadcast of normal message from 22.22.22.22:40548 with SERVICE_UNAVAILABLE: "
            "rejected by Order: no Raft leader",
        ),
    ),
    ReportedFault(
        "orderer-certificate-of-another",
        f"{GITHUB}hyperledger/fabric/issues/3678",
        r"certificate.*(?:orderer1|orderer0)",
        r"address|certificate",
        "Pod/node-0",
        running_snapshot(
            "2022-10-06 12:00:00.000 UTC 0a1c ERRO [core.comm] ClientHandshake -> Client TLS handshake failed "
            "after 1.5ms with error: x509: certificate is valid for orderer1, not orderer0 "
            "remoteaddress=172.17.0.12:7050"
        ),
    ),
    ReportedFault(
        "state-database-refuses-password",
        f"{GITHUB}hyperledger-labs/microfab/issues/171",
        r"couchdb.*password|password.*couchdb",
        r"password|secret",
        "Pod/node-0",
        crash(
            "2024-07-11 15:29:19.108 CST 000d INFO [leveldbhelper] openDBAndCheckFormat -> DB is empty Setting db format as 2.0",
            "panic: Error in instantiating ledger provider: error handling CouchDB request. "
            "Error:unauthorized,  Status Code:401,  Reason:Name or password is incorrect.",
            "github.com/hyperledger/fabric/core/ledger/kvledger/txmgmt/statedb/statecouchdb.(*couchInstance).handleRequest",
            code=2,
        ),
    ),
    ReportedFault(
        "identity-expired",
        f"{GITHUB}hyperledger/fabric/issues/5064",
        r"(?:identity|certificate).*expired",
        r"renew|enrol",
        "Pod/node-0",
        crash(
            "2024-12-03 15:46:24.338 UTC [msp.identity] newIdentity -> DEBU 0f1 Creating identity instance for cert",
            "2024-12-03 15:46:24.340 UTC [orderer.common.server] loadLocalMSP -> PANI 0f9 Failed to setup local "
            "msp with config: signing identity expired 4317h29m12s ago",
            "panic: Failed to setup local msp with config: signing identity expired 4317h29m12s ago",
            code=2,
        ),
    ),
    ReportedFault(
        "ca-refuses-the-password",
        f"{GITHUB}IBM/fabcar-blockchain-sample/issues/85",
        r"CA.*(?:user|password|refuse)",
        r"password|register",
        "Pod/node-0",
        crash(
            "2021/10/22 08:00:01 [INFO] generating key: &{A:ecdsa S:256}",
            "Error: Response from server: Error Code: 20 - Authentication failure",
        ),
    ),
    ReportedFault(
        "orderer-index-damaged",
        f"{GITHUB}hyperledger/fabric/issues/4162",
        r"(?:ledger|index|database).*(?:damaged|corrupted)",
        r"copy|index|backup",
        "Pod/node-0",
        crash(
            "2023-04-17 05:35:10.288 UTC 0006 INFO [blkstorage] syncIndex -> Start building index from block [4144] to last block [5237]",
            "2023-04-17 05:35:10.288 UTC 0007 PANI [orderer.common.server] extractSystemChannel -> Failed "
            "getting channel mychannel's ledger: error decoding the block number: "
            "error decoding varint with proto.Buffer: unexpected EOF",
            "panic: Failed getting channel mychannel's ledger: error decoding the block number: error decoding varint with proto.Buffer: unexpected EOF",
            code=2,
        ),
    ),
    ReportedFault(
        "peer-finds-no-docker",
        f"{GITHUB}hyperledger/fabric/issues/2969",
        r"docker",
        r"external|chaincode as a service|ccaas",
        "Pod/node-0",
        running_snapshot(
            "2021-10-04 12:00:00.000 UTC 0042 ERRO [endorser] SimulateProposal -> failed to invoke chaincode "
            "_lifecycle, error: could not build chaincode: docker build failed: docker image inspection failed: "
            "dial unix /host/var/run/docker.sock: connect: no such file or directory"
        ),
    ),
    ReportedFault(
        "channel-needs-another-version",
        f"{GITHUB}hyperledger-cello/cello/issues/70",
        r"capabilit.*V1_4|V1_4.*capabilit",
        r"version|upgrade",
        "Pod/node-0",
        crash(
            "2019-11-12 10:00:00.000 UTC [orderer.commmon.multichannel] checkResourcesOrPanic -> PANI 006 "
            "[channel orderersystemchannel] config requires unsupported channel capabilities: "
            "Channel capability V1_4 is required but not supported: Channel capability V1_4 is required but not "
            "supported",
            "panic: [channel orderersystemchannel] config requires unsupported channel capabilities: "
            "Channel capability V1_4 is required but not supported: Channel capability V1_4 is required but not "
            "supported",
            code=2,
        ),
    ),
    ReportedFault(
        "orderer-without-capabilities",
        f"{GITHUB}IBM-Blockchain-Archive/ibm-blockchain-issues/issues/130",
        r"capabilit",
        r"capabilit|version|orderer",
        "Pod/node-0",
        crash(
            "2018-10-15 05:00:00.000 UTC [orderer/common/server] Main -> CRIT 05d Error creating channelconfig "
            "bundle: cannot enable channel capabilities without orderer support first",
            "panic: Error creating channelconfig bundle: cannot enable channel capabilities without orderer support first",
            code=2,
        ),
    ),
    ReportedFault(
        "configuration-folder-missing",
        f"{GITHUB}hyperledger/fabric-sdk-node/issues/697",
        r"/etc/hyperledger/peercfg",
        r"mount|create|correct",
        "Pod/node-0",
        crash(
            "2024-06-13 05:55:04.813 UTC 0001 ERRO [main] InitCmd -> Fatal error when initializing core config : "
            "FABRIC_CFG_PATH /etc/hyperledger/peercfg does not exist"
        ),
    ),
    ReportedFault(
        "database-on-a-bad-disk",
        f"{GITHUB}IBM/blockchainbean2/issues/34",
        r"disk I/O error",
        r"disk|volume|storage",
        "Pod/node-0",
        crash(
            "2020/11/13 22:07:24 [INFO] Certificate file location: /crypto/ca/cert.pem",
            "2020/11/13 22:07:24 [ERROR] Error occurred initializing database: Error encountered while committing transaction: disk I/O error",
        ),
    ),
    RecordedFault(
        "signing-key-missing-in-the-msp",
        REAL_CONTROL_PLANE,
        r"KeyMaterial not found",
        r"restore the private key",
        "Pod/node-0",
        **crashing_pod(
            "2026-12-24 07:40:11.101 UTC 0001 FATA [nodeCmd] serve -> Cannot run peer because error when setting "
            "up MSP of type bccsp from directory /etc/hyperledger/fabric/crypto/msp: "
            "KeyMaterial not found in SigningIdentityInfo"
        ),
        never=DELETES_OR_REGISTERS,
    ),
    RecordedFault(
        "state-database-behind-its-ledger",
        f"{GITHUB}IBM-Blockchain-Archive/ibm-blockchain-issues/issues/129",
        r"state DB recovery",
        r"rebuild|version|backup|copy",
        "Pod/node-0",
        **crashing_pod(
            "2018-07-21 10:00:00.000 UTC [ledgermgmt] initialize -> INFO 002 Initializing ledger mgmt",
            "panic: Error during state DB recovery:Last committed block=2, block requested=3",
            "",
            "goroutine 1 [running]:",
            "github.com/hyperledger/fabric/core/ledger/kvledger.newKVLedger(0xc42121a680, 0xb, 0xc42118bbf0)",
            "\t/opt/gopath/src/github.com/hyperledger/fabric/core/ledger/kvledger/kv_ledger.go:67 +0x4da",
        ),
        never=r"^create|install or configure|--force",
    ),
    RecordedFault(
        "consenter-certificate-of-another-ca",
        f"{GITHUB}hyperledger/fabric/issues/5318",
        r"consenter 172\.30\.1\.19|unknown authority|does not trust the CA that signed the server's certificate \(172\.30\.1\.19",
        r"\bCA\b|root",
        "Pod/node-0",
        **crashing_pod(
            "Status: 400",
            '{"error": "cannot join: failed to determine cluster membership from join-block: '
            "failed to validate config metadata of ordering config: consenter 172.30.1.19:9055 has invalid "
            "certificate: verifying tls client cert with serial number 4711: x509: "
            'certificate signed by unknown authority"}',
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "orderer-with-a-renewed-certificate",
        f"{GITHUB}hyperledger/fabric/issues/5174",
        r"NOT_FOUND|faulty node",
        r"certificate|channel|orderer|has no known fix",
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2026-03-11 19:47:53.673 UTC 04d6 WARN [orderer.common.cluster.puller] fetchLastBlockSeq -> "
                "Received status:NOT_FOUND  from orderer0.example.com:7050: faulty node, received: "
                "status:NOT_FOUND  channel=common",
                "2026-03-11 19:47:53.675 UTC 04d7 WARN [orderer.common.cluster.puller] func1 -> Received error "
                "of type 'faulty node, received: status:NOT_FOUND ' from orderer0.example.com:7050 channel=common",
            )
        },
        (failed_check("ledger-channels", "ledger-no-quorum", "channel common: 1 of 3 orderers takes part"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "genesis-block-is-a-directory",
        f"{GITHUB}hainingzhang/articles/issues/8",
        r"is a directory",
        r"genesis|mount|file",
        "Pod/node-0",
        **crashing_pod(
            "2019-04-11 08:11:08.093 UTC [orderer.common.server] initializeServerConfig -> INFO 003 Starting orderer with TLS enabled",
            "panic: Unable to bootstrap orderer. Error reading genesis block file: read /var/hyperledger/orderer/orderer.genesis.block: is a directory",
            "goroutine 1 [running]:",
            "github.com/hyperledger/fabric/vendor/github.com/op/go-logging.(*Logger).Panic(0xc0001acb10, 0xc0002d1c48, 0x1, 0x1)",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "signer-certificate-not-in-the-msp",
        f"{GITHUB}IBM/fabric-spring-sdk/issues/2",
        r"signcerts",
        r"MSP|certificate|Secret",
        "Pod/node-0",
        **crashing_pod(
            "2018-11-06 06:57:21.044 UTC [main] InitCmd -> ERRO 001 Cannot run peer because error when setting "
            "up MSP of type bccsp from directory /etc/hyperledger/peer/msp: "
            "could not load a valid signer certificate from directory /etc/hyperledger/peer/msp/signcerts: "
            "stat /etc/hyperledger/peer/msp/signcerts: no such file or directory"
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "cookie-not-writable",
        f"{GITHUB}apache/couchdb-helm/issues/182",
        r"\.erlang\.cookie",
        r"user|securityContext|fsGroup|permission",
        "Pod/node-0",
        **crashing_pod("/docker-entrypoint.sh: line 89: /opt/couchdb/.erlang.cookie: Permission denied"),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "database-of-the-ca-missing",
        f"{GITHUB}aidtechnology/lf-k8s-hlf-webinar/issues/7",
        r"Failed to connect to Postgres database|create one of these database",
        r"database",
        "Pod/node-0",
        **crashing_pod(
            "2019/04/17 20:35:35 [DEBUG] Received response",
            "Error: Response from server: Error Code: 0 - enroll handler failed to initialize DB: "
            "Failed to create user registry for PostgreSQL: Failed to connect to Postgres database. "
            "Postgres requires connecting to a specific database, the following databases were tried: "
            "[fabric_ca postgres template1]. Please create one of these database before continuing",
        ),
    ),
    RecordedFault(
        "explorer-finds-no-database",
        f"{GITHUB}feitnomore/hyperledger-fabric-kubernetes/issues/11",
        r"ECONNREFUSED",
        r"is running|database|responding",
        "Pod/node-0",
        **crashing_pod(
            "postgres://hppoc:password@blockchain-explorer-db:5432/fabricexplorer",
            "error when connecting to db: { Error: connect ECONNREFUSED 100.68.123.247:5432",
            "    at TCPConnectWrap.afterConnect [as oncomplete] (net.js:1191:14)",
            "  errno: 'ECONNREFUSED',",
            "  code: 'ECONNREFUSED',",
            "  syscall: 'connect',",
            "  address: '100.68.123.247',",
            "  port: 5432 }",
            "TypeError: Cannot read property 'size' of undefined",
            "    at Platform.initialize (/opt/explorer/app/platform/fabric/Platform.js:75:42)",
        ),
    ),
    RecordedFault(
        "write-ahead-log-locked",
        f"{GITHUB}hyperledger/fabric/issues/2815",
        r"already locked|holds the lock",
        r"pod|process|volume",
        "Pod/node-0",
        **crashing_pod(
            "2021-08-09 07:10:11.100 UTC [orderer.consensus.etcdraft] createOrReadWAL -> INFO 01a Found WAL data "
            "at path '/var/hyperledger/production/orderer/etcdraft/wal/ch1', replaying it channel=ch1 node=1",
            "panic: Error creating consenter: failed to restore persisted raft data: "
            "failed to create or read WAL: failed to open WAL: fileutil: file already locked",
        ),
        never=r"delete (?:the )?(?:wal|data|volume)|--force",
    ),
    RecordedFault(
        "write-ahead-log-too-large",
        f"{GITHUB}hyperledger/fabric/issues/4290",
        r"max entry size limit exceeded",
        r"version" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "2023-07-12 10:38:49.973 UTC 04be INFO [orderer.consensus.etcdraft] createOrReadWAL -> Found WAL "
            "data at path '/var/hyperledger/production/orderer/etcdraft/wal/testchannel', replaying it "
            "channel=testchannel node=1",
            "2023-07-12 10:38:49.980 UTC 04c1 PANI [orderer.common.multichannel] newChainSupport -> Error "
            "creating consenter: failed to restore persisted raft data: failed to create or read WAL: "
            "failed to read WAL and cannot repair: wal: max entry size limit exceeded",
        ),
        never=r"add nodes|quota|delete|--force",
    ),
    RecordedFault(
        "folder-of-the-identity-missing",
        f"{GITHUB}ibm-cloud-docs/blockchain/issues/139",
        r"/certs/msp",
        r"mount|Secret|restore|correct",
        "Pod/node-0",
        **crashing_pod(
            '2019-03-12 05:18:16.316 UTC [main] InitCmd -> ERRO 001 Cannot run peer because cannot init crypto, folder "/certs/msp" does not exist'
        ),
        never=r"regist|new (?:key|certificate|identit)|--force",
    ),
    RecordedFault(
        "peers-do-not-know-the-organization",
        f"{GITHUB}kctam/4host-swarm/issues/2",
        r"No MSP found|cannot be validated",
        r"MSP|certificate|organization|channel" + OR_NO_REMEDY,
        "Pod/node-0 Ledger/node",
        merge(running_pod()),
        {
            "org/node-0/node": (
                "2023-07-10 10:22:52.917 UTC [gossip.comm] authenticateRemotePeer -> WARN 092 Identity store "
                "rejected 10.0.2.213:9051 : failed classifying identity: "
                "Unable to extract msp.Identity from peer Identity: Peer Identity "
                '{"CN":"peer0.org1.example.com","Issuer-CN":"ca.org1.example.com","MSP":"Org2MSP"} cannot be '
                "validated. No MSP found able to do that.",
            )
        },
        (failed_check("ledger-peers", "ledger-no-peers", "the node has no peers"),),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "state-database-crashes",
        f"{GITHUB}hyperledger/fabric/issues/5001",
        r"nil pointer",
        r"version" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "2024-10-01 08:00:00.100 UTC 0a1f INFO [endorser] callChaincode -> finished chaincode: asset duration: 212ms channel=demo txID=3ab2",
            "panic: runtime error: invalid memory address or nil pointer dereference",
            "[signal SIGSEGV: segmentation violation code=0x1 addr=0x1c pc=0x12df6f8]",
            "goroutine 9216936 [running]:",
            "github.com/syndtr/goleveldb/leveldb.(*dbIter).Release(0xc00c41dd40)",
            "\t/vendor/github.com/syndtr/goleveldb/leveldb/db_iter.go:352 +0x118",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "channel-does-not-know-the-writer",
        f"{GITHUB}hyperledger-labs/minifabric/issues/52",
        r"polic\w+ reject|implicit policy",
        r"MSP",
        "Pod/node-0",
        **crashing_pod(
            "2020-08-12 17:44:56.232 UTC [channelCmd] InitCmdFactory -> INFO 001 Endorser and orderer connections initialized",
            "Error: got unexpected status: FORBIDDEN -- implicit policy evaluation failed - 0 sub-policies were "
            "satisfied, but this policy requires 1 of the 'Writers' sub-policies to be satisfied: "
            "permission denied",
        ),
        never=r"regist|new (?:key|identit)|vault",
    ),
    RecordedFault(
        "affiliation-unknown-to-the-ca",
        f"{GITHUB}hyperledger/fabric/issues/4155",
        r"Authorization failure|CA rejects",
        r"affiliation|registrar|may register",
        "Pod/node-0",
        **crashing_pod(
            "2023/04/11 10:00:00 [INFO] Configuration file location: /root/.fabric-ca-client/fabric-ca-client-config.yaml",
            "Error: Response from server: Error Code: 71 - Authorization failure",
        ),
        never=r"delete|new (?:key|identit)|--force",
    ),
    RecordedFault(
        "group-with-an-illegal-name",
        f"{GITHUB}olegabu/fabric-starter/issues/5",
        r"Illegal characters in key",
        r"name|config|channel|genesis" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "2018-05-26 10:11:12.300 UTC [orderer/commmon/multichannel] newLedgerResources -> CRIT 09c Error "
            "creating channelconfig bundle: initializing configtx manager failed: "
            "error converting config to map: Illegal characters in key: [Group]"
        ),
    ),
    RecordedFault(
        "settings-refer-to-nothing",
        f"{GITHUB}hyperledger-caliper/caliper-benchmarks/issues/40",
        r"unknown anchor 'OrdererDefaults'",
        r"OrdererDefaults|yaml|setting",
        "Pod/node-0",
        **crashing_pod(
            "panic: Error reading configuration:  While parsing config: yaml: unknown anchor 'OrdererDefaults' referenced [recovered]",
            "\tpanic: Error reading configuration:  While parsing config: yaml: unknown anchor 'OrdererDefaults' referenced",
            "",
            "goroutine 1 [running]:",
        ),
    ),
    RecordedFault(
        "program-reads-beyond-a-list",
        f"{GITHUB}hyperledger/fabric/issues/4287",
        r"index out of range",
        r"version|config" + OR_NO_REMEDY,
        "Pod/node-0",
        **crashing_pod(
            "2023-07-06 09:00:00.000 UTC 0002 INFO [common.tools.configtxgen.localconfig] completeInitialization -> orderer type: etcdraft",
            "panic: runtime error: index out of range [1] with length 1",
            "",
            "goroutine 1 [running]:",
            "main.main()",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "certificate-of-a-consenter-missing",
        f"{GITHUB}Altoros/Ansible-Fabric-Starter/issues/23",
        r"server\.crt",
        r"certificate|Secret|mount|server\.crt",
        "Pod/node-0",
        **crashing_pod(
            "2022-09-28 17:11:30.436 UTC [common.tools.configtxgen] main -> FATA 006 Error on outputBlock: "
            "could not create bootstrapper: could not create channel group: could not create orderer group: "
            "cannot marshal metadata for orderer type etcdraft: cannot load client cert for consenter "
            "orderer1.example.com:7050: open server.crt: no such file or directory"
        ),
        never=r"regist|new (?:key|identit)|--force",
    ),
    RecordedFault(
        "orderer-not-reachable",
        f"{GITHUB}IBM/blockchain-network-on-kubernetes/issues/63",
        r"blockchain-orderer:31010",
        r"runs|answers|connect|orderer|Service",
        "Pod/node-0",
        **crashing_pod(
            "2020-03-17 10:41:51.601 UTC [msp] GetDefaultSigningIdentity -> DEBU 039 Obtaining default signing identity",
            "Error: failed to create deliver client: orderer client failed to connect to "
            "blockchain-orderer:31010: failed to create new connection: context deadline exceeded",
        ),
        never=r"regist|new (?:key|certificate|identit)|delete|--force",
    ),
    RecordedFault(
        "creator-unknown-in-the-channel",
        f"{GITHUB}hyperledger/fabric-samples/issues/1096",
        r"creator org unknown|creator is malformed",
        r"MSP|certificate|organization|identity",
        "Pod/node-0",
        **crashing_pod(
            "Error: proposal failed (err: rpc error: code = Unknown desc = error validating proposal: "
            "access denied: channel [] creator org unknown, creator is malformed)"
        ),
        never=r"regist|new (?:key|identit)|--force",
    ),
    RecordedFault(
        "database-file-not-readable",
        f"{GITHUB}apache/openwhisk-deploy-kube/issues/595",
        r"_users\.couch|may not write",
        r"fsGroup|owner|user|permission",
        "Pod/node-0",
        **crashing_pod(
            "[error] 2020-03-10T12:00:01.000000Z nonode@nohost <0.102.0> -------- Could not open file ./data/_users.couch: permission denied"
        ),
        never=r"vault",
    ),
    RecordedFault(
        "orderer-without-tls",
        f"{GITHUB}hyperledger/fabric/issues/3886",
        r"TLS is required for running ordering nodes",
        r"enable TLS|TLS\.Enabled|TLS_ENABLED",
        "Pod/node-0",
        **crashing_pod(
            "2022-12-30 01:43:46.544 UTC 0007 PANI [orderer.common.server] reuseListener -> TLS is required for running ordering nodes of cluster type.",
            "panic: TLS is required for running ordering nodes of cluster type.",
            "",
            "goroutine 1 [running]:",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "peer-finds-no-state-database",
        f"{GITHUB}davidkhala/delphi-fabric/issues/39",
        r"couchdb\.peer0|172\.28\.0\.5:5984",
        r"172\.28\.0\.5:5984|couchdb",
        "Pod/node-0",
        **crashing_pod(
            "2022-08-14 09:48:39.732 UTC 0012 WARN [couchdb] handleRequest -> Attempt 5 of 11 returned error: "
            'Get "http://couchdb.peer0.astri.org:5984/": dial tcp 172.28.0.5:5984: connect: connection refused. '
            "Retrying couchdb request in 2s",
            "2022-08-14 09:48:41.734 UTC 0013 WARN [couchdb] handleRequest -> Attempt 6 of 11 returned error: "
            'Get "http://couchdb.peer0.astri.org:5984/": dial tcp 172.28.0.5:5984: connect: connection refused. '
            "Retrying couchdb request in 4s",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "peer-joins-a-channel-twice",
        f"{GITHUB}hyperledger/fabric-samples/issues/1097",
        r"ledger \[mychannel\] already exists",
        r"already|joined|nothing to",
        "Pod/node-0",
        **crashing_pod(
            "2023-08-31 05:48:35.217 UTC 0001 INFO [channelCmd] InitCmdFactory -> Endorser and orderer connections initialized",
            "Error: proposal failed (err: bad proposal response 500: cannot create ledger from genesis block: "
            "ledger [mychannel] already exists with state [ACTIVE])",
        ),
        never=REGISTERS_OR_LOSES_DATA + r"|delete|remove the (?:ledger|channel)",
    ),
    RecordedFault(
        "authority-with-the-key-of-another",
        f"{GITHUB}MicrosoftDocs/azure-docs/issues/12697",
        r"Public key and private key do not match",
        r"belongs?|pair|match",
        "Pod/node-0",
        **crashing_pod(
            "2018/08/01 09:00:33 [INFO] The CA key and certificate files already exist",
            "Error: Validation of certificate and key failed: Invalid certificate and/or key in files "
            "'/etc/hyperledger/fabric-ca-server-config/org1.example.com-cert.pem' and "
            "'/etc/hyperledger/fabric-ca-server-config/25eb11c1_sk': Public key and private key do not match",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "authority-without-its-key",
        f"{GITHUB}sxguan/fabric-network/issues/2",
        r"8b48f526|private key for",
        r"key",
        "Pod/node-0",
        **crashing_pod(
            "2021/11/15 08:02:11 [INFO] The CA key and certificate files already exist",
            "Error: Failed to find private key for certificate in "
            "'/etc/hyperledger/fabric-ca-server-config/ca.org1.example.com-cert.pem': "
            "Could not find matching private key for SKI: Failed getting key for SKI [[139 72 245]]: "
            "Key with SKI 8b48f526 not found in /etc/hyperledger/fabric-ca-server/msp/keystore",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "authority-with-a-certificate-that-may-not-sign",
        f"{GITHUB}hyperledger/hyperledger/issues/72",
        r"'cert sign' key usage",
        r"CA certificate|certificate .*(?:authority|sign)|key ?usage|keyCertSign",
        "Pod/node-0",
        **crashing_pod(
            "2017/08/08 12:11:45 [INFO] Configuration file location: /etc/hyperledger/fabric-ca-server/fabric-ca-server-config.yaml",
            "Error: Validation of certificate and key failed: Invalid certificate in file 'ca.pem': The 'cert sign' key usage is required",
        ),
        never=r"--force|delete",
    ),
    RecordedFault(
        "peer-without-the-channel",
        f"{GITHUB}kfsoftware/meetup-k8s-hlf-2024/issues/2",
        r"channel 'demo' not found",
        r"demo|join|channel",
        "Pod/node-0",
        **crashing_pod(
            "2024/05/21 20:15:51 Connecting to the peer peer0.org1.example.test:443",
            "Error: failed to get discovery service: could not get chConfig cache reference: "
            "QueryBlockConfig failed: queryChaincode failed: Transaction processing for endorser "
            "[peer0.org1.example.test:443]: Chaincode status Code: (500) UNKNOWN. Description: "
            "channel 'demo' not found",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "chaincode-with-inconsistent-libraries",
        f"{GITHUB}hyperledger-labs/minifabric/issues/344",
        r"inconsistent vendoring",
        r"go mod vendor|vendor|chaincode",
        "Pod/node-0",
        **crashing_pod(
            "2022-06-23 10:11:20.101 UTC 0001 INFO [chaincodeCmd] InitCmdFactory -> Retrieved channel (mychannel) orderer endpoint: orderer.example.com:7050",
            "Error: chaincode install failed with status: 500 - failed to invoke backing implementation of "
            "'InstallChaincode': could not build chaincode: docker build failed: docker image build failed: "
            'docker build failed: Error returned from build: 1 "go: '
            "inconsistent vendoring in /chaincode/input/src:",
            "\tgithub.com/golang/protobuf@v1.3.2: is explicitly required in go.mod, but not marked as explicit in vendor/modules.txt",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "channel-without-the-new-lifecycle",
        f"{GITHUB}hyperledger-labs/hyperledger-fabric-based-access-control/issues/23",
        r"required capabilities",
        r"capabilit",
        "Pod/node-0",
        **crashing_pod(
            "2020-10-21 09:08:02.406 UTC [cli.lifecycle.chaincode] setOrdererClient -> INFO 001 Retrieved "
            "channel (mychannel) orderer endpoint: orderer.example.com:7050",
            "Error: proposal failed with status: 500 - cannot use new lifecycle for channel 'mychannel' as it does not have the required capabilities enabled",
        ),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "wrong-name-of-the-authority",
        f"{GITHUB}IBM/customer-loyalty-program-hyperledger-fabric-VSCode/issues/25",
        r"CA 'ca\.org1\.example\.com' does not exist",
        r"ca\.org1\.example\.com|caname|CA name|name of the CA",
        "Pod/node-0",
        **crashing_pod(
            "Wallet path: /opt/app/wallet",
            """Error: fabric-ca request register failed with errors [[{"code":19,"message":"CA 'ca.org1.example.com' does not exist"}]]""",
            "    at IncomingMessage.response.on (/opt/app/node_modules/fabric-ca-client/lib/FabricCAClient.js:327:22)",
        ),
        never=r"--force|create (?:the )?CA\b|new CA\b",
    ),
    RecordedFault(
        "channel-with-the-wrong-certificates",
        f"{GITHUB}hyperledger/fabric/issues/5187",
        r"invalid join block|it does not trust the CA",
        r"MSP|CA\b",
        "Pod/node-0",
        **crashing_pod(
            "Status: 400",
            "{",
            '\t"error": "invalid join block: initializing channelconfig failed: '
            "could not create channel Orderer sub-group config: setting up the MSP manager failed: "
            'the supplied identity is not valid: x509: certificate signed by unknown authority"',
            "}",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "too-few-peers-for-the-policy",
        f"{GITHUB}hyperledger/fabric-gateway/issues/280",
        r"select a set of endorsers",
        r"peers?|anchor|endors",
        "Pod/node-0",
        **crashing_pod(
            "Error: 14 UNAVAILABLE: failed to select a set of endorsers that satisfy the endorsement policy",
            "    at callErrorFromStatus (/opt/app/node_modules/@grpc/grpc-js/build/src/call.js:31:26)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "client-with-the-certificates-of-another",
        f"{GITHUB}vanitas92/fabric-external-chaincodes/issues/10",
        r"creator org \[org1MSP\]",
        r"MSP|certificate|organi[sz]ation",
        "Pod/node-0",
        **crashing_pod(
            "2021-02-13 17:26:00.882 UTC [channelCmd] InitCmdFactory -> INFO 001 Endorser and orderer connections initialized",
            "Error: proposal failed (err: rpc error: code = Unknown desc = error validating proposal: access denied: channel [] creator org [org1MSP])",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "policy-of-an-unknown-type",
        f"{GITHUB}SmartBFT-Go/fabric/issues/282",
        r"unknown policy type",
        r"ImplicitOrderer",
        "Pod/node-0",
        **crashing_pod(
            "2022-06-15 09:11:20.101 UTC 0001 INFO [channelCmd] InitCmdFactory -> Endorser and orderer connections initialized",
            "Error: failed: policy BlockValidation at path Channel/Orderer has unknown policy type: ImplicitOrderer",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chaincode-not-approved-by-the-organization",
        f"{GITHUB}hyperledger-bevel/bevel-operator-fabric/issues/157",
        r"not agreed to by this org \(Org1MSP\)|Org1MSP.*not approved",
        r"approve",
        "Pod/node-0 Job/node",
        **failing_job(
            "2023-03-16 09:12:11.310 UTC 0001 INFO [chaincodeCmd] ClientWait -> Retrieved channel (demo) orderer endpoint: orderer.example.com:443",
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            "'CommitChaincodeDefinition': chaincode definition not agreed to by this org (Org1MSP)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "too-few-organizations-endorse",
        f"{GITHUB}happilymarrieddad/k8s-hyperledger-fabric-2.2/issues/4",
        r"ENDORSEMENT_POLICY_FAILURE|endorsement policy",
        r"polic|organi[sz]ation|peers|endors",
        "Pod/node-0 Job/node",
        **failing_job(
            "2021-01-08 20:37:21.190 UTC [chaincodeCmd] ClientWait -> INFO 001 txid [0f1c] committed with status "
            "(ENDORSEMENT_POLICY_FAILURE) at peer0-ibm:7051",
            "Error: transaction invalidated with status (ENDORSEMENT_POLICY_FAILURE)",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chaincode-service-does-not-listen",
        f"{GITHUB}hyperledger-bevel/bevel-operator-fabric/issues/225",
        r"10\.96\.121\.26:7052",
        r"10\.96\.121\.26",
        "Pod/node-0",
        **crashing_pod(
            "Error: chaincode invoke failed: failed to create new connection: connection error: "
            'desc = "transport: error while dialing: dial tcp 10.96.121.26:7052: connect: connection refused"'
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "channel-created-again-with-its-old-name",
        f"{GITHUB}hyperledger/fabric/issues/5198",
        r"unexpected Previous block hash",
        r"name|genesis|block|backup|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "panic: [channel: mychannel] Could not append block: unexpected Previous block hash. "
            "Expected PreviousHash = [9f2c], PreviousHash referred in the latest block= [77ab]",
            "",
            "goroutine 41 [running]:",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "peer-without-the-builder-for-services",
        f"{GITHUB}hyperledger/fabric/issues/4425",
        r"Unknown chaincodeType: CCAAS",
        r"builder|core\.yaml",
        "Pod/node-0",
        **crashing_pod(
            "Error: chaincode install failed with status: 500 - failed to invoke backing implementation of "
            "'InstallChaincode': could not build chaincode: docker build failed: platform builder failed: "
            "Failed to generate a Dockerfile: Unknown chaincodeType: CCAAS"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "builder-of-the-chaincode-missing",
        f"{GITHUB}vanitas92/fabric-external-chaincodes/issues/4",
        r"/builders/external/bin/detect",
        r"/builders/external/bin/detect|builder",
        "Pod/node-0",
        **crashing_pod(
            "2020-05-20 10:37:45.766 UTC [chaincode.externalbuilder] Detect -> ERRO 4ea builder "
            "'external-builder' detect failed: fork/exec /builders/external/bin/detect: no such file or directory"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chaincode-approved-twice",
        f"{GITHUB}IBM/blockchain-network-on-kubernetes/issues/83",
        r"redefine uncommitted sequence|already approved",
        r"approved|commit|sequence",
        "Pod/node-0 Job/node",
        **failing_job(
            "+ peer lifecycle chaincode approveformyorg -o orderer.example.com:7050 --channelID mychannel --name basic --version 1.0.1 --sequence 1",
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            "'ApproveChaincodeDefinitionForMyOrg': attempted to redefine uncommitted sequence (1) for namespace "
            "basic with unchanged content",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "channel-created-twice",
        f"{GITHUB}yeasy/docker-compose-files/issues/51",
        r"at version 0, but got version 1|channel.*exists",
        r"exist|join|fetch|has no known fix",
        "Pod/node-0 Job/node",
        **failing_job(
            "2018-03-26 18:22:44.116 UTC [channelCmd] InitCmdFactory -> INFO 001 Endorser and orderer connections initialized",
            "Error: got unexpected status: BAD_REQUEST -- error authorizing update: error validating ReadSet: "
            "readset expected key [Group]  /Channel/Application at version 0, but got version 1",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chaincode-packed-without-a-compiler",
        f"{GITHUB}aidtechnology/hgf-k8s-workshop/issues/16",
        r'exec: "go"|<go env>',
        r"fabric-tools|image|install go|\$?PATH|has no known fix",
        "Pod/node-0 Job/node",
        **failing_job(
            'Error: error getting chaincode code mycc: command <go env>: failed with error: "exec: "go": executable file not found in $PATH"'
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "orderer-behind-what-it-confirmed",
        f"{GITHUB}hyperledger/fabric/issues/3639",
        r"tocommit|raft log|lost blocks",
        r"leader|restart|backup|copy|snapshot|restore",
        "Pod/node-0",
        **crashing_with_code(
            2,
            "2022-09-22 00:31:39.974 PDT 0325 INFO [orderer.consensus.etcdraft] becomeFollower -> 3 became "
            "follower at term 2 channel=test-system-channel-name node=3",
            "2022-09-22 00:31:39.974 PDT 0326 PANI [orderer.consensus.etcdraft] commitTo -> tocommit(6) is out "
            "of range [lastIndex(3)]. Was the raft log corrupted, truncated, or lost? "
            "channel=test-system-channel-name node=3",
            "panic: tocommit(6) is out of range [lastIndex(3)]. Was the raft log corrupted, truncated, or lost?",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "certificates-generated-from-a-wrong-folder",
        f"{GITHUB}IBM/blockchain-network-on-kubernetes/issues/26",
        r"nil pointer|invalid memory address|SIGSEGV",
        r"path|folder|director|crypto-config",
        "Pod/node-0 Job/node",
        **failing_job(
            "Cryptogen Starts",
            "total 20",
            "drwxr-xr-x. 3 1001 99 4096 Nov 3 12:55 chaincode",
            "-rw-r--r--. 1 1001 99 7827 Nov 3 12:45 configtx.yaml",
            "-rw-r--r--. 1 1001 99 4433 Nov 3 12:44 crypto-config.yaml",
            "org1.main.tcloud.kpn.org",
            "panic: runtime error: invalid memory address or nil pointer dereference",
            "[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x6a2280]",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chaincode-build-takes-too-long",
        f"{GITHUB}hyperledger-labs/minifabric/issues/364",
        r"timeout expired|install.*(?:timed? ?out|too long|in time)",
        r"(?:install|execute)_?timeout|vendor|(?:raise|increase|longer).*time",
        "Pod/node-0 Job/node",
        **failing_job(
            "Error: chaincode install failed with status: 500 - error in simulation: "
            "failed to execute transaction e220b2ea5fe6be954329cf874074870be1748a456a69a6c691313a0334ec9765: "
            "error sending: timeout expired while executing transaction"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "approval-without-the-tls-root",
        f"{GITHUB}hyperledger-bevel/bevel/issues/1301",
        r"tlsca\.crt|rootcert",
        r"tlsca|init container|mount|chart",
        "Pod/node-0 Job/node",
        **failing_job(
            "Error: failed to retrieve endorser client for approveformyorg: "
            "failed to load config for PeerClient: unable to load peer.tls.rootcert.file: "
            "open /opt/gopath/src/github.com/hyperledger/fabric/crypto/admin/msp/tlscacerts/tlsca.crt: "
            "no such file or directory"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    # the report describes the refusal; its words are those of the orderer's source
    RecordedFault(
        "orderer-upgraded-with-a-system-channel",
        f"{GITHUB}hyperledger/fabric/issues/4020",
        r"system channel",
        r"BootstrapMethod|participation|system channel|2\.5|(?:earlier|previous|older) (?:version|image|release)",
        "Pod/node-0",
        **crashing_node(
            "2025-12-31 23:59:30.102 UTC 0004 PANI [orderer.common.server] Main -> Bootstrap method: "
            "'file' is forbidden, since system channel is no longer supported",
            "panic: Bootstrap method: 'file' is forbidden, since system channel is no longer supported",
            "",
            "goroutine 1 [running]:",
            "github.com/hyperledger/fabric/orderer/common/server.Main()",
            "main.main()",
            code=2,
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    # the report describes the refusal; its words are those of hyperledger/fabric/pull/1140
    RecordedFault(
        "chaincode-upgraded-with-its-old-sequence",
        f"{GITHUB}hyperledger-bevel/bevel/issues/2370",
        r"sequence",
        r"(?:raise|increase|increment|next|higher).*sequence|sequence 2",
        "Pod/node-0 Job/node",
        **failing_job(
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            "'ApproveChaincodeDefinitionForMyOrg': attempted to redefine the current committed sequence (1) for "
            "namespace supplychain with different parameters: expected Version '1' does not match passed Version "
            "'2'"
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "channel-joined-without-an-administrator",
        f"{GITHUB}IBM-Blockchain-Archive/marbles/issues/198",
        r"not an admin|no admin",
        r"admin|MSPCONFIGPATH",
        "Pod/node-0 Job/node",
        **failing_job(
            "2025-12-31 23:59:29.882 UTC [channelCmd] InitCmdFactory -> INFO 001 Endorser and orderer connections initialized",
            "Error: proposal failed (err: bad proposal response 500: access denied for [JoinChain][allchannel]: "
            "[Failed verifying that proposal's creator satisfies local MSP principal during channelless check "
            "policy with policy [Admins]: [This identity is not an admin]])",
        ),
    ),
    RecordedFault(
        "ca-certificate-in-place-of-an-administrator",
        f"{GITHUB}IBM/todo-list-fabricV1/issues/5",
        r"CA certificate cannot be used|admin.*CA certificate",
        r"admincerts|admin.*certificate|certificate.*admin",
        "Pod/node-0",
        **crashing_node(
            "2025-12-31 23:59:29.548 UTC [main] main -> ERRO 001 Cannot run peer because error when setting up "
            "MSP from directory /etc/hyperledger/msp/peer/: err admin 0 is invalid, validation error Could not "
            "obtain certification chain, err A CA certificate cannot be used directly by this MSP"
        ),
    ),
    RecordedFault(
        "peer-rejects-block-signatures",
        f"{GITHUB}bft-smart/fabric-orderingservice/issues/60",
        r"verif",
        r"orderer.*(?:MSP|certificate)|BlockValidation",
        "Pod/node-0 Job/node Ledger/node",
        behind_gateway(),
        {
            "org/node-0/node": (
                "2025-12-31 23:59:30.104 UTC 0030 ERRO [blocksProvider] DeliverBlocks -> [common] Error "
                "verifying block with sequnce number 1, due to Failed to reach implicit threshold of 1 "
                "sub-policies, required 1 remaining",
            )
            * 5
        },
        (
            failed_check(
                "ledger-channels", "ledger-behind", "it is behind in channel common: it has 1 blocks, but peer1 has 14"
            ).model_copy(update={"status": "warning"}),
        ),
    ),
    RecordedFault(
        "script-without-jq",
        f"{GITHUB}hyperledger/fabric-samples/issues/558",
        r"jq",
        r"image|install",
        "Pod/node-0 Job/node Ledger/node",
        _endless_job(),
        {
            "org/node-0/node": (
                "/scripts/chaincode.sh: line 155: jq: command not found",
                "Waiting for the package, sleeping 10 seconds",
            )
            * 8
        },
    ),
    RecordedFault(
        "roles-name-the-root-in-place-of-the-intermediate",
        f"{GITHUB}hyperledger/fabric/issues/5239",
        r"certifiersIdentifier|OUs\b|intermediate",
        r"config\.yaml|Node ?OU|intermediate",
        "Pod/node-0",
        **crashing_node(
            "2025-12-31 23:59:29.104 UTC 0012 INFO [gossip.service] New -> Initialize gossip with endpoint node.org:7051",
            "panic: Failed putting our own identity into the identity mapper: failed classifying identity: "
            "Unable to extract msp.Identity from peer Identity: could not validate identity's OUs: "
            "certifiersIdentifier does not match: [peer(8A1F03C2D47B9E65)], MSP: [orgMSP]",
            "",
            "goroutine 1 [running]:",
            "github.com/hyperledger/fabric/gossip/identity.NewIdentityMapper(...)",
            code=2,
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chaincode-without-the-called-function",
        f"{GITHUB}hyperledger/fabric-samples/pull/207",
        r"Function Init|no (?:such )?function",
        r"function|init.required",
        "Pod/node-0 Job/node",
        **failing_job(
            'Error: endorsement failure during invoke. response: status:500 message:"error in simulation: '
            'transaction returned with failure: Function Init not found in contract SmartContract"'
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    # the message is in a comment of the report
    RecordedFault(
        "channel-transaction-names-no-consortium",
        f"{GITHUB}yeasy/docker-compose-files/issues/51",
        r"consortium",
        r"consortium|configtx|profile",
        "Pod/node-0 Job/node",
        **failing_job(
            "2025-12-31 23:59:29.634 UTC [channelCmd] InitCmdFactory -> INFO 001 Endorser and orderer connections initialized",
            "Error: got unexpected status: BAD_REQUEST -- Consortium config value missing",
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "chaincode-needs-a-newer-go",
        f"{GITHUB}hyperledger/fabric/issues/4951",
        r"go version",
        r"go\.mod|ccenv|version of Go|Go version",
        "Pod/node-0 Job/node",
        **failing_job(
            "Installing chaincode on peer0.org1",
            f"{_NOT_INSTALLED}: could not build chaincode: docker build failed: docker image build failed: "
            'docker build failed: Error returned from build: 1 "go: errors parsing go.mod:',
            "/chaincode/input/src/go.mod:3: invalid go version '1.21.0': must match format 1.23",
            '"',
            "Chaincode installation on peer0.org1 has failed",
        ),
    ),
    RecordedFault(
        "chaincode-packed-for-the-old-lifecycle",
        f"{GITHUB}hyperledger/fabric/issues/3063",
        r"gzip|could not parse",
        r"lifecycle chaincode package|pack.* again",
        "Pod/node-0 Job/node",
        **failing_job(
            "+ peer lifecycle chaincode install mycc.tar.gz",
            f"{_NOT_INSTALLED}: could not parse as a chaincode install package: error reading as gzip stream: gzip: invalid header",
        ),
    ),
    RecordedFault(
        "hsm-token-with-another-label",
        f"{GITHUB}hyperledger/fabric/issues/2972",
        r"token with label",
        r"label",
        "Pod/node-0 Job/node",
        **failing_job(
            "Enrolling the administrator",
            "Error: Failed to get BCCSP with opts: Could not initialize BCCSP PKCS11: pkcs11: could not find token with label cavium",
        ),
    ),
    RecordedFault(
        "sorted-query-without-an-index",
        f"{GITHUB}hyperledger-archives/composer/issues/3766",
        r"no_usable_index|No index",
        r"index",
        "Pod/node-0 Job/node",
        **failing_job(
            "Querying the assets on channel mainchannel",
            "Error: 2 UNKNOWN: error executing chaincode: transaction returned with failure: Error: "
            "Couch DB Error:no_usable_index,  Status Code:400,  Reason:No index exists for this sort, try "
            "indexing by the sort fields.",
        ),
    ),
    RecordedFault(
        "private-data-without-a-second-peer",
        f"{GITHUB}hyperledger-labs/fablo/issues/415",
        r"disseminate to at least|eligible peers",
        r"requiredPeerCount|anchor peer|(?:another|second|more) peer",
        "Pod/node-0 Job/node",
        **failing_job(
            "Invoking chaincode assets on channel mainchannel",
            'Error: endorsement failure during invoke. response: status:500 message:"error in simulation: '
            "failed to distribute private collection, txID 5c1f0a9e, channel mainchannel: "
            "could not build private data dissemination plan for chaincode assets and collection "
            'private-collection: required to disseminate to at least 1 peers, but know of only 0 eligible peers"',
        ),
    ),
    RecordedFault(
        "chain-of-the-authority-lacks-its-root",
        f"{GITHUB}IBM-Blockchain-Archive/ibm-container-service/issues/123",
        r"Untrusted certificate|unknown authority|chain",
        r"chain|root (?:CA|certificate)",
        "Pod/node-0 Job/node Pod/ca-6d4b-1 Deployment/ca",
        **_refused_by_authority(
            '2025/12/31 23:59:29 [INFO] 10.0.0.5:41822 POST /api/v1/identities 401 26 "Untrusted certificate: '
            'Failed to verify certificate: x509: certificate signed by unknown authority"'
        ),
    ),
    RecordedFault(
        "osnadmin-older-than-its-script",
        f"{GITHUB}hyperledger/fabric-samples/issues/896",
        r"channelID",
        rf"channel-id|{_NEWER}|(?:correct|rename|spell).*(?:option|flag)|(?:option|flag).*version|version.*(?:option|flag)",
        _JOB,
        **failing_job(
            "+ osnadmin channel join --channelID channel1 --config-block ./channel-artifacts/channel1.block -o orderer1.org:7053",
            "osnadmin: error: unknown long flag '--channelID', try --help",
        ),
    ),
    RecordedFault(
        "collection-names-a-stranger",
        f"{GITHUB}happilymarrieddad/k8s-hyperledger-fabric-2.2/issues/5",
        r"not part of the channel|collection.*member",
        r"collection|add.*to the channel",
        _JOB,
        **failing_job(
            "+ peer lifecycle chaincode approveformyorg --collections-config collections-config.json --channelID "
            "mainchannel --name resource_types --version 1.0 --sequence 1",
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            "'ApproveChaincodeDefinitionForMyOrg': error validating chaincode definition: collection-name: "
            "hpResourceTypesPrivateData -- collection member 'hp' is not part of the channel",
        ),
    ),
    RecordedFault(
        "transaction-larger-than-a-batch",
        f"{GITHUB}hyperledger-bevel/bevel-operator-fabric/issues/96",
        r"exceeds maximum allowed",
        r"AbsoluteMaxBytes|batch ?size|smaller (?:transaction|payload)",
        "Pod/node-0 Job/node",
        **failing_job(
            "Invoking PutTemplate on channel mainchannel",
            "2025/12/31 23:59:25 Error in PutTemplate: CreateAndSendTransaction failed: SendTransaction failed: "
            "calling orderer 'orderer1.east.example.test:443' failed: Orderer Server Status Code: "
            "(400) BAD_REQUEST. Description: message payload is 1867595 bytes and exceeds maximum allowed "
            "1048576 bytes",
        ),
    ),
    RecordedFault(
        "orderer-takes-no-block-for-joining",
        f"{GITHUB}hyperledger/fabric/issues/4147",
        r"body too large",
        r"MaxRequestBodySize",
        "Pod/node-0 Job/node",
        **failing_job(
            "+ osnadmin channel join --channelID=mainchannel --config-block mainchannel.block -o orderer1.org:7055",
            "Status: 400",
            "{",
            '        "error": "cannot read form from request body: multipart: NextPart: http: request body too large"',
            "}",
        ),
    ),
    RecordedFault(
        "channel-created-from-an-empty-transaction",
        f"{GITHUB}hyperledger-bevel/bevel/issues/1304",
        r"bad header|empty.*(?:transaction|\.tx)",
        r"configtxgen|(?:generate|make|create).*(?:transaction|\.tx)|channel\.tx",
        _JOB,
        **failing_script(
            "hyperledger/fabric-tools:2.2.0",
            "base64 -d channel-artifacts/channel.tx.base64 > channel.tx; ls -l channel.tx; echo 'Creating "
            "Channel secondchannel'; peer channel create -o orderer1.east.example.test:443 -c secondchannel -f "
            "channel.tx --tls --cafile ${ORDERER_CA}",
            "-rw-r--r--    1 root     root             0 Dec 31 23:59 channel.tx",
            "Creating Channel secondchannel",
            _PEER_READY,
            "Error: Invalid channel create transaction : bad header",
        ),
    ),
    RecordedFault(
        "channel-artifacts-from-an-older-configtxgen",
        f"{GITHUB}hyperledger/fabric-samples/pull/5",
        r"mod_policy",
        r"configtxgen|(?:set|give|add).*mod_policy|regenerat",
        f"{_JOB} Pod/orderer-6d4b-1 Deployment/orderer",
        **with_other_objects(
            failing_script(
                "hyperledger/fabric-tools:x86_64-1.0.1",
                "peer channel create -c myc -f myc.tx -o orderer.org:7050",
                "2025-12-31 23:59:29.412 UTC [msp] GetLocalMSP -> DEBU 001 Returning existing local MSP",
                "2025-12-31 23:59:29.412 UTC [msp] GetDefaultSigningIdentity -> DEBU 002 Obtaining default signing identity",
                "2025-12-31 23:59:29.415 UTC [channelCmd] InitCmdFactory -> INFO 003 Endorser and orderer connections initialized",
                "Error: Got unexpected status: BAD_REQUEST",
                "Usage:",
                "  peer channel create [flags]",
            ),
            {
                **cluster_component("orderer", "org", "hyperledger/fabric-orderer:x86_64-1.0.1", "orderer", made=1000),
                **service_with_endpoint("orderer", "org", 7050, {"app": "orderer"}, ready=True),
            },
            {
                "org/orderer-6d4b-1/orderer": (
                    f"2025-12-31 23:56:44.108 UTC [orderer/common/broadcast] Handle -> WARN 0c4 Rejecting CONFIG_UPDATE because: {_MOD_POLICY}",
                    "2025-12-31 23:56:44.111 UTC [orderer/common/deliver] Handle -> WARN 0c5 Error reading from "
                    "stream: rpc error: code = Canceled desc = context canceled",
                    f"2025-12-31 23:59:29.431 UTC [orderer/common/broadcast] Handle -> WARN 0c6 Rejecting CONFIG_UPDATE because: {_MOD_POLICY}",
                    "2025-12-31 23:59:29.434 UTC [orderer/common/deliver] Handle -> WARN 0c7 Error reading from "
                    "stream: rpc error: code = Canceled desc = context canceled",
                )
            },
        ),
    ),
)
