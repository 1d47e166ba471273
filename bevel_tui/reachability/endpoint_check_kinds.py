"""The kinds of check about the edges from a gateway to the ledger, with every way in which they can be wrong."""

from __future__ import annotations

from bevel_tui.reachability.check_kind import CheckKind, Failure

CLUSTER_API = CheckKind(
    "cluster-api",
    "Can bevel-tui read from the cluster?",
    "a kubeconfig context",
    "The error from the API server, or from the connection to it. The check is shown only if it fails. "
    "The cluster's public addresses are still checked, but any failures are reported as warnings.",
    "The cluster's gateway and certificates cannot be read.",
    failures=(
        Failure("cluster-cluster-unreachable", "The API server is not responding."),
        Failure("cluster-access-denied", "The API server rejects the credentials, or you do not have read permission."),
        Failure("cluster-context-unknown", "The context does not exist in the kubeconfig."),
        Failure("cluster-kubeconfig-unreadable", "The kubeconfig cannot be read."),
    ),
)

GATEWAY_KINDS: tuple[CheckKind, ...] = (
    CheckKind(
        "lb-address",
        "Does the cluster's gateway have an address?",
        "the gateway's Service",
        "The IP addresses, or the load balancer's host name, in the Service's status.",
        "No load balancer was created for the Service, because the cluster has no load balancer controller or a quota is exhausted.",
        failures=(
            Failure("lb-no-service", "The gateway's Service does not exist."),
            Failure("lb-no-address", "The Service has no address."),
        ),
    ),
    CheckKind(
        "port-on-service",
        "Does the gateway's Service expose the port that an endpoint needs?",
        "the gateway's Service and the port",
        "The Service's ports.",
        "The gateway was installed with different ports. Deploy again to add the missing ports.",
        failures=(Failure("port-missing", "The Service has no such port."),),
    ),
)

_CERTIFICATE = (
    Failure("tls-default-certificate", "The gateway uses its default certificate, because no route matches the host."),
    Failure("tls-other-ca", "The certificate was not issued by the organization's CA."),
    Failure("tls-wrong-name", "The certificate was issued for a different host name."),
    Failure("tls-expired", "The certificate has expired."),
)

CONNECTION_KINDS: tuple[CheckKind, ...] = (
    CheckKind(
        "tcp-connect",
        "Does the address accept connections on the port?",
        "an address and a port; each pair is checked once per cluster",
        "The destination address and the time taken to connect. If a name resolves to several addresses, each address is tried separately.",
        "If the connection is refused, no program is listening on the port. If it times out, a firewall or security group is blocking it.",
        ("port-on-service", "dns-address"),
        failures=(
            Failure("tcp-refused", "The connection is refused because no program is listening on the port."),
            Failure("tcp-timeout", "The connection times out because a firewall is dropping the packets."),
            Failure("tcp-unreachable", "There is no network route to the address."),
            Failure("tcp-only-inside", "This machine can neither resolve the name nor connect, so only pods test it."),
        ),
    ),
    CheckKind(
        "tcp-choice",
        "Which of several addresses does a client use?",
        "a host and a port; only for names with several addresses",
        "The result of each connection attempt, in the order defined by RFC 8305 (happy eyeballs). Subsequent "
        "checks use the address that connects first.",
        "This check never fails. The `tcp-connect` check reports addresses that do not respond.",
        ("dns-address",),
    ),
    CheckKind(
        "tls-handshake",
        "Does the host present the right certificate?",
        "a host and a port",
        "The TLS version, the ALPN protocol, and the certificate's subject, issuer, names, expiration date and fingerprint. The certificate must chain to the "
        "organization's own CA certificate, which is read from the organization's cluster. "
        "An unverified certificate is never accepted. If verification fails, a second handshake is performed "
        "only to report which certificate the server presented.",
        "The gateway uses its default certificate because no route matches the host; the certificate has "
        "expired, or was issued by a different CA or for a different host name; or the connection is closed "
        "because the component is not ready.",
        ("tcp-connect",),
        failures=(
            *_CERTIFICATE,
            Failure("tls-trust", "The CA certificate used for verification cannot be read, or is invalid."),
            Failure("tls-closed", "The connection is closed during the handshake, because the component is not ready."),
            Failure("tls-timeout", "The handshake times out."),
            Failure("tls-tls", "The handshake fails, or the server does not use TLS."),
            Failure("tls-old-protocol", "The server does not support TLS 1.2 or newer."),
            Failure("tls-refused", "The connection is refused, although an earlier connection was accepted."),
            Failure("tls-unreachable", "The address is no longer reachable."),
            Failure("tls-expires-soon", "Warning: the certificate expires within 30 days."),
        ),
    ),
)

