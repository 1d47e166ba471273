"""What a deployment, a `destroy` and a rollback remove, which of it loses data, and what stays for others."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks
from bevel_tui.plan.decide.removals import decide_removals
from bevel_tui.plan.decide.removals.decide_removals import select_present
from bevel_tui.plan.decide.removals.dropped_nodes import select_removed
from bevel_tui.plan.observed.questions import HasDnsRecords
from bevel_tui.plan.removal_order import removal_order
from bevel_tui.records.effects import Effect
from bevel_tui.records.labels import network_labels
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import SecretStep
from tests.plan.decide.moves.editable_model import (
    CLAIM,
    deploy,
    find_step,
    make_object,
    make_release_record,
    mark_for,
)
from tests.plan.decide.removals.shrinking_networks import (
    FABRIC_ALONE,
    FOUNDER,
    NEIGHBOURS,
    NEW_LEDGER,
    PAIR,
    TRIO,
    make_fabric,
    plan_removal,
    spread,
    validators,
)

NODE = "west/beta-bes/member-beta-1"
KEYS = "west/beta-bes/secret/bevel-rpc-token"
NAMESPACE = "west/beta-bes"
GATEWAY = "west/gateway"
PULL_SECRET = SecretStep(id="pull", cluster="west", namespace="beta-bes", name="pull", organization="beta")


def select_steps(proposal, *step_ids):
    return [find_step(proposal.all_steps, step_id) for step_id in step_ids]


def list_present_ids(proposal, *step_ids, purge=True):
    return [step.id for step in select_present(proposal, select_steps(proposal, *step_ids), purge=purge)]


def share_with_staging(proposal, cluster, *step_ids):
    """Let the network staging need the objects of these steps."""
    neighbour = Neighbour("staging", tuple(select_steps(proposal, *step_ids)))
    return replace(proposal, shared=OtherNetworks({cluster: (neighbour,)}))


def list_granted(effects, verb, allowed=()):
    return {step_id for granted, step_id in loss_gate.issue_permit(effects, allowed).grants if granted == verb}


def test_a_cluster_that_leaves_the_preset_keeps_no_records():
    proposal = deploy(TRIO).plan()
    assert decide_removals.list_home_clusters(replace(proposal, network=PAIR)) == {"east", "west"}


def test_a_stop_removes_releases_and_a_purge_also_keys_and_namespaces():
    model = deploy(PAIR)
    model.add("west", make_object("Secret", "beta-bes", "pull", {"labels": network_labels("pay")}))
    proposal = plan_removal(model)
    assert list_present_ids(proposal, NODE, KEYS, NAMESPACE, "west/address") == [NODE, KEYS, NAMESPACE]
    assert list_present_ids(proposal, NODE, KEYS, NAMESPACE, purge=False) == [NODE]
    assert select_present(proposal, [PULL_SECRET], purge=False) == (PULL_SECRET,)


def test_nothing_is_present_that_is_missing_foreign_or_in_an_unconnected_cluster():
    missing, foreign = deploy(PAIR), deploy(PAIR)
    missing.delete_namespace("west", "beta-bes")
    for kind in ("Secret", "Namespace"):
        foreign.change(
            "west", kind, "bevel-rpc" if kind == "Secret" else "", metadata={"labels": network_labels("staging")}
        )
    foreign.add("west", make_release_record("beta-bes", "member-beta-1", "staging"))
    for proposal in (plan_removal(missing), plan_removal(foreign), plan_removal(deploy(PAIR), "alpha")):
        assert list_present_ids(proposal, NODE, KEYS, NAMESPACE) == []


@pytest.mark.parametrize("has_records", [True, False])
def test_dns_records_are_present_if_the_server_has_them(has_records):
    proposal = plan_removal(deploy(PAIR))
    (step,) = select_steps(proposal, "west/dns")
    proposal.running.answers[HasDnsRecords(step.id, step, *select_steps(proposal, "west/address"), PAIR)] = has_records
    assert list_present_ids(proposal, "west/dns", purge=False) == (["west/dns"] if has_records else [])


def make_revisions(*networks, taken_over=False):
    return [Record(number, "deployed", "", network=name, taken_over=taken_over) for number, name in enumerate(networks)]


@pytest.mark.parametrize(
    ("revisions", "was_planned", "is_removable"),
    [
        pytest.param(make_revisions("pay"), False, True, id="ours"),
        pytest.param(make_revisions(None), True, False, id="another-tools"),
        pytest.param(make_revisions(None, "pay"), True, False, id="only-upgraded-by-us"),
        pytest.param(make_revisions("pay", None), True, False, id="upgraded-by-another-tool"),
        pytest.param(make_revisions("pay", taken_over=True), True, False, id="taken-over"),
        pytest.param(make_revisions("staging"), True, True, id="left-to-us-by-another-network"),
        pytest.param(make_revisions("staging"), False, False, id="another-networks"),
    ],
)
def test_a_gateway_is_removable_only_if_bevel_tui_installed_it(revisions, was_planned, is_removable):
    proposal = plan_removal(deploy(PAIR))
    (step,) = select_steps(proposal, GATEWAY)
    earlier = tuple(one for one in proposal.former_steps if was_planned or one.id != GATEWAY)
    proposal = replace(proposal, last=replace(proposal.last, steps=earlier))
    assert decide_removals.is_removable(proposal, step, revisions) is is_removable


@pytest.mark.parametrize(
    ("revisions", "adopted_in", "is_removable"),
    [
        pytest.param(make_revisions(None, "pay"), "", True, id="upgraded-by-us"),
        pytest.param(make_revisions("staging"), "", False, id="another-networks"),
        pytest.param(make_revisions(None), "plan", True, id="adopted"),
        pytest.param(make_revisions(None), "last-deployment", True, id="adopted-earlier"),
    ],
)
def test_a_node_is_removable_if_it_has_our_label_or_was_adopted(revisions, adopted_in, is_removable):
    proposal = plan_removal(deploy(PAIR))
    (step,) = select_steps(proposal, NODE)
    adopted = replace(step, decided=())
    proposal = replace(
        proposal, last=replace(proposal.last, steps=(adopted if adopted_in == "last-deployment" else step,))
    )
    assert decide_removals.is_removable(proposal, adopted if adopted_in == "plan" else step, revisions) is is_removable


def list_edit_effects(proposal):
    return decide_removals.list_for_deployment(proposal, select_removed(proposal))


def list_deletions(proposal):
    """Return the consent and the step of each deletion that needs one."""
    effects = [effect for effect in list_edit_effects(proposal) if effect.action == "delete-data" and effect.name]
    deletions = ((effect.name, step_id.removeprefix("remove/")) for effect in effects for step_id in effect.steps)
    return list(dict.fromkeys(deletions))


GAMMA_NODE = ("gamma", "north/gamma-bes/member-gamma-1")
GAMMA_NAMESPACE = ("gamma", "north/gamma-bes")


def test_dropping_an_organization_needs_its_name_and_empties_its_cluster():
    proposal = deploy(TRIO).plan(PAIR)
    assert list_deletions(proposal) == [GAMMA_NODE]
    removed_ids = {step.id for step in proposal.removals.steps}
    assert list_granted(list_edit_effects(proposal), "uninstall", ["gamma"]) == removed_ids
    assert list_granted(list_edit_effects(proposal), "delete", ["gamma"]) == removed_ids | {"north/records"}


def test_a_new_ledger_needs_no_consent_for_each_organization():
    assert list_deletions(deploy(TRIO).plan(PAIR).add_effects([NEW_LEDGER])) == []


def test_dropping_a_node_needs_its_name_unless_its_organization_moves():
    proposal = deploy(spread("besu", validators(1), {"members": 2})).plan(PAIR)
    node = "west/beta-bes/member-beta-2"
    assert list_deletions(proposal) == [("member-beta-2", node)]
    assert list_deletions(proposal.add_effects([Effect(kind="move", name="beta")])) == [("beta", node)]


def test_a_namespace_is_a_loss_if_it_holds_data_of_no_installed_release():
    stopped, with_wallet = deploy(TRIO), deploy(TRIO)
    stopped.uninstall("north", "gamma-bes")
    with_wallet.add("north", make_object(CLAIM, "gamma-bes", "wallet"))
    assert list_deletions(stopped.plan(PAIR)) == [GAMMA_NAMESPACE]
    assert list_deletions(with_wallet.plan(PAIR)) == [GAMMA_NODE, GAMMA_NAMESPACE]


def test_a_volume_in_the_gateways_namespace_is_no_organizations_data():
    model = deploy(TRIO)
    model.add("north", make_object(CLAIM, "ingress-controller", "cache"))
    assert list_deletions(model.plan(PAIR)) == [GAMMA_NODE]


def test_a_namespace_is_only_a_loss_for_the_data_inside_it():
    model = deploy(TRIO)
    model.uninstall("north", "gamma-bes")
    model.uninstall("west", "beta-bes")
    assert sorted(list_deletions(model.plan(spread("besu", validators(1))))) == [("beta", NAMESPACE), GAMMA_NAMESPACE]


def test_a_namespace_that_another_network_needs_is_neither_deleted_nor_a_loss():
    model = deploy(TRIO)
    model.add("north", make_object(CLAIM, "gamma-bes", "wallet"))
    proposal = share_with_staging(model.plan(PAIR), "north", "north/gamma-bes")
    assert list_deletions(proposal) == [GAMMA_NODE]
    assert "remove/north/gamma-bes" not in list_granted(list_edit_effects(proposal), "delete", ["gamma"])


def list_spared(proposal, allowed):
    effects = list_edit_effects(proposal)
    return list_granted(effects, "uninstall", allowed) - list_granted(effects, "delete", allowed)


def test_a_retired_channel_keeps_its_public_block_unless_the_ledger_is_replaced():
    model = deploy(FABRIC_ALONE)
    model.deploy(make_fabric(FOUNDER, channels=[{"name": "goods"}, {"name": "pilot"}])).enforce()
    proposal = model.plan(FABRIC_ALONE)
    assert list_spared(proposal, []) == {"remove/east/alpha-net/genesis-pilot"}
    assert list_spared(proposal.add_effects([NEW_LEDGER]), []) == set()
    assert list_spared(proposal.add_effects([Effect(kind="move", name="alpha")]), []) == set()


def test_a_dropped_node_spares_none_of_its_objects():
    proposal = deploy(spread("besu", validators(1), {"members": 2})).plan(PAIR)
    assert list_spared(proposal, ["member-beta-2"]) == set()


def list_destroy_effects(proposal):
    present = select_present(proposal, removal_order(proposal.all_steps), purge=proposal.command.purge)
    return decide_removals.list_for_destroy(proposal, present)


def test_a_stop_deletes_only_what_the_next_deployment_can_recreate():
    proposal = plan_removal(deploy(PAIR), "beta", purge=False)
    proposal = replace(proposal, plan=replace(proposal.plan, steps=(*proposal.plan.steps, PULL_SECRET)))
    effects = list_destroy_effects(proposal)
    assert {NODE, GATEWAY} <= list_granted(effects, "uninstall")
    assert list_granted(effects, "delete") == {"pull"}


def test_a_purge_deletes_the_selected_organizations_steps_and_its_clusters_records():
    proposal = plan_removal(deploy(PAIR), "beta")
    deleted = list_granted(list_destroy_effects(proposal), "delete")
    own = {step.id for step in proposal.all_steps if step.organization == "beta"}
    shared = {"west/ingress-controller", GATEWAY, "west/ingress-controller/bevel-gateway-admission", "west/records"}
    assert deleted == own | shared


def test_a_purge_names_the_other_network_that_owns_an_organizations_data():
    model = deploy(PAIR)
    model.change("west", CLAIM, metadata=mark_for("staging"))
    effects = [effect for effect in list_destroy_effects(plan_removal(model)) if effect.action == "delete-data"]
    assert [(effect.subject, effect.owner) for effect in effects if effect.subject] == [
        ("east/alpha-bes", ""),
        ("west/beta-bes", "staging"),
    ]


def list_shared_parts(proposal):
    """Return the subject and the users of each effect on a cluster's shared parts."""
    effects = list_destroy_effects(proposal)
    return [(effect.subject, effect.users) for effect in effects if effect.action == "remove-shared" and effect.subject]


