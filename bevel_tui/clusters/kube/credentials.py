"""HTTP client and headers for a kubeconfig context, built by the rules of client-go.

The official client creates the TLS context and needs certificates as files. These exist in a private directory only
while it reads them, and are removed before the first request.
"""

from __future__ import annotations

import asyncio
import base64
import binascii
import re
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, urlsplit, urlunsplit

from bevel_tui.clusters.kube import exec_plugins, oidc, proxies, tls, validate_context
from bevel_tui.clusters.kube.contexts import Kubeconfig
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.preset_problem import printable
from bevel_tui.records.text.text_files import read_text

if TYPE_CHECKING:
    from bevel_tui.clusters.kube.official_client import HttpClient

#: bytes; tokens have a few kB
_MAX_TOKEN = 1 << 20


@dataclass(frozen=True, slots=True)
class Credentials:
    """Settings of a connection. `authorization` is the value of the header or None."""

    server: str
    #: has the TLS settings and the proxy of the context
    http_client: HttpClient
    authorization: str | None
    #: whether a client certificate is part of `http_client`
    certificate: bool
    #: headers for impersonation, as kubectl sends them
    acting: tuple[tuple[str, str], ...] = ()


async def load_credentials(kubeconfig: Kubeconfig, context: str, *, renew: bool = False) -> Credentials:
    """Return the credentials of a context. Runs its exec plugin if it has one.

    `renew` requests new credentials, because the server refused the previous ones. Raises BevelError(CONTEXT_UNKNOWN),
    BevelError(KUBECONFIG) if kubectl would refuse the entry, or BevelError(ACCESS_DENIED) if the login fails.
    """
    entry = validate_context.find_usable_entry(kubeconfig, context)
    server = _server_url(entry)
    acting = tuple(_impersonation_headers(entry.user))
    # Go sends no credentials over plain HTTP. On loopback they are safe.
    trusted = server.startswith("https://") or proxies.is_loopback(server)
    authorization, pair = await _read_login(entry, renew=renew) if trusted else (None, None)
    if authorization is not None and not (authorization.isascii() and authorization.isprintable()):
        raise _unusable_entry_error(context, "its token contains an invalid character")
    proxy = entry.cluster.get("proxy-url") or proxies.of_environment(server)
    try:
        pair = _read_client_certificate(entry.user) or pair
        if server.startswith("https://"):
            http_client = await asyncio.to_thread(_build_http_client, entry.cluster, pair, proxy)
        else:
            http_client = await asyncio.to_thread(_build_http_client, {}, None, proxy)
    except (OSError, ValueError) as error:  # ssl.SSLError is an OSError
        reason = getattr(error, "reason", None) or error
        if reason == "KEY_VALUES_MISMATCH":
            reason = "its client certificate does not match its key"
        raise _unusable_entry_error(context, reason) from None
    return Credentials(
        server=server,
        http_client=http_client,
        authorization=authorization,
        certificate=pair is not None,
        acting=acting,
    )


def _unusable_entry_error(context: str, reason: object) -> BevelError:
    return BevelError(
        Code.KUBECONFIG,
        f"The kubeconfig entry for context {context!r} cannot be used: {reason}.",
        remedy=validate_context.CORRECT_ENTRY,
    )


def _server_url(entry: validate_context.ContextEntry) -> str:
    """Return the server's URL without a query.

    An address without a scheme means plain HTTP (client-go, rest/url_utils.go).
    """
    text = str(entry.cluster["server"])
    try:
        parts = urlsplit(text if "://" in text else f"http://{text}")
        valid = parts.scheme in ("http", "https") and bool(parts.hostname) and not text[:1].isspace()
        _ = parts.port
    except ValueError:
        valid = False
    if not valid:
        raise _unusable_entry_error(entry.context, f"{printable(text)!r} is not a valid server address")
    return urlunsplit((parts.scheme, parts.netloc, parts.path.rstrip("/"), "", ""))


Pair = tuple[bytes, bytes]


async def _read_login(entry: validate_context.ContextEntry, *, renew: bool) -> tuple[str | None, Pair | None]:
    """Return the Authorization header and a plugin's client certificate. Credentials in the entry take precedence."""
    user = entry.user
    if token := _read_token(user, entry.context):
        return f"Bearer {token}", None
    if user.get("username") or user.get("password"):
        pair = f"{user.get('username') or ''}:{user.get('password') or ''}"
        return f"Basic {base64.b64encode(pair.encode()).decode()}", None
    if user.get("auth-provider"):
        return f"Bearer {await oidc.get_id_token(user['auth-provider']['config'], renew=renew)}", None
    if uses_plugin(user):
        status = await exec_plugins.get_credential(user["exec"], cluster_for_plugins(entry))
        certificate, key = status.get("clientCertificateData"), status.get("clientKeyData")
        return (
            f"Bearer {status['token']}" if status.get("token") else None,
            (str(certificate).encode(), str(key).encode()) if certificate else None,
        )
    return None, None


def _read_token(user: dict[str, Any], context: str) -> str | None:
    """Return the current token. `tokenFile`, which may be rotated, takes precedence over the token in the entry."""
    path = user.get("tokenFile")
    if path:
        try:
            if text := read_text(Path(path), _MAX_TOKEN).strip():
                return text
            reason = "is empty"
        except OSError as error:
            reason = f"cannot be read: {error.strerror}"
        except ValueError as error:
            reason = f"is {error}"
        if not user.get("token"):
            raise _unusable_entry_error(context, f"the token file {path} {reason}")
    return user.get("token") or None


