"""Private data collections and further channels of a chaincode in a network.yaml."""

from __future__ import annotations

import json
from typing import Any

import pytest

from bevel_tui.interop.network_yaml.new_network import require_loadable
from bevel_tui.network.load import parse
from bevel_tui.network.save import dump
from bevel_tui.records.errors import BevelError, Code
from tests.interop.network_yaml.user_files import fabric, import_document

CODE = {"name": "grain", "version": "1", "external_chaincode": True, "image": "registry.example.test/grain:1"}
PRIVATE = {**CODE, "pdc": {"enabled": True, "collections_config": "c.json"}}
PRICES = {"name": "prices", "policy": "OR('millMSP.member')", "blockToLive": 9, "memberOnlyRead": True}


def test_collections_are_read_from_their_file() -> None:
    network: Any
    network, notes = import_document(fabric({"chaincodes": [PRIVATE]}), read_file={"c.json": json.dumps([PRICES])}.get)
    (collection,) = network.platform.chaincodes[0].collections
    assert (collection.organizations, collection.blocks_to_live, collection.member_only_write) == (("mill",), 9, False)
    assert "unknown" not in notes


@pytest.mark.parametrize(
    "text", [None, "{", "{}", json.dumps([{**PRICES, "policy": 1}]), json.dumps([{**PRICES, "blockToLive": -1}])]
)
def test_a_chaincode_is_not_imported_without_its_collections(text: str | None) -> None:
    network: Any
    network, notes = import_document(fabric({"chaincodes": [PRIVATE]}), read_file=lambda name: text)
    assert network.platform.chaincodes == ()
    assert any("collections" in note for note in notes["changed"])


def test_a_chaincode_keeps_all_channels_that_list_it() -> None:
    channels = [{"channel_name": name, "chaincodes": ["grain"], "participants": [{"name": "mill"}]} for name in "ab"]
    network: Any = import_document(fabric({"chaincodes": [CODE]}, channels=channels))[0]
    assert network.platform.chaincodes[0].channels == ("a", "b")


def import_on_second_channel() -> tuple[Any, Any]:
    channels = [{"channel_name": name, "participants": [{"name": "mill"}]} for name in "ab"]
    channels[1]["chaincodes"] = ["grain"]
    return import_document(fabric({"chaincodes": [{**CODE, "sequence": "3"}]}, channels=channels))


def test_a_chaincode_on_a_later_channel_gives_a_preset_that_loads() -> None:
    network: Any = parse(dump(import_on_second_channel()[0]))
    assert network.platform.chaincodes[0].channels == ("b",)


def test_the_old_networks_sequence_is_left_out() -> None:
    network, notes = import_on_second_channel()
    assert not network.platform.chaincodes[0].has_sequence
    assert any("sequence" in note for note in notes["left-out"])


def test_a_preset_that_would_not_load_is_refused(tmp_path) -> None:
    text = dump(import_on_second_channel()[0]).replace("- name: grain", "- channel: b\n      name: grain")
    with pytest.raises(BevelError) as refusal:
        require_loadable(text, "network.yaml", tmp_path)
    assert refusal.value.code == Code.NETWORK_YAML
