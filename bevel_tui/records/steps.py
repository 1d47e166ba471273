"""The building blocks of a plan: steps, their objects, and the network's endpoints.

Platforms and gateways create steps, `plan/` connects them into a graph, the engine runs them, and views display them.
Steps are plain data, and never hold secret values, file contents or open connections.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Literal, TypeVar

if TYPE_CHECKING:
    from bevel_tui.records.fields import SecretRef

StepKind = Literal["namespace", "secret", "keys", "release", "handoff", "address", "dns", "links", "check"]
ChartOrigin = Literal["ledger", "gateways", "own"]
HandoffPolicy = Literal["frozen", "follow"]


@dataclass(frozen=True, slots=True, order=True)
class ObjectRef:
    """A reference to a Kubernetes object. `namespace` is None for cluster-scoped kinds."""

    api_version: str
    kind: str
    name: str
    namespace: str | None = None

    @property
    def first_pod(self) -> str:
        """The name of a StatefulSet's first pod. Ledger nodes have no other."""
        return f"{self.name}-0"


@dataclass(frozen=True, slots=True)
class Expected:
    """An object that a chart renders. `hook` is its list of Helm hooks, such as ``pre-install``, or None."""

    ref: ObjectRef
    hook: str | None = None


@dataclass(frozen=True, slots=True)
class Reissue:
    """The conditions under which a release's Jobs can get a new key and certificate for a lost Secret from the CA."""

    #: the CA's TLS Secret
    authority: str
    #: the Secrets that the Jobs would replace if they were missing
    replaces: tuple[str, ...]
    #: the data key with the CA's certificate, which is the same in the old and the new Secret
    authority_key: str
    #: whether the key signs on the ledger, so that contracts or other members may know its certificate
    needs_consent: bool


@dataclass(frozen=True, slots=True)
class Produced:
    """An object that a release's pods or Jobs create.

    `keys` lists its data keys, if known. `private` lists the keys that hold private material, which never leaves the
    cluster. If `keep` is true, the object is deleted only when data is purged.
    """

    ref: ObjectRef
    keys: tuple[str, ...] = ()
    private: tuple[str, ...] = ()
    keep: bool = False
    #: data keys that are added after the object is created, at most `within` seconds after the pods start (0 means
    #: together with the object)
    awaited: tuple[str, ...] = ()
    within: float = 0.0
    #: None if the ledger would not accept a new key
    reissue: Reissue | None = None


@dataclass(frozen=True, slots=True)
class Recorded:
    """The location where a ledger permanently records an address after installation.

    The value of `key` in the object `ref` contains one JSON document per line. The relevant document has `name` at the
    dotted path `name_at`, and the address at `address_at`.
    """

    ref: ObjectRef
    key: str
    name: str
    name_at: str
    address_at: str


@dataclass(frozen=True, slots=True)
class ClusterFact:
    """A placeholder for a chart value that has to be read from the cluster.

    The engine fills it in before Helm or a placeholder chart reads the values. `what` is one of:

    - ``provisioner`` (a string) or ``parameters`` (a mapping of strings): that field of the StorageClass
      `storage_class`, or of the default StorageClass if `storage_class` is None.
    - ``server``: the URL of the context's API server.
    - ``gateway-address``: the IPv4 address of the gateway's Service, as in the cluster's AddressStep.
    - ``node-address``: the IPv4 address of a Kubernetes node, for networks without a gateway.

    `cluster` is the name of another cluster in the Network, or None for the step's own cluster.
    """

    what: Literal["provisioner", "parameters", "server", "gateway-address", "node-address"]
    storage_class: str | None = None
    cluster: str | None = None

    def __str__(self) -> str:
        if self.what == "server":
            return "{cluster: server}"
        if self.what in ("gateway-address", "node-address"):
            holder = "the gateway" if self.what == "gateway-address" else "a node"
            cluster_note = f" of {self.cluster}" if self.cluster else ""
            return f"{{cluster: address of {holder}{cluster_note}}}"
        return f"{{cluster: {self.what} of StorageClass {self.storage_class or '(default)'}}}"


