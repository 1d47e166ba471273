"""A testbed that changes the orderers of a Fabric network, and checks that clients can submit at every step."""

from __future__ import annotations

from pathlib import Path

import yaml

from bevel_tui import api
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.load import parse
from bevel_tui.records.contracts import ContractCall
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.submission import check_endpoints
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.watch_cache import build_object
from tests.faults.disaster import DisasterTestbed
from tests.faults.fault_testbed import read_outcome
from tests.sandbox.older_volumes import find_nodes, scale

CENTRAL = str(Path(__file__).with_name("central.yaml"))
OLD_ORDERERS = ("maker/orderer2", "maker/orderer3")
NEW_ORDERERS = ("orderer-carrier-1", "orderer-bank-1")
CENTRAL_CONSENTERS = ["orderer1", "orderer2", "orderer3"]
SPREAD_CONSENTERS = ["orderer-bank-1", "orderer-carrier-1", "orderer1"]


def read_preset(*orderers):
    """Return the document of `CENTRAL` with other numbers of orderers."""
    document = yaml.safe_load(Path(CENTRAL).read_text())
    for organization, count in zip(document["organizations"], orderers, strict=True):
        organization["fabric"]["orderers"] = count
    return document


class OrdererTestbed(DisasterTestbed):
    @property
    def channels(self):
        return self.world.ledger(Ledgers).channels

    def use(self, document):
        self.network = parse(yaml.safe_dump(document))

    def list_consenters(self, channel="orders"):
        return sorted(address.partition(".")[0] for address in self.channels[channel].consenters)

    def count_consenters_over_time(self, channel="orders"):
        counts = [len(self.channels[channel].block["consenters"])]
        for block in self.channels[channel].blocks:
            if len(block.state["consenters"]) != counts[-1]:
                counts.append(len(block.state["consenters"]))
        return counts

    def check_submission(self, _event=None):
        """Fail unless each channel has a leader, and each running peer knows only orderers that accept transactions."""
        orderers = blocks.running_nodes(self.world, blocks.ORDERER_PORT)
        peers = blocks.running_nodes(self.world, blocks.PEER_PORT)
        contexts = {cluster.context for cluster in self.network.clusters}
        for channel in self.channels.values():
            assert blocks.find_leader(self.world, channel, orderers)
            for peer in channel.peers & peers.keys():
                if peers[peer].site.name in contexts:
                    check_endpoints(channel, peer, peers[peer].site, orderers)

    async def change(self, document, *consents, **options):
        """Deploy a preset, and return the events."""
        self.use(document)

        def check_after_step(event):
            if event.type == "step-finished":
                self.check_submission()

        return await self.recover(allow_destructive=consents, when=check_after_step, timeout=3600, **options)

    async def interrupt(self, document, consents, is_reached):
        """Deploy a preset, and abort the run as soon as the ledger is in the state that `is_reached` tests."""
        self.use(document)
        cancel = Cancellation()

        def abort(_event):
            if is_reached():
                cancel.request()
                cancel.request()

        events = await self.deploy(allow_destructive=consents, when=abort, cancel=cancel, timeout=3600)
        assert read_outcome(events)[0] == 130, read_outcome(events)
        await self.world.clock.sleep(60)  # the Jobs that had started run to their end
        self.check_submission()

    async def check_unchanged(self):
        events = await self.recover()
        applied = [event.step for event in events if event.type == "release-applied"]
        assert not applied, applied

    async def restart_peers(self):
        peers = find_nodes(self.world, "peernode")
        await scale(self.world, peers, 0)
        await scale(self.world, peers, 1)

    async def drop_traffic_to(self, cluster):
        """Block the other clusters' connections to a gateway. The pods behind it can still connect to them."""
        target = self.world.sites[self.network.cluster(cluster).context]
        await self._set_paths(f"127.101.{target.number}.1:* timeout", target)

    async def drop_traffic_from(self, cluster, target):
        """Block one cluster's connections to another's gateway."""
        source, destination = (self.world.sites[self.network.cluster(name).context] for name in (cluster, target))
        paths = f"127.101.{destination.number}.1:* timeout"
        await source.client.apply(build_object("ConfigMap", INSIDE_NAMESPACE, INSIDE, data={"paths": paths}))

    async def allow_traffic(self):
        await self._set_paths("", None)

    async def _set_paths(self, paths, exempt):
        for site in self.world.sites.values():
            if site is not exempt:
                await site.client.apply(build_object("ConfigMap", INSIDE_NAMESPACE, INSIDE, data={"paths": paths}))

    async def send_transaction(self, organization):
        call = ContractCall(organization=organization, channel="orders")
        await api.invoke_contract(self.network, call, kubeconfig=self.kubeconfig)

    async def list_claims(self, cluster, word):
        client = self.world.sites[self.network.cluster(cluster).context].client
        claims = map(KubeObject, await client.list("v1", "PersistentVolumeClaim"))
        return [claim for claim in claims if word in claim.name]
