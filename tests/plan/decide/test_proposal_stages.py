"""What each stage of a proposal tells the rules, how far `decide` goes for each command, and what a yes covers."""

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.consent import describe_shown, find_edited_fields, require_consent
from bevel_tui.plan.decide.decide import decide_operation
from bevel_tui.plan.decide.decision import NOTHING, Decision, ReturningNodes
from bevel_tui.plan.decide.effects.permanence.way_back import mark_lasting
from bevel_tui.plan.decide.proposal import Additions, NodeWork
from bevel_tui.records.effects import PERMANENT_CHANGE, Effect, ShownEffects, make_effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import network_labels
from bevel_tui.records.steps import AddressStep
from tests.laws.cluster_model import plan_network
from tests.plan.decide.move_model import deploy_layout
from tests.plan.decide.small_networks import (
    FORBIDDEN,
    PUBLIC,
    TWO_MEMBERS,
    WITHOUT_BETA,
    EditableModel,
    add_gamma,
    catch_error,
    deploy,
    list_refused,
    make_preset,
    with_options,
    with_record,
)

BESU = make_preset()
LARGER = make_preset(TWO_MEMBERS)
NEW_MEMBER = "west/beta-bes/member-beta-2"
UPGRADE = Decision("upgrade", "it differs")


def test_an_organization_that_is_left_out_is_not_managed_in_this_run():
    model = deploy(BESU)
    whole, part = model.propose(BESU), model.propose(LARGER, left_alone=("beta",))
    assert (whole.other_names, part.other_names) == ([], ["beta"])
    assert whole.reachable_network is whole.network
    assert [one.managed for one in part.reachable_network.organizations] == [True, False]


def test_only_the_work_of_absent_organizations_stays_pending():
    proposal = deploy(BESU).propose(LARGER, left_alone=("beta",))
    record = replace(proposal.new_record, pending={"alpha": ("done",), "beta": ("open",)})
    assert replace(proposal, new_record=record).pending == {"beta": ("open",)}
    assert replace(proposal, new_record=None).pending == {}


@pytest.mark.parametrize(
    ("name", "uses_data", "installs"), [("deploy", True, True), ("check", True, False), ("operate", False, False)]
)
def test_the_goal_decides_whether_data_is_used_and_steps_are_installed(name, uses_data, installs):
    proposal = deploy(BESU).propose(BESU, name)
    assert (bool(proposal.data_users), bool(proposal.installed_steps)) == (uses_data, installs)


def test_all_steps_include_the_former_gateway_and_its_address():
    proposal = deploy(BESU).propose(make_preset(("gateway.type", "ambassador")), "read")
    ids = [step.id for step in proposal.all_steps]
    assert "east/ingress-controller/haproxy" in ids
    assert [step.id for step in proposal.all_steps if isinstance(step, AddressStep)] == [
        "east/address",
        "west/address",
        "east/address/former",
        "west/address/former",
    ]


def test_all_steps_have_a_release_once_if_a_failed_run_has_tried_it():
    proposal = deploy(BESU).propose(BESU, "read")
    gateway = next(step for step in proposal.plan.steps if step.id == "east/gateway")
    tried = replace(gateway, id="east/ingress-controller/haproxy"), replace(gateway, id="east/other", release="other")
    assert replace(proposal, last=replace(proposal.last, tried_steps=tried)).all_steps == (
        *proposal.plan.steps,
        tried[1],
    )


def test_a_step_is_established_by_a_complete_deployment_until_it_is_removed():
    proposal = deploy(LARGER).propose(BESU)
    established = {step.id for step in proposal.former_steps} - {NEW_MEMBER, f"{NEW_MEMBER}-haproxy"}
    unfinished = with_record(proposal, is_complete=False)
    assert proposal.list_established_ids() == established
    assert with_record(unfinished, completed=LARGER).list_established_ids() == established
    assert unfinished.list_established_ids() == EditableModel().propose(BESU).list_established_ids() == set()


