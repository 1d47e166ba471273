"""Building blocks shared by the Corda charts: images, patch names, volumes and the certificate subchart."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart, value
from bevel_tui.platforms.common.ledger_manifests import (
    VAULT_MOUNT,
    HookPhase,
    build_certificate_job,
    build_job,
    list_vault_variables,
)
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.records.objects import MutableObject

HOOKS_IMAGE = "ghcr.io/hyperledger/bevel-build:jdk8-stable"

#: patch: without it, the TLS Job's certificates expire after 30 days, and nothing renews them
CERTIFICATE_DAYS = "certificate-days"
#: patch: without it, the network's CAs expire after 1000 days, which stops all nodes
AUTHORITY_DAYS = "authority-days"
#: patch: without it, hook pods have no pull secret and cannot pull from a private registry
HOOK_PULL_SECRET = "hook-pull-secret"  # noqa: S105 - a patch's name
#: patch: without it, Enterprise nodes advertise port 443, where the gateway serves its own certificate
ADVERTISED_PORT = "advertised-p2p-port"
#: patch: the gateway only exposes `PUBLIC_PATHS` of the open-source services, keyed by the suffix of the Service name
NO_ADMIN_ROUTES = "corda-no-admin-routes"
PUBLIC_PATHS = {"doorman": "/certificate", "nms": "/network-map"}
#: patch: an Enterprise node reads its passwords from environment variables
PASSWORD_VARIABLES = "corda-password-variables"  # noqa: S105 - a patch's name

#: Secrets with the additional certificates that the founder's TLS Job creates
DOORMAN_TLS = "doorman-tls-certs"
NMS_TLS = "nms-tls-certs"
OPENSSL = "openssl-conf"


def fullname(chart: Chart) -> str:
    """Return the base name of a release's objects.

    As in _helpers.tpl, the release name is prefixed with the chart name unless it already contains it.
    """
    return untruncated_name(chart.step.chart, chart.release)


def has_tls(chart: Chart) -> bool:
    """Return whether ``tls.enabled`` is set, so that nodes connect to the doorman and network map over TLS.

    The same value makes the chart create the certificates.
    """
    return chart.on("tls.enabled")


def service_certificates(chart: Chart) -> tuple[list[MutableObject], dict[str, str]]:
    """Return the volumes and mounts for the network map and doorman certificates that nodes trust."""
    if not has_tls(chart):
        return [], {}
    volumes = [
        manifest_builders.from_secret("nms-certs", NMS_TLS),
        manifest_builders.from_secret("doorman-certs", DOORMAN_TLS),
    ]
    return volumes, {"nms-certs": "/certs/nms", "doorman-certs": "/certs/doorman"}


def maven(chart: Chart) -> list[MutableObject]:
    """Return the volume with the credentials for downloading CorDapps, if one is configured."""
    name = chart.value("cordApps.mavenSecret")
    return [manifest_builders.from_secret("maven-secrets", name)] if name else []


def list_downloads(chart: Chart, url_path: str) -> list[str]:
    """Return the commands that download the CorDapps.

    `url_path` is the dotted path of the URL within an entry of ``cordApps.jars``.
    """
    jars = chart.value("cordApps.jars", ()) if chart.on("cordApps.getCordApps") else ()
    return [f"curl -u $REPO_USER:$REPO_USER_PASS -O -L {value(jar, url_path)}" for jar in jars]


def make_helper(
    name: str, script: Sequence[str], mounts: Mapping[str, str], env: Sequence[MutableObject] = ()
) -> MutableObject:
    """Build a sidecar or init container that runs a script in Bevel's Alpine image."""
    return manifest_builders.container(name, shared_charts.ALPINE, script=script, env=env, mounts=mounts)


def _make_hook(
    chart: Chart,
    phase: HookPhase,
    container: MutableObject,
    volumes: Sequence[MutableObject] = (),
    app: str | None = None,
) -> MutableObject:
    name = fullname(chart)
    component, backoff = ("certgen", 1) if phase == "pre-install" else ("cleanup", 3)
    labels = manifest_builders.labels(
        chart.release, chart.namespace, name=f"{phase}-hook", component=component, part_of=name, app=app
    )
    secret = chart.pull_secret if HOOK_PULL_SECRET in chart.step.patches else None
    job = f"{name}-{phase}-hook"
    return build_job(chart, job, labels, container, backoff=backoff, hook=phase, volumes=volumes, pull_secret=secret)


def key_job(
    chart: Chart,
    secret: str,
    name: str,
    image: str,
    script: Sequence[str],
    *,
    openssl: bool = False,
    app: str | None = None,
) -> MutableObject:
    """Build the pre-install Job that generates keys and stores them in `secret`.

    If `openssl` is true, the Job mounts the namespace's OpenSSL configuration.
    """
    mounts = {"generated-config": "/home", **VAULT_MOUNT}
    volumes = [{"name": "generated-config", "emptyDir": {}}, shared_charts.scripts_volume()]
    if openssl:
        mounts["openssl-conf"] = "/home/openssl.conf#openssl.conf"
        volumes.append(manifest_builders.from_config_map("openssl-conf", OPENSSL))
    vault = [f"vaultBevelFunc 'readJson' {secret}"] if chart.hashicorp else []
    container = manifest_builders.container(
        name, image, script=[*vault, *script], env=list_vault_variables(chart), mounts=mounts
    )
    return _make_hook(chart, "pre-install", container, volumes, app)


