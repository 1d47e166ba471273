"""Copies of a deployed network are independent, and a failure in a copy fails the test."""

import sys
from pathlib import Path

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy

pytestmark = [pytest.mark.sandbox, pytest.mark.skipif(sys.platform != "linux", reason="only Linux makes copies")]

TINY = str(Path(__file__).parent / "faults" / "tiny.yaml")


def test_a_second_copy_still_has_what_the_first_deleted(tmp_path):
    @with_deployed_copy(TINY)
    async def delete_inventory(deployed, uid_file):
        inventory = ObjectRef("v1", "ConfigMap", f"bevel-tui-{deployed.network.name}", "bevel-tui")
        context = deployed.network.clusters[0].context
        async with await KubeClient.connect(context, deployed.options.kubeconfig) as client:
            uid_file.write_text((await client.get(inventory))["metadata"]["uid"])
            await client.delete(inventory)

    delete_inventory(uid_file=tmp_path / "first")
    delete_inventory(uid_file=tmp_path / "second")
    assert (tmp_path / "first").read_text() == (tmp_path / "second").read_text()


def test_a_failed_assertion_in_a_copy_fails_the_test():
    @with_deployed_copy(TINY)
    async def expect_failed_deployment(deployed):
        assert deployed.events[-1].outcome == "failed"

    with pytest.raises(pytest.fail.Exception, match="assert 'ok' == 'failed'"):
        expect_failed_deployment()