def test_a_conflict_comes_before_a_refusal_and_that_before_a_rejection():
    conflict, rejection = BevelError(Code.GATEWAY_SHARED, "Shared."), BevelError(Code.NOT_ADMITTED, "Rejected.")
    rejected = replace(deploy(BESU).propose(BESU), rejection=rejection)
    refused = rejected.evaluate([Effect(kind="never", reason="it is fixed")])
    errors = [catch_error(one.enforce) for one in (rejected, refused, replace(refused, conflict=conflict))]
    assert [error.code for error in errors] == [Code.NOT_ADMITTED, Code.DESTRUCTIVE, Code.GATEWAY_SHARED]


def test_a_rule_adds_to_what_the_earlier_rules_have_found():
    def make_additions(name, **more):
        names = frozenset({name})
        nodes = NodeWork(unguarded_ids=names, stopped=names, reclaiming=names)
        return Additions(effects=[Effect(reason=name)], skipped=names, nodes=nodes, **more)

    returning = ReturningNodes(has_returning_voters=True)
    first = make_additions("first", rejection=FORBIDDEN, returning=returning)
    proposal = deploy(BESU).propose(BESU).add(first).add(make_additions("second"))

    assert [effect.reason for effect in proposal.effects] == ["first", "second"]
    assert (proposal.rejection, proposal.returning) == (FORBIDDEN, returning)
    nodes = proposal.nodes
    assert proposal.skipped == nodes.unguarded_ids == nodes.stopped == nodes.reclaiming == {"first", "second"}
    assert proposal.add(Additions(reworded_effects=[Effect(reason="new")])).effects == (Effect(reason="new"),)


def test_a_chaincode_server_and_a_new_node_do_not_count_as_restarting():
    roles_and_actions = [("peer", "restart"), ("peer", "may-restart"), ("peer", "start"), ("chaincode", "restart")]
    changes = tuple(NodeChange(f"{role}/{action}", "alpha", "node", role, action) for role, action in roles_and_actions)
    assert NodeWork(changes=changes).restarting_ids == {"peer/restart", "peer/may-restart"}


def deploy_with_swapped_contexts():
    model = deploy(BESU)
    model.cluster_by_context = {"east": "west", "west": "east"}
    return model


@pytest.mark.parametrize("name", ["deploy", "destroy", "check", "operate"])
def test_every_command_that_uses_the_clusters_refuses_the_wrong_ones(name):
    proposal = deploy_with_swapped_contexts().propose(BESU, name)
    assert "use-cluster" in {refusal.effect.action for refusal in proposal.refusals}
    assert (proposal.permit, proposal.removed) == (Permit(), ())


def test_reading_refuses_nothing():
    assert deploy_with_swapped_contexts().propose(BESU, "read").refusals == ()


def test_a_cluster_cannot_be_renamed():
    renamed = make_preset(("clusters.1.name", "north"), ("organizations.1.cluster", "north"))
    assert list_refused(deploy(BESU).propose(renamed, "operate"))[0] == ("rename-cluster", "")


@pytest.mark.parametrize(("name", "clusters"), [("destroy", ["east", "west"]), ("operate", ["east"])])
def test_only_a_command_that_removes_releases_connects_to_a_dropped_cluster(name, clusters):
    assert list(deploy(BESU).propose(make_preset(*WITHOUT_BETA), name).running.clusters) == clusters


def test_a_supplied_plan_is_used_as_it_is():
    plan = replace(plan_network(BESU), steps=())
    proposal = deploy(BESU).propose(BESU, plan=plan)
    assert (proposal.plan, proposal.former_state, proposal.effects, proposal.error) == (plan, None, (), None)


def test_a_command_that_deploys_nothing_acts_on_what_an_absent_organization_has_received():
    model = deploy(BESU)
    model.deploy(LARGER, left_alone=("beta",)).enforce()
    has_member = [
        NEW_MEMBER in [step.id for step in model.propose(LARGER, name).plan.steps] for name in ("operate", "destroy")
    ]
    assert has_member == [False, True]


