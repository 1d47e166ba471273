"""Clusters x organizations at a glance, over recorded snapshots."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import ClusterSnapshot, LedgerMetrics, Snapshot
from bevel_tui.views.deployment import release_tree
from bevel_tui.views.snapshots.object_health import ObjectHealth
from bevel_tui.views.snapshots.overview import Overview, belongs, overview, places, summarize_metrics, worst
from tests.ui.dashboard.sample_snapshots import (
    healthy,
    with_failed_checks,
    with_missing_image,
    with_unreachable_cluster,
)


def seen(snapshot: Snapshot) -> Overview:
    return overview(snapshot, api.diagnose(snapshot))


def test_a_network_that_is_well() -> None:
    known = seen(healthy())
    assert known.networks == ("besu-two-clusters",) and known.platforms == ("besu",)
    assert known.state == "ok" and known.simulated
    east, west = known.clusters
    assert (east.cluster, west.cluster) == ("east", "west")
    assert [row.place.organization for row in east.organizations] == ["supplychain", None]
    supplychain = east.organizations[0]
    assert supplychain.pods[0] == supplychain.pods[1] > 0
    assert supplychain.releases[0] == supplychain.releases[1] > 0
    assert (supplychain.height, supplychain.peers) == (120, 5)
    assert east.nodes[0] == east.nodes[1] and east.addresses
    assert east.note == "" and east.version.startswith("v1.")


@pytest.mark.parametrize(
    ("heights", "shown"),
    [
        ({"orders": (1007, 115)}, 115),
        ({"orders": (1007, 1007), "audit": (3, 3)}, 1007),
        ({"orders": (1007, 1006), "audit": (90, 3)}, 3),
    ],
)
def test_an_organization_shows_the_block_of_its_node_that_is_furthest_behind(
    heights: dict[str, tuple[int, int]], shown: int
) -> None:
    figures = [
        LedgerMetrics("east", "maker", node, height, channel=channel)
        for channel, pair in heights.items()
        for node, height in zip(("orderer1", "peer0"), pair, strict=True)
    ]
    assert summarize_metrics(figures)[0] == shown


def test_failing_pod_affects_only_its_organization_and_cluster() -> None:
    known = seen(with_missing_image())
    east, west = known.clusters
    assert [row.state for row in east.organizations] == ["failed", "ok"]
    assert (east.state, west.state, known.state) == ("failed", "ok", "failed")
    assert east.organizations[0].errors >= 1
    assert east.organizations[0].pods[0] == east.organizations[0].pods[1] - 1


def test_what_cannot_be_read_is_unknown_never_well() -> None:
    known = seen(with_unreachable_cluster())
    dead = next(row for row in known.clusters if row.state == "failed")
    assert dead.note
    assert {row.state for row in dead.organizations} == {"unknown"}
    assert any(row.state == "ok" for row in known.clusters)


def test_cluster_without_a_context_is_listed_as_unread() -> None:
    snapshot = healthy()
    half = replace(snapshot, clusters=snapshot.clusters[:1])
    east, west = seen(half).clusters
    assert (east.state, west.cluster, west.state) == ("ok", "west", "unknown")
    assert half.unseen["west"] in west.note


def test_pods_that_may_not_be_read_make_an_organization_unknown() -> None:
    snapshot = healthy()
    east = snapshot.cluster("east")
    assert isinstance(east, ClusterSnapshot)
    objects = {kind: found for kind, found in east.objects.items() if kind != "Pod"}
    blind = replace(snapshot, clusters=(replace(east, objects=objects), *snapshot.clusters[1:]))
    assert seen(blind).clusters[0].organizations[0].state == "unknown"


def test_releases_that_may_not_be_read_are_unknown() -> None:
    snapshot = healthy()
    east = snapshot.cluster("east")
    assert isinstance(east, ClusterSnapshot)
    objects = {kind: found for kind, found in east.objects.items() if kind != "Secret"}
    blind = replace(east, objects=objects, releases=(), unreadable={"Secret": "forbidden"})
    known = seen(replace(snapshot, clusters=(blind, *snapshot.clusters[1:])))
    supplychain = known.clusters[0].organizations[0]
    assert (supplychain.state, supplychain.releases) == ("unknown", (0, 0))
    rows = release_tree.releases(replace(snapshot, clusters=(blind,)), Diagnosis(), supplychain.place)
    assert {row.health for row in rows if row.name} == {ObjectHealth("ok", "release not readable")}


def test_unstarted_releases_are_absent_and_partial_ones_are_pending() -> None:
    snapshot = healthy()
    east = snapshot.cluster("east")
    assert isinstance(east, ClusterSnapshot)

    def without(count: int) -> str:
        left = tuple(r for r in east.releases if r.namespace != "supplychain-bes") + tuple(
            [r for r in east.releases if r.namespace == "supplychain-bes"][count:]
        )
        changed = replace(snapshot, clusters=(replace(east, releases=left),))
        return overview(changed, Diagnosis()).clusters[0].organizations[0].state

    assert without(0) == "ok"
    assert without(1) == "waiting"
    assert without(100) == "absent"


def test_checks_are_counted_by_what_they_ask() -> None:
    known = seen(with_failed_checks())
    west = next(row for row in known.clusters if row.cluster == "west")
    assert west.dns[0] == west.dns[1] - 1
    assert west.matrix == (1, 2)


def test_without_a_plan_findings_belong_to_their_namespace() -> None:
    snapshot = healthy()
    east = places(snapshot, "east")
    finding = Finding(
        code="POD-CRASH", cluster="east", namespace="supplychain-bes", kind="Pod", name="p", cause="", remedy=""
    )
    assert [belongs(finding, place) for place in east] == [True, False]
    assert not belongs(finding.model_copy(update={"cluster": "west"}), east[0])
    assert places(replace(snapshot, networks=()), "east") == ()


@pytest.mark.parametrize(
    ("states", "expected"),
    [
        ((), "ok"),
        (("ok", "waiting"), "waiting"),
        (("failed", "unknown"), "failed"),
        (("unknown", "warning"), "unknown"),
    ],
)
def test_the_worst(states: tuple[str, ...], expected: str) -> None:
    assert worst(states) == expected  # type: ignore[arg-type]


@pytest.fixture(scope="module")
def fabric() -> Snapshot:
    return load(Path(__file__).parents[2] / "diagnosis/real/fabric-harmless-changes.json.gz")


def test_a_peer_without_its_channel_hides_the_orderers_block(fabric: Snapshot) -> None:
    ledgers = tuple(one for one in fabric.ledgers if (one.organization, one.node) != ("maker", "peer0"))
    rows = [cluster.organizations[0] for cluster in overview(replace(fabric, ledgers=ledgers), Diagnosis()).clusters]
    assert [row.place.organization for row in rows if row.height is None] == ["maker"]


@pytest.mark.parametrize(
    ("name", "kinds"), [("cc-assets", ["Pod"]), ("cc-assets", ["Pod", "Deployment"]), ("orderer1", ["Pod"])]
)
def test_a_missing_pod_stays_in_the_total(fabric: Snapshot, name: str, kinds: list[str]) -> None:
    east, *others = fabric.clusters
    remaining = {kind: tuple(one.json for one in east.of(kind) if name not in one.name) for kind in kinds}
    broken = replace(fabric, clusters=(replace(east, objects={**east.objects, **remaining}), *others))
    counts = [overview(one, Diagnosis()).clusters[0].organizations[0].pods for one in (fabric, broken)]
    assert counts == [(4, 4), (3, 4)]
