"""Renewing certificates that their own keys sign, on simulated clusters: copies, restarts, interruptions."""

from __future__ import annotations

import base64
import contextlib
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.certificates.enrolment_records import BEFORE
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.renewal.self_signed import certificates_in
from bevel_tui.records.events import RunFinished
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledger_certificates import create_authority
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.operations.deploy.commands import run_bevel_tui
from tests.operations.simulated_runs import make_options
from tests.renewal.network_documents import ethereum

pytestmark = pytest.mark.sandbox
DAY = 86400.0
Found = Mapping[tuple[str, str], dict[str, bytes]]


@asynccontextmanager
async def deployed(network: Network, folder: Path, age: float) -> AsyncIterator[RunningSandbox]:
    """The network with certificates that are so many days old."""
    domains = [cluster.domain for cluster in network.clusters if cluster.domain]
    contexts = [ClusterSpec(cluster.context) for cluster in network.clusters]
    async with serve(contexts, speed=10, state_dir=folder, domains=domains, certificate_age=age) as up:
        last = [event async for event in api.deploy(network, make_options(up))][-1]
        assert isinstance(last, RunFinished) and last.exit_code == 0, last
        up.runtime.world.clock.speed = 10  # type: ignore[attr-defined]  # an ended Job stays for 60 s of this clock
        yield up


async def tls_secrets(network: Network, running: RunningSandbox) -> Found:
    found = {}
    for org in network.organizations:
        context = network.cluster(org.cluster).context
        async with await KubeClient.connect(context, str(running.kubeconfig)) as client:
            for secret in await client.list("v1", "Secret", namespace_of(network, org)):
                if secret["metadata"]["name"].endswith("-tls-certs"):
                    data = {key: base64.b64decode(value) for key, value in secret["data"].items()}
                    found[org.name, secret["metadata"]["name"]] = data
    return found


async def renewed(network: Network, running: RunningSandbox) -> list[Renewal]:
    return [one async for one in api.renew(network, 90 * DAY, kubeconfig=str(running.kubeconfig))]


def lasts(data: Mapping[str, bytes]) -> int:
    pem = x509.load_pem_x509_certificate(data["tls.crt"])
    return (pem.not_valid_after_utc - pem.not_valid_before_utc).days


async def database(network: Network, running: RunningSandbox) -> dict[str, bytes]:
    first = network.organizations[0]
    async with await KubeClient.connect(network.cluster(first.cluster).context, str(running.kubeconfig)) as client:
        found = await client.get(ObjectRef("v1", "Secret", f"{first.name}-certs", namespace_of(network, first)))
    assert found is not None
    return {key: base64.b64decode(value) for key, value in found["data"].items()}


async def change(network: Network, running: RunningSandbox, data: Mapping[str, bytes]) -> None:
    first = network.organizations[0]
    body = {"data": {key: base64.b64encode(value).decode() for key, value in data.items()}}
    async with await KubeClient.connect(network.cluster(first.cluster).context, str(running.kubeconfig)) as client:
        await client.patch(ObjectRef("v1", "Secret", f"{first.name}-certs", namespace_of(network, first)), body)


@pytest.mark.repeated
async def test_the_database_restarts_before_its_services(tmp_path: Path) -> None:
    network = api.load("corda-two-clusters")
    async with deployed(network, tmp_path, age=364) as running:
        old = await database(network, running)
        stream = api.renew(network, 90 * DAY, kubeconfig=str(running.kubeconfig))
        async with contextlib.aclosing(stream) as told_first:
            async for one in told_first:
                if one.state == "restarted":
                    break  # an interruption after the database's restart
        kept = {key: value for key, value in (await database(network, running)).items() if "before" in key}
        assert {certificates_in(old[key.removesuffix(BEFORE)]) for key in kept} == set(map(bytes.strip, kept.values()))
        told = await renewed(network, running)
        assert [one.text for one in told if one.state == "due"] == ["resuming an interrupted renewal"]
        service = f"corda-network-service-{network.organizations[0].name}"
        restarted = [one.name for one in told if one.state == "restarted"]
        assert restarted == [f"{service}-db", f"{service}-doorman", f"{service}-nms"]
        new = await database(network, running)
        assert {key for key in old if new[key] != old[key]} == {
            "mongodb.pem",
            "mongoCA.crt",
        } and new.keys() == old.keys()
        assert certificates_in(new["mongodb.pem"]) == certificates_in(new["mongoCA.crt"])
        key = serialization.load_pem_private_key(base64.b64decode(new["mongodb.pem"]), None)
        shown = x509.load_pem_x509_certificate(certificates_in(new["mongodb.pem"]))
        assert key.public_key() == shown.public_key()

        # as in a network whose CAs Bevel made for 1000 days
        root, _ = create_authority(x509.Name([]), (), days=30)
        await change(network, running, {"rootcacert": root})
        (left,) = await api.due_renewals(network, 90 * DAY, kubeconfig=str(running.kubeconfig))
        assert left.state == "left" and "the ledger stops working on that date" in left.text
        code, output, errors = await run_bevel_tui(running, "renew", network.name)
        assert (code, "[step-failed]" in output + errors) == (1, True), output + errors


@pytest.mark.repeated
async def test_only_tessera_restarts_and_gets_a_new_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "root")
    network = Network.model_validate(ethereum("quorum"))
    async with deployed(network, tmp_path, age=999) as running:
        before = await tls_secrets(network, running)
        told = await renewed(network, running)
        restarted = [one.name for one in told if one.state == "restarted"]
        assert restarted == ["tessera-member-carrier-0", "tessera-member-store-0"]
        for place, data in (await tls_secrets(network, running)).items():
            assert data["tls.key"] == before[place]["tls.key"]
            # other organizations remember the old certificate by its name
            assert data["tls.crt"] != before[place]["tls.crt"] and subject(data) != subject(before[place])


def subject(data: Mapping[str, bytes]) -> str:
    return x509.load_pem_x509_certificate(data["tls.crt"]).subject.rfc4514_string()


@pytest.mark.repeated
async def test_corda_nodes_get_the_copies_and_restart_after_the_services(tmp_path: Path) -> None:
    network = api.load("corda-two-clusters")
    async with deployed(network, tmp_path, age=1023) as running:
        keys = {name: data.get("tls.key") for name, data in (await tls_secrets(network, running)).items()}
        told = await renewed(network, running)
        restarted = [one.organization for one in told if one.state == "restarted"]
        first = network.organizations[0].name
        assert restarted and restarted == sorted(restarted, key=lambda name: name != first)
        after = await tls_secrets(network, running)
        for name in ("doorman-tls-certs", "nms-tls-certs"):
            shown = {data["tls.crt"].strip() for (_, secret), data in after.items() if secret == name}
            assert len(shown) == 1
        assert {name: data.get("tls.key") for name, data in after.items()} == keys
        assert all(lasts(data) >= 1000 and set(data) <= {"tls.crt", "tls.key"} for data in after.values())


@pytest.mark.parametrize("preset", ["indy-one-cluster", "substrate-one-cluster"])
async def test_platforms_without_certificates_have_nothing_due(preset: str) -> None:
    assert await api.due_renewals(api.load(preset), 90 * DAY) == ()
