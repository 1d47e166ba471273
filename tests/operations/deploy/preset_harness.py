"""Deploys a shipped preset to in-memory clusters, and saves their state at every event.

`RecordedDeployment` runs one deployment in virtual time. Each saved state is what a process would leave behind if it were killed
at that event, so tests can resume the deployment from there.
"""

from __future__ import annotations

import asyncio
import base64
import json
from collections import defaultdict
from collections.abc import Callable, Coroutine, Mapping
from dataclasses import dataclass, field
from typing import Any, TypeVar

import looptime
import pytest

from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.preflight.storage import DEFAULT_CLASS
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.entry_points import deploy
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.plan.build import build
from bevel_tui.records.events import AnyEvent, StepFinished
from bevel_tui.records.steps import HandoffStep, ObjectRef, ObjectValue, ReleaseStep, SecretValue
from tests.operations.deploy.conftest import (
    DeployHarness,
    MemoryCharts,
    MemoryCluster,
    MemoryPlan,
    MemoryReachability,
    RecordingHelm,
    _object,
    copy_json,
)

#: what a node's identity looks like; the engine hands on nothing else where one is wanted
NODE_ID = "12D3KooW" + "E" * 44
IDENTITY = {"data": {"node_id": NODE_ID, "aura_addr": "5A", "grandpa_addr": "5G", "account_addr": "5C"}}
WORKLOADS = {"Job", "StatefulSet", "Deployment", "DaemonSet"}
LEASE = "coordination.k8s.io/v1", "Lease", "bevel-tui"


def _values(tree: Any, kind: type) -> list[Any]:
    if isinstance(tree, kind):
        return [tree]
    children = tree.values() if isinstance(tree, Mapping) else tree if isinstance(tree, list | tuple) else ()
    return [found for child in children for found in _values(child, kind)]


def make_secret_variables(network: Network) -> set[str]:
    """The environment variables that a plan's secrets are read from."""
    return {
        value.env
        for step in build(network).steps
        for value in (
            *_values(getattr(step, "values", {}), SecretValue),
            *_values(getattr(step, "data", ()), SecretValue),
            *_values(getattr(step, "password", ()), SecretValue),
        )
        if value.env
    }


def plan_new_network(network: Network) -> MemoryPlan:
    """The plan of a network that has not been deployed yet."""
    built = build(network)
    return MemoryPlan(built.steps, built.network_name, built.id)


class PresetCluster(MemoryCluster):
    """An in-memory cluster with more controllers, whose workloads create the planned outputs of their release."""

    def __init__(self, context: str) -> None:
        super().__init__(context)
        self.server = f"https://{context}.invalid"
        self.made: dict[tuple[str, str | None, str], tuple[dict[str, Any], ...]] = {}

    async def _work(self, key: tuple[str, str, str | None, str]) -> None:
        await super()._work(key)
        _, kind, namespace, name = key
        if key not in self.objects:
            return
        if kind == "Deployment":
            self.status(kind, namespace, name, replicas=1, updatedReplicas=1, availableReplicas=1, observedGeneration=1)
        elif kind == "DaemonSet":
            counts = ("desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable", "numberReady")
            self.status(kind, namespace, name, observedGeneration=1, **dict.fromkeys(counts, 1))
        elif kind == "PersistentVolumeClaim":
            self.status(kind, namespace, name, phase="Bound")
        for obj in self.made.get((kind, namespace, name), ()):
            if self._key(obj) not in self.objects:
                self.put(obj)

    async def list(self, api_version: str, kind: str, namespace: str | None = None, **selectors: str | None) -> Any:
        """Each workload that its controller has made ready has one ready pod, for the verdict on the ledger."""
        objects = await super().list(api_version, kind, namespace, **selectors)
        if kind != "Pod" or any(selectors.values()):
            return objects
        for (_, owner_kind, owner_namespace, name), workload in self.objects.items():
            if owner_kind in {"StatefulSet", "Deployment"} and owner_namespace == namespace and workload.get("status"):
                pod = _object(ObjectRef("v1", "Pod", f"{name}-0", namespace))
                pod["metadata"]["ownerReferences"] = [{"kind": owner_kind, "name": name, "controller": True}]
                pod["status"] = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
                objects.append(pod)
        return objects

    def work_on(self) -> None:
        """Resume every controller and pod that had not finished."""
        for key, obj in list(self.objects.items()):
            if not obj.get("status") and not key[3].startswith("sh.helm"):
                self._begin(key)


