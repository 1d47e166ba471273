"""Which clusters a network has moved out of, and whether a deployment still carries out a part of that move.

The rules about duplicate nodes and older volumes only look at what is found here.
"""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

import pytest

from bevel_tui.plan.decide.moves.replaced_clusters import SourceCluster, find_moves, select_other_sites
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.cluster_identities import MOVED_TO, Home, format_successor
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.site_search import TIMEOUT_SECONDS, SearchedSite, SiteSearch
from bevel_tui.plan.observed.stored_records import StoredHistory
from bevel_tui.records.labels import RESTORED
from bevel_tui.records.steps import Expected, ObjectRef
from tests.plan.decide.moves.editable_model import CLAIM, DENIED, find_release, make_object
from tests.plan.decide.moves.move_stages import (
    MEMBER,
    MEMBER_CLAIM,
    after_drill,
    after_move,
    after_recovery,
    after_restore,
    after_second_restore,
    before_move,
    plan_in,
)

BACKUP_TIME = {RESTORED: "2027-01-01T00:00:00Z"}


class MoveOutline(NamedTuple):
    """A `Move` of cluster west, with contexts in place of clusters and names in place of releases."""

    old: tuple = ("old",)
    unmarked: tuple = ()
    arriving: tuple = ()
    is_adoption: bool = False
    has_silent_source: bool = False
    identity: str = "new"


FINISHED = MoveOutline()
ADOPTION = MoveOutline(unmarked=("old",), arriving=("member-bank-1",), is_adoption=True)
BLIND_ADOPTION = ADOPTION._replace(old=(), unmarked=(), has_silent_source=True)


def outline_move(proposal):
    (move,) = find_moves(proposal)
    assert move.cluster == "west"
    return MoveOutline(
        old=tuple(old.site.context for old in move.old_clusters),
        unmarked=tuple(old.site.context for old in move.unmarked),
        arriving=tuple(step.release for step in move.arriving),
        is_adoption=move.is_adoption,
        has_silent_source=move.has_silent_source,
        identity=move.identity,
    )


def list_searches(proposal):
    return [question for question in proposal.running.answers if isinstance(question, SiteSearch)]


def forget_origins(model, context="new"):
    """Leave the keys as a version that recorded no origins has restored them."""
    model.change(context, "Secret", metadata={"annotations": {}})


def make_site(context, uid="", server="", history=None, kubeconfig=None):
    return NetworkSite("pay", context, uid, history or StoredHistory(), kubeconfig, server)


@pytest.mark.parametrize(
    ("source", "site", "is_at"),
    [
        pytest.param(SourceCluster("a", "old"), make_site("renamed", "a"), True, id="same-uid"),
        pytest.param(SourceCluster("a", "old"), make_site("old", "b"), False, id="repointed-context"),
        pytest.param(SourceCluster("", "old"), make_site("old", "b"), True, id="no-recorded-uid"),
        pytest.param(SourceCluster("a", "old"), make_site("old"), True, id="unreadable-uid"),
        pytest.param(SourceCluster("a", "old"), make_site("other", server="https://a"), False, id="other-context"),
        pytest.param(SourceCluster("https://a", ""), make_site("other", server="https://a"), True, id="same-server"),
        pytest.param(SourceCluster("", "old"), make_site("other"), False, id="nothing-known"),
    ],
)
def test_a_source_is_recognized_by_its_uid_before_its_context(source, site, is_at):
    assert source.is_at(site) is is_at


def select_contexts(own, *results):
    results = [each if isinstance(each, SearchedSite) else SearchedSite(each) for each in results]
    return [result.site.context for result in select_other_sites(results, own)]


@pytest.mark.parametrize(
    ("own_uid", "other", "is_other"),
    [
        pytest.param("a", make_site("other", "a", "https://b"), False, id="same-uid-at-another-url"),
        pytest.param("a", make_site("other", "b", "https://a"), True, id="another-uid-at-the-same-url"),
        pytest.param("a", make_site("other", "", "https://a"), False, id="its-uid-is-hidden"),
        pytest.param("", make_site("other", "a", "https://a"), False, id="our-uid-is-hidden"),
        pytest.param("", make_site("other", "", "https://b"), True, id="another-url"),
        pytest.param("", make_site("other"), True, id="no-url"),
    ],
)
def test_other_contexts_for_the_own_cluster_are_left_out(own_uid, other, is_other):
    own = make_site("own", own_uid)
    assert select_contexts(own, other, replace(own, server="https://a")) == (["other"] if is_other else [])


def test_clusters_without_urls_are_not_taken_for_the_same_one():
    assert select_contexts(make_site("own"), make_site("first"), make_site("second")) == ["first", "second"]


