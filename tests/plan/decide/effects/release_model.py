"""Small networks in clusters whose Helm records have manifests, for the rules that run after the actions are chosen.

`ClusterModel` stops at the plan. Here a test states each release's action, and calls one rule with the result.
"""

from __future__ import annotations

import base64
import functools
import gzip
import json
from dataclasses import replace

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import propose_plan
from bevel_tui.plan.observed.cluster_view import ObservedClusterView
from bevel_tui.plan.observed.drift import add_helm_marks, find_drift
from bevel_tui.plan.observed.observed_state import Forbidden
from bevel_tui.plan.observed.step_questions import PresetSecrets, RenderedUpgrade, UnpackedRecord
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import DIGEST
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.plan.decide.effects.plain_objects import make_object

FORBIDDEN = Forbidden(Code.ACCESS_DENIED, "It is forbidden.")
ONE_VALIDATOR = {"validators": 1, "members": 0}
INSTALLED_DIGEST = "installed"
_HELM_FIELDS = {"manager": "helm", "fieldsV1": {"f:metadata": {"f:annotations": {"f:meta.helm.sh/release-name": {}}}}}


def make_preset(
    *nodes, name="trade", ledger="besu", gateway="haproxy", owners=("alpha", "beta"), cluster=None, **fields
):
    """Return a network with one organization in east and, if there are two sets of `nodes`, another in west.

    `cluster` has settings for each cluster, and `fields` replace whole sections of the preset.
    """
    sites = list(zip(owners, ("east", "west"), nodes or [ONE_VALIDATOR], strict=False))
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": name,
        "access": "members",
        "platform": {"type": ledger},
        "gateway": gateway if isinstance(gateway, dict) else {"type": gateway},
        "clusters": [
            {"name": site, "context": site, "domain": f"{site}.{name}.test", **(cluster or {})} for _, site, _ in sites
        ],
        "organizations": [{"name": owner, "cluster": site, ledger: counts} for owner, site, counts in sites],
    }
    return _load_preset(json.dumps(document | fields))


@functools.cache
def _load_preset(text):
    return resolve_defaults(Network.model_validate(json.loads(text)))


def find_step(network, step_id):
    return plan_network(network).step(step_id)


def deploy(network):
    """Return a model in which the network runs."""
    return _deploy_once(_ByIdentity(network))[0].copy()


def read_last_deployment(network, **facts):
    """Return what a proposal knows about the network once it runs, with these changes to its record."""
    last = _deploy_once(_ByIdentity(network))[1]
    return replace(last, record=replace(last.record, **facts))


class _ByIdentity:
    """A cache key for a network, which is not hashable. `make_preset` returns the same object for the same preset."""

    def __init__(self, network):
        self.network = network

    def __hash__(self):
        return id(self.network)

    def __eq__(self, other):
        return self.network is other.network


@functools.cache
def _deploy_once(key):
    model = ReleaseModel()
    model.deploy(key.network).enforce()
    return model, model.propose(key.network).last


def _encode(data):
    return base64.b64encode(data).decode()


class ReleaseModel(ClusterModel):
    def __init__(self):
        super().__init__()
        #: by step ID: the objects of an upgrade, its error, or a function that renders them from the chart's files
        self.charts = {}
        #: the upgrades that the rules have asked for
        self.rendered = []

    def copy(self):
        other = super().copy()
        other.charts, other.rendered = dict(self.charts), []
        return other

    def add(self, *objects, cluster="east"):
        self.objects_in(cluster).update({KubeObject(obj).ref: obj for obj in objects})

    def remove(self, kind, cluster="east"):
        self.delete_objects(cluster, lambda ref: ref.kind == kind)

    def forbid(self, kind, cluster="east"):
        self.failures[cluster, kind] = FORBIDDEN

    def install(self, step, *manifest, revision=1, status="deployed", labels=None, files=None, **content):
        """Store a revision as Helm does, and apply its manifest. `content` has further fields of Helm's record."""
        chart = {"files": [{"name": path, "data": _encode(data)} for path, data in (files or {}).items()]}
        text = "\n---\n".join(map(json.dumps, manifest))
        release = {"name": step.release, "version": revision, "manifest": text, "chart": chart, **content}
        packed = _encode(base64.b64encode(gzip.compress(json.dumps(release).encode())))
        own_labels = {"owner": "helm", "name": step.release, "version": str(revision), "status": status}
        record = make_object(
            "Secret",
            f"sh.helm.release.v1.{step.release}.v{revision}",
            step.namespace,
            labels={**own_labels, DIGEST: INSTALLED_DIGEST, **(labels or {})},
            data={"release": packed},
            values=step.values,
        )
        self.add(record, cluster=step.cluster)
        self.charts[step.id] = manifest
        for obj in manifest:
            self.edit(step, obj)

    def damage_record(self, step):
        objects = self.objects_in(step.cluster)
        for ref in [ref for ref in objects if ref.name.startswith(f"sh.helm.release.v1.{step.release}.v")]:
            objects[ref] = {**objects[ref], "data": {"release": "damaged"}}

    def edit(self, step, obj, added_fields=None):
        """Replace the live state of a release's object. kubectl manages the `added_fields`."""
        live = add_helm_marks(obj, step.namespace, step.release)
        editors = [{"manager": "kubectl-edit", "fieldsV1": added_fields}] if added_fields else []
        live["metadata"]["managedFields"] = [_HELM_FIELDS, *editors]
        self.add(live, cluster=step.cluster)

    def observe_network(self, network):
        running = self.evaluate(lambda running: running, network)
        return replace(running, answers=_StepAnswers(self, running.answers))

    def choose(self, step, action="upgrade", *, ignored=(), **fields):
        """Return a decision for a release, with its records and, if it changes, its drift."""
        observed = self.observe("trade", step.cluster, step.cluster)
        running = replace(observed, answers=_StepAnswers(self, observed.answers))
        decision = Decision(action, "", records=running.revisions(step), files={})
        if decision.records and decision.changes:
            cluster = ObservedClusterView(running, step.cluster)
            decision = replace(decision, drift=find_drift(cluster, step.namespace, decision.records, ignored))
        return replace(decision, **fields)

    def make_proposal(self, network, steps=None, command="deploy", **fields):
        """Return a proposal for the network's plan, or for these `steps`, to which no rule has been applied."""
        plan = plan_network(network)
        plan = plan if steps is None else replace(plan, steps=tuple(steps))
        command = Command(command, planner=plan_network) if isinstance(command, str) else command
        return replace(propose_plan(command, self.observe_network(network), network, plan).conclude(), **fields)


class _LiteralSecrets:
    """The values of a preset whose secrets are all given as text."""

    def data(self, step):
        return dict(step.data)


class _StepAnswers(dict):
    """Adds the answers that need a Helm record, a chart or the preset's secrets to those of `ClusterModel`."""

    def __init__(self, model, answers):
        self.model, self.answers = model, answers

    def __contains__(self, question):
        return question in self.answers

    def __missing__(self, question):
        match question:
            case UnpackedRecord():
                try:
                    return question.unpack(question.record)
                except ValueError as error:
                    return error
            case RenderedUpgrade():
                self.model.rendered.append(question)
                chart = self.model.charts[question.step_id]
                return chart(dict(question.files)) if callable(chart) else chart
            case PresetSecrets():
                return _LiteralSecrets()
        return self.answers[question]
