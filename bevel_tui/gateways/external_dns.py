"""Install external-dns from its own chart alongside a gateway, if the preset requests it, to manage one domain.

Each cluster's controller has its own owner ID, because controllers with a shared ID would delete each other's records.
Source: github.com/kubernetes-sigs/external-dns, tag external-dns-helm-chart-1.21.1 (``charts/external-dns``).
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.charts.pod_behaviour import ChartBehaviour, ServedPort, describe_pods, server_container
from bevel_tui.gateways.chart_versions import EXTERNAL_DNS_CHART
from bevel_tui.gateways.common import exposed_endpoints, finish_step, namespace_step, release_step
from bevel_tui.gateways.manifest_builders import add_placement, cluster_role
from bevel_tui.network.model import Cluster, ExternalDns, Network
from bevel_tui.platforms.common.manifest_builders import (
    cluster_role_binding,
    container,
    deployment,
    from_secret,
    pod,
    rule,
    secret_env,
    service,
    service_account,
)
from bevel_tui.platforms.common.shared_chart_values import placement_values
from bevel_tui.platforms.common.step_ids import external_dns_id
from bevel_tui.records.gateways.external_dns_annotations import CREDENTIAL_KEYS
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import Endpoint, ReleaseStep, Step

NAMESPACE = RELEASE = NAME = "external-dns"

#: provider -> environment variable for its credentials
_VARIABLES = {"digitalocean": "DO_TOKEN", "cloudflare": "CF_API_TOKEN", "rfc2136": "EXTERNAL_DNS_RFC2136_TSIG_SECRET"}
#: Replaces the asterisk in the names of the registry's TXT records. Many providers reject ``a-*``, where the asterisk
#: is not a separate label (kubernetes-sigs/external-dns, issues 2922 for Azure and 3028 for PowerDNS).
WILDCARD = "--txt-wildcard-replacement=wildcard"
#: Without this flag, external-dns does not read the zone (provider/rfc2136/rfc2136.go, ``List``), so it would never
#: find a record's owner. It would rewrite all records on every sync and never remove any.
TRANSFER = "--rfc2136-tsig-axfr"
#: The flag defaults to port 0, where no name server listens (pkg/apis/externaldns/types.go).
PORT = "--rfc2136-port=53"
#: The AWS SDK requires a region even though Route 53 is global, and only a pod identity supplies one.
_ROUTE53_REGION = "us-east-1"

#: provider -> (path where the Secret is mounted, environment variable for the path of a file in it)
_MOUNTS: dict[str, tuple[str, str | None]] = {
    "aws": ("/.aws", "AWS_SHARED_CREDENTIALS_FILE"),
    "azure": ("/etc/kubernetes", None),
    "google": ("/etc/google", "GOOGLE_APPLICATION_CREDENTIALS"),
}

behaviours: dict[str, ChartBehaviour] = {
    EXTERNAL_DNS_CHART.name: describe_pods(
        EXTERNAL_DNS_CHART.version,
        server_container(NAME, r"external-dns", 1.0, ServedPort(7979, "http"), kind="Deployment"),
    )
}


def find_settings(network: Network, cluster: Cluster) -> ExternalDns | None:
    """Return the preset's external-dns settings for a cluster, or None if it should not be installed there."""
    if network.gateway.type == "none" or network.dns_mode(cluster) != "external-dns":
        return None
    return network.dns.external_dns


def steps(network: Network, cluster: Cluster, endpoints: Sequence[Endpoint]) -> tuple[Step, ...]:
    """Return the namespace and release steps, or none if external-dns is not requested or no endpoints are exposed."""
    settings = find_settings(network, cluster)
    if settings is None or not exposed_endpoints(endpoints):
        return ()
    namespace = namespace_step(network, cluster, NAMESPACE)
    values = _build_values(network, cluster, settings)
    release = release_step(namespace, external_dns_id(cluster.name), RELEASE, EXTERNAL_DNS_CHART, values)
    return (namespace, finish_step(release, manifests(release), behaviours[EXTERNAL_DNS_CHART.name]))


def format_owner_id(network: Network, cluster: Cluster, settings: ExternalDns) -> str:
    """Return the ID with which a cluster's external-dns marks its records."""
    return f"{settings.owner or network.name}-{cluster.name}"


