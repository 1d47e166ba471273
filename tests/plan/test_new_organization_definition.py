"""Every signer of an admission gets the new organization's definition from that organization."""

import json

import pytest

from bevel_tui.clusters.state.bundle_file import Bundle, Item, creation_time, dump, pack_items, parse_bundle
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.handoff.bundle_import import check_against_plan
from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError
from tests.network.documents import FABRIC, build_network

BROKER = {"name": "broker", "cluster": "east", "fabric": {"peers": 1}}
GROWN = build_network({**FABRIC, "organizations": [*FABRIC["organizations"], BROKER]})


def record_admission():
    return RecordedState.of(build_network(FABRIC)).after(GROWN)


def list_definitions(plan):
    return [step for step in plan.steps if step.id.startswith("handoff/definition/")]


def unshare_definitions(data):
    updates = [{**entry, "shares_definition": False} for entry in json.loads(data["updates.json"])]
    return {**data, "updates.json": json.dumps(updates)}


def list_receivers(data):
    plan = build(GROWN, of_data(data, GROWN).after(GROWN))
    return {step.target_object.namespace for step in list_definitions(plan)}


def test_an_admission_in_an_older_record_gets_no_new_steps():
    data = to_data(record_admission())
    assert list_receivers(data) == {"supplychain-net", "carrier-net"}
    assert list_receivers(unshare_definitions(data)) == {"supplychain-net"}


def import_bundle_for_both_signers(own_names, sender):
    own = seen_by(GROWN, own_names)
    plan = build(own, record_admission())
    steps = list_definitions(plan)
    exports = list_definitions(build(seen_by(GROWN, ["broker"]), record_admission()))
    deliveries = [(Item.of(step.id, step.source, {step.source.name: b"{}"}), step.receivers) for step in exports]
    header = {"network": own.name, "platform": "fabric", "plan": plan.id, "created": creation_time()}
    content = {"from": [sender], "for": ["carrier", "supplychain"], "items": pack_items(deliveries)}
    bundle = parse_bundle(dump(Bundle.model_validate(header | content).sealed()).encode())
    assert len(bundle.items) == 1
    received = ReceivedContent()
    received.add(check_against_plan(own, plan, bundle).content)
    return [received.source(step)["data"] for step in steps if step.crossing == "import"]


@pytest.mark.parametrize("own_names", [["carrier"], ["supplychain"], ["supplychain", "carrier"]])
def test_one_bundle_serves_several_receivers(own_names):
    assert import_bundle_for_both_signers(own_names, "broker") == [{"broker-new-data": "{}"}] * len(own_names)


def test_another_signer_cannot_supply_the_definition():
    with pytest.raises(BevelError) as raised:
        import_bundle_for_both_signers(["carrier"], "supplychain")
    assert raised.value.details == (
        "handoff/definition/broker->carrier/broker-new-data: this material cannot come from supplychain",
    )
