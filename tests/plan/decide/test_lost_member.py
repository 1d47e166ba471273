"""A Fabric member with an empty cluster learns from a bundle whether the ledger already has its certificates."""

from __future__ import annotations

import pytest

from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.observed.questions import ImportedBundles
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.records.effects import Fact
from tests.consortium.operators import describe_fabric
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.network.documents import build_network
from tests.operations.deploy.handoff.exported_bundles import export_bundle
from tests.platforms.fabric.records import record_deployment

ALONE, PAIR, THREE = ("maker",), ("maker", "carrier"), ("maker", "carrier", "bank")


def make_network(names, version="2.5.4"):
    document = describe_fabric(names)
    document["platform"] |= {"version": version, "chaincodes": []}
    for cluster in document["clusters"]:
        cluster["context"] = cluster["name"]
    for organization in document["organizations"][1:]:
        organization["fabric"]["orderers"] = 0
    return build_network(document)


def export_after(networks, receiver, **options):
    """Return the founder's bundle. It has deployed each network but the last, which it is deploying."""
    state = None
    for network in networks[:-1] or networks:
        state = record_deployment(seen_by(network, ["maker"]), state)
    return export_bundle(networks[-1], state, "maker", receiver, **options)


def is_refused(network, name, bundle):
    own = seen_by(network, [name])
    received = ReceivedContent()
    received.add(bundle)

    def propose(running):
        running.answers[ImportedBundles(own.name)] = received.summarize()
        return decide(own, running, Command("deploy", planner=plan_network))

    proposal = ClusterModel().evaluate(
        propose, own, {cluster: ObservedCluster(cluster) for cluster in list_own_clusters(own)}
    )
    is_known = any(Fact.KNOWN_TO_OTHERS in loss.facts for loss in proposal.last.losses)
    assert is_known == (proposal.error is not None), proposal.error
    return is_known


@pytest.mark.parametrize(
    "networks",
    [[(PAIR,)], [(THREE,)], [(PAIR,), (PAIR, "2.5.16")], [(ALONE,), (PAIR,)], [(PAIR,), (THREE,)]],
    ids=["founded", "third-operator", "upgraded", "admitted", "after-another-admission"],
)
def test_a_member_on_the_ledger_gets_no_new_keys(networks):
    networks = [make_network(*arguments) for arguments in networks]
    assert is_refused(networks[-1], "carrier", export_after(networks, "carrier"))


def test_a_member_may_start_before_the_channel_exists():
    network = make_network(PAIR)
    assert not is_refused(network, "carrier", export_after([network], "carrier", is_done=lambda step: False))


@pytest.mark.parametrize("layouts", [[PAIR, THREE], [THREE, PAIR, THREE]], ids=["new", "returning"])
def test_a_member_may_start_before_its_admission(layouts):
    networks = list(map(make_network, layouts))
    bundle = export_after(networks, "bank", is_done=lambda step: step.release == "orders")
    assert not is_refused(networks[-1], "bank", bundle)


def test_a_removed_member_may_start_before_the_founder_has_deployed_its_return():
    bundle = export_after([make_network(THREE), make_network(PAIR)], "carrier")  # an exchange has one for everybody
    assert not is_refused(make_network(THREE), "bank", bundle)
