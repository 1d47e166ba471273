"""Copies of a deployed network are independent, and a failure in a copy fails the test."""

import contextlib
import sys
from pathlib import Path

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_copy_of, with_deployed_copy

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


def test_a_network_is_built_once_and_each_copy_has_its_files():
    folders = []

    @contextlib.asynccontextmanager
    async def write_file(folder):
        folders.append(folder)
        (folder / "kept").write_text("original")
        yield folder

    @with_copy_of("a folder with one file", write_file)
    async def change_files(folder):
        assert {path.name: path.read_text() for path in folder.iterdir()} == {"kept": "original"}
        (folder / "kept").write_text("changed")
        (folder / "added").touch()

    change_files()
    change_files()
    assert len(folders) == 1


def test_a_network_that_cannot_be_built_is_only_tried_once():
    @contextlib.asynccontextmanager
    async def read_missing_file(folder):
        yield (folder / "missing").read_text()

    @with_copy_of("a missing file", read_missing_file)
    async def do_nothing(text):
        pass

    with pytest.raises(FileNotFoundError):
        do_nothing()
    with pytest.raises(pytest.fail.Exception, match="FileNotFoundError"):
        do_nothing()