def test_without_uids_a_cluster_at_another_url_is_recognized_by_its_records():
    model = before_move()
    west, east = (model.search("pay", context).site.history for context in ("old", "east"))
    alias = make_site("alias", server="https://b", history=west)
    neighbour = make_site("east", server="https://c", history=east)
    assert select_contexts(make_site("own", history=west), alias, neighbour) == ["east"]


@pytest.mark.parametrize(
    ("first", "second"),
    [
        pytest.param(make_site("viewer", "b", "https://1"), make_site("admin", "b", "https://2"), id="same-uid"),
        pytest.param(make_site("viewer", "", "https://1"), make_site("admin", "", "https://1"), id="same-url"),
    ],
)
def test_a_cluster_is_searched_once_through_a_context_that_can_read_it(first, second):
    assert select_contexts(make_site("own", "a"), SearchedSite(first, DENIED), second) == ["admin"]


@pytest.mark.parametrize("hidden", [(), ("old",)], ids=["with-uid", "without-uid"])
def test_a_network_that_never_moved_searches_no_other_context(hidden):
    model = before_move()
    model.hide_uid(*hidden)
    proposal = plan_in(model, "old")
    assert find_moves(proposal) == []
    assert list_searches(proposal) == []


def test_a_restore_in_place_is_no_move():
    model = before_move()
    backups = model.back_up()
    model.delete_objects("old", lambda ref: True)
    model.restore_backups(backups, "old")
    assert find_moves(plan_in(model, "old")) == []


def test_without_a_uid_a_restore_in_place_may_be_a_move():
    model = before_move()
    model.annotate_records("old", BACKUP_TIME)
    model.hide_uid("old")
    assert outline_move(plan_in(model, "old")) == ADOPTION._replace(old=(), unmarked=(), identity="https://old")


@pytest.mark.parametrize(
    ("stage", "command", "expected"),
    [
        pytest.param(after_restore, "deploy", ADOPTION, id="first-deployment"),
        pytest.param(after_restore, "check", FINISHED, id="a-check-adopts-nothing"),
        pytest.param(after_move, "deploy", FINISHED, id="later-deployment"),
        pytest.param(after_recovery, "deploy", FINISHED._replace(unmarked=("old",)), id="lost-cluster-is-back"),
    ],
)
def test_only_the_first_deployment_adopts_the_new_cluster(stage, command, expected):
    assert outline_move(plan_in(stage(), name=command)) == expected


@pytest.mark.parametrize(
    ("stage", "has_volume", "is_in_progress"),
    [(after_restore, True, True), (after_move, False, True), (after_move, True, False)],
    ids=["adoption", "a-node-has-yet-to-start", "finished"],
)
def test_only_a_move_in_progress_waits_long_for_the_old_cluster(stage, has_volume, is_in_progress):
    model = stage()
    if not has_volume:
        model.uninstall("new")
        model.delete("new", CLAIM)
    proposal = plan_in(model)
    (move,) = find_moves(proposal)
    timeout = TIMEOUT_SECONDS if is_in_progress else 3.0
    assert move.is_in_progress is is_in_progress
    assert list_searches(proposal) == [SiteSearch("pay", (), timeout)]
    assert [(old.name, old.namespaces, old.timeout) for old in move.old_clusters] == [("west", ("bank-bes",), timeout)]


def test_an_adoption_is_in_progress_even_if_it_starts_no_node():
    proposal = plan_in(after_restore())
    proposal = replace(proposal, plan=replace(proposal.plan, steps=()))
    (move,) = find_moves(proposal)
    assert (move.arriving, move.is_in_progress, move.old_clusters[0].timeout) == ((), True, TIMEOUT_SECONDS)


def test_the_search_includes_the_kubeconfig_that_the_cluster_had_before():
    proposal = plan_in(after_restore())
    record = proposal.last.record
    clusters = tuple(one.model_copy(update={"kubeconfig": f"/{one.name}.yaml"}) for one in record.applied.clusters)
    record = replace(record, applied=record.applied.model_copy(update={"clusters": clusters}))
    find_moves(replace(proposal, last=replace(proposal.last, record=record)))
    assert [search.kubeconfigs for search in list_searches(proposal)] == [("/west.yaml",)]


def test_a_move_covers_only_this_operators_organizations():
    proposal = plan_in(after_restore("whole-besu"), selected=["mint"])
    (move,) = find_moves(proposal)
    assert [step.release for step in move.arriving] == ["validator-1"]
    assert [old.namespaces for old in move.old_clusters] == [("mint-bes",)]


def test_an_adoption_checks_nodes_that_were_started_by_hand():
    model = after_restore()
    model.add("new", make_object("StatefulSet", "bank-bes", MEMBER))
    assert outline_move(plan_in(model)) == ADOPTION


