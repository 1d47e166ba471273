"""The handoff store's size limit, and the choice among its copies."""

import base64
import gzip
import json
from random import Random
from types import SimpleNamespace

import pytest

from bevel_tui import api
from bevel_tui.plan.build import build
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.handoff_material import HandoffMaterial
from bevel_tui.plan.observed.handoff_store import (
    StoredMaterial,
    build_parts,
    is_storable,
    name_material,
    parse_store,
    select_parts,
)
from bevel_tui.plan.observed.observed_state import (
    NotObserved,
    ObjectList,
    ObservedCluster,
    ObservedState,
    OneObject,
    Releases,
)
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.labels import HOME
from bevel_tui.records.steps import HandoffStep
from tests.operations.deploy.absence.outages import TRADE


def find_bank_msp(east=None, west=None, records=()):
    """Return bank's MSP while its cluster is away, given the stored copies and the genesis release's Helm records."""
    network = api.load(TRADE)
    steps = build(network).steps
    step = next(one for one in steps if one.id.startswith("handoff/msp/bank"))
    founding = {"data": {fingerprints.KEY: json.dumps({"bank": {"Secret/admin-msp/keystore": "current"}})}}
    answers = {Releases("east", "maker-net"): {"genesis": records}}
    for cluster, copy in (("east", east), ("west", west)):
        store = {name_material(step): copy} if copy else {}
        answers[ObjectList(cluster, "v1", "ConfigMap", HOME)] = build_parts("trade", store)
        answers[OneObject(cluster, founding_ref("trade"))] = founding
    material = apply_rule(network, steps, answers, lambda material: material.find(step))
    return material and material.content


def apply_rule(network, steps, answers, rule, clusters=("east", "west")):
    """Apply a rule to the material in clusters that contain nothing but the `answers`."""
    while True:
        running = ObservedState(network.name, {name: ObservedCluster(name) for name in clusters}, answers)
        try:
            return rule(HandoffMaterial(network, steps, running))
        except NotObserved as missing:
            answers |= {one: () if isinstance(one, ObjectList) else None for one in missing.questions}


def make_helm_record(path, content):
    release = {"chart": {"files": [{"name": path, "data": base64.b64encode(content).decode()}]}}
    packed = base64.b64encode(base64.b64encode(gzip.compress(json.dumps(release).encode()))).decode()
    return SimpleNamespace(stored={"kind": "Secret", "data": {"release": packed}})


def test_large_genesis_blocks_are_spread_over_several_config_maps():
    store = {f"block{number}": StoredMaterial(Random(number).randbytes(300_000)) for number in range(5)}
    parts = build_parts("trade", store)
    assert len(parts) == 3 and all(len(json.dumps(part)) < 2**20 for part in parts)
    assert parse_store(select_parts("trade", parts)) == store
    assert [part["data"] for part in build_parts("trade", {}, 3)] == [{}, {}, {}]
    assert not is_storable(StoredMaterial(Random(0).randbytes(900_000)))


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"revision": 1, "sender": [], "zlib": "eJxL"}'])
def test_a_corrupt_entry_counts_as_missing(text):
    (part,) = build_parts("trade", {"intact": StoredMaterial(b"block")})
    part["data"]["corrupt"] = text
    assert list(parse_store(select_parts("trade", [part]))) == ["intact"]


def test_the_newest_copy_wins():
    assert find_bank_msp(StoredMaterial(b"old", 1), StoredMaterial(b"renewed", 2)) == b"renewed"


def test_a_copy_from_an_earlier_ledger_is_ignored():
    earlier = StoredMaterial(b"earlier", 9, frozenset({"purged"}))
    assert find_bank_msp(earlier) is None
    assert find_bank_msp(earlier, StoredMaterial(b"current", 1, frozenset({"current"}))) == b"current"


def test_a_whole_secret_in_a_helm_record_is_reduced_to_its_certificates():
    secret = json.dumps({"kind": "Secret", "data": {"cacerts": "Y2E=", "keystore": "a2V5"}}).encode()
    record = make_helm_record("files/bank.json", secret)
    assert json.loads(find_bank_msp(records=(record,)))["data"] == {"cacerts": "Y2E="}


def announce(**enodes):
    return json.dumps([{"name": name, "enode": enode} for name, enode in enodes.items()]).encode()


@pytest.mark.parametrize(
    ("preset", "installed", "stored", "is_kept"),
    [
        ("fabric-two-clusters", b"renewed", b"stored", True),
        ("fabric-two-clusters", None, b"stored", False),
        ("besu-three-clusters", announce(first="new key"), announce(first="old key"), True),
        ("besu-three-clusters", announce(first="key"), announce(first="key", added="key"), False),
    ],
)
def test_an_installed_release_keeps_its_file_unless_it_announces_other_nodes(preset, installed, stored, is_kept):
    network = api.load(preset)
    steps = build(network).steps
    files = [one for one in steps if isinstance(one, HandoffStep) and one.target_file and one.policy == "follow"]
    step = next(one for one in files if (one.cluster, one.target_cluster) == ("east", "west"))
    release = next(one for one in steps if one.id == step.target_step)
    records = (make_helm_record(step.target_file, installed),) if installed else ()
    parts = build_parts(network.name, {name_material(step): StoredMaterial(stored, 1)})
    answers = {
        Releases("west", release.namespace): {release.release: records},
        ObjectList("west", "v1", "ConfigMap", HOME): parts,
    }

    def decide(material):
        return material.find_content_to_deliver(step), material.plan_refresh()

    assert apply_rule(network, (step, release), answers, decide, ("west",)) == (installed if is_kept else stored, {})


@pytest.mark.parametrize("clusters", [("west", "north"), ("east", "west", "north")])
def test_a_receiver_gets_its_own_peer_list_back_although_others_missed_a_removal(clusters):
    network = api.load("besu-three-clusters")
    steps = [one for one in build(network).steps if not isinstance(one, HandoffStep) or one.source.name == "besu-peers"]
    west, north = (one for one in steps if isinstance(one, HandoffStep))
    namespaces = {one.id: one.namespace for one in steps}
    stores = {}

    def refresh(west_list):
        answers = {}
        for cluster, namespace, peers in (
            ("east", west.source.namespace, '["delta"]'),
            ("west", namespaces[west.target_step], west_list),
            ("north", namespaces[north.target_step], '["delta"]'),
        ):
            config_map = {"metadata": {"name": "besu-peers"}, "data": {west.key: peers}}
            answers[ObjectList(cluster, "v1", "ConfigMap", namespace)] = (config_map,) if peers else ()
        updates = apply_rule(network, steps, answers | stores, HandoffMaterial.plan_refresh, clusters)
        stores.update({ObjectList(name, "v1", "ConfigMap", HOME): parts for name, parts in updates.items()})
        return updates

    assert refresh('["delta"]') and refresh("[]")
    assert not refresh("[]") and not refresh(None)
    assert apply_rule(network, steps, stores, lambda one: one.find(west), ("west",)) == StoredMaterial(b"[]", 2)
