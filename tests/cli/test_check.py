"""`bevel-tui check` tests a healthy simulated network from this machine and from each cluster, and leaves no pod behind."""

from __future__ import annotations

import asyncio
import json
from typing import Any

from tests.cli.virtual_commands import run_command
from tests.deployed import DeployedNetwork, with_deployed_copy

PRESET = "besu-two-clusters"
EAST, WEST = "bevel-east", "bevel-west"
SPACES = {EAST: "supplychain-bes", WEST: "carrier-bes"}


def list_probes(deployed: DeployedNetwork) -> list[str]:
    return [
        obj["metadata"]["name"]
        for context, namespace in SPACES.items()
        for kind in ("Job", "Pod")
        for obj in deployed.sandbox.runtime.world.sites[context].view.all(kind, namespace)
        if obj["metadata"].get("labels", {}).get("bevel-tui.dev/role") == "probe"
    ]


async def wait_until_probes_are_gone(deployed: DeployedNetwork) -> None:
    async with asyncio.timeout(120):
        while list_probes(deployed):
            await asyncio.sleep(0.2)


def bad(document: dict[str, Any]) -> dict[str, str]:
    return {r["target"]: r["code"] for r in document["results"] if r["status"] in ("failed", "warning")}


def write_command(deployed: DeployedNetwork, preset: object = PRESET) -> str:
    return f"bevel-tui check --preset {preset} --kubeconfig {deployed.sandbox.kubeconfig}"


async def check(deployed: DeployedNetwork, options: str = "", exit_code: int = 0) -> dict[str, Any]:
    """Return the results as JSON, which cannot be parsed if anything was written to stderr."""
    return json.loads(await run_command(f"{write_command(deployed)} -o json {options}", exit_code))


@with_deployed_copy(PRESET)
async def test_clusters_look_at_each_other_and_leave_nothing(deployed: DeployedNetwork) -> None:
    document = await check(deployed)
    assert bad(document) == {}
    assert (document["exit_code"], document["simulated"]) == (0, ["east", "west"])
    row = {"east": "ok", "west": "ok"}
    assert document["matrix"] == {"here": row, "east": row, "west": row}
    assert {r["id"] for r in document["results"]} >= {
        "ledger-agrees",
        "ledger-mesh",
        "ledger-peers",
        "ledger-grows",
        "cluster-pod",
    }
    await wait_until_probes_are_gone(deployed)
    # one vantage alone
    document = await check(deployed, "--from clusters")
    from_clusters = {"cluster-pod", "cluster-path", "ledger-mesh", "ledger-works"}
    assert {r["id"] for r in document["results"]} == {*from_clusters, "exposure-access"}
    document = await check(deployed, "--from here")
    assert document["matrix"] == {}
    # without a preset, the network in the contexts
    output = await run_command(f"bevel-tui check --kubeconfig {deployed.sandbox.kubeconfig} --from here -o json")
    assert json.loads(output)["network"] == PRESET
