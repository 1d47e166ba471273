"""Quote the server's log when a client fails, because the client often only learns that its request failed.

Webhooks (called by the API server) and storage drivers (called by the kubelet) also count as servers.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.causes.server_lookup import (
    find_gateways,
    find_mentioned_servers,
    find_servers,
    has_client_timed_out,
    is_failed_webhook_call,
    is_failing_client,
    list_named_services,
    list_ready_pods,
    list_routed_hosts,
    list_service_pods,
)
from bevel_tui.diagnosis.finding import has_no_remedy
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import explain_response_flags
from bevel_tui.diagnosis.logs.log_lines import (
    extract_message,
    find_age,
    is_error,
    is_probe,
    is_problem_line,
    is_repeated_in,
    is_single_warning,
    read_level,
    split_count,
)
from bevel_tui.diagnosis.messages.failed_connections import states_failed_connection, states_protocol_error
from bevel_tui.diagnosis.messages.kubernetes_messages import is_bare_timeout
from bevel_tui.diagnosis.messages.log_topics import is_about_other_namespace
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.messages.quoted_message import find_reporting_pod
from bevel_tui.diagnosis.object_fields import identify_object, list_claims, quote, read_logs
from bevel_tui.diagnosis.relations.awaited_controllers import find_program, list_program_lines
from bevel_tui.diagnosis.rules.cluster_rules import count_ready_addresses
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Clue, FindingDraft, end_sentence
from bevel_tui.records.objects import KubeService, Pod
from bevel_tui.records.remedy import Basis, make_remedy
from bevel_tui.records.snapshot import ClusterSnapshot

#: the key of a log (``namespace/pod/container``) and one of its lines
LoggedLine = tuple[str, str]

_QUOTED_NAME = LazyRegex(r"(?i)['\"\[]([a-z][\w.-]{3,})['\"\]/]")
#: seconds before and after a client exits in which a server's log entry may refer to the client's last request
_SECONDS_BEFORE_EXIT = 10
_SECONDS_AFTER_EXIT = 2
#: a request error, which GoQuorum logs at a low level
_ERROR_FIELD = LazyRegex(r"\berr(?:or)?=(?!nil|<nil>|null)")


def find_server_error(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Return what is known about the server side of a failure.

    A client's Services are blamed if they are down, or if the client logged no error of its own. For other failures,
    errors from the server's pods or from the storage driver are quoted.
    """
    if finding.code in list_codes("volume-failure"):
        return _quote_driver_error(snapshot, finding)
    if finding.code == "POD-LOG":
        return _quote_mentioned_error(snapshot, finding)
    if finding.code == "VLT-SEALED":
        return _quote_unsealing_error(snapshot, finding)
    is_client = is_failing_client(finding)
    if is_failed_webhook_call(finding) and not is_client:
        webhooks = list_ready_pods(snapshot, list_named_services(snapshot, finding))
        return _quote_error(finding, _select_lines(snapshot, webhooks, is_problem_line))
    may_blame = is_client or finding.code in list_codes("unreached-server")
    if may_blame and (services := _list_blamed_services(snapshot, finding)):
        return Clue(blames=tuple(identify_object("Service", service) for service in services))
    return _quote_server_error(snapshot, finding) if is_client else None


def _list_blamed_services(snapshot: ClusterSnapshot, finding: FindingDraft) -> list[KubeService]:
    services = []
    if has_no_remedy(finding) and not any(map(is_error, finding.evidence)):
        services = list_named_services(snapshot, finding)
    elif snapshot.knows("EndpointSlice") and any(map(states_failed_connection, finding.evidence)):
        services = [service for service in list_named_services(snapshot, finding) if _is_down(snapshot, service)]
    if not services:  # return early, because finding a Job's pod scans all pods
        return []
    # a process may log its own address, and its own Service is only down because the process is
    client = find_reporting_pod(snapshot, finding)
    return [service for service in services if not any(pod is client for pod in list_service_pods(snapshot, [service]))]


def _is_down(snapshot: ClusterSnapshot, service: KubeService) -> bool:
    """Return whether a Service has no ready pods.

    With publishNotReadyAddresses, which Vault uses, the endpoints do not show this, so the pods are checked instead.
    """
    if service.spec.flag("publishNotReadyAddresses"):
        return not list_ready_pods(snapshot, [service])
    return not count_ready_addresses(snapshot, service.namespace or "", service.name)


