"""The parts of a network.yaml that all platforms have: environment, images, Vault, clusters."""

from __future__ import annotations

import ipaddress
import re
from typing import Any
from urllib.parse import urlsplit

from bevel_tui.platforms.common.network_yaml.bevel_yaml import PLACEHOLDER, ImportedPlatform, YamlReading, YamlValue
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.pods import MIRROR_PATTERN
from bevel_tui.records.preset_problem import printable
from bevel_tui.records.text import spelling_suggestions
from bevel_tui.records.text.shell import quoted

#: placeholder for a missing Vault URL; the name can never resolve (RFC 6761)
NO_VAULT = "https://vault.invalid:8200"
DEFAULT_PORTS = "15010-15050"
#: node ports that Indy's stewards get without a gateway
NODE_PORTS = "30010-30050"
PROVIDERS = ("aws", "aws-baremetal", "azure", "gcp", "minikube")
DOCKER_HUB = "docker.io"
#: other names of Docker Hub
_HUB_NAMES = ("hub.docker.com", "index.docker.io", "registry.hub.docker.com", "registry-1.docker.io")
_REGISTRY = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9._]*[A-Za-z0-9])?(:[0-9]{1,5})?")
#: annotation from which Kubernetes takes a Service's loadBalancerSourceRanges
SOURCE_RANGES = "service.beta.kubernetes.io/load-balancer-source-ranges"
#: mount point of the user's folder in the container that runs the playbooks, according to Bevel's guides
_BUILD_CONTAINER = re.compile(r"/home/(bevel|blockchain-automation-framework)(/|$)")

_NAME = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
_HOST = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?")
_LOCAL = ".svc.cluster.local"


def read_gateway(reading: YamlReading) -> dict[str, Any]:
    """The preset's `read_gateway`, from network.env."""
    env = reading.network.get("env")
    proxy = env.text("proxy", "none")
    if proxy == "ambassador":
        env.get("proxy").note(
            "changed",
            "Bevel installs Ambassador Edge Stack, which needs a licence; the preset installs Emissary-ingress, "
            "which reads the same objects (to change this, set gateway.edition)",
        )
    settings = {"type": proxy}
    ports = _read_port_range(reading, env)
    if ports != DEFAULT_PORTS:
        settings["p2p_ports"] = ports
    return settings


def read_single_ports(ports_node: YamlValue) -> list[int]:
    """The ports below `ports`: a list, one number, or numbers with commas between them, as in Bevel before 1.0."""
    node = ports_node.get("ports")
    values = node.data if isinstance(node.data, tuple) else re.split(r"[,\s]+", str(node.data or ""))
    node.whole()
    return [int(value) for value in map(str, values) if re.fullmatch(r"[0-9]{1,5}", value)]


def _read_port_range(reading: YamlReading, env: YamlValue) -> str:
    ports_node = env.get("ambassadorPorts")
    node_ports = PLATFORMS[reading.network.text("type")].nodes_by_address and reading.gateway == "none"
    low, high = ports_node.get("portRange").number("from"), ports_node.get("portRange").number("to")
    single = read_single_ports(ports_node)
    ports = f"{low}-{high}" if low is not None and high is not None else ""
    if single:
        all_ports = sorted({*single, *(range(low, high + 1) if low is not None and high is not None else ())})
        ports = f"{all_ports[0]}-{all_ports[-1]}"
        if all_ports != list(range(all_ports[0], all_ports[-1] + 1)):
            ports_node.note("changed", f"a preset has only one port range: {ports}")
    if node_ports:
        inside = ports and int(ports.split("-")[0]) >= 30000 and int(ports.split("-")[1]) <= 32767
        if not inside:
            env.get("proxy").note(
                "changed",
                f"without a gateway, stewards use node ports (30000-32767): the preset assigns {NODE_PORTS}",
            )
            return NODE_PORTS
    return ports or DEFAULT_PORTS


