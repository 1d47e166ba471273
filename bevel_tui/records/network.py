"""The `Network` model, which holds all settings of a deployment. A preset is a Network stored as YAML.

Wizard answers, preset entries and command-line options all map to fields of these models. Secrets are always
references. The models define types, defaults and validation for individual fields; rules that span several fields are
in `network.rules`.

Each platform package defines the settings for its ledger and nodes. `network.model` has the subclasses that parse a
document, including those settings. Platform code needs only the types in this module.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Annotated, Any, ClassVar, Final, Literal, Self, TypeVar

from pydantic import (
    AfterValidator,
    ConfigDict,
    Field,
    PrivateAttr,
    SerializerFunctionWrapHandler,
    model_serializer,
    model_validator,
)

from bevel_tui.records.consortium import Consortium, PublicKey
from bevel_tui.records.fields import DnsMode, DnsName, IPv4, Model, Name, SecretRef, Subject, Text
from bevel_tui.records.pods import Pods, PodSettings, Role, RoleSettings, Toleration, combine_settings
from bevel_tui.text import address_names

GatewayName = Literal["haproxy", "ambassador", "gateway-api", "istio", "none"]

#: values of `Network.defaults`: the pod and volume settings of Bevel v1.3.0, and bevel-tui's settings for new networks
BEVEL_DEFAULTS: Final = 2024
CURRENT_DEFAULTS: Final = 2026
Defaults = Literal[2024, 2026]

#: the alternative to source ranges for a gateway with node ports
NODE_PORT_FIREWALL = "restrict the sources in your own firewall, for both the public address and the node ports"

_Port = Annotated[int, Field(ge=1, le=65535)]
_NamePattern = Annotated[str, Field(pattern=r"^[a-z0-9.:*-]+$", max_length=253)]
#: the top-level fields that can change in the kinds that the charts create, followed by keys and list items
_FIELD_PATH = re.compile(
    r"(spec|data|binaryData|metadata\.(labels|annotations)|rules|aggregationRule|subjects|roleRef|secrets|type|immutable"
    r"|imagePullSecrets|automountServiceAccountToken|webhooks|allowVolumeExpansion|allowedTopologies|mountOptions"
    r"|parameters|provisioner|reclaimPolicy|volumeBindingMode)(\.[^\s.\[\]]+|\.(?=\.)|\[[^\s\[\]]+\])*"
)
_Roles = TypeVar("_Roles", bound=Model)


class PlatformSettings(Model):
    """Base class for a preset's `platform` section. `type` selects the platform."""

    type: str

    #: the settings that do not apply if `joins_chain` is true
    unused_when_joining: ClassVar[tuple[str, ...]] = ()
    #: the paths of the sections whose values the ledger keeps when a later preset omits them
    kept_if_omitted: ClassVar[tuple[str, ...]] = ()
    #: the keys of the fields that a deployment sets because of other edits, so that they are no edits themselves
    derived_fields: ClassVar[tuple[str, ...]] = ()
    #: the paths of the platform's fields in which the operators of a consortium may differ. Bundles never contain them
    own_fields: ClassVar[tuple[str, ...]] = ()
    #: the paths of the lists whose entries are invalid without `own_fields`, and which the ledger's history describes
    unshared_lists: ClassVar[tuple[str, ...]] = ()

    def with_implicit_entries(self) -> PlatformSettings:
        """Return the settings with the list entries that the ledger creates if the preset has none."""
        return self

    @property
    def can_have_node_allowlist(self) -> bool:
        """Whether the setting `node_allowlist` exists, and works with the other settings."""
        return False

    @property
    def has_node_allowlist(self) -> bool:
        """Whether the nodes reject peers that the preset does not list."""
        return False

    @property
    def joins_chain(self) -> bool:
        """Whether the nodes follow a chain that others created and run."""
        return False

    def list_dropped_peers(self, wanted: PlatformSettings, dropped_nodes: list[str]) -> list[str]:
        """Name the peers that `wanted` drops from each organization's own configuration, rather than from the ledger."""
        return []

    def list_external_nodes(self) -> list[tuple[str, str, int]]:
        """Return the name, host and p2p port of each node that a partner runs with other tools."""
        return []

    def read_version(self) -> str:
        """Return the node version, or an empty string if the platform has no version setting."""
        return str(self.__dict__.get("version", ""))

    def choose_probe_image(self, network: Network) -> str | None:
        """Return the platform's replacement for the default `Probe.image`, if any.

        It must have sh, curl, jq, openssl and tar.
        """
        return None


