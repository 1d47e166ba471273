"""A deployment does not rely on what it has read before a prompt."""

from dataclasses import replace

import pytest

from bevel_tui.cli.common import effects_prompt
from bevel_tui.clusters.shared_connections import get_shared_connections, share_connections
from tests.deployed import with_deployed_copy

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@with_deployed_copy("besu-two-clusters")
async def test_nothing_that_was_read_before_a_prompt_is_used_after_it(deployed, monkeypatch):
    at_prompt = []
    monkeypatch.setattr(effects_prompt, "can_prompt", lambda: True)
    monkeypatch.setattr(effects_prompt, "confirm", lambda *_, **__: at_prompt.append(get_shared_connections()))
    with share_connections():
        await effects_prompt.confirm_effects("Close?", deployed.network, replace(deployed.options, close=True))
    assert at_prompt == [None]
