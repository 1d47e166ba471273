"""Contracts on a real EVM: deployed, called, refused, and read in the explorer."""

from __future__ import annotations

import asyncio
import importlib.util
import json
import os
import sys

import pytest

from bevel_tui.interop.export.files import write_export
from bevel_tui.platforms.ethereum.explorer import connection, ledger_reader
from bevel_tui.platforms.ethereum.explorer.contracts import commands
from bevel_tui.records.contracts import ClientIdentity, ContractEvent
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.fields import SecretRef
from tests.explorer.evm import ENDPOINTS, NETWORK, Chain, needs_anvil, run_chain
from tests.offline.attempts import guard_environment
from tests.tools.gateway_programs import find_free_ports

pytestmark = needs_anvil
#: the first of anvil's published development accounts, which has funds
FUNDED_KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"
FUNDED = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266"


@pytest.fixture
async def chain():
    async with run_chain() as running_chain:
        yield running_chain


async def refuse(request) -> BevelError:
    with pytest.raises(BevelError) as refusal:
        await request
    return refusal.value


async def test_contract_is_deployed_called_and_read_by_another_organization(chain):
    deployed = await chain.deploy("assets")
    created = await chain.invoke("Assets", "CreateAsset", "a1", "blue", "5")
    owner = deployed.details["sender"]
    assert (created.result, created.block, created.cluster) == (1, 2, "east")
    assert created.events == (ContractEvent(name="AssetCreated", values={"id": "a1", "owner": owner, "size": 5}),)
    assert await chain.query("assets", "ReadAsset", "a1", organization="carrier") == {
        "color": "blue",
        "size": 5,
        "owner": owner,
    }


async def test_only_changed_contract_is_deployed_again(chain):
    first = await chain.deploy("kinds", "1")
    same = await chain.deploy("kinds", "1")
    assert (same.changed, same.transaction, same.details["address"]) == (False, "", first.details["address"])
    assert (await refuse(chain.deploy("kinds", "2"))).code is Code.DESTRUCTIVE
    second = await chain.deploy("kinds", "2", allowed=("address/kinds",))
    assert second.block == 2
    assert second.earlier_addresses == (first.details["address"],)
    assert await chain.query("kinds", "start") == 2


async def test_records_of_an_earlier_ledger_are_ignored(chain):
    await chain.deploy("assets")
    async with run_chain("--timestamp", "1000") as new_chain:
        new_chain.objects = chain.objects
        assert (await refuse(new_chain.query("assets", "count"))).code is Code.USAGE
        assert (await new_chain.deploy("assets")).changed


async def test_contract_of_another_operator_gets_a_name(chain):
    address = (await chain.deploy("kinds", "7")).details["address"]
    colleague = Chain(chain.port)
    assert (await refuse(colleague.deploy("kinds", address=FUNDED))).code is Code.USAGE
    assert (await colleague.deploy("kinds", address=address)).transaction == ""
    assert await colleague.query("kinds", "start") == 7


async def test_refusals_name_the_reason_and_send_nothing(chain):
    owner = (await chain.deploy("assets")).details["sender"]
    await chain.deploy("kinds", "1")
    await chain.invoke("assets", "CreateAsset", "a1", "blue", "5")
    for request, reason in (
        (chain.invoke("assets", "CreateAsset", "a1", "red", "6"), "the asset exists already"),
        (chain.invoke("assets", "TransferAsset", "a1", FUNDED, organization="carrier"), f", owner: {owner})"),
        (chain.query("kinds", "divide", "0"), "division by zero"),
        (chain.deploy("kinds", "0", allowed=("address/kinds",)), "too small"),
    ):
        error = await refuse(request)
        assert error.code is Code.CONTRACT_REFUSED
        assert error.message.endswith(reason)
    assert (await chain.invoke("", "")).block == 4


async def test_structs_arrays_and_overloads_are_converted(chain):
    await chain.deploy("kinds", "0x10")
    same = {"same": {"name": "é", "numbers": [-1, 2]}, "mark": "0xab01", "yes": True}
    assert await chain.query("kinds", "echo", '{"numbers": [-1, "2"], "name": "é"}', "0xAB01", "true") == same
    assert await chain.query("kinds", "echo", '["é", [-1, 2]]', "0xab01", "true") == same
    assert "'set(string)'" in (await refuse(chain.invoke("kinds", "set", "3"))).remedy
    (event,) = (await chain.invoke("kinds", "set(string)", "3")).events
    assert event.values == {
        "name": "0x2a80e1ef1d7842f27f2e6be0972bb708b9a135c38860dbe73c27c3486c34f4de",
        "data": "0x01",
    }
    assert await chain.query("kinds", "start") == 16