class Storage(Model):
    """The StorageClass for the ledger's volumes.

    Claims use `class` if it is set, and the cluster's default class otherwise. If `provisioner` is set, or if the
    network was created with `defaults: 2024`, Bevel's charts create a StorageClass for each node.
    """

    provisioner: Text | None = Field(None, description="CSI provisioner for StorageClasses that the charts create.")
    parameters: dict[str, str] = Field({}, description="Parameters for the provisioner.")
    class_name: Text | None = Field(
        None,
        alias="class",
        description="Existing StorageClass for the claims. With `defaults: 2024`, its provisioner and parameters are copied.",
    )

    model_config = ConfigDict(extra="forbid", frozen=True, populate_by_name=True)

    @model_validator(mode="after")
    def _check_exclusive(self) -> Storage:
        if self.class_name and self.provisioner:
            raise ValueError("class and provisioner cannot be used together")
        return self


class ExistingGateway(Model):
    """An existing gateway to use instead of installing one."""

    namespace: Name = Field(description="Namespace of the gateway's Service, or of the Gateway.")
    service: Name | None = Field(
        None, description="The gateway's Service. It must be of type LoadBalancer or have an external IP."
    )
    name: Name | None = Field(None, description="Name of the Gateway. With `gateway-api`, it replaces `service`.")
    address: IPv4 | DnsName | None = Field(
        None,
        description="Public IPv4 address or hostname of the gateway. If you set it, bevel-tui does not read the Service, "
        "so you do not need permissions in its namespace.",
    )
    ingress_class: Name | None = Field(
        None, description="IngressClass of the gateway. Applies only to HAProxy. Default: `haproxy`."
    )


def _allow_auto(schema: dict[str, Any]) -> None:
    """Add ``auto`` to the field's JSON schema. `Network` replaces this value before the field is validated."""
    schema["anyOf"].append({"const": address_names.AUTO})


