"""Generate and check the keys of a Besu or GoQuorum node, for charts that expect them to exist already."""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Mapping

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


def list_key_faults(entries: Mapping[str, str]) -> list[str]:
    """Return why the entries of a key Secret are not private keys with their own public parts.

    The keystore is not decrypted, because that can take seconds.
    """
    from bevel_tui.platforms.ethereum.account_libraries import SECPK1_N, PrivateKey

    values = {name: value.strip().lower() for name, value in entries.items()}
    public_keys = []
    for name in ("nodekey", "accountPrivateKey" if "accountPrivateKey" in values else "accountPrivate.key"):
        digits = values.get(name, "").removeprefix("0x")
        if not re.fullmatch("[0-9a-f]{64}", digits) or not 0 < int(digits, 16) < SECPK1_N:
            return [f"{name} is not a secp256k1 private key in hexadecimal"]
        public_keys.append(PrivateKey(bytes.fromhex(digits)).public_key)
    node, account = public_keys
    try:
        values["accountKeystore"] = json.loads(values["accountKeystore"])["address"]
    except (ValueError, LookupError, TypeError):
        return ["accountKeystore is not a JSON keystore with an address"]
    # The charts put the public key into enode URLs, so only an address may have the prefix.
    allowed = {name: [node.to_bytes().hex()] for name in ("nodekey.pub", "enode")}
    for name, key in (("address", node), ("accountAddress", account), ("accountKeystore", account)):
        allowed[name] = [key.to_address(), key.to_address().removeprefix("0x")]
    wrong = [name for name in allowed if name in values and values[name] not in allowed[name]]
    return [f"{name} does not match its private key" for name in wrong]


def _generate_private_key() -> bytes:
    """Generate a secp256k1 private key, retrying in the rare case (1 in 2**128) that it is out of range."""
    from bevel_tui.platforms.ethereum.account_libraries import SECPK1_N

    while True:
        key = secrets.token_bytes(32)
        if 0 < int.from_bytes(key) < SECPK1_N:
            return key
