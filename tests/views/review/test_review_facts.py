"""The review shows what a deployment would use, which may differ from the answers."""

import pytest

from bevel_tui import api
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.ledger.fatal_losses import describe_cluster_losses
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.views.review import review_facts
from bevel_tui.views.review.review_rows import ReviewTable
from tests.deployed import with_deployed_copy


def open_preset(name, **settings):
    setup = Setup(**settings)
    setup.begin(api.load(name))
    return setup


def read_rows(setup, forecast=None):
    forecast = forecast or setup.estimate(setup.draft.evaluate().network)
    (table,) = [row.table for row in ReviewTable(setup.draft, forecast).rows if row.table]
    return {
        "Volumes": review_facts.describe_volumes(forecast),
        "Context": table.lines[0].context,
        "Domains": ", ".join(line.domain for line in table.lines),
    }


def describe_halves(role):
    return [f"Cluster {name} has 2 of 4 {role}, so losing it stops the ledger." for name in ("east", "west")]


LOSSES = {
    "besu-haproxy": ["Cluster east has all 4 validators, so losing it stops the ledger."],
    "quorum-two-clusters": ["Cluster east has all 4 validators, so losing it stops the ledger."],
    "fabric-two-clusters": [
        "Cluster east has all 3 orderers, so losing it stops channel allchannel.",
        "Losing cluster west stops endorsement on channel allchannel.",
    ],
    "indy-two-clusters": describe_halves("stewards"),
    "substrate-two-clusters": describe_halves("validators"),
    "corda-two-clusters": ["Losing cluster east stops notarization by notary-supplychain-1."],
    "corda-enterprise-two-clusters": ["Losing cluster east stops notarization by notary-supplychain-1."],
}


@pytest.mark.parametrize("preset", LOSSES)
def test_every_ledger_names_the_clusters_that_it_needs(preset):
    assert list(describe_cluster_losses(resolve_defaults(api.load(preset))).warnings) == LOSSES[preset]


def test_surviving_every_loss_is_not_a_warning():
    setup = open_preset("besu-consortium")
    forecast = setup.estimate(api.load("besu-consortium"))
    assert describe_cluster_losses(forecast.network).remark == "The ledger survives the loss of any one cluster."
    assert review_facts.list_warnings(setup.draft, forecast, simulated=True, is_surveying=False) == []


def test_local_clusters_replace_the_contexts_domains_and_sizes():
    setup = open_preset("besu-haproxy")
    setup.draft.set(("clusters", 0, "domain"), "east.acme.org")
    assert read_rows(setup)["Volumes"] == "50 GiB per validator, 50 GiB per member"
    setup.plan_local_clusters(setup.draft.contexts)
    rows = read_rows(setup)
    assert rows["Context"] == "local.besu-haproxy.east"
    assert rows["Domains"] == "east.example.test, west.example.test"
    assert rows["Volumes"] == "2 GiB per validator, 2 GiB per member"


def test_a_domain_that_depends_on_the_gateway_is_shown_as_a_pattern():
    setup = open_preset("besu-haproxy")
    setup.draft.set(("~", "names"), "address")
    assert read_rows(setup)["Domains"] == "<east's IP>.sslip.io, <west's IP>.sslip.io"


def test_leveldb_needs_no_database_volume():
    setup = open_preset("fabric-two-clusters")
    assert read_rows(setup)["Volumes"] == "50 + 20 GiB per peer, 50 GiB per orderer, 0.5 GiB per CA"
    setup.draft.set(("platform", "state_database"), "leveldb")
    assert read_rows(setup)["Volumes"] == "50 GiB per orderer, 50 GiB per peer, 0.5 GiB per CA"


async def test_unreadable_clusters_are_reported(tmp_path):
    setup = open_preset("besu-one-cluster", kubeconfig=str(tmp_path / "missing"))
    (warning,) = (await setup.read_forecast(api.load("besu-one-cluster"))).warnings
    assert warning.startswith("Domains and sizes are not confirmed by the clusters.")


@with_deployed_copy("besu-two-clusters")
async def test_a_running_network_keeps_its_domains_and_larger_volumes(deployed):
    setup = open_preset("besu-two-clusters", kubeconfig=deployed.options.kubeconfig)
    setup.draft.set(("pods", "size"), "small")
    setup.draft.set(("~", "names"), "address")
    rows = read_rows(setup, await setup.read_forecast(setup.draft.evaluate().network))
    assert rows["Domains"] == "east.example.test, west.example.test"
    assert rows["Volumes"] == "50 GiB per validator, 50 GiB per member"


@with_deployed_copy("besu-two-clusters")
async def test_a_conflict_with_another_network_is_shown_with_its_remedy(deployed):
    setup = open_preset("besu-two-clusters", kubeconfig=deployed.options.kubeconfig)
    setup.draft.set(("name",), "second")
    for index, name in enumerate(("mint", "bank")):
        setup.draft.set(("organizations", index, "name"), name)
    forecast = await setup.read_forecast(setup.draft.evaluate().network)
    lines = review_facts.draw_warnings(forecast, [], Canvas(1000))
    assert strip_styles(lines[0]).endswith(f"[{forecast.conflict.code}]")
    assert forecast.conflict.remedy in "\n".join(map(strip_styles, lines))


def test_each_warning_has_one_place():
    setup = open_preset("besu-haproxy")
    setup.draft.set(("platform", "version"), "26.8.0")
    setup.draft.set(("organizations", 0, "besu", "validators"), 2)
    validation = setup.draft.evaluate()
    forecast = setup.estimate(validation.network)
    warnings = review_facts.list_warnings(setup.draft, forecast, simulated=False, is_surveying=False)
    assert validation.problems and not {problem.message for problem in validation.problems} & set(warnings)
    assert sum("advisories" in warning for warning in warnings) == 1
    (reason,) = describe_cluster_losses(forecast.network).warnings
    summary = " ".join(map(strip_styles, review_facts.draw_summary(forecast, Canvas(1000), simulated=False)))
    assert reason in summary and reason not in warnings
