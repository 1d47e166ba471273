"""The pulse and the node table on the dashboard's main screen, drawn from stored snapshots."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.node_certificates import find_node_certificate
from bevel_tui.records.chain_reading import ChainKey, ChainReading
from bevel_tui.records.snapshot import ProcessQueryResult
from bevel_tui.views.dashboard.node_rows import list_node_rows
from bevel_tui.views.dashboard.node_table import collect_vitals
from bevel_tui.views.dashboard.pod_usage import UsageHistory
from bevel_tui.views.dashboard.pulse_chains import list_chains
from bevel_tui.views.situation.evaluate import evaluate_situations
from bevel_tui.views.snapshots.overview import overview
from tests.sample_events import T0
from tests.ui.dashboard.dashboard_driver import open_dashboard
from tests.ui.dashboard.sample_snapshots import POD, FakeWatch, healthy, partitioned
from tests.ui.snapshot import read_screen, wait_for_text


async def test_traffic_and_usage_are_shown_on_a_small_terminal() -> None:
    fake_watch = FakeWatch(healthy())
    chain = ChainKey("besu-two-clusters")
    fake_watch.readings = [ChainReading(chain, T0 - 2, "node", 120, 0), ChainReading(chain, T0, "node", 121, 7)]
    usages = [{"usage": {"cpu": "150000000n", "memory": "524288Ki"}}, {"usage": {"cpu": "25m", "memory": "1Gi"}}]
    fake_watch.pod_metrics = [{"metadata": {"name": POD}, "containers": usages}]
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, _):
        await pilot.press("right")
        await wait_for_text(pilot, "3.5 tx/s · block 121", "CPU 175m", "memory 1536Mi")
        await pilot.press("3")
        await wait_for_text(pilot, "Memory")
        (line,) = [line for line in read_screen(pilot.app).splitlines() if "✓ supplychain/member-supplychain-1" in line]
        assert {"0", "175m", "1536Mi"} <= set(line.split())


async def test_all_vitals_of_a_fabric_node_fit_in_80_columns() -> None:
    fake_watch = FakeWatch(partitioned())
    fake_watch.pod_metrics = [
        {"metadata": {"name": "fabric-peernode-peer0-0"}, "containers": [{"usage": {"cpu": "0"}}]}
    ]
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, _):
        await pilot.press("3")
        await wait_for_text(pilot, "Memory")
        (titles,) = [line for line in read_screen(pilot.app).splitlines() if "Memory" in line]
        assert {"Restarts", "CPU", "Memory", "Cert"} <= set(titles.split())


def test_a_node_has_its_own_certificate_even_if_secrets_are_forbidden() -> None:
    snapshot = partitioned()
    hosts = {endpoint.host for endpoint in snapshot.networks[0].list_endpoints("supplychain", "peer1")}
    node = ("east", "supplychain-net", "peer1", hosts)
    assert find_node_certificate(snapshot, *node).place.startswith("supplychain-net/peer1-")
    forbidden = replace(snapshot, clusters=tuple(replace(cluster, certificates=()) for cluster in snapshot.clusters))
    assert find_node_certificate(forbidden, *node).source == "handshake"
    assert find_node_certificate(replace(forbidden, checks=()), *node) is None


def test_disabled_metrics_are_explained() -> None:
    snapshot = partitioned()
    answer = ProcessQueryResult(snapshot.networks[0].name, "carrier", "peer0", "peer", "answers", has_metrics=False)
    (facts,) = list_chains(replace(snapshot, answers=(answer,), ledgers=())).values()
    assert facts.obstacle == ("The nodes expose no metrics. Add `monitoring` to the preset.")


@pytest.mark.parametrize(
    ("changes", "expected"),
    [({}, 2), ({"height": 500}, 0), ({"height": None}, 0), ({"best_height": 9000}, 1)],
    ids=["close", "ahead", "only one answers", "downloading"],
)
def test_in_sync_needs_another_node_with_the_same_blocks(changes: dict[str, int | None], expected: int) -> None:
    snapshot = healthy()
    diagnosis = api.diagnose(snapshot)
    rows = list_node_rows(snapshot, overview(snapshot, diagnosis), evaluate_situations(snapshot, diagnosis))
    changed = replace(snapshot, ledgers=(replace(snapshot.ledgers[0], **changes), snapshot.ledgers[1]))
    assert sum(collect_vitals(row, changed, UsageHistory()).is_in_sync for row in rows) == expected
