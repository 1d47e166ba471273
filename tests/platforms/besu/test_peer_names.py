"""Besu never repeats a lookup that failed at its start, so the start script waits for the names of its peers."""

import json
import os
import subprocess

from bevel_tui.platforms import besu
from bevel_tui.records.text.shell import read_script

#: a DNS that fails twice, and never knows the host "gone"
PROGRAMS = {
    "getent": 'echo "$2" >>lookups; [ "$2" != gone ] && [ "$(wc -l <lookups)" -gt 2 ]',
    "sleep": "echo >>seconds",
    "date": "wc -l <seconds",
}


def wait_for_names(folder, hosts):
    for name, script in PROGRAMS.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    (folder / "seconds").touch()
    (folder / "peers").write_text(json.dumps([f"enode://ab@{host}:30303?discport=0" for host in hosts]))
    script = read_script(besu.__file__, "wait_for_peer_names.sh") + "wait_for_peer_names peers 5"
    environment = {"PATH": f"{folder}:{os.environ['PATH']}"}
    printed = subprocess.check_output(["sh", "-c", script], cwd=folder, env=environment, text=True, timeout=30)
    return printed, (folder / "lookups").read_text().split()


def test_a_node_waits_until_every_name_resolves(tmp_path):
    printed, lookups = wait_for_names(tmp_path, ["a.east.example.test", "[fd00::7]", "b.bank-bes"])
    assert lookups == ["a.east.example.test"] * 3 + ["b.bank-bes"]
    assert len(printed.splitlines()) == 1


def test_a_missing_name_only_delays_the_start(tmp_path):
    printed, lookups = wait_for_names(tmp_path, ["gone"])
    assert lookups == ["gone"] * 7
    assert len(printed.splitlines()) == 2
