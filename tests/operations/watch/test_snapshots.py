"""Watching clusters: a dead one beside a living one, few rights, kinds that come later, what is kept of objects."""

from __future__ import annotations

import asyncio
import json
import os
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any, cast

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.state import inventory, recorded_state_store
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.load import parse
from bevel_tui.network.ownership import seen_by
from bevel_tui.network.save import dump
from bevel_tui.operations.watch import cluster_feed
from bevel_tui.operations.watch.release_and_vault_details import read_releases
from bevel_tui.operations.watch.watch import Watching, WatchScope, take_snapshot
from bevel_tui.operations.watch.watched_kinds import reduce_object
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from bevel_tui.text import address_names
from tests.diagnosis.snapshot_builders import apply_rules

pytestmark = [pytest.mark.timeout(90)]

SPACE = "supplychain-bes"


@pytest.fixture
async def east(tmp_path: Path) -> AsyncIterator[RunningSandbox]:
    """One simulated cluster under the context that the preset besu-one-cluster names."""
    context = api.load("besu-one-cluster").clusters[0].context
    async with serve([ClusterSpec(context)], speed=50, state_dir=tmp_path / "state") as running:
        yield running


def context_of(running: RunningSandbox) -> str:
    return next(iter(running.clusters))


async def create(running: RunningSandbox, *objects: dict[str, Any]) -> None:
    async with await KubeClient.connect(context_of(running), str(running.kubeconfig)) as client:
        for obj in objects:
            await client.create(obj)


def namespace(name: str) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}


def config_map(name: str, space: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": space},
        "data": {"k": "value"},
    }


@pytest.mark.sandbox
async def test_a_dead_cluster_keeps_no_other_waiting(east: RunningSandbox, tmp_path: Path) -> None:
    config = yaml.safe_load(east.kubeconfig.read_text())
    dead = json.loads(json.dumps(config["clusters"][0]))
    dead["name"], dead["cluster"]["server"] = "dead", "https://127.0.0.1:1"
    config["clusters"].append(dead)
    config["contexts"].append({"name": "dead", "context": {"cluster": "dead", "user": config["users"][0]["name"]}})
    path = tmp_path / "kubeconfig"
    path.write_text(yaml.safe_dump(config))
    alive = context_of(east)
    async with api.watch(contexts=[alive, "dead"], kubeconfig=str(path)) as watching:
        async with asyncio.timeout(60):
            async for snapshot in watching.snapshots():
                found = {cluster.cluster: cluster for cluster in snapshot.clusters}
                if found["dead"].access.state == "unreachable":
                    break
    assert found[alive].access.state == "ok" and found[alive].of("Node")
    diagnosis = api.diagnose(snapshot)
    assert [(f.code, f.cluster) for f in diagnosis.findings] == [("API-DOWN", "dead")]


