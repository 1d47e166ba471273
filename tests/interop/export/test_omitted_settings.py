"""Without a record, an export needs a preset that says whether its network is new, and prints the lines for both."""

import re

import pytest
import yaml

from bevel_tui import api
from bevel_tui.interop.export.export_rules import refuse_unchosen_ways
from bevel_tui.interop.export.omitted_settings import list_omitted_fields, resolve_without_record
from bevel_tui.network import load, shipped
from bevel_tui.network.defaults import assume_running, resolve_defaults
from bevel_tui.network.save import dump, to_tree
from bevel_tui.network.wizard.answers import ACCESS, Draft
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.chain_ids import RANDOM_CHAIN_IDS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import CURRENT_DEFAULTS
from bevel_tui.records.steps import ReleaseStep
from tests.sampling import sample_presets

NEW, EARLIER = 0, 1


def edit(name, **fields):
    document = to_tree(load.load(name))
    for key, value in fields.items():
        document[key] = document.get(key, {}) | value if isinstance(value, dict) else value
    return load.parse(yaml.safe_dump(document))


def add_printed_lines(name, case, **more):
    with pytest.raises(BevelError) as refusal:
        resolve_without_record(load.load(name))
    assert (refusal.value.code, refusal.value.exit_code) == (Code.USAGE, 2)
    lines = re.findall("`([^`]*)`", refusal.value.details[case])
    return resolve_without_record(edit(name, **yaml.safe_load("\n".join(lines)) | more))


def list_releases(network):
    return {step.id: (step.values, step.patches) for step in api.plan(network).steps if isinstance(step, ReleaseStep)}


@pytest.mark.parametrize(
    "name", ["besu-two-clusters", "quorum-one-cluster", "fabric-two-clusters", "corda-one-cluster"]
)
def test_the_lines_for_an_earlier_export_change_no_release(name):
    network = add_printed_lines(name, EARLIER)
    refuse_unchosen_ways(network)
    releases = list_releases(network)
    # the gateway's admission policy is an addition that has no pods
    kept = {step: release for step, release in releases.items() if not step.endswith("/bevel-gateway-admission")}
    assert kept == list_releases(assume_running(load.load(name)))


@pytest.mark.parametrize("name", sample_presets(shipped.names()))
def test_the_printed_lines_are_accepted_for_every_shipped_preset(name):
    assert list_omitted_fields(add_printed_lines(name, NEW)) == []
    assert (
        add_printed_lines(name, EARLIER).platform.model_dump() == assume_running(load.load(name)).platform.model_dump()
    )


def test_the_lines_for_a_new_network_close_it_and_give_it_a_random_id():
    network = add_printed_lines("besu-two-clusters", NEW)
    refuse_unchosen_ways(network)
    assert (network.defaults, network.exposure.rpc, network.platform.node_allowlist) == (
        CURRENT_DEFAULTS,
        "token",
        True,
    )
    assert network.platform.chain_id in RANDOM_CHAIN_IDS


@pytest.mark.parametrize(
    ("name", "fields", "omitted"),
    [
        ("besu-one-cluster", {}, ["defaults", "access", "platform.chain_id"]),
        ("besu-one-cluster", {"defaults": 2026, "access": "members"}, ["platform.chain_id"]),
        ("quorum-one-cluster", {"access": "public", "platform": {"chain_id": 1337}}, ["defaults"]),
        ("fabric-one-cluster", {"defaults": 2024}, ["access"]),
    ],
)
def test_each_omitted_field_is_named(name, fields, omitted):
    assert list_omitted_fields(edit(name, **fields)) == omitted


@pytest.mark.parametrize("ledger", PLATFORMS)
def test_the_wizards_preset_is_exported_as_it_would_be_deployed(ledger):
    draft = Draft()
    draft.pick(("east", "west"))
    draft.set(("platform", "type"), ledger)
    draft.set(("clusters", 0, "domain"), "east.acme.org")
    draft.set(ACCESS, "everyone")
    preset = load.parse(dump(draft.evaluate().network))
    assert resolve_without_record(preset).model_dump() == resolve_defaults(preset).model_dump()


def test_another_operator_is_told_to_use_the_founders_id_instead_of_a_random_one():
    with pytest.raises(BevelError) as refusal:
        resolve_without_record(api.load("besu-two-clusters", own=["carrier"]))
    assert "chain_id: FOUNDERS_ID" in refusal.value.details[NEW]


def test_an_unchosen_way_in_refuses_the_export():
    with pytest.raises(BevelError) as refusal:
        refuse_unchosen_ways(add_printed_lines("quorum-two-clusters", NEW))
    assert refusal.value.exit_code == 2
    refuse_unchosen_ways(add_printed_lines("quorum-two-clusters", NEW, exposure={"source_ranges": ["203.0.113.0/24"]}))


def test_the_playbooks_only_get_a_network_that_says_it_is_public():
    for network in (load.load("besu-two-clusters"), add_printed_lines("besu-two-clusters", NEW)):
        with pytest.raises(BevelError) as refusal:
            api.export_network_yaml(network)
        assert refusal.value.code is Code.USAGE
    assert api.export_network_yaml(add_printed_lines("besu-two-clusters", NEW, access="public")).text


def test_no_shipped_preset_has_a_chain_id():
    assert [name for name in shipped.names() if "chain_id" in load.load(name).platform.model_fields_set] == []
