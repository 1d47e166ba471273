"""Private kubeconfig with one context for a Helm operation, so that Helm uses the same connection as bevel-tui.

Helm never runs the user's credential plugin: it has no terminal, and each process would begin a login of its own. A
fixed token could expire while Helm waits for a hook. So Helm gets a plugin of ours, which asks this process through two
named pipes. The credential thus reaches no file. The kubeconfig is removed when the operation ends.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import secrets
import sys
import time
from collections.abc import AsyncIterator
from pathlib import Path
from typing import BinaryIO

from bevel_tui.clusters.helm.child_process import write_private
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.kube.contexts import kubeconfig_paths
from bevel_tui.clusters.kube.credentials import Credentials, find_credentials
from bevel_tui.clusters.kube.exec_plugins import Credential
from bevel_tui.records.errors import BevelError
from bevel_tui.tasks import run_tasks

_VERSION = "client.authentication.k8s.io/v1"
_IMPERSONATION = ("as", "as-uid", "as-groups", "as-user-extra")
#: Helm's plugin. An empty line means that the login has failed.
_ASK = "import sys; print(file=open(sys.argv[1], 'w'), flush=True); a = open(sys.argv[2]).readline(); print(a); sys.exit(len(a) < 2)"


@contextlib.asynccontextmanager
async def private_kubeconfig(operation: HelmOperation, folder: Path) -> AsyncIterator[Path]:
    """Write the kubeconfig for one operation into a private `folder` and yield its path.

    If the context cannot be used, Helm gets the user's file itself and reports the error.
    """
    explicit = None if operation.kubeconfig is None else str(operation.kubeconfig)
    try:
        credentials = find_credentials(explicit, operation.context)
    except BevelError:
        yield kubeconfig_paths(explicit)[0]
        return
    async with contextlib.AsyncExitStack() as stack:
        user = dict(credentials.entry.user)
        if credentials.is_renewable:
            user = {key: value for key, value in user.items() if key in _IMPERSONATION}
            user["exec"] = await stack.enter_async_context(_serve_credentials(credentials, folder))
        document = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "cluster", "cluster": credentials.entry.cluster.json}],
            "users": [{"name": "user", "user": user}],
            "contexts": [{"name": operation.context, "context": {"cluster": "cluster", "user": "user"}}],
            "current-context": operation.context,
        }
        path = write_private(folder / "cluster.json", json.dumps(document, default=str).encode())
        stack.callback(path.unlink, missing_ok=True)
        yield path


@contextlib.asynccontextmanager
async def _serve_credentials(credentials: Credentials, folder: Path) -> AsyncIterator[dict[str, object]]:
    """Yield the `exec` section of a plugin that gets its answers from here."""
    # client-go keeps a plugin's answer by its arguments, and a process of the SDK serves several contexts
    paths = [folder / f"{name}-{secrets.token_hex(4)}" for name in ("questions", "answers")]
    loop = asyncio.get_running_loop()
    questions = asyncio.StreamReader()
    async with contextlib.AsyncExitStack() as stack:
        for path in paths:
            os.mkfifo(path, 0o600)
            stack.callback(path.unlink, missing_ok=True)
        # a pipe that is open in both directions opens at once, and outlives each run of the plugin
        asked, answered = (stack.enter_context(path.open("r+b", buffering=0)) for path in paths)
        reading, _ = await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(questions), asked)
        stack.callback(reading.close)
        await stack.enter_async_context(run_tasks(_answer(questions, answered, credentials)))
        arguments = ["-I", "-S", "-c", _ASK, *map(str, paths)]
        yield {"apiVersion": _VERSION, "command": sys.executable, "args": arguments, "interactiveMode": "Never"}


async def _answer(questions: asyncio.StreamReader, answers: BinaryIO, credentials: Credentials) -> None:
    given = None
    ends = 0
    while await questions.readline():
        try:
            # client-go asks again before the expiry only after a server has refused the credential
            given = await credentials.get(refused=given if time.time() < ends else None)
        except BevelError:
            answers.write(b"\n")
            continue
        ends = int(min(given.expires if credentials.login is None else credentials.login.due, time.time() + 3600))
        answers.write(f"{_render_credential(given, ends)}\n".encode())  # the plugin is reading, so this does not wait


def _render_credential(credential: Credential, ends: int) -> str:
    """Return an ExecCredential that expires at `ends`, in seconds since the epoch."""
    status = {"token": credential.token, "expirationTimestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(ends))}
    if credential.pair is not None:
        status["clientCertificateData"], status["clientKeyData"] = (part.decode() for part in credential.pair)
    return json.dumps({"apiVersion": _VERSION, "kind": "ExecCredential", "status": status})
