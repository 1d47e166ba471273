"""Which cluster a restore uses if the user names none."""

from dataclasses import replace

import pytest

from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.restore_target import decide_target
from bevel_tui.plan.observed.cluster_identities import Home
from bevel_tui.plan.observed.stored_records import StoredHistory, founding_ref, inventory_ref
from tests.plan.decide.placement_models import (
    OLD_NODES,
    deploy_model,
    make_network,
    model_move,
    model_restore_drill,
    read_site,
)


def take_backup(*contexts):
    """Back up the last cluster of a network that has never moved."""
    objects = deploy_model(*contexts).objects_in(contexts[-1])
    records = tuple(objects[ref] for ref in (inventory_ref("pay"), founding_ref("pay")))
    place = {"cluster": ("east", "west")[len(contexts) - 1], "context": contexts[-1]}
    return Backup(network="pay", organization="bank", taken="2026-01-01T00:00:00Z", objects=records, **place)


def choose(backup, *sites):
    default = next((site for site in sites if site.context == backup.context), None)
    choice = decide_target(backup, default, sites)
    return choice.obstacle or (choice.live.context if choice.live else "default")


def choose_in(model, *contexts):
    return choose(take_backup("e", "w"), *(read_site(model, context) for context in contexts))


def test_network_that_has_not_moved_is_restored_in_place():
    assert choose_in(deploy_model("e", "w"), "e", "w") == "default"


def test_copy_from_a_drill_is_ignored():
    assert choose_in(model_restore_drill("e", "w"), "e", "w", "spare") == "default"


def test_another_network_with_the_same_name_is_ignored():
    model = deploy_model("e", "w").copy()
    model.deploy(make_network("e2")).enforce()
    assert choose_in(model, "e", "w", "e2") == "default"


@pytest.mark.parametrize(
    "contexts", [("e", "w", "spare"), ("e", "spare")], ids=["old-cluster-back", "old-cluster-lost"]
)
def test_replacement_that_the_other_clusters_confirm_is_chosen(contexts):
    assert choose_in(model_move(), *contexts) == "spare"


def test_unreachable_replacement_does_not_make_the_old_cluster_live():
    assert choose_in(model_move(), "e", "w") == "not-found"


def test_mark_that_cleanup_leaves_is_enough_to_refuse():
    mark = StoredHistory(successor=Home("spare", 1), former_name="west")
    assert choose(take_backup("e", "w"), replace(read_site(model_move(), "w"), history=mark)) == "not-found"


@pytest.mark.parametrize("contexts", [("e", "spare"), ("spare",)], ids=["beside-the-original", "alone"])
def test_deployed_drill_is_never_chosen(contexts):
    model = model_restore_drill("e")
    original = read_site(model, "e")
    model.objects.pop("e")
    model.deploy(make_network("spare"), allowed=OLD_NODES).enforce()
    sites = [original if context == "e" else read_site(model, context) for context in contexts]
    assert choose(take_backup("e"), *sites) == "unclear"


@pytest.mark.parametrize("is_wiped", [False, True])
def test_forgotten_cluster_is_refused(is_wiped):
    model = deploy_model("e", "w").copy()
    model.deploy(make_network("e"), forgotten=("west",), allowed=("bank",)).enforce()
    if is_wiped:
        model.delete_records("w")
    assert choose_in(model, "e", "w") == "dropped"


def test_live_cluster_is_found_after_its_context_was_reused():
    model = deploy_model("e", "w").copy()
    model.cluster_by_context.update({"w": "other", "renamed": "w"})
    assert choose_in(model, "e", "w", "renamed") == "renamed"


def test_rebuilt_cluster_in_the_same_context_is_used():
    model = deploy_model("e", "w").copy()
    model.cluster_by_context["w"] = "rebuilt"
    assert choose_in(model, "e", "w") == "default"