def test_a_path_in_an_effect_refers_to_the_order_in_the_users_file():
    gamma = add_gamma(cluster="west", members=1)
    running = make_preset(*gamma)
    alpha, beta, moved = make_preset(*gamma, ("organizations.2.namespace", "elsewhere")).organizations
    proposal = deploy(running).propose(running.model_copy(update={"organizations": (alpha, moved, beta)}))
    assert [effect.path for effect in proposal.effects if effect.path] == ["organizations[1].namespace"]
    assert [one.effect.path for one in proposal.refusals if one.effect.path] == ["organizations[1].namespace"]


def operate(model, name="operate"):
    command = Command(name, planner=plan_network)
    return model.evaluate(lambda running: decide_operation(BESU, running, command), BESU)


def test_an_operation_falls_back_to_the_presets_plan_if_the_records_are_unreadable():
    assert operate(deploy(BESU)).former_state is not None
    model = deploy(make_preset(PUBLIC)).edit_record({"ports.json": "{"})
    proposal = operate(model)
    assert (proposal.former_state, proposal.error, proposal.network.access) == (None, None, "public")

    model.cluster_by_context = {"east": "west", "west": "east"}
    assert (operate(model).error is None, operate(model, "read").error is None) == (False, True)


def test_a_deployment_permits_only_the_deletions_that_have_consent():
    model = deploy(LARGER)
    refused, allowed = model.propose(BESU), model.propose(BESU, allowed=("member-beta-2",))
    assert (list_refused(refused), refused.permit) == ([("delete-data", "member-beta-2")], Permit())
    assert {step.id for step in allowed.removed} == {f"remove/{NEW_MEMBER}", f"remove/{NEW_MEMBER}-haproxy"}
    assert allowed.permit.allows("delete", f"remove/{NEW_MEMBER}")


def test_a_ledgers_release_exists_if_helm_has_deployed_it_and_any_other_step_if_the_network_runs():
    model = deploy(BESU).uninstall("west", "genesis", "haproxy", "ledger-policies")
    for release, version, status in (("validator-1", 2, "failed"), ("genesis", 1, "failed")):
        labels = {"labels": {"owner": "helm", "name": release, "version": str(version), "status": status}}
        model.put("east", "Secret", f"sh.helm.release.v1.{release}.v{version}", "alpha-bes", metadata=labels, values={})

    def list_missing(proposal):
        return {step.id for step in proposal.former_steps} - proposal.existing_ids

    assert list_missing(model.propose(BESU)) == {"east/alpha-bes/genesis", "west/beta-bes/genesis"}
    assert list_missing(model.propose_without(BESU, "west")) == {"east/alpha-bes/genesis"}


@pytest.mark.parametrize("purge", [False, True])
def test_a_gateway_that_another_network_uses_is_not_removed(purge):
    model = deploy(BESU)
    others = [("name", "shop"), ("gateway.p2p_ports", "15110-15143"), ("organizations.0.name", "delta")]
    model.deploy(make_preset(*others, ("clusters.0.domain", "shop.example.test"), *WITHOUT_BETA)).enforce()
    proposal = model.propose(BESU, "destroy", purge=purge)
    assert proposal.error is None
    assert [step.id for step in proposal.removed if step.id.endswith("/gateway")] == ["west/gateway"]
    assert proposal.staying == ()


def test_a_purge_keeps_the_namespace_of_an_object_that_the_user_has_prepared():
    model = EditableModel().begin(BESU)
    for context, namespace in (("east", "alpha-bes"), ("west", "beta-bes")):
        model.put(context, "Namespace", namespace, metadata={"labels": network_labels("trade")})
    model.put("west", "Secret", "bevel-rpc-token", "beta-bes", data={"token": "eHh4" * 20})
    purge, stop = (model.propose(BESU, "destroy", purge=purge) for purge in (True, False))
    namespaces = [step.namespace for step in purge.removed if step.kind == "namespace" and step.organization]
    assert namespaces == ["alpha-bes"]
    assert "west/beta-bes/secret/bevel-rpc-token" not in [step.id for step in purge.removed]
    assert ([ref.name for _, ref in purge.prepared], stop.prepared) == (["bevel-rpc-token"], set())