async def test_a_cluster_that_swallows_connections_is_called_unreachable(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def never(context: str, kubeconfig: str | None) -> KubeClient:
        await asyncio.Event().wait()
        raise AssertionError

    monkeypatch.setattr(cluster_feed, "_CONNECT_TIMEOUT_SECONDS", 0.2)
    path = tmp_path / "kubeconfig"
    cluster = {"name": "far", "cluster": {"server": "https://192.0.2.1:6443"}}
    context = {"name": "far", "context": {"cluster": "far", "user": "u"}}
    config = {"clusters": [cluster], "contexts": [context], "users": [{"name": "u", "user": {"token": "t"}}]}
    path.write_text(yaml.safe_dump({"apiVersion": "v1", "kind": "Config", **config}))
    snapshot = await take_snapshot(WatchScope(contexts=("far",), kubeconfig=str(path), connect=never))
    (finding,) = api.diagnose(snapshot).findings
    assert finding.code == "API-DOWN" and "no response" in finding.evidence[0]


@pytest.mark.usefixtures("expects_bug")
async def test_an_unexpected_error_of_a_cluster_is_a_finding(tmp_path: Path) -> None:
    async def fails(context: str, kubeconfig: str | None) -> KubeClient:
        raise LookupError("a bug")

    path = tmp_path / "kubeconfig"
    config = {"clusters": [{"name": "c", "cluster": {}}], "contexts": [{"name": "odd", "context": {"cluster": "c"}}]}
    path.write_text(yaml.safe_dump(config))
    snapshot = await take_snapshot(WatchScope(contexts=("odd",), kubeconfig=str(path), connect=fails))
    (finding,) = api.diagnose(snapshot).findings
    assert finding.severity == "error"
    assert "LookupError: a bug" in finding.evidence[0]


async def test_missing_and_empty_kubeconfig_files_are_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    missing, empty = tmp_path / "missing", tmp_path / "empty"
    empty.touch()
    monkeypatch.setenv("KUBECONFIG", f"{missing}{os.pathsep}{empty}")
    with pytest.raises(BevelError) as refused:
        await api.snapshot()
    assert refused.value.exit_code == 2
    assert refused.value.details == (f"{missing}: the file does not exist", f"{empty}: no contexts")


@pytest.mark.sandbox
async def test_a_context_that_is_not_there_is_said_at_once(east: RunningSandbox) -> None:
    with pytest.raises(BevelError) as wrong:
        await api.snapshot(contexts=["nowhere"], kubeconfig=str(east.kubeconfig))
    assert wrong.value.code is Code.CONTEXT_UNKNOWN
    with pytest.raises(BevelError) as nothing:
        await api.snapshot(kubeconfig=str(east.kubeconfig))
    assert nothing.value.code is Code.USAGE and "No network" in nothing.value.message


async def test_no_usable_cluster_is_told_as_that(tmp_path: Path) -> None:
    """Without a preset and a context; scripts know it by exit code 3."""
    path = tmp_path / "kubeconfig"
    config = {
        "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:1"}}],
        "users": [{"name": "u", "user": {"token": "t"}}],
        "contexts": [{"name": "far", "context": {"cluster": "c", "user": "u"}}],
    }
    path.write_text(yaml.safe_dump(config))
    with pytest.raises(BevelError) as refused:
        await api.snapshot(kubeconfig=str(path))
    assert (refused.value.code, refused.value.exit_code) == (Code.CLUSTER_UNREACHABLE, 3)
    assert refused.value.details[0].startswith("far: ")


@pytest.mark.sandbox
async def test_a_network_of_a_newer_version_is_named(east: RunningSandbox) -> None:
    network = api.load("besu-one-cluster")
    document = inventory.document(network.name, f"{dump(network)}future: {{x: 1}}\n", "plan", "east")
    async with await KubeClient.connect(context_of(east), str(east.kubeconfig)) as client:
        await inventory.write(client, document)
    snapshot = await api.snapshot(contexts=[context_of(east)], kubeconfig=str(east.kubeconfig))
    assert [(found.name, found.platform) for found in snapshot.networks] == [(network.name, "")]
    with pytest.raises(BevelError, match=f"{network.name} was deployed with a newer version of bevel-tui"):
        await api.snapshot(kubeconfig=str(east.kubeconfig))


async def test_snapshot_expects_the_objects_of_a_grown_network(east: RunningSandbox) -> None:
    """The CLI of a Fabric organization stays beside the peer that was its last one."""
    document = yaml.safe_load(dump(api.load("fabric-one-cluster")))
    document["clusters"][0]["context"] = context_of(east)
    first = document["organizations"][0]
    first["fabric"] = {"orderers": 1, "peers": 1, "cli": True}
    recorded_state = RecordedState.of(parse(yaml.safe_dump(document)))
    first["fabric"]["peers"] = 2
    grown = parse(yaml.safe_dump(document))
    async with await KubeClient.connect(context_of(east), str(east.kubeconfig)) as client:
        await inventory.write(client, inventory.document(grown.name, dump(grown), "plan", "east"))
        await recorded_state_store.write_config_map(
            client, recorded_state_store.document(recorded_state.after(grown), grown.name)
        )
    for networks, contexts in (([], [context_of(east)]), ([grown], [])):
        snapshot = await api.snapshot(networks, contexts=contexts, kubeconfig=str(east.kubeconfig))
        rendered = [key for step in snapshot.networks[0].steps for key in step.renders]
        assert [key.rpartition("/")[2] for key in rendered if key.endswith("-cli")] == ["peer0-cli"]