KEPT_FOR_BETA = [("the network's records and shared releases in cluster east", ("organization beta",))]
GATEWAY_GOES = [("the gateway in cluster east", ())]


@pytest.mark.parametrize(
    ("beta", "purge", "expected"),
    [
        ("running", False, KEPT_FOR_BETA),
        ("stopped", False, GATEWAY_GOES),
        ("stopped", True, KEPT_FOR_BETA),
        ("purged", True, GATEWAY_GOES),
        ("forbidden", False, KEPT_FOR_BETA),
    ],
)
def test_a_clusters_shared_parts_stay_while_another_organization_needs_them(beta, purge, expected):
    model = deploy(NEIGHBOURS)
    if beta == "stopped":
        model.uninstall("east", "beta-bes")
    elif beta != "running":
        model.delete_namespace("east", "beta-bes")
    if beta == "forbidden":
        model.forbid("east", "Secret", "beta-bes")
    assert list_shared_parts(plan_removal(model, "alpha", purge=purge)) == expected


def test_only_the_shared_parts_of_the_other_organizations_cluster_stay():
    proposal = plan_removal(deploy(PAIR), "alpha", connected=["east", "west"])
    (effect,) = (effect for effect in list_destroy_effects(proposal) if effect.users)
    assert effect.users == ("organization beta",)
    assert set(effect.steps) == {
        GATEWAY,
        *(f"west/{name}" for name in ("records", "ingress-controller", "address", "dns", "check")),
        "west/ingress-controller/bevel-gateway-admission",
    }


