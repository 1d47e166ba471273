"""Lines that patches add to the scripts of Bevel's Fabric charts, run with a real shell and jq. The answers of Fabric's
programs have the form of version 2.5."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.platforms.fabric.charts.patched_scripts import (
    EVERY_ORDERER_LINE,
    ORDERER_ABSENT_LINE,
    ORDERER_WAIT_LINE,
    read_approval_check,
)

pytestmark = pytest.mark.skipif(shutil.which("jq") is None, reason="jq is not installed")

#: the peer has one block more at each request
PEER = """#!/bin/sh
case "$*" in
  "channel fetch newest "*) echo "INFO 002 Received block: 2" >&2 ;;
  "channel getinfo "*) echo x >> "$FOLDER/blocks"
    [ "$(wc -l < "$FOLDER/blocks")" -gt 1 ] || { echo "Error: access denied: channel [all] creator org unknown" >&2; exit 1; }
    echo "Blockchain info: {\\"height\\":$(wc -l < "$FOLDER/blocks")}" ;;
  *querycommitted*) cat "$FOLDER/committed" || exit 1 ;;
  *checkcommitreadiness*"--signature-policy OR('aMSP.peer')") cat "$FOLDER/ready" || exit 1 ;;
esac
"""
COMMITTED = {"sequence": 1, "version": "1.0", "approvals": {"carrierMSP": True, "otherMSP": False}}


def run(folder: Path, script: str, program: str, text: str, **environment: str) -> subprocess.CompletedProcess[str]:
    (folder / program).write_text(text)
    (folder / program).chmod(0o755)
    (folder / "sleep").write_text("#!/bin/sh\n")
    (folder / "sleep").chmod(0o755)
    known = {"PATH": f"{folder}:{os.environ['PATH']}", "FOLDER": str(folder), "CHANNEL_NAME": "all", **environment}
    return subprocess.run(["sh", "-c", script], env=known, cwd=folder, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("answers", "member", "approves"),
    [
        ({"committed": COMMITTED}, "carrierMSP", False),
        ({"committed": COMMITTED}, "otherMSP", True),
        ({"committed": {**COMMITTED, "sequence": 2}}, "carrierMSP", True),
        ({"ready": {"approvals": {"carrierMSP": True}}}, "carrierMSP", False),
        ({"ready": {"approvals": {"carrierMSP": False}}}, "carrierMSP", True),
        ({}, "carrierMSP", True),
    ],
)
def test_organization_approves_unless_the_channel_has_its_approval(
    tmp_path: Path, answers: dict[str, Any], member: str, approves: bool
) -> None:
    for name, answer in answers.items():
        (tmp_path / name).write_text(json.dumps(answer))
    ended = run(
        tmp_path,
        f"{read_approval_check()}\necho approves",
        "peer",
        PEER,
        CORE_PEER_LOCALMSPID=member,
        CHAINCODE_NAME="asset",
        CHAINCODE_VERSION="1.0",
        CHAINCODE_SEQUENCE="1",
        ENDORSEMENT_POLICIES="\"OR('aMSP.peer')\"",
    )
    assert ended.returncode == 0
    assert ("approves" in ended.stdout) == approves, ended
    assert len((tmp_path / "blocks").read_text().split()) == 3, "it asks when the peer has all blocks"


#: the second orderer answers, and is in no channel
OSNADMIN = """#!/bin/sh
case "$*" in
  *"one:7055"*|*"-o two:7055"*"key") echo "Status: 200" ;;
  *) echo "Status: 404" ;;
esac
"""


@pytest.mark.parametrize(("orderers", "code"), [(("one",), 0), (("one", "two"), 1)])
def test_job_fails_unless_every_orderer_is_in_the_channel(tmp_path: Path, orderers: tuple[str, ...], code: int) -> None:
    lines = []
    for name in orderers:
        lines += [f"ORDERER_NAME={name}; ORDERER_URL={name}:7055", "ADMIN_TLS_PRIVATE_KEY=key", ORDERER_WAIT_LINE]
        lines += [ORDERER_ABSENT_LINE]
    ended = run(tmp_path, "\n".join([*lines, EVERY_ORDERER_LINE]), "osnadmin", OSNADMIN)
    assert ended.returncode == code, ended
    assert ("not in channel all: two" in ended.stdout) == bool(code)
