"""Joining a partner's Besu chain."""

from __future__ import annotations

import copy
import json
import re
from pathlib import Path

import pytest

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.docs.pages import ROOT
from tests.platforms.besu.partners import make_file, make_genesis
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import (
    assert_refused,
    assert_succeeds,
    read_data,
    scenario_starting_from,
)
from tests.sequences.situations import write_joining_preset

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

STATUS = "bevel-tui status trade"


async def expect(operator: Operator, command: str, code: int, words: str) -> None:
    result = await operator.run(command)
    assert result.code == code and words in " ".join(result.output.split()), str(result)


def write_genesis(header: dict | None = None, **config: object) -> None:
    Path("genesis.json").write_text(json.dumps(make_genesis(header, **config)))


def edit_preset(operator: Operator, **settings: object) -> None:
    preset = copy.deepcopy(operator.preset)
    preset["platform"] |= settings
    operator.write_preset(preset, f"{settings}")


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
