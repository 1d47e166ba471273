"""What counts as another organization or another ledger in a cluster that a backup is restored into."""

from __future__ import annotations

import base64
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from bevel_tui.backup.decide.restore_conflicts import (
    OrganizationIdentity,
    contradicts,
    is_controller_managed,
)
from bevel_tui.records.objects import KubeObject

IDENTITY = OrganizationIdentity(genesis=("net-genesis",), private={"node-keys": ("nodekey",)})


def secret(name: str, **data: str | bytes) -> KubeObject:
    encoded = {
        key: base64.b64encode(value.encode() if isinstance(value, str) else value).decode()
        for key, value in data.items()
    }
    return KubeObject({"kind": "Secret", "metadata": {"name": name, "namespace": "org"}, "data": encoded})


def config_map(name: str, value: str, namespace: str = "org", **meta: Any) -> KubeObject:
    return KubeObject(
        {"kind": "ConfigMap", "metadata": {"name": name, "namespace": namespace, **meta}, "data": {"value": value}}
    )


def certificate(key: ec.EllipticCurvePrivateKey, days: int) -> bytes:
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "node")])
    begins = datetime(2027, 1, 1, tzinfo=UTC)
    builder = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key())
    builder = builder.serial_number(x509.random_serial_number()).not_valid_before(begins)
    return builder.not_valid_after(begins + timedelta(days)).sign(key, SHA256()).public_bytes(Encoding.PEM)


@pytest.mark.parametrize("name", ["node-keys", "user-of-mine"])
def test_another_private_key_contradicts(name: str) -> None:
    assert contradicts(secret(name, nodekey="old"), secret(name, nodekey="new"), IDENTITY)


def test_another_genesis_contradicts_and_other_peers_do_not() -> None:
    assert contradicts(config_map("net-genesis", "old"), config_map("net-genesis", "new"), IDENTITY)
    assert not contradicts(config_map("peers", "1 node"), config_map("peers", "2 nodes"), IDENTITY)


def test_newer_records_of_the_network_do_not_contradict() -> None:
    old, new = (config_map("bevel-tui-net", text, "bevel-tui") for text in ("members: 1", "members: 2"))
    assert not contradicts(old, new, IDENTITY) and not contradicts(old, new, None)


def test_renewed_certificate_does_not_contradict() -> None:
    mine, another = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))
    before, after, other = certificate(mine, 365), certificate(mine, 730), certificate(another, 730)
    old = secret("any", both=before + b"key")
    assert not contradicts(old, secret("any", both=after + b"key"), IDENTITY)
    assert not contradicts(old, secret("any", both=after + b"key", **{"both.before-renewal": before}), None)
    assert contradicts(old, secret("any", both=other + b"key"), IDENTITY)


@pytest.mark.parametrize(
    "meta",
    [
        {"labels": {"istio.io/config": "true"}},
        {"labels": {"trust.cert-manager.io/bundle": "roots"}},
        {"ownerReferences": [{"kind": "Bundle", "name": "roots"}]},
    ],
)
def test_objects_of_controllers_never_contradict(meta: dict[str, Any]) -> None:
    present = config_map("istio-ca-root-cert", "new root", **meta)
    assert is_controller_managed(present) and not contradicts(
        config_map("istio-ca-root-cert", "old root"), present, None
    )
