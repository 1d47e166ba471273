"""RLP, and signatures for the private transactions of Besu and GoQuorum, whose formats eth-account does not have.

The libraries are imported at their first use, because planning needs none of them.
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
    """Decode an RLP item: bytes, or a list of items. Raises ValueError."""
    import rlp

    try:
        return rlp.decode(data)
    except rlp.DecodingError as error:
        raise ValueError(str(error)) from None


def decode_validators(extra_data: bytes, *, is_istanbul: bool) -> list[bytes]:
    """The addresses in a header. Empty if a contract manages the validators. Raises ValueError or IndexError for other data.

    QBFT and IBFT 2.0 have an RLP list of 32 bytes, the validators and more. GoQuorum's IBFT has the 32 bytes before the list.
    """
    validators = decode(extra_data[32:])[0] if is_istanbul else decode(extra_data)[1]
    if not isinstance(validators, list):
        raise ValueError("the header has no list of validators")
    return validators


class Account:
    """A new account with a balance of 0. Only this object has its key."""

    def __init__(self) -> None:
        from eth_keys.datatypes import PrivateKey

        self._key = PrivateKey(secrets.token_bytes(32))
        #: the account's address, in 20 bytes
        self.address: bytes = self._key.public_key.to_canonical_address()

    def sign(self, fields: Sequence[Item]) -> tuple[int, int, int]:
        """Sign the fields. Returns the recovery id (0 or 1), `r` and `s`."""
        signature = self._key.sign_msg(encode(fields))
        return signature.v, signature.r, signature.s
