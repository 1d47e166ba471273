"""Index the steps and nodes that a proposal would change."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from bevel_tui.network.changes.node_effects import NodeAction, NodeChange, format_nodes
from bevel_tui.plan.decide.decision import NOTHING, may_change
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.records.effects import locate_in_cluster
from bevel_tui.records.steps import Step
from bevel_tui.text.enumerations import join_names


class PendingWork:
    """What a proposal has left to do. `steps` and `nodes` are keyed by step ID, which has a prefix for a removal."""

    def __init__(self, proposal: Proposal) -> None:
        self.proposal = proposal
        self.rebuilt_ids = {step.id.removeprefix(PREFIX) for step in proposal.removed}
        #: installing one of these steps brings back something that was stopped or lost
        self.established_ids = proposal.list_established_ids()
        steps = (*filter(self._is_pending, proposal.plan.steps), *proposal.removed)
        self.steps = {step.id: step for step in steps}
        self.nodes = {(PREFIX if node.action == "remove" else "") + node.step: node for node in proposal.nodes.changes}
        self._gateway_ids = self._find_restarting("gateway-changes")
        self._tool_ids = self._find_restarting("pods-restart")

    def _is_pending(self, step: Step) -> bool:
        if step.id in self.proposal.repairs or step.id in self.rebuilt_ids:
            return True
        return may_change(self.proposal.decisions.get(step.id, NOTHING))

    def _find_restarting(self, code: str) -> set[str]:
        """Return the IDs of the releases whose objects are named by the effects with this code."""
        places = {place for effect in self.proposal.effects if effect.code == code for place in effect.objects}
        step_ids = set()
        for step in select_releases(self.steps.values()) if places else ():
            if any(locate_in_cluster(step.cluster, ref) in places for ref in list_rendered(step)):
                step_ids.add(step.id)
        return step_ids

    def select_nodes(self, step_ids: Collection[str], *actions: NodeAction) -> list[NodeChange]:
        """Return the nodes of these steps that get one of the actions."""
        return [node for step_id, node in self.nodes.items() if step_id in step_ids and node.action in actions]

    def select_ids(self, step_ids: Iterable[str]) -> tuple[str, ...]:
        """Return those of the IDs whose steps are pending, sorted."""
        return tuple(sorted(self.steps.keys() & step_ids))

    def name_restarts(self, step_ids: Collection[str]) -> tuple[str, ...]:
        """Return what these steps restart, such as ``("3 peers of bank", "the gateway in east")``."""
        names = []
        if nodes := self.select_nodes(step_ids, "restart"):
            names.append(format_nodes(nodes))
        if nodes := self.select_nodes(step_ids, "may-restart"):
            names.append(f"possibly {format_nodes(nodes)}")
        if clusters := sorted(self.steps[step_id].cluster for step_id in self._gateway_ids.intersection(step_ids)):
            names.append(
                f"the gateway in {join_names(clusters)}" if len(clusters) == 1 else f"{len(clusters)} gateways"
            )
        if not self._tool_ids.isdisjoint(step_ids):
            names.append("auxiliary pods")
        return tuple(names)
