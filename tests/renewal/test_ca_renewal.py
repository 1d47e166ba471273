"""Renewing the CA of Fabric organizations on simulated clusters: the order of steps, its key, and interruptions."""

from __future__ import annotations

import base64
import hashlib
import os
from collections.abc import AsyncIterator

import pytest
import pytest_asyncio
from cryptography import x509

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import RunFinished
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.fabric.ca_database import find_database
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.operations.simulated_runs import make_options

pytestmark = [pytest.mark.sandbox, pytest.mark.asyncio(loop_scope="module")]

DAY = 86400.0
#: the founder has orderers and no peers, so that its channels know its administrator by the certificate
NETWORK = Network.model_validate(
    {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "ordered",
        "platform": {"type": "fabric", "channels": [{"name": "trade"}]},
        "gateway": {"type": "none"},
        "vault": {"address": "http://vault.test:8200", "token": {"env": "VAULT_TOKEN"}},
        "clusters": [{"name": "east", "context": "east"}],
        "organizations": [
            {"name": "council", "cluster": "east", "fabric": {"orderers": 3, "peers": 0}},
            {"name": "carrier", "cluster": "east", "fabric": {"peers": 1}},
        ],
    }
)


@pytest_asyncio.fixture(loop_scope="module", scope="module")
async def running(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[RunningSandbox]:
    async with serve([ClusterSpec("east")], speed=8, state_dir=tmp_path_factory.mktemp("ca")) as up:
        await deployed(up)
        up.runtime.world.clock.speed = 8  # type: ignore[attr-defined]  # an ended Job stays for 60 s of this clock
        yield up


async def deployed(running: RunningSandbox) -> None:
    os.environ["VAULT_TOKEN"] = "root"
    last = [event async for event in api.deploy(NETWORK, make_options(running))][-1]
    assert isinstance(last, RunFinished) and last.exit_code == 0, last


async def renewed(running: RunningSandbox, **wanted: bool) -> list[Renewal]:
    return [one async for one in api.renew(NETWORK, 90 * DAY, kubeconfig=str(running.kubeconfig), **wanted)]


async def data(running: RunningSandbox, space: str, name: str, kind: str = "Secret") -> dict[str, bytes]:
    async with await KubeClient.connect("east", str(running.kubeconfig)) as client:
        found = await client.get(ObjectRef("v1", kind, name, space))
    assert found is not None
    return {k: base64.b64decode(v) if kind == "Secret" else v.encode() for k, v in found["data"].items()}


def ledgers(running: RunningSandbox) -> Ledgers:
    found: Ledgers = running.runtime.world.ledger(Ledgers)  # type: ignore[attr-defined]
    return found


async def test_channels_get_the_new_ca_before_any_restart_and_the_new_administrator(running: RunningSandbox) -> None:
    old = (await data(running, "council-net", "admin-msp"))["signcerts"]
    told = [one for one in await renewed(running, authorities=True) if one.state != "due"]
    steps = [(one.state, one.role) for one in told if one.organization == "carrier"]
    assert steps[:3] == [("enrolled", "ca"), ("published", "ca"), ("renewed", "ca")]
    assert {role for _, role in steps[3:]} == {"administrator", "peer"}
    for organization in ("council", "carrier"):
        ca = (await data(running, f"{organization}-net", "fabric-ca-server-certs"))["tls.crt"]
        shown = hashlib.sha256(ca.strip()).hexdigest()
        assert ledgers(running).channels["trade"].authorities[f"{organization}MSP"] == shown
    new = (await data(running, "council-net", "admin-msp"))["signcerts"]
    known = ledgers(running).channels["trade"].administrators
    assert old != new and known == {"councilMSP": {hashlib.sha256(new.strip()).hexdigest()}}


async def test_every_copy_of_the_ca_certificate_is_replaced(running: RunningSandbox) -> None:
    ca = (await data(running, "council-net", "fabric-ca-server-certs"))["tls.crt"]
    for name, keys in {"orderer1-msp": ("cacerts", "tlscacerts"), "orderer1-tls": ("cacrt",)}.items():
        held = await data(running, "council-net", name)
        assert {held[key] for key in keys} == {ca} and not [key for key in held if "before" in key]
    assert (await data(running, "council-net", "orderer-tls-cacert", "ConfigMap"))["cacert"].strip() == ca.strip()
    await deployed(running)  # Helm changes what belongs to a release
    assert (await data(running, "carrier-net", "peer0-orderer-tls-cacert", "ConfigMap"))["cacert"].strip() == ca.strip()


async def test_a_vault_that_refuses_leaves_secrets_as_they_are(running: RunningSandbox) -> None:
    world = running.runtime.world  # type: ignore[attr-defined]
    before, bound = await data(running, "council-net", "fabric-ca-server-certs"), dict(world.vault)
    world.vault.clear()
    with pytest.raises(BevelError, match="Vault did not accept"):
        await renewed(running, authorities=True)
    world.vault.update(bound)
    assert await data(running, "council-net", "fabric-ca-server-certs") == before


async def test_a_ca_without_its_database_still_renews(running: RunningSandbox) -> None:
    ca = await data(running, "carrier-net", "fabric-ca-server-certs")
    find_database(running.runtime.world, ca["tls.crt"]).passwords.clear()  # type: ignore[attr-defined]
    before = x509.load_pem_x509_certificate((await data(running, "carrier-net", "peer0-msp"))["signcerts"])
    told = [one async for one in api.renew(NETWORK, 400 * DAY, kubeconfig=str(running.kubeconfig))]
    assert told[-1].state == "renewed"
    after = x509.load_pem_x509_certificate((await data(running, "carrier-net", "peer0-msp"))["signcerts"])
    assert (after.subject, after.public_key()) == (before.subject, before.public_key()) and after != before