def _quote_server_error(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Quote an error that a server logged at the time the client failed.

    If there is none and the client's message is not recognized, look for other server errors: first one that mentions a
    name from the client's message, and then one that is repeated. If the client merely timed out, any server error will
    do.
    """
    servers = find_servers(snapshot, finding)
    end_times = list(_list_end_times(find_reporting_pod(snapshot, finding)))
    simultaneous = _select_lines(snapshot, servers, lambda line: _is_error_at(line, end_times))
    if simultaneous or not (has_no_remedy(finding) or finding.code == "VLT-DENY"):  # Vault gives no reason for a denial
        return _quote_error(finding, simultaneous, "At the same time, {pod} logged")
    # a gateway also logs errors for other routes, so the line must mention one of the client's hosts
    hosts = list_routed_hosts(snapshot, finding)
    gateways = find_gateways(snapshot, finding)
    refusals = _select_lines(snapshot, gateways, lambda line: is_problem_line(line) and _has_any(line, hosts))
    if refusals:
        return _quote_error(finding, refusals)
    quoted_names = _QUOTED_NAME.findall(finding.facts.quotation)
    choices: list[Callable[[str], bool]] = [
        lambda line: _has_any(line, quoted_names) and is_error(line),
        lambda line: split_count(line)[1] > 1 and is_problem_line(line),
    ]
    for is_wanted in (*choices, is_problem_line) if has_client_timed_out(finding) else choices:
        if clue := _quote_error(finding, _select_lines(snapshot, servers, is_wanted)):
            return clue
    return None


def _has_any(line: str, names: Iterable[str]) -> bool:
    return any(name in line for name in names)


def _list_end_times(pod: Pod) -> Iterator[float]:
    """Yield the time at which each container last failed, in seconds since the epoch."""
    for container in pod.all_statuses:
        end = container.terminated if container.terminated.exit_code else container.last_terminated
        if end.exit_code and end.finished_at:
            yield end.finished_at


def _is_error_at(line: str, times: list[float]) -> bool:
    ages = (find_age(line, time + _SECONDS_AFTER_EXIT) for time in times)
    is_simultaneous = any(
        seconds is not None and seconds <= _SECONDS_BEFORE_EXIT + _SECONDS_AFTER_EXIT for seconds in ages
    )
    return is_simultaneous and (is_problem_line(line) or _ERROR_FIELD.search(line) is not None)


def _quote_unsealing_error(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Quote the error that keeps Vault or its sidecar from unsealing.

    The logs of unready pods are searched too, because a sealed Vault is not ready.
    """
    vault_pods = list_service_pods(snapshot, list_named_services(snapshot, finding))
    errors = _select_lines(snapshot, vault_pods, lambda line: "unseal" in line and is_problem_line(line))
    clue = _quote_error(finding, errors)
    remedy = (
        "Vault could not be unsealed. Fix the error in its log. If Vault then stays sealed, run vault operator unseal."
    )
    return clue._replace(remedy=remedy, basis=Basis.RELATED) if clue else None


def _quote_mentioned_error(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """If a running pod's errors mention a server, quote an error from that server's log."""
    pod = snapshot.find("Pod", finding.namespace, finding.name) or Pod()
    servers = find_mentioned_servers(snapshot, pod, finding.evidence)
    errors = _select_lines(snapshot, servers, lambda line: is_problem_line(line) and not is_single_warning(line))
    return _quote_error(finding, errors)


def _select_lines(snapshot: ClusterSnapshot, pods: list[Pod], is_wanted: Callable[[str], bool]) -> list[LoggedLine]:
    lines = []
    for pod in pods:
        for container, log in read_logs(snapshot, pod).items():
            for line in filter(is_wanted, log):
                if not is_probe(line) and not is_about_other_namespace(snapshot, line):
                    lines.append((f"{pod.namespace}/{pod.name}/{container}", line))
    return lines


def _quote_driver_error(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Quote the storage driver's log about a pod's volume, if the event gives no known reason."""
    program = find_program(snapshot, f"Pod/{finding.namespace}/{finding.name}", "mounts")
    pod = snapshot.find("Pod", finding.namespace, finding.name)
    if program is None or pod is None:
        return None
    if not has_no_remedy(finding) and not any(map(is_bare_timeout, finding.evidence)):
        return None
    volume_names = (claim.spec.text("volumeName") for claim in list_claims(snapshot, pod))
    volumes = [name for name in volume_names if name]
    lines = [(key, line) for key, line in list_program_lines(snapshot, program) if _has_any(line, volumes)]
    # the generic timeout advice does not apply if the driver reports an error
    return _quote_error(replace(finding, remedies=(NO_REMEDY,)), lines)


def _quote_error(
    finding: FindingDraft, lines: list[LoggedLine], introduction: str = "The log of {pod} may explain why"
) -> Clue | None:
    """Quote the main error from the log with the most severe lines, ignoring lines that the finding already quotes.

    The remedy points to that log if the finding has none, or if it blames the network even though the
    server was reached.
    """
    new_lines: dict[str, list[str]] = {}
    for log_key, line in lines:
        if not is_repeated_in(quote(extract_message(split_count(line)[0])), finding.facts.quotation):
            new_lines.setdefault(log_key, []).append(line)
    if not new_lines:
        return None
    log_key = min(new_lines, key=lambda each: min(map(read_level, new_lines[each])))
    pod_namespace, pod_name, container = log_key.split("/")
    error = quote(find_main_error(new_lines[log_key]))
    meaning = explain_response_flags(error)
    if meaning:
        error = f"{end_sentence(error)}{meaning}"
    sentence = f"{introduction.format(pod=pod_name)}: {error}"
    has_connected = states_failed_connection(finding.facts.quotation) and states_protocol_error(error)
    if not has_connected and not has_no_remedy(finding):
        # Vault returns the same response for every denial, so its own log is more specific
        log_first = f"Check the error in the log of {pod_name} first. " + finding.advice
        return Clue(sentence, log_first if finding.code == "VLT-DENY" else "", quotation=error)
    remedy = NO_REMEDY + f" Check the lines around this error in the log of {pod_name}."
    command = kubectl(pod_namespace, f"logs {pod_name} -c {container} --tail=100")
    return Clue(sentence, make_remedy(remedy, command), Basis.RELATED, error)
