"""Which settings the operators must agree on, and that no other setting leaves its operator."""

import copy

import pytest
import yaml

from bevel_tui import api
from bevel_tui.network import shipped
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.consortium.terms import keep_neighbours_settings, list_differences, read_terms
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import parse
from bevel_tui.network.model import Cluster, Network, Organization
from bevel_tui.network.ownership import seen_by
from bevel_tui.network.rules.organizations import check_unique_organizations
from bevel_tui.operations.deploy.handoff.bundle_export import share_record
from bevel_tui.plan.observed.recorded_state_loader import read_bundled_state
from bevel_tui.records.errors import BevelError, Code
from tests.consortium.operators import ID, add_member, describe_fabric


def build(document):
    return resolve_defaults(parse(yaml.safe_dump(document)))


def add_own_settings(document):
    """Every value that must stay private contains the word `private`."""
    own = copy.deepcopy(document)
    own["clusters"][0] |= {"context": "private-context", "kubeconfig": "/private", "storage": {"class": "private"}}
    own["organizations"][0]["fabric"] |= {"users": [{"name": "private"}], "ca_admin": {"env": "private"}}
    own["platform"]["chaincodes"][0] |= {"external": {"image": "private.example.test/a:1"}, "env": {"A": "private"}}
    own["registry"] = {"server": "private.example.test", "username": {"env": "U"}, "password": {"env": "private"}}
    own["dns"] = {"mode": "rfc2136", "rfc2136": {"server": "private.test", "key_name": "k", "key": {"env": "private"}}}
    own["pods"] = {"labels": {"team": "private"}}
    own["consortium"] = {"id": ID, "exchange": {"folder": "/private"}}
    return own


def test_own_settings_and_the_order_of_lists_are_no_terms():
    document = describe_fabric()
    other = add_own_settings(document)
    other["organizations"][1:] = other["organizations"][:0:-1]
    other["platform"]["channels"][0]["participants"].reverse()
    assert read_terms(build(other)) == read_terms(build(document))


def test_a_shared_record_has_no_own_settings_and_gets_those_of_its_receiver():
    network = build(add_own_settings(describe_fabric()))
    memory = share_record(RecordedState.of(network))
    assert "private" not in " ".join(memory.values())

    theirs = describe_fabric()
    theirs["clusters"][1]["context"] = "their-context"
    founding = read_bundled_state(memory, seen_by(build(theirs), ["carrier"])).founding
    assert [cluster.context for cluster in founding.clusters] == ["", "their-context", ""]
    assert [organization.managed for organization in founding.organizations] == [False, True, False]


@pytest.mark.parametrize("name", shipped.names())
def test_the_shared_record_of_every_ledger_can_be_read(name):
    network = resolve_defaults(api.load(name))
    state = read_bundled_state(share_record(RecordedState.of(network)), network)
    assert read_terms(state.founding).items() <= read_terms(network).items()


@pytest.mark.parametrize(
    ("edit", "difference"),
    [
        (lambda one: one["organizations"][2]["fabric"].update(peers=2), ("organizations.bank.fabric.peers", "the default", "2")),
        (lambda one: one["clusters"][2].update(domain="b.test"), ("organizations.bank.domain", "north.example.test", "b.test")),
        (lambda one: one["platform"]["chaincodes"][0].update(version="2"), ("platform.chaincodes.assets.version", "the default", "2")),
        (lambda one: one["platform"]["channels"].append({"name": "pay"}), ("platform.channels.pay", "missing", "listed")),
        (lambda one: one["organizations"].reverse(), ("founder", "maker", "bank")),
    ],
)  # fmt: skip
def test_a_difference_names_its_field(edit, difference):
    document = describe_fabric()
    edited = copy.deepcopy(document)
    edit(edited)
    assert list_differences(read_terms(build(document)), read_terms(build(edited))) == [difference]


def test_a_new_field_needs_a_decision():
    """A field that is in none of the lists of `terms` is compared, and is sent to the other operators."""
    from bevel_tui.network.consortium.terms import _OWN_FIELDS, _UNCOMPARED_FIELDS

    fields = {*Network.model_fields, *(f"clusters.{name}" for name in Cluster.model_fields)}
    fields |= {f"organizations.{name}" for name in Organization.model_fields}
    ledgers = ("fabric", "besu", "quorum", "indy", "corda", "substrate")
    common = ("name", "cluster", "namespace", "domain", "state", "release_names", "release_ports", *ledgers)
    assert fields.difference(_OWN_FIELDS, _UNCOMPARED_FIELDS) == {
        *("api_version", "kind", "name", "platform", "gateway", "clusters", "organizations"),
        *("clusters.name", "clusters.domain"),
        *(f"organizations.{name}" for name in common),
    }


def test_operators_may_call_their_contexts_the_same():
    document = describe_fabric() | {"consortium": {"id": ID}}
    for cluster in document["clusters"]:
        cluster["context"] = "prod"
    network = parse(yaml.safe_dump(document))
    assert api.plan(seen_by(network, ["bank"])).steps
    with pytest.raises(BevelError) as raised:
        api.plan(seen_by(network, ["bank", "carrier"]))
    assert raised.value.details[0].startswith("clusters[2].context: west and north have the same context")


@pytest.mark.parametrize(
    "location",
    [
        "git@example.test:a/b.git",
        "ssh://git@example.test:2222/a.git",
        "https://example.test/a.git",
        "/srv/a.git",
        "~/a",
    ],
)
def test_usual_repository_addresses_are_accepted(location):
    network = build(describe_fabric() | {"consortium": {"id": ID, "exchange": {"git": location}}})
    assert network.consortium.exchange.git == location


@pytest.mark.parametrize(
    "location",
    ["https://me:hunter2@example.test/a", "https://hunter2@example.test/a", "ext::hunter2", "--upload-pack=hunter2"],
)
def test_an_address_with_a_login_or_a_command_is_refused_without_being_repeated(location):
    with pytest.raises(BevelError) as raised:
        build(describe_fabric() | {"consortium": {"id": ID, "exchange": {"git": location}}})
    assert raised.value.code is Code.PRESET_INVALID
    assert "hunter2" not in " ".join(raised.value.details)


def test_a_folder_is_relative_to_the_preset(tmp_path):
    path = tmp_path / "trade.yaml"
    path.write_text(yaml.safe_dump(describe_fabric() | {"consortium": {"id": ID, "exchange": {"folder": "shared"}}}))
    assert api.load(str(path)).consortium.exchange.folder == str(tmp_path.resolve() / "shared")


def test_a_shared_record_keeps_the_users_of_a_neighbour():
    document = describe_fabric()
    add_member(document, "insurer", "north", {"peers": 1})
    own_copy = seen_by(parse(yaml.safe_dump(document)), ["insurer"])
    for organization in document["organizations"]:
        organization["fabric"]["users"] = [{"name": "app"}]
    kept = keep_neighbours_settings(own_copy, parse(yaml.safe_dump(document)))
    assert [one.name for one in kept.organizations if one.fabric.users] == ["bank"]
    assert [one.name for one in kept.organizations if one.managed] == ["insurer"]


def test_two_organizations_cannot_have_the_same_key():
    document = describe_fabric() | {"consortium": {"id": ID}}
    document["organizations"][0]["signing_key"] = SigningKey.generate().public_keys[-1]
    document["organizations"][1]["signing_key"] = document["organizations"][0]["signing_key"]
    (problem,) = check_unique_organizations(Network.model_validate(document))
    assert (problem.code, problem.path) == ("organization-duplicate", ("organizations", 1, "signing_key"))
