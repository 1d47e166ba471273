"""RLP encoding and signing for the private transactions of Besu and GoQuorum, which eth-account does not support.

The libraries are imported on first use, because planning does not need them.
"""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from typing import Any

Item = bytes | int | Sequence["Item"]


def encode(item: Item) -> bytes:
    """Encode an item in RLP."""
    import rlp

    return bytes(rlp.encode(item))


def decode(data: bytes) -> Any:
    """Decode an RLP item into bytes or a list of items. Raise ValueError if it is malformed."""
    import rlp

    try:
        return rlp.decode(data)
    except rlp.DecodingError as error:
        raise ValueError(str(error)) from None


def decode_validators(extra_data: bytes, *, is_istanbul: bool) -> list[bytes]:
    """Return the validator addresses in a header's extra data, or an empty list if a contract manages them.

    In QBFT and IBFT 2.0, the extra data is an RLP list that starts with 32 bytes, followed by the validators.
    GoQuorum's IBFT puts the 32 bytes before the list. Raise ValueError or IndexError if the data is in another format.
    """
    validators = decode(extra_data[32:])[0] if is_istanbul else decode(extra_data)[1]
    if not isinstance(validators, list):
        raise ValueError("the header has no list of validators")
    return validators


class Account:
    """A throwaway account with no balance, whose key exists only in this object."""

    def __init__(self) -> None:
        from eth_keys.datatypes import PrivateKey

        self._key = PrivateKey(secrets.token_bytes(32))
        #: the account's 20-byte address
        self.address: bytes = self._key.public_key.to_canonical_address()

    def sign(self, fields: Sequence[Item]) -> tuple[int, int, int]:
        """Sign the RLP-encoded fields, and return the recovery ID (0 or 1), `r` and `s`."""
        signature = self._key.sign_msg(encode(fields))
        return signature.v, signature.r, signature.s
