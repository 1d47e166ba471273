"""Asking an Ethereum node as a wallet would, against a JSON-RPC server on loopback."""

from __future__ import annotations

from dataclasses import dataclass, field

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from bevel_tui import api
from bevel_tui.platforms.common.node_questions import NodeReply
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.ethereum.activity.headers import summarize_block
from bevel_tui.platforms.ethereum.activity.node_question import ask_node
from bevel_tui.platforms.ethereum.signing import encode
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.snapshot import LedgerMetrics

FIRST, SECOND, ADDED = (f"0x{digit * 40}" for digit in "12f")
HEIGHT = 3000


def make_header(number, validators, vote=(), round_number=0):
    addresses = [bytes.fromhex(address[2:]) for address in validators]
    extra = encode([bytes(32), addresses, vote, round_number, [bytes(65)] * 2])
    return {
        "number": hex(number),
        "hash": f"0x{number:064x}",
        "timestamp": hex(number),
        "miner": validators[number % 2],
        "extraData": f"0x{extra.hex()}",
    }


@dataclass
class FakeNode:
    """A member node of a chain on which two validators vote in a third, with the last vote in block `decided`."""

    decided: int = 1234
    largest_batch: int = 1024
    broken_method: str = ""
    error: str = "Internal error"
    results: dict = field(default_factory=dict)
    network = api.load("besu-one-cluster")
    node = LedgerNode("bank", "east", "bank-bes", "member-1", "member")
    earlier = NodeReply()
    target = None

    async def read_figures(self):
        return [LedgerMetrics("east", "bank", "member-1", HEIGHT)]

    async def forward_port(self, port):
        return self.target

    def find_block(self, tag):
        number = HEIGHT if tag == "latest" else int(tag, 16)
        vote = [bytes.fromhex(ADDED[2:]), b"\xff"] if self.decided - 1 <= number <= self.decided else ()
        return make_header(number, [FIRST, SECOND, ADDED][: 2 + (number > self.decided)], vote)

    def reply(self, call):
        method = call["method"]
        if method == self.broken_method:
            return {"id": call["id"], "error": {"code": -32603, "message": self.error}}
        if method in self.results:
            return {"id": call["id"], "result": self.results[method]}
        if method.startswith("txpool"):
            return {"id": call["id"], "error": {"code": -32604, "message": "Method not enabled"}}
        is_block = method == "eth_getBlockByNumber"
        return {"id": call["id"], "result": self.find_block(call["params"][0]) if is_block else "0x539"}

    async def handle(self, request):
        self.peers = {*getattr(self, "peers", ()), request.transport.get_extra_info("peername")}
        calls = await request.json()
        if isinstance(calls, dict):
            return web.json_response(self.reply(calls))
        if len(calls) > self.largest_batch:
            return web.json_response(
                {"error": {"code": -32005, "message": "Number of requests exceeds max batch size"}}
            )
        return web.json_response([self.reply(call) for call in calls])


async def ask(node, handle=None):
    async with RawTestServer(handle or node.handle, host="127.0.0.1") as server:
        node.target = Target("localhost", server.port, "127.0.0.1", Dialer(), 30.0)
        return await ask_node(node)


@pytest.mark.parametrize("largest_batch", [1024, 1])
async def test_an_old_change_is_found_over_one_connection(largest_batch):
    node = FakeNode(largest_batch=largest_batch)
    report = await ask(node)
    (change,) = report.activity.changes
    assert (change.number, change.before, change.after) == (1235, (FIRST, SECOND), (FIRST, SECOND, ADDED))
    assert {vote.voter for vote in change.votes} == {FIRST, SECOND}
    assert ([trial.outcome for trial in report.trials], len(node.peers)) == (["accepted"], 1)


async def test_the_newest_blocks_vote_counts_before_any_header_shows_it():
    activity = (await ask(FakeNode(decided=HEIGHT))).activity
    assert (activity.validators, activity.open_votes) == ((FIRST, SECOND, ADDED), ())


async def test_a_vote_without_a_majority_is_open():
    activity = (await ask(FakeNode(decided=HEIGHT + 1))).activity
    assert (activity.validators, [vote.subject for vote in activity.open_votes]) == ((FIRST, SECOND), [ADDED])


async def test_a_pool_that_cannot_be_read_is_untested():
    activity = (await ask(FakeNode())).activity
    assert (activity.pool, activity.untested) == (None, ("the transaction pool, because the TXPOOL API is off",))


async def test_a_node_reports_the_facts_that_can_be_read():
    results = {
        "web3_clientVersion": "besu/validator-1/v25.1.0/linux-aarch_64/openjdk-java-21",
        "net_version": "7",
        "net_listening": True,
        "admin_nodeInfo": {"protocols": {"eth": {"config": {"qbft": {"blockPeriodSeconds": 5}}}}},
    }
    activity = (await ask(FakeNode(broken_method="miner_getMinGasPrice", results=results))).activity
    assert activity.facts == {
        "version": "v25.1.0",
        "chain ID": "1337",
        "network ID": "7",
        "genesis hash": "0x" + "0" * 64,
        "syncing": "false",
        "listening": "true",
        "rules.qbft.blockPeriodSeconds": "5",
    }


@pytest.mark.parametrize("error", ["Upfront cost exceeds account balance", "insufficient funds for transfer"])
async def test_our_own_empty_account_is_no_refusal(error):
    (trial,) = (await ask(FakeNode(broken_method="eth_estimateGas", error=error))).trials
    assert trial.outcome == "accepted"


async def test_a_failing_gas_estimate_is_a_refusal():
    (trial,) = (await ask(FakeNode(broken_method="eth_estimateGas"))).trials
    assert (trial.outcome, trial.request, trial.detail, trial.refusals) == (
        "refused",
        "eth_estimateGas",
        "Internal error",
        2,
    )


@pytest.mark.parametrize(("status", "body"), [(401, '{"error": {}}'), (200, "<html>")])
async def test_a_response_that_says_nothing_about_clients_is_no_refusal(status, body):
    async def handle(request):
        return web.Response(status=status, text=body)

    report = await ask(FakeNode(), handle)
    assert ([trial.outcome for trial in report.trials], report.activity) == (["unasked"], None)


@pytest.mark.parametrize(
    ("consensus", "vote", "round_number"),
    [("qbft", [bytes.fromhex(ADDED[2:]), b""], 2), ("ibft2", [bytes.fromhex(ADDED[2:]), b"\0"], (2).to_bytes(4))],
)
def test_a_header_shows_its_round_and_a_vote_to_remove(consensus, vote, round_number):
    block = summarize_block(make_header(2, [FIRST, SECOND], vote, round_number), consensus)
    assert (block.round, block.vote.subject, block.vote.is_addition) == (2, ADDED, False)


@pytest.mark.parametrize("extra_data", ["0x", "0xzz", "0xf9ffff00", "0xc0", "0xc480c18080", None])
def test_malformed_extra_data_lists_no_validators(extra_data):
    assert summarize_block({"number": "0x1", "timestamp": "0x1", "extraData": extra_data}, "qbft").validators == ()