@pytest.mark.sandbox
async def test_snapshot_with_one_readable_namespace_lists_the_others(east: RunningSandbox, tmp_path: Path) -> None:
    server = cast("SimulatedCluster", east.clusters[context_of(east)])
    user = server.add_user("guest")
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list", "watch"]}]
    subject = {"kind": "User", "name": "guest", "apiGroup": "rbac.authorization.k8s.io"}
    group = {"apiVersion": "rbac.authorization.k8s.io/v1"}
    meta = {"name": "reader", "namespace": SPACE}
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "reader"}
    await create(
        east,
        namespace(SPACE),
        namespace("foreign"),
        config_map("ours", SPACE),
        config_map("theirs", "foreign"),
        {**group, "kind": "Role", "metadata": meta, "rules": rules},
        {**group, "kind": "RoleBinding", "metadata": meta, "subjects": [subject], "roleRef": role},
    )
    path = write_kubeconfig([server.entry_for(user)], tmp_path / "guest")
    network = api.load("besu-one-cluster")
    assert SPACE in {step.namespace for step in api.plan(network).steps}
    snapshot = await api.snapshot([network], kubeconfig=str(path))
    cluster = snapshot.clusters[0]
    assert cluster.access.state == "ok"
    # what may be listed in its namespace only is seen there; the absence of the rest means nothing
    assert "ours" in [found["metadata"]["name"] for found in cluster.of("ConfigMap")]
    assert {"Node", "Pod"} <= set(cluster.unreadable) and not cluster.knows("Pod") and cluster.knows("ConfigMap")
    codes = {finding.code for finding in api.diagnose(snapshot).findings}
    assert "RBAC-READ" in codes and "API-DOWN" not in codes
    with pytest.raises(BevelError) as unknown:
        await api.snapshot(kubeconfig=str(path))
    assert "permission" in unknown.value.details[0] and "bevel-tui" in unknown.value.details[0]


@pytest.mark.sandbox
async def test_clusters_of_others_need_no_context(east: RunningSandbox) -> None:
    network = api.load("besu-two-clusters")
    contexts = (context_of(east), "nowhere")
    clusters = [c.model_copy(update={"context": at}) for c, at in zip(network.clusters, contexts, strict=True)]
    network = network.model_copy(update={"clusters": tuple(clusters)})
    for mine, states, external in (((), ["ok", "no-context"], {}), (("supplychain",), ["ok"], {"west": "nowhere"})):
        seen = await api.snapshot([seen_by(network, mine)], kubeconfig=str(east.kubeconfig))
        assert [cluster.access.state for cluster in seen.clusters] == states
        assert (seen.unseen, seen.external) == ({}, external)


async def test_a_missing_kubeconfig_is_named_as_the_cause(tmp_path, monkeypatch):
    missing = tmp_path / "config"
    monkeypatch.setenv("KUBECONFIG", str(missing))
    snapshot = await api.snapshot([api.load("besu-two-clusters")])
    first = api.diagnose(snapshot).roots[0]
    assert first.code == "CTX-MISSING"
    assert first.cause == f"Cluster east cannot be read. No kubeconfig was found at {missing}."


@pytest.fixture
async def pair(tmp_path: Path) -> AsyncIterator[tuple[RunningSandbox, dict[str, Path]]]:
    """Two simulated clusters with the inventory of besu-two-clusters. Each has a kubeconfig whose context is `default`,
    as those of k3s."""
    network = api.load("besu-two-clusters")
    contexts = {cluster.name: cluster.context for cluster in network.clusters}
    async with serve([*map(ClusterSpec, contexts.values())], speed=50, state_dir=tmp_path / "state") as running:
        files = {}
        for name, context in contexts.items():
            async with await KubeClient.connect(context, str(running.kubeconfig)) as client:
                await inventory.write(client, inventory.document(network.name, dump(network), "plan", name))
            config = yaml.safe_load(running.kubeconfig.read_text())
            files[name] = tmp_path / f"{name}.yaml"
            config["contexts"] = [
                {**entry, "name": "default"} for entry in config["contexts"] if entry["name"] == context
            ]
            files[name].write_text(yaml.safe_dump({**config, "current-context": "default"}))
        yield running, files


def uids(snapshot: Snapshot) -> dict[str, str]:
    return {cluster.cluster: cluster.access.uid for cluster in snapshot.clusters}


