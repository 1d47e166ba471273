"""Blocks and transactions of Ethereum nodes as users read them.

`goerli_block.json` is block 5102442 of the public test network Goerli, as its nodes answered (by way of the test data of
ethereumjs-monorepo).
"""

import json
from pathlib import Path

import pytest

from bevel_tui.platforms.ethereum.explorer.ledger_entries import (
    parse_block,
    parse_transaction,
    recover_clique_signer,
    recover_istanbul_signer,
)
from bevel_tui.platforms.ethereum.explorer.ledger_methods import KnownContracts
from bevel_tui.sandbox.ledgers.ethereum.programs import extra_data, new_key
from bevel_tui.sandbox.ledgers.ethereum.transactions import describe_header, seal_with_istanbul

BLOCK = json.loads((Path(__file__).parent / "goerli_block.json").read_text())
#: the example for eth_getTransactionByHash in the documentation of Ethereum's JSON-RPC
MESSAGE = {
    "blockNumber": "0x5daf3b", "from": "0xa7d9ddbe1f17865597fbd27ec712455208b6b76d", "gas": "0xc350",
    "gasPrice": "0x4a817c800", "hash": "0x88df016429689c079f3b2f6ad39fa052532c56795b733da78a91ebe6a713944b",
    "input": "0x68656c6c6f21", "nonce": "0x15", "to": "0xf02c1c8e6114b1dbe8937a39260b5b0a374432bb",
    "transactionIndex": "0x41", "value": "0xf3dbb76162000", "v": "0x25",
}  # fmt: skip
RECEIPT = {"status": "0x1", "gasUsed": "0x8414", "logs": [], "contractAddress": None}
TRANSFER = "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"


def word(digits):
    return digits.rjust(64, "0")


def test_clique_block_names_the_signer_that_sealed_it():
    assert recover_clique_signer(BLOCK) == "0x8b24eb4e6aae906058242d83e51fb077370c4720"


def test_block_lists_its_transactions():
    block = parse_block(BLOCK, {}, quorum=False)
    assert (block.number, block.time) == (5102442, 1625707223.0)
    (transaction,) = block.transactions
    assert transaction.kind == "call 0x4b2a026d"
    assert transaction.valid is None
    assert transaction.details["to"] == "0xaa6ce64b8c7aee2fa652ea4d240bbffcb7d98d1b"


def test_block_without_contents_lists_hashes():
    block = parse_block({**BLOCK, "transactions": [MESSAGE["hash"]]}, {}, quorum=False)
    assert block.transactions[0].id == MESSAGE["hash"]


def test_value_is_shown_in_ether():
    assert parse_transaction(MESSAGE, RECEIPT, quorum=False).details["value"] == "0.00429 ether"


def test_token_transfer_shows_arguments_and_event():
    receiver = "4bdd0d16cfa18e33860470fc4d65c6f5cee60959"
    call = {**MESSAGE, "input": "0xa9059cbb" + word(receiver) + word("3e8")}
    log = {"address": call["to"], "topics": [TRANSFER, "0x" + word(call["from"][2:]), "0x" + word(receiver)], "data": "0x" + word("3e8")}  # fmt: skip
    transaction = parse_transaction(call, {**RECEIPT, "logs": [log]}, quorum=False)
    assert transaction.kind == "transfer(address,uint256)"
    assert transaction.details["arguments"] == (f"0x{receiver}", "1000")
    assert transaction.details["events"] == (f"{call['to']}: Transfer({call['from']}, 0x{receiver}, 1000)",)
    assert transaction.valid


def test_unknown_event_shows_its_topic():
    assert KnownContracts().describe_event(MESSAGE["to"], ["0x" + "ab" * 32], "0x") == "event 0x" + "ab" * 32


@pytest.mark.parametrize(
    ("change", "quorum", "kind"),
    [
        ({"v": "0x25"}, True, "private transaction"),
        ({"v": "0x25"}, False, "call 0x68656c6c"),
        ({"to": "0x000000000000000000000000000000000000007e"}, False, "private transaction"),
        ({"to": "0x000000000000000000000000000000000000007a"}, True, "private transaction"),
        ({"to": None}, False, "contract creation"),
        ({"input": "0x"}, False, "transfer"),
    ],
)
def test_kind_of_a_transaction(change, quorum, kind):
    assert parse_transaction({**MESSAGE, **change}, RECEIPT, quorum=quorum).kind == kind


def test_reverted_transaction_shows_the_contracts_reason():
    reason = "0x08c379a0" + word("20") + word("1d") + "5468652073746f7265642076616c756520697320746f6f20736d616c6c000000"
    transaction = parse_transaction(MESSAGE, {**RECEIPT, "status": "0x0", "revertReason": reason}, quorum=False)
    assert (transaction.valid, transaction.status) == (False, "reverted")
    assert transaction.details["revert reason"] == "The stored value is too small"


def test_the_proposer_of_an_ibft_block_comes_from_its_seal() -> None:
    key = new_key()
    header = describe_header(5, f"0x{'11' * 32}", 1000, "0xff", extra_data("ibft", [key.address]), f"0x{'00' * 20}", [])
    assert recover_istanbul_signer(header) == ""
    sealed = {**header, "extraData": seal_with_istanbul(header, key)}
    assert recover_istanbul_signer(sealed) == f"0x{key.address}"
    assert recover_istanbul_signer({**sealed, "number": "0x6"}) != f"0x{key.address}"
