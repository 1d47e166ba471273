"""What the chosen actions do to the nodes and the ledger. The user consents to these effects, and the stop rule uses them."""

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.volume_marks import ANNOTATION, VolumeMark, format_mark
from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.plan.decide.decision import Decision, OrderersWithLostBlocks, ReturningNodes
from bevel_tui.plan.decide.effects.step_effects import (
    describe_steps,
    list_changed_nodes,
    list_changed_releases,
    list_step_effects,
)
from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps
from bevel_tui.plan.decide.repair_table import RESTORE
from bevel_tui.plan.observed.node_volumes import plan_images
from bevel_tui.records.effects import make_access_effect
from bevel_tui.records.labels import WRITTEN
from bevel_tui.records.steps import Correction
from tests.laws.cluster_model import plan_network
from tests.plan.decide.effects.plain_objects import (
    make_change,
    make_first_pod,
    make_object,
    make_policy,
    make_stateful_set,
)
from tests.plan.decide.effects.release_model import (
    INSTALLED_DIGEST,
    ONE_VALIDATOR,
    ReleaseModel,
    find_step,
    make_preset,
    read_last_deployment,
)

STEP_ID = "east/alpha-bes/validator-1"
NODE = "besu-node-validator-1"
PLACE = f"east/alpha-bes/StatefulSet/{NODE}"
OLD = make_stateful_set(NODE)
NEW = make_stateful_set(NODE, "node:2")
FOUR_VALIDATORS = {"validators": 4, "members": 1}

RESTARTS = make_change(OLD, NEW, step_id=STEP_ID)
MAY_RESTART = replace(RESTARTS, is_certain=False)
STARTS = replace(RESTARTS, before=None)
STAYS = replace(RESTARTS, after=OLD)


def make_claim(name=NODE, size="50Gi", **mark):
    annotations = {ANNOTATION: format_mark(VolumeMark(**mark))} if mark else {}
    spec = {"resources": {"requests": {"storage": size}}}
    return make_object("PersistentVolumeClaim", f"data-{name}-0", annotations=annotations, spec=spec)


def name_images(*tags):
    return frozenset(("node", f"node:{tag}") for tag in tags)


@pytest.fixture
def step():
    return find_step(make_preset(), STEP_ID)


@pytest.fixture
def model(step):
    model = ReleaseModel()
    model.install(step, OLD)
    return model


def make_removal(step):
    return replace(step, id=PREFIX + step.id)


# ---------------------------------------------------------------- nodes


@pytest.mark.parametrize(
    ("status", "decided", "is_changed"),
    [
        pytest.param("deployed", {"digest": "other"}, True, id="edited"),
        pytest.param("deployed", {"digest": INSTALLED_DIGEST}, False, id="reapplied"),
        pytest.param("failed", {"digest": INSTALLED_DIGEST}, True, id="never applied"),
        pytest.param("deployed", {"records": ()}, True, id="new"),
        pytest.param("failed", {"repair": RESTORE}, False, id="restored"),
    ],
)
def test_a_release_changes_unless_it_gets_what_it_already_has(model, step, status, decided, is_changed):
    model.install(step, OLD, status=status)
    decisions = {step.id: model.choose(step, **decided)}
    assert list_changed_releases(model.make_proposal(make_preset()), decisions) == [step] * is_changed


def list_nodes(model, step, changes=(), decision=None, **fields):
    proposal = model.make_proposal(make_preset(), decisions={step.id: decision or model.choose(step)}, **fields)
    return list_changed_nodes(proposal, changes)


@pytest.mark.parametrize(
    ("status", "has_volume", "changes", "action"),
    [
        pytest.param("deployed", True, [RESTARTS], "restart", id="certain"),
        pytest.param("deployed", True, [MAY_RESTART], "may-restart", id="uncertain"),
        pytest.param("deployed", True, [MAY_RESTART, RESTARTS], "restart", id="one of two is certain"),
        pytest.param("deployed", True, [STAYS], "keep", id="same pods"),
        pytest.param("deployed", True, [replace(RESTARTS, cluster="west")], "keep", id="another workload"),
        pytest.param("deployed", False, [STAYS, STARTS], "resume", id="was deployed"),
        pytest.param("failed", True, [STARTS], "resume", id="has a volume"),
        pytest.param("failed", False, [STARTS], "add", id="has never run"),
    ],
)
def test_the_changes_to_its_workloads_decide_what_happens_to_an_installed_node(
    model, step, status, has_volume, changes, action
):
    model.install(step, OLD, status=status)
    model.add(make_claim(NODE if has_volume else "other"))
    assert [(node.step, node.action) for node in list_nodes(model, step, changes)] == [(STEP_ID, action)]


