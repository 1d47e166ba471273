"""Describe a node by what its running container sees and logs, which no Kubernetes object shows."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.logs.log_lines import (
    extract_message,
    find_age,
    is_probe,
    mask_numbers,
    select_problem_lines,
    split_count,
)
from bevel_tui.diagnosis.object_fields import age, quote
from bevel_tui.diagnosis.siblings.replicas import Replica
from bevel_tui.masking.redaction import mask_text
from bevel_tui.reachability.trace.resolvers import is_shadowing, select_added_domains
from bevel_tui.records.node_traits import Trait
from bevel_tui.records.objects import ContainerSpec
from bevel_tui.records.snapshot import NetworkFacts

#: Prints each line after the name of its file. None of these files holds a secret.
READ_SURROUNDINGS = (
    "grep -s '' /etc/resolv.conf /etc/hosts /proc/1/mounts /sys/class/net/eth0/mtu /proc/[0-9]*/limits; true"
)
NAME_SERVER = "name server"
_LIMIT = re.compile(r"Max (?P<resource>open files|processes|file size|address space) +(?P<soft>\d+)")
#: Runtimes differ in their default limits, but none of those is as low as this.
_TIGHT_LIMITS = {"open files": 1 << 12, "processes": 1 << 12, "file size": 1 << 40, "address space": 1 << 40}
#: a warning is recurring if it was logged this often, and last within this many seconds
_MIN_REPEATS = 3
_MAX_WARNING_AGE = 90.0
#: only the repeats within this many seconds count
_LOG_SECONDS = 180.0
#: a log is read up to this many seconds after its snapshot was taken
_READ_DELAY = 60.0
#: messages are told apart by their beginnings, because their ends name keys, clients and transactions
_COMPARED_WORDS = 8
_MAX_MESSAGES = 100
#: the fields of a log line that only identify the request
_REQUEST_FIELD = re.compile(
    r' (?:\w+=[0-9a-f]{64}\b|grpc\.(?:service|peer_\w+|\w+_(?:duration|deadline))=(?:"[^"]*"|\S+))'
)
#: the subject of the TLS certificate with which we send test requests
_OWN_REQUEST = "CN=bevel-tui"


def describe_surroundings(
    replica: Replica, container: ContainerSpec, output: str, domains: Iterable[str]
) -> Iterator[Trait]:
    """Yield the traits in the output of `READ_SURROUNDINGS`. `domains` are those of the network's clusters.

    `replica` must have its complete pod, because what the pod declares is left out.
    """
    lines = (line.partition(":") for line in output.splitlines())
    files = group_pairs((path.rpartition("/")[2], text) for path, _, text in lines)
    if not {"nameservers", "searches"} & replica.pod.spec.part("dnsConfig").keys():
        yield from _describe_resolver(replica, files.get("resolv.conf", ()), list(domains))
    yield from _describe_hosts(replica, files.get("hosts", ()))
    yield from _describe_limits(replica.generalize(container.name), files.get("limits", ()))
    yield from _describe_mounts(replica, container, files.get("mounts", ()))
    for mtu in files.get("mtu", ()):  # each cloud has its own
        yield Trait("process", "MTU", quote(mtu), is_suspect=False)


def _describe_resolver(replica: Replica, lines: Sequence[str], domains: Sequence[str]) -> Iterator[Trait]:
    services = [service for service in replica.cluster.of("Service") if service.namespace == "kube-system"]
    cluster_servers = {service.spec.text("clusterIP") for service in services if "dns" in service.name}
    for keyword, *values in filter(None, map(str.split, lines)):
        if keyword == "search":
            for domain in select_added_domains(values):
                is_suspect = any(is_shadowing(domain, other) for other in domains)
                name = f"DNS search domain {quote(domain)}"
                yield Trait("resolver", name, "in use", since=replica.pod.created_at, is_suspect=is_suspect)
        elif keyword == "nameserver" and cluster_servers and cluster_servers.isdisjoint(values):
            address = quote(" ".join(values))
            trait = Trait("resolver", NAME_SERVER, address, planned="the cluster's DNS", since=replica.pod.created_at)
            yield replace(trait, is_suspect=not address.startswith("169.254."))  # that is the machine's own cache


def _describe_hosts(replica: Replica, lines: Sequence[str]) -> Iterator[Trait]:
    declared = {name for alias in replica.pod.spec.parts("hostAliases") for name in alias.texts("hostnames")}
    for line in lines:
        address, *names = line.partition("#")[0].split() or [""]
        for name in names:
            if name not in declared and not name.startswith(("localhost", "ip6-", replica.pod.name[:60])):
                yield Trait("process", f"/etc/hosts entry for {quote(name)}", quote(address))


def _describe_limits(container: str, lines: Sequence[str]) -> Iterator[Trait]:
    matches = filter(None, map(_LIMIT.match, lines))
    for resource, limits in group_pairs((match["resource"], int(match["soft"])) for match in matches).items():
        lowest = min(limits)
        # Some runtimes give a shell 1024 files, but Go and Java raise that for themselves.
        if lowest < _TIGHT_LIMITS[resource] and (resource, lowest) != ("open files", 1024):
            yield Trait("process", f"limit on {resource} in container {container}", str(lowest), planned="the default")


def _describe_mounts(replica: Replica, container: ContainerSpec, lines: Sequence[str]) -> Iterator[Trait]:
    claims = {volume.text("name") for volume in replica.pod.pod_spec.volumes if "persistentVolumeClaim" in volume}
    writable = [mount for mount in container.mounts if mount.text("name") in claims and not mount.flag("readOnly")]
    paths = {mount.text("mountPath").rstrip("/") for mount in writable}
    for fields in map(str.split, lines):
        if len(fields) > 3 and fields[1] in paths and "ro" in fields[3].split(","):
            yield Trait("process", f"volume at {fields[1]}", "read-only", planned="writable")


def describe_warnings(replica: Replica, network: NetworkFacts, lines: Sequence[str]) -> Iterator[Trait]:
    """Yield the warnings and errors in a container's log. Those that have not recurred since it became ready are
    expected, but still show that a sibling's warning is nothing special.
    """
    ready = replica.pod.condition("Ready")
    oldest = min(_MAX_WARNING_AGE, age(replica.cluster, ready.changed_at)) if ready.is_true else _MAX_WARNING_AGE
    own_names = _compile_names(network)
    lines = [line for line in _select_recent(lines, replica.cluster.now) if _OWN_REQUEST not in line]
    for line in select_problem_lines(lines, limit=_MAX_MESSAGES).values():
        text, count = split_count(line)
        is_current = (find_age(text, replica.cluster.now + _READ_DELAY) or 0.0) <= oldest + _READ_DELAY
        words = mask_numbers(own_names.sub("#", mask_text(extract_message(text)))).split()
        name = quote(" ".join(words[:_COMPARED_WORDS]))
        is_recurring = is_current and count >= _MIN_REPEATS and not is_probe(text)
        value = quote(_REQUEST_FIELD.sub("", mask_text(extract_message(line)))) if is_recurring else ""
        yield Trait("log", name, value, "logged", is_expected=not is_recurring, is_suspect=False)


def _select_recent(lines: Sequence[str], now: float) -> Sequence[str]:
    """Return the log from its first recent entry on, or all of it if it has no timestamps."""
    start = 0
    for index, line in enumerate(lines):
        line_age = find_age(line, now + _READ_DELAY)
        if line_age is not None:
            if line_age <= _LOG_SECONDS + _READ_DELAY:
                return lines[index:]
            start = len(lines)
    return lines[start:]


def _compile_names(network: NetworkFacts) -> re.Pattern[str]:
    """Return a pattern for the words that contain the name of an organization, such as its hostnames."""
    names = "|".join(map(re.escape, network.organizations)) or "$^"
    return re.compile(rf"(?<![\w.-])(?:[\w.-]*[.-])?(?:{names})(?:MSP)?\b[\w.-]*")
