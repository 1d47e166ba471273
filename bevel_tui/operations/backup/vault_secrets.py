"""Read and write an organization's secrets in HashiCorp Vault: all below its prefix in the kv-v2 engine.

With Vault some charts create no Secret in the cluster, so Vault may have the only copy of a key.
"""

from __future__ import annotations

import ssl
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any

from bevel_tui.clusters.kube import proxies, tls
from bevel_tui.clusters.secret_references import Secrets
from bevel_tui.network.model import Network, Organization, Vault
from bevel_tui.platforms.common.release_steps import ROOT_TOKEN, secret_reference, secret_step
from bevel_tui.platforms.common.shared_chart_values import VAULT_CA, vault_values
from bevel_tui.records.errors import BevelError, Code

if TYPE_CHECKING:
    import aiohttp

#: paths below the organization's prefix, each with its keys and values
Found = Mapping[str, Mapping[str, object]]
#: timeout in seconds for one request
_ANSWER = 30.0
#: value of `address` that leaves out Vault
NONE = "none"
#: Vault may have the only copy of a key, so no remedy proposes to leave it out
_REACH = (
    "Specify the address at which this machine can reach Vault, for example through kubectl port-forward: --vault URL. If a "
    "proxy blocks the connection, add the host to NO_PROXY."
)
_EMPTY = (
    "Check vault.address and vault.secret_engine in the preset. If the organization's keys have never been in Vault, add: "
    f"--vault {NONE}"
)
_TRUST = "Add the certificate of the CA that signed Vault's certificate to the preset: vault.ca"
_TOKEN = "Set vault.token in the preset to a token that can read and write this path."  # noqa: S105 - a sentence


async def read(
    network: Network, organization: Organization, address: str | None = None
) -> dict[str, dict[str, object]]:
    """Read all secrets of an organization. Returns none for a network without Vault. `address` is the one at which
    this machine reaches Vault.

    Raises BevelError if Vault does not answer, or has no secrets of the organization.
    """
    if network.vault is None or address == NONE:
        return {}
    async with _open_vault(network, organization, address) as vault:
        secrets_by_path = {path: await vault.get(path) for path in await vault.paths("")}
        if not secrets_by_path:
            raise vault.error("has no secrets for this organization at that path", _EMPTY)
        return {path: data for path, data in secrets_by_path.items() if data is not None}


async def write(network: Network, organization: Organization, secrets: Found, address: str | None = None) -> int:
    """Write the secrets that Vault lacks, and return their number. Raises BevelError(destructive-change) if Vault has
    other values for some of them. Nothing is written then."""
    if not secrets or address == NONE:
        return 0
    async with _open_vault(network, organization, address) as vault:
        existing_secrets = {path: await vault.get(path) for path in secrets}
        contradicting_paths = [path for path, data in existing_secrets.items() if data not in (None, secrets[path])]
        if contradicting_paths:
            raise BevelError(
                Code.DESTRUCTIVE,
                f"{vault.place} has different keys for {organization.name}. Nothing was changed.",
                remedy=f"If the keys in the backup are correct, delete the keys in Vault first. Otherwise, leave Vault unchanged: --vault {NONE}",
                details=tuple(contradicting_paths[:10]),
            )
        missing = [path for path, data in existing_secrets.items() if data is None]
        for path in missing:
            await vault.put(path, secrets[path])
        return len(missing)


@asynccontextmanager
async def _open_vault(network: Network, organization: Organization, address: str | None) -> AsyncIterator[_Vault]:
    import aiohttp

    settings = network.vault
    if settings is None:
        raise BevelError(Code.USAGE, f"Network {network.name} does not use Vault.")
    values = vault_values(network, organization, "", first=False)
    prefix = str(values["secretPrefix"]).removeprefix("data/")
    token, ca = _read_credentials(network, organization, settings)
    url = (address or settings.address).rstrip("/")
    proxy = proxies.of_environment(url)
    try:
        context = tls.client_context(ca.encode() if ca else None)
    except (ValueError, ssl.SSLError) as error:
        message = f"Vault's CA certificate in the preset cannot be used: {error}."
        raise BevelError(Code.SECRET_UNFIT, message, remedy="Correct vault.ca: it must be a PEM certificate.") from None
    async with aiohttp.ClientSession(
        headers={"X-Vault-Token": token},
        connector=proxies.make_connector(proxy, tls=context),
        timeout=aiohttp.ClientTimeout(total=_ANSWER),
    ) as session:
        yield _Vault(session, url, settings.secret_engine, prefix, proxies.for_request(proxy))


def _read_credentials(network: Network, organization: Organization, vault: Vault) -> tuple[str, str]:
    """The token and the CA certificate from the sources in the preset. Raises BevelError(secret-unset)."""
    references = {ROOT_TOKEN: vault.token} | ({VAULT_CA: vault.ca} if vault.ca else {})
    steps = [
        secret_step(network, organization, name, ((name, secret_reference(ref)),)) for name, ref in references.items()
    ]
    resolved_secrets = Secrets.resolve(steps)
    texts = {step.name: str(resolved_secrets.fill(dict(step.data))[step.name]) for step in steps}
    return texts[ROOT_TOKEN], texts.get(VAULT_CA, "")


class _Vault:
    """The secrets of one organization in a kv-v2 engine [hashicorp/vault: KV secrets engine, version 2, HTTP API]."""

    def __init__(
        self, session: aiohttp.ClientSession, address: str, engine: str, prefix: str, proxy: str | None
    ) -> None:
        self._session = session
        self._proxy = proxy
        self._engine = f"{address}/v1/{engine}"
        self._prefix = prefix
        self.place = f"Vault at {address}, path {engine}/{prefix},"

    async def paths(self, folder: str) -> list[str]:
        """All paths below a folder."""
        answer = await self._send_request("GET", f"metadata/{self._prefix}/{folder}?list=true")
        secret_paths: list[str] = []
        for key in (answer or {"keys": []})["keys"]:
            secret_paths += await self.paths(folder + key) if key.endswith("/") else [folder + key]
        return secret_paths

    async def get(self, path: str) -> dict[str, object] | None:
        """The newest version of a secret. None if it does not exist or was deleted."""
        answer = await self._send_request("GET", f"data/{self._prefix}/{path}")
        return None if answer is None else answer.get("data")

    async def put(self, path: str, data: Mapping[str, object]) -> None:
        """Write a secret."""
        await self._send_request("POST", f"data/{self._prefix}/{path}", {"data": dict(data)})

    def error(self, why: str, remedy: str = _REACH) -> BevelError:
        return BevelError(Code.STEP_FAILED, f"{self.place} {why}.", remedy=remedy)

    async def _send_request(self, method: str, path: str, body: object = None) -> dict[str, Any] | None:
        import aiohttp

        try:
            async with self._session.request(
                method, f"{self._engine}/{path}", json=body, proxy=self._proxy
            ) as response:
                if response.status == 404 and method == "GET":
                    return None  # also for a deleted version
                if response.status == 404:
                    raise self.error("is not a kv-v2 engine")
                if response.status >= 400:
                    raise self.error(f"rejects the token in the preset (HTTP {response.status})", _TOKEN)
                content: dict[str, Any] = (await response.json())["data"]
                return content
        except aiohttp.ClientConnectorCertificateError as error:
            raise self.error(f"presents an untrusted certificate: {error.certificate_error}", _TRUST) from None
        except (aiohttp.ClientError, OSError, TimeoutError, ValueError, KeyError) as error:
            raise self.error(f"is not responding: {str(error) or 'timeout'}") from None
