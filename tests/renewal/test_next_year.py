"""One command brings a network whose certificates end tomorrow to next year.

Two more networks are renewed elsewhere: GoQuorum with Vault in tests/interop/adoption/test_quorum.py, and Corda Enterprise without
Vault in tests/sequences.
"""

from __future__ import annotations

import asyncio
import json
import os
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.records.events import RunFinished
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.marks import repeated
from tests.renewal.network_documents import ONE, TWO, document, ethereum

pytestmark = pytest.mark.sandbox
DAY = 86400.0


def fabric(*, vault: bool) -> dict[str, Any]:
    organizations = [ONE | {"fabric": {"orderers": 1, "peers": 1}}]
    return document("fabric", organizations, vault=vault, channels=[{"name": "goods"}]) | {"gateway": {"type": "none"}}


def corda(*, vault: bool) -> dict[str, Any]:
    return document("corda", [ONE | {"corda": {"notaries": 1}}, TWO | {"corda": {"nodes": 1}}], vault=vault)


def enterprise() -> dict[str, Any]:
    organizations = [ONE | {"corda": {"notaries": 1}}, TWO | {"corda": {"nodes": 1}}]
    return document("corda-enterprise", organizations, vault=True, images="registry.example.test/corda")


#: the age in days at which the first certificate of a network ends tomorrow
CASES = {
    "fabric": (fabric(vault=False), 364),
    "fabric with Vault": (fabric(vault=True), 364),
    "besu with Vault": (ethereum("besu"), 999),  # without Vault it has no certificates
    "corda": (corda(vault=False), 364),
    "corda with Vault": (corda(vault=True), 364),
    "corda-enterprise with Vault": (enterprise(), 1023),
}


@pytest.mark.parametrize(
    ("wanted", "age"), [case if name == "fabric" else repeated(*case) for name, case in CASES.items()], ids=CASES
)
async def test_one_command_brings_certificates_to_next_year(
    wanted: dict[str, Any], age: float, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "root")
    network, preset = Network.model_validate(wanted), tmp_path / "trade.yaml"
    preset.write_text(json.dumps(wanted))
    domains = ["east.example.test"]
    async with serve([ClusterSpec("east")], speed=50, state_dir=tmp_path, domains=domains, certificate_age=age) as up:
        kubeconfig = str(up.kubeconfig)
        options = RunOptions(kubeconfig=kubeconfig, journal=False, check=False)
        last = [event async for event in api.deploy(network, options)][-1]
        assert isinstance(last, RunFinished) and last.exit_code == 0, last
        up.runtime.world.clock.speed = 10  # type: ignore[attr-defined]  # an ended Job stays for 60 s of this clock
        before = await api.certificates([network], kubeconfig=kubeconfig)
        assert before.within(2 * DAY)
        command = [
            sys.executable,
            "-m",
            "bevel_tui",
            "renew",
            "--preset",
            str(preset),
            "--kubeconfig",
            kubeconfig,
            "--yes",
        ]
        done = await asyncio.create_subprocess_exec(*command, env=dict(os.environ), stdout=-1, stderr=-2)
        told, _ = await done.communicate()
        assert done.returncode == 0, told.decode()
        after = await api.certificates([network], kubeconfig=kubeconfig)
        assert min(one.not_after for one in after.certificates) > time.time() + 364 * DAY, told.decode()
