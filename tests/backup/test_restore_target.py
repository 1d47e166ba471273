"""Which cluster a restore uses if the user names none."""

from dataclasses import replace
from pathlib import Path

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
from tests.sequences.backup_steps import assert_succeeds, back_up, restore, run_backup_scenario
from tests.sequences.operator import PRESET, SPARE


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


async def restore_after_move(operator):
    await assert_succeeds(operator.deploy())
    await assert_succeeds(operator.run("kubectl --context east -n alpha-bes scale statefulsets --all --replicas=0"))
    await assert_succeeds(operator.run("kubectl --context east -n beta-bes scale statefulsets --all --replicas=0"))
    await operator.wait(40)
    await back_up(operator, "move")
    await restore(operator, "move", "alpha")
    await restore(operator, "move", "beta")
    await assert_succeeds(operator.run(f"bevel-tui deploy {PRESET} --context east={SPARE} --yes"))
    await assert_succeeds(operator.run("bevel-tui cleanup trade --context east --yes"))
    secret = "besu-node-validator-1-keys"
    await assert_succeeds(operator.run(f"kubectl --context {SPARE} -n alpha-bes delete secret {secret}"))
    (file,) = Path("move").glob("trade.alpha.*Z.age")

    def has_key(context):
        return any(one["metadata"]["name"] == secret for one in operator.objects(context, "Secret"))

    await assert_succeeds(operator.run(f"bevel-tui restore {file} --key key.txt --yes"))
    assert (has_key("east"), has_key(SPARE)) == (False, True)

    operator.drop_context(SPARE)
    refused = await operator.run(f"bevel-tui restore {file} --key key.txt --without-volumes --yes")
    assert (refused.code, has_key("east")) == (2, False)
    command = f"bevel-tui restore {file} --key key.txt --without-volumes --context east"
    assert command in refused.output
    await assert_succeeds(operator.run(f"{command} --yes"))
    assert has_key("east")


@pytest.mark.repeated
@pytest.mark.sandbox
def test_restore_repairs_the_live_cluster_and_uses_a_retired_one_only_by_name():
    run_backup_scenario("besu", 1, restore_after_move)
