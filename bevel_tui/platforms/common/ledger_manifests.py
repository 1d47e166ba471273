"""Build the objects that several ledgers' charts have in common: Jobs, Vault access for their scripts, and routes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.records.objects import MutableObject

ALPINE_EXT = "ghcr.io/hyperledger/bevel-alpine-ext:latest"
HOOKS_IMAGE = "ghcr.io/hyperledger/bevel-k8s-hooks:qgt-0.2.12"
PACKAGES_MOUNT = {"package-manager": "/scripts/package-manager.sh#package-manager.sh"}
VAULT_MOUNT = {"scripts-volume": "/scripts/bevel-vault.sh#bevel-vault.sh"}

HookPhase = Literal["pre-install", "pre-delete"]


def build_job(
    chart: Chart,
    name: str,
    labels: Mapping[str, str],
    container: MutableObject,
    *,
    backoff: int = 3,
    hook: HookPhase | None = None,
    init: Sequence[MutableObject] = (),
    volumes: Sequence[MutableObject] = (),
    restart: str | None = None,
    pull_secret: str | None = None,
) -> MutableObject:
    """Build a single-container Job that uses the namespace's ServiceAccount.

    If `hook` is set, Helm runs it in that phase.
    """
    pod = manifest_builders.pod(
        labels, chart.account, [container], init=init, volumes=volumes, restart=restart, pull_secret=pull_secret
    )
    job = manifest_builders.job(name, chart.namespace, pod, backoff=backoff)
    if hook == "pre-delete":
        return manifest_builders.hook(job, hook, delete="hook-succeeded")
    return job if hook is None else manifest_builders.hook(job, hook)


def build_certificate_job(
    chart: Chart, name: str, container: MutableObject, init: Sequence[MutableObject]
) -> MutableObject:
    """Build the certificate Job of a subchart with the alias ``tls``."""
    labels = {"app": name, "app.kubernetes.io/name": name, "app.kubernetes.io/instance": chart.release}
    volumes = [manifest_builders.empty("certificates"), shared_charts.scripts_volume()]
    pull_secret = chart.value("tls.image.pullSecret")
    return build_job(chart, name, labels, container, backoff=6, init=init, volumes=volumes, pull_secret=pull_secret)


def list_vault_variables(chart: Chart) -> list[MutableObject]:
    """Return the environment variables for scripts that use Vault, or an empty list if Vault is not used."""
    return manifest_builders.env(chart.vault_env) if chart.hashicorp else []


def list_vault_volumes(chart: Chart) -> list[MutableObject]:
    """Return the volume that holds the Vault script, or an empty list if Vault is not used."""
    return [shared_charts.scripts_volume()] if chart.hashicorp else []


def mount_scripts(chart: Chart) -> dict[str, str]:
    """Return the mounts for the package installation script and, if Vault is used, the Vault script."""
    return {**PACKAGES_MOUNT, **VAULT_MOUNT} if chart.hashicorp else PACKAGES_MOUNT


def build_selector(chart: Chart, part_of: str) -> dict[str, str]:
    """Return the labels that a Service uses to select a release's pods."""
    return {
        "app.kubernetes.io/part-of": part_of,
        "app.kubernetes.io/namespace": chart.namespace,
        "app.kubernetes.io/release": chart.release,
    }


def build_host(chart: Chart, name: str, hostname: str, secret: str, *, insecure: str = "Reject") -> MutableObject:
    """Build a Host with its own certificate. `insecure` is the action for plain HTTP requests."""
    spec = {
        "hostname": hostname,
        "acmeProvider": {"authority": "none"},
        "requestPolicy": {"insecure": {"action": insecure}},
        "tlsSecret": {"name": secret, "namespace": chart.namespace},
    }
    return manifest_builders.ambassador("Host", name, chart.namespace, spec)


def build_tls_context(chart: Chart, name: str, hostname: str, secret: str) -> MutableObject:
    """Build a TLSContext with the client certificate for a Mapping's backend."""
    spec = {
        "hosts": [hostname],
        "secret": f"{secret}.{chart.namespace}",
        "secret_namespacing": True,
        "min_tls_version": "v1.2",
    }
    return manifest_builders.ambassador("TLSContext", name, chart.namespace, spec)


def build_tcp_route(chart: Chart, listener: str, mapping: str, port: int, service: str) -> list[MutableObject]:
    """Build a Listener and a TCPMapping, with the given names, that forward a gateway port to `service`."""
    return [
        manifest_builders.tcp_listener(listener, chart.namespace, port),
        manifest_builders.ambassador("TCPMapping", mapping, chart.namespace, {"port": port, "service": service}),
    ]
