"""The comparison of block hashes asks a node that has timed out only once per round."""

from types import SimpleNamespace

import pytest

from bevel_tui import api
from bevel_tui.clusters.nodes.block_hashes import HashQuerier, NodePod
from bevel_tui.clusters.nodes.node_sessions import share_resources
from bevel_tui.platforms.common.definition.recovery import BlockDigest
from bevel_tui.platforms.common.quorums import LedgerNode

PEER = NodePod(LedgerNode("maker", "east", "maker-net", "peer0", "peer"), "east", "peer0-0")


class Reader:
    def __init__(self, digest):
        self.digest = digest
        self.requests = []

    async def read_hashes(self, _session, blocks):
        self.requests += [number for _, number in blocks]
        return dict.fromkeys(blocks, self.digest)


@pytest.mark.parametrize(("digest", "requests"), [(BlockDigest("ab"), [7, 9]), (None, [7])])
async def test_the_early_request_is_not_repeated_and_its_timeout_counts_for_later_blocks(digest, requests):
    reader = Reader(digest)
    async with share_resources() as resources:
        querier = HashQuerier(api.load("fabric-one-cluster"), reader, {"east": SimpleNamespace()}, resources)
        hashes = [await querier.read_hashes(PEER, [("orders", number)]) for number in (7, 7, 9)]
    assert reader.requests == requests
    assert hashes[-1] == ({("orders", 9): "ab"} if digest else {})
