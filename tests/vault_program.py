"""The program of HashiCorp Vault for tests: from PATH, or where `.ci/run` installs it. It runs on loopback, in memory."""

from __future__ import annotations

import base64
import json
import os
import shutil
import socket
import subprocess
import time
import urllib.request
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from bevel_tui.platforms.common.certificates.vault_job import SCRIPT

_CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "bevel-tui-tests" / "vault"
VAULT = shutil.which("vault") or shutil.which("vault", path=str(_CACHE / "bin"))
#: the command that installs it
INSTALL = f"micromamba create -y -p {_CACHE} -c conda-forge --override-channels vault"
_POLICY = 'path "secretsv2/data/carrier/*" { capabilities = ["list", "read", "create", "update"] }'


class VaultServer:
    """A Vault with the secrets of an organization `carrier`, whose pods log in with signed tokens, as with those of
    Kubernetes."""

    def __init__(self, port: int) -> None:
        self.address = f"http://127.0.0.1:{port}"
        self.key = rsa.generate_private_key(65537, 2048)

    def ask(self, path: str, body: dict[str, Any] | None = None) -> Any:
        """The answer to a request as root. With a `body`, it is a POST."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.address}/v1/{path}", data, {"X-Vault-Token": "root"})
        with urllib.request.urlopen(request, timeout=10) as answer:
            return json.loads(answer.read() or b"null")

    def entry(self, path: str, data: dict[str, str] | None = None) -> dict[str, str]:
        """The data of an entry of the organization, after it was written if `data` is given."""
        if data is not None:
            self.ask(f"secretsv2/data/carrier/{path}", {"data": data})
        found: dict[str, str] = self.ask(f"secretsv2/data/carrier/{path}")["data"]["data"]
        return found

    def prepare(self) -> None:
        """Create the engine, the login and the policy as the chart bevel-vault-mgmt does."""
        public = self.key.public_key().public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
        )
        self.ask("sys/mounts/secretsv2", {"type": "kv", "options": {"version": "2"}})
        self.ask("sys/auth/carrier", {"type": "jwt"})
        self.ask("auth/carrier/config", {"jwt_validation_pubkeys": [public.decode()]})
        self.ask("sys/policies/acl/carrier", {"policy": _POLICY})
        role = {"role_type": "jwt", "user_claim": "sub", "bound_subject": "vault-auth", "token_policies": ["carrier"]}
        self.ask("auth/carrier/role/vault-role", role)

    def token(self, subject: str) -> str:
        """The token of a ServiceAccount."""
        parts = {"alg": "RS256"}, {"sub": subject, "nbf": int(time.time()) - 60, "exp": int(time.time()) + 600}
        text = ".".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in parts)
        signature = self.key.sign(text.encode(), padding.PKCS1v15(), hashes.SHA256())
        return f"{text}.{base64.urlsafe_b64encode(signature).decode().rstrip('=')}"

    def run(self, folder: Path, tasks: Sequence[str], subject: str = "vault-auth") -> list[str]:
        """The log of the script that writes certificates (`platforms.common.certificates.vault_job`)."""
        token = folder / "jwt"
        token.write_text(self.token(subject))
        environment = {
            "PATH": os.environ["PATH"],
            "VAULT_ADDR": self.address,
            "VAULT_APP_ROLE": "vault-role",
            "KUBERNETES_AUTH_PATH": "carrier",
            "VAULT_SECRET_ENGINE": "secretsv2",
            "VAULT_SECRET_PREFIX": "data/carrier",
            "TOKEN_FILE": str(token),
        }
        script = SCRIPT.replace("/tmp/", f"{folder}/")
        command = ["sh", "-c", script, "sh", *tasks]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=True)
        return done.stdout.splitlines()


@contextmanager
def run_vault_server(home: Path) -> Iterator[VaultServer]:
    """A running Vault. `home` is an empty folder."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    command = [str(VAULT), "server", "-dev", "-dev-root-token-id=root", f"-dev-listen-address=127.0.0.1:{port}"]
    process = subprocess.Popen(
        command,
        env={"HOME": str(home), "PATH": os.environ["PATH"]},
        stdout=subprocess.DEVNULL,
        stderr=subprocess.STDOUT,
    )
    server = VaultServer(port)
    try:
        for _ in range(100):
            try:
                server.ask("sys/health")
                break
            except OSError:
                time.sleep(0.2)
        server.prepare()
        yield server
    finally:
        process.terminate()
        process.wait()
