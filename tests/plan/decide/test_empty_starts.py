"""A node only starts without its irreplaceable data with consent, and a backup does not call that data saved."""

import pytest

from bevel_tui.backup.decide.needed_volumes import choose_needed_volumes
from bevel_tui.operations.deploy.recording import founding_record
from bevel_tui.plan.observed import fingerprints
from tests.plan.decide.move_model import CLAIM, deploy_layout


def deploy_and_mark(layout):
    """Return a network whose keys and claims have the marks that a complete deployment leaves."""
    model = deploy_layout(layout)
    proposal = model.propose(model.network)
    begun = founding_record.build_initial_record(proposal, proposal.running, is_changing=True)
    record = founding_record.build_final_record(proposal, begun, proposal.running, is_complete=True)
    for cluster, marks in founding_record._list_missing_marks(proposal, record, proposal.running):
        context = model.network.cluster(cluster).context
        for ref, mark in marks.items():
            model.put(context, model.objects_in(context)[ref], annotations={fingerprints.ANNOTATION: mark})
    return model


def delete_claims(model):
    model.delete_objects("old", lambda ref: ref.kind == CLAIM)


def replace_claims(model):
    """A StatefulSet creates a new claim, which has no mark."""
    for claim in model.list_objects("old", CLAIM):
        model.put("old", claim, uid=f"new-{claim.uid}", annotations={})


def list_refused(model, *allowed):
    refusals = model.propose(model.network, allowed=allowed).refusals
    return [(refusal.effect.action, refusal.effect.name) for refusal in refusals]


def list_backup_losses(model):
    needed = choose_needed_volumes(model.propose(model.network, "back-up"), ["mint", "bank"], {})
    return [(loss.code, loss.organization) for loss in needed.losses]


def test_an_intact_database_needs_no_consent():
    model = deploy_and_mark("corda")
    assert (list_refused(model), list_backup_losses(model)) == ([], [])


@pytest.mark.parametrize("lose", [delete_claims, replace_claims])
def test_a_lost_database_needs_consent_and_is_not_called_saved(lose):
    model = deploy_and_mark("corda")
    lose(model)
    assert list_refused(model) == [("start-empty", "lost-data/bank")]
    assert list_refused(model, "lost-data/bank") == []
    assert list_backup_losses(model) == [("data-lost", "bank")]


@pytest.mark.parametrize("lose", [delete_claims, replace_claims])
def test_blocks_that_another_node_has_need_no_consent(lose):
    model = deploy_and_mark("member")
    lose(model)
    assert (list_refused(model), list_backup_losses(model)) == ([], [])
