"""Definitions of an outside Fabric organization, in the format of `configtxgen -printOrg`."""

from __future__ import annotations

import base64
import functools
import gzip
import json
from datetime import UTC, datetime
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec


@functools.cache
def make_key(name: str) -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


@functools.cache
def make_certificate(name: str, issuer: str = "", *, is_ca: bool = True) -> str:
    """Return a Base64-encoded PEM certificate, which is self-signed without `issuer`."""
    key = make_key(name).public_key()
    issuer_name, subject = (x509.Name.from_rfc4514_string(f"CN={one}") for one in (issuer or name, name))
    validity = (datetime(year, 1, 1, tzinfo=UTC) for year in (2020, 2099))
    builder = x509.CertificateBuilder(issuer_name, subject, key, 1, *validity)
    builder = builder.add_extension(x509.BasicConstraints(is_ca, None), critical=True)
    builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
    certificate = builder.sign(make_key(issuer or name), hashes.SHA256())
    return base64.b64encode(certificate.public_bytes(serialization.Encoding.PEM)).decode()


def make_definition(msp: str = "BankMSP", root: str = "root", **fields: Any) -> dict[str, Any]:
    """Return a definition with an intermediate CA. `fields` replace those of its MSP."""
    units = {f"{role}_ou_identifier": {"organizational_unit_identifier": role} for role in ("admin", "client", "peer")}
    config = {
        "name": msp,
        "root_certs": [make_certificate(root)],
        "intermediate_certs": [make_certificate("issuing", root)],
        "tls_root_certs": [make_certificate("tls")],
        "fabric_node_ous": {"enable": True, **units},
        **fields,
    }
    policies = {}
    for name, role in {"Admins": "ADMIN", "Endorsement": "PEER", "Readers": "MEMBER", "Writers": "MEMBER"}.items():
        identity = {"principal": {"msp_identifier": msp, "role": role}, "principal_classification": "ROLE"}
        rule = {"n_out_of": {"n": 1, "rules": [{"signed_by": 0}]}}
        policies[name] = {"policy": {"type": 1, "value": {"identities": [identity], "rule": rule}}}
    values = {"MSP": {"value": {"config": config, "type": 0}}, "Endpoints": {"value": {"addresses": []}}}
    return {"groups": {}, "mod_policy": "Admins", "policies": policies, "values": values, "version": "0"}


def make_entry(msp: str = "BankMSP") -> dict[str, Any]:
    """Return an entry for `external_organizations` that embeds its definition, as the records do."""
    data = base64.b64encode(gzip.compress(json.dumps(make_definition(msp)).encode())).decode()
    return {"name": "bank", "definition": {"path": "bank.json", "data": data}}
