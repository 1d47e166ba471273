"""A proxy in front of the API server may allow fewer streams than a network has nodes."""

import pytest
from aiohttp import web

from bevel_tui.sandbox.apiserver.errors import bad_request
from tests.sequences.backup_steps import assert_succeeds
from tests.sequences.operator import PRESET
from tests.sequences.scenario_steps import deploy_three_orderers, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

#: streams for five nodes
QUOTA = 3


@scenario_starting_from(deploy_three_orderers, "fabric", 1)
async def test_status_asks_every_node_within_the_quota(operator):
    prepare = web.WebSocketResponse.prepare
    accepted = []
    refused = []

    async def prepare_within_quota(response, request):
        if not response.prepared:
            if sum(not transport.is_closing() for transport in accepted) >= QUOTA:
                refused.append(request.path)
                raise bad_request("active_streams quota exhausted")
            accepted.append(request.transport)
        return await prepare(response, request)

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(web.WebSocketResponse, "prepare", prepare_within_quota)
        output = await assert_succeeds(operator.run(f"bevel-tui status {PRESET}"))
    assert refused and "Not tested" not in output, output
