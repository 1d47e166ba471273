"""Find the servers of a failing client: the Services and pods behind the addresses in its log."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache
from itertools import chain

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.finding import has_no_remedy
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import clean_log_lines, is_problem_line
from bevel_tui.diagnosis.messages.quoted_message import find_reporting_pod
from bevel_tui.diagnosis.object_fields import (
    find_service,
    find_service_pods,
    has_balancer_address,
    list_objects,
    read_logs,
)
from bevel_tui.diagnosis.remedies.connection_remedies import NO_HOST
from bevel_tui.diagnosis.rules.dependencies import list_backend_services, list_route_hosts
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.objects import KubeService, Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: the API server is the client of webhooks [apiserver: NewCallWebhookError]
_WEBHOOK_CALL = LazyRegex(r"\bcall(?:ing)? webhook\b")
#: a host with a port, or in a URL
_SERVER = LazyRegex(r"(?<=://)\w[\w.-]*|(?<![\w.-])(?:[a-z][\w.-]*|\d+(?:\.\d+){3})(?=(?::| port )\d{2,5}\b)")
_PORT_OR_URL = LazyRegex(r"://| port \d|(?<!\d\d):\d\d|\.\d+:\d\d|[a-z]\d+:\d\d")
_GIVING_UP = LazyRegex(
    r"\b(?:after|within) \d+ ?(?:s|seconds|minutes|attempts|blocks)\b|TimeoutException\W*$|timed out waiting for"
)
_DATABASE = LazyRegex(r"couchdb|mariadb|mongo|mysql|postgres")
_WORD = LazyRegex(r"[a-z][a-z0-9-]+")


def is_failing_client(finding: FindingDraft) -> bool:
    """Return whether a container is failing with an error that a server may have caused."""
    return finding.code in list_codes("failing-client")


def has_client_timed_out(finding: FindingDraft) -> bool:
    """Return whether a client merely timed out waiting for a result."""
    return _GIVING_UP.search(finding.facts.quotation) is not None


def is_failed_webhook_call(finding: FindingDraft) -> bool:
    """Return whether the API server reports a failed webhook call without giving the reason."""
    return has_no_remedy(finding) and any(map(_WEBHOOK_CALL.search, finding.evidence))


def _list_named_hosts(snapshot: ClusterSnapshot, finding: FindingDraft) -> tuple[str, ...]:
    lines = (*finding.evidence, *chain(*read_logs(snapshot, find_reporting_pod(snapshot, finding)).values()))
    return _extract_hosts(lines)


@lru_cache(maxsize=16)  # several steps look up the same client
def _extract_hosts(lines: tuple[str, ...]) -> tuple[str, ...]:
    lines_with_hosts = [line for line in lines if _PORT_OR_URL.search(line)]  # much faster than the other patterns
    hosts = dict.fromkeys(_SERVER.findall(" ".join(clean_log_lines(lines_with_hosts))))
    return tuple(host for host in hosts if not NO_HOST.search(host))


def list_named_services(snapshot: ClusterSnapshot, finding: FindingDraft) -> list[KubeService]:
    """Return the Services whose names or addresses appear in a failing client's log."""
    hosts = _list_named_hosts(snapshot, finding)
    matches = (find_service(snapshot, host, finding.namespace) for host in hosts)
    return [service for service in matches if service]


@cache_in_snapshot
def _index_routed_services(snapshot: ClusterSnapshot) -> dict[str, list[KubeService]]:
    index: dict[str, list[KubeService]] = {}
    for kind, route in list_objects(snapshot, ROUTE_KINDS):
        services = [snapshot.find("Service", *key.split("/", 1)) for key in list_backend_services(route, kind)]
        for host in list_route_hosts(route, kind):
            index.setdefault(host, []).extend(filter(None, services))
    return index


