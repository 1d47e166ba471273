"""Taking an organization out of its last channel needs consent, once and from every operator."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.gate.loss_gate import evaluate
from tests.platforms.fabric.ordering_records import deploy, store
from tests.platforms.fabric.records import record_deployment, record_failed_deployment
from tests.platforms.networks import fabric

ALL = ("maker", "carrier", "bank")
OTHERS = ("maker", "carrier")


def make_network(**participants):
    channels = [{"name": name, "participants": list(members)} for name, members in participants.items()]
    organizations = [{"name": name, "cluster": "east", "fabric": {"orderers": int(name == "maker")}} for name in ALL]
    return fabric(platform={"channels": channels}, organizations=organizations)


def list_refusals(state, wanted, allowed=()):
    return [(one.effect.code, one.effect.name) for one in evaluate(list_effects(state, wanted), allowed)]


@pytest.mark.parametrize("operator", [ALL, ("maker",), ("carrier",), ("bank",)], ids="+".join)
def test_every_operator_must_consent(operator):
    state = deploy(seen_by(make_network(orders=ALL, goods=ALL), operator))
    wanted = seen_by(make_network(orders=OTHERS, goods=OTHERS), operator)
    assert list_refusals(state, wanted) == [("last-channel", "bank")]
    assert list_refusals(state, wanted, ["bank"]) == []


@pytest.mark.parametrize(
    "wanted",
    [
        make_network(orders=OTHERS, goods=ALL),
        make_network(orders=OTHERS, goods=OTHERS, finance=ALL),
        make_network(orders=OTHERS),
    ],
    ids=["other-channel", "new-channel", "unmanaged-channel"],
)
def test_no_consent_while_a_channel_remains(wanted):
    assert list_refusals(deploy(make_network(orders=ALL, goods=ALL)), wanted) == []


def test_a_run_that_continues_the_change_needs_no_consent():
    state = deploy(seen_by(make_network(orders=ALL), ["maker"]))
    wanted = seen_by(make_network(orders=OTHERS), ["maker"])
    waiting = store(state.after(wanted).as_begun(state).settle({}))
    assert not waiting.is_complete
    assert list_refusals(waiting, wanted) == []


def test_updates_that_another_operator_has_planned_do_not_replace_the_consent():
    state = deploy(seen_by(make_network(orders=ALL), ["maker"]))
    wanted = seen_by(make_network(orders=OTHERS), ["maker"])
    assert list_refusals(replace(state, ledger=state.after(wanted).ledger), wanted) == [("last-channel", "bank")]


def test_undoing_a_join_that_never_began_needs_no_consent():
    before = make_network(orders=OTHERS)
    state = record_failed_deployment(record_deployment(before), make_network(orders=ALL))
    assert list_refusals(replace(state, completed=before), before) == []
