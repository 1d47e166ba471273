"""Log lines of Fabric's containers that name a cause, with their sources."""

from __future__ import annotations

import re

from bevel_tui.platforms.common.log_pattern import LogPattern, ServerReason, log_pattern
from bevel_tui.platforms.fabric.expected.pods import BEHIND


def _ca_answer(status: int, reason: str, remedy: str = "") -> ServerReason:
    """The line of a request that the CA has rejected [Fabric CA: lib/serverendpoint.go]."""
    return ServerReason(re.compile(rf'\b[A-Z]{{3,6}} /\S* {status} \d+ "(?P<reason>{reason}.*)"'), remedy)


#: [Fabric CA: lib/serverrequestcontext.go, lib/server/user/user.go]
_AUTHENTICATION = (
    _ca_answer(
        401,
        "Login failure: .*Password mismatch",
        "The CA keeps the password with which a user was first registered. Restore that password in the release values. "
        "If the namespace has the Secret fabric-passwords, delete the CA's pod instead: it reads that Secret when it starts.",
    ),
    _ca_answer(
        401,
        "Failed to get user",
        "The CA does not know this user. Check the user's name and the CA's address. If the CA has lost its database, "
        "restore its volume from a backup (bevel-tui restore).",
    ),
    _ca_answer(
        401,
        "Untrusted certificate: .*unknown authority",
        "Check that the client uses a certificate from this CA, and that the CA's chain file contains all certificates "
        "up to the root. If the CA's own certificate was replaced, restore the previous one from a backup.",
    ),
    _ca_answer(401, ""),
)
_AUTHORIZATION = (_ca_answer(403, ""), _ca_answer(401, "Untrusted certificate"))
#: [Fabric: common/policies/policy.go]
_INVALID_IDENTITY = (ServerReason(re.compile(r'invalid identity error="(?P<reason>(?:[^"\\]|\\.)*)"')),)

