"""What the programs of simulated containers can do: one function per script, which reads from the cluster and writes to
it.

`World.programs` holds them by the names in the tables of behaviours. A program must read everything that the real script
reads, and fail if it is missing. Otherwise the sandbox would accept an incorrect plan.

A program gets only data that the real script can access: environment, arguments, mounted files, the API and the
network. To fail, it raises `ContainerFailed` with the script's own message.

The module also sends requests from pods as curl and Java do: to a Service of the cluster, or by a DNS name through a
gateway.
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
from bevel_tui.sandbox.workloads.service_backends import Unreachable, in_cluster
from bevel_tui.sandbox.workloads.shared_state import Component, HttpAnswer, Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object


class ContainerFailed(Exception):  # noqa: N818 - what happened, in the words of the vocabulary
    """The container ends with `exit_code` after it has logged `message` (which may have several lines)."""

    def __init__(self, exit_code: int, message: str) -> None:
        super().__init__(message)
        self.exit_code = exit_code
        self.message = message


@dataclass(frozen=True, slots=True)
class PodContext:
    """One run of one container. `files` are the mounted ConfigMaps and Secrets by path. `args` is the command with
    its arguments as one text. `groups` come from the workload's name (``release``)."""

    world: World
    site: Site
    pod: MutableObject
    container: str
    groups: Mapping[str, str]
    env: Mapping[str, str]
    args: str
    files: Mapping[str, bytes]
    log: Callable[[str], None]
    #: writes the collected lines to the log immediately, for containers that do not end
    flush: Callable[[], Awaitable[None]]

    @property
    def namespace(self) -> str:
        """The pod's namespace."""
        return str(self.pod["metadata"]["namespace"])

    @property
    def release(self) -> str:
        """The Helm release, from the workload's name or its labels."""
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
        """Whether the container has its ServiceAccount's token. The programs of Jobs always get it."""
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
        """A mounted file as text. Empty if the file is not mounted."""
        return self.files.get(path, b"").decode(errors="replace")

    def search(self, pattern: str, failure: str, exit_code: int = 1) -> re.Match[str]:
        """The first match in the container's script. Raises ContainerFailed with `failure` if there is none."""
        match = re.search(pattern, self.args)
        if match is None:
            raise self.fail(failure, exit_code)
        return match

    def decode_json(self, encoded: bytes, failure: str) -> MutableObject:
        """A document in Base64, which stands for a binary file. Raises ContainerFailed with `failure` for other data."""
        try:
            document: MutableObject = json.loads(base64.b64decode(encoded))
        except ValueError:
            raise self.fail(failure) from None
        return document

    def fail(self, message: str, exit_code: int = 1) -> ContainerFailed:
        """The exception for a failed container, to be raised by the caller."""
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
        """The data of a ConfigMap or Secret in the pod's namespace. None if it does not exist. `quiet`: the script
        sends kubectl's answer to /dev/null."""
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
        """Like `read`, for one key. Empty if the object or the key is missing."""
        data = await self.read(kind, name, quiet=quiet)
        return b"" if data is None else data.get(key, b"")

    async def write_missing(self, kind: str, name: str, data: Mapping[str, str | bytes]) -> None:
        """Create an object unless kubectl get finds it."""
        if await self.read(kind, name) is None:
            await self.write(kind, name, data)

    async def write_certificate(self, name: str, certificate: bytes, key: bytes) -> None:
        """Create a Secret like kubectl create secret tls."""
        await self.write("Secret", name, {"tls.crt": certificate, "tls.key": key}, type="kubernetes.io/tls")

    async def write(self, kind: str, name: str, data: Mapping[str, str | bytes], **fields: str) -> bool:
        """Create an object like kubectl create. Returns False if it exists."""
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
        """kubectl get configmap -o json | jq | kubectl replace. False if it is not there or was changed meanwhile."""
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
        """Replace a ConfigMap like `kubectl create configmap --dry-run | kubectl replace`. Labels and other keys are
        lost."""
        body = build_object("ConfigMap", self.namespace, name, data=dict(data))
        ref = ObjectRef("v1", "ConfigMap", name, self.namespace)
        for _ in range(5):
            old = await self.site.client.get(ref)
            if old is None:
                raise self.fail(f'Error from server (NotFound): configmaps "{name}" not found')
            # the new object has no labels or annotations, because kubectl replace keeps only what is sent again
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
        """Set the given keys like kubectl patch secret -p. Other keys are kept."""
        self._require_token()
        body = {"data": {key: base64.b64encode(value).decode() for key, value in data.items()}}
        try:
            self.site.view.put(await self.site.client.patch(ObjectRef("v1", kind, name, self.namespace), body))
        except ApiError as error:
            self.log(f"Error from server ({error.reason}): {error.message}")
            return
        self.log(f"{kind.lower()}/{name} patched")

    async def remove(self, kind: str, name: str) -> None:
        """Delete an object like kubectl delete."""
        if await self.site.client.delete(ObjectRef("v1", kind, name, self.namespace)):
            self.log(f'{kind.lower()} "{name}" deleted')
        else:
            self.log(f'Error from server (NotFound): {kind.lower()}s "{name}" not found')

    # ------------------------------------------------------------ the network

    def find_component(self, address: str) -> Component | None:
        """The component at ``host:port`` of a Service. None if the pod cannot reach it."""
        host, _, port = address.rpartition(":")
        with suppress(Unreachable):
            return in_cluster(self.world, self.site, host, int(port), self.namespace)
        return None

    async def connect(self, address: str, trust: bytes, purpose: str, default_port: int = 443) -> bytes:
        """Open a TLS connection to ``host[:port]`` as the pod would, verified by the PEM in `trust`. Returns the
        server's certificate (PEM).

        In-cluster names lead to Services, and others through the DNS server and a gateway. Raises ContainerFailed
        with `purpose` and the message of Go's resolver, dialer or TLS.
        """
        host, _, port_text = address.partition(":")
        port = int(port_text or default_port)
        endpoint = f"{host}:{port}"
        try:
            backend = in_cluster(self.world, self.site, host, port)
            if backend is not None:
                problem = backend.verify(host, trust)
                if problem:
                    raise self.fail(f"{purpose}: {problem}")
                return backend.certificate or b""
            addresses = self.world.names.addresses(host)
            if not addresses:
                raise self.fail(f"{purpose}: dial tcp: lookup {host}: no such host")
            return await self._connect_outside(addresses[0], host, port, trust)
        except Unreachable as error:
            raise self.fail(f"{purpose}: dial tcp {endpoint}: {error}") from None
        except ssl.SSLCertVerificationError as error:
            raise self.fail(f"{purpose}: tls: failed to verify certificate: x509: {_go_words(error, host)}") from None
        except (OSError, TimeoutError) as error:
            reason = "connect: connection refused"
            if isinstance(error, TimeoutError):
                reason = "i/o timeout"
            elif isinstance(error, ConnectionResetError):
                reason = "read: connection reset by peer"
            elif isinstance(error, ssl.SSLError):
                reason = "EOF"
            raise self.fail(f"{purpose}: dial tcp {endpoint}: {reason}") from None

    async def _connect_outside(self, address: str, host: str, port: int, trust: bytes) -> bytes:
        context = _create_client_context(trust)
        dialer = Dialer(routes=self.world.dial)
        if f"{address}:{port}" not in self.world.dial:
            raise ConnectionRefusedError(address)
        _, writer = await dialer.open(address, port, tls=context, server_name=host, timeout=10.0)
        tls = writer.get_extra_info("ssl_object")
        writer.close()
        return ssl.DER_cert_to_PEM_cert(tls.getpeercert(binary_form=True)).encode()


