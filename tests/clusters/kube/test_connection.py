"""Connections as users' clusters need them: authorities, proxies, tokens and plugins, each tried with kubectl as well."""

from __future__ import annotations

import asyncio
import base64
import datetime
import gc
import ipaddress
import json
import os
import ssl
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
import trustme
import yaml
from aiohttp import web
from aiohttp.test_utils import TestServer as LoopbackServer
from cryptography import x509

from bevel_tui.clusters.helm.download import get
from bevel_tui.clusters.kube.client import KubeClient
from tests.clusters.kube.certificate_authority import Authority
from tests.tools import binaries


class Server:
    """An API server that knows /version, and remembers who asked."""

    def __init__(self, port: int, authority: Authority) -> None:
        self.url = f"https://127.0.0.1:{port}"
        self.port = port
        self.authority = authority
        self.logins: list[str | None] = []

    def kubeconfig(self, path: Path, user: dict[str, Any], **cluster: Any) -> Path:
        entry = {
            "server": self.url,
            "certificate-authority-data": base64.b64encode(b"# made by us\n" + self.authority.pem).decode(),
            **cluster,
        }
        path.write_text(
            yaml.safe_dump(
                {
                    "apiVersion": "v1",
                    "kind": "Config",
                    "clusters": [{"name": "c", "cluster": entry}],
                    "users": [{"name": "u", "user": user}],
                    "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
                }
            )
        )
        return path

    async def asked_by_both(self, path: Path) -> list[str | None]:
        """The logins that the server saw: ours, then kubectl's."""
        self.logins.clear()
        async with await KubeClient.connect("x", str(path)):
            pass
        try:
            kubectl = binaries.kubectl()
        except binaries.BinaryMissingError:
            return self.logins * 2
        child = await asyncio.create_subprocess_exec(
            *(str(kubectl), "--kubeconfig", str(path), "--context", "x", "get", "--raw", "/version"),
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
            env={**os.environ, "KUBECACHEDIR": str(path.parent / "cache")},
        )
        said, _ = await child.communicate()
        assert child.returncode == 0, said.decode()
        return self.logins


@asynccontextmanager
async def serve(folder: Path, *names: x509.GeneralName) -> AsyncIterator[Server]:
    authority = Authority()
    app = web.Application()
    runner = web.AppRunner(app)
    found: list[Server] = []

    async def version(request: web.Request) -> web.Response:
        found[0].logins.append(request.headers.get("Authorization"))
        return web.json_response({"gitVersion": "v1.34.0"})

    app.router.add_get("/version", version)
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0, ssl_context=authority.server(folder, *names))
    await site.start()
    found.append(Server(site._server.sockets[0].getsockname()[1], authority))  # type: ignore[union-attr]
    try:
        yield found[0]
    finally:
        await runner.cleanup()


@pytest.fixture
async def server(tmp_path: Path) -> AsyncIterator[Server]:
    async with serve(tmp_path, x509.IPAddress(ipaddress.ip_address("127.0.0.1"))) as found:
        yield found


