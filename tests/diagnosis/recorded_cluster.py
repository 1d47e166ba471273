"""A cluster whose objects and logs are given, read by the same code that reads a real one.

Snapshots that are written by hand hold what their author thinks that the program collects. Here the whole objects stand, as an
API server has them, so that a fault whose decisive fact is never collected is not named.
"""

from __future__ import annotations

import asyncio
import copy
import json
import tempfile
from collections.abc import AsyncIterator, Iterable, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, cast
from unittest import mock

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.operations.watch import release_and_vault_details
from bevel_tui.operations.watch.watch import Watching, WatchScope, complete_snapshot
from bevel_tui.operations.watch.watched_kinds import API_VERSION
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import NetworkFacts, PlannedEndpoint, Snapshot, VaultHealth
from bevel_tui.records.steps import ObjectRef
from tests.diagnosis.reported import NOW

CONTEXT, NETWORK = "east", "net"
#: one node of a network, with its address behind the gateway
ENDPOINT = PlannedEndpoint(
    "node", CONTEXT, "org", "node", "node.east.example.test", 443, "node.org:8545", "org/gateway"
)
FACTS = NetworkFacts(
    NETWORK, "besu", clusters={CONTEXT: CONTEXT}, namespaces={CONTEXT: ("org",)}, domains={CONTEXT: "east.example.test"},
    endpoints=(ENDPOINT,),
)  # fmt: skip


class Answer:
    """The answer to GET /version, whose date is that of the recorded cluster."""

    status = 200
    headers: Mapping[str, str] = {"Date": datetime.fromtimestamp(NOW, UTC).strftime("%a, %d %b %Y %H:%M:%S GMT")}

    async def __aenter__(self) -> Answer:
        return self

    async def __aexit__(self, *_: object) -> None: ...

    async def read(self) -> bytes:
        return b"{}"

    async def text(self, **_: object) -> str:
        return '{"gitVersion": "v1.34.4"}'


class RecordedCluster:
    """Answers the requests for reading that the collection of snapshots makes. `logs`: lines by namespace/pod/container."""

    server = "https://192.0.2.10:6443"
    context = CONTEXT

    def __init__(self, objects: Mapping[str, Iterable[Mapping[str, Any]]], logs: Mapping[str, tuple[str, ...]]) -> None:
        self.objects = {kind: [dict(obj) for obj in several] for kind, several in objects.items()}
        self.container_logs = logs
        for kind, several in self.objects.items():
            for number, obj in enumerate(several):
                obj.update(kind=kind, metadata={"resourceVersion": str(number + 1), **obj["metadata"]})

    async def open(self, *_: object, **__: object) -> Answer:
        return Answer()

    async def authorize(self) -> None: ...

    async def close(self) -> None: ...

    async def list(
        self, api_version: str, kind: str, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> list[dict[str, Any]]:  # fmt: skip
        if kind not in self.objects and API_VERSION.get(kind) is None:
            raise ApiError(404, "NotFound", "the server could not find the requested resource")
        if fields or labels:
            return []
        several = self.objects.get(kind, [])
        return [copy.deepcopy(o) for o in several if namespace in {None, o["metadata"].get("namespace")}]

    async def get(self, ref: ObjectRef) -> dict[str, Any] | None:
        for obj in self.objects.get(ref.kind, []):
            if (obj["metadata"].get("namespace"), obj["metadata"]["name"]) == (ref.namespace, ref.name):
                return copy.deepcopy(obj)
        return None

    async def watch(
        self, api_version: str, kind: str, namespace: str | None = None, *, metadata_only: bool = False, **_: object
    ) -> AsyncIterator[tuple[str, dict[str, Any]]]:
        for obj in await self.list(api_version, kind, namespace):
            yield "ADDED", {"metadata": obj["metadata"]} if metadata_only else obj
        yield "SYNCED", {}
        await asyncio.Event().wait()

    async def logs(
        self, namespace: str, pod: str, container: str, *, previous: bool = False, tail: int = 50,
        since: int | None = None, size: int | None = None,
    ) -> tuple[str, ...]:  # fmt: skip
        return self.container_logs.get(f"{namespace}/{pod}/{container}", ())[-tail:]

    find_logs = logs


async def report_unreachable_vault(address: str, namespaces: set[str]) -> VaultHealth:
    """The addresses in recorded pods are names inside their cluster, which this machine must not look up."""
    return VaultHealth(address, "unreachable", "Name or service not known", tuple(sorted(namespaces)))


async def read_cluster(
    objects: Mapping[str, Iterable[Mapping[str, Any]]],
    logs: Mapping[str, tuple[str, ...]],
    checks: tuple[CheckResult, ...] = (),
    namespace: str = "org",
) -> Snapshot:
    """Collect a snapshot of a cluster with a network in one namespace. `checks` are what `bevel-tui check` found."""
    cluster = RecordedCluster(objects, logs)

    async def connect(_: str, __: str | None) -> KubeClient:
        return cast("KubeClient", cluster)

    with (
        tempfile.TemporaryDirectory() as folder,
        mock.patch.object(release_and_vault_details, "vault_health", report_unreachable_vault),
    ):
        config = {
            "clusters": [{"name": "c", "cluster": {"server": cluster.server}}],
            "users": [{"name": "u", "user": {"token": "t"}}],
            "contexts": [{"name": CONTEXT, "context": {"cluster": "c", "user": "u"}}],
        }
        path = Path(folder) / "kubeconfig"
        path.write_text(json.dumps({"apiVersion": "v1", "kind": "Config", **config}))
        scope = WatchScope(
            contexts=(CONTEXT,), kubeconfig=str(path), namespaces=frozenset({namespace}), connect=connect
        )
        async with Watching(scope) as watching:
            await watching.settled(5.0)
            if checks:
                watching._facts[NETWORK] = lambda: FACTS
                watching.checks.put(NETWORK, CONTEXT, watching.checks.begin(), checks)
            snapshot = await complete_snapshot(watching)
    # the recorded cluster lives in another year than this machine, and this is not its fault
    clusters = tuple(replace(one, access=replace(one.access, skew=0.0, latency=0.01)) for one in snapshot.clusters)
    return replace(snapshot, taken=NOW, clusters=clusters)
