"""Renewing certificates that their own keys sign, on simulated clusters."""

from __future__ import annotations

import base64
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from cryptography import x509

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.events import RunFinished
from bevel_tui.records.renewal import Renewal
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.operations.simulated_runs import make_options
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox
DAY = 86400.0
NETWORK = Network.model_validate(
    {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {"type": "besu", "transaction_manager": "tessera"},
        "gateway": {"type": "none"},
        "vault": {"address": "http://vault.test:8200", "token": {"env": "VAULT_TOKEN"}},
        "clusters": [{"name": "east", "context": "east"}],
        "organizations": [{"name": "carrier", "cluster": "east", "besu": {"validators": 1, "members": 1}}],
    }
)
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


@in_virtual_time
async def test_only_tessera_restarts_and_gets_a_new_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "root")
    async with deployed(NETWORK, tmp_path, age=999) as running:
        before = await tls_secrets(NETWORK, running)
        told = await renewed(NETWORK, running)
        restarted = [one.name for one in told if one.state == "restarted"]
        assert restarted == ["tessera-member-carrier-1"]
        assert before
        for place, data in (await tls_secrets(NETWORK, running)).items():
            assert data["tls.key"] == before[place]["tls.key"]
            # other organizations remember the old certificate by its name
            assert data["tls.crt"] != before[place]["tls.crt"] and subject(data) != subject(before[place])


def subject(data: Mapping[str, bytes]) -> str:
    return x509.load_pem_x509_certificate(data["tls.crt"]).subject.rfc4514_string()


@pytest.mark.parametrize("preset", ["indy-one-cluster", "substrate-one-cluster"])
async def test_platforms_without_certificates_have_nothing_due(preset: str) -> None:
    assert await api.due_renewals(api.load(preset), 90 * DAY) == ()
