"""What the explorer makes of blocks and heights."""

from bevel_tui.explorer.explorer_rows import Activity, LedgerView, summarize_transaction
from bevel_tui.records.ledger import LedgerBlock, LedgerTransaction, NodeHeight

NOW = 1_000_000.0


def height(number, organization="supplychain", channel="", **more):
    return NodeHeight(node="node", organization=organization, cluster="east", channel=channel, height=number, **more)


def block(number, organization="supplychain", *transactions, age=0.0):
    return LedgerBlock(number=number, time=NOW - age, organization=organization, transactions=transactions)


def test_node_is_behind_only_in_its_own_channel():
    view = LedgerView()
    view.apply(height(5, channel="small"))
    view.apply(height(90, "carrier", "large"))
    view.apply(height(100, "store", "large"))
    assert [view.count_missing(entry) for entry in view.heights.values()] == [0, 10, 0]


def test_organization_sees_its_blocks_and_transactions():
    own, other = (LedgerTransaction(id=name, kind="call", organization=name) for name in ("carrier", "store"))
    view = LedgerView("carrier")
    assert view.apply(height(7)) is None
    assert view.apply(block(5, "carrier", other)).transactions == (other,)
    assert view.apply(block(6, "supplychain", own, other)).transactions == (own,)
    assert view.apply(block(7, "supplychain", other)) is None
    assert "block 6" in view.describe_state(NOW)


def test_activity_begins_with_the_oldest_known_block():
    view = LedgerView()
    call = LedgerTransaction(id="", kind="call")
    for number, age in enumerate((130.0, 125.0, 10.0)):
        view.apply(block(number, "supplychain", call, age=age))
    assert view.measure_activity(NOW, 30) == [Activity(2, 2), Activity(), Activity(1, 1)]
    assert view.measure_activity(NOW, 1) == [Activity(1, 1)]


def test_empty_selection_tells_the_newest_block():
    view = LedgerView("carrier")
    view.apply(height(7))
    assert view.describe_state(NOW) == "no blocks to show yet; the latest is 7"


def test_a_row_shows_the_result_and_the_known_arguments():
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
