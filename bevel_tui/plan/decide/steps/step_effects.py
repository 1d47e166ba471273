"""The effects of a deployment on single nodes and on manual changes, from the decision for each step and the volumes."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.network.node_effects import NodeAction, NodeChange, list_node_effects
from bevel_tui.network.services import list_services
from bevel_tui.network.stop_rule import list_pauses, list_stoppable_nodes
from bevel_tui.plan.decide.decision import Decision, may_change
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.manual_changes import describe_overwritten, is_stopped, list_changes, restarts_pods
from bevel_tui.plan.running.node_roles import plan_stop_lanes
from bevel_tui.plan.running.node_volumes import NodeVolume, list_volumes, plan_images, presume_mark
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.volume_marks import Images
from bevel_tui.platforms.common.patches.routes import NO_CHART_ROUTES
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.changed_objects import ADDED, describe_fields, name_object
from bevel_tui.records.snapshot import ChangedObject
from bevel_tui.records.steps import AddressStep, ReleaseStep, Step

#: by the id of a release's step
ManualChanges = Mapping[str, Sequence[ChangedObject]]


def judge_step_effects(proposal: Proposal) -> Proposal:
    """Add the effects of the decided steps, their refusals, and a notice for each manual change that stays."""
    manual_changes = _find_manual_changes(proposal)
    effects = list_step_effects(proposal, proposal.decisions, manual_changes)
    notices = _describe_staying_changes(proposal, manual_changes)
    completed = replace(proposal, effects=(*proposal.effects, *effects), notices=(*proposal.notices, *notices))
    return completed.judge(effects)


def _find_manual_changes(proposal: Proposal) -> ManualChanges:
    """Compare each release with its newest revision. A failed one may lack fields and objects that nobody has removed."""

    def compare(step: ReleaseStep) -> list[ChangedObject]:
        observed, newest = RunningCluster(proposal.running, step.cluster), proposal.decisions[step.id].records[-1]
        changes = list_changes(observed, str(step.namespace), newest)
        return [change for change in changes if newest.status == "deployed" or change.by]

    decided = [step for step in _select_releases(proposal.plan.steps) if step.id in proposal.decisions]
    steps = [step for step in decided if proposal.decisions[step.id].records]
    return dict(zip((step.id for step in steps), apply_to_each(compare, steps), strict=True))


def _describe_staying_changes(proposal: Proposal, manual_changes: ManualChanges) -> Iterator[Notice]:
    for step in _select_releases(proposal.plan.steps):
        for change in manual_changes.get(step.id, ()):
            is_applied = may_change(proposal.decisions[step.id])
            fields = tuple(field for field in change.fields if not is_applied or field.endswith(ADDED))
            if fields:
                described = describe_fields(replace(change, fields=fields))
                text = f"A manual change of {name_object(change)} in {step.cluster} stays ({described})."
                yield Notice(level="warning", cluster=step.cluster, text=text, code="manual-change-stays")


def list_step_effects(
    proposal: Proposal, decisions: Mapping[str, Decision], manual_changes: ManualChanges | None = None
) -> list[Effect]:
    """Return what happens to nodes, to gateways and to manual changes."""
    applied = [step for step in _select_releases(proposal.plan.steps) if step.id in decisions]
    applied = [step for step in applied if may_change(decisions[step.id])]
    overwritten = {step.id: (manual_changes or {}).get(step.id, ()) for step in applied}
    nodes = _list_changed_nodes(proposal, decisions)
    nodes += _list_repaired_nodes(proposal, applied, overwritten, {node.step for node in nodes})
    restarting = {node.step for node in nodes if node.action == "restart"}
    past = proposal.former_state
    updated = [step for step in list_changed_releases(proposal, decisions) if decisions[step.id].records]
    updated += [step for step in applied if any(map(restarts_pods, overwritten[step.id]))]
    return [
        *list_node_effects(nodes, _list_lanes(proposal, decisions) if restarting else ()),
        *list_pauses(past.deployed if past else proposal.network, restarting),
        *_list_gateway_restarts(proposal, updated),
        *(
            effect
            for step in applied
            for one in overwritten[step.id]
            for effect in describe_overwritten(step.cluster, one)
        ),
        *_list_corrections(proposal, decisions),
    ]


def _list_repaired_nodes(
    proposal: Proposal, steps: Iterable[ReleaseStep], overwritten: ManualChanges, known: Container[str]
) -> list[NodeChange]:
    """Return the nodes whose pods start or restart only because a manual change is overwritten."""
    roles, nodes = find_roles(proposal.network), []
    for step in steps:
        is_resumed = any(map(is_stopped, overwritten[step.id]))
        if (
            step.id not in known
            and _is_node(step, roles)
            and (is_resumed or any(map(restarts_pods, overwritten[step.id])))
        ):
            action: NodeAction = "resume" if is_resumed else "restart"
            nodes.append(NodeChange(step.id, str(step.organization), step.release, roles[step.id], action))
    return nodes


def _list_changed_nodes(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[NodeChange]:
    """Return the nodes that are added or removed, or that get another chart or other values."""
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
    return nodes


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


def _list_gateway_restarts(proposal: Proposal, updated: Iterable[ReleaseStep]) -> list[Effect]:
    clusters = {step.cluster: None for step in updated if step.origin == "gateways" and _is_gateway(proposal, step)}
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
