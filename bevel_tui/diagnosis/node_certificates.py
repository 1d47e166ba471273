"""Find the certificates that belong to a ledger node.

A pod's volumes do not show them, because many of Bevel's pods fetch their Secrets in an init container.
"""

from __future__ import annotations

from collections.abc import Collection

from bevel_tui.diagnosis.certificate_list import Certificate, expiry, read_handshake
from bevel_tui.diagnosis.indexes import cache_in_snapshot, group_pairs
from bevel_tui.records.gateways.routes import covers_host
from bevel_tui.records.snapshot import Snapshot

#: A node's MSP contains a copy of the administrator's certificate, which the node does not need.
_ADMINISTRATOR_KEY = "admincerts"


def find_node_certificate(
    snapshot: Snapshot, cluster: str, namespace: str, release: str, hosts: Collection[str]
) -> Certificate | None:
    """Return the first to expire of the certificates in a node's Secrets and those for its hostnames, or None."""
    served = _index_served_fingerprints(snapshot)
    fingerprints = {fingerprint for host in hosts for fingerprint in served.get(host, ())}
    observed = snapshot.cluster(cluster)
    for fact in observed.certificates if observed else ():
        if fact.namespace != namespace or fact.key == _ADMINISTRATOR_KEY:
            continue
        is_for_host = any(covers_host(name, host) for name in fact.names for host in hosts)
        if is_for_host or f"-{release}-" in f"-{fact.name}-":
            fingerprints.add(fact.fingerprint)
    own = (one for one in expiry(snapshot).certificates if one.fingerprint and one.fingerprint in fingerprints)
    return min(own, key=lambda certificate: certificate.not_after, default=None)


@cache_in_snapshot
def _index_served_fingerprints(snapshot: Snapshot) -> dict[str, list[str]]:
    handshakes = ((check.target.rpartition(":")[0], read_handshake(check)) for check in snapshot.checks)
    return group_pairs((host, facts["SHA-256"]) for host, facts in handshakes if "SHA-256" in facts)
