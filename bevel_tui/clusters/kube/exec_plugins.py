"""Credential plugins of a kubeconfig (`exec`). They run without the terminal, except when the user must log in.

The official client gives its terminal to every plugin, which would then read the keys typed into a full-screen program.
It also ignores `interactiveMode` and `provideClusterInfo` (client-go: tools/clientcmd, exec credential plugins).
"""

from __future__ import annotations

import asyncio
import contextlib
import datetime
import json
import os
import subprocess
import sys
from collections.abc import Iterator, Mapping
from typing import Any, Literal

from bevel_tui.records.errors import BevelError, Code

#: timeout in seconds for a plugin without a terminal
PATIENCE = 30.0
_RELOGIN = "Log in again with your provider's tool (aws sso login, gcloud auth login, az login...)."

#: credentials of interactive logins in this process, by plugin configuration, until they expire
_kept: dict[str, Mapping[str, Any]] = {}
_taken = False


@contextlib.contextmanager
def terminal_taken() -> Iterator[None]:
    """Keep the terminal from plugins while a full-screen program uses it."""
    global _taken  # noqa: PLW0603 - there is one terminal
    was_taken, _taken = _taken, True
    try:
        yield
    finally:
        _taken = was_taken


def interactive_mode(config: Mapping[str, Any]) -> Literal["Never", "IfAvailable", "Always"]:
    """Return the plugin's `interactiveMode`. In v1beta1 it is optional and defaults to IfAvailable."""
    value = config.get("interactiveMode")
    return value if value in ("Never", "Always") else "IfAvailable"


def needs_terminal(config: Mapping[str, Any]) -> bool:
    """Whether the plugin needs an interactive login that has not yet taken place."""
    return interactive_mode(config) == "Always" and remembered_credential(config) is None


async def get_credential(config: Mapping[str, Any], cluster: Mapping[str, Any], *, terminal: bool = False) -> Any:
    """Return the `status` of the plugin's ExecCredential.

    With `terminal`, the plugin may use the terminal, and the credential is kept. Raises BevelError(ACCESS_DENIED).
    """
    earlier_credential = remembered_credential(config)
    if earlier_credential is not None and not terminal:
        return earlier_credential
    free = terminal or (not _taken and sys.stdin is not None and sys.stdin.isatty())
    if interactive_mode(config) == "Always" and not free:
        raise BevelError(
            Code.ACCESS_DENIED,
            f"The credential plugin {config['command']!r} needs a terminal to log in.",
            remedy="Log in from the cluster list, or run the plugin once in a terminal.",
        )
    status = await _run_plugin(config, cluster, interactive=free and interactive_mode(config) != "Never")
    if terminal:
        _kept[_plugin_key(config)] = status
    return status


def forget(config: Mapping[str, Any]) -> None:
    """Remove a kept credential that the server refused, so that the plugin runs again."""
    _kept.pop(_plugin_key(config), None)


def _plugin_key(config: Mapping[str, Any]) -> str:
    return json.dumps([config.get("command"), config.get("args"), config.get("env")], default=str)


def remembered_credential(config: Mapping[str, Any]) -> Mapping[str, Any] | None:
    """Return the credential of an interactive login in this process, or None if there is none or it has expired."""
    kept_credential = _kept.get(_plugin_key(config))
    if kept_credential is None:
        return None
    until = kept_credential.get("expirationTimestamp")
    if until:
        with contextlib.suppress(ValueError):
            if datetime.datetime.fromisoformat(str(until)) <= datetime.datetime.now(datetime.UTC):
                del _kept[_plugin_key(config)]
                return None
    return kept_credential


async def _run_plugin(config: Mapping[str, Any], cluster: Mapping[str, Any], *, interactive: bool) -> Any:
    command = str(config["command"])
    try:
        process = await asyncio.create_subprocess_exec(
            command,
            *map(str, config.get("args") or ()),
            env=_plugin_environment(config, cluster, interactive),
            stdin=None if interactive else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            # the user must see the plugin's questions and codes
            stderr=None if interactive else subprocess.PIPE,
            # in its own session the plugin cannot open the terminal
            start_new_session=not interactive,
        )
    except FileNotFoundError:
        raise BevelError(
            Code.ACCESS_DENIED,
            f"The credential plugin {command!r} in the kubeconfig is not installed.",
            remedy=config.get("installHint") or f"Install {command} and make sure that it is on PATH.",
        ) from None
    except OSError as error:
        raise _plugin_error(command, str(error)) from None
    try:
        async with asyncio.timeout(None if interactive else PATIENCE):
            output, errors = await process.communicate()
    except TimeoutError:
        raise _plugin_error(command, f"it did not respond within {PATIENCE:.0f} s") from None
    finally:
        if process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                process.kill()
            await process.wait()
    if process.returncode != 0:
        error_text = (errors or b"").decode(errors="replace").strip() or f"it exited with code {process.returncode}"
        raise _plugin_error(command, error_text[-500:])
    return _read_status(command, output, str(config.get("apiVersion")))


def _plugin_environment(config: Mapping[str, Any], cluster: Mapping[str, Any], interactive: bool) -> dict[str, str]:
    spec: dict[str, Any] = {"interactive": interactive}
    if config.get("provideClusterInfo"):
        spec["cluster"] = dict(cluster)
    info = {"apiVersion": config.get("apiVersion"), "kind": "ExecCredential", "spec": spec}
    configured_variables = {str(item["name"]): str(item.get("value") or "") for item in config.get("env") or ()}
    return {**os.environ, **configured_variables, "KUBERNETES_EXEC_INFO": json.dumps(info)}


def _read_status(command: str, output: bytes, version: str) -> Any:
    try:
        document = _parse_answer(output)
        status = document["status"]
        if document["apiVersion"] != version:
            raise _plugin_error(
                command, f"its output has version {document['apiVersion']}, but the kubeconfig requests {version}"
            )
        if not isinstance(status, dict):
            raise TypeError
        certificate, key = status.get("clientCertificateData"), status.get("clientKeyData")
        if bool(certificate) != bool(key) or not (certificate or status.get("token")):
            raise _plugin_error(command, "its output contains neither a token nor a certificate and key")
    except (ValueError, KeyError, TypeError):
        raise _plugin_error(command, "its output is not an ExecCredential") from None
    return status


def _parse_answer(output: bytes) -> Any:
    """Return the answer of a plugin, which may be JSON or YAML as in client-go. Raises ValueError."""
    with contextlib.suppress(ValueError):
        return json.loads(output)
    import yaml

    from bevel_tui.clusters.kube.contexts import yaml_loader

    try:
        return yaml.load(output, yaml_loader())  # noqa: S506 - a safe loader
    except yaml.YAMLError as error:
        raise ValueError(str(error)) from None


def _plugin_error(command: str, reason: str) -> BevelError:
    return BevelError(
        Code.ACCESS_DENIED,
        f"The credential plugin {command!r} in the kubeconfig failed.",
        details=(reason,),
        remedy=_RELOGIN,
    )