def read_dns(reading: YamlReading) -> dict[str, Any]:
    """The preset's `read_dns`, from network.env.external_dns."""
    env = reading.network.get("env")
    return {"mode": "external-dns"} if env.on("external_dns") and reading.gateway != "none" else {}


def read_registry(reading: YamlReading, own_images: str | None) -> dict[str, Any] | None:
    """The preset's `read_registry`, from network.docker. `own_images`: the registry of the charts' images; None: any."""
    docker = reading.network.get("docker")
    url = docker.text("url")
    if own_images is not None and url not in ("", own_images, own_images.split("/", maxsplit=1)[0]):
        docker.get("url").note(
            "changed",
            f"Bevel's playbooks pull their own images from {printable(url)}; the preset uses the default location "
            f"from Bevel's charts ({own_images}), and uses the credentials below only to pull images",
        )
    username, password = docker.get("username"), docker.get("password")
    if bool(username) != bool(password):
        (username or password).note("doubt", "username and password must both be set; the credentials are not imported")
        return None
    if not username:
        return None
    server = registry_host(url) if url else "ghcr.io"
    if server is None or PLACEHOLDER.search(url):
        docker.whole()
        docker.get("url").note(
            "fill-in",
            f"{spelling_suggestions.format_value(url)} is not a registry, so its credentials are not imported; if "
            "the images require credentials, add `registry` to the preset",
        )
        return None
    if server == DOCKER_HUB and own_images is None:
        docker.get("url").note(
            "changed", f"a name without a host refers to Docker Hub: registry.server is {DOCKER_HUB}"
        )
    username_ref, password_ref = (
        reading.secret(username, "DOCKER_USERNAME"),
        reading.secret(password, "DOCKER_PASSWORD"),
    )
    if username_ref is None or password_ref is None:
        return None
    return {"server": server, "username": username_ref, "password": password_ref}


def find_mirror(reading: YamlReading) -> str | None:
    """The preset's `pods.mirror`: network.docker.url, if it is a private registry with copies of Bevel's images."""
    url = reading.network.get("docker").text("url")
    location = url.rpartition("://")[2].rstrip("/")
    has_own_images = PLATFORMS[reading.network.text("type")].bevel_yaml().own_images is not None
    is_private = registry_host(url) not in (None, DOCKER_HUB, "ghcr.io")
    return (
        location
        if has_own_images and is_private and re.fullmatch(MIRROR_PATTERN, location) and len(location) <= 200
        else None
    )


def read_labels(reading: YamlReading) -> dict[str, Any]:
    """The preset's `pods`, from network.env.labels.deployment."""
    node = reading.network.get("env", "labels", "deployment")
    if not isinstance(node.data, dict):
        if node.data:
            node.note("changed", "is not a mapping of labels, and is not imported")
        node.whole()
        return {}
    labels = {str(key): node.text(key) for key in node.data}
    return {"labels": labels} if labels else {}


def registry_host(url: str) -> str | None:
    """The registry in an image name or URL, by Docker's rule. None if the text contains none.

    The part before the first slash is a host only if it contains a dot or a colon, or is localhost. Otherwise it is
    an organization at Docker Hub. [distribution/reference: splitDockerDomain]
    """
    scheme, _, location = url.rpartition("://")
    first = location.split("/", maxsplit=1)[0]
    if scheme not in ("", "http", "https", "oci") or not _REGISTRY.fullmatch(first):
        return None
    host = first if first == "localhost" or "." in first or ":" in first else DOCKER_HUB
    return DOCKER_HUB if host in _HUB_NAMES else host


