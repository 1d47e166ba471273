"""The real scripts announce a validator before it has the ledger, and vote for it only when it has."""

from __future__ import annotations

import asyncio
import json
import os
import re
import shutil
import subprocess
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from bevel_tui.platforms.besu import membership_chart
from tests.platforms.besu.membership_mocks import KUBECTL, describe_node

pytestmark = pytest.mark.skipif(not (shutil.which("jq") and shutil.which("curl")), reason="needs jq and curl")

OWN, NEW = describe_node("own", "a1"), describe_node("new", "b2")
HEIGHT = 1000
PASSES_BEFORE_RECONNECT = 4


@dataclass
class FakeBesu:
    """A node whose view of the candidate changes only with a handshake. `heads` has the candidate's block at each."""

    heads: list[int | None]
    enode: str = OWN["enode"]
    height: int = HEIGHT
    is_syncing: bool = False
    #: the other operators vote the candidate in after this many passes
    most_passes: int = 2
    calls: Counter[str] = field(default_factory=Counter)
    heads_at_votes: list[int | None] = field(default_factory=list)

    async def handle(self, request: web.Request) -> web.Response:
        body = await request.json()
        if isinstance(body, list):
            return web.json_response([{"id": call["id"], "result": self._answer(call)} for call in body])
        return web.json_response({"id": 1, "result": self._answer(body)})

    def _answer(self, call: dict[str, Any]) -> object:
        method, params = call["method"], call["params"]
        self.calls[method] += 1
        head = self.heads[self.calls["admin_removePeer"]]
        if method == "vote" and params == [NEW["address"], True] and self.calls["list"] <= self.most_passes:
            self.heads_at_votes.append(head)
        if method == "eth_getBlockByHash":
            return {"number": params[0]} if int(params[0], 16) <= self.height else None
        peer = {"id": "0x" + "b2" * 64, "protocols": {"eth": {"head": hex(head or 0)}}}
        return {
            "list": [OWN["address"], *([NEW["address"]] if self.calls["list"] > self.most_passes else [])],
            "net_enode": self.enode,
            "eth_syncing": self.is_syncing and {"highestBlock": "0xffff"},
            "eth_blockNumber": hex(self.height),
            "admin_peers": [] if head is None else [peer],
        }.get(method, True)


async def run_script(name: str, folder: Path, environment: dict[str, str]) -> None:
    (folder / "kubectl").write_text(KUBECTL)
    (folder / "kubectl").chmod(0o755)
    (folder / "sleep").symlink_to(shutil.which("true"))
    # each pass starts dozens of programs, so the script waits for fewer of them
    text = Path(membership_chart.__file__).with_name(name).read_text()
    script = folder / name
    script.write_text(
        re.sub(r"(?m)^PASSES_BEFORE_RECONNECT=\d+$", f"PASSES_BEFORE_RECONNECT={PASSES_BEFORE_RECONNECT}", text)
    )
    environment = {"PATH": f"{folder}:{os.environ['PATH']}", **environment}
    process = await asyncio.create_subprocess_exec(
        "bash", script, cwd=folder, env=environment, stdout=subprocess.DEVNULL
    )
    assert await process.wait() == 0


def describe_peers() -> dict[str, object]:
    return {"metadata": {"name": "besu-peers"}, "data": {"static-nodes.json": json.dumps([OWN["enode"]])}}


async def admit(node: FakeBesu, folder: Path) -> None:
    (folder / "besu-peers").write_text(json.dumps(describe_peers()))
    application = web.Application()
    application.router.add_post("/", node.handle)
    async with TestServer(application) as server:
        environment = {
            "SOURCES": json.dumps([{"variable": "A", "hosts": {"own": "own.test", "new": "new.test"}}]),
            "A": json.dumps([{**one, "isEarly": True} for one in (OWN, NEW)]),
            "KNOWN": "known",
            "URLS": str(server.make_url("/")),
            "LIST_METHOD": "list",
            "VOTE_METHOD": "vote",
        }
        await run_script("admit_nodes.sh", folder, environment)


async def test_early_announcement_does_not_wait_for_the_ledger(tmp_path: Path) -> None:
    address_map = {"metadata": {"name": "address"}, "data": {"address": OWN["address"]}}
    (tmp_path / "-o").write_text(json.dumps({"items": [describe_peers(), address_map]}))  # `get configmaps -o json`
    environment = {
        "NODES": json.dumps([{"name": "own", "host": "own.test", "addressMap": "address", "isWanted": True}]),
        "ANNOUNCEMENT": "announcement",
        "SET_NAME": "1-validators",
        "SYNCED_URLS": "http://127.0.0.1:1",
        "IS_EARLY": "yes",
    }
    await run_script("announce_nodes.sh", tmp_path, environment)
    announced = json.loads((tmp_path / "announcement").read_text())["data"]["nodes.json"]
    assert json.loads(announced) == [{**OWN, "isEarly": True}]


async def test_a_new_handshake_shows_that_the_candidate_has_caught_up(tmp_path: Path) -> None:
    node = FakeBesu([0, HEIGHT - 2], most_passes=PASSES_BEFORE_RECONNECT + 2)
    await admit(node, tmp_path)
    assert set(node.heads_at_votes) == {HEIGHT - 2}
    assert node.calls["admin_removePeer"] == 1


@pytest.mark.parametrize(
    "node",
    [
        pytest.param(FakeBesu([None]), id="not-connected"),
        pytest.param(FakeBesu([HEIGHT - 11]), id="behind"),
        pytest.param(FakeBesu([0], height=3), id="only-the-genesis"),
        pytest.param(FakeBesu([HEIGHT + 1]), id="unknown-block"),
        pytest.param(FakeBesu([HEIGHT], is_syncing=True), id="voter-is-behind"),
        pytest.param(FakeBesu([HEIGHT], enode=describe_node("member", "c3")["enode"]), id="voter-is-no-validator"),
    ],
)
async def test_candidate_gets_no_vote_without_proof_that_it_has_the_ledger(node: FakeBesu, tmp_path: Path) -> None:
    await admit(node, tmp_path)
    assert node.heads_at_votes == []
