"""Deleted Secrets of an Indy identity, created again from the others."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest
import zmq

from bevel_tui.platforms.indy.derived_secrets import derive_secret
from bevel_tui.sandbox.ledgers.indy.keys import new_identity

IDENTITY = new_identity("beta-steward-1")
SECRETS = {name: {"value": json.dumps(value).encode()} for name, value in IDENTITY.secrets.items()}
#: BLS keys need the pairing of their curve
UNDERIVABLE = {name for name in SECRETS if "-bls-" in name}


def derive(name: str, *sources: str) -> Any:
    data = derive_secret(name, {source: SECRETS[source] for source in sources})
    return data and json.loads(data["value"])


@pytest.mark.parametrize("source", ["identity-private", "client-private-sig-keys"])
def test_the_seed_gives_all_keys_but_those_for_bls(source: str) -> None:
    derived = {name: derive(name, f"{IDENTITY.name}-{source}") for name in SECRETS}
    assert {name for name, value in derived.items() if value is None} == UNDERIVABLE
    exchange_keys = {name for name in SECRETS if name.endswith("private-private-keys")}
    for name in SECRETS.keys() - UNDERIVABLE - exchange_keys:
        assert derived[name] == IDENTITY.secrets[name]
    for name in exchange_keys:
        ((file, text),) = derived[name].items()
        public, secret = re.findall(r'-key = "(.+)"', text)
        assert file in IDENTITY.secrets[name]
        assert zmq.curve_public(secret.encode()).decode() == public


def test_public_keys_and_other_identities_give_nothing() -> None:
    assert derive(f"{IDENTITY.name}-identity-private", f"{IDENTITY.name}-node-public-verif-keys") is None
    assert derive_secret("beta-steward-10-identity-public", SECRETS) is None
