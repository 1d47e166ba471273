"""The order of a preset's lists, and the position of a new entry, change nothing that runs."""

from __future__ import annotations

import copy

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import of_data, to_data
from bevel_tui.plan.build import build
from bevel_tui.platforms.fabric.names import chaincodes
from bevel_tui.records.effects import GENESIS
from tests.laws.cluster_model import ClusterModel
from tests.laws.histories import list_codes, record_deployment
from tests.network.documents import BASES, FABRIC, build_network, with_values

CODE = {"name": "assets", "external": {"image": "example.test/assets:1"}}


def enlarge(ledger):
    """Return a preset in which every list has at least two entries that may change places."""
    document = copy.deepcopy(BASES[ledger])
    organizations = document["organizations"]
    if ledger == "besu":
        organizations[1]["besu"] = {"validators": 1, "members": 1}
    if ledger == "fabric":
        organizations[1]["fabric"] = {"orderers": 1, "users": [{"name": "ann"}, {"name": "bob"}]}
    organizations.append({**copy.deepcopy(organizations[1]), "name": "third"})
    if ledger == "fabric":
        names = [organization["name"] for organization in organizations]
        collections = [{"name": name, "organizations": names} for name in "pq"]
        shared = {"name": "bonds", "channels": ["a", "b"], "organizations": names, "collections": collections}
        channels = [{"name": "a", "participants": names, "batch": {"timeout": "1s"}}, {"name": "b"}]
        document["platform"] |= {"channels": channels, "chaincodes": [CODE, {**CODE, **shared}]}
    return document


def reverse_lists(node):
    if isinstance(node, dict):
        return {key: reverse_lists(value) for key, value in node.items()}
    return [reverse_lists(entry) for entry in reversed(node)] if isinstance(node, list) else node


def plan(recorded_state, document):
    wanted = build_network(document)
    return {step.id: step for step in build(wanted, recorded_state.after(wanted)).steps}


@pytest.mark.parametrize("ledger", BASES)
def test_reversing_every_list_changes_no_step(ledger):
    document = enlarge(ledger)
    recorded_state = record_deployment(document)
    reordered = reverse_lists(document)
    reordered["organizations"].insert(0, reordered["organizations"].pop())
    assert list_codes(recorded_state, reordered) == []
    assert plan(recorded_state, reordered) == plan(recorded_state, document)


@pytest.mark.parametrize("ledger", BASES)
def test_an_inserted_organization_is_planned_like_an_appended_one(ledger):
    document = enlarge(ledger)
    recorded_state = record_deployment(document)
    founder, *others = document["organizations"]
    newcomer = {**others[0], "name": "fourth"}
    inserted = {**document, "organizations": [founder, newcomer, *others]}
    appended = {**document, "organizations": [founder, *others, newcomer]}
    assert plan(recorded_state, inserted) == plan(recorded_state, appended)


@pytest.mark.parametrize("ledger", BASES)
def test_another_first_organization_needs_a_new_ledger(ledger):
    document = enlarge(ledger)
    effects = list_effects(record_deployment(document), build_network(reverse_lists(document)))
    assert ("organizations[0].name", GENESIS) in [(effect.path, effect.name) for effect in effects]


def test_a_refusal_numbers_the_entries_as_the_file_does():
    document = enlarge("fabric")
    model = ClusterModel()
    model.deploy(build_network(document))
    founder, second, third = document["organizations"]
    renamed = {**third, "fabric": {**third["fabric"], "msp_id": "Other"}}
    proposal = model.propose(build_network({**document, "organizations": [founder, renamed, second]}))
    assert [refusal.effect.path for refusal in proposal.refusals] == ["organizations[1].fabric.msp_id"]


def with_channels(names, *codes):
    return with_values(
        FABRIC, ("platform.channels", [{"name": name} for name in names]), ("platform.chaincodes", [*codes])
    )


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(with_channels("a", CODE), with_channels("ba", CODE), ("a",), id="channel above"),
        pytest.param(with_channels("", CODE), with_channels(["b", "allchannel"], CODE), ("allchannel",), id="default"),
        pytest.param(with_channels("ab", CODE | {"channel": "b"}), with_channels("ab", CODE), ("b",), id="omitted"),
        pytest.param(
            with_channels("ab", CODE | {"channels": [*"ba"]}), with_channels("ab", CODE), ("b", "a"), id="two"
        ),
        pytest.param(with_channels("ab", CODE), with_channels("ab", CODE | {"channel": "b"}), ("b",), id="stated"),
        pytest.param(with_channels("ab", CODE), with_channels("cb", CODE), ("c",), id="channel removed"),
        pytest.param(with_channels("a"), with_channels("ba", CODE), ("b",), id="new chaincode"),
    ],
)
def test_a_running_chaincode_keeps_its_channel(before, after, expected):
    recorded_state = record_deployment(after, record_deployment(before))
    assert chaincodes(recorded_state.applied)[0].channels == expected
    assert record_deployment(after, recorded_state).applied == recorded_state.applied


def test_a_network_that_was_deployed_in_another_order_keeps_that_one():
    founded = record_deployment(with_channels("ab", CODE))
    recorded_state = of_data(to_data(founded), build_network(with_channels("ba", CODE)))
    assert chaincodes(recorded_state.applied)[0].channels == ("b",)