@pytest.mark.sandbox
async def test_clusters_are_known_by_identity_not_by_context(
    pair: tuple[RunningSandbox, dict[str, Path]], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    running, files = pair
    network = api.load("besu-two-clusters")
    plain = uids(await api.snapshot([network], kubeconfig=str(running.kubeconfig)))
    assert len(set(plain.values())) == 2

    # two kubeconfigs with the same context
    clusters = [
        cluster.model_copy(update={"context": "default", "kubeconfig": str(files[cluster.name])})
        for cluster in network.clusters
    ]
    own_files = network.model_copy(update={"clusters": tuple(clusters)})
    snapshot = await api.snapshot([own_files])
    assert uids(snapshot) == plain and snapshot.unseen == {}
    assert {cluster.cluster: cluster.kubeconfig for cluster in snapshot.clusters} == {
        name: str(file) for name, file in files.items()
    }

    # the same files without a preset; kubectl sees only the first
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join(map(str, files.values())))
    assert uids(await api.snapshot()) == plain

    # a colleague's names, one of them twice, and no preset
    config = yaml.safe_load(running.kubeconfig.read_text())
    renamed = {context["name"]: f"prod-{name}" for name, context in zip(plain, config["contexts"], strict=True)}
    for context in config["contexts"]:
        context["name"] = renamed[context["name"]]
    config["contexts"].append({**config["contexts"][0], "name": "again"})
    config.pop("current-context", None)
    (tmp_path / "colleague").write_text(yaml.safe_dump(config))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "colleague"))
    async with api.watch() as watching:
        snapshot = await anext(watching.snapshots())
        (seen,) = watching.networks()
    assert uids(snapshot) == plain and snapshot.unseen == {}
    assert dict(snapshot.networks[0].clusters) == {cluster.name: cluster.context for cluster in seen.clusters}
    assert {cluster.context for cluster in seen.clusters} <= {"again", *renamed.values()}


@pytest.mark.sandbox
async def test_foreign_namespaces_are_not_kept_and_kinds_may_come_later(east: RunningSandbox) -> None:
    await create(
        east, namespace(SPACE), namespace("foreign"), config_map("ours", SPACE), config_map("theirs", "foreign")
    )
    old = {"selector": {"app": "nobody"}, "ports": [{"port": 80}]}
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "lonely", "namespace": "foreign"},
        "spec": old,
    }
    await create(east, service)
    network = api.load("besu-one-cluster")
    async with api.watch([network], kubeconfig=str(east.kubeconfig)) as watching:
        stream = watching.snapshots()
        cluster = (await anext(stream)).clusters[0]
        kept = [found["metadata"]["name"] for found in cluster.of("ConfigMap")]
        assert "ours" in kept and "theirs" not in kept
        # a webhook could lead to it, so it is seen; whether it is well is not ours to say
        assert cluster.find("Service", "foreign", "lonely") is not None
        later = replace(cluster, now=cluster.now + 3600)
        assert not [f for f in apply_rules(later) if f.namespace == "foreign"]
        assert [f.code for f in apply_rules(replace(later, namespaces=())) if f.namespace == "foreign"]
        assert all("data" not in m for m in cluster.of("ConfigMap"))
        assert not cluster.knows("Mapping")
        spec = {
            "group": "getambassador.io",
            "names": {"kind": "Mapping", "plural": "mappings", "singular": "mapping"},
            "scope": "Namespaced",
            "versions": [
                {
                    "name": "v3alpha1",
                    "served": True,
                    "storage": True,
                    "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
                }
            ],
        }
        definition = {
            "kind": "CustomResourceDefinition",
            "metadata": {"name": "mappings.getambassador.io"},
            "spec": spec,
        }
        await create(east, {"apiVersion": "apiextensions.k8s.io/v1", **definition})
        async with asyncio.timeout(60):
            async for snapshot in stream:
                if snapshot.clusters[0].knows("Mapping"):
                    break
        with pytest.raises(BevelError):
            await watching.object("nowhere", "ConfigMap", SPACE, "ours")
        whole = await watching.object(cluster.cluster, "ConfigMap", SPACE, "ours")
        assert whole is not None and whole["data"] == {"k": "value"}


