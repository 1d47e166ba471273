"""Simulated ledger programs end where the real ones refuse their configuration, in their words."""

from __future__ import annotations

import json

import pytest

from bevel_tui.sandbox.ledgers.besu.programs import refusal as besu
from bevel_tui.sandbox.ledgers.quorum.programs import refusal as quorum


@pytest.mark.parametrize(
    ("config", "said"),
    [
        ("tx-pool-layer-max-capacity=12500000\np2p-port=30303\n", None),
        ("tx-pool-layer-max-capacity=1.25e+07\n", "'--tx-pool-layer-max-capacity': '1.25e+07' is not a long"),
        ("tx-pool-max-size=1024\n", "Could not use legacy transaction pool options"),
        ('tx-pool="legacy"\ntx-pool-max-size=1024\n', None),
        ("p2p-port=\n", "Invalid TOML configuration"),
    ],
)
def test_besu_refuses_fractions_and_legacy_pool_options(config: str, said: str | None) -> None:
    found = besu(config, "{}")
    assert said in found if said and found else found is said


@pytest.mark.parametrize(
    ("network", "size", "said"),
    [
        ("1200000", 128, None),
        ("1.2e+06", 128, 'invalid value "1.2e+06" for flag -networkid'),
        ("10", 2147483647, "Genesis max code size must be between 24 and 128"),
        ("10", 23, "Genesis max code size must be between 24 and 128"),
    ],
)
def test_geth_wants_digits_and_a_small_contract_size(network: str, size: int, said: str | None) -> None:
    genesis = json.dumps({"config": {"maxCodeSizeConfig": [{"block": 0, "size": size}]}})
    found = quorum(f"geth --networkid {network} --mine", genesis)
    assert said in found if said and found else found is said
