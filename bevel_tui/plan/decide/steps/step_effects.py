"""The effects of a deployment on single nodes and on manual changes, from the decision for each step and the volumes."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.network.node_effects import NodeAction, NodeChange, list_node_effects
from bevel_tui.network.services import list_services
from bevel_tui.network.stop_rule import list_pauses, list_stoppable_nodes
from bevel_tui.plan.decide.decision import Decision, may_change, pair_releases
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.manual_changes import describe_overwritten, is_stopped, list_changes, restarts_pods
from bevel_tui.plan.running.node_roles import plan_stop_lanes
from bevel_tui.plan.running.node_volumes import NodeVolume, list_volumes, plan_images, presume_mark
from bevel_tui.plan.running.running import pair_each
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.volume_marks import Images
from bevel_tui.plan.step_queries import find_gateway, list_rendered, select_releases
from bevel_tui.platforms.common.patches.routes import NO_CHART_ROUTES
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.changed_objects import ADDED, describe_fields, name_object
from bevel_tui.records.snapshot import ChangedObject
from bevel_tui.records.steps import ReleaseStep, Step

#: by the id of a release's step
ManualChanges = Mapping[str, Sequence[ChangedObject]]


def judge_step_effects(proposal: Proposal) -> Proposal:
    """Add the effects of the decided steps, their refusals, and a notice for each manual change that stays."""
    manual_changes = _find_manual_changes(proposal)
    effects = list_step_effects(proposal, manual_changes)
    notices = _describe_staying_changes(proposal, manual_changes)
    return replace(proposal, effects=(*proposal.effects, *effects)).add_notices(notices).judge(effects)


def _find_manual_changes(proposal: Proposal) -> ManualChanges:
    """Compare each release with its newest revision. A failed one may lack fields and objects that nobody has removed."""

    def compare(step: ReleaseStep) -> list[ChangedObject]:
        observed, newest = RunningCluster(proposal.running, step.cluster), proposal.decisions[step.id].records[-1]
        changes = list_changes(observed, str(step.namespace), newest)
        return [change for change in changes if newest.status == "deployed" or change.by]

    steps = [step for step, decision in pair_releases(proposal.plan.steps, proposal.decisions) if decision.records]
    return {step.id: changes for step, changes in pair_each(compare, steps)}


def _describe_staying_changes(proposal: Proposal, manual_changes: ManualChanges) -> Iterator[Notice]:
    for step in select_releases(proposal.plan.steps):
        for change in manual_changes.get(step.id, ()):
            is_applied = may_change(proposal.decisions[step.id])
            fields = tuple(field for field in change.fields if not is_applied or field.endswith(ADDED))
            if fields:
                described = describe_fields(replace(change, fields=fields))
                text = f"A manual change of {name_object(change)} in {step.cluster} stays ({described})."
                yield Notice(level="warning", cluster=step.cluster, text=text, code="manual-change-stays")


def list_step_effects(proposal: Proposal, manual_changes: ManualChanges) -> list[Effect]:
    """Return what happens to nodes, to gateways and to manual changes, and the pauses of the ledger that this causes."""
    past, decided = proposal.former_state, pair_releases(proposal.plan.steps, proposal.decisions)
    applied = [step for step, decision in decided if may_change(decision)]
    overwritten = [(step, change) for step in applied for change in manual_changes.get(step.id, ())]
    nodes = _list_changed_nodes(proposal)
    nodes += _list_repaired_nodes(proposal, applied, manual_changes, {node.step for node in nodes})
    restarting = {node.step for node in nodes if node.action == "restart"}
    effects = [
        *list_node_effects(nodes, _list_lanes(proposal) if restarting else ()),
        *list_pauses(past.deployed if past else proposal.network, restarting),
        *_list_gateway_restarts(proposal, overwritten),
    ]
    for step, change in overwritten:
        effects += describe_overwritten(step.cluster, change)
    return effects + _list_corrections(proposal)


def _list_repaired_nodes(
    proposal: Proposal, steps: Iterable[ReleaseStep], overwritten: ManualChanges, known: Container[str]
) -> list[NodeChange]:
    """Return the nodes whose pods start or restart only because a manual change is overwritten."""
    roles, nodes = find_roles(proposal.network), []
    for step in steps:
        changes = overwritten.get(step.id, ())
        is_resumed = any(map(is_stopped, changes))
        if step.id not in known and _is_node(step, roles) and (is_resumed or any(map(restarts_pods, changes))):
            action: NodeAction = "resume" if is_resumed else "restart"
            nodes.append(NodeChange(step.id, str(step.organization), step.release, roles[step.id], action))
    return nodes


def _list_changed_nodes(proposal: Proposal) -> list[NodeChange]:
    """Return the nodes that are added or removed, or that get another chart or other values."""
    past = proposal.former_state
    roles = {**(find_roles(past.applied) if past else {}), **find_roles(proposal.network)}
    rebuilt_ids = {step.id.removeprefix(PREFIX) for step in proposal.removals.early}
    releases = (*list_changed_releases(proposal, proposal.decisions), *select_releases(proposal.removed))
    steps = [step for step in releases if _is_node(step, roles)]
    volumes = list_volumes(proposal.running, (step for step in steps if step.id not in rebuilt_ids))
    former_steps = {step.id: step for step in proposal.former_steps}
    nodes = []
    for step in steps:
        own_volumes = [volume for volume in volumes if volume.step is step]
        step_id, decision = step.id.removeprefix(PREFIX), proposal.decisions.get(step.id)
        if decision is not None and _keeps_pods(proposal, step, former_steps.get(step_id), decision):
            continue
        action = _name_action(decision, is_rebuilt=step_id in rebuilt_ids, has_volumes=bool(own_volumes))
        images = _collect_images(step, own_volumes, former_steps.get(step_id), decision)
        nodes.append(NodeChange(step_id, str(step.organization), step.release, roles[step_id], action, *images))
    return nodes


def _list_lanes(proposal: Proposal) -> list[set[str]]:
    """Return the step ids of the nodes that the deployment stops in turn."""
    releases = {step.id: step for step in select_releases(proposal.plan.steps) if step.id in proposal.decisions}
    nodes = [node for node in list_stoppable_nodes(proposal.network) if node.managed and node.id in releases]
    return [{node.id for node in lane} for lane in plan_stop_lanes(list_services(proposal.network), nodes, releases)]


def list_changed_releases(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[ReleaseStep]:
    """Return the releases that get another chart or other values. A repair applies what is installed, and is left out."""
    changed = []
    for step, decision in pair_releases(proposal.plan.steps, decisions):
        newest = decision.records[-1] if decision.records else None
        if decision.changes and (newest is None or newest.status != "deployed" or newest.digest != decision.digest):
            changed.append(step)
    return changed


def _is_node(step: ReleaseStep, roles: Container[str]) -> bool:
    """The Jobs that install or approve a chaincode have its role, too."""
    has_pods = bool(list_rendered(step, "StatefulSet", "Deployment"))
    return has_pods and step.id.removeprefix(PREFIX) in roles


def _keeps_pods(proposal: Proposal, step: ReleaseStep, former: Step | None, decision: Decision) -> bool:
    """Whether only its routes change, or values that only its Jobs read."""
    if not isinstance(former, ReleaseStep) or not decision.records or decision.corrections or former.earlier:
        return False
    if step.values == former.values:
        return set(step.patches) ^ set(former.patches) == {NO_CHART_ROUTES}
    paths = platform(proposal.network.platform.type).job_values.get(step.chart, ())
    has_same_values = _omit_paths(step.values, paths) == _omit_paths(former.values, paths)
    return has_same_values and set(step.patches) == set(former.patches)


def _omit_paths(values: Mapping[str, object], paths: Collection[str]) -> dict[str, object]:
    """Return the values without these dotted paths, and without the mappings that are then empty."""
    kept: dict[str, object] = {}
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
    planned = Images().union(*(images.get(volume.workload, ()) for volume in volumes))
    if decision is not None and decision.form is not None:
        # an adopted release keeps the images that the preset does not change
        kept = plan_images(former_step).values() if isinstance(former_step, ReleaseStep) else [planned]
        planned = planned.difference(*kept)
    opened = Images().union(*(mark.opened for mark in marks))
    return planned, opened, Images().union(*(mark.possible for mark in marks)) - opened


def _list_gateway_restarts(proposal: Proposal, overwritten: Iterable[tuple[Step, ChangedObject]]) -> list[Effect]:
    decisions = proposal.decisions
    updated: list[Step] = [step for step in list_changed_releases(proposal, decisions) if decisions[step.id].records]
    updated += [step for step, change in overwritten if restarts_pods(change)]
    return [
        make_effect("gateway-changes", name, f"the gateway of cluster {name} is updated; open connections may close")
        for name in dict.fromkeys(step.cluster for step in select_releases(updated) if _is_gateway(proposal, step))
    ]


def _is_gateway(proposal: Proposal, step: ReleaseStep) -> bool:
    gateway = find_gateway(proposal.plan.steps, step.cluster)
    return step.origin == "gateways" and gateway is not None and gateway.service in list_rendered(step)


def _list_corrections(proposal: Proposal) -> list[Effect]:
    names = {
        correction.name: None
        for decision in proposal.decisions.values()
        if decision.changes and decision.uncorrected is None
        for correction in decision.corrections
    }
    sentence = f"the changed releases get these corrections: {', '.join(names)}"
    return [make_effect("corrections", proposal.plan.network_name, sentence)] if names else []
