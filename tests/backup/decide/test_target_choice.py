"""Which cluster a restore chooses from the records in the kubeconfig's contexts, if the user names none."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.restore_target import TargetChoice, decide_target
from bevel_tui.plan.observed import cluster_identities, fingerprints
from bevel_tui.plan.observed.cluster_identities import Home, format_homes
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.stored_records import NETWORK_KEY, StoredHistory
from tests.backup.backup_model import EARLIER, INVENTORY, deploy, edit_saved_records, mark_as_retired

ORIGINAL, MOVED = Home("west"), Home("spare", 1)
NO_UIDS = {cluster_identities.KEY: None}
NO_FINGERPRINTS = {fingerprints.KEY: None}
OWN_CONTEXT, NOT_FOUND = TargetChoice(), TargetChoice(obstacle="not-found")


def make_site(uid, west=ORIGINAL, *, role="west", context=None, ledger="production", changes=None, **history):
    """Return the cluster `uid` with the records of cluster `role`, which say that cluster west is `west`."""
    model = deploy("apart", ledger)
    model.edit_records(role, format_homes({"east": Home("east"), "west": west}) | (changes or {}))
    return NetworkSite("pay", context or uid, uid, replace(model.look(role).records_in("west"), **history))


def make_east(west=ORIGINAL, **options):
    return make_site("east", west, role="east", **options)


def make_empty(uid, context="west", **options):
    return NetworkSite("pay", context, uid, StoredHistory(), **options)


def choose(default, *found, backup=None):
    return decide_target(backup or deploy("apart").back_up(), default, found)


def test_a_network_that_has_not_moved_is_restored_in_place():
    west = make_site("west")
    assert choose(west, make_east(), west) == OWN_CONTEXT


@pytest.mark.parametrize("default", [None, make_empty("rebuilt")], ids=["unreadable", "rebuilt"])
def test_the_own_context_stays_if_the_original_is_nowhere(default):
    assert choose(default, make_east()) == OWN_CONTEXT


@pytest.mark.parametrize("has_default", [True, False])
def test_a_replacement_that_another_cluster_confirms_is_chosen(has_default):
    spare = make_site("spare", MOVED)
    assert choose(make_site("west") if has_default else None, make_east(MOVED), spare) == TargetChoice(live=spare)


def test_a_replacement_in_the_own_context_needs_no_choice():
    assert choose(make_site("spare", MOVED, context="west"), make_east(MOVED)) == OWN_CONTEXT


def test_a_replacement_that_no_context_reaches_is_an_obstacle():
    assert choose(make_site("west"), make_east(MOVED)) == NOT_FOUND


def test_the_mark_in_the_retired_cluster_confirms_its_replacement():
    spare = make_site("spare", MOVED)
    assert choose(make_site("west", successor=MOVED), spare) == TargetChoice(live=spare)


def test_the_mark_in_the_backup_confirms_the_replacement():
    spare = make_site("spare", MOVED)
    assert choose(None, spare, backup=mark_as_retired(deploy("apart").back_up(), MOVED)) == TargetChoice(live=spare)


def test_a_mark_can_name_the_replacement_by_its_url():
    spare = make_empty("spare", "spare", server="https://spare.test")
    assert choose(make_site("west", successor=Home(spare.server, 1)), spare) == TargetChoice(live=spare)


def test_the_move_of_another_cluster_is_ignored():
    assert choose(make_site("west"), make_east(successor=MOVED)) == OWN_CONTEXT


def test_a_cleaned_up_cluster_is_never_the_default():
    cleaned_up = replace(make_empty("other"), history=StoredHistory(successor=MOVED))
    assert choose(cleaned_up) == NOT_FOUND


def test_a_drill_that_was_deployed_beside_the_original_leaves_the_choice_to_the_user():
    west, spare = make_site("west"), make_site("spare", MOVED)
    assert choose(west, make_east(), spare) == TargetChoice(obstacle="unclear", candidates=(west, spare))


def test_a_drill_that_was_only_restored_is_ignored():
    copy = make_site("spare", inventory_backup=EARLIER, founding_backup=EARLIER)
    assert choose(make_site("west"), make_east(), copy) == OWN_CONTEXT


def test_a_replacement_that_only_its_own_records_confirm_may_be_a_drill():
    spare = make_site("spare", MOVED)
    assert choose(None, make_east(), spare) == TargetChoice(obstacle="unclear", candidates=(spare,))


def test_equally_recent_records_that_disagree_leave_the_choice_to_the_user():
    west = make_site("west")
    assert choose(west, make_east(Home("other"))) == TargetChoice(obstacle="unclear", candidates=(west,))


@pytest.mark.parametrize("context", ["renamed", "west"], ids=["other-context", "other-kubeconfig"])
def test_the_original_is_followed_if_its_context_now_leads_to_another_cluster(context):
    west = make_site("west", context=context)
    assert choose(make_empty("other"), west) == TargetChoice(live=west)


@pytest.mark.parametrize("default", [None, make_empty("")], ids=["unreadable", "without-uid"])
def test_the_own_context_stays_unless_it_is_known_to_lead_to_another_cluster(default):
    assert choose(default, make_site("west", context="renamed")) == OWN_CONTEXT


def test_a_replacement_whose_uid_cannot_be_read_is_known_by_its_records():
    spare = make_site("", MOVED, context="spare")
    assert choose(make_site("west"), make_east(MOVED), spare) == TargetChoice(live=spare)


def test_of_two_contexts_for_one_cluster_the_one_in_the_preset_is_chosen():
    alias, used = (make_site("spare", MOVED, context=context) for context in ("alias", "west"))
    assert choose(None, make_east(MOVED), alias, used) == TargetChoice(live=used)


def test_without_any_uids_the_search_result_for_the_own_context_is_not_a_second_cluster():
    backup = edit_saved_records(deploy("apart").back_up(), NO_UIDS)
    west = make_site("", context="west", changes=NO_UIDS)
    other = replace(west, context="other")

    assert choose(west, replace(west, server="https://west.test"), backup=backup) == OWN_CONTEXT
    assert choose(west, other, backup=backup) == TargetChoice(obstacle="unclear", candidates=(west, other))


def make_east_without_west(uid="east", **history):
    preset = deploy("only-mint").find("east", INVENTORY.name)["data"][NETWORK_KEY]
    return make_site(uid, role="east", changes={NETWORK_KEY: preset} | format_homes({"east": Home(uid)}), **history)


def test_a_cluster_that_the_network_has_dropped_is_an_obstacle():
    assert choose(make_site("west"), make_east_without_west()) == TargetChoice(obstacle="dropped")


@pytest.mark.parametrize(
    "options",
    [{"uid": "drill"}, {"inventory_backup": EARLIER, "founding_backup": EARLIER}, {"successor": Home("third", 1)}],
    ids=["unknown-to-the-backup", "restored", "retired"],
)
def test_only_a_live_member_can_show_that_the_cluster_was_dropped(options):
    assert choose(None, make_east_without_west(**options)) == OWN_CONTEXT


def test_an_unreadable_preset_does_not_show_that_the_cluster_was_dropped():
    assert choose(None, make_east(changes={NETWORK_KEY: "kind: Other"})) == OWN_CONTEXT


def test_the_move_of_another_ledger_with_the_same_name_is_ignored():
    assert choose(None, make_east(MOVED, ledger="staging")) == OWN_CONTEXT


@pytest.mark.parametrize(
    ("uid", "context", "expected"),
    [
        pytest.param("west", "renamed", NOT_FOUND, id="recorded-uid"),
        pytest.param("", "west", NOT_FOUND, id="same-context-without-uid"),
        pytest.param("", "other", OWN_CONTEXT, id="other-context-without-uid"),
        pytest.param("other", "west", OWN_CONTEXT, id="same-context-with-other-uid"),
    ],
)
def test_records_without_fingerprints_count_only_in_a_cluster_that_the_backup_knows(uid, context, expected):
    retired = make_site(uid, context=context, changes=NO_UIDS | NO_FINGERPRINTS, successor=MOVED)
    assert choose(None, retired) == expected
