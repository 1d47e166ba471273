"""What the clusters show of a node: its volume, whether it is installed, and whether a preset without records forgets it."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.context_option import use_contexts
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.plan.decide.removals.dropped_nodes import find_uninstalled_nodes, select_removed
from bevel_tui.plan.decide.removals.seen_nodes import SeenVolume, ask_nodes, find_volume, observe_cluster
from bevel_tui.plan.decide.removals.unrecorded_nodes import list_forgotten_nodes
from bevel_tui.plan.observed.questions import NewestBlocks
from bevel_tui.records.labels import NETWORK, RESTORED, UNFINISHED
from tests.plan.decide.moves.editable_model import (
    CLAIM,
    DENIED,
    TERMINATING,
    EditableModel,
    deploy,
    find_step,
    make_object,
    mark_for,
)
from tests.plan.decide.removals.shrinking_networks import (
    JOINED,
    NEW_LEDGER,
    PAIR,
    TRIO,
    list_as_validators,
    plan_removal,
    spread,
    validators,
)

NODE = "west/beta-bes/member-beta-1"
WORKLOAD = "besu-node-member-beta-1"
VOLUME = f"data-{WORKLOAD}-0"
GAMMA_RELEASES = {("gamma", "genesis"), ("gamma", "member-gamma-1")}
TWO_MEMBERS = spread("besu", validators(1), {"members": 2})


@pytest.mark.parametrize(
    ("selected", "options", "is_observed"),
    [
        pytest.param("beta", {}, True, id="connected"),
        pytest.param("alpha", {}, True, id="not-part-of-the-run"),
        pytest.param("beta", {"forgotten": ("west",)}, False, id="forgotten"),
        pytest.param("alpha", {"away": {"west": DENIED}}, False, id="away"),
    ],
)
def test_a_cluster_is_observed_unless_it_is_lost_or_away(selected, options, is_observed):
    model = deploy(PAIR)
    model.responding = ("west",) if selected == "alpha" else ()
    proposal = plan_removal(model, selected, **options)
    observed = observe_cluster(proposal, PAIR, "west")
    assert (observed and observed.identity("west")) == ("west" if is_observed else None)
    volume = find_volume(proposal, PAIR, find_step(proposal.all_steps, NODE))
    assert volume == (SeenVolume(has_data=True, is_running=False) if is_observed else None)


@pytest.mark.parametrize(
    ("preset", "context"),
    [(use_contexts(PAIR, ["west=renamed"]), "renamed"), (spread("besu", validators(1)), "west")],
    ids=["listed", "dropped"],
)
def test_an_unconnected_cluster_is_reached_through_the_presets_context_if_it_has_one(preset, context):
    proposal = replace(plan_removal(deploy(PAIR), "alpha"), network=preset)
    assert find_volume(proposal, PAIR, find_step(proposal.all_steps, NODE)) is None
    (question,) = (each for each in proposal.running.answers if getattr(each, "namespaces", None) == ("beta-bes",))
    assert question.network.cluster("west").context == context


def make_claim(name=VOLUME, **metadata):
    return make_object(CLAIM, "beta-bes", name, metadata)


def make_workload(name=WORKLOAD, ready=0):
    return make_object("StatefulSet", "beta-bes", name, status={"readyReplicas": ready})


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        pytest.param([make_claim(), make_workload(ready=1)], (True, True), id="running"),
        pytest.param([make_claim(), make_workload("db", ready=1)], (True, False), id="another-workload-runs"),
        pytest.param([make_claim()], (True, False), id="uninstalled"),
        pytest.param([make_claim("scratch"), make_workload()], (False, False), id="only-another-volume"),
        pytest.param([make_claim(**TERMINATING)], (False, False), id="being-deleted"),
        pytest.param(
            [make_claim(), make_claim(f"logs-{WORKLOAD}-0", labels={UNFINISHED: "1"})],
            (False, False),
            id="partly-restored",
        ),
        pytest.param([make_claim(annotations={RESTORED: "Monday"})], (False, False), id="unused-copy"),
        pytest.param([make_claim(annotations={RESTORED: "Monday"}), make_workload()], (True, False), id="used-copy"),
    ],
)
def test_a_node_has_data_if_all_of_its_volumes_are_usable_and_have_been_used(objects, expected):
    model = deploy(PAIR)
    model.delete("west", CLAIM)
    model.delete("west", "StatefulSet")
    model.add("west", *objects)
    proposal = model.plan(name="read")
    assert find_volume(proposal, PAIR, find_step(proposal.all_steps, NODE)) == expected


def list_asked(proposal):
    return [question for question in proposal.running.answers if isinstance(question, NewestBlocks)]


def test_nodes_in_a_forgotten_cluster_are_not_asked():
    proposal = plan_removal(deploy(PAIR), "alpha", forgotten=("west",))
    lost, validator = (find_step(proposal.all_steps, step_id) for step_id in (NODE, "east/alpha-bes/validator-1"))
    assert (ask_nodes(proposal, PAIR, [lost]), list_asked(proposal)) == ({}, [])
    assert list(ask_nodes(proposal, PAIR, [lost, validator])) == [validator.id]


@pytest.mark.parametrize("has_records", [True, False])
def test_nodes_are_asked_at_the_addresses_of_the_last_deployment_if_there_is_one(has_records):
    proposal = (deploy(TRIO) if has_records else EditableModel(PAIR)).plan(PAIR, "read")
    ask_nodes(proposal, PAIR, [find_step(proposal.all_steps, NODE)])
    (question,) = list_asked(proposal)
    assert question.plan.steps == (proposal.former_steps if has_records else proposal.plan.steps)


def find_uninstalled(proposal):
    return find_uninstalled_nodes(proposal, proposal.former_state, proposal.former_steps)


def test_only_a_dropped_node_without_a_stateful_set_is_uninstalled():
    model = deploy(TWO_MEMBERS)
    model.delete("west", "StatefulSet", "member-beta-1")
    assert find_uninstalled(model.plan(PAIR)) == set()
    model.add("west", make_workload())
    model.delete("west", "StatefulSet", "member-beta-2")
    assert find_uninstalled(model.plan(PAIR)) == {("beta", "member-beta-2")}
    assert find_uninstalled(model.plan(seen_by(PAIR, ["alpha"]))) == set()


@pytest.mark.parametrize(
    ("options", "is_known"),
    [({}, True), ({"connected": ["east", "west"]}, False), ({"left_alone": ("gamma",)}, False)],
    ids=["connected", "not-connected", "left-alone"],
)
def test_a_leaving_organizations_nodes_are_uninstalled_if_the_run_can_see_that(options, is_known):
    model = deploy(TRIO)
    model.uninstall("north")
    assert find_uninstalled(model.plan(PAIR, **options)) == (GAMMA_RELEASES if is_known else set())


def test_the_nodes_of_a_forgotten_cluster_are_uninstalled():
    assert find_uninstalled(deploy(TRIO).plan(PAIR, forgotten=("north",))) == GAMMA_RELEASES


def list_removed(proposal):
    return [step.id.rpartition("/")[2] for step in select_removed(proposal)]


@pytest.mark.parametrize(
    ("deleted", "removed"),
    [
        pytest.param([], {"member-beta-2", "member-beta-2-haproxy"}, id="installed"),
        pytest.param(["Secret", "StatefulSet"], {"member-beta-2"}, id="only-its-volume-is-left"),
        pytest.param(["Secret"], set(), id="another-tool-runs-it"),
        pytest.param(["Secret", "StatefulSet", CLAIM], set(), id="nothing-is-left"),
    ],
)
def test_a_dropped_node_is_removed_if_it_is_installed_or_has_left_a_volume(deleted, removed):
    model = deploy(TWO_MEMBERS)
    for kind in deleted:
        model.delete("west", kind, "v1.member-beta-2" if kind == "Secret" else "member-beta-2")
    assert set(list_removed(model.plan(PAIR))) == removed


def test_the_volume_of_another_networks_release_is_not_left_behind():
    model = deploy(TWO_MEMBERS)
    model.delete("west", "StatefulSet", "member-beta-2")
    for record in model.select("west", "Secret", "v1.member-beta-2"):
        model.put("west", record, labels={**record.labels, NETWORK: "staging"})
    assert "member-beta-2" not in list_removed(model.plan(PAIR))


def test_an_uninstalled_node_needs_no_removal_of_its_own_if_its_namespace_goes():
    model = deploy(TRIO)
    model.uninstall("north", "gamma-bes")
    proposal = model.plan(PAIR)
    assert [step.kind for step in select_removed(proposal) if step.organization] == ["keys", "keys", "namespace"]
    model.change("north", "Namespace", "gamma-bes", metadata={"labels": {}})
    assert [step.kind for step in select_removed(model.plan(PAIR)) if step.organization] == ["release", "keys", "keys"]


@pytest.mark.parametrize(
    ("changes", "is_planned", "removed"),
    [({}, False, ["member-beta-1"]), ({}, True, []), ({"managed": False}, False, [])],
    ids=["dropped", "installed-again", "another-operators"],
)
def test_a_volume_stays_if_the_plan_uses_it_or_another_operator_owns_it(changes, is_planned, removed):
    model = deploy(PAIR)
    model.uninstall("west")
    proposal = model.plan()
    removals = RemovalSteps(early=(replace(find_step(proposal.plan.steps, NODE), **changes),))
    plan = proposal.plan if is_planned else replace(proposal.plan, steps=())
    assert list_removed(replace(proposal, removals=removals, plan=plan)) == removed


def lose_records(network):
    """Return clusters that have the network's marked volumes, but none of its records."""
    model = deploy(network)
    for cluster in network.clusters:
        model.change(cluster.context, CLAIM, metadata=mark_for("pay"))
        model.delete_records(cluster.context)
    return model


