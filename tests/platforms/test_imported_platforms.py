"""A command imports the planner and the patches of its own platform only. The others would delay each start."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.marks import repeated

#: what `status` and `deploy` look up for each release
PROGRAM = """
import sys
from bevel_tui import api
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.observed.node_roles import find_consensus_container
network = api.load(sys.argv[1])
build_network_facts(network, "")
for step in api.plan(network).steps:
    if step.kind == "release":
        manifests(step), find_consensus_container(step.chart)
print(*{name.split(".")[2] for name in sys.modules if name.startswith("bevel_tui.platforms.") and name.endswith((".planner", ".patches"))})
"""


@pytest.mark.parametrize(
    ("preset", "folders"),
    [repeated("fabric-chaincode", {"common", "fabric"}), ("besu-haproxy", {"common", "ethereum", "besu"})],
)
def test_no_other_platform_is_imported(preset: str, folders: set[str]) -> None:
    output = subprocess.run([sys.executable, "-c", PROGRAM, preset], capture_output=True, text=True, check=True).stdout
    assert set(output.split()) == folders
