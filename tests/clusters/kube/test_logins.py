"""Logins with real plugin processes and a server on loopback. The limits that tell a person from a program are shortened."""

import asyncio
import contextlib
import json
import os
import signal
import time

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as LoopbackServer

from bevel_tui import api
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.helm.temporary_kubeconfig import private_kubeconfig
from bevel_tui.clusters.kube import logins
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.kube.port_forward import forward_port
from bevel_tui.clusters.state.find_networks import find_networks
from bevel_tui.clusters.terminal import TerminalUser, use_terminal
from bevel_tui.operations.watch.api_access import describe_unusable_access
from bevel_tui.records.errors import BevelError

VERSION = "client.authentication.k8s.io/v1"
#: a person finishes the login by creating the file `done`
BROWSER = 'echo "Open https://login.test/AB-12" >&2; until [ -f done ]; do sleep 0.02; done'


class Company:
    """A server that accepts all tokens but the `revoked` one, and a kubeconfig for it."""

    def __init__(self, folder):
        self.folder, self.url, self.tokens, self.revoked = folder, "", [], ""

    @property
    def starts(self):
        return len((self.folder / "starts").read_text().split())

    async def answer(self, request):
        self.tokens.append(request.headers["Authorization"].removeprefix("Bearer "))
        if self.tokens[-1] == self.revoked:
            return web.json_response({"message": "Unauthorized"}, status=401)
        if "Upgrade" not in request.headers:
            return web.json_response({"gitVersion": "v1.34.0", "metadata": {}})
        socket = web.WebSocketResponse(protocols=("v4.channel.k8s.io",))
        await socket.prepare(request)
        await socket.receive()
        return socket

    def write(self, script, *, users=1, contexts=1, mode="IfAvailable", expires=None, current="c0"):
        status = json.dumps({"apiVersion": VERSION, "status": {"token": "secret-%s", "expirationTimestamp": expires}})
        plugin = self.folder / "plugin"
        plugin.write_text(
            f"#!/bin/sh\ncd {self.folder}; echo $$ >> starts\n{script}\nprintf '{status}' $(wc -l < starts)\n"
        )
        plugin.chmod(0o700)
        (self.folder / "starts").write_text("")
        run = {"apiVersion": VERSION, "command": str(plugin), "interactiveMode": mode}
        document = {
            "current-context": current,
            "clusters": [{"name": "c", "cluster": {"server": self.url}}],
            "users": [{"name": f"u{i}", "user": {"exec": {**run, "args": [str(i)]}}} for i in range(users)],
            "contexts": [
                {"name": f"c{i}", "context": {"cluster": "c", "user": f"u{i % users}"}} for i in range(contexts)
            ],
        }
        (self.folder / "config").write_text(json.dumps(document))
        return str(self.folder / "config")

    async def wait_for_starts(self, count):
        while self.starts < count:
            await asyncio.sleep(0.01)


@pytest.fixture
async def company(tmp_path, monkeypatch):
    monkeypatch.setattr(logins, "_logins", {})
    monkeypatch.setattr(logins, "SLOW_WITH_TEXT", 0.0)
    company = Company(tmp_path)
    application = web.Application()
    application.router.add_route("*", "/{path:.*}", company.answer)
    async with LoopbackServer(application) as server:
        company.url = str(server.make_url(""))
        yield company


async def connect(path, context="c0"):
    await (await KubeClient.connect(context, path)).close()


@contextlib.contextmanager
def open_screen(on_room):
    """A full screen. Yields what it has done."""
    moves = []

    @contextlib.contextmanager
    def suspend(give_up):
        moves.append("left")
        on_room(give_up)
        yield
        moves.append("returned")

    with use_terminal(TerminalUser(suspend)):
        yield moves


