"""The next chaincode definition gets the ledger's sequence number, also after commits with Fabric's tools."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.change_rules import list_effects
from bevel_tui.platforms.common.permanent_facts import Installed, LedgerLists
from bevel_tui.platforms.fabric.channel_members import SEQUENCE, name_definition_list
from bevel_tui.platforms.fabric.configuration.definition_settings import list_preset_settings
from bevel_tui.platforms.fabric.definitions.committed import Definition
from bevel_tui.platforms.fabric.patch_names import LEDGER_SEQUENCE
from tests.platforms.chaincode_network import IMAGE, make_network
from tests.platforms.fabric_records import deployed, releases, stored

POLICY = "OR('carrierMSP.peer')"
SOURCE = {"source": "assets", "registry": "example.test", "version": "h000000001"}


def observe(recorded_state, sequence: int, version: str = "1", policy: str | None = POLICY):
    settings = list_preset_settings(Definition(sequence, version=version, endorsement=policy), {})
    values = {key: setting.value for key, setting in settings.items()} | {SEQUENCE: str(sequence)}
    return replace(recorded_state, listed=LedgerLists({name_definition_list("allchannel", "assets"): values}))


def plan_commit(recorded_state, wanted):
    """Return the commit Job's sequence, or None if it asks the ledger, and the codes of the announced differences."""
    step = releases(wanted, recorded_state.after(wanted))["east/maker-net/commit-assets"]
    codes = [effect.code for effect in list_effects(recorded_state, wanted) if effect.code.startswith("setting-")]
    return None if LEDGER_SEQUENCE in step.patches else step.values["chaincode"]["sequence"], codes


@pytest.mark.parametrize(
    ("ledger", "edit", "expected"),
    [
        pytest.param((1, "1", None), {}, (1, []), id="no outside commit"),
        pytest.param((4,), {}, (5, ["setting-reverted"]), id="reverted"),
        pytest.param((3, "1", None), {}, (1, []), id="already repaired by hand"),
        pytest.param((3, "1", None), {"sequence": 2, "version": "2"}, (4, []), id="upgrade after a repair by hand"),
        pytest.param((2,), {"sequence": 2, "endorsement": POLICY}, (2, []), id="kept in the preset"),
        pytest.param((3,), {"sequence": 2, "endorsement": POLICY}, (3, []), id="kept after several commits"),
    ],
)
def test_the_commit_follows_the_ledger(ledger, edit, expected):
    recorded_state = observe(deployed(make_network(**IMAGE)), *ledger)
    assert plan_commit(recorded_state, make_network(**IMAGE, **edit)) == expected


def test_the_presets_sequence_still_counts_by_one_after_a_revert():
    network = make_network(**IMAGE)
    reverted = deployed(network, observe(deployed(network), 2))
    assert plan_commit(reverted, make_network(**IMAGE, sequence=2, version="2")) == (4, [])


def test_a_chaincode_from_source_has_a_fixed_sequence_only_for_its_revert():
    network = make_network(**SOURCE)
    changed = observe(deployed(network), 7, SOURCE["version"])
    assert plan_commit(changed, network) == (8, ["setting-reverted"])
    assert plan_commit(deployed(network, changed), network) == (8, [])
    assert plan_commit(deployed(network, changed), make_network(**SOURCE | {"version": "h000000002"})) == (None, [])
    assert plan_commit(deployed(network, changed), make_network(**IMAGE, sequence=9, version="2")) == (9, [])


@pytest.mark.parametrize(("ledger", "expected"), [((7,), (8, ["setting-reverted"])), ((9, None), (None, []))])
def test_a_revert_that_failed_before_its_commit_is_not_recorded(ledger, expected):
    network = make_network(**SOURCE)
    complete = deployed(network)
    seen = {name: Installed("done", step.values) for name, step in releases(network, complete).items()}
    begun = observe(complete, 7, SOURCE["version"]).after(network).as_begun(complete)
    interrupted = stored(begun.settle(seen))
    sequence, *policy = ledger
    assert plan_commit(observe(interrupted, sequence, SOURCE["version"], *policy), network) == expected


def test_a_network_with_other_operators_only_gets_a_warning():
    network = make_network(**IMAGE, is_shared=True)
    assert plan_commit(observe(deployed(network), 2), network) == (1, ["setting-differs"])