class Cluster(Model):
    """A Kubernetes cluster, identified by a kubeconfig context."""

    name: Name = Field(
        description="Name of the cluster in this preset. Organizations refer to the cluster by this name."
    )
    context: Text = Field(
        "", description="Name of the kubeconfig context. You can omit it for another operator's cluster."
    )
    kubeconfig: Text | None = Field(
        None,
        description="Path to the kubeconfig file for this cluster. By default, the files listed in $KUBECONFIG are merged.",
    )
    domain: DnsName | None = Field(
        None,
        description=(
            "DNS domain of the cluster (external_url_suffix in Bevel). "
            "All of the cluster's hostnames are under this domain and resolve to its gateway. "
            "Set to `auto` to use a "
            "name derived from the gateway's address. In that case, you do not need a DNS zone (see `dns.service`)."
        ),
        json_schema_extra=_allow_auto,
    )
    provider: Literal[
        "aws", "aws-baremetal", "azure", "gcp", "minikube", "digitalocean", "openshift", "kind", "k3s", "other"
    ] = Field(
        "other",
        description="Cluster provider. Bevel's charts have settings for aws, gcp, azure and minikube.",
    )
    storage: Storage = Field(Storage(), description="StorageClass settings for the ledger's volumes.")
    existing_gateway: ExistingGateway | None = Field(
        None, description="An existing gateway to use instead of installing one."
    )
    gateway_annotations: dict[str, str] = Field(
        {},
        description="Annotations for the installed gateway's Service. With some providers, you can use annotations to reserve an address.",
    )
    gateway_service: Literal["LoadBalancer", "NodePort"] = Field(
        "LoadBalancer",
        description="Type of the installed gateway's Service. With `NodePort`, your own router or load balancer forwards the "
        "gateway's ports from `gateway_address` to the Kubernetes nodes. `bevel-tui plan` lists the ports.",
    )
    gateway_address: IPv4 | DnsName | None = Field(
        None,
        description="Public IPv4 address or hostname of the installed gateway, if it is behind NAT or your own load balancer. "
        "DNS records point to it. Default: the address of the gateway's Service.",
    )
    gateway_node_ports: dict[Annotated[str, Field(pattern=r"^[1-9][0-9]{0,4}$")], _Port] = Field(
        {},
        description="Overrides for node ports that are already in use, as a map from the external port to the node port. "
        "Default: 30000 plus the external port modulo 2000.",
    )
    public_ip: IPv4 | None = Field(
        None,
        description=(
            "Static public IPv4 address of this cluster (Indy only). Default: the address of the gateway's "
            "Service, or the address of a Kubernetes node if there is no gateway."
        ),
    )
    dns: DnsMode | None = Field(None, description="DNS mode for this cluster. Overrides dns.mode.")
    pods: Pods = Field(Pods(), description="Settings for the pods in this cluster. They override those of the network.")

    @property
    def uses_node_ports(self) -> bool:
        """Whether the gateway that bevel-tui installs has node ports instead of a load balancer."""
        return self.gateway_service == "NodePort"

    @model_serializer(mode="wrap")
    def _write_auto(self, serialize: SerializerFunctionWrapHandler) -> dict[str, Any]:
        tree: dict[str, Any] = serialize(self)
        if address_names.is_placeholder(tree.get("domain")):
            tree["domain"] = address_names.AUTO
        return tree


class Gateway(Model):
    """The gateway in each cluster. It receives all external connections."""

    type: GatewayName = Field(
        description="`haproxy` and `gateway-api` (an existing Gateway) support Fabric, Besu and GoQuorum. "
        "`ambassador` supports every platform except Fabric. `none` is for a single cluster. `istio` is not supported."
    )
    edition: Literal["emissary", "edge-stack"] = Field(
        "emissary",
        description=(
            "Ambassador edition: Emissary-ingress is free; Edge Stack 8.7.2, which Bevel uses, requires a licence."
        ),
    )
    p2p_ports: Annotated[str, Field(pattern=r"^[0-9]{1,5}-[0-9]{1,5}$")] = Field(
        "15010-15050",
        description="Port range for connections between nodes. Each node behind a gateway is assigned one port.",
    )


class Rfc2136(Model):
    """A DNS server that accepts dynamic updates."""

    server: Text = Field(description="Address of the primary DNS server, as host or host:port.")
    key_name: Text = Field(description="Name of the TSIG key.")
    key_algorithm: Literal["hmac-sha256", "hmac-sha384", "hmac-sha512"] = Field(
        "hmac-sha256", description="TSIG key algorithm."
    )
    key: SecretRef = Field(description="The base64-encoded TSIG key.")


