"""How a preset becomes terms, how terms are compared, and how own settings move between presets and shared records."""

import json

import pytest
import yaml

from bevel_tui.network.changes.history import RecordedState, to_data
from bevel_tui.network.consortium.shared_record import FOUNDING_PRESET, add_own_settings, remove_own_settings
from bevel_tui.network.consortium.terms import keep_neighbours_settings, list_differences, read_terms, replace_fields
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by

PLACES = {"alpha": "east", "beta": "east", "gamma": "west"}


def build(user=None, context="own", channel=(), **chaincode):
    """Return a Fabric network in which alpha and beta share a cluster, and each organization has this user."""
    users = {"users": [{"name": user}]} if user else {}
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {
            "type": "fabric",
            "channels": [{"name": "orders", "participants": ["gamma", "alpha"], **dict(channel)}],
            "chaincodes": [{"name": "assets", "external": {"image": "example.test/assets:1"}, **chaincode}],
        },
        "gateway": {"type": "haproxy"},
        "clusters": [
            {"name": name, "context": f"{context}-{name}", "domain": f"{name}.test"} for name in ("east", "west")
        ],
        "organizations": [
            {"name": name, "cluster": cluster, "fabric": {"orderers": 1, "peers": 2, **users}}
            for name, cluster in PLACES.items()
        ],
    }
    return resolve_defaults(Network.model_validate(document))


def select_terms(network, prefix):
    return {path.removeprefix(prefix): text for path, text in read_terms(network).items() if path.startswith(prefix)}


def test_terms_are_texts_by_path_without_own_settings():
    network = build(user="clerk")
    assert select_terms(network, "organizations.gamma.") == {
        "name": "gamma",
        "cluster": "west",
        "namespace": "gamma-net",
        "domain": "west.test",
        "fabric.orderers": "1",
        "fabric.peers": "2",
    }
    assert select_terms(network, "platform.channels.") == {
        "orders.name": "orders",
        "orders.participants": "alpha, gamma",
    }
    assert read_terms(network) == read_terms(build(context="other"))


def test_a_term_without_a_value_is_left_out():
    network = build()
    clusters = tuple(cluster.model_copy(update={"domain": None}) for cluster in network.clusters)
    assert "domain" not in select_terms(network.model_copy(update={"clusters": clusters}), "organizations.gamma.")


def test_the_order_of_a_contracts_arguments_is_a_term():
    assert select_terms(build(init=["b", "a"]), "platform.chaincodes.assets.")["init"] == '["b", "a"]'


def test_a_value_above_the_limit_is_shortened_but_still_compared_in_full():
    def read_argument(text):
        return select_terms(build(init=[text]), "platform.chaincodes.assets.")["init"]

    longest = "x" * 196  # with its quotes and brackets, it has 200 characters
    assert read_argument(longest) == json.dumps([longest])
    one, other = read_argument(longest + "a"), read_argument(longest + "b")
    assert one != other
    assert (one[:45], len(one)) == (f'["{"x" * 38}... (', 70)


def test_differences_name_both_values_and_a_list_entry_only_once():
    ours = {"same": "1", "changed": "1", "only.ours": "1", "list.a.name": "a", "list.a.size": "1", "list.ab.size": "1"}
    theirs = {
        "same": "1",
        "changed": "2",
        "only.theirs": "2",
        "list.b.name": "b",
        "list.b.size": "2",
        "list.ab.size": "2",
    }
    ours["list.a.port"] = "80"
    assert list_differences(ours, theirs) == [
        ("changed", "1", "2"),
        ("list.a", "listed", "missing"),
        ("list.ab.size", "1", "2"),
        ("list.b", "missing", "listed"),
        ("only.ours", "1", "the default"),
        ("only.theirs", "the default", "2"),
    ]


@pytest.mark.parametrize(
    ("tree", "donor", "path", "expected"),
    [
        pytest.param({"a": 1, "b": 2}, {"a": 3, "b": 4}, "a", {"a": 3, "b": 2}, id="replaced"),
        pytest.param({"a": 1, "b": 2}, {}, "a", {"b": 2}, id="removed"),
        pytest.param({"a": {"b": 1}}, {}, "a.b", {"a": {}}, id="removed below"),
        pytest.param({}, {"a": {"b": 1}}, "a.b", {}, id="no section is created"),
        pytest.param(
            {"a": [{"name": "x", "b": 1}, {"name": "y", "b": 2}]}, {"a": [{"name": "y", "b": 3}]}, "a.b",
            {"a": [{"name": "x"}, {"name": "y", "b": 3}]}, id="entries are matched by name",
        ),
        pytest.param({"a": [{"name": "x", "b": 1}]}, {}, "a.b", {"a": [{"name": "x"}]}, id="the donor has no list"),
    ],
)  # fmt: skip
def test_a_field_gets_the_donors_value_or_none(tree, donor, path, expected):
    assert replace_fields(tree, donor, [path]) == expected


def test_only_another_operators_organization_in_an_own_cluster_keeps_its_recorded_settings():
    merged = keep_neighbours_settings(seen_by(build(user="new"), ["alpha"]), build(user="recorded"))
    users = {one.name: ([user.name for user in one.fabric.users], one.managed) for one in merged.organizations}
    assert users == {"alpha": (["new"], True), "beta": (["recorded"], False), "gamma": (["new"], False)}


def test_a_shared_record_loses_the_senders_settings_and_gets_the_receivers():
    sender = build(user="sender", context="sender")
    shared = remove_own_settings(to_data(RecordedState.of(sender)), sender)
    assert "sender" not in "".join(shared.values())

    received = add_own_settings(shared, build(user="receiver", context="receiver"))
    preset = yaml.safe_load(received[FOUNDING_PRESET])
    assert [cluster["context"] for cluster in preset["clusters"]] == ["receiver-east", "receiver-west"]
    assert json.loads(received["organizations.json"])["beta"]["fabric"]["users"] == [{"name": "receiver"}]
    assert received.keys() == shared.keys()


def test_a_record_without_organizations_gets_an_empty_list_of_them():
    assert remove_own_settings({}, build()) == {"organizations.json": "{}"}


@pytest.mark.parametrize("preset", ["[", "text"])
def test_a_preset_of_another_form_is_a_value_error(preset):
    with pytest.raises(ValueError, match="a preset has an unexpected form"):
        add_own_settings({FOUNDING_PRESET: preset}, build())
