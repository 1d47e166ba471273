"""Every shipped preset, carried out with plain API calls: players, DNS, gateways and handoffs fit together, a watch over
its clusters finds nothing wrong at any moment, neither meanwhile nor in the minutes after, and the ledger works then.

The clock is one that only waiting moves (`tests.virtual_clock`), so that all of it goes at the pace of real clusters.
"""

from __future__ import annotations

import asyncio
import contextlib
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.records.network_record import FIRST_DEPLOYMENT, UNFINISHED
from bevel_tui.records.steps import ObjectRef
from tests.marks import repeat_except
from tests.memory_transport import connect_in_memory
from tests.sandbox.conftest import PlanRunner, start_plan_runner
from tests.sandbox.ledger_checks import run_ledger_checks
from tests.virtual_clock import run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(250)]

PRESETS = sorted(path.stem for path in (Path(__file__).parents[2] / "presets").glob("*.yaml"))
#: deployed over real sockets and TLS; `test_other_ledger_verdicts.py` deploys the remaining ledgers by default
ALWAYS_DEPLOYED = ("besu-haproxy", "corda-two-clusters")
#: seconds between two looks while something happens, and afterwards; how long it is looked on afterwards
BUSY, QUIET, AFTER = 0.5, 10.0, 240.0
#: what `bevel-tui check` says in its line about the whole ledger
LEDGERS = {
    "besu-haproxy": ("a transaction sent in east was read in west after ", "all 6 nodes have the same "),
    "besu-two-clusters": ("a transaction sent in east was read in west after ", "all 6 nodes have the same "),
    "quorum-two-clusters": ("a transaction sent in east was read in west after ", "all 6 nodes have the same "),
    "corda-two-clusters": ("the network map lists all ", "no transaction was sent: "),
    "corda-enterprise-two-clusters": ("the network map lists all ", "no transaction was sent: "),
    "substrate-two-clusters": (
        "nodes have peers and are in sync",
        "new blocks are being finalized",
        "no transaction was",
    ),
}


@pytest.mark.parametrize("preset", repeat_except(PRESETS, *ALWAYS_DEPLOYED))
def test_presets(tmp_path: Path, preset: str) -> None:
    with contextlib.nullcontext() if preset in ALWAYS_DEPLOYED else connect_in_memory():
        run_in_virtual_time(_preset(tmp_path, preset))


async def _preset(tmp_path: Path, preset: str) -> None:
    async with start_plan_runner(tmp_path, preset, speed=1.0) as run:
        watched = Watched(run)
        async with watched:
            await run.run(seconds=3600.0)
            assert run.done == {step.id for step in run.plan.steps}
        assert watched.diagnoses > 10
        assert watched.wrong == set()
        if words := LEDGERS.get(preset):
            line = (await run_ledger_checks(run, transaction=True, retry=20.0))[None]
            assert line.status == "ok", line.summary
            assert [text for text in words if text not in line.summary] == []


class Watched:
    """A watch over the clusters of a rehearsal, from its beginning until some minutes after its end.

    While it is entered the network's Lease is held and its inventory is marked, as by a first deployment.
    """

    def __init__(self, run: PlanRunner) -> None:
        self.run = run
        self.wrong: set[tuple[str, str, str, str]] = set()
        self.diagnoses = 0
        self.name = f"bevel-tui-{run.network.name}"
        self._between = BUSY

    async def __aenter__(self) -> None:
        await self._lease(create=True)
        await self._mark_inventory(FIRST_DEPLOYMENT)
        self._tasks = [asyncio.create_task(self._renew()), asyncio.create_task(self._diagnose())]

    async def __aexit__(self, *error: object) -> None:
        renewing, looking = self._tasks
        renewing.cancel()
        await self._mark_inventory(None)
        for client in self.run.box.clients.values():
            await client.delete(ObjectRef("coordination.k8s.io/v1", "Lease", self.name, "bevel-tui"))
        self._between = QUIET
        if error[0] is None:
            await asyncio.wait([looking], timeout=AFTER)
        looking.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await looking

    async def _diagnose(self) -> None:
        last = 0.0
        async with api.watch([self.run.network], kubeconfig=str(self.run.box.kubeconfig)) as watching:
            async for snapshot in watching.snapshots():
                if snapshot.taken - last < self._between:
                    continue
                last = snapshot.taken
                self.diagnoses += 1
                assert snapshot.networks
                self.wrong |= {(f.code, f.cluster, f.name, f.cause) for f in api.diagnose(snapshot).findings}

    async def _mark_inventory(self, mark: str | None) -> None:
        inventory = ObjectRef("v1", "ConfigMap", self.name, "bevel-tui")
        for client in self.run.box.clients.values():
            await client.patch(inventory, {"metadata": {"annotations": {UNFINISHED: mark}}})

    async def _renew(self) -> None:
        while True:
            await asyncio.sleep(20.0)
            await self._lease()

    async def _lease(self, *, create: bool = False) -> None:
        import time

        now = datetime.fromtimestamp(time.time(), UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        spec: dict[str, Any] = {"holderIdentity": "a deployment", "leaseDurationSeconds": 60, "renewTime": now}
        for client in self.run.box.clients.values():
            if create:
                meta = {"name": self.name, "namespace": "bevel-tui"}
                await client.create(
                    {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": meta, "spec": spec}
                )
            else:
                ref = ObjectRef("coordination.k8s.io/v1", "Lease", self.name, "bevel-tui")
                await client.patch(ref, {"spec": spec})
