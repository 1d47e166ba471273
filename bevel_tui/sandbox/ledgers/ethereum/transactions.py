"""Builds the transactions, receipts and headers that Besu and GoQuorum return (Ethereum JSON-RPC specification)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bevel_tui.platforms.ethereum.signing import Item, decode, encode
from bevel_tui.sandbox.ledgers.ethereum.programs import NodeKey

#: The address to which Besu sends privacy marker transactions (PrivacyParameters.java).
_MARKER = "0x000000000000000000000000000000000000007e"
#: The `v` values of GoQuorum's private transactions, whose signatures do not include the chain ID.
_PRIVATE_V = (37, 38)
#: The gas cost of a plain transfer.
TRANSFER_GAS = 21000
_EMPTY_BLOOM = "0x" + "0" * 512
#: The hashes of an empty uncle list and an empty trie.
_NO_UNCLES = "0x1dcc4de8dec75d7aab85b567b6ccd41ad312451b948a7413f0a142fd40d49347"
_EMPTY_TRIE = "0x56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421"


def hash_bytes(data: bytes) -> str:
    """Return the Keccak-256 hash of `data` as ``0x``-prefixed hex."""
    from eth_hash.auto import keccak

    return "0x" + keccak(data).hex()


def parse_raw_transaction(raw: str, sender: NodeKey) -> dict[str, Any]:
    """Decode a raw transaction into its JSON form.

    If `raw` is a private payload ID instead, return the marker transaction that Besu would sign with the node key
    `sender`. Raise ValueError if it is neither.
    """
    data = bytes.fromhex(raw.removeprefix("0x"))
    common = {"hash": hash_bytes(data), "type": "0x0"}
    if len(data) == 64:
        quantities = {"nonce": "0x0", "gasPrice": "0x0", "gas": hex(TRANSFER_GAS * 2), "value": "0x0", "v": "0x1b"}
        addresses = {"from": f"0x{sender.address}", "to": _MARKER}
        return {**common, **quantities, **addresses, "input": raw, "r": "0x1", "s": "0x1"}
    kind = data[0] if data[:1] in (b"\x01", b"\x02") else 0
    fields = decode(data[1:] if kind else data)
    *signed, v, r, s = fields
    recovery = int.from_bytes(v, "big")
    if kind:
        common["chainId"] = _format_quantity(signed[0])
    message = (bytes([kind]) if kind else b"") + encode(signed)
    if not kind and recovery >= 35 and recovery not in _PRIVATE_V:
        chain_id = (recovery - 35) // 2
        common["chainId"] = hex(chain_id)
        message = encode([*signed, chain_id, b"", b""])
        recovery = (recovery - 35) % 2
    elif not kind:
        recovery = (recovery + 1) % 2  # v is 27 or 28, or else 37 or 38.
    # The recipient follows the nonce, gas price and gas. EIP-2930 prepends the chain ID, and EIP-1559 has two prices.
    nonce = signed[1] if kind else signed[0]
    price = signed[1 + kind]
    gas = signed[2 + kind]
    receiver, value, payload = signed[3 + kind : 6 + kind]
    return {
        **common,
        "type": hex(kind),
        "from": _recover_address(message, recovery, r, s),
        "to": f"0x{receiver.hex()}" if receiver else None,
        "nonce": _format_quantity(nonce),
        "gasPrice": _format_quantity(price),
        "gas": _format_quantity(gas),
        "value": _format_quantity(value),
        "input": f"0x{payload.hex()}",
        "v": _format_quantity(v),
        "r": _format_quantity(r),
        "s": _format_quantity(s),
    }


def _format_quantity(value: bytes) -> str:
    return hex(int.from_bytes(value, "big"))


def _recover_address(message: bytes, recovery: int, r: bytes, s: bytes) -> str:
    from eth_hash.auto import keccak
    from eth_keys.datatypes import Signature
    from eth_keys.exceptions import BadSignature
    from eth_utils.exceptions import ValidationError

    try:
        signature = Signature(vrs=(recovery, int.from_bytes(r, "big"), int.from_bytes(s, "big")))
        return signature.recover_public_key_from_msg_hash(keccak(message)).to_address()
    except (BadSignature, ValidationError) as error:
        raise ValueError(str(error)) from None


def find_receiver(transaction: Mapping[str, Any]) -> str:
    """Return a transaction's recipient, or the address of the new contract if it creates one."""
    if transaction["to"] is not None:
        return str(transaction["to"])
    return "0x" + hash_bytes(encode([bytes.fromhex(transaction["from"][2:]), int(transaction["nonce"], 16)]))[26:]