@pytest.mark.parametrize(
    ("objects", "action"),
    [
        pytest.param([], "add", id="nothing"),
        pytest.param([make_claim()], "resume", id="volume"),
        pytest.param([make_first_pod(NODE)], "add", id="pod"),
        pytest.param([make_claim(), make_first_pod(NODE)], "may-restart", id="volume and pod"),
    ],
)
def test_what_has_outlived_its_release_decides_what_happens_to_a_node(step, objects, action):
    model = ReleaseModel()
    model.add(*objects)
    assert [node.action for node in list_nodes(model, step)] == [action]


def test_a_pod_that_has_only_outlived_its_workload_follows_the_changes(model, step):
    model.remove("StatefulSet")
    model.add(make_claim(), make_first_pod(NODE))
    assert [node.action for node in list_nodes(model, step, [replace(STARTS, adopts_pods=True)])] == ["restart"]


def test_a_rebuilt_node_is_removed_with_its_data_and_added_without_it(model, step):
    model.add(make_claim(opened=name_images(1)))
    removal = make_removal(step)
    assert list_nodes(model, step, removals=RemovalSteps(early=(removal,)), removed=(removal,)) == [
        NodeChange(STEP_ID, "alpha", "validator-1", "validator", "add", workloads=(PLACE,)),
        NodeChange(STEP_ID, "alpha", "validator-1", "validator", "remove", opened=name_images(1), workloads=(PLACE,)),
    ]


def test_a_node_that_has_left_the_preset_keeps_its_role_and_comes_last():
    former = make_preset(ONE_VALIDATOR, {"validators": 0, "members": 1})
    removed = make_removal(find_step(former, "west/beta-bes/member-beta-1"))
    proposal = ReleaseModel().make_proposal(make_preset(), removed=(removed,), last=read_last_deployment(former))
    (node,) = list_changed_nodes(proposal, [])
    assert (node.organization, node.role, node.action, node.position) == ("beta", "member", "remove", 1)


def test_only_releases_with_a_role_and_a_workload_are_nodes(model, step):
    job = replace(step, expects=())
    tool = replace(step, id="east/alpha-bes/tool")
    changes = [RESTARTS, replace(RESTARTS, step_id=tool.id)]
    decisions = {each.id: model.choose(each) for each in (job, tool)}
    assert list_changed_nodes(model.make_proposal(make_preset(), [job, tool], decisions=decisions), changes) == []


@pytest.mark.parametrize(("changes", "actions"), [([RESTARTS], ["restart"]), ([], [])], ids=["restarted", "untouched"])
def test_a_node_with_an_unchanged_release_is_listed_only_if_its_objects_change(model, step, changes, actions):
    assert [node.action for node in list_nodes(model, step, changes, model.choose(step, "none"))] == actions


# ---------------------------------------------------------------- images


def list_images(model, step, changes=(), decision=None, **fields):
    (node,) = list_nodes(model, step, changes, decision, **fields)
    return node.planned, node.opened, node.possible


def test_an_upgrade_gives_the_volume_the_images_of_the_plan(model, step):
    model.add(make_claim(opened=name_images(0)))
    assert list_images(model, step) == (plan_images(step)[NODE], name_images(0), name_images(1))


def test_an_image_that_has_opened_one_volume_is_not_merely_possible(model, step):
    logs = make_claim(possible=name_images(0, 1))
    logs["metadata"]["name"] = f"logs-{NODE}-0"
    model.add(make_claim(opened=name_images(1)), logs)
    assert list_images(model, step)[1:] == (name_images(1), name_images(0))


def test_the_last_plan_tells_what_may_have_opened_a_volume_without_a_mark(step):
    model = ReleaseModel()
    model.add(make_claim())
    images = plan_images(step)[NODE]
    assert list_images(model, step, last=read_last_deployment(make_preset())) == (images, frozenset(), images)


@pytest.mark.parametrize(
    ("decided", "change", "planned"),
    [
        pytest.param({"repair": RESTORE}, RESTARTS, name_images(2), id="restoration replaces the pods"),
        pytest.param({"repair": RESTORE}, STARTS, name_images(2), id="restoration starts the pods"),
        pytest.param({"repair": RESTORE}, STAYS, frozenset(), id="restoration keeps the pods"),
        pytest.param({"action": "none"}, RESTARTS, frozenset(), id="only restarted"),
    ],
)
def test_without_an_upgrade_only_restored_pods_get_other_images(model, step, decided, change, planned):
    model.add(make_claim())
    assert list_images(model, step, [change], model.choose(step, **decided))[0] == planned


