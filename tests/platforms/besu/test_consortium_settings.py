"""Settings that consortia require: the sequenced pool, on-chain permissioning, and a version of their choice."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import validate_data
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.option_collisions import find_collisions
from bevel_tui.platforms.common.versions.version_facts import list_version_notes, read_current
from tests.charts.rendering import from_bevels_charts
from tests.laws.cluster_model import ClusterModel
from tests.plan.planned_pods import list_releases, make_document
from tests.platforms.besu.partners import make_settings
from tests.tools import binaries

PERMISSIONING = "BESU_PERMISSIONS_ACCOUNTS_CONTRACT_ENABLED"
#: a version for which bevel-tui sets both of these options of the layered pool
BALANCE_VERSION = "26.6.0"
LAYERED_OPTIONS = ("tx-pool-layer-max-capacity", "BESU_TX_POOL_ENABLE_BALANCE_CHECK")


def make_network(version, env, *, is_joined=False, **pods):
    document = make_document("besu", pods={"roles": {"member": {"env": env}}, **pods})
    document["platform"] = make_settings(version=version) if is_joined else {"type": "besu", "version": version}
    document["organizations"] = [
        {"name": "one", "cluster": "east", "besu": {"members": 1, "validators": int(not is_joined)}}
    ]
    return validate_data(document)[0]


def list_nodes(network):
    nodes = (step for step in list_releases(network) if step.chart == "besu-node")
    return sorted(nodes, key=lambda step: step.release)


def count_layered_options(objects):
    return sum(option in str(objects) for option in LAYERED_OPTIONS)


@pytest.mark.parametrize("env", [{"BESU_TX_POOL": "sequenced"}, {"BESU_PROFILE": "ENTERPRISE"}])
def test_only_the_role_with_the_sequenced_pool_loses_the_layered_options(env):
    nodes = list_nodes(make_network(BALANCE_VERSION, env))
    assert [count_layered_options(manifests(step)) for step in nodes] == [0, 2]


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="needs Bevel's charts")
def test_the_patched_chart_omits_the_layered_options(tmp_path):
    nodes = list_nodes(make_network(BALANCE_VERSION, {"BESU_TX_POOL": "SEQUENCED"}))
    rendered = from_bevels_charts(binaries.helm(), Path(os.environ["BEVEL_CHARTS"]), nodes, tmp_path)
    assert list(map(count_layered_options, rendered)) == [0, 2]


def test_a_version_without_profiles_keeps_its_configuration():
    member, _ = list_nodes(make_network("23.10.2", {"BESU_PROFILE": "PRIVATE"}))
    assert count_layered_options(manifests(member)) == 1


@pytest.mark.parametrize(
    ("env", "broken"),
    [
        ({"BESU_PROFILE": "PRIVATE", "BESU_TX_POOL_MAX_SIZE": "9000", "BESU_NETWORK_ID": "7"}, []),
        ({"BESU_TX_POOL_MAX_SIZE": "9000"}, ["BESU_TX_POOL_MAX_SIZE"]),
        ({"BESU_TX_POOL": "SEQUENCED", "BESU_TX_POOL_MIN_SCORE": "0"}, ["BESU_TX_POOL_MIN_SCORE"]),
        ({"BESU_TX_POOL": "LAYERED", "BESU_PROFILE": "PRIVATE"}, ["BESU_PROFILE"]),
        ({"BESU_TX_POOL": {"env": "POOL"}}, ["BESU_TX_POOL"]),
    ],
)
def test_options_of_the_other_pool_break_the_node(env, broken):
    network = resolve_defaults(make_network("26.8.0", env, is_joined=True))
    collisions = find_collisions(network, build(network).steps)
    assert [each.option.name for each in collisions if each.rule.outcome == "breaks"] == broken


@pytest.mark.parametrize(
    ("version", "images", "dropped"),
    [
        ("24.10.0", {}, []),
        ("25.5.0", {}, ["BESU_XP2P_TLS_ENABLED"]),
        ("25.6.0", {}, [PERMISSIONING, "BESU_XP2P_TLS_ENABLED"]),
        ("24.9.1", {"hyperledger/besu": "registry.example.test/own:24.12.2"}, ["BESU_XP2P_TLS_ENABLED"]),
    ],
)
def test_an_upgrade_announces_the_security_settings_that_it_drops(version, images, dropped):
    env = {PERMISSIONING: "true", "BESU_XP2P_TLS_ENABLED": "true", "BESU_PERMISSIONS_NODES_CONTRACT_ENABLED": "false"}
    model = ClusterModel()
    model.deploy(make_network("24.9.1", env))
    effects = model.propose(make_network(version, env, images=images)).effects
    assert [effect.subject.rpartition(".")[2] for effect in effects if effect.code == "access-widens"] == dropped


@pytest.mark.parametrize(
    ("is_joined", "value", "advice"),
    [
        (True, "false", "Ask the chain's operators whether they support {0}, which has the fixes"),
        (True, "true", "{0} has the fixes, but ignores {1}. Ask the chain's operators which version to run"),
        (False, "true", "{0} has the fixes, but ignores {1}. Replace that protection before you upgrade"),
    ],
)
def test_advice_to_upgrade_respects_the_operators_and_the_settings(is_joined, value, advice):
    maintenance, advisories = list_version_notes(make_network("25.4.1", {PERMISSIONING: value}, is_joined=is_joined))
    assert read_current("besu") not in maintenance
    assert advisories.partition(". ")[2] == advice.format(read_current("besu"), PERMISSIONING)


@pytest.mark.parametrize("is_joined", [True, False])
def test_only_our_own_validators_rule_out_a_version(is_joined):
    old, new = (resolve_defaults(make_network(tag, {}, is_joined=is_joined)) for tag in ("25.12.0", "26.2.0"))
    effects = list_effects(RecordedState(old, old), new)
    assert any(effect.kind == "never" for effect in effects) != is_joined
