"""Operators whose runs overlap need no second turn, because a run that waits keeps reading the exchange."""

import asyncio

from tests.consortium.operators import CLUSTERS, MEMBERS, describe_besu, start_consortium
from tests.virtual_clock import in_virtual_time


@in_virtual_time
async def test_runs_that_wait_pick_up_each_others_bundles(tmp_path):
    async with start_consortium(tmp_path, describe_besu(MEMBERS[:2]), "git", clusters=CLUSTERS[:2]) as consortium:
        early = asyncio.create_task(consortium.deploy("carrier", waits_for_others=True))
        await asyncio.sleep(300)
        status = await consortium.run("carrier", "status --preset PRESET")
        assert "trade: a bevel-tui run waits for maker (node addresses and genesis)" in status.output, str(status)
        late = await consortium.deploy("maker", waits_for_others=True)
        assert (late.outcome, (await early).outcome) == ("ok", "ok")
