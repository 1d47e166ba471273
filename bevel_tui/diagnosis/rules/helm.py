"""Rules for the state of Helm releases, and for planned objects that are missing (HELM-*)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import (
    ClusterItem,
    Pending,
    abbreviate,
    cluster_rule,
    locate,
    snapshot_rule,
)
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.kubernetes_messages import explain
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.diagnosis.refused_deployments import (
    BLOCKED,
    LOST_KEY,
    RESTORE_COMMAND,
    build_unblocking_command,
    list_deploy_refusals,
)
from bevel_tui.diagnosis.relations.network_presence import (
    find_deployed,
    find_lost_organizations,
    find_needed,
    find_organizations_with_keys,
    has_claims,
    has_inventory,
    has_releases,
    has_rendered,
    is_fully_applied,
    is_gone,
    is_installed,
    is_run_active,
    is_stopped,
    list_observed_steps,
    list_planned_releases,
    list_rendered,
    shows_releases,
)
from bevel_tui.diagnosis.relations.open_work import find_open_work, is_first_deployment_open
from bevel_tui.diagnosis.rules.dependencies import list_missing, locate_release
from bevel_tui.diagnosis.rules.drift_remedies import advise_on_release, advise_repair
from bevel_tui.diagnosis.rules.newer_images import advise_on_newer_image
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import ShellCommand, bevel_tui_command, build_rollback, kubectl, repair_command
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, ReleaseState, Snapshot, SnapshotStep
from bevel_tui.text.enumerations import join_names

#: how long an operation can be pending before it counts as interrupted (ten minutes, as in the engine's repair table)
_INTERRUPTED_AFTER_SECONDS = 600.0
_REGENERATE = "A repair generates new credentials. To keep the old ones, restore the organization's backup first."
_CONFLICT = LazyRegex(r"Apply failed with \d+ conflict")
#: Helm: pkg/kube/statuswait.go, pkg/kube/wait.go "job X failed: DeadlineExceeded"
_AWAITED_OBJECT = LazyRegex(
    r"resource (?P<kind>\w+)/(?P<space>[\w-]*)/(?P<name>[\w.-]+) not ready|job (?P<job>[\w.-]+) failed"
)
#: transient failures. Unless there is another problem, deploying again succeeds
_TRANSIENT_FAILURE = LazyRegex(
    r"(?i)timed out|deadline exceeded|not ready|connection (?:refused|reset)|i/o timeout|unexpected EOF|etcdserver|too many requests"
)
_REPAIR_WITH_HELM = (
    "Another tool installed this release, so repair it with Helm: roll it back to a revision that worked. If there "
    "is none, uninstall it, and install it again."
)
_PENDING = {"pending-install", "pending-upgrade", "pending-rollback", "uninstalling"}


@cluster_rule
def report_failed_releases(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report releases that are stuck in a pending state (HELM-PENDING) or have failed (HELM-FAILED)."""
    for release in snapshot.releases:
        item = ClusterItem(snapshot.cluster, "Release", release.namespace, release.name)
        history = ShellCommand("helm", ("history", release.name), release.namespace)
        if release.status in _PENDING:
            since = age(snapshot, release.modified)
            if since < _INTERRUPTED_AFTER_SECONDS:
                continue
            yield item.report(
                "HELM-PENDING",
                f"Release {release.name} has been {release.status} for {since / 60:.0f} minutes.",
                "Deploy again to repair the release." if release.network else _REPAIR_WITH_HELM,
                command=bevel_tui_command(release.network) if release.network else history,
                evidence=(f"revision {release.revision}",),
            )
        elif release.status == "failed":
            yield _report_failed_release(snapshot, item, release)


def _report_failed_release(snapshot: ClusterSnapshot, item: ClusterItem, release: ReleaseState) -> FindingDraft:
    """Report HELM-FAILED, using Helm's description of the release as the cause.

    Deploying again repairs the release. If there are no other findings, the failure was transient.
    """
    release_object = KubeObject({"metadata": {"name": release.name, "namespace": release.namespace}})
    remedy = NO_REMEDY + " After you have corrected the cause, deploy again to repair the release."
    description = release.description.removeprefix(f'Release "{release.name}" failed: ')
    explanation = explain("release", description, release_object, remedy=remedy)
    awaited = _AWAITED_OBJECT.finditer(release.description)
    instead = None
    if _CONFLICT.search(release.description):
        instead = advise_on_newer_image(snapshot, release.namespace, release.name, release.revision)
    return item.report(
        explanation.code,
        f"Release {release.name} has failed" + (f": {explanation.cause}." if explanation.cause else "."),
        instead or (explanation.remedy if release.network else explanation.remedy + f" {_REPAIR_WITH_HELM}"),
        command=None if instead else _choose_repair(release, explanation.remedy.command),
        evidence=(f"revision {release.revision}", release.description),
        blames=(f"{m['kind'] or 'Job'}/{m['space'] or release.namespace}/{m['name'] or m['job']}" for m in awaited),
    )


