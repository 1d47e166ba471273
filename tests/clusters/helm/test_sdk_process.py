"""How long a process of the Helm SDK lives: for the next operation, but not longer."""

from __future__ import annotations

import asyncio
import os
import tempfile
from pathlib import Path

import pytest

from bevel_tui.clusters.helm import sdk_process
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.helm.sdk_driver import HelmSdkDriver, is_available
from bevel_tui.records.errors import BevelError
from tests.clusters.helm.driver_contract import chart, children

pytestmark = pytest.mark.skipif(not is_available(), reason="helm-python-sdk is not installed")


async def render(driver: HelmSdkDriver, archive: Path) -> None:
    operation = HelmOperation(
        verb="install", release="r", namespace="n", kubeconfig=archive.parent / "k", context="c", chart=archive
    )
    await driver.render(operation)


async def test_next_operation_uses_the_process_of_a_successful_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sdk_process, "IDLE", 60.0)
    driver, archive = HelmSdkDriver(environ=os.environ), chart(tmp_path)
    await render(driver, archive)
    first = children()
    assert len(first) == 1
    await render(driver, archive)
    assert children() == first
    await asyncio.gather(render(driver, archive), render(driver, archive))
    assert len(children()) == 2, "a process has one operation at a time"


async def test_a_process_ends_after_a_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sdk_process, "IDLE", 60.0)
    with pytest.raises(BevelError):
        await render(HelmSdkDriver(environ=os.environ), chart(tmp_path, broken='{{ fail "no" }}'))
    assert children() == []


def test_unused_processes_end_with_the_event_loop(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sdk_process, "IDLE", 60.0)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "scratch"))
    (tmp_path / "scratch").mkdir()
    asyncio.run(render(HelmSdkDriver(environ=os.environ), chart(tmp_path)))
    assert children() == []
    assert list((tmp_path / "scratch").iterdir()) == []


async def test_an_unused_process_ends_soon(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sdk_process, "IDLE", 0.01)
    await render(HelmSdkDriver(environ=os.environ), chart(tmp_path))
    async with asyncio.timeout(30):
        while children():
            await asyncio.sleep(0.01)
