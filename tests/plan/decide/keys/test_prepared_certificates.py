"""Each reason why a certificate that the user has supplied cannot work, beside the nearest one that can."""

import base64

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec

from bevel_tui.plan.decide.keys.prepared_certificates import list_faults
from tests.plan.decide.keys.sample_certificates import END, OTHER_KEY, START, encode, make_tls_data, make_usage

SERVER, CLIENT = x509.ExtendedKeyUsageOID.SERVER_AUTH, x509.ExtendedKeyUsageOID.CLIENT_AUTH
ANY_PURPOSE = x509.ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE
UNKNOWN = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.4"), b"\x05\x00")
KEY_USAGE = "the certificate's key usage does not allow both keyCertSign and cRLSign"


@pytest.mark.parametrize(
    ("changes", "fault"),
    [
        pytest.param({}, None, id="plain"),
        pytest.param({"without": x509.BasicConstraints}, "the certificate is not a CA certificate", id="no-ca"),
        pytest.param({"without": x509.KeyUsage}, KEY_USAGE, id="no-usage"),
        pytest.param({"critical": make_usage(key_cert_sign=False)}, KEY_USAGE, id="signs-no-certificates"),
        pytest.param({"critical": make_usage(crl_sign=False)}, KEY_USAGE, id="signs-no-revocations"),
        pytest.param(
            {"critical": x509.NameConstraints([x509.DNSName("trade.test")], None)},
            "the certificate has name constraints",
            id="name-constraints",
        ),
        pytest.param({"optional": UNKNOWN}, None, id="unknown-extension"),
        pytest.param({"critical": UNKNOWN}, "Fabric does not support the critical extension 1.2.3.4", id="critical"),
        pytest.param({"issuer": "parent"}, "the certificate is not self-signed, as a root must be", id="intermediate"),
        pytest.param(
            {"without": x509.SubjectKeyIdentifier}, "the certificate has no subject key identifier", id="no-id"
        ),
        pytest.param({"optional": x509.ExtendedKeyUsage([SERVER, CLIENT])}, None, id="both-purposes"),
        pytest.param({"optional": x509.ExtendedKeyUsage([ANY_PURPOSE])}, None, id="any-purpose"),
        pytest.param(
            {"optional": x509.ExtendedKeyUsage([SERVER])},
            "the certificate's extended key usage does not allow both serverAuth and clientAuth",
            id="only-servers",
        ),
        pytest.param({"key": ec.derive_private_key(1, ec.SECP384R1())}, None, id="p-384"),
        pytest.param(
            {"key": ec.derive_private_key(1, ec.SECP256K1())},
            "the key is not an ECDSA key on P-256, P-384 or P-521",
            id="other-curve",
        ),
    ],
)
def test_fabric_has_requirements_for_a_root_that_a_server_certificate_need_not_meet(changes, fault):
    data = make_tls_data(**changes)
    assert list_faults(data, (), START.timestamp(), is_ca=True) == ([fault] if fault else [])
    assert list_faults(data, (), START.timestamp(), is_ca=False) == []


def test_a_roots_key_must_be_the_first_pem_block():
    data = make_tls_data()
    parameters = b"-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
    data["tls.key"] = encode(parameters + base64.b64decode(data["tls.key"]))
    assert list_faults(data, (), START.timestamp(), is_ca=True) == ["tls.key has an EC PARAMETERS block"]


def test_all_faults_are_listed_at_once():
    data = make_tls_data("a.test") | {"tls.key": make_tls_data(key=OTHER_KEY)["tls.key"]}
    assert list_faults(data, ["a.test", "b.test", "c.test"], END.timestamp() + 1, is_ca=False) == [
        "the key does not match the certificate",
        "the certificate is only valid from 2026-01-01 00:00 to 2027-01-01 00:00 UTC",
        "the certificate is not valid for b.test, c.test",
    ]


@pytest.mark.parametrize("missing", ["tls.crt", "tls.key"])
def test_an_unreadable_secret_has_only_that_fault(missing):
    data = make_tls_data()
    del data[missing]
    faults = list_faults(data, ["a.test"], 0, is_ca=True)
    assert faults == ["tls.crt and tls.key are not a certificate and an unencrypted key in PEM format"]
