"""A round of node queries in large Fabric networks: its requests, their concurrency, and the faults that it finds."""

import asyncio
import time
from collections import Counter
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.kube.port_forward import _refusals
from bevel_tui.clusters.nodes import node_querier, query_process, relay_sample
from bevel_tui.clusters.nodes.block_hashes import list_shared_blocks
from bevel_tui.clusters.nodes.node_queries import query_nodes
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.platforms.common.node_metrics import ReadOutcome
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.system import loop_delays
from tests.diagnosis.ledger_snapshots import describe_network, fabric_pages, per_cluster, take_snapshot
from tests.marks import repeat_except

CLUSTERS = ("east", "west", "north")
LOST_READ = ReadOutcome("silent", 'desc = "transport: Error while dialing: dial tcp 192.0.2.1:443: i/o timeout"')


class FakeNetwork:
    """The clusters and nodes of `size` organizations. `is_lost` takes the numbers of a read's sender and target."""

    def __init__(self, size, is_lost=lambda sender, target: False, *, quota=None):
        members = [(f"org{number}", CLUSTERS[number % 3], int(number < 3), 1) for number in range(size)]
        self.facts = describe_network("fabric", *members, chaincodes=False)
        self.shape = read_shape(self.facts.document)
        self.write_page = fabric_pages(per_cluster(*[size - 1] * 3), per_cluster(3, 3, 3))
        self.is_lost = is_lost
        self.quota = quota
        self.requests = Counter()
        self.open_streams = self.in_flight = self.most_in_flight = 0

    @asynccontextmanager
    async def forward_port(self, namespace, pod, port):
        self.requests["forward"] += 1
        if self.open_streams == self.quota:
            refusal = ApiError(429, "", "too many streams")
            _refusals.get([]).append(refusal)
            raise refusal
        is_served = [node.namespace == namespace and pod.endswith(f"{node.release}-0") for node in self.shape.nodes]
        self.open_streams += 1
        try:
            yield is_served.index(True)  # the port tells `send_request` the node
        finally:
            self.open_streams -= 1

    async def get(self, ref):
        self.requests["get"] += 1

    async def take_time(self):
        self.in_flight += 1
        self.most_in_flight = max(self.most_in_flight, self.in_flight)
        await asyncio.sleep(0.002)
        self.in_flight -= 1

    async def send_request(self, target, program):
        await self.take_time()
        return self.write_page(self.shape.nodes[target.port])

    async def relay(self, session, reads, seconds):
        self.requests["relay"] += len(reads)
        await self.take_time()
        sender = int(session.node.organization.removeprefix("org"))
        lost = [read for read in reads if self.is_lost(sender, int(read.organization.removeprefix("org")))]
        return dict.fromkeys(reads, ReadOutcome("answers")) | dict.fromkeys(lost, LOST_READ)

    async def query(self):
        """Run a round, and return the snapshot with its results."""
        metrics = replace(self.shape.metrics, relay=replace(self.shape.metrics.relay, ask=self.relay), questions=())
        snapshot = replace(take_snapshot(self.facts, self.write_page), answers=(), ledgers=())
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(node_querier, "read_shape", lambda _: replace(self.shape, metrics=metrics))
            patch.setattr(query_process, "_send_request", self.send_request)
            nodes = await query_nodes(snapshot, self.facts, dict.fromkeys(CLUSTERS, self), read_access=None)
        return replace(snapshot, answers=nodes.answers, ledgers=nodes.figures)

    async def judge(self):
        """Return the verdict, who can write, and what is broken."""
        health = evaluate_health(await self.query(), self.facts)
        writers = {name: verdict.answer for name, verdict in health.organizations.items()}
        return health.answer, writers, health.cuts, {(link.link, link.state.node) for link in health.broken_links}


