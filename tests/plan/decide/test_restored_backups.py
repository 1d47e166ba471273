"""What an operator is told when a lost cluster returns from a backup, and which changes a deployment then makes again."""

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.proposal import Additions
from bevel_tui.plan.decide.steps.returning_nodes import plan_returns
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.fabric.charts import channel_update_chart
from tests.network.documents import with_values
from tests.plan.decide.move_model import deploy_layout

UNCHECKED_ORIGINAL = (
    "The original cluster west is not responding or is not in the kubeconfig, so bevel-tui cannot check that its nodes "
    "are stopped or that the backup has their newest data. Never run two nodes with the same keys."
)
SHOP = {"name": "shop", "cluster": "east", "fabric": {"peers": 1}}


@pytest.mark.parametrize(("responding", "warnings"), [(("east", "new"), [UNCHECKED_ORIGINAL]), (("old", "new"), [])])
def test_a_restore_warns_if_it_cannot_see_that_the_original_nodes_are_stopped(responding, warnings):
    model = deploy_layout("member")
    model.scale("old", 0)
    backups = model.back_up()
    model.responding = responding
    assert model.restore_backups(backups) == warnings


def deploy_edit(model, *edits, allowed=()):
    document = model.network.model_dump(mode="json", by_alias=True, exclude_unset=True)
    model.network = resolve_defaults(Network.model_validate(with_values(document, *edits)))
    proposal = model.deploy(model.network, allowed=allowed)
    proposal.enforce()
    return proposal


def complete_updates(model, proposal, time):
    """Add the Jobs that have updated the channel from cluster east, and return their names by step ID."""
    names = {}
    for step in select_releases(proposal.plan.steps):
        if step.chart == channel_update_chart.CHART and step.cluster == "east":
            (ref,) = list_rendered(step, "Job")
            job = {"apiVersion": ref.api_version, "kind": ref.kind, "status": {"completionTime": time}}
            model.objects_in("east")[ref] = {**job, "metadata": {"name": ref.name, "namespace": ref.namespace}}
            names[step.id] = (ref.name,)
    assert names
    return names


def lose_the_orderer(model, backups):
    """Restore the only orderer in another cluster, and return what an unchanged preset would do about the lost blocks."""
    model.responding = ("east", "new")
    model.restore_backups(backups)
    proposal = model.propose(model.preset("new"), allowed=("old-nodes",))
    proposal.enforce()
    unchanged = proposal.add(Additions(decisions={step.id: NOTHING for step in proposal.plan.steps}))
    return plan_returns(unchanged)


def test_a_rewind_names_the_removals_and_revocations_that_it_undoes():
    model = deploy_layout("all-orderers")
    deploy_edit(model, ("organizations.1.fabric.users", [{"name": "clerk"}]), ("organizations.2", SHOP))
    backups = model.back_up()
    deploy_edit(
        model, ("organizations.1.fabric.users", []), ("organizations.2", ...), allowed=("shop", "user/bank/clerk")
    )

    (rewind,) = (effect for effect in lose_the_orderer(model, backups).effects if effect.code == "ledger-rewinds")

    assert rewind.reason == (
        f"channel main continues from the backup of {backups[0].taken}, "
        "without any later transactions, the removal of shop and the revocation of user bank/clerk"
    )


@pytest.mark.parametrize(("completed", "is_undone"), [("1969-01-01T00:00:00Z", False), ("2100-01-01T00:00:00Z", True)])
def test_only_a_channel_update_from_after_the_backup_runs_again(completed, is_undone):
    model = deploy_layout("all-orderers")
    updates = complete_updates(model, deploy_edit(model, ("organizations.2", SHOP)), completed)

    planned = lose_the_orderer(model, model.back_up())

    assert planned.returning.lost.jobs == (updates if is_undone else {})
