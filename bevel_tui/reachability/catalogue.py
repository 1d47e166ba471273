"""All kinds of check: stable ids, questions and dependencies.

This module generates docs/reference/checks.md (``python -m bevel_tui.reachability.catalogue``). A test compares the two.
"""

from __future__ import annotations

from bevel_tui.reachability.check_kind import CheckKind, Failure, category_of
from bevel_tui.reachability.dns.external_dns import EXTERNAL_DNS_KIND
from bevel_tui.reachability.endpoint_check_kinds import (
    CLUSTER_API,
    CONNECTION_KINDS,
    GATEWAY_KINDS,
    LEDGER_KINDS,
    POOL_KINDS,
)
from bevel_tui.reachability.exposure_kinds import EXPOSURE_KINDS

INSIDE_KINDS: tuple[CheckKind, ...] = (
    CheckKind(
        "cluster-pod",
        "Can a pod in the cluster test the gateways?",
        "the namespace of the first managed organization in the cluster",
        "How long the test took, and the NetworkPolicies that restrict outgoing connections from pods in the namespace.",
        "This check never fails. If the pod cannot start (because of permissions, a quota, Pod Security or its image), the check "
        "is skipped and shows the error from the cluster.",
    ),
    CheckKind(
        "cluster-path",
        "Can pods in one cluster reach another cluster's gateway? Ledger nodes use this path.",
        "a pair of clusters; `vantage` is the pod's cluster, and `cluster` is the gateway's cluster",
        "The DNS answer that the pod gets for each host, the connection to each gateway port at each address, "
        "and each certificate's fingerprint. These are compared with the results from this machine.",
        "The code indicates where connections fail from: everywhere, specific clusters, or only the gateway's own cluster.",
        ("dns-address",),
        failures=(
            Failure("path-everywhere", "This machine cannot connect either. Fix that problem first."),
            Failure("path-inside", "Connections fail only from pods in the listed clusters."),
            Failure("path-hairpin", "Pods cannot reach their own cluster's gateway at its external address."),
            Failure("path-other-address", "Warning: the pods and this machine use different addresses."),
        ),
    ),
    CheckKind(
        "ledger-health",
        "Does the Substrate node have peers, and is it synchronized?",
        "a node's RPC Service. Only pods in its own cluster can reach it, because its methods are unsafe",
        "The node's response to `system_health`: its peers, and whether it is still downloading blocks.",
        "The node cannot reach the other nodes' p2p ports, or the chain does not accept its key.",
        failures=(
            Failure("ledger-no-peers", "The node has no peers."),
            Failure("ledger-syncing", "Warning: the node is still downloading blocks that other nodes already have."),
            Failure("ledger-untold", "Warning: the node is not responding to the test pod."),
        ),
    ),
)


OBJECT_KINDS: tuple[CheckKind, ...] = (
    CheckKind(
        "route-object",
        "Is the route to the endpoint correct?",
        "a host, or a gateway port",
        "HAProxy: the Ingress for the host with its class, passthrough and backend. Ambassador: "
        "the Mapping for the host, and the TCPMapping for the port. "
        "If one of these objects is misconfigured, the checks that depend on it are skipped.",
        "The object is missing, has a different class, or does not point to the Service in the plan.",
        failures=(
            Failure("route-missing", "The host or port has no route."),
            Failure("route-class", "The route names another IngressClass or Gateway."),
            Failure("route-refused", "The Gateway has not accepted the route."),
            Failure(
                "route-passthrough",
                "The TLS passthrough setting on the Ingress differs from the plan.",
            ),
            Failure("route-elsewhere", "The route does not point to the Service and port in the plan."),
            Failure("route-twice", "Two TCPMappings use the same port."),
            Failure("route-no-upgrade", "The Mapping does not allow WebSocket upgrades."),
        ),
    ),
    CheckKind(
        "route-backend",
        "Does the Service have ready pods?",
        "a Service and its port",
        "The Service's ports, and the pods in its EndpointSlices.",
        "The Service is missing or exposes a different port, or none of its pods is ready.",
        failures=(
            Failure("route-no-service", "The Service does not exist."),
            Failure("route-no-port", "The Service has no such port."),
            Failure("route-nobody-ready", "No pod behind the Service is ready."),
        ),
    ),
    CheckKind(
        "route-certificate",
        "Does the gateway have the right certificate for the host? (Ambassador only)",
        "a host",
        "The certificate in the Host's Secret, and whether the gateway serves it.",
        "The Secret is missing, or its certificate was issued for a different host name, has expired, or differs from the one that the gateway serves.",
        failures=(
            Failure(
                "route-no-host",
                "No Host resource exists for the host name, so the gateway uses its default certificate.",
            ),
            Failure("route-no-secret", "The Host does not refer to a Secret, or the Secret contains no certificate."),
            Failure("route-wrong-name", "The certificate in the Secret was issued for a different host name."),
            Failure("route-expired", "The certificate in the Secret has expired."),
            Failure("route-stale-certificate", "The gateway is not serving the certificate in the Secret."),
        ),
    ),
    CheckKind(
        "route-address",
        "Does the Ingress have the gateway's address?",
        "a host",
        "The addresses in the Ingress status and the gateway status. external-dns creates records from the Ingress status.",
        "The status was written by another controller, or by a controller that has been removed.",
        ("lb-address",),
        failures=(
            Failure(
                "route-other-address", "Warning: the address in the Ingress status differs from the gateway's address."
            ),
        ),
    ),
)


