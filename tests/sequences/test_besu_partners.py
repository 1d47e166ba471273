"""Joining a partner's Besu chain, and letting a partner follow ours."""

from __future__ import annotations

import copy
import json
import re
from pathlib import Path

import pytest

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.docs.pages import ROOT
from tests.platforms.besu.partners import BANK, KEYS, make_file, make_genesis
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import (
    assert_refused,
    assert_succeeds,
    operator_scenario,
    read_data,
    scenario_starting_from,
)
from tests.sequences.situations import write_joining_preset

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

STATUS = "bevel-tui status trade"
PURGE = "bevel-tui destroy trade --purge-data --yes"


async def expect(operator: Operator, command: str, code: int, words: str) -> None:
    result = await operator.run(command)
    assert result.code == code and words in " ".join(result.output.split()), str(result)


def write_genesis(header: dict | None = None, **config: object) -> None:
    Path("genesis.json").write_text(json.dumps(make_genesis(header, **config)))


def edit_preset(operator: Operator, members: int = 1, **settings: object) -> None:
    preset = copy.deepcopy(operator.preset)
    preset["platform"] |= settings
    preset["organizations"][1]["besu"]["members"] = members
    operator.write_preset(preset, f"{settings}")


def is_bank_listed(operator: Operator) -> bool:
    maps = operator.objects("east", "ConfigMap", "beta-bes")
    return KEYS[0].public in next(str(one["data"]) for one in maps if one["metadata"]["name"] == "besu-peers")


async def join_with_wrong_genesis_first(operator: Operator) -> None:
    deploy = f"bevel-tui deploy {PRESET} --yes"
    write_joining_preset(operator)
    write_genesis({"gasLimit": "0x2000000"})
    await expect(operator, deploy, 5, "waiting for admission or has the wrong genesis")
    await assert_succeeds(operator, "bevel-tui connect trade --folder use")
    enodes = json.loads(Path("use/partner/static-nodes.json").read_text())
    partners = operator.world.ledger(Ledger).partners
    partners.allowlist = {enode[8:136] for enode in enodes}
    assert len(partners.allowlist) == 2
    data = read_data(operator, "east", "alpha-bes")
    write_genesis()
    partners.backlog = 900
    await expect(operator, deploy, 0, "is syncing (block")
    assert read_data(operator, "east", "alpha-bes") == data
    partners.backlog = 0


@scenario_starting_from(join_with_wrong_genesis_first, "besu", 1)
async def test_a_node_catches_up_after_a_missed_fork(operator: Operator) -> None:
    ledger = operator.world.ledger(Ledger)
    await expect(operator, STATUS, 0, "follows the chain")
    assert not ledger._sent
    ledger.partners.allowlist = set()
    await operator.wait(5)
    fork = ledger.block_number(next(ledger.nodes())) + 1
    await operator.wait(120)
    await expect(operator, STATUS, 7, "stopped at block")
    ledger.partners.genesis = make_file(londonBlock=fork)
    ledger.partners.allowlist = None
    write_genesis(londonBlock=fork - 1)
    await assert_refused(operator, "--allow-destructive joined-chain")
    write_genesis(londonBlock=fork)
    assert "follows the chain" in await assert_succeeds(operator)


@scenario_starting_from(join_with_wrong_genesis_first, "besu", 1)
async def test_losing_a_node_that_was_voted_in_needs_consent(operator: Operator) -> None:
    ledger = operator.world.ledger(Ledger)
    node = next(one for one in ledger.nodes() if "beta" in one.pod["metadata"]["name"])
    ledger._find_tally(node.genesis).validators |= {node.key.address}
    deploy = f"bevel-tui deploy {PRESET} --yes --allow-destructive"
    write_genesis(chainId=7)
    await expect(operator, f"{deploy} joined-chain", 2, "the validators of the joined chain include")
    write_genesis()
    operator.write_preset({**operator.preset, "organizations": operator.preset["organizations"][::-1]}, "reordered")
    await expect(operator, f"{deploy} genesis", 2, "the validators of the joined chain include")
    operator.write_preset({**operator.preset, "organizations": operator.preset["organizations"][1:]}, "beta leaves")
    await expect(operator, f"{deploy} beta", 2, "include beta/member-beta-1, so it may lose its quorum")
    Path("genesis.json").unlink()
    await expect(operator, PURGE, 2, "the validators of the joined chain include")
    await expect(operator, f"{PURGE} --allow-destructive quorum", 0, "your enodes are lost")


