"""Run an observation's queries against all clusters in parallel. Failed reads are recorded as results, not raised."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import received_bundles
from bevel_tui.clusters.survey.permissions import find_missing_permissions
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.observed import cluster_identities, stored_records
from bevel_tui.plan.observed.observed_state import (
    Forbidden,
    NoAnswer,
    ObjectList,
    ObservedCluster,
    ObservedState,
    OneObject,
    Question,
    Releases,
    UnknownKind,
)
from bevel_tui.plan.observed.questions import ImportedBundles, ReleaseValues
from bevel_tui.plan.observed.rbac import MissingPermissions
from bevel_tui.plan.observed.release_records import unpacked
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, STOPPED
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, JsonView, KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.system.tasks import gather_all

#: maps each question type to the function that answers it, which may raise BevelError or ApiError
Readers = Mapping[type, Callable[[Any], Awaitable[object]]]
#: maximum number of parallel requests per cluster
_MAX_CONCURRENT_REQUESTS = 32
_ERRORS: Mapping[int, type[BevelError]] = {403: Forbidden, 404: UnknownKind}


def start_observation(network: Network, clusters: Mapping[str, ConnectedCluster]) -> ObservedState:
    """Return an empty observed state for the clusters."""
    listed = {cluster.name for cluster in network.clusters}
    observed = {name: _describe_cluster(access, is_former=name not in listed) for name, access in clusters.items()}
    return ObservedState(network.name, observed, time=time.time())


def list_first_questions(network: Network, clusters: Iterable[str], command: Command) -> Iterator[Question[Any]]:
    """Yield the queries that almost every decision for this command needs."""
    for name in clusters:
        yield OneObject(name, cluster_identities.SYSTEM)
        yield OneObject(name, stored_records.inventory_ref(network.name))
        yield OneObject(name, stored_records.founding_ref(network.name))
        if command.plan is None:
            yield ObjectList(name, "v1", "ConfigMap", HOME)
            yield ObjectList(name, "storage.k8s.io/v1", "StorageClass")
    goal = command.goal
    for organization in network.organizations if goal.uses_data or goal.changes_releases else ():
        cluster = organization.cluster
        namespace = namespace_of(network, organization)
        if organization.managed and cluster in clusters:
            yield from list_namespace_questions(cluster, namespace)
            yield ObjectList(cluster, "v1", "PersistentVolumeClaim", namespace)
            if goal.uses_data:
                yield ObjectList(cluster, "apps/v1", "StatefulSet", namespace, labels=STOPPED)
            if goal.changes_releases:
                yield ObjectList(cluster, "apps/v1", "StatefulSet", namespace)


def list_namespace_questions(cluster: str, namespace: str) -> Iterator[Question[Any]]:
    """Yield the queries that determine whether a namespace contains releases or keys."""
    yield OneObject(cluster, ObjectRef("v1", "Namespace", namespace))
    yield Releases(cluster, namespace)
    yield ObjectList(cluster, "v1", "Secret", namespace, fields=WITHOUT_HELM_RECORDS)


def _describe_cluster(access: ConnectedCluster, *, is_former: bool) -> ObservedCluster:
    kubeconfig = str(access.kubeconfig) if access.kubeconfig else None
    environment = access.environment
    return ObservedCluster(
        access.context, kubeconfig, environment.is_simulated, is_former, environment.assigns_addresses
    )


async def read_answers(
    questions: Iterable[Question[Any]],
    running: ObservedState,
    clusters: Mapping[str, ConnectedCluster],
    readers: Readers,
) -> ObservedState:
    """Run the queries and return `running` with their results added.

    If one of the `readers` connects to an additional cluster, that cluster is added too.
    """
    limits = {name: asyncio.Semaphore(_MAX_CONCURRENT_REQUESTS) for name in clusters}
    known_clusters = set(clusters)

    async def ask(question: Question[Any]) -> object:
        cluster = getattr(question, "cluster", "")
        try:
            async with limits.get(cluster) or contextlib.nullcontext():
                reader = readers.get(type(question))
                return await (reader(question) if reader is not None else _query_kubernetes(question, clusters))
        except ApiError as error:
            described = cluster_error(clusters[cluster].client if cluster in clusters else None, error)
            return _ERRORS.get(error.status, NoAnswer)(described.code, described.message, remedy=described.advice)
        except BevelError as error:
            return error

    asked = list(dict.fromkeys(questions))
    answers = dict(zip(asked, await gather_all(map(ask, asked)), strict=True))
    connected = {
        name: _describe_cluster(clusters[name], is_former=True) for name in sorted(clusters.keys() - known_clusters)
    }
    return replace(running, clusters={**running.clusters, **connected}, answers={**running.answers, **answers})


async def _query_kubernetes(question: Question[Any], clusters: Mapping[str, ConnectedCluster]) -> object:
    cluster = getattr(question, "cluster", None)
    if cluster is not None and cluster not in clusters:
        raise NoAnswer(Code.CLUSTER_UNREACHABLE, f"This command has to read cluster {cluster}, which is not connected.")
    match question:
        case OneObject(cluster, ref):
            return await clusters[cluster].client.get(ref)
        case ObjectList(cluster, api_version, kind, namespace, labels, fields):
            return tuple(
                await clusters[cluster].client.list(api_version, kind, namespace, labels=labels, fields=fields)
            )
        case Releases(cluster, namespace):
            return await release_records(clusters[cluster].client, namespace)
        case ReleaseValues(cluster, namespace, secret):
            record = KubeObject(await clusters[cluster].client.get(ObjectRef("v1", "Secret", secret, namespace)))
            with contextlib.suppress(ValueError):
                return dict(JsonView(unpacked(record)).part("config"))
            return {}
        case MissingPermissions(cluster, needs):
            return await find_missing_permissions(clusters[cluster].client, needs)
        case ImportedBundles(network):
            received = await received_bundles.read((access.client for access in clusters.values()), network)
            return replace(received, signed={}).summarize()  # only an `Inbox` knows whose signatures count
    raise LookupError(f"there is no reader for {question}")