@dataclass(frozen=True, slots=True)
class Endpoint:
    """An address at which clients and peers reach the network, and how to check it.

    - `host`: the DNS name, or an IP address for Indy (see `address`).
    - `port`: the port on the gateway.
    - `trust`: the object and data key that hold the CA certificate (PEM) for verifying the server. None if TLS is not
      expected, or if the server's certificate is reported without being verified.
    - `service`: the backend inside the cluster, as ``name.namespace:port``.
    """

    id: str
    cluster: str
    organization: str
    release: str
    host: str
    port: int
    protocol: Literal["http", "https", "tls", "tcp", "ws", "wss"]
    #: selects which of the platform's checks to run; on every platform, "tls" and "tcp" only test the connection
    probe: str
    service: str
    trust: tuple[ObjectRef, str] | None = None
    #: whether the endpoint is reachable through the gateway, and not just inside the cluster (gateway type `none`)
    exposed: bool = True
    #: other names that the server's certificate may have instead of `host`
    certificate_names: tuple[str, ...] = ()
    #: set if the host is an IP address that is not known yet, in which case `host` only identifies its owner
    address: ClusterFact | None = None
    #: where the ledger records the address; peers use the recorded address even if the current one differs
    recorded: Recorded | None = None
    #: whether the endpoint is a node port, in which case there are no gateway addresses, ports or names to check
    node_port: bool = False
    #: the component's health interface, as ``name.namespace:port``, if it is only reachable from inside its cluster (a
    #: Substrate node's RPC, or a Tessera node's third-party API)
    health: str | None = None
    #: subsystems that are expected to fail in the component's own health report
    unused_parts: tuple[str, ...] = ()
    #: the Secret and data key with the bearer token that clients must send
    token: tuple[ObjectRef, str] | None = None
    #: the component's administration interface, as ``name.namespace:port``; no route exposes it
    administration: str | None = None
    #: the port of the Service that clients in the cluster use, if the route leads to another one
    direct_port: int | None = None
    #: the only paths that a route may expose; empty means all
    paths: tuple[str, ...] = ()
    #: the pod that serves the node's metrics, if `paths` leaves them out
    metrics_pod: str | None = None
    #: the CA certificates that the other nodes trust; if any can be read, checks use them instead of `trust`
    authorities: tuple[tuple[ObjectRef, str], ...] = ()

    @property
    def service_name(self) -> str:
        """The name of the backend Service."""
        return self.service.partition(".")[0]

    @property
    def namespace(self) -> str:
        """The namespace of the component and its Services."""
        return self.service.partition(":")[0].partition(".")[2]

    @property
    def service_port(self) -> int:
        """The port of the backend Service, which equals the container's port in all charts."""
        return int(self.service.rpartition(":")[2])

    @property
    def client_ports(self) -> tuple[int, ...]:
        """The ports of the Service that the gateway and the clients in the cluster connect to."""
        return (self.service_port,) if self.direct_port is None else (self.service_port, self.direct_port)

    @property
    def health_service(self) -> str:
        """The name of the Service in `health`."""
        return str(self.health).partition(".")[0]

    @property
    def pod(self) -> str:
        """The pod of a component whose StatefulSet has the name of its Service, such as a Besu or GoQuorum node."""
        return f"{self.service_name}-0"

    @property
    def over_tls(self) -> bool:
        """Whether clients start with a TLS handshake."""
        return self.protocol in ("https", "tls", "wss")

    @property
    def url(self) -> str:
        """The endpoint's URL, or ``host:port`` if the gateway passes TLS through."""
        default = {"http": 80, "ws": 80, "https": 443, "wss": 443}.get(self.protocol)
        host = f"[{self.host}]" if ":" in self.host else self.host
        address = host if self.port == default else f"{host}:{self.port}"
        return address if self.protocol == "tls" else f"{self.protocol}://{address}"


@dataclass(frozen=True, slots=True)
class StepNeed:
    """A dependency on a milestone of `step` other than its completion.

    `until` is one of:

    - ``begun``: the installation has started.
    - ``applied``: Helm has applied the release.
    - ``made``: the `objects` exist.
    - ``ready``: the `objects` are ready.
    - ``resolved``: the step has finished, and pods in the dependent step's cluster can resolve the `names`.

    If `step` upgrades an installed release, the objects exist from the start and say nothing about its progress. In
    that case, the dependent step waits for the upgrade to finish.
    """

    step: str
    until: Literal["begun", "applied", "made", "ready", "resolved"]
    objects: tuple[ObjectRef, ...] = ()
    names: tuple[str, ...] = ()

    @property
    def early(self) -> bool:
        """Whether the dependent step can start before `step` has finished."""
        return self.until != "resolved"


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """Base class for all steps.

    `needs` lists the IDs of the steps that this one depends on. `estimate` is the expected duration in seconds, which
    is used to find the critical path.
    """

    id: str
    cluster: str
    namespace: str | None = None
    needs: tuple[str, ...] = ()
    estimate: float = 1.0
    organization: str | None = None
    #: False if another operator runs this step with their own credentials
    managed: bool = True
    #: True for a step of the last deployment whose cluster no longer exists (``--forget-cluster``). Nobody runs it
    is_gone: bool = False
    #: finer-grained conditions for some of `needs`, and for steps that do not have to finish first
    waits: tuple[StepNeed, ...] = ()

    @property
    def kind(self) -> StepKind:
        """The step's kind, as shown in plans, events and screens."""
        return KIND_OF[type(self)]


