"""Create the keys of a Besu or GoQuorum node, for charts that must find them."""

from __future__ import annotations

import json
import secrets

#: The cost of deriving the keystore's key. It is small, because the same Secret contains the password.
_SCRYPT_N = 4096


def make_node_keys(password: str) -> dict[str, str]:
    """Create the values in the format of quorum-genesis-tool: hexadecimal, with ``0x`` only for the account's values,
    and without blanks."""
    from bevel_tui.platforms.ethereum.account_libraries import PrivateKey, create_keyfile_json

    node = _private_key()
    account = _private_key()
    public = PrivateKey(node).public_key
    address = PrivateKey(account).public_key.to_address()
    keystore = create_keyfile_json(account, password.encode(), kdf="scrypt", iterations=_SCRYPT_N)
    return {
        "nodekey": node.hex(),
        "nodekey.pub": public.to_bytes().hex(),
        "address": public.to_address().removeprefix("0x"),
        "accountPrivateKey": f"0x{account.hex()}",
        "accountPassword": password,
        "accountKeystore": json.dumps({**keystore, "address": address.removeprefix("0x")}, separators=(",", ":")),
        "accountAddress": address,
    }


def _private_key() -> bytes:
    """Create a secp256k1 private key. (One of 2**128 numbers is outside the curve's range and is replaced.)"""
    from bevel_tui.platforms.ethereum.account_libraries import SECPK1_N

    while True:
        key = secrets.token_bytes(32)
        if 0 < int.from_bytes(key) < SECPK1_N:
            return key