@scenario_starting_from(join_with_wrong_genesis_first, "besu", 1)
async def test_the_manual_steps_for_a_downgrade_keep_the_enodes(operator: Operator) -> None:
    operator.preset["pods"] = {"roles": {"member": {"env": {"BESU_TX_POOL": "SEQUENCED"}}}}
    edit_preset(operator, version="25.5.0")
    await assert_refused(operator, "docs/besu.md#download-a-joined-chain-again")
    page = (ROOT / "docs/besu.md").read_text("utf-8")
    section = page.partition("# Download a joined chain again\n")[2].partition("\n#")[0]
    for command in re.findall(r"^kubectl .*", section, re.MULTILINE):
        for organization in ("alpha", "beta"):
            await assert_succeeds(operator, command.replace("bevel-west", "east").replace("carrier", organization))
    assert "follows the chain" in await assert_succeeds(operator)
    ledger = operator.world.ledger(Ledger)
    assert {node.key.public for node in ledger.nodes()} == ledger.partners.allowlist
    assert {node.pod["spec"]["containers"][0]["image"].rpartition(":")[2] for node in ledger.nodes()} == {"25.5.0"}


@operator_scenario("besu", 1)
async def test_a_follower_gets_the_current_genesis_and_can_be_removed(operator: Operator) -> None:
    edit_preset(operator, members=2, version="26.8.0", external_nodes=[BANK])
    await assert_succeeds(operator)
    edit_preset(operator, block_period=3)
    await assert_refused(operator, "external-nodes")
    assert (await operator.deploy("--allow-destructive external-nodes --allow-destructive member-beta-2")).code == 0
    assert is_bank_listed(operator)
    await assert_succeeds(operator, "bevel-tui connect trade --folder use")
    config = json.loads(Path("use/partner/genesis.json").read_text())["config"]
    assert [one["blockperiodseconds"] for one in config["transitions"]["qbft"]] == [3]
    ledger = operator.world.ledger(Ledger)
    pods = {node.pod["metadata"]["uid"] for node in ledger.nodes()}
    edit_preset(operator, external_nodes=[])
    await assert_succeeds(operator)
    assert not is_bank_listed(operator)
    assert {node.pod["metadata"]["uid"] for node in ledger.nodes()} == pods


def read_peers(operator: Operator, namespace: str) -> list[str]:
    (peers,) = (
        one for one in operator.objects("east", "ConfigMap", namespace) if one["metadata"]["name"] == "besu-peers"
    )
    return json.loads(peers["data"]["static-nodes.json"])


async def write_peers(operator: Operator, namespace: str, entries: list[str]) -> None:
    patch = json.dumps({"data": {"static-nodes.json": json.dumps(entries)}})
    await assert_succeeds(
        operator, f"kubectl --context east -n {namespace} patch configmap besu-peers --type merge -p '{patch}'"
    )


@operator_scenario("besu", 1)
async def test_a_deployment_corrects_an_allowlist_that_differs_from_the_preset(operator: Operator) -> None:
    edit_preset(operator, version="26.8.0", node_allowlist=True, external_nodes=[BANK])
    await assert_succeeds(operator)
    await operator.back_up()
    edit_preset(operator, external_nodes=[])
    await assert_succeeds(operator)
    wanted = read_peers(operator, "alpha-bes")
    await assert_succeeds(operator, "kubectl --context east -n alpha-bes delete configmap besu-peers")
    await operator.restore()
    assert read_peers(operator, "alpha-bes") != wanted
    manual = f"enode://{KEYS[1].public}@manual.test:30303"
    await write_peers(operator, "beta-bes", [*wanted[1:], manual])
    plan = f"bevel-tui plan {PRESET} --diff --exit-code"
    await expect(operator, plan, 6, KEYS[0].public[:16])
    await assert_succeeds(operator)
    assert read_peers(operator, "alpha-bes") == wanted
    assert read_peers(operator, "beta-bes") == sorted([*wanted, manual])
    await expect(operator, plan, 0, KEYS[1].public[:16])
    await assert_succeeds(operator, "kubectl --context east -n beta-bes delete configmap besu-peers")
    await assert_succeeds(operator)
    assert read_peers(operator, "beta-bes") == wanted
