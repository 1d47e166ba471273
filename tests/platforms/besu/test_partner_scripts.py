"""The scripts that connect to external nodes, and that set aside the data of a replaced genesis."""

import asyncio
import json
import os
import shutil
import subprocess

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from bevel_tui.platforms import besu
from bevel_tui.platforms.besu.partners.external_nodes import MARK
from bevel_tui.text.shell import read_script

PROGRAMS = {
    "kubectl": 'if [ "$1" = get ]; then cat peers; else cat >replaced; fi',
    "getent": '[ "$2" != DEAD.TEST ]',
    "sleep": "true",
}


@pytest.mark.skipif(not all(map(shutil.which, ("jq", "curl"))), reason="needs jq and curl")
async def test_only_external_nodes_are_replaced_and_the_sync_is_reported(tmp_path):
    manual = "enode://aa@192.0.2.1:1?discport=0"
    old, new, dead = (f"enode://bb@{host}.TEST:1{MARK}" for host in ("OLD", "NEW", "DEAD"))
    results = {
        "eth_blockNumber": ["0x0", "0x19", "0x64"],
        "eth_syncing": [False, {"highestBlock": "0x64"}, False],
        "net_peerCount": ["0x1"],
    }
    changes = []

    async def answer(request):
        call = await request.json()
        changes.extend((call["method"], enode) for enode in call["params"])
        return web.json_response({"result": results.get(call["method"], [False]).pop(0)})

    (tmp_path / "peers").write_text(json.dumps({"data": {"static-nodes.json": json.dumps([manual, old])}}))
    for name, line in PROGRAMS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{line}\n")
        (tmp_path / name).chmod(0o755)
    application = web.Application()
    application.router.add_post("/besu-node-one", answer)
    async with TestServer(application) as node:
        environment = {
            "PATH": f"{tmp_path}:{os.environ['PATH']}",
            "ENODES": json.dumps([new, dead]),
            "MARK": MARK,
            "URLS": str(node.make_url("/besu-node-one")),
            "SYNC_SECONDS": "600",
        }
        command = ["bash", "-c", read_script(besu.__file__, "connect_partners.sh")]
        output = await asyncio.to_thread(subprocess.check_output, command, cwd=tmp_path, env=environment, text=True)
    assert json.loads(json.loads((tmp_path / "replaced").read_text())["data"]["static-nodes.json"]) == [
        manual,
        dead,
        new,
    ]
    assert changes == [("admin_removePeer", old), ("admin_addPeer", new)]
    assert output.splitlines()[1:] == [
        "one is waiting for a peer that has the chain.",
        "one is syncing: block 25 of 100 (25%).",
        "one is at block 100.",
    ]


def test_each_genesis_keeps_its_own_database(tmp_path):
    script = read_script(besu.__file__, "select_chain.sh")
    for identity in "aabab":
        start = f"select_chain . {identity} && mkdir -p database && printf {identity} >>database/blocks"
        subprocess.run(["sh", "-c", script + start], cwd=tmp_path, check=True)
    assert [(tmp_path / folder / "database/blocks").read_text() for folder in ("chain-a", ".")] == ["aaa", "bb"]
