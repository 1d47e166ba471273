"""Quote what the server of a failing client logs, because a client is often only told that its request has failed.

A webhook is a server of the API server, and a storage driver is one of the kubelet.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from bevel_tui.diagnosis.causes.server_lookup import (
    find_gateways,
    find_mentioned_servers,
    find_servers,
    has_given_up,
    is_failed_webhook_call,
    is_failing_client,
    list_named_services,
    list_ready_pods,
    list_routed_hosts,
    list_service_pods,
)
from bevel_tui.diagnosis.finding import (
    end_sentence,
    extend_cause,
    get_advice,
    kubectl,
    lacks_remedy,
    replace_remedy,
)
from bevel_tui.diagnosis.knowledge.advice import INSTRUCTION, NO_REMEDY, has_advice
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import explain_response_flags
from bevel_tui.diagnosis.logs.log_lines import (
    extract_message,
    find_age,
    is_complaint,
    is_error,
    is_probe,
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
from bevel_tui.diagnosis.rules.cluster_rules import ready_addresses
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import KubeService, Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: a log line, after the key of its log (``namespace/pod/container``)
LoggedLine = tuple[str, str]

#: codes of clients that do not reach their server
_UNREACHED = frozenset({"POD-CONNECT", "VLT-NET"})
#: codes of pods whose volume a storage driver cannot provide
_VOLUME_FAILURES = frozenset({"MOUNT-FAIL", "POD-ATTACH"})
_QUOTED_NAME = LazyRegex(r"(?i)['\"\[]([a-z][\w.-]{3,})['\"\]/]")
#: seconds before the end of a client, and after it, in which a server's entry may be about its last request
_BEFORE = 10
_AFTER = 2
#: the error of a request, which GoQuorum logs at a low level
_ERROR_FIELD = LazyRegex(r"\berr(?:or)?=(?!nil|<nil>|null)")


def add_server_errors(snapshot: ClusterSnapshot, findings: Iterable[Finding]) -> Iterator[Finding]:
    """Blame the Services of a client that has no error of its own, and those that cannot answer it. Add the errors of their
    pods, or of the storage driver, to the other failures."""
    for finding in findings:
        if finding.code in _VOLUME_FAILURES:
            yield _add_driver_error(snapshot, finding)
        elif finding.code == "POD-LOG":
            yield _add_mentioned_error(snapshot, finding)
        elif finding.code == "VLT-SEALED":
            yield _add_unsealing_error(snapshot, finding)
        elif is_failed_webhook_call(finding) and not is_failing_client(finding):
            webhooks = list_ready_pods(snapshot, list_named_services(snapshot, finding))
            yield _add_error(finding, _select_lines(snapshot, webhooks, is_complaint))
        elif not is_failing_client(finding) and finding.code not in _UNREACHED:
            yield finding
        elif services := _list_blamed_services(snapshot, finding):
            keys = (identify_object("Service", service) for service in services)
            yield finding.model_copy(update={"blames": tuple(dict.fromkeys((*finding.blames, *keys)))})
        else:
            yield _add_server_error(snapshot, finding) if is_failing_client(finding) else finding


def _list_blamed_services(snapshot: ClusterSnapshot, finding: Finding) -> list[KubeService]:
    services = []
    if lacks_remedy(finding) and not any(map(is_error, finding.evidence)):
        services = list_named_services(snapshot, finding)
    elif snapshot.knows("EndpointSlice") and any(map(states_failed_connection, finding.evidence)):
        services = [service for service in list_named_services(snapshot, finding) if _is_down(snapshot, service)]
    if not services:  # the search for a Job's pod reads all pods
        return []
    # a program also logs its own address, and its Service is down because of the program
    client = find_reporting_pod(snapshot, finding)
    return [service for service in services if not any(pod is client for pod in list_service_pods(snapshot, [service]))]


def _is_down(snapshot: ClusterSnapshot, service: KubeService) -> bool:
    """Whether a Service has no ready pod. With publishNotReadyAddresses, as Vault has it, its endpoints do not show this."""
    if service.spec.flag("publishNotReadyAddresses"):
        return not list_ready_pods(snapshot, [service])
    return not ready_addresses(snapshot, service.namespace or "", service.name)


def _add_server_error(snapshot: ClusterSnapshot, finding: Finding) -> Finding:
    """Quote an error that a server has logged when the client failed. If the client's message is unknown, an error that the
    server repeats counts too, and one about a name that the client quotes. If the client has only stopped waiting, any counts."""
    servers = find_servers(snapshot, finding)
    end_times = list(_list_end_times(find_reporting_pod(snapshot, finding)))
    simultaneous = _select_lines(snapshot, servers, lambda line: _is_error_at(line, end_times))
    if simultaneous or not (lacks_remedy(finding) or finding.code == "VLT-DENY"):  # Vault gives no reason for a denial
        return _add_error(finding, simultaneous, "At the same time, {pod} logged")
    # a gateway also logs the errors of other routes, so a line must name a host of the client
    hosts = list_routed_hosts(snapshot, finding)
    gateways = find_gateways(snapshot, finding)
    refusals = _select_lines(snapshot, gateways, lambda line: is_complaint(line) and _has_any(line, hosts))
    if refusals:
        return _add_error(finding, refusals)
    quoted_names = _QUOTED_NAME.findall(finding.facts.quotation)
    choices: list[Callable[[str], bool]] = [
        lambda line: _has_any(line, quoted_names) and is_error(line),
        lambda line: split_count(line)[1] > 1 and is_complaint(line),
    ]
    for is_wanted in (*choices, is_complaint) if has_given_up(finding) else choices:
        explained = _add_error(finding, _select_lines(snapshot, servers, is_wanted))
        if explained is not finding:
            return explained
    return finding


def _has_any(line: str, names: Iterable[str]) -> bool:
    return any(name in line for name in names)


def _list_end_times(pod: Pod) -> Iterator[float]:
    """The times at which the containers have last failed, in seconds since the epoch."""
    for container in pod.all_statuses:
        end = container.terminated if container.terminated.exit_code else container.last_terminated
        if end.exit_code and end.finished_at:
            yield end.finished_at


def _is_error_at(line: str, times: list[float]) -> bool:
    ages = (find_age(line, time + _AFTER) for time in times)
    is_simultaneous = any(seconds is not None and seconds <= _BEFORE + _AFTER for seconds in ages)
    return is_simultaneous and (is_complaint(line) or _ERROR_FIELD.search(line) is not None)


def _add_unsealing_error(snapshot: ClusterSnapshot, finding: Finding) -> Finding:
    """Quote why Vault, or a container beside it, fails to unseal it. A sealed Vault is not ready."""
    vault_pods = list_service_pods(snapshot, list_named_services(snapshot, finding))
    errors = _select_lines(snapshot, vault_pods, lambda line: "unseal" in line and is_complaint(line))
    explained = _add_error(finding, errors)
    if explained is finding:
        return finding
    remedy = "Unsealing Vault has failed. Resolve the error in its log. If Vault does not unseal itself then, unseal it: vault operator unseal."
    return replace_remedy(explained, remedy)


def _add_mentioned_error(snapshot: ClusterSnapshot, finding: Finding) -> Finding:
    """Quote an error of the server about which a running pod complains."""
    pod = snapshot.find("Pod", finding.namespace, finding.name) or Pod()
    servers = find_mentioned_servers(snapshot, pod, finding.evidence)
    errors = _select_lines(snapshot, servers, lambda line: is_complaint(line) and not is_single_warning(line))
    return _add_error(finding, errors)


def _select_lines(snapshot: ClusterSnapshot, pods: list[Pod], is_wanted: Callable[[str], bool]) -> list[LoggedLine]:
    lines = []
    for pod in pods:
        for container, log in read_logs(snapshot, pod).items():
            for line in filter(is_wanted, log):
                if not is_probe(line) and not is_about_other_namespace(snapshot, line):
                    lines.append((f"{pod.namespace}/{pod.name}/{container}", line))
    return lines


def _add_driver_error(snapshot: ClusterSnapshot, finding: Finding) -> Finding:
    """Quote what the storage driver on the pod's node logs about its volume, if the event has no known reason."""
    program = find_program(snapshot, f"Pod/{finding.namespace}/{finding.name}", "mounts")
    pod = snapshot.find("Pod", finding.namespace, finding.name)
    if program is None or pod is None:
        return finding
    if not lacks_remedy(finding) and not any(map(is_bare_timeout, finding.evidence)):
        return finding
    volumes = [volume for claim in list_claims(snapshot, pod) if (volume := claim.spec.text("volumeName"))]
    lines = [(key, line) for key, line in list_program_lines(snapshot, program) if _has_any(line, volumes)]
    # the general advice for a timeout no longer applies if the driver has an error
    unexplained = replace_remedy(finding, NO_REMEDY)
    explained = _add_error(unexplained, lines)
    return finding if explained is unexplained else explained


