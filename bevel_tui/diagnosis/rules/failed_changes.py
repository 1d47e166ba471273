"""Report a change of the preset that has failed, and make it the cause of what it has broken."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import ClusterItem, has_no_remedy
from bevel_tui.diagnosis.relations.network_presence import is_run_active, is_stopped
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import FailedChange, NetworkFacts, Snapshot, SnapshotStep, object_key
from bevel_tui.text.enumerations import join_names

CHANGE_FAILED = "CHANGE-FAILED"


def add_failed_changes(snapshot: Snapshot, findings: Sequence[FindingDraft]) -> Sequence[FindingDraft]:
    """Add CHANGE-FAILED for each network with a failed change, as the cause of the failed steps' root findings.

    Those keep their own sentences and remedies, which say how to correct the change. Return `findings` itself if there
    is nothing to add.
    """
    for network in snapshot.networks:
        change = network.failed_change
        if change is None or is_run_active(snapshot, network.name) or is_stopped(snapshot, network):
            continue
        steps = [step for step in network.steps if _is_suspect(snapshot, change, step)]
        if change.is_interrupted:  # the other nodes have returned since
            steps = [step for step in steps if any(_select_symptoms(snapshot, [step], findings))]
        if steps:
            symptoms = list(_select_symptoms(snapshot, steps, findings))
            cause = _report_change(network, change, steps, symptoms)
            findings = [cause, *(replace(one, caused_by=cause.id) if one in symptoms else one for one in findings)]
    return findings


def _is_suspect(snapshot: Snapshot, change: FailedChange, step: SnapshotStep) -> bool:
    """Return whether the change may have failed on a step. A killed run names none, but has marked their releases."""
    cluster = snapshot.cluster(step.cluster)
    if cluster is None:
        return False
    on_trial = {(release.namespace, release.name) for release in cluster.releases if release.is_on_trial}
    return step.id in change.steps or (change.is_interrupted and (step.namespace, step.release) in on_trial)


def _select_symptoms(
    snapshot: Snapshot, steps: Iterable[SnapshotStep], findings: Sequence[FindingDraft]
) -> Iterator[FindingDraft]:
    """Yield the root findings about the steps' pods, Jobs and releases. Nothing else can be blamed on the change."""
    for step in steps:
        cluster = snapshot.cluster(step.cluster)
        for finding in findings:
            is_here = (finding.cluster, finding.namespace) == (step.cluster, step.namespace)
            if cluster is None or not is_here or finding.caused_by or finding.severity == "info":
                continue
            kind, name = finding.kind, finding.name
            if kind == "Pod" and (pod := cluster.find("Pod", step.namespace, name)):
                kind, name = pod.workload.kind, pod.workload.name
            is_rendered = finding.kind in ("Pod", "Job") and object_key(kind, step.namespace, name) in step.renders
            if is_rendered or (kind, name) == ("Release", step.release):
                yield finding


def _report_change(
    network: NetworkFacts, change: FailedChange, steps: Sequence[SnapshotStep], symptoms: Sequence[FindingDraft]
) -> FindingDraft:
    places = join_names(map(_name_step, steps), most=3)
    others = f", and {len(change.changes) - 1} more" if len(change.changes) > 1 else ""
    sentence = f"A change failed on {places} ({''.join(change.changes[:1])}{others})."
    symptom = next(iter(symptoms), None)
    failure = (symptom.facts.problem or symptom.sentences[0]) if symptom else ""
    remedy = Remedy("Correct the change in the preset, and deploy again.")
    if symptom and not symptom.advice.command and not has_no_remedy(symptom):
        remedy = symptom.advice
    if change.can_roll_back:
        remedy += Remedy(" Or undo the change.", bevel_tui_command(network.name, "rollback"))
    first = steps[0]
    return ClusterItem(first.cluster, "Release", first.namespace or "", first.release or network.name).report(
        CHANGE_FAILED,
        f"{sentence} {failure}".rstrip(),
        remedy,
        evidence=(f"revision {change.revision}: {each}" for each in change.changes),
        severity="error" if any(each.severity == "error" for each in symptoms) else "warning",
        facts=Facts(network=network.name, names_node=True, change_failure=failure),
    )


def _name_step(step: SnapshotStep) -> str:
    return f"{step.organization or step.cluster}/{step.release}" if step.release else step.id
