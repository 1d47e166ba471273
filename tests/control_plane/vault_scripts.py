"""Runs the scripts of Bevel's charts that use Vault against a real one, for simulated pods on real control planes.

Each run gets what its pod would have: the environment, the mounted files, and a token of its ServiceAccount, which Vault
lets the API server review.
"""

from __future__ import annotations

import asyncio
import os
import re
import tempfile
from pathlib import Path
from typing import Literal

from bevel_tui.sandbox.workloads.fake_containers import PodContext

_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
#: Scripts take real time, while the kubelet's back-off is accelerated. If logins could overlap the script that sets
#: Vault up, a Job would use up its attempts before that script ends.
_ONE_AT_A_TIME = asyncio.Lock()


async def run_vault_script(port: int, context: PodContext, what: Literal["manage", "login"]) -> None:
    """Run a script of a container. Whatever Vault's address in its release is, it leads to `port` on loopback.

    `manage`: the whole script. `login`: only the function with which all other scripts begin.
    """
    async with _ONE_AT_A_TIME:
        await _run_script(port, context, what)


async def _run_script(port: int, context: PodContext, what: Literal["manage", "login"]) -> None:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        files = {**context.files, **await _account(context)}
        moved = {path: folder / path.strip("/") for path in files}
        for path, content in files.items():
            moved[path].parent.mkdir(parents=True, exist_ok=True)
            moved[path].write_bytes(_moved(content.decode(errors="replace"), folder).encode())
        if what == "manage":
            spec = next(one for one in context.pod["spec"]["containers"] if one["name"] == context.container)
            script = _moved(spec["args"][-1], folder)
        else:
            library = next(path for path in moved if path.endswith("bevel-vault.sh"))
            script = f". {moved[library]}; vaultBevelFunc init"
        (folder / ".curlrc").write_text(f'connect-to = "::127.0.0.1:{port}"\n')
        process = await asyncio.create_subprocess_exec(
            "bash",
            "-c",
            script,
            cwd=folder,
            env={
                "PATH": os.environ["PATH"],
                **context.env,
                "POLICIES_PATH": str(folder / "policies"),
                "CURL_HOME": str(folder),
            },
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
        )
        said, _ = await process.communicate()
    # tokens stay out of logs
    text = re.sub(r'"client_token":"[^"]*"', '"client_token":"..."', said.decode(errors="replace"))
    for line in text.splitlines():
        context.log(line)
    if process.returncode:
        raise context.fail(text[-500:], process.returncode)


def _moved(text: str, folder: Path) -> str:
    return text.replace(_ACCOUNT, str(folder / _ACCOUNT.strip("/")))


async def _account(context: PodContext) -> dict[str, bytes]:
    """The files that a kubelet mounts for the ServiceAccount."""
    client = context.site.client
    path = f"/api/v1/namespaces/{context.namespace}/serviceaccounts/{context.account}/token"
    body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {"expirationSeconds": 600}}
    token = await client.request("POST", path, body=body)
    authority = await context.read("ConfigMap", "kube-root-ca.crt")
    return {
        f"{_ACCOUNT}/token": token["status"]["token"].encode(),
        f"{_ACCOUNT}/ca.crt": (authority or {})["ca.crt"],
    }
