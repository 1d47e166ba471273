"""The list of certificates and their expiry dates, and the findings for those that expire."""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.certificate_list import expiry
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.checks import CheckResult
from tests.diagnosis.certificate_facts import DAY, make_certificate_facts, make_snapshot


@pytest.fixture
def report():
    """The expiry report for three certificates, which have 90, 40 and -1 days left."""
    return expiry(
        make_snapshot(
            make_certificate_facts("b", "servercrt", days=90),
            make_certificate_facts("a", "servercrt", days=40),
            make_certificate_facts("c", "servercrt", days=-1),
        )
    )


def test_certificates_are_sorted_by_expiry_date(report) -> None:
    assert [entry.place for entry in report.certificates] == ["org-net/c", "org-net/a", "org-net/b"]


def test_time_window_selects_expired_and_expiring_certificates(report) -> None:
    assert [entry.place for entry in report.within(60 * DAY)] == ["org-net/c", "org-net/a"]


def test_certificates_name_their_network_and_organization(report) -> None:
    # `make_snapshot` assigns the namespace org-net to organization org of network net.
    assert {(entry.network, entry.organization) for entry in report.certificates} == {("net", "org")}


def test_copies_of_a_ca_certificate_are_one_entry() -> None:
    copies = [
        make_certificate_facts(name, "cacrt", days=900, fingerprint="same", authority=True)
        for name in ("admin-tls", "orderer1-tls")
    ]
    entries = expiry(
        make_snapshot(
            *copies,
            make_certificate_facts("fabric-ca-server-certs", "tls.crt", days=900, fingerprint="same", authority=True),
        )
    ).certificates
    assert [entry.place for entry in entries] == ["org-net/fabric-ca-server-certs"]
    assert entries[0].copies == ("east: org-net/admin-tls", "east: org-net/orderer1-tls")


def test_certificate_from_a_tls_handshake_is_listed_if_secrets_are_forbidden() -> None:
    # The snapshot is from 2026-01-01, so 10 days are left. The same check appears twice, but gives one entry.
    evidence = ("certificate subject: CN=peer0", "certificate expires: 2026-01-11 00:00 UTC", "certificate SHA-256: 12")
    check = CheckResult(
        id="tls-handshake", cluster="east", target="peer0.org:443", status="ok", summary="", evidence=evidence
    )
    report = expiry(make_snapshot(checks=(check, check), unreadable={"Secret": "secrets is forbidden"}))
    assert [(entry.place, entry.source, entry.left / DAY) for entry in report.certificates] == [
        ("peer0.org:443", "handshake", 10)
    ]
    assert "secrets is forbidden" in report.missing[0]


def test_one_warning_names_all_certificates_of_a_namespace() -> None:
    findings = diagnose(
        make_snapshot(*(make_certificate_facts(f"orderer{n}-tls", "servercrt", days=80 + n) for n in range(3)))
    ).findings
    assert [finding.code for finding in findings] == ["TLS-EXPIRING"]
    assert "and 2 more" in findings[0].cause and len(findings[0].evidence) == 3


@pytest.mark.parametrize(
    ("platform", "secret", "key", "document", "advice"),
    [
        pytest.param("fabric", "orderer1-tls", "servercrt", "", "Run `bevel-tui renew`", id="fabric"),
        pytest.param(
            "fabric",
            "orderer1-tls",
            "servercrt",
            "vault:\n  address: https://v",
            "Run `bevel-tui renew`",
            id="fabric-with-vault",
        ),
        pytest.param("besu", "tls-tls-certs", "tls.crt", "", "No nodes are restarted", id="besu"),
        pytest.param(
            "quorum",
            "tls-tls-certs",
            "tls.crt",
            "vault:\n  address: https://v",
            "Tessera pods restart one at a time",
            id="quorum-with-vault",
        ),
        pytest.param("corda", "doorman-tls-certs", "tls.crt", "", "restart one at a time", id="corda-doorman"),
        pytest.param("corda", "network-service-certs", "mongodb.pem", "", "Run `bevel-tui renew`", id="corda-mongodb"),
        pytest.param("corda", "node-certs", "nodekeystore.jks", "", "with the same keys", id="corda-node"),
    ],
)
def test_remedy_for_an_expired_certificate_depends_on_the_platform(
    platform: str, secret: str, key: str, document: str, advice: str
) -> None:
    findings = diagnose(
        make_snapshot(make_certificate_facts(secret, key, days=-1), platform=platform, document=document)
    ).findings
    assert [finding.code for finding in findings] == ["TLS-EXPIRED"]
    assert advice in findings[0].remedy
