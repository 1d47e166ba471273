"""The fixture for faults that are injected in this process."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.faults.fault_testbed import FaultTestbed

SPEED = 25.0


@pytest.fixture
async def testbed(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[FaultTestbed]:
    """Empty simulated clusters for the preset in the test's parameter, or for besu-one-cluster."""
    network = api.load(getattr(request, "param", "besu-one-cluster"))
    specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
    domains = [cluster.domain for cluster in network.clusters if cluster.domain]
    async with serve(specs, speed=SPEED, state_dir=tmp_path / "state", domains=domains) as running:
        yield FaultTestbed(network, running)