def _has_certificate(user: dict[str, Any]) -> bool:
    return bool(user.get("client-certificate") or user.get("client-certificate-data"))


def _read_client_certificate(user: dict[str, Any]) -> Pair | None:
    """Return the client certificate of the entry and its key. Raises OSError, ValueError."""
    if not _has_certificate(user):
        return None
    return _read_data(user, "client-certificate") or b"", _read_data(user, "client-key") or b""


def _read_data(body: dict[str, Any], key: str) -> bytes | None:
    """Return the data in the entry, or in the file that it refers to. Raises OSError, ValueError."""
    inline, path = body.get(f"{key}-data"), body.get(key)
    if inline:
        try:  # like Go, accept line ends, but no spaces
            return base64.b64decode(re.sub(r"[\r\n]", "", inline), validate=True)
        except binascii.Error:
            raise ValueError(f"{key}-data is not valid base64") from None
    return Path(path).read_bytes() if path else None


def _build_http_client(cluster: dict[str, Any], pair: Pair | None, proxy: str | None) -> HttpClient:
    """Return the official client, with Go's rules for certificates. Raises OSError, ValueError."""
    from bevel_tui.clusters.kube.official_client import Configuration, HttpClient

    authority = _read_data(cluster, "certificate-authority")
    configuration = Configuration()
    configuration.verify_ssl = not cluster.get("insecure-skip-tls-verify")
    configuration.tls_server_name = cluster.get("tls-server-name") or None
    if authority is not None:
        configuration.ca_cert_data = tls.extract_certificates(authority)
    with tempfile.TemporaryDirectory(prefix="bevel-tui-") as folder:  # mkdtemp: 0700
        if pair is not None:
            configuration.cert_file = _private_file(Path(folder), "client.crt", pair[0])
            configuration.key_file = _private_file(Path(folder), "client.key", pair[1])
        http_client = HttpClient(configuration, proxy)
    tls.as_go(http_client.ssl_context)
    return http_client


def cluster_for_plugins(entry: validate_context.ContextEntry) -> dict[str, Any]:
    """Return the cluster data for a plugin with `provideClusterInfo` (client-go, rest/exec.go).

    Raises BevelError(KUBECONFIG).
    """
    cluster = entry.cluster
    try:
        authority = _read_data(cluster, "certificate-authority")
    except (OSError, ValueError) as error:
        raise _unusable_entry_error(entry.context, error) from None
    settings = [
        (extension or {}).get("extension")
        for extension in cluster.get("extensions") or ()
        if (extension or {}).get("name") == "client.authentication.k8s.io/exec"
    ]
    info = {
        "server": cluster["server"],
        "tls-server-name": cluster.get("tls-server-name"),
        "insecure-skip-tls-verify": cluster.get("insecure-skip-tls-verify"),
        "certificate-authority-data": base64.b64encode(authority).decode() if authority else None,
        "proxy-url": cluster.get("proxy-url"),
        "disable-compression": cluster.get("disable-compression"),
    }
    return {key: value for key, value in info.items() if value} | {"config": settings[0] if settings else None}


def _impersonation_headers(user: dict[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield the headers for the user that the entry impersonates (client-go, transport/round_trippers.go)."""
    if not user.get("as"):
        return
    yield "Impersonate-User", user["as"]
    if user.get("as-uid"):
        yield "Impersonate-Uid", user["as-uid"]
    for group in user.get("as-groups") or ():
        yield "Impersonate-Group", group
    for key, values in (user.get("as-user-extra") or {}).items():
        for value in values or ():
            yield f"Impersonate-Extra-{quote(str(key), safe='')}", value


async def log_in(kubeconfig: Kubeconfig, context: str) -> None:
    """Run the context's credential plugin on the terminal, so that the user can log in.

    The credentials are kept while this process runs. A context without a plugin needs no login. Raises
    BevelError(ACCESS_DENIED) if the login fails, BevelError(CONTEXT_UNKNOWN), BevelError(KUBECONFIG).
    """
    if plugin := plugin_of(kubeconfig, context):
        entry = validate_context.find_usable_entry(kubeconfig, context)
        await exec_plugins.get_credential(plugin, cluster_for_plugins(entry), terminal=True)


def plugin_of(kubeconfig: Kubeconfig, context: str) -> dict[str, Any] | None:
    """Return the `exec` section that the context's user needs, or None. Raises BevelError(CONTEXT_UNKNOWN)."""
    users = kubeconfig.only(context).document["users"]
    return users[0]["user"]["exec"] if users and uses_plugin(users[0]["user"]) else None


def uses_plugin(user: dict[str, Any]) -> bool:
    """Whether the user logs in with an exec plugin. Other credentials take precedence over it (client-go,
    plugin/pkg/client/auth/exec, UpdateTransportConfig)."""
    other_credentials = ("token", "tokenFile", "username", "password")
    return (
        isinstance(user.get("exec"), dict) and not _has_certificate(user) and not any(map(user.get, other_credentials))
    )


def _private_file(folder: Path, name: str, content: bytes) -> str:
    path = folder / name
    path.touch(0o600)
    path.write_bytes(content)
    return str(path)
