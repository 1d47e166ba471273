"""Certificates in Secrets, in every form in which Bevel's charts keep them; no value of a Secret is kept."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Any

from bevel_tui.clusters.secret_certificates import take_certificates
from bevel_tui.sandbox.ledger_certificates import create_authority, issue_certificate, make_subject

CA, CA_KEY = create_authority(make_subject("", "ca.org"), ["ca.org"])
NODE, NODE_KEY = issue_certificate(make_subject("", "node.org"), ["node.org"], CA, CA_KEY)


def secret(data: dict[str, bytes], kind: str = "Opaque") -> dict[str, Any]:
    encoded = {key: base64.b64encode(value).decode() for key, value in data.items()}
    return {"kind": "Secret", "type": kind, "metadata": {"name": "node-tls", "namespace": "org"}, "data": encoded}


def test_every_certificate_of_a_chain_is_read() -> None:
    found = take_certificates(secret({"servercrt": NODE + CA, "serverkey": NODE_KEY}))
    assert [(one.key, one.subject, one.authority) for one in found] == [
        ("servercrt", "CN=node.org", False),
        ("servercrt", "CN=ca.org", True),
    ]
    assert found[0].names == ("node.org",)


def test_values_are_removed_from_the_secret() -> None:
    given = secret({"servercrt": NODE, "serverkey": NODE_KEY})
    take_certificates(given)
    assert "data" not in given


def test_certificates_in_base64_twice_are_read() -> None:
    """Corda's database: `--from-file=mongodb.pem=<(base64 -w0 ...)`."""
    found = take_certificates(secret({"mongodb.pem": base64.b64encode(NODE_KEY + NODE)}))
    assert [one.subject for one in found] == ["CN=node.org"]


def test_java_key_stores_are_read_without_their_password() -> None:
    """The store was made by keytool 17: a key with its certificate, and a trusted root."""
    found = take_certificates(secret({"nodekeystore.jks": (Path(__file__).parent / "node_and_root.jks").read_bytes()}))
    assert sorted(one.subject for one in found) == ["CN=cordarootca", "CN=node-identity"]


def test_broken_values_are_passed_over() -> None:
    broken = {"a": b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----", "b": b"\xfe\xed\xfe\xed\0\0\0\2\0"}
    broken |= {"c": b"\xfe\xed\xfe\xed\0\0\0\2\xff\xff\xff\xff" + b"\xff" * 40, "d": b"", "e": b"\0\1\2"}
    assert take_certificates(secret(broken)) == ()


def test_tokens_and_releases_are_no_certificates_of_a_ledger() -> None:
    assert take_certificates(secret({"ca.crt": CA}, "kubernetes.io/service-account-token")) == ()
