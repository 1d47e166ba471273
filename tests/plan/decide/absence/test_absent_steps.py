"""Which steps a run leaves to absent organizations, what it records for them, and what it says about that."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.absence.absent_steps import defer_removals, find_holder, is_absent_step, plan_present_steps
from bevel_tui.plan.decide.absence.missed_changes import (
    announce_absences,
    find_last_states,
    record_pending_steps,
    restore_last_steps,
    warn_about_old_secrets,
)
from bevel_tui.plan.decide.absence.received_steps import omit_pending_changes
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.records.effects import RESTRICTION_PENDING, make_effect
from bevel_tui.records.steps import CheckStep, DnsStep, Endpoint, SecretStep, SecretValue, StepNeed
from tests.plan.decide.steps.step_scenes import (
    NODE,
    SETTINGS,
    TOKEN,
    Scene,
    cases,
    change_organization,
    make_handoff,
    make_release,
)

WEST = make_release("node", cluster="west")
SOUTH = make_release("node", cluster="south")
GATEWAY = make_release("gateway", cluster="west", organization=None, origin="gateways")
HANDOFF = make_handoff(SETTINGS)


def make_endpoint(step):
    return Endpoint(step.id, step.cluster, step.organization, step.release, "host.test", 443, "tls", "tls", "node:443")


def share_east():
    """Return a scene in which alpha and gamma are both in cluster east."""
    scene = Scene()
    scene.network = change_organization(scene.network, "gamma", cluster="east")
    return scene


@cases(
    ("step", "holder"),
    {
        "its own step": (replace(NODE, organization="gamma"), "gamma"),
        "a shared step": (GATEWAY, "beta"),
        "a handoff's receiver": (HANDOFF, "beta"),
        "an export's sender": (replace(HANDOFF, crossing="export"), "alpha"),
    },
)
def test_a_step_counts_towards_the_organization_that_it_changes(step, holder):
    assert find_holder(Scene().network, step) == holder


def test_another_operators_organization_holds_no_shared_step():
    assert find_holder(change_organization(Scene().network, "beta", managed=False), GATEWAY) is None


@cases(
    ("step", "left_alone", "expected"),
    {
        "left out beside another organization": (NODE, "alpha", True),
        "present": (WEST, "alpha", False),
        "another operator's": (replace(NODE, managed=False), "alpha", False),
        "a handoff from it": (HANDOFF, "alpha", False),
        "a handoff to a skipped cluster": (HANDOFF, "beta", True),
        "a shared step in a skipped cluster": (GATEWAY, "beta", True),
    },
)
def test_a_step_is_absent_with_its_organization_or_cluster(step, left_alone, expected):
    assert is_absent_step(share_east().propose(left_alone=(left_alone,)).attendance, step) is expected


def test_removals_in_an_absent_cluster_are_deferred():
    attendance = Scene().propose(silent=["west"]).attendance
    removals = defer_removals(attendance, RemovalSteps(early=(NODE, WEST), late=(GATEWAY, SOUTH)))
    assert removals == RemovalSteps(early=(NODE,), late=(SOUTH,), deferred=(WEST, GATEWAY))


def test_present_steps_keep_their_order_but_do_not_wait_for_a_skipped_cluster():
    names = [
        DnsStep(id=f"{name}/dns", cluster=name, domain="test", hosts=(f"{name}.test",)) for name in ("east", "west")
    ]
    away = replace(WEST, needs=(NODE.id,))
    foreign = make_release("foreign", cluster="south", managed=False)
    waits = (
        StepNeed(away.id, "ready"),
        StepNeed(NODE.id, "ready"),
        StepNeed("east/dns", "resolved", names=("east.test", "west.test")),
        StepNeed("east/dns", "resolved", names=("west.test",)),
    )
    last = replace(SOUTH, needs=(away.id, "east/dns"), waits=waits)
    proposal = Scene().propose(NODE, *names, away, foreign, last, silent=["west"])
    assert plan_present_steps(proposal.attendance, proposal.changes).steps == (
        NODE,
        names[0],
        replace(names[1], managed=False),
        replace(away, managed=False),
        foreign,
        replace(last, needs=(NODE.id, "east/dns"), waits=(waits[1], replace(waits[2], names=("east.test",)))),
    )


def test_the_checks_skip_only_the_new_nodes_of_an_absent_organization():
    new, present = make_release("new"), make_release("present", organization="gamma")
    check = CheckStep(id="check", cluster="east", endpoints=tuple(map(make_endpoint, (NODE, new, present))))
    proposal = share_east().propose(NODE, new, present, check, former=[NODE], left_alone=("alpha",))
    checked = replace(check, endpoints=(make_endpoint(NODE), make_endpoint(present)))
    # their cluster is not skipped, so the steps stay managed
    assert plan_present_steps(proposal.attendance, proposal.changes).steps == (NODE, new, present, checked)


def limit(network, *ranges):
    return network.model_copy(update={"exposure": network.exposure.model_copy(update={"source_ranges": ranges})})


NARROW, WIDE = "10.0.0.0/24", "10.0.0.0/8"


@cases(
    ("completed", "unfinished", "wanted", "received"),
    {
        "it opened access that the preset closes": (NARROW, WIDE, NARROW, WIDE),
        "it opened access that stays": (NARROW, WIDE, WIDE, NARROW),
        "it opened nothing": (WIDE, "10.0.0.0/16", NARROW, WIDE),
    },
)
@pytest.mark.parametrize("field", ["applied", "attempted"])
def test_an_absent_organization_has_missed_an_unfinished_run_unless_that_hides_open_access(
    completed, unfinished, wanted, received, field
):
    scene = Scene()
    before = limit(scene.network, completed)
    record = replace(scene.record, **{"applied": before, "completed": before, field: limit(scene.network, unfinished)})
    scene.network = limit(scene.network, wanted)
    states = find_last_states(scene.propose(silent=["west"]), record)
    assert {name: (state.applied.exposure.source_ranges, state.attempted) for name, state in states.items()} == {
        "beta": ((received,), None)
    }


def test_only_this_operators_organizations_keep_their_last_states():
    scene = Scene()
    scene.network = change_organization(scene.network, "gamma", managed=False)
    record = replace(scene.record, last_states=dict.fromkeys(("alpha", "gamma"), scene.record))
    assert find_last_states(scene.propose(silent=["west"]), record) == {"alpha": scene.record}


def test_an_organization_with_pending_changes_has_the_steps_of_its_last_deployment():
    scene = Scene()
    new, dropped = make_release("new", cluster="west"), make_release("dropped", cluster="west")
    older = replace(WEST, values={"size": 0})
    waits = (StepNeed(new.id, "ready"), StepNeed(WEST.id, "ready"))
    last = replace(SOUTH, needs=(new.id, WEST.id), waits=waits)
    plan = replace(scene.deployed.plan, steps=(replace(NODE, values={}), dropped, older))
    steps = (NODE, WEST, new, last)
    restored = restore_last_steps(scene.record, steps, {"beta": scene.record}, lambda _: plan)
    assert restored == (NODE, older, replace(last, needs=(WEST.id,), waits=waits[1:]), dropped)


def test_the_diagnosis_expects_no_endpoint_of_a_pending_node():
    scene = Scene()
    old, new = (replace(step, endpoints=(make_endpoint(step),)) for step in (WEST, make_release("new", cluster="west")))
    check = CheckStep(id="check", cluster="east", endpoints=old.endpoints + new.endpoints)
    plan = replace(scene.deployed.plan, steps=(old, new, check), endpoints=check.endpoints)
    record = replace(scene.record, pending={"beta": (new.id,)}, last_states={"beta": scene.record})

    def planner(*_):
        return replace(plan, steps=(old,))

    received = replace(plan, steps=(old, replace(check, endpoints=old.endpoints)), endpoints=old.endpoints)
    assert omit_pending_changes(plan, record, planner) == received
    assert omit_pending_changes(plan, scene.record, planner) is plan
    assert omit_pending_changes(plan, None, planner) is plan


def test_the_record_lists_missed_nodes_first_and_keeps_the_entries_of_those_who_catch_up():
    scene = Scene()
    secret = SecretStep(id="secret", cluster="west", name="token", organization="beta")
    proposal = scene.propose(NODE, GATEWAY, secret, WEST, former=[], silent=["west"])
    older = replace(scene.record, created=frozenset())
    former = replace(scene.record, pending={"beta": ("stale",), "gamma": ("late",)}, last_states={"gamma": older})
    deferred = [replace(WEST, id="remove/old"), HANDOFF, replace(GATEWAY, cluster="north")]
    record = record_pending_steps(proposal, former, scene.record, proposal.changes, deferred)
    assert record.pending == {"gamma": ("late",), "beta": (WEST.id, GATEWAY.id, "secret", "remove/old")}
    assert record.last_states == {"gamma": older, "beta": former}


@cases(
    ("silent", "before", "after"),
    {"first absence": (["west"], {}, {"beta": (WEST.id,)}), "return": ([], {"beta": ("late",)}, {"beta": ("late",)})},
)
def test_pending_steps_are_recorded_from_the_absence_until_the_return_is_complete(silent, before, after):
    scene = Scene()
    proposal = scene.propose(WEST, former=[], silent=silent)
    former = replace(scene.record, pending=before)
    assert record_pending_steps(proposal, former, scene.record, proposal.changes, []).pending == after


def test_a_run_says_what_it_skips_and_how_to_complete_it():
    scene = Scene()
    pending = {"beta": (WEST.id,), "gamma": ("remove/old",)}
    record = replace(scene.record, pending=pending, last_states=dict.fromkeys(pending, scene.record))
    proposal = announce_absences(scene.propose(silent=["west"], left_alone=("gamma",), new_record=record, notices=()))
    assert [notice.text for notice in proposal.notices] == [
        "This run skips cluster west, because it does not respond.",
        "This run skips cluster south, because its organizations are not selected.",
    ]
    assert [effect.reason for effect in proposal.effects] == [
        "pending for beta: node. To complete that, deploy again when cluster west is back",
        "pending for gamma: the removal of old. To complete that, deploy again without --as",
    ]


def test_a_run_warns_about_access_that_stays_open_at_an_absent_organization():
    scene = Scene()
    record = replace(
        scene.record,
        applied=limit(scene.network, NARROW),
        pending={"beta": ("west/gateway",)},
        last_states={"beta": scene.record},
    )
    effects = announce_absences(scene.propose(silent=["west", "south"], new_record=record)).effects
    (warning,) = (effect for effect in effects if effect.code == RESTRICTION_PENDING)
    assert (
        warning.reason
        == "beta stays open until a deployment includes it: the gateway in west still admits all addresses"
    )


@cases(
    ("close", "is_complete", "is_warned"),
    {"close after a failure": (True, False, True), "close": (True, True, False), "deploy": (False, False, False)},
)
def test_an_interrupted_close_may_have_left_an_absent_organization_open(close, is_complete, is_warned):
    scene = Scene()
    scene.record = replace(scene.record, is_complete=is_complete)
    sentence = "beta may stay open until a deployment includes it, because the last run did not finish"
    expected = (make_effect(RESTRICTION_PENDING, "beta", sentence, "warning"),) if is_warned else ()
    assert announce_absences(scene.propose(silent=["west"], close=close)).effects == expected


def test_a_new_network_has_no_pending_restrictions():
    scene = Scene()
    assert announce_absences(scene.propose(silent=["west"], close=True, new_record=None)).effects == ()
    scene.record = None
    assert announce_absences(scene.propose(silent=["west"], close=True)).effects == ()


@cases(
    ("action", "value", "pending", "is_warned"),
    {
        "the same token": ("update", TOKEN, (), True),
        "unchanged": ("none", TOKEN, (), False),
        "another token": ("update", SecretValue(env="OTHER"), (), False),
        "only the same user name": ("update", "admin", (), False),
        "already recorded": ("update", TOKEN, ("west",), False),
    },
)
def test_a_run_names_the_absent_organizations_that_miss_a_new_password(action, value, pending, is_warned):
    scene = Scene()
    east = SecretStep(
        id="east", cluster="east", organization="alpha", name="login", data=(("user", "admin"), ("token", TOKEN))
    )
    west = replace(east, id="west", cluster="west", organization="beta", data=(("user", "admin"), ("token", value)))
    record = replace(scene.record, pending={"beta": pending})
    proposal = scene.propose(
        NODE, east, west, silent=["west"], decisions={"east": Decision(action, "")}, new_record=record
    )
    sentence = "beta keeps its previous value of Secret login until a deployment includes it"
    expected = [make_effect(RESTRICTION_PENDING, "beta", sentence, "warning")] if is_warned else []
    assert warn_about_old_secrets(proposal).effects == expected
