"""How Fabric hashes a block, and the codes with which a block marks its transactions. This module does no I/O."""

from __future__ import annotations

import hashlib
import re

#: transaction validation codes [fabric-protos: peer/transaction.proto, TxValidationCode]
VALIDATION_CODES = {
    **dict(
        enumerate(
            [
                "VALID",
                "NIL_ENVELOPE",
                "BAD_PAYLOAD",
                "BAD_COMMON_HEADER",
                "BAD_CREATOR_SIGNATURE",
                "INVALID_ENDORSER_TRANSACTION",
                "INVALID_CONFIG_TRANSACTION",
                "UNSUPPORTED_TX_PAYLOAD",
                "BAD_PROPOSAL_TXID",
                "DUPLICATE_TXID",
                "ENDORSEMENT_POLICY_FAILURE",
                "MVCC_READ_CONFLICT",
                "PHANTOM_READ_CONFLICT",
                "UNKNOWN_TX_TYPE",
                "TARGET_CHAIN_NOT_FOUND",
                "MARSHAL_TX_ERROR",
                "NIL_TXACTION",
                "EXPIRED_CHAINCODE",
                "CHAINCODE_VERSION_CONFLICT",
                "BAD_HEADER_EXTENSION",
                "BAD_CHANNEL_HEADER",
                "BAD_RESPONSE_PAYLOAD",
                "BAD_RWSET",
                "ILLEGAL_WRITESET",
                "INVALID_WRITESET",
                "INVALID_CHAINCODE",
            ]
        )
    ),
    254: "NOT_VALIDATED",
    255: "INVALID_OTHER_REASON",
}

_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----")


def find_certificates(content: bytes) -> str:
    """Return the certificates in a configuration block or any other data, as PEM."""
    return b"\n".join(dict.fromkeys(_CERTIFICATE.findall(content))).decode()


def hash_header(number: int, previous: bytes, data: bytes) -> str:
    """Return a block's hash in hex: the SHA-256 of its ASN.1-encoded header [fabric: protoutil/blockutils.go]."""
    digits = number.to_bytes(number.bit_length() // 8 + 1, "big")
    fields = b"".join(bytes([tag, len(value)]) + value for tag, value in ((2, digits), (4, previous), (4, data)))
    return hashlib.sha256(bytes([0x30, len(fields)]) + fields).hexdigest()
