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
    while True:
        running = ObservedState("trade", {name: ObservedCluster(name) for name in ("east", "west")}, answers)
        try:
            material = HandoffMaterial(network, steps, running).find(step)
        except NotObserved as missing:
            answers |= dict.fromkeys(missing.questions)
        else:
            return material and material.content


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
    release = {"chart": {"files": [{"name": "files/bank.json", "data": base64.b64encode(secret).decode()}]}}
    packed = base64.b64encode(base64.b64encode(gzip.compress(json.dumps(release).encode()))).decode()
    record = SimpleNamespace(stored={"kind": "Secret", "data": {"release": packed}})
    assert json.loads(find_bank_msp(records=(record,)))["data"] == {"cacerts": "Y2E="}