@dataclass(frozen=True, slots=True, kw_only=True)
class NamespaceStep(Step):
    """Create a namespace. It is deleted only if data is purged."""

    labels: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class SecretValue:
    """A reference to a secret in an environment variable or a file. Only the engine reads the value.

    `word` means that the chart inserts the value unquoted into a shell script, so the engine refuses values with
    whitespace or shell metacharacters before it changes anything. `url` means that the script also inserts the value
    into a URL (``https://user:password@ca``), which allows even fewer characters.
    """

    env: str | None = None
    file: str | None = None
    word: bool = False
    url: bool = False

    def __str__(self) -> str:
        return f"{{env: {self.env}}}" if self.env else f"{{file: {self.file}}}"


@dataclass(frozen=True, slots=True)
class ObjectValue:
    """A placeholder for a short public string from an object in the step's cluster, which is read before Helm starts.

    `key` is the data key. If `field` is set, the value is parsed as JSON and the string is taken from that dotted path.
    The whole string must match the regular expression `pattern`, which keeps private keys and shell code out of the
    values. The string is substituted for ``{}`` in `form`.
    """

    ref: ObjectRef
    key: str
    pattern: str
    field: str | None = None
    form: str = "{}"

    def __str__(self) -> str:
        key_and_field = f"{self.key} {self.field}" if self.field else self.key
        return self.form.replace("{}", f"<{key_and_field} of {self.ref.kind} {self.ref.name}>")


@dataclass(frozen=True, slots=True)
class ContainerLog:
    """A string to extract from a container's log.

    The string is the first capture group of `pattern`, taken from the last line that matches in full.
    """

    container: str
    pattern: str


@dataclass(frozen=True, slots=True, kw_only=True)
class SecretStep(Step):
    """Create a Secret before the charts need it."""

    name: str
    secret_type: Literal["Opaque", "kubernetes.io/dockerconfigjson"] = "Opaque"  # noqa: S105 - a type name
    #: data key -> reference; for a docker config: server, username, password, email
    data: tuple[tuple[str, SecretValue | str], ...] = ()
    #: a pod that reads the Secret only at startup, and is therefore replaced when the content changes
    applied_by: ObjectRef | None = None
    #: why the content cannot be changed in a running network, or empty if it can; such a Secret is retained with the
    #: data
    fixed_reason: str = ""
    #: the Unix time after which the Secret must not be created, because pods have continued without it; 0 means no
    #: limit
    too_late_at: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class KeysStep(Step):
    """Generate a node's keys in the Secret `name`, because its chart would generate unusable ones.

    The step runs only if the Secret does not exist. The keys are the node's identity, so they are never replaced, and
    are deleted only if data is purged. `keys` lists the data keys and their formats. `password` protects the account
    key; if it is None, the step generates a password and stores it in the Secret.
    """

    name: str
    keys: str
    password: SecretValue | None = None
    #: whether the step only exists in the run that creates the ledger; after that, a release's `produces` lists the
    #: Secret
    is_for_genesis: bool = False


@dataclass(frozen=True, slots=True)
class Password:
    """A data key that gets a randomly generated value.

    If the object `former_if` exists when the value is generated, `former` is used instead, because that object was
    created with the old password and cannot be read with any other. In that case, the Secret also gets the data key
    ``<key>.former``, which the exposure checks report.
    """

    key: str
    former: str = ""
    former_if: ObjectRef | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class PasswordsStep(KeysStep):
    """Generate the passwords that are missing from the Secret `name`.

    Like keys, passwords are never replaced, and are retained with the data. `protects_keys` means that keys cannot be
    read without these passwords, so losing the Secret also loses those keys.
    """

    keys: str = "passwords"
    passwords: tuple[Password, ...]
    protects_keys: bool = False
    #: a pod that applies the passwords when it starts; it is replaced if it mounts a Secret that was deleted
    applied_by: ObjectRef | None = None
    #: if set, the `passwords` are ``tls.crt`` and ``tls.key``, a self-signed certificate for this hostname and its key
    certificate_for: str | None = None


