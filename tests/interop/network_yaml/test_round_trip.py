"""A Network that is written as network.yaml and read again is the same, but for what the writer says is lost."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import jsonschema
import pytest
import yaml
from hypothesis import HealthCheck, Phase, assume, given, settings

from bevel_tui.interop.network_yaml.read import canonical, read_network_yaml
from bevel_tui.interop.network_yaml.write import write_network_yaml
from bevel_tui.network import load, rules, shipped
from bevel_tui.network.model import Network
from bevel_tui.platforms.corda.settings import CordaRoles
from bevel_tui.platforms.ethereum.besu_settings import BesuRoles
from bevel_tui.platforms.ethereum.quorum_settings import QuorumRoles
from bevel_tui.platforms.fabric.settings import FabricRoles
from bevel_tui.platforms.indy.settings import IndyRoles
from bevel_tui.platforms.substrate.settings import SubstrateRoles
from bevel_tui.text.yaml_paths import YamlPath
from tests.sampling import count_examples, sample_presets

from .strategies import documents

ROOT = Path(__file__).parents[3]
SCHEMA = Path(os.environ.get("BEVEL_NETWORK_SCHEMA") or ROOT.parent / "shared" / "bevel" / "network-schema.json")


def validator() -> jsonschema.Draft7Validator | None:
    if not SCHEMA.is_file():
        return None
    return jsonschema.Draft7Validator(json.loads(SCHEMA.read_text()))


VALIDATOR = validator()


def differences(one: Any, other: Any, path: YamlPath = ()) -> Iterator[YamlPath]:
    """Where two plain documents differ."""
    if isinstance(one, dict) and isinstance(other, dict):
        for key in {**one, **other}:
            yield from differences(one.get(key), other.get(key), (*path, key))
    elif isinstance(one, list) and isinstance(other, list) and len(one) == len(other):
        for i, (a, b) in enumerate(zip(one, other, strict=True)):
            yield from differences(a, b, (*path, i))
    elif one != other:
        yield path


ROLES = {
    "besu": BesuRoles(),
    "quorum": QuorumRoles(),
    "fabric": FabricRoles(),
    "indy": IndyRoles(),
    "corda": CordaRoles(),
    "substrate": SubstrateRoles(),
}


def plain(network: Network) -> Any:
    """The Network as plain data, default node counts written out."""
    found = canonical(network).model_dump(mode="json", by_alias=True)
    field = "corda" if network.platform.type == "corda-enterprise" else network.platform.type
    for organization in found["organizations"]:
        organization[field] = organization[field] or ROLES[field].model_dump(mode="json")
    return found


def check(network: Network) -> None:
    exported = write_network_yaml(network)
    assert exported == write_network_yaml(network), "the same Network is written otherwise"
    if VALIDATOR is not None:
        found = [
            f"{list(e.path)}: {e.message}" for e in VALIDATOR.iter_errors(yaml.load(exported.text, yaml.CSafeLoader))
        ]
        assert not found
    imported = read_network_yaml(exported.text)
    lost = [p.path for p in exported.lost if p.code == "not-in-network-yaml"]
    assert [n for n in imported.notes if n.kind in ("unknown", "fill-in")] == []
    stray = [
        path
        for path in differences(plain(network), plain(imported.network))
        if not any(path[: len(at)] == at for at in lost)
    ]
    assert not stray
    again = write_network_yaml(imported.network)
    assert read_network_yaml(again.text).network == imported.network, "what was read once does not stay the same"


@settings(
    max_examples=count_examples(30, 60),
    deadline=None,
    phases=[Phase.explicit, Phase.reuse, Phase.generate],  # documents are small; shrinking them takes minutes
    suppress_health_check=[HealthCheck.filter_too_much, HealthCheck.too_slow],
)
@given(documents())
def test_what_is_written_is_read_again(document: dict[str, Any]) -> None:
    network = Network.model_validate(document)
    # without the name of its creator, a channel of Fabric 2.2 can break a rule
    forms = (network, canonical(network))
    assume(not any(p.severity == "error" for form in forms for p in rules.problems(form)))
    check(network)


@pytest.mark.parametrize("name", sample_presets(shipped.names(), "indy-one-cluster", "besu-three-clusters"))
def test_shipped_presets(name: str) -> None:
    network = load.load(name)  # network.yaml has no batch settings, and the default channel needs no entry without them
    check(
        network.model_copy(update={"platform": network.earlier_settings or network.platform}).with_earlier_settings(
            None
        )
    )


def test_a_secret_is_a_lookup() -> None:
    document = load.load("besu-one-cluster").model_dump(by_alias=True)
    document["platform"]["account_password"] = {"env": "PASSPHRASE"}
    text = write_network_yaml(Network.model_validate(document)).text
    assert "lookup('env', 'PASSPHRASE')" in text