@pytest.mark.parametrize("is_recorded", [True, False])
@pytest.mark.parametrize(
    ("change", "planned"), [(STAYS, frozenset()), (RESTARTS, name_images(2))], ids=["kept", "reset"]
)
def test_an_adopted_release_keeps_its_images_unless_they_were_set_by_hand(model, step, is_recorded, change, planned):
    model.add(make_claim())
    fields = {"last": read_last_deployment(make_preset())} if is_recorded else {}
    assert list_images(model, step, [change], model.choose(step, form=step), **fields)[0] == planned


def test_an_adopted_release_gets_the_image_that_the_preset_changes(model, step):
    model.add(make_claim())
    last = read_last_deployment(make_preset(platform={"type": "besu", "version": "25.7.0"}))
    planned, _, _ = list_images(model, step, [], model.choose(step, form=step), last=last)
    assert planned == {image for image in plan_images(step)[NODE] if image[0] == "validator-1-besu"}


# ---------------------------------------------------------------- effects on the ledger


def make_nodes(action, *numbers, role="validator"):
    return [
        NodeChange(f"east/alpha-bes/{role}-{number}", "alpha", f"{role}-{number}", role, action, workloads=(PLACE,))
        for number in numbers
    ]


def list_sentences(nodes, changes=(), network=None, steps=None, **fields):
    network = network or make_preset(FOUR_VALIDATORS)
    decisions = {step.id: Decision("none", "") for step in plan_network(network).steps}
    proposal = ReleaseModel().make_proposal(network, steps, **{"decisions": decisions, **fields})
    return [effect.reason for effect in list_step_effects(proposal, changes, nodes)]


def test_validators_restart_in_turn_without_a_pause():
    assert list_sentences(make_nodes("restart", 1, 2), [RESTARTS]) == ["2 validators of alpha restart one at a time"]


def test_only_certain_restarts_state_their_order():
    nodes = [*make_nodes("restart", 1, 2), *make_nodes("may-restart", 3, 4)]
    assert list_sentences(nodes) == ["2 validators of alpha restart one at a time", "2 validators of alpha may restart"]


def test_a_node_without_a_decision_is_in_no_lane():
    decisions = {STEP_ID: Decision("upgrade", "")}
    assert list_sentences(make_nodes("restart", 1, 2), decisions=decisions) == [
        "2 validators of alpha may restart at the same time"
    ]


PAUSE = "the ledger pauses while alpha/validator-1 restarts"


@pytest.mark.parametrize(
    ("action", "sentences"),
    [
        ("restart", ["alpha/validator-1 restarts", PAUSE]),
        ("may-restart", ["alpha/validator-1 may restart", PAUSE]),
        ("keep", []),
    ],
)
def test_the_validators_that_already_run_decide_whether_the_ledger_pauses(action, sentences):
    last = read_last_deployment(make_preset({"validators": 1, "members": 1}))
    assert list_sentences(make_nodes(action, 1), last=last) == sentences


def test_a_voter_without_blocks_cannot_stand_in_for_one_that_restarts():
    absent = find_step(make_preset(FOUR_VALIDATORS), "east/alpha-bes/validator-2")
    returning = ReturningNodes(forgetful=OrderersWithLostBlocks((absent,), (), ()))
    assert list_sentences(make_nodes("restart", 1), returning=returning) == ["alpha/validator-1 restarts", PAUSE]


TIMERS = "all validators may restart together, because the ledger has lost its quorum"


@pytest.mark.parametrize(
    ("nodes", "is_reset"),
    [
        pytest.param(make_nodes("resume", 1), False, id="the others have a quorum"),
        pytest.param(make_nodes("resume", 1, 2), True, id="two have waited"),
        pytest.param(make_nodes("resume", 1, 2, 3), True, id="one has waited"),
        pytest.param(make_nodes("resume", 1, 2, 3, 4), False, id="nobody has waited"),
        pytest.param(make_nodes("add", 1, 2), False, id="new validators"),
        pytest.param([*make_nodes("resume", 1), *make_nodes("resume", 1, role="member")], False, id="a member returns"),
    ],
)
def test_validators_that_waited_for_a_quorum_restart_with_the_returning_ones(nodes, is_reset):
    assert (TIMERS in list_sentences(nodes)) is is_reset


