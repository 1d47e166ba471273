"""Create the ConfigMap with a node's address again from the node's keys.

A node's pre-delete hook deletes the ConfigMap and keeps the keys. Its pre-install hook would write the address of another
key into a new one. [besu-node/templates/node-hooks-pre-install.yaml, node-hooks-pre-delete.yaml]
"""

from __future__ import annotations

from collections.abc import Mapping

_NODE = "besu-node-"
_SUFFIX = "-address"


def find_keys(config_map: str) -> str | None:
    """The Secret with the keys to which the address in this ConfigMap belongs. None for other ConfigMaps."""
    if not config_map.startswith(_NODE) or not config_map.endswith(_SUFFIX):
        return None
    return f"{config_map.removesuffix(_SUFFIX)}-keys"


def derive_address(keys: Mapping[str, bytes]) -> dict[str, str]:
    """The data of the ConfigMap for a node with these keys. Raises ValueError for invalid ones."""
    from eth_keys.datatypes import PublicKey

    public = bytes.fromhex(keys.get("nodekey.pub", b"").decode().strip().removeprefix("0x"))
    if len(public) != 64:
        raise ValueError("the Secret has no public key")
    return {"address": PublicKey(public).to_canonical_address().hex()}