async def test_own_key_signs_and_pays(chain, monkeypatch):
    monkeypatch.setenv("MY_KEY", FUNDED_KEY)
    await chain.deploy("kinds", "1")
    paid = await chain.invoke("kinds", "pay", value=9, key=SecretRef(env="MY_KEY"))
    assert (paid.result, paid.details["sender"]) == (9, FUNDED)
    assert "--key-env" in (await refuse(chain.invoke("kinds", "pay", value=9))).remedy
    assert (await refuse(chain.invoke("kinds", "add", value=9))).code is Code.USAGE
    monkeypatch.setenv("MY_KEY", FUNDED_KEY[:-1])
    error = await refuse(chain.invoke("kinds", "add", key=SecretRef(env="MY_KEY")))
    assert error.code is Code.SECRET_UNFIT
    assert FUNDED_KEY[10:30] not in error.message


async def test_equal_calls_at_once_are_each_executed_once():
    async with run_chain("--block-time", "0.3") as chain:
        await chain.deploy("kinds", "1")
        results = await asyncio.gather(*(chain.invoke("kinds", "add") for _ in range(3)))
        assert len({result.transaction for result in results}) == 3
        assert await chain.query("kinds", "start") == 4


async def test_unknown_instruction_proposes_an_evm_version(tmp_path):
    (tmp_path / "New.json").write_text(json.dumps({"abi": [], "bytecode": "0x5f5ff3"}))  # PUSH0 came with Shanghai
    async with run_chain("--hardfork", "london") as chain:
        assert "--evm-version" in (await refuse(chain.deploy("", path=tmp_path))).remedy


async def test_silent_nodes_are_listed():
    error = await refuse(Chain(*find_free_ports(1)).deploy("assets"))
    assert error.code is Code.LEDGER_UNREACHABLE
    assert len(error.details) == 10  # each by its name, and by a forwarded port


async def test_nodes_are_reached_without_their_gateway():
    async with run_chain() as chain:
        (chain.gateway_port,) = find_free_ports(1)
        assert (await chain.deploy("assets")).block == 1


async def test_explorer_decodes_calls_and_events_of_recorded_contracts(chain):
    deployed = await chain.deploy("assets")
    created = await chain.invoke("assets", "CreateAsset", "a1", "blue", "5")
    assert (await ledger_reader.read(NETWORK, chain, deployed.transaction, "")).kind == "assets: contract creation"
    (transaction,) = (await ledger_reader.read(NETWORK, chain, str(created.block), "")).transactions
    assert transaction.kind == "assets: CreateAsset(string,string,uint256)"
    assert transaction.details["arguments"] == ("id: a1", "color: blue", "size: 5")
    assert transaction.details["events"] == (f"assets: AssetCreated(id: a1, owner: {transaction.sender}, size: 5)",)


@pytest.mark.skipif(importlib.util.find_spec("web3") is None, reason="needs web3: pip install -e .[edge]")
async def test_written_client_calls_the_contract_as_the_organization(chain, tmp_path):
    owner = (await chain.deploy("assets")).details["sender"]
    tmp_path /= "connection"
    files = connection.documents(NETWORK, ENDPOINTS, {})
    files["ethereum.json"] = json.dumps(files.pop("ethereum"))
    write_export(
        tmp_path, {**files, **await commands.read_client_files(NETWORK, chain, ClientIdentity("supplychain"))}, {}
    )
    environment = {**os.environ, **guard_environment(), "RPC_URL": f"http://127.0.0.1:{chain.port}"}
    arguments = (tmp_path / "client.py", "assets", "CreateAsset", "a1", "0xblue", "5")
    client = await asyncio.create_subprocess_exec(
        sys.executable, *arguments, env=environment, stdout=asyncio.subprocess.PIPE
    )
    assert b"AssetCreated" in (await client.communicate())[0]
    assert await chain.query("assets", "ReadAsset", "a1") == {"color": "0xblue", "size": 5, "owner": owner}
