"""Create the keys of a GoQuorum node.

If the Secret does not exist, the pre-install hook of quorum-node writes one with seven empty values, and adds a node
without a public key to the list of peers. If it exists, the hook only reads the public key.
"""

from __future__ import annotations

import json
import secrets

from bevel_tui.platforms.ethereum.placeholders.placeholder_charts import QUORUM_KEYS

#: the value of `KeysStep.keys`
KIND = "quorum-node"
NAMES = QUORUM_KEYS
#: creates the same files [quorum-node/templates/node-hooks-pre-install.yaml]
TOOL = "npx quorum-genesis-tool --validators 0 --members 1 --bootnodes 0"

#: The cost of deriving the keystore's key. It is small, because the same Secret contains the password.
_SCRYPT_N = 4096


def make(password: str) -> dict[str, str]:
    """Create the values in the format of quorum-genesis-tool: hexadecimal, with ``0x`` only for the account's values,
    and without blanks."""
    from bevel_tui.platforms.ethereum.account_libraries import PrivateKey, create_keyfile_json

    node, account = _private_key(), _private_key()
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
