"""Besu networks that were installed by the charts' README, adopted."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.network.save import dump
from tests.interop.adoption import besu
from tests.interop.adoption.adopted_network import Operator, list_changed_objects, read_resource_versions
from tests.interop.adoption.manual_installation import start_helm_user
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(300)


@in_virtual_time
async def test_one_cluster_is_described_and_left_as_it_is(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await besu.install_in_one_cluster(user)
        before = await read_resource_versions(user)
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        assert yaml.safe_load(dump(found.network)) == {
            "apiVersion": "bevel-tui/v1",
            "kind": "Network",
            "name": "supplychain-besu",
            "platform": {
                "type": "besu",
                "transaction_manager": "tessera",
                "version": "23.10.2",
                "block_period": 10,
                "chain_id": 1337,
            },
            "gateway": {"type": "none"},
            "clusters": [{"name": "east", "context": "east", "provider": "aws"}],
            "organizations": [
                {
                    "name": "supplychain",
                    "cluster": "east",
                    "state": "existing",
                    "release_names": {"member-supplychain-1": "member-1"},
                    "besu": {"validators": 4},
                },
                {
                    "name": "carrier",
                    "cluster": "east",
                    "state": "existing",
                    "release_names": {"member-carrier-1": "member-2"},
                },
            ],
        }
        assert found.unknown == ()
        operator = Operator(user, found.network)
        assert await operator.diff() == []
        assert list_changed_objects(before, await read_resource_versions(user)) == set()

        assert await operator.deploy() == {}
        ours = list_changed_objects(before, await read_resource_versions(user))
        assert ours == {
            "Namespace /bevel-tui",
            "ConfigMap bevel-tui/bevel-tui-supplychain-besu",
            "ConfigMap bevel-tui/bevel-tui-supplychain-besu.founding",
            "ConfigMap bevel-tui/kube-root-ca.crt",
        }


@in_virtual_time
async def test_releases_of_flux_stay_with_flux(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await user.gateway("east", "ambassador")
        user.flux = True
        await besu.install_genesis(user)
        await user.helm_install("east", "validator-1", "besu-node", "supplychain-bes", besu.NODE)
        await user.ready("east", "supplychain-bes")
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        assert found.managers == {"Flux": ("east/supplychain-bes",)}
        operator = Operator(user, found.network)
        assert await operator.diff() == []
        document = operator.document
        document["platform"]["version"] = "24.1.0"
        operator.edit(document)
        (change,) = await operator.diff()
        assert (change.step, change.group) == ("east/supplychain-bes/validator-1", "refuse")
        assert re.search(r"image\.besu\.tag.*23\.10\.2.*24\.1\.0.*Git", change.cause)