FAULTS = {
    "none": lambda sender, target: False,
    "one sender": lambda sender, target: sender == 7,
    "one target": lambda sender, target: target == 7,
    "one sender to one cluster": lambda sender, target: (sender, target % 3) == (7, 0),
    "one cluster to one target": lambda sender, target: (sender % 3, target) == (0, 7),
    "one direction": lambda sender, target: (sender % 3, target % 3) == (0, 1),
    "one cluster is cut off": lambda sender, target: (sender % 3 == 0) != (target % 3 == 0),
    "no hairpin": lambda sender, target: sender % 3 == target % 3,
    "all": lambda sender, target: True,
}


@pytest.mark.parametrize("fault", repeat_except(FAULTS, "none", "one cluster is cut off", "all"))
async def test_requests_grow_with_the_number_of_nodes(fault):
    small, large = FakeNetwork(12, FAULTS[fault]), FakeNetwork(36, FAULTS[fault])
    await small.query()
    await large.query()
    assert small.requests["relay"] and small.requests["forward"]
    # three times the organizations have ten times the pairs
    assert all(count <= 4 * small.requests[kind] for kind, count in large.requests.items()), large.requests
    assert large.most_in_flight <= 24


@pytest.mark.parametrize("fault", repeat_except(FAULTS, "none", "one direction", "one sender", "one target", "all"))
async def test_a_sample_gives_the_verdict_that_all_pairs_would(fault, monkeypatch):
    sampled, complete = FakeNetwork(12, FAULTS[fault]), FakeNetwork(12, FAULTS[fault])
    verdict = await sampled.judge()
    monkeypatch.setattr(relay_sample, "_FEW_PARTNERS", 12)
    assert verdict == await complete.judge()
    assert sampled.requests["relay"] < complete.requests["relay"] == 12 * 11


async def test_a_peer_that_reaches_nobody_cannot_write_and_all_others_can():
    _, writers, _, _ = await FakeNetwork(12, FAULTS["one sender"]).judge()
    assert writers == {f"org{number}": "no" if number == 7 else "yes" for number in range(12)}


async def test_a_small_network_tests_every_pair():
    snapshot = await FakeNetwork(6, lambda sender, target: (sender, target) == (1, 3)).query()
    assert [(one.organization, one.partner) for one in snapshot.answers if one.state == "silent"] == [("org1", "org3")]


async def test_all_nodes_are_queried_within_a_quota_on_streams():
    snapshot = await FakeNetwork(12, quota=10).query()
    assert {answer.state for answer in snapshot.answers} == {"answers"}


@pytest.mark.parametrize(("is_busy", "state"), [(True, "unasked"), (False, "silent")])
async def test_a_timeout_is_inconclusive_if_this_process_was_held_up(is_busy, state, monkeypatch):
    monkeypatch.setattr(loop_delays, "_TICK_SECONDS", 0.01)
    monkeypatch.setattr(loop_delays, "_ORDINARY_SECONDS", 0.0 if is_busy else 60.0)
    monkeypatch.setattr(node_querier.NodeQuerier, "seconds", 0.4 if is_busy else 120.0)
    network = FakeNetwork(3)

    async def time_out(target, program):
        if is_busy and target.port == 0:
            time.sleep(0.5)  # blocks the event loop
        raise TimeoutError

    network.send_request = time_out
    snapshot = await network.query()
    answers = {(one.state, one.detail == loop_delays.TOO_BUSY) for one in snapshot.answers if not one.partner}
    assert answers == {(state, is_busy)}
    assert evaluate_health(snapshot, network.facts).answer == ("unknown" if is_busy else "no")


def test_nodes_at_many_heights_are_asked_for_few_blocks_of_which_any_two_share_one():
    figures = [LedgerMetrics("east", f"org{height}", "peer0", height) for height in range(100, 130)]
    blocks = [set(list_shared_blocks(own, figures, 0)) for own in figures]
    assert max(map(len, blocks)) == 6 and set.intersection(*blocks) == {100}
