"""List all certificates of a snapshot by their expiry, and the reasons for gaps in the list.

A certificate in several Secrets is one entry (a CA's certificate is in those of all its nodes). The entry names the
Secret of its owner. If Secrets cannot be read, the list contains the certificates that gateways showed in TLS
handshakes.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime

from bevel_tui.diagnosis.renewal_instructions import is_unused
from bevel_tui.records.certificate import Certificate
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import CertificateFacts, ClusterSnapshot, Snapshot

#: seconds before the expiry at which a warning begins, because several organizations may have to sign
SOON = 90 * 86400.0
#: keys of Secrets in which Bevel's charts keep copies of a CA's or an administrator's certificate
_COPIES = frozenset({"cacrt", "cacerts", "tlscacerts", "admincerts", "ca.crt", "cacert", "rootca", "truststore.jks"})
#: lines about a certificate in the evidence of a TLS check
_CERTIFICATE_LINE = re.compile(r"certificate (subject|issuer|expires|SHA-256): (.+)")


@dataclass(frozen=True, slots=True)
class Expiry:
    """The certificates, sorted by expiry. `missing` contains sentences about data that could not be read."""

    certificates: tuple[Certificate, ...]
    missing: tuple[str, ...] = ()

    def within(self, seconds: float) -> tuple[Certificate, ...]:
        """The certificates that have expired or will expire within `seconds`."""
        return tuple(certificate for certificate in self.certificates if certificate.left < seconds)


def expiry(snapshot: Snapshot) -> Expiry:
    """List all certificates in a snapshot. Pure."""
    if "expiry" not in snapshot.memo:
        certificates = [*_in_secrets(snapshot)]
        fingerprints = {certificate.fingerprint for certificate in certificates}
        certificates += (
            certificate for certificate in _served_certificates(snapshot) if certificate.fingerprint not in fingerprints
        )
        certificates.sort(
            key=lambda certificate: (
                certificate.not_after // 86400,
                certificate.cluster,
                certificate.place,
                certificate.key,
            )
        )
        snapshot.memo["expiry"] = Expiry(tuple(certificates), tuple(_describe_gaps(snapshot)))
    result: Expiry = snapshot.memo["expiry"]
    return result


def format_day(moment: float) -> str:
    """Format seconds since the epoch as ``2027-03-01`` (UTC)."""
    return datetime.fromtimestamp(moment, UTC).strftime("%Y-%m-%d")


def _in_secrets(snapshot: Snapshot) -> Iterator[Certificate]:
    places: dict[str, list[tuple[ClusterSnapshot, CertificateFacts]]] = {}
    owners: dict[tuple[str, str], tuple[str, str, str]] = {}
    for cluster in snapshot.clusters:
        for fact in cluster.certificates:
            certificate_id = fact.fingerprint or f"{cluster.cluster}/{fact.namespace}/{fact.name}/{fact.key}"
            places.setdefault(certificate_id, []).append((cluster, fact))
    for several in places.values():
        several.sort(key=lambda one: (one[1].key in _COPIES, one[0].cluster, one[1].namespace, one[1].name, one[1].key))
        cluster, fact = several[0]
        owner_key = (cluster.cluster, fact.namespace)
        if owner_key not in owners:
            owners[owner_key] = _owner_of_namespace(snapshot, *owner_key)
        network, platform, organization = owners[owner_key]
        if any(is_unused(platform, one.key) for _, one in several):
            continue
        home = f"{cluster.cluster}: {fact.namespace}/{fact.name}"
        copies = dict.fromkeys(
            f"{copy_cluster.cluster}: {copy.namespace}/{copy.name}" for copy_cluster, copy in several
        )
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
        facts = _read_facts(check) if check.id == "tls-handshake" and check.vantage == "here" else {}
        if "SHA-256" not in facts or facts["SHA-256"] in known_fingerprints:
            continue
        try:
            end = datetime.strptime(facts.get("expires", ""), "%Y-%m-%d %H:%M UTC").replace(tzinfo=UTC).timestamp()
        except ValueError:
            continue
        known_fingerprints.add(facts["SHA-256"])
        host = check.target.rpartition(":")[0]
        endpoint = next(
            ((net, candidate) for net in snapshot.networks for candidate in net.endpoints if candidate.host == host),
            (None, None),
        )
        yield Certificate(
            not_after=end,
            left=end - clocks.get(check.cluster, snapshot.taken),
            cluster=check.cluster,
            network=endpoint[0].name if endpoint[0] else "",
            platform=endpoint[0].platform if endpoint[0] else "",
            organization=endpoint[1].organization if endpoint[1] else "",
            source="handshake",
            place=check.target,
            key="",
            subject=facts.get("subject", ""),
            issuer=facts.get("issuer", ""),
            authority=False,
            fingerprint=facts["SHA-256"],
        )


def _read_facts(check: CheckResult) -> dict[str, str]:
    return {match[1]: match[2] for line in check.evidence if (match := _CERTIFICATE_LINE.fullmatch(line))}


def _owner_of_namespace(snapshot: Snapshot, cluster: str, namespace: str) -> tuple[str, str, str]:
    """Network, platform and organization of a namespace. Empty if unknown."""
    for network in snapshot.networks:
        if namespace in network.namespaces.get(cluster, ()):
            owners = (s.organization for s in network.steps if (s.cluster, s.namespace) == (cluster, namespace))
            return network.name, network.platform, next(filter(None, owners), "")
    return "", "", ""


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
