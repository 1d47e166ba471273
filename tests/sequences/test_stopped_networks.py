"""Networks without their preset file: found by name, stopped, resumed and purged."""

from __future__ import annotations

import copy
import json
from pathlib import Path

import pytest
import yaml

from tests.sequences import networks
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import assert_succeeds, list_names, operator_scenario, read_data

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


def read_ports(operator: Operator, namespace: str) -> set[int]:
    return {mapping["spec"]["port"] for mapping in operator.objects("east", "TCPMapping", namespace)}


def write_small_preset(operator: Operator, **changes) -> str:
    published = networks.make_preset("besu", 2)
    first_parts = {part: published[part][:1] for part in ("clusters", "organizations")}
    operator.write_preset({**published, **first_parts, **changes}, "one organization behind a gateway")
    return operator.preset["name"]


@operator_scenario("besu", 1)
async def test_stopped_network_is_resumed_and_purged_without_a_file(operator: Operator) -> None:
    name = write_small_preset(operator)
    await assert_succeeds(operator, f"bevel-tui deploy {PRESET} --yes")
    upgraded = copy.deepcopy(operator.preset)
    upgraded["platform"]["version"] = "24.1.0"
    operator.write_preset(upgraded, "a newer version")
    assert "differs" in await assert_succeeds(operator, f"bevel-tui connect {PRESET} -o text")
    assert "differs" not in await assert_succeeds(operator, "bevel-tui connect -o text")
    await assert_succeeds(operator)
    assert "differs" not in await assert_succeeds(operator, f"bevel-tui connect {PRESET} -o text")
    data, ports = read_data(operator, "east", "alpha-bes"), read_ports(operator, "alpha-bes")
    Path(PRESET).unlink()

    assert (await operator.run("bevel-tui destroy --yes")).code == 2
    mistyped = await operator.run(f"bevel-tui destroy {name}x --yes")
    assert (mistyped.code, f"deployed network {name}?" in mistyped.output) == (2, True)
    await assert_succeeds(operator, f"bevel-tui destroy {name} --yes")
    assert yaml.safe_load(await assert_succeeds(operator, "bevel-tui presets show"))["platform"]["version"] == "24.1.0"

    other = {**upgraded, "name": "other", "organizations": [{**upgraded["organizations"][0], "name": "delta"}]}
    other["clusters"] = [{**upgraded["clusters"][0], "domain": "other.example.test"}]
    operator.write_preset(other, "another network")
    await assert_succeeds(operator)
    assert ports and ports.isdisjoint(read_ports(operator, "delta-bes"))
    assert (await operator.run("bevel-tui deploy --yes")).code == 2

    await assert_succeeds(operator, f"bevel-tui deploy {name} --yes")
    assert (read_data(operator, "east", "alpha-bes"), read_ports(operator, "alpha-bes")) == (data, ports)
    assert all("besu:24.1.0" in json.dumps(node) for node in operator.objects("east", "StatefulSet", "alpha-bes"))
    await assert_succeeds(operator, f"bevel-tui destroy {name} --yes")
    await assert_succeeds(operator, f"bevel-tui destroy {name} --yes --purge-data")
    assert "alpha-bes" not in list_names(operator, "east", "Namespace")
