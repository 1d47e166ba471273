"""The wizard's proposal loses one cluster after another, and one of them for good."""

from __future__ import annotations

import asyncio
import time
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.backup.backup_folder import RestoreOptions, restore_files
from bevel_tui.clusters.state.find_networks import find_networks
from bevel_tui.network.context_option import use_contexts
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.records.errors import Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.faults.outage import cut_off_cluster, silence_api_server
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.sandbox.workloads.watch_cache import build_object
from bevel_tui.views.network_state import evaluate_networks
from tests.deployed import with_deployed_copy
from tests.faults.fault_testbed import FaultTestbed, read_outcome
from tests.virtual_clock import run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

#: `status` has 15 seconds, which include starting the program
STATUS_SECONDS = 12
CUT_OFF = "Ledger accepts transactions, but cluster {} is not responding, and the other nodes have lost contact with it"
API_SILENT = (
    "Ledger accepts transactions, but cluster {}'s API server is not responding, so its nodes cannot be checked"
)
UNCHECKED_ORIGINAL = (
    "The original cluster {} is not responding or is not in the kubeconfig, so bevel-tui cannot check that its nodes are "
    "stopped or that the backup has their newest data. Never run two nodes with the same keys."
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

    async def respond_late(self):
        heal = silence_api_server(self.sandbox.clusters[self.cluster.context])
        reading = asyncio.create_task(self.read_status())
        await asyncio.sleep(5)
        await heal()
        assert (await reading)[0] == "Healthy"

    async def scale_nodes(self, replicas):
        client = self.sandbox.runtime.world.sites[self.cluster.context].client
        for node in map(KubeObject, await client.list("apps/v1", "StatefulSet")):
            await client.patch(node.ref, {"spec": {"replicas": replicas}})

    async def stop_nodes(self):
        await self.scale_nodes(0)
        await asyncio.sleep(10)
        reason = f"not from {self.organization}: all nodes in cluster {self.cluster.name} are down"
        assert (await self.read_status())[:2] == ("Degraded", f"Ledger accepts transactions, but {reason}")
        await self.scale_nodes(1)
        await self.expect_recovery()

    async def lose_quorum(self):
        other = OutageDrill(self.scene, self.sandbox, -1)
        await other.scale_nodes(0)
        await self.cut_off()
        await asyncio.sleep(120)
        word, text, causes = await self.read_status()
        assert word == "Down" and {cluster for _, cluster in causes} == {self.cluster.name, other.cluster.name}
        assert f"cluster {self.cluster.name} is not responding" in text and f"{other.organization}/" in text

    async def watch_rehearsal(self):
        """Follow the manual's rehearsal with an open dashboard."""
        async with api.watch([self.scene.network], kubeconfig=self.scene.kubeconfig, probe=30) as watching:

            async def wait_for(expected, seconds):
                deadline = time.monotonic() + seconds
                while (shown := self.describe(watching.now())) != expected:
                    assert time.monotonic() < deadline, shown
                    await asyncio.sleep(3)

            healthy = ("Healthy", "Ledger accepts transactions", set())
            await wait_for(healthy, 30)
            client = self.sandbox.runtime.world.sites[self.cluster.context].client
            await client.create(build_object("ConfigMap", "kube-system", "outage", data={"seconds": "50"}))
            await wait_for(self.expect(CUT_OFF), 45)
            await wait_for(healthy, 120)

    async def replace_cluster(self):
        testbed = self.scene
        backups = await api.take_backup(testbed.network, kubeconfig=testbed.kubeconfig)
        (backup,) = (one for one in backups if one.cluster == self.cluster.name)
        await self.cut_off()
        await self.scale_nodes(0)
        warnings = []
        options = RestoreOptions(context="spare", folder=Path(), identities=(), kubeconfig=testbed.kubeconfig)
        await restore_files(backup, options, tell=lambda text: None, warn=warnings.append)
        assert warnings == [UNCHECKED_ORIGINAL.format(self.cluster.name)], "other clusters have copies of the ledger"
        moved = use_contexts(testbed.network, [f"{self.cluster.name}=spare"])
        code, reasons = read_outcome(await testbed.deploy(network=moved, allow_destructive=("old-nodes",)))
        assert code == 0, reasons
        snapshot = await api.snapshot([moved], kubeconfig=testbed.kubeconfig, probe=True)
        assert self.describe(snapshot) == ("Healthy", "Ledger accepts transactions", set())


async def run_drills(platform, count, folder, drills):
    """Deploy the proposal for `count` clusters, and run each (method of `OutageDrill`, cluster index) in turn."""
    contexts = [f"site-{letter}" for letter in "abcdefgh"[:count]]
    draft = Draft()
    draft.pick(contexts)
    draft.set(("platform", "type"), platform)
    draft.set(("~", "reach"), "token" if platform == "besu" else "everyone")
    for index, context in enumerate(contexts):
        draft.set(("clusters", index, "domain"), f"{context}.example.test")
    network = draft.evaluate().network
    specs = [ClusterSpec(context) for context in (*contexts, "spare")]
    async with serve(specs, speed=30, state_dir=folder, domains=[one.domain for one in network.clusters]) as sandbox:
        testbed = FaultTestbed(network, sandbox)
        code, reasons = read_outcome(await testbed.deploy(check=False))
        assert code == 0, reasons
        await asyncio.sleep(10)
        for drill, index in drills:
            await drill(OutageDrill(testbed, sandbox, index))


@with_deployed_copy("besu-two-clusters")
async def test_status_and_backups_work_without_a_members_cluster(deployed):
    drill = OutageDrill(FaultTestbed(deployed.network, deployed.sandbox), deployed.sandbox, -1)
    await drill.silence_api()
    await drill.drop_traffic()


@pytest.mark.repeated
@pytest.mark.parametrize("platform", ["fabric", "besu"])
def test_three_clusters_survive_the_loss_of_the_founder(platform, tmp_path):
    drills = (OutageDrill.silence_api, OutageDrill.drop_traffic, OutageDrill.stop_nodes, OutageDrill.replace_cluster)
    run_in_virtual_time(run_drills(platform, 3, tmp_path, [(drill, 0) for drill in drills]))


@pytest.mark.repeated
@pytest.mark.parametrize("platform", ["fabric", "besu"])
def test_a_second_loss_is_reported_with_both_causes(platform, tmp_path):
    run_in_virtual_time(run_drills(platform, 3, tmp_path, [(OutageDrill.lose_quorum, 0)]))


@pytest.mark.repeated
@pytest.mark.parametrize("platform", ["fabric", "besu"])
def test_the_proposal_survives_the_loss_of_any_cluster(platform, tmp_path):
    """`tests/network/wizard/test_voter_layout.py` checks the quorum of the proposals for up to eight clusters."""
    positions = (0, 1, -1)  # the founder, another voter, and the last cluster, which has no orderer
    drills = [(drill, index) for index in positions for drill in (OutageDrill.drop_traffic, OutageDrill.stop_nodes)]
    drills += [(OutageDrill.silence_api, -1), (OutageDrill.respond_late, 1), (OutageDrill.watch_rehearsal, 0)]
    run_in_virtual_time(run_drills(platform, 4, tmp_path, [*drills, (OutageDrill.replace_cluster, 2)]))
