"""Which clusters a command acts on after a restore drill, a move, or a mix-up of contexts."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

import pytest

from bevel_tui.operations.watch.cluster_matching import ContextChoice, place_found_network
from bevel_tui.plan.decide.moves.decide_cleanup import decide_cleanup
from bevel_tui.plan.decide.proposal import Command
from bevel_tui.plan.decide.removals.removal_listing import list_removals
from bevel_tui.plan.observed.cluster_identities import MOVES_KEY, Home
from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.observed.placement import Standing, find_standing, select_named_sites, select_sites
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef
from tests.plan.decide.placement_worlds import deploy_world, drill, make_network, move, read_site

COMMANDS = {
    "stop": {"name": "destroy"},
    "purge": {"name": "destroy", "purge": True},
    "renew": {"name": "operate"},
    "close": {"close": True},
    "deploy": {},
}


def remove_move_records(world):
    """Remove the list of moves from the records, because version 0.6.0 did not write it."""
    for objects in world.objects.values():
        for ref in objects.keys() & {inventory_ref("pay"), founding_ref("pay")}:
            data = {key: text for key, text in objects[ref]["data"].items() if key != MOVES_KEY}
            objects[ref] = {**objects[ref], "data": data}
    return world


def resolve_name(world, named, reachable, assigned=()):
    """The contexts on which a command would act, or the standings that stop it."""
    sites, others = ([read_site(world, context) for context in contexts] for contexts in (named, reachable))
    (group,) = select_named_sites(sites, others, assigned) if named else select_sites(others)
    return [each.standing for each in group.outsiders] or {site.context for site in group.sites}


def is_refused(world, network, **command):
    proposal = world.propose(network, **command)
    actions = {refusal.effect.action for refusal in proposal.refusals}
    return "use-cluster" in actions and not world.list_changed_clusters(proposal)


@pytest.mark.parametrize(
    "reachable", [("e", "w"), ("e",), ()], ids=["all-reachable", "one-reachable", "none-reachable"]
)
def test_context_of_a_drill_never_selects_the_live_network(reachable):
    assert resolve_name(drill("e", "w"), ["spare"], reachable) == [Standing.COPY]


def test_context_of_a_copy_is_refused_even_without_permission_to_read_uids():
    copy, *live = (replace(read_site(drill("e", "w"), context), uid="") for context in ("spare", "e", "w"))
    assert [each.standing for each in select_named_sites([copy], live, ())[0].outsiders] == [Standing.COPY]


@pytest.mark.parametrize("named", [[], ["e"], ["w"]], ids=["none-named", "east-named", "west-named"])
def test_a_drill_does_not_hide_the_live_network(named):
    others = [context for context in ("spare", "e", "w") if context not in named]
    assert resolve_name(drill("e", "w"), named, others) == {"e", "w"}


def test_an_assigned_copy_replaces_a_lost_cluster():
    assert resolve_name(drill("e", "w"), ["spare"], ["e"], assigned=["spare"]) == {"e", "spare"}


@pytest.mark.parametrize("command", COMMANDS)
def test_only_deploy_accepts_a_restored_copy(command):
    assert is_refused(drill("e", "w"), make_network("e", "spare"), **COMMANDS[command]) == (command != "deploy")


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("is_from_old_version", [False, True], ids=["current-records", "records-of-0.6.0"])
def test_no_command_uses_the_old_context_after_a_move(command, is_from_old_version):
    world = remove_move_records(move()) if is_from_old_version else move()
    assert is_refused(world, make_network("e", "w"), **COMMANDS[command])
    assert world.propose(make_network("e", "spare"), **COMMANDS[command]).error is None


@pytest.mark.parametrize("is_from_old_version", [False, True], ids=["current-records", "records-of-0.6.0"])
def test_network_name_selects_the_new_cluster_after_a_move(is_from_old_version):
    world = remove_move_records(move()) if is_from_old_version else move()
    assert resolve_name(world, [], ["w", "e", "spare"]) == resolve_name(world, ["e"], ["w", "spare"]) == {"e", "spare"}


def test_old_context_is_retired_after_a_move():
    assert resolve_name(move(), ["w"], ["e", "spare"]) == [Standing.RETIRED]


def test_old_context_is_disputed_after_an_unrecorded_move():
    assert resolve_name(remove_move_records(move()), ["w"], ["e", "spare"]) == [Standing.DISPUTED]


def test_destroy_checks_the_identity_behind_a_context_name():
    world = move()
    world.ways["spare"] = "w"
    assert is_refused(world, make_network("e", "spare"), name="destroy", purge=True)


def test_consent_does_not_allow_deploying_to_a_retired_cluster():
    assert is_refused(move(), make_network("e", "w"), allowed=("cluster/west",))


def test_consent_selects_a_disputed_cluster_and_retires_the_other():
    world = remove_move_records(move())
    assert world.deploy(make_network("e", "w"), allowed=("cluster/west",)).error is None
    assert resolve_name(world, ["spare"], ["e", "w"]) == [Standing.RETIRED]


def test_a_cluster_moves_back_through_a_restore():
    world = move()
    world.restore(make_network("e", "spare"), "spare", "w")
    assert world.deploy(make_network("e", "w")).error is None
    assert read_site(world, "e").homes["west"] == Home("w", 2)
    assert is_refused(world, make_network("e", "spare"))


def test_a_deployed_drill_cannot_retire_production():
    world = move()
    world.objects["e"] = drill("e", "w").objects["e"]  # the deployment has reached only the spare cluster
    assert resolve_name(world, ["w"], ["e", "spare"]) == {"e", "w"}
    assert resolve_name(world, ["spare"], ["e", "w"]) == resolve_name(world, [], ["e", "w", "spare"])
    assert resolve_name(world, ["spare"], ["e", "w"]) == [Standing.UNCONFIRMED]
    assert is_refused(world, make_network("e", "spare"), name="destroy", purge=True)


def test_the_only_cluster_is_retired_only_once_it_records_a_successor():
    world = drill("e")
    world.deploy(make_network("spare")).enforce()
    old, new = read_site(world, "e"), read_site(world, "spare")
    assert [find_standing(site, (old, new)).standing for site in (old, new)] == [Standing.MEMBER, Standing.UNCONFIRMED]
    old = replace(old, history=replace(old.history, successor=new.homes["east"]))
    assert [find_standing(site, (old, new)).standing for site in (old, new)] == [Standing.RETIRED, Standing.MEMBER]


def test_context_of_a_forgotten_cluster_does_not_select_the_live_network():
    world = deploy_world("e", "w").copy()
    world.deploy(make_network("e"), forgotten=("west",), allowed=("bank",)).enforce()
    assert resolve_name(world, ["w"], ["e"]) == [Standing.DROPPED]
    assert resolve_name(world, [], ["w", "e"]) == {"e"}


def deploy_production_and_staging():
    world = deploy_world("e", "w").copy()
    world.deploy(make_network("e2", "w2")).enforce()
    return world


def test_two_networks_with_the_same_name_form_separate_groups():
    world = deploy_production_and_staging()
    groups = select_sites([read_site(world, context) for context in ("e", "w2", "w", "e2")])
    assert [{site.context for site in group.sites} for group in groups] == [{"e", "w"}, {"e2", "w2"}]


def test_destroy_refuses_contexts_of_two_networks_with_the_same_name():
    assert is_refused(deploy_production_and_staging(), make_network("e", "w2"), name="destroy")


def read_sites_after_drill():
    return {ContextChoice(context): read_site(drill("e", "w"), context) for context in ("e", "w", "spare")}


def test_watch_ignores_a_restored_copy():
    assert {choice.context for choice in place_found_network(read_sites_after_drill(), ()).sites} == {"e", "w"}


def test_watch_reports_a_conflict_if_the_context_of_a_copy_is_named():
    placement = place_found_network(read_sites_after_drill(), {ContextChoice("spare")})
    assert not placement.sites and placement.conflict.code is Code.DESTRUCTIVE


def test_destroy_lists_each_cluster_with_its_context():
    world, network = deploy_world("e", "w"), make_network("e", "w")
    assert [notice.text for notice in list_removals(world.propose(network, "destroy"))] == [
        "To delete in east (context e): the nodes of mint; the gateway.",
        "To delete in west (context w): the nodes of bank; the gateway.",
    ]


def test_purge_also_lists_data_keys_and_namespaces():
    world, network = deploy_world("e", "w"), make_network("e", "w")
    assert list_removals(world.propose(network, "destroy", purge=True))[1].text == (
        "To delete in west (context w): the nodes of bank; the ledger data and keys of bank; the gateway; "
        "namespaces bank-bes and ingress-controller."
    )


# ---------------------------------------------------------------- cleanup


def clean_up(world, network, context, reachable=("e", "w", "spare")):
    world.responding = reachable
    world.forget(context, lambda ref: ref.kind in {"StatefulSet", "PersistentVolumeClaim"})
    rule = partial(decide_cleanup, network, Command("destroy", purge=True))
    return world.evaluate(rule, network, {"west": ObservedCluster(context)}).proposal


def add_object(world, ref, **content):
    metadata = {"name": ref.name, "namespace": ref.namespace}
    world.reach("w")[ref] = {"apiVersion": ref.api_version, "kind": ref.kind, "metadata": metadata, **content}


@pytest.mark.parametrize("reachable", [("e", "w", "spare"), ()], ids=["all-reachable", "none-reachable"])
def test_cleanup_accepts_a_restored_copy(reachable):
    world = drill("e", "w")
    assert world.list_changed_clusters(clean_up(world, make_network("e", "spare"), "spare", reachable)) == {"west"}


@pytest.mark.parametrize("reachable", [("e", "w", "spare"), ()], ids=["all-reachable", "none-reachable"])
def test_cleanup_refuses_a_live_cluster(reachable):
    world = drill("e", "w")
    with pytest.raises(BevelError) as refusal:
        clean_up(world, make_network("e", "w"), "w", reachable)
    assert refusal.value.code is Code.DESTRUCTIVE


@pytest.mark.parametrize(("dns", "keeps_gateway"), [("manual", False), ("external-dns", True)])
def test_cleanup_keeps_the_gateway_only_if_external_dns_owns_its_records(dns, keeps_gateway):
    network = make_network("e", "w", dns=dns)
    world = move(dns=dns)
    proposal = clean_up(world, network, "w")
    assert {step.namespace for step in proposal.removed} == {
        "bank-bes",
        *(() if keeps_gateway else ["ingress-controller"]),
    }
    assert not any(step.kind == "dns" for step in proposal.plan.steps)


def test_cleanup_refuses_while_external_dns_watches_the_routes():
    world = move()
    container = {
        "name": "dns",
        "image": "registry.k8s.io/external-dns/external-dns:v0.21.0",
        "args": ["--source=ingress"],
    }
    add_object(
        world,
        ObjectRef("apps/v1", "Deployment", "dns", "dns"),
        spec={"template": {"spec": {"containers": [container]}}},
    )
    with pytest.raises(BevelError, match="external-dns dns/dns would delete the DNS records"):
        clean_up(world, make_network("e", "w"), "w")


@pytest.mark.parametrize(("policy", "is_deleted"), [("Retain", True), ("Delete", False)])
def test_cleanup_deletes_a_namespace_only_if_its_volume_snapshots_are_retained(policy, is_deleted):
    world, api = move(), "snapshot.storage.k8s.io/v1"
    add_object(
        world, ObjectRef(api, "VolumeSnapshot", "night", "bank-bes"), status={"boundVolumeSnapshotContentName": "c"}
    )
    add_object(world, ObjectRef(api, "VolumeSnapshotContent", "c"), spec={"deletionPolicy": policy})
    removed = clean_up(world, make_network("e", "w"), "w").removed
    assert any(step.kind == "namespace" and step.namespace == "bank-bes" for step in removed) == is_deleted
