"""Find the irreplaceable data whose nodes would all start without it. gate_table.toml has the ways forward.

Only the claims are read. A holder that cannot be seen may still supply the data later, and an empty start does not
prevent that, so it needs no consent.
"""

from __future__ import annotations

from functools import partial
from typing import Literal

from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.recovery.second_ledger import advise_replacement
from bevel_tui.plan.decide.volumes.irreplaceable_data import IrreplaceableData, list_irreplaceable_data
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.data_origins import find_backup_time
from bevel_tui.plan.observed.node_roles import list_ledger_sets
from bevel_tui.plan.observed.observed_state import apply_to_each, select_each
from bevel_tui.plan.observed.volume_marks import is_claim_of
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.records.effects import GENESIS, Effect, make_effect
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.records.remedy import join_advice
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.shell import quoted

#: prefix of the ``--allow-destructive`` values that give up an organization's lost data
LOST_DATA = "lost-data/"
#: endings of the volume claim templates whose contents a node rebuilds or does not need
_REBUILT_TEMPLATES = ("-logs", "-cordapps", "-nodeinfo", "-couchdb")

#: ``replaced`` means that Kubernetes has created a new volume, on which the node may have run since
_VolumeState = Literal["kept", "replaced", "empty"]


def list_empty_starts(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect for each piece of irreplaceable data that a complete deployment had, and that no volume has now."""
    return [_describe_loss(proposal, data) for data in _list_lost_data(proposal)]


def announce_empty_starts(proposal: PlannedProposal) -> list[Effect]:
    """Return a warning for each loss that the user has accepted."""
    if not any(name.startswith(LOST_DATA) for name in proposal.command.allowed):
        return []
    accepted = [loss for loss in list_empty_starts(proposal) if loss.name in proposal.command.allowed]
    return [make_effect("starts-empty", loss.organization, loss.subject, "warning") for loss in accepted]


def has_lost_data(node_id: str, proposal: PlannedProposal) -> bool:
    """Return whether a node would start without irreplaceable data that no other node has."""
    return any(node.id == node_id for data in _list_lost_data(proposal) for node in data.holders)


def _list_lost_data(proposal: PlannedProposal) -> list[IrreplaceableData]:
    facts = proposal.former_state
    if facts is None or not (facts.is_complete or facts.completed) or starts_new_ledger(proposal.effects):
        return []
    candidates = list_irreplaceable_data(facts.deployed, proposal.former_steps)
    return select_each(partial(_is_lost, proposal), [data for data in candidates if not data.partners])


def _list_steps(proposal: PlannedProposal, data: IrreplaceableData) -> list[ReleaseStep]:
    holder_ids = {node.id for node in data.holders}
    return [step for step in select_releases(proposal.former_steps) if step.id in holder_ids]


def _is_lost(proposal: PlannedProposal, data: IrreplaceableData) -> bool:
    steps = _list_steps(proposal, data)
    if len(steps) < len(data.holders) or not all(map(proposal.running.is_own, steps)):
        return False
    planned_ids = {step.id for step in proposal.plan.steps}
    if not any(step.id in planned_ids and step.organization not in proposal.other_names for step in steps):
        return False
    states = set(apply_to_each(partial(_classify_node, proposal, data), steps))
    # Nodes whose volumes were replaced one after the other have fetched the data from each other.
    return states == {"empty"} or (states == {"replaced"} and len(steps) == 1)


def _classify_node(proposal: PlannedProposal, data: IrreplaceableData, step: ReleaseStep) -> _VolumeState:
    claims = [KubeObject(claim) for claim in proposal.running.namespace(step.cluster, step.namespace).claims]
    if step.decided is not None:  # an adopted release may name its claims differently, and they are never marked
        names = [ref.name for ref in list_rendered(step, "StatefulSet") if data.workload in ref.name]
        return "kept" if any(is_claim_of(claim.name, name) for claim in claims for name in names) else "empty"
    by_name = {claim.name: claim for claim in claims}
    states = {_classify_claim(proposal, step, by_name.get(name)) for name in _list_data_claims(data, step)}
    if "empty" in states:
        return "empty"
    return "replaced" if "replaced" in states else "kept"


def _list_data_claims(data: IrreplaceableData, step: ReleaseStep) -> list[str]:
    workloads = [Workload(one) for one in manifests(step) if one["kind"] == "StatefulSet"]
    if data.kind == "blocks":
        ledger_names = {ref.name for ref in list_ledger_sets(step)}
        workloads = [workload for workload in workloads if workload.name in ledger_names]
    return [
        f"{template.name}-{workload.name}-0"
        for workload in workloads
        if data.workload in workload.name
        for template in workload.claim_templates
        if not template.name.endswith(_REBUILT_TEMPLATES)
    ]


def _classify_claim(proposal: PlannedProposal, step: ReleaseStep, claim: KubeObject | None) -> _VolumeState:
    if claim is None or claim.phase == "Lost":
        return "empty"
    if fingerprints.is_marked(claim) or find_backup_time(claim) or {"dataSource", "dataSourceRef"} & claim.spec.keys():
        return "kept"
    # A complete deployment marks keys and claims together. If only the keys are marked, the claim was created later.
    if not any(map(fingerprints.is_marked, proposal.running.namespace(step.cluster, step.namespace).secrets)):
        return "kept"
    return "empty" if claim.phase == "Pending" and "volumeName" not in claim.spec else "replaced"


def _describe_loss(proposal: PlannedProposal, data: IrreplaceableData) -> Effect:
    node = data.holders[0]
    cluster = proposal.running.clusters[node.cluster]
    consent = f"{LOST_DATA}{node.organization}"
    advice = [advise_replacement(proposal, step) for step in _list_steps(proposal, data)]
    return Effect(
        action="start-empty",
        code=data.kind,
        subject=f"{join_names(data.holders, most=3)} would run without {data.title}",
        cluster=node.cluster,
        namespace=node.namespace,
        organization=node.organization,
        # the other two give up more: the organization's keys, or the whole ledger
        consents=frozenset({consent, node.organization, GENESIS}),
        name=consent,
        words={
            "context": quoted(cluster.context),
            "kubeconfig": f" --kubeconfig {quoted(cluster.kubeconfig)}" if cluster.kubeconfig else "",
        },
        remedy=join_advice("", advice),
    )
