"""What a Substrate node answers to a pod beside it, judged: every code, and what is no node's fault."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.platforms.substrate import probes as health
from bevel_tui.reachability.catalogue import BY_ID
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe, ProbeLog
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import Endpoint

NODE = Endpoint(
    id="east/oem-subs/node/p2p", cluster="east", organization="oem", release="node", host="node.east.test", port=15010,
    protocol="tcp", probe="tcp", service="node-0-rc-p2p.oem-subs:30333", health="node-0.oem-subs:9933",
)  # fmt: skip
BESU = replace(NODE, id="east/besu/p2p", health=None)
HOST = "node-0.oem-subs.svc"


def make_report(*answers: str) -> PodReport:
    told = {(HOST, 9933, f"10.0.0.{n}"): answer for n, answer in enumerate(answers)}
    return PodReport("east", ProbeLog(complete=True, health=told), context="kind-east", namespace="oem-subs")


def says(peers: int, syncing: str = "false") -> str:
    return f'{{"jsonrpc":"2.0","result":{{"peers":{peers},"isSyncing":{syncing},"shouldHavePeers":true}},"id":1}}'


def test_only_nodes_that_no_gateway_shows_are_asked() -> None:
    assert health.questions([BESU, NODE]) == [HostProbe(HOST, (("health", 9933),))]
    assert health.evaluate(make_report(), [BESU], 3) == []


@pytest.mark.parametrize(
    ("answers", "others", "status", "code", "words"),
    [
        ((says(6),), 6, "ok", None, "the node has 6 peers and is in sync"),
        ((says(1),), 6, "ok", None, "the node has 1 peer and is in sync"),
        ((says(0),), 0, "ok", None, "0 peers"),
        ((says(0),), 6, "failed", "ledger-no-peers", "has no peers"),
        ((says(0, "true"),), 6, "failed", "ledger-no-peers", "has no peers"),
        ((says(2, "true"),), 6, "warning", "ledger-syncing", "still downloading blocks"),
        (("-",), 6, "warning", "ledger-untold", "no response"),
        (("-", says(6)), 6, "ok", None, "6 peers"),
        ((), 6, "warning", "ledger-untold", "its Service has no address"),
        (("<html>",), 6, "warning", "ledger-untold", "it responded with '<html>'"),
        (('{"jsonrpc":"2.0","error":{"code":-32601},"id":1}',), 6, "warning", "ledger-untold", "-32601"),
        (('{"result":{"peers":"many","isSyncing":false}}',), 6, "warning", "ledger-untold", "many"),
        (('["peers"]',), 6, "warning", "ledger-untold", "peers"),
        (("unknown",), 6, "skipped", None, "does not include curl"),
    ],
)
def test_every_answer_is_judged(
    answers: tuple[str, ...], others: int, status: str, code: str | None, words: str
) -> None:
    seen = make_report(*answers)
    (found,) = health.evaluate(seen, [NODE], others)
    assert (found.id, found.category, found.cluster, found.vantage) == ("ledger-health", "ledger", "east", "east")
    assert (found.status, found.code) == (status, code)
    assert words in found.summary
    assert bool(found.remedy) == bool(found.command) == (code is not None)
    assert code is None or code in {failure.code for failure in BY_ID[found.id].failures}
    assert health.should_retry(seen, [NODE], others) == (status in ("failed", "warning"))


def test_checks_without_a_pod_are_skipped_with_the_reason() -> None:
    (found,) = health.evaluate(PodReport("east", problem=Problem("pods are not allowed: quota")), [NODE], 6)
    assert found.status == "skipped" and "quota" in found.summary
    assert not health.should_retry(PodReport("east", problem=Problem("quota")), [NODE], 6)


NOW = 1_800_000_000


def finalized(cluster: str, number: int, age: int, first: str = "0xaa") -> PodReport:
    made = ((NOW - age) * 1000).to_bytes(8, "little").hex()
    answer = f"{says(3)};number={hex(number)};made=0x{made};first={first};now={NOW}"
    return PodReport(cluster, ProbeLog(complete=True, health={(HOST, 9933, "10.0.0.1"): answer}))


@pytest.mark.parametrize(
    ("others", "status", "code", "words"),
    [
        ([finalized("west", 41, 8)], "ok", None, "new blocks are being finalized on every node in east (latest: 40)"),
        ([finalized("west", 900, 2)], "ok", None, "latest: 40"),
        (
            [finalized("west", 41, 5, "0xbb"), finalized("north", 3, 5, "0xbb")],
            "failed",
            "ledger-other-genesis",
            "0xbb",
        ),
    ],
)
def test_finalized_blocks_are_compared_with_other_clusters(
    others: list[PodReport], status: str, code: str | None, words: str
) -> None:
    reports = [finalized("east", 40, 12), *others]
    (found,) = health.compare(reports, {report.cluster: [NODE] for report in reports}, "east")
    assert (found.status, found.code) == (status, code)
    assert words in found.summary


def test_node_without_new_blocks_is_behind_or_halted() -> None:
    here = {"east": [NODE], "west": [NODE]}
    old = finalized("east", 40, 600)
    (behind,) = health.compare([old, finalized("west", 140, 5)], here, "east")
    assert (behind.status, behind.code) == ("warning", "ledger-behind")
    (halted,) = health.compare([old, finalized("west", 40, 599)], here, "east")
    assert (halted.status, halted.code) == ("failed", "ledger-halted")
    assert halted.summary == "no block has been finalized for 600 s; the latest finalized block is 40"
    assert health.should_retry(old, [NODE], 1)
    assert not health.should_retry(finalized("east", 40, 12), [NODE], 1)
