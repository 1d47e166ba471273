"""A testbed that changes the orderers of a Fabric network, and checks that clients can submit at every step."""

from __future__ import annotations

import yaml

from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.load import parse
from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.submission import check_endpoints
from tests.faults.disaster import DisasterTestbed
from tests.faults.fault_testbed import read_outcome
from tests.sandbox.older_volumes import find_nodes, scale


class OrdererTestbed(DisasterTestbed):
    @property
    def channels(self):
        return self.world.ledger(Ledgers).channels

    def use(self, document):
        self.network = parse(yaml.safe_dump(document))

    def list_consenters(self, channel):
        return sorted(address.partition(".")[0] for address in self.channels[channel].consenters)

    def count_consenters_over_time(self, channel):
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

    async def restart_peers(self):
        peers = find_nodes(self.world, "peernode")
        await scale(self.world, peers, 0)
        await scale(self.world, peers, 1)
