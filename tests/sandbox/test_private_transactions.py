"""Private transactions between simulated networks with Tessera, and states in which they fail."""

from __future__ import annotations

import base64
import re
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.platforms.common.certificates.enrolment_records import read_dns_names
from bevel_tui.sandbox.ledger_certificates import common_name_of, self_signed
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.jobs import is_ready
from tests.sandbox.conftest import PlanRunner, start_plan_runner
from tests.sandbox.ledger_checks import SPEED, list_pods, ref, run_ledger_checks, scale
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


async def restarted(run: PlanRunner, cluster: str, namespace: str, name: str) -> None:
    """Delete a pod, and wait until its successor is ready."""
    client: Any = run.box.clients[run.contexts[cluster]]
    (old,) = (p["metadata"]["uid"] for p in list_pods(run, cluster, name))
    await client.delete(ref("Pod", namespace, name))
    await run.view(cluster).until(
        ["Pod"], lambda: any(is_ready(p) and p["metadata"]["uid"] != old for p in list_pods(run, cluster, name))
    )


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


@pytest.mark.repeated
@in_virtual_time
async def test_managers_that_do_not_know_each_other_are_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "a-token")
    async with start_plan_runner(tmp_path, preset(tmp_path, "quorum"), speed=SPEED) as run:
        await run.run(seconds=300.0)
        line = (await run_ledger_checks(run, transaction=True))[None]
        assert line.status == "ok", line.summary
        assert re.search(PRIVATE_PROOF, line.summary), line.summary

        # the manager of a recipient has stopped
        await scale(run, "west", "tessera-member-carrier-0", 0, "carrier-quo")
        told = await run_ledger_checks(run, transaction=True)
        assert "member-carrier-0.west.example.test" in told["ledger-silent-manager"].target
        assert told["ledger-silent-manager"].command is not None
        assert "ledger-unknown-manager" not in told
        await scale(run, "west", "tessera-member-carrier-0", 1, "carrier-quo")

        # the managers in west reach no other gateway, so those in east never get their keys
        cut = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": INSIDE, "namespace": INSIDE_NAMESPACE}}
        await run.box.apply(run.contexts["west"], {**cut, "data": {"paths": "*:443 timeout"}})
        told = await run_ledger_checks(run, transaction=True)
        assert "(carrier)" in told["ledger-unknown-manager"].summary
        assert "ledger-unknown-manager" in told[None].evidence[0] or told[None].status == "failed"
        await run.box.clients[run.contexts["west"]].delete(ref("ConfigMap", INSIDE_NAMESPACE, INSIDE))

        # until their restart, managers reject another certificate with the same common name
        client: Any = run.box.clients[run.contexts["west"]]
        secret = ref("Secret", "carrier-quo", "tls-tls-certs")
        old = base64.b64decode((await client.get(secret))["data"]["tls.crt"])
        pair = zip(("tls.crt", "tls.key"), self_signed(common_name_of(old), read_dns_names(old)), strict=True)
        await client.patch(secret, {"data": {name: base64.b64encode(pem).decode() for name, pem in pair}})
        for number in (0, 1):
            await restarted(run, "west", "carrier-quo", f"tessera-member-carrier-{number}-0")
        assert "ledger-unknown-manager" in await run_ledger_checks(run)
        await restarted(run, "east", "supplychain-quo", "tessera-member-supplychain-0-0")
        await restarted(run, "west", "store-quo", "tessera-member-store-0-0")
        assert (await run_ledger_checks(run)).keys() == {None}
