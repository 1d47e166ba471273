"""The genesis and the enodes of a partner's Besu chain."""

from __future__ import annotations

import json

from bevel_tui.platforms.ethereum.genesis_file import GenesisFile
from bevel_tui.sandbox.ledgers.ethereum.programs import extra_data, key_of

KEYS = [key_of(f"{number:064x}") for number in range(1, 5)]
#: its hostname contains the name of one of our releases
BANK = {"name": "bank", "enode": f"enode://{KEYS[0].public}@member-beta-2.bank.example.test:30303"}
AUDITOR = {"name": "auditor", "enode": f"enode://{KEYS[1].public}@192.0.2.7:30303"}


def make_genesis(header: dict | None = None, **config: object) -> dict:
    return {
        "config": {"chainId": 4242, "berlinBlock": 0, "qbft": {"blockperiodseconds": 5}, **config},
        "gasLimit": "0x1000000",
        "difficulty": "0x1",
        "extraData": extra_data("qbft", [key.address for key in KEYS]),
        "alloc": {"a1" * 20: {"balance": "0x10"}},
        **(header or {}),
    }


def make_file(header: dict | None = None, **config: object) -> GenesisFile:
    return GenesisFile.parse(json.dumps(make_genesis(header, **config)), "genesis.json")


def make_settings(genesis: GenesisFile | str | None = None, **settings: object) -> dict:
    """The `platform` section of a preset that joins the chain."""
    return {
        "type": "besu",
        "version": "26.8.0",
        "genesis": genesis or make_file(),
        "external_nodes": [BANK],
        **settings,
    }
