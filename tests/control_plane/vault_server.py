"""HashiCorp Vault with its storage in memory, for pods that log in with the tokens of real API servers."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.control_plane.planes import die_with_parent, find_free_port

#: the root token, as `Person.root_token` writes it into the namespaces
TOKEN = "t"


class VaultServer:
    """One server on loopback, at `port`."""

    def __init__(self, program: str, folder: Path) -> None:
        self.port = find_free_port()
        where = f"127.0.0.1:{self.port}"
        options = ("-dev", "-dev-no-store-token", f"-dev-root-token-id={TOKEN}", f"-dev-listen-address={where}")
        with (folder / "vault.log").open("wb") as log:
            self._process = subprocess.Popen(
                [program, "server", *options],
                env={"HOME": str(folder), "PATH": os.environ["PATH"]},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                preexec_fn=die_with_parent,  # noqa: PLW1509 - as in planes.py
            )

    def ask(self, path: str) -> Any:
        """The answer of the HTTP API; None where nothing is."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/{path}", headers={"X-Vault-Token": TOKEN})
        try:
            with urllib.request.urlopen(request, timeout=10) as answer:
                return json.loads(answer.read())
        except urllib.error.HTTPError as error:
            if error.code == 404:
                return None
            raise

    def roles(self) -> dict[str, list[str]]:
        """The namespaces that may log in at each auth path of Kubernetes."""
        paths = [path for path, one in self.ask("sys/auth")["data"].items() if one["type"] == "kubernetes"]
        found = {path: self.ask(f"auth/{path}role/vault-role") for path in paths}
        return {path: one["data"]["bound_service_account_namespaces"] for path, one in found.items() if one}

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait()


@contextlib.contextmanager
def run_vault_server(program: str, folder: Path) -> Iterator[VaultServer]:
    """A server that is ready."""
    server = VaultServer(program, folder)
    try:
        for _ in range(150):
            with contextlib.suppress(OSError):
                server.ask("sys/health")
                break
            time.sleep(0.2)
        yield server
    finally:
        server.stop()
