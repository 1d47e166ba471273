"""The version and genesis that a Besu network gets, and what its nodes need for them."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest

from bevel_tui.clusters.survey.doctor import check_defaults
from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build, refuse_new_network
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.besu.versions import CURRENT_OPTIONS, FOREST, LEGACY_ENCODING, NO_PRIVACY_APIS
from bevel_tui.platforms.common.versions import version_facts
from bevel_tui.platforms.common.versions.version_facts import VERSION_PATCH
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ReleaseStep
from tests.platforms.networks import besu

ADDRESS = "0x" + "A1" * 20


def find_release(network: Network, name: str, recorded_state: RecordedState | None = None) -> ReleaseStep:
    return next(
        step for step in build(network, recorded_state).steps if isinstance(step, ReleaseStep) and step.release == name
    )


def list_version_patches(step: ReleaseStep) -> set[str]:
    return {patch for patch in step.patches if patch.startswith(VERSION_PATCH)}


@pytest.mark.parametrize(
    ("settings", "version", "fork"),
    [
        ({}, "26.11.2", "osaka"),
        ({"consensus": "clique"}, "26.2.0", "london"),
        ({"transaction_manager": "tessera"}, "25.5.0", "london"),
        ({"transaction_manager": "tessera", "consensus": "clique"}, "25.5.0", "london"),
        ({"version": "23.10.2"}, "23.10.2", "london"),
        ({"version": "25.2.2"}, "25.2.2", "shanghai"),
        ({"version": "27.3.1"}, "27.3.1", "osaka"),
    ],
)
def test_new_networks_get_the_newest_version_with_their_features(settings: Any, version: str, fork: str) -> None:
    resolved: Any = resolve_defaults(besu(platform=settings)).platform
    assert (resolved.version, resolved.evm_version) == (version, fork)


@pytest.mark.parametrize(
    ("founded", "wanted", "patches"),
    [
        ("23.10.2", "23.10.2", set()),
        ("24.3.0", "25.2.2", set()),
        ("23.10.2", "24.3.0", {FOREST}),
        ("23.10.2", "26.8.0", {CURRENT_OPTIONS, NO_PRIVACY_APIS, FOREST, LEGACY_ENCODING}),
        ("25.2.2", "26.8.0", {CURRENT_OPTIONS, NO_PRIVACY_APIS, LEGACY_ENCODING}),
        ("26.8.0", "27.1.0", {CURRENT_OPTIONS, NO_PRIVACY_APIS}),
    ],
)
def test_a_node_gets_only_the_patches_that_it_needs(founded: str, wanted: str, patches: set[str]) -> None:
    network = besu(platform={"version": wanted})
    recorded_state = RecordedState.of(besu(platform={"version": founded})).after(network)
    assert list_version_patches(find_release(network, "validator-1", recorded_state)) == patches


def test_only_members_with_tessera_use_forest() -> None:
    network = besu("none", platform={"transaction_manager": "tessera"})
    assert list_version_patches(find_release(network, "member-carrier-1")) == {CURRENT_OPTIONS, FOREST}
    assert list_version_patches(find_release(network, "validator-1")) == {CURRENT_OPTIONS}


def test_the_genesis_gets_forks_gas_limit_and_accounts() -> None:
    settings = {"evm_version": "cancun", "gas_limit": 30_000_000, "accounts": [{"address": ADDRESS, "ether": 2}]}
    assert find_release(besu(platform=settings), "genesis").values["rawGenesisConfig"]["additions"] == {
        "config": {"shanghaiTime": 0, "cancunTime": 0},
        "gasLimit": "0x1c9c380",
        "alloc": {ADDRESS.lower(): {"balance": "0x1bc16d674ec80000"}},
    }
    assert "additions" not in find_release(besu(defaults=2024), "genesis").values["rawGenesisConfig"]


@pytest.mark.parametrize(("field", "value"), [("evm_version", "prague"), ("accounts", [{"address": ADDRESS}])])
def test_another_genesis_setting_needs_a_new_ledger(field: str, value: Any) -> None:
    (found,) = list_effects(RecordedState.of(besu()), besu(platform={field: value}))
    assert (found.path, found.kind) == (f"platform.{field}", "found")


def list_images(**settings: Any) -> set[str]:
    steps = [step for step in build(besu("none", platform=settings)).steps if isinstance(step, ReleaseStep)]
    pods = [
        obj["spec"]["template"]["spec"]
        for step in steps
        for obj in manifests(step)
        if "template" in obj.get("spec", {})
    ]
    return {container["image"] for pod in pods for container in (*pod.get("initContainers", ()), *pod["containers"])}


def test_the_images_of_tessera_have_a_registry_and_tag() -> None:
    images = list_images(transaction_manager="tessera")
    assert "docker.io/quorumengineering/tessera:23.4.0" in images
    assert all(image.startswith(("docker.io/", "ghcr.io/")) and ":" in image for image in images)


def test_new_pods_use_only_maintained_images_with_fixed_tags() -> None:
    images = list_images(node_allowlist=True)
    assert {image.partition(":")[0] for image in images} == {
        "docker.io/hyperledger/besu",
        "docker.io/library/node",
        "docker.io/dtzar/helm-kubectl",
    }
    assert all(image.partition(":")[2][:1].isdigit() for image in images)


@pytest.mark.parametrize(
    ("settings", "named_version"),
    [
        ({"version": "23.10.2"}, "26.11.2"),
        ({"version": "26.8.0"}, "26.11.2"),
        ({"consensus": "clique"}, "26.2.0"),
        ({}, None),
        ({"version": "27.1.0"}, None),
    ],
)
def test_only_an_old_version_gets_a_note(settings: Any, named_version: str | None) -> None:
    notes = list(version_facts.describe_maintenance(resolve_defaults(besu(platform=settings))))
    assert [named_version is not None and named_version in note.partition(")")[2] for note in notes] == [True] * bool(
        named_version
    )


@pytest.mark.parametrize(
    ("settings", "count"),
    [
        ({}, 0),
        ({"version": "26.10.2"}, 3),
        ({"version": "26.8.1"}, 6),
        ({"version": "26.8.0"}, 15),
        ({"version": "26.10.2", "consensus": "ibft2"}, 3),
    ],
)
def test_advisories_follow_the_version_and_the_settings(settings: Any, count: int) -> None:
    network = resolve_defaults(besu(platform=settings))
    assert len(version_facts.list_advisories(network)) == count
    assert ("26.11.2" in version_facts.describe_advisories(network)) == bool(count)


def test_doctor_names_defaults_six_months_after_their_review() -> None:
    assert check_defaults(date(2027, 1, 1)).status == "ok"
    late = check_defaults(date(2027, 6, 1))
    assert (late.status, "fabric 2.5.16" in late.summary, "besu" in late.summary) == ("warning", True, False)


@pytest.mark.parametrize(("version", "fork"), [("24.5.1", "london"), ("26.1.0", "london"), ("26.7.1", "prague")])
def test_a_new_chain_avoids_forks_that_its_version_mishandles(version: str, fork: str) -> None:
    assert resolve_defaults(besu(platform={"version": version})).platform.evm_version == fork


def test_only_a_running_chain_keeps_a_mishandled_fork() -> None:
    network = besu(platform={"version": "26.7.0", "evm_version": "osaka"})
    assert build(network, RecordedState.of(network)).steps
    with pytest.raises(BevelError):
        refuse_new_network(network)


def test_the_plan_names_the_advisory_that_halts_qbft() -> None:
    notes = build(besu(platform={"version": "26.8.0"})).notes
    assert any("GHSA-g5j7-4r2x-rx9j" in note for note in notes)
