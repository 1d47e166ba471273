"""Three operators run a Fabric network in turns. They ask the ledger about each other, and only send material."""

from __future__ import annotations

import asyncio
import itertools

import pytest

from bevel_tui import api
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.objects import Workload
from tests.faults.operators.fabric_turns import NAMES, add_organization, pair_with, start_turns
from tests.virtual_clock import run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

WITH_FOUNDER = pair_with("maker", NAMES)
ORDERS = [
    pytest.param(order, id="-".join(order), marks=() if order == NAMES else pytest.mark.repeated)
    for order in itertools.permutations(NAMES)
]


def list_ledger_waits(turns):
    waits = (wait for runs in turns.runs.values() for run in runs for wait in run[-1].waits)
    return {(wait.organizations, wait.subject) for wait in waits if wait.source == "ledger"}


async def found_and_upgrade(turns, order):
    await turns.deploy_in_turns(order, 3, WITH_FOUNDER)
    orders = turns.channels["orders"]
    assert (len(orders.orderers), len(orders.peers), orders.initialized) == (3, 3, {"assets": 1})
    assert (orders.batch["timeout"], orders.batch["max_message_count"]) == ("500ms", 500)
    assert (("bank", "carrier"), "a quorum of orderers in channel orders") in list_ledger_waits(turns)

    turns.document["platform"]["chaincodes"][0] |= {"version": "2", "external": {"image": "example.test/assets:2"}}
    await turns.deploy_in_turns(order, 2, allow_destructive=("init/assets",))
    assert list_ledger_waits(turns) == {(tuple(sorted(order[1:])), "approval of chaincode assets")}
    assert (orders.committed["assets"].version, orders.initialized) == ("2", {"assets": 2})
    deployments = (Workload(one) for site in turns.world.sites.values() for one in site.view.all("Deployment"))
    servers = {(one.namespace, one.name) for one in deployments if one.name.startswith("cc-")}
    assert servers == {(f"{name}-net", "cc-assets--2") for name in NAMES}


async def lose_cluster_and_deploy(turns):
    turns.document["clusters"][1]["context"] = "bevel-south"
    await turns.send_bundle("maker", "carrier")
    options = api.RunOptions(kubeconfig=turns.kubeconfig, journal=False, waits_for_others=False)
    events = [event async for event in api.deploy(turns.seen_by("carrier"), options)]
    assert events[-1].exit_code == ExitCode.USAGE and "bevel-tui restore" in events[-1].remedy
    assert not list(turns.world.sites["bevel-south"].view.all("StatefulSet"))


@pytest.mark.parametrize("order", ORDERS)
def test_operators_found_a_network_upgrade_its_chaincode_and_add_a_channel(tmp_path, order):
    async def operate():
        async with start_turns(tmp_path) as turns:
            await found_and_upgrade(turns, order)
            turns.document["platform"]["channels"].append({"name": "finance", "batch": {"timeout": "1s"}})
            await turns.deploy_in_turns(order, 3, WITH_FOUNDER)
            finance = turns.channels["finance"]
            assert (len(finance.orderers), len(finance.peers), finance.batch["timeout"]) == (3, 3, "1s")
            await lose_cluster_and_deploy(turns)

    run_in_virtual_time(operate())


@pytest.mark.repeated
@pytest.mark.parametrize("orderers", [0, 1])
@pytest.mark.parametrize("order", ORDERS)
def test_operators_admit_a_fourth_organization(tmp_path, order, orderers):
    async def admit():
        async with start_turns(tmp_path) as turns:
            await turns.deploy_in_turns(order, 3, WITH_FOUNDER)
            add_organization(turns.document, "insurer", orderers=orderers)
            everyone = (*order, "insurer")
            await turns.deploy_in_turns(everyone, 8 if orderers else 4, list(itertools.permutations(everyone, 2)))
            orders = turns.channels["orders"]
            assert (len(orders.consenters), len(orders.peers)) == (3 + orderers, 4)

    run_in_virtual_time(admit())


@pytest.mark.repeated
@pytest.mark.parametrize("participants", [NAMES, NAMES[1:]], ids=["member", "orderer-only"])
def test_own_changes_need_nobody_while_a_new_channel_waits(tmp_path, participants):
    async def operate():
        async with start_turns(tmp_path) as turns:
            maker = turns.document["organizations"][0]["fabric"]
            maker["users"].append({"name": "till"})
            await turns.deploy_in_turns(NAMES[::-1], 3, WITH_FOUNDER)
            orders = turns.channels["orders"]
            turns.document["platform"]["chaincodes"][0]["channel"] = "orders"
            turns.document["platform"]["channels"].append({"name": "finance", "participants": list(participants)})
            maker |= {"peers": 2, "users": [{"name": "till"}, {"name": "audit"}]}
            events = await turns.deploy("maker", allow_destructive=("user/maker/app",))
            assert events[-1].exit_code == ExitCode.WAITING
            assert (len(orders.revocations["makerMSP"]), len(orders.peers)) == (1, 4)
            assert "audit-msp" in {
                one["metadata"]["name"] for one in turns.world.sites["bevel-east"].view.all("Secret")
            }
            renewals = [
                one async for one in api.renew(turns.seen_by("maker"), 400 * 86400.0, kubeconfig=turns.kubeconfig)
            ]
            assert renewals

            maker["users"] = [{"name": "audit"}]
            waiting = asyncio.create_task(
                turns.deploy("maker", waits_for_others=True, allow_destructive=("user/maker/till",))
            )
            async with asyncio.timeout(300):
                while len(orders.revocations["makerMSP"]) < 2 and not waiting.done():
                    await asyncio.sleep(1)
            assert not waiting.done(), waiting.exception()
            waiting.cancel()
            await asyncio.wait([waiting])

            await turns.deploy_in_turns(NAMES[::-1], 3, WITH_FOUNDER)
            assert turns.channels["finance"].revocations["makerMSP"] == orders.revocations["makerMSP"]

    run_in_virtual_time(operate())


@pytest.mark.repeated
def test_batch_settings_return_to_those_of_the_genesis_block(tmp_path):
    async def edit():
        async with start_turns(tmp_path) as turns:
            turns.document["platform"]["chaincodes"] = []
            await turns.deploy_in_turns(NAMES[::-1], 3, WITH_FOUNDER)
            for timeout in ("1s", "500ms"):
                turns.document["platform"]["channels"][0]["batch"]["timeout"] = timeout
                await turns.deploy_in_turns(NAMES, 2, [("maker", "carrier")])
                assert turns.channels["orders"].batch["timeout"] == timeout

    run_in_virtual_time(edit())
