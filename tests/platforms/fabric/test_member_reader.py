"""A deployment compares the preset with the newest configuration that any organization's peer has."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from bevel_tui.platforms.fabric.channel_members import SEQUENCE, name_definition_list, name_list
from bevel_tui.platforms.fabric.queries import member_reader
from tests.platforms.fabric.chaincode_network import IMAGE, make_network


def make_lists(configuration: int, definition: int) -> dict[str, dict[str, str]]:
    return {
        name_list("allchannel", "settings"): {SEQUENCE: str(configuration)},
        name_definition_list("allchannel", "assets"): {SEQUENCE: str(definition)},
    }


@pytest.mark.parametrize("stale", [(2, 2), (3, 1)])
@pytest.mark.parametrize("behind", ["maker", "carrier"])
def test_a_peer_that_is_behind_does_not_count(behind, stale, monkeypatch):
    async def read_channel(network, organization, channel):
        return make_lists(*stale) if organization == behind else make_lists(3, 2)

    monkeypatch.setattr(member_reader, "open_gateway", lambda network, access, one: nullcontext(one.name))
    monkeypatch.setattr(member_reader, "_read_channel", read_channel)
    access = SimpleNamespace(clusters={"east"})
    assert asyncio.run(member_reader.read_members(make_network(**IMAGE), access)) == make_lists(3, 2)