@pytest.mark.parametrize(
    ("more", "fields"),
    [
        ({}, {"organizations.beta.besu.members"}),
        ({"decisions": {"east/gateway": UPGRADE}}, None),
        ({"repairs": {"east/gateway": "it is broken"}}, None),
        ({"nodes": NodeWork(revoking={"alpha": "east"})}, None),
    ],
    ids=["only-the-edit", "another-step", "repair", "revocation"],
)
def test_the_edited_fields_describe_a_deployment_only_if_it_does_nothing_else(more, fields):
    decisions = {NEW_MEMBER: UPGRADE, "west/gateway": NOTHING}
    proposal = deploy(BESU).propose(LARGER).add(Additions(decisions=decisions)).add(Additions(**more))
    assert find_edited_fields(proposal) == (fields and {field.name for field in proposal.changes.edits})
    assert find_edited_fields(EditableModel().propose(BESU)) is None


def restart(*objects, **fields):
    return replace(make_effect("nodes-restart", "nodes", f"{len(objects)} nodes restart"), objects=objects, **fields)


JOINS = make_effect("member-joins", "beta", "beta joins the channel")
SHOWN_AND_FOUND = {
    "same": ([JOINS], JOINS, True),
    "new": ([restart("a")], JOINS, False),
    "about-a-later-run": ([], make_effect(PERMANENT_CHANGE, "", "it cannot be undone"), True),
    "shown-as-lasting": ([mark_lasting(JOINS)], JOINS, True),
    "fewer-objects": ([restart("a", "b"), restart("c")], restart("a", "c"), True),
    "further-object": ([restart("a")], restart("a", "b"), False),
    "no-objects": ([restart("a")], restart(), False),
    "objects-of-another-effect": ([restart("a", code="pods-restart")], restart("a"), False),
    "now-a-loss": ([restart("a")], restart("a", is_loss=True), False),
    "not-identified-by-objects": ([restart("a", "b", code="other")], restart("a", code="other"), False),
}


@pytest.mark.parametrize(("shown", "found", "is_covered"), SHOWN_AND_FOUND.values(), ids=SHOWN_AND_FOUND)
def test_a_yes_covers_only_the_effects_that_were_shown(shown, found, is_covered):
    proposal = deploy(BESU).propose(BESU).add_effects([found])
    require_consent(proposal)  # without a prompt, everything is accepted
    confirmed = with_options(proposal, shown=ShownEffects(frozenset(shown)))
    if is_covered:
        require_consent(confirmed)
    else:
        assert catch_error(require_consent, confirmed).details == (found.reason,)


def test_a_yes_ends_when_a_colleague_stores_another_preset():
    shown = describe_shown(deploy(BESU).propose(BESU))
    require_consent(deploy(BESU).propose(BESU, shown=shown))
    error = catch_error(require_consent, deploy(LARGER).propose(LARGER, shown=shown))
    assert (error.code, error.details) == (Code.CONFIRMATION, ("another run has stored a different preset",))


def test_a_command_that_starts_nodes_is_refused_while_the_old_cluster_still_runs_them():
    model = deploy_layout("member")
    model.restore(model.network, "old", "new")

    check, deployment, backup = (model.propose(model.preset("new"), name) for name in ("check", "deploy", "back-up"))
    assert [refusal.effect.action for refusal in check.refusals] == ["use-cluster"]
    # a backup starts no node, and is only refused because the cluster is a copy
    assert check.error.message == deployment.error.message != backup.error.message


def test_a_conflict_with_another_network_ends_the_decision():
    proposal = deploy(BESU).propose(make_preset(("name", "shop")))
    assert proposal.error is proposal.conflict is not None
    assert (proposal.refusals, proposal.new_identity) == ((), None)
