"""Networks that `helm install` made on two real control planes behind gateways, with keys in Vault, adopted."""

from __future__ import annotations

import os
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path

import pytest

from tests.control_plane.adopting import Expected, adopt
from tests.control_plane.customer import Customer, customer
from tests.control_plane.planes import Plane
from tests.control_plane.playing import Player
from tests.control_plane.vault_server import TOKEN, VaultServer, vault_server
from tests.interop.adoption import besu, corda, corda_enterprise, indy, quorum
from tests.interop.adoption.fabric import Readme
from tests.vault_program import VAULT

pytestmark = pytest.mark.repeated

NETWORKS: dict[str, tuple[Callable[[Customer], Awaitable[None]], Expected]] = {
    "besu": (
        besu.two_clusters,
        Expected(
            namespaces=["supplychain-bes", "carrier-bes"],
            joins={"name": "broker", "cluster": "west"},
            installs=frozenset({"genesis", "member-broker-1"}),
        ),
    ),
    "quorum": (
        quorum.two_clusters,
        Expected(
            namespaces=["supplychain-quo", "carrier-quo"],
            unknown=["vault.token"],
            joins={"name": "broker", "cluster": "west"},
            installs=frozenset({"genesis", "member-broker-0"}),
            fails=quorum.UNNAMED_MANAGERS,
        ),
    ),
    "indy": (
        indy.two_clusters,
        Expected(
            namespaces=["authority-ns", "university-ns"],
            unknown=["vault.token"],
            joins={"name": "store", "cluster": "west", "indy": {"endorser": True}},
            installs=frozenset({"store-keys", "store-endorser-id"}),
        ),
    ),
    "corda": (
        corda.two_clusters,
        Expected(
            namespaces=["supplychain-ns", "manufacturer-ns"],
            unknown=["vault.token"],
            routes=frozenset({"notary-p2p", "manufacturer-p2p"}),
            joins={"name": "broker", "cluster": "west"},
            installs=frozenset({"init", "node-broker-1"}),
        ),
    ),
    "corda-enterprise": (
        corda_enterprise.two_clusters,
        Expected(
            namespaces=["supplychain-ent", "manufacturer-ent"],
            unknown=["vault.token"],
            joins={"name": "broker", "cluster": "west"},
            installs=frozenset({"init", "node-broker-1"}),
        ),
    ),
    "fabric-2.5": (
        lambda somebody: Readme(somebody, carrier="west").deploy(),
        Expected(
            namespaces=["supplychain-net", "carrier-net"],
            unknown=["vault.token"],
            joins={"name": "broker", "cluster": "west"},
            installs=frozenset({"broker-ca", "peer0"}),
        ),
    ),
}


@pytest.fixture(scope="module")
def vault(tmp_path_factory: pytest.TempPathFactory) -> Iterator[VaultServer | None]:
    """A real Vault for the scripts of Bevel's own charts. Without them, or without the program, Vault is simulated."""
    if VAULT is None or "BEVEL_CHARTS" not in os.environ:
        yield None
        return
    with vault_server(VAULT, tmp_path_factory.mktemp("vault")) as server:
        yield server


@pytest.fixture(scope="module")
def clusters(
    start_planes: Callable[..., list[Plane]], play: Callable[..., Player], vault: VaultServer | None
) -> list[Plane]:
    """Two clusters for all networks."""
    planes = start_planes("east", "west")
    play(
        planes,
        domains=[f"{plane.name}.example.test" for plane in planes],
        speed=20.0,
        vault=vault.port if vault else None,
    )
    return planes


@pytest.mark.timeout(600)
@pytest.mark.parametrize("ledger", NETWORKS)
async def test_an_adopted_network_stays_and_grows(
    ledger: str, clusters: list[Plane], vault: VaultServer | None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("VAULT_TOKEN", TOKEN)
    install, expected = NETWORKS[ledger]
    async with customer(tmp_path, clusters) as somebody:
        await install(somebody)
        before = vault.roles() if vault else {}
        await adopt(somebody, clusters, expected)
        if vault and expected.unknown and expected.joins:
            after = vault.roles()
            assert len(before) >= 2, "both organizations keep their keys in Vault"
            assert before.items() < after.items(), "the new organization has its own path"
