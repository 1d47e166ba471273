"""The class and the sizes of the claims of new and running networks."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.load import load
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.release_steps import CLUSTER_SCOPED
from bevel_tui.platforms.common.volumes import CLUSTER_CLASS, get_size, list_claims
from bevel_tui.records.steps import ClusterFact, ReleaseStep, find_placeholders
from tests.charts.rendering import private_copy, render
from tests.platforms.networks import CLUSTERS, NO_CA, besu, corda, fabric, indy, quorum, substrate
from tests.tools import binaries

NAMED = [{**cluster, "storage": {"class": "company"}} for cluster in CLUSTERS[:2]]


def list_releases(network: Network, recorded_state: RecordedState | None = None) -> list[ReleaseStep]:
    return [
        step
        for step in build(network, recorded_state).steps
        if isinstance(step, ReleaseStep) and step.origin == "ledger"
    ]


def describe_claims(objects: Any) -> dict[str, tuple[str | None, str]]:
    return {
        f"{claim['metadata']['name']}-{obj['metadata']['name']}": (
            claim["spec"].get("storageClassName"),
            get_size(claim),
        )
        for obj in objects
        for claim in list_claims(obj)
    }


def plan_claims(network: Network, recorded_state: RecordedState | None = None) -> dict[str, tuple[str | None, str]]:
    return describe_claims(obj for step in list_releases(network, recorded_state) for obj in manifests(step))


def find_size(claims: dict[str, tuple[str | None, str]], *words: str) -> str:
    return min((len(name), size) for name, (_, size) in claims.items() if all(word in name for word in words))[1]


@pytest.mark.parametrize("make", [besu, quorum, fabric, indy, substrate, corda])
def test_new_networks_use_the_named_class_and_create_none(make: Callable[..., Network]) -> None:
    network = make(clusters=NAMED)
    assert {name for name, _ in plan_claims(network).values()} == {"company"}
    for step in list_releases(network):
        assert not any(item.ref.kind in CLUSTER_SCOPED for item in step.expects)
        assert not any(fact.storage_class for fact in find_placeholders(step.values, ClusterFact))


def test_claims_without_a_named_class_get_the_default() -> None:
    assert {name for name, _ in plan_claims(besu()).values()} == {None}


def test_a_provisioner_still_gets_classes_of_its_own() -> None:
    clusters = [{**cluster, "storage": {"provisioner": "csi.example.test"}} for cluster in CLUSTERS[:2]]
    assert ("storage-validator-1", "50Gi") in plan_claims(besu(clusters=clusters)).values()


def test_hardening_keeps_the_claims_of_a_running_network() -> None:
    old = besu(clusters=NAMED, defaults=2024)
    assert plan_claims(besu(clusters=NAMED, defaults=2026), RecordedState.of(old)) == plan_claims(old)
    assert ("storage-validator-1", "2Gi") in plan_claims(old).values()


def test_stated_sizes_apply_to_a_running_network() -> None:
    claims = plan_claims(besu(pods={"volume": "9Gi"}), RecordedState.of(besu(defaults=2024)))
    assert ("storage-validator-1", "9Gi") in claims.values()


def test_small_size_has_the_volumes_of_the_charts() -> None:
    assert {size for _, size in plan_claims(besu(pods={"size": "small"})).values()} == {"2Gi"}


def test_only_its_own_role_sizes_the_ca() -> None:
    claims = plan_claims(fabric(pods={"volume": "80Gi", "roles": {"peer": {"volume": "200Gi"}}}))
    assert [find_size(claims, word) for word in ("ca-server", "orderer1", "peer0")] == ["512Mi", "80Gi", "200Gi"]
    assert find_size(plan_claims(fabric(pods={"roles": {"ca": {"volume": "3Gi"}}})), "ca-server") == "3Gi"


def test_existing_vault_bindings_leave_nothing_cluster_wide() -> None:
    def list_kinds(setting: str) -> set[str]:
        steps = list_releases(besu(vault={**NO_CA, "auth_delegator": setting}))
        return {obj["kind"] for step in steps for obj in manifests(step)} & CLUSTER_SCOPED

    assert (list_kinds("create"), list_kinds("existing")) == ({"ClusterRoleBinding"}, set())


def _with_everything(make: Callable[..., Network], **more: Any) -> Network:
    vault = {**NO_CA, "auth_delegator": "existing"}
    return make(clusters=[NAMED[0], CLUSTERS[1]], vault=vault, pods={"database_volume": "7Gi"}, **more)


@pytest.mark.bevel_charts
@pytest.mark.parametrize(
    "make",
    [
        lambda: _with_everything(besu, platform={"transaction_manager": "tessera"}),
        lambda: _with_everything(quorum, platform={"transaction_manager": "tessera"}),
        lambda: _with_everything(
            fabric,
            organizations=[
                {"name": "hub", "cluster": "east", "fabric": {"orderers": 1, "peers": 1, "cli": True, "console": True}},
                {"name": "shop", "cluster": "west", "fabric": {"peers": 1}},
            ],
        ),
        lambda: _with_everything(indy),
        lambda: _with_everything(substrate),
        lambda: _with_everything(corda),
        lambda: load("corda-enterprise-two-clusters"),
    ],
    ids=["besu", "quorum", "fabric", "indy", "substrate", "corda", "corda-enterprise"],
)
def test_bevel_charts_render_the_planned_claims(make: Callable[[], Network], tmp_path: Path) -> None:
    if not os.environ.get("BEVEL_CHARTS"):
        pytest.skip("BEVEL_CHARTS does not name an unpacked Bevel v1.3.0")
    steps = {(step.cluster, step.chart, step.patches): step for step in list_releases(make())}
    for step in steps.values():
        if CLUSTER_CLASS in step.patches or any(item.ref.kind == "ServiceAccount" for item in step.expects):
            chart = private_copy(Path(os.environ["BEVEL_CHARTS"]), step, tmp_path)
            rendered = render(binaries.helm(), chart, step, tmp_path)
            assert describe_claims(rendered) == describe_claims(manifests(step)), step.id
            assert not {obj["kind"] for obj in rendered} & CLUSTER_SCOPED, step.id