@pytest.mark.parametrize(
    ("objects", "has_started"),
    [
        pytest.param([], False, id="nothing"),
        pytest.param([make_object("StatefulSet", "bank-bes", MEMBER)], True, id="scaled-up"),
        pytest.param([make_object("StatefulSet", "bank-bes", MEMBER, spec={"replicas": 0})], False, id="scaled-down"),
        pytest.param([make_object("StatefulSet", "bank-bes", "db")], False, id="another-workload"),
        pytest.param([make_object(CLAIM, "bank-bes", MEMBER_CLAIM)], True, id="used-volume"),
        pytest.param([make_object(CLAIM, "bank-bes", MEMBER_CLAIM, {"annotations": BACKUP_TIME})], False, id="copy"),
        pytest.param([make_object(CLAIM, "bank-bes", "scratch")], False, id="another-volume"),
    ],
)
def test_after_the_adoption_a_node_is_arriving_until_it_has_started(objects, has_started):
    model = after_move()
    model.uninstall("new")
    model.delete("new", CLAIM)
    model.add("new", *objects)
    assert outline_move(plan_in(model)) == FINISHED._replace(arriving=() if has_started else ("member-bank-1",))


def test_a_node_that_an_edit_adds_after_the_move_is_not_arriving():
    model = after_move()
    model.uninstall("new")
    model.delete("new", CLAIM)
    proposal = plan_in(model)
    earlier = tuple(step for step in proposal.former_steps if step.id != "west/bank-bes/member-bank-1")
    assert outline_move(replace(proposal, last=replace(proposal.last, steps=earlier))) == FINISHED


@pytest.mark.parametrize("has_origins", [True, False], ids=["keys-with-origins", "only-records"])
def test_the_source_is_silent_if_no_context_leads_to_it(has_origins):
    model = after_restore()
    model.responding = ("east", "new", "third")
    if not has_origins:
        forget_origins(model)
    assert outline_move(plan_in(model)) == BLIND_ADOPTION


def test_an_emptied_source_is_found_and_needs_no_mark():
    model = after_restore()
    model.delete_objects("old", lambda ref: True)
    assert outline_move(plan_in(model)) == ADOPTION._replace(unmarked=())


def test_a_source_that_now_runs_another_ledger_is_found_but_not_replaced():
    model = after_restore()
    model.install_namesake("old", "old")
    assert outline_move(plan_in(model)) == ADOPTION._replace(old=(), unmarked=())


def test_a_namesake_without_a_uid_in_the_sources_context_is_not_the_source():
    model = after_restore()
    model.install_namesake("old", "old")
    model.hide_uid("old")
    assert outline_move(plan_in(model)) == BLIND_ADOPTION


def test_a_namesake_in_another_context_is_not_replaced():
    model = after_restore()
    model.install_namesake("third", "old")
    assert outline_move(plan_in(model)) == ADOPTION


def test_another_copy_of_the_backup_is_not_replaced():
    model = after_restore()
    model.objects["third"] = dict(model.objects["new"])
    assert outline_move(plan_in(model)) == ADOPTION


def test_a_source_that_cannot_be_read_is_found_by_the_context_in_the_records():
    model = after_restore()
    forget_origins(model)
    model.hide_uid("old")
    model.failures["old", "ConfigMap"] = DENIED
    assert outline_move(plan_in(model)) == ADOPTION._replace(unmarked=())


def test_a_source_that_cannot_be_read_is_found_by_its_uid_under_another_context():
    model = after_restore()
    forget_origins(model)
    model.cluster_by_context["renamed"] = "old"
    model.responding = ("east", "new", "renamed")
    model.failures["old", "ConfigMap"] = DENIED
    assert outline_move(plan_in(model)) == ADOPTION._replace(old=("renamed",), unmarked=())


def test_records_without_uids_name_the_source_by_its_context():
    model = after_restore("whole-besu")
    forget_origins(model)
    model.record_homes("new")
    model.responding = ("new",)
    assert outline_move(plan_in(model)) == BLIND_ADOPTION._replace(arriving=("validator-1", "member-bank-1"))


def test_a_deployed_cluster_with_the_same_keys_stands_in_for_an_unknown_source():
    model = after_restore()
    model.objects["third"] = model.objects.pop("old")
    model.responding = ("east", "new", "third")
    assert outline_move(plan_in(model)) == ADOPTION._replace(old=("third",), unmarked=("third",))


def test_after_a_move_the_source_is_found_by_its_mark_alone():
    model = after_move()
    forget_origins(model)
    model.rewrite_records("old", {fingerprints.KEY: None})
    assert outline_move(plan_in(model)) == FINISHED
    model.annotate_records("old", {MOVED_TO: format_successor(Home("elsewhere", 1))})
    assert outline_move(plan_in(model)) == FINISHED._replace(old=())


