"""Besu never repeats a failed lookup and is slow to redial, so the start script adds each peer when it is available."""

import json
import os
import socket
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from bevel_tui.platforms import besu
from bevel_tui.text.shell import read_script

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs GNU coreutils")

#: The name "late" resolves on its third lookup. The name "gone" never does, and its peer leaves after three lookups.
PROGRAMS = {
    "getent": """echo >>"lookups-$2"; count=$(wc -l <"lookups-$2")
case $2 in late) [ $count -ge 3 ] ;; gone) [ $count -lt 3 ] || sed -i /@gone/d live; exit 2 ;;
  local) echo "127.0.0.1  STREAM local" ;; esac""",
    "sleep": "",
}


def make_enode(host, port=30303):
    return f"enode://{host.encode().hex()}@{host}:{port}?discport=0"


class AdminApi(BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        (enode,) = request["params"]
        is_adding = request["method"] == "admin_addPeer"
        is_change = is_adding != (enode in self.server.peers)
        if is_change:
            self.server.peers ^= {enode}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"result": is_change}).encode())


def start_node(folder, hosts, *, loses_dns=False, port=30303, has_proxy=True):
    """Return the peers that Besu starts with, and those that it ends up with."""
    for name, script in PROGRAMS.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    for name in ("all", "live"):
        (folder / name).write_text(json.dumps([make_enode(host, port) for host in hosts], indent=1))

    if has_proxy:
        (folder / "ipc").mkdir()

    def run(command):
        script = (
            read_script(besu.__file__, "late_peers.sh") + f"all_peers=all live_peers=live proxy_folder=ipc; {command}"
        )
        environment = {"PATH": f"{folder}:{os.environ['PATH']}"}
        subprocess.run(["sh", "-c", script], cwd=folder, env=environment, timeout=120, check=True)

    run("print_available_peers >started")
    started = set(json.loads((folder / "started").read_text()))
    with HTTPServer(("127.0.0.1", 0), AdminApi) as server:
        server.peers = {enode.replace("@bank", "@unresolved.invalid.") if loses_dns else enode for enode in started}
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        run(f"admin_ports={server.server_port}; add_late_peers started")
        server.shutdown()
    return started, server.peers


def test_a_dead_name_delays_neither_the_start_nor_the_other_peers(tmp_path):
    started, peers = start_node(tmp_path, ["gone", "bank", "late", "192.0.2.7", "[fd00::7]"])
    assert started == set(map(make_enode, ["bank", "192.0.2.7", "[fd00::7]"]))
    assert peers == started | {make_enode("late")}


def test_a_node_starts_even_if_no_name_resolves(tmp_path):
    assert start_node(tmp_path, ["late"]) == (set(), {make_enode("late")})


def test_a_peer_is_replaced_if_dns_fails_just_before_besu_looks_it_up(tmp_path):
    _, peers = start_node(tmp_path, ["bank"], loses_dns=True)
    assert peers == {make_enode("bank")}


def test_besu_starts_with_a_peer_that_is_listening(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as node:
        port = node.getsockname()[1]
        started, _ = start_node(tmp_path, ["local"], port=port)
    assert started == {make_enode("local", port)}


def test_a_peer_that_refuses_connections_is_held_back_but_not_forever(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = closed.getsockname()[1]
        assert start_node(tmp_path, ["local"], port=port) == (set(), {make_enode("local", port)})


def test_a_node_that_may_have_no_admin_api_starts_with_a_refusing_peer(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = closed.getsockname()[1]
        started, _ = start_node(tmp_path, ["local"], port=port, has_proxy=False)
    assert started == {make_enode("local", port)}
