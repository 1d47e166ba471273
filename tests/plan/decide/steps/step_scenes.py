"""Small states for the rules that run after the review, which `ClusterModel.propose` does not reach.

A `Scene` starts from a network that `ClusterModel` has deployed, so its records are the real ones. A test changes a few
objects, and gets a proposal with only the steps that it is about.
"""

from __future__ import annotations

import base64
import copy
import functools
import gzip
import json
from dataclasses import replace

import pytest
import yaml

from bevel_tui.charts.located_chart import LocatedChart
from bevel_tui.clusters.secret_references import Secrets
from bevel_tui.network.save import dump
from bevel_tui.plan.changes import PlannedChanges
from bevel_tui.plan.corrections import list_revisions
from bevel_tui.plan.decide.attendance import find_attendance
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.steps.release_digests import release_digest, shorten
from bevel_tui.plan.decide.steps.step_actions import PlannedCharts
from bevel_tui.plan.observed.drift import add_helm_marks
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer
from bevel_tui.plan.observed.step_questions import PatchedDigest, PresetSecrets, UnpackedRecord
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records import labels
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import POD_NAME_LABEL, KubeObject
from bevel_tui.records.steps import Expected, HandoffStep, ObjectRef, ReleaseStep, SecretValue
from tests.laws.cluster_model import ClusterModel
from tests.laws.sample_networks import make_network
from tests.network.documents import build_network

FORBIDDEN = Forbidden(Code.ACCESS_DENIED, "It is forbidden.")
SILENCE = NoAnswer(Code.CLUSTER_UNREACHABLE, "It does not respond.")
CHART = LocatedChart("sha256:1111", "the cache", "1.0.0")
#: a secret of the preset, whose value is "new"
TOKEN = SecretValue(env="TOKEN")
EARLIER, NOON, LATER = (f"2026-01-01T{hour}:00:00Z" for hour in (11, 12, 13))

INSTALL = Decision("install", "it is not installed", ready=False)
UPGRADE = Decision("upgrade", "it was edited", ready=False)
REFUSE = Decision("refuse", "another tool installed it")
UNREADY = Decision("none", "it is installed as planned", ready=False)

_OWNERS = {"east": "alpha", "west": "beta", "south": "gamma"}
_API_VERSIONS = {
    "StatefulSet": "apps/v1",
    "Deployment": "apps/v1",
    "Job": "batch/v1",
    "ClusterRole": "rbac.authorization.k8s.io/v1",
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
}
_COMMAND_OPTIONS = ("allowed", "left_alone", "only_repairs", "corrections", "scope", "close", "checks_inside")
_CHAINCODE = {
    "name": "assets",
    "version": "1",
    "external": {"image": "registry.test/assets:1"},
    "collections": [{"name": "prices", "organizations": ["alpha", "beta"]}],
}
#: each is a sample network with some changes
_NETWORKS = {
    "besu": ("besu",),
    "five-orderers": ("fabric",),
    "fabric": (
        "fabric",
        ("organizations.0.fabric", {"orderers": 2, "peers": 2, "users": [{"name": "ann"}]}),
        ("organizations.1.fabric", {"orderers": 0, "peers": 1}),
        ("organizations.2.fabric", {"orderers": 1, "peers": 1}),
        ("platform.chaincodes", [_CHAINCODE]),
    ),
}


def cases(names, table):
    """Parametrize a test with a table whose keys are the IDs of its cases."""
    return pytest.mark.parametrize(names, list(table.values()), ids=list(table))


def encode(text):
    return base64.b64encode(text.encode()).decode()


def edit(network, *changes):
    return build_network(yaml.safe_load(dump(network)), *changes)


def change_organization(network, name, **fields):
    """Change an organization without validating the network again, which is slow."""
    changed = [one.model_copy(update=fields) if one.name == name else one for one in network.organizations]
    return network.model_copy(update={"organizations": tuple(changed)})


def locate(kind, name, namespace="alpha-bes"):
    return ObjectRef(_API_VERSIONS.get(kind, "v1"), kind, name, namespace)


