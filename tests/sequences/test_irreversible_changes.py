"""Sequences that would lose something for ever, typed as commands. What must stay is compared by uid and content."""

from __future__ import annotations

import copy
import json
import re
from pathlib import Path

import pytest

from bevel_tui.records.errors import BevelError, Code
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import (
    DIFF,
    assert_refused,
    assert_succeeds,
    deploy_first_preset,
    list_names,
    operator_scenario,
    read_data,
    scenario_starting_from,
)

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

DESTROY = f"bevel-tui destroy --preset {PRESET} --yes"


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_what_destroy_keeps_is_protected_like_a_running_network(operator: Operator) -> None:
    whole = copy.deepcopy(operator.preset)
    await assert_succeeds(operator, DESTROY)
    kept = [read_data(operator, "east", namespace) for namespace in ("alpha-bes", "beta-bes")]

    older = {**whole, "organizations": whole["organizations"][:1]}
    operator.write_preset(older, "without beta")
    await assert_refused(operator, "--allow-destructive beta")

    operator.write_preset({**whole, "name": "test"}, "a second network")
    await assert_refused(operator, "`name: trade`")
    await assert_succeeds(operator, f"{DESTROY} --purge-data")
    assert [read_data(operator, "east", namespace) for namespace in ("alpha-bes", "beta-bes")] == kept

    operator.write_preset(older, "without beta")
    assert (await operator.deploy("--allow-destructive beta")).code == 0
    assert "beta-bes" not in list_names(operator, "east", "Namespace")
    assert read_data(operator, "east", "alpha-bes") == kept[0]


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_records_stay_until_the_last_organization_leaves(operator: Operator) -> None:
    records = list_names(operator, "east", "ConfigMap", "bevel-tui")
    output = await assert_succeeds(operator, f"{DESTROY} --as beta --purge-data")
    assert "organization alpha" in output and "Your part of network trade was removed" in output
    assert list_names(operator, "east", "ConfigMap", "bevel-tui") == records
    refused = await operator.run(f"{DESTROY} --as alpha --purge-data")
    assert (refused.code, "--allow-destructive last-copy" in refused.output) == (2, True), refused
    await assert_succeeds(operator, f"{DESTROY} --as alpha --purge-data --allow-destructive last-copy")
    assert not list_names(operator, "east", "ConfigMap", "bevel-tui")


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_the_option_as_holds_for_one_command(operator: Operator) -> None:
    name = operator.preset["name"]
    stopped = await assert_succeeds(operator, f"bevel-tui destroy {name} --as beta --yes")
    await assert_succeeds(operator, re.search(r"bevel-tui deploy .*", stopped)[0] + " --yes")
    assert list_names(operator, "east", "StatefulSet", "beta-bes")
    assert "managed: false" not in await assert_succeeds(operator, "bevel-tui presets show")

    key = f"--to {operator.public_key} --volumes none"
    await assert_succeeds(operator, f"bevel-tui backup {name} {key} --folder both")
    assert len(list(Path("both").iterdir())) == 2
    assert "does not include alpha" in await assert_succeeds(
        operator, f"bevel-tui backup {name} {key} --folder one --as beta"
    )


@scenario_starting_from(deploy_first_preset, "besu", 2)
async def test_clusters_are_known_by_identity_and_records_follow_them(operator: Operator) -> None:
    whole = copy.deepcopy(operator.preset)
    renamed = json.loads(
        json.dumps(whole).replace('"name": "west"', '"name": "eu"').replace('"cluster": "west"', '"cluster": "eu"')
    )
    operator.write_preset(renamed, "west is named eu")
    await assert_refused(operator, "rename cluster eu back to west")

    operator.write_preset(
        {**whole, "clusters": whole["clusters"][:1], "organizations": whole["organizations"][:1]}, "without west"
    )
    await assert_succeeds(operator, f"bevel-tui deploy --preset {PRESET} --yes --forget-cluster west")
    operator.write_preset(whole, "with west again")
    await assert_succeeds(operator)
    records = [list(operator.objects(context, "ConfigMap", "bevel-tui")) for context in ("east", "west")]
    records = copy.deepcopy(records)
    await assert_succeeds(operator)
    assert [list(operator.objects(context, "ConfigMap", "bevel-tui")) for context in ("east", "west")] == records

    keys = "-n beta-bes patch secret besu-node-member-beta-1-keys --type merge -p"
    values = dict.fromkeys(("nodekey", "accountPrivate.key", "accountKeystore"), "ab" * 32)
    await assert_succeeds(operator, f"kubectl --context west {keys} '{json.dumps({'stringData': values})}'")
    await assert_refused(operator, "differ from beta's keys at the last deployment")
    await assert_succeeds(operator, "kubectl --context west delete namespace beta-bes bevel-tui")
    await assert_refused(operator, "bevel-tui restore")


@scenario_starting_from(deploy_first_preset, "besu", 2)
async def test_no_command_works_in_swapped_clusters(operator: Operator) -> None:
    Path("One.json").write_text('{"abi": [], "bytecode": "0x600160005360016000f3"}')
    swapped = f"--preset {PRESET} --context east=west --context west=east"
    for command in (f"backup --to {operator.public_key} --folder saved", "renew --yes", "contract deploy One.json"):
        result = await operator.run(f"bevel-tui {command} {swapped}")
        assert (result.code, "points to cluster" in result.output) == (
            BevelError(Code.DESTRUCTIVE, "").exit_code,
            True,
        ), result
    assert not list(Path().glob("saved/*"))


@operator_scenario("besu", 1)
async def test_lost_keys_are_noticed_without_releases_or_records(operator: Operator) -> None:
    whole = copy.deepcopy(operator.preset)
    whole["organizations"][0]["besu"]["members"] = 1
    operator.write_preset({**whole, "defaults": 2024}, "as an earlier version deployed it")
    await assert_succeeds(operator)
    await assert_succeeds(operator, "kubectl --context east delete namespace bevel-tui")
    operator.write_preset(whole, "without defaults")
    await assert_succeeds(operator, f"{DIFF} --exit-code")
    await assert_succeeds(operator)

    await assert_succeeds(operator, "helm --kube-context east -n beta-bes uninstall member-beta-1")
    await assert_succeeds(operator, DESTROY)
    assert "besu-peers" not in list_names(operator, "east", "ConfigMap", "beta-bes"), "it would block the next install"
    await assert_succeeds(operator, "kubectl --context east -n alpha-bes delete secret besu-node-validator-1-keys")
    await assert_refused(operator, "Secret besu-node-validator-1-keys is missing")
    await assert_succeeds(operator, "kubectl --context east delete namespace bevel-tui beta-bes")
    await assert_refused(operator, "Secret besu-node-validator-1-keys is missing")
    await assert_refused(operator, "beta: its releases and keys are missing")