#: what stands in every cluster: (cluster's context -> its objects), and how often anything changed in them
State = tuple[dict[str, dict[Any, dict[str, Any]]], tuple[int, ...]]


class PresetHarness(DeployHarness):
    """A `DeployHarness` for the plan of a whole preset, either empty or restored from a `State`."""

    def __init__(self, network: Network, plan: MemoryPlan | None = None, state: State | None = None) -> None:
        self.state = state
        super().__init__(plan or plan_new_network(network), network=network)

    def __post_init__(self) -> None:
        self.helm = RecordingHelm(self)
        self.charts = MemoryCharts()
        self.reach = MemoryReachability()
        self.names = {cluster.context: cluster.name for cluster in self.network.clusters}
        for context in self.names:
            cluster = self.clusters[context] = PresetCluster(context)
            if self.state is None:
                self._furnish(cluster)
            else:
                cluster.objects = copy_json(self.state[0][context])
                versions = [int(obj["metadata"]["resourceVersion"]) for obj in cluster.objects.values()]
                cluster.version = max(versions, default=0)
        self._say_what_is_made()

    def release(self, cluster: str, namespace: str, name: str) -> ReleaseStep:
        where = self.names[cluster], namespace, name
        return next(
            step
            for step in self.plan.steps
            if isinstance(step, ReleaseStep) and (step.cluster, step.namespace, step.release) == where
        )

    def resume(self) -> None:
        """Controllers and pods go on with what they had not finished."""
        for cluster in self.clusters.values():
            assert isinstance(cluster, PresetCluster)
            cluster.work_on()

    def kept(self) -> State:
        """The current state of the clusters."""
        return (
            {context: copy_json(cluster.objects) for context, cluster in self.clusters.items()},
            self.moved(),
        )

    def moved(self) -> tuple[int, ...]:
        """A value that changes whenever anything in the clusters does."""
        return tuple(cluster.version for cluster in self.clusters.values())

    @staticmethod
    def _furnish(cluster: MemoryCluster) -> None:
        """Add what every empty cluster has: a node and a storage class."""
        node = _object(ObjectRef("v1", "Node", "node-1"), spec={"providerID": "example://node-1"})
        node["status"] = {"addresses": [{"type": "InternalIP", "address": "192.0.2.10"}]}
        cluster.put(node)
        storage = _object(ObjectRef("storage.k8s.io/v1", "StorageClass", "standard"), provisioner="example.com/disk")
        storage["metadata"]["annotations"] = {DEFAULT_CLASS: "true"}
        cluster.put(storage)

    def _say_what_is_made(self) -> None:
        """Make the workloads of each release create its planned outputs, once."""
        contents = self._contents()
        contexts = {name: context for context, name in self.names.items()}
        for step in self.plan.steps:
            if isinstance(step, ReleaseStep):
                cluster = self.clusters[contexts[step.cluster]]
                assert isinstance(cluster, PresetCluster)
                made = tuple(
                    _object(
                        item.ref,
                        data=self._data(item.ref, contents[step.cluster, item.ref], (*item.keys, *item.awaited)),
                    )
                    for item in step.produces
                )
                for item in step.expects:
                    if item.ref.kind in WORKLOADS and "delete" not in (item.hook or ""):
                        cluster.made[item.ref.kind, item.ref.namespace, item.ref.name] = made
            elif isinstance(step, HandoffStep) and step.log is not None:
                cluster = self.clusters[contexts[step.cluster]]
                where = f"{step.source.namespace}/{step.source.name}/{step.log.container}"
                cluster.log[where] = (f"{step.key}: {NODE_ID}",)

    def _contents(self) -> dict[tuple[str, ObjectRef], dict[str, str]]:
        """What later steps read of the objects that earlier ones make: (cluster, object) -> key -> content."""
        found: dict[tuple[str, ObjectRef], dict[str, str]] = defaultdict(dict)
        for step in self.plan.steps:
            if isinstance(step, HandoffStep):
                there = found[step.cluster, step.source]
                for key in (step.key,) if step.key is not None else step.keep:
                    if step.member is not None:
                        there[key] = json.dumps({**json.loads(there.get(key, "{}")), step.member: f"public {step.id}"})
                    else:
                        there[key] = json.dumps(IDENTITY) if step.keep_fields else f"public {key} of {step.source.name}"
            elif isinstance(step, ReleaseStep):
                for wanted in _values(step.values, ObjectValue):
                    found[step.cluster, wanted.ref][wanted.key] = json.dumps(IDENTITY) if wanted.field else NODE_ID
        return found

    @staticmethod
    def _data(ref: ObjectRef, contents: Mapping[str, str], keys: tuple[str, ...]) -> dict[str, str]:
        texts = {**{key: f"{key} of {ref.name}" for key in keys}, **contents} or {"content": "public"}
        if ref.kind != "Secret":
            return texts
        return {key: base64.b64encode(text.encode()).decode() for key, text in texts.items()}


