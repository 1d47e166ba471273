"""A private transaction in a simulated Besu network with Tessera."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.sandbox.conftest import start_plan_runner
from tests.sandbox.ledger_checks import SPEED, run_ledger_checks
from tests.virtual_clock import in_virtual_time

VAULT = "vault: {address: 'https://vault.example.com:8200', token: {env: VAULT_TOKEN}}\n"
PRIVATE_PROOF = r"private transaction from supplychain was read by carrier after [\d.]+ s, and store cannot read it"


def preset(tmp_path: Path, platform: str) -> str:
    """Two clusters and three organizations with transaction managers, of which carrier has two."""
    text = Path("presets", f"{platform}-two-clusters.yaml").read_text()
    if platform == "besu":  # GoQuorum needs at least four
        text = text.replace("validators: 4", "validators: 1")
    first, found, last = text.partition(f"\n  type: {platform}\n")
    before, members, after = last.rpartition("members: 1\n")
    assert found
    assert members
    store = f"  - {{name: store, cluster: west, {platform}: {{members: 1}}}}\n"
    file = tmp_path / f"{platform}-tessera.yaml"
    file.write_text(f"{first}{found}  transaction_manager: tessera\n{before}members: 2\n{after}{store}{VAULT}")
    return str(file)


@in_virtual_time
async def test_a_private_besu_transaction_reaches_only_its_recipient(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "a-token")
    async with start_plan_runner(tmp_path, preset(tmp_path, "besu"), speed=SPEED) as run:
        await run.run(seconds=300.0)
        line = (await run_ledger_checks(run, transaction=True))[None]
        assert line.status == "ok", line.summary
        assert re.search(PRIVATE_PROOF, line.summary), line.summary
        assert "private" not in (await run_ledger_checks(run))[None].summary