NAME_KINDS: tuple[CheckKind, ...] = (
    EXTERNAL_DNS_KIND,
    CheckKind(
        "dns-zone",
        "Are the zone's name servers working?",
        "the DNS zone that contains the hosts",
        "The answer from each server, with the zone's serial number and negative caching TTL; the parent zone's "
        "DS record; and the zone's keys and signature expiration dates. "
        "The queries are not recursive, so that no resolver caches the answers.",
        "The zone's servers cannot be found, none of them serves the zone, or the zone's signatures are invalid. "
        "If only some servers fail, the result is a warning.",
        ("lb-address",),
        (
            Failure("dns-no-resolver", "no resolver on this machine is responding; warning"),
            Failure(
                "dns-unreachable",
                "no authoritative server can be reached from this machine (port 53 is closed); warning",
            ),
            Failure(
                "dns-nameserver-unresolvable",
                "a name server in the delegation has no address; warning if other servers have addresses",
            ),
            Failure("dns-delegation-broken", "the delegation chain does not lead to the zone, or never ends"),
            Failure(
                "dns-lame-delegation",
                "a server in the delegation does not serve the zone; warning if other servers serve it",
            ),
            Failure("dns-server-silent", "one of the zone's servers is not responding, but the others are; warning"),
            Failure("dns-delegation-differs", "the zone and its parent zone list different name servers; warning"),
            Failure("dns-dnssec-key", "the parent's DS record does not match any key in the zone"),
            Failure("dns-dnssec-expired", "a signature in the zone has expired"),
            Failure("dns-dnssec-signature", "a signature is missing or fails verification"),
        ),
    ),
    CheckKind(
        "dns-resolves",
        "Does the host name resolve?",
        "a host name",
        "The answer from each server with its TTL. If the public servers lack the record, a private "
        "zone of this machine's resolvers or of the cluster counts. A resolver with a stale answer causes a warning.",
        "The record is missing, or the authoritative servers return different answers or cannot be reached from this machine.",
        ("dns-zone",),
        (
            Failure("dns-no-record", "no authoritative server has a record for the name"),
            Failure(
                "dns-address-name",
                "the host name has an embedded IP address, but no local resolver can resolve names of this type",
            ),
            Failure("dns-not-delegated", "the domain is not registered, or not delegated"),
            Failure("dns-wildcard-blocked", "another record hides the wildcard (RFC 4592)"),
            Failure("dns-alias-dangling", "the name is an alias (CNAME) for a name without an address"),
            Failure("dns-alias-loop", "the aliases form a loop"),
            Failure("dns-secondary-behind", "a server still has an older version of the zone"),
            Failure("dns-servers-disagree", "servers with the same version of the zone return different answers"),
            Failure("dns-tcp-blocked", "the answer is too large for UDP, and TCP port 53 is closed"),
            Failure("dns-unreachable", "no authoritative server can be reached, and there is no wildcard"),
            Failure("dns-no-resolver", "same as for the zone check"),
            Failure("dns-lame-delegation", "the delegated name servers do not serve the zone"),
            Failure("dns-servfail", "the servers host the zone but fail to answer queries"),
            Failure(
                "dns-negative-cache",
                "a resolver has cached a negative answer, which expires after the time shown; warning",
            ),
            Failure("dns-resolver-stale", "a resolver has cached an older answer; warning"),
            Failure(
                "dns-split-horizon", "a resolver uses a different zone with the same name (split horizon); warning"
            ),
            Failure("dns-only-inside", "pods resolve the name, but this machine does not; warning"),
            Failure("dns-dnssec-bogus", "a resolver rejects the zone's signatures; warning"),
            Failure("dns-rebind-protection", "a resolver filters out private addresses; warning"),
            Failure("dns-resolver-fails", "a resolver refuses the query, or cannot reach the zone's servers; warning"),
        ),
    ),
    CheckKind(
        "dns-address",
        "Does the name resolve to this gateway?",
        "a host name, or an address in the ledger's genesis",
        "The address that the name resolves to, and the gateway's addresses (or the nodes' addresses if there is no gateway).",
        "The record contains a wrong, outdated or additional address. For Indy, the check uses the address in the "
        "genesis, which cannot be changed.",
        ("lb-address", "dns-resolves"),
        (
            Failure("dns-wrong-address", "the record points to a different address"),
            Failure("dns-gateway-moved", "the name contains an address that the gateway no longer has"),
            Failure(
                "dns-address-blocked", "the name contains an address that its DNS service, such as sslip.io, blocks"
            ),
            Failure("dns-other-cluster", "the record points to another cluster's gateway"),
            Failure("dns-internal-address", "the record has a private address, but the gateway's address is public"),
            Failure("dns-extra-address", "the record contains the gateway's address and an additional address"),
            Failure("dns-stray-ipv6", "the AAAA record does not point to the gateway"),
            Failure(
                "dns-wildcard-elsewhere", "the domain has no record, and a parent domain's wildcard matches instead"
            ),
            Failure("dns-alias-elsewhere", "the name is an alias of another load balancer"),
            Failure("dns-gateway-name", "the load balancer's own host name has no address"),
            Failure("dns-family-missing", "the record is missing the gateway's IPv6 (or IPv4) address; warning"),
            Failure("dns-address-missing", "one of the gateway's addresses is not in the record; warning"),
            Failure("address-stated", "the cluster does not have the address specified in the preset; warning"),
            Failure("address-recorded", "the address in the ledger's genesis no longer belongs to the cluster"),
        ),
    ),
)


