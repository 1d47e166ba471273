"""OpenID Connect tokens for `auth-provider: oidc` in a kubeconfig, renewed as client-go does.

The kubeconfig is never written. New tokens are kept while this process runs, because many providers accept each refresh
token only once.
"""

from __future__ import annotations

import asyncio
import base64
import binascii
import json
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote_plus
from weakref import WeakKeyDictionary

from bevel_tui.clusters.kube import proxies
from bevel_tui.clusters.kube.tls import client_context
from bevel_tui.records.errors import BevelError, Code

#: seconds before the expiry at which a token is renewed (client-go, plugin/pkg/client/auth/oidc)
_EARLY = 10
#: timeout in seconds for a response of the provider
_PATIENCE = 20.0
_RELOGIN = "Log in again with the tool that created the kubeconfig, such as kubelogin."

#: renewed settings, by the settings in the kubeconfig
_renewed: dict[str, dict[str, str]] = {}
_locks: WeakKeyDictionary[asyncio.AbstractEventLoop, dict[str, asyncio.Lock]] = WeakKeyDictionary()


def current_settings(config: Mapping[str, str]) -> dict[str, str]:
    """Return the settings of the kubeconfig with the newest tokens that this process has."""
    return _renewed.get(_settings_key(config)) or dict(config)


def remember_tokens(config: Mapping[str, str], newer: Mapping[str, str]) -> None:
    """Keep the tokens that another client received with the settings `config`."""
    if dict(newer) != current_settings(config):
        _renewed[_settings_key(config)] = dict(newer)


async def get_id_token(config: Mapping[str, str], *, renew: bool = False) -> str:
    """Return a valid ID token; with `renew`, always a new one. Raises BevelError(ACCESS_DENIED)."""
    earlier_settings = current_settings(config)
    async with _login_lock(config):  # contexts may share a user, and a refresh token may be valid for one request only
        newest_settings = current_settings(config)
        if _is_valid(newest_settings.get("id-token") or "") and (not renew or newest_settings != earlier_settings):
            return newest_settings["id-token"]
        return await _renew_token(config, newest_settings)


def _login_lock(config: Mapping[str, str]) -> asyncio.Lock:
    return _locks.setdefault(asyncio.get_running_loop(), {}).setdefault(_settings_key(config), asyncio.Lock())


async def _renew_token(config: Mapping[str, str], settings: dict[str, str]) -> str:
    if not settings.get("refresh-token"):
        raise _login_error(config, "the ID token has expired, and there is no refresh token")
    answer = await _request_tokens(settings)
    if not isinstance(answer.get("id_token"), str):
        raise _login_error(config, "its response contains no ID token (the scope `openid` may be missing)")
    newer = {**settings, "id-token": answer["id_token"]}
    if answer.get("refresh_token"):
        newer["refresh-token"] = str(answer["refresh_token"])
    _renewed[_settings_key(config)] = newer
    return str(newer["id-token"])


def _settings_key(config: Mapping[str, str]) -> str:
    return json.dumps(sorted(config.items()))


def _is_valid(text: str) -> bool:
    """Whether an ID token has not expired. Only its issuer can verify more."""
    try:
        part = text.split(".")[1]
        ends = json.loads(base64.urlsafe_b64decode(part + "=" * (-len(part) % 4))).get("exp")
        return ends is None or float(ends) > time.time() + _EARLY
    except (IndexError, ValueError, TypeError, AttributeError, binascii.Error):
        return False


async def _request_tokens(config: Mapping[str, str]) -> dict[str, Any]:
    import aiohttp

    issuer = config["idp-issuer-url"].removesuffix("/")
    form = {"grant_type": "refresh_token", "refresh_token": config["refresh-token"]}
    name, secret = config["client-id"], config.get("client-secret") or ""
    try:
        tls = client_context(_read_authority(config))
        provider_settings = await _request_json(tls, f"{issuer}/.well-known/openid-configuration")
        endpoint = str(provider_settings["token_endpoint"])
        try:
            login = base64.b64encode(f"{quote_plus(name)}:{quote_plus(secret)}".encode()).decode()
            return await _request_json(tls, endpoint, form, {"Authorization": f"Basic {login}"})
        except aiohttp.ClientResponseError:  # some providers expect the client's id in the form
            return await _request_json(tls, endpoint, {**form, "client_id": name, "client_secret": secret})
    except aiohttp.ClientResponseError as error:
        raise _login_error(config, f"it returned {error.status} {error.message}") from None
    except (aiohttp.ClientError, OSError, TimeoutError, ValueError, KeyError, TypeError) as error:
        raise _login_error(config, str(error) or "no response in time") from None


async def _request_json(
    tls: Any, url: str, form: Mapping[str, str] | None = None, headers: Mapping[str, str] | None = None
) -> dict[str, Any]:
    import aiohttp

    if not url.startswith("https://") and not proxies.is_loopback(url):
        raise ValueError(f"{url} is not https")
    proxy = proxies.of_environment(url)
    async with (
        aiohttp.ClientSession(
            connector=proxies.make_connector(proxy, tls=tls),
            timeout=aiohttp.ClientTimeout(total=_PATIENCE),
            raise_for_status=True,
            headers=headers,
        ) as session,
        session.request("GET" if form is None else "POST", url, data=form, proxy=proxies.for_request(proxy)) as answer,
    ):
        document = await answer.json(content_type=None)
        if not isinstance(document, dict):
            raise TypeError("its response is not a JSON object")
        return document


def _read_authority(config: Mapping[str, str]) -> bytes | None:
    inline, path = config.get("idp-certificate-authority-data"), config.get("idp-certificate-authority")
    if inline:
        return base64.b64decode(inline)
    return Path(path).read_bytes() if path else None


def _login_error(config: Mapping[str, str], reason: str) -> BevelError:
    return BevelError(
        Code.ACCESS_DENIED,
        f"The login at {config.get('idp-issuer-url')} cannot be renewed.",
        details=(reason,),
        remedy=_RELOGIN,
    )
