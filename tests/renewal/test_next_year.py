"""One command brings a network whose certificates end tomorrow to next year.

More networks are renewed elsewhere: GoQuorum with Vault and Corda without it in test_tls_renewal.py, and Corda Enterprise
without Vault in tests/sequences.
"""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.network.model import Network
from bevel_tui.records.events import RunFinished
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.operations.deploy.commands import run_bevel_tui
from tests.operations.simulated_runs import make_options
from tests.renewal.network_documents import ONE, TWO, document, ethereum

pytestmark = [pytest.mark.sandbox, pytest.mark.repeated]
DAY = 86400.0


def fabric(*, vault: bool) -> dict[str, Any]:
    organizations = [ONE | {"fabric": {"orderers": 1, "peers": 1}}]
    return document("fabric", organizations, vault=vault, channels=[{"name": "goods"}]) | {"gateway": {"type": "none"}}


def corda() -> dict[str, Any]:
    return document("corda", [ONE | {"corda": {"notaries": 1}}, TWO | {"corda": {"nodes": 1}}], vault=True)


def enterprise() -> dict[str, Any]:
    organizations = [ONE | {"corda": {"notaries": 1}}, TWO | {"corda": {"nodes": 1}}]
    return document("corda-enterprise", organizations, vault=True, images="registry.example.test/corda")


#: the age in days at which the first certificate of a network ends tomorrow
CASES = {
    "fabric": (fabric(vault=False), 364),
    "fabric with Vault": (fabric(vault=True), 364),
    "besu with Vault": (ethereum("besu"), 999),  # without Vault it has no certificates
    "corda with Vault": (corda(), 364),
    "corda-enterprise with Vault": (enterprise(), 1023),
}


@pytest.mark.parametrize(("wanted", "age"), CASES.values(), ids=CASES)
async def test_one_command_brings_certificates_to_next_year(
    wanted: dict[str, Any], age: float, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "root")
    network, preset = Network.model_validate(wanted), tmp_path / "trade.yaml"
    preset.write_text(json.dumps(wanted))
    domains = ["east.example.test"]
    async with serve([ClusterSpec("east")], speed=50, state_dir=tmp_path, domains=domains, certificate_age=age) as up:
        kubeconfig = str(up.kubeconfig)
        last = [event async for event in api.deploy(network, make_options(up))][-1]
        assert isinstance(last, RunFinished) and last.exit_code == 0, last
        up.runtime.world.clock.speed = 10  # type: ignore[attr-defined]  # an ended Job stays for 60 s of this clock
        before = await api.certificates([network], kubeconfig=kubeconfig)
        assert before.within(2 * DAY)
        code, output, errors = await run_bevel_tui(up, "renew", "--preset", str(preset))
        assert code == 0, output + errors
        after = await api.certificates([network], kubeconfig=kubeconfig)
        assert min(one.not_after for one in after.certificates) > time.time() + 364 * DAY, output + errors
