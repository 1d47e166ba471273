"""A proxy in front of the API server may allow fewer streams than a network has nodes."""

import copy

import pytest
from aiohttp import web

from bevel_tui.sandbox.apiserver.errors import bad_request
from tests.sequences.backup_steps import assert_succeeds, run_backup_scenario
from tests.sequences.operator import PRESET

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


async def ask_six_nodes_through_four_streams(operator):
    document = copy.deepcopy(operator.preset)
    document["organizations"][0]["fabric"] = {"orderers": 1, "peers": 3}
    document["organizations"][1]["fabric"] = {"orderers": 0, "peers": 2}
    operator.write_preset(document, "six nodes")
    await assert_succeeds(operator.deploy())
    prepare = web.WebSocketResponse.prepare
    accepted = []
    refused = []

    async def prepare_within_quota(response, request):
        if not response.prepared:
            if sum(not transport.is_closing() for transport in accepted) >= 4:
                refused.append(request.path)
                raise bad_request("active_streams quota exhausted")
            accepted.append(request.transport)
        return await prepare(response, request)

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(web.WebSocketResponse, "prepare", prepare_within_quota)
        output = await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))
    assert refused and "Not tested" not in output, output


def test_status_asks_every_node_within_the_quota():
    run_backup_scenario("fabric", 1, ask_six_nodes_through_four_streams)
