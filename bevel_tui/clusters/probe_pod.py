"""Run the reachability probe in a pod. If the cluster rejects the pod, its message is included in the result."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, replace

from bevel_tui.clusters import jobs
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.rbac import find_probe_namespace
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.reachability.probe_pod.job import ROLE_PROBE, START, job, longest_duration
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import Probe, read
from bevel_tui.reachability.trace.layout import list_machine_addresses
from bevel_tui.records.errors import BevelError
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.problem import Problem
from bevel_tui.records.trace import UNCONNECTED

#: maximum number of log lines; enough for 500 hosts with three lines each
_LINES = 5000


@dataclass(frozen=True, slots=True)
class Place:
    """Where the probe's pod runs.

    The pod uses one of the ledger's namespaces, so that the same quotas and NetworkPolicies apply to it.
    """

    namespace: str


def place_in(network: Network, cluster: str) -> Place | None:
    """Return where to run the probe: in the namespace of this operator's first organization in the cluster.

    Return None if the operator has no organization there.
    """
    namespace = find_probe_namespace(network, cluster)
    return None if namespace is None else Place(namespace)


async def run_probe(
    access: ConnectedCluster,
    network: Network,
    place: Place,
    questions: Sequence[Probe],
    *,
    wait_timeout: float,
) -> PodReport:
    """Run the probe in a pod. `wait_timeout` is the connection timeout in seconds.

    Cluster errors are reported in the result's `problem` field instead of being raised.
    """
    started = time.perf_counter()
    policies = await _list_egress_policies(access, place.namespace)
    base = PodReport(access.name, namespace=place.namespace, context=access.context, policies=policies)

    def took() -> float:
        return time.perf_counter() - started

    labels = network_labels(network.name)
    seconds = START + longest_duration(questions, wait_timeout)
    body = job(jobs.name_job("probe"), place.namespace, labels, network.probe_image, questions, timeout=wait_timeout)
    try:
        await jobs.require_job_permissions(access, place.namespace)
        await jobs.delete_leftover_jobs(access, network.name, place.namespace, ROLE_PROBE)
        lines = await jobs.run_job(access, apply_to_job(network, access.name, body), seconds, tail=_LINES)
    except jobs.JobFailed as failure:
        problem = failure.problem
        if problem.code == jobs.DENIED:
            problem = replace(problem, remedy=f"{_WITHOUT_POD} {problem.remedy}")
        return replace(base, took=took(), problem=problem)
    probe_log = read(lines)
    if not probe_log.complete:
        last = lines[-1].strip() if lines else "nothing"
        message = f"the test pod stopped early; its last log line was {last[:120]!r}"
        problem = Problem(message, "Use an image with sh, curl and openssl (probe.image in the preset).")
        return replace(base, took=took(), problem=problem)
    machines = await _list_resolver_machines(access) if probe_log.resolver_failures else ()
    report = replace(base, took=took(), probe_log=probe_log, resolver_machines=machines, finished_at=time.time())
    outcomes = {reading.outcome for readings in probe_log.links.values() for reading in readings.values()}
    return replace(report, source_addresses=await _list_source_addresses(access)) if outcomes & UNCONNECTED else report


async def _list_source_addresses(access: ConnectedCluster) -> tuple[str, ...]:
    """Return the addresses that a firewall must admit, or none if the cluster's machines cannot be read."""
    try:
        return list_machine_addresses(map(KubeObject, await access.client.list("v1", "Node")))
    except ApiError:
        return ()


async def _list_resolver_machines(access: ConnectedCluster) -> tuple[str, ...]:
    """Return the machines with a ready DNS pod, or none if these pods cannot be read."""
    try:
        pods = await access.client.list("v1", "Pod", "kube-system", labels="k8s-app=kube-dns")
    except ApiError:
        return ()
    return tuple(sorted({pod.pod_spec.node_name for pod in map(Pod, pods) if pod.is_ready}))


_WITHOUT_POD = "To test without a pod, use --from here, or set probe.pods: false in the preset."


async def _list_egress_policies(access: ConnectedCluster, namespace: str) -> tuple[str, ...]:
    """Return the names of the NetworkPolicies that restrict egress for all pods in a namespace.

    The result is empty if the policies cannot be read.
    """
    try:
        policies = await evaluate_in(
            access, lambda running: running.list(access.name, "networking.k8s.io/v1", "NetworkPolicy", namespace)
        )
    except BevelError:
        return ()
    return tuple(sorted(policy.name for policy in map(KubeObject, policies) if _restricts_all_egress(policy)))


def _restricts_all_egress(policy: KubeObject) -> bool:
    return "Egress" in policy.spec.texts("policyTypes") and not any(policy.spec.part("podSelector").values())
