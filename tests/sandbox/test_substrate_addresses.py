"""The simulated Substrate nodes write addresses and peer IDs as the real tools do."""

from __future__ import annotations

import pytest

from bevel_tui.platforms.common import base58
from bevel_tui.sandbox.ledgers.substrate.programs import decode_ss58, is_peer_id, peer_id, ss58

EAST, OEM, TIER = "east", "oem-subs", "tierone-subs"


def test_addresses_and_ids_are_those_of_the_real_tools() -> None:
    """Alice's well-known key, and a peer id of libp2p's own documentation's form."""
    alice = bytes.fromhex("d43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d")
    assert ss58(alice) == "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"
    assert decode_ss58(ss58(alice)) == alice
    with pytest.raises(ValueError, match="5Grwva"):
        decode_ss58("5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQZ")
    assert peer_id(bytes(31) + b"\1") == "12D3KooWEyoppNCUx8Yx66oV9fJnriXwCcXwDDUA2kj6vnc6iDEp"
    assert is_peer_id(peer_id(bytes(32)))
    assert not is_peer_id("12D3KooW")
    assert not is_peer_id("0OIl")
    assert base58.decode(base58.encode(b"\0\0abc")) == b"\0\0abc"
