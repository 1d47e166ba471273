"""The `deploy` and `close` commands, which observe the clusters, decide what to change, and execute the changes.

Nothing is changed before `execute`, with one exception. If the network's hostnames contain the addresses of gateways
that do not exist yet, the gateways are installed first, and the first two phases are then repeated with the final
hostnames.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from bevel_tui.clusters.connected_cluster import add_consents
from bevel_tui.clusters.exchange.inbox import Inbox
from bevel_tui.clusters.observe import observe
from bevel_tui.clusters.secret_references import Secrets
from bevel_tui.clusters.shared_connections import end_observation, share_connections
from bevel_tui.clusters.silent_contexts import forget_silence, remember_silence
from bevel_tui.operations.deploy import gateways_first
from bevel_tui.operations.deploy.announce import announce_changes, announce_decisions, announce_effects, announce_steps
from bevel_tui.operations.deploy.build_images import build_images
from bevel_tui.operations.deploy.deployment_readers import list_deployment_readers
from bevel_tui.operations.deploy.execute import execute
from bevel_tui.operations.deploy.execute_plan import create_run_context
from bevel_tui.operations.deploy.install.image_pulls import require_images
from bevel_tui.operations.deploy.install.terminating_objects import wait_for_namespaces
from bevel_tui.operations.deploy.present_clusters import connect_present
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.step_tools import StepTools, has_unset_or_special_secrets, resolve_secrets
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.consent import require_consent
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.decision import NOTHING, list_unsettled
from bevel_tui.plan.decide.gateways.auto_domains import find_undecided
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.repair_only import is_beside_unfinished_change


async def deploy_network(run: Run) -> bool:
    """Run a deployment. Return False if it was stopped before making any change. Raises BevelError.

    If there is nothing to change, the whole run, including its checks, shares a single observation of the clusters,
    unless a step fails or has to wait.
    """
    with share_connections(), remember_silence():
        try:
            return await _deploy(run)
        finally:
            if run.control is not None:  # a screen stays open, and its user can try again
                forget_silence()


async def _deploy(run: Run) -> bool:
    proposal = await run.cancel.unless_stopped(_observe_and_decide(run))
    if proposal is None:
        return False
    if not run.options.repair:
        await run.cancel.unless_stopped(build_images(run, proposal.running))
    if proposal.nodes.new_images:
        await run.cancel.unless_stopped(require_images(create_run_context(run, proposal)))
    if run.cancel.stopping.is_set():
        return False
    if find_undecided(proposal.plan) and not is_beside_unfinished_change(proposal):
        proposal = await _decide_with_gateways(run, proposal)
    if proposal is not None:
        await execute(run, proposal)
    return True


async def _observe_and_decide(run: Run) -> Proposal:
    """Return a proposal that passes all rules and admission checks. Raises BevelError."""
    if not run.options.repair and (run.command.plan is not None or has_unset_or_special_secrets(run.preset)):
        resolve_secrets(run.plan)  # report a missing or invalid password before querying any cluster
    connected = await connect_present(run.preset, run.command, run.options.kubeconfig, run.backends.connect)
    run.preset, run.command, clusters = connected
    run.clusters = add_consents(clusters, run.command.allowed)
    inbox = run.open_inbox()
    readers = list_deployment_readers(run.clusters, run.options, run.backends, inbox, partial(_start_steps, run, inbox))
    running = await observe(run.preset, run.clusters, run.command, readers)
    proposal = decide(run.preset, running, run.command)
    if proposal.terminating or list_unsettled(proposal.decisions):
        end_observation()
    if proposal.terminating:
        await _start_steps(run, inbox, proposal)
        await wait_for_namespaces(run, proposal.terminating)
        await run.close()
        run.command = replace(run.command, has_waited=True)
        return await _observe_and_decide(run)
    announce_decisions(run, proposal)
    proposal.enforce()
    if run.options.repair:  # it has opened its tools without them, and fails now if one that it needs is missing
        Secrets.resolve(step for step in proposal.plan.steps if proposal.decisions.get(step.id, NOTHING).uses_helm)
    require_consent(proposal)
    announce_changes(run, proposal)
    announce_effects(run, proposal)
    return proposal


async def _start_steps(run: Run, inbox: Inbox, proposal: Proposal) -> StepTools:
    """Set up the run's `StepTools` and announce its steps. Raises BevelError.

    This is called as soon as the plan is ready, so that the user sees the steps while the charts load, which can be
    slow.
    """
    run.adopt(proposal)
    if is_beside_unfinished_change(proposal):  # the checks would wait for the rest of that change
        run.options = replace(run.options, check=False)
    await run.open_tools(inbox)
    announce_steps(run, proposal)
    return run.tools


async def _decide_with_gateways(run: Run, proposal: Proposal) -> Proposal | None:
    """Install the gateways and return a new proposal that uses their addresses, or None if the run ends here.

    Raises BevelError.
    """
    if not await gateways_first.install_gateways(run, proposal):
        return None
    await run.close()
    run.preset = proposal.network
    if run.command.shown is not None:  # the gateway phase may already have stored the preset
        run.command = replace(run.command, shown=replace(run.command.shown, stored_preset=None))
    with_addresses = await run.cancel.unless_stopped(_observe_and_decide(run))
    if with_addresses is None:
        gateways_first.skip_rest(run, Result("cancelled", "stopped"))
    return with_addresses
