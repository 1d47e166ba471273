"""The lines with which chaincode Jobs choose their sequence and endorsers. `peer` responds like that of Fabric 2.5.16."""

from __future__ import annotations

import json
import os
import shutil
import subprocess

import pytest

from bevel_tui.platforms.fabric.charts.patched_scripts import read_endorser_lines, read_sequence_lines

pytestmark = pytest.mark.skipif(shutil.which("jq") is None, reason="jq is not installed")

ENDORSED = "timed out waiting for connection to deliver on all peers"
DIFFERENT = "attempted to redefine the current committed sequence (3) for namespace asset with different parameters"
PEER = """#!/bin/sh
case "$*" in
  *querycommitted*) echo "$DEFINITIONS_JSON"; [ -n "$DEFINITIONS_JSON" ]; exit ;;
  *"--signature-policy OR('a.peer', 'b.peer') --sequence 3 --waitForEventTimeout 1ns") echo "Error: $APPROVAL" >&2 ;;
  *"--peerAddresses a:1 "*/endorsers/a/*" --waitForEventTimeout 1ns") echo "Error: $A" >&2 ;;
  *"--peerAddresses b:1 "*/endorsers/b/*" --waitForEventTimeout 1ns") echo "Error: $B" >&2 ;;
esac
exit 1
"""


def run(folder, lines, **variables):
    (folder / "peer").write_text(PEER)
    (folder / "peer").chmod(0o755)
    environment = {"PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": str(folder), **variables}
    ended = subprocess.run(["sh", "-c", "\n".join(lines)], env=environment, capture_output=True, text=True, check=False)
    return ended.returncode, (ended.stdout.splitlines() or [""])[-1].strip()


@pytest.mark.parametrize(
    ("committed", "approval", "expected"),
    [
        pytest.param([], "", (0, "1"), id="empty channel"),
        pytest.param([("other", "new", 7)], "", (0, "1"), id="another chaincode"),
        pytest.param([("asset", "old", 3)], "", (0, "4"), id="new version"),
        pytest.param([("asset", "new", 3)], ENDORSED, (0, "3"), id="same definition"),
        pytest.param([("asset", "new", 3)], DIFFERENT, (0, "4"), id="new policy"),
        pytest.param([("asset", "new", 3)], "no orderer", (1, "Error: no orderer"), id="no comparison"),
        pytest.param(None, "", (1, ""), id="no peer"),
    ],
)
def test_a_job_takes_its_sequence_from_the_ledger(tmp_path, committed, approval, expected):
    definitions = [dict(zip(("name", "version", "sequence"), entry, strict=True)) for entry in committed or ()]
    response = json.dumps({"chaincode_definitions": definitions} if definitions else {})
    result = run(
        tmp_path,
        [*read_sequence_lines(), 'echo "$CHAINCODE_SEQUENCE"'],
        DEFINITIONS_JSON="" if committed is None else response,
        APPROVAL=approval,
        CHAINCODE_NAME="asset",
        CHAINCODE_VERSION="new",
        ENDORSEMENT_POLICIES="\"OR('a.peer', 'b.peer')\"",
    )
    assert result == expected


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (ENDORSED, ENDORSED, (0, "a b / a:1 b:1")),
        ("failed to connect to a:1", ENDORSED, (0, "b / b:1")),
        (ENDORSED, "chaincode definition not agreed to by this org", (0, "a / a:1")),
        ("failed to connect to a:1", "unknown function", (1, "Error: unknown function")),
        ("failed to connect", "is already initialized but called as init", (0, "asset is already initialized.")),
    ],
)
def test_a_job_only_uses_the_peers_that_endorse(tmp_path, first, second, expected):
    result = run(
        tmp_path,
        [*read_endorser_lines(), "echo $ENDORSING_ORG_NAMES / $ENDORSERS_CORE_PEER_ADDR"],
        TRIAL="peer commit",
        A=first,
        B=second,
        CHAINCODE_NAME="asset",
        ENDORSING_ORG_NAMES="a b",
        ENDORSERS_CORE_PEER_ADDR="a:1 b:1",
    )
    assert result == expected