@dataclass(frozen=True, slots=True)
class Correction:
    """An improvement to a release that is not applied to a running network until the release is upgraded.

    `name` is stored with the release, so it must never change. `reason` is a sentence that explains to the owner of a
    running network what is wrong without the correction.
    """

    name: str
    reason: str
    revision: int = 1
    is_security: bool = False
    #: False if a release that already works gains nothing from the correction
    is_offered: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class ReleaseStep(Step):
    """Install a Helm release and wait until it is ready.

    - `values`: a JSON tree. It may contain `SecretValue`, `ObjectValue` and `ClusterFact`, which the engine replaces.
    - `files`: the chart files that handoffs provide, for example ``files/genesis.json``.
    - `patches`: the names of the patches to apply to the private copy of the chart.
    - `expects`: the objects that the chart renders.
    - `produces`: the objects that the release's pods create.
    """

    release: str
    chart: str
    chart_version: str
    origin: ChartOrigin = "ledger"
    values: Mapping[str, Any] = field(default_factory=dict)
    files: tuple[str, ...] = ()
    patches: tuple[str, ...] = ()
    expects: tuple[Expected, ...] = ()
    produces: tuple[Produced, ...] = ()
    endpoints: tuple[Endpoint, ...] = ()
    #: releases in the same lane are installed one at a time
    lane: str | None = None
    #: whether the result is permanent, like a genesis, so that changing the values or chart later has no effect
    once: bool = False
    #: whether the Jobs are safe to rerun, because they only create missing objects and can succeed without creating
    #: them
    rerun: bool = False
    #: objects that become ready only after a later step, so this step does not wait for them
    later: tuple[ObjectRef, ...] = ()
    #: Seconds that the Job may wait for the ledger, on top of the step's timeout. Meanwhile, the last line of the Job's
    #: log shows the user what it is waiting for.
    waits_up_to: float = 0
    #: the release's purpose, if that is not obvious from its name
    about: str = ""
    #: objects of earlier releases in the same namespace that must be ready before this step finishes
    awaits: tuple[ObjectRef, ...] = ()
    #: StatefulSets of earlier releases whose volumes store the results of this release's Jobs
    stores_in: tuple[ObjectRef, ...] = ()
    #: Steps that must finish before the installed release is upgraded. They may depend on this step, because that
    #: dependency only holds for an installation.
    upgrades_after: tuple[str, ...] = ()
    #: Peers that are tested before this release is installed, and restarted if they still use a removed orderer.
    tests_peers: tuple[str, ...] = ()
    #: Releases whose results this release's Job waits for. A run starts the Job without them, but tools that install in
    #: waves must order it after them, or else its wave would never end. If one of them fails, the run stops waiting.
    finishes_after: tuple[str, ...] = ()
    #: Paths in `values` (see `value_paths`) and names in `patches` and `files` whose change is no reason to upgrade the
    #: release, such as a limit that follows the size of the network
    incidental_values: tuple[str, ...] = ()
    incidental_patches: tuple[str, ...] = ()
    incidental_files: tuple[str, ...] = ()
    #: the reasons for the incidental changes; all other corrections are rows of a ``corrections.toml``
    corrections: tuple[Correction, ...] = ()
    #: the preset's environment variables for this release only; `plan.preset_env` adds them to `values`, together
    #: with the role's variables
    env: Mapping[str, str | SecretRef] = field(default_factory=dict)
    #: the Secret that holds the variables with secret values
    env_secret: ObjectRef | None = None
    #: hook Jobs that an earlier version's release may have left behind
    earlier_hooks: tuple[ObjectRef, ...] = ()
    #: If bevel-tui did not deploy the organization, the dotted paths of the values that the preset controls; all other
    #: values are left unchanged. None means that the preset controls all values.
    decided: tuple[str, ...] | None = None
    #: whether the release's organization is closed (`Organization.is_closed`)
    is_closed: bool = False
    #: `Network.has_current_defaults`
    has_current_defaults: bool = False

    def __hash__(self) -> int:
        """Hash only the ID, because `values` is not hashable."""
        return hash(self.id)


