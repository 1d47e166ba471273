"""A first deployment mentions the known advisories of the version that it installs."""

import pytest

from bevel_tui.platforms.common.versions.version_facts import read_current
from tests.faults.first_runs import start_clusters
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox


def test_a_first_deployment_names_the_advisories_of_its_version(tmp_path):
    async def deploy_twice():
        async with start_clusters(tmp_path, "node") as user:
            user.preset.write_text(user.preset.read_text().replace("type: besu", "type: besu\n  version: 26.8.0"))
            return await user.deploy(), await user.deploy()

    first, second = run_in_virtual_time(deploy_twice())
    (advisories,) = (item.text for item in first.events[-1].open_items if item.topic == "advisories")
    assert advisories == (
        "Besu 26.8.0 has security advisories, such as GHSA-g5j7-4r2x-rx9j, GHSA-m886-r6ch-pjvr, GHSA-p4h2-gvh4-pv6j. "
        f"Set platform.version to {read_current('besu')}, and deploy."
    )
    assert f"! {advisories}" in first.output.splitlines()
    assert second.events[-1].open_items == ()
