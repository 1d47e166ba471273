"""Which Jobs a resumption postpones, and which make a stop irreversible."""

import pytest

from bevel_tui.network.load import load
from bevel_tui.plan.decide.absence.needed_organizations import map_step_needs
from bevel_tui.plan.decide.steps.postponed_jobs import list_postponed_ids
from tests.laws.cluster_model import ClusterModel
from tests.operations.deploy.absence.outages import TRADE, edit

BATCH = "platform.channels.0.batch"
INSURER = ("organizations.3", {"name": "insurer", "cluster": "west", "fabric": {"orderers": 0, "peers": 1}})


def deploy(*changes):
    network = edit(load(TRADE), *changes)
    model = ClusterModel()
    model.deploy(network).enforce()
    return model, network


def list_postponed(model, network, cluster):
    step_ids = list_postponed_ids(model.propose_without(network, cluster))
    return sorted(step_id.split("/")[1] for step_id in step_ids)


def test_only_an_uninstalled_and_unchanged_batch_update_waits_for_its_signer():
    model, network = deploy((BATCH, {"timeout": "1s"}))
    assert not list_postponed(model, network, "east")
    model.stop(network)
    for cluster in ("east", "west"):
        assert list_postponed(model, network, cluster) == ["carrier-net", "maker-net", "update"]
    assert not list_postponed(model, network, "north")
    assert not list_postponed(model, edit(network, (BATCH, {"timeout": "3s"})), "east")


@pytest.mark.parametrize(("version", "is_needed"), [("2.2.2", True), ("2.5.4", False)])
def test_a_join_job_that_needs_the_founder_makes_a_stop_irreversible(version, is_needed):
    model, network = deploy(INSURER, ("platform.version", version), ("platform.chaincodes", []))
    reason = "maker is needed because the Job of insurer/peer0-orders needs its nodes, unless --as leaves out insurer"
    stop = model.propose_stop(network, "insurer")
    sentence = f"the stopped nodes cannot start again without cluster east: {reason}"
    assert (sentence in [one.reason for one in stop.effects if one.code == "no-resume"]) == is_needed
    model.stop(network)
    needs = map_step_needs(model.propose_without(network, "east")).get("west/insurer-net/peer0-orders", ())
    assert [need.reason for need in needs] == [reason] * is_needed
    assert not map_step_needs(model.propose(network, left_alone=("maker",)))


def test_only_an_unchanged_approval_waits_for_the_orderer_that_its_job_uses():
    model, network = deploy(INSURER)
    model.stop(network)
    assert list_postponed(model, network, "east") == ["insurer-net"]
    assert not list_postponed(model, network, "north")
    assert not list_postponed(model, edit(network, ("platform.chaincodes.0.version", "2")), "east")