class ExternalDns(Model):
    """Installs external-dns in each cluster that uses the `external-dns` mode. You must create the Secret that contains its credentials."""

    provider: Literal["aws", "azure", "google", "digitalocean", "cloudflare", "rfc2136"] = Field(
        description="Name that external-dns uses for the DNS provider. `digitalocean` is refused, because external-dns "
        "has removed it."
    )
    credentials: Name | None = Field(
        None,
        description=(
            "Name of a Secret in the external-dns namespace. The Secret must contain the key `credentials` (aws), "
            "`azure.json` (azure), `credentials.json` (google), `token` (cloudflare) or `tsig-secret` (rfc2136). By "
            "default, external-dns uses the pod identity (aws, google). A token must not end with a newline. "
            "Cloudflare's needs Zone:Read and DNS:Edit, Google's account the role dns.admin, and a TSIG key the right "
            "to transfer the zone. With an AWS credentials file, the region is us-east-1."
        ),
    )
    owner: Name | None = Field(
        None,
        description=(
            "Prefix for the owner ID in the TXT records. The cluster's name is appended to it. Default: the name of "
            "the network."
        ),
    )
    zone: DnsName | None = Field(
        None,
        description="DNS zone that external-dns is allowed to modify. Default: the cluster's domain. Set it unless that "
        "domain is itself a hosted zone.",
    )
    policy: Literal["sync", "upsert-only"] = Field(
        "sync", description="The `sync` policy removes the records for deleted Services; `upsert-only` keeps them."
    )
    args: Annotated[
        tuple[Annotated[str, Field(pattern=r"^--[a-z0-9][^\s]*$", max_length=256)], ...], Field(max_length=50)
    ] = Field(
        (),
        description="Additional arguments for external-dns, such as --azure-resource-group=dns. Google often needs "
        "--google-project, and AWS --aws-zone-type. rfc2136 requires --rfc2136-host, --rfc2136-zone, "
        "--rfc2136-tsig-keyname and --rfc2136-tsig-secret-alg.",
    )


class Dns(Model):
    """How the DNS records for the clusters' domains are created."""

    mode: DnsMode = Field(
        "manual",
        description="manual: you create the records that are shown; external-dns: a controller in the cluster creates them; "
        "rfc2136: bevel-tui updates the zone; skip: the deployment does not wait for DNS.",
    )
    resolvers: tuple[Text, ...] = Field(
        (),
        description="Resolvers to query (address or address:port), in addition to the system resolvers.",
        max_length=16,
    )
    ttl: Annotated[int, Field(ge=1, le=86400)] = Field(300, description="Time to live for the records, in seconds.")
    service: DnsName = Field(
        address_names.DEFAULT_SERVICE,
        description=(
            "Wildcard DNS service for `domain: auto`. The service resolves each name to the IPv4 address embedded in that name. Use a public service such "
            "as sslip.io or nip.io. In an isolated network, use your own service."
        ),
    )
    rfc2136: Rfc2136 | None = Field(None, description="DNS server to update in `rfc2136` mode.")
    external_dns: ExternalDns | None = Field(
        None,
        description="Settings for installing external-dns when the mode is `external-dns`. Omit this field if the clusters already run external-dns.",
    )


class ChartSource(Model):
    """A source of charts: a folder, an archive, a Helm repository or an OCI registry. Set exactly one of `path`, `repository` or `oci`."""

    path: Text | None = Field(
        None,
        description="Path to a Bevel checkout or a .tar.gz archive of one. For gateways, specify a folder that contains the charts.",
    )
    repository: str | None = Field(
        None,
        pattern=r"^https?://",
        description="URL of a Helm repository, or of a .tar.gz archive. An archive's URL must end with .tar.gz or .tgz, or "
        "contain /tar.gz/, and each command downloads it again.",
    )
    oci: str | None = Field(
        None, pattern=r"^oci://", description="OCI registry and path, in the form oci://registry/path."
    )
    digests: dict[str, Annotated[str, Field(pattern=r"^sha256:[0-9a-f]{64}$")]] = Field(
        {},
        description="Expected digests, as a map from chart name to digest (sha256:...). A chart with a different digest is rejected.",
    )

    @model_validator(mode="after")
    def _require_one_source(self) -> ChartSource:
        if sum(v is not None for v in (self.path, self.repository, self.oci)) != 1:
            raise ValueError("exactly one of path, repository and oci must be specified")
        return self


class Charts(Model):
    """Chart sources. The defaults are the source archive of Bevel v1.3.0 and the gateways' public repositories.

    Nothing is downloaded for simulated clusters.
    """

    ledger: ChartSource | None = Field(None, description="Bevel's charts.")
    gateways: ChartSource | None = Field(None, description="Charts for the gateways.")


