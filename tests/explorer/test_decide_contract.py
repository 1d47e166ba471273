"""What `contract deploy` does on Besu and GoQuorum follows from the records and the code at their addresses."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.platforms.ethereum.explorer.contracts.decide_contract import (
    ObservedContracts,
    WantedContract,
    decide_contract,
)
from bevel_tui.records.errors import BevelError

OLD, OTHER = "0x" + "a" * 40, "0x" + "b" * 40
WANTED = WantedContract("token", [], "6001")
EMPTY = ObservedContracts("0x1", 7, {}, frozenset())
RECORD = replace(decide_contract(WANTED, EMPTY).record, address=OLD)
DEPLOYED = replace(EMPTY, records={"token": RECORD}, with_code=frozenset({OLD, OTHER}))


@pytest.mark.parametrize(
    ("changes", "running", "action", "names_old_address"),
    [
        ({}, EMPTY, "create", False),
        ({}, DEPLOYED, "keep", False),
        ({}, replace(DEPLOYED, with_code=frozenset()), "create", True),
        ({"data": "6002"}, DEPLOYED, "create", True),
        ({"address": OLD}, DEPLOYED, "keep", False),
        ({"address": OLD, "abi": [{"name": "more"}]}, DEPLOYED, "name", False),
        ({"address": OTHER}, DEPLOYED, "name", True),
    ],
)
def test_only_other_code_is_sent_to_the_ledger(changes, running, action, names_old_address):
    proposal = decide_contract(replace(WANTED, **changes), running)
    assert (proposal.action, OLD in proposal.note) == (action, names_old_address)


def test_an_address_without_code_gets_no_name():
    with pytest.raises(BevelError):
        decide_contract(replace(WANTED, address=OTHER), EMPTY)
