"""The parts of a plan: steps, their objects, and the endpoints of the network.

Platforms and gateways create steps, `plan/` connects them into a graph, the engine runs them, and views show them.
Steps are plain data without secret values, file contents or open connections.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Literal, TypeVar

if TYPE_CHECKING:
    from bevel_tui.records.fields import SecretRef

StepKind = Literal["namespace", "secret", "keys", "release", "handoff", "address", "dns", "check"]
ChartOrigin = Literal["ledger", "gateways", "own"]
HandoffPolicy = Literal["frozen", "follow"]


@dataclass(frozen=True, slots=True, order=True)
class ObjectRef:
    """One Kubernetes object. `namespace` is None for cluster-scoped kinds."""

    api_version: str
    kind: str
    name: str
    namespace: str | None = None


@dataclass(frozen=True, slots=True)
class Expected:
    """An object that a chart renders. `hook` is Helm's list of hooks (``pre-install``...), or None."""

    ref: ObjectRef
    hook: str | None = None


@dataclass(frozen=True, slots=True)
class Produced:
    """An object that the pods or Jobs of a release write.

    `keys` are its data keys, if known. `private` are the keys with private material; they never leave the cluster.
    `keep`: the object is deleted only if data is purged.
    """

    ref: ObjectRef
    keys: tuple[str, ...] = ()
    private: tuple[str, ...] = ()
    keep: bool = False
    #: data keys that are written after the object, at most `within` seconds after the pods start (0: together with
    #: the object)
    awaited: tuple[str, ...] = ()
    within: float = 0.0


@dataclass(frozen=True, slots=True)
class Recorded:
    """The place where a ledger stores an address permanently after the installation.

    The value of `key` in the object `ref` is JSON, one document per line. `address_at` is the dotted path of the
    address in the document that has `name` at `name_at`.
    """

    ref: ObjectRef
    key: str
    name: str
    name_at: str
    address_at: str


