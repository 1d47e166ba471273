"""Rules TLS-*: certificates that expire, and certificates of routes. They only use the public data in a snapshot."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.certificate_list import SOON, expiry, find_certificate_rules, find_namespace_owner, format_day
from bevel_tui.diagnosis.finding import ClusterItem, Pending, bevel_tui_command, kubectl, locate, may_come
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.general_remedies import find_remedy, is_known_error
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.diagnosis.object_fields import age, is_missing
from bevel_tui.diagnosis.rules.dependencies import parse_key
from bevel_tui.platforms.common.renewal.certificates import RenewalAdvice
from bevel_tui.records.certificate import Certificate
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import KubeEvent, KubeObject
from bevel_tui.records.snapshot import CertificateFacts, ClusterSnapshot, Snapshot

#: seconds for which a route's Secret may be missing
_ROUTE = 120.0
#: keys of a Secret with the certificate of a server
_SERVED = frozenset({"tls.crt", "cert.pem", "server.crt"})
#: maximum number of certificates that a finding lists
_LISTED = 8
#: matches if a network's document configures Vault
_VAULT = LazyRegex(r"(?m)^vault:\s*$")


def report_ending_certificates(snapshot: Snapshot) -> Iterator[Finding]:
    """Report TLS-EXPIRED for each certificate, and TLS-EXPIRING once for each namespace, because a node's
    certificates expire together."""
    soon: dict[tuple[str, str], list[Certificate]] = {}
    for certificate in expiry(snapshot).within(SOON):
        if certificate.source == "secret" and certificate.left > 0:
            soon.setdefault((certificate.cluster, certificate.place.partition("/")[0]), []).append(certificate)
        elif certificate.source == "secret":
            yield _report_certificates("TLS-EXPIRED", snapshot, [certificate], "expired")
    for several in soon.values():
        yield _report_certificates("TLS-EXPIRING", snapshot, several, "expires")


def _report_certificates(code: str, snapshot: Snapshot, certificates: list[Certificate], verb: str) -> Finding:
    first, *others = certificates
    secret = parse_key(first.cluster, f"Secret/{first.place}")
    advice = _advise_renewal(snapshot, secret, first.key, authority=first.authority)
    more = f", and {len(others)} more in this namespace will expire within 90 days" if others else ""
    lines = [f"{format_day(c.not_after)} {c.place.partition('/')[2]}, {c.key}: {c.subject}" for c in certificates]
    return secret.report(
        code,
        f"The certificate {first.key} in Secret {secret.name} {verb} on {format_day(first.not_after)}{more}.",
        advice.text,
        command=secret.kubectl("get") if advice.is_manual else bevel_tui_command(first.network, "renew"),
        evidence=lines[:_LISTED],
    )


def report_missing_certificates(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report TLS-MISSING for the certificates of routes."""
    for kind, route, secret, _ in _list_tls_secrets(snapshot):
        namespace = route.namespace or ""
        if not is_missing(snapshot, "Secret", namespace, secret) or may_come(pending, "Secret", secret, namespace):
            continue
        if age(snapshot, route.created_at) < _ROUTE:
            continue
        cause = f"{kind} {route.name} needs the certificate in Secret {secret}, which does not exist"
        remedy = "Reinstall the release that creates it."
        arguments = "get secrets"
        refusal = _find_issuing_error(snapshot, namespace, secret)
        if refusal:
            cause += f": cert-manager cannot issue it ({extract_core_message(refusal)})"
            remedy = find_remedy(refusal) or UNKNOWN_EVENT
            arguments = "get certificates,certificaterequests,issuers"
        yield locate(snapshot, kind, route).report(
            "TLS-MISSING",
            f"{cause}.",
            remedy,
            command=kubectl(namespace, arguments),
            evidence=(refusal,),
            blames=(f"Secret/{namespace}/{secret}",),
            facts=Facts(tls_secret=secret),
        )


def report_wrong_names(snapshot: Snapshot) -> Iterator[Finding]:
    """Report TLS-NAMES for each route whose certificate lacks one of its hosts."""
    for cluster in snapshot.clusters:
        facts = {(fact.namespace, fact.name): fact for fact in cluster.certificates if fact.key in _SERVED}
        for kind, route, secret, hosts in _list_tls_secrets(cluster) if facts else ():
            fact = facts.get((route.namespace or "", secret))
            if fact and (missing := _list_uncovered_hosts(fact, hosts)):
                item = ClusterItem(cluster.cluster, "Secret", fact.namespace, secret)
                yield locate(cluster, kind, route).report(
                    "TLS-NAMES",
                    f"{kind} {route.name} serves {missing[0]} with the certificate in Secret {secret}, "
                    f"which is for {', '.join(fact.names[:3])}.",
                    _advise_renewal(snapshot, item, fact.key, authority=False).text,
                    command=item.kubectl("get"),
                    evidence=(f"Secret {secret}, key {fact.key}",),
                    facts=Facts(tls_secret=secret),
                )


def _list_uncovered_hosts(fact: CertificateFacts, hosts: Iterable[str]) -> list[str]:
    return [host for host in hosts if host and fact.names and not any(covers_host(name, host) for name in fact.names)]


def _advise_renewal(snapshot: Snapshot, secret: ClusterItem, key: str, *, authority: bool) -> RenewalAdvice:
    network = find_namespace_owner(snapshot, secret.cluster, secret.namespace)
    rules = find_certificate_rules(network.platform)
    if rules is None:
        return RenewalAdvice("Request a new certificate, and store it in the Secret.", is_manual=True)
    return rules.advise_renewal(secret.name, key, authority=authority, vault=bool(_VAULT.search(network.document)))


#: objects that cert-manager creates for a certificate; a Certificate has the name of its Secret, and the names of the
#: others begin with it
_ISSUED = {"Certificate", "CertificateRequest", "Order", "Challenge"}


def _find_issuing_error(snapshot: ClusterSnapshot, secret_namespace: str, secret: str) -> str:
    """The last message of cert-manager about a Secret's certificate, if it describes an error. cert-manager uses
    events of type Normal for errors."""
    events = (event for event in snapshot.of("Event") if event.subject.namespace == secret_namespace)
    own_events = [e for e in events if e.subject.kind in _ISSUED and f"{e.subject.name}-".startswith(f"{secret}-")]
    last = max(own_events, key=lambda event: event.last_seen_at or 0.0, default=KubeEvent()).message
    return last if is_known_error(last) else ""


def _list_tls_secrets(snapshot: ClusterSnapshot) -> Iterator[tuple[str, KubeObject, str, tuple[str, ...]]]:
    for route in snapshot.of("Ingress"):
        rule_hosts = tuple(rule.text("host") for rule in route.spec.parts("rules"))
        for entry in route.spec.parts("tls"):
            secret = entry.text("secretName")
            if secret:
                yield "Ingress", route, secret, entry.texts("hosts") or rule_hosts
    for route in snapshot.of("Host"):
        secret = route.spec.text("tlsSecret", "name")
        host = route.spec.text("hostname")
        # the Secrets of other namespaces are not read
        if secret and route.spec.value("tlsSecret", "namespace") in {None, route.namespace}:
            yield "Host", route, secret, () if "*" in host else (host,)


def covers_host(pattern: str, host: str) -> bool:
    """Whether a certificate's name matches a host (RFC 6125: a wildcard replaces the whole left-most label)."""
    pattern = pattern.lower().rstrip(".")
    host = host.lower().rstrip(".")
    if pattern.startswith("*."):
        return host.partition(".")[2] == pattern[2:] or host == pattern
    return pattern == host
