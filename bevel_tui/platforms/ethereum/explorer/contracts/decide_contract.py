"""Decide what `contract deploy` has to do on Besu and GoQuorum (no I/O).

Contracts are ledger data, so they are not part of any plan.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Literal

from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.platforms.ethereum.explorer.abi import Entry
from bevel_tui.platforms.ethereum.explorer.contract_records import ContractRecord
from bevel_tui.records.errors import BevelError, Code


@dataclass(frozen=True, slots=True)
class WantedContract:
    """The contract that the user asked to deploy.

    `data` is the bytecode followed by the constructor arguments. If `address` is set, nothing is deployed, and the
    existing contract at that address is recorded under `name`.
    """

    name: str
    abi: Sequence[Entry]
    data: str
    address: str = ""


@dataclass(frozen=True, slots=True)
class ObservedContracts:
    """The observed state of the ledger and its contracts.

    `records` are this ledger's contract records, keyed by name. Two addresses are checked for code: the requested one
    and the recorded one. `with_code` contains those that have code.
    """

    genesis: str
    newest_block: int
    records: Mapping[str, ContractRecord]
    with_code: frozenset[str]


@dataclass(frozen=True, slots=True)
class ContractProposal:
    """The action to take for a contract, and the record to store afterwards.

    For ``create``, the record's address and block are filled in from the transaction that sends `data`.
    """

    action: Literal["keep", "name", "create"]
    record: ContractRecord
    data: str = ""
    #: the recorded contracts, used to decode events and errors that the constructor triggers in them
    known: tuple[ContractRecord, ...] = ()
    note: str = ""


def decide_contract(wanted: WantedContract, running: ObservedContracts) -> ContractProposal:
    """Decide whether to keep the recorded contract, register an already deployed one, or deploy a new one.

    A contract is kept if its code and arguments are unchanged. Raise BevelError if there is no code at the given
    address.
    """
    digest = hashlib.sha256(wanted.data.encode()).hexdigest()
    previous = running.records.get(wanted.name)
    if previous is not None and previous.digest == digest and previous.address in running.with_code:
        is_same_name = wanted.address == previous.address and list(previous.abi) == list(wanted.abi)
        if not wanted.address or is_same_name:
            return ContractProposal("keep", previous)
    note = ""
    if previous is not None and previous.address != wanted.address:
        note = f"The previous contract with this name and its data remain at {previous.address}."
    record = ContractRecord(
        name=wanted.name, address="", abi=wanted.abi, genesis=running.genesis, block=0, digest=digest
    )
    if not wanted.address:
        return ContractProposal("create", record, wanted.data, tuple(running.records.values()), note)
    if wanted.address not in running.with_code:
        raise BevelError(Code.USAGE, f"There is no contract at {wanted.address}.", remedy="Check the address.")
    return ContractProposal("name", replace(record, address=wanted.address, block=running.newest_block), note=note)