class Registry(Model):
    """Credentials for a private image registry.

    If you set a username and password, bevel-tui creates the pull secret in each namespace. Otherwise, the pull secret
    must already exist. To pull all images from the registry, also set `pods.mirror`.
    """

    server: Text | None = Field(None, description="Registry host, for example registry.example.com.")
    username: SecretRef | None = Field(None, description="Username for pulling images.")
    password: SecretRef | None = Field(None, description="Password or token for pulling images.")
    pull_secret: Name = Field("regcred", description="Name of the pull secret.")

    @model_validator(mode="after")
    def _check_login(self) -> Registry:
        if (self.username or self.password) and not (self.server and self.username and self.password):
            raise ValueError("set server, username and password together, or only pull_secret for an existing Secret")
        return self


class Vault(Model):
    """HashiCorp Vault settings. If you do not use Vault, keys are stored only in Kubernetes Secrets."""

    address: Annotated[str, Field(pattern=r"^https?://", max_length=1024)] = Field(
        description="Vault URL, such as https://vault.example.com:8200. It must be reachable from pods in every cluster."
    )
    token: SecretRef = Field(description="Vault root token. Bevel's charts read it from the Secret `roottoken`.")
    secret_engine: Text = Field("secretsv2", description="Mount path of the kv-v2 engine.")
    ca: SecretRef | None = Field(None, description="CA certificate of the Vault server (PEM).")
    auth_delegator: Literal["create", "existing"] = Field(
        "create",
        description="Set to `existing` if the cluster's administrator binds the ServiceAccount of each namespace to the "
        "ClusterRole `system:auth-delegator`. You then do not need permissions for ClusterRoleBindings.",
    )
    kubernetes_urls: dict[Name, str] = Field(
        {},
        description="URL that Vault uses to reach each cluster's API server. Default: the URL in the kubeconfig.",
    )


class Placement(Model):
    """Controls which Kubernetes nodes the pods can run on."""

    node_selector: dict[str, str] = Field({}, description="Labels that a Kubernetes node must have.")
    tolerations: tuple[Toleration, ...] = Field((), description="Taints that the pods tolerate.", max_length=50)


class Probe(Model):
    """Settings for the reachability checks."""

    timeout: Annotated[float, Field(gt=0, le=300)] = Field(5.0, description="Timeout for each check, in seconds.")
    retry: Annotated[float, Field(ge=0, le=3600)] = Field(
        60.0, description="How long to retry failed checks after a deployment, in seconds."
    )
    pods: bool = Field(
        True,
        description="Whether to also run the checks from a short-lived pod in each cluster during `check` and at the end of a deployment, "
        "and to test the pull of a new image with one.",
    )
    admission: bool = Field(
        True,
        description="Whether to check each cluster's policies, quotas, Kubernetes nodes, storage and load balancer before the "
        "first change. Turn it off if a policy rejects the dry run but would admit the real pods.",
    )
    image: Text = Field(
        "ghcr.io/hyperledger/bevel-alpine:latest",
        description="Image for the probe pod and for copying volumes. BusyBox, curl and openssl are enough for both. "
        "Default: an image that the ledger's Jobs also use.",
    )


def _check_field_path(text: str) -> str:
    if not _FIELD_PATH.fullmatch(text):
        raise ValueError("must be a path from the top of the object, such as `spec.replicas` or `metadata.labels.team`")
    return text


class IgnoredField(Model):
    """A field of a Kubernetes object that keeps its live value. In `name`, `namespace` and `field`, `*` matches any text."""

    kind: Annotated[str, Field(pattern=r"^[A-Z][A-Za-z0-9]*$", max_length=63)] = Field(
        description="Kind of the object, such as `StatefulSet`."
    )
    name: _NamePattern = Field("*", description="Name of the object.")
    namespace: _NamePattern = Field("*", description="Namespace of the object.")
    field: Annotated[str, Field(max_length=400), AfterValidator(_check_field_path)] = Field(
        description="Path of the field, as `plan --diff` shows it, such as `spec.template.spec.containers[*].resources`. "
        "It includes the fields below it."
    )