def test_a_gateway_that_another_network_uses_is_shared_and_not_removed():
    proposal = share_with_staging(plan_removal(deploy(PAIR), "beta"), "west", GATEWAY)
    owners = {effect.steps: effect.owner for effect in list_destroy_effects(proposal) if effect.owner}
    assert owners == {(GATEWAY,): "staging", ("west/ingress-controller",): "staging"}
    assert list_shared_parts(proposal) == []


@pytest.mark.parametrize(("purge", "outcome"), [(False, "stopped"), (True, "deleted with its data")])
def test_destroy_warns_once_about_each_organization_that_the_preset_lacks(purge, outcome):
    proposal = deploy(TRIO).plan(PAIR, "destroy", purge=purge)
    effects = decide_removals.warn_about_unlisted_organizations(proposal, proposal.all_steps)
    assert [(effect.kind, effect.reason) for effect in effects] == [
        ("warning", f"gamma is not in the preset, but is also {outcome}")
    ]


def test_a_rollback_keeps_inherited_data_and_earlier_records():
    proposal = deploy(PAIR).plan()
    created = select_steps(proposal, NODE, KEYS)
    effects = decide_removals.list_for_rollback(proposal, created, inherited=[NODE], founded=["east"])
    assert list_granted(effects, "uninstall") == {NODE, KEYS}
    assert list_granted(effects, "delete") == {KEYS, "west/records"}


