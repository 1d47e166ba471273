"""`status` and backups keep working while one cluster does not respond, and say whether only its API server is away."""

from __future__ import annotations

import asyncio
import time

import pytest

from bevel_tui import api
from bevel_tui.clusters.state.find_networks import find_networks
from bevel_tui.records.errors import Code
from bevel_tui.sandbox.faults.outage import cut_off_cluster, silence_api_server
from bevel_tui.views.network_state import evaluate_networks
from tests.deployed import with_deployed_copy
from tests.faults.fault_testbed import FaultTestbed

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

#: `status` has 15 seconds, which include starting the program
STATUS_SECONDS = 12
CUT_OFF = "Ledger accepts transactions, but cluster {} is not responding, and the other nodes have lost contact with it"
API_SILENT = (
    "Ledger accepts transactions, but cluster {}'s API server is not responding, so its nodes cannot be checked"
)


class OutageDrill:
    """Takes one cluster of a deployed network away in different ways, and checks what an operator sees."""

    def __init__(self, testbed, sandbox, index):
        self.scene = testbed
        self.sandbox = sandbox
        self.cluster = testbed.network.clusters[index]
        self.organization = testbed.network.organizations[index].name

    def describe(self, snapshot):
        diagnosis = api.diagnose(snapshot)
        state = evaluate_networks(snapshot, diagnosis)[self.scene.network.name]
        causes = [one for one in diagnosis.roots if one.severity == "error" or one.code == "LEDGER-MESH"]
        suggests_restore = any(one.code == "API-DOWN" and "bevel-tui restore" in one.remedy for one in causes)
        assert suggests_restore or state.text != CUT_OFF.format(self.cluster.name)
        assert not suggests_restore or state.text != API_SILENT.format(self.cluster.name)
        return state.word, state.text, {(one.code, one.cluster) for one in causes}

    async def read_status(self):
        began = time.monotonic()
        search = await find_networks(self.scene.network.name, (), self.scene.kubeconfig, is_quick=True)
        snapshot = await api.snapshot([search.networks[0].parse()], kubeconfig=self.scene.kubeconfig, probe=True)
        assert time.monotonic() - began < STATUS_SECONDS
        return self.describe(snapshot)

    def expect(self, sentence):
        return "Degraded", sentence.format(self.cluster.name), {("API-DOWN", self.cluster.name)}

    async def expect_recovery(self):
        await asyncio.sleep(10)
        assert await self.read_status() == ("Healthy", "Ledger accepts transactions", set())

    async def cut_off(self):
        heal = await cut_off_cluster(self.sandbox.runtime.world, self.sandbox.clusters, self.cluster.context)
        await asyncio.sleep(10)
        return heal

    async def drop_traffic(self):
        heal = await self.cut_off()
        assert await self.read_status() == self.expect(CUT_OFF)
        network = self.scene.network
        failures = {}
        backups = await api.take_backup(network, kubeconfig=self.scene.kubeconfig, on_failure=failures.__setitem__)
        assert {name: error.code for name, error in failures.items()} == {self.organization: Code.CLUSTER_UNREACHABLE}
        assert len(backups) == len(network.organizations) - 1
        await heal()
        await self.expect_recovery()

    async def silence_api(self):
        heal = silence_api_server(self.sandbox.clusters[self.cluster.context])
        assert await self.read_status() == self.expect(API_SILENT)
        await heal()


@with_deployed_copy("besu-two-clusters")
async def test_status_and_backups_work_without_a_members_cluster(deployed):
    drill = OutageDrill(FaultTestbed(deployed.network, deployed.sandbox), deployed.sandbox, -1)
    await drill.silence_api()
    await drill.drop_traffic()
