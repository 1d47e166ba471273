"""Which steps of the last plan are removed, and whether before or after the new plan is installed."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps, find_removal_steps, list_added_steps
from bevel_tui.records.steps import KeysStep, ObjectRef
from tests.plan.decide.plain_steps import make_address, make_dns, make_namespace, make_release

GATEWAY = make_release("haproxy", "edge", origin="own", id="east/gateway")
NAMESPACE = make_namespace("alpha-net", organization="alpha")
KEYS = KeysStep(id="east/keys", cluster="east", namespace="alpha-net", organization="alpha", name="keys", keys="raw")
ALPHA = make_release("node", kinds=["StatefulSet"], needs=(NAMESPACE.id,))
BETA = make_release("node", "beta-net", "west", kinds=["StatefulSet"])
PLAN = (GATEWAY, NAMESPACE, KEYS, ALPHA, BETA)


def list_removed(old, new, **options):
    removals = find_removal_steps(old, new, **options)
    return [[step.id.removeprefix(PREFIX) for step in steps] for steps in (removals.early, removals.late)]


def test_an_unchanged_plan_removes_nothing():
    assert find_removal_steps(PLAN, PLAN) == RemovalSteps()


@pytest.mark.parametrize(
    ("options", "early"),
    [
        ({"afresh": ["beta"]}, [BETA]),
        ({"afresh": None}, [BETA, ALPHA, KEYS, NAMESPACE]),
        ({"nodes": [ALPHA.id]}, [ALPHA]),
    ],
    ids=["organization", "ledger", "node"],
)
def test_what_is_rebuilt_is_removed_first(options, early):
    assert list_removed(PLAN, PLAN, **options) == [[step.id for step in early], []]


def test_a_removal_waits_only_for_other_removals():
    removals = find_removal_steps(PLAN, [GATEWAY, KEYS, BETA])
    assert {step.id: step.needs for step in removals.late} == {
        PREFIX + ALPHA.id: (),
        PREFIX + NAMESPACE.id: (PREFIX + ALPHA.id,),
    }
    assert [step.needs for step in find_removal_steps(PLAN, [GATEWAY, NAMESPACE, ALPHA, BETA]).late] == [()]


def test_the_objects_of_the_new_plan_are_kept_unless_they_are_rebuilt():
    assert find_removal_steps(PLAN, [NAMESPACE, KEYS, ALPHA, BETA, make_address("edge")], afresh=["beta"]).kept == {
        ("east", ObjectRef("v1", "Namespace", "alpha-net")),
        ("east", ObjectRef("v1", "Secret", "keys", "alpha-net")),
        ("east", ALPHA.expects[0].ref),
        ("east", ALPHA.produces[0].ref),
    }


def test_a_release_makes_room_for_one_that_takes_over_one_of_its_objects():
    old = make_release("node", kinds=["StatefulSet", "Service"])
    successor = make_release("successor", expects=old.expects[:1])
    assert list_removed([old, BETA], [successor]) == [[old.id], [BETA.id]]


@pytest.mark.parametrize(
    ("new", "expected"),
    [
        ([make_dns("new.test")], [["east/dns"], []]),
        ([ALPHA], [[], ["east/dns"]]),
        ([make_dns("new.test", cluster="west")], [[], ["east/dns"]]),
        ([make_dns("old.test")], [[], []]),
    ],
    ids=["other-domain", "no-gateway", "cluster-leaves", "same-domain"],
)
def test_a_domain_is_withdrawn_before_its_controller_gets_another_one(new, expected):
    assert list_removed([make_dns("old.test")], new) == expected


def test_records_that_no_controller_manages_are_removed_last():
    old = replace(make_dns("old.test", "rfc2136"), update=object())
    assert list_removed([old], [make_dns("new.test", "rfc2136")]) == [[], ["east/dns"]]


def test_steps_are_recognized_by_their_objects_and_not_by_their_ids():
    renamed = [replace(step, id=f"new/{step.id}", needs=()) for step in (KEYS, ALPHA)]
    assert list_removed([KEYS, replace(ALPHA, needs=())], renamed) == [[], []]
    assert list_removed([KEYS], [replace(KEYS, name="other")]) == [[], [KEYS.id]]


def test_another_gateway_is_added_under_an_id_of_its_own():
    emissary = make_release("emissary", "ambassador", id=GATEWAY.id)
    old = [GATEWAY, ALPHA, make_dns("old.test"), make_address("edge")]
    added = list_added_steps(old, [emissary, ALPHA, BETA, make_dns("new.test"), make_address("ambassador")])
    assert added == [replace(emissary, id="east/ambassador/emissary"), BETA]
