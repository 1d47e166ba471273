"""The effects of a deployment on single nodes, from the decision for each step and from the nodes' volumes."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.network.node_effects import NodeAction, NodeChange, list_node_effects
from bevel_tui.network.services import list_services
from bevel_tui.network.stop_rule import list_pauses, list_stoppable_nodes
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.node_roles import plan_stop_lanes
from bevel_tui.plan.running.node_volumes import NodeVolume, list_volumes, plan_images, presume_mark
from bevel_tui.plan.running.volume_marks import Images
from bevel_tui.platforms.common.patches.routes import NO_CHART_ROUTES
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.steps import AddressStep, ReleaseStep, Step


def judge_step_effects(proposal: Proposal) -> Proposal:
    """Add the effects of the decided steps, and their refusals."""
    effects = list_step_effects(proposal, proposal.decisions)
    return replace(proposal, effects=(*proposal.effects, *effects)).judge(effects)


def list_step_effects(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[Effect]:
    """Return what happens to nodes and gateways."""
    past = proposal.former_state
    roles = {**(find_roles(past.applied) if past else {}), **find_roles(proposal.network)}
    rebuilt_ids = {step.id.removeprefix(PREFIX) for step in proposal.removals.early}
    removed = [step for step in _select_releases(proposal.removed) if _is_node(step, roles)]
    changed = [step for step in list_changed_releases(proposal, decisions) if _is_node(step, roles)]
    volumes = list_volumes(proposal.running, [*(step for step in changed if step.id not in rebuilt_ids), *removed])
    former_steps = {step.id: step for step in proposal.former_steps}
    nodes = []
    for step in (*changed, *removed):
        own_volumes = [volume for volume in volumes if volume.step is step]
        step_id, decision = step.id.removeprefix(PREFIX), decisions.get(step.id)
        if decision is not None and _keeps_pods(proposal, step, former_steps.get(step_id), decision):
            continue
        action = _name_action(decision, is_rebuilt=step_id in rebuilt_ids, has_volumes=bool(own_volumes))
        images = _collect_images(step, own_volumes, former_steps.get(step_id), decision)
        nodes.append(NodeChange(step_id, str(step.organization), step.release, roles[step_id], action, *images))
    restarting = {node.step for node in nodes if node.action == "restart"}
    pauses = list_pauses(past.deployed if past else proposal.network, restarting)
    return [
        *list_node_effects(nodes, _list_lanes(proposal, decisions) if restarting else ()),
        *pauses,
        *_list_gateway_restarts(proposal, decisions),
        *_list_corrections(proposal, decisions),
    ]


def _list_lanes(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[set[str]]:
    """Return the step ids of the nodes that the deployment stops in turn."""
    releases = {step.id: step for step in _select_releases(proposal.plan.steps) if step.id in decisions}
    nodes = [node for node in list_stoppable_nodes(proposal.network) if node.managed and node.id in releases]
    return [{node.id for node in lane} for lane in plan_stop_lanes(list_services(proposal.network), nodes, releases)]


def list_changed_releases(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[ReleaseStep]:
    """Return the releases that get another chart or other values. A repair applies what is installed, and is left out."""
    changed = []
    for step in _select_releases(proposal.plan.steps):
        decision = decisions.get(step.id)
        if decision is None or not decision.changes:
            continue
        newest = decision.records[-1] if decision.records else None
        if newest is None or newest.status != "deployed" or newest.digest != decision.digest:
            changed.append(step)
    return changed


def _select_releases(steps: Iterable[Step]) -> list[ReleaseStep]:
    return [step for step in steps if isinstance(step, ReleaseStep)]


def _is_node(step: ReleaseStep, roles: Container[str]) -> bool:
    """The Jobs that install or approve a chaincode have its role, too."""
    has_pods = any(item.ref.kind in ("StatefulSet", "Deployment") for item in step.expects)
    return has_pods and step.id.removeprefix(PREFIX) in roles


def _keeps_pods(proposal: Proposal, step: ReleaseStep, former: Step | None, decision: Decision) -> bool:
    """Whether only its routes change, or values that only its Jobs read."""
    if not isinstance(former, ReleaseStep) or not decision.records or decision.corrections or former.earlier:
        return False
    if step.values == former.values:
        return set(step.patches) ^ set(former.patches) == {NO_CHART_ROUTES}
    paths = platform(proposal.network.platform.type).job_values.get(step.chart, ())
    return set(step.patches) == set(former.patches) and _omit_paths(step.values, paths) == _omit_paths(
        former.values, paths
    )


def _omit_paths(values: Mapping[str, Any], paths: Collection[str]) -> dict[str, Any]:
    """Return the values without these dotted paths, and without the mappings that are then empty."""
    kept = {}
    for key, value in values.items():
        inner = [path.partition(".")[2] for path in paths if path.partition(".")[0] == key]
        rest = _omit_paths(value, inner) if inner and isinstance(value, Mapping) else value
        if "" not in inner and (rest or not inner):
            kept[key] = rest
    return kept


def _name_action(decision: Decision | None, *, is_rebuilt: bool, has_volumes: bool) -> NodeAction:
    if decision is None:
        return "remove"
    if decision.records and not is_rebuilt:
        return "restart"
    return "resume" if has_volumes else "add"


def _collect_images(
    step: ReleaseStep, volumes: Sequence[NodeVolume], former_step: Step | None, decision: Decision | None
) -> tuple[Images, Images, Images]:
    """Return the planned images of the workloads with volumes, and those that have opened these, or may have."""
    images: Mapping[str, Images] = plan_images(step) if volumes and decision is not None else {}
    marks = [volume.mark or presume_mark(volume, former_step) for volume in volumes]
    planned = frozenset(pair for volume in volumes for pair in images.get(volume.workload, ()))
    if (
        decision is not None and decision.form is not None
    ):  # an adopted release keeps the images that the preset does not change
        kept = plan_images(former_step).values() if isinstance(former_step, ReleaseStep) else [planned]
        planned = planned.difference(*kept)
    opened = frozenset(pair for mark in marks for pair in mark.opened)
    return planned, opened, frozenset(pair for mark in marks for pair in mark.possible) - opened


def _list_gateway_restarts(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[Effect]:
    clusters = {
        step.cluster: None
        for step in list_changed_releases(proposal, decisions)
        if step.origin == "gateways" and decisions[step.id].records and _is_gateway(proposal, step)
    }
    return [
        make_effect("gateway-changes", name, f"the gateway of cluster {name} is updated; open connections may close")
        for name in clusters
    ]


def _is_gateway(proposal: Proposal, step: ReleaseStep) -> bool:
    services = {
        each.service for each in proposal.plan.steps if isinstance(each, AddressStep) and each.cluster == step.cluster
    }
    return any(item.ref in services for item in step.expects)


def _list_corrections(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[Effect]:
    names = {
        correction.name: None
        for decision in decisions.values()
        if decision.changes and decision.uncorrected is None
        for correction in decision.corrections
    }
    sentence = f"the changed releases get these corrections: {', '.join(names)}"
    return [make_effect("corrections", proposal.plan.network_name, sentence)] if names else []