def _check_range(text: str) -> str:
    try:
        addresses = ipaddress.ip_network(text, strict=False)
    except ValueError:
        raise ValueError("must be a range of IP addresses, such as 203.0.113.0/24") from None
    if text != str(addresses):  # Kubernetes and cloud providers interpret non-canonical forms differently
        raise ValueError(f"must be written as {addresses}")
    return text


Access = Literal["members", "closing", "public"]


class Exposure(Model):
    """Restrictions on who can reach the network through its gateways."""

    source_ranges: tuple[Annotated[str, AfterValidator(_check_range)], ...] = Field(
        (),
        description=(
            "IP ranges (CIDR) from which the load balancers accept connections. Include your applications, this machine, and "
            "each cluster's pod range and egress addresses. Node addresses change, so prefer a NAT with reserved addresses. "
            "Default: all addresses."
        ),
        max_length=100,
    )
    rpc: Literal["public", "token", "none"] = Field(
        "public",
        description=(
            "Besu and GoQuorum: who can use JSON-RPC through the gateways to read and send transactions. `public`: anyone, without TLS. "
            "`token`: clients with a token, over TLS. `none`: only pods in the network's namespaces and in `pods.client_namespaces`. "
            "Default: `token`, or `public` with `access: public`. A running network keeps its restriction."
        ),
    )
    rpc_token: SecretRef | None = Field(
        None, description="The token for `rpc: token`. Default: each organization gets a random token."
    )


class Monitoring(Model):
    """The objects that bevel-tui creates so that Prometheus can discover the ledger nodes."""

    labels: dict[Text, Text] = Field(
        {}, description="Labels for the ServiceMonitors and rules. Prometheus uses these labels to select the objects."
    )


