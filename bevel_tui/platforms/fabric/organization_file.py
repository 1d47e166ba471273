"""Validate an outside organization's definition, as printed by ``configtxgen -printOrg``.

Our administrators sign what this module returns, so the definition is rebuilt from the fields that were checked.
Certificates are encoded again, which drops any text around them. [hyperledger/fabric: msp/mspimplsetup.go]
"""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from datetime import datetime
from typing import Any, TypeVar

from bevel_tui.platforms.common.certificates.enrolment_records import is_issued_by, parse_certificate
from bevel_tui.platforms.common.partner_file import PartnerFile
from bevel_tui.platforms.fabric.msp import CHANNEL_PARTS, Msp, MspPart

_POLICIES = ("Admins", "Endorsement", "Readers", "Writers")
_ROLES = ("MEMBER", "ADMIN", "CLIENT", "PEER", "ORDERER")
_MAX_CERTIFICATES = 50
_KINDS = {dict: "an object", list: "a list", str: "a string", int: "a number", bool: "true or false"}
_PRIVATE_KEY = "contains a private key; tell its owner, and ask for a file without it"
_Value = TypeVar("_Value")


class OrganizationFile(PartnerFile):
    """An organization's group for a channel's configuration."""

    @classmethod
    def clean(cls, document: dict[str, Any]) -> dict[str, Any]:
        """Return the MSP, the policies and any anchor peers. Application groups reject other values, such as Endpoints."""
        config = _get_field(document, "values.MSP.value.config", dict)
        if not config:
            raise ValueError("is not an organization's definition; ask for the output of `configtxgen -printOrg NAME`")
        if _get_field(document, "values.MSP.value.type", int):
            raise ValueError("describes an MSP without X.509 certificates, which cannot run peers")
        msp = _clean_msp(config)
        values = {"MSP": _make_element(value={"config": msp, "type": 0})}
        anchors = _get_field(document, "values.AnchorPeers.value.anchor_peers", list)
        if anchors:
            values["AnchorPeers"] = _make_element(value={"anchor_peers": list(map(_clean_anchor, anchors))})
        return _make_element(groups={}, values=values, policies=_clean_policies(document, msp))

    @property
    def msp(self) -> Msp:
        """The organization's ID and certificates."""
        config = self.document["values"]["MSP"]["value"]["config"]
        return Msp(config["name"], {part: tuple(map(base64.b64decode, config[part.field])) for part in CHANNEL_PARTS})

    def find_expiry(self) -> datetime:
        """Return when the organization runs out of valid root CAs, for either its identities or TLS."""
        from cryptography import x509

        ends = []
        for part in (MspPart.ROOTS, MspPart.TLS_ROOTS):
            ends.append(max(x509.load_pem_x509_certificate(pem).not_valid_after_utc for pem in self.msp.files[part]))
        return min(ends)

    def build_group(self, anchor_peer: str | None) -> dict[str, Any]:
        """Return the group to add to a channel. `anchor_peer` (host:port) replaces the file's anchor peers."""
        if anchor_peer is None:
            return self.document
        host, _, port = anchor_peer.partition(":")
        anchors = _make_element(value={"anchor_peers": [{"host": host, "port": int(port)}]})
        return {**self.document, "values": {**self.document["values"], "AnchorPeers": anchors}}


def is_address(text: str) -> bool:
    """Return whether a text is a hostname or IPv4 address with a valid port."""
    match = re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._-]{0,252}:([1-9][0-9]{0,4})", text)
    return match is not None and int(match[1]) < 1 << 16


def _get_field(tree: object, path: str, kind: type[_Value]) -> _Value:
    """Return the value at a dotted path. As in protobuf, a missing field has the empty value of its type."""
    for key in path.split("."):
        tree = tree.get(key) if isinstance(tree, dict) else None
    if tree is None:
        return kind()
    if type(tree) is not kind:
        raise ValueError(f"has a field `{path}` that is not {_KINDS[kind]}")
    return tree


def _make_element(**fields: object) -> dict[str, Any]:
    return {"mod_policy": "Admins", "version": "0", **fields}


def _clean_anchor(entry: object) -> dict[str, object]:
    host = _get_field(entry, "host", str)
    port = _get_field(entry, "port", int)
    if not is_address(f"{host}:{port}"):
        raise ValueError("has an anchor peer without a valid host and port")
    return {"host": host, "port": port}


