"""A Substrate network that was installed by the charts' README, adopted."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from tests.interop.adoption import substrate
from tests.interop.adoption.adopted_network import Operator
from tests.interop.adoption.manual_installation import start_helm_user
from tests.virtual_clock import in_virtual_time


@pytest.mark.repeated
@pytest.mark.timeout(300)
@in_virtual_time
async def test_network_keeps_its_names_and_gets_an_ipfs_node(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await substrate.install_in_one_cluster(user)
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        assert found.unknown == ()
        operator = Operator(user, found.network)
        oem, tierone, tiertwo = operator.document["organizations"]
        assert oem["substrate"] == {"validators": 2, "ipfs": 1}
        assert oem["release_names"] == {"dscp-ipfs-node-oem-1": "dscp-ipfs-node-1"}
        assert tierone["release_names"]["tierone-validator-1-node"] == "tierone-validator-3-node"
        assert tiertwo["release_names"]["tiertwo-member-1"] == "tiertwo-member-3"
        assert await operator.diff() == []
        assert await operator.deploy() == {}

        document = operator.document
        # the genesis lists the nodes that may join, so only IPFS nodes can be added
        document["organizations"][0]["substrate"]["ipfs"] = 2
        operator.edit(document)
        assert await operator.deploy() == {"dscp-ipfs-node-oem-2": "install"}
        assert await operator.diff() == []
