"""An export of a preset file is refused if the file's clusters run a ledger that its nodes could not follow."""

import pytest

from bevel_tui import api
from bevel_tui.api.previews import check_exported_preset
from bevel_tui.records.errors import BevelError, Code
from tests.deployed import with_deployed_copy


@with_deployed_copy("besu-one-cluster")
async def test_a_preset_file_is_refused_once_the_chain_rules_have_changed(deployed, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", deployed.options.kubeconfig)
    await check_exported_preset(deployed.network)

    platform = deployed.network.platform.model_copy(update={"gas_limit": 100_000_000})
    edited = deployed.network.model_copy(update={"platform": platform}).with_earlier_settings(None)
    events = [event async for event in api.deploy(edited, deployed.options)]
    assert events[-1].outcome == "ok"

    with pytest.raises(BevelError) as raised:
        await check_exported_preset(edited)
    assert raised.value.code is Code.DESTRUCTIVE
    await check_exported_preset(edited.model_copy(update={"name": "other"}))
