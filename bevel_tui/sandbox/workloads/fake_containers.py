"""Provides the API through which simulated container scripts read from and write to the cluster.

Each script is simulated by one function, registered in `World.programs` under its name in the behaviour tables. The
function must read everything that the real script reads and fail if anything is missing, because otherwise the sandbox
would accept an incorrect plan. It can access only what the real script can: environment variables, arguments, mounted
files, the Kubernetes API and the network. To fail, it raises `ContainerFailed` with the real script's error message.

This module also sends requests from pods as curl or Java would, either to a Service in the cluster or to a DNS name
behind a gateway.
"""

from __future__ import annotations

import base64
import json
import re
import ssl
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from urllib.parse import urlsplit

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.http_exchange import exchange
from bevel_tui.reachability.protocols.streams import ProbeError, Target, connected, secured
from bevel_tui.records.objects import TOKEN_FOLDER, KubeObject, MutableObject, Pod, get_mutable
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.workloads.fake_probe_pod import InClusterFaults, find_path_failure
from bevel_tui.sandbox.workloads.service_backends import Unreachable, resolve_in_cluster
from bevel_tui.sandbox.workloads.shared_state import Component, SimulatedHttpResponse, Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object


class ContainerFailed(Exception):  # noqa: N818 - named after the event
    """Raised to make a container log `message`, which may span several lines, and exit with `exit_code`."""

    def __init__(self, exit_code: int, message: str) -> None:
        super().__init__(message)
        self.exit_code = exit_code
        self.message = message


