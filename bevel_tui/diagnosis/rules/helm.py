"""Rules HELM-*: the state of Helm's releases, and missing objects of a network's plan."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import partial

from bevel_tui.diagnosis.command_effects import find_effect
from bevel_tui.diagnosis.finding import Pending, advise_rollback, bevel_tui_command, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.messages.kubernetes_messages import explain
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.diagnosis.relations.awaited_controllers import PROGRAMS
from bevel_tui.diagnosis.relations.network_presence import (
    at_work,
    has_inventory,
    has_releases,
    is_installed,
    is_stopped,
)
from bevel_tui.diagnosis.rules.not_yet_created import is_gone, lost_organizations, with_keys
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import Object, find_condition, get_name, get_namespace, get_status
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
    release_object = {"metadata": {"name": release.name, "namespace": release.namespace}}
    remedy = NO_REMEDY + " After you have corrected the cause, deploy again to repair the release."
    description = release.description.removeprefix(f'Release "{release.name}" failed: ')
    explanation = explain("release", description, release_object, code="HELM-FAILED", remedy=remedy)
    first = explanation.command
    if _CONFLICT.search(release.description):
        first = f"({advise_rollback(release.name, release.namespace, release.revision)[1]})"
    command = first or inspect_command
    passed = not first and _PASSING.search(release.description)
    if release.network and (passed or (first and find_effect(first) == "changes")):
        command = f"{first} && {bevel_tui_command(release.network)}".removeprefix(" && ")
    return make_finding(
        explanation.code,
        snapshot,
        "Release",
        release.name,
        f"Release {release.name} has failed" + (f": {explanation.cause}." if explanation.cause else "."),
        explanation.remedy,
        where=release.namespace,
        command=command,
        evidence=(f"revision {release.revision}", release.description),
        blames=_waited_for(release),
    )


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
        refused = {refusal.facts.get("organization", "") for refusal in refusals}
        if (
            is_stopped(snapshot, network)
            or at_work(snapshot, network.name)
            or not (has_releases(snapshot, network) or has_inventory(snapshot, network.name))
        ):
            continue
        lost = lost_organizations(snapshot, network) | refused
        stopped = frozenset(filter(partial(_has_no_release, snapshot, network), with_keys(snapshot, network.name)))
        for cluster in snapshot.clusters:
            if cluster.access.state != "ok" or not cluster.knows("Secret"):
                continue
            planned = [s for s in network.steps if s.release and s.managed and s.cluster == cluster.cluster]
            installed_releases = {(r.namespace, r.name) for r in cluster.releases}
            missing = [s for s in planned if (s.namespace, s.release) not in installed_releases]
            lost_here = [str(each) for each in dict.fromkeys(s.organization for s in missing) if each in lost]
            for organization in (name for name in lost_here if name not in refused):
                yield _lost_organization_finding(cluster, [s for s in missing if s.organization == organization])
            missing = [s for s in missing if s.organization not in lost and not _has_workload(cluster, s)]
            if not missing:
                continue
            release_list = ", ".join(str(s.release) for s in missing[:5]) + (" ..." if len(missing) > 5 else "")
            first = missing[0]
            vanished_organizations = [
                candidate
                for candidate in dict.fromkeys(s.organization for s in missing)
                if candidate and is_gone(snapshot, network, candidate)
            ]
            remedy, command = "Deploy again to resume the deployment.", bevel_tui_command(network.name)
            has_stopped = stopped & {s.organization for s in missing}
            was_removed = any(has_claims(cluster, s) for s in missing)
            if was_removed:
                remedy = "Deploy again. The nodes continue with their volumes."
            if lost_here:  # the record that the command reads may be lost, too
                remedy = f"Restore the backup of {' and '.join(lost_here)}, then deploy."
                command = "bevel-tui restore FILE --key KEY-FILE --context CONTEXT"
            elif vanished_organizations:
                remedy += f" If {' or '.join(vanished_organizations)} was in use, restore the backup first."
                command = bevel_tui_command(network.name, "plan --diff ")
            elif has_stopped:  # a deployment may be refused, and the plan says why
                command = bevel_tui_command(network.name, "plan --diff ")
            yield make_finding(
                "HELM-MISSING",
                cluster,
                "Release",
                str(first.release),
                f"{len(missing)} of {len(planned)} releases in network {network.name} are not installed in cluster "
                f"{cluster.cluster}, and no deployment is running.",
                remedy,
                where=first.namespace,
                command=command,
                evidence=(release_list,),
                severity="error" if has_stopped or was_removed or not has_releases(snapshot, network) else None,
            )


def has_claims(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Whether a StatefulSet of a release has left volumes, which shows that its node has run."""
    endings = tuple(f"-{key.rpartition('/')[2]}-0" for key in step.renders if key.startswith("StatefulSet/"))
    claims = cluster.of("PersistentVolumeClaim")
    return any(get_namespace(claim) == step.namespace and get_name(claim).endswith(endings) for claim in claims)