async def test_contexts_share_one_login_outside_the_time_limit(company):
    path = company.write(BROWSER, contexts=3)

    async def connect_all():
        async with logins.time_limit(1000) as limit:
            limits.append(limit)
            await asyncio.gather(*(connect(path, f"c{i}") for i in range(3)))
            return limit.when()

    limits = []
    connecting = asyncio.create_task(connect_all())
    await company.wait_for_starts(1)
    assert limits[0].when() is None
    (company.folder / "done").touch()
    assert await connecting is not None
    assert company.starts == 1


async def test_unfinished_login_is_reported_and_not_begun_again(company, monkeypatch, capfd):
    monkeypatch.setattr(logins, "UNATTENDED_LIMIT", 1.5)
    path = company.write(BROWSER)
    for _ in range(3):
        with pytest.raises(BevelError) as caught:
            await connect(path)
        access = describe_unusable_access(caught.value)
        assert access.state == "login" and "AB-12" in access.message
    assert company.starts == 1
    assert "AB-12" in capfd.readouterr().err
    (company.folder / "done").touch()
    assert await logins.repeat_unfinished_logins() == 1
    await connect(path)


async def test_a_night_without_the_user_opens_few_tabs(company, monkeypatch):
    path, began = company.write(BROWSER), time.time()
    with open_screen(lambda give_up: give_up()):
        for minute in range(12 * 60):
            monkeypatch.setattr(time, "time", lambda minute=minute: began + 60 * minute)
            with pytest.raises(BevelError):
                await connect(path)
    assert company.starts == 9


async def test_screen_makes_room_for_a_browser_login(company, capfd):
    with open_screen(lambda _: (company.folder / "done").touch()) as moves:
        await connect(company.write(BROWSER))
    assert (moves, company.starts) == (["left", "returned"], 1)
    assert "AB-12" in capfd.readouterr().err


async def test_screen_returns_when_the_user_gives_up(company):
    with open_screen(lambda give_up: give_up()) as moves, pytest.raises(BevelError) as caught:
        await connect(company.write(BROWSER))
    assert (moves, caught.value.state) == (["left", "returned"], "login")


async def test_screen_stays_for_a_quiet_plugin(company):
    script = 'echo "$KUBERNETES_EXEC_INFO" > told; cat >> told; ! (: < /dev/tty) 2> /dev/null || exit 1'
    with open_screen(lambda _: None) as moves:
        await connect(company.write(script))
    assert moves == []
    assert json.loads((company.folder / "told").read_text())["spec"] == {"interactive": False}


async def test_failing_plugin_gets_the_terminal_only_once(company, monkeypatch):
    monkeypatch.setattr(logins, "AFTER_FAILURE", 0.0)
    path = company.write("exit 1")
    with open_screen(lambda _: None) as moves:
        for _ in range(3):
            with pytest.raises(BevelError):
                await connect(path)
    assert moves == ["left", "returned"]


async def test_requests_wait_while_the_plugin_has_the_terminal(company):
    path, later = company.write("[ $(wc -l < starts) = 2 ] || exit 1"), []
    with open_screen(lambda _: later.append(asyncio.ensure_future(connect(path)))):
        await connect(path)
        await later[0]
    assert company.starts == 2


async def survey(path):
    return {row.context: row.state async for row in api.look(path)}


async def test_listing_forty_users_begins_one_login(company, monkeypatch):
    monkeypatch.setattr(logins, "SLOW", 0.3)
    path = company.write(BROWSER, users=40, contexts=40, current="")
    assert set((await survey(path)).values()) == {"login"}
    await company.wait_for_starts(1)
    (company.folder / "done").touch()
    await connect(path)
    assert company.starts == 1


async def test_listing_stops_after_a_quick_login_in_a_browser(company):
    states = await survey(company.write("echo Opening your browser >&2", users=6, contexts=6, current="c4"))
    assert (states.pop("c4"), set(states.values()), company.starts) == ("reachable", {"login"}, 1)


