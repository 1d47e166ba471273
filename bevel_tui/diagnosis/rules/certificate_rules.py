"""Rules TLS-*: certificates that expire, and certificates of routes. They only use the public data in a snapshot."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.certificate_list import SOON, expiry, format_day
from bevel_tui.diagnosis.finding import Pending, bevel_tui_command, kubectl, make_finding, may_come
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT
from bevel_tui.diagnosis.messages.general_remedies import find_remedy, is_known_error
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.diagnosis.object_fields import age, last_seen
from bevel_tui.diagnosis.renewal_instructions import can_renew, describe_renewal, renewal_remedy
from bevel_tui.records.certificate import Certificate
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import Object, get_name, get_namespace, get_spec
from bevel_tui.records.snapshot import CertificateFacts, ClusterSnapshot, NetworkFacts, Snapshot

#: seconds for which a route's Secret may be missing
_ROUTE = 120.0
#: keys of a Secret with the certificate of a server
_SERVED = frozenset({"tls.crt", "cert.pem", "server.crt"})
#: maximum number of certificates that a finding lists
_LISTED = 8
#: matches if a network's document configures Vault
_VAULT = re.compile(r"^vault:\s*$", re.MULTILINE)


def report_ending_certificates(snapshot: Snapshot) -> Iterator[Finding]:
    """Report TLS-EXPIRED for each certificate, and TLS-EXPIRING once for each namespace, because a node's
    certificates expire together."""
    soon: dict[tuple[str, str], list[Certificate]] = {}
    for certificate in expiry(snapshot).within(SOON):
        if certificate.source == "secret" and certificate.left > 0:
            soon.setdefault((certificate.cluster, certificate.place.partition("/")[0]), []).append(certificate)
        elif certificate.source == "secret":
            cause = f"The certificate {certificate.key} in Secret {{secret}} expired on {format_day(certificate.not_after)}."
            yield _certificate_finding("TLS-EXPIRED", snapshot, certificate, cause, (certificate,))
    for several in soon.values():
        first, other_count = several[0], len(several) - 1
        more = f", and {other_count} more in this namespace will expire within 90 days" if other_count else ""
        cause = f"The certificate {first.key} in Secret {{secret}} expires on {format_day(first.not_after)}{more}."
        yield _certificate_finding("TLS-EXPIRING", snapshot, first, cause, several)


def _certificate_finding(
    code: str, snapshot: Snapshot, certificate: Certificate, cause: str, certificates: Iterable[Certificate]
) -> Finding:
    secret_namespace, _, secret = certificate.place.partition("/")
    document = next((network.document for network in snapshot.networks if network.name == certificate.network), "")
    vault = _VAULT.search(document) is not None
    inspect_command = kubectl(secret_namespace, f"get secret {secret}")
    return make_finding(
        code,
        certificate.cluster,
        "Secret",
        secret,
        cause.format(secret=secret),
        renewal_remedy(certificate, vault=vault),
        where=secret_namespace,
        command=bevel_tui_command(certificate.network, "renew ")
        if can_renew(certificate, vault=vault)
        else inspect_command,
        evidence=[f"{format_day(c.not_after)} {c.place.partition('/')[2]}, {c.key}: {c.subject}" for c in certificates][
            :_LISTED
        ],
    )


def report_missing_certificates(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report TLS-MISSING for the certificates of routes."""
    for kind, route, secret, _ in _list_tls_secrets(snapshot):
        route_namespace = get_namespace(route) or ""
        if snapshot.knows("Secret") and snapshot.find("Secret", route_namespace, secret) is None:
            old = age(snapshot, route["metadata"].get("creationTimestamp"))
            if old >= _ROUTE and not may_come(pending, "Secret", secret, route_namespace):
                refused = _find_issuing_error(snapshot, route_namespace, secret)
                yield make_finding(
                    "TLS-MISSING",
                    snapshot,
                    kind,
                    route,
                    f"{kind} {get_name(route)} needs the certificate in Secret {secret}, which does not exist"
                    + (f": cert-manager cannot issue it ({extract_core_message(refused)})." if refused else "."),
                    (find_remedy(refused) or UNKNOWN_EVENT) if refused else "Reinstall the release that creates it.",
                    command=kubectl(
                        route_namespace, "get certificates,certificaterequests,issuers" if refused else "get secrets"
                    ),
                    evidence=(refused,),
                    blames=(f"Secret/{route_namespace}/{secret}",),
                    facts=Facts(tls_secret=secret),
                )