def _clean_msp(config: dict[str, Any]) -> dict[str, Any]:
    if config.get("signing_identity"):
        raise ValueError(_PRIVATE_KEY)
    name = _get_field(config, "name", str)
    if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9.-]{0,248}", name):
        raise ValueError("has no valid MSP ID; Fabric's policies allow letters, digits, dots and hyphens")
    files = {part: _read_pem_files(_get_field(config, part.field, list), part) for part in CHANNEL_PARTS}
    _check_chains(files, MspPart.ROOTS, MspPart.INTERMEDIATES)
    _check_chains(files, MspPart.TLS_ROOTS, MspPart.TLS_INTERMEDIATES)
    authorities = files[MspPart.ROOTS] + files[MspPart.INTERMEDIATES]
    if not all(_is_issued_by(admin, authorities) for admin in files[MspPart.ADMINS]):
        raise ValueError("has an administrator certificate that none of its CAs issued")
    if not all(_is_issued_by(root, [root]) for root in files[MspPart.ROOTS]):
        raise ValueError("has a certificate in `root_certs` that is not self-signed; it belongs in `intermediatecerts`")
    if any(map(_is_authority, files[MspPart.ADMINS])):
        raise ValueError("has a CA certificate in `admins`, which Fabric does not accept as an identity")
    node_units = _clean_node_units(_get_field(config, "fabric_node_ous", dict), authorities)
    if not files[MspPart.ADMINS] and "admin_ou_identifier" not in node_units:
        raise ValueError("has no administrator; its MSP needs `admincerts`, or NodeOUs with an admin OU")
    units = _get_field(config, "organizational_unit_identifiers", list)
    return {
        "name": name,
        **{part.field: [base64.b64encode(pem).decode() for pem in files[part]] for part in CHANNEL_PARTS},
        "fabric_node_ous": node_units or None,
        "organizational_unit_identifiers": [_clean_unit(unit, authorities) for unit in units],
        "crypto_config": _clean_hashes(_get_field(config, "crypto_config", dict)),
    }


def _clean_hashes(hashes: dict[str, Any]) -> dict[str, str]:
    family = _get_field(hashes, "signature_hash_family", str) or "SHA2"
    function = _get_field(hashes, "identity_identifier_hash_function", str) or "SHA256"
    if family not in ("SHA2", "SHA3") or function not in ("SHA256", "SHA384", "SHA3_256", "SHA3_384"):
        raise ValueError("has a hash function in `crypto_config` that Fabric does not support")
    return {"signature_hash_family": family, "identity_identifier_hash_function": function}


def _read_pem_files(entries: Sequence[Any], part: MspPart) -> tuple[bytes, ...]:
    from cryptography import x509
    from cryptography.hazmat.primitives.serialization import Encoding

    files: list[bytes] = []
    for entry in entries:
        try:
            content = base64.b64decode(entry)
        except (ValueError, TypeError):
            raise ValueError(f"has an entry in `{part.field}` that is not Base64") from None
        if b"PRIVATE KEY" in content:
            raise ValueError(_PRIVATE_KEY)
        try:
            if part is MspPart.REVOCATION_LISTS:
                files.append(x509.load_pem_x509_crl(content).public_bytes(Encoding.PEM))
            else:
                files += [one.public_bytes(Encoding.PEM) for one in x509.load_pem_x509_certificates(content)]
        except (ValueError, x509.InvalidVersion):
            raise ValueError(f"has an entry in `{part.field}` that is not a valid PEM file") from None
    if len(files) > _MAX_CERTIFICATES:
        raise ValueError(f"has more than {_MAX_CERTIFICATES} entries in `{part.field}`")
    return tuple(dict.fromkeys(files))


def _check_chains(files: dict[MspPart, tuple[bytes, ...]], roots: MspPart, intermediates: MspPart) -> None:
    if not files[roots]:
        raise ValueError(f"has no `{roots.field}`; its MSP needs the folder `{roots.folder}`")
    for part in (roots, intermediates):
        if not all(map(_is_authority, files[part])):
            raise ValueError(f"has a certificate in `{part.field}` that is not a CA with a subject key identifier")
    issuers = list(files[roots])
    remaining = list(files[intermediates])
    while remaining:
        issuers = [pem for pem in remaining if _is_issued_by(pem, issuers)]
        if not issuers:
            raise ValueError(f"has a certificate in `{intermediates.field}` that does not lead to `{roots.field}`")
        remaining = [pem for pem in remaining if pem not in issuers]


