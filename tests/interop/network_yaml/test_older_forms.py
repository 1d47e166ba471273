"""network.yaml files of earlier releases and with usual mistakes: they are read, or everything wrong is named at once."""

from __future__ import annotations

import textwrap
from typing import Any

import pytest
import yaml

from bevel_tui.interop.network_yaml.contexts_and_namespaces import read_locations
from bevel_tui.interop.network_yaml.read import read_network_yaml
from bevel_tui.records.errors import BevelError
from tests.interop.network_yaml.user_files import besu, fabric, import_document, list_obstacles

VALIDATORS = [{"validator": {"name": f"validator-{i}"}} for i in range(1, 5)]


def test_keys_below_the_marker_of_a_list_item_are_read() -> None:
    document = besu()
    mill = document["organizations"][0]
    document["organizations"] = [{"organization": {**mill, "services": {"validators": VALIDATORS}}}]
    network, notes = import_document(document)
    assert network == import_document(besu())[0]
    (note,) = [note for note in notes["changed"] if "`organization:`" in note]
    assert note.startswith("network.organizations[0] (line 9):")
    assert any("`validator:`" in note and "line" in note for note in notes["changed"])


def test_running_networks_are_found_below_the_marker_of_a_list_item() -> None:
    document = besu()
    document["organizations"] = [{"organization": document["organizations"][0]}]
    places = read_locations(yaml.safe_dump({"network": document}), "network.yaml", {})
    assert places.contexts == ("north",) and places.namespaces == {"mill": "mill-bes"}


def test_a_file_without_its_first_level_is_read() -> None:
    document = besu()
    read = read_network_yaml(yaml.safe_dump(document, sort_keys=False))
    assert read.network == import_document(document)[0]
    assert any("`network`" in str(note) or "network (line 1)" in str(note) for note in read.notes)


def indy(identities: dict[str, Any]) -> dict[str, Any]:
    stewards = [{"name": f"steward-{i}"} for i in range(1, 5)]
    mill = {"name": "mill", "k8s": {"context": "north"}, "services": {"stewards": stewards, **identities}}
    return {"type": "indy", "version": "1.12.1", "env": {"type": "dev", "proxy": "none"}, "organizations": [mill]}


def test_trustees_and_endorsers_in_lists_are_read() -> None:
    present = indy({"trustee": {"name": "t"}, "endorser": {"name": "e"}})
    earlier = indy({"trustees": [{"trustee": None, "name": "t"}], "endorsers": [{"endorser": None, "name": "e"}]})
    assert import_document(earlier)[0] == import_document(present)[0]
    assert any(
        "one trustee" in note
        for note in import_document(indy({"trustees": [{"name": "t"}, {"name": "u"}]}))[1]["changed"]
    )


@pytest.mark.parametrize("ports", ["15020,15021", [15020, 15021], "15020, 15021"])
def test_ports_of_the_gateway_are_read_from_texts_and_lists(ports: object) -> None:
    document = besu(env={"type": "dev", "proxy": "ambassador", "ambassadorPorts": {"ports": ports}})
    document["organizations"][0]["external_url_suffix"] = "mill.example.com"
    (told,) = list_obstacles(document)  # two ports for four nodes
    assert "ambassadorPorts" in told


@pytest.mark.parametrize(("written", "chain"), [("0100", 64), ("'0100'", 100), ("0", None)])
def test_numbers_with_leading_zeros_are_octal_as_in_ansible(written: str, chain: int | None) -> None:
    text = yaml.safe_dump({"network": besu(config={"consensus": "qbft", "chain_id": "ID"})}).replace("ID", written)
    if chain is None:
        with pytest.raises(BevelError):
            read_network_yaml(text)
        return
    read = read_network_yaml(text)
    assert read.network.platform.chain_id == chain  # type: ignore[union-attr]
    assert any("octal" in str(note) for note in read.notes) == (chain == 64)


def test_everything_wrong_is_named_at_once_with_its_line() -> None:
    text = textwrap.dedent("""\
        network:
          type: bezu
          version: 25.8.0
          env: {type: dev, proxy: istio}
          config: {consensus: ethash, chain_id: none}
          organizations:
            - organization:
              external_url_suffix: a.example.com
              k8s: {context: north}
              services: {validators: [{name: v1}, {name: v2}, {name: v3}, {name: v4}]}
            - organization:
              name: Carrier_Org
              external_url_suffix: a.example.com
              services: {peers: [{name: p}]}
        """)
    with pytest.raises(BevelError) as refused:
        read_network_yaml(text)
    lines = "\n".join(refused.value.details)
    for words in ("line 2", "line 4", "(line 5)", "has no name", "lower-case", "no kubeconfig context"):
        assert words in lines, lines
    assert "unnamed" not in lines


def test_validators_of_several_organizations_are_one_obstacle() -> None:
    document = besu(type="quorum", config={"consensus": "ibft"})
    mill = document["organizations"][0]
    document["organizations"] = [mill, {**mill, "name": "bakery"}]
    (told,) = list_obstacles(document)
    assert told.startswith("network.organizations[1] (line ") and "validators" in told and "member" in told


def test_a_file_for_a_part_of_a_network_is_named_as_such() -> None:
    document = fabric()
    document["organizations"][0]["services"].pop("orderers")
    (told,) = list_obstacles(document)
    assert "only part of a network" in told


def test_a_cli_without_a_peer_is_left_out() -> None:
    document = fabric()
    carrier = {
        "name": "carrier",
        "cli": "enabled",
        "k8s": {"context": "north"},
        "services": {"orderers": [{"name": "o"}]},
    }
    document["organizations"].append(carrier)
    assert any(
        note.startswith("network.organizations[1].cli (line ") for note in import_document(document)[1]["changed"]
    )


@pytest.mark.parametrize(("value", "kind"), [("enabled", "changed"), ("disabled", "left-out"), (None, "left-out")])
def test_components_that_the_network_will_lack_are_named(value: str | None, kind: str) -> None:
    document = besu()
    document["organizations"][0]["services"]["validators"][0]["cactus_connector"] = value
    assert any("cactus_connector" in note for note in import_document(document)[1][kind])


def test_names_that_change_are_named() -> None:
    channels = [
        {"channel_name": "trade", "consortium": "Millers", "participants": [{"name": "mill", "type": "creator"}]}
    ]
    network, notes = import_document(fabric(name="Our_Net", channels=channels))
    assert network.name == "our-net"
    assert any("our-net" in note for note in notes["changed"])
    assert any("SupplyChainConsortium" in note for note in notes["changed"])