def read_vault(reading: YamlReading) -> dict[str, Any] | None:
    """The preset's `read_vault`, from the organizations' entries, which must be equal."""
    entries: list[tuple[str, str, YamlValue]] = []
    token = None
    for organization in reading.organizations:
        node = organization.get("vault")
        url, path = node.text("url"), node.text("secret_path", "secretsv2")
        if reading.options.without_vault:
            node.whole()
            continue
        if not node or not url:
            node.whole()
            continue
        entries.append((url, path, node))
        token = reading.secret(node.get("root_token"), "VAULT_TOKEN") or token
    if reading.options.without_vault or not entries:
        return None
    url, path, first = entries[0]
    for entry in entries[1:]:
        if entry[:2] != (url, path):
            entry[2].note(
                "refused",
                "this organization has a different Vault (or path) from the first organization, but a preset "
                "supports only one: use the same Vault for all organizations, or import with --without-vault to "
                "store keys in Kubernetes Secrets",
            )
    if not _is_url(url):
        first.get("url").note(
            "fill-in", f"is not a URL that pods can reach; the preset uses the placeholder {NO_VAULT} in vault.address"
        )
        url = NO_VAULT
    first.note(
        "changed",
        "Bevel's playbooks keep secrets under <env.type><organization>; bevel-tui keeps them under <network>-<organization>",
    )
    settings: dict[str, Any] = {"address": url, "token": token or {"env": "VAULT_TOKEN"}}
    return settings if path == "secretsv2" else {**settings, "secret_engine": path}


def _is_url(text: str) -> bool:
    try:
        parts = urlsplit(text)
        return parts.scheme in ("http", "https") and bool(_HOST.fullmatch(parts.hostname or "")) and parts.port != 0
    except ValueError:  # a port that is no number
        return False


def read_clusters(reading: YamlReading, part: ImportedPlatform) -> tuple[list[dict[str, Any]], dict[str, str]]:
    """The preset's `read_clusters`, one for each context, and the cluster of each organization."""
    clusters_by_context: dict[tuple[str, str], dict[str, Any]] = {}
    homes: dict[str, str] = {}
    ranges = _source_ranges(reading)
    for organization in reading.organizations:
        name = organization.text("name")
        k8s = organization.get("k8s")
        file, context = k8s.text("config_file"), k8s.text("context")
        context = reading.options.contexts.get(name) or context
        if not context:
            (k8s.get("context") if k8s.data else organization).note(
                "refused",
                f"organization {name} has no kubeconfig context: set k8s.context, or import with --context "
                f"{quoted(name)}=CONTEXT",
            )
        elif PLACEHOLDER.search(context) or context in ("cluster_context", "minikube_context"):
            k8s.get("context").note("fill-in", "looks like a placeholder: use a context from your kubeconfig")
        if file == "cluster_config" or PLACEHOLDER.search(file):
            k8s.get("config_file").note(
                "changed", "looks like a placeholder and is not imported: bevel-tui uses $KUBECONFIG"
            )
            file = ""
        elif _BUILD_CONTAINER.match(file):
            k8s.get("config_file").note(
                "fill-in",
                f"is a path inside Bevel's build container and is not imported: your own kubeconfig must contain context {context}",
            )
            file = ""
        elif file and not reading.options.exists(file):
            k8s.get("config_file").note("fill-in", "this file does not exist: correct clusters[].kubeconfig")
        key = (file, context)
        k8s.get("cluster_id")
        if key not in clusters_by_context:
            clusters_by_context[key] = _build_cluster(reading, organization, file, context, clusters_by_context)
        cluster = clusters_by_context[key]
        homes[name] = cluster["name"]
        _note_differences(cluster, organization)
        _add_address(cluster, organization, part)
    if ranges:
        for cluster in clusters_by_context.values():
            cluster["gateway_annotations"] = {**cluster.get("gateway_annotations", {}), SOURCE_RANGES: ranges}
    return list(clusters_by_context.values()), homes


