"""Blocks and transactions from the JSON of Ethereum nodes (Besu, GoQuorum). Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal
from typing import Any

from bevel_tui.platforms.ethereum.ledger.abi import parse_hex
from bevel_tui.platforms.ethereum.ledger.ledger_methods import KnownContracts
from bevel_tui.platforms.ethereum.signing import Item, decode, encode
from bevel_tui.records.ledger import DetailValue, LedgerBlock, LedgerTransaction

#: addresses to which markers of private transactions go (Besu: PrivacyParameters.java; GoQuorum: common/quorum.go)
_MARKER_ADDRESSES = frozenset(f"0x{number:040x}" for number in (0x7A, 0x7D, 0x7E))
#: `v` of GoQuorum's private transactions (core/types/quorum_signing.go)
_PRIVATE_V = frozenset({37, 38})
#: characters of a transaction's input that are shown
_SHOWN_INPUT = 1000


def parse_quantity(value: object) -> int:
    """Parse a JSON-RPC quantity ("0x1a"). Raises ValueError."""
    return int(str(value), 16)


def parse_transaction(
    transaction: Mapping[str, Any],
    receipt: Mapping[str, Any] | None,
    *,
    quorum: bool,
    known: KnownContracts | None = None,
) -> LedgerTransaction:
    """A transaction with its receipt, if the node has answered for it. `quorum`: the node is GoQuorum.

    Raises ValueError, KeyError or TypeError for other JSON.
    """
    known = known or KnownContracts()
    data = str(transaction.get("input") or "0x")
    receiver = str(transaction.get("to") or "")
    value = parse_quantity(transaction.get("value") or "0x0")
    status = str((receipt or {}).get("status") or "")
    is_marker = receiver.lower() in _MARKER_ADDRESSES
    is_private = is_marker or (quorum and parse_quantity(transaction.get("v") or "0x0") in _PRIVATE_V)
    method, arguments = "", tuple[str, ...]()
    if is_private:
        kind = "private transaction"
    elif not receiver:
        kind = "contract creation"
    elif len(data) >= 10:
        method, arguments = known.describe_call(receiver, data)
        kind = method if "(" in method else f"call {method}"
    else:
        kind = "transfer"
    if name := known.find_name(receiver or str((receipt or {}).get("contractAddress"))):
        kind = f"{name}: {kind}"
    details: dict[str, DetailValue] = {
        "block": str(parse_quantity(transaction["blockNumber"])),
        "position": str(parse_quantity(transaction.get("transactionIndex") or "0x0")),
        "from": str(transaction.get("from") or ""),
        "to": receiver or "a new contract",
        "value": _format_value(value),
    }
    if is_private:
        details["private"] = f"the payload is stored in the transaction managers as {data}"
    if method:
        details["method"] = method
    if arguments:
        details["arguments"] = arguments
    if receipt is None:
        details["gas"] = str(parse_quantity(transaction["gas"]))
    else:
        details |= _describe_receipt(transaction, receipt, known)
    details["gas price"] = f"{parse_quantity(transaction.get('gasPrice') or '0x0')} wei"
    details["nonce"] = str(parse_quantity(transaction.get("nonce") or "0x0"))
    if len(data) > 2 and not is_private:
        rest = f" ... ({len(data) // 2 - 1} bytes)" if len(data) > _SHOWN_INPUT else ""
        details["input"] = data[:_SHOWN_INPUT] + rest
    return LedgerTransaction(
        id=str(transaction["hash"]),
        kind=kind,
        sender=str(transaction.get("from") or ""),
        valid=None if not status else parse_quantity(status) == 1,
        status="" if not status else "succeeded" if parse_quantity(status) == 1 else "reverted",
        details=details,
    )


def _describe_receipt(
    transaction: Mapping[str, Any], receipt: Mapping[str, Any], known: KnownContracts
) -> dict[str, DetailValue]:
    details: dict[str, DetailValue] = {}
    if receipt.get("contractAddress"):
        details["new contract"] = str(receipt["contractAddress"])
    details["gas used"] = f"{parse_quantity(receipt['gasUsed'])} of {parse_quantity(transaction['gas'])}"
    if logs := receipt.get("logs"):
        details["events"] = tuple(_describe_log(log, known) for log in logs)
    if receipt.get("revertReason"):
        abi = known.find_abi(str(transaction.get("to") or ""))
        details["revert reason"] = abi.describe_revert(str(receipt["revertReason"]))
    return details


def _describe_log(log: Mapping[str, Any], known: KnownContracts) -> str:
    address = log["address"]
    event = known.describe_event(address, log["topics"], str(log.get("data") or ""))
    return f"{known.find_name(address) or address}: {event}"


def list_contract_addresses(transactions: Iterable[Any], receipts: Iterable[Mapping[str, Any]]) -> Iterator[str]:
    """The contracts that transactions call or create."""
    for transaction in transactions:
        if isinstance(transaction, Mapping) and transaction.get("to") and len(transaction.get("input") or "") >= 10:
            yield str(transaction["to"])
    yield from (str(receipt["contractAddress"]) for receipt in receipts if receipt.get("contractAddress"))


def _format_value(wei: int) -> str:
    """An amount in wei, from a thousandth of an ether on in ether."""
    if wei < 10**15:
        return f"{wei} wei"
    return f"{(Decimal(wei) / 10**18).normalize():f} ether"


def parse_block(
    block: Mapping[str, Any],
    receipts: Mapping[str, Mapping[str, Any]],
    *,
    quorum: bool,
    proposer: str = "",
    organization: str = "",
    known: KnownContracts | None = None,
) -> LedgerBlock:
    """A block whose transactions are complete or only hashes. `receipts` are by hash of the transaction.

    Raises ValueError, KeyError or TypeError for other JSON.
    """
    known = known or KnownContracts()
    entries: Sequence[Any] = block.get("transactions") or ()
    return LedgerBlock(
        number=parse_quantity(block["number"]),
        hash=str(block["hash"]),
        time=float(parse_quantity(block["timestamp"])),
        proposer=proposer,
        organization=organization,
        transactions=tuple(
            parse_transaction(entry, receipts.get(str(entry["hash"])), quorum=quorum, known=known)
            if isinstance(entry, Mapping)
            else LedgerTransaction(id=str(entry), kind="transaction", valid=None)
            for entry in entries
        ),
        details={
            "parent": str(block.get("parentHash") or ""),
            "gas used": f"{parse_quantity(block.get('gasUsed') or '0x0')} of {parse_quantity(block.get('gasLimit') or '0x0')}",
            "size": f"{parse_quantity(block.get('size') or '0x0')} bytes",
            "state root": str(block.get("stateRoot") or ""),
        },
    )


def recover_clique_signer(header: Mapping[str, Any]) -> str:
    """The address that sealed a Clique block (EIP-225). Raises ValueError, KeyError or TypeError for other headers."""
    extra = parse_hex(header["extraData"])
    if len(extra) < 32 + 65:
        raise ValueError("the header has no seal")
    return _recover_signer(_encode_header(header, extra[:-65]), extra[-65:])


def recover_istanbul_signer(header: Mapping[str, Any]) -> str:
    """The address that sealed a block of GoQuorum's IBFT. Empty if the header has no such seal.

    The method that names it belongs to the API for votes, which closed nodes do not publish. The seal signs the hash of
    the header without any seals. [GoQuorum: consensus/istanbul/ibft/engine/engine.go, core/types/istanbul.go]
    """
    from eth_hash.auto import keccak

    extra = parse_hex(header["extraData"])
    try:
        validators, seal, _ = decode(extra[32:])
    except ValueError:
        return ""
    if len(seal) != 65:
        return ""
    return _recover_signer(keccak(_encode_header(header, extra[:32] + encode([validators, b"", []]))), seal)


def _encode_header(header: Mapping[str, Any], extra: bytes) -> bytes:
    """The header in RLP, with `extra` instead of its own extra data."""
    names = ("parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom")
    numbers = ("difficulty", "number", "gasLimit", "gasUsed", "timestamp")
    fields: list[Item] = [parse_hex(header[name]) for name in names]
    fields += [parse_quantity(header[name]) for name in numbers]
    fields += [extra, parse_hex(header["mixHash"]), parse_hex(header["nonce"])]
    if header.get("baseFeePerGas") is not None:
        fields.append(parse_quantity(header["baseFeePerGas"]))
    return encode(fields)


def _recover_signer(message: bytes, seal: bytes) -> str:
    from eth_keys.datatypes import Signature

    return Signature(signature_bytes=seal).recover_public_key_from_msg(message).to_address()