def list_forgotten(proposal):
    effects = list_forgotten_nodes(proposal)
    assert all((effect.action, effect.consents) == ("forget-nodes", {"quorum"}) for effect in effects)
    return [effect.subject for effect in effects]


@pytest.mark.parametrize(
    ("namespace", "name", "metadata", "is_forgotten"),
    [
        pytest.param("beta-bes", "data-besu-node-member-beta-2-0", mark_for("pay"), True, id="unplanned-node"),
        pytest.param("delta-bes", VOLUME, mark_for("pay"), True, id="planned-name-in-another-namespace"),
        pytest.param("beta-bes", WORKLOAD, mark_for("pay"), False, id="name-that-a-chart-renders"),
        pytest.param("delta-bes", VOLUME, mark_for("staging"), False, id="another-networks"),
        pytest.param("delta-bes", VOLUME, mark_for("pay") | TERMINATING, False, id="being-deleted"),
    ],
)
def test_without_records_a_marked_volume_shows_a_node_that_the_preset_lacks(namespace, name, metadata, is_forgotten):
    model = lose_records(PAIR)
    model.add("west", make_object(CLAIM, namespace, name, metadata))
    subject = f"volume {namespace}/{name} in cluster west belongs to this network"
    assert list_forgotten(model.plan()) == ([subject] if is_forgotten else [])


