"""An outside organization is admitted to a channel, and gets the files for Fabric's own tools."""

from __future__ import annotations

import copy
import json
import subprocess
from pathlib import Path

import pytest

from tests.sequences.changes import edit_preset
from tests.sequences.fabric_partners import add_bank, get_channel
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import DIFF, assert_succeeds, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

JOINT_POLICY = "AND('alphaMSP.peer','BankMSP.peer')"


def set_chaincode(operator: Operator, **fields: object) -> None:
    preset = copy.deepcopy(operator.preset)
    preset["platform"]["chaincodes"] = [{"name": "assets", "external": {"image": "example.test/assets:1"}, **fields}]
    operator.write_preset(preset, f"{fields}")


async def read_output(operator: Operator, command: str) -> str:
    return " ".join((await assert_succeeds(operator, command)).split())


async def found_with_bank(operator: Operator) -> None:
    operator.write_preset(edit_preset(operator.preset, "gateway.type", "haproxy"), "with a gateway")
    add_bank(operator)
    assert "can read its whole history" in await read_output(operator, DIFF)
    assert "fingerprint" in await assert_succeeds(operator)
    assert "BankMSP" in get_channel(operator).members


@scenario_starting_from(found_with_bank, "fabric", 1)
async def test_connect_writes_files_for_tools_and_partners(operator: Operator) -> None:
    set_chaincode(
        operator, endorsement=JOINT_POLICY, collections=[{"name": "deals", "organizations": ["alpha", "bank"]}]
    )
    await assert_succeeds(operator)
    assert "the chaincode servers of bank" in await read_output(operator, f"bevel-tui status {PRESET}")
    Path("bank.json").unlink()  # the records have a copy
    await assert_succeeds(operator, "bevel-tui connect trade --folder out --msp beta")

    keys = [path for path in Path("out").rglob("*") if path.is_file() and "PRIVATE KEY" in path.read_text()]
    assert [(str(key), key.stat().st_mode & 0o777) for key in sorted(keys)] == [
        ("out/beta-admin/explorer/profile.private.json", 0o600),
        ("out/beta-admin/msp/keystore/private.key", 0o600),
    ]
    script = '. out/beta-admin/env.sh; echo "$CORE_PEER_LOCALMSPID $CORE_PEER_ADDRESS"; head -n 1 "$ORDERER_CA"'
    assert subprocess.check_output(["bash", "-c", script], text=True).splitlines() == [
        "betaMSP peer0.beta-net.east.example.test:443",
        "-----BEGIN CERTIFICATE-----",
    ]
    folder = Path("out/partners/bank/goods")
    script = f'peer() {{ echo "$@"; }}; . {folder}/approve-assets.sh ID'
    arguments = subprocess.check_output(["bash", "-c", script], text=True)
    assert f"--name assets --version 1 --sequence 1 --signature-policy {JOINT_POLICY} " in arguments
    committed = get_channel(operator).committed["assets"]
    assert json.loads((folder / "collections-assets.json").read_text()) == json.loads(committed.collections)
