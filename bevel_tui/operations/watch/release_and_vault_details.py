"""Details that watches do not provide: Helm's descriptions of failures, certificates, and Vault's health.

Each is read when the snapshot shows that it is relevant, and once for the same state.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.secret_certificates import take_certificates
from bevel_tui.operations.watch.container_logs import AT_ONCE
from bevel_tui.operations.watch.watched_kinds import HELM_RELEASE
from bevel_tui.records.labels import read_stored_revisions
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, Object, get_annotations, get_name, get_namespace, get_spec
from bevel_tui.records.snapshot import CertificateFacts, ClusterSnapshot, ReleaseState, VaultHealth
from bevel_tui.records.steps import ObjectRef

_PREFIX = "sh.helm.release.v1."


def read_releases(
    objects: Mapping[str, tuple[Object, ...]], words: Mapping[str, str], label: str
) -> tuple[ReleaseState, ...]:
    """Return the newest revision of every release, from the labels of Helm's records, by kind of object.

    The records are Secrets or, with HELM_DRIVER=configmap, ConfigMaps. Flux may keep them in the namespace of the
    HelmRelease. Then a release is known by its objects, and has revision 0. `words` are the descriptions by
    ``namespace/name`` of the record. `label` is the label with the name of the network.
    """
    best: dict[tuple[str, str], ReleaseState] = {}
    for secret in (*objects.get("Secret", ()), *objects.get("ConfigMap", ())):
        meta = secret["metadata"]
        labels = meta.get("labels") or {}
        if not str(meta["name"]).startswith(_PREFIX) or labels.get("owner") != "helm" or "name" not in labels:
            continue
        revision = int(labels.get("version") or 0)
        key = (str(meta.get("namespace")), str(labels["name"]))
        if key in best and best[key].revision >= revision:
            continue
        stamp = str(labels.get("modifiedAt") or labels.get("createdAt") or "")
        best[key] = ReleaseState(
            *key,
            revision=revision,
            status=str(labels.get("status") or "unknown"),
            modified=float(stamp) if stamp.isdigit() else None,
            network=labels.get(label),
            description=words.get(f"{key[0]}/{meta['name']}", ""),
            revisions=read_stored_revisions(labels),
        )
    for obj in (obj for several in objects.values() for obj in several):
        release, place = get_annotations(obj).get(HELM_RELEASE), obj["metadata"].get("namespace")
        if release and place:
            key = (str(place), str(release))
            best.setdefault(key, ReleaseState(*key, revision=0, status="deployed"))
    return tuple(best[key] for key in sorted(best))


async def release_record(client: KubeClient, where: str, record: str) -> Object | None:
    """Return the object with one revision of a release, or None. Raises ApiError."""
    for kind in ("Secret", "ConfigMap"):
        if record_object := await client.get(ObjectRef("v1", kind, record, where)):
            return record_object
    return None


async def read_helm_description(client: KubeClient, where: str, record: str) -> str:
    """Return Helm's description of one revision ("Release "x" failed: ..."). The values in the record are discarded."""
    from bevel_tui.plan.running.release_records import decode

    try:
        record_object = await release_record(client, where, record)
        return decode(record_object).description if record_object else ""
    except (ApiError, ValueError):
        return ""


def find_certificate_secrets(snapshot: ClusterSnapshot) -> dict[str, tuple[str, str]]:
    """Return the (namespace, name) of the Secrets that may hold certificates, by a key that changes with the Secret.

    These are the Secrets that routes refer to and, if the namespaces of networks are known, all Secrets in them.
    """
    route_secrets = {
        (str(route["metadata"].get("namespace")), str(entry["secretName"]))
        for route in snapshot.of("Ingress")
        for entry in get_spec(route).get("tls") or ()
        if entry.get("secretName")
    }
    for route in snapshot.of("Host"):
        if secret := (get_spec(route).get("tlsSecret") or {}).get("name"):
            route_secrets.add((str(route["metadata"].get("namespace")), str(secret)))
    certificate_secrets = {}
    for secret in snapshot.of("Secret"):
        place = (str(get_namespace(secret)), get_name(secret))
        if place in route_secrets or (place[0] in snapshot.namespaces and not place[1].startswith(_PREFIX)):
            certificate_secrets[f"{place[0]}/{place[1]}@{secret['metadata'].get('resourceVersion')}"] = place
    return certificate_secrets


