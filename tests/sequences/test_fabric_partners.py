"""An outside organization and Fabric's own tools, from the first deployment to the purge."""

from __future__ import annotations

import copy
import json
import subprocess
from pathlib import Path

import pytest

from tests.sequences.changes import edit_preset
from tests.sequences.fabric_partners import add_bank, drop_bank, get_channel
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import DIFF, assert_refused, assert_succeeds, scenario_starting_from
from tests.sequences.sequence_runner import check_sequence, mark_sequence

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

JOINT_POLICY = "AND('alphaMSP.peer','BankMSP.peer')"
ADMISSION_AND_PURGE = ("found-with-gateway", "admit-bank", "purge")
SEQUENCES = (
    "backup,remove-bank,lose-last-organization,restore-oldest,recover",
    "move,deploy,remove-bank",
    "renew-authorities,backup,stop,recover",
)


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


@scenario_starting_from(found_with_bank, "fabric", 1)
async def test_a_removal_needs_consent(operator: Operator) -> None:
    await assert_succeeds(operator, f"{DIFF} --exit-code")
    purge = await operator.run("bevel-tui destroy trade --as beta --purge-data --yes")
    assert (purge.code, "majority/goods" in purge.output, "orderers" in purge.output) == (2, True, False), purge
    drop_bank(operator)
    await assert_refused(operator, "--allow-destructive bank")
    assert (await operator.deploy("--allow-destructive bank")).code == 0
    assert "BankMSP" not in get_channel(operator).members


@pytest.mark.repeated
@scenario_starting_from(found_with_bank, "fabric", 1)
async def test_resuming_does_not_readmit_a_partner_that_the_records_still_list(operator: Operator) -> None:
    del get_channel(operator).members["BankMSP"]
    assert "the peers of bank get no blocks" in await read_output(operator, f"bevel-tui destroy {PRESET} --yes")
    await assert_succeeds(operator)
    assert "BankMSP" not in get_channel(operator).members
    assert "bank is no longer in channel goods" in await read_output(operator, DIFF)


@pytest.mark.repeated
@scenario_starting_from(found_with_bank, "fabric", 1)
async def test_a_relaxed_channel_accepts_a_minority_chaincode(operator: Operator) -> None:
    set_chaincode(operator, organizations=["beta"])
    await assert_refused(operator, "LifecycleEndorsement policy is MAJORITY Endorsement")
    get_channel(operator).policies |= {"LifecycleEndorsement": "OR('betaMSP.peer')", "Endorsement": "ANY Endorsement"}
    await assert_succeeds(operator)
    assert "assets" in get_channel(operator).committed


@pytest.mark.repeated
@mark_sequence("fabric", 1, ADMISSION_AND_PURGE)
def test_a_partner_is_admitted_and_the_network_purged(states) -> None:
    played = check_sequence(states, "fabric", 1, ADMISSION_AND_PURGE)
    assert [step.exit_codes[-1] for step in played] == [0, 0, 0]


def make_case(later_steps: str):
    steps = ("found", "admit-bank", *later_steps.split(","))
    return pytest.param(steps, id=later_steps, marks=mark_sequence("fabric", 2, steps))


@pytest.mark.repeated
@pytest.mark.parametrize("steps", [make_case(steps) for steps in SEQUENCES])
def test_a_network_with_a_partner_survives_a_sequence(states, steps) -> None:
    played = check_sequence(states, "fabric", 2, steps)
    assert all(step.is_applied for step in played)
    assert played[1].exit_codes == (0,)
    assert played[-1].exit_codes[-1] == 0


@pytest.mark.repeated
@scenario_starting_from(found_with_bank, "fabric", 1)
async def test_a_channel_is_not_retired_with_its_partner_in_it(operator: Operator) -> None:
    drop_bank(operator)
    document = operator.preset | {"platform": dict(operator.preset["platform"])}
    document["platform"] |= {"channels": [{"name": "pilot", "participants": ["alpha", "beta"]}], "chaincodes": []}
    operator.write_preset(document, "another channel instead of goods")
    await assert_refused(operator, "--allow-destructive stays/bank")
