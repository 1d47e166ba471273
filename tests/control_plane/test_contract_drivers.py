"""Contract: every Helm driver against real API servers, with tests that also run against the sandbox."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.clusters.helm.conftest import driver, east, namespace, west  # noqa: F401 - fixtures
from tests.clusters.helm.driver_contract import (  # noqa: F401 - a fixture, and the tests in which the server matters
    site,
    test_a_field_that_someone_else_manages,
    test_a_hook_that_does_not_end_in_its_time,
    test_a_hook_that_fails,
    test_a_killed_helm_leaves_a_pending_release_that_others_respect,
    test_a_namespace_that_is_not_there,
    test_an_object_that_belongs_to_someone_else,
    test_cancel_leaves_a_failed_release_and_applies_nothing_more,
    test_hooks_can_be_left_out,
    test_install_upgrade_rollback_uninstall,
    test_kinds_that_the_cluster_does_not_know,
    test_objects_have_the_field_manager_helm,
    test_render_gives_hooks_and_crds_and_writes_nothing,
    test_values_arrive_whole,
)
from tests.control_plane.conftest import StartPlanes, StartSimulator
from tests.control_plane.planes import write_kubeconfig

pytestmark = pytest.mark.repeated


@pytest.fixture(scope="module")
def sandbox_kubeconfig(start_planes: StartPlanes, start_simulator: StartSimulator) -> Iterator[Path]:
    """Two real clusters in the place of the simulated ones; somebody plays their pods."""
    clusters = start_planes("east", "west")
    start_simulator(clusters, speed=20.0)
    yield write_kubeconfig(clusters[0].folder / "kubeconfig", clusters)
