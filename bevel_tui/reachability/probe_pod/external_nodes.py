"""Test from a probe pod whether the nodes of a joined chain accept connections.

A failure is a warning, because one reachable node is enough. Nodes that follow our own chain are not tested, because
they can dial us instead.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.network import Network
from bevel_tui.records.trace import UNCONNECTED

_REMEDY = (
    "Check the enode in platform.external_nodes and the cluster's egress rules. Ask the node's operator to allow the "
    "address that your pods connect from."
)


def _list_nodes(network: Network) -> list[tuple[str, str, int]]:
    return network.platform.list_external_nodes() if network.platform.joins_chain else []


def list_probes(network: Network) -> list[HostProbe]:
    """Return a connection test for each external node."""
    return [HostProbe(host, (("tcp", port),)) for _, host, port in _list_nodes(network)]


def evaluate_probes(network: Network, report: PodReport) -> Iterator[CheckResult]:
    """Yield a result for each external node."""
    log = report.probe_log
    for name, host, port in _list_nodes(network):
        result = partial(
            CheckResult, id="external-node", cluster=report.cluster, vantage=report.cluster, target=f"{host}:{port}"
        )
        states = sorted(set(log.list_outcomes(host, port))) if log else []
        if not UNCONNECTED.issuperset(states):
            yield result(status="ok", summary=f"the external node {name} accepts connections")
        elif states or (log and log.names.get(host) == ()):
            cause = ", ".join(states) or "its name does not resolve"
            summary = f"pods in {report.cluster} cannot connect to the external node {name} ({cause})"
            yield result(status="warning", summary=summary, code="ledger-external-unreachable", remedy=_REMEDY)
        else:
            yield result(status="skipped", summary=report.skipped or "the probe pod reported no result")
