"""List all certificates of a snapshot by their expiry, and the reasons for gaps in the list.

A certificate in several Secrets is one entry (a CA's certificate is in those of all its nodes). The entry names the
Secret of its owner. If Secrets cannot be read, the list contains the certificates that gateways showed in TLS
handshakes.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime

from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.platforms.common.module_protocols import Certificates
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.certificate import Certificate
from bevel_tui.records.snapshot import CertificateFacts, ClusterSnapshot, NetworkFacts, Snapshot

#: seconds before the expiry at which a warning begins, because several organizations may have to sign
SOON = 90 * 86400.0
#: keys of Secrets in which Bevel's charts keep copies of a CA's or an administrator's certificate
_COPIES = frozenset({"cacrt", "cacerts", "tlscacerts", "admincerts", "ca.crt", "cacert", "rootca", "truststore.jks"})
#: lines about a certificate in the evidence of a TLS check
_CERTIFICATE_LINE = LazyRegex(r"certificate (subject|issuer|expires|SHA-256): (.+)")


@dataclass(frozen=True, slots=True)
class Expiry:
    """The certificates, sorted by expiry. `missing` contains sentences about data that could not be read."""

    certificates: tuple[Certificate, ...]
    missing: tuple[str, ...] = ()

    def within(self, seconds: float) -> tuple[Certificate, ...]:
        """The certificates that have expired or will expire within `seconds`."""
        return tuple(certificate for certificate in self.certificates if certificate.left < seconds)


@cache_in_snapshot
def expiry(snapshot: Snapshot) -> Expiry:
    """List all certificates in a snapshot. Pure."""
    certificates = [*_in_secrets(snapshot)]
    fingerprints = {certificate.fingerprint for certificate in certificates}
    certificates += (served for served in _served_certificates(snapshot) if served.fingerprint not in fingerprints)
    certificates.sort(key=lambda listed: (listed.not_after // 86400, listed.cluster, listed.place, listed.key))
    return Expiry(tuple(certificates), tuple(_describe_gaps(snapshot)))


def format_day(moment: float) -> str:
    """Format seconds since the epoch as ``2027-03-01`` (UTC)."""
    return datetime.fromtimestamp(moment, UTC).strftime("%Y-%m-%d")


def find_certificate_rules(platform: str) -> Certificates | None:
    """What a platform knows about its certificates. None for a platform without any, and for an unknown one."""
    return PLATFORMS[platform].certificates() if platform in PLATFORMS else None


def _in_secrets(snapshot: Snapshot) -> Iterator[Certificate]:
    places: dict[str, list[tuple[ClusterSnapshot, CertificateFacts]]] = {}
    for cluster in snapshot.clusters:
        for fact in cluster.certificates:
            certificate_id = fact.fingerprint or f"{cluster.cluster}/{fact.namespace}/{fact.name}/{fact.key}"
            places.setdefault(certificate_id, []).append((cluster, fact))
    for several in places.values():
        several.sort(key=lambda one: (one[1].key in _COPIES, one[0].cluster, one[1].namespace, one[1].name, one[1].key))
        cluster, fact = several[0]
        network, platform, organization = _owner_of_namespace(snapshot, cluster.cluster, fact.namespace)
        rules = find_certificate_rules(platform)
        if rules is not None and any(copy.key in rules.UNUSED for _, copy in several):
            continue
        home = f"{cluster.cluster}: {fact.namespace}/{fact.name}"
        copies = dict.fromkeys(f"{other.cluster}: {copy.namespace}/{copy.name}" for other, copy in several)
        yield Certificate(
            not_after=fact.not_after,
            left=fact.not_after - cluster.now,
            cluster=cluster.cluster,
            network=network,
            platform=platform,
            organization=organization,
            source="secret",
            place=f"{fact.namespace}/{fact.name}",
            key=fact.key,
            subject=fact.subject,
            issuer=fact.issuer,
            authority=fact.authority,
            fingerprint=fact.fingerprint,
            copies=tuple(copy for copy in copies if copy != home),
        )


def _served_certificates(snapshot: Snapshot) -> Iterator[Certificate]:
    """One entry for each certificate from the TLS handshakes of this machine."""
    clocks = {cluster.cluster: cluster.now for cluster in snapshot.clusters}
    known_fingerprints = set()
    for check in snapshot.checks:
        lines = check.evidence if (check.id, check.vantage) == ("tls-handshake", "here") else ()
        facts = {match[1]: match[2] for match in map(_CERTIFICATE_LINE.fullmatch, lines) if match}
        if "SHA-256" not in facts or facts["SHA-256"] in known_fingerprints:
            continue
        try:
            end = datetime.strptime(facts.get("expires", ""), "%Y-%m-%d %H:%M UTC").replace(tzinfo=UTC).timestamp()
        except ValueError:
            continue
        known_fingerprints.add(facts["SHA-256"])
        network, platform, organization = _owner_of_host(snapshot, check.target.rpartition(":")[0])
        yield Certificate(
            not_after=end,
            left=end - clocks.get(check.cluster, snapshot.taken),
            cluster=check.cluster,
            network=network,
            platform=platform,
            organization=organization,
            source="handshake",
            place=check.target,
            key="",
            subject=facts.get("subject", ""),
            issuer=facts.get("issuer", ""),
            authority=False,
            fingerprint=facts["SHA-256"],
        )


def _owner_of_host(snapshot: Snapshot, host: str) -> tuple[str, str, str]:
    """Network, platform and organization of a host. Empty if unknown."""
    for network in snapshot.networks:
        for endpoint in network.endpoints:
            if endpoint.host == host:
                return network.name, network.platform, endpoint.organization
    return "", "", ""


def find_namespace_owner(snapshot: Snapshot, cluster: str, namespace: str) -> NetworkFacts:
    """The network of a namespace. It is empty if there is none."""
    return next((one for one in snapshot.networks if namespace in one.namespaces.get(cluster, ())), NetworkFacts(""))


@cache_in_snapshot
def _owner_of_namespace(snapshot: Snapshot, cluster: str, namespace: str) -> tuple[str, str, str]:
    """Network, platform and organization of a namespace. Empty if unknown."""
    network = find_namespace_owner(snapshot, cluster, namespace)
    owners = (step.organization for step in network.steps if (step.cluster, step.namespace) == (cluster, namespace))
    return network.name, network.platform, next(filter(None, owners), "")


def _describe_gaps(snapshot: Snapshot) -> Iterator[str]:
    for cluster in snapshot.clusters:
        if cluster.access.state != "ok":
            yield f"Cluster {cluster.cluster} cannot be read: {cluster.access.message or cluster.access.state}"
        elif "Secret" in cluster.unreadable:
            yield (
                f"Some Secrets in cluster {cluster.cluster} cannot be read, so this list omits certificates that no gateway "
                f"presents: {cluster.unreadable['Secret']}"
            )
    for name, context in snapshot.unseen.items():
        yield f"Cluster {name} was not read: the kubeconfig has no context {context}."