class Organization(Model):
    """A member of the network. Each organization runs in one namespace in one cluster. The first organization is the network's founder."""

    name: Annotated[str, Field(pattern=r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$", max_length=30)] = Field(
        description="Name of the organization."
    )
    cluster: Name = Field(description="Cluster that the organization runs in.")
    namespace: Name | None = Field(
        None,
        description="Namespace that the organization runs in. By default, the name follows Bevel's convention, for example supplychain-bes.",
    )
    domain: DnsName | None = Field(
        None,
        description="DNS suffix for the organization's hostnames. Default: its cluster's domain.",
    )
    managed: bool = Field(
        True,
        description="Set to `false` if the organization's owner deploys the organization with their own credentials.",
    )
    signing_key: PublicKey | None = Field(
        None, description="Public key that signs the organization's bundles. `bevel-tui handoff key` creates it."
    )
    state: Literal["new", "existing"] = Field(
        "new",
        description="Set to `existing` if the organization was deployed with Bevel's playbooks, Flux or Helm. Its releases keep their values; "
        "an upgrade changes only the values that differ in the preset.",
    )
    release_names: dict[Name, Name] = Field(
        {},
        description="Names of existing Helm releases, as a map from bevel-tui's release name to the name in the cluster.",
    )
    release_ports: dict[Name, _Port] = Field(
        {},
        description="Gateway p2p ports for existing nodes, as a map from the release name in the cluster to its port.",
    )
    subject: Subject | None = Field(None, description="X.509 subject of the organization's certificates.")
    exposure: Literal["closed", "open"] | None = Field(
        None,
        description="`closed`: passwords are random, and the gateway exposes no administration APIs. `open`: the defaults of "
        "Bevel's charts, which are insecure. Default: a new organization is closed, and a running one is unchanged "
        "until you run `bevel-tui close`. A closed organization cannot be opened.",
    )

    @property
    def is_closed(self) -> bool:
        """Whether the organization is deployed with secure settings instead of Bevel's insecure defaults.

        This depends on `exposure`, which `plan.build` fills in for an organization that is already running.
        """
        return self.exposure != "open" and self.state == "new"

    def nodes(self, field: str, roles: type[_Roles]) -> _Roles:
        """Return the organization's node settings for the platform in `field`, or the defaults if there are none."""
        configured_roles: _Roles | None = getattr(self, field)
        return configured_roles if configured_roles is not None else roles()


@dataclass(frozen=True, slots=True)
class _EarlierSettings:
    """Holds `Network.earlier_settings`, and excludes them from comparisons.

    This way, a bundled preset still compares equal to a user's copy of the same file.
    """

    platform: PlatformSettings | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class _Resolution:
    """Holds `Network.has_resolved_access`, and excludes it from comparisons."""

    has_access: bool = field(default=False, compare=False)


class Network(Model):
    """A network and the clusters that it runs on. A preset contains one such document."""

    api_version: Literal["bevel-tui/v1"] = Field(alias="apiVersion", description="Version of the preset format.")
    kind: Literal["Network"] = Field(description="Document type.")
    name: Annotated[str, Field(pattern=r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$", max_length=40)] = Field(
        description="Name of the network. It is used in the labels of Kubernetes objects."
    )
    defaults: Defaults | None = Field(
        None,
        description="`2026`: maintained versions, hardened pods and production-ready volumes. `2024`: the versions, pods and "
        "volumes of Bevel's charts. Default: a new network gets `2026`, a running one keeps its current value, and `export` uses `2024`.",
    )
    access: Access | None = Field(
        None,
        description="Who can read and write the ledger. `members`: only its members. `public`: anyone who reaches it. "
        "`closing`: also anyone, but the token already works, so that your applications can move to it. "
        "Default: a new network gets `members`, and a running one keeps its current value.",
    )
    platform: PlatformSettings = Field(description="The ledger platform (`type`) and its settings.")
    gateway: Gateway = Field(description="The gateway in each cluster. It receives all external connections.")
    clusters: Annotated[tuple[Cluster, ...], Field(min_length=1, max_length=50)] = Field(
        description="The Kubernetes clusters."
    )
    organizations: tuple[Organization, ...] = Field(
        description="The organizations of the network. The first one is the founder."
    )
    consortium: Consortium | None = Field(None, description="Settings for organizations with their own operators.")
    dns: Dns = Field(Dns(), description="How the DNS records for the clusters' domains are created.")
    exposure: Exposure = Field(
        Exposure(), description="Restrictions on who can reach the network through its gateways."
    )
    charts: Charts = Field(Charts(), description="Sources of the Helm charts.")
    registry: Registry | None = Field(None, description="A private image registry.")
    vault: Vault | None = Field(
        None,
        description="HashiCorp Vault settings. If you do not use Vault, keys are stored only in Kubernetes Secrets.",
    )
    placement: Placement = Field(Placement(), description="Controls which Kubernetes nodes the pods can run on.")
    pods: Pods = Field(Pods(), description="Images, sizes, labels and scheduling of all pods.")
    probe: Probe = Field(Probe(), description="Settings for the reachability checks.")
    monitoring: Monitoring | None = Field(
        None,
        description="Exposes ledger node metrics to a Prometheus instance that runs in the clusters. Disabled by default.",
    )
    ignore_drift: Annotated[tuple[IgnoredField, ...], Field(max_length=200)] = Field(
        (), description="Fields of Kubernetes objects that you change yourself. `deploy` keeps their live values."
    )

    model_config = ConfigDict(extra="forbid", frozen=True, populate_by_name=True)

    #: the `defaults` that the ledger was created with, if they differ from the current value
    _founding_defaults: Defaults | None = PrivateAttr(None)
    _earlier: _EarlierSettings = PrivateAttr(_EarlierSettings())
    _resolution: _Resolution = PrivateAttr(_Resolution())

    @model_validator(mode="before")
    @classmethod
    def _replace_auto(cls, data: object) -> object:
        """Replace the domain ``auto`` with a placeholder that is at least as long as the eventual domain."""
        if not isinstance(data, Mapping) or not isinstance(data.get("clusters"), list | tuple):
            return data
        dns = data.get("dns")
        service = dns.get("service") if isinstance(dns, Mapping) else getattr(dns, "service", None)
        suffix = service if isinstance(service, str) else address_names.DEFAULT_SERVICE
        clusters = tuple(
            {**cluster, "domain": address_names.make_placeholder(number, suffix)}
            if isinstance(cluster, Mapping) and cluster.get("domain") == address_names.AUTO
            else cluster
            for number, cluster in enumerate(data["clusters"], start=1)
        )
        return {**data, "clusters": clusters}

    @property
    def probe_image(self) -> str:
        """The image for bevel-tui's own short-lived pods."""
        if self.probe.image != Probe.model_fields["image"].default:
            return self.probe.image
        return self.platform.choose_probe_image(self) or self.probe.image

    @property
    def has_exchange(self) -> bool:
        """Whether deployments deliver their bundles themselves."""
        return self.consortium is not None and self.consortium.exchange is not None

    @property
    def has_current_defaults(self) -> bool:
        """Whether the network uses hardened pods and maintained images.

        `plan.build` sets `defaults` if the preset omits it.
        """
        return self.defaults == CURRENT_DEFAULTS

    @property
    def founded_with_current_defaults(self) -> bool:
        """Like `has_current_defaults`, but for settings that are fixed at creation, such as a claim's StorageClass."""
        return (self._founding_defaults or self.defaults) == CURRENT_DEFAULTS

    def founded_with(self, defaults: Defaults) -> Self:
        """Return a copy that records the defaults that the ledger was created with."""
        network = self.model_copy()
        network._founding_defaults = None if defaults == self.defaults else defaults
        return network

    @property
    def earlier_settings(self) -> PlatformSettings | None:
        """The `platform` section that a bundled preset had in earlier versions of bevel-tui, or None for other presets."""
        return self._earlier.platform

    def with_earlier_settings(self, settings: PlatformSettings | None) -> Self:
        """Return a copy with `earlier_settings` set to `settings`."""
        network = self.model_copy()
        network._earlier = _EarlierSettings(settings)
        return network

    @property
    def has_resolved_access(self) -> bool:
        """Whether `access` and the restrictions are final, so that a default value means "off" instead of "omitted"."""
        return self._resolution.has_access

    def with_resolved_access(self) -> Self:
        """Return a copy for which `has_resolved_access` is true."""
        network = self.model_copy()
        network._resolution = _Resolution(has_access=True)
        return network

    def cluster(self, name: str) -> Cluster:
        """Return the cluster with the given name. Raise KeyError if there is none."""
        for cluster in self.clusters:
            if cluster.name == name:
                return cluster
        raise KeyError(name)

    def pod_settings(self, cluster: str, role: Role) -> RoleSettings:
        """Return the preset's merged pod settings for a role in a cluster.

        Values from the network's `placement` and `registry` sections have the lowest precedence.
        """
        local = self.cluster(cluster).pods
        overrides = {
            "node_selector": self.placement.node_selector,
            "tolerations": self.placement.tolerations or None,
            "pull_secret": self.registry.pull_secret if self.registry else None,
        }
        general = PodSettings().model_copy(update=overrides)
        return combine_settings(general, self.pods, local, self.pods.roles.get(role), local.roles.get(role))

    def dns_mode(self, cluster: Cluster) -> DnsMode:
        """Return the cluster's DNS mode, falling back to the network's.

        The mode is ``skip`` if the domain embeds the gateway's address, because such names need no records.
        """
        if self.has_address_names(cluster):
            return "skip"
        return cluster.dns or self.dns.mode

    @property
    def has_undecided_domains(self) -> bool:
        """Whether any cluster has an ``auto`` domain that is still waiting for its gateway's address."""
        return any(address_names.is_placeholder(cluster.domain) for cluster in self.clusters)

    def has_address_names(self, cluster: Cluster) -> bool:
        """Return whether the cluster's domain embeds its gateway's address, or will do so (``auto``)."""
        domain = cluster.domain
        return address_names.is_placeholder(domain) or address_names.read_address(domain, self.dns.service) is not None