@pytest.mark.sandbox
async def test_namespace_selects_networks_as_their_member_sees_them(east: RunningSandbox) -> None:
    """`-n` without a preset: the inventory tells of the network, and its other organizations are others' business."""
    network = api.load("besu-two-clusters")
    homes = ("supplychain-bes", "carrier-bes")
    async with await KubeClient.connect(context_of(east), str(east.kubeconfig)) as client:
        await inventory.write(client, inventory.document(network.name, dump(network), "plan", "east"))
    await create(east, *map(namespace, homes), *(config_map("here", home) for home in homes))

    async def seen(*wanted: str) -> Snapshot:
        return await api.snapshot((), [context_of(east)], kubeconfig=str(east.kubeconfig), namespaces=wanted)

    snapshot = await seen("supplychain-bes")
    releases = [step for step in snapshot.networks[0].steps if step.kind == "release" and step.organization]
    assert {step.organization for step in releases if step.managed} == {"supplychain"}
    found = {obj["metadata"]["namespace"] for obj in snapshot.clusters[0].of("ConfigMap")}
    assert "supplychain-bes" in found and "carrier-bes" not in found
    alone = await seen("elsewhere-bes")
    assert alone.networks == ()
    assert {obj["metadata"]["namespace"] for obj in alone.clusters[0].of("ConfigMap")} == {HOME}
    with pytest.raises(BevelError, match="elsewhere-bes"):
        await api.snapshot(kubeconfig=str(east.kubeconfig), namespaces=["elsewhere-bes"])


def test_of_objects_only_what_is_judged_stays() -> None:
    container = {
        "name": "c",
        "image": "i",
        "args": ["secret script"],
        "env": [{"name": "PASSWORD", "value": "hunter2"}],
    }
    pod = {
        "kind": "Pod",
        "metadata": {"name": "p", "managedFields": [{}], "annotations": {"a": "b"}},
        "spec": {"containers": [container]},
        "status": {"phase": "Running", "podIPs": []},
    }
    assert "hunter2" not in json.dumps(reduce_object(pod)) and "script" not in json.dumps(pod)
    secret = {
        "kind": "Secret",
        "metadata": {"name": "s"},
        "data": {"k": "aHVudGVyMg=="},
        "stringData": {"k": "hunter2"},
    }
    assert reduce_object(secret) == {"kind": "Secret", "metadata": {"name": "s"}}


def test_events_keep_their_message_and_object() -> None:
    about = {"kind": "Pod", "name": "a-0", "namespace": "ns", "uid": "u", "fieldPath": "spec.containers{a}"}
    said = {"reason": "Failed", "message": "no", "type": "Warning", "count": 3}
    event = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": "a-0.1", "namespace": "ns", "resourceVersion": "7", "uid": "e", "managedFields": [{}]},
        "involvedObject": {**about, "apiVersion": "v1", "resourceVersion": "6"},
        "source": {"component": "kubelet", "host": "node-1"},
        **said,
    }
    assert reduce_object(event) == {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": "a-0.1", "namespace": "ns", "resourceVersion": "7"},
        "involvedObject": about,
        "source": {"component": "kubelet"},
        **said,
    }


def test_releases_with_records_elsewhere_are_installed() -> None:
    labels = {"owner": "helm", "name": "kept", "version": "2", "status": "deployed"}
    record = {
        "kind": "ConfigMap",
        "metadata": {"name": "sh.helm.release.v1.kept.v2", "namespace": "a", "labels": labels},
    }
    notes = {"meta.helm.sh/release-name": "of-flux", "meta.helm.sh/release-namespace": "a"}
    meta = {
        "name": "node",
        "namespace": "a",
        "annotations": notes,
        "labels": {"helm.toolkit.fluxcd.io/name": "of-flux"},
    }
    workload = reduce_object({"kind": "StatefulSet", "metadata": meta, "spec": {}})
    found = read_releases({"ConfigMap": (record,), "StatefulSet": (workload,)}, {})
    assert [(one.name, one.revision, one.status) for one in found] == [
        ("kept", 2, "deployed"),
        ("of-flux", 0, "deployed"),
    ]


async def test_watched_preset_takes_the_recorded_domains(tmp_path: Path) -> None:
    recorded = api.load("besu-two-clusters")
    clusters = [
        cluster.model_copy(update={"domain": address_names.make_placeholder(number, "sslip.io")})
        for number, cluster in enumerate(recorded.clusters, 1)
    ]

    async def connect(*_: object) -> KubeClient:
        return await asyncio.Future()

    for domains in (clusters, recorded.clusters):
        network = recorded.model_copy(update={"clusters": tuple(domains)})
        watching = Watching(WatchScope(networks=(network,), kubeconfig=str(tmp_path / "none"), connect=connect))
        others = [cluster.model_copy(update={"domain": f"{cluster.name}.example.org"}) for cluster in recorded.clusters]
        watching._add_found_networks({recorded.name: dump(recorded.model_copy(update={"clusters": tuple(others)}))}, {})
        seen = [cluster.domain for cluster in watching.networks()[0].clusters]
        await watching.__aexit__()
        assert seen == [cluster.domain for cluster in others]
