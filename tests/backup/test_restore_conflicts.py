"""A restore conflicts with an object in the cluster only if that object has a different private key or genesis."""

from __future__ import annotations

import base64
import json
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.decide_restore import _read_later_entries
from bevel_tui.backup.decide.restore_conflicts import (
    OrganizationIdentity,
    contradicts,
    is_controller_managed,
)
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.stored_records import StoredHistory, founding_ref
from bevel_tui.records.labels import HOME, network_labels
from bevel_tui.records.objects import KubeObject

#: what identifies the organization: its genesis ConfigMap, and the private key in its Secret node-keys
IDENTITY = OrganizationIdentity(genesis=("net-genesis",), private={"node-keys": ("nodekey",)})


def make_secret(name: str, **data: str | bytes) -> KubeObject:
    encoded = {
        key: base64.b64encode(value.encode() if isinstance(value, str) else value).decode()
        for key, value in data.items()
    }
    return KubeObject({"kind": "Secret", "metadata": {"name": name, "namespace": "org"}, "data": encoded})


def make_config_map(name: str, value: str, namespace: str = "org", **metadata: Any) -> KubeObject:
    return KubeObject(
        {"kind": "ConfigMap", "metadata": {"name": name, "namespace": namespace, **metadata}, "data": {"value": value}}
    )


def make_certificate(key: ec.EllipticCurvePrivateKey, days: int) -> bytes:
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "node")])
    valid_from = datetime(2027, 1, 1, tzinfo=UTC)
    builder = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key())
    builder = builder.serial_number(x509.random_serial_number()).not_valid_before(valid_from)
    return builder.not_valid_after(valid_from + timedelta(days)).sign(key, SHA256()).public_bytes(Encoding.PEM)


@pytest.mark.parametrize("name", ["node-keys", "unlisted-secret"])
def test_different_private_key_is_a_conflict(name: str) -> None:
    assert contradicts(make_secret(name, nodekey="old"), make_secret(name, nodekey="new"), IDENTITY)


def test_different_genesis_is_a_conflict() -> None:
    assert contradicts(make_config_map("net-genesis", "old"), make_config_map("net-genesis", "new"), IDENTITY)


def test_different_peer_list_is_not_a_conflict() -> None:
    assert not contradicts(make_config_map("peers", "1 node"), make_config_map("peers", "2 nodes"), IDENTITY)


def test_newer_inventory_is_not_a_conflict() -> None:
    """The inventory is bevel-tui's own record of what it has deployed."""
    old, new = (make_config_map("bevel-tui-net", text, namespace="bevel-tui") for text in ("members: 1", "members: 2"))
    assert not contradicts(old, new, IDENTITY) and not contradicts(old, new, identity=None)


def test_renewed_certificate_is_not_a_conflict() -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    saved = make_secret("any", pem=make_certificate(key, days=365) + b"key")
    present = make_secret("any", pem=make_certificate(key, days=730) + b"key")
    assert not contradicts(saved, present, IDENTITY)


def test_old_certificate_kept_by_a_renewal_is_not_a_conflict() -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    original, renewed = make_certificate(key, days=365), make_certificate(key, days=730)
    saved = make_secret("any", pem=original + b"key")
    present = make_secret("any", pem=renewed + b"key", **{"pem.before-renewal": original})
    assert not contradicts(saved, present, identity=None)


def test_certificate_for_a_different_key_is_a_conflict() -> None:
    key, other_key = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))
    saved = make_secret("any", pem=make_certificate(key, days=365) + b"key")
    present = make_secret("any", pem=make_certificate(other_key, days=730) + b"key")
    assert contradicts(saved, present, IDENTITY)


@pytest.mark.parametrize(
    "metadata",
    [
        pytest.param({"labels": {"istio.io/config": "true"}}, id="istio"),
        pytest.param({"labels": {"trust.cert-manager.io/bundle": "roots"}}, id="trust-manager"),
        pytest.param({"ownerReferences": [{"kind": "Bundle", "name": "roots"}]}, id="owner-reference"),
    ],
)
def test_object_managed_by_a_controller_is_not_a_conflict(metadata: dict[str, Any]) -> None:
    present = make_config_map("istio-ca-root-cert", "new root", **metadata)
    assert is_controller_managed(present)
    assert not contradicts(make_config_map("istio-ca-root-cert", "old root"), present, identity=None)


@pytest.mark.parametrize(("recorded", "is_restored"), [("1111", True), ("2222", False)])
def test_a_replaced_certificate_is_restored_unless_a_later_deployment_has_recorded_another(recorded, is_restored):
    def make_founding(digest):
        return {fingerprints.KEY: json.dumps({"org": {"Password/bevel-rpc-tls/tls.key": digest}})}

    saved = {"kind": "ConfigMap", "metadata": {"name": founding_ref("trade").name, "namespace": HOME}}
    saved["data"] = make_founding("1111")
    saved["metadata"]["labels"] = network_labels("trade")
    backup = Backup(network="trade", organization="org", cluster="east", context="east", taken="", objects=(saved,))
    keys = _read_later_entries(backup, StoredHistory(founding=make_founding(recorded)))
    assert fingerprints.is_replaced(keys, make_secret("bevel-rpc-tls", **{"tls.key": "own"})) != is_restored
