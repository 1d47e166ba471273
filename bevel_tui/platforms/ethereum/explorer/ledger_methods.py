"""Decode the method calls and events in transactions, using the ABIs of recorded contracts and common standards."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import cache

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess
from bevel_tui.platforms.ethereum.explorer.abi import (
    Abi,
    Entry,
    decode_values,
    format_call,
    format_signature,
    format_value,
    parse_hex,
)
from bevel_tui.platforms.ethereum.explorer.contract_records import ContractRecord, read_records
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network import Network

#: ERC-20, ERC-721, ERC-1155 and ERC-1967, OpenZeppelin's access control, and the storage contracts of tutorials
_METHODS = (
    "transfer(address,uint256)",
    "transferFrom(address,address,uint256)",
    "approve(address,uint256)",
    "increaseAllowance(address,uint256)",
    "decreaseAllowance(address,uint256)",
    "mint(address,uint256)",
    "mint(uint256)",
    "burn(uint256)",
    "burn(address,uint256)",
    "burnFrom(address,uint256)",
    "safeMint(address,uint256)",
    "safeMint(address,string)",
    "safeTransferFrom(address,address,uint256)",
    "safeTransferFrom(address,address,uint256,bytes)",
    "safeTransferFrom(address,address,uint256,uint256,bytes)",
    "safeBatchTransferFrom(address,address,uint256[],uint256[],bytes)",
    "setApprovalForAll(address,bool)",
    "transferOwnership(address)",
    "renounceOwnership()",
    "grantRole(bytes32,address)",
    "revokeRole(bytes32,address)",
    "renounceRole(bytes32,address)",
    "pause()",
    "unpause()",
    "initialize()",
    "upgradeTo(address)",
    "upgradeToAndCall(address,bytes)",
    "multicall(bytes[])",
    "deposit()",
    "withdraw(uint256)",
    "set(uint256)",
    "store(uint256)",
    "increment()",
)
_EVENTS = (
    "Transfer(address,address,uint256)",
    "Approval(address,address,uint256)",
    "ApprovalForAll(address,address,bool)",
    "TransferSingle(address,address,address,uint256,uint256)",
    "TransferBatch(address,address,address,uint256[],uint256[])",
    "OwnershipTransferred(address,address)",
    "RoleGranted(bytes32,address,address)",
    "RoleRevoked(bytes32,address,address)",
    "Paused(address)",
    "Unpaused(address)",
    "Initialized(uint8)",
    "Initialized(uint64)",
    "Upgraded(address)",
    "Deposit(address,uint256)",
    "Withdrawal(address,uint256)",
)


@cache
def _list_well_known() -> tuple[Entry, ...]:
    """Return ABI entries for the well-known methods and events.

    The standards differ in how many of an event's leading parameters are indexed, so there is one entry for each
    possibility.
    """
    entries: list[Entry] = []
    for signature in (*_METHODS, *_EVENTS):
        name, _, parameters = signature.rstrip(")").partition("(")
        types = parameters.split(",") if parameters else []
        is_event = signature in _EVENTS
        for indexed in range(len(types) + 1 if is_event else 1):
            inputs = [{"type": kind, "indexed": position < indexed} for position, kind in enumerate(types)]
            entries.append({"type": "event" if is_event else "function", "name": name, "inputs": inputs})
    return tuple(entries)


class KnownContracts:
    """Looks up the names and ABIs of a ledger's contracts by address."""

    def __init__(self, records: Sequence[ContractRecord] = ()) -> None:
        self._looked_up: set[str] = set()
        self._set_records(records)

    def _set_records(self, records: Sequence[ContractRecord]) -> None:
        self._records = {record.address: record for record in records}
        self._abis: dict[str, Abi] = {}

    async def look_up(self, network: Network, access: LedgerAccess, addresses: Iterable[str]) -> None:
        """Reload the contract records if any of `addresses` has not been seen before.

        If the user cannot read the records, only well-known methods and events are decoded.
        """
        new_addresses = {address.lower() for address in addresses} - self._looked_up - self._records.keys()
        if new_addresses:
            self._looked_up |= new_addresses
            with suppress(BevelError):
                self._set_records(await read_records(network, access))

    def find_name(self, address: str) -> str:
        """Return the recorded name of the contract at `address`, or an empty string."""
        record = self._records.get(address.lower())
        return "" if record is None else record.name

    def find_abi(self, address: str) -> Abi:
        """Return the ABI of the contract at `address`, with all other known ABIs as a fallback.

        The fallback is needed because the contract may be a proxy, or may propagate another contract's errors.
        """
        name = address.lower() if address.lower() in self._records else ""
        if name not in self._abis:
            records = sorted(self._records.values(), key=lambda record: record.address != name)
            self._abis[name] = Abi([*(entry for record in records for entry in record.abi), *_list_well_known()])
        return self._abis[name]

    def describe_call(self, address: str, data: str) -> tuple[str, tuple[str, ...]]:
        """Return the signature and arguments of the method that a transaction's input calls.

        For an unknown method, return its selector instead, such as ``0xa9059cbb``.
        """
        entry = self.find_abi(address).find_entry("function", parse_hex(data[:10]))
        if entry is None:
            return data[:10].lower(), ()
        parameters = entry.get("inputs", ())
        try:
            values = decode_values(parameters, parse_hex(data[10:]))
        except ValueError:
            return format_signature(entry), ()
        labels = [f"{parameter['name']}: " if parameter.get("name") else "" for parameter in parameters]
        return format_signature(entry), tuple(
            label + format_value(value)[:1000] for label, value in zip(labels, values, strict=True)
        )

    def describe_event(self, address: str, topics: Sequence[str], data: str) -> str:
        """Format an event on one line."""
        event = self.find_abi(address).decode_event(topics, data)
        if event is not None:
            return format_call(event.name, event.values)[:1000]
        return f"event {topics[0]}" if topics else "anonymous event"
