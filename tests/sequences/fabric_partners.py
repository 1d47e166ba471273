"""Operations on a Fabric channel with an outside organization."""

from __future__ import annotations

import copy
import json
from pathlib import Path
from random import Random

from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel
from tests.platforms.fabric.partners import make_definition
from tests.sequences.invariants import ViolationError
from tests.sequences.operations import register
from tests.sequences.operator import Operator


def get_channel(operator: Operator) -> SimulatedChannel:
    return operator.world.ledger(Ledgers).channels["goods"]


def add_bank(operator: Operator) -> None:
    Path("bank.json").write_text(json.dumps(make_definition()))
    preset = copy.deepcopy(operator.preset)
    bank = {"name": "bank", "definition": "bank.json", "anchor_peer": "peer0.bank.example.test:7051"}
    preset["platform"]["external_organizations"] = [bank]
    preset["platform"]["channels"][0]["participants"].append("bank")
    operator.write_preset(preset, "bank joins")


def drop_bank(operator: Operator) -> None:
    preset = copy.deepcopy(operator.preset)
    del preset["platform"]["external_organizations"]
    for channel in preset["platform"]["channels"]:
        channel["participants"] = [name for name in channel.get("participants", ()) if name != "bank"]
    operator.write_preset(preset, "bank leaves")


async def admit_bank(operator: Operator, _: Random) -> bool:
    if operator.network.gateway.type == "none" or "external_organizations" in operator.preset["platform"]:
        return False
    add_bank(operator)
    result = await operator.deploy()
    if result.code == 0 and "BankMSP" not in get_channel(operator).members:
        raise ViolationError("a successful deployment admits the partner", str(result))
    return True


async def remove_bank(operator: Operator, _: Random) -> bool:
    if "external_organizations" not in operator.preset["platform"]:
        return False
    drop_bank(operator)
    result = await operator.deploy("--allow-destructive bank")
    if result.code == 0 and "BankMSP" in get_channel(operator).members:
        raise ViolationError("a successful deployment removes the partner", str(result))
    return True


register("admit-bank", admit_bank, 2, ("fabric",))
register("remove-bank", remove_bank, 1, ("fabric",))