def _choose_repair(release: ReleaseState, command: ShellCommand | None) -> ShellCommand:
    """Return the command to suggest for a failed release.

    If `command` modifies the cluster, a deploy command is appended to it. If there is no `command` and the failure was
    transient, the result is just the deploy command.
    """
    if _CONFLICT.search(release.description):
        if release.network:  # a deployment takes the fields back
            return bevel_tui_command(release.network)
        command = build_rollback(release.name, release.namespace, release.revision)
    if release.network and command and command.effect == "changes":
        return command.and_then(bevel_tui_command(release.network))
    if release.network and not command and _TRANSIENT_FAILURE.search(release.description):
        return bevel_tui_command(release.network)
    return command or ShellCommand("helm", ("status", release.name), release.namespace)


@snapshot_rule
def report_missing_releases(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report HELM-MISSING if planned releases are missing and no deployment is running.

    Each organization that has also lost its keys gets its own error. The remaining releases share one finding per
    cluster. If they have never run, that finding is a warning rather than an error.
    """
    for network in snapshot.networks:
        refusals = list_deploy_refusals(snapshot, network.name)
        yield from (_report_refusal(snapshot, network, refusal) for refusal in refusals)
        if is_stopped(snapshot, network) or is_run_active(snapshot, network.name):
            continue
        if has_releases(snapshot, network) or has_inventory(snapshot, network.name):
            refused = {refusal.facts.get("organization", "") for refusal in refusals}
            for cluster in filter(shows_releases, snapshot.clusters):
                yield from _report_missing_in_cluster(snapshot, network, cluster, refused)


def _report_missing_in_cluster(
    snapshot: Snapshot, network: NetworkFacts, cluster: ClusterSnapshot, refused: set[str]
) -> Iterator[FindingDraft]:
    """Report the network's missing releases in one cluster.

    `refused` lists the organizations that already have a finding about a refused deployment.
    """
    lost = find_lost_organizations(snapshot, network) | refused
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
            yield _report_lost_organization(steps)
    # The finding about a lost organization also stands for its gateway, which the same remedy brings back.
    if any(step.organization for step in missing) or (missing and not lost_steps):
        yield _report_missing_steps(snapshot, network, cluster, missing, list(lost_steps))


def _report_missing_steps(
    snapshot: Snapshot,
    network: NetworkFacts,
    cluster: ClusterSnapshot,
    missing: Sequence[SnapshotStep],
    lost: Sequence[str],
) -> FindingDraft:
    """Create the HELM-MISSING finding for the releases that are missing from a cluster.

    `lost` lists the organizations in this cluster that must be restored from a backup.
    """
    organizations = list(dict.fromkeys(step.organization for step in missing if step.organization))
    vanished = [name for name in organizations if is_gone(snapshot, network, name)]
    had_keys = find_organizations_with_keys(snapshot, network.name).intersection(organizations)
    has_stopped = any(_has_no_release(snapshot, network, name) for name in had_keys)
    was_removed = any(has_claims(cluster, step) for step in missing)
    waits = find_open_work(snapshot, network).waits
    has_run = was_removed or (bool(has_stopped or vanished) and not is_first_deployment_open(snapshot, network))
    if waits and not (lost or has_run) and _are_postponed(snapshot, network, missing):
        return _report_postponed_steps(network, cluster, missing, waits)
    remedy = "Deploy again to resume the deployment."
    command = bevel_tui_command(network.name)
    if was_removed:
        remedy = "Deploy again. The nodes will reuse their existing volumes."
    if lost:  # the record that the deploy command reads may have been lost too
        remedy = f"Restore the backup of {join_names(lost)}, then deploy."
        command = RESTORE_COMMAND
    elif vanished:
        remedy += f" If {join_names(vanished, 'or')} was in use, restore the backup first."
        command = bevel_tui_command(network.name, "plan --diff")
    elif has_stopped:  # the deployment may be refused, and the plan explains why
        command = bevel_tui_command(network.name, "plan --diff")
    elif is_fully_applied(snapshot, network.name) and not network.pending:  # somebody has uninstalled them
        remedy = advise_repair(network.name).text
        command = repair_command(network.name)
    return locate_release(missing[0]).report(
        "HELM-MISSING",
        f"{len(missing)} of {len(list_planned_releases(network, cluster))} releases in network {network.name} are not installed in "
        f"cluster {cluster.cluster}, and no deployment is running.",
        remedy,
        command=command,
        evidence=(abbreviate([str(step.release) for step in missing], 5),),
        severity="error" if has_stopped or was_removed or not has_releases(snapshot, network) else None,
    )


def _are_postponed(snapshot: Snapshot, network: NetworkFacts, missing: Sequence[SnapshotStep]) -> bool:
    """Return whether a wait for other operators can be the reason why none of these releases is installed.

    That is not so for one that needs no other operator, or that is missing although the last deployment was complete.
    """
    if is_fully_applied(snapshot, network.name):
        return False
    own_ids = {step.id for step in network.steps if step.managed and step.kind != "handoff"}
    return not any(find_needed(network, {step.id}) <= own_ids for step in missing)


def _report_postponed_steps(
    network: NetworkFacts, cluster: ClusterSnapshot, missing: Sequence[SnapshotStep], waits: Sequence[OperatorWait]
) -> FindingDraft:
    parties = join_names(dict.fromkeys(name for wait in waits for name in wait.organizations))
    is_behind = any(wait.source == "preset" for wait in waits)
    return locate_release(missing[0]).report(
        "HELM-MISSING",
        f"{len(missing)} of {len(list_planned_releases(network, cluster))} releases in network {network.name} are not "
        f"installed in cluster {cluster.cluster} yet, because the deployment waits for {parties}.",
        "Get their newer preset, and deploy it." if is_behind else "Deploy again when they have done their part.",
        evidence=(abbreviate([str(step.release) for step in missing], 5),),
        severity="info",
    )


def _report_refusal(snapshot: Snapshot, network: NetworkFacts, refusal: CheckResult) -> FindingDraft:
    """Report a refused deployment as HELM-MISSING on the first release that it blocks, or else as LEDGER-BLOCKED."""
    cluster = snapshot.cluster(refusal.cluster)
    organization = refusal.facts.get("organization")
    code = BLOCKED
    kind = "Organization"
    name = organization or network.name
    for step in network.steps:
        if step.organization == organization and step.release and not (cluster and is_installed(cluster, step)):
            code = "HELM-MISSING"
            kind = "Release"
            name = step.release
            break
    cause = f"{refusal.summary}. bevel-tui refuses to deploy."
    return ClusterItem(refusal.cluster, kind, refusal.facts.get("namespace", ""), name).report(
        code,
        cause,
        refusal.advice or NO_REMEDY,
        command=build_unblocking_command(refusal),
        evidence=refusal.evidence,
        severity="error",
        # the details identify the affected keys or volumes
        facts=Facts(
            problem=cause,
            details=refusal.evidence[:2],
            check_code=refusal.code or "",
            refused_secret=refusal.facts.get("object", ""),
        ),
    )


def _has_no_release(snapshot: Snapshot, network: NetworkFacts, organization: str) -> bool:
    """Return whether all of an organization's releases are missing, or False if the releases cannot be read."""
    steps = [s for s in network.steps if s.organization == organization and s.release and s.managed]
    for step in steps:
        cluster = snapshot.cluster(step.cluster)
        if cluster is None or not shows_releases(cluster) or has_rendered(cluster, step) or is_installed(cluster, step):
            return False
    return bool(steps)


@snapshot_rule
def report_failed_run(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report RUN-FAILED if the last deployment failed and at least one planned release is still missing.

    Once all releases are installed, the failure is no longer relevant.
    """
    networks = {network.name: network for network in snapshot.networks}
    for result in (check for check in snapshot.checks if check.id == "last-run"):
        network = networks.get(result.facts.get("network", ""))
        cluster = snapshot.cluster(result.cluster)
        if not network or not cluster:
            continue
        step = _find_failed_step(snapshot, network, cluster, result)
        if step:
            yield locate_release(step).report(
                "RUN-FAILED",
                f"The last deployment of network {network.name} failed at {result.target}: {result.summary}.",
                result.advice or "Correct the cause, then deploy again. The deployment resumes where it stopped.",
                command=result.advice.command or bevel_tui_command(network.name),
                evidence=result.evidence,
            )


def _find_failed_step(
    snapshot: Snapshot, network: NetworkFacts, cluster: ClusterSnapshot, failure: CheckResult
) -> SnapshotStep | None:
    """Return the step at which a run failed if its release is still missing, or else the first step with a missing
    release.
    """
    if is_run_active(snapshot, network.name) or not shows_releases(cluster):
        return None
    # the refusal explains why new organizations are missing, while HELM-MISSING covers those that had keys
    explained = (
        find_organizations_with_keys(snapshot, network.name) if failure.code == "destructive-change" else frozenset()
    )
    first_missing = None
    for step in list_planned_releases(network, cluster):
        if step.organization in explained or find_deployed(cluster, step) or has_rendered(cluster, step):
            continue
        if f"{step.namespace or ''}/{step.release}" == failure.facts.get("release"):
            return step
        first_missing = first_missing or step
    return first_missing


def _report_lost_organization(missing: Sequence[SnapshotStep]) -> FindingDraft:
    first = missing[0]
    return locate_release(first).report(
        "HELM-MISSING",
        f"Organization {first.organization} was deployed in cluster {first.cluster}, but its releases and keys are missing.",
        "Restore the organization's backup, then deploy. bevel-tui refuses to deploy without the backup, because the ledger would not accept the new keys.",
        command=RESTORE_COMMAND,
        evidence=(", ".join(str(step.release) for step in missing),),
        severity="error",
    )


@snapshot_rule
def report_deleted_objects(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report HELM-GONE for objects that were deleted after they were deployed.

    There is one finding per release, and one for each Secret that the deployment creates from the preset, such as image
    registry credentials.
    """
    for network, cluster, step in list_observed_steps(snapshot):
        deleted = _list_deleted_objects(cluster, step) if step.managed else []
        if not deleted or is_run_active(snapshot, network.name):
            continue
        release = find_deployed(cluster, step)
        if release:
            yield _report_incomplete_release(cluster, release, *deleted)
        elif _was_secret_created(network, cluster, step):
            for item in deleted:
                cause = f"{item.kind} {item.name} is missing, although releases in its namespace are installed."
                yield item.report(
                    "HELM-GONE",
                    cause,
                    _REGENERATE if step.reissues else advise_repair(network.name),
                    command=repair_command(network.name),
                )


def _was_secret_created(network: NetworkFacts, cluster: ClusterSnapshot, step: SnapshotStep) -> bool:
    """Return whether a later release proves that a step has created its Secret. A certificate comes after the routes."""
    deployed = {one.name for one in cluster.releases if (one.namespace, one.status) == (step.namespace, "deployed")}
    if step.kind == "secret":
        return bool(deployed)
    has_node = any(endpoint.release in deployed for endpoint in network.endpoints)
    return bool(step.reissues) and not step.release and has_node


def _list_deleted_objects(cluster: ClusterSnapshot, step: SnapshotStep) -> list[ClusterItem]:
    """Return a step's missing objects, except for Jobs, which may be deleted once they finish."""
    return [
        item
        for item in list_missing(cluster, step.renders)
        if item.kind != "Job" and cluster.covers(item.namespace) and item.key not in step.unproven
    ]


def _report_incomplete_release(
    cluster: ClusterSnapshot, release: ReleaseState, first: ClusterItem, *others: ClusterItem
) -> FindingDraft:
    remedy = advise_on_release(cluster, release.namespace, release.name, release.revision)
    cause = f"{first.kind} {first.name} is missing, although its release {release.name} is installed."
    if len(others) == 1:
        cause += " 1 more object from this release is missing."
    elif others:
        cause += f" {len(others)} more objects from this release are missing."
    evidence = (abbreviate([f"{item.kind} {item.name}" for item in others], 8),)
    return first.report("HELM-GONE", cause, remedy, evidence=evidence)


#: how long after a release's Jobs complete their results may still be absent from the snapshot
_RESULT_GRACE_SECONDS = 60.0


@snapshot_rule
def report_jobs_without_result(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report JOB-NO-RESULT if a release's Jobs have completed without leaving the objects they should create.

    If the organization has keys, the objects must have been deleted, which is JOB-RESULT-GONE. A StatefulSet then also
    counts as a creator, because the Fabric CA creates its own certificate, and finished Jobs may have been deleted.
    """
    reported: set[tuple[str, ClusterItem]] = set()  # several releases may create the same object
    for network, cluster, step in list_observed_steps(snapshot):
        missing = [item for item in list_missing(cluster, step.produces) if item.key not in step.unproven]
        if not missing or not find_deployed(cluster, step):
            continue
        has_keys = step.organization in find_organizations_with_keys(snapshot, network.name)
        creator = _find_creator(cluster, step, has_keys=has_keys)
        if creator is None:
            continue
        # A release gets one finding. It is about a key that blocks deployments, if any, because other remedies deploy.
        refusals = _map_refusals(snapshot, network.name, step)
        missing.sort(key=lambda item: item.name not in refusals)
        for result in missing:
            if (network.name, result) not in reported and (creator.kind == "Job" or result.kind == "Secret"):
                reported.add((network.name, result))
                if has_keys:
                    yield _report_deleted_result(snapshot, network.name, step, creator, result)
                else:
                    yield _report_missing_result(step, creator, result)
                break


def _map_refusals(snapshot: Snapshot, network: str, step: SnapshotStep) -> dict[str, CheckResult]:
    """Return the refusals for a step's organization by the name of the lost object, or by "" if they name none."""
    refusals: dict[str, CheckResult] = {}
    for refusal in list_deploy_refusals(snapshot, network):
        if refusal.facts.get("organization") == step.organization:
            refusals.setdefault(refusal.facts.get("object", ""), refusal)
    return refusals


def _find_creator(cluster: ClusterSnapshot, step: SnapshotStep, *, has_keys: bool) -> ClusterItem | None:
    """Return the Job or StatefulSet that should have created a step's results, or None if it is too early to tell."""
    jobs = list_rendered(cluster, step, "Job")
    if jobs:
        is_settled = all(age(cluster, job.condition("Complete").changed_at) >= _RESULT_GRACE_SECONDS for job in jobs)
        return locate(cluster, "Job", jobs[-1]) if is_settled else None
    for stateful_set in reversed(list_rendered(cluster, step, "StatefulSet") if step.managed and has_keys else []):
        has_created = stateful_set.ready_replicas or step.reissues  # a node cannot start without its certificate
        if has_created and age(cluster, stateful_set.created_at) >= 3 * _RESULT_GRACE_SECONDS:
            return locate(cluster, "StatefulSet", stateful_set)
    return None


def _report_missing_result(step: SnapshotStep, creator: ClusterItem, result: ClusterItem) -> FindingDraft:
    title = f"{result.kind} {result.name}"
    return creator.report(
        "JOB-NO-RESULT",
        f"Job {creator.name} is complete, but {title}, which release {step.release} should have created, is missing.",
        "Read the Job's log, then run the Job again.",
        command=kubectl(creator.namespace, f"logs job/{creator.name} --all-containers"),
        evidence=(f"{title} is missing",),
    )


def _report_deleted_result(
    snapshot: Snapshot, network: str, step: SnapshotStep, creator: ClusterItem, result: ClusterItem
) -> FindingDraft:
    """Create the JOB-RESULT-GONE finding, with the remedies that `deploy` would apply or suggest."""
    title = f"{result.kind} {result.name}"
    action = "run the Job again" if creator.kind == "Job" else "restart its pods"
    warning = f"Do not {action}, because doing so may generate a new key."
    command = repair_command(network)
    facts = Facts(deleted_object=result.name)
    refusals = _map_refusals(snapshot, network, step)
    refusal = refusals.get(result.name) or refusals.get("")
    if refusal is not None:
        facts = replace(facts, refused_secret=refusal.facts.get("object", ""))
        remedy = f"{refusal.remedy} {warning}"
        command = RESTORE_COMMAND
    elif result.key in step.reissues:
        remedy = "In a repair, the organization's CA issues a new certificate. All other keys and all data are kept."
    elif result.kind == "ConfigMap":
        remedy = (
            "A repair recreates it from a copy. Do not restart any pods first, because they may have the only copy."
        )
    else:
        remedy = (
            "Restore the organization's backup, which recreates only what is missing. "
            f"Without a backup, deploy while a running pod still mounts the object. {warning}"
        )
        command = RESTORE_COMMAND
    cause = f"{title} in organization {step.organization} was deleted. It belongs to release {step.release}."
    return creator.report(LOST_KEY, cause, remedy, command=command, evidence=(f"{title} is missing",), facts=facts)
