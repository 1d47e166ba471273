"""Rules for expiring certificates and for the certificates that routes use (TLS-*).

These rules rely only on the public certificate data in a snapshot.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.certificate_list import (
    SOON,
    Certificate,
    expiry,
    find_certificate_rules,
    find_namespace_owner,
    format_day,
)
from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule, locate, may_be_created, snapshot_rule
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import is_failure
from bevel_tui.diagnosis.messages.general_remedies import find_remedy, is_known_error
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.diagnosis.object_fields import age, is_missing
from bevel_tui.diagnosis.rules.dependencies import parse_key
from bevel_tui.platforms.common.definition.diagnosis import RenewalAdvice
from bevel_tui.records.commands import bevel_tui_command, kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.objects import KubeEvent, KubeObject
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import CertificateFacts, ClusterSnapshot, NetworkFacts, Snapshot

#: how long a new route's Secret may be missing before it is reported
_MISSING_SECRET_GRACE_SECONDS = 120.0
#: Secret keys that hold a server certificate
_SERVER_CERTIFICATE_KEYS = frozenset({"tls.crt", "cert.pem", "server.crt"})
#: maximum number of certificates listed in a finding
_MAX_LISTED = 8
_REPLACE_CERTIFICATE = RenewalAdvice("Request a new certificate, and store it in the Secret.", is_manual=True)
#: matches a network's preset if it configures Vault
_VAULT = LazyRegex(r"(?m)^vault:\s*$")


@snapshot_rule
def report_expiring_certificates(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report each expired certificate (TLS-EXPIRED), and the certificates that expire soon (TLS-EXPIRING).

    TLS-EXPIRING is reported once per namespace, because a node's certificates expire together.
    """
    expiring: dict[tuple[str, str], list[Certificate]] = {}
    for certificate in expiry(snapshot).within(SOON):
        if certificate.source == "secret" and certificate.left > 0:
            expiring.setdefault((certificate.cluster, certificate.place.partition("/")[0]), []).append(certificate)
        elif certificate.source == "secret":
            yield _report_certificates("TLS-EXPIRED", snapshot, [certificate], "expired")
    for certificates_in_namespace in expiring.values():
        yield _report_certificates("TLS-EXPIRING", snapshot, certificates_in_namespace, "expires")


def _report_certificates(code: str, snapshot: Snapshot, certificates: list[Certificate], verb: str) -> FindingDraft:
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
        evidence=lines[:_MAX_LISTED],
    )


@cluster_rule
def report_missing_certificates(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report TLS-MISSING for routes whose TLS Secret does not exist."""
    for kind, route, secret, _ in _list_tls_secrets(snapshot):
        namespace = route.namespace or ""
        if not is_missing(snapshot, "Secret", namespace, secret) or may_be_created(
            pending, "Secret", secret, namespace
        ):
            continue
        if age(snapshot, route.created_at) < _MISSING_SECRET_GRACE_SECONDS:
            continue
        cause = f"{kind} {route.name} needs the certificate in Secret {secret}, which does not exist"
        remedy: str | Remedy = "Reinstall the release that creates it."
        arguments = "get secrets"
        issuing_error = _find_issuing_error(snapshot, namespace, secret)
        if issuing_error:
            cause += f": cert-manager cannot issue it ({extract_core_message(issuing_error)})"
            remedy = find_remedy(issuing_error) or UNKNOWN_EVENT
            arguments = "get certificates,certificaterequests,issuers"
        yield locate(snapshot, kind, route).report(
            "TLS-MISSING",
            f"{cause}.",
            remedy,
            command=kubectl(namespace, arguments),
            evidence=(issuing_error,),
            blames=(f"Secret/{namespace}/{secret}",),
            facts=Facts(tls_secret=secret),
        )


@snapshot_rule
def report_wrong_names(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report TLS-NAMES for each route whose certificate does not cover all of its hosts."""
    for cluster in snapshot.clusters:
        # reversed, so that the server's certificate wins over the issuers that follow it in a chain
        served = (fact for fact in reversed(cluster.certificates) if fact.key in _SERVER_CERTIFICATE_KEYS)
        facts = {(fact.namespace, fact.name): fact for fact in served}
        for kind, route, secret, hosts in _list_tls_secrets(cluster) if facts else ():
            fact = facts.get((route.namespace or "", secret))
            if not fact:
                continue
            missing = _list_uncovered_hosts(fact, hosts)
            if missing:
                item = ClusterItem(cluster.cluster, "Secret", fact.namespace, secret)
                yield locate(cluster, kind, route).report(
                    "TLS-NAMES",
                    f"{kind} {route.name} serves {missing[0]} with the certificate in Secret {secret}, "
                    f"which was issued for {', '.join(fact.names[:3])}.",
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
        return _REPLACE_CERTIFICATE
    advice = rules.advise_renewal(secret.name, key, authority=authority, vault=bool(_VAULT.search(network.document)))
    return _REPLACE_CERTIFICATE if not advice.is_manual and _is_foreign_secret(snapshot, network, secret) else advice


def _is_foreign_secret(snapshot: Snapshot, network: NetworkFacts, secret: ClusterItem) -> bool:
    """Return whether a Secret is a route's certificate that the network did not create, and `renew` would skip."""
    cluster = snapshot.cluster(secret.cluster)
    planned = {key for step in network.steps for key in (*step.renders, *step.produces)}
    if cluster is None or not planned or secret.key in planned:
        return False
    served = {(route.namespace, name) for _, route, name, _ in _list_tls_secrets(cluster)}
    return (secret.namespace, secret.name) in served


#: the kinds that cert-manager uses to issue a certificate. A Certificate is named after its Secret, and the other
#: objects use that name as a prefix
_CERT_MANAGER_KINDS = {"Certificate", "CertificateRequest", "Order", "Challenge"}


def _find_issuing_error(snapshot: ClusterSnapshot, secret_namespace: str, secret: str) -> str:
    """Return cert-manager's latest event message for a Secret's certificate if it is an error, or an empty string.

    The event type is ignored, because cert-manager reports errors as Normal events.
    """
    events = (event for event in snapshot.of("Event") if event.subject.namespace == secret_namespace)
    own_events = [
        e for e in events if e.subject.kind in _CERT_MANAGER_KINDS and f"{e.subject.name}-".startswith(f"{secret}-")
    ]
    last = max(own_events, key=lambda event: event.last_seen_at or 0.0, default=KubeEvent()).message
    return last if is_known_error(last) or is_failure(last) or last.endswith(" not found") else ""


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
        # Secrets in other namespaces are not in the snapshot
        if secret and route.spec.value("tlsSecret", "namespace") in {None, route.namespace}:
            yield "Host", route, secret, () if "*" in host else (host,)


def covers_host(pattern: str, host: str) -> bool:
    """Return whether a name in a certificate matches a host.

    As in RFC 6125, a wildcard matches the entire leftmost label.
    """
    pattern = pattern.lower().rstrip(".")
    host = host.lower().rstrip(".")
    if pattern.startswith("*."):
        return host.partition(".")[2] == pattern[2:] or host == pattern
    return pattern == host
