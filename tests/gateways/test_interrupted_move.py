"""A removal after a move between gateways has stopped halfway."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.records.events import Notice
from tests.gateways.pairs import make_pair
from tests.gateways.simulated_clusters import start_clusters
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.repeated, pytest.mark.sandbox]


@pytest.mark.parametrize("is_moved", [True, False])
@in_virtual_time
async def test_destroy_removes_both_gateways_of_an_interrupted_move(tmp_path, is_moved):
    async with start_clusters(tmp_path) as clusters:
        former, moved = (
            make_pair("besu", name, ("dns", {"mode": "external-dns"})) for name in ("ambassador", "haproxy")
        )
        await clusters.run(api.deploy, former, check=False)
        await clusters.run(api.deploy, moved, exit_code=4, budgets={"dns": 0.000001})
        events = await clusters.run(api.destroy, moved if is_moved else former)
        assert await clusters.list_gateways() == set(), [each.text for each in events if isinstance(each, Notice)]
