"""Without a terminal, `contract deploy` goes ahead only if the run changes nothing but its chaincode."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.api import contracts
from bevel_tui.cli.common.effects_prompt import confirm_effects
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy
from tests.operations.deploy.chaincode_sources import GO, write_preset


@with_deployed_copy("fabric-chaincode")
async def test_other_edits_and_repairs_need_confirmation(deployed, tmp_path):
    write_preset(tmp_path, GO)
    # its name is the beginning of the running chaincode's
    source = api.ContractSource(path=tmp_path / "code", name="asset", registry="registry.example.test/team")

    async def confirm(network):
        wanted = api.add_contract(network.with_earlier_settings(None), source)
        entry = contracts.name_preset_entry(wanted, source)
        return await confirm_effects("Deploy?", wanted, deployed.options, requested_entry=entry)

    assert (await confirm(deployed.network)).shown is not None

    without_other = deployed.network.platform.model_copy(update={"chaincodes": ()})
    with pytest.raises(BevelError) as edit:
        await confirm(deployed.network.model_copy(update={"platform": without_other}))
    async with await KubeClient.connect("bevel-east", deployed.options.kubeconfig) as client:
        await client.delete(ObjectRef("apps/v1", "Deployment", "cc-assettransfer", "carrier-net"))
    with pytest.raises(BevelError) as repair:
        await confirm(deployed.network)
    assert (edit.value.code, repair.value.code) == (Code.CONFIRMATION, Code.CONFIRMATION)