KINDS: tuple[CheckKind, ...] = (
    CLUSTER_API,
    *GATEWAY_KINDS,
    *NAME_KINDS,
    *CONNECTION_KINDS,
    *LEDGER_KINDS,
    *POOL_KINDS,
    *OBJECT_KINDS,
    *INSIDE_KINDS,
    *EXPOSURE_KINDS,
)

BY_ID: dict[str, CheckKind] = {kind.id: kind for kind in KINDS}


def page() -> str:
    """The text of docs/reference/checks.md."""
    lines = [
        "# Reachability checks",
        "",
        "<!-- generated by `python -m bevel_tui.reachability.catalogue > docs/reference/checks.md`; a test compares -->",
        "",
        "`bevel-tui check --preset FILE` runs these checks for every cluster. They also run at the end of every deployment. Each result is `ok`,",
        "`warning`, `failed` or `skipped`. If a check fails, the checks that depend on it are skipped and show the reason, so `failed`",
        "identifies the root cause. IDs and codes never change.",
        "",
    ]
    for kind in KINDS:
        needs = ", ".join(f"`{name}`" for name in kind.needs) or "nothing"
        lines += [
            f"## {kind.id}",
            "",
            f"**{kind.question}**",
            "",
            f"- Category: `{category_of(kind.id)}`",
            f"- Subject: {kind.target}",
            f"- Needs: {needs}",
            f"- Evidence: {kind.evidence}",
            f"- When it fails: {kind.failing}",
            *(
                ["- Codes:", *(f"  - `{failure.code}`: {failure.meaning}" for failure in kind.failures)]
                if kind.failures
                else []
            ),
            "",
        ]
    lines += [
        "Without a gateway, a pod in the cluster tests the endpoints (`protocol`, with the cluster as `vantage`). The endpoints are not",
        "tested from this machine.",
        "",
        "After a deployment, a failed check is retried for `probe.retry` seconds before the failure is reported. "
        "The default is 60, or 180 for Besu and GoQuorum,",
        "whose nodes can take that long to start. Each attempt has a timeout of `probe.timeout` (5 s). All checks run in parallel.",
    ]
    return "\n".join(lines)


if __name__ == "__main__":
    import sys

    sys.stdout.write(page() + "\n")
