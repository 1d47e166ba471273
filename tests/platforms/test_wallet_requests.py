"""Asking an Ethereum node as a wallet would, against a JSON-RPC server on loopback."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from functools import cache

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from bevel_tui import api
from bevel_tui.platforms.common.node_questions import NodeReply
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.ethereum.activity.headers import summarize_block
from bevel_tui.platforms.ethereum.activity.node_question import ask_node
from bevel_tui.platforms.ethereum.rpc_interfaces import BESU_ALL_APIS, BESU_PUBLIC_APIS
from bevel_tui.platforms.ethereum.signing import encode
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.network import Network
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


@cache
def load_network(exposure="closed", consensus="qbft"):
    network = api.load("besu-one-cluster")
    organizations = [one.model_copy(update={"exposure": exposure}) for one in network.organizations]
    platform = network.platform.model_copy(update={"consensus": consensus})
    return network.model_copy(update={"organizations": organizations, "platform": platform})


@dataclass
class FakeNode:
    """A member node of a chain on which two validators vote in a third, with the last vote in block `decided`."""

    decided: int = 1234
    largest_batch: int = 1024
    broken_method: str = ""
    error: str = "Internal error"
    results: dict = field(default_factory=dict)
    block_age: float = 0.0
    network: Network = field(default_factory=load_network)
    #: the methods that were sent to a port on which their API is off
    misdirected: list = field(default_factory=list)
    ports: list = field(default_factory=list)
    earlier = NodeReply()
    target = None

    @property
    def node(self):
        return LedgerNode(self.network.organizations[0].name, "east", "bank-bes", "member-1", "member")

    async def read_figures(self):
        return [LedgerMetrics("east", self.node.organization, "member-1", HEIGHT, block_age=self.block_age)]

    async def forward_port(self, port):
        self.ports.append(port)
        return replace(self.target, host=f"port-{port}")

    def list_apis(self, request):
        is_closed = self.network.organizations[0].is_closed
        return BESU_PUBLIC_APIS if is_closed and request.host.startswith("port-8545") else BESU_ALL_APIS

    def find_block(self, tag):
        number = HEIGHT if tag == "latest" else int(tag, 16)
        vote = [bytes.fromhex(ADDED[2:]), b"\xff"] if self.decided - 1 <= number <= self.decided else ()
        return make_header(number, [FIRST, SECOND, ADDED][: 2 + (number > self.decided)], vote)

    def reply(self, call, apis):
        method = call["method"]
        if method.partition("_")[0].upper() not in apis:
            self.misdirected.append(method)
            return {"id": call["id"], "error": {"code": -32604, "message": "Method not enabled"}}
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
            return web.json_response(self.reply(calls, self.list_apis(request)))
        if len(calls) > self.largest_batch:
            return web.json_response(
                {"error": {"code": -32005, "message": "Number of requests exceeds max batch size"}}
            )
        return web.json_response([self.reply(call, self.list_apis(request)) for call in calls])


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


@pytest.mark.parametrize(("exposure", "block_age", "ports"), [("open", 0.0, [8545]), ("closed", 3600.0, [8545, 8548])])
async def test_a_node_reports_its_facts_on_the_ports_that_serve_them(exposure, block_age, ports):
    results = {
        "web3_clientVersion": "besu/validator-1/v25.1.0/linux-aarch_64/openjdk-java-21",
        "net_version": "7",
        "net_listening": True,
        "admin_nodeInfo": {"protocols": {"eth": {"config": {"qbft": {"blockPeriodSeconds": 5}}}}},
    }
    node = FakeNode(results=results, network=load_network(exposure), block_age=block_age)
    activity = (await ask(node)).activity
    assert (node.ports, node.misdirected) == (ports, [])
    assert activity.facts == {
        "version": "v25.1.0",
        "chain ID": "1337",
        "network ID": "7",
        "genesis hash": "0x" + "0" * 64,
        "syncing": "false",
        "listening": "true",
        "rules.qbft.blockPeriodSeconds": "5",
    }


async def test_a_healthy_closed_node_is_asked_on_one_port():
    node = FakeNode()
    await ask(node)
    assert (node.ports, node.misdirected) == ([8545], [])


async def test_a_failing_administration_port_costs_only_the_rules():
    node = FakeNode(block_age=3600.0)

    async def handle(request):
        return web.Response(status=502) if request.host.startswith("port-8548") else await node.handle(request)

    activity = (await ask(node, handle)).activity
    assert (node.ports, len(activity.validators), activity.facts["chain ID"]) == ([8545, 8548], 3, "1337")


@pytest.mark.parametrize("exposure", ["open", "closed"])
async def test_cliques_signers_are_read_on_the_port_that_serves_them(exposure):
    node = FakeNode(network=load_network(exposure, "clique"), results={"clique_getSigners": [SECOND, FIRST]})
    assert ((await ask(node)).activity.validators, node.misdirected) == ((FIRST, SECOND), [])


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