def test_installed_releases_are_listed_for_the_connected_clusters():
    proposal = plan_removal(deploy(PAIR), "beta")
    installed = decide_removals.list_installed_releases(proposal.running, select_steps(proposal, NODE, "east/gateway"))
    assert {place: len(records) for place, records in installed.items()} == {("west", "beta-bes", "member-beta-1"): 1}


def describe_staying(model):
    proposal = plan_removal(model, "beta")
    return decide_removals.describe_staying_releases(proposal, proposal.all_steps)


def test_only_releases_that_another_tool_installed_are_reported_as_staying():
    model = deploy(PAIR)
    model.delete("west", "Secret", "v1.genesis")
    assert describe_staying(model) == ()
    model.add("west", make_release_record("ingress-controller", "haproxy", None))
    assert describe_staying(model) == (
        "Release ingress-controller/haproxy in west is kept because another tool installed it.",
    )


def test_a_node_without_helm_records_is_managed_by_another_tool():
    model = deploy(PAIR)
    model.delete("west", "Secret", "v1.member-beta-1.v1")
    assert describe_staying(model) == (
        "Another tool manages 1 release in west/beta-bes. bevel-tui does not remove such releases. "
        "Remove the releases with that tool.",
    )


def test_the_objects_that_a_gateway_leaves_behind_show_no_other_tool():
    proposal = plan_removal(deploy(PAIR))
    (node,) = select_steps(proposal, NODE)
    assert decide_removals.find_managing_tool(proposal.running, replace(node, origin="gateways"), ()) is None


@pytest.mark.parametrize(
    ("run", "is_deployed", "is_kept"),
    [
        ("stop", True, True),
        ("stop", False, False),
        ("purge", True, False),
        ("rollback-that-keeps-data", True, True),
        ("rollback", True, False),
    ],
)
def test_a_gateway_whose_address_is_in_the_ledger_stays_as_long_as_that_ledger(run, is_deployed, is_kept):
    proposal = plan_removal(deploy(PAIR), "beta", purge=run == "purge")
    steps = [
        replace(step, domain="192-0-2-1.sslip.io") if step.id == "west/dns" else step for step in proposal.plan.steps
    ]
    proposal = replace(proposal, plan=replace(proposal.plan, steps=tuple(steps)))
    if not is_deployed:
        proposal = replace(proposal, last=replace(proposal.last, record=None))
    if run.startswith("rollback"):
        inherited = [] if run == "rollback" else [NODE]
        effects = decide_removals.list_for_rollback(proposal, select_steps(proposal, GATEWAY), inherited, ())
    else:
        effects = list_destroy_effects(proposal)
    assert (GATEWAY not in list_granted(effects, "uninstall")) is is_kept
