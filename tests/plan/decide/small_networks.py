"""Small networks with the organizations alpha in cluster east and beta in cluster west, and models that run them."""

from __future__ import annotations

import base64
import hashlib
from dataclasses import replace

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.observed.ledger_members import find_node_keys
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedCluster
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.network.documents import build_network

CLAIM = "PersistentVolumeClaim"
DELETED = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
FORBIDDEN = Forbidden(Code.ACCESS_DENIED, "You may not read that.")

_NODES = {
    "besu": ({"validators": 1, "members": 0}, {"members": 1}),
    "quorum": ({"validators": 4, "members": 0}, {"members": 1}),
    "fabric": ({"orderers": 1, "peers": 1}, {"orderers": 0, "peers": 1}),
}
WITHOUT_BETA = (("organizations.1", ...), ("clusters.1", ...))
TWO_MEMBERS = ("organizations.1.besu.members", 2)
PUBLIC = ("access", "public")


def describe_cluster(name):
    return {"name": name, "context": name, "domain": f"{name}.example.test"}


def add_gamma(ledger="besu", cluster="north", **nodes):
    """Return the changes that add a third organization."""
    organization = ("organizations.2", {"name": "gamma", "cluster": cluster, ledger: nodes})
    return (("clusters.2", describe_cluster("north")), organization) if cluster == "north" else (organization,)


def make_preset(*changes, ledger="besu"):
    """Return the unresolved preset, with the changes as in `with_values`."""
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {"type": ledger},
        "gateway": {"type": "haproxy"},
        "clusters": [describe_cluster("east"), describe_cluster("west")],
        "organizations": [
            {"name": name, "cluster": cluster, ledger: nodes}
            for name, cluster, nodes in zip(("alpha", "beta"), ("east", "west"), _NODES[ledger], strict=True)
        ],
    }
    return build_network(document, *changes)


def make_fabric(*changes):
    return make_preset(*changes, ledger="fabric")


class EditableModel(ClusterModel):
    """A model with a clock, in which a test sets single objects and the answers that no object gives."""

    def __init__(self):
        super().__init__()
        self.time = 0.0
        self.answers = {}

    def evaluate(self, rule, network, clusters=None):
        def run_rule(running):
            running.answers.update(self.answers)
            return rule(replace(running, time=self.time))

        return super().evaluate(run_rule, network, clusters)

    def propose_alone(self, network, organization, name="deploy", **options):
        """Propose a command of an operator who runs one organization, and can only read its cluster."""
        own = seen_by(network, [organization])
        command = Command(name, planner=plan_network, **options)
        clusters = {one.cluster: ObservedCluster(one.cluster) for one in own.organizations if one.managed}
        return self.evaluate(lambda running: decide(own, running, command), own, clusters)

    def begin(self, network, **options):
        """Leave a deployment that has stored its records, and nothing else."""
        proposal = self.propose(network, **options)
        proposal.enforce()
        self.store_first_record(proposal)
        return self

    def put(self, context, kind, name, namespace=None, *, metadata=None, **content):
        """Add an object, or replace parts of it. Copies of a model share their objects, so none is edited in place."""
        ref = ObjectRef("apps/v1" if kind == "StatefulSet" else "v1", kind, name, namespace)
        objects = self.objects_in(context)
        former = objects.get(ref, {"apiVersion": ref.api_version, "kind": kind, "metadata": {}})
        metadata = {**former["metadata"], "name": name, "namespace": namespace, **(metadata or {})}
        objects[ref] = {**former, **content, "metadata": metadata}
        return KubeObject(objects[ref])

    def edit_record(self, changes, contexts=("east", "west"), ref=None):
        """Set keys in the founding records, or in those at `ref`. None removes a key."""
        ref = ref or founding_ref("trade")
        for context in contexts:
            data = self.objects_in(context)[ref]["data"] | changes
            kept = {key: text for key, text in data.items() if text is not None}
            self.put(context, ref.kind, ref.name, ref.namespace, data=kept)
        return self

    def lose_records(self):
        for context in self.objects:
            self.delete_records(context)
        return self

    def lose(self, context, namespace, *kinds):
        """Delete the objects of some kinds in a namespace, or all of them."""
        self.delete_objects(context, lambda ref: ref.namespace == namespace and (not kinds or ref.kind in kinds))
        return self

    def uninstall(self, context, *releases):
        records = {f"sh.helm.release.v1.{release}.v1" for release in releases}
        self.delete_objects(context, lambda ref: ref.name in records)
        return self


_DEPLOYED = {}


def deploy(network):
    """Return a model of its own in which the network runs."""
    key = network.model_dump_json(exclude_unset=True, warnings=False)
    if key not in _DEPLOYED:
        model = EditableModel()
        model.deploy(network, allowed=("access",)).enforce()
        _DEPLOYED[key] = model
    return _DEPLOYED[key].copy()


def delete_claim(model, step_id="west/beta-bes/member-beta-1", policy="Delete", prefix="data"):
    """Give a Besu node a running pod with a claim that is being deleted."""
    cluster, namespace, release = step_id.split("/")
    pod = f"besu-node-{release}-0"
    claim = f"{prefix}-{pod}"
    model.put(cluster, CLAIM, claim, namespace, metadata=DELETED, spec={"volumeName": claim})
    model.put(cluster, "PersistentVolume", claim, spec={"persistentVolumeReclaimPolicy": policy})
    volumes = model.put(cluster, "Pod", pod, namespace).json.get("spec", {}).get("volumes", [])
    spec = {"nodeName": "node", "volumes": [*volumes, {"persistentVolumeClaim": {"claimName": claim}}]}
    labels = {"labels": {"statefulset.kubernetes.io/pod-name": pod}}
    model.put(cluster, "Pod", pod, namespace, metadata=labels, spec=spec)
    return model


def with_options(proposal, **options):
    return replace(proposal, command=replace(proposal.command, **options))


def with_record(proposal, **facts):
    """Return the proposal with other facts about the last deployment."""
    return replace(proposal, last=replace(proposal.last, record=replace(proposal.last.record, **facts)))


def find_step(steps, step_id):
    return next(step for step in steps if step.id == step_id)


def list_refused(proposal):
    """Return the code, or else the action, and the consent of each refused effect."""
    refused = (refusal.effect for refusal in proposal.refusals if refusal.row.outcome == "refuse")
    return list(dict.fromkeys((effect.code or effect.action, effect.name) for effect in refused))


def catch_error(function, *arguments, **options):
    with pytest.raises(BevelError) as raised:
        function(*arguments, **options)
    return raised.value


def publish_node_keys(model, network):
    """Give Besu's nodes valid public keys, and return the key by which the ledger knows each, by release."""
    for context, objects in model.objects.items():
        for ref in [ref for ref in objects if ref.kind == "Secret" and ref.name.endswith("-keys")]:
            public = base64.b64encode(hashlib.sha512(ref.name.encode()).hexdigest().encode()).decode()
            model.put(context, ref.kind, ref.name, ref.namespace, data=objects[ref]["data"] | {"nodekey.pub": public})

    def read_keys(running):
        keys = (find_node_keys(running, network, one) for one in network.organizations)
        return {release: key for own_keys in keys for (_, release), key in own_keys.items()}

    return model.evaluate(read_keys, network)