def list_refusals(snapshot: Snapshot, network: NetworkFacts) -> list[CheckResult]:
    """The reasons why a deployment of the network would be refused. Snapshots of the dashboard have none."""
    results = (result for result in snapshot.checks if result.id == "ledger-organizations")
    return [result for result in results if result.facts.get("network") == network.name]


def _refusal_finding(snapshot: Snapshot, network: NetworkFacts, refusal: CheckResult) -> Finding:
    """Report HELM-MISSING at the first release that the refusal keeps from being installed, or else LEDGER-BLOCKED."""
    cluster, organization = snapshot.cluster(refusal.cluster), refusal.facts.get("organization")
    installed_releases = {(r.namespace, r.name) for r in cluster.releases} if cluster is not None else set()
    missing = [
        step.release
        for step in network.steps
        if step.release
        and step.organization == organization
        and (step.namespace, step.release) not in installed_releases
    ]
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
        command="bevel-tui restore FILE --key KEY-FILE --context CONTEXT" if needs_backup else None,
        evidence=refusal.evidence,
        severity="error",
        facts=Facts(problem=cause, details=refusal.evidence[:2]),  # they say which keys or volumes are meant
    )


def _has_no_release(snapshot: Snapshot, network: NetworkFacts, organization: str) -> bool:
    """Whether none of an organization's releases is installed. False if this cannot be read."""
    steps = [s for s in network.steps if s.organization == organization and s.release and s.managed]
    for step in steps:
        cluster = snapshot.cluster(step.cluster)
        if (
            cluster is None
            or cluster.access.state != "ok"
            or not cluster.knows("Secret")
            or _has_workload(cluster, step)
        ):
            return False
        if is_installed(cluster, step):
            return False
    return bool(steps)


def report_failed_run(snapshot: Snapshot) -> Iterator[Finding]:
    """Report RUN-FAILED for the failure of the last deployment, if its step or another release is still not installed. The
    failure is outdated otherwise."""
    for result in snapshot.checks:
        network = next((network for network in snapshot.networks if network.name == result.facts.get("network")), None)
        cluster = snapshot.cluster(result.cluster)
        if result.id != "last-run" or network is None or cluster is None or at_work(snapshot, network.name):
            continue
        if cluster.access.state != "ok" or not cluster.knows("Secret"):
            continue
        installed_releases = {(r.namespace, r.name) for r in cluster.releases if r.status == "deployed"}
        # the refusal explains why new organizations are missing; HELM-MISSING says what to do about those that had keys
        explained = with_keys(snapshot, network.name) if result.code == "destructive-change" else frozenset()
        missing = [
            (step.namespace or "", step.release)
            for step in network.steps
            if step.cluster == cluster.cluster
            and step.release
            and step.managed
            and step.organization not in explained
            and (step.namespace, step.release) not in installed_releases
            and not _has_workload(cluster, step)
        ]
        release_namespace, _, release = result.facts.get("release", "").partition("/")
        if not missing:
            continue
        if (release_namespace, release) not in missing:
            release_namespace, release = missing[0]
        yield make_finding(
            "RUN-FAILED",
            cluster,
            "Release",
            release,
            f"The last deployment of network {network.name} failed at {result.target}: {result.summary}.",
            result.remedy or "Correct the cause, then deploy again. The deployment resumes where it stopped.",
            where=release_namespace,
            command=result.command or bevel_tui_command(network.name),
            evidence=result.evidence,
        )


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
        command="bevel-tui restore FILE --key KEY-FILE --context CONTEXT",
        evidence=(", ".join(str(step.release) for step in missing),),
        severity="error",
    )


