"""The pulse and the node table on the dashboard's main screen, drawn from stored snapshots."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.diagnosis.node_certificates import find_node_certificate
from bevel_tui.records.chain_reading import ChainKey, ChainReading
from bevel_tui.records.snapshot import ProcessQueryResult
from bevel_tui.views.dashboard.pulse_chains import list_chains
from tests.stories import T0
from tests.ui.dashboard.dashboard_driver import dashboard
from tests.ui.dashboard.recorded import POD, Played, healthy, partitioned
from tests.ui.snapshot import picture, wait_for_text


async def test_traffic_and_usage_are_shown_on_a_small_terminal() -> None:
    played = Played(healthy())
    chain = ChainKey("besu-two-clusters")
    played.readings = [ChainReading(chain, T0 - 2, "node", 120, 0), ChainReading(chain, T0, "node", 121, 7)]
    usages = [{"usage": {"cpu": "150000000n", "memory": "524288Ki"}}, {"usage": {"cpu": "25m", "memory": "1Gi"}}]
    played.pod_metrics = [{"metadata": {"name": POD}, "containers": usages}]
    async with dashboard(played, (80, 24)) as (pilot, _):
        for text in ("3.5 tx/s", "block 121, 0 s ago", "Memory"):
            await wait_for_text(pilot, text)
        (line,) = [line for line in picture(pilot.app).splitlines() if "✓ member-supplychain-1" in line]
        assert {"0", "175m", "1536Mi"} <= set(line.split())


async def test_all_vitals_of_a_fabric_node_fit_in_80_columns() -> None:
    played = Played(partitioned())
    played.pod_metrics = [{"metadata": {"name": "fabric-peernode-peer0-0"}, "containers": [{"usage": {"cpu": "0"}}]}]
    async with dashboard(played, (80, 24)) as (pilot, _):
        await pilot.press("3")
        await wait_for_text(pilot, "Memory")
        (titles,) = [line for line in picture(pilot.app).splitlines() if "Memory" in line]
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
