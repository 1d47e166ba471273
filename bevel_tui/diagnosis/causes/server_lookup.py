"""Find the servers of a failing client: the Services and pods behind the addresses in its log."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache

from bevel_tui.diagnosis.finding import lacks_remedy
from bevel_tui.diagnosis.logs.log_lines import is_complaint, without_usage
from bevel_tui.diagnosis.messages.quoted_message import read_complaint
from bevel_tui.diagnosis.object_fields import containers, find_service_pods, has_balancer_address
from bevel_tui.diagnosis.remedies.connection_remedies import NO_HOST, find_service
from bevel_tui.diagnosis.rules.dependencies import list_backend_services, list_route_hosts
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.objects import Object, find_owner, get_name, get_namespace, has_ready_condition
from bevel_tui.records.snapshot import ClusterSnapshot

#: codes of findings whose evidence is the end of a client's log
_CLIENT_FAILURES = frozenset(
    {"FAB-BLOCK", "FAB-POLICY", "JOB-BACKOFF", "POD-CRASH", "POD-INIT", "POD-STALLED", "VLT-DENY"}
)
#: the API server is the client of webhooks [apiserver: NewCallWebhookError]
_WEBHOOK_CALL = re.compile(r"\bcall(?:ing)? webhook\b")
#: a host with a port, or in a URL
_SERVER = re.compile(r"(?<=://)\w[\w.-]*|(?<![\w.-])(?:[a-z][\w.-]*|\d+(?:\.\d+){3})(?=(?::| port )\d{2,5}\b)")
_PORT_OR_URL = re.compile(r"://| port \d|(?<!\d\d):\d\d|\.\d+:\d\d|[a-z]\d+:\d\d")
_GIVING_UP = re.compile(
    r"\b(?:after|within) \d+ ?(?:s|seconds|minutes|attempts|blocks)\b|TimeoutException\W*$|timed out waiting for"
)
_DATABASE = re.compile(r"couchdb|mariadb|mongo|mysql|postgres")
_WORD = re.compile(r"[a-z][a-z0-9-]+")


def is_failing_client(finding: Finding) -> bool:
    """Whether a container fails with a message that may have its cause in a server."""
    return finding.code in _CLIENT_FAILURES


def has_given_up(finding: Finding) -> bool:
    """Whether a client has only stopped waiting for a result."""
    return _GIVING_UP.search(finding.facts.quotation) is not None


def is_failed_webhook_call(finding: Finding) -> bool:
    """Whether the API server reports a failed call to a webhook, and its message does not give the reason."""
    return lacks_remedy(finding) and any(map(_WEBHOOK_CALL.search, finding.evidence))


def _list_named_hosts(snapshot: ClusterSnapshot, finding: Finding) -> tuple[str, ...]:
    lines = (*finding.evidence, *_list_log_lines(snapshot, read_complaint(snapshot, finding, "").pod or {}))
    return _extract_hosts(lines)


@lru_cache(maxsize=16)  # several steps ask about the same client
def _extract_hosts(lines: tuple[str, ...]) -> tuple[str, ...]:
    lines_with_hosts = [line for line in lines if _PORT_OR_URL.search(line)]  # much faster than the other patterns
    hosts = dict.fromkeys(_SERVER.findall(" ".join(without_usage(lines_with_hosts))))
    return tuple(host for host in hosts if not NO_HOST.search(host))


def list_named_services(snapshot: ClusterSnapshot, finding: Finding) -> list[Object]:
    """The Services whose names or addresses are in the log of a failing client."""
    hosts = _list_named_hosts(snapshot, finding)
    return [service for host in hosts if (service := find_service(snapshot, host, finding.namespace))]


def _list_routed_services(snapshot: ClusterSnapshot, hosts: Iterable[str]) -> list[Object]:
    """The Services to which the cluster's gateway forwards these hosts."""
    if "services by host" not in snapshot.memo:
        index: dict[str, list[Object]] = {}
        for kind in ROUTE_KINDS:
            for route in snapshot.of(kind):
                services = [snapshot.find("Service", *key.split("/", 1)) for key in list_backend_services(route, kind)]
                for host in list_route_hosts(route, kind):
                    index.setdefault(host, []).extend(filter(None, services))
        snapshot.memo["services by host"] = index
    return [service for host in hosts for service in snapshot.memo["services by host"].get(host, ())]