def _has_workload(cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Whether a release is installed without a record of Helm in its namespace, by Argo CD or Flux."""
    workloads = [key for key in step.renders if key.partition("/")[0] in PROGRAMS]
    return any(cluster.find(*key.split("/", 2)) is not None for key in workloads)


def report_deleted_objects(snapshot: Snapshot) -> Iterator[Finding]:
    """Report HELM-GONE once per release if rendered objects are missing. Jobs are excluded, because they may be
    deleted when they have finished."""
    for network in snapshot.networks:
        if at_work(snapshot, network.name):
            continue
        for cluster in snapshot.clusters:
            installed_releases = {(r.namespace, r.name): r for r in cluster.releases if r.status == "deployed"}
            used_namespaces = {namespace for namespace, _ in installed_releases}
            for step in network.steps:
                if step.cluster != cluster.cluster or not step.managed:
                    continue
                if step.kind == "secret" and step.namespace in used_namespaces:
                    yield from _report_deleted_secret(network.name, cluster, step)
                release = installed_releases.get((str(step.namespace), str(step.release)))
                if release is None:
                    continue
                deleted_objects = [
                    key.split("/", 2) for key in step.renders if _is_missing(cluster, *key.split("/", 2))
                ]
                if not deleted_objects:
                    continue
                kind, object_namespace, object_name = deleted_objects[0]
                other_objects = [f"{kind} {object_name}" for kind, _, object_name in deleted_objects[1:]]
                remedy, command = "Deploy again to recreate the deleted objects.", bevel_tui_command(network.name)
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
                    evidence=(", ".join(other_objects[:8]) + (" ..." if len(other_objects) > 8 else ""),),
                )


def _report_deleted_secret(network: str, cluster: ClusterSnapshot, step: SnapshotStep) -> Iterator[Finding]:
    """Report HELM-GONE for a Secret that the deployment creates from the preset, such as a login for an image registry."""
    for key in step.renders:
        kind, secret_namespace, secret_name = key.split("/", 2)
        if _is_missing(cluster, kind, secret_namespace, secret_name):
            yield make_finding(
                "HELM-GONE",
                cluster,
                kind,
                secret_name,
                f"{kind} {secret_name} is missing, although releases in its namespace are installed.",
                "Deploy again to recreate the deleted objects.",
                where=secret_namespace,
                command=bevel_tui_command(network),
            )


def _is_missing(cluster: ClusterSnapshot, kind: str, object_namespace: str, object_name: str) -> bool:
    is_readable = kind != "Job" and cluster.knows(kind) and cluster.covers(object_namespace or None)
    return is_readable and cluster.find(kind, object_namespace or None, object_name) is None


#: seconds after the end of its Jobs in which the results of a release may not have been observed yet
_RESULT = 60.0


def report_jobs_without_result(snapshot: Snapshot) -> Iterator[Finding]:
    """Report JOB-NO-RESULT if all Jobs of a release are complete, but objects that they should have created are
    missing. A StatefulSet counts as well if its organization has keys, because Fabric's CA creates its certificate itself."""
    for network in snapshot.networks:
        created = with_keys(snapshot, network.name)
        reported_objects: set[tuple[str, str]] = set()
        for cluster in snapshot.clusters:
            installed_releases = {(r.namespace, r.name) for r in cluster.releases if r.status == "deployed"}
            for step in network.steps:
                if step.cluster != cluster.cluster or (step.namespace, step.release) not in installed_releases:
                    continue
                jobs = [
                    job
                    for key in step.renders
                    if key.startswith("Job/") and (job := cluster.find("Job", step.namespace, key.split("/", 2)[2]))
                ]
                ends = [find_condition(job, "Complete") or {} for job in jobs]
                creator_kind = "Job"
                if not jobs and step.managed and step.organization in created:
                    jobs, creator_kind = [*_find_ready_sets(cluster, step)], "StatefulSet"
                if not jobs or any(age(cluster, end.get("lastTransitionTime")) < _RESULT for end in ends):
                    continue
                for key in step.produces:
                    kind, object_namespace, object_name = key.split("/", 2)
                    if not cluster.knows(kind) or cluster.find(kind, object_namespace or None, object_name) is not None:
                        continue
                    if creator_kind == "StatefulSet" and kind != "Secret":
                        continue
                    if (cluster.cluster, key) in reported_objects:  # several releases may create the same object
                        continue
                    reported_objects.add((cluster.cluster, key))
                    if step.organization in created:
                        yield _deleted_result(cluster, step, (creator_kind, jobs[-1]), kind, object_name)
                        break
                    yield make_finding(
                        "JOB-NO-RESULT",
                        cluster,
                        "Job",
                        jobs[-1],
                        f"Job {get_name(jobs[-1])} is complete, but {kind} {object_name}, which release {step.release} should have "
                        "created, is missing.",
                        "Read the Job's log, then run the Job again.",
                        command=kubectl(object_namespace, f"logs job/{get_name(jobs[-1])} --all-containers"),
                        evidence=(f"{kind} {object_name} is missing",),
                    )
                    break


def _find_ready_sets(cluster: ClusterSnapshot, step: SnapshotStep) -> Iterator[Object]:
    """The StatefulSets of a release that are ready, and old enough to have created their objects."""
    for key in step.renders:
        stateful_set = cluster.find("StatefulSet", *key.split("/", 2)[1:]) if key.startswith("StatefulSet/") else None
        if stateful_set is None or not get_status(stateful_set).get("readyReplicas"):
            continue
        if age(cluster, stateful_set["metadata"].get("creationTimestamp")) >= 3 * _RESULT:
            yield stateful_set


def _deleted_result(
    cluster: ClusterSnapshot, step: SnapshotStep, creator: tuple[str, Object], kind: str, object_name: str
) -> Finding:
    """The finding for an object that a Job or StatefulSet had created. Another run could create another key."""
    creator_kind, obj = creator
    return make_finding(
        "JOB-NO-RESULT",
        cluster,
        creator_kind,
        obj,
        f"{kind} {object_name} of {step.organization} was deleted. {creator_kind} {get_name(obj)} created it for release "
        f"{step.release}.",
        "Restore the organization's backup, which recreates only what is missing. "
        "Without a backup, deploy while a running pod still mounts the object. "
        f"{'Do not run the Job again' if creator_kind == 'Job' else 'Do not restart its pods'}, because doing so may create another key.",
        command="bevel-tui restore FILE --key KEY-FILE --context CONTEXT",
        evidence=(f"{kind} {object_name} is missing",),
    )