def test_round_timers_are_not_reset_if_another_operator_runs_a_validator():
    steps = plan_network(make_preset(FOUR_VALIDATORS)).steps
    steps = [replace(step, managed=not step.id.endswith("/validator-4")) for step in steps]
    assert list_sentences(make_nodes("resume", 1, 2), steps=steps) == ["2 validators of alpha start again"]


def test_a_ledger_without_round_timers_needs_no_reset():
    network = make_preset({"validators": 4}, ledger="substrate", gateway="ambassador")
    assert list_sentences(make_nodes("resume", 1, 2), network=network) == ["2 validators of alpha start again"]


def test_only_the_release_with_the_gateways_service_counts_as_the_gateway():
    gateway, address = (find_step(make_preset(), name) for name in ("east/gateway", "east/address"))
    steps = [
        gateway,
        address,
        replace(gateway, id="crds", expects=()),
        replace(gateway, id="own", origin="own"),
        replace(gateway, id="distant", cluster="west"),
    ]
    changes = [
        make_change(make_stateful_set(name), make_stateful_set(name, "node:2"), step_id=step_id)
        for name, step_id in [("a", gateway.id), ("b", "crds"), ("c", "own"), ("d", "distant")]
    ]
    assert list_sentences([], changes, make_preset(), steps) == [
        "the gateway in cluster east is updated; open connections may drop",
        "the pods of StatefulSet alpha-bes/b, StatefulSet alpha-bes/c and StatefulSet alpha-bes/d in east restart",
    ]


@pytest.mark.parametrize(
    ("port", "sentence"),
    [
        (8549, "the network policies in east open more ports to their current clients"),
        (30303, "10.0.0.0/8 can also connect to the network's pods in east"),
    ],
    ids=["token", "no token"],
)
def test_only_the_port_with_a_token_opens_without_a_warning(port, sentence):
    change = make_change(make_policy(80), make_policy(80, port))
    assert list_sentences([], [change], make_preset()) == [f"{sentence} (NetworkPolicy alpha-bes/policy)"]


def test_only_releases_that_helm_applies_get_corrections():
    decisions = {
        name: Decision(action, "", corrections=(Correction(name, ""),))
        for name, action in [("probes", "upgrade"), ("limits", "none"), ("labels", "install")]
    }
    assert list_sentences([], [], make_preset(), decisions=decisions) == [
        "the changed releases also get these corrections: probes, labels"
    ]


# ---------------------------------------------------------------- the whole description


def describe(model, step, decision=None, **fields):
    return describe_steps(
        model.make_proposal(make_preset(), decisions={step.id: decision or model.choose(step)}, **fields)
    )


def list_effects(additions, code):
    assert additions.gated_effects == additions.effects
    return [effect.reason for effect in additions.effects if effect.code == code]


def test_an_upgrade_stops_the_node_and_has_its_image_tested(model, step):
    model.install(step, OLD, make_stateful_set("tool"))
    model.charts[step.id] = [NEW, make_stateful_set("tool")]
    nodes = describe(model, step).nodes
    assert [node.action for node in nodes.changes] == ["restart"]
    assert nodes.stopped == {PLACE}
    assert [each.images for each in nodes.new_images] == [{"node:2": ""}]


@pytest.mark.parametrize(("pods", "stopped"), [([make_first_pod(NODE)], {PLACE}), ([], set())], ids=["pod", "no pod"])
def test_a_pod_that_has_outlived_its_release_may_be_stopped(step, pods, stopped):
    model = ReleaseModel()
    model.add(make_claim(), *pods)
    assert describe(model, step).nodes.stopped == stopped


def test_a_reset_of_the_round_timers_stops_all_validators():
    model = ReleaseModel()
    model.add(make_claim(), make_claim("besu-node-validator-2"))
    decisions = {f"east/alpha-bes/validator-{number}": Decision("install", "") for number in (1, 2)}
    additions = describe_steps(model.make_proposal(make_preset(FOUR_VALIDATORS), decisions=decisions))
    assert additions.nodes.stopped == {
        f"east/alpha-bes/StatefulSet/besu-node-validator-{number}" for number in (1, 2, 3, 4)
    }