T = TypeVar("T")


def run_in_loop_time(work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine in virtual time, and cancel the tasks that it leaves behind.

    Nothing is done in threads: virtual time would run ahead of them.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(asyncio, "to_thread", _here)
        return _virtual(work)


async def _here(function: Callable[..., Any], *arguments: Any, **more: Any) -> Any:
    return function(*arguments, **more)


def _virtual(work: Coroutine[Any, Any, T]) -> T:
    loop = looptime.new_event_loop(start=0, noop_cycles=1)  # nothing comes from outside: no cycles to wait for it
    try:
        return loop.run_until_complete(work)
    finally:
        loop.run_until_complete(_end_all())
        loop.close()


async def _end_all() -> None:
    left = asyncio.all_tasks() - {asyncio.current_task()}
    for task in left:
        task.cancel()
    await asyncio.gather(*left, return_exceptions=True)


@dataclass
class KillPoint:
    """The state that a process leaves behind if it is killed at one event."""

    state: State
    #: the events after which the clusters were like that, by their place in the run
    events: list[int] = field(default_factory=list)
    #: steps that were done by then
    done: frozenset[str] = frozenset()


@dataclass
class RecordedDeployment:
    """An uninterrupted deployment, with the clusters' state at each event."""

    moments: list[KillPoint] = field(default_factory=list)
    events: list[AnyEvent] = field(default_factory=list)

    @classmethod
    def of(cls, harness: PresetHarness) -> RecordedDeployment:
        """Deploy, and keep a state per event; events between which nothing changed share one."""
        recording = cls()
        tell = Emitter.__call__
        seen: tuple[int, ...] | None = None
        done: set[str] = set()

        def told(emitter: Emitter, event: AnyEvent) -> None:
            nonlocal seen
            tell(emitter, event)
            if harness.moved() != seen:
                seen = harness.moved()
                recording.moments.append(KillPoint(harness.kept()))
            recording.moments[-1].events.append(len(recording.events))
            recording.events.append(event)
            if isinstance(event, StepFinished) and event.outcome in {"ok", "unchanged"}:
                done.add(event.step)
            recording.moments[-1].done = frozenset(done)

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(Emitter, "__call__", told)
            run_in_loop_time(rerun_deployment(harness))
        return recording


async def rerun_deployment(harness: PresetHarness) -> list[AnyEvent]:
    """Run the deployment again as a new process would, while the clusters resume their pending work."""
    harness.resume()
    for cluster in harness.clusters.values():
        for key, obj in cluster.objects.items():
            if key[:3] == LEASE:  # its holder was on a machine that we cannot see into, some time ago
                obj["spec"] = {
                    **obj["spec"],
                    "renewTime": "2020-01-01T00:00:00.000000Z",
                    "holderIdentity": "x@away:1:r",
                }
    stream = deploy(harness.network, harness.plan, RunOptions(journal=False), parts=harness.parts)
    return [event async for event in stream]