def describe_receipt(transaction: Mapping[str, object]) -> dict[str, object]:
    """Build the receipt for a mined transaction. Every transaction succeeds, and contracts emit no events."""
    return {
        "transactionHash": transaction["hash"],
        "transactionIndex": transaction["transactionIndex"],
        "blockHash": transaction["blockHash"],
        "blockNumber": transaction["blockNumber"],
        "from": transaction["from"],
        "to": transaction["to"],
        "contractAddress": None if transaction["to"] else find_receiver(transaction),
        "cumulativeGasUsed": hex(TRANSFER_GAS),
        "gasUsed": hex(TRANSFER_GAS),
        "effectiveGasPrice": transaction["gasPrice"],
        "logs": [],
        "logsBloom": _EMPTY_BLOOM,
        "status": "0x1",
        "type": transaction["type"],
    }


def describe_header(
    number: int,
    parent: str,
    timestamp: int,
    gas_limit: str,
    extra_data: str,
    miner: str,
    transactions: Sequence[object],
) -> dict[str, object]:
    """Build a block header without its hash. The state root is the same in every block."""
    return {
        "number": hex(number),
        "parentHash": parent,
        "sha3Uncles": _NO_UNCLES,
        "miner": miner,
        "stateRoot": _EMPTY_TRIE,
        "transactionsRoot": _EMPTY_TRIE,
        "receiptsRoot": _EMPTY_TRIE,
        "logsBloom": _EMPTY_BLOOM,
        "difficulty": "0x1",
        "gasLimit": gas_limit,
        "gasUsed": hex(TRANSFER_GAS * len(transactions)),
        "timestamp": hex(timestamp),
        "extraData": extra_data,
        "mixHash": "0x" + "0" * 64,
        "nonce": "0x" + "0" * 16,
        "size": hex(512 + 128 * len(transactions)),
        "uncles": [],
    }


def seal_with_clique(header: Mapping[str, Any], key: NodeKey) -> str:
    """Return a Clique block's `extraData`: 32 vanity bytes and the proposer's signature of the header (EIP-225)."""
    vanity = bytes(32)
    return "0x" + (vanity + _sign(_encode_header(header, vanity), key)).hex()


def seal_with_istanbul(header: Mapping[str, Any], key: NodeKey) -> str:
    """Return a GoQuorum IBFT block's `extraData`, with the proposer's seal but no committed seals (EIP-650)."""
    from eth_hash.auto import keccak

    unsealed = bytes.fromhex(header["extraData"][2:])
    seal = _sign(keccak(_encode_header(header, unsealed)), key)
    return "0x" + (unsealed[:32] + encode([decode(unsealed[32:])[0], seal, []])).hex()


def _encode_header(header: Mapping[str, Any], extra: bytes) -> bytes:
    texts = ("parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom")
    quantities = ("difficulty", "number", "gasLimit", "gasUsed", "timestamp")
    fields: list[Item] = [bytes.fromhex(header[name][2:]) for name in texts]
    fields += [int(header[name], 16) for name in quantities]
    fields += [extra, bytes.fromhex(header["mixHash"][2:]), bytes.fromhex(header["nonce"][2:])]
    if "baseFeePerGas" in header:
        fields.append(int(header["baseFeePerGas"], 16))
    return encode(fields)


def _sign(message: bytes, key: NodeKey) -> bytes:
    from eth_keys.datatypes import PrivateKey

    return PrivateKey(bytes.fromhex(key.private)).sign_msg(message).to_bytes()
