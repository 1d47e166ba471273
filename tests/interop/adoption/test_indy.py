"""An Indy network that was installed by the charts' README, adopted."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from tests.interop.adoption import indy
from tests.interop.adoption.adopted_network import Operator
from tests.interop.adoption.manual_installation import start_helm_user
from tests.virtual_clock import in_virtual_time


@pytest.mark.timeout(300)
@in_virtual_time
async def test_network_is_left_as_it_is_and_grows(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        nodes = await user.box.clients["east"].list("v1", "Node")
        address = next(a["address"] for a in nodes[0]["status"]["addresses"] if a["type"] == "ExternalIP")
        await indy.install_in_one_cluster(user, address)
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        operator = Operator(user, found.network)
        authority, university = operator.document["organizations"]
        assert authority["indy"] == {"trustee": True}
        assert university["indy"] == {"endorser": True, "stewards": 3}
        assert university["release_ports"] == indy.STEWARDS
        assert operator.document["clusters"][0]["public_ip"] == address
        assert found.unknown == ()
        assert await operator.diff() == []
        assert await operator.deploy() == {}

        document = operator.document
        document["organizations"].append({"name": "store", "cluster": "east", "indy": {"endorser": True}})
        operator.edit(document)
        assert (await operator.deploy()).keys() == {"store-keys", "genesis", "store-endorser-id"}
        assert await operator.diff() == []
