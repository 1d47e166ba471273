"""The wizard's three clusters lose one for good, or one of them changes its operator."""

from __future__ import annotations

import copy
import os
from pathlib import Path
from random import Random

import pytest
import yaml

from tests.sequences.absent_clusters import switch_off_last_cluster
from tests.sequences.changes import edit_preset
from tests.sequences.networks import PLATFORMS
from tests.sequences.operator import PRESET, SPARE, Operator
from tests.sequences.scenario_steps import assert_succeeds, deploy_first_preset, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.repeated]

DEPLOY = f"bevel-tui deploy --preset {PRESET} --yes --timeout 8m"
FORGET = f"{DEPLOY} --forget-cluster north"


def point_north_to_spare() -> None:
    document = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
    contexts = [one for one in document["contexts"] if one["name"] != "north"]
    document["contexts"] = [{**one, "name": "north"} if one["name"] == SPARE else one for one in contexts]
    Path("kubeconfig.yaml").write_text(yaml.safe_dump(document))
    os.environ["KUBECONFIG"] = str(Path("kubeconfig.yaml").absolute())


async def expect_settled(operator: Operator) -> None:
    await operator.wait(60)
    await assert_succeeds(operator, f"bevel-tui plan --preset {PRESET} --exit-code")
    await assert_succeeds(operator, "bevel-tui status trade")


async def replace_north_after_pending_work(operator: Operator) -> None:
    await switch_off_last_cluster(operator, Random(0))
    small = PLATFORMS[operator.platform]
    north = copy.deepcopy(operator.preset["organizations"][2])
    grown = edit_preset(operator.preset, f"organization.{small.nodes}.{small.grows}", 2) or {}
    grown["organizations"][1][small.nodes][small.grows] = 2
    operator.write_preset(grown, "more nodes in west and north")
    if operator.platform == "besu":  # the others' allowlists need the key of each new node
        refused = await operator.run(DEPLOY)
        assert refused.code == 3, refused
        for advice in ("undo the part of your change", "--forget-cluster north"):
            assert advice in " ".join(refused.output.split()), refused
        grown["organizations"][2] = north
        operator.write_preset(grown, "more nodes in west only, which north has yet to admit")
    assert "pending" in await assert_succeeds(operator, DEPLOY)

    point_north_to_spare()
    replaced = copy.deepcopy(grown)
    replaced["clusters"][2] = {"name": "south", "context": "north", "domain": f"{SPARE}.example.test"}
    replaced["organizations"][2] |= {"name": "delta", "cluster": "south"}
    operator.write_preset(replaced, "delta in south replaces gamma")
    assert "survives the loss of any one cluster" in await assert_succeeds(operator, FORGET)
    await assert_succeeds(operator, FORGET)
    await expect_settled(operator)


async def forget_north_while_all_nodes_restart(operator: Operator) -> None:
    await switch_off_last_cluster(operator, Random(0))
    document = edit_preset(operator.preset, "pods.labels", {"team": "ledger"}) or {}
    document |= {"clusters": document["clusters"][:2], "organizations": document["organizations"][:2]}
    operator.write_preset(document, "without north, and with a label")
    refused = await operator.run(FORGET)
    assert (refused.code, "--allow-destructive ledger-pause" in refused.output) == (2, True), refused
    await assert_succeeds(operator, f"{FORGET} --allow-destructive ledger-pause")
    await expect_settled(operator)


async def resume_interrupted_forgetting(operator: Operator) -> None:
    await switch_off_last_cluster(operator, Random(0))
    whole = operator.preset
    operator.write_preset({**whole, "clusters": whole["clusters"][:2], "organizations": whole["organizations"][:2]}, "")

    def kill(resource: str, event: object) -> None:
        if resource in {"jobs.batch", "statefulsets.apps"}:
            operator.shell.kill()

    listeners = operator.servers["east"].store.listeners
    listeners.append(kill)
    assert (await operator.run(FORGET)).code
    listeners.remove(kill)
    await operator.wait(120)
    await assert_succeeds(operator, FORGET)
    await expect_settled(operator)


async def hand_over_and_take_back(operator: Operator) -> None:
    present = "--as alpha --as beta"
    await assert_succeeds(operator, f"{DEPLOY} {present}")
    assert "managed: false" not in await assert_succeeds(operator, "bevel-tui presets show trade")

    for sender, receiver in (("--as gamma", present), (present, "--as gamma")):
        flags = receiver.replace("--as", "--for")
        await assert_succeeds(
            operator, f"bevel-tui handoff export --preset {PRESET} {sender} {flags} --file bundle.yaml"
        )
        imported = await operator.confirm(f"bevel-tui handoff import bundle.yaml --preset {PRESET} {receiver}")
        assert imported.code == 0, imported
        Path("bundle.yaml").unlink()
    assert "and no longer of gamma" in await assert_succeeds(operator, f"{DEPLOY} {present} --set-owner")
    await assert_succeeds(operator, f"{DEPLOY} --as gamma --set-owner")
    assert "--set-owner --as alpha --as beta --as gamma" in await assert_succeeds(operator, DEPLOY)
    await assert_succeeds(operator, f"bevel-tui deploy trade --yes --set-owner {present} --as gamma")
    assert "--set-owner" not in await assert_succeeds(operator, DEPLOY)


def starting_on(platform: str):
    return scenario_starting_from(deploy_first_preset, platform, 3, has_spare=True)


test_besu_replaces_a_cluster_after_pending_work = starting_on("besu")(replace_north_after_pending_work)
test_besu_forgets_a_cluster_while_all_nodes_restart = starting_on("besu")(forget_north_while_all_nodes_restart)
test_besu_resumes_an_interrupted_forgetting = starting_on("besu")(resume_interrupted_forgetting)
test_owner_changes_only_with_its_option = starting_on("besu")(hand_over_and_take_back)
test_fabric_replaces_a_cluster_after_pending_work = starting_on("fabric")(replace_north_after_pending_work)
test_fabric_forgets_a_cluster_while_all_nodes_restart = starting_on("fabric")(forget_north_while_all_nodes_restart)
test_fabric_resumes_an_interrupted_forgetting = starting_on("fabric")(resume_interrupted_forgetting)
