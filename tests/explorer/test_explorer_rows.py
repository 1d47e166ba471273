"""How the ledger explorer turns blocks and node heights into rows."""

import pytest

from bevel_tui.explorer.explorer_rows import Activity, LedgerView, summarize_transaction
from bevel_tui.records.ledger import LedgerBlock, LedgerTransaction, NodeHeight

NOW = 1_000_000.0


def make_height(number, organization="supplychain", channel="", **fields):
    return NodeHeight(node="node", organization=organization, cluster="east", channel=channel, height=number, **fields)


def make_block(number, organization="supplychain", *transactions, age=0.0):
    return LedgerBlock(number=number, time=NOW - age, organization=organization, transactions=transactions)


def test_node_height_is_compared_only_within_its_channel():
    view = LedgerView()
    view.apply(make_height(5, channel="small"))
    view.apply(make_height(90, "carrier", channel="large"))
    view.apply(make_height(100, "store", channel="large"))
    assert [view.count_missing(entry) for entry in view.heights.values()] == [0, 10, 0]


def test_organization_filter_keeps_only_its_blocks_and_transactions():
    own, other = (LedgerTransaction(id=name, kind="call", organization=name) for name in ("carrier", "store"))
    view = LedgerView(organization="carrier")
    # `apply` returns the part of an entry that is shown. A block's organization is the one that proposed it.
    assert view.apply(make_height(7, "supplychain")) is None
    assert view.apply(make_block(5, "carrier", other)).transactions == (other,)
    assert view.apply(make_block(6, "supplychain", own, other)).transactions == (own,)
    assert view.apply(make_block(7, "supplychain", other)) is None
    assert "block 6" in view.describe_state(NOW)  # the newest one that is shown


@pytest.mark.parametrize(
    ("minutes", "activity"),
    [
        pytest.param(
            30,
            [Activity(blocks=2, transactions=2), Activity(), Activity(blocks=1, transactions=1)],
            id="from-the-oldest-block",
        ),
        pytest.param(1, [Activity(blocks=1, transactions=1)], id="last-minute-only"),
    ],
)
def test_activity_counts_blocks_and_transactions_per_minute(minutes, activity):
    view = LedgerView()
    call = LedgerTransaction(id="", kind="call")
    for number, age in enumerate((130.0, 125.0, 10.0)):  # seconds
        view.apply(make_block(number, "supplychain", call, age=age))
    assert view.measure_activity(NOW, minutes) == activity


def test_view_without_blocks_shows_the_latest_block_number():
    view = LedgerView(organization="carrier")
    view.apply(make_height(7))
    assert view.describe_state(NOW) == "no blocks to show yet; the latest is 7"


def test_transaction_summary_shows_the_result_and_the_known_arguments():
    payment = {"kind": "pay(address,uint256)", "details": {"arguments": (f"0xAb{'0' * 34}12cd", "7")}}
    order = {"kind": "assets Create", "details": {"arguments": ("a1", "tea")}}
    transactions = [
        LedgerTransaction(id="1", valid=True, **payment),
        LedgerTransaction(id="2", valid=False, status="MVCC_READ_CONFLICT", **order),
        LedgerTransaction(id="3", valid=None, kind="call 0x12345678"),
    ]
    assert [summarize_transaction(transaction) for transaction in transactions] == [
        "✓ pay(0xAb…12cd, 7)",
        "! MVCC_READ_CONFLICT: assets Create(a1, tea)",
        "! unknown: call 0x12345678",
    ]
