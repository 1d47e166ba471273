"""Check that the lists of peers still contain what their Jobs wrote, because these lists decide who may connect."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.plan.decide.decision import pair_releases
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal, PlannedProposal
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.platforms.common.peer_lists import PeerListDrift
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import kubectl
from bevel_tui.records.effects import ALLOWLIST_DIFFERS, make_effect
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.text.enumerations import join_names


def find_peer_list_drift(proposal: PlannedProposal, step: ReleaseStep) -> PeerListDrift:
    """Return how a list of peers differs from what an unchanged release wrote, unless its Job is still running."""
    running = proposal.running
    module = platform(proposal.network.platform.type).peer_lists()
    if module is None:
        return PeerListDrift()

    def read_config_map(name: str) -> Mapping[str, str]:
        return KubeObject(running.find(step.cluster, ObjectRef("v1", "ConfigMap", name, step.namespace))).data

    drift = module.compare_peer_list(step, read_config_map)
    if not drift.config_map:
        return drift
    jobs = [running.find(step.cluster, ref) for ref in list_rendered(step, "Job")]
    is_running = any(job and evaluate_readiness("Job", job).state != "ready" for job in jobs)
    return PeerListDrift() if is_running else drift


def warn_about_unknown_peers(proposal: DecidedProposal) -> Additions:
    """Warn about the allowlists' entries that a deployment keeps, because someone may have added them on purpose."""
    effects = []
    for step, decision in pair_releases(proposal.plan.steps, proposal.decisions):
        drift = find_peer_list_drift(proposal, step) if decision.records else PeerListDrift()
        if not drift.unknown:
            continue
        cluster = proposal.running.clusters[step.cluster]
        edit = kubectl(step.namespace, f"edit configmap {drift.config_map}")
        advice = advise("To remove them: ", edit.for_context(cluster.context, cluster.kubeconfig))
        text = (
            f"the allowlist of {step.organization} admits nodes that are not in the preset: "
            f"{join_names(drift.unknown, most=4)}"
        )
        effects.append(
            replace(make_effect(ALLOWLIST_DIFFERS, str(step.organization), text, "warning"), postscript=advice)
        )
    return Additions(effects=effects)