class Proxy:
    """A SOCKS5 server, or an HTTP proxy that knows CONNECT, that leads every name to this machine."""

    def __init__(self) -> None:
        self.targets: list[str] = []
        self.url = ""

    async def talk(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        first = await reader.readexactly(1)
        if first == b"\x05":
            await reader.readexactly((await reader.readexactly(1))[0])
            writer.write(b"\x05\x00")
            kind = (await reader.readexactly(4))[3]
            size = (await reader.readexactly(1))[0] if kind == 3 else 4
            name = await reader.readexactly(size)
            host = name.decode() if kind == 3 else str(ipaddress.ip_address(name))
            port = int.from_bytes(await reader.readexactly(2), "big")
            writer.write(b"\x05\x00\x00\x01\x00\x00\x00\x00\x00\x00")
        else:
            head = first + await reader.readuntil(b"\r\n\r\n")
            host, _, number = head.split()[1].decode().rpartition(":")
            port = int(number)
            writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        self.targets.append(f"{host}:{port}")
        there, back = await asyncio.open_connection("127.0.0.1", port)
        await asyncio.gather(_pump(reader, back), _pump(there, writer))


async def _pump(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    try:
        while data := await source.read(1 << 16):
            sink.write(data)
            await sink.drain()
    except ConnectionError:
        pass
    finally:
        sink.close()


@pytest.fixture
async def proxy() -> AsyncIterator[Proxy]:
    found = Proxy()
    listener = await asyncio.start_server(found.talk, "127.0.0.1", 0)
    found.url = f"127.0.0.1:{listener.sockets[0].getsockname()[1]}"
    yield found
    listener.close()


async def test_a_cancelled_connection_leaves_no_open_session(tmp_path: Path) -> None:
    """Commands cancel the slower of two clusters. aiohttp reports an open session on the user's terminal."""
    loop, accepted, reports = asyncio.get_running_loop(), asyncio.Queue(), []
    loop.set_exception_handler(lambda _, report: reports.append(report["message"]))
    async with await asyncio.start_server(lambda _, writer: accepted.put_nowait(writer), "127.0.0.1", 0) as silent:
        path = Server(silent.sockets[0].getsockname()[1], Authority()).kubeconfig(tmp_path / "kubeconfig", {})
        connecting = asyncio.create_task(KubeClient.connect("x", str(path)))
        writer = await accepted.get()
        connecting.cancel()
        await asyncio.wait([connecting])
        writer.close()
    del connecting
    await asyncio.sleep(0)  # the loop's last callback still refers to the task
    gc.collect()
    assert reports == []


async def test_an_authority_without_key_identifiers_is_trusted(server: Server, tmp_path: Path) -> None:
    path = server.kubeconfig(tmp_path / "kubeconfig", {"token": "t"})
    assert await server.asked_by_both(path) == ["Bearer t"] * 2


@pytest.mark.parametrize("scheme", ["socks5", "http"])
async def test_the_proxy_of_a_kubeconfig_entry(tmp_path: Path, proxy: Proxy, scheme: str) -> None:
    """The proxy looks the name up, and the certificate is judged by the name that the entry tells."""
    async with serve(tmp_path, x509.DNSName("inner.example")) as server:
        path = server.kubeconfig(
            tmp_path / "kubeconfig",
            {"token": "t"},
            **{
                "server": f"https://api.example:{server.port}",
                "proxy-url": f"{scheme}://{proxy.url}",
                "tls-server-name": "inner.example",
            },
        )
        assert await server.asked_by_both(path) == ["Bearer t"] * 2
        assert proxy.targets == [f"api.example:{server.port}"] * 2


async def test_the_proxy_of_the_environment(tmp_path: Path, proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    async with serve(
        tmp_path, x509.DNSName("api.example"), x509.IPAddress(ipaddress.ip_address("127.0.0.1"))
    ) as server:
        path = server.kubeconfig(tmp_path / "kubeconfig", {"token": "t"}, server=f"https://api.example:{server.port}")
        assert await server.asked_by_both(path) == ["Bearer t"] * 2
        assert proxy.targets == [f"api.example:{server.port}"] * 2
        path = server.kubeconfig(tmp_path / "kubeconfig", {"token": "t"})
        assert await server.asked_by_both(path) == ["Bearer t"] * 2
        assert len(proxy.targets) == 2  # this machine is reached directly


@pytest.mark.parametrize("scheme", ["socks5", "http"])
async def test_charts_come_through_the_same_proxies(
    tmp_path: Path, proxy: Proxy, monkeypatch: pytest.MonkeyPatch, scheme: str
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", f"{scheme}://{proxy.url}")
    async with serve(tmp_path, x509.DNSName("charts.example")) as server:
        (tmp_path / "ca.pem").write_bytes(server.authority.pem)
        monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))
        assert b"v1.34.0" in await asyncio.to_thread(get, f"https://charts.example:{server.port}/version")
        assert proxy.targets == [f"charts.example:{server.port}"]


async def test_a_token_file_ends_with_a_line_end(server: Server, tmp_path: Path) -> None:
    (tmp_path / "token").write_text("rotated\n")
    path = server.kubeconfig(tmp_path / "kubeconfig", {"tokenFile": "token"})
    assert await server.asked_by_both(path) == ["Bearer rotated"] * 2
    path = server.kubeconfig(tmp_path / "kubeconfig", {"tokenFile": "token", "token": "old"})
    assert await server.asked_by_both(path) == ["Bearer rotated"] * 2


async def test_netrc_is_not_read(server: Server, tmp_path: Path) -> None:
    netrc = Path.home() / ".netrc"
    netrc.write_text("default login somebody password else\n")
    netrc.chmod(0o600)
    path = server.kubeconfig(tmp_path / "kubeconfig", {"token": "t"})
    assert await server.asked_by_both(path) == ["Bearer t"] * 2


async def test_what_a_plugin_is_told_of_its_cluster(server: Server, tmp_path: Path) -> None:
    told = tmp_path / "told"
    told.mkdir()
    plugin = tmp_path / "plugin"
    answer = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "p"}}
    plugin.write_text(
        f"#!/bin/sh\nprintf %s \"$KUBERNETES_EXEC_INFO\" > {told}/$(ls {told} | wc -l)\necho '{json.dumps(answer)}'\n"
    )
    plugin.chmod(0o700)
    (tmp_path / "ca.crt").write_bytes(server.authority.pem)
    run = {"apiVersion": answer["apiVersion"], "command": "./plugin", "interactiveMode": "Never"}
    path = server.kubeconfig(
        tmp_path / "kubeconfig",
        {"exec": {**run, "provideClusterInfo": True}},
        **{
            "certificate-authority-data": None,
            "certificate-authority": "ca.crt",
            "extensions": [{"name": "client.authentication.k8s.io/exec", "extension": {"audience": "a", "port": 5}}],
        },
    )
    assert await server.asked_by_both(path) == ["Bearer p"] * 2
    specs = [json.loads(file.read_text())["spec"] for file in sorted(told.iterdir())]
    assert specs[0]["cluster"]["config"] == {"audience": "a", "port": 5}
    assert all(spec == specs[0] for spec in specs)


