"""Check that the private transaction managers (Tessera) of a network know each other. Pure.

A manager encrypts a private transaction for the recipients' public keys and delivers it to their managers, so it must
know the key and address of each of them. Bevel's gateways expose only the port for other managers. The pod that
checks the gateways therefore requests the keys from the managers in its own cluster (Tessera's third-party API).
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from bevel_tui.platforms.common.checks import health_address, with_health
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport
from bevel_tui.reachability.probe_pod.script import NO_PROGRAM, HostQuestion
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import Endpoint
from bevel_tui.records.text.shell import kubectl

MANAGERS = "ledger-managers"

_NO_WAY = (
    "Private transactions to these managers fail. Check whether their addresses are responding (see the protocol and "
    "cluster-path checks). Managers try to connect again every few seconds. If their certificates were replaced "
    "without `bevel-tui renew`, delete this manager's pod: it rejects the new certificates until it restarts. If "
    "another program deployed the managers without peers "
    "(tessera.tessera.peerNodes), add a member or an organization to the preset and deploy again. The existing "
    "managers then discover each other through the new manager."
)
_NO_NAMES = (
    "Private transactions to these managers fail. Managers reject a certificate that does not contain its manager's "
    "name, and Bevel's own charts create such certificates. To add the names, run `bevel-tui renew`. Each operator "
    "must run this command for their own organizations."
)
_ANSWER = re.compile(r"own=(?P<own>[^;]*);known=(?P<known>.*)")


@dataclass(frozen=True, slots=True)
class Manager:
    """A transaction manager: the endpoint for its peers, its own public keys, and all keys that it knows (base64)."""

    endpoint: Endpoint
    keys: frozenset[str]
    known: frozenset[str]

    def list_unknown(self, managers: Iterable[Manager]) -> list[Manager]:
        """The managers with a key that this one does not know."""
        return [other for other in managers if not other.keys <= self.known | self.keys]


def questions(endpoints: Sequence[Endpoint]) -> list[HostQuestion]:
    """The requests of a pod in the endpoints' own cluster."""
    return [HostQuestion(host, (("managers", port),)) for host, port in map(health_address, with_health(endpoints))]


def managers(report: PodReport, endpoints: Sequence[Endpoint]) -> list[Manager]:
    """The managers that answered a pod in their own cluster."""
    answering_managers = []
    for endpoint in with_health(endpoints):
        for answer in _read_answers(report, endpoint):
            match = _ANSWER.fullmatch(answer)
            if match and match["own"]:
                answering_managers.append(Manager(endpoint, _split_keys(match["own"]), _split_keys(match["known"])))
                break
    return answering_managers


def judge(report: PodReport, endpoints: Sequence[Endpoint], others: int) -> list[CheckResult]:
    """One result for each manager that did not answer. `compare` reports the others."""
    answered = {manager.endpoint.id for manager in managers(report, endpoints)}
    return [
        _report_silent_manager(report, endpoint) for endpoint in with_health(endpoints) if endpoint.id not in answered
    ]


def may_heal(report: PodReport, endpoints: Sequence[Endpoint], others: int) -> bool:
    """Whether a manager does not answer yet, or knows fewer than the network's `others`. Managers exchange their
    addresses every few seconds."""
    answering_managers = managers(report, endpoints)
    waits = len(answering_managers) < len(with_health(endpoints)) or any(
        len(manager.known | manager.keys) <= others for manager in answering_managers
    )
    return report.probe_log is not None and waits


def compare(
    reports: Iterable[PodReport],
    endpoints: Mapping[str, Sequence[Endpoint]],
    only: str,
    here: Iterable[CheckResult] = (),
) -> list[CheckResult]:
    """One result for each manager in cluster `only` that does not know another one, or else one result for all of
    them. Empty if none answered, or if there is no other."""
    answering_managers = [
        manager for report in reports for manager in managers(report, endpoints.get(report.cluster, ()))
    ]
    cluster_managers = [manager for manager in answering_managers if manager.endpoint.cluster == only]
    if not cluster_managers or len(answering_managers) < 2:
        return []
    certificate_names = {result.target: result.facts["names"].split() for result in here if "names" in result.facts}
    problems = [
        _report_unknown_managers(manager, missing, certificate_names)
        for manager in cluster_managers
        if (missing := manager.list_unknown(answering_managers))
    ]
    return problems or [_report_connected(only, cluster_managers, len(answering_managers))]


