"""What `contract deploy` does on Besu and GoQuorum follows from the records and the code at their addresses."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.platforms.ethereum.explorer.contract_records import build_config_map
from bevel_tui.platforms.ethereum.explorer.contracts.decide_contract import (
    ObservedContracts,
    WantedContract,
    decide_contract,
)
from bevel_tui.records.errors import BevelError

OLD, OTHER = "0x" + "a" * 40, "0x" + "b" * 40
CODE = "6001fea2646970667358221220{}64736f6c634300081c0033"
WANTED = WantedContract("token", [], CODE.format("11" * 32))
EMPTY = ObservedContracts("0x1", 7, {}, frozenset())
RECORD = replace(decide_contract(WANTED, EMPTY).record, address=OLD)
DEPLOYED = replace(EMPTY, records={"token": RECORD}, with_code=frozenset({OLD, OTHER}))


@pytest.mark.parametrize(
    ("changes", "running", "action", "needs_consent"),
    [
        ({}, EMPTY, "create", False),
        ({}, DEPLOYED, "keep", False),
        ({}, replace(DEPLOYED, with_code=frozenset()), "create", False),
        pytest.param({}, replace(DEPLOYED, with_code=frozenset(), newest_block=6), "create", True, id="node is behind"),
        ({"code": "6002"}, DEPLOYED, "create", True),
        ({"arguments": "01"}, DEPLOYED, "create", True),
        ({"code": CODE.format("22" * 32)}, DEPLOYED, "keep", False),
        ({"code": CODE.format("22" * 32), "abi": [{"name": "renamed"}]}, DEPLOYED, "name", False),
        ({"address": OLD}, DEPLOYED, "keep", False),
        ({"address": OLD, "code": "", "abi": [{"name": "more"}]}, DEPLOYED, "name", False),
        ({"address": OTHER}, DEPLOYED, "name", True),
    ],
)
def test_a_name_leaves_its_data_only_with_consent(changes, running, action, needs_consent):
    proposal = decide_contract(replace(WANTED, **changes), running)
    assert (proposal.action, bool(loss_gate.evaluate(proposal.effects))) == (action, needs_consent)
    assert not loss_gate.evaluate(proposal.effects, ["address/token"])


def test_a_record_with_only_a_digest_is_kept_and_completed():
    proposal = decide_contract(WANTED, replace(DEPLOYED, records={"token": replace(RECORD, behaviour="")}))
    assert (proposal.action, proposal.record) == ("keep", RECORD)


def test_earlier_addresses_are_kept():
    moved = decide_contract(replace(WANTED, address=OTHER), DEPLOYED).record
    running = replace(DEPLOYED, records={"token": moved})
    replaced = decide_contract(replace(WANTED, code="6002"), running).record
    assert build_config_map(replaced, "shop")["data"]["earlier-addresses"] == f"{OLD} {OTHER}"
    assert decide_contract(replace(WANTED, address=OLD), running).record.earlier_addresses == (OTHER,)


def test_an_address_without_code_gets_no_name():
    with pytest.raises(BevelError):
        decide_contract(replace(WANTED, address=OTHER), EMPTY)