@dataclass(frozen=True, slots=True)
class ClusterFact:
    """A chart value that only the cluster knows. The engine inserts it before Helm or a placeholder chart reads the values.

    `what`:
    - ``provisioner`` (a string) or ``parameters`` (a mapping of strings) of the StorageClass `storage_class`; None is
      the default StorageClass.
    - ``server``: the URL of the API server in the context.
    - ``gateway-address``: the IPv4 address of the gateway's Service, as in the cluster's AddressStep.
    - ``node-address``: the IPv4 address of a node, for networks without a gateway.

    `cluster` is the name of another cluster in the Network; None is the step's own cluster.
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
    """An address of the network for clients and peers, and how to check it.

    - `host`: the DNS name, or for Indy an IP address (see `address`). `port`: the port on the gateway.
    - `trust`: the object and data key with the CA certificate (PEM) for the server's certificate. None: TLS is not
      expected, or its certificate is only reported.
    - `service`: the backend inside the cluster, as ``name.namespace:port``.
    """

    id: str
    cluster: str
    organization: str
    release: str
    host: str
    port: int
    protocol: Literal["http", "https", "tls", "tcp", "ws", "wss"]
    #: selects the questions of the platform's checks; "tls" and "tcp" are plain connections on every platform
    probe: str
    service: str
    trust: tuple[ObjectRef, str] | None = None
    #: reachable through the gateway; False: only inside the cluster (gateway none)
    exposed: bool = True
    #: other names that the server's certificate may have instead of `host`
    certificate_names: tuple[str, ...] = ()
    #: the host is an IP address that is not known yet; `host` then only names its owner
    address: ClusterFact | None = None
    #: where the ledger stores its own address; peers use that one, even if the present address differs
    recorded: Recorded | None = None
    #: reached at a port of the cluster's nodes, so there are no gateway addresses, ports and names to check
    node_port: bool = False
    #: the interface that reports the component's state, as ``name.namespace:port``, if only pods of its own cluster can
    #: reach it (a Substrate node's RPC, a Tessera node's third-party API)
    health: str | None = None
    #: parts whose failure in the component's own health report is normal
    unused_parts: tuple[str, ...] = ()
    #: the Secret and data key with the bearer token that clients must send
    token: tuple[ObjectRef, str] | None = None
    #: the component's interface for administration, as ``name.namespace:port``; no route leads to it
    administration: str | None = None
    #: the only paths that a route may publish; empty: all
    paths: tuple[str, ...] = ()

    @property
    def over_tls(self) -> bool:
        """Whether clients start with a TLS handshake."""
        return self.protocol in ("https", "tls", "wss")

    @property
    def url(self) -> str:
        """The URL, or host and port if the gateway passes TLS through."""
        default = {"http": 80, "ws": 80, "https": 443, "wss": 443}.get(self.protocol)
        host = f"[{self.host}]" if ":" in self.host else self.host
        address = host if self.port == default else f"{host}:{self.port}"
        return address if self.protocol == "tls" else f"{self.protocol}://{address}"


@dataclass(frozen=True, slots=True)
class StepNeed:
    """A condition on `step` that is less than its end.

    - ``begun``: its installation has started.
    - ``applied``: Helm has applied the release.
    - ``made``: the `objects` exist.
    - ``ready``: the `objects` are ready.
    - ``resolved``: the step has ended, and pods in the waiting step's cluster can resolve the `names`.

    If an installed release is changed, its objects exist already. The waiting step then waits for the end of the
    change.
    """

    step: str
    until: Literal["begun", "applied", "made", "ready", "resolved"]
    objects: tuple[ObjectRef, ...] = ()
    names: tuple[str, ...] = ()

    @property
    def early(self) -> bool:
        """Whether the waiting step can start before `step` has ended."""
        return self.until != "resolved"


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """The fields of all steps. `needs` are step ids. `estimate` is the expected duration in seconds, for the critical
    path."""

    id: str
    cluster: str
    namespace: str | None = None
    needs: tuple[str, ...] = ()
    estimate: float = 1.0
    organization: str | None = None
    #: False if another operator runs this step with their own credentials
    managed: bool = True
    #: conditions for some of `needs`, and for steps whose end is not needed
    waits: tuple[StepNeed, ...] = ()

    @property
    def kind(self) -> StepKind:
        """The kind of this step in plans, events and screens."""
        return KIND_OF[type(self)]


@dataclass(frozen=True, slots=True, kw_only=True)
class NamespaceStep(Step):
    """Create a namespace. It is deleted only if data is purged."""

    labels: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class SecretValue:
    """The source of a secret's value: an environment variable or a file. Only the engine reads it.

    `word`: the chart puts the value into a shell script without quotes. The engine refuses values with blanks or
    shell characters before it changes anything. `url`: the script also puts the value into a URL
    (``https://user:password@ca``), which allows fewer characters.
    """

    env: str | None = None
    file: str | None = None
    word: bool = False
    url: bool = False

    def __str__(self) -> str:
        return f"{{env: {self.env}}}" if self.env else f"{{file: {self.file}}}"


@dataclass(frozen=True, slots=True)
class ObjectValue:
    """A short public text from an object in the step's cluster. The engine reads it before it starts Helm.

    `key` is the data key. With `field` (a dotted path), the value is JSON and the text is at that path. The whole
    text must match the regular expression `pattern`, so that neither keys nor shell code can get into values. It
    replaces ``{}`` in `form`.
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
    """A text from a container's log: the first group of `pattern` in the last line that it matches completely."""

    container: str
    pattern: str


@dataclass(frozen=True, slots=True, kw_only=True)
class SecretStep(Step):
    """Create a Secret before the charts need it."""

    name: str
    secret_type: Literal["Opaque", "kubernetes.io/dockerconfigjson"] = "Opaque"  # noqa: S105 - a type name
    #: data key -> reference; for a docker config: server, username, password, email
    data: tuple[tuple[str, SecretValue | str], ...] = ()
    #: a pod that reads the Secret only when it starts; it is replaced when the content changes
    applied_by: ObjectRef | None = None
    #: why a running network cannot apply other content; empty if it can. Such a Secret is kept with the data
    fixed_reason: str = ""
    #: the Unix time from which the Secret must not be created, because pods have gone on without it; 0: no limit
    too_late_at: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class KeysStep(Step):
    """Create the keys of a node in the Secret `name`, because its chart would create unusable ones.

    The step runs only if the Secret does not exist. Keys are an identity: they are never replaced, and they are
    deleted only if data is purged. `keys` lists the data keys and their formats. `password` protects the account key;
    None: the step generates one and stores it in the Secret.
    """

    name: str
    keys: str
    password: SecretValue | None = None
    #: only the run that founds the ledger has this step; afterwards a release's `produces` describes the Secret
    is_for_genesis: bool = False


@dataclass(frozen=True, slots=True)
class Password:
    """A data key whose value is random.

    `former` replaces the random value if the object `former_if` exists when the value is made. That object was created
    with the former password, and cannot be read with another one. The Secret then also gets the data key
    ``<key>.former``, which the checks of exposure report.
    """

    key: str
    former: str = ""
    former_if: ObjectRef | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class PasswordsStep(KeysStep):
    """Generate the passwords that the Secret `name` lacks. Like keys, they are never replaced and are kept with the data.

    `protects_keys`: keys cannot be read without these passwords, so the loss of the Secret is a loss of keys.
    """

    keys: str = "passwords"
    passwords: tuple[Password, ...]
    protects_keys: bool = False
    #: a pod that applies the passwords when it starts; it is replaced if it mounts a Secret that was deleted
    applied_by: ObjectRef | None = None
    #: a host name: the `passwords` are then ``tls.crt`` and ``tls.key``, a self-signed certificate for it and its key
    certificate_for: str | None = None


@dataclass(frozen=True, slots=True)
class EarlierForm:
    """The values and patches of a release in an earlier version of bevel-tui.

    A release that is installed in this form counts as unchanged, unless `correction` gives a reason for an upgrade. Add
    no further forms: later changes are marked as a `Correction`.
    """

    values: Mapping[str, Any]
    patches: tuple[str, ...]
    correction: str = ""


@dataclass(frozen=True, slots=True)
class Correction:
    """An improvement that a running release gets only with an upgrade. Releases store its name, which never changes.

    `reason` tells the owner of a running network, in a sentence, what is wrong without it.
    """

    name: str
    reason: str
    revision: int = 1
    is_security: bool = False


@dataclass(frozen=True, slots=True)
class MarkedChange:
    """What a correction has changed in one step (`records.corrections`)."""

    correction: Correction
    has_effect: bool
    values_before: Mapping[str, Any] = field(repr=False)
    values_after: Mapping[str, Any] = field(repr=False)
    added_patches: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class ReleaseStep(Step):
    """Install a Helm release and wait until it is ready.

    - `values`: a JSON tree. It may contain `SecretValue`, `ObjectValue` and `ClusterFact`, which the engine replaces.
    - `files`: chart files that handoffs fill, for example ``files/genesis.json``.
    - `patches`: names of patches for the private copy of the chart.
    - `expects`: objects that the chart renders. `produces`: objects that its pods write.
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
    #: releases with the same lane are installed one after the other
    lane: str | None = None
    #: its result is permanent (a genesis): after the installation, other values or another chart have no effect
    once: bool = False
    #: its Jobs create only missing objects and can succeed without them, so they may run again
    rerun: bool = False
    #: objects that become ready only after a later step, so this step does not wait for them
    later: tuple[ObjectRef, ...] = ()
    #: seconds for which its Job may wait for the ledger, in addition to the step's timeout. The last line of the Job's
    #: log then tells the user what it waits for
    waits_up_to: float = 0
    #: its purpose, if the name does not say it
    about: str = ""
    #: objects of earlier releases in the same namespace that must be ready before this step ends
    awaits: tuple[ObjectRef, ...] = ()
    #: StatefulSets of earlier releases whose volumes store the results of its Jobs
    stores_in: tuple[ObjectRef, ...] = ()
    #: forms of earlier versions of bevel-tui, the newest first
    earlier: tuple[EarlierForm, ...] = ()
    #: the parts of `values` and `patches` that a running release may lack, in the order in which they were made
    corrections: tuple[MarkedChange, ...] = ()
    #: the preset's variables for this release alone; `plan.stated_variables` adds them to `values` with those of its role
    env: Mapping[str, str | SecretRef] = field(default_factory=dict)
    #: the Secret with the secret ones of these variables
    env_secret: ObjectRef | None = None
    #: hook Jobs that only these forms have
    earlier_hooks: tuple[ObjectRef, ...] = ()
    #: for a release of an organization that bevel-tui did not deploy: dotted paths of the values that the preset
    #: controls. All other values stay as they are. None: the preset controls all values
    decided: tuple[str, ...] | None = None
    #: its organization is closed to strangers (`Organization.is_closed`)
    is_closed: bool = False
    #: `Network.has_current_defaults`
    has_current_defaults: bool = False

    def __hash__(self) -> int:
        """Only the id counts, because values cannot be hashed."""
        return hash(self.id)


@dataclass(frozen=True, slots=True, kw_only=True)
class HandoffStep(Step):
    """Copy public material from a release in one cluster to a release or object in another.

    The source is one object in `cluster` and `namespace`:
    - `key` None copies the whole object as JSON, with only the data keys in `keep`.
    - Otherwise the value of `key` is copied, decoded unless `keep_base64` is set.
    - `member`: the value is a JSON object, and only this member is copied, as JSON.
    - `keep_fields`: the value is JSON, and only these dotted paths are copied, each at its place. So public fields of
      a private key can be copied.
    - `log`: the source is a Pod. A text from its container's log is copied under `key`, and the policy is frozen,
      because the log can disappear.

    The target is a chart file (`target_step`, `target_file`) or an object (`target_object` in `target_cluster`). The
    step refuses texts that look like private keys, whatever `keep` contains.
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
    #: ``export``: to another operator, who imports the file; ``import``: from one; None: within this run
    crossing: Literal["export", "import"] | None = None
    #: the organizations that receive the material
    receivers: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class AddressStep(Step):
    """Wait until the gateway's Service has an address; `ports` must be on the Service. `service` may be a Gateway."""

    service: ObjectRef
    ports: tuple[int, ...] = ()
    #: the address that the preset states; the Service is then not read
    address: str | None = None
    #: a Service of the network that tells external-dns the names and the address, because a Gateway is never changed
    names_service: ObjectRef | None = None
    #: the router or load balancer in front of an installed gateway; clients use it instead of the Service's own address
    public_address: str | None = None
    #: the node port of each of `ports`; empty with a load balancer
    node_ports: Mapping[int, int] = field(default_factory=dict, hash=False)
    #: only nodes with a gateway pod respond on the node ports (``externalTrafficPolicy: Local``)
    is_traffic_local: bool = False

    @property
    def forwarding_targets(self) -> str:
        """The machines that respond on the node ports."""
        return "the nodes that run a gateway pod" if self.is_traffic_local else "any node"

    @property
    def annotated_service(self) -> ObjectRef:
        """The Service from which external-dns makes the records."""
        return self.names_service or self.service

    @property
    def title(self) -> str:
        """``Service namespace/name``, or the same for a Gateway."""
        return f"{self.service.kind} {self.service.namespace}/{self.service.name}"


@dataclass(frozen=True, slots=True)
class DnsUpdate:
    """The server that takes dynamic updates (RFC 2136), ``host`` or ``host:port``, and the TSIG key it knows."""

    server: str
    key_name: str
    key_algorithm: str
    key: SecretValue


@dataclass(frozen=True, slots=True, kw_only=True)
class DnsStep(Step):
    """Wait until the hosts of `domain` lead to the gateway of `cluster`, in the Network's DNS mode.

    With `update` (mode rfc2136), the step first writes the records. They are removed together with the network.
    """

    domain: str
    hosts: tuple[str, ...] = ()
    mode: Literal["manual", "external-dns", "rfc2136", "skip"] = "manual"
    address_step: str = ""
    update: DnsUpdate | None = None
    #: external-dns is used, and the gateway's Service belongs to others: the step adds the domain to its annotation
    annotate: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckStep(Step):
    """Check a cluster's endpoints from this machine after the installation."""

    endpoints: tuple[Endpoint, ...] = ()
    domain: str | None = None


AnyStep = NamespaceStep | SecretStep | KeysStep | ReleaseStep | HandoffStep | AddressStep | DnsStep | CheckStep

KIND_OF: dict[type, StepKind] = {
    NamespaceStep: "namespace",
    SecretStep: "secret",
    KeysStep: "keys",
    PasswordsStep: "keys",
    ReleaseStep: "release",
    HandoffStep: "handoff",
    AddressStep: "address",
    DnsStep: "dns",
    CheckStep: "check",
}


Placeholder = TypeVar("Placeholder", SecretValue, ObjectValue, ClusterFact)


def find_placeholders(tree: object, kind: type[Placeholder]) -> Iterator[Placeholder]:
    """Yield the placeholders of one kind in a release's values, in their order."""
    if isinstance(tree, kind):
        yield tree
    elif isinstance(tree, Mapping):
        for value in tree.values():
            yield from find_placeholders(value, kind)
    elif isinstance(tree, list | tuple):
        for value in tree:
            yield from find_placeholders(value, kind)
