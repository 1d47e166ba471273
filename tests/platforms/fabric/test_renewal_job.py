"""The script that checks a replaced orderer, with stand-ins for curl and openssl."""

import os
import subprocess

import pytest

from bevel_tui.platforms.common.certificates.enrolment_records import RenewedNode
from bevel_tui.platforms.fabric.certificates import renewal_job

CURL = """[ "$LED" != no-metrics ] || { echo '404 page not found'; exit; }
echo '# TYPE consensus_etcdraft_is_leader gauge'
echo 'consensus_etcdraft_is_leader{channel="a"} 0'; echo 'consensus_etcdraft_is_leader{channel="b"} 0'
for channel in $LED; do echo "consensus_etcdraft_leader_changes{channel=\\"$channel\\"} 1"; done"""
OPENSSL = 'if [ "$1" = s_client ]; then echo "$3" > connected; else echo Fingerprint=AB; fi'


@pytest.mark.parametrize(
    ("pod_address", "channels_with_leader", "connected"),
    [
        ("192.0.2.7", "a b", "192.0.2.7:7050"),
        ("2001:db8::7", "a b", "[2001:db8::7]:7050"),
        ("192.0.2.7", "a", "orderer1.net:7050"),
        ("", "a b", "orderer1.net:7050"),
    ],
)
def test_pod_address_counts_once_every_channel_has_a_leader(tmp_path, pod_address, channels_with_leader, connected):
    assert check_orderer(tmp_path, pod_address, channels_with_leader, pod_patience=3) == connected


def test_orderer_without_metrics_is_checked_without_waiting(tmp_path):
    assert check_orderer(tmp_path, "192.0.2.7", "no-metrics", pod_patience=3600) == "orderer1.net:7050"


def check_orderer(folder, pod_address, channels_with_leader, *, pod_patience):
    """Run the script, and return the address at which it found the orderer healthy."""
    for name, text in (("curl", CURL), ("openssl", OPENSSL)):
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    node = RenewedNode("orderer1", "orderer1.net", 7050, "ab", False, pod_address)
    job = renewal_job.build_renewal_job("net", [node], "").build("job", "net", {}, "image", {})
    (container,) = job["spec"]["template"]["spec"]["containers"]
    command = [word.replace("/tmp/", "./") for word in (*container["command"], *container["args"])]
    environment = {entry["name"]: entry["value"] for entry in container["env"]}
    environment |= {
        "PATH": f"{folder}:{os.environ['PATH']}",
        "POD_PATIENCE": str(pod_patience),
        "LED": channels_with_leader,
    }
    log = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, check=True, timeout=60
    ).stdout
    assert renewal_job.read_results(log.splitlines()).nodes == {"orderer1": ("well", ())}
    return (folder / "connected").read_text().strip()
