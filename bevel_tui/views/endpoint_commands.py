"""Shell commands that call an endpoint."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from urllib.parse import urlsplit

from bevel_tui.records.events import EndpointSummary

_DEFAULT_PORTS = {"https": 443, "wss": 443, "grpcs": 443, "tls": 443, "ssl": 443}
_UPGRADE = "-H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=='"


def _split_address(url: str) -> tuple[str, str, int]:
    """Scheme, host and port. An address without a scheme is one whose TLS the gateway passes through."""
    address = urlsplit(url if "://" in url else f"tls://{url}")
    return address.scheme, address.hostname or "", address.port or _DEFAULT_PORTS.get(address.scheme, 80)


def name_endpoint(endpoint: EndpointSummary) -> str:
    """The id of an endpoint without its cluster and namespace."""
    return "/".join(endpoint.id.removeprefix(f"{endpoint.cluster}/").split("/")[-2:])


def find_loopbacks(
    endpoints: Iterable[EndpointSummary], gateways: Mapping[str, Sequence[str]], routes: Mapping[str, str]
) -> dict[str, str]:
    """Where this machine reaches simulated endpoints, by their URLs. `gateways`: the addresses of each cluster's gateway.
    `routes` are those of `api.simulation.read_loopback_routes`.
    """
    loopbacks = {}
    for endpoint in endpoints:
        _, host, port = _split_address(endpoint.url)
        for address in (host, *gateways.get(endpoint.cluster, ())) if endpoint.exposed else ():
            if f"{address}:{port}" in routes:
                loopbacks[endpoint.url] = routes[f"{address}:{port}"]
    return loopbacks


def call(endpoint: EndpointSummary, platform: str, loopbacks: Mapping[str, str] | None = None) -> str:
    """A command that shows whether the endpoint answers. It needs only common tools. `loopbacks` as from `find_loopbacks`.

    With a token, it reads the files that `bevel-tui connect` writes.
    """
    command = _call_without_token(endpoint, platform, (loopbacks or {}).get(endpoint.url))
    if not endpoint.needs_token:
        return command
    # curl reads the header from a pipe, because other users of the machine can see arguments
    files = f"{endpoint.organization}-rpc"
    header = f"sed 's/^/Authorization: Bearer /' {files}.token"
    return f"{header} | {command} -H @- --cacert {files}.pem"


def _call_without_token(endpoint: EndpointSummary, platform: str, loopback: str | None) -> str:
    from bevel_tui.platforms.registry import PLATFORMS  # imported here because its models load slowly

    scheme, host, port = _split_address(endpoint.url)
    target = loopback or f"{host}:{port}"
    if scheme in ("grpcs", "tls", "ssl"):
        return f"openssl s_client -connect {target} -servername {host} </dev/null"
    # a proxy of the user's environment does not know simulated names
    detour = f" --connect-to ::{loopback} --noproxy '*'" if loopback else ""
    if scheme in ("ws", "wss"):
        return f"curl -sSi -N {endpoint.url.replace('ws', 'http', 1)}{detour} {_UPGRADE}"
    if scheme not in ("http", "https"):
        return f"nc -vz {' '.join(target.rsplit(':', 1))}"
    record = PLATFORMS.get(platform)
    if record is None or not record.shell_question:
        return f"curl -sS {endpoint.url}{detour}"
    method, params = record.shell_question
    body = f'{{"jsonrpc":"2.0","id":1,"method":"{method}","params":{params}}}'
    return f"curl -sS {endpoint.url}{detour} -H 'Content-Type: application/json' -d '{body}'"
