"""Checks that the probe pod runs on Ethereum nodes: the peers of closed nodes and the keys of transaction managers.

A closed node is one that belongs to a closed (hardened) organization. It only reports its peers on its admin port,
which is not reachable from outside the cluster. Its response is evaluated like that of an open node, which this machine
queries through the gateway. This module does no I/O.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial

from bevel_tui.platforms.ethereum.probes import PEERS_REQUEST, is_majority, mesh
from bevel_tui.platforms.ethereum.rpc_interfaces import ADMINISTRATION_PORT, CONTAINER
from bevel_tui.platforms.ethereum.tessera import tessera_peers_check
from bevel_tui.platforms.ethereum.tessera.tessera_peers_check import evaluate
from bevel_tui.reachability.ledger_facts import NODE, PEERS
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import kubectl
from bevel_tui.records.steps import Endpoint
from bevel_tui.text.shell import quoted

__all__ = ["compare", "evaluate", "questions", "should_retry"]

#: the response of `rpc_proxy.js` to GET /peers
_PEERS_RESPONSE = re.compile(r"own=(?P<own>\w+);peers=(?P<peers>[\w,]*)")


def _list_closed_nodes(endpoints: Iterable[Endpoint]) -> list[tuple[Endpoint, str]]:
    """Return each endpoint that has an admin port, together with that port's hostname."""
    return [(e, f"{e.administration.rpartition(':')[0]}.svc") for e in endpoints if e.administration]


def _read_peers(report: PodReport, endpoints: Iterable[Endpoint]) -> Iterator[tuple[Endpoint, str, list[str]]]:
    """Yield (endpoint, node ID, peer IDs) for each closed node that responded."""
    for endpoint, host in _list_closed_nodes(endpoints):
        answers = () if report.probe_log is None else report.probe_log.answers(host, ADMINISTRATION_PORT)
        match = next(filter(None, map(_PEERS_RESPONSE.fullmatch, answers)), None)
        if match:
            yield endpoint, match["own"], [peer for peer in match["peers"].split(",") if peer]


def questions(endpoints: Sequence[Endpoint]) -> list[HostProbe]:
    """Return the requests that the probe pod should send to the endpoints in its own cluster."""
    about_peers = [HostProbe(host, (("peers", ADMINISTRATION_PORT),)) for _, host in _list_closed_nodes(endpoints)]
    return [*about_peers, *tessera_peers_check.questions(endpoints)]


def should_retry(report: PodReport, endpoints: Sequence[Endpoint], others: int) -> bool:
    """Return whether a retry may help, because Tessera is not ready or a node is still connecting to its local peers."""
    answers = list(_read_peers(report, endpoints))
    is_dialling = len(answers) > 1 and not all(is_majority(len(peers), len(answers) - 1) for *_, peers in answers)
    return is_dialling or tessera_peers_check.should_retry(report, endpoints, others)


def compare(
    reports: Iterable[PodReport],
    endpoints: Mapping[str, Sequence[Endpoint]],
    only: str,
    here: Iterable[CheckResult] = (),
) -> list[CheckResult]:
    """Check cluster `only` for closed nodes with missing peers and for transaction managers that are not connected."""
    reports = list(reports)
    here = list(here)
    answers = [
        answer
        for report in reports
        for endpoint, own_id, peers in _read_peers(report, endpoints.get(report.cluster, ()))
        for answer in _convert_to_results(report, endpoint, own_id, peers)
    ]
    has_closed_nodes = any(answer.cluster == only for answer in answers)
    meshes = mesh([*here, *answers], only) if has_closed_nodes else []
    return [
        *(result.model_copy(update={"vantage": only}) for result in meshes),
        *tessera_peers_check.compare(reports, endpoints, only, here),
    ]


def _convert_to_results(
    report: PodReport, endpoint: Endpoint, own_id: str, peers: Sequence[str]
) -> Iterator[CheckResult]:
    """Convert a closed node's response into the check results that querying an open node would have produced."""
    # the proxy's image has Node.js, but no curl
    options = f"{{method:'POST',body:JSON.stringify({PEERS_REQUEST})}}"
    script = f"fetch('http://127.0.0.1:{ADMINISTRATION_PORT}',{options}).then(r=>r.text()).then(console.log)"
    request = f"node --eval {quoted(script)}"
    command = kubectl(endpoint.namespace, f"exec {endpoint.pod} -c {CONTAINER} -- {request}").for_context(
        report.context
    )
    answer = partial(CheckResult, cluster=endpoint.cluster, target=endpoint.url, status="ok", summary="")
    yield answer(id="protocol", facts={NODE: own_id}).with_advice(None, command)
    yield answer(id="ledger-peers", facts={PEERS: " ".join(peers)})
