"""Each reason for which a run cannot do without an absent organization, and the nearest case in which it can."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.absence.needed_organizations import (
    can_change_records,
    list_completed_jobs,
    list_needs,
    map_step_needs,
    require_step_needs,
    require_useful_run,
)
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.plan.decide.proposal import NodeWork
from bevel_tui.platforms.common.absence import make_need
from bevel_tui.records.effects import make_effect
from bevel_tui.records.steps import CheckStep, ClusterFact, DnsStep, SecretStep
from tests.plan.decide.steps.step_scenes import (
    FORBIDDEN,
    JOB,
    NODE,
    SETTINGS,
    UPGRADE,
    WORKLOAD,
    Scene,
    cases,
    change_organization,
    edit,
    locate,
    make_handoff,
    make_object,
    make_release,
)

WEST = make_release("node", WORKLOAD, cluster="west")
VOTE = make_release("vote", JOB, cluster="west")
COPY = locate("ConfigMap", "copy", "beta-bes")
REVOCATION = make_need("beta", "only its CA can revoke its certificates")
TOO_FEW = "too few of your clusters respond to rule out that another run has changed the network"


def drop(network, name):
    """Return the network without an organization and its cluster."""
    organizations = tuple(one for one in network.organizations if one.name != name)
    clusters = tuple(one for one in network.clusters if one.name in {each.cluster for each in organizations})
    return network.model_copy(update={"organizations": organizations, "clusters": clusters})


@cases(
    ("is_complete", "has_completed", "is_installed", "is_needed"),
    {
        "never finished": (False, False, False, True),
        "complete": (True, False, False, False),
        "an earlier run finished": (False, True, False, False),
        "all releases installed": (False, False, True, False),
    },
)
def test_the_first_deployment_needs_every_selected_cluster(is_complete, has_completed, is_installed, is_needed):
    scene = Scene()
    scene.record = replace(scene.record, is_complete=is_complete, completed=scene.network if has_completed else None)
    proposal = scene.propose(silent=["west"], last={"is_installed": is_installed})
    assert list_needs(proposal) == [make_need("beta", "the network's first deployment has not finished")] * is_needed


def test_a_new_network_can_be_founded_without_the_organizations_that_are_left_out():
    scene = Scene()
    scene.record = None
    proposal = scene.propose(silent=["west"], unreachable=["south"])
    assert list_needs(proposal) == [make_need("beta", "the network's first deployment has not finished")]


def test_an_organization_cannot_join_while_it_is_absent():
    scene = Scene()
    scene.record = replace(scene.record, applied=drop(scene.network, "gamma"))
    assert list_needs(scene.propose(left_alone=("gamma",))) == [
        make_need("gamma", "it joins the network with this change")
    ]
    assert list_needs(scene.propose(left_alone=("beta",))) == []


def test_a_new_validator_needs_its_organization():
    scene = Scene()
    scene.network = edit(scene.network, ("organizations.1.besu.validators", 1))
    scene.record = replace(scene.record, absent=frozenset({"beta"}))
    assert list_needs(scene.propose(silent=["west"])) == [
        make_need("beta", "this change adds its validator validator-beta-1"),
        make_need("beta", "the ledger needs 2 of 2 validators for this change, and only 1 would take part"),
    ]


@cases(
    ("step", "is_leaving", "is_needed"),
    {
        "a node": (WEST, False, True),
        "a Job": (VOTE, False, False),
        "a gateway's StatefulSet": (replace(WEST, origin="gateways"), False, False),
        "a Job of an organization that leaves": (VOTE, True, True),
        "the gateway of one that leaves": (replace(VOTE, organization=None), True, True),
        "nobody's": (replace(WEST, organization=None, cluster="north"), False, False),
    },
)
def test_a_removal_only_waits_if_no_data_is_lost_and_someone_will_clean_up(step, is_leaving, is_needed):
    scene = Scene()
    if is_leaving:
        scene.network = drop(scene.network, "beta")
    proposal = scene.propose(left_alone=("beta",), removals=RemovalSteps(deferred=(step,)))
    assert list_needs(proposal) == [make_need("beta", f"this change removes its {step.release}")] * is_needed


@cases(
    ("allowed", "effect", "expected"),
    {
        "requested": (("other", "certificate/beta/1f"), None, [REVOCATION]),
        "of a present organization": (("user/alpha/ann",), None, []),
        "by an edit": ((), ("risk", "user/beta/ann"), [REVOCATION]),
        "only suggested": ((), ("warning", "user/beta/ann"), []),
        "refused anyway": (("user/beta/ann",), ("found", "genesis"), []),
        "beside an allowed change": (("user/beta/ann", "genesis"), ("found", "genesis"), [REVOCATION]),
    },
)
def test_a_revocation_needs_the_organization_of_the_certificate(allowed, effect, expected):
    effects = (make_effect("code", "", "", *effect), make_effect("note", "", "")) if effect else ()
    assert list_needs(Scene().propose(silent=["west"], allowed=allowed, effects=effects)) == expected


@cases(
    ("dropped", "silent", "expected"),
    {
        "all": (None, [], True),
        "two of three": (None, ["east"], True),
        "one of three": (None, ["west", "south"], False),
        "half with the first": ("gamma", ["west"], True),
        "half without the first": ("gamma", ["east"], False),
        "only a new cluster is away": ("gamma", ["south"], True),
    },
)
def test_the_records_only_change_with_a_majority_of_the_known_clusters(dropped, silent, expected):
    scene = Scene()
    scene.record = replace(scene.record, applied=drop(scene.network, dropped))
    assert can_change_records(scene.propose(silent=silent)) is expected


def test_an_operator_without_a_known_cluster_can_change_the_records():
    scene = Scene()
    scene.record = replace(scene.record, applied=scene.network.model_copy(update={"clusters": ()}))
    assert can_change_records(scene.propose())


@cases(
    ("new_steps", "removed", "is_needed"),
    {
        "a repair": ([], (), False),
        "only absent and foreign steps change": ([WEST, make_release("foreign", managed=False)], (), False),
        "a present step changes too": ([WEST, make_release("new")], (), True),
        "a removal": ([], (make_release("old"),), True),
    },
)
def test_a_minority_of_the_clusters_can_only_repair(new_steps, removed, is_needed):
    proposal = Scene().propose(
        NODE, *new_steps, former=[NODE], silent=["west", "south"], removals=RemovalSteps(late=removed)
    )
    assert list_needs(proposal) == [make_need("beta", TOO_FEW), make_need("gamma", TOO_FEW)] * is_needed


def test_a_minority_can_neither_edit_nor_close_the_network():
    needs = [make_need("beta", TOO_FEW), make_need("gamma", TOO_FEW)]
    scene = Scene()
    closed = scene.record.with_exposure({"alpha"}, "closed")
    scene.record = scene.record.with_exposure({"alpha"}, None)
    assert list_needs(scene.propose(NODE, silent=["west", "south"], new_record=closed)) == needs

    scene = Scene()
    scene.network = scene.network.model_copy(update={"dns": scene.network.dns.model_copy(update={"ttl": 7})})
    assert list_needs(scene.propose(NODE, silent=["west", "south"])) == needs
    assert list_needs(scene.propose(NODE, silent=["west"])) == []


def test_a_minority_can_repair_although_the_stored_preset_names_another_operator():
    scene = Scene()
    scene.record = replace(scene.record, applied=change_organization(scene.network, "gamma", managed=False))
    assert list_needs(scene.propose(NODE, silent=["west", "south"], new_record=None)) == []


def propose_with_pending(*steps, pending, **options):
    scene = Scene()
    record = replace(scene.record, pending={"beta": tuple(step.id for step in pending)})
    return scene.propose(*steps, silent=["west"], new_record=record, **options)


DNS = DnsStep(id="west/dns", cluster="west", domain="test")
SECRET = SecretStep(id="west/secret", cluster="west", name="token")
WITH_TOOLS = replace(VOTE, values={"size": 1, "global": {"podPolicy": {"labels": 1}}, "image": "tools:2"})


@cases(
    ("earlier", "former", "name"),
    {
        "a new node": (WEST, None, "beta/node"),
        "an edited node": (WEST, replace(WEST, values={}), None),
        "a Job with another task": (VOTE, replace(VOTE, values={"size": 2}), "beta/vote"),
        "a Job with other tools": (WITH_TOOLS, VOTE, None),
        "new DNS records": (DNS, None, "west/dns"),
        "changed DNS records": (DNS, DNS, None),
        "a changed Secret": (SECRET, SECRET, "west/secret"),
        "a Secret that was a release": (replace(SECRET, id=VOTE.id), VOTE, VOTE.id),
        "a release that was a Secret": (WEST, replace(SECRET, id=WEST.id), "beta/node"),
        "the same lane": (replace(WEST, lane="nodes"), None, None),
        "another lane": (replace(WEST, lane="other"), None, "beta/node"),
    },
)
def test_a_step_waits_for_a_pending_step_whose_result_it_needs(earlier, former, name):
    step = replace(NODE, needs=(earlier.id,), lane="nodes")
    proposal = propose_with_pending(earlier, step, pending=[earlier], former=[former] if former else [])
    expected = {step.id: (make_need("beta", f"alpha/node has to wait for {name}"),)} if name else {}
    assert map_step_needs(proposal) == expected


def test_only_present_steps_that_change_something_wait_even_through_a_handoff():
    settled = make_release("settled", cluster="west")
    handoff = make_handoff(SETTINGS, cluster="west", target_cluster="east", needs=(WEST.id,))
    steps = (
        replace(NODE, needs=(handoff.id, settled.id)),
        SecretStep(id="east/secret", cluster="east", name="token", needs=(WEST.id,)),
        make_release("foreign", managed=False, needs=(WEST.id,)),
        replace(VOTE, needs=(WEST.id,)),
        CheckStep(id="check", cluster="east", needs=(WEST.id,)),
    )
    assert map_step_needs(propose_with_pending(WEST, settled, handoff, *steps, pending=[WEST], former=[])) == {
        NODE.id: (make_need("beta", "alpha/node has to wait for beta/node"),),
        "east/secret": (make_need("beta", "east/secret has to wait for beta/node"),),
    }


def test_a_release_that_needs_an_absent_address_refuses_the_run_only_if_it_changes():
    first, second = (
        make_release(name, values={"peer": ClusterFact("gateway-address", cluster="west")}) for name in "ab"
    )
    scene = Scene()

    def list_refused(decisions):
        return require_step_needs(scene.propose(first, second, silent=["west"], decisions=decisions)).gated_effects

    assert list_refused({first.id: NOTHING}) == []
    assert list_refused({first.id: UPGRADE, second.id: UPGRADE}) == [
        make_need("beta", "alpha/a needs the address of cluster west")
    ]


@cases(
    ("stores_in", "absence", "is_needed"),
    {
        "its result is on a volume": ((WORKLOAD,), {"silent": ["east"]}, True),
        "its result is on the ledger": ((), {"silent": ["east"]}, False),
        "the orderers are only left out": ((WORKLOAD,), {"left_alone": ("alpha",)}, False),
    },
)
def test_a_job_that_cannot_wait_needs_the_orderers_that_it_uses(stores_in, absence, is_needed):
    scene = Scene("fabric")
    step = replace(scene.step("west/beta-net/approve-assets"), stores_in=stores_in)
    need = make_need("alpha", "the Job of beta/approve-assets needs its nodes, unless --as leaves out beta")
    assert map_step_needs(scene.propose(step, **absence)) == ({step.id: (need,)} if is_needed else {})


def test_another_ledgers_record_shows_no_completed_jobs():
    scene = Scene("fabric")
    releases = [scene.step("west/beta-net/approve-assets")]
    assert [jobs.organizations for jobs in list_completed_jobs(scene.propose(), releases)] == [{"alpha", "beta"}]
    for scene.record in (None, Scene().record):
        assert list_completed_jobs(scene.propose(), releases) == ()


@cases("target", {"object": {"target_object": COPY}, "file": {"target_step": WEST.id, "target_file": "files/level"}})
@cases(
    ("decision", "silent", "has_copy", "is_needed"),
    {
        "no copy": (UPGRADE, "east", False, True),
        "a copy": (UPGRADE, "east", True, False),
        "the receiver is unchanged": (NOTHING, "east", False, False),
        "the sender responds": (UPGRADE, "south", False, False),
    },
)
def test_a_changing_receiver_needs_the_sender_unless_a_copy_exists(target, decision, silent, has_copy, is_needed):
    handoff = make_handoff(SETTINGS, **target)
    receiver = replace(WEST, needs=(handoff.id,) if handoff.target_object else ())
    scene = Scene()
    if has_copy:
        scene.put(make_object(COPY), cluster="west")
        scene.install(receiver, files={"files/level": b"info"})
    steps = (handoff, receiver, replace(VOTE, needs=(handoff.id,)))
    additions = require_step_needs(scene.propose(*steps, silent=[silent], decisions={WEST.id: decision}))
    assert (
        additions.gated_effects
        == [make_need("alpha", "no other cluster has a copy of its ConfigMap settings")] * is_needed
    )


@cases(
    "fields",
    {
        "a step changes": {"decisions": {NODE.id: UPGRADE, VOTE.id: NOTHING}},
        "a removal": {"removed": (NODE,)},
        "a repair": {"repairs": {NODE.id: "it has lost a label"}},
        "a revocation": {"nodes": NodeWork(revoking={"alpha": "east"})},
        "it is refused anyway": {"rejection": FORBIDDEN},
    },
)
def test_a_run_with_work_of_its_own_is_useful(fields):
    assert not require_useful_run(Scene().propose(silent=["west"], **fields)).gated_effects


@pytest.mark.parametrize("is_new", [False, True])
def test_a_run_that_finishes_a_deployment_is_useful(is_new):
    scene = Scene()
    scene.record = None if is_new else replace(scene.record, is_complete=False)
    assert not require_useful_run(scene.propose(silent=["west"])).gated_effects


ONLY_IT = [make_need("beta", "only it has changes to make: node")]


@cases(
    ("absence", "scope", "recorded", "pending", "expected"),
    {
        "nothing to do": (
            "silent",
            "plan",
            {},
            {},
            [make_need("beta", "the other organizations have nothing to change")],
        ),
        "nothing to do, and not selected": ("unreachable", "plan", {}, {}, []),
        "a new change": ("unreachable", "plan", {}, {"beta": (WEST.id,)}, ONLY_IT),
        "a recorded change": ("silent", "execution", {"beta": (WEST.id,)}, {"beta": (WEST.id,)}, ONLY_IT),
        "its preview": ("silent", "preview", {"beta": (WEST.id,)}, {"beta": (WEST.id,)}, []),
        "a recorded change, not selected": ("unreachable", "execution", {"beta": (WEST.id,)}, {"beta": (WEST.id,)}, []),
        "a reverted change": ("unreachable", "plan", {"beta": (WEST.id,)}, {}, []),
    },
)
def test_a_run_is_refused_if_only_a_cluster_that_is_away_could_have_work(absence, scope, recorded, pending, expected):
    scene = Scene()
    scene.record = replace(scene.record, pending=recorded)
    proposal = scene.propose(scope=scope, new_record=replace(scene.record, pending=pending), **{absence: ["west"]})
    assert require_useful_run(proposal).gated_effects == expected
