"""Do Ethereum nodes have the same recent blocks? By what each of them told, at different moments."""

from __future__ import annotations

import pytest

from bevel_tui.platforms.ethereum.probes import list_recent_numbers
from bevel_tui.reachability.ledger_comparison import compare_nodes, describe_blocks
from bevel_tui.records.checks import CheckResult


def node(name: str, newest: int, *, age: int = 2, fork: int | None = None, genesis: str = "0x1") -> CheckResult:
    """A node whose blocks are called by their numbers; from block `fork` on it has others."""
    blocks = [f"{n}:{'x' if fork is not None and n >= fork else ''}{n}" for n in list_recent_numbers(newest)]
    facts = {
        "chain-id": "1",
        "genesis": genesis,
        "blocks": " ".join(blocks),
        "newest-age": str(age),
        "longest-interval": "5",
    }
    return CheckResult(id="protocol", cluster="east", target=name, status="ok", summary="", facts=facts)


def told(*nodes: CheckResult) -> list[object]:
    """The problems by their node. A result for all nodes has only its status."""
    return [(r.target, r.status, r.code) if r.code else r.status for r in compare_nodes(nodes, "east")]


def test_nodes_asked_at_different_moments_are_in_step() -> None:
    assert told(node("a", 100), node("b", 103, age=1), node("c", 130, age=4)) == ["ok"]


def test_a_node_that_gets_no_blocks_is_behind() -> None:
    assert told(node("a", 100), node("b", 100), node("c", 60, age=202)) == [("c", "warning", "ledger-behind")]


def test_an_idle_chain_without_blocks_is_in_step() -> None:
    assert told(node("a", 100, age=90000), node("b", 100, age=90001)) == ["ok"]


def test_a_node_with_blocks_of_its_own_is_named() -> None:
    found = compare_nodes([node("a", 100), node("b", 101), node("c", 100, fork=97)], "east")
    assert [(r.target, r.status, r.code) for r in found] == [("c", "failed", "ledger-fork")]
    assert "x100" in found[0].evidence[0]


def test_two_nodes_that_disagree_are_both_named() -> None:
    assert told(node("a", 100), node("b", 100, fork=97)) == [(name, "failed", "ledger-fork") for name in "ab"]


def test_nodes_of_another_genesis_are_left_to_the_other_check() -> None:
    assert told(node("a", 100), node("b", 100), node("c", 3, genesis="0x2")) == ["ok"]


@pytest.mark.parametrize("nodes", [(), (node("a", 5),)])
def test_one_node_alone_is_not_compared(nodes: tuple[CheckResult, ...]) -> None:
    assert told(*nodes) == []


@pytest.mark.parametrize(("one", "other"), [(1, 8), (100, 131), (1000, 1100)])
def test_two_nodes_in_step_tell_a_block_in_common(one: int, other: int) -> None:
    assert set(list_recent_numbers(one)) & set(list_recent_numbers(other))


def test_the_line_names_the_block_that_all_have() -> None:
    assert list(describe_blocks([node("a", 100), node("b", 97)])) == ["all 2 nodes have the same blocks (latest: 97)"]
    silent = node("c", 100).model_copy(update={"status": "failed", "facts": {}})
    assert list(describe_blocks([node("a", 100), node("b", 97), silent])) == [
        "2 nodes have the same blocks (latest: 97)"
    ]


def test_the_line_names_one_block_only_after_a_transaction() -> None:
    sent = CheckResult(id="ledger-transaction", cluster="east", target="a", status="ok", summary="read (block 3)")
    assert list(describe_blocks([node("a", 2), node("b", 2), sent])) == ["all 2 nodes have the same blocks"]


def test_a_node_without_blocks_is_counted_by_its_genesis() -> None:
    young = CheckResult(
        id="protocol", cluster="west", target="c", status="ok", summary="", vantage="here", facts={"genesis": "0x1"}
    )
    assert list(describe_blocks([node("a", 2), node("b", 2), young])) == ["all 3 nodes have the same genesis block"]
