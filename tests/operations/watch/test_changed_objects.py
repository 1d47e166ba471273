"""Which changes of a deployed object count, how they are shown, and how they are undone. An API server keeps the managers."""

import base64
import gzip
import json
from copy import deepcopy

import pytest
import yaml

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.masking.redaction import MASK
from bevel_tui.operations.deploy.install.reclaim_fields import reclaim_changed_objects
from bevel_tui.plan.observed.drift_summary import compare_namespace
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from tests.marks import repeated
from tests.operations.deploy.cluster_rules import apply_rule

MANIFEST = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: node}
spec:
  replicas: 1
  serviceName: node
  selector: {matchLabels: {app: node}}
  template:
    metadata: {labels: {app: node}}
    spec:
      hostNetwork: false
      containers:
        - name: node
          image: node:1
          args: [--password, first-one]
          env: [{name: ID, value: "assets:1"}, {name: DB_PW, value: first-one}, {name: EMPTY, value: ""}]
          resources: {limits: {cpu: 1000m, memory: 1Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: node}
spec: {type: LoadBalancer, selector: {app: node}, ports: [{name: grpc, port: 7051}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: node}
data: {node.toml: "size=1\\nport=1\\n", 30303: "node:30303"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: besu-peers}
data: {static-nodes.json: "[]"}
---
apiVersion: v1
kind: Secret
metadata: {name: node}
stringData: {word: first-one}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: node, labels: {backup: daily}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1024Mi}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: node}
spec: {podSelector: {}, ingress: [{ports: [{port: 7051}]}]}
"""
OBJECTS = list(yaml.safe_load_all(MANIFEST))
CONTAINER = "/spec/template/spec/containers/0"
IN_NODE = "template.spec.containers[node]"


class Release:
    """A release in namespace `default`. Helm 4 applies its objects, and Helm 3 creates them."""

    def __init__(self, client, server=None):
        self.client, self.server = client, server

    @staticmethod
    def mark(obj):
        annotations = {"meta.helm.sh/release-name": "node", "meta.helm.sh/release-namespace": "default"}
        labels = {**obj["metadata"].get("labels", {}), "app.kubernetes.io/managed-by": "Helm"}
        metadata = {**obj["metadata"], "namespace": "default", "labels": labels, "annotations": annotations}
        return {**deepcopy(obj), "metadata": metadata}

    async def install(self, helm):
        self.client.manager = "helm"
        for obj in map(self.mark, OBJECTS):
            await (self.client.apply(obj) if helm == 4 else self.client.create(obj))
        record = json.dumps({"name": "node", "version": 1, "manifest": MANIFEST}).encode()
        labels = {"owner": "helm", "name": "node", "status": "deployed", "version": "1", "modifiedAt": "1000"}
        metadata = {"name": "sh.helm.release.v1.node.v1", "namespace": "default"}
        await self.client.create(
            {
                "apiVersion": "v1",
                "kind": "Secret",
                "metadata": {**metadata, "labels": {**labels, "bevel-tui.dev/digest": "1"}},
                "data": {"release": base64.b64encode(base64.b64encode(gzip.compress(record))).decode()},
            }
        )
        self.client.manager = "bevel-tui"

    async def apply_again(self):
        for obj in map(self.mark, OBJECTS):
            await self.client.apply(obj, manager="helm")

    def find(self, kind, name="node"):
        return KubeObject(
            self.mark(next(o for o in map(KubeObject, OBJECTS) if (o.kind, o.name) == (kind, name)).json)
        ).ref

    async def edit(self, kind, operation, path, value=None, *, by="kubectl-edit", name="node"):
        self.client.manager = by
        await self.client.patch(self.find(kind, name), [{"op": operation, "path": path, "value": value}], kind="json")
        self.client.manager = "bevel-tui"

    async def compare(self):
        return await apply_rule(self.client, lambda cluster: compare_namespace(cluster, "default").changed)


@pytest.fixture
async def release(tmp_path):
    async with SimulatedCluster("east") as server:
        kubeconfig = str(write_kubeconfig([server], tmp_path / "kubeconfig"))
        async with await KubeClient.connect("east", kubeconfig) as client:
            yield Release(client, server)


EDITS = [
    (("StatefulSet", "replace", f"{CONTAINER}/env/0/value", "assets:2"), f"{IN_NODE}.env[ID].value", "assets:1", "assets:2"),
    (("StatefulSet", "add", f"{CONTAINER}/env/0", {"name": "NEW", "value": "1"}), f"{IN_NODE}.env[NEW] (added)", "", "1"),
    (("StatefulSet", "remove", f"{CONTAINER}/env/0"), f"{IN_NODE}.env[ID] (removed)", "assets:1", ""),
    (("StatefulSet", "replace", f"{CONTAINER}/resources/limits/memory", "1Mi"), f"{IN_NODE}.resources.limits.memory", "1Gi", "1Mi"),
    (("StatefulSet", "replace", f"{CONTAINER}/env/1/value", "other-one"), f"{IN_NODE}.env[DB_PW].value", MASK, MASK),
    (("StatefulSet", "replace", f"{CONTAINER}/args/1", "other-one"), f"{IN_NODE}.args", MASK, MASK),
    (("StatefulSet", "replace", "/spec/replicas", 2), "replicas", "1", "2"),
    (("Service", "replace", "/spec/type", "ClusterIP"), "type", "LoadBalancer", "ClusterIP"),
    (("Service", "replace", "/spec/ports/0/port", 7052), "ports", "7051", "7052"),
    (("Service", "add", "/spec/selector/track", "new"), "selector.track (added)", "", "new"),
    (("ConfigMap", "replace", "/data/node.toml", "size=1\nport=2\n"), "data.node.toml.port", "1", "2"),
    (("ConfigMap", "add", "/data/TIMEOUT", "60"), "data.TIMEOUT (added)", "", "60"),
    (("ConfigMap", "replace", "/data/30303", "node:1"), "data.30303", "node:30303", "node:1"),
    (("Secret", "replace", "/data/word", "b3RoZXItb25l"), "data.word", MASK, MASK),
    (("PersistentVolumeClaim", "replace", "/metadata/labels/backup", "never"), "labels.backup", "daily", "never"),
    (("NetworkPolicy", "replace", "/spec/ingress/0/ports/0/port", 80), "ingress[0].ports", "7051", "80"),
]  # fmt: skip


@pytest.mark.parametrize("helm", [repeated(3), 4])
@pytest.mark.parametrize(("edit", "field", "old", "new"), EDITS, ids=[each[1] for each in EDITS])
async def test_a_change_has_both_values_unless_they_are_secret(release, helm, edit, field, old, new):
    await release.install(helm)
    await release.edit(*edit)
    (change,) = await release.compare()
    assert (change.kind, change.release, dict(change.values)) == (edit[0], "node", {field: (old, new)})
    assert (change.by, bool(change.when)) == (("", False) if edit[1] == "remove" else ("kubectl-edit", True))
    assert "-one" not in repr(change)


@pytest.mark.parametrize("helm", [3, 4])
async def test_defaults_controllers_and_scripts_are_no_changes(release, helm):
    await release.install(helm)
    await release.edit("StatefulSet", "replace", "/spec/replicas", 3, by="k3s")
    restart = {"kubectl.kubernetes.io/restartedAt": "now"}
    await release.edit("StatefulSet", "add", "/spec/template/metadata/annotations", restart, by="kubectl-rollout")
    await release.edit("Service", "add", "/metadata/annotations/pool", "first", by="metallb")
    await release.edit("ConfigMap", "replace", "/data/node.toml", "renewed", by="bevel-tui")
    await release.edit(
        "ConfigMap", "replace", "/data/static-nodes.json", "[1]", by="kubectl-replace", name="besu-peers"
    )
    for port in (80, 7051):
        await release.edit("NetworkPolicy", "replace", "/spec/ingress/0/ports/0/port", port)
    assert await release.compare() == ()


@pytest.mark.parametrize("helm", [3, 4])
async def test_what_a_webhook_rewrites_is_no_change(release, helm):
    def use_mirror(kind, obj):
        if kind.kind == "StatefulSet":
            obj["spec"]["template"]["spec"]["containers"][0]["image"] = "mirror/node:1"

    release.server.api.plugins.append(use_mirror)
    await release.install(helm)
    await release.edit("StatefulSet", "replace", "/spec/replicas", 0)
    assert [change.fields for change in await release.compare()] == [("replicas",)]


async def test_a_forbidden_kind_is_not_compared(release):
    def forbid_config_maps(request):
        if request.path.endswith("/configmaps"):
            raise ApiRefusal(403, "forbidden", reason="Forbidden")

    await release.install(4)
    await release.edit("ConfigMap", "add", "/data/TIMEOUT", "60")
    await release.client.delete(release.find("Service"))
    release.server.faults.append(forbid_config_maps)
    assert [(change.kind, change.fields) for change in await release.compare()] == [("Service", ("(deleted)",))]


async def test_a_later_policy_of_somebody_else_is_a_change(release):
    await release.install(4)
    metadata = {"name": "deny", "namespace": "default"}
    policy = {**OBJECTS[-1], "metadata": metadata, "spec": {"podSelector": {}}}
    await release.client.apply(policy, manager="kubectl")
    (change,) = await release.compare()
    assert (change.name, change.release, change.by) == ("deny", "", "kubectl")


async def test_an_upgrade_overwrites_deployed_fields_and_keeps_additions(release):
    async def render():
        return OBJECTS

    await release.install(4)
    await release.edit("Service", "replace", "/spec/ports/0/port", 7052)
    await release.edit("ConfigMap", "replace", "/data/node.toml", "other")
    await release.edit("ConfigMap", "add", "/data/TIMEOUT", "60")
    await reclaim_changed_objects(release.client, "default", OBJECTS, render)
    await release.apply_again()
    assert [change.fields for change in await release.compare()] == [("data.TIMEOUT (added)",)]
