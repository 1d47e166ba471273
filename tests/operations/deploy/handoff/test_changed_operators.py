"""`handoff show` has no records, yet accepts the bundles of a network that one operator has founded and then handed over."""

from __future__ import annotations

from bevel_tui import api
from bevel_tui.clusters.state.bundle_file import save_bundle
from bevel_tui.network.ownership import seen_by
from tests.consortium.operators import describe_fabric
from tests.network.documents import build_network
from tests.operations.deploy.handoff.exported_bundles import export_bundle
from tests.platforms.fabric.records import record_deployment


def export_and_show(network, sender, receiver, folder):
    bundle = export_bundle(network, record_deployment(network), sender, receiver)
    save_bundle(bundle, folder / "bundle.yaml")
    return api.open_bundle(folder / "bundle.yaml", seen_by(network, [receiver]))


def test_a_report_of_an_update_that_the_preset_does_not_explain_is_accepted(tmp_path):
    bundle = export_and_show(api.load("fabric-two-clusters"), "supplychain", "carrier", tmp_path)
    assert any("-update-" in step_id for step_id in bundle.done)
    assert not bundle.memory


def test_the_signers_of_such_an_update_get_the_record_that_explains_it(tmp_path):
    document = describe_fabric(("maker", "carrier"))
    for cluster in document["clusters"]:
        cluster["context"] = cluster["name"]
    bundle = export_and_show(build_network(document), "maker", "carrier", tmp_path)
    assert bundle.memory and any(item.handoff.startswith("handoff/update/") for item in bundle.items)
