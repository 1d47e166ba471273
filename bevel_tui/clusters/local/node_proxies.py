"""Warn about a proxy that kind's nodes cannot reach.

kind copies the proxy variables into each node that it creates. A loopback address there refers to the node itself.
"""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlsplit

from bevel_tui.clusters.kube.proxies import is_loopback_host
from bevel_tui.clusters.local_networks import EngineName
from bevel_tui.records.text.enumerations import join_names

_HOST_NAMES = {"docker": "host.docker.internal with Docker Desktop", "podman": "host.containers.internal"}
_UNSPECIFIED_ADDRESSES = ("0.0.0.0", "::")  # noqa: S104 - nothing listens here


def describe_unreachable_proxy(engine: EngineName, environment: Mapping[str, str]) -> str:
    """Return a warning if new nodes would get a proxy on a loopback address, and an empty string otherwise.

    The warning omits the proxy's URL, because it may contain a password.
    """
    exceptions = environment.get(_choose_variable("NO_PROXY", environment), "")
    if "*" in map(str.strip, exceptions.split(",")):
        return ""
    variables = [_choose_variable(name, environment) for name in ("HTTPS_PROXY", "HTTP_PROXY")]
    unreachable = [name for name in variables if _is_on_loopback(environment.get(name, ""))]
    if not unreachable:
        return ""
    return (
        f"The proxy in {join_names(unreachable)} has a loopback address, which kind's nodes cannot reach, so their image "
        "pulls may fail. Nodes keep this setting until they are recreated. Press Ctrl+C, then unset the proxy or use an "
        f"address that containers can reach, such as this machine's LAN address or {_HOST_NAMES[engine]}."
    )


def _choose_variable(name: str, environment: Mapping[str, str]) -> str:
    """Return the spelling of the variable that kind reads, which prefers upper case."""
    return name if environment.get(name) else name.lower()


def _is_on_loopback(proxy: str) -> bool:
    try:
        host = urlsplit(proxy if "://" in proxy else f"http://{proxy}").hostname or ""
    except ValueError:
        return False
    return is_loopback_host(host) or host in _UNSPECIFIED_ADDRESSES