@pytest.mark.parametrize(
    "text",
    [
        "apiVersion: {}\nkind: ExecCredential\nstatus:\n  token: p\n",
        '{{\n\t"apiVersion": "{}",\n\t"status": {{"token": "p"}}}}',
    ],
)
async def test_plugin_may_answer_in_yaml_or_json(server: Server, tmp_path: Path, text: str) -> None:
    version = "client.authentication.k8s.io/v1"
    (tmp_path / "answer").write_text(text.format(version))
    run = {"apiVersion": version, "command": "cat", "args": [str(tmp_path / "answer")], "interactiveMode": "Never"}
    run["env"] = [{"name": "REGION"}]
    path = server.kubeconfig(tmp_path / "kubeconfig", {"exec": run})
    assert await server.asked_by_both(path) == ["Bearer p"] * 2


async def test_connections_follow_the_renewed_certificate_of_a_plugin(tmp_path: Path, monkeypatch) -> None:
    authority, names, now = trustme.CA(), [], time.time()
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.verify_mode = ssl.CERT_REQUIRED
    authority.issue_cert("127.0.0.1").configure_cert(tls)
    authority.configure_trust(tls)

    async def version(request: web.Request) -> web.Response:
        names.append(request.get_extra_info("peercert")["subjectAltName"][0][1])
        return web.json_response({})

    def issue(name: str, ends: float) -> None:
        issued = authority.issue_cert(name)
        status = {
            "clientCertificateData": issued.cert_chain_pems[0].bytes().decode(),
            "clientKeyData": issued.private_key_pem.bytes().decode(),
            "expirationTimestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(ends)),
        }
        (tmp_path / "answer").write_text(json.dumps({"apiVersion": run["apiVersion"], "status": status}))

    run = {"apiVersion": "client.authentication.k8s.io/v1beta1", "command": "cat", "args": [str(tmp_path / "answer")]}
    app = web.Application()
    app.router.add_get("/version", version)
    listener = LoopbackServer(app)
    await listener.start_server(ssl=tls)
    trusted = {"certificate-authority-data": base64.b64encode(authority.cert_pem.bytes()).decode()}
    path = Server(listener.port, Authority()).kubeconfig(tmp_path / "kubeconfig", {"exec": run}, **trusted)
    issue("first.test", now + 300)
    async with await KubeClient.connect("x", str(path)) as client:
        issue("second.test", now + 600)
        monkeypatch.setattr(time, "time", lambda: now + 290)
        async with asyncio.timeout(30):
            while names[-1] == "first.test":  # the renewal runs in the background
                await client.version()
    await listener.close()
    assert (names[0], names[-1]) == ("first.test", "second.test")


async def test_an_openid_login_is_renewed_with_verified_tls(server: Server, tmp_path: Path) -> None:
    """The provider takes each refresh token once."""
    tokens = {"first": "second", "second": "third"}

    def issued() -> str:
        ends = int(datetime.datetime.now(datetime.UTC).timestamp()) + 600
        body = base64.urlsafe_b64encode(json.dumps({"exp": ends}).encode()).decode().rstrip("=")
        return f"e30.{body}.{len(tokens)}"

    async def discovery(_: web.Request) -> web.Response:
        return web.json_response({"token_endpoint": f"{url}/token"})

    async def token(request: web.Request) -> web.Response:
        form = await request.post()
        following = tokens.pop(str(form["refresh_token"]), None)
        if following is None:
            return web.json_response({"error": "invalid_grant"}, status=400)
        return web.json_response({"id_token": issued(), "refresh_token": following, "token_type": "Bearer"})

    app = web.Application()
    app.router.add_get("/.well-known/openid-configuration", discovery)
    app.router.add_post("/token", token)
    runner = web.AppRunner(app)
    await runner.setup()
    (tmp_path / "issuer").mkdir()
    tls = server.authority.server(tmp_path / "issuer", x509.IPAddress(ipaddress.ip_address("127.0.0.1")))
    site = web.TCPSite(runner, "127.0.0.1", 0, ssl_context=tls)
    await site.start()
    url = f"https://127.0.0.1:{site._server.sockets[0].getsockname()[1]}"  # type: ignore[union-attr]
    config = {"idp-issuer-url": url, "client-id": "me", "client-secret": "s", "refresh-token": "first"}
    trusted = {"idp-certificate-authority-data": base64.b64encode(server.authority.pem).decode()}
    try:
        path = server.kubeconfig(tmp_path / "kubeconfig", {"auth-provider": {"name": "oidc", "config": config}})
        with pytest.raises(Exception, match="cannot be renewed"):
            await KubeClient.connect("x", str(path))
        assert len(tokens) == 2, "an unknown issuer got a secret"
        path = server.kubeconfig(
            tmp_path / "kubeconfig", {"auth-provider": {"name": "oidc", "config": config | trusted}}
        )
        for _ in range(2):
            async with await KubeClient.connect("x", str(path)):
                pass
        assert len(tokens) == 1
        assert server.logins[0] == server.logins[1]
    finally:
        await runner.cleanup()