def test_after_a_move_the_source_is_found_by_the_origins_of_the_keys_alone():
    model = after_move()
    model.delete_records("old")
    for context in ("east", "new"):
        model.record_homes(context, east=Home("east"), west=Home("new"))
    assert outline_move(plan_in(model)) == FINISHED


@pytest.mark.parametrize(("moves", "old"), [(0, ("old",)), (1, ())], ids=["older", "as-recent"])
def test_an_unmarked_cluster_with_the_same_keys_is_replaced_if_its_records_are_older(moves, old):
    model = after_recovery()
    forget_origins(model)
    model.record_homes("old", east=Home("east"), west=Home("old", moves))
    assert outline_move(plan_in(model)) == FINISHED._replace(old=old, unmarked=old)


def test_the_most_recent_old_cluster_comes_first_and_alone_gets_a_mark():
    expected = ADOPTION._replace(old=("new", "old"), unmarked=("new",), identity="third")
    assert outline_move(plan_in(after_second_restore(), "third")) == expected


def test_a_retired_cluster_does_not_stand_in_for_its_silent_successor():
    model = after_second_restore()
    model.responding = ("east", "old", "third")
    assert outline_move(plan_in(model, "third")) == BLIND_ADOPTION._replace(old=("old",), identity="third")


def test_a_retired_source_without_a_uid_is_not_silent():
    model = after_move()
    model.hide_uid("old")
    assert outline_move(plan_in(model)) == FINISHED


@pytest.mark.parametrize("command", ["deploy", "check"])
def test_a_deployed_drill_is_adopted_again_if_no_other_cluster_confirms_the_move(command):
    expected = FINISHED._replace(unmarked=("old",))
    if command == "deploy":
        expected = expected._replace(is_adoption=True, arriving=("validator-1", "member-bank-1"))
    assert outline_move(plan_in(after_recovery("whole-besu"), name=command)) == expected


def test_a_cluster_whose_records_have_no_uids_marks_the_source_of_its_keys():
    model = after_recovery("whole-besu")
    for context in ("old", "new"):
        model.record_homes(context)
    assert outline_move(plan_in(model, name="check")) == FINISHED._replace(unmarked=("old",))


@pytest.mark.parametrize(
    ("responding", "old"),
    [(("old", "new", "third", "east"), ("new",)), (("old", "third", "east"), ())],
    ids=["hidden-cluster", "only-identified-clusters"],
)
def test_when_moving_back_any_cluster_that_hides_its_identity_may_be_the_successor(responding, old):
    model = after_move("whole-besu")
    model.annotate_records("old", BACKUP_TIME)
    model.responding = responding
    model.hide_uid("new", "east")
    model.failures["new", "ConfigMap"] = model.failures["third", "ConfigMap"] = DENIED
    move = outline_move(plan_in(model, "old"))
    assert (move.old, move.has_silent_source) == (old, not old)


def test_when_moving_back_a_known_successor_rules_out_clusters_that_hide_their_identity():
    model = after_move("whole-besu")
    model.annotate_records("old", BACKUP_TIME)
    model.hide_uid("third")
    model.failures["third", "ConfigMap"] = DENIED
    assert outline_move(plan_in(model, "old")).old == ("new",)


@pytest.mark.parametrize("is_moving_back", [False, True], ids=["first-move", "moving-back"])
def test_a_cluster_that_hides_its_identity_is_not_suspected_if_the_sources_context_is_known(is_moving_back):
    model = after_move() if is_moving_back else after_drill()
    context = "old" if is_moving_back else "new"
    model.annotate_records(context, BACKUP_TIME)
    model.responding = ("east", context, "third")
    model.hide_uid("third")
    model.failures["third", "ConfigMap"] = DENIED
    assert outline_move(plan_in(model, context)) == BLIND_ADOPTION._replace(identity=context)


def test_a_release_that_renders_its_own_claim_has_started_if_its_organization_has_used_any_volume():
    model = after_move()
    model.uninstall("new")
    model.add("new", make_object(CLAIM, "bank-bes", "other"))
    model.change("new", CLAIM, MEMBER_CLAIM, metadata={"annotations": BACKUP_TIME})
    proposal = plan_in(model)
    node = find_release(proposal.plan.steps, "member-bank-1")
    node = replace(node, expects=(*node.expects, Expected(ObjectRef("v1", CLAIM, "files", "bank-bes"))))
    assert outline_move(replace(proposal, plan=replace(proposal.plan, steps=(node,)))) == FINISHED
