"""One run of a kubeconfig's credential plugin (`exec`), by the protocol of client-go. `logins` decides when it runs.

The official client gives its terminal to every plugin, which would then read the keys typed into a full-screen program.
It also ignores `interactiveMode` and `provideClusterInfo`.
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
from dataclasses import dataclass, field
from typing import Any

from bevel_tui.clusters.kube.api_errors import AccessError
from bevel_tui.clusters.kube.contexts import yaml_loader
from bevel_tui.records.errors import Code
from bevel_tui.records.preset_problem import printable
from bevel_tui.records.text.bounded_parsers import load_json, load_yaml

_RELOGIN = "Log in again with your provider's tool (aws sso login, gcloud auth login, az login...)."
#: bytes of a plugin's answer and of its text that are kept
_MAX_ANSWER = 1 << 20
_MAX_TEXT = 2000
#: seconds for the rest of its text after its end
_LAST_TEXT = 0.3


@dataclass(eq=False, slots=True)
class Credential:
    """What identifies the user to a server. `expires` is in seconds since the epoch."""

    token: str | None = field(default=None, repr=False)
    #: a client certificate and its key
    pair: tuple[bytes, bytes] | None = field(default=None, repr=False)
    expires: float = float("inf")
    #: whether a server has accepted it
    is_accepted: bool = False


@dataclass(frozen=True, slots=True)
class Plugin:
    """The `exec` section of a user. `cluster` is what the plugin is told with `provideClusterInfo`."""

    config: Mapping[str, Any] = field(repr=False)
    cluster: Mapping[str, object] | None = None

    @property
    def command(self) -> str:
        """The program."""
        return str(self.config["command"])

    @property
    def mode(self) -> str:
        """The `interactiveMode`. It is optional in v1beta1."""
        return str(self.config.get("interactiveMode") or "IfAvailable")

    @property
    def key(self) -> str:
        """Equal for plugins that get the same input, and so share a credential."""
        return json.dumps([self.config, self.cluster], sort_keys=True, default=str)


class PluginRun(asyncio.SubprocessProtocol):
    """A plugin's process. It ends with its answer, although a browser that it has opened may keep its stderr."""

    def __init__(self, plugin: Plugin, *, has_terminal: bool) -> None:
        self._plugin = plugin
        #: whether it gets our stdin and stderr, as with kubectl. Otherwise it cannot open the terminal.
        self._has_terminal = has_terminal
        self._is_shown = has_terminal
        self._answer = self._text = b""
        self._exited = asyncio.Event()
        #: set at the end of stdout and of stderr
        self._closed = {1: asyncio.Event(), 2: asyncio.Event()}
        #: set when it has written to stderr
        self.spoke = asyncio.Event()

    def pipe_data_received(self, fd: int, data: bytes) -> None:
        """Keep the answer and the text."""
        if fd == 1:
            self._answer = (self._answer + data)[:_MAX_ANSWER]
            return
        self._text = (self._text + data)[-_MAX_TEXT:]
        self.spoke.set()
        if self._is_shown:
            _write_text(data)

    def pipe_connection_lost(self, fd: int, exc: Exception | None) -> None:
        """Note the end of the answer or the text."""
        self._closed[fd].set()

    def process_exited(self) -> None:
        """Note the end of the process."""
        self._exited.set()

    def show_text(self) -> None:
        """Write the plugin's text to stderr: what it has written so far, and all that follows."""
        self._is_shown = True
        _write_text(self._text)

    def list_last_lines(self) -> tuple[str, ...]:
        """Return the end of the plugin's text."""
        lines = self._text.decode(errors="replace").splitlines()
        return tuple(printable(line.strip(), 500) for line in lines if line.strip())[-6:]

    def has_named_browser(self) -> bool:
        """Whether its text speaks of a browser. With single sign-on, a tab opens and ends the login within a second."""
        return b"browser" in self._text.lower()

    async def run(self) -> Credential:
        """Run the plugin. A cancellation kills it. Raises AccessError."""
        is_interactive = self._has_terminal and self._plugin.mode != "Never" and os.isatty(0)
        if self._plugin.mode == "Always" and not is_interactive:
            raise self._fail("it needs a terminal (interactiveMode: Always)")
        with _restore_terminal() if self._has_terminal else contextlib.nullcontext():
            process = await self._start(is_interactive)
            try:
                await self._exited.wait()
                await self._closed[1].wait()
                if process.get_pipe_transport(2) is not None:
                    with contextlib.suppress(TimeoutError):
                        await asyncio.wait_for(self._closed[2].wait(), _LAST_TEXT)
            finally:
                process.close()
                await self._exited.wait()
        code = process.get_returncode()
        if code:
            raise self._fail(*self.list_last_lines() or (f"it exited with code {code}",))
        try:
            return _read_credential(self._answer, str(self._plugin.config["apiVersion"]))
        except ValueError as error:
            raise self._fail(str(error)) from None

    async def _start(self, is_interactive: bool) -> asyncio.SubprocessTransport:
        command = self._plugin.command
        config = self._plugin.config
        try:
            process, _ = await asyncio.get_running_loop().subprocess_exec(
                lambda: self,
                command,
                *map(str, config.get("args") or ()),
                env=_build_environment(self._plugin, is_interactive),
                stdin=None if is_interactive else subprocess.DEVNULL,
                stderr=None if self._has_terminal and os.isatty(2) else subprocess.PIPE,
                start_new_session=not self._has_terminal,
            )
        except FileNotFoundError:
            raise AccessError(
                Code.ACCESS_DENIED,
                "plugin-missing",
                f"The credential plugin {command!r} in the kubeconfig is not installed.",
                remedy=config.get("installHint") or f"Install {command} and make sure that it is on PATH.",
            ) from None
        except (OSError, ValueError) as error:
            raise self._fail(str(error)) from None
        return process

    def _fail(self, *reasons: str) -> AccessError:
        message = f"The credential plugin {self._plugin.command!r} in the kubeconfig failed."
        return AccessError(Code.ACCESS_DENIED, "plugin-failed", message, details=reasons, remedy=_RELOGIN)


