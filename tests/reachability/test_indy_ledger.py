"""Do Indy's nodes have the same transactions? Their answers through ZeroMQ, and what these say together."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest
import zmq
import zmq.asyncio

from bevel_tui.platforms.indy.pool_agreement import compare, describe_transactions, read_facts
from bevel_tui.platforms.indy.probes import probe_pool_member, public_key
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.records.checks import CheckResult
from bevel_tui.sandbox.ledgers.indy.keys import new_identity

NOW = 1_800_000_000
#: an answer of indy-node 1.13.2 to GET_TXN, without the transaction itself and its proof
ANSWER: dict[str, Any] = {
    "type": "3",
    "data": {"ledgerSize": 6, "rootHash": "GhuoqgMaDRTrXhCvQAjeji4zaVbBCxT9odNkgJTFropZ", "ver": "1"},
    "state_proof": {
        "multi_signature": {
            "participants": ["steward-1", "steward-4", "steward-2"],
            "value": {"ledger_id": 1, "timestamp": NOW - 40},
        }
    },
    "seqNo": 1,
}


@asynccontextmanager
async def node(answer: dict[str, Any] | None) -> AsyncIterator[tuple[int, str]]:
    """A ZeroMQ server with an Indy node's key, at (port, verkey). It answers one request after its acknowledgement."""
    identity = new_identity("steward-1")
    file = identity.secrets["steward-1-client-private-private-keys"]["steward-1C.key_secret"]
    with zmq.asyncio.Context() as context, context.socket(zmq.ROUTER) as server:
        server.linger = 0
        server.curve_server = True
        server.curve_secretkey = file.split('"')[3].encode()
        port = server.bind_to_random_port("tcp://127.0.0.1")

        async def serve() -> None:
            sender, _ = await server.recv_multipart()
            sender.decode()  # a real node ignores those whose name is no text
            for message in ({"op": "REQACK"}, answer):
                if message is not None:
                    await server.send_multipart([sender, json.dumps(message).encode()])

        task = asyncio.create_task(serve())
        try:
            yield port, identity.verkey
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)


async def ask(port: int, verkey: str, wait_timeout: float = 5.0) -> dict[str, str]:
    return dict((await probe_pool_member(Target("127.0.0.1", port, "127.0.0.1", Dialer(), wait_timeout), verkey)).facts)


async def test_a_node_tells_size_root_and_signatures() -> None:
    async with node({"op": "REPLY", "result": ANSWER}) as (port, verkey):
        found = await ask(port, verkey)
    assert (found["transactions"], found["root"], found["signers"]) == ("6", ANSWER["data"]["rootHash"], "3")


@pytest.mark.parametrize(
    ("answer", "message"),
    [
        (None, "does not respond to requests"),
        ({"op": "REQNACK", "reason": "client request is invalid"}, "rejected a request: client request is invalid"),
        ({"op": "REPLY", "result": {"data": None}}, "did not return its ledger"),
    ],
)
async def test_a_node_without_a_useful_answer_is_unwell(answer: dict[str, Any] | None, message: str) -> None:
    async with node(answer) as (port, verkey):
        with pytest.raises(ProbeError, match=message):
            await ask(port, verkey, 1.0)


async def test_a_node_with_another_key_is_unwell() -> None:
    async with node({"op": "REPLY", "result": ANSWER}) as (port, _):
        with pytest.raises(ProbeError, match="its key does not match the genesis"):
            await ask(port, new_identity("other").verkey, 1.0)


def test_public_keys_are_found_in_genesis_and_secret() -> None:
    entry = {"txn": {"data": {"data": {"alias": "steward-2"}, "dest": "key-2"}}}
    genesis = "\n".join(['{"txn": {}}', json.dumps(entry)])
    assert public_key(genesis, "steward-2") == "key-2"
    assert public_key(genesis, "steward-1") is None
    assert public_key('{"verification-key": "key-5", "steward-5.key": "..."}', "steward-5") == "key-5"


def told(name: str, *, size: int = 6, root: str = "same", age: float = 40, asked: float = 0) -> CheckResult:
    answer = json.loads(json.dumps(ANSWER))
    answer["data"] |= {"ledgerSize": size, "rootHash": root}
    answer["state_proof"]["multi_signature"]["value"]["timestamp"] = NOW - age
    found = read_facts(answer, now=NOW, asked=asked)
    return CheckResult(id="protocol", cluster="east", target=name, status="ok", summary="", facts=found)


def verdicts(*nodes: CheckResult) -> dict[str, str | None]:
    return {result.target: result.code for result in compare(nodes, "east")}


def test_nodes_with_the_same_transactions_agree() -> None:
    nodes = [told(f"node-{i}") for i in range(4)]
    assert verdicts(*nodes) == {"the nodes of east": None}
    assert list(describe_transactions(nodes)) == ["4 nodes have the same transactions (6; 3 signed the latest state)"]


def test_a_node_behind_an_earlier_answer_is_behind() -> None:
    others = [told(f"node-{i}", size=9) for i in range(3)]
    assert verdicts(*others, told("late", size=8, asked=30)) == {"late": "ledger-behind"}
    # a transaction that came between two questions
    assert verdicts(*others, told("first", size=8, asked=-1)) == {"the nodes of east": None}


def test_other_transactions_of_the_same_number_are_a_fork() -> None:
    assert verdicts(*(told(f"node-{i}") for i in range(3)), told("alone", root="own")) == {"alone": "ledger-fork"}


@pytest.mark.parametrize(("agreeing", "is_deleted"), [(3, True), (2, False)])
def test_forked_node_keeps_its_data_without_a_majority(agreeing: int, is_deleted: bool) -> None:
    nodes = [told(f"node-{i}", root="same" if i < agreeing else "own") for i in range(4)]
    assert {"delete its data" in result.remedy for result in compare(nodes, "east")} == {is_deleted}


def test_a_pool_that_signs_nothing_has_no_quorum() -> None:
    nodes = [told(f"node-{i}", age=1200) for i in range(2)]
    assert verdicts(*nodes) == {"node-0": "ledger-no-quorum", "node-1": "ledger-no-quorum"}
    assert verdicts(*nodes, told("new")) == {"node-0": "ledger-behind", "node-1": "ledger-behind"}


def test_a_new_pool_that_has_signed_nothing_is_well() -> None:
    found = read_facts({"data": ANSWER["data"]}, now=NOW, asked=0)
    node = CheckResult(id="protocol", cluster="east", target="node", status="ok", summary="", facts=found)
    assert verdicts(node) == {"the nodes of east": None}