def _add_error(
    finding: Finding, lines: list[LoggedLine], introduction: str = "The log of {pod} may have the reason"
) -> Finding:
    """Add the main error of the log with the gravest one. Lines that the finding already has do not count.

    A finding without a remedy then refers to this log instead of the client's. So does one with the client's own advice,
    because the client does not know the reason, and one with advice on the network, if the server was reached.
    """
    new_lines: dict[str, list[str]] = {}
    for log_key, line in lines:
        if not is_repeated_in(quote(extract_message(split_count(line)[0])), finding.facts.quotation):
            new_lines.setdefault(log_key, []).append(line)
    if not new_lines:
        return finding
    log_key = min(new_lines, key=lambda each: min(map(read_level, new_lines[each])))
    pod_namespace, pod_name, container = log_key.split("/")
    error = quote(find_main_error(new_lines[log_key]))
    meaning = explain_response_flags(error)
    if meaning:
        error = f"{end_sentence(error)}{meaning}"
    extended = extend_cause(finding, f"{introduction.format(pod=pod_name)}: {error}", error)
    has_connected = states_failed_connection(finding.facts.quotation) and states_protocol_error(error)
    if not has_connected and not has_advice(get_advice(finding), NO_REMEDY, INSTRUCTION):
        # Vault gives the same answer to all that it denies, so its own error is more specific
        if finding.code == "VLT-DENY":
            return replace_remedy(extended, f"Check the error in the log of {pod_name} first. " + get_advice(finding))
        return extended
    remedy = NO_REMEDY + f" Check the lines around this error in the log of {pod_name}."
    return replace_remedy(extended, remedy, kubectl(pod_namespace, f"logs {pod_name} -c {container} --tail=100"))