def make_release(name, *refs, cluster="east", **fields):
    """Return a release of the cluster's organization that renders `refs`."""
    namespace = fields.pop("namespace", f"{_OWNERS[cluster]}-bes")
    defaults = {
        "id": f"{cluster}/{namespace}/{name}",
        "organization": _OWNERS[cluster],
        "chart": "sample",
        "chart_version": CHART.version,
        "values": {"size": 1},
        "expects": tuple(map(Expected, refs)),
    }
    return ReleaseStep(cluster=cluster, namespace=namespace, release=name, **(defaults | fields))


def make_handoff(source, **fields):
    """Return a handoff of the key `level`, by default from alpha to beta."""
    defaults = {"id": "handoff", "cluster": "east", "organization": "alpha", "target_cluster": "west", "key": "level"}
    return HandoffStep(source=source, **(defaults | fields))


def make_object(ref, metadata=None, **content):
    """Return a healthy object. A workload reads the ConfigMap `settings`, and a Service leads to the pods of `node`."""
    container = {"name": "main", "image": "node:1", "envFrom": [{"configMapRef": {"name": "settings"}}]}
    template = {"metadata": {"labels": {"app": ref.name}}, "spec": {"containers": [container]}}
    workload = {
        "spec": {"replicas": 1, "template": template},
        "status": {"readyReplicas": 1, "updatedReplicas": 1, "availableReplicas": 1},
    }
    defaults = {
        "StatefulSet": workload,
        "Deployment": workload,
        "Service": {"spec": {"selector": {"app": "node"}}},
        "ConfigMap": {"data": {"level": "info"}},
        "Job": {"status": {"conditions": [{"type": "Complete", "status": "True"}], "completionTime": NOON}},
    }
    metadata = {"name": ref.name, "namespace": ref.namespace, **(metadata or {})}
    return (
        {"apiVersion": ref.api_version, "kind": ref.kind, "metadata": metadata} | defaults.get(ref.kind, {}) | content
    )


def make_pod(workload, *, started=LATER, is_ready=True, **content):
    """Return the pod of a StatefulSet."""
    status = {
        "conditions": [{"type": "Ready", "status": str(is_ready)}],
        "containerStatuses": [{"name": "main", "state": {"running": {"startedAt": started}}}],
    }
    ref = locate("Pod", workload.first_pod, workload.namespace)
    return make_object(ref, {"labels": {POD_NAME_LABEL: ref.name}}, **({"status": status} | content))


def locate_record(step, revision=1):
    return locate("Secret", f"sh.helm.release.v1.{step.release}.v{revision}", step.namespace)


WORKLOAD, SERVICE, SETTINGS = locate("StatefulSet", "node"), locate("Service", "node"), locate("ConfigMap", "settings")
JOB = locate("Job", "job")
NODE = make_release("node", WORKLOAD, SERVICE, SETTINGS)
TASK = make_release("task", JOB)


@functools.cache
def _deploy(name):
    ledger, *changes = _NETWORKS[name]
    network = edit(make_network(ledger), *changes) if changes else make_network(ledger)
    model = ClusterModel()
    model.deploy(network).enforce()
    return model, model.propose(network)


class _SceneAnswers(dict):
    """The answers of a scene, and those of its model to all other questions."""

    def __init__(self, replies, others):
        self.replies, self.others = replies, others

    def __contains__(self, question):
        return True

    def __missing__(self, question):
        reply = self.replies.get(type(question))
        self[question] = reply(question) if reply else self.others[question]
        return self[question]


def _unpack(question):
    try:
        return question.unpack(question.record)
    except ValueError as error:
        return error


