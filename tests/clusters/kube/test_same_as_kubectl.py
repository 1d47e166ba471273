"""If kubectl works with a kubeconfig in this shell, so do we. Both programs run, and a server compares who they say they are."""

import asyncio
import base64
import json
import os
import ssl
import sys
from dataclasses import dataclass, field

import pytest
import trustme
from aiohttp import web
from aiohttp.test_utils import TestServer as LoopbackServer

from tests import preloaded
from tests.marks import repeated
from tests.offline.attempts import guard_environment
from tests.tools import binaries

pytestmark = pytest.mark.outside

AUTHORITY = trustme.CA()
CLIENT = AUTHORITY.issue_cert("jane.test")
CERTIFICATE, KEY = CLIENT.cert_chain_pems[0].bytes().decode(), CLIENT.private_key_pem.bytes().decode()
V1, V1BETA1 = "client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"
_PLAIN_OPTION = "--kubeconfig $PWD/config"


def encode(text):
    return base64.b64encode(text.encode()).decode()


def answer(version=V1, **status):
    document = {"apiVersion": version, "kind": "ExecCredential", "status": status or {"token": "$TOKEN"}}
    return f"cat <<END\n{json.dumps(document)}\nEND"


def plugin(version=V1, mode="IfAvailable", **more):
    return {"exec": {"apiVersion": version, "command": "./plugin", "interactiveMode": mode, **more}}


@dataclass
class Case:
    user: dict
    script: str = ""
    cluster: dict = field(default_factory=dict)
    #: what the person types at the prompt "Code:"; None: there is no terminal
    typed: str | None = None
    #: how the shell passes the file `config`
    option: str = _PLAIN_OPTION
    path: str = ""


CASES = {
    "token, impersonation": Case({"token": "t", "as": "jane", "as-groups": ["a", "b"]}),
    "password": Case({"username": "jane", "password": "p:ß"}),
    "client certificate": Case({"client-certificate-data": encode(CERTIFICATE), "client-key-data": encode(KEY)}),
    "pipe": Case({"token": "t"}, option="--kubeconfig <(cat config)"),
    "server with a path, empty and unknown fields": Case(
        {"token": "t"}, cluster={"certificate-authority-data": "", "api-version": "v1"}, path="/k8s/clusters/c-1"
    ),
    "plugin with null fields": Case(plugin(V1BETA1, None, env=None, args=None), f"TOKEN=t\n{answer(V1BETA1)}"),
    "plugin with variables and warnings": Case(
        plugin(env=[{"name": "TOKEN", "value": "e"}]), f"echo deprecated >&2\n{answer()}"
    ),
    "plugin with a certificate": Case(
        plugin(),
        answer(clientCertificateData=CERTIFICATE, clientKeyData=KEY, expirationTimestamp="2999-01-01T00:00:00Z"),
    ),
    "plugin with another clock": Case(
        plugin(), answer(token="t", expirationTimestamp="2001-01-01T00:00:00.123456789+02:00")
    ),
    "token before plugin": Case({"token": "t", **plugin()}, "exit 1"),
    "code on stdin": Case(plugin(mode="Always"), f"printf Code: >&2; read TOKEN\n{answer()}", typed="123"),
    "code on /dev/tty": Case(
        plugin(mode="Never"), f"printf Code: >/dev/tty; read TOKEN </dev/tty\n{answer()}", typed="456"
    ),
    "plugin that wants a terminal for its text": Case(
        plugin(), f"[ -t 2 ] || exit 1; printf Code: >&2; read TOKEN\n{answer()}", typed="789"
    ),
}


async def run_in_shell(command, folder, typed):
    """Run a command, in a terminal of its own if the person types. Return its output."""
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "SSL_CERT_FILE": str(folder / "ca.pem")}
    words = ["bash", "-c", command]
    if typed is not None:
        words = [sys.executable, "-c", "import pty, sys; pty.spawn(sys.argv[1:])", *words]
    child = await asyncio.create_subprocess_exec(
        *words, cwd=folder, env=environment | guard_environment(), stdin=-1, stdout=-1, stderr=-2
    )
    output, prompts = b"", 0
    while piece := await child.stdout.read(1 << 16):
        output += piece
        if output.count(b"Code:") > prompts:
            prompts += 1
            child.stdin.write(f"{typed}\n".encode())
    child.stdin.close()
    await child.wait()
    return output.decode(errors="replace")


async def run_status(case, folder):
    """Run `bevel-tui status` and return its output. Only a terminal or a pipe needs a shell, and so a new interpreter."""
    if case.typed is not None or case.option != _PLAIN_OPTION:
        return await run_in_shell(f"{sys.executable} -m bevel_tui status {case.option}", folder, case.typed)
    environment = {**os.environ, "SSL_CERT_FILE": str(folder / "ca.pem")}
    done = await asyncio.to_thread(preloaded.run, ["status", "--kubeconfig", str(folder / "config")], environment, 120)
    return done.stdout + done.stderr


#: These differ from another case in a detail. The first two also need a new interpreter.
VARIANTS = (
    "plugin that wants a terminal for its text",
    "code on /dev/tty",
    "plugin with null fields",
    "token before plugin",
)


@pytest.mark.parametrize(
    "case", [repeated(case) if name in VARIANTS else case for name, case in CASES.items()], ids=CASES
)
async def test_server_sees_the_same_user_as_with_kubectl(case, tmp_path):
    try:
        kubectl = binaries.kubectl()
    except binaries.BinaryMissingError as missing:
        pytest.skip(str(missing))
    identities = set()

    async def note_identity(request):
        headers = [item for item in request.headers.items() if item[0].startswith(("Authorization", "Impersonate"))]
        certificate = request.get_extra_info("peercert") or {}
        identities.add((*sorted(headers), certificate.get("subjectAltName"), request.path.startswith(case.path)))
        return web.json_response({"gitVersion": "v1.34.0", "metadata": {}, "items": []})

    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.verify_mode = ssl.CERT_OPTIONAL
    AUTHORITY.issue_cert("127.0.0.1").configure_cert(tls)
    AUTHORITY.configure_trust(tls)
    application = web.Application()
    application.router.add_route("*", "/{path:.*}", note_identity)
    server = LoopbackServer(application)
    await server.start_server(ssl=tls)
    cluster = {"server": f"https://127.0.0.1:{server.port}{case.path}", **case.cluster}
    document = {
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "u", "user": case.user}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "x",
    }
    (tmp_path / "config").write_text(json.dumps(document))
    AUTHORITY.cert_pem.write_to_path(tmp_path / "ca.pem")
    (tmp_path / "plugin").write_text(f"#!/bin/sh\n{case.script}\n")
    (tmp_path / "plugin").chmod(0o700)
    try:
        output = await run_in_shell(f"{kubectl} {case.option} get --raw {case.path}/version", tmp_path, case.typed)
        assert "v1.34.0" in output
        expected, identities = identities, set()
        output = await run_status(case, tmp_path)
    finally:
        await server.close()
    assert identities == expected, output
    assert "Traceback" not in output
    assert output.count("Code:") == (case.typed is not None)
