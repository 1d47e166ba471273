"""Choose what a cluster's probe pod tests in a round of checks, and evaluate its report. Does no I/O."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain, starmap

from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.platforms.common.checks import Checks
from bevel_tui.reachability.links import path_checks
from bevel_tui.reachability.links.link_target import LinkTarget
from bevel_tui.reachability.links.path_targets import describe_foreign_gateway, describe_gateways
from bevel_tui.reachability.probe_pod import external_nodes, service_checks
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import Probe, ProbeLog
from bevel_tui.records.checks import CheckResult


def list_foreign_targets(results: CheckResults, checks: Checks) -> list[LinkTarget]:
    """Return the gateways of the other operators."""
    targets = []
    for cluster in dict.fromkeys(endpoint.cluster for endpoint in results.foreign_endpoints):
        endpoints = tuple(endpoint for endpoint in results.foreign_endpoints if endpoint.cluster == cluster)
        targets.append(
            LinkTarget(cluster=cluster, endpoints=endpoints, peer_protocol=checks.peer_protocol, is_foreign=True)
        )
    return targets


class PodTest:
    """The checks of all gateways and of the cluster's own nodes.

    `foreign` has each of the other operators' gateways, with its test from this machine.
    """

    def __init__(
        self,
        network: Network,
        checks: Checks,
        results: CheckResults,
        cluster: str,
        foreign: Iterable[tuple[LinkTarget, ProbeLog]],
    ) -> None:
        self._gateways = describe_gateways(results.endpoints, results.local, checks.peer_protocol)
        self._gateways += starmap(describe_foreign_gateway, foreign)
        self._own = results.endpoints.get(cluster, ())
        self._other_nodes = sum(endpoint.health is not None for endpoint in chain(*results.endpoints.values())) - 1
        self._network = network
        self._results = results
        self._health = checks.health
        self._probes = checks.pod_probes(network)

    def list_questions(self) -> list[Probe]:
        """Return the arguments for the pod."""
        about_health = self._health.questions(self._own) if self._health else ()
        return [
            *(probe for gateway in self._gateways for probe in gateway.probes),
            *about_health,
            *service_checks.questions(self._own, self._probes),
            *external_nodes.list_probes(self._network),
        ]

    def _evaluate_own_nodes(self, report: PodReport) -> list[CheckResult]:
        about_health = self._health.evaluate(report, self._own, self._other_nodes) if self._health else ()
        return [
            *service_checks.evaluate(report, self._own, self._probes),
            *about_health,
            *external_nodes.evaluate_probes(self._network, report),
        ]

    def evaluate_alone(self, report: PodReport) -> list[CheckResult]:
        """Return the results that need no other cluster's report."""
        return [*self._evaluate_own_nodes(report), *path_checks.evaluate_paths(report, self._gateways)]

    def evaluate(self, report: PodReport) -> list[CheckResult]:
        """Return all results of a pod, including its row of the matrix of which clusters can reach which gateways."""
        results = self._results
        reports = list(results.reports.values())
        health = self._health
        compared = health.compare(reports, results.endpoints, report.cluster, results.local) if health else ()
        paths = path_checks.evaluate_paths(report, self._gateways, reports)
        return [*self._evaluate_own_nodes(report), *compared, *paths]

    def should_retry(self, report: PodReport) -> bool:
        """Return whether something has failed that may only need more time."""
        return (
            path_checks.should_retry(report, self._gateways)
            or service_checks.should_retry(report, self._own, self._probes)
            or (self._health is not None and self._health.should_retry(report, self._own, self._other_nodes))
        )
