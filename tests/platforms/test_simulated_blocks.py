"""The blocks of simulated Ethereum nodes whose validators lose their volumes. A block takes a second."""

from __future__ import annotations

from bevel_tui.sandbox.ledgers.common.blocks import Blocks

OLD, OTHER, NEW = frozenset({"old"}), frozenset({"other"}), frozenset({"new"})


def test_an_empty_volume_begins_another_branch_until_connected() -> None:
    blocks = Blocks(1.0)
    blocks.update([(OLD | OTHER, True)], 0.0)
    blocks.update([(OTHER, False)], 10.0)
    first, height = blocks.copy("other")
    assert height == 10
    blocks.update([(OTHER, False), (NEW, True)], 20.0)
    blocks.update([(OTHER, False), (NEW, True)], 25.0)
    branch, height = blocks.copy("new")
    assert (branch.of(1) is first, height) == (False, 5)
    assert blocks.copy("other") == (first, 10)
    blocks.update([(OTHER | NEW, True)], 26.0)
    blocks.update([(OTHER | NEW, True)], 29.0)
    assert blocks.copy("new") == blocks.copy("other") == (first, 13)


def test_validators_with_their_volumes_continue_the_chain() -> None:
    blocks = Blocks(1.0)
    blocks.update([(OLD, True)], 0.0)
    blocks.update([], 7.5)
    blocks.update([(OLD, True)], 20.0)
    blocks.update([(OLD, True)], 20.6)
    branch, height = blocks.copy("old")
    assert (branch is blocks.first, height) == (True, 8)
