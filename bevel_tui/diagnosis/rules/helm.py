"""Rules HELM-*: the state of Helm's releases, and missing objects of a network's plan."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.command_effects import find_effect
from bevel_tui.diagnosis.finding import Pending, abbreviate, advise_rollback, bevel_tui_command, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.messages.kubernetes_messages import explain
from bevel_tui.diagnosis.object_fields import age, is_missing, split_key
from bevel_tui.diagnosis.relations.network_presence import (
    at_work,
    has_inventory,
    has_releases,
    has_rendered,
    is_installed,
    is_stopped,
    list_planned_releases,
    shows_releases,
)
from bevel_tui.diagnosis.rules.not_yet_created import is_gone, lost_organizations, with_keys
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import KubeObject, Workload, WorkloadKind
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, ReleaseState, Snapshot, SnapshotStep

#: seconds after which a pending operation counts as interrupted (ten minutes, as in the engine's repair table)
_DEAD = 600.0
_CONFLICT = re.compile(r"Apply failed with \d+ conflict")
#: Helm: pkg/kube/statuswait.go, pkg/kube/wait.go "job X failed: DeadlineExceeded"
_WAITED = re.compile(
    r"resource (?P<kind>\w+)/(?P<space>[\w-]*)/(?P<name>[\w.-]+) not ready|job (?P<job>[\w.-]+) failed"
)
#: temporary failures; if there is no other problem now, a new deployment succeeds
_PASSING = re.compile(
    r"timed out|deadline exceeded|not ready|connection (?:refused|reset)|i/o timeout|unexpected EOF|etcdserver|too many requests",
    re.IGNORECASE,
)
_RESTORE = "bevel-tui restore FILE --key KEY-FILE --context CONTEXT"
_PENDING = {"pending-install", "pending-upgrade", "pending-rollback", "uninstalling"}


def report_failed_releases(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report HELM-PENDING and HELM-FAILED."""
    for release in snapshot.releases:
        helm = f"helm --kube-context CONTEXT -n {release.namespace}"
        since = None if release.modified is None else snapshot.now - release.modified
        if release.status in _PENDING and since is not None and since >= _DEAD:
            yield make_finding(
                "HELM-PENDING",
                snapshot,
                "Release",
                release.name,
                f"Release {release.name} has been {release.status} for {since / 60:.0f} minutes.",
                "Deploy again to repair the release.",
                where=release.namespace,
                command=bevel_tui_command(release.network) if release.network else f"{helm} history {release.name}",
                evidence=(f"revision {release.revision}",),
            )
        elif release.status == "failed":
            yield _failed_release_finding(snapshot, release, f"{helm} status {release.name}")


def _failed_release_finding(snapshot: ClusterSnapshot, release: ReleaseState, inspect_command: str) -> Finding:
    """Report HELM-FAILED, with the cause from Helm's description. A new deployment repairs the release. Without other
    problems, the cause was temporary."""
    release_object = KubeObject({"metadata": {"name": release.name, "namespace": release.namespace}})
    remedy = NO_REMEDY + " After you have corrected the cause, deploy again to repair the release."
    description = release.description.removeprefix(f'Release "{release.name}" failed: ')
    explanation = explain("release", description, release_object, remedy=remedy)
    return make_finding(
        explanation.code,
        snapshot,
        "Release",
        release.name,
        f"Release {release.name} has failed" + (f": {explanation.cause}." if explanation.cause else "."),
        explanation.remedy,
        where=release.namespace,
        command=_choose_repair(release, explanation.command) or inspect_command,
        evidence=(f"revision {release.revision}", release.description),
        blames=_waited_for(release),
    )


def _choose_repair(release: ReleaseState, command: str) -> str:
    """The command for a failed release. A new deployment follows a command that changes something, or a temporary failure."""
    if _CONFLICT.search(release.description):
        command = f"({advise_rollback(release.name, release.namespace, release.revision)[1]})"
    if release.network and find_effect(command) == "changes":
        return f"{command} && {bevel_tui_command(release.network)}"
    if release.network and not command and _PASSING.search(release.description):
        return bevel_tui_command(release.network)
    return command


