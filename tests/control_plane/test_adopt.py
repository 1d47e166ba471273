"""A Fabric 2.2 network that `helm install` made on one real control plane, adopted: nothing but the inventory is written.

test_adopt_in_two_clusters.py adopts networks with Vault, and tests/interop/adoption those of each platform on simulated clusters.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.control_plane.adoption_checks import ExpectedAdoption, check_adoption
from tests.control_plane.helm_user import open_control_plane_user
from tests.control_plane.planes import ControlPlane
from tests.control_plane.simulator_process import SimulatorProcess
from tests.interop.adoption.fabric import ReadmeInstaller


@pytest.mark.repeated
@pytest.mark.timeout(600)
async def test_an_adopted_network_stays_and_grows(
    start_planes: Callable[..., list[ControlPlane]], start_simulator: Callable[..., SimulatorProcess], tmp_path: Path
) -> None:
    planes = start_planes("east")
    start_simulator(planes, speed=20.0)
    async with open_control_plane_user(tmp_path, planes) as user:
        await ReadmeInstaller(user, "2.2.2").deploy()
        expected = ExpectedAdoption(
            namespaces=["supplychain-net", "carrier-net"],
            joins={"name": "broker", "cluster": "east"},
            installs=frozenset({"broker-ca", "peer0"}),
        )
        await check_adoption(user, planes, expected)
