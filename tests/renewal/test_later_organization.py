"""The CA of an organization that joined a running channel can be renewed like a founding member's."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.deployed import with_deployed_copy
from tests.operations.simulated_runs import make_options

PRESET = Path(__file__).parents[2] / "presets" / "fabric-one-cluster.yaml"


@pytest.mark.repeated
@with_deployed_copy("fabric-one-cluster")
async def test_the_channel_gets_the_renewed_ca_of_a_later_organization(deployed, tmp_path):
    preset = yaml.safe_load(PRESET.read_text())
    preset["organizations"].append({"name": "store", "cluster": "east", "fabric": {"peers": 1}})
    (tmp_path / "larger.yaml").write_text(yaml.safe_dump(preset))
    network = api.load(str(tmp_path / "larger.yaml"))
    events = [event async for event in api.deploy(network, make_options(deployed.sandbox))]
    assert events[-1].outcome == "ok"
    (channel,) = deployed.sandbox.runtime.world.ledger(Ledgers).channels.values()
    first_ca = channel.authorities["storeMSP"]

    async for _ in api.renew(network, 0.0, authorities=True, kubeconfig=deployed.options.kubeconfig):
        pass
    assert channel.authorities["storeMSP"] != first_ca
