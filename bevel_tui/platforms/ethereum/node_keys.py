"""Generate the keys of a Besu or GoQuorum node, for charts that expect them to exist already."""

from __future__ import annotations

import json
import secrets

#: The scrypt cost for the keystore. It is low because the password is stored in the same Secret anyway.
_SCRYPT_N = 4096


def make_node_keys(password: str) -> dict[str, str]:
    """Generate node and account keys in the format of quorum-genesis-tool.

    The values are hexadecimal and contain no whitespace, and only the account's values have a ``0x`` prefix.
    """
    from bevel_tui.platforms.ethereum.account_libraries import PrivateKey, create_keyfile_json

    node = _generate_private_key()
    account = _generate_private_key()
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


def _generate_private_key() -> bytes:
    """Generate a secp256k1 private key, retrying in the rare case (1 in 2**128) that it is out of range."""
    from bevel_tui.platforms.ethereum.account_libraries import SECPK1_N

    while True:
        key = secrets.token_bytes(32)
        if 0 < int.from_bytes(key) < SECPK1_N:
            return key
