"""Keys of network.yaml that bevel-tui ignores, with the reason. Other unread keys are reported as unknown."""

from __future__ import annotations

from typing import Any

from bevel_tui.platforms.common.network_yaml.bevel_yaml_reasons import CHART, DERIVED, HANDED_OVER, PORTS
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.preset_problem import YamlPath

_GIT = "bevel-tui installs Bevel's charts itself, without a Git repository or Flux"
_CLOUD = "bevel-tui connects to clusters through the kubeconfig only; it does not need or store provider credentials"
_ANSIBLE = "only affects Bevel's playbooks"

#: end of a path (* for list positions) -> reason; the longest match applies
_SHARED: dict[tuple[str, ...], str] = {
    ("gitops",): _GIT,
    ("aws",): _CLOUD,
    ("azure",): _CLOUD,
    ("gcp",): _CLOUD,
    ("minikube",): _CLOUD,
    ("region",): _ANSIBLE,
    ("env", "type"): "bevel-tui names secrets and objects after the network and the organization",
    ("retry_count",): "bevel-tui watches objects instead of retrying; --timeout sets a time limit for the whole run",
    ("external_dns",): "without a gateway, there are no names to publish",
    ("proxy_namespace",): "the gateway namespace is fixed; for an existing gateway, set clusters[].existing_gateway",
    ("loadBalancerSourceRanges",): "clusters[].gateway_annotations controls who can reach the load balancer",
    ("labels",): "Bevel's playbooks read labels only in network.env",
    ("labels", "service"): "`pods.labels` applies to pods and their workloads, not to Services",
    ("labels", "pvc"): "`pods.labels` applies to pods and their workloads, not to claims",
    ("annotations",): "the playbooks of Bevel v1.3.0 ignore annotations; to annotate pods, set `pods.annotations`",
    ("private_registry",): "to pull a chaincode's image with a login, set `pods.roles.chaincode.pull_secret`",
    ("frontend",): "Bevel's sample application is not part of the network",
    ("prometheus",): "no Prometheus is installed; to use the one in your clusters, set `monitoring`",
    ("metrics",): "to offer the nodes' metrics to the Prometheus in your clusters, set `monitoring`",
    ("upgrade",): _ANSIBLE,
    ("crypto_only",): _ANSIBLE,
    ("org_status",): "a preset describes a new network",
    ("status",): "a preset describes a new network",
    ("cactus_connector",): "Cacti connectors are not deployed",
    ("float",): "no firewall component is deployed",
    ("bridge",): "no firewall component is deployed",
    ("hsm",): "Bevel's charts store keys in Vault or in Secrets, not in a hardware security module",
    ("replicas",): "Bevel's charts determine how many pods a component has",
    ("issuer",): "bevel-tui and Bevel's charts create self-signed certificates for the gateways",
    ("unit",): "only the subject is used",
    ("country",): "only the subject is used",
    ("state",): "only the subject is used",
    ("location",): "only the subject is used",
    ("type",): "is derived from the other settings of the organization or node",
    ("rpc",): PORTS,
    ("ws",): PORTS,
    ("db",): PORTS,
    ("grpc",): PORTS,
    ("p2p",): PORTS,
    ("ports",): PORTS,
    ("port",): PORTS,
    ("raft",): PORTS,
    ("api",): PORTS,
    ("server",): PORTS,
    ("node",): PORTS,
    ("targetPort",): PORTS,
    ("client",): PORTS,
    ("restserver",): "Bevel's sample application is not part of the network",
    ("expressapi",): "Bevel's sample application is not part of the network",
    ("springboot",): "Bevel's sample application is not part of the network",
    ("config", "subject"): "the subject of Bevel's own root CA",
    ("config", "genesis"): HANDED_OVER,
    ("bootnodes",): HANDED_OVER,
    ("genesis",): HANDED_OVER,
    ("permissioning",): "disabled, as it is in a preset",
    ("uri",): DERIVED,
    ("ca_data", "url"): DERIVED,
    ("certificate",): "certificates are read from the clusters",
    ("tls",): "is derived from the gateway",
    ("version",): "all organizations use the network's version",
    ("emailAddress",): CHART,
    ("subject",): "nodes use their organization's subject",
    ("external_url_suffix",): "without a gateway, no name resolves to the cluster",
}

#: components and marks that users miss in the network, if the file asks for them
_MISSED = frozenset(
    {
        "acls",
        "configpath",
        "crlissuer_subject",
        "db_subject",
        "private_registry",
        "pvc",
        "service",
        "subordinate_ca_subject",
        "annotations",
        "bridge",
        "cactus_connector",
        "firewall",
        "float",
        "frontend",
        "hsm",
        "issuer",
        "labels",
        "metrics",
        "prometheus",
    }
)
#: the same for keys whose name also occurs in places where it asks for nothing new
_MISSED_BELOW = frozenset({("chaincodes", "tls")})
_OFF = ("", "default", "disabled", "false", "no", "none", "off")

_OF_PLATFORMS = [record.bevel_yaml() for record in PLATFORMS.values() if "bevel_yaml" in record.modules]
#: the same with the keys of platforms
REASONS = _SHARED | {path: why for one in _OF_PLATFORMS for path, why in one.ignored.items()}
#: all keys that a reader or the table above knows; comments are compared with them
KEYS = frozenset(part for path in REASONS for part in path).union(*(one.keys for one in _OF_PLATFORMS)) | {
    "name", "network", "organizations", "organization", "services", "peers", "docker", "url", "username",
    "password", "vault", "root_token", "secret_path", "proxy", "env", "ambassadorPorts", "portRange", "from", "to",
    "config", "k8s", "context", "config_file", "cloud_provider",
}  # fmt: skip


def is_missed(path: YamlPath, value: Any) -> bool:
    """Whether an ignored key asks for something that the network then lacks. `value` is plain data."""
    names = tuple(part for part in path if isinstance(part, str))
    return (path[-1] in _MISSED or names[-2:] in _MISSED_BELOW) and _is_asked_for(value)


def _is_asked_for(value: Any) -> bool:
    if isinstance(value, dict):
        return _is_asked_for(value["enabled"]) if "enabled" in value else any(map(_is_asked_for, value.values()))
    if isinstance(value, tuple):
        return any(map(_is_asked_for, value))
    return value is not None and str(value).lower() not in _OFF


def find_reason(path: YamlPath) -> str | None:
    """The reason for ignoring a key. None if the key is unknown."""
    names = tuple(str(part) for part in path if isinstance(part, str))
    for size in (2, 1):
        explanation = REASONS.get(names[-size:])
        if explanation and len(names) >= size:
            return explanation
    return None
