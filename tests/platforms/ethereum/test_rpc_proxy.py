"""The second container of a closed node, run by Node.js against servers that stand for the node."""

from __future__ import annotations

import asyncio
import base64
import json
import shutil
import tempfile
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from bevel_tui.platforms.common.shared_chart_values import PROXY_PLACEHOLDER
from bevel_tui.platforms.ethereum.patches.rpc import read_proxy_script
from bevel_tui.platforms.ethereum.rpc_interfaces import build_proxy
from bevel_tui.sandbox.gateway.protocol_handlers import TOKEN_REFUSAL, accepts_passwords, has_token

pytestmark = pytest.mark.skipif(shutil.which("node") is None, reason="needs Node.js")

SCRIPT = read_proxy_script(with_token=True).decode()
#: a peer as Besu describes it, and one of GoQuorum, whose id is a hash
RESULTS = {
    "admin_nodeInfo": {"enode": f"enode://{'a1' * 64}@0.0.0.0:30303"},
    "admin_peers": [{"id": f"0x{'b2' * 64}"}, {"id": "ff" * 32, "enode": f"enode://{'c3' * 64}@10.0.0.1:30303"}],
    "debug_long": "x" * 300_000,
}


@dataclass
class Proxy:
    administration: str
    public: str
    closing: str
    token_file: Path
    closing_marker: Path
    session: aiohttp.ClientSession


