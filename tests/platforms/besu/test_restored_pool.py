"""Besu does not announce the transactions that it restores after catching up, so the start script reconnects a peer."""

import json
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from itertools import chain, count, repeat

import pytest

from bevel_tui.platforms import besu
from bevel_tui.text.shell import read_script

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs GNU coreutils")

OFFLINE = "enode://aa11@192.0.2.1:30303"
CONNECTED = "enode://bb22@192.0.2.2:30303"
ALSO_CONNECTED = "enode://cc33@192.0.2.3:30303"
PEERS = (OFFLINE, CONNECTED, ALSO_CONNECTED)


class BesuApi(BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"result": self.execute(request["method"], *request["params"])}, indent=2).encode())

    def execute(self, method, enode=None):
        if method == "txpool_besuTransactions":
            return [{"hash": f"0x{number:064x}"} for number in next(self.server.pools)]
        if method == "admin_peers":
            return [{"enode": CONNECTED}, {"enode": ALSO_CONNECTED}]
        if method == "admin_removePeer":
            self.server.peers.remove(enode)
            self.server.removed.append(enode)
            return True
        is_new = enode not in self.server.peers
        self.server.peers.add(enode)
        return is_new


def list_reconnected_peers(folder, pools, *, before_rounds=(":", ":", ":"), listed=PEERS):
    """Run one round of the script's loop after each command in `before_rounds`."""
    (folder / "data").mkdir()
    (folder / "all").write_text(json.dumps(PEERS))
    (folder / "live").write_text(json.dumps(listed))
    (folder / "rounds").write_text("\n".join(before_rounds) + "\n")
    with HTTPServer(("127.0.0.1", 0), BesuApi) as server:
        server.pools, server.peers, server.removed = pools, set(PEERS), []
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        script = read_script(besu.__file__, "late_peers.sh") + read_script(besu.__file__, "restored_pool.sh")
        script += f"""
            sleep() {{ [ ${{FUNCNAME[1]}} != announce_restored_pools ] || {{ read -r line <&4 && $line; }}; }}
            all_peers=all live_peers=live admin_ports={server.server_port}
            announce_restored_pools data 4<rounds"""
        subprocess.run(["bash", "-c", script], cwd=folder, timeout=120, check=True)
        server.shutdown()
    assert server.peers == set(PEERS)
    return server.removed


def test_no_further_peer_is_reconnected_once_the_transactions_are_in_a_block(tmp_path):
    assert list_reconnected_peers(tmp_path, chain(repeat([1], 3), repeat([]))) == [CONNECTED]


def test_transactions_that_stay_pending_cost_one_attempt_per_peer_and_restore(tmp_path):
    rounds = [":", ":", "touch -d 2030-01-01 data", ":"]
    assert list_reconnected_peers(tmp_path, repeat([1, 2]), before_rounds=rounds) == [CONNECTED, ALSO_CONNECTED] * 2


def test_a_peer_that_has_left_is_not_chosen(tmp_path):
    assert list_reconnected_peers(tmp_path, repeat([1]), listed=[OFFLINE, ALSO_CONNECTED]) == [ALSO_CONNECTED]


def test_no_peer_is_reconnected_while_transactions_get_into_blocks(tmp_path):
    assert list_reconnected_peers(tmp_path, ([number] for number in count())) == []


def test_no_peer_is_reconnected_for_an_empty_pool(tmp_path):
    assert list_reconnected_peers(tmp_path, repeat([])) == []


def test_no_peer_is_reconnected_while_the_node_is_still_catching_up(tmp_path):
    assert list_reconnected_peers(tmp_path, repeat([1]), before_rounds=["touch data/txpool.dump", ":"]) == []
