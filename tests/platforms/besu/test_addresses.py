"""The address of a Besu node follows from its keys."""

from __future__ import annotations

import pytest

from bevel_tui.platforms.besu.node_addresses import derive_address, find_keys


def test_the_address_belongs_to_the_public_key() -> None:
    # the key pair of private key 1, whose address is widely known
    public = (
        b"79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"
        b"483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8"
    )
    assert derive_address({"nodekey.pub": public}) == {"address": "7e5f4552091a69125d5dfcb7b8c2659029395bdf"}


def test_only_address_maps_have_keys() -> None:
    assert find_keys("besu-node-validator-1-address") == "besu-node-validator-1-keys"
    assert find_keys("besu-genesis") is None


def test_a_secret_without_keys_is_invalid() -> None:
    with pytest.raises(ValueError, match="no public key"):
        derive_address({})
