"""Each ledger, installed as its charts' README says, is adopted, left as it is, and then extended.

Every ledger reads its own releases, so each has a row. The other files in this folder test what is the same for all.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from tests.interop.adoption import besu, corda, corda_enterprise, indy, quorum, substrate
from tests.interop.adoption.adopted_network import Operator
from tests.interop.adoption.fabric import ReadmeInstaller
from tests.interop.adoption.manual_installation import HelmUser, start_helm_user
from tests.marks import repeat_except
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(300)


def add_broker(document: dict[str, Any], **fields: Any) -> None:
    document["organizations"].append({"name": "broker", "cluster": document["clusters"][-1]["name"], **fields})


def add_ipfs_node(document: dict[str, Any]) -> None:
    """Substrate's genesis lists the nodes that may join, so only IPFS nodes can be added."""
    document["organizations"][0]["substrate"]["ipfs"] += 1


@dataclass(frozen=True, kw_only=True)
class ReadmeNetwork:
    install: Callable[[HelmUser], Awaitable[None]]
    contexts: Sequence[str] = ("east", "west")
    #: some fields of the first organizations in the adopted preset
    organizations: Sequence[Mapping[str, Any]]
    #: the fields that `adopt` cannot find out
    unknown: Sequence[str] = ()
    #: the releases that Bevel's charts lack, and that the first deployment installs
    missing_releases: Sequence[str] = ()
    extend: Callable[[dict[str, Any]], None] = add_broker
    new_releases: Sequence[str]
    #: the checks that the extended network fails because of Bevel's charts
    failing_checks: Sequence[str] = ()


NETWORKS = {
    "corda": ReadmeNetwork(
        install=corda.install_in_one_cluster,
        contexts=["east"],
        organizations=[
            {"release_names": {"notary-supplychain-1": "notary"}, "corda": {"notaries": 1, "nodes": 0}},
            {"release_names": {"node-manufacturer-1": "manufacturer"}},
        ],
        new_releases=["init", "node-broker-1"],
    ),
    "corda-with-gateways": ReadmeNetwork(
        install=corda.install_in_two_clusters,
        organizations=[{"cluster": "east"}, {"cluster": "west"}],
        unknown=["vault.token"],
        missing_releases=["notary-p2p", "manufacturer-p2p"],
        new_releases=["init", "node-broker-1", "node-broker-1-p2p"],
    ),
    "corda-enterprise": ReadmeNetwork(
        install=corda_enterprise.install_in_two_clusters,
        organizations=[{"release_ports": {"notary": 443}}, {"release_ports": {"node": 443}}],
        unknown=["vault.token"],
        new_releases=["init", "node-broker-1", "node-broker-1-p2p"],
    ),
    "besu": ReadmeNetwork(
        install=besu.install_in_two_clusters,
        organizations=[
            {"release_ports": {**{f"validator-{n}": 15010 + n for n in range(1, 5)}, "supplychain": 15015}},
            {"cluster": "west", "release_names": {"member-carrier-1": "carrier"}},
        ],
        new_releases=["genesis", "member-broker-1"],
    ),
    "fabric-2.2": ReadmeNetwork(
        install=lambda user: ReadmeInstaller(user, "2.2.2").deploy(),
        contexts=["east"],
        organizations=[{"name": "supplychain"}, {"name": "carrier"}],
        new_releases=["broker-ca", "peer0"],
    ),
    "indy": ReadmeNetwork(
        install=indy.install_in_two_clusters,
        organizations=[{"cluster": "east"}, {"cluster": "west"}],
        unknown=["vault.token"],
        extend=partial(add_broker, indy={"endorser": True}),
        new_releases=["broker-keys", "genesis", "broker-endorser-id"],
    ),
    "quorum": ReadmeNetwork(
        install=quorum.install_in_two_clusters,
        organizations=[
            {"release_names": {"member-supplychain-0": "member-0"}},
            {"release_names": {"member-carrier-0": "member-0"}},
        ],
        unknown=["vault.token"],
        new_releases=["genesis", "member-broker-0"],
        failing_checks=quorum.UNNAMED_MANAGERS,
    ),
    "substrate": ReadmeNetwork(
        install=substrate.install_in_one_cluster,
        contexts=["east"],
        organizations=[
            {"substrate": {"validators": 2, "ipfs": 1}, "release_names": {"dscp-ipfs-node-oem-1": "dscp-ipfs-node-1"}}
        ],
        extend=add_ipfs_node,
        new_releases=["dscp-ipfs-node-oem-2"],
    ),
}


@pytest.mark.parametrize("name", repeat_except(NETWORKS, "corda"))
@in_virtual_time
async def test_an_adopted_network_keeps_its_releases_and_grows(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "t")
    expected = NETWORKS[name]
    async with start_helm_user(tmp_path, *expected.contexts) as user:
        await expected.install(user)
        adopted = await api.adopt(expected.contexts, kubeconfig=user.kubeconfig)
        assert [path for path, _ in adopted.unknown] == list(expected.unknown)
        operator = Operator(user, adopted.network)
        document = operator.document
        for number, fields in enumerate(expected.organizations):
            assert {field: document["organizations"][number].get(field) for field in fields} == fields

        assert {change.step.rpartition("/")[2] for change in await operator.diff()} == set(expected.missing_releases)
        assert await operator.deploy() == dict.fromkeys(expected.missing_releases, "install")

        expected.extend(document)
        operator.edit(document)
        assert await operator.deploy(*expected.failing_checks) == dict.fromkeys(expected.new_releases, "install")
        assert await operator.diff() == []
