"""Secrets in HashiCorp Vault belong to the backup: read, and written where Vault has lost them."""

from __future__ import annotations

import asyncio
import contextlib
import ipaddress
import json
import ssl
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import aiohttp
import pytest
import pytest_asyncio
from aiohttp import web
from cryptography import x509

from bevel_tui.backup import vault_secrets
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError, Code
from tests.clusters.kube.certificate_authority import Authority
from tests.network.documents import FABRIC, build_network, with_values
from tests.reachability.dns_servers import find_free_port
from tests.vault_program import INSTALL, VAULT

pytestmark = pytest.mark.outside

TOKEN = "test-token"
KEYS = {"ca": {"cert": "PEM", "key": "PEM"}, "users/admin-msp": {"keystore": "PEM"}}


class StandIn:
    """The part of the kv-v2 engine's HTTP API that is used."""

    def __init__(self, *, is_sealed: bool) -> None:
        self.is_sealed = is_sealed
        self.secrets: dict[str, Any] = {}

    async def answer(self, request: web.Request) -> web.Response:
        if self.is_sealed:
            return web.json_response({"errors": ["Vault is sealed"]}, status=503)
        if request.headers.get("X-Vault-Token") != TOKEN:
            return web.json_response({"errors": ["permission denied"]}, status=403)
        kind, _, path = request.match_info["path"].partition("/")
        if request.method == "POST":
            self.secrets[path] = json.loads(await request.read())["data"]
            return web.json_response({"data": {"version": 1}})
        if kind == "metadata":
            below = [one.removeprefix(path) for one in self.secrets if one.startswith(path)]
            found: Any = {"keys": sorted({"".join(one.partition("/")[:2]) for one in below})} if below else None
        else:
            found = {"data": self.secrets[path]} if path in self.secrets else None
        return web.json_response({"data": found} if found else {"errors": []}, status=200 if found else 404)


@contextlib.asynccontextmanager
async def stand_in(tls: ssl.SSLContext | None = None, *, is_sealed: bool = False) -> AsyncIterator[str]:
    app = web.Application()
    app.router.add_route("*", "/v1/secretsv2/{path:.*}", StandIn(is_sealed=is_sealed).answer)
    runner = web.AppRunner(app)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=tls).start()
    try:
        yield f"http{'s' if tls else ''}://127.0.0.1:{runner.addresses[0][1]}"
    finally:
        await runner.cleanup()


@contextlib.asynccontextmanager
async def real() -> AsyncIterator[str]:
    """Vault with its storage in memory."""
    where = f"127.0.0.1:{find_free_port()}"
    options = ("-dev", f"-dev-listen-address={where}", "-dev-no-store-token", f"-dev-root-token-id={TOKEN}")
    process = await asyncio.create_subprocess_exec(
        str(VAULT), "server", *options, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.DEVNULL
    )
    try:
        assert process.stdout is not None
        async for line in process.stdout:
            if b"Development mode should NOT be used" in line:
                break
        async with aiohttp.ClientSession(headers={"X-Vault-Token": TOKEN}) as session:
            body = {"type": "kv", "options": {"version": "2"}}
            async with session.post(f"http://{where}/v1/sys/mounts/secretsv2", json=body) as answer:
                assert answer.status == 204
        yield f"http://{where}"
    finally:
        process.terminate()
        await process.communicate()


@pytest_asyncio.fixture(params=["stand-in", "vault"])
async def address(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[str]:
    if request.param == "vault" and VAULT is None:
        pytest.skip(f"no vault; run: {INSTALL}")
    monkeypatch.setenv("VAULT_TOKEN", TOKEN)
    async with real() if request.param == "vault" else stand_in() as found:
        yield found


def with_vault(address: str, **settings: Any) -> Network:
    return build_network(
        with_values(FABRIC, ("vault", {"address": address, "token": {"env": "VAULT_TOKEN"}, **settings}))
    )


async def test_secrets_come_back_into_an_empty_vault(address: str) -> None:
    wanted = with_vault(address)
    org, other = wanted.organizations[:2]
    assert await vault_secrets.write(wanted, org, KEYS) == 2
    assert await vault_secrets.read(wanted, org) == KEYS
    assert await vault_secrets.write(wanted, org, KEYS) == 0
    with pytest.raises(BevelError, match="has no secrets for this organization"):
        await vault_secrets.read(wanted, other)


async def test_other_secrets_in_vault_are_never_overwritten(address: str) -> None:
    wanted = with_vault(address)
    org = wanted.organizations[0]
    await vault_secrets.write(wanted, org, {"ca": {"key": "another"}})
    with pytest.raises(BevelError) as refused:
        await vault_secrets.write(wanted, org, KEYS)
    assert refused.value.code is Code.DESTRUCTIVE and refused.value.details == ("ca",)
    assert await vault_secrets.read(wanted, org) == {"ca": {"key": "another"}}


async def test_a_refused_token_is_told_and_not_shown(address: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "wrong-token")
    wanted = with_vault(address)
    with pytest.raises(BevelError) as refused:
        await vault_secrets.read(wanted, wanted.organizations[0])
    assert refused.value.message.endswith(" rejected the token in the preset (HTTP 403).")
    assert "vault.token" in str(refused.value.remedy)
    assert "wrong-token" not in str(refused.value)


async def test_sealed_vault_is_reported_as_unavailable(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", TOKEN)
    async with stand_in(is_sealed=True) as address:
        wanted = with_vault(address)
        with pytest.raises(BevelError) as refused:
            await vault_secrets.read(wanted, wanted.organizations[0])
    assert refused.value.code is Code.STEP_FAILED
    assert refused.value.message.endswith(" is unavailable (HTTP 503).")
    assert refused.value.remedy == "Run `vault status` to check whether Vault is sealed, then try again."


async def test_another_address_or_none_can_be_named(address: str) -> None:
    wanted = with_vault("http://vault.vault.svc:8200")
    org = wanted.organizations[0]
    assert await vault_secrets.write(wanted, org, KEYS, address) == 2
    assert await vault_secrets.read(wanted, org, address) == KEYS
    assert await vault_secrets.read(wanted, org, "none") == {}


async def test_the_same_authorities_are_trusted_as_for_clusters(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Python 3.13 refuses an authority without key identifiers by default; curl and `diagnose` accept it."""
    monkeypatch.setenv("VAULT_TOKEN", TOKEN)
    authority = Authority()
    (tmp_path / "ca.pem").write_bytes(authority.pem)
    async with stand_in(authority.server(tmp_path, x509.IPAddress(ipaddress.ip_address("127.0.0.1")))) as address:
        wanted = with_vault(address, ca={"file": str(tmp_path / "ca.pem")})
        assert await vault_secrets.write(wanted, wanted.organizations[0], KEYS) == 2
        with pytest.raises(BevelError, match="untrusted certificate") as refused:
            await vault_secrets.read(with_vault(address), wanted.organizations[0])
    assert "vault.ca" in refused.value.remedy and "none" not in refused.value.remedy


async def test_vault_is_reached_through_the_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", TOKEN)
    async with stand_in() as proxy:  # it answers requests for any host
        monkeypatch.setenv("HTTP_PROXY", proxy)
        wanted = with_vault("http://vault.example.test:8200")
        assert await vault_secrets.write(wanted, wanted.organizations[0], KEYS) == 2
