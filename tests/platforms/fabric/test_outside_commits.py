"""A chaincode's Jobs run again if somebody has committed another definition with Fabric's tools."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.platforms.common.permanent_facts import Installed, LedgerLists
from bevel_tui.platforms.fabric.channel_members import SEQUENCE, name_definition_list
from bevel_tui.platforms.fabric.configuration.definition_settings import list_preset_settings
from bevel_tui.platforms.fabric.definitions.committed import Definition
from tests.platforms.fabric.chaincode_network import IMAGE, make_network
from tests.platforms.fabric.records import record_deployment, releases, stored

POLICY = "OR('carrierMSP.peer')"
SOURCE = {"source": "assets", "registry": "example.test", "version": "h000000001"}


def observe(recorded_state, sequence: int, version: str = "1", policy: str | None = POLICY, *, needs_init=False):
    definition = Definition(sequence, version=version, endorsement=policy, needs_init=needs_init)
    settings = list_preset_settings(definition, {})
    values = {key: setting.value for key, setting in settings.items()} | {SEQUENCE: str(sequence)}
    return replace(recorded_state, listed=LedgerLists({name_definition_list("allchannel", "assets"): values}))


def plan_commit(recorded_state, wanted):
    """Return whether the commit Job runs again, and the codes of the announced differences."""
    name = "east/maker-net/commit-assets"
    installed = releases(recorded_state.deployed, recorded_state)[name]
    step = releases(wanted, recorded_state.after(wanted))[name]
    codes = [effect.code for effect in list_effects(recorded_state, wanted) if effect.code.startswith("setting-")]
    return step.expects != installed.expects, codes


@pytest.mark.parametrize(
    ("ledger", "edit", "expected"),
    [
        pytest.param((1, "1", None), {}, (False, []), id="no outside commit"),
        pytest.param((4,), {}, (True, ["setting-reverted"]), id="reverted"),
        pytest.param((3, "1", None), {}, (False, []), id="already repaired by hand"),
        pytest.param((3, "1", None), {"version": "2"}, (True, []), id="upgrade after a repair by hand"),
        pytest.param((3,), {"endorsement": POLICY}, (True, []), id="kept in the preset"),
    ],
)
def test_the_commit_follows_the_ledger(ledger, edit, expected):
    recorded_state = observe(record_deployment(make_network(**IMAGE)), *ledger)
    assert plan_commit(recorded_state, make_network(**IMAGE, **edit)) == expected


@pytest.mark.parametrize("fields", [IMAGE, SOURCE])
def test_each_revert_runs_the_jobs_once(fields):
    network = make_network(**fields)
    recorded_state = record_deployment(network)
    for sequence in (2, 4):
        changed = observe(recorded_state, sequence, fields.get("version", "1"))
        assert plan_commit(changed, network) == (True, ["setting-reverted"])
        recorded_state = record_deployment(network, changed)
        assert plan_commit(recorded_state, network) == (False, [])


def test_a_peer_that_is_behind_causes_no_revert():
    upgraded = make_network(**IMAGE, version="2")
    recorded_state = record_deployment(upgraded, record_deployment(make_network(**IMAGE)))
    assert plan_commit(observe(recorded_state, 1, "1", None), upgraded) == (False, [])


@pytest.mark.parametrize(("ledger", "expected"), [((7,), (True, ["setting-reverted"])), ((9, None), (False, []))])
def test_a_revert_that_failed_before_its_commit_is_not_recorded(ledger, expected):
    network = make_network(**SOURCE)
    complete = record_deployment(network)
    seen = {name: Installed("done", step.values) for name, step in releases(network, complete).items()}
    begun = observe(complete, 7, SOURCE["version"]).after(network).as_begun(complete)
    interrupted = stored(begun.settle(seen))
    sequence, *policy = ledger
    assert plan_commit(observe(interrupted, sequence, SOURCE["version"], *policy), network) == expected


def test_a_network_with_other_operators_only_gets_a_warning():
    network = make_network(**IMAGE, is_shared=True)
    assert plan_commit(observe(record_deployment(network), 2), network) == (False, ["setting-differs"])


@pytest.mark.parametrize(
    ("version", "needs_init", "init", "is_refused"),
    [("7", True, ["Seed"], True), ("1", False, ["Seed"], True), ("1", True, ["Seed"], False), ("7", True, None, False)],
)
def test_init_needs_consent_if_only_the_ledger_has_the_chaincode(version, needs_init, init, is_refused):
    wanted = make_network(**IMAGE, init=init)
    empty = wanted.model_copy(update={"platform": wanted.platform.model_copy(update={"chaincodes": ()})})
    effects = list_effects(observe(record_deployment(empty), 1, version, None, needs_init=needs_init), wanted)
    assert [refusal.effect.code for refusal in loss_gate.evaluate(effects)] == ["first-call-repeated"] * is_refused
    assert not loss_gate.evaluate(effects, ["init/assets"])