def _waited_for(release: ReleaseState) -> Iterator[str]:
    """The objects that Helm's description names as not ready, or as a failed hook."""
    for match in _WAITED.finditer(release.description):
        yield f"{match['kind'] or 'Job'}/{match['space'] or release.namespace}/{match['name'] or match['job']}"


def report_missing_releases(snapshot: Snapshot) -> Iterator[Finding]:
    """Report HELM-MISSING if releases of a plan are missing and no deployment is running: an error for each organization
    that has lost its keys, too, and one finding per cluster for the others. That is a warning if they have never run."""
    for network in snapshot.networks:
        refusals = list_refusals(snapshot, network)
        yield from (_refusal_finding(snapshot, network, refusal) for refusal in refusals)
        if is_stopped(snapshot, network) or at_work(snapshot, network.name):
            continue
        if has_releases(snapshot, network) or has_inventory(snapshot, network.name):
            refused = {refusal.facts.get("organization", "") for refusal in refusals}
            for cluster in filter(shows_releases, snapshot.clusters):
                yield from _report_missing_in(snapshot, network, cluster, refused)


def _report_missing_in(
    snapshot: Snapshot, network: NetworkFacts, cluster: ClusterSnapshot, refused: set[str]
) -> Iterator[Finding]:
    """`refused` are the organizations that have a finding about their refusal already."""
    lost = lost_organizations(snapshot, network) | refused
    lost_steps: dict[str, list[SnapshotStep]] = {}
    missing = []
    for step in list_planned_releases(network, cluster):
        if is_installed(cluster, step):
            continue
        if step.organization is not None and step.organization in lost:
            lost_steps.setdefault(step.organization, []).append(step)
        elif not has_rendered(cluster, step):
            missing.append(step)
    for organization, steps in lost_steps.items():
        if organization not in refused:
            yield _lost_organization_finding(cluster, steps)
    if missing:
        yield _missing_finding(snapshot, network, cluster, missing, list(lost_steps))


def _missing_finding(
    snapshot: Snapshot,
    network: NetworkFacts,
    cluster: ClusterSnapshot,
    missing: Sequence[SnapshotStep],
    lost: Sequence[str],
) -> Finding:
    """`lost` are the organizations in this cluster that need their backup."""
    organizations = list(dict.fromkeys(step.organization for step in missing if step.organization))
    vanished = [name for name in organizations if is_gone(snapshot, network, name)]
    had_keys = with_keys(snapshot, network.name).intersection(organizations)
    has_stopped = any(_has_no_release(snapshot, network, name) for name in had_keys)
    was_removed = any(has_claims(cluster, step) for step in missing)
    remedy, command = "Deploy again to resume the deployment.", bevel_tui_command(network.name)
    if was_removed:
        remedy = "Deploy again. The nodes continue with their volumes."
    if lost:  # the record that the command reads may be lost, too
        remedy = f"Restore the backup of {' and '.join(lost)}, then deploy."
        command = _RESTORE
    elif vanished:
        remedy += f" If {' or '.join(vanished)} was in use, restore the backup first."
        command = bevel_tui_command(network.name, "plan --diff ")
    elif has_stopped:  # a deployment may be refused, and the plan says why
        command = bevel_tui_command(network.name, "plan --diff ")
    return make_finding(
        "HELM-MISSING",
        cluster,
        "Release",
        str(missing[0].release),
        f"{len(missing)} of {len(list_planned_releases(network, cluster))} releases in network {network.name} are not installed in "
        f"cluster {cluster.cluster}, and no deployment is running.",
        remedy,
        where=missing[0].namespace,
        command=command,
        evidence=(abbreviate([str(step.release) for step in missing], 5),),
        severity="error" if has_stopped or was_removed or not has_releases(snapshot, network) else None,
    )


def _list_deployed(cluster: ClusterSnapshot) -> dict[tuple[str | None, str | None], ReleaseState]:
    """The releases whose last operation has succeeded, by namespace and name."""
    return {(release.namespace, release.name): release for release in cluster.releases if release.status == "deployed"}


