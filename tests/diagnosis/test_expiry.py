"""The list of certificates: order, copies, owners, what stands in for Secrets, and how each platform renews."""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.certificate_list import expiry
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.checks import CheckResult
from tests.diagnosis.certificate_facts import DAY, fact, seen


def test_the_earliest_end_comes_first() -> None:
    found = expiry(seen(fact("b", "servercrt", 90), fact("a", "servercrt", 40), fact("c", "servercrt", -1)))
    assert [one.place for one in found.certificates] == ["org-net/c", "org-net/a", "org-net/b"]
    assert [one.place for one in found.within(60 * DAY)] == ["org-net/c", "org-net/a"]
    assert {(one.network, one.organization) for one in found.certificates} == {("net", "org")}


def test_copies_of_a_ca_certificate_are_one_entry() -> None:
    copies = [fact(name, "cacrt", 900, "f", authority=True) for name in ("admin-tls", "orderer1-tls")]
    found = expiry(seen(*copies, fact("fabric-ca-server-certs", "tls.crt", 900, "f", authority=True))).certificates
    assert [one.place for one in found] == ["org-net/fabric-ca-server-certs"]
    assert found[0].copies == ("east: org-net/admin-tls", "east: org-net/orderer1-tls")


def test_served_certificates_replace_unreadable_secrets() -> None:
    evidence = ("certificate subject: CN=peer0", "certificate expires: 2026-01-11 00:00 UTC", "certificate SHA-256: 12")
    check = CheckResult(
        id="tls-handshake", cluster="east", target="peer0.org:443", status="ok", summary="", evidence=evidence
    )
    found = expiry(seen(checks=(check, check), unreadable={"Secret": "secrets is forbidden"}))
    assert [(one.place, one.source, one.left / DAY) for one in found.certificates] == [
        ("peer0.org:443", "handshake", 10)
    ]
    assert "secrets is forbidden" in found.missing[0]


def test_one_warning_names_all_certificates_of_a_namespace() -> None:
    found = diagnose(seen(*(fact(f"orderer{n}-tls", "servercrt", 80 + n) for n in range(3)))).findings
    assert [finding.code for finding in found] == ["TLS-EXPIRING"]
    assert "and 2 more" in found[0].cause and len(found[0].evidence) == 3


@pytest.mark.parametrize(
    ("platform", "secret", "key", "document", "said"),
    [
        ("fabric", "orderer1-tls", "servercrt", "", "Run `bevel-tui renew`"),
        ("fabric", "orderer1-tls", "servercrt", "vault:\n  address: https://v", "Run `bevel-tui renew`"),
        ("besu", "tls-tls-certs", "tls.crt", "", "No nodes are restarted"),
        ("quorum", "tls-tls-certs", "tls.crt", "vault:\n  address: https://v", "Tessera pods restart one at a time"),
        ("corda", "doorman-tls-certs", "tls.crt", "", "restart one at a time"),
        ("corda", "network-service-certs", "mongodb.pem", "", "Run `bevel-tui renew`"),
        ("corda", "node-certs", "nodekeystore.jks", "", "with the same keys"),
    ],
)
def test_remedy_fits_the_platform(platform: str, secret: str, key: str, document: str, said: str) -> None:
    found = diagnose(seen(fact(secret, key, -1), platform=platform, document=document)).findings
    assert [finding.code for finding in found] == ["TLS-EXPIRED"]
    assert said in found[0].remedy