def find_file(files: Mapping[str, bytes], ending: str) -> bytes:
    """The content of the first file whose path has this ending. Empty if there is none."""
    return next((data for path, data in files.items() if path.endswith(ending)), b"")


def _create_client_context(trust: bytes | None) -> ssl.SSLContext:
    """Go and Java accept certificates that Python's strict mode refuses."""
    context = ssl.create_default_context(cadata=trust.decode() if trust else None)
    context.verify_flags = (context.verify_flags & ~ssl.VERIFY_X509_STRICT) | ssl.VERIFY_X509_PARTIAL_CHAIN
    if trust is None:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context


def _go_words(error: ssl.SSLCertVerificationError, host: str) -> str:
    if "Hostname mismatch" in str(error) or error.verify_code == 62:
        return f"certificate is not valid for any names, but wanted to match {host}"
    return "certificate signed by unknown authority"


_TIMEOUT = 10.0


async def request(
    context: PodContext, method: str, url: str, body: bytes = b"", *, trust: bytes | None = None
) -> HttpAnswer:
    """Send an HTTP request. `trust` (PEM) verifies an https server. None accepts any certificate (curl -k).

    Raises Unreachable with the message of a real client.
    """
    parts = urlsplit(url)
    secure = parts.scheme == "https"
    host = parts.hostname or ""
    port = parts.port or (443 if secure else 80)
    path = parts.path or "/"
    component = in_cluster(context.world, context.site, host, port, context.namespace)
    if component is not None:
        answer = context.world.services.http.get(component.serves.protocol)
        if answer is None or component.tls != secure:
            raise Unreachable("Empty reply from server")
        return answer(context.world, component, method, path, body)
    addresses = context.world.names.addresses(host)
    if not addresses:
        raise Unreachable(f"Could not resolve host: {host}")
    if f"{addresses[0]}:{port}" not in context.world.dial:
        raise Unreachable(f"Failed to connect to {host} port {port}: Connection refused")
    target = Target(host, port, addresses[0], Dialer(routes=context.world.dial), _TIMEOUT)
    try:
        connection = secured(target, _create_client_context(trust), {}, sni=host) if secure else connected(target, {})
        async with connection as streams:
            default_port = 443 if secure else 80
            response = await exchange(
                streams, target, {}, method=method, path=path, body=body, default_port=default_port
            )
    except ssl.SSLCertVerificationError as error:
        raise Unreachable(f"PKIX path building failed: {error.verify_message}") from None
    except ProbeError as no:
        raise Unreachable(no.words) from None
    return HttpAnswer(response.status, response.body)