async def test_search_for_networks_advises_the_login(company):
    with open_screen(lambda give_up: give_up()):
        search = await find_networks(None, (), company.write(BROWSER))
    assert search.login_remedy == logins.FINISH_LOGIN
    assert "AB-12" in search.failures["c0"]


async def test_listing_asks_every_quick_plugin(company):
    assert set((await survey(company.write("", users=6, contexts=6))).values()) == {"reachable"}


async def test_listing_does_not_start_a_plugin_that_must_ask(company):
    states = await survey(company.write("", users=2, contexts=2, mode="Always", current=""))
    assert (set(states.values()), company.starts) == ({"login"}, 0)


async def test_login_ends_although_its_browser_stays_open(company):
    with api.terminal_taken():
        await connect(company.write("sleep 600 > /dev/null & echo $! > browser"))
    os.kill(int((company.folder / "browser").read_text()), signal.SIGKILL)  # raises an error if it is gone


@pytest.mark.parametrize("is_chosen", [True, False])
async def test_a_valid_credential_is_renewed_once_in_the_background(company, monkeypatch, is_chosen):
    ends = time.time() + 3600
    stall_renewal = "[ $(wc -l < starts) = 1 ] || until [ -f done ]; do sleep 0.02; done"
    path = company.write(stall_renewal, expires=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(ends)))
    async with await KubeClient.connect("c0", path) as client, asyncio.timeout(20):
        client.credentials.is_chosen = is_chosen
        monkeypatch.setattr(time, "time", lambda: ends - 30)
        for _ in range(3):
            await client.request("GET", "/apis")
        assert company.tokens == ["secret-1"] * 4
        (company.folder / "done").touch()
        while company.tokens[-1] != "secret-2":
            await client.request("GET", "/apis")
    assert company.starts == 2


async def forward(client):
    async with forward_port(client, "n", "p", 80):
        pass


async def execute(client):
    async with client.exec("n", "p", "c", ["true"]):
        pass


async def follow(client):
    assert [line async for line in client.follow_logs("n", "p", "c")]


@pytest.mark.parametrize("use", [forward, execute, follow])
async def test_streams_renew_a_refused_credential(company, use):
    async with await KubeClient.connect("c0", company.write("")) as client:
        company.revoked = "secret-1"
        await use(client)
    assert company.tokens == ["secret-1", "secret-1", "secret-2"]


async def test_helm_gets_the_current_credential_through_no_file(company, tmp_path):
    path, folder = company.write(""), tmp_path / "private"
    folder.mkdir()
    operation = HelmOperation(verb="install", release="r", namespace="n", kubeconfig=tmp_path / "config", context="c0")
    async with await KubeClient.connect("c0", path) as client, private_kubeconfig(operation, folder) as given:
        plugin = json.loads(given.read_text())["users"][0]["user"]["exec"]
        for token in ("secret-1", "secret-2"):  # Helm asks again after a 401
            child = await asyncio.create_subprocess_exec(plugin["command"], *plugin["args"], stdout=-1)
            assert json.loads((await child.communicate())[0])["status"]["token"] == token
            assert (await client.authorize()).token == token
        assert "secret-" not in given.read_text()
    assert list(folder.iterdir()) == []


async def test_helm_keeps_the_cluster_when_the_kubeconfig_changes(company, tmp_path):
    await connect(company.write(""))
    connected, company.url = company.url, "https://127.0.0.1:1"
    company.write("")
    operation = HelmOperation(verb="install", release="r", namespace="n", kubeconfig=tmp_path / "config", context="c0")
    async with private_kubeconfig(operation, tmp_path) as given:
        assert json.loads(given.read_text())["clusters"][0]["cluster"]["server"] == connected


async def test_kubeconfig_in_a_pipe_serves_every_connection(company):
    company.write("")
    reading, writing = os.pipe()
    os.write(writing, (company.folder / "config").read_bytes())
    os.close(writing)
    for _ in range(2):
        await connect(f"/dev/fd/{reading}")
    os.close(reading)