@dataclass(frozen=True, slots=True, kw_only=True)
class HandoffStep(Step):
    """Copy public material from a release in one cluster to a release or object in another.

    The source is a single object in `cluster` and `namespace`:

    - If `key` is None, the whole object is copied as JSON, with only the data keys in `keep`.
    - Otherwise, the value of `key` is copied, and decoded unless `keep_base64` is set.
    - If `member` is set, the value is a JSON object, and only that member is copied, as JSON.
    - If `keep_fields` is set, the value is JSON, and only those dotted paths are copied, preserving the structure. This
      makes it possible to copy the public fields of a private key.
    - If `log` is set, the source is a Pod, and a string from its container's log is copied under `key`. In that case,
      `policy` is ``frozen`` (the copy is never refreshed), because the log can disappear.

    The target is a chart file (`target_step`, `target_file`) or an object (`target_object` in `target_cluster`). The
    step refuses to copy anything that looks like a private key, regardless of `keep`.
    """

    source: ObjectRef
    key: str | None = None
    keep: tuple[str, ...] = ()
    keep_base64: bool = False
    member: str | None = None
    keep_fields: tuple[str, ...] = ()
    log: ContainerLog | None = None
    target_cluster: str
    target_step: str | None = None
    target_file: str | None = None
    target_object: ObjectRef | None = None
    policy: HandoffPolicy = "follow"
    #: ``export`` if the material goes to another operator, ``import`` if it comes from one, or None if it stays within
    #: this run
    crossing: Literal["export", "import"] | None = None
    #: the organizations that receive the material
    receivers: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class AddressStep(Step):
    """Wait until the gateway's Service has an address.

    The Service must expose `ports`. `service` may also be a Gateway.
    """

    service: ObjectRef
    ports: tuple[int, ...] = ()
    #: the address from the preset; if set, the Service is not read
    address: str | None = None
    #: a Service that passes the names and address to external-dns, because bevel-tui never modifies a Gateway
    names_service: ObjectRef | None = None
    #: the router or load balancer in front of an installed gateway; clients use it instead of the Service's own address
    public_address: str | None = None
    #: the node port for each of `ports`; empty if the gateway has a load balancer
    node_ports: Mapping[int, int] = field(default_factory=dict, hash=False)
    #: whether only Kubernetes nodes with a gateway pod serve the node ports (``externalTrafficPolicy: Local``)
    is_traffic_local: bool = False

    @property
    def forwarding_targets(self) -> str:
        """A description of the machines that serve the node ports."""
        return "the Kubernetes nodes that run a gateway pod" if self.is_traffic_local else "any Kubernetes node"

    @property
    def annotated_service(self) -> ObjectRef:
        """The Service that external-dns creates the records from."""
        return self.names_service or self.service

    @property
    def title(self) -> str:
        """The gateway's object as text, such as ``Service namespace/name`` or ``Gateway namespace/name``."""
        return f"{self.service.kind} {self.service.namespace}/{self.service.name}"


@dataclass(frozen=True, slots=True)
class DnsUpdate:
    """A server (``host`` or ``host:port``) that accepts dynamic updates (RFC 2136), and the TSIG key to sign them with."""

    server: str
    key_name: str
    key_algorithm: str
    key: SecretValue


@dataclass(frozen=True, slots=True, kw_only=True)
class DnsStep(Step):
    """Wait until the hosts in `domain` resolve to the gateway of `cluster`, using the Network's DNS mode.

    If `update` is set (mode rfc2136), the step first creates the records. They are removed together with the network.
    """

    domain: str
    hosts: tuple[str, ...] = ()
    mode: Literal["manual", "external-dns", "rfc2136", "skip"] = "manual"
    address_step: str = ""
    update: DnsUpdate | None = None
    #: whether to add the domain to the external-dns annotation of a gateway Service that bevel-tui does not own
    annotate: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkStep(Step):
    """Test from a pod in `namespace` whether the gateways of `endpoints` can be reached. It is not part of the plan."""

    endpoints: tuple[Endpoint, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckStep(Step):
    """Check a cluster's endpoints from this machine after installation."""

    endpoints: tuple[Endpoint, ...] = ()
    domain: str | None = None


KIND_OF: dict[type, StepKind] = {
    NamespaceStep: "namespace",
    SecretStep: "secret",
    KeysStep: "keys",
    PasswordsStep: "keys",
    ReleaseStep: "release",
    HandoffStep: "handoff",
    AddressStep: "address",
    DnsStep: "dns",
    LinkStep: "links",
    CheckStep: "check",
}


Placeholder = TypeVar("Placeholder", SecretValue, ObjectValue, ClusterFact)


def find_placeholders(tree: object, kind: type[Placeholder]) -> Iterator[Placeholder]:
    """Yield all placeholders of the given type in a release's values, in order."""
    if isinstance(tree, kind):
        yield tree
    elif isinstance(tree, Mapping):
        for value in tree.values():
            yield from find_placeholders(value, kind)
    elif isinstance(tree, list | tuple):
        for value in tree:
            yield from find_placeholders(value, kind)