def report_wrong_names(snapshot: Snapshot) -> Iterator[Finding]:
    """Report TLS-NAMES for each route whose certificate lacks one of its hosts."""
    for cluster in snapshot.clusters:
        facts = {(fact.namespace, fact.name): fact for fact in cluster.certificates if fact.key in _SERVED}
        for kind, route, secret, hosts in _list_tls_secrets(cluster) if facts else ():
            fact = facts.get((get_namespace(route) or "", secret))
            if fact is None or not fact.names:
                continue
            if missing := [host for host in hosts if host and not any(covers_host(one, host) for one in fact.names)]:
                yield make_finding(
                    "TLS-NAMES",
                    cluster,
                    kind,
                    route,
                    f"{kind} {get_name(route)} serves {missing[0]} with the certificate in Secret {secret}, "
                    f"which is for {', '.join(fact.names[:3])}.",
                    _describe_replacement(snapshot, cluster.cluster, fact),
                    command=kubectl(fact.namespace, f"get secret {secret}"),
                    evidence=(f"Secret {secret}, key {fact.key}",),
                    facts=Facts(tls_secret=secret),
                )


def _describe_replacement(snapshot: Snapshot, cluster: str, fact: CertificateFacts) -> str:
    owners = (network for network in snapshot.networks if fact.namespace in network.namespaces.get(cluster, ()))
    network = next(owners, NetworkFacts(""))
    vault = _VAULT.search(network.document) is not None
    return describe_renewal(network.platform, fact.name, fact.key, authority=False, vault=vault)


#: objects that cert-manager creates for a certificate; a Certificate has the name of its Secret, and the names of the
#: others begin with it
_ISSUED = {"Certificate", "CertificateRequest", "Order", "Challenge"}


def _find_issuing_error(snapshot: ClusterSnapshot, secret_namespace: str, secret: str) -> str:
    """The last message of cert-manager about a Secret's certificate, if it describes an error. cert-manager uses
    events of type Normal for errors."""
    issuer_events = [
        event
        for event in snapshot.of("Event")
        if (involved_object := event.get("involvedObject") or {}).get("kind") in _ISSUED
        and involved_object.get("namespace") == secret_namespace
        and (involved_object.get("name") == secret or str(involved_object.get("name")).startswith(f"{secret}-"))
    ]
    last = str(max(issuer_events, key=lambda event: last_seen(event) or 0.0).get("message")) if issuer_events else ""
    return last if is_known_error(last) else ""


def _list_tls_secrets(snapshot: ClusterSnapshot) -> Iterator[tuple[str, Object, str, tuple[str, ...]]]:
    for route in snapshot.of("Ingress"):
        spec = get_spec(route)
        ruled = tuple(str(rule.get("host") or "") for rule in spec.get("rules") or ())
        for entry in spec.get("tls") or ():
            if entry.get("secretName"):
                yield "Ingress", route, str(entry["secretName"]), tuple(entry.get("hosts") or ()) or ruled
    for route in snapshot.of("Host"):
        spec = get_spec(route)
        reference = spec.get("tlsSecret") or {}
        secret = reference.get("name")
        # the Secrets of other namespaces are not read
        if secret and reference.get("namespace") in {None, get_namespace(route)}:
            host = str(spec.get("hostname") or "")
            yield "Host", route, str(secret), (host,) if "*" not in host else ()


def covers_host(pattern: str, host: str) -> bool:
    """Whether a certificate's name matches a host (RFC 6125: a wildcard replaces the whole left-most label)."""
    pattern, host = pattern.lower().rstrip("."), host.lower().rstrip(".")
    if pattern.startswith("*."):
        return host.partition(".")[2] == pattern[2:] or host == pattern
    return pattern == host