@pytest.mark.parametrize(
    ("subjects", "codes"),
    [(["other"], ["pods-restart", "access-widens"]), (["other", "exposure.source_ranges"], ["pods-restart"])],
    ids=["only the Service shows it", "already announced"],
)
def test_wider_ranges_are_announced_once(model, subjects, codes):
    def make_service(*ranges):
        return make_object("Service", "edge", spec={"type": "LoadBalancer", "loadBalancerSourceRanges": list(ranges)})

    step = find_step(make_preset(), "east/alpha-bes/genesis")
    model.install(step, make_stateful_set("tool"), make_service("10.0.0.0/16"))
    model.charts[step.id] = [make_stateful_set("tool", "node:2"), make_service("10.0.0.0/8")]
    announced = tuple(make_access_effect(subject, "more clients can connect") for subject in subjects)
    assert [effect.code for effect in describe(model, step, effects=announced).effects] == codes


def add_manual_revision(model, step):
    model.install(step, OLD, status="superseded", labels={WRITTEN: "1"})
    model.install(step, OLD, revision=2, labels={WRITTEN: "1"}, config={"by": "hand"})


def list_notices(additions):
    assert {(each.level, each.cluster, each.code) for each in additions.notices} <= {
        ("warning", "east", "manual-change-stays")
    }
    return [notice.text for notice in additions.notices]


def test_an_upgrade_undoes_a_manual_revision(model, step):
    add_manual_revision(model, step)
    additions = describe(model, step)
    assert list_effects(additions, "value-overwritten") == [
        "the manual Helm revision 2 of release alpha-bes/validator-1 in east is undone"
    ]
    assert list_notices(additions) == []


@pytest.mark.parametrize("decided", [{"action": "none"}, {"drift": None}], ids=["unchanged", "not compared"])
def test_a_manual_revision_that_the_run_does_not_undo_is_reported_as_kept(model, step, decided):
    add_manual_revision(model, step)
    additions = describe(model, step, replace(model.choose(step), **decided))
    assert list_effects(additions, "value-overwritten") == []
    assert list_notices(additions) == [
        "A manual change to Release alpha-bes/validator-1 in east is kept (revision: 1 -> 2)."
    ]


@pytest.mark.parametrize(
    ("decided", "is_kept"),
    [({"action": "none"}, True), ({}, False), ({"drift": None}, False)],
    ids=["unchanged", "undone", "overwritten by Helm"],
)
def test_a_manual_change_is_either_kept_or_lost(model, step, decided, is_kept):
    model.edit(step, make_stateful_set(NODE, replicas=2))
    additions = describe(model, step, model.choose(step, **decided))
    subject = f"manual change to StatefulSet alpha-bes/{NODE} in east"
    assert list_notices(additions) == [f"A {subject} is kept (replicas: 1 -> 2)."] * is_kept
    assert list_effects(additions, "value-overwritten") == [f"a {subject} is lost: replicas was set to 2"] * (
        not is_kept
    )


def test_an_upgrade_keeps_an_annotation_that_was_added_by_hand(model, step):
    edited = make_stateful_set(NODE)
    edited["metadata"]["annotations"] = {"team": "a"}
    model.edit(step, edited, {"f:metadata": {"f:annotations": {"f:team": {}}}})
    assert list_notices(describe(model, step)) == [
        f"A manual change to StatefulSet alpha-bes/{NODE} in east is kept (annotations.team (added))."
    ]


GROWS = "1 volume grows from 1 GiB to 50 GiB, and cannot shrink again"


@pytest.mark.parametrize("case", ["upgraded", "first deployment", "rebuilt", "retained values"])
def test_only_a_volume_that_the_network_keeps_can_grow(model, step, case):
    model.add(make_claim(size="1Gi"))
    fields = {} if case == "first deployment" else {"last": read_last_deployment(make_preset())}
    if case == "rebuilt":
        fields["removals"] = RemovalSteps(early=(make_removal(step),))
    form = find_step(make_preset(pods={"volume": "1Gi"}), STEP_ID) if case == "retained values" else None
    additions = describe(model, step, model.choose(step, form=form), **fields)
    assert list_effects(additions, "volumes-grow") == [GROWS] * (case == "upgraded")


def test_the_growth_of_several_volumes_is_added_up():
    model = ReleaseModel()
    names = [f"besu-node-validator-{number}" for number in (1, 2, 3)]
    model.add(make_claim(names[0], "1Gi"), make_claim(names[1], "512Mi"), make_claim(names[2]))
    decisions = {f"east/alpha-bes/validator-{number}": Decision("install", "") for number in (1, 2, 3)}
    last = read_last_deployment(make_preset())
    additions = describe_steps(model.make_proposal(make_preset(FOUR_VALIDATORS), decisions=decisions, last=last))
    assert list_effects(additions, "volumes-grow") == [
        "2 volumes grow from 1.5 GiB to 100 GiB in total, and cannot shrink again"
    ]