async def answer_on_socket(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    request = json.loads(await reader.read(4096))
    writer.write(json.dumps({"id": request["id"], "result": RESULTS[request["method"]]}).encode() + b"\n")
    await reader.read()  # like the nodes, it leaves the connection open
    writer.close()


async def echo(request: web.Request) -> web.StreamResponse:
    if request.method == "POST":
        cors = {"Access-Control-Allow-Origin": request.headers["Origin"]} if "Origin" in request.headers else {}
        return web.json_response([await request.text(), request.headers.get("Authorization")], headers=cors)
    socket = web.WebSocketResponse()
    await socket.prepare(request)
    async for message in socket:
        await socket.send_json([message.data, request.headers.get("Authorization")])
    return socket


@pytest.fixture
async def proxy() -> AsyncIterator[Proxy]:
    application = web.Application()
    application.router.add_route("*", "/", echo)
    with tempfile.TemporaryDirectory() as folder:  # the path of a socket must be short
        token_file = Path(folder, "token")
        token_file.write_text("right\n")
        closing_marker = Path(folder, "closing")
        closing_marker.touch()
        ipc = await asyncio.start_unix_server(answer_on_socket, f"{folder}/ipc")
        async with ipc, TestServer(application) as node, aiohttp.ClientSession() as session:
            ports = {
                "ADMINISTRATION_PORT": "0",
                "TOKEN_PORT": "0",
                "CLOSING_PORT": "0",
                "HTTP_PORT": str(node.port),
                "WS_PORT": str(node.port),
            }
            paths = {"IPC_PATH": f"{folder}/ipc", "TOKEN_PATH": str(token_file), "MARKER_PATH": str(closing_marker)}
            environment = {**ports, **paths}
            process = await asyncio.create_subprocess_exec(
                str(shutil.which("node")), "--eval", SCRIPT, env=environment, stdout=asyncio.subprocess.PIPE
            )
            try:
                urls = [f"http://127.0.0.1:{int((await process.stdout.readline()).split()[-1])}" for _ in range(3)]
                yield Proxy(*urls, token_file, closing_marker, session)
            finally:
                process.terminate()
            assert await process.wait() == 0


async def test_administration_reaches_the_socket(proxy: Proxy) -> None:
    async with proxy.session.post(proxy.administration, json={"id": 7, "method": "debug_long"}) as answer:
        assert await answer.json() == {"id": 7, "result": RESULTS["debug_long"]}
    async with proxy.session.post(proxy.administration, data='{"id": ') as answer:
        assert answer.status == 400
    async with proxy.session.get(f"{proxy.administration}/peers") as answer:
        assert (await answer.text()).strip() == f"own={'a1' * 8};peers={'b2' * 8},{'c3' * 8}"


async def test_only_the_current_token_passes(proxy: Proxy) -> None:
    async def send(authorization: str) -> object:
        headers = {"Authorization": authorization} if authorization else {}
        async with proxy.session.post(proxy.public, data="request", headers=headers) as answer:
            return await answer.json() if answer.status == 200 else answer.status

    assert await send("Bearer right") == ["request", None]
    assert [await send(text) for text in ("", "Bearer", "Bearer righ", "right", "Basic right")] == [401] * 5
    proxy.token_file.write_text("next")
    assert (await send("Bearer right"), await send("Bearer next")) == (401, ["request", None])
    proxy.token_file.unlink()
    assert await send("Bearer next") == 401


@pytest.mark.parametrize(
    ("scheme", "token", "status"),
    [("http", "", 200), ("https", "", 401), ("wss", "wrong", 401), ("https", "right", 200)],
)
async def test_a_closing_node_needs_the_token_only_over_tls(proxy: Proxy, scheme: str, token: str, status: int) -> None:
    headers = {"X-Forwarded-Proto": scheme, **({"Authorization": f"Bearer {token}"} if token else {})}
    async with proxy.session.post(proxy.closing, data="request", headers=headers) as answer:
        assert answer.status == status
        assert status == 401 or await answer.json() == ["request", None]
    try:
        async with proxy.session.ws_connect(proxy.closing, headers=headers) as socket:
            await socket.send_str("subscribe")
            assert (status, await socket.receive_json()) == (200, ["subscribe", None])
    except aiohttp.WSServerHandshakeError as refusal:
        upgrade_status = refusal.status
    else:
        upgrade_status = 200
    assert upgrade_status == status
    async with proxy.session.post(proxy.public, data="request", headers=headers) as answer:
        assert answer.status == (200 if token == "right" else 401)


async def test_nothing_passes_without_the_token_after_closing(proxy: Proxy) -> None:
    plain = {"X-Forwarded-Proto": "http"}
    with_token = {"X-Forwarded-Proto": "https", "Authorization": "Bearer right"}
    async with (
        proxy.session.ws_connect(proxy.closing, headers=plain) as stranger,
        proxy.session.ws_connect(proxy.closing, headers=with_token) as member,
    ):
        proxy.closing_marker.unlink()
        assert (await stranger.receive(timeout=30)).type in (aiohttp.WSMsgType.CLOSED, aiohttp.WSMsgType.ERROR)
        await member.send_str("subscribe")
        assert await member.receive_json() == ["subscribe", None]
    for headers, status in (({}, 401), (plain, 401), (with_token, 200)):
        async with proxy.session.post(proxy.closing, data="request", headers=headers) as answer:
            assert answer.status == status
    with pytest.raises(aiohttp.WSServerHandshakeError, match="401"):
        await proxy.session.ws_connect(proxy.closing, headers=plain)


async def test_websockets_need_the_token(proxy: Proxy) -> None:
    with pytest.raises(aiohttp.WSServerHandshakeError) as refusal:
        await proxy.session.ws_connect(proxy.public)
    assert refusal.value.status == 401
    async with proxy.session.ws_connect(proxy.public, headers={"Authorization": "Bearer right"}) as socket:
        await socket.send_str("subscribe")
        assert await socket.receive_json() == ["subscribe", None]


def encode_login(login: str, scheme: str = "Basic") -> str:
    return f"{scheme} {base64.b64encode(login.encode()).decode()}"


#: a token, an Authorization header, and whether the header passes
LOGINS = [
    ("right", encode_login("x:right"), True),
    ("right", encode_login(":right"), True),
    ("right", encode_login("anyone:right", "basic"), True),
    ("a+b/c:d@=", encode_login("x:a+b/c:d@="), True),
    ("a+b/c:d@=", encode_login("x:a%2Bb%2Fc%3Ad%40%3D"), True),
    ("a+b/c:d@=", encode_login("x:a+b%2fc:d%40="), True),
    ("50%41", encode_login("x:50%41"), True),
    ("50%41", encode_login("x:50%2541"), True),
    ("right", encode_login("x:righ"), False),
    ("right", encode_login("x:%"), False),
    ("right", encode_login("right"), False),
    ("right", encode_login("right:"), False),
    ("right", encode_login("x:right", "Digest"), False),
    ("right", "Basic ?", False),
    ("", encode_login("x:"), False),
]


@pytest.mark.parametrize("has_client_code", [True, False])
def test_the_sandbox_only_accepts_a_password_if_the_pods_script_does(has_client_code: bool) -> None:
    script = read_proxy_script(with_token=has_client_code).decode()
    pod = {"spec": {"containers": [{"name": "besu"}, {"name": "proxy", "command": ["node", "--eval", script]}]}}
    assert accepts_passwords(pod) == has_client_code


def test_the_sandbox_accepts_a_password_with_placeholder_charts() -> None:
    assert accepts_passwords({"spec": {"containers": [build_proxy("node", PROXY_PLACEHOLDER, with_token=True)]}})


async def test_the_token_can_be_a_password_here_and_in_the_sandbox(proxy: Proxy) -> None:
    for token, authorization, is_accepted in LOGINS:
        proxy.token_file.write_text(token)
        headers = {"Authorization": authorization}
        assert has_token(authorization, token) == is_accepted, authorization
        async with proxy.session.post(proxy.public, data="request", headers=headers) as answer:
            assert answer.status == (200 if is_accepted else 401), authorization
            assert await answer.text() == ('["request", null]' if is_accepted else TOKEN_REFUSAL)
        if is_accepted:
            async with proxy.session.ws_connect(proxy.public, headers=headers) as socket:
                await socket.send_str("subscribe")
                assert await socket.receive_json() == ["subscribe", None]
            continue
        async with proxy.session.get(
            proxy.public, headers={**headers, "Connection": "Upgrade", "Upgrade": "websocket"}
        ) as answer:
            assert (answer.status, await answer.text()) == (401, TOKEN_REFUSAL), authorization
            assert answer.headers["WWW-Authenticate"] == "Bearer"


async def test_a_web_page_can_send_the_token(proxy: Proxy) -> None:
    origin = {"Origin": "https://shop.example.test"}
    preflight = {**origin, "Access-Control-Request-Method": "POST"}
    async with proxy.session.options(proxy.public, headers=preflight) as answer:  # the node would answer with 400
        assert (answer.status, answer.headers["Access-Control-Allow-Origin"]) == (204, "*")
        assert {"Authorization", "Content-Type"} <= set(answer.headers["Access-Control-Allow-Headers"].split(", "))
    async with proxy.session.post(proxy.public, headers={**origin, "Authorization": "Bearer right"}) as answer:
        assert (answer.status, answer.headers.getall("Access-Control-Allow-Origin")) == (200, [origin["Origin"]])
    for method, headers in (("POST", preflight), ("OPTIONS", origin)):
        async with proxy.session.request(method, proxy.public, headers=headers) as answer:
            assert (answer.status, answer.headers["Access-Control-Allow-Origin"]) == (401, "*")
