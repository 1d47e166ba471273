"""Final plan of a run, from the recorded state of the network and the other networks in its clusters.

A plan from the caller is used unchanged. A plan of the engine is made again here, because only the clusters know the
permanent decisions (`platforms.common.permanent_facts`) and the networks that share their gateways.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Any, cast

from bevel_tui.clusters.interfaces import PlanLike
from bevel_tui.clusters.state import inventory, recorded_state
from bevel_tui.clusters.state.other_networks import Planner, find_other_networks
from bevel_tui.clusters.state.shared_gateways import (
    join_shared_releases,
    refuse_shared_domains,
    refuse_taken_ports,
    refuse_unenforced_ranges,
)
from bevel_tui.deploy.decide.obsolete_releases import find_removal_steps, list_added_steps
from bevel_tui.deploy.dns import decide_auto_domains
from bevel_tui.deploy.losses import lost_organization_keys, network_state
from bevel_tui.deploy.losses.forget_clusters import exclude_clusters, open_former_clusters, refuse_forgotten_clusters
from bevel_tui.deploy.losses.leaving_signers import find_leaving_signers
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.deploy.running.releases import settle_past
from bevel_tui.deploy.single_node_clusters import choose_small_sizes
from bevel_tui.network.access_effects import list_access_effects
from bevel_tui.network.change_rules import list_effects
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.history import Past
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.plan.build import refuse_new_network
from bevel_tui.plan.ownership import acting_in
from bevel_tui.plan.unapplied_changes import list_unapplied_changes
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ReleaseStep, Step

_NEW_LEDGER = "the ledger starts again from its genesis"


async def make_final_plan(run: Run) -> None:
    """Set `run.history` and `run.shared`, and make the plan again where the clusters say more than the preset.

    Also opens clusters that only the previous version of the network used, except those that are gone for ever. Raises
    BevelError.
    """
    if run.planner is None:
        await read_stored(run)
        return
    if run.command == "deploy":
        refuse_forgotten_clusters(run.network, run.options.forget_clusters)
    await read_stored(run)
    former_state = await recorded_state.recall_past(run.network, run.clusters, run.history.config_maps)
    stated_network = run.network
    run.network = recorded_state.resolve_recorded(stated_network, former_state, run.history.config_maps)
    if former_state is None and run.network != resolve_defaults(stated_network):
        run.adopt(run.planner(run.network, None))
    await decide_auto_domains.use_decided_domains(run, former_state)
    if run.command == "check":
        decide_auto_domains.require_domains(run.network, run.plan)
    run.shared = await find_other_networks(run.plan.network_name, run.clusters, run.planner)
    if former_state is None and (
        (unrecorded := await lost_organization_keys.find_unrecorded(run))
        or (stated_network.defaults is None and await lost_organization_keys.has_unrecorded_bevel_defaults(run))
    ):
        unresolved = stated_network.model_copy(update={"clusters": run.network.clusters})
        run.network = await recorded_state.presume_defaults(unresolved, run.clusters)
        former_state = replace(Past.of(run.network, run.shared.taken()), created=unrecorded)
        former_state = await recorded_state.presume_exposure(former_state, run.clusters)
    if run.options.close and former_state is None:
        raise BevelError(
            Code.USAGE,
            f"Network {run.network.name} is not deployed in these clusters, so there is nothing to close.",
            remedy="New networks are closed from the start: bevel-tui deploy --preset FILE",
        )
    if former_state is None:
        await choose_small_sizes(run, run.planner)
        _plan_new_network(run, run.planner)
    else:
        await _plan_existing_network(run, run.planner, former_state)


def _plan_new_network(run: Run, planner: Planner) -> None:
    if run.command == "deploy":
        refuse_new_network(run.network, has_own_charts=run.options.charts is not None)
    taken_ports = run.shared.taken()
    run.history.new_state = Past.of(run.network, taken_ports)
    run.history.effects = tuple(list_access_effects(None, run.network))
    # the run began with the plan of a new network, which only changes if other networks use its ports
    plan = planner(run.network, run.history.new_state) if any(taken_ports.values()) else run.plan
    if run.command == "deploy":
        refuse_shared_domains(plan.steps, run.shared)
    run.adopt(_join_other_networks(run, plan))


async def _plan_existing_network(run: Run, planner: Planner, former_state: Past) -> None:
    """Plan the changes since `former_state`, and find what they remove or destroy. Raises BevelError."""
    history, allowed = run.history, run.options.allow_destructive
    tried = _read_tried_network(run, former_state)
    recorded = replace(former_state, applied=tried or former_state.applied)
    recorded_plan = planner(recorded.applied, recorded.after(recorded.applied))
    if recorded.stage == "begun":
        former_state = replace(await settle_past(run, recorded, recorded_plan.steps), applied=former_state.applied)
    former_plan = (
        recorded_plan if tried is None else planner(former_state.applied, former_state.after(former_state.applied))
    )
    former_state = replace(
        former_state, leaving=await find_leaving_signers(run, planner, former_state, former_plan.steps)
    )
    history.former_state = former_state
    history.effects = list_effects(former_state, run.network)
    history.former_steps = exclude_clusters(former_plan.steps, run.options.forget_clusters)
    history.losses = await lost_organization_keys.find(run, former_state, former_plan.steps)
    history.was_deployed = run.command == "deploy" and await lost_organization_keys.is_deployed(run, former_plan.steps)
    accepted_losses = [loss for loss in history.losses if loss.permission in allowed]
    replaced_organizations = [loss for loss in accepted_losses if loss.kind == "create-keys"]
    history.effects += tuple(
        Effect(f"{loss.cluster}/{loss.namespace}", "deployed", "missing", "found", GENESIS, _NEW_LEDGER)
        for loss in replaced_organizations
        if loss.permission == GENESIS
    )
    closing = {each.name for each in run.network.organizations if each.managed and run.options.close}
    history.effects += tuple(
        list_unapplied_changes(former_state.with_exposure(closing, "closed"), run.network, history.effects)
    )
    moved_names = {effect.name for effect in history.effects if effect.kind == "move"}
    replaced_names = {loss.organization for loss in replaced_organizations}
    begins_new_ledger = any(effect.kind == "found" for effect in history.effects)

    if begins_new_ledger and GENESIS in allowed:
        run.network = resolve_defaults(run.network, founding=run.network)
        history.new_state = Past.of(run.network, run.shared.taken())
    else:
        next_state = former_state.after(run.network, run.shared.taken())
        created = (next_state.created or frozenset()) - moved_names - replaced_names
        history.new_state = replace(next_state, created=created, leaving=former_state.leaving)
    if run.options.close:
        own_names = {organization.name for organization in run.network.organizations if organization.managed}
        history.new_state = history.new_state.with_exposure(own_names, "closed")
    plan = planner(run.network, history.new_state)
    if run.command == "deploy" and not any(stored.inventory for stored in history.config_maps.values()):
        refuse_taken_ports(plan.steps, former_state.ports, run.shared)
    run.adopt(_join_other_networks(run, plan, former_plan.steps))

    rebuilt_names: set[str] | None = None  # all
    if not begins_new_ledger:
        rebuilt_names = moved_names | {loss.organization for loss in replaced_organizations if not loss.is_in_vault}
    replaced_nodes = {step for loss in accepted_losses for step in loss.steps}
    tried_steps = [
        step
        for step in list_added_steps(former_plan.steps, recorded_plan.steps)
        if set(acting_in(step)) <= run.clusters.keys()
    ]
    history.removals = find_removal_steps(
        (*former_plan.steps, *tried_steps), run.plan.steps, anew=rebuilt_names, nodes=replaced_nodes
    )
    history.renamed_clusters = await network_state.list_renamed_clusters(run, former_state)
    if run.command != "check" and not history.renamed_clusters:
        await open_former_clusters(run, former_state, history.removals)


def _read_tried_network(run: Run, past: Past) -> Network | None:
    """Return the preset of an incomplete run that was to remove something. `past.applied` is then the one before it."""
    inventories = (stored.last_inventory for stored in run.history.config_maps.values())
    data = next((data for data in inventories if recorded_state.LEAVING_KEY in data), None)
    if data is None:
        return None
    tried = parse_stored(data[inventory.NETWORK_KEY], source=f"the inventory of {run.network.name}")
    return tried if tried.platform.type == past.founding.platform.type else None


async def read_stored(run: Run) -> None:
    """Add the clusters that are missing in `run.stored`. Raises BevelError."""
    lacking = {name: access for name, access in run.clusters.items() if name not in run.history.config_maps}
    run.history.config_maps.update(await recorded_state.read(run.plan.network_name, lacking))


def _join_other_networks(run: Run, plan: PlanLike, former_steps: Iterable[Step] = ()) -> PlanLike:
    """Return the plan with the releases that other networks in the clusters share. Raises BevelError(GATEWAY_SHARED)."""
    removed_releases = _release_keys(former_steps) - _release_keys(plan.steps)
    if run.command == "deploy":
        refuse_unenforced_ranges(plan.steps, run.shared, plan.network_name)
    steps = join_shared_releases(plan.steps, run.shared.without(removed_releases), plan.network_name)
    if run.command == "destroy":
        steps = exclude_clusters(steps, run.options.forget_clusters)
    return plan if steps == tuple(plan.steps) else replace(cast("Any", plan), steps=steps)


def _release_keys(steps: Iterable[Step]) -> set[tuple[str, str, str]]:
    return {(step.cluster, str(step.namespace), step.release) for step in steps if isinstance(step, ReleaseStep)}