def cleanup_job(chart: Chart, secret: str, flag: str) -> MutableObject:
    """Build the pre-delete Job, which deletes the keys only if the chart value `flag` is set."""
    script = [f"deleteSecret {secret}"] if chart.on(flag) else []
    container = manifest_builders.container(
        f"{fullname(chart)}-cleanup", HOOKS_IMAGE, script=[*script, 'echo "Completed"']
    )
    return _make_hook(chart, "pre-delete", container)


def stateful_set(
    chart: Chart,
    name: str,
    label: str,
    component: str,
    containers: Sequence[MutableObject],
    claims: Mapping[str, str],
    *,
    app: str | None = None,
    part_of: str | None = None,
    init: Sequence[MutableObject] = (),
    volumes: Sequence[MutableObject] = (),
    pull_secret: str | None = None,
) -> MutableObject:
    """Build a StatefulSet that uses the release's StorageClass.

    `claims` maps claim names to sizes. `app` is the name of both the application and the governing Service, and
    defaults to `name`. `part_of` defaults to `app`.
    """
    app = app or name
    labels = manifest_builders.labels(
        chart.release,
        chart.namespace,
        name=f"{label}-statefulset",
        component=component,
        part_of=part_of or app,
        app=app,
    )
    pod = manifest_builders.pod(
        labels, chart.account, containers, init=init, volumes=volumes, pull_secret=pull_secret or chart.pull_secret
    )
    storage_class = f"storage-{chart.release}"
    templates = [
        manifest_builders.claim(claim, storage_class=storage_class, size=size) for claim, size in claims.items()
    ]
    return manifest_builders.stateful_set(name, chart.namespace, pod, service=app, claims=templates)


# ---------------------------------------------------------------- corda-certs-gen, alias tls


def tls(chart: Chart) -> list[MutableObject]:
    """Build the objects of the certificate subchart, which creates three certificates for a network service."""
    if not has_tls(chart):
        return []
    release = chart.release
    namespace = chart.namespace
    name = chart.text("tls.nameOverride", "tls")
    mounts = {"certificates": "/certificates", **VAULT_MOUNT}
    certificates = {f"{release}-tls-certs": ("ambassador", f"{release}.{chart.suffix}")}
    if chart.on("tls.settings.networkServices"):
        certificates[DOORMAN_TLS] = ("doorman", f"{release}-doorman.{chart.suffix}")
        certificates[NMS_TLS] = ("nms", f"{release}-nms.{chart.suffix}")
    days = "-days 1024 " if CERTIFICATE_DAYS in chart.step.patches else ""
    script = [f"DNS.{i} = {release}{part}.{chart.suffix}" for i, part in enumerate(("", "api", "web"), start=1)]
    for file, host in certificates.values():
        script.append(
            f"openssl req -x509 {days}-out {file}.crt -keyout {file}.key"
            + ("" if file == "ambassador" else f' -addext "subjectAltName = DNS:{host}"')
        )
    script += [
        f"kubectl create secret tls --namespace {namespace} {secret} --cert={file}.crt"
        for secret, (file, _) in certificates.items()
    ]
    image = shared_charts.ALPINE
    vault = list_vault_variables(chart)
    check = manifest_builders.container(
        "init-check-certificates", image, script=["# looks for certificates in Vault"], env=vault, mounts=mounts
    )
    environment = [*vault, *manifest_builders.env({"EXTERNAL_URL": f"{release}.{chart.suffix}"})]
    generate = manifest_builders.container("generate-certs", image, script=script, env=environment, mounts=mounts)
    delete = [f"kubectl delete secret --namespace {namespace} {secret}" for secret in certificates]
    cleanup = build_job(
        chart,
        f"{name}-cleanup",
        {"app.kubernetes.io/name": "corda-certs-gen-job-cleanup"},
        manifest_builders.container("delete-certs", image, script=delete),
        hook="pre-delete",
        restart="Never",
        pull_secret=chart.value("tls.image.pullSecret"),
    )
    return [build_certificate_job(chart, name, generate, [check] if chart.hashicorp else []), cleanup]


# ---------------------------------------------------------------- routes


def mapping(
    chart: Chart, name: str, hostname: str, service: str, *, context: str | None = None, path: str = "/"
) -> MutableObject:
    """Build a Mapping for requests to `hostname` whose path starts with `path`.

    If `context` is given, the connection to the backend uses TLS.
    """
    spec = {"host": hostname, "prefix": path, "service": service, **({"tls": context} if context else {})}
    if path != "/":
        spec["rewrite"] = path
    return manifest_builders.ambassador("Mapping", name, chart.namespace, spec)
