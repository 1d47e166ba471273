"""A resumption does not repeat the Jobs that need an absent organization."""

import pytest

from bevel_tui.network.load import load
from bevel_tui.plan.decide.steps.job_reruns import explain_rerun
from bevel_tui.plan.decide.steps.postponed_jobs import POSTPONED, announce_postponed
from bevel_tui.plan.step_queries import select_releases
from tests.laws.cluster_model import ClusterModel
from tests.operations.deploy.absence.outages import (
    TRADE,
    edit,
)

pytestmark = pytest.mark.timeout(600)


def model_stopped_network():
    """Return a model of a stopped network whose channel was updated, and the network."""
    network = edit(load(TRADE), ("platform.channels.0.batch", {"timeout": "1s"}))
    model = ClusterModel()
    model.deploy(network).enforce()
    model.stop(network)
    return model, network


def list_updates(proposal):
    return [step for step in select_releases(proposal.plan.steps) if "update" in step.values]


def test_the_notice_names_postponed_jobs_and_whom_they_wait_for():
    model, network = model_stopped_network()
    proposal = model.propose_without(network, "east")
    (update,) = [step for step in list_updates(proposal) if step.organization == "carrier"]
    (notice,) = announce_postponed(proposal, {update.id: POSTPONED})
    assert notice.code == "jobs-postponed"
    assert f"includes maker: carrier/{update.release}." in notice.text


def test_a_signer_signs_again_only_if_a_later_signers_job_is_installed_again():
    model, network = model_stopped_network()
    proposal = model.propose(network)
    updates = list_updates(proposal)
    assert [explain_rerun(proposal, step) for step in updates] == [
        "carrier's Job runs again, and needs a current result from this one",
        "",
    ]
    model.deploy(network).enforce()
    assert [explain_rerun(model.propose(network), step) for step in updates] == ["", ""]
