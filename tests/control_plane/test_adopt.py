"""A Fabric 2.2 network that `helm install` made on one real control plane, adopted: nothing but the inventory is written.

test_adopt_in_two_clusters.py adopts a network of each platform, and tests/interop/adoption one without Vault on simulated clusters.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.control_plane.adopting import Expected, adopt
from tests.control_plane.customer import customer
from tests.control_plane.planes import Plane
from tests.control_plane.playing import Player
from tests.interop.adoption.fabric import Readme


@pytest.mark.repeated
@pytest.mark.timeout(600)
async def test_an_adopted_network_stays_and_grows(
    start_planes: Callable[..., list[Plane]], play: Callable[..., Player], tmp_path: Path
) -> None:
    planes = start_planes("east")
    play(planes, speed=20.0)
    async with customer(tmp_path, planes) as somebody:
        await Readme(somebody, "2.2.2").deploy()
        expected = Expected(
            namespaces=["supplychain-net", "carrier-net"],
            joins={"name": "broker", "cluster": "east"},
            installs=frozenset({"broker-ca", "peer0"}),
        )
        await adopt(somebody, planes, expected)