def find_servers(snapshot: ClusterSnapshot, finding: FindingDraft) -> list[Pod]:
    """Return the ready pods that a failing client refers to by address, Service name or product name.

    For a Job, the other pods in its namespace are assumed to be its servers in two cases: if its log mentions no host
    at all, or if it timed out and its log mentions no host in this cluster.
    """
    hosts = _list_named_hosts(snapshot, finding)
    services = list_named_services(snapshot, finding)
    services += (service for host in hosts for service in _index_routed_services(snapshot).get(host, ()))
    if services:
        return list_ready_pods(snapshot, services)
    client = find_reporting_pod(snapshot, finding)
    if "Job" in {finding.kind, client.owner.kind}:
        return _list_serving_pods(snapshot, finding.namespace) if not hosts or has_client_timed_out(finding) else []
    is_server_unknown = has_no_remedy(finding) and not hosts
    servers = find_mentioned_servers(snapshot, client, finding.evidence) if is_server_unknown else []
    return servers or _find_databases(snapshot, client)


def list_routed_hosts(snapshot: ClusterSnapshot, finding: FindingDraft) -> list[str]:
    """Return the hosts in a failing client's log for which the cluster's gateway has a route."""
    return [host for host in _list_named_hosts(snapshot, finding) if _index_routed_services(snapshot).get(host)]


def find_gateways(snapshot: ClusterSnapshot, finding: FindingDraft) -> list[Pod]:
    """Return the ready pods behind the load balancers, if a failing client mentions a host that has a route."""
    if not list_routed_hosts(snapshot, finding):
        return []
    return list_ready_pods(snapshot, filter(has_balancer_address, snapshot.of("Service")))


def list_other_workload_pods(snapshot: ClusterSnapshot, pod: Pod) -> list[Pod]:
    """Return the ready pods in the same namespace that share no image with `pod`, such as its database or clients."""
    images = {entry.image for entry in pod.all_statuses}
    neighbours = _list_serving_pods(snapshot, pod.namespace)
    return [each for each in neighbours if images.isdisjoint(entry.image for entry in each.all_statuses)]


def _find_databases(snapshot: ClusterSnapshot, client: Pod) -> list[Pod]:
    """Return the ready database pods in a client's namespace whose product is named in the client's log.

    They are matched by product name, such as "postgres", because errors from database drivers rarely include an
    address.
    """
    products = set(_DATABASE.findall(" ".join(chain(*read_logs(snapshot, client).values())).lower()))
    servers = _list_serving_pods(snapshot, client.namespace) if products else []
    images = ((pod, " ".join(entry.image for entry in pod.all_statuses)) for pod in servers)
    return [pod for pod, image in images if any(product in image for product in products)]


def find_mentioned_servers(snapshot: ClusterSnapshot, client: Pod, lines: Iterable[str]) -> list[Pod]:
    """Return the other ready pods behind any Service that a pod's errors mention by name or address."""
    text = " ".join(filter(is_problem_line, lines))
    names = dict.fromkeys((*_SERVER.findall(text), *_WORD.findall(text.lower())))
    matches = (find_service(snapshot, name, client.namespace) for name in names)
    services = [service for service in matches if service]
    return [server for server in list_ready_pods(snapshot, services) if server.json is not client.json]


def list_ready_pods(snapshot: ClusterSnapshot, services: Iterable[KubeService]) -> list[Pod]:
    return [pod for pod in list_service_pods(snapshot, services) if pod.is_ready]


def list_service_pods(snapshot: ClusterSnapshot, services: Iterable[KubeService]) -> list[Pod]:
    pods = {(pod.namespace, pod.name): pod for service in services for pod in find_service_pods(snapshot, service)}
    return list(pods.values())


@cache_in_snapshot
def _list_serving_pods(snapshot: ClusterSnapshot, namespace: str | None) -> list[Pod]:
    pods = (pod for pod in snapshot.of("Pod") if pod.namespace == namespace)
    return [pod for pod in pods if pod.is_ready and pod.owner.kind != "Job"]