LEDGER_KINDS: tuple[CheckKind, ...] = (
    CheckKind(
        "protocol",
        "Is the ledger responding?",
        "an endpoint",
        "JSON-RPC: chain ID, block number and genesis block. WebSocket: the upgrade. Fabric operations: /healthz. Fabric CA: "
        "/cainfo. Fabric gRPC: the health call (grpc.health.v1), or an HTTP/2 connection if the health service "
        "is not available. Tessera: /upcheck. Corda network map: /network-map; doorman: any response. Raw TCP "
        "(RLPx, Corda's p2p): the connection stays open. Indy: ZeroMQ's greeting.",
        "The gateway has no route for the host (HTTP 404), the component is not responding (HTTP 502 to 504), or another program is responding instead.",
        ("tls-handshake", "tcp-connect"),
        failures=(
            Failure("protocol-route", "The gateway has no route for the host (HTTP 404)."),
            Failure("protocol-backend", "The gateway has a route, but the component is not responding."),
            Failure("protocol-closed", "The connection is closed without a response."),
            Failure("protocol-timeout", "The request times out."),
            Failure(
                "protocol-answer", "The response does not come from this component, or the component reports a problem."
            ),
            Failure("protocol-tls", "The TLS connection is dropped."),
            Failure("protocol-old-protocol", "The server does not support TLS 1.2 or newer."),
            Failure("protocol-refused", "The connection is refused, although an earlier connection was accepted."),
            Failure("protocol-unreachable", "The address is no longer reachable."),
            Failure("protocol-trust", "The CA certificate used for verification is invalid."),
            *(Failure(one.code.replace("tls-", "protocol-"), one.meaning) for one in _CERTIFICATE),
        ),
    ),
    CheckKind(
        "ledger-agrees",
        "Do all nodes have the same ledger?",
        "the Ethereum nodes in a cluster",
        "Each node's chain ID and genesis block hash, compared with the values on the majority of nodes.",
        "A node was started with a different genesis, so it can never join the network.",
        ("protocol",),
        failures=(
            Failure("ledger-other-genesis", "A node has a different genesis block."),
            Failure("ledger-other-chain", "A node has a different chain ID."),
        ),
    ),
    CheckKind(
        "ledger-blocks",
        "Do all nodes have the same recent blocks?",
        "the Ethereum nodes in a cluster",
        "Hashes of each node's latest blocks, compared across all nodes in all clusters.",
        "A node lost its connections, or some validators continued to create blocks while isolated from the others.",
        ("protocol",),
        failures=(
            Failure("ledger-fork", "A node has a different block than the majority of nodes at the same height."),
            Failure("ledger-behind", "Warning: a node is missing blocks that other nodes have had for some time."),
        ),
    ),
    CheckKind(
        "ledger-channels",
        "Do all peers have the same channels, and do the channels accept transactions?",
        "the peers and orderers in a cluster",
        "Metrics from the nodes' operations services: each peer's block height, and for each orderer, whether it "
        "is the leader and how many orderers are active. "
        "Nodes installed by bevel-tui 0.1.0 do not expose metrics.",
        "An orderer has stopped or cannot reach the others, or a peer is not receiving blocks.",
        ("protocol",),
        failures=(
            Failure("ledger-behind", "Warning: a peer is missing blocks that other nodes have had for some time."),
            Failure("ledger-missing-peers", "Warning: a peer is not connected to all other peers of its organization."),
            Failure(
                "ledger-no-quorum",
                "At least half of a channel's orderers are inactive. The channel cannot accept transactions.",
            ),
            Failure("ledger-no-leader", "A channel's orderers have no leader. The channel cannot accept transactions."),
            Failure(
                "ledger-stopped-consenter", "Warning: some orderers are inactive, but the rest still form a quorum."
            ),
        ),
    ),
    CheckKind(
        "ledger-organizations",
        "Does each deployed organization have its own keys, so that a deployment would be accepted?",
        "an organization in the network's record",
        "What `deploy` would refuse, and where. The check is shown only if it fails.",
        "The namespace or its contents were deleted. Restore the backup, because the ledger does not accept new keys.",
        failures=(
            Failure(
                "ledger-lost-organization",
                "The releases and keys, a key, the genesis or the volumes of the validators are missing.",
            ),
            Failure("ledger-other-keys", "The keys or volumes belong to another ledger or network."),
            Failure("ledger-other-cluster", "A context leads to another cluster, or a cluster has another name."),
            Failure("ledger-interrupted-backup", "A backup or restore was interrupted."),
            Failure("ledger-refused-genesis", "No node can start with the genesis."),
        ),
    ),
    CheckKind(
        "ledger-members",
        "Does the network map list every node and the notary?",
        "a Corda network map",
        "The number of nodes in the map, and the number in the preset.",
        "A node has not registered or cannot reach the network map, so other nodes cannot find it.",
        ("protocol",),
        failures=(
            Failure(
                "ledger-unlisted",
                "A node is missing from the network map, or the network parameters do not list a notary.",
            ),
        ),
    ),
    CheckKind(
        "ledger-finality",
        "Are new blocks finalized on every node?",
        "the Substrate nodes in a cluster; a pod in the cluster runs the check",
        "The number and age of the latest finalized block on each node, and the chain's first block.",
        "Too few validators are running or connected, or a node is not receiving blocks.",
        ("protocol",),
        failures=(
            Failure("ledger-other-genesis", "A node has a different first block."),
            Failure("ledger-halted", "No node has a block that was finalized in the last 90 s."),
            Failure("ledger-behind", "Warning: a node is missing blocks that other nodes have had for some time."),
        ),
    ),
    CheckKind(
        "ledger-transaction",
        "Does a transaction reach all clusters?",
        "the network; only in `check --transaction` and at the end of its first deployment",
        "The transaction, and the block that contains it in each cluster. If no transaction can be sent, the check is skipped and shows the reason.",
        "No blocks are being created, or a node is not receiving them.",
        ("protocol",),
        failures=(
            Failure("ledger-refused-transaction", "The ledger does not accept the transaction."),
            Failure("ledger-lost-transaction", "A node does not receive the transaction before the timeout."),
        ),
    ),
    CheckKind(
        "ledger-managers",
        "Are the private transaction managers connected?",
        "the Tessera nodes in a cluster; a pod in the cluster runs the check",
        "The public keys of each manager, and the keys of the managers that it is connected to.",
        "A manager has stopped, or cannot reach the other managers' addresses.",
        ("protocol",),
        failures=(
            Failure(
                "ledger-silent-manager",
                "The manager is not responding. If NetworkPolicies restrict pod traffic, the result is a warning.",
            ),
            Failure("ledger-unknown-manager", "The manager does not have another manager's address."),
        ),
    ),
    CheckKind(
        "ledger-private-transaction",
        "Can two organizations exchange a transaction that others cannot read?",
        "a network with Tessera; only in `check --transaction` and at the end of its first deployment",
        "The transaction, the block that contains it on the sender's and recipient's nodes, and the response "
        "that a third organization receives. If no transaction can be sent, the check is skipped and shows the "
        "reason.",
        "The transaction managers cannot reach each other, or do not have each other's addresses.",
        ("ledger-managers",),
        failures=(
            Failure(
                "ledger-refused-private", "The sender's node or transaction manager does not accept the transaction."
            ),
            Failure(
                "ledger-lost-private", "The sender or the recipient cannot read the transaction before the timeout."
            ),
            Failure("ledger-leaked-private", "An organization that is not a recipient can read the transaction."),
        ),
    ),
    CheckKind(
        "ledger-works",
        "Is the ledger working, and which nodes are participating?",
        "the network; once, after all other checks",
        "The ledger state that all nodes share, or the main cause of the failures.",
        "Fix the reported cause first.",
        ("protocol",),
        failures=(
            Failure(
                "ledger-not-everywhere",
                "Some nodes are not participating in the ledger. If the ledger is still working, the result is a warning.",
            ),
        ),
    ),
    CheckKind(
        "ledger-peers",
        "Does the node have peers?",
        "an Ethereum node's RPC",
        "`net_peerCount`, and the number of other nodes in the network.",
        "The node cannot reach the other nodes' p2p ports, or does not have their addresses.",
        ("protocol",),
        failures=(
            Failure("ledger-no-peers", "The node has no peers."),
            Failure("ledger-few-peers", "Warning: the node is connected to no more than half of the other nodes."),
            Failure("ledger-answer", "The node does not return its peer count."),
            Failure("ledger-timeout", "The request times out."),
            Failure("ledger-closed", "The connection is closed without a response."),
            Failure("ledger-backend", "The component behind the route is no longer responding."),
            Failure("ledger-route", "The route was deleted."),
            Failure("ledger-refused", "The connection is refused, although an earlier connection was accepted."),
            Failure("ledger-unreachable", "The address is no longer reachable."),
        ),
    ),
    CheckKind(
        "ledger-mesh",
        "Is each node connected to the others?",
        "an Ethereum node's RPC; or all nodes in a cluster, if no connection is missing",
        "`admin_peers` from the node, and `admin_nodeInfo` from all nodes. Closed nodes answer only a pod in their cluster.",
        "Two nodes cannot reach each other's p2p ports, or do not have each other's addresses. "
        "The result is a warning, because blocks can still arrive through other nodes. "
        "A node that is connected to most other nodes passes the check.",
        ("protocol", "ledger-peers"),
        failures=(Failure("ledger-missing-peers", "Warning: the node is not connected to the listed nodes."),),
    ),
    CheckKind(
        "ledger-grows",
        "Is the network creating blocks?",
        "an Ethereum node's RPC",
        "The results of two `eth_blockNumber` calls, up to two block periods plus one second apart. "
        "This check does not run for GoQuorum with Raft, which creates blocks only when there are transactions.",
        "Too few validators are running, or they cannot reach each other.",
        ("protocol",),
        failures=(
            Failure("ledger-halted", "No new block was created. This check can also return the `ledger-peers` codes."),
        ),
    ),
)


#: for ledgers whose nodes keep transactions in one list, without blocks (Indy)
POOL_KINDS: tuple[CheckKind, ...] = (
    CheckKind(
        "ledger-pool",
        "Do all nodes in the pool have the same transactions, and is the pool confirming new transactions?",
        "the Indy nodes in a cluster",
        "Each node's transaction count and root hash, and when the pool signed them.",
        "A node cannot reach the others at the addresses in the genesis, or a third of the nodes are unavailable.",
        ("protocol",),
        failures=(
            Failure("ledger-fork", "A node's transactions differ from the transactions on the majority of nodes."),
            Failure(
                "ledger-behind",
                "Warning: a node is missing transactions that other nodes have, or is not participating in the pool.",
            ),
            Failure(
                "ledger-no-quorum", "The pool has not signed anything for 15 minutes. It cannot accept transactions."
            ),
        ),
    ),
)