def has_claims(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Whether a StatefulSet of a release has left volumes, which shows that its node has run."""
    endings = tuple(f"-{key.rpartition('/')[2]}-0" for key in step.renders if key.startswith("StatefulSet/"))
    claims = cluster.of("PersistentVolumeClaim")
    return any(claim.namespace == step.namespace and claim.name.endswith(endings) for claim in claims)


def list_refusals(snapshot: Snapshot, network: NetworkFacts) -> list[CheckResult]:
    """The reasons why a deployment of the network would be refused. Snapshots of the dashboard have none."""
    results = (result for result in snapshot.checks if result.id == "ledger-organizations")
    return [result for result in results if result.facts.get("network") == network.name]


def _refusal_finding(snapshot: Snapshot, network: NetworkFacts, refusal: CheckResult) -> Finding:
    """Report HELM-MISSING at the first release that the refusal keeps from being installed, or else LEDGER-BLOCKED."""
    cluster, organization = snapshot.cluster(refusal.cluster), refusal.facts.get("organization")
    steps = (step for step in network.steps if step.organization == organization)
    missing = [step.release for step in steps if step.release and not (cluster and is_installed(cluster, step))]
    code, kind = ("HELM-MISSING", "Release") if missing else ("LEDGER-BLOCKED", "Organization")
    needs_backup = refusal.code == "ledger-lost-organization"
    cause = f"{refusal.summary}. bevel-tui refuses to deploy."
    return make_finding(
        code,
        refusal.cluster,
        kind,
        missing[0] if missing else organization or network.name,
        cause,
        refusal.remedy or NO_REMEDY,
        where=refusal.facts.get("namespace") or None,
        command=_RESTORE if needs_backup else None,
        evidence=refusal.evidence,
        severity="error",
        facts=Facts(problem=cause, details=refusal.evidence[:2]),  # they say which keys or volumes are meant
    )


def _has_no_release(snapshot: Snapshot, network: NetworkFacts, organization: str) -> bool:
    """Whether none of an organization's releases is installed. False if this cannot be read."""
    steps = [s for s in network.steps if s.organization == organization and s.release and s.managed]
    for step in steps:
        cluster = snapshot.cluster(step.cluster)
        if cluster is None or not shows_releases(cluster):
            return False
        if has_rendered(cluster, step) or is_installed(cluster, step):
            return False
    return bool(steps)


def report_failed_run(snapshot: Snapshot) -> Iterator[Finding]:
    """Report RUN-FAILED for the failure of the last deployment, if its step or another release is still not installed. The
    failure is outdated otherwise."""
    networks = {network.name: network for network in snapshot.networks}
    for result in (check for check in snapshot.checks if check.id == "last-run"):
        network, cluster = networks.get(result.facts.get("network", "")), snapshot.cluster(result.cluster)
        if network is None or cluster is None:
            continue
        step = _find_failed_step(snapshot, network, cluster, result)
        if step is None:
            continue
        yield make_finding(
            "RUN-FAILED",
            cluster,
            "Release",
            str(step.release),
            f"The last deployment of network {network.name} failed at {result.target}: {result.summary}.",
            result.remedy or "Correct the cause, then deploy again. The deployment resumes where it stopped.",
            where=step.namespace or "",
            command=result.command or bevel_tui_command(network.name),
            evidence=result.evidence,
        )


def _find_failed_step(
    snapshot: Snapshot, network: NetworkFacts, cluster: ClusterSnapshot, failure: CheckResult
) -> SnapshotStep | None:
    """The step at which a run has failed, if it is still missing, and else the first missing one."""
    if at_work(snapshot, network.name) or not shows_releases(cluster):
        return None
    deployed = _list_deployed(cluster)
    # the refusal explains why new organizations are missing; HELM-MISSING says what to do about those that had keys
    explained = with_keys(snapshot, network.name) if failure.code == "destructive-change" else frozenset()
    first_missing = None
    for step in list_planned_releases(network, cluster):
        if step.organization in explained or (step.namespace, step.release) in deployed or has_rendered(cluster, step):
            continue
        if f"{step.namespace or ''}/{step.release}" == failure.facts.get("release"):
            return step
        first_missing = first_missing or step
    return first_missing


def _lost_organization_finding(cluster: ClusterSnapshot, missing: Sequence[SnapshotStep]) -> Finding:
    first = missing[0]
    return make_finding(
        "HELM-MISSING",
        cluster,
        "Release",
        str(first.release),
        f"Organization {first.organization} was deployed in cluster {cluster.cluster}, but its releases and keys are "
        "missing.",
        "Restore the organization's backup, then deploy. bevel-tui refuses to deploy without the backup, because the ledger would not accept the new keys.",
        where=first.namespace,
        command=_RESTORE,
        evidence=(", ".join(str(step.release) for step in missing),),
        severity="error",
    )


def report_deleted_objects(snapshot: Snapshot) -> Iterator[Finding]:
    """Report HELM-GONE once per release if rendered objects are missing. Jobs are excluded, because they may be
    deleted when they have finished."""
    for network in snapshot.networks:
        if at_work(snapshot, network.name):
            continue
        for cluster in snapshot.clusters:
            yield from _report_deleted_in(network, cluster)


def _report_deleted_in(network: NetworkFacts, cluster: ClusterSnapshot) -> Iterator[Finding]:
    deployed = _list_deployed(cluster)
    used_namespaces = {namespace for namespace, _ in deployed}
    for step in network.steps:
        if step.cluster != cluster.cluster or not step.managed:
            continue
        if step.kind == "secret" and step.namespace in used_namespaces:
            yield from _report_deleted_secret(network.name, cluster, step)
        if release := deployed.get((step.namespace, step.release)):
            yield from _report_deleted_of_release(network.name, cluster, step, release)


def _report_deleted_of_release(
    network: str, cluster: ClusterSnapshot, step: SnapshotStep, release: ReleaseState
) -> Iterator[Finding]:
    deleted_objects = _list_deleted_objects(cluster, step)
    if not deleted_objects:
        return
    kind, object_namespace, object_name = deleted_objects[0]
    other_objects = [f"{kind} {object_name}" for kind, _, object_name in deleted_objects[1:]]
    remedy, command = "Deploy again to recreate the deleted objects.", bevel_tui_command(network)
    if release.network is None:  # a deployment does not repair what another program installed
        remedy, command = advise_rollback(release.name, release.namespace, release.revision)
    yield make_finding(
        "HELM-GONE",
        cluster,
        kind,
        object_name,
        f"{kind} {object_name} is missing, although release {step.release}, which created it, is installed."
        + (f" {len(other_objects)} more of its objects are missing." if other_objects else ""),
        remedy,
        where=object_namespace or None,
        command=command,
        evidence=(abbreviate(other_objects, 8),),
    )


def _report_deleted_secret(network: str, cluster: ClusterSnapshot, step: SnapshotStep) -> Iterator[Finding]:
    """Report HELM-GONE for a Secret that the deployment creates from the preset, such as a login for an image registry."""
    for kind, namespace, name in _list_deleted_objects(cluster, step):
        cause = f"{kind} {name} is missing, although releases in its namespace are installed."
        remedy, command = "Deploy again to recreate the deleted objects.", bevel_tui_command(network)
        yield make_finding("HELM-GONE", cluster, kind, name, cause, remedy, where=namespace, command=command)


def _list_deleted_objects(cluster: ClusterSnapshot, step: SnapshotStep) -> list[tuple[str, str, str]]:
    return [
        (kind, namespace, name)
        for kind, namespace, name in map(split_key, step.renders)
        if kind != "Job" and cluster.covers(namespace) and is_missing(cluster, kind, namespace, name)
    ]


#: seconds after the end of its Jobs in which the results of a release may not have been observed yet
_RESULT = 60.0


def report_jobs_without_result(snapshot: Snapshot) -> Iterator[Finding]:
    """Report JOB-NO-RESULT if all Jobs of a release are complete, but objects that they should have created are
    missing. A StatefulSet counts as well if its organization has keys, because Fabric's CA creates its certificate itself."""
    for network in snapshot.networks:
        created = with_keys(snapshot, network.name)
        for cluster in snapshot.clusters:
            deployed = _list_deployed(cluster)
            reported: set[str] = set()  # several releases may create the same object
            for step in network.steps:
                if step.cluster == cluster.cluster and (step.namespace, step.release) in deployed:
                    yield from _report_missing_result(cluster, step, reported, has_keys=step.organization in created)


def _report_missing_result(
    cluster: ClusterSnapshot, step: SnapshotStep, reported: set[str], *, has_keys: bool
) -> Iterator[Finding]:
    """Report the first missing result of a step that is not among the `reported` ones, and add it to these."""
    creator = _find_creator(cluster, step, has_keys=has_keys)
    if creator is None:
        return
    creator_kind, job = creator
    for key in step.produces:
        kind, object_namespace, object_name = key.split("/", 2)
        if not is_missing(cluster, kind, object_namespace, object_name):
            continue
        if key in reported or (creator_kind == "StatefulSet" and kind != "Secret"):
            continue
        reported.add(key)
        if has_keys:
            yield _deleted_result(cluster, step, creator, kind, object_name)
        else:
            yield _unwritten_result(cluster, step, job, kind, object_name)
        return


def _unwritten_result(cluster: ClusterSnapshot, step: SnapshotStep, job: KubeObject, kind: str, name: str) -> Finding:
    return make_finding(
        "JOB-NO-RESULT",
        cluster,
        "Job",
        job,
        f"Job {job.name} is complete, but {kind} {name}, which release {step.release} should have created, is missing.",
        "Read the Job's log, then run the Job again.",
        command=kubectl(job.namespace, f"logs job/{job.name} --all-containers"),
        evidence=(f"{kind} {name} is missing",),
    )


def _find_creator(cluster: ClusterSnapshot, step: SnapshotStep, *, has_keys: bool) -> tuple[str, KubeObject] | None:
    """The kind and the object that has created the results of a step. None if it may not have done so yet."""
    jobs = _list_rendered(cluster, step, "Job")
    if jobs:
        is_settled = all(age(cluster, job.condition("Complete").changed_at) >= _RESULT for job in jobs)
        return ("Job", jobs[-1]) if is_settled else None
    ready_set = _find_ready_set(cluster, step) if step.managed and has_keys else None
    return ("StatefulSet", ready_set) if ready_set else None


def _list_rendered(cluster: ClusterSnapshot, step: SnapshotStep, kind: WorkloadKind) -> list[Workload]:
    keys = (split_key(key) for key in step.renders if key.startswith(f"{kind}/"))
    return [workload for _, namespace, name in keys if (workload := cluster.find(kind, namespace, name))]


def _find_ready_set(cluster: ClusterSnapshot, step: SnapshotStep) -> Workload | None:
    """The last StatefulSet of a release that is ready, and old enough to have created its objects."""
    for stateful_set in reversed(_list_rendered(cluster, step, "StatefulSet")):
        if stateful_set.ready_replicas and age(cluster, stateful_set.created_at) >= 3 * _RESULT:
            return stateful_set
    return None


def _deleted_result(
    cluster: ClusterSnapshot, step: SnapshotStep, creator: tuple[str, KubeObject], kind: str, object_name: str
) -> Finding:
    """The finding for an object that a Job or StatefulSet had created. Another run could create another key."""
    creator_kind, obj = creator
    return make_finding(
        "JOB-NO-RESULT",
        cluster,
        creator_kind,
        obj,
        f"{kind} {object_name} of {step.organization} was deleted. {creator_kind} {obj.name} created it for release "
        f"{step.release}.",
        "Restore the organization's backup, which recreates only what is missing. "
        "Without a backup, deploy while a running pod still mounts the object. "
        f"{'Do not run the Job again' if creator_kind == 'Job' else 'Do not restart its pods'}, because doing so may create another key.",
        command=_RESTORE,
        evidence=(f"{kind} {object_name} is missing",),
    )