def _write_text(data: bytes) -> None:
    with contextlib.suppress(OSError, ValueError):  # stderr is closed
        sys.stderr.write(data.decode(errors="replace"))
        sys.stderr.flush()


@contextlib.contextmanager
def _restore_terminal() -> Iterator[None]:
    """A plugin that is killed while it asks for a password leaves the echo off."""
    import termios

    settings = termios.tcgetattr(0) if os.isatty(0) else None
    try:
        yield
    finally:
        with contextlib.suppress(termios.error):
            if settings is not None and termios.tcgetattr(0) != settings:
                termios.tcsetattr(0, termios.TCSANOW, settings)


def _build_environment(plugin: Plugin, is_interactive: bool) -> dict[str, str]:
    spec: dict[str, object] = {"interactive": is_interactive}
    if plugin.cluster is not None:
        spec["cluster"] = dict(plugin.cluster)
    info = {"apiVersion": plugin.config["apiVersion"], "kind": "ExecCredential", "spec": spec}
    variables = {str(item["name"]): str(item.get("value") or "") for item in plugin.config.get("env") or ()}
    return {**os.environ, **variables, "KUBERNETES_EXEC_INFO": json.dumps(info)}


def _read_credential(answer: bytes, version: str) -> Credential:
    """Raises ValueError with the reason, which never quotes the answer."""
    try:
        document = _parse_answer(answer.decode())
        status = document["status"]
        answered_version = document["apiVersion"]
        token, certificate, key = map(status.get, ("token", "clientCertificateData", "clientKeyData"))
        until = status.get("expirationTimestamp")
        expires = datetime.datetime.fromisoformat(until).timestamp() if until else float("inf")
    except (ValueError, KeyError, TypeError, AttributeError):
        raise ValueError("its output is not an ExecCredential") from None
    if answered_version != version:
        raise ValueError(f"its output has version {answered_version}, but the kubeconfig requests {version}")
    if bool(certificate) != bool(key) or not (certificate or token):
        raise ValueError("its output contains neither a token nor a certificate and key")
    pair = (str(certificate).encode(), str(key).encode()) if certificate else None
    return Credential(str(token) if token else None, pair, expires)


def _parse_answer(text: str) -> Any:
    """Return the answer of a plugin, which may be JSON or YAML as in client-go. Raises ValueError."""
    with contextlib.suppress(ValueError):
        return load_json(text)
    import yaml

    try:
        return load_yaml(text, yaml_loader())
    except yaml.YAMLError as error:
        raise ValueError(str(error)) from None
