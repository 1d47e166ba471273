"""The script that joins orderers to a channel, run with a real shell, jq and OpenSSL, and stand-ins for Fabric's programs."""

import base64
import json
import os
import shutil
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from bevel_tui.platforms.common.log_pattern import read_log_patterns
from bevel_tui.platforms.fabric.charts.patched_scripts import read_join_script

pytestmark = pytest.mark.skipif(not (shutil.which("jq") and shutil.which("openssl")), reason="needs jq and openssl")

#: Blocks are JSON. The file serves-NAME has an orderer's block number or error, and has-NAME its next statuses.
PROGRAMS = {
    "sleep": "",
    "configtxlator": 'cp "$5" "$7"',
    "peer": """
      case "$*" in *--bestEffort*"--cafile /"*) ;; *) exit 2 ;; esac
      response=$(cat "serves-${9%:*}" 2> /dev/null) || response="Error: can't read the block: &{NOT_FOUND}"
      case "$response" in Error*) echo "$response" >&2; exit 1 ;; esac
      echo "{\\"header\\": {\\"number\\": \\"$response\\"}}" > "$4"
    """,
    "osnadmin": """
      name=$(echo "$*" | sed 's/.* -o \\([a-z]*\\):.*/\\1/')
      [ ! -e "down-$name" ] || { echo "Error: connection refused"; exit 1; }
      if [ "$2" = join ]; then
        echo "$name $(jq -r .header.number "$4")" >> joined
        echo "active 1" > "has-$name"
        echo "Status: 201"
      elif [ -e "has-$name" ]; then
        read -r status height < "has-$name"
        [ "$(wc -l < "has-$name")" -eq 1 ] || { sed 1d "has-$name" > rest; mv rest "has-$name"; }
        printf 'Status: 200\\n{"status": "%s", "height": %s}\\n' "$status" "$height"
      else
        echo "Status: 404"
      fi
    """,
}
SILENT = "Error: failed to create deliver client for orderer: context deadline exceeded"
GROWN = "one:7050 two:7050 three:7050"


def make_expired_root() -> x509.Certificate:
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name.from_rfc4514_string("CN=ca,O=maker")
    end = datetime.now(UTC) - timedelta(days=1)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, end - timedelta(days=1), end)
    return builder.add_extension(x509.BasicConstraints(True, None), critical=True).sign(key, hashes.SHA256())


def run_job(folder: Path, files: dict[str, str], consenters: str, founders=("one",), roots=(), orderers=("one",)):
    """Return the finished script, and its joins as "orderer block"."""
    group = {
        "groups": {"maker": {"values": {"MSP": {"value": {"config": {"tls_root_certs": roots}}}}}},
        "values": {
            "ConsensusType": {
                "value": {"metadata": {"consenters": [{"host": host, "port": 7050} for host in founders]}}
            }
        },
    }
    config = {"channel_group": {"groups": {"Orderer": group}}}
    block = {"header": {"number": "0"}, "data": {"data": [{"payload": {"data": {"config": config}}}]}}
    (folder / "genesis.block.base64").write_bytes(base64.b64encode(json.dumps(block).encode()))
    for name, text in {"joined": "", **files}.items():
        (folder / name).write_text(text)
    for name, text in PROGRAMS.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    environment = {
        "PATH": f"{folder}:{os.environ['PATH']}",
        "CHANNEL_NAME": "all",
        "GENESIS_FILE": str(folder),
        "ORDERERS": " ".join(f"{name}={name}:7055" for name in orderers),
        "CONSENTERS": consenters,
    }
    script = read_join_script().replace("STALL_SECONDS=120", "STALL_SECONDS=3")
    ended = subprocess.run(
        ["sh", "-c", script], env=environment, cwd=folder, capture_output=True, text=True, check=False
    )
    return ended, (folder / "joined").read_text().splitlines()


def find_code(output: str) -> str:
    last_line = output.splitlines()[-1]
    return next(entry.problem.code for entry in read_log_patterns("fabric") if entry.pattern.search(last_line))


@pytest.mark.parametrize(
    ("files", "consenters", "founders", "block"),
    [
        pytest.param({"serves-two": "9", "serves-three": "10"}, GROWN, ["one"], 10, id="highest block"),
        pytest.param({"serves-two": "9", "serves-three": SILENT}, GROWN, ["one"], 9, id="one response is enough"),
        pytest.param({"serves-two": "4"}, "", ["one", "two"], 4, id="no recorded change"),
        pytest.param({"serves-two": SILENT}, "", ["one", "two"], 0, id="new channel"),
        pytest.param({}, GROWN, ["one"], 0, id="every orderer says that it has no such channel"),
    ],
)
def test_empty_orderer_joins_with_the_latest_block(tmp_path, files, consenters, founders, block) -> None:
    ended, joins = run_job(tmp_path, files, consenters, founders)
    assert (ended.returncode, joins) == (0, [f"one {block}"]), ended


@pytest.mark.parametrize(
    ("files", "founders", "orderers"),
    [
        pytest.param({"serves-three": SILENT}, ["one"], ["one"], id="silent orderer"),
        pytest.param({"serves-two": "Error: can't read the block: &{FORBIDDEN}"}, ["one"], ["one"], id="forbidden"),
        pytest.param({"has-two": "active 7\n"}, ["one"], ["one", "two"], id="follower"),
        pytest.param({}, ["one", "departed"], ["one"], id="departed organization"),
    ],
)
def test_changed_channel_is_not_joined_while_an_orderer_may_have_it(tmp_path, files, founders, orderers) -> None:
    ended, joins = run_job(tmp_path, files, GROWN, founders, orderers=orderers)
    assert (ended.returncode, joins) == (1, []), ended
    assert find_code(ended.stdout) == "FAB-JOIN"


def test_orderer_that_has_the_channel_needs_no_other_orderer(tmp_path) -> None:
    ended, joins = run_job(tmp_path, {"has-one": "active 7\n", "serves-two": SILENT}, GROWN)
    assert (ended.returncode, joins, ended.stdout) == (0, [], "one already has channel all.\n")


def test_job_joins_the_others_and_fails_if_an_orderer_is_down(tmp_path) -> None:
    ended, joins = run_job(tmp_path, {"down-one": "", "serves-three": "5"}, GROWN, orderers=["one", "two"])
    assert (ended.returncode, joins) == (1, ["two 5"])
    assert ended.stdout.endswith("Error: these orderers are not in channel all: one\n")


def test_job_waits_for_as_long_as_the_download_progresses(tmp_path) -> None:
    statuses = "".join(f"onboarding {height}\n" for height in range(6))
    ended, _ = run_job(tmp_path, {"has-one": f"{statuses}active 6\n"}, GROWN)
    assert ended.returncode == 0
    assert ended.stdout.endswith("one is downloading channel all: block 4\n")


def test_job_fails_if_the_download_stalls(tmp_path) -> None:
    ended, _ = run_job(tmp_path, {"has-one": "onboarding 2\n"}, GROWN)
    assert (ended.returncode, find_code(ended.stdout)) == (1, "FAB-JOIN")


def test_expired_root_of_block_0_still_identifies_its_renewed_ca(tmp_path) -> None:
    root = make_expired_root()
    run_job(tmp_path, {}, "", roots=[base64.b64encode(root.public_bytes(serialization.Encoding.PEM)).decode()])
    anchor = x509.load_pem_x509_certificates((tmp_path / "roots.pem").read_bytes())[0]
    assert (anchor.subject, anchor.public_key()) == (root.subject, root.public_key())
    assert anchor.not_valid_after_utc > datetime.now(UTC)
