"""Contract: every Helm driver against real API servers, with the very tests that run against the sandbox."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.clusters.helm.conftest import driver, east, namespace, west  # noqa: F401 - fixtures
from tests.clusters.helm.driver_contract import *  # noqa: F403 - the tests
from tests.clusters.helm.driver_contract import site  # noqa: F401 - a fixture
from tests.control_plane.conftest import StartPlanes, StartSimulator
from tests.control_plane.planes import write_kubeconfig

# The marks of the imported tests do not apply here.
pytestmark: list[pytest.MarkDecorator] = []


@pytest.fixture(scope="module")
def sandbox_kubeconfig(start_planes: StartPlanes, start_simulator: StartSimulator) -> Iterator[Path]:
    """Two real clusters in the place of the simulated ones; somebody plays their pods."""
    clusters = start_planes("east", "west")
    start_simulator(clusters, speed=20.0)
    yield write_kubeconfig(clusters[0].folder / "kubeconfig", clusters)
