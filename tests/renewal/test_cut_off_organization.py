"""An organization renews its certificates while it is cut off, and cannot read the other orderers' metrics."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import DeployedNetwork, with_deployed_copy

SPREAD = str(Path(__file__).parents[1] / "faults" / "spread_orderers.yaml")


@with_deployed_copy(SPREAD)
async def test_a_renewal_is_refused_while_the_own_orderers_have_no_leader(deployed: DeployedNetwork) -> None:
    sandbox = deployed.sandbox
    await activate_fault(sandbox.runtime.world, sandbox.clusters, "partition:bevel-west")
    await asyncio.sleep(20)
    secrets = sandbox.runtime.world.sites["bevel-west"].view.all
    before = secrets("Secret", "bakery-net")
    bakery = seen_by(deployed.network, ["bakery"])
    with pytest.raises(BevelError) as raised:
        async for _ in api.renew(bakery, 0.0, authorities=True, kubeconfig=deployed.options.kubeconfig):
            pass
    assert raised.value.code == Code.DESTRUCTIVE
    assert raised.value.remedy == "Find the cause with `bevel-tui diagnose flour`."
    assert before and secrets("Secret", "bakery-net") == before
