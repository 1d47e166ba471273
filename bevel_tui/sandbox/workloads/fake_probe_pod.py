"""Simulates the probe pods of `bevel-tui check`, which run the real checks from inside a simulated cluster.

Hostnames are resolved in the sandbox's DNS zones, connections go through the gateways' listeners, and certificates come
from the actual servers.

The ConfigMap `bevel-tui-sandbox-inside` in kube-system overrides what pods in that cluster see, so faults can be
injected with kubectl. Both of its keys use glob patterns:

- ``names`` has lines of the form ``PATTERN ADDRESS...``. With no address, the hostname does not resolve.
- ``paths`` has lines of the form ``PATTERN refused|timeout``, which are matched against ``address:port``.
"""

from __future__ import annotations

import asyncio
import fnmatch
import hashlib
import ssl
from collections.abc import Callable, Iterator

from bevel_tui.reachability.dns_records import is_ip
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.reachability.probe_pod.script import MARK, NO_ANSWER, HostProbe
from bevel_tui.records.objects import Object, Pod
from bevel_tui.sandbox.workloads.service_backends import Unreachable, endpoint_pods, is_service_name, resolve_in_cluster
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.tasks import gather_or_stop

INSIDE = "bevel-tui-sandbox-inside"
INSIDE_NAMESPACE = "kube-system"


def own_role(pod: Object) -> str:
    """Return the role of a pod that bevel-tui created, or an empty string for any other pod."""
    return Pod(pod).labels.get(ROLE, "")


async def simulate(world: World, site: Site, spec: Object, log: Callable[[str], None]) -> int:
    """Run the checks in the container's arguments, write the script's output to `log`, and return its exit code."""
    timeout = next((float(e["value"]) for e in spec.get("env") or () if e["name"] == "PROBE_TIMEOUT"), 5.0)
    questions = [HostProbe.parse(argument) for argument in spec.get("args") or ()]
    for lines in await gather_or_stop(*(_probe_host(world, site, question, timeout) for question in questions)):
        for line in lines:
            log(f"{MARK} {line}")
    log(f"{MARK} end {len(questions)}")
    return 0


async def _probe_host(world: World, site: Site, question: HostProbe, timeout_seconds: float) -> list[str]:
    faults = InClusterFaults(site)
    host = question.host
    addresses = faults.names(host)
    if addresses is None:
        addresses = [host] if is_ip(host) else _resolve_host(world, site, host)
    lines = [f"name {host} {','.join(addresses) or '-'}"]
    for kind, port in question.tries:
        for address in addresses:
            failure = faults.path(f"{address}:{port}")
            if kind == "health" or is_service_name(site, host):
                label, result = _check_service(world, site, host, port, kind, failure)
            else:
                if failure == "timeout":
                    await world.clock.sleep(timeout_seconds)
                label, result = await _check_gateway(world.dial.get(f"{address}:{port}"), host, kind, failure)
            lines.append(f"{label} {host} {port} {address} {result}")
    return lines


async def _check_gateway(dial_address: str | None, host: str, kind: str, failure: str | None) -> tuple[str, str]:
    """Check a gateway port and return the output line's label and result. Addresses outside the sandbox time out."""
    if kind == "tcp":
        return "tcp", f"{failure or ('open' if dial_address else 'timeout')} -"
    return "tls", _describe_certificate(
        await _read_certificate(dial_address, host) if dial_address and not failure else None
    )


def _describe_certificate(der: bytes | None) -> str:
    return f"served {hashlib.sha256(der).hexdigest()}" if der else "closed -"


def _resolve_host(world: World, site: Site, host: str) -> list[str]:
    """Resolve `host` as cluster DNS would, using the cluster's own Services or else the sandbox's DNS zones."""
    if not is_service_name(site, host):
        return sorted(world.names.addresses(host))
    name, namespace, *_ = host.split(".")
    service = site.view.read("Service", namespace, name)
    address = service.spec.text("clusterIP")
    if address == "None":  # A headless Service resolves to its pods' IPs.
        return sorted(str(pod["status"]["podIP"]) for pod in endpoint_pods(site, service) if pod["status"].get("podIP"))
    return [address] if address else []


def _check_service(world: World, site: Site, host: str, port: int, kind: str, failure: str | None) -> tuple[str, str]:
    """Run a TCP, TLS or health check against a Service, and return the output line's label and result."""
    component = None
    refusal = "timeout"
    try:
        component = None if failure else resolve_in_cluster(world, site, host, port)
    except Unreachable as error:
        refusal = "refused" if "refused" in str(error) else "timeout"
    if kind == "tcp":
        return "tcp", f"{'open' if component else failure or refusal} -"
    if kind == "tls":
        pem = component.certificate if component else None
        return "tls", _describe_certificate(ssl.PEM_cert_to_DER_cert(pem.decode()) if pem else None)
    health_handler = world.services.pods.get(kind)
    response = health_handler(world, component) if health_handler is not None and component is not None else None
    return "health", response or NO_ANSWER


async def _read_certificate(dial_address: str, host: str) -> bytes | None:
    """Return the DER certificate that a listener presents for `host`, or None if the connection fails."""
    address, _, port = dial_address.rpartition(":")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE  # The probe only reports the certificate, and its caller compares it.
    try:
        async with asyncio.timeout(10):
            _, writer = await asyncio.open_connection(address, int(port), ssl=context, server_hostname=host)
    except (OSError, TimeoutError):
        return None
    der: bytes | None = writer.get_extra_info("ssl_object").getpeercert(binary_form=True)
    writer.transport.abort()
    return der


class InClusterFaults:
    """The DNS and connection faults that pods in a cluster experience, as defined in the `INSIDE` ConfigMap."""

    def __init__(self, site: Site) -> None:
        self._data = site.view.read("ConfigMap", INSIDE_NAMESPACE, INSIDE).data

    def _parse_lines(self, key: str) -> Iterator[list[str]]:
        for line in self._data.get(key, "").splitlines():
            fields = line.split()
            if fields:
                yield fields

    def names(self, host: str) -> list[str] | None:
        """Return the addresses that override DNS for `host`, or None if there is no override."""
        return next((fields[1:] for fields in self._parse_lines("names") if fnmatch.fnmatch(host, fields[0])), None)

    def path(self, endpoint: str) -> str | None:
        """Return how connections to an ``address:port`` endpoint fail, or None if they succeed."""
        return next((fields[1] for fields in self._parse_lines("paths") if fnmatch.fnmatch(endpoint, fields[0])), None)
