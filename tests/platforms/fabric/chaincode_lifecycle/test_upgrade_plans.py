"""Plans and refusals of chaincode upgrades: without a sequence, with absent organizations and with other operators."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import of_data, to_data
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.plan.build import build
from bevel_tui.plan.ownership import awaited_steps, list_owed_steps
from bevel_tui.platforms.common.permanent_facts import Installed, LedgerLists
from bevel_tui.platforms.fabric import history
from bevel_tui.platforms.fabric.channel_members import name_definition_list
from bevel_tui.platforms.fabric.definitions import servers
from tests.platforms.fabric.records import record_deployment, releases, stored, to_oldest_data
from tests.platforms.networks import fabric

EVERYONE = "AND('aMSP.peer','bMSP.peer','cMSP.peer')"


def network(version="1", *, others="", orderers="abc", **fields):
    chaincode = {"name": "assets", "version": version, "external": {"image": "example.test/assets"}, **fields}
    organizations = [
        {"name": name, "cluster": "east", "managed": name not in others, "fabric": {"orderers": int(name in orderers)}}
        for name in "abc"
    ]
    return fabric(platform={"channels": [{"name": "main"}], "chaincodes": [chaincode]}, organizations=organizations)


def without(recorded_state, names):
    return replace(recorded_state, absent=frozenset(names))


def plan(recorded_state, wanted):
    return releases(wanted, recorded_state.after(wanted))


def list_changed(recorded_state, wanted):
    installed = plan(recorded_state, recorded_state.applied)
    planned = plan(recorded_state, wanted)
    return {name for name, step in planned.items() if name not in installed or installed[name].values != step.values}


@pytest.mark.parametrize(
    ("edit", "is_refused"),
    [
        pytest.param({"version": "3", "sequence": 2}, False, id="same sequence"),
        pytest.param({"version": "3"}, False, id="no sequence"),
        pytest.param({"version": "5", "sequence": 5}, False, id="some versions ahead"),
        pytest.param({"version": "1", "sequence": 3}, False, id="deliberate rollback"),
        pytest.param({"version": "3", "sequence": 1}, True, id="lower sequence"),
        pytest.param({"version": "1"}, True, id="the first preset"),
        pytest.param({"version": "1", "sequence": 2}, True, id="lower version"),
    ],
)
def test_only_an_older_preset_is_refused(edit, is_refused):
    recorded_state = record_deployment(network("2", sequence=2), record_deployment(network()))
    codes = [effect.code for effect in list_effects(recorded_state, network(**edit))]
    assert codes == ["definition-refused" if is_refused else "definition-committed"]


def test_presets_without_a_sequence_can_roll_back():
    recorded_state = record_deployment(network("2"), record_deployment(network()))
    assert [effect.reason for effect in list_effects(recorded_state, network())] == [
        "version 1 of assets is committed on channel main"
    ]


@pytest.mark.parametrize("edit", [{}, {"sequence": 7}])
def test_a_sequence_alone_changes_no_release(edit):
    assert (
        list_changed(record_deployment(network("2", sequence=2), record_deployment(network())), network("2", **edit))
        == set()
    )


def test_an_organization_approves_again_after_missing_a_version_and_its_rollback():
    first = record_deployment(network())
    last = record_deployment(network(), record_deployment(network("2"), first))
    name = "east/c-net/approve-assets"
    assert plan(last, network())[name].expects != plan(first, network())[name].expects


@pytest.mark.parametrize(("first", "number"), [(1, 3), (3, 1), (-1, 5)])
def test_jobs_with_a_fixed_sequence_keep_their_names(first, number):
    wanted = network("2", sequence=3)
    deployed = record_deployment(wanted)
    entry = json.loads(to_data(deployed)["definitions.json"])["assets/main"]
    for key in ("ledger_sequence", "label", "is_upgrade", "stand_ins"):
        del entry[key]
    entry["first"] = first
    facts = {"definitions": {"assets/main": entry}, "open_updates": {}, "new_channels": {}, "used_numbers": {}}
    data = {**to_oldest_data(deployed), "facts.json": json.dumps(facts), "stage": "complete"}
    recorded_state = of_data(data, wanted)
    assert list_effects(recorded_state, wanted) == ()
    step = plan(record_deployment(wanted, recorded_state), network("2"))["east/a-net/commit-assets"]
    assert step.values["chaincode"]["sequence"] == number
    assert [item.ref.name for item in step.expects] == [f"commitcc-assets-2-{number}"]


def test_an_approval_waits_until_its_server_is_ready():
    planned = plan(record_deployment(network()), network("2", versioned_server=True))
    approval = planned["east/b-net/approve-assets"]
    assert "east/b-net/cc-assets--2" in {*approval.needs} - {wait.step for wait in approval.waits}


def test_an_absent_organization_changes_no_values_and_is_not_awaited():
    recorded_state = record_deployment(network())
    together = plan(recorded_state, network("2"))
    apart = plan(without(recorded_state, "c"), network("2"))
    assert {name: step.values for name, step in apart.items()} == {name: step.values for name, step in together.items()}
    for name in ("east/a-net/commit-assets", "east/a-net/cc-assets", "east/b-net/cc-assets"):
        assert not [need for need in apart[name].needs if "c-net" in need or "/c->" in need]


def test_a_stand_in_commits_and_its_release_stays():
    upgraded = record_deployment(network("2"), without(record_deployment(network()), "a"))
    assert "east/b-net/commit-assets" in plan(without(upgraded, "a"), network("2"))["east/a-net/commit-assets"].needs
    assert "east/a-net/commit-assets" in plan(upgraded, network("3"))["east/b-net/commit-assets"].needs


def test_an_interrupted_run_records_the_commit_of_a_stand_in():
    complete = record_deployment(network())
    planned = without(complete, "a").after(network("2"))
    seen = {name: Installed("done", step.values) for name, step in releases(network("2"), planned).items()}
    del seen["east/a-net/commit-assets"]
    assert list_effects(stored(planned.as_begun(complete).settle(seen)), network("2")) == ()


@pytest.mark.parametrize(
    ("absent", "layout", "edit", "needed"),
    [
        pytest.param("bc", {}, {}, ["b", "c"], id="minority"),
        pytest.param("c", {}, {"endorsement": EVERYONE, "init": ["Init"]}, ["c"], id="initialization"),
        pytest.param("a", {"orderers": "a"}, {}, ["a"], id="orderers"),
        pytest.param("c", {}, {"endorsement": EVERYONE}, ["c"], id="endorser"),
        pytest.param("a", {"others": "c"}, {}, [], id="first organization, with another operator"),
        pytest.param("c", {"others": "b"}, {}, [], id="majority with another operator"),
    ],
)
def test_a_commit_that_needs_an_absent_organization_is_refused(absent, layout, edit, needed):
    effects = list_effects(without(record_deployment(network(**layout)), absent), network("2", **layout, **edit))
    assert [effect.subject for effect in effects if effect.code == "organization-needed"] == needed


@pytest.mark.parametrize(
    ("edit", "codes"),
    [
        ({}, []),
        ({"collections": [{"name": "p", "organizations": ["a", "c"], "required_peers": 0}]}, []),
        ({"collections": [{"name": "p", "organizations": ["c"]}]}, ["collection-waits"]),
        ({"collections": [{"name": "p", "organizations": ["a", "c"], "required_peers": 1}]}, ["collection-waits"]),
        ({"collections": [{"name": "p", "organizations": ["a"], "endorsement": EVERYONE}]}, ["collection-waits"]),
    ],
)
def test_the_plan_says_what_waits_for_an_absent_organization(edit, codes):
    effects = list_effects(without(record_deployment(network(**edit)), "c"), network("2", **edit))
    assert [effect.code for effect in effects] == ["approval-pending", *codes, "definition-committed"]


@pytest.mark.parametrize(("others", "committer"), [("bc", "a"), ("a", "b"), ("ab", "c")])
def test_each_operator_commits_and_no_step_crosses_between_them(others, committer):
    wanted = network("2", others=others, init=["Init"])
    planned = build(wanted, record_deployment(network(others=others)).after(wanted)).steps
    steps = [step for step in planned if step.kind != "check"]
    assert not [name for name in (*awaited_steps(steps), *list_owed_steps(wanted, steps)) if "assets" in name]
    assert [step.organization for step in steps if step.managed and step.id.endswith("/commit-assets")] == [committer]


@pytest.mark.parametrize(
    ("others", "version", "proposes"), [("", "1", "true"), ("c", "1", "false"), ("c", "2", "true")]
)
def test_with_other_operators_only_an_edit_votes(others, version, proposes):
    planned = plan(record_deployment(network(others=others)), network(version, others=others))
    assert planned["east/a-net/approve-assets"].values["lifecycle"]["PROPOSES"] == proposes


def test_the_plan_announces_the_pause_of_an_initialization():
    effects = list_effects(record_deployment(network(init=["Init"])), network("2", init=["Init"]))
    assert [effect.code for effect in effects] == ["definition-committed", "calls-pause", "first-call-repeated"]


MINORITY = {"organizations": ["a"], "endorsement": "OR('aMSP.peer')"}


def list_approving(recorded_state, wanted):
    return [step.organization for step in plan(recorded_state, wanted).values() if step.release == "approve-assets"]


def test_a_committed_definition_gets_no_further_approvers():
    recorded_state = record_deployment(network(endorsement=MINORITY["endorsement"]))
    assert list_approving(recorded_state, network(**MINORITY)) == ["a"]


@pytest.mark.parametrize(("absent", "approving"), [("", "ab"), ("b", "abc")])
def test_an_upgrade_finds_its_majority_among_those_present(absent, approving):
    recorded_state = without(record_deployment(network(**MINORITY)), absent)
    assert list_approving(recorded_state, network("2", **MINORITY)) == list(approving)
    assert not any(effect.is_guarded for effect in list_effects(recorded_state, network("2", **MINORITY)))


def test_an_approval_without_a_package_needs_a_new_version_to_run():
    code = {**MINORITY, "external": None, "repository": {"url": "git.example.test/assets"}}
    effects = list_effects(record_deployment(network(**code)), network(**code | {"organizations": ["a", "b"]}))
    assert [effect.name for effect in effects if effect.is_guarded] == ["contract/assets"]


@pytest.mark.parametrize(
    ("wanted", "on_ledger", "kept"),
    [
        pytest.param("1", "1", set(), id="nothing refers to it"),
        pytest.param("1", "2", {"cc-assets--2"}, id="the ledger has its version"),
        pytest.param("1", None, {"cc-assets--2"}, id="the ledger is unknown"),
        pytest.param("3", None, set(), id="the run commits another version"),
    ],
)
def test_a_server_is_only_removed_if_it_is_known_to_be_unused(wanted, on_ledger, kept):
    recorded_state = record_deployment(network(others="bc"))
    steps = build(recorded_state.applied, recorded_state).steps
    others = servers.list_other_servers(steps, lambda step: ["cc-assets--2"] if step.organization == "a" else [])
    ledger = on_ledger and LedgerLists({name_definition_list("main", "assets"): {"version": on_ledger}})
    preset = history.keep_versions(recorded_state, resolve_defaults(network(wanted, others="bc")))
    used_ids = history.list_used_ids(recorded_state, ledger, preset, (*steps, *others))
    assert {step_id.rpartition("/")[2] for step_id in used_ids} == kept


@pytest.mark.parametrize(
    ("others", "absent", "is_awaited"),
    [
        pytest.param("bc", "", True, id="another operator"),
        pytest.param("b", "c", False, id="absent from this run"),
        pytest.param("", "", False, id="one operator"),
    ],
)
def test_a_commit_waits_for_the_operator_whom_a_collection_needs(others, absent, is_awaited):
    collections = [
        {"name": "prices", "organizations": ["a", "c"], "endorsement": "OR('cMSP.peer')"},
        {"name": "notes", "organizations": ["a", "b"]},
    ]
    recorded_state = without(record_deployment(network(others=others, collections=collections)), absent)
    planned = plan(recorded_state, network("2", others=others, collections=collections))
    (commit,) = (step for step in planned.values() if (step.organization, step.release) == ("a", "commit-assets"))
    rule = json.loads(commit.values["lifecycle"].get("COLLECTION_RULE", "null"))
    assert rule == ({"needed": 1, "parts": [{"needed": 1, "parts": ["cMSP"]}]} if is_awaited else None)