def _source_ranges(reading: YamlReading) -> str | None:
    """The networks that may reach the load balancers, as in the annotation. None: all."""
    node = reading.network.get("env", "loadBalancerSourceRanges")
    values = node.data if isinstance(node.data, tuple) else (node.data,)
    ranges = [part for item in values if item is not None for part in re.split(r"[,\s]+", str(item)) if part]
    node.whole()
    if not ranges or "0.0.0.0/0" in ranges:
        return None
    try:
        annotation = ",".join(str(ipaddress.ip_network(part, strict=False)) for part in ranges)
    except ValueError:
        node.note(
            "refused", f"{spelling_suggestions.format_value(node.data)} is not an address range such as 203.0.113.0/24"
        )
        return None
    if reading.gateway == "none":
        node.note("changed", "without a gateway, there is no load balancer to restrict access")
        return None
    node.note(
        "changed", f"only {annotation} can reach the gateways: the preset sets this in clusters[].gateway_annotations"
    )
    return annotation


def _build_cluster(
    reading: YamlReading,
    organization: YamlValue,
    file: str,
    context: str,
    earlier_clusters: dict[tuple[str, str], dict[str, Any]],
) -> dict[str, Any]:
    preferred_name = organization.get("k8s").text("cluster_id")
    if not _NAME.fullmatch(preferred_name):
        preferred_name = re.sub(r"[^a-z0-9]+", "-", context.lower()).strip("-")[:40].strip("-") or "cluster"
    used_names = {cluster["name"] for cluster in earlier_clusters.values()}
    name, count = preferred_name, 2
    while name in used_names:
        name, count = f"{preferred_name}-{count}", count + 1
    cluster: dict[str, Any] = {"name": name, "context": context}
    if file:
        cluster["kubeconfig"] = file
    domain = _read_domain(reading, organization)
    if domain:
        cluster["domain"] = domain
    provider = organization.text("cloud_provider", "other")
    if not provider:
        provider = "other"
    elif provider not in ("other", *PROVIDERS):
        organization.get("cloud_provider").note(
            "changed", "is not a provider that Bevel's charts support; the preset uses `other`"
        )
        provider = "other"
    if provider == "minikube" and reading.gateway not in ("none", ""):
        organization.get("cloud_provider").note(
            "doubt", "minikube load balancers do not get an address unless `minikube tunnel` is running"
        )
    if provider != "other":
        cluster["provider"] = provider
    return cluster


def _read_domain(reading: YamlReading, organization: YamlValue) -> str | None:
    suffix = organization.text("external_url_suffix")
    if reading.gateway == "none" and not PLATFORMS[reading.network.text("type")].nodes_by_address:
        if suffix and not suffix.endswith(_LOCAL):
            organization.get("external_url_suffix").note(
                "left-out", "without a gateway, no name resolves to the cluster"
            )
        return None
    return suffix or None


def read_own_domain(reading: YamlReading, cluster: dict[str, Any], organization: YamlValue) -> str | None:
    """The domain of an organization, if it differs from that of its cluster (`organizations[].domain`)."""
    domain = _read_domain(reading, organization)
    return domain if domain != cluster.get("domain") else None


def _note_differences(cluster: dict[str, Any], organization: YamlValue) -> None:
    """Note organizations of one context with different providers, because a preset has one for each cluster."""
    provider = organization.text("cloud_provider")
    if provider and provider != cluster.get("provider", provider if provider not in PROVIDERS else "other"):
        organization.get("cloud_provider").note(
            "doubt",
            f"another organization with the same context specifies {cluster.get('provider', 'other')}, which the preset uses",
        )


def _add_address(cluster: dict[str, Any], organization: YamlValue, part: ImportedPlatform) -> None:
    """The address of a cluster (Indy), and the name under which the load balancer reserves it."""
    node = part.addresses.get(organization.text("name"))
    if node is None:
        return
    if "public_ip" not in cluster:
        cluster["public_ip"] = node.data
    elif cluster["public_ip"] != node.data:
        node.note(
            "changed",
            f"a preset supports only one address per cluster; the stewards use the first address, {cluster['public_ip']}",
        )
    group = organization.get("azure").text("node_resource_group")
    if cluster.get("provider") == "azure" and group:
        prefix = "service.beta.kubernetes.io/azure-load-balancer"
        cluster["gateway_annotations"] = {f"{prefix}-resource-group": group, f"{prefix}-ipv4": node.data}