async def read_certificates(
    client: KubeClient, places: Collection[tuple[str, str]], own_namespaces: Collection[str]
) -> dict[tuple[str, str], tuple[CertificateFacts, ...]]:
    """Return public facts of the certificates in Secrets by (namespace, name), and ignore their keys.

    A Secret is left out if the cluster did not respond. `own_namespaces` are those whose Secrets may be read as one list.
    """
    certificates: dict[tuple[str, str], tuple[CertificateFacts, ...]] = {}
    limit = asyncio.Semaphore(AT_ONCE)

    def take_all(secrets: Iterable[dict[str, Any]]) -> dict[tuple[str, str], tuple[CertificateFacts, ...]]:
        return {(str(get_namespace(secret)), get_name(secret)): take_certificates(secret) for secret in secrets}

    async def read_namespace(namespace: str) -> None:
        with contextlib.suppress(ApiError):  # then each Secret is read alone
            async with limit:
                secrets = await client.list("v1", "Secret", namespace, fields=WITHOUT_HELM_RECORDS)
            certificates.update(await asyncio.to_thread(take_all, secrets))

    async def read_secret(namespace: str, name: str) -> None:
        try:
            async with limit:
                secret = await client.get(ObjectRef("v1", "Secret", name, namespace))
        except ApiError as error:
            if error.status != 403:
                return
            secret = None
        certificates[namespace, name] = await asyncio.to_thread(take_certificates, secret) if secret else ()

    counts = Counter(namespace for namespace, _ in places if namespace in own_namespaces)
    await asyncio.gather(*(read_namespace(namespace) for namespace, count in counts.items() if count > AT_ONCE))
    await asyncio.gather(*(read_secret(*place) for place in places if place not in certificates))
    return certificates


def list_vault_addresses(pods: tuple[Object, ...]) -> dict[str, set[str]]:
    """Return the addresses of Vaults in the environment of pods: address -> namespaces."""
    addresses: dict[str, set[str]] = {}
    for pod in pods:
        spec = get_spec(pod)
        for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
            for variable in container.get("env") or ():
                value = str(variable.get("value") or "")
                if value.startswith(("http://", "https://")):
                    addresses.setdefault(value.rstrip("/"), set()).add(str(get_namespace(pod)))
    return addresses


#: meaning of the status codes of /v1/sys/health [Vault: api-docs, system/health]
_HEALTH: dict[int, Any] = {
    200: "ok",
    429: "standby",
    472: "standby",
    473: "standby",
    501: "uninitialised",
    503: "sealed",
}


async def vault_health(address: str, namespaces: set[str], seconds: float = 5.0) -> VaultHealth:
    """Request the health of a Vault, without a token. TLS is verified with this machine's trust store."""
    import aiohttp

    from bevel_tui.clusters.kube import proxies
    from bevel_tui.clusters.kube.tls import client_context

    sorted_namespaces = tuple(sorted(namespaces))
    url = f"{address}/v1/sys/health"
    proxy = proxies.of_environment(url)
    try:
        async with (
            aiohttp.ClientSession(
                connector=proxies.make_connector(proxy, tls=client_context()),
                timeout=aiohttp.ClientTimeout(total=seconds),
            ) as session,
            session.get(url, allow_redirects=False, proxy=proxies.for_request(proxy)) as response,
        ):
            state = _HEALTH.get(response.status, "strange")
            return VaultHealth(address, state, f"HTTP {response.status}", sorted_namespaces)
    except aiohttp.ClientConnectorCertificateError as error:
        return VaultHealth(address, "untrusted", str(error.certificate_error), sorted_namespaces)
    except (aiohttp.ClientError, OSError, TimeoutError, ValueError) as error:
        return VaultHealth(address, "unreachable", str(error) or "no response in time", sorted_namespaces)
