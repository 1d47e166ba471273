"""Transactions of Indy's ledgers as users see them."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.platforms.indy.explorer.ledger_transactions import read_entry
from bevel_tui.platforms.indy.pool_queries import read_size


def answer(kind: str, data: dict[str, Any], **about: Any) -> dict[str, Any]:
    """An answer to GET_TXN in the form of indy-node's docs/source/requests.md."""
    txn = {"type": kind, "data": data, "metadata": {"from": "L5AD5g65TDQr1PPHHRoiGf"}}
    return {"seqNo": 9, "data": {"ver": "1", "txn": txn, "txnMetadata": {"seqNo": 9, **about}, "ledgerSize": 12}}


@pytest.mark.parametrize(
    ("kind", "data", "title"),
    [
        ("1", {"dest": "GEzcdDLhCpGCYRHW82kjHd", "verkey": "~HmUWn928bnFT", "role": 101}, "NYM GEzcdDLhCpGCYRHW82kjHd"),
        ("0", {"dest": "4yC546F", "data": {"alias": "steward-1", "node_port": 9711}}, "NODE steward-1"),
        ("101", {"data": {"name": "Degree", "version": "1.0", "attr_names": ["last", "first"]}}, "SCHEMA Degree 1.0"),
        ("999", {}, "type 999"),
    ],
)
def test_a_transaction_has_the_name_of_its_type(kind: str, data: dict[str, Any], title: str) -> None:
    block = read_entry("domain", answer(kind, data, txnTime=1513945121), {"L5AD5g65TDQr1PPHHRoiGf": "university"})
    assert block is not None
    (transaction,) = block.transactions
    assert (block.number, block.time, transaction.kind) == (9, 1513945121.0, title)
    assert (transaction.sender, transaction.organization) == ("L5AD5g65TDQr1PPHHRoiGf", "university")


def test_the_content_is_readable() -> None:
    nym = read_entry("domain", answer("1", {"dest": "GEzc", "role": "101"}), {})
    schema = read_entry("domain", answer("101", {"data": {"name": "Degree", "attr_names": ["last", "first"]}}), {})
    assert nym is not None
    assert schema is not None
    assert nym.transactions[0].details["role"] == "ENDORSER"
    assert schema.transactions[0].details["attr_names"] == ("last", "first")


def test_a_missing_transaction_is_not_an_entry() -> None:
    assert read_entry("domain", {"data": None, "seqNo": None}, {}) is None
    assert (read_size({"data": None}), read_size(answer("1", {}))) == (0, 12)