def test_nodes_are_not_forgotten_if_the_records_know_them_or_the_ledger_is_replaced():
    with_records, without = deploy(TWO_MEMBERS), lose_records(TWO_MEMBERS)
    with_records.change("west", CLAIM, metadata=mark_for("pay"))
    proposal = without.plan(PAIR)
    assert len(list_forgotten(proposal)) == 1
    assert list_forgotten(with_records.plan(PAIR)) == []
    assert list_forgotten(proposal.add_effects([NEW_LEDGER])) == []
    assert list_forgotten(replace(proposal, new_record=None)) == []


def test_a_user_who_cannot_list_all_claims_finds_those_in_the_presets_namespaces():
    model = lose_records(TWO_MEMBERS)
    model.add("west", make_object(CLAIM, "alpha-bes", VOLUME, mark_for("pay")))
    model.forbid("west", CLAIM, None)
    assert list_forgotten(model.plan(PAIR)) == [
        "volume beta-bes/data-besu-node-member-beta-2-0 in cluster west belongs to this network"
    ]


@pytest.mark.parametrize(
    ("names", "subjects"),
    [
        pytest.param(["validator-1"], [], id="all-known"),
        pytest.param(
            ["validator-1", "a", "b"], ["the ledger needs a or b, which matches no node in the preset"], id="needed"
        ),
    ],
)
def test_the_ledgers_list_shows_validators_in_clusters_that_the_preset_lacks(names, subjects):
    model = lose_records(PAIR)
    model.change("west", CLAIM, metadata={"annotations": {}})
    list_as_validators(model, *names)
    assert list_forgotten(model.plan()) == subjects


def test_an_unknown_validator_is_no_obstacle_if_the_presets_are_just_a_quorum():
    model = lose_records(spread("besu", validators(2)))
    list_as_validators(model, "validator-1", "validator-2", "stranger")
    assert list_forgotten(model.plan()) == []


def test_an_unplanned_volume_is_reported_in_place_of_the_ledgers_list():
    model = lose_records(TWO_MEMBERS)
    list_as_validators(model, "validator-1", "a", "b")
    assert [subject.split()[0] for subject in list_forgotten(model.plan(PAIR))] == ["volume"]


@pytest.mark.parametrize("network", [PAIR, JOINED], ids=["no-marked-volume", "joined-chain"])
def test_unknown_validators_are_expected_if_the_chain_is_not_known_to_be_ours(network):
    model = lose_records(network)
    if network is PAIR:
        for context in ("east", "west"):
            model.change(context, CLAIM, metadata={"annotations": {}})
    list_as_validators(model, "a", "b")
    assert list_forgotten(model.plan()) == []
