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
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World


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
    workload: str
    groups: Mapping[str, str]
    env: Mapping[str, str]
    args: str
    files: Mapping[str, bytes]
    log: Callable[[str], None]
    #: writes the collected lines to the log immediately, for containers that do not end
    flush: Callable[[], Awaitable[None]] | None = None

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

    def text(self, path: str) -> str:
        """A mounted file as text. Empty if the file is not mounted."""
        return self.files.get(path, b"").decode(errors="replace")

    def fail(self, message: str, exit_code: int = 1) -> ContainerFailed:
        """The exception for a failed container, to be raised by the caller."""
        return ContainerFailed(exit_code, message)

    async def log_and_flush(self, text: str) -> None:
        """Write lines to the log immediately."""
        for line in text.splitlines():
            self.log(line)
        if self.flush is not None:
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

    async def write(
        self,
        kind: str,
        name: str,
        data: Mapping[str, str | bytes],
        secret_type: str = "Opaque",  # noqa: S107
    ) -> bool:
        """Create an object like kubectl create. Returns False if it exists."""
        self._require_token()
        raw = {key: value.encode() if isinstance(value, str) else value for key, value in data.items()}
        body: MutableObject = {
            "apiVersion": "v1",
            "kind": kind,
            "metadata": {"name": name, "namespace": self.namespace},
        }
        if kind == "Secret":
            body |= {"type": secret_type, "data": {k: base64.b64encode(v).decode() for k, v in raw.items()}}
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
        try:
            self.site.view.put(
                await self.site.client.replace({**config_map, "data": change(get_mutable(config_map, "data"))})
            )
        except ApiError as error:
            if error.status != 409:
                raise self.fail(f"Error from server: {error.message}") from None
            self.log(f'Error from server (Conflict): configmaps "{name}": the object has been modified')
            return False
        return True

    async def replace(self, name: str, data: Mapping[str, str]) -> None:
        """Replace a ConfigMap like `kubectl create configmap --dry-run | kubectl replace`. Labels and other keys are
        lost."""
        body: MutableObject = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": name, "namespace": self.namespace},
            "data": dict(data),
        }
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

    async def remove(self, kind: str, name: str) -> bool:
        """Delete an object like kubectl delete. Returns False if it did not exist."""
        is_deleted = await self.site.client.delete(ObjectRef("v1", kind, name, self.namespace))
        self.log(
            f'{kind.lower()} "{name}" deleted'
            if is_deleted
            else f'Error from server (NotFound): {kind.lower()}s "{name}" not found'
        )
        return is_deleted

    # ------------------------------------------------------------ the network

    def find_component(self, address: str) -> Component | None:
        """The component at ``host:port`` of a Service. None if the pod cannot reach it."""
        host, _, port = address.rpartition(":")
        with suppress(Unreachable):
            return in_cluster(self.world, self.site, host, int(port), self.namespace)
        return None

    async def tls(self, host: str, port: int, trust: bytes, *, purpose: str) -> bytes:
        """Open a TLS connection to ``host:port`` as the pod would, verified by the PEM in `trust`. Returns the
        server's certificate (PEM).

        In-cluster names lead to Services, and others through the DNS server and a gateway. Raises ContainerFailed
        with `purpose` and the message of Go's resolver, dialer or TLS.
        """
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
        context = ssl.create_default_context(cadata=trust.decode())
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        dialer = Dialer(routes=self.world.dial)
        if f"{address}:{port}" not in self.world.dial:
            raise ConnectionRefusedError(address)
        _, writer = await dialer.open(address, port, tls=context, server_name=host, timeout=10.0)
        tls = writer.get_extra_info("ssl_object")
        writer.close()
        return ssl.DER_cert_to_PEM_cert(tls.getpeercert(binary_form=True)).encode()


def _go_words(error: ssl.SSLCertVerificationError, host: str) -> str:
    if "Hostname mismatch" in str(error) or error.verify_code == 62:
        return f"certificate is not valid for any names, but wanted to match {host}"
    return "certificate signed by unknown authority"


_TIMEOUT = 10.0


@dataclass(frozen=True, slots=True)
class HttpReply:
    """Status and body of an HTTP answer."""

    status: int
    body: bytes

    @property
    def text(self) -> str:
        """The body as text."""
        return self.body.decode(errors="replace")


async def request(
    context: PodContext, method: str, url: str, body: bytes = b"", *, trust: bytes | None = None
) -> HttpReply:
    """Send an HTTP request. `trust` (PEM) verifies an https server. None accepts any certificate (curl -k).

    Raises Unreachable with the message of a real client.
    """
    parts = urlsplit(url)
    host, port = parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
    path = parts.path or "/"
    component = in_cluster(context.world, context.site, host, port, context.namespace)
    if component is not None:
        return _answer_directly(context, component, method, path, body, secure=parts.scheme == "https")
    addresses = context.world.names.addresses(host)
    if not addresses:
        raise Unreachable(f"Could not resolve host: {host}")
    if f"{addresses[0]}:{port}" not in context.world.dial:
        raise Unreachable(f"Failed to connect to {host} port {port}: Connection refused")
    target = Target(host, port, addresses[0], Dialer(routes=context.world.dial), _TIMEOUT)
    try:
        return await _send_request(target, method, path, body, trust, secure=parts.scheme == "https")
    except ssl.SSLCertVerificationError as error:
        raise Unreachable(f"PKIX path building failed: {error.verify_message}") from None
    except ProbeError as no:
        raise Unreachable(no.words) from None


def _answer_directly(
    context: PodContext, component: Component, method: str, path: str, body: bytes, *, secure: bool
) -> HttpReply:
    answer = context.world.services.http.get(component.serves.protocol)
    if answer is None or component.tls != secure:
        raise Unreachable("Empty reply from server")
    reply = answer(context.world, component, method, path, body)
    return HttpReply(reply.status, reply.body)


async def _send_request(
    target: Target, method: str, path: str, body: bytes, trust: bytes | None, *, secure: bool
) -> HttpReply:
    if not secure:
        async with connected(target, {}) as streams:
            response = await exchange(streams, target, {}, method=method, path=path, body=body)
        return HttpReply(response.status, response.body)
    tls = ssl.create_default_context(cadata=trust.decode() if trust else None)
    tls.verify_flags = (tls.verify_flags & ~ssl.VERIFY_X509_STRICT) | ssl.VERIFY_X509_PARTIAL_CHAIN
    if trust is None:
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    async with secured(target, tls, {}, sni=target.host) as streams:
        response = await exchange(streams, target, {}, method=method, path=path, body=body, default_port=443)
    return HttpReply(response.status, response.body)
