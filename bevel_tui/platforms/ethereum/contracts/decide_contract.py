"""The decision of `contract deploy` on Besu and GoQuorum. Pure. A contract is data of the ledger, so no plan has it."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.platforms.ethereum.ledger.abi import Entry
from bevel_tui.platforms.ethereum.ledger.contract_records import ContractRecord
from bevel_tui.records.errors import BevelError, Code


@dataclass(frozen=True, slots=True)
class WantedContract:
    """`data` is the code with the constructor's arguments. With an `address`, an existing contract only gets the name."""

    name: str
    abi: Sequence[Entry]
    data: str
    address: str = ""


@dataclass(frozen=True, slots=True)
class RunningContracts:
    """The `records` of this ledger by name, and those of the wanted and the recorded address that have code."""

    genesis: str
    newest_block: int
    records: Mapping[str, ContractRecord]
    with_code: frozenset[str]


@dataclass(frozen=True, slots=True)
class ContractProposal:
    """`record` is to be stored. For ``create``, it gets its address and block from the transaction that sends `data`."""

    action: Literal["keep", "name", "create"]
    record: ContractRecord
    data: str = ""
    #: the recorded contracts, whose events and errors a constructor can cause
    known: tuple[ContractRecord, ...] = ()
    note: str = ""


def decide_contract(wanted: WantedContract, running: RunningContracts) -> ContractProposal:
    """Keep the contract if its name has this code with these arguments. Raises BevelError for an address without code."""
    digest = hashlib.sha256(wanted.data.encode()).hexdigest()
    previous = running.records.get(wanted.name)
    if previous is not None and previous.digest == digest and previous.address in running.with_code:
        is_same_name = wanted.address == previous.address and list(previous.abi) == list(wanted.abi)
        if not wanted.address or is_same_name:
            return ContractProposal("keep", previous)
    note = ""
    if previous is not None and previous.address != wanted.address:
        note = f"The earlier contract of this name keeps its data at {previous.address}."
    record = ContractRecord(
        name=wanted.name, address="", abi=wanted.abi, genesis=running.genesis, block=0, digest=digest
    )
    if not wanted.address:
        return ContractProposal("create", record, wanted.data, tuple(running.records.values()), note)
    if wanted.address not in running.with_code:
        raise BevelError(Code.USAGE, f"There is no contract at {wanted.address}.", remedy="Check the address.")
    return ContractProposal("name", replace(record, address=wanted.address, block=running.newest_block), note=note)
