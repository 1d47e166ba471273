"""A backup reads all of an organization's secrets from Vault, and a restore writes only those that are missing."""

import pytest
from aiohttp import web

from bevel_tui.backup import vault_secrets
from bevel_tui.records.errors import BevelError, Code
from tests.backup.backup_model import VAULT, deploy, make_network

SECRETS = {"ca": {"key": "first"}, "users/admin": {"key": "second"}}


class MemoryVault:
    """The part of the kv-v2 API that a backup uses, for a single organization. None is a deleted secret."""

    def __init__(self):
        self.secrets = {}
        self.status = None
        self.address = ""

    async def answer(self, request):
        if self.status or request.headers["X-Vault-Token"] != "test-token":
            return web.json_response({}, status=self.status or 403)
        path = request.match_info["path"]
        if request.method == "POST":
            self.secrets[path] = (await request.json())["data"]
            return web.json_response({"data": {"version": 1}})
        if request.match_info["kind"] == "metadata":
            below = [name.removeprefix(path) for name in self.secrets if name.startswith(path)]
            found = below and {"keys": sorted({"".join(name.partition("/")[:2]) for name in below})}
        else:
            found = self.secrets.get(path) and {"data": self.secrets[path]}
        return web.json_response({"data": found}, status=200 if found else 404)

    async def read(self, network=None, address=None):
        network = network or deploy("vault").network
        return await vault_secrets.read(network, network.organizations[0], address or self.address)

    async def write(self, secrets, network=None, address=None):
        network = network or deploy("vault").network
        return await vault_secrets.write(network, network.organizations[0], secrets, address or self.address)


@pytest.fixture
async def vault(monkeypatch):
    monkeypatch.setenv("VAULT_TOKEN", "test-token")
    vault = MemoryVault()
    application = web.Application()
    application.router.add_route("*", "/v1/secretsv2/{kind}/{prefix}/{path:.*}", vault.answer)
    runner = web.AppRunner(application)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    vault.address = f"http://127.0.0.1:{runner.addresses[0][1]}"
    yield vault
    await runner.cleanup()


async def catch(work):
    with pytest.raises(BevelError) as caught:
        await work
    return caught.value


def use_vault(**settings):
    organizations = {"bank": ("west", {"validators": 1, "members": 0})}
    return make_network({"platform": {"type": "besu"}, "vault": VAULT | settings}, organizations)


async def test_all_folders_are_read_without_the_deleted_secrets(vault):
    vault.secrets = SECRETS | {"deleted": None}
    assert await vault.read() == SECRETS


async def test_the_address_in_the_preset_is_the_default(vault):
    vault.secrets = SECRETS
    network = use_vault(address=vault.address)

    assert await vault_secrets.read(network, network.organizations[0]) == SECRETS


async def test_a_vault_without_secrets_is_an_error(vault):
    assert (await catch(vault.read())).message.endswith("has no secrets for this organization.")


async def test_vault_is_not_asked_if_it_is_unused_or_skipped(vault):
    vault.status = 500

    assert await vault.read(deploy("alone").network) == {}
    assert await vault.read(address="none") == {}
    assert await vault.write(SECRETS, address="none") == 0
    assert await vault.write({}, deploy("alone").network) == 0


async def test_secrets_cannot_be_restored_into_a_network_without_vault(vault):
    assert (await catch(vault.write(SECRETS, deploy("alone").network))).code == Code.USAGE


async def test_only_missing_secrets_are_written(vault):
    vault.secrets = {"ca": SECRETS["ca"]}

    assert await vault.write(SECRETS) == 1
    assert vault.secrets == SECRETS


async def test_one_different_secret_prevents_all_writes(vault):
    vault.secrets = {"ca": {"key": "other"}}

    error = await catch(vault.write(SECRETS))

    assert (error.code, error.details) == (Code.DESTRUCTIVE, ("ca",))
    assert vault.secrets == {"ca": {"key": "other"}}


@pytest.mark.parametrize(
    ("status", "ending"),
    [
        (400, "rejected the token in the preset (HTTP 400)."),
        (403, "rejected the token in the preset (HTTP 403)."),
        (404, "has no kv-v2 engine at that path."),
        (429, "is unavailable (HTTP 429)."),
        (500, "is unavailable (HTTP 500)."),
        (200, "is not responding: 'data'."),
    ],
)
async def test_each_kind_of_response_has_its_own_explanation(vault, status, ending):
    vault.status = status
    assert (await catch(vault.write(SECRETS))).message.endswith(f") {ending}")


async def test_a_ca_that_is_no_certificate_is_refused(vault, monkeypatch):
    monkeypatch.setenv("VAULT_CA", "text")
    assert (await catch(vault.read(use_vault(ca={"env": "VAULT_CA"})))).code == Code.SECRET_UNFIT
