"""The review of a run's changing releases by their clusters. A run that changes nothing sends no request for it.

`judge_admission` is a pure rule about `Running`. Dry runs are questions like any other read, and `find_obstacles` answers them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial

from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.gateways.common import exposed_endpoints
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.admission.cloud_provider import ApiServerOf, judge_provider, read_api_server
from bevel_tui.operations.deploy.admission.first_run import judge_free_room, judge_new_releases
from bevel_tui.operations.deploy.admission.gateway import judge_gateway
from bevel_tui.operations.deploy.admission.planned_workloads import PlannedRelease, list_planned_releases
from bevel_tui.operations.deploy.admission.quotas import judge_quotas
from bevel_tui.operations.deploy.admission.volumes import PatchTrial, judge_volumes, try_patch
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.decide.obstacle import Obstacle
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.masked_json import MASK
from bevel_tui.plan.route_chart import list_needs
from bevel_tui.plan.running.running import Forbidden, Running, apply_to_each
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep, Step


@dataclass(frozen=True, slots=True)
class Submission:
    """What a run asks of its clusters.

    `releases` are the changing ones with pods. `unsettled` are the ids of all steps that change or are not ready.
    """

    network: Network
    steps: Sequence[Step]
    former_steps: Sequence[Step]
    releases: Sequence[PlannedRelease]
    unsettled: frozenset[str]


async def find_obstacles(
    proposal: Proposal, tools: StepTools, rendered: Mapping[str, str | None] | None = None
) -> list[Obstacle]:
    """Return what the clusters would refuse. `rendered` are manifests that Helm has rendered already. Raises BevelError."""
    releases = await list_planned_releases(proposal, tools, rendered or {})
    unsettled = frozenset(
        name for name, decision in proposal.decisions.items() if decision.changes or not decision.ready
    )
    if not unsettled:
        return []
    # they load the knowledge of the diagnosis
    from bevel_tui.operations.deploy.admission.dry_run import DryRunsOf, try_releases
    from bevel_tui.operations.deploy.admission.new_namespaces import NamespaceTrial, try_namespace

    readers: Readers = {
        ApiServerOf: lambda question: read_api_server(tools.clusters[question.cluster].client),
        NamespaceTrial: lambda trial: try_namespace(tools.clusters[trial.cluster].client, trial),
        PatchTrial: lambda trial: try_patch(tools.clusters[trial.cluster], trial),
        DryRunsOf: lambda question: try_releases(tools.clusters[question.cluster], question, releases),
    }
    submission = Submission(proposal.network, proposal.plan.steps, proposal.former_steps, releases, unsettled)
    obstacles = await evaluate(partial(judge_admission, submission), proposal.running, tools.clusters, readers)
    return [_mask_secrets(obstacle, tools.secrets.values()) for obstacle in obstacles]


def judge_admission(submission: Submission, running: Running) -> list[Obstacle]:
    """Return what the clusters would refuse. Raises Forbidden and NoAnswer."""
    rules = [
        partial(rule, submission, running, cluster.name)
        for rule in (
            _judge_new_namespaces,
            _judge_volumes,
            _judge_namespaces,
            _judge_nodes,
            _judge_provider,
            _judge_gateway,
        )
        for cluster in submission.network.clusters
        if cluster.name in running.clusters
    ]
    return [obstacle for obstacles in apply_to_each(lambda rule: rule(), rules) for obstacle in obstacles]


def _list_releases(submission: Submission, cluster: str) -> list[PlannedRelease]:
    return [release for release in submission.releases if release.step.cluster == cluster]


def _judge_volumes(submission: Submission, running: Running, cluster: str) -> list[Obstacle]:
    steps = [release.step for release in _list_releases(submission, cluster)]
    obstacles = judge_volumes(running, cluster, steps, submission.former_steps)
    # without the trials, volumes that no class provisions may exist for the claims
    return [obstacle for obstacle in obstacles if submission.network.probe.admission or obstacle.code != "PVC-NOSC"]


def _judge_nodes(submission: Submission, running: Running, cluster: str) -> list[Obstacle]:
    if not submission.network.probe.admission:
        return []
    releases = _list_releases(submission, cluster)
    obstacles = judge_new_releases(running, submission.network, releases)
    lacks_nodes = any(obstacle.code.startswith("POD-SCHED-") for obstacle in obstacles)
    return obstacles if lacks_nodes else obstacles + judge_free_room(running, releases)


def _judge_provider(submission: Submission, running: Running, cluster: str) -> list[Obstacle]:
    return judge_provider(running, submission.network, _list_releases(submission, cluster))


def _judge_new_namespaces(submission: Submission, running: Running, cluster: str) -> list[Obstacle]:
    from bevel_tui.operations.deploy.admission.new_namespaces import judge_new_namespaces

    steps = [step for step in submission.steps if step.cluster == cluster and step.id in submission.unsettled]
    return judge_new_namespaces(running, cluster, steps) if submission.network.probe.admission else []


def _judge_namespaces(submission: Submission, running: Running, cluster: str) -> list[Obstacle]:
    from bevel_tui.operations.deploy.admission.dry_run import TRIAL_NAMESPACE, DryRunsOf

    if not submission.network.probe.admission:
        return []
    releases = _list_releases(submission, cluster)
    names = list(dict.fromkeys(str(release.step.namespace) for release in releases))
    manifests = apply_to_each(lambda name: running.namespace(cluster, name).manifest, names)
    missing = tuple(name for name, manifest in zip(names, manifests, strict=True) if manifest is None)
    questions = [DryRunsOf(cluster, name, (name,)) for name in names if name not in missing]
    if missing:
        questions.append(DryRunsOf(cluster, TRIAL_NAMESPACE, missing))

    def judge(question: DryRunsOf) -> list[Obstacle]:
        dry_run = running.answer(question)
        if question.planned == missing:
            return dry_run.list_general_obstacles(missing[0], _has_own_level(running, cluster, TRIAL_NAMESPACE))
        obstacles = dry_run.list_obstacles()
        with suppress(Forbidden):
            own_releases = [release for release in releases if release.step.namespace == question.namespace]
            obstacles += judge_quotas(running, own_releases, dry_run.admitted)
        return obstacles

    return [obstacle for obstacles in apply_to_each(judge, questions) for obstacle in obstacles]


def _has_own_level(running: Running, cluster: str, namespace: str) -> bool:
    with suppress(Forbidden):
        return "pod-security.kubernetes.io/enforce" in KubeObject(running.namespace(cluster, namespace).manifest).labels
    return False


def _judge_gateway(submission: Submission, running: Running, cluster: str) -> list[Obstacle]:
    """The gateway is judged if a release with routes changes, or if the gateway refuses its routes."""
    releases = _list_own_releases(submission, cluster)
    nodes = [step for step in releases if exposed_endpoints(step.endpoints)]
    with_routes = [step for step in releases if list_needs(step)] or nodes
    unsettled = [step.id for step in with_routes if step.id in submission.unsettled]
    if not unsettled:
        return []
    network, namespaces = submission.network, _list_namespaces(submission, cluster)
    problems = judge_gateway(running, network, network.cluster(cluster), nodes, namespaces)
    return [Obstacle(cluster, unsettled[0], problem) for problem in dict.fromkeys(problems)]


def _list_own_releases(submission: Submission, cluster: str) -> list[ReleaseStep]:
    return [
        step for step in submission.steps if isinstance(step, ReleaseStep) and step.cluster == cluster and step.managed
    ]


def _list_namespaces(submission: Submission, cluster: str) -> frozenset[str]:
    """The namespaces that organizations have now, or had in the last deployment."""
    steps = (*submission.steps, *submission.former_steps)
    return frozenset(str(step.namespace) for step in steps if step.cluster == cluster and step.organization)


def _mask_secrets(obstacle: Obstacle, secrets: Sequence[str]) -> Obstacle:
    """Policies quote the fields that they refuse."""
    cause = obstacle.problem.cause
    for secret in secrets:
        if secret:
            cause = cause.replace(secret, MASK)
    return replace(obstacle, problem=replace(obstacle.problem, cause=cause))