@dataclass(frozen=True, slots=True)
class PodContext:
    """Everything that a simulated script can access during one run of a container.

    `files` maps paths to the contents of mounted ConfigMaps and Secrets. `args` is the command and its arguments as a
    single string. `groups` are the regex groups captured from the workload name, such as ``release``.
    """

    world: World
    site: Site
    pod: MutableObject
    container: str
    groups: Mapping[str, str]
    env: Mapping[str, str]
    args: str
    files: Mapping[str, bytes]
    log: Callable[[str], None]
    #: Writes buffered lines to the log immediately. Long-running containers need this.
    flush: Callable[[], Awaitable[None]]

    @property
    def namespace(self) -> str:
        """The pod's namespace."""
        return str(self.pod["metadata"]["namespace"])

    @property
    def release(self) -> str:
        """The name of the Helm release, taken from the workload name or the pod's labels."""
        labels = Pod(self.pod).labels
        for key in ("app.kubernetes.io/release", "app.kubernetes.io/instance", "app"):
            if key in labels and "release" not in self.groups:
                return labels[key]
        return self.groups.get("release", "")

    @property
    def account(self) -> str:
        """The pod's ServiceAccount."""
        return str(self.pod["spec"].get("serviceAccountName", "default"))

    @property
    def has_token(self) -> bool:
        """Whether the container has a ServiceAccount token. Job containers are always assumed to have one."""
        spec = self.pod["spec"]
        is_withheld = (
            spec.get("automountServiceAccountToken") is False and spec.get("restartPolicy", "Always") == "Always"
        )
        return not is_withheld or f"{TOKEN_FOLDER}/ca.crt" in self.files

    @property
    def arguments(self) -> list[str]:
        """The arguments of the pod's first container."""
        return [str(argument) for argument in self.pod["spec"]["containers"][0].get("args") or ()]

    def text(self, path: str) -> str:
        """Return the text of a mounted file, or an empty string if it is not mounted."""
        return self.files.get(path, b"").decode(errors="replace")

    def search(self, pattern: str, failure: str, exit_code: int = 1) -> re.Match[str]:
        """Search the container's script for `pattern`. Raise ContainerFailed with `failure` if there is no match."""
        match = re.search(pattern, self.args)
        if match is None:
            raise self.fail(failure, exit_code)
        return match

    def decode_json(self, encoded: bytes, failure: str) -> MutableObject:
        """Decode the Base64-encoded JSON that stands in for a binary file, or raise ContainerFailed with `failure`."""
        try:
            document: MutableObject = json.loads(base64.b64decode(encoded), strict=False)
        except ValueError:
            raise self.fail(failure) from None
        return document

    def fail(self, message: str, exit_code: int = 1) -> ContainerFailed:
        """Return a ContainerFailed exception for the caller to raise."""
        return ContainerFailed(exit_code, message)

    async def log_and_flush(self, text: str) -> None:
        """Write lines to the log immediately."""
        for line in text.splitlines():
            self.log(line)
        await self.flush()

    # ------------------------------------------------------------ the API, as used by the script's kubectl

    def _require_token(self) -> None:
        if not self.has_token:
            raise self.fail(
                "The connection to the server localhost:8080 was refused - did you specify the right host or port?"
            )

    async def read(self, kind: str, name: str, *, quiet: bool = False) -> dict[str, bytes] | None:
        """Return the data of a ConfigMap or Secret in the pod's namespace, or None if it does not exist.

        Set `quiet` if the real script redirects kubectl's output to /dev/null.
        """
        self._require_token()
        stored_object = await self.site.client.get(ObjectRef("v1", kind, name, self.namespace))
        if stored_object is None:
            if not quiet:
                self.log(f'Error from server (NotFound): {kind.lower()}s "{name}" not found')
            return None
        data = KubeObject(stored_object).data
        if kind == "Secret":
            return {key: base64.b64decode(value) for key, value in data.items()}
        return {key: str(value).encode() for key, value in data.items()}

    async def read_value(self, kind: str, name: str, key: str, *, quiet: bool = False) -> bytes:
        """Return one value from a ConfigMap or Secret, or empty bytes if the object or key is missing."""
        data = await self.read(kind, name, quiet=quiet)
        return b"" if data is None else data.get(key, b"")

    async def write_missing(self, kind: str, name: str, data: Mapping[str, str | bytes]) -> None:
        """Create a ConfigMap or Secret unless it already exists."""
        if await self.read(kind, name) is None:
            await self.write(kind, name, data)

    async def write_certificate(self, name: str, certificate: bytes, key: bytes) -> None:
        """Create a TLS Secret, like ``kubectl create secret tls``."""
        await self.write("Secret", name, {"tls.crt": certificate, "tls.key": key}, type="kubernetes.io/tls")

    async def write(self, kind: str, name: str, data: Mapping[str, str | bytes], **fields: str) -> bool:
        """Create a ConfigMap or Secret, like ``kubectl create``. Return False if it already exists."""
        self._require_token()
        raw = {key: value.encode() if isinstance(value, str) else value for key, value in data.items()}
        body = build_object(kind, self.namespace, name)
        if kind == "Secret":
            body |= {"type": "Opaque", **fields, "data": {k: base64.b64encode(v).decode() for k, v in raw.items()}}
        else:
            body["data"] = {key: value.decode() for key, value in raw.items()}
        try:
            created_object = await self.site.client.create(body)
        except ApiError as error:
            if error.status == 409:
                self.log(f'error: failed to create {kind.lower()}: {kind.lower()}s "{name}" already exists')
                return False
            raise self.fail(f"error: failed to create {kind.lower()}: {error.message}") from None
        self.site.view.put(created_object)
        self.log(f"{kind.lower()}/{name} created")
        return True

    async def edit(self, name: str, change: Callable[[dict[str, str]], dict[str, str]]) -> bool:
        """Update a ConfigMap, like ``kubectl get configmap -o json | jq | kubectl replace``.

        Return False if the ConfigMap is missing or was modified concurrently.
        """
        config_map = await self.site.client.get(ObjectRef("v1", "ConfigMap", name, self.namespace))
        if config_map is None:
            return False
        changed_map = {**config_map, "data": change(get_mutable(config_map, "data"))}
        try:
            self.site.view.put(await self.site.client.replace(changed_map))
        except ApiError as error:
            if error.status != 409:
                raise self.fail(f"Error from server: {error.message}") from None
            self.log(f'Error from server (Conflict): configmaps "{name}": the object has been modified')
            return False
        return True

    async def replace(self, name: str, data: Mapping[str, str]) -> None:
        """Replace a ConfigMap, like ``kubectl create configmap --dry-run | kubectl replace``.

        Its labels and any keys that are not in `data` are lost.
        """
        body = build_object("ConfigMap", self.namespace, name, data=dict(data))
        ref = ObjectRef("v1", "ConfigMap", name, self.namespace)
        for _ in range(5):
            old = await self.site.client.get(ref)
            if old is None:
                raise self.fail(f'Error from server (NotFound): configmaps "{name}" not found')
            # kubectl replace keeps only what is sent, so the new object has no labels or annotations.
            body["metadata"]["resourceVersion"] = old["metadata"]["resourceVersion"]
            try:
                self.site.view.put(await self.site.client.replace(body))
            except ApiError as error:
                if error.status == 409:
                    continue
                raise self.fail(f"Error from server: {error.message}") from None
            self.log(f"configmap/{name} replaced")
            return
        raise self.fail(f"Error from server (Conflict): configmaps {name!r} kept changing")

    async def merge(self, kind: str, name: str, data: Mapping[str, bytes]) -> None:
        """Set the keys in `data` and leave the others unchanged, like ``kubectl patch secret -p``."""
        self._require_token()
        body = {"data": {key: base64.b64encode(value).decode() for key, value in data.items()}}
        try:
            self.site.view.put(await self.site.client.patch(ObjectRef("v1", kind, name, self.namespace), body))
        except ApiError as error:
            self.log(f"Error from server ({error.reason}): {error.message}")
            return
        self.log(f"{kind.lower()}/{name} patched")

    async def remove(self, kind: str, name: str) -> None:
        """Delete an object, like ``kubectl delete``."""
        if await self.site.client.delete(ObjectRef("v1", kind, name, self.namespace)):
            self.log(f'{kind.lower()} "{name}" deleted')
        else:
            self.log(f'Error from server (NotFound): {kind.lower()}s "{name}" not found')

    # ------------------------------------------------------------ the network

    def find_component(self, address: str) -> Component | None:
        """Return the component behind a Service's ``host:port``, or None if the pod cannot reach it."""
        host, _, port = address.rpartition(":")
        with suppress(Unreachable):
            return resolve_in_cluster(self.world, self.site, host, int(port), self.namespace)
        return None

    async def connect(self, address: str, trust: bytes, error_prefix: str, default_port: int = 443) -> bytes:
        """Open a TLS connection from the pod to ``host[:port]`` and return the server's PEM certificate.

        The certificate is verified against the PEM in `trust`. In-cluster hostnames resolve to Services, and other
        hostnames go through the DNS server and a gateway. On failure, raise ContainerFailed with `error_prefix`
        followed by Go's DNS, dial or TLS error.
        """
        host, _, port_text = address.partition(":")
        port = int(port_text or default_port)
        endpoint = f"{host}:{port}"
        try:
            backend = resolve_in_cluster(self.world, self.site, host, port)
            if backend is not None:
                problem = backend.verify(host, trust)
                if problem:
                    raise self.fail(f"{error_prefix}: {problem}")
                return backend.certificate or b""
            overridden = InClusterFaults(self.site).names(host)
            addresses = self.world.names.addresses(host) if overridden is None else overridden
            if not addresses:
                raise self.fail(f"{error_prefix}: dial tcp: lookup {host}: no such host")
            return await self._connect_outside(addresses[0], host, port, trust)
        except Unreachable as error:
            raise self.fail(f"{error_prefix}: dial tcp {endpoint}: {error}") from None
        except ssl.SSLCertVerificationError as error:
            raise self.fail(
                f"{error_prefix}: tls: failed to verify certificate: x509: {_format_go_tls_error(error, host)}"
            ) from None
        except (OSError, TimeoutError) as error:
            reason = "connect: connection refused"
            if isinstance(error, TimeoutError):
                reason = "i/o timeout"
            elif isinstance(error, ConnectionResetError):
                reason = "read: connection reset by peer"
            elif isinstance(error, ssl.SSLError):
                reason = "EOF"
            raise self.fail(f"{error_prefix}: dial tcp {endpoint}: {reason}") from None

    async def wait_while_dropped(self, address: str, default_port: int) -> None:
        """Wait for as long as the packets to ``host[:port]`` are dropped, like a client that has no timeout."""
        host, _, port = address.partition(":")
        while True:
            faults = InClusterFaults(self.site)
            addresses = faults.names(host) or self.world.names.addresses(host)
            failures = (find_path_failure(self.world, self.site, one, port or default_port) for one in addresses)
            if all(failure not in ("timeout", "silent") for failure in failures):
                return
            await self.world.clock.sleep(10.0)

    async def _connect_outside(self, address: str, host: str, port: int, trust: bytes) -> bytes:
        context = _create_client_context(trust)
        dialer = Dialer(routes=self.world.dial)
        failure = find_path_failure(self.world, self.site, address, port)
        if failure in ("timeout", "silent"):
            await self.world.clock.sleep(3.0)  # the connection timeout of Fabric's clients
            raise TimeoutError(address)
        if failure == "closed":
            raise ConnectionResetError(address)
        if failure or f"{address}:{port}" not in self.world.dial:
            raise ConnectionRefusedError(address)
        _, writer = await dialer.open(address, port, tls=context, server_name=host, timeout=10.0)
        tls = writer.get_extra_info("ssl_object")
        writer.close()
        return ssl.DER_cert_to_PEM_cert(tls.getpeercert(binary_form=True)).encode()