#: "Bevel: X" is a template of Bevel v1.3.0 below platforms/
PATTERNS: tuple[LogPattern, ...] = (
    # go.etcd.io/etcd/raft: log.go commitTo
    log_pattern(
        "FAB-RAFT",
        BEHIND,
        "it has lost blocks that the Raft leader expects",
        "Deploy again: the other orderers are then restarted, one at a time, and this orderer fetches the blocks. To "
        "do this manually, delete the pods of the other orderers one at a time. Wait until each orderer is running "
        "again before you delete the next pod.",
    ),
    # Fabric: msp/configbuilder.go readPemFile; msp/mspimpl.go "Setup error: nil conf reference"
    log_pattern(
        "FAB-MSP",
        r"no pem content for file|Setup error: nil conf reference",
        "its certificate is empty or unreadable",
        "Check the Secrets `<release>-msp` and `<release>-tls` (or, if you use Vault, the entries with the same "
        "names). If they contain certificates, check their PEM format and the MSP path. If one is empty and the node "
        "has run before, restore it from a backup. If the node has never run, its CA or Vault did not respond in time: "
        "delete the empty Secret or entry and the Job `<release>-certs-job`, then deploy again.",
    ),
    # Fabric CA: lib/caerrors/servererror.go ErrAuthorizationFailure (71); lib/server/user: hf.Registrar attributes
    log_pattern(
        "FAB-ENROL",
        r"Error Code: 71 - Authorization failure|code: 71, message: 'Authorization failure'",
        "the CA rejects its request (authorization failure)",
        "Read the CA's log: the line for this request (status 403) has the reason, which the client is not told. If "
        "removal is disabled, allow it in the CA's configuration (cfg.affiliations.allowremove or "
        "cfg.identities.allowremove). If a registration was rejected, the registrar needs the attribute "
        "hf.Registrar.Roles for the identity type that it registers, and the new user's affiliation must exist in the "
        "CA under the registrar's affiliation (fabric-ca-client affiliation list).",
        reasons=_AUTHORIZATION,
    ),
    # Fabric CA: lib/caerrors/servererror.go ErrAuthenticationFailure (20)
    log_pattern(
        "FAB-ENROL",
        r"Error Code: \d+ - Authentication failure|code: \d+, message: 'Authentication failure'|\bcode\W+20\W+message\W+Authorization failure",
        "the CA rejects its password or certificate",
        "The CA's log shows whether the user is unknown or locked, has a wrong password, or has a certificate that the "
        "CA does not trust. For a wrong password, restore the user's first password in the release values. If the CA "
        "has lost its database, restore its volume from a backup (bevel-tui restore).",
        reasons=_AUTHENTICATION,
    ),
    # Fabric: common/ledger/blkstorage: the index is older than the block files, or a full disk truncated it
    log_pattern(
        "DATA-BROKEN",
        r"ledger: error decoding the block number|unexpected end of (?:blockfile|block file)",
        "its ledger index or a block file is corrupted",
        "Make a copy of the volume first. Then rename the ledger's `index` folder, so that the node rebuilds the index "
        "from its blocks. If the blocks are also corrupted, restore a backup.",
    ),
    # Fabric: core/ledger/kvledger/txmgmt/statedb/statecouchdb/couchdb.go handleRequest
    log_pattern(
        "FAB-COUCHDB",
        r"handling CouchDB request.*(?:unauthorized|Status Code:401)",
        "CouchDB rejects its username or password",
        "Compare the peer's CouchDB username and password with those in CouchDB's Secret. CouchDB keeps the password "
        "that was set when it first started. If it was changed, restore that password in the Secret and in the peer's "
        "release values. If the namespace has the Secret fabric-passwords, delete the peer's pod instead.",
    ),
    # Bevel: hyperledger-fabric/charts/fabric-catools/templates/job.yaml
    log_pattern(
        "FAB-CA",
        r"CA certs not found in (?:Vault|Kubernetes secret)",
        "it cannot find the CA's certificate",
        "Check the CA's pod. If it is not ready, wait for the organization's CA to start, or repair the CA. If it is "
        "ready, check the Secret or Vault path that the Job reads.",
    ),
    # Bevel: hyperledger-fabric/charts/fabric-genesis/templates/job.yaml (with its spelling)
    log_pattern(
        "FAB-GENESIS",
        r"Certficates absent in kuberenetes secrets|MSP Config absent in Kuberenetes",
        "a member's certificates are missing",
        "Find the member in the preceding lines of the Job's log. If it is deployed, check its certificate Job, and "
        "that its files were handed over. Otherwise, deploy the peers and orderers of every member first.",
    ),
    # Fabric: internal/peer/channel (deliver client), core/comm "context deadline exceeded"
    log_pattern(
        "FAB-ORDERER",
        r"failed to create deliver client.*?(?: at | to )(?P<address>[\w.-]+:\d+).*(?:context deadline exceeded|"
        r"connection error(?!.*handshake failed: tls:))|failed to create deliver client.*(?:context deadline exceeded|"
        r"connection error(?!.*handshake failed: tls:))",
        "the orderer cannot be reached",
        "Review the check results for the orderer's address. If it can be reached, check the client's TLS options and the orderer's TLS CA certificate.",
        passes=True,
    ),
    # Fabric: internal/peer/channel/join.go GBFileNotFoundErr
    log_pattern(
        "FAB-BLOCK",
        r"genesis block file not found|can't read the block",
        "the channel's block could not be fetched",
        "NOT_FOUND means that the channel does not exist on this orderer: create the channel. FORBIDDEN means that its "
        "policies reject the identity. SERVICE_UNAVAILABLE means that the orderers have no leader. Without a status, "
        "check the block's path and the orderer's TLS certificate.",
    ),
    # Fabric: common/policies, policies for those who read or send
    log_pattern(
        "FAB-POLICY",
        r"requires \d+ of the '(?P<other>Readers|Writers)' sub-policies",
        "the channel's policies reject its identity",
        "Read the orderer's or peer's log at this request: it shows whether the certificate has expired, has the wrong "
        "OU or is unknown. If it is unknown, use an identity from an organization that belongs to the channel. Specify "
        "the identity's certificate and the MSP ID that the channel lists for that organization.",
        reasons=_INVALID_IDENTITY,
    ),
    # Fabric: core/committer/txvalidator. Peers endorse a transaction, so signatures of administrators do not help
    log_pattern(
        "FAB-POLICY",
        r"requires \d+ of the '(?:Lifecycle)?Endorsement' sub-policies",
        "a transaction does not satisfy the endorsement policy",
        "Send the transaction to peers from as many organizations as the policy requires (--peerAddresses). If it "
        "already goes to these peers, check that each organization has an Endorsement policy in the channel, and that "
        "its peers' certificates have the role (OU) that this policy names.",
    ),
    # Fabric: common/policies, "implicit policy evaluation failed"
    log_pattern(
        "FAB-POLICY",
        r"implicit policy evaluation failed|policy for \[Group\].* not satisfied",
        "the channel's policies reject its update",
        "Read the orderer's log at this request: an `invalid identity` warning shows why a signature did not count. If "
        "there is none, the update must be signed by administrators from as many organizations as the policy requires. "
        "The preset and the channel must have the same MSP IDs.",
        reasons=_INVALID_IDENTITY,
    ),
    # Bevel: fabric-peernode, fabric-orderernode templates/node-statefulset.yaml, fabric-cli templates/deployment.yaml
    log_pattern(
        "FAB-CERTS",
        r"Retry attempted .* times, (?:The )?(?:peer|orderer) certificates have not been obtained",
        "it never received its certificates",
        "Check the log of the certificate Job in the same release.",
    ),
)