def _report_connected(cluster: str, managers: Sequence[Manager], total: int) -> CheckResult:
    return CheckResult(
        id=MANAGERS,
        cluster=cluster,
        target=f"the transaction managers of {cluster}",
        status="ok",
        summary=f"the transaction managers in {cluster} are connected to all {total} managers in the network",
        evidence=tuple(f"{manager.endpoint.url}: {len(manager.known | manager.keys)} keys" for manager in managers),
        vantage=cluster,
    )


def _find_uncertified_hosts(managers: Iterable[Manager], shown: Mapping[str, Sequence[str]]) -> list[str]:
    """The hosts of managers whose certificates do not contain them. `shown` are the names in certificates by host and
    port."""
    hosts = (
        (manager.endpoint.host, shown.get(f"{manager.endpoint.host}:{manager.endpoint.port}")) for manager in managers
    )
    return [host for host, names in hosts if names is not None and not {host, f"*.{host.partition('.')[2]}"} & {*names}]


def _report_unknown_managers(
    manager: Manager, missing: Sequence[Manager], certificate_names: Mapping[str, Sequence[str]]
) -> CheckResult:
    names = [f"{missing_manager.endpoint.url} ({missing_manager.endpoint.organization})" for missing_manager in missing]
    more = f" and {len(names) - 3} more" if len(names) > 3 else ""
    unnamed = _find_uncertified_hosts((manager, *missing), certificate_names)
    return CheckResult(
        id=MANAGERS,
        cluster=manager.endpoint.cluster,
        target=manager.endpoint.url,
        status="failed",
        summary=f"the transaction manager is not connected to {', '.join(names[:3])}{more}",
        code="ledger-unknown-manager",
        remedy=_NO_NAMES if unnamed else _NO_WAY,
        evidence=(
            *(f"missing: {name}" for name in names),
            *(f"the certificate for {host} does not contain that host name" for host in unnamed),
        ),
        vantage=manager.endpoint.cluster,
        command="bevel-tui renew --preset FILE" if unnamed else None,
    )


def _report_silent_manager(report: PodReport, endpoint: Endpoint) -> CheckResult:
    host, port = health_address(endpoint)
    make_result = partial(
        CheckResult, id=MANAGERS, cluster=endpoint.cluster, target=endpoint.url, vantage=report.cluster
    )
    if report.probe_log is None or NO_PROGRAM in _read_answers(report, endpoint):
        reason = report.skipped if report.probe_log is None else "the probe image does not include curl"
        return make_result(status="skipped", summary=f"not checked: {reason}")
    name, _, namespace = str(endpoint.health).rpartition(":")[0].partition(".")
    return make_result(
        status="warning" if report.policies else "failed",
        summary="the transaction manager is not responding: its node can neither send nor read private transactions",
        code="ledger-silent-manager",
        remedy="Check whether its pod is running, and read the logs of both containers. Its keys and transactions are on volumes, so "
        "the pod can be deleted.",
        evidence=(f"asked: http://{host}:{port}/keys", *(f"NetworkPolicy: {name}" for name in report.policies)),
        command=f"{kubectl(report.context, namespace)} get pods,endpointslices -l app.kubernetes.io/part-of={name}",
    )


def _read_answers(report: PodReport, endpoint: Endpoint) -> list[str]:
    return [] if report.probe_log is None else report.probe_log.answers(*health_address(endpoint))


def _split_keys(text: str) -> frozenset[str]:
    return frozenset(text.split(",")) - {""}