def _is_authority(pem: bytes) -> bool:
    from cryptography import x509

    try:
        extensions = x509.load_pem_x509_certificate(pem).extensions
        extensions.get_extension_for_class(x509.SubjectKeyIdentifier)
        return extensions.get_extension_for_class(x509.BasicConstraints).value.ca
    except (ValueError, x509.ExtensionNotFound, x509.DuplicateExtension, x509.UnsupportedGeneralNameType):
        return False


def _is_issued_by(pem: bytes, issuers: Sequence[bytes]) -> bool:
    return any(is_issued_by(parse_certificate(pem), parse_certificate(issuer)) for issuer in issuers)


def _clean_node_units(units: dict[str, Any], authorities: Sequence[bytes]) -> dict[str, Any]:
    if not _get_field(units, "enable", bool):
        return {}
    keys = (f"{role}_ou_identifier" for role in ("admin", "client", "orderer", "peer"))
    return {"enable": True, **{key: _clean_unit(units[key], authorities) for key in keys if units.get(key)}}


def _clean_unit(unit: object, authorities: Sequence[bytes]) -> dict[str, str]:
    name = _get_field(unit, "organizational_unit_identifier", str)
    if not 0 < len(name) <= 256 or not name.isprintable():
        raise ValueError("has an organizational unit without a valid name")
    encoded = _get_field(unit, "certificate", str)
    if not encoded:
        return {"organizational_unit_identifier": name}
    pem = _read_pem_files([encoded], MspPart.ROOTS)[0]
    if pem not in authorities:
        raise ValueError("has an organizational unit whose certificate is not one of its CAs")
    return {"organizational_unit_identifier": name, "certificate": base64.b64encode(pem).decode()}


def _clean_policies(document: dict[str, Any], msp: dict[str, Any]) -> dict[str, Any]:
    policies = _get_field(document, "policies", dict)
    for name in _POLICIES:
        if name not in policies:
            raise ValueError(f"has no {name} policy; add it to the organization in configtx.yaml")
    cleaned = {}
    for name, entry in policies.items():
        if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9.-]{0,63}", name):
            raise ValueError("has a policy with an invalid name")
        if _get_field(entry, "policy.type", int) != 1:
            raise ValueError(f"has a policy, {name}, that is not a signature policy")
        identities = _get_field(entry, "policy.value.identities", list)
        value = {
            "identities": [_clean_principal(identity, name, msp["name"]) for identity in identities],
            "rule": _clean_rule(_get_field(entry, "policy.value.rule", dict), name, len(identities)),
            "version": 0,
        }
        if name in _POLICIES and not any(_has_role(msp, identity) for identity in identities):
            raise ValueError(f"has a policy, {name}, that nobody can satisfy, because its roles need NodeOUs")
        cleaned[name] = _make_element(policy={"type": 1, "value": value})
    return cleaned


def _has_role(msp: dict[str, Any], identity: object) -> bool:
    role = _get_field(identity, "principal.role", str).lower()
    return role in ("", "member", "admin") or f"{role}_ou_identifier" in (msp["fabric_node_ous"] or ())


def _clean_principal(identity: object, policy: str, msp_id: str) -> dict[str, object]:
    role = _get_field(identity, "principal.role", str) or "MEMBER"
    is_role = _get_field(identity, "principal_classification", str) in ("", "ROLE") and role in _ROLES
    if not is_role or _get_field(identity, "principal.msp_identifier", str) != msp_id:
        raise ValueError(f"has a policy, {policy}, that names something other than a role in {msp_id}")
    return {"principal": {"msp_identifier": msp_id, "role": role}, "principal_classification": "ROLE"}


def _clean_rule(rule: object, policy: str, identity_count: int) -> dict[str, object]:
    if isinstance(rule, dict) and "signed_by" in rule:
        index = _get_field(rule, "signed_by", int)
        if index not in range(identity_count):
            raise ValueError(f"has a policy, {policy}, that refers to a missing identity")
        return {"signed_by": index}
    needed = _get_field(rule, "n_out_of.n", int)
    rules = _get_field(rule, "n_out_of.rules", list)
    # a Readers policy that needs no signature would open the whole channel to anyone
    if not 0 < needed <= len(rules):
        raise ValueError(f"has a policy, {policy}, that requires no signature, or more than it lists")
    return {"n_out_of": {"n": needed, "rules": [_clean_rule(part, policy, identity_count) for part in rules]}}
