"""The ledger screen: what it shows, opens and copies.

The sample ledger has 100 blocks. Ten of them contain the reverted transaction `TRANSFER`, and the others are empty.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from textual.pilot import Pilot

from bevel_tui.network.load import load
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.ledger import LedgerTransaction
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard import ledger_screen
from bevel_tui.ui.dashboard.ledger_screen import EntryScreen, LedgerScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.table import Table
from tests.sample_events import T0
from tests.ui.dashboard.ledger_entries import TRANSFER, stream_entries
from tests.ui.snapshot import SIZES, read_screen, run_app, settle

Compare = Callable[[Pilot[Any], str], None]


@pytest.fixture(autouse=True)
def _use_recorded_ledger(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ledger_screen, "follow_ledger", stream_entries)


async def deny_access(network: Any, query: Any, **_options: Any) -> Any:
    raise BevelError(Code.ACCESS_DENIED, "The ledger cannot be read: pods are not allowed.", remedy="Allow them.")
    yield


async def open_screen(pilot: Pilot[Any]) -> LedgerScreen:
    """Return the ledger screen once it has drawn all entries."""
    screen = pilot.app.screen
    assert isinstance(screen, LedgerScreen)
    await settle(pilot)
    screen._draw()
    await settle(pilot)
    return screen


@pytest.mark.parametrize("size", SIZES, ids=lambda size: f"{size[0]}x{size[1]}")
async def test_ledger_shows_nodes_activity_and_blocks(size: tuple[int, int], snapshot: Compare) -> None:
    screen = LedgerScreen(load("besu-haproxy"))
    async with run_app(BevelApp(screen, clock=lambda: T0), size) as pilot:
        await open_screen(pilot)
        snapshot(pilot, "ledger")


async def test_transaction_can_be_found_opened_and_copied(snapshot: Compare) -> None:
    async with run_app(BevelApp(LedgerScreen(load("besu-haproxy")), clock=lambda: T0), (80, 24)) as pilot:
        screen = await open_screen(pilot)
        await pilot.press("slash", *"reverted", "enter")
        await settle(pilot)
        assert screen.query_one("#ledger-blocks", Table).row_count == 20  # ten transactions, and their blocks
        await pilot.press("down", "enter")
        await settle(pilot)
        assert isinstance(pilot.app.screen, EntryScreen)
        assert TRANSFER.id in read_screen(pilot.app)
        snapshot(pilot, "ledger-transaction")
        await pilot.press("y")  # copy
        await settle(pilot)
        assert isinstance(pilot.app.screen, CopyDialog)
        await pilot.press("enter")
        await settle(pilot)
        assert pilot.app.clipboard == TRANSFER.id


async def test_unreadable_ledger_shows_the_error_and_its_remedy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ledger_screen, "follow_ledger", deny_access)
    app = BevelApp(LedgerScreen(load("besu-haproxy")), clock=lambda: T0)
    async with run_app(app, (120, 40)) as pilot:
        await open_screen(pilot)
        assert "pods are not allowed. Allow them." in read_screen(pilot.app)


async def test_ledger_of_simulated_clusters_is_marked() -> None:
    async def find_simulated() -> bool:
        return True

    screen = LedgerScreen(load("besu-haproxy"), find_simulated=find_simulated)
    async with run_app(BevelApp(screen, clock=lambda: T0), (80, 24)) as pilot:
        await open_screen(pilot)
        assert "simulated" in read_screen(pilot.app).splitlines()[0]


async def test_empty_blocks_are_folded_until_z_is_pressed() -> None:
    async with run_app(BevelApp(LedgerScreen(load("besu-haproxy")), clock=lambda: T0), (80, 24)) as pilot:
        table = (await open_screen(pilot)).query_one("#ledger-blocks", Table)
        assert table.row_count == 11 + 10 + 10  # runs of empty blocks, other blocks, transactions
        await pilot.press("z")
        assert table.row_count == 100 + 10  # all blocks, transactions


async def test_search_for_an_unlisted_hash_queries_the_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    unlisted = replace(TRANSFER, id="0x" + "ab" * 32)

    async def open_entry(network: Any, name: str, **options: Any) -> LedgerTransaction | None:
        return unlisted if name == unlisted.id else None

    monkeypatch.setattr(ledger_screen, "open_ledger_entry", open_entry)
    async with run_app(BevelApp(LedgerScreen(load("besu-haproxy")), clock=lambda: T0), (80, 24)) as pilot:
        await open_screen(pilot)
        await pilot.press("slash")
        await settle(pilot)
        pilot.app.focused.value = unlisted.id
        await settle(pilot)
        await pilot.press("enter")
        while not isinstance(pilot.app.screen, EntryScreen):
            await settle(pilot)
        await settle(pilot)
        assert unlisted.id in read_screen(pilot.app)
