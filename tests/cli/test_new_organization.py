"""Somebody with a cluster of their own comes to a Fabric network that runs: a bundle tells them its past, the members
sign them in, their peer joins. No kubeconfig is shared."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

import pytest
import yaml

from tests.cli.handoff_operators import exchange_bundles, serve_operators, transfer_bundle
from tests.cli.virtual_commands import run_command
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox

ROOT = Path(__file__).parents[2]


def document(*names: str) -> str:
    found = yaml.safe_load((ROOT / "presets" / "fabric-two-clusters.yaml").read_text())
    founder, carrier = found["organizations"]
    founder["fabric"] = {"orderers": 1, "peers": 1}
    found["organizations"] = [o for o in (founder, carrier) if o["name"] in names]
    found["platform"]["channels"][0]["participants"] = list(names)
    return yaml.safe_dump(found)


@pytest.fixture
def preset(tmp_path: Path) -> str:
    path = tmp_path / "network.yaml"
    path.write_text(document("supplychain", "carrier"))
    return str(path)


@in_virtual_time
async def test_a_newcomer_with_a_cluster_of_its_own(preset: str, tmp_path: Path) -> None:
    alone, bundle = tmp_path / "alone.yaml", tmp_path / "bundle.yaml"
    alone.write_text(document("supplychain"))
    async with serve_operators(preset, tmp_path) as operators:
        founder, newcomer = operators
        await run_command(f"bevel-tui {founder.write_options(str(alone))} --yes")

        founder.start(preset)
        while not founder.waits:
            assert founder.runs, founder.events[-1:]
            await asyncio.sleep(0.5)
        await transfer_bundle(preset, founder, newcomer, bundle)
        told = yaml.safe_load(bundle.read_text())["memory"]
        assert json.loads(told["updates.json"])[0]["signers"] == ["supplychain"]
        newcomer.start(preset)
        await exchange_bundles(preset, founder, newcomer, bundle)
        installed = [e["release"] for o in operators for e in o.events if e["type"] == "release-applied"]
        assert installed.count("allchannel-update-1") == 1
        assert {"definition", "peer0-allchannel"} <= set(installed)
        assert "genesis" not in installed
        for operator in operators:
            await run_command(f"bevel-tui plan {operator.write_options(preset)} --exit-code")
