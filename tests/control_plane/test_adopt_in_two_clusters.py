"""Networks that `helm install` made on two real control planes behind gateways, with keys in Vault, adopted.

tests/interop/adoption adopts and grows these and the other ledgers on simulated clusters.
"""

from __future__ import annotations

import os
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path

import pytest

from tests.control_plane.adoption_checks import ExpectedAdoption, check_adoption
from tests.control_plane.helm_user import ControlPlaneUser, open_control_plane_user
from tests.control_plane.planes import ControlPlane
from tests.control_plane.simulator_process import SimulatorProcess
from tests.control_plane.vault_server import TOKEN, VaultServer, run_vault_server
from tests.interop.adoption import besu, quorum
from tests.interop.adoption.fabric import ReadmeInstaller
from tests.vault_program import VAULT

pytestmark = pytest.mark.repeated

NETWORKS: dict[str, tuple[Callable[[ControlPlaneUser], Awaitable[None]], ExpectedAdoption]] = {
    "besu": (
        besu.install_in_two_clusters,
        ExpectedAdoption(
            namespaces=["supplychain-bes", "carrier-bes"],
            joins={"name": "broker", "cluster": "west"},
            installs=frozenset({"genesis", "member-broker-1"}),
        ),
    ),
    "quorum": (
        quorum.install_in_two_clusters,
        ExpectedAdoption(
            namespaces=["supplychain-quo", "carrier-quo"],
            unknown=["vault.token"],
            joins={"name": "broker", "cluster": "west"},
            installs=frozenset({"genesis", "member-broker-0"}),
            fails=quorum.UNNAMED_MANAGERS,
        ),
    ),
    "fabric-2.5": (
        lambda user: ReadmeInstaller(user, carrier="west").deploy(),
        ExpectedAdoption(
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
    with run_vault_server(VAULT, tmp_path_factory.mktemp("vault")) as server:
        yield server


@pytest.fixture(scope="module")
def clusters(
    start_planes: Callable[..., list[ControlPlane]],
    start_simulator: Callable[..., SimulatorProcess],
    vault: VaultServer | None,
) -> list[ControlPlane]:
    """Two clusters for all networks."""
    planes = start_planes("east", "west")
    start_simulator(
        planes,
        domains=[f"{plane.name}.example.test" for plane in planes],
        speed=20.0,
        vault=vault.port if vault else None,
    )
    return planes


@pytest.mark.timeout(600)
@pytest.mark.parametrize("ledger", NETWORKS)
async def test_an_adopted_network_stays_and_grows(
    ledger: str,
    clusters: list[ControlPlane],
    vault: VaultServer | None,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("VAULT_TOKEN", TOKEN)
    install, expected = NETWORKS[ledger]
    async with open_control_plane_user(tmp_path, clusters) as user:
        await install(user)
        before = vault.roles() if vault else {}
        await check_adoption(user, clusters, expected)
        if vault and expected.unknown and expected.joins:
            after = vault.roles()
            assert len(before) >= 2, "both organizations keep their keys in Vault"
            assert before.items() < after.items(), "the new organization has its own path"