def find_servers(snapshot: ClusterSnapshot, finding: Finding) -> list[Object]:
    """The ready pods that a failing client names, by their address, their Service or their program. A Job works with the other pods
    in its namespace if it names no host, or has waited in vain and names none of this cluster."""
    hosts = _list_named_hosts(snapshot, finding)
    services = list_named_services(snapshot, finding) + _list_routed_services(snapshot, hosts)
    if services:
        return list_ready_pods(snapshot, services)
    if _is_job(snapshot, finding):
        return _list_serving_pods(snapshot, finding.namespace) if not hosts or has_given_up(finding) else []
    client = read_complaint(snapshot, finding, "").pod or {}
    is_server_unknown = lacks_remedy(finding) and not hosts
    servers = find_mentioned_servers(snapshot, client, finding.evidence) if is_server_unknown else []
    return servers or _find_databases(snapshot, client)


def list_routed_hosts(snapshot: ClusterSnapshot, finding: Finding) -> list[str]:
    """The hosts in the log of a failing client for which the cluster's gateway has a route."""
    return [host for host in _list_named_hosts(snapshot, finding) if _list_routed_services(snapshot, [host])]


def find_gateways(snapshot: ClusterSnapshot, finding: Finding) -> list[Object]:
    """The ready pods of the load balancers, if a failing client names a host with a route."""
    if not list_routed_hosts(snapshot, finding):
        return []
    return list_ready_pods(snapshot, filter(has_balancer_address, snapshot.of("Service")))


def list_other_programs(snapshot: ClusterSnapshot, pod: Object) -> list[Object]:
    """The ready pods in a pod's namespace that have none of its images, such as its database or its clients."""
    images = {entry.get("image") for _, entry in containers(pod)}
    neighbours = _list_serving_pods(snapshot, get_namespace(pod))
    return [each for each in neighbours if images.isdisjoint(entry.get("image") for _, entry in containers(each))]


def _find_databases(snapshot: ClusterSnapshot, client: Object) -> list[Object]:
    """The ready databases in a client's namespace whose drivers are in its log. Their errors rarely have an address."""
    products = set(_DATABASE.findall(" ".join(_list_log_lines(snapshot, client)).lower()))
    servers = _list_serving_pods(snapshot, get_namespace(client)) if products else []
    images = ((pod, " ".join(str(entry.get("image")) for _, entry in containers(pod))) for pod in servers)
    return [pod for pod, image in images if any(product in image for product in products)]


def find_mentioned_servers(snapshot: ClusterSnapshot, pod: Object, lines: Iterable[str]) -> list[Object]:
    """The other ready pods behind the Services that a pod mentions in its complaints, by their address or name."""
    text = " ".join(filter(is_complaint, lines))
    names = dict.fromkeys((*_SERVER.findall(text), *_WORD.findall(text.lower())))
    services = [service for each in names if (service := find_service(snapshot, each, get_namespace(pod)))]
    return [server for server in list_ready_pods(snapshot, services) if server is not pod]


def list_ready_pods(snapshot: ClusterSnapshot, services: Iterable[Object]) -> list[Object]:
    return list(filter(has_ready_condition, list_service_pods(snapshot, services)))


def list_service_pods(snapshot: ClusterSnapshot, services: Iterable[Object]) -> list[Object]:
    pods: dict[tuple[str | None, str], Object] = {}
    for service in services:
        for pod in find_service_pods(snapshot, service):
            pods[get_namespace(pod), get_name(pod)] = pod
    return list(pods.values())


def _list_log_lines(snapshot: ClusterSnapshot, pod: Object) -> Iterator[str]:
    for container, _ in containers(pod):
        yield from snapshot.logs.get(f"{get_namespace(pod)}/{get_name(pod)}/{container}", ())


def _is_job(snapshot: ClusterSnapshot, finding: Finding) -> bool:
    pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
    return finding.kind == "Job" or _belongs_to_job(pod or {})


def _belongs_to_job(pod: Object) -> bool:
    owner = find_owner(pod)
    return owner is not None and owner[0] == "Job"


def _list_serving_pods(snapshot: ClusterSnapshot, pod_namespace: str | None) -> list[Object]:
    if "serving pods" not in snapshot.memo:  # a search for each failing Job would take quadratic time
        index: dict[str | None, list[Object]] = {}
        for pod in snapshot.of("Pod"):
            if has_ready_condition(pod) and not _belongs_to_job(pod):
                index.setdefault(get_namespace(pod), []).append(pod)
        snapshot.memo["serving pods"] = index
    return list(snapshot.memo["serving pods"].get(pod_namespace, ()))