class Scene:
    """The clusters of a deployed network. `replies` has a function for each further type of question."""

    def __init__(self, network="besu"):
        model, self.deployed = _deploy(network)
        self.model = model.copy()
        self.network = self.deployed.network
        self.record = self.deployed.last.record
        self.replies = {
            PlannedCharts: lambda question: {step.id: CHART for step in question.releases},
            PresetSecrets: lambda _: Secrets({TOKEN: "new"}),
            PatchedDigest: lambda _: "patched",
            UnpackedRecord: _unpack,
        }

    def step(self, step_id):
        return self.deployed.plan.step(step_id)

    def put(self, *objects, cluster="east"):
        self.model.objects_in(cluster).update({KubeObject(obj).ref: obj for obj in objects})

    def delete(self, *refs, cluster="east"):
        self.model.delete_objects(cluster, lambda ref: ref in refs)

    def change(self, ref, path, value, *, by="", cluster="east"):
        """Set a field, whose path is a dotted text or a tuple. `by` is the field manager that makes it at noon."""
        *parents, key = path.split(".") if isinstance(path, str) else path
        part = obj = copy.deepcopy(self.model.objects_in(cluster)[ref])
        for parent in parents:
            part = part.setdefault(parent, {})
        part[key] = value
        if by:
            owned = functools.reduce(lambda inner, name: {f"f:{name}": inner}, reversed([*parents, key]), {})
            entry = {"manager": by, "operation": "Update", "time": NOON, "fieldsV1": owned}
            obj["metadata"].setdefault("managedFields", []).append(entry)
        self.put(obj, cluster=cluster)

    def annotate(self, ref, key, value, *, cluster="east"):
        self.change(ref, ("metadata", "annotations", key), value, cluster=cluster)

    def install(self, step, revision=1, status="deployed", *, marks=None, files=None, **content):
        """Leave what Helm leaves. `marks` replaces labels of the record, or removes them with None.

        `content` replaces parts of the record, such as its `config`.
        """
        files = files or {}
        objects = [make_object(ref) for ref in list_rendered(step, with_hooks=False)]
        chart_files = [{"name": name, "data": base64.b64encode(data).decode()} for name, data in files.items()]
        release = {
            "name": step.release,
            "namespace": step.namespace,
            "version": revision,
            "chart": {"metadata": {"name": step.chart, "version": CHART.version}, "files": chart_files},
            "config": step.values,
            "manifest": "\n---\n".join(json.dumps({**obj, "status": None}) for obj in objects),
        }
        packed = base64.b64encode(gzip.compress(json.dumps(release | content, default=str).encode(), 1)).decode()
        all_marks = {
            "owner": "helm",
            "name": step.release,
            "version": str(revision),
            "status": status,
            labels.NETWORK: self.network.name,
            labels.DIGEST: release_digest(step, CHART.digest, files),
            labels.WRITTEN: str(revision),
            labels.CHART: shorten(CHART.digest),
            labels.PATCHED: "patched",
            **{labels.REVISION_PREFIX + name: str(number) for name, number in list_revisions(step).items()},
            **(marks or {}),
        }
        metadata = {"labels": {key: text for key, text in all_marks.items() if text is not None}}
        record = make_object(locate_record(step, revision), metadata, data={"release": encode(packed)}, values={})
        self.put(record, *(add_helm_marks(obj, step.namespace, step.release) for obj in objects), cluster=step.cluster)
        if revision > 1 and status == "deployed":
            self.change(locate_record(step, revision - 1), "metadata.labels.status", "superseded", cluster=step.cluster)

    def upgrade_by_hand(self, step):
        """Add a second revision with other values, to which Helm copies the labels of the first."""
        self.install(step, 2, marks={labels.WRITTEN: "1"}, config={"size": 9})

    def observe(self, *away):
        running = self.model.evaluate(lambda running: running, self.deployed.network)
        clusters = {name: cluster for name, cluster in running.clusters.items() if name not in away}
        return replace(running, clusters=clusters, answers=_SceneAnswers(self.replies, running.answers))

    def propose(self, *steps, former=None, silent=(), unreachable=(), last=None, **fields):
        """Return a proposal for `steps`, or else for the whole network. By default, the last deployment had them too.

        `last` replaces fields of the last deployment, and `fields` those of the command or of the proposal.
        """
        away = dict.fromkeys((*silent, *unreachable), BevelError(Code.CLUSTER_UNREACHABLE, "It does not respond."))
        options = {name: fields.pop(name) for name in _COMMAND_OPTIONS if name in fields}
        command = replace(self.deployed.command, away=away, silent=frozenset(silent), **options)
        plan = replace(self.deployed.plan, steps=steps) if steps else self.deployed.plan
        former = plan.steps if former is None else tuple(former)
        defaults = {
            "command": command,
            "running": self.observe(*away),
            "attendance": find_attendance(self.network, self.deployed.network, command),
            "network": self.network,
            "plan": plan,
            "changes": PlannedChanges(self.record, former, self.network, plan),
            "last": replace(self.deployed.last, record=self.record, steps=former, **(last or {})),
        }
        return replace(self.deployed, **(defaults | fields))