def _build_values(network: Network, cluster: Cluster, settings: ExternalDns) -> dict[str, object]:
    domain = str(cluster.domain)
    return {
        "fullnameOverride": NAME,
        "provider": {"name": settings.provider},
        "sources": ["service"],
        "policy": settings.policy,
        "registry": "txt",
        "txtOwnerId": format_owner_id(network, cluster, settings),
        "domainFilters": [settings.zone or domain],
        # Reconcile as soon as a Service changes rather than once a minute, because the DNS step and `destroy` wait for
        # the records.
        "triggerLoopOnEvent": True,
        "extraArgs": [*_list_required_flags(settings, network.dns.ttl), *settings.args],
        **_build_credential_values(settings),
        **placement_values(network),
    }


def _list_required_flags(settings: ExternalDns, ttl: int) -> list[str]:
    """Return the flags that external-dns needs for the wildcard record.

    Flags that the preset already sets are omitted, because a flag cannot be given twice. The rfc2136 provider also
    needs a minimum TTL, because its default of 0 disables caching. Other providers have their own defaults.
    """
    preset_flags = {arg.partition("=")[0].removeprefix("--").removeprefix("no-") for arg in settings.args}
    required_flags = [WILDCARD]
    if settings.provider == "rfc2136":
        required_flags += [TRANSFER, f"--rfc2136-min-ttl={ttl}s", PORT]
    return [arg for arg in required_flags if arg.partition("=")[0].removeprefix("--") not in preset_flags]


def _build_credential_values(settings: ExternalDns) -> dict[str, object]:
    """Return the values that pass the Secret's credentials as environment variables or files.

    Without a Secret, the provider uses the pod's identity (IRSA, workload identity).
    """
    if settings.credentials is None:
        return {}
    key = CREDENTIAL_KEYS[settings.provider]
    if settings.provider in _VARIABLES:
        return {"env": [secret_env(_VARIABLES[settings.provider], settings.credentials, key)]}
    path, variable = _MOUNTS[settings.provider]
    environment = [{"name": variable, "value": f"{path}/{key}"}] if variable else []
    if settings.provider == "aws":
        environment.append({"name": "AWS_DEFAULT_REGION", "value": _ROUTE53_REGION})
    return {
        **({"env": environment} if environment else {}),
        "extraVolumes": [from_secret("credentials", settings.credentials)],
        "extraVolumeMounts": [{"name": "credentials", "mountPath": path, "readOnly": True}],
    }


# ---------------------------------------------------------------- manifests


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the chart's simplified objects [external-dns-1.21.1/templates]. Raises KeyError for any other chart."""
    if step.chart != EXTERNAL_DNS_CHART.name:
        raise KeyError(step.chart)
    values = step.values
    namespace = str(step.namespace)
    labels = {"app.kubernetes.io/name": NAME, "app.kubernetes.io/instance": step.release}
    metrics = service(NAME, namespace, selector=labels, ports=[("http", 7979)])
    metrics["metadata"]["labels"] = dict(labels)
    metrics["spec"]["ports"][0]["targetPort"] = "http"
    return (
        service_account(NAME, namespace),
        cluster_role(
            NAME,
            [
                rule([""], ["nodes"], "list", "watch"),
                rule([""], ["pods"], "get", "watch", "list"),
                rule([""], ["services"], "get", "watch", "list"),
                rule(["discovery.k8s.io"], ["endpointslices"], "get", "watch", "list"),
            ],
        ),
        cluster_role_binding(f"{NAME}-viewer", role=NAME, account=NAME, namespace=namespace),
        metrics,
        deployment(NAME, namespace, add_placement(_build_pod(labels, step), values)),
    )


def _build_pod(labels: dict[str, str], step: ReleaseStep) -> MutableObject:
    values = step.values
    controller = container(
        NAME,
        "registry.k8s.io/external-dns/external-dns:v0.21.0",
        env=values.get("env", ()),
        ports={"http": 7979},
        mounts={mount["name"]: mount["mountPath"] for mount in values.get("extraVolumeMounts", ())},
    )
    controller["args"] = [
        *(["--events"] if values["triggerLoopOnEvent"] else []),
        *(f"--source={source}" for source in values["sources"]),
        f"--policy={values['policy']}",
        f"--registry={values['registry']}",
        f"--txt-owner-id={values['txtOwnerId']}",
        *(f"--domain-filter={domain}" for domain in values["domainFilters"]),
        f"--provider={values['provider']['name']}",
        *values["extraArgs"],
    ]
    controller["readinessProbe"] = {"httpGet": {"path": "/healthz", "port": "http"}, "initialDelaySeconds": 5}
    return pod(labels, NAME, [controller], volumes=values.get("extraVolumes", ()))
