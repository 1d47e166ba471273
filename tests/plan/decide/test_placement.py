"""Which clusters a command acts on after a restore drill, a move, or a mix-up of contexts.

`make_network` takes the contexts of the clusters east and west, which are e and w at first. A drill restores a backup of
the last cluster into the context spare. In a move, spare then replaces w.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial

import pytest

from bevel_tui.operations.watch.cluster_matching import ContextChoice, place_found_network
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.moves.decide_cleanup import decide_cleanup
from bevel_tui.plan.decide.removals.removal_listing import list_removals
from bevel_tui.plan.observed.cluster_identities import MOVES_KEY, Home
from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.observed.placement import Standing, find_standing, select_named_sites, select_sites
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef
from tests.plan.decide.placement_models import (
    OLD_NODES,
    deploy_model,
    make_network,
    model_move,
    model_restore_drill,
    read_site,
)

COMMANDS = {
    "stop": {"name": "destroy"},
    "purge": {"name": "destroy", "purge": True},
    "renew": {"name": "operate"},
    "close": {"close": True},
    "deploy": {},
}


def remove_move_records(model):
    """Remove the list of moves from the records, because version 0.6.0 did not write it."""
    for objects in model.objects.values():
        for ref in objects.keys() & {inventory_ref("pay"), founding_ref("pay")}:
            data = {key: text for key, text in objects[ref]["data"].items() if key != MOVES_KEY}
            objects[ref] = {**objects[ref], "data": data}
    return model


def resolve_name(model, named, reachable, assigned=()):
    """The contexts on which a command would act, or the standings that stop it.

    The user has `named` some contexts on the command line, and the others in the kubeconfig are `reachable`.
    """
    sites, others = ([read_site(model, context) for context in contexts] for contexts in (named, reachable))
    (group,) = select_named_sites(sites, others, assigned) if named else select_sites(others)
    return [each.standing for each in group.outsiders] or {site.context for site in group.sites}


def is_refused(model, network, **command):
    proposal = model.propose(network, **command)
    actions = {refusal.effect.action for refusal in proposal.refusals}
    return "use-cluster" in actions and not model.list_changed_clusters(proposal)


@pytest.mark.parametrize(
    "reachable", [("e", "w"), ("e",), ()], ids=["all-reachable", "one-reachable", "none-reachable"]
)
def test_context_of_a_drill_never_selects_the_live_network(reachable):
    assert resolve_name(model_restore_drill("e", "w"), named=["spare"], reachable=reachable) == [Standing.COPY]


def test_context_of_a_copy_is_refused_even_without_permission_to_read_uids():
    copy, *live = (
        replace(read_site(model_restore_drill("e", "w"), context), uid="") for context in ("spare", "e", "w")
    )
    assert [each.standing for each in select_named_sites([copy], live, ())[0].outsiders] == [Standing.COPY]


@pytest.mark.parametrize("named", [[], ["e"], ["w"]], ids=["none-named", "east-named", "west-named"])
def test_a_drill_does_not_hide_the_live_network(named):
    others = [context for context in ("spare", "e", "w") if context not in named]
    assert resolve_name(model_restore_drill("e", "w"), named=named, reachable=others) == {"e", "w"}


def test_an_assigned_copy_replaces_a_lost_cluster():
    assert resolve_name(model_restore_drill("e", "w"), named=["spare"], reachable=["e"], assigned=["spare"]) == {
        "e",
        "spare",
    }


@pytest.mark.parametrize("command", COMMANDS)
def test_only_deploy_accepts_a_restored_copy(command):
    options = {**COMMANDS[command], "allowed": OLD_NODES}
    assert is_refused(model_restore_drill("e", "w"), make_network("e", "spare"), **options) == (command != "deploy")


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("is_from_old_version", [False, True], ids=["current-records", "records-of-0.6.0"])
def test_no_command_uses_the_old_context_after_a_move(command, is_from_old_version):
    model = remove_move_records(model_move()) if is_from_old_version else model_move()
    with_old_context, with_new_context = make_network("e", "w"), make_network("e", "spare")
    assert is_refused(model, with_old_context, **COMMANDS[command])
    assert model.propose(with_new_context, **COMMANDS[command]).error is None


@pytest.mark.parametrize("is_from_old_version", [False, True], ids=["current-records", "records-of-0.6.0"])
def test_network_name_selects_the_new_cluster_after_a_move(is_from_old_version):
    model = remove_move_records(model_move()) if is_from_old_version else model_move()
    assert (
        resolve_name(model, named=[], reachable=["w", "e", "spare"])
        == resolve_name(model, named=["e"], reachable=["w", "spare"])
        == {"e", "spare"}
    )


def test_old_context_is_retired_after_a_move():
    assert resolve_name(model_move(), named=["w"], reachable=["e", "spare"]) == [Standing.RETIRED]


def test_old_context_is_disputed_after_an_unrecorded_move():
    assert resolve_name(remove_move_records(model_move()), named=["w"], reachable=["e", "spare"]) == [Standing.DISPUTED]


def test_destroy_checks_the_identity_behind_a_context_name():
    model = model_move()
    model.cluster_by_context["spare"] = "w"  # the context now points to the retired cluster
    assert is_refused(model, make_network("e", "spare"), name="destroy", purge=True)


def test_consent_does_not_allow_deploying_to_a_retired_cluster():
    assert is_refused(model_move(), make_network("e", "w"), allowed=("cluster/west",))


def test_consent_selects_a_disputed_cluster_and_retires_the_other():
    model = remove_move_records(model_move())
    assert model.deploy(make_network("e", "w"), allowed=("cluster/west", *OLD_NODES)).error is None
    assert resolve_name(model, named=["spare"], reachable=["e", "w"]) == [Standing.RETIRED]


def test_a_cluster_moves_back_through_a_restore():
    model = model_move()
    model.restore(make_network("e", "spare"), "spare", "w")
    assert model.deploy(make_network("e", "w"), allowed=OLD_NODES).error is None
    assert read_site(model, "e").homes["west"] == Home("w", 2)  # its second move
    assert is_refused(model, make_network("e", "spare"))


def test_a_deployed_drill_cannot_retire_production():
    model = model_move()
    model.objects["e"] = model_restore_drill("e", "w").objects["e"]  # the deployment has reached only the spare cluster
    assert resolve_name(model, named=["w"], reachable=["e", "spare"]) == {"e", "w"}
    assert resolve_name(model, named=["spare"], reachable=["e", "w"]) == resolve_name(
        model, named=[], reachable=["e", "w", "spare"]
    )
    assert resolve_name(model, named=["spare"], reachable=["e", "w"]) == [Standing.UNCONFIRMED]
    assert is_refused(model, make_network("e", "spare"), name="destroy", purge=True)


def test_the_only_cluster_is_retired_only_once_it_records_a_successor():
    model = model_restore_drill("e")
    model.deploy(make_network("spare"), allowed=OLD_NODES).enforce()
    old, new = read_site(model, "e"), read_site(model, "spare")
    assert [find_standing(site, (old, new)).standing for site in (old, new)] == [Standing.MEMBER, Standing.UNCONFIRMED]
    old = replace(old, history=replace(old.history, successor=new.homes["east"]))
    assert [find_standing(site, (old, new)).standing for site in (old, new)] == [Standing.RETIRED, Standing.MEMBER]


def test_context_of_a_forgotten_cluster_does_not_select_the_live_network():
    model = deploy_model("e", "w").copy()
    model.deploy(make_network("e"), forgotten=("west",), allowed=("bank",)).enforce()
    assert resolve_name(model, named=["w"], reachable=["e"]) == [Standing.DROPPED]
    assert resolve_name(model, named=[], reachable=["w", "e"]) == {"e"}


def deploy_production_and_staging():
    model = deploy_model("e", "w").copy()
    model.deploy(make_network("e2", "w2")).enforce()
    return model


def test_two_networks_with_the_same_name_form_separate_groups():
    model = deploy_production_and_staging()
    groups = select_sites([read_site(model, context) for context in ("e", "w2", "w", "e2")])
    assert [{site.context for site in group.sites} for group in groups] == [{"e", "w"}, {"e2", "w2"}]


def test_destroy_refuses_contexts_of_two_networks_with_the_same_name():
    assert is_refused(deploy_production_and_staging(), make_network("e", "w2"), name="destroy")


def read_sites_after_drill():
    return {
        ContextChoice(context): read_site(model_restore_drill("e", "w"), context) for context in ("e", "w", "spare")
    }


def test_watch_ignores_a_restored_copy():
    assert {choice.context for choice in place_found_network(read_sites_after_drill(), ()).sites} == {"e", "w"}


def test_watch_reports_a_conflict_if_the_context_of_a_copy_is_named():
    placement = place_found_network(read_sites_after_drill(), {ContextChoice("spare")})
    assert not placement.sites and placement.conflict.code is Code.DESTRUCTIVE


def test_destroy_lists_each_cluster_with_its_context():
    model, network = deploy_model("e", "w"), make_network("e", "w")
    assert [notice.text for notice in list_removals(model.propose(network, "destroy"))] == [
        "To delete in east (context e): the nodes of mint; the gateway.",
        "To delete in west (context w): the nodes of bank; the gateway.",
    ]


def test_purge_also_lists_data_keys_and_namespaces():
    model, network = deploy_model("e", "w"), make_network("e", "w")
    assert list_removals(model.propose(network, "destroy", purge=True))[1].text == (
        "To delete in west (context w): the nodes of bank; the ledger data and keys of bank; the gateway; "
        "namespaces bank-bes and ingress-controller."
    )


# ---------------------------------------------------------------- cleanup


def clean_up(model, network, context, reachable=("e", "w", "spare")):
    model.responding = reachable
    model.delete_objects(context, lambda ref: ref.kind in {"StatefulSet", "PersistentVolumeClaim"})
    rule = partial(decide_cleanup, network, Command("destroy", purge=True))
    return model.evaluate(rule, network, {"west": ObservedCluster(context)}).proposal


def add_object(model, ref, **content):
    metadata = {"name": ref.name, "namespace": ref.namespace}
    model.objects_in("w")[ref] = {"apiVersion": ref.api_version, "kind": ref.kind, "metadata": metadata, **content}


@pytest.mark.parametrize("reachable", [("e", "w", "spare"), ()], ids=["all-reachable", "none-reachable"])
def test_cleanup_accepts_a_restored_copy(reachable):
    model = model_restore_drill("e", "w")
    assert model.list_changed_clusters(clean_up(model, make_network("e", "spare"), "spare", reachable)) == {"west"}


@pytest.mark.parametrize("reachable", [("e", "w", "spare"), ()], ids=["all-reachable", "none-reachable"])
def test_cleanup_refuses_a_live_cluster(reachable):
    model = model_restore_drill("e", "w")
    with pytest.raises(BevelError) as refusal:
        clean_up(model, make_network("e", "w"), "w", reachable)
    assert refusal.value.code is Code.DESTRUCTIVE


@pytest.mark.parametrize(("dns", "keeps_gateway"), [("manual", False), ("external-dns", True)])
def test_cleanup_keeps_the_gateway_only_if_external_dns_owns_its_records(dns, keeps_gateway):
    network = make_network("e", "w", dns=dns)
    model = model_move(dns=dns)
    proposal = clean_up(model, network, "w")
    assert {step.namespace for step in proposal.removed} == {
        "bank-bes",
        *(() if keeps_gateway else ["ingress-controller"]),
    }
    assert not any(step.kind == "dns" for step in proposal.plan.steps)


def test_cleanup_refuses_while_external_dns_watches_the_routes():
    model = model_move()
    container = {
        "name": "dns",
        "image": "registry.k8s.io/external-dns/external-dns:v0.21.0",
        "args": ["--source=ingress"],
    }
    add_object(
        model,
        ObjectRef("apps/v1", "Deployment", "dns", "dns"),
        spec={"template": {"spec": {"containers": [container]}}},
    )
    with pytest.raises(BevelError, match="external-dns dns/dns would delete the DNS records"):
        clean_up(model, make_network("e", "w"), "w")


@pytest.mark.parametrize(("policy", "is_deleted"), [("Retain", True), ("Delete", False)])
def test_cleanup_deletes_a_namespace_only_if_its_volume_snapshots_are_retained(policy, is_deleted):
    model, api = model_move(), "snapshot.storage.k8s.io/v1"
    add_object(
        model, ObjectRef(api, "VolumeSnapshot", "night", "bank-bes"), status={"boundVolumeSnapshotContentName": "c"}
    )
    add_object(model, ObjectRef(api, "VolumeSnapshotContent", "c"), spec={"deletionPolicy": policy})
    removed = clean_up(model, make_network("e", "w"), "w").removed
    assert any(step.kind == "namespace" and step.namespace == "bank-bes" for step in removed) == is_deleted
