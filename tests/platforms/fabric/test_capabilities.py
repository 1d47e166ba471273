"""A network does not go back to Fabric 2.5 once a channel has the capability V3_0."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.plan.decide.gate.loss_gate import evaluate
from bevel_tui.platforms.common.permanent_facts import LedgerLists
from bevel_tui.platforms.fabric.history import HOOKS
from tests.platforms.fabric.records import record_deployment
from tests.platforms.networks import fabric


def make_network(version, channels=("orders", "audit")):
    return fabric(platform={"version": version, "channels": [{"name": name} for name in channels]})


def report(version, capabilities):
    listed = LedgerLists({"audit/settings": {"Capabilities": capabilities, "sequence": "4"}})
    return replace(record_deployment(make_network(version)), listed=listed)


def list_refused(recorded_state, wanted, allowed=()):
    refusals = evaluate(list_effects(recorded_state, wanted), allowed)
    return [(refusal.effect.code, refusal.effect.name) for refusal in refusals]


@pytest.mark.parametrize("channels", [("orders", "audit"), ("orders",)], ids=["kept", "dropped"])
def test_the_downgrade_needs_consent_for_the_channel(channels):
    recorded_state = report("3.1.5", "V2_0, V3_0")
    wanted = make_network("2.5.16", channels)
    assert HOOKS.has_outside_changes(recorded_state, wanted)
    assert list_refused(recorded_state, wanted) == [("capability-too-new", "channel/audit")]
    assert list_refused(recorded_state, wanted, ["channel/audit"]) == []


@pytest.mark.parametrize(
    ("running", "capabilities", "wanted"),
    [("3.1.5", "V2_0", "2.5.16"), ("3.1.5", "V3_0", "3.1.0"), ("2.5.16", "V3_0", "3.1.5")],
)
def test_other_version_changes_need_no_consent(running, capabilities, wanted):
    assert list_refused(report(running, capabilities), make_network(wanted)) == []