def find_file(files: Mapping[str, bytes], suffix: str) -> bytes:
    """Return the contents of the first file whose path ends with `suffix`, or empty bytes if there is none."""
    return next((data for path, data in files.items() if path.endswith(suffix)), b"")


def _create_client_context(trust: bytes | None) -> ssl.SSLContext:
    """Create a TLS context without Python's strict mode, which rejects certificates that Go and Java accept."""
    context = ssl.create_default_context(cadata=trust.decode() if trust else None)
    context.verify_flags = (context.verify_flags & ~ssl.VERIFY_X509_STRICT) | ssl.VERIFY_X509_PARTIAL_CHAIN
    if trust is None:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context


def _format_go_tls_error(error: ssl.SSLCertVerificationError, host: str) -> str:
    if "Hostname mismatch" in str(error) or error.verify_code == 62:
        return f"certificate is not valid for any names, but wanted to match {host}"
    return "certificate signed by unknown authority"


_TIMEOUT_SECONDS = 10.0


async def request(
    context: PodContext, method: str, url: str, body: bytes = b"", *, trust: bytes | None = None
) -> SimulatedHttpResponse:
    """Send an HTTP request from a pod, or raise Unreachable with a real client's error message.

    An HTTPS server is verified against the PEM in `trust`. If `trust` is None, any certificate is accepted, like ``curl
    -k``.
    """
    parts = urlsplit(url)
    secure = parts.scheme == "https"
    host = parts.hostname or ""
    port = parts.port or (443 if secure else 80)
    path = parts.path or "/"
    component = resolve_in_cluster(context.world, context.site, host, port, context.namespace)
    if component is not None:
        handler = context.world.services.http.get(component.serves.protocol)
        if handler is None or component.tls != secure:
            raise Unreachable("Empty reply from server")
        return handler(context.world, component, method, path, body)
    addresses = context.world.names.addresses(host)
    if not addresses:
        raise Unreachable(f"Could not resolve host: {host}")
    if f"{addresses[0]}:{port}" not in context.world.dial:
        raise Unreachable(f"Failed to connect to {host} port {port}: Connection refused")
    target = Target(host, port, addresses[0], Dialer(routes=context.world.dial), _TIMEOUT_SECONDS)
    try:
        connection = secured(target, _create_client_context(trust), {}, sni=host) if secure else connected(target, {})
        async with connection as streams:
            default_port = 443 if secure else 80
            response = await exchange(
                streams, target, {}, method=method, path=path, body=body, default_port=default_port
            )
    except ssl.SSLCertVerificationError as error:
        raise Unreachable(f"PKIX path building failed: {error.verify_message}") from None
    except ProbeError as error:
        raise Unreachable(error.words) from None
    return SimulatedHttpResponse(response.status, response.body)
