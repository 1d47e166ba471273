"""Small deployed networks whose clusters a test can change one object at a time, for rules about moves and removals."""

from __future__ import annotations

import functools
from dataclasses import replace

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.final_plan import plan_command
from bevel_tui.plan.decide.moves.cluster_rules import require_former_clusters
from bevel_tui.plan.observed import cluster_identities, fingerprints
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedCluster, Releases
from bevel_tui.plan.observed.questions import OtherCluster
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import NETWORK
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.plan.decide.move_model import MoveModel

CLAIM = "PersistentVolumeClaim"
DENIED = Forbidden(Code.ACCESS_DENIED, "Denied.")
RECORDS = (inventory_ref("pay"), founding_ref("pay"))
#: the metadata of an object that is being deleted
TERMINATING = {"deletionTimestamp": "2027-01-01T00:00:00Z"}
_API_VERSIONS = {
    "StatefulSet": "apps/v1",
    "Deployment": "apps/v1",
    "VolumeSnapshot": "snapshot.storage.k8s.io/v1",
    "VolumeSnapshotContent": "snapshot.storage.k8s.io/v1",
}
_DEPLOYED = {}


def make_network(platform, organizations, contexts=None, **fields):
    """Return the network pay. `organizations` maps each name to a pair of its cluster and its nodes."""
    platform = {"type": platform} if isinstance(platform, str) else platform
    clusters = dict.fromkeys(cluster for cluster, _ in organizations.values())
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "pay",
        "platform": platform,
        "gateway": {"type": "haproxy"},
        "clusters": [
            {"name": name, "context": (contexts or {}).get(name, name), "domain": f"{name}.pay.test"}
            for name in clusters
        ],
        "organizations": [
            {"name": name, "cluster": cluster, platform["type"]: nodes}
            for name, (cluster, nodes) in organizations.items()
        ],
        **fields,
    }
    return resolve_defaults(Network.model_validate(document))


def deploy(network):
    """Return clusters in which the network has been deployed. The caller may change them."""
    key = network.model_dump_json(warnings=False)
    if key not in _DEPLOYED:
        model = EditableModel(network)
        model.deploy(network).enforce()
        _DEPLOYED[key] = model
    return _DEPLOYED[key].copy()


def shared_state(build):
    """Decorate a function that builds a model, so that it runs once and each caller gets a copy."""
    cached = functools.cache(build)
    return functools.wraps(build)(lambda *arguments, **options: cached(*arguments, **options).copy())


def make_object(kind, namespace, name, metadata=None, **content):
    metadata = {"name": name, "namespace": namespace, "uid": f"uid-of-{name}", **(metadata or {})}
    return {"apiVersion": _API_VERSIONS.get(kind, "v1"), "kind": kind, "metadata": metadata, **content}


def make_pod(namespace, stateful_set, phase="Running"):
    name = f"{stateful_set}-0"
    labels = {"statefulset.kubernetes.io/pod-name": name}
    return make_object("Pod", namespace, name, {"labels": labels}, status={"phase": phase})


def make_release_record(namespace, release, network):
    """Return the Secret in which Helm records a release. It has no network label if `network` is None."""
    labels = {"owner": "helm", "name": release, "version": "1", "status": "deployed"}
    labels |= {NETWORK: network} if network else {}
    name = f"sh.helm.release.v1.{release}.v1"
    return make_object("Secret", namespace, name, {"labels": labels}, values={})


def mark_for(network):
    """Return the metadata with which a complete deployment marks a network's keys and volumes."""
    return {"annotations": {fingerprints.ANNOTATION: fingerprints.format_mark(network, {})}}


def find_step(steps, step_id):
    (step,) = (step for step in steps if step.id == step_id)
    return step


def find_release(steps, name):
    (step,) = (step for step in select_releases(steps) if step.release == name)
    return step


class EditableModel(MoveModel):
    """Clusters that a run does not connect to can be read if their contexts are in `responding`."""

    def __init__(self, network=None):
        super().__init__()
        self.network = network
        #: the errors that come in place of answers, by (context, kind, namespace or the name of a Namespace)
        self.local_failures = {}
        #: results that replace the model's own, by question
        self.fixed_answers = {}

    def find_failure(self, context, question):
        target = getattr(question, "ref", question)
        kind = "Secret" if isinstance(question, Releases) else target.kind
        place = target.name if kind == "Namespace" and target is not question else target.namespace
        return self.local_failures.get((context, kind, place)) or super().find_failure(context, question)

    def search(self, network, context):
        found = super().search(network, context)
        # in the base class, a server's URL is the same as its UID, which hides what a rule knows about a cluster
        return replace(found, site=replace(found.site, server=f"https://{self.identify(context)}"))

    def evaluate(self, rule, network, clusters=None):
        def add_answers(running):
            running.answers.update({**dict(self._list_other_clusters(network.name)), **self.fixed_answers})
            return rule(running)

        return super().evaluate(add_answers, network, clusters)

    def _list_other_clusters(self, name):
        for cluster in self.network.clusters:
            if cluster.context in self.responding:
                own = [one for one in self.network.organizations if one.cluster == cluster.name]
                namespaces = tuple(namespace_of(self.network, one) for one in own)
                question = OtherCluster(cluster.name, namespaces, self.network)
                yield question, self.observe(name, cluster.name, cluster.context)

    def plan(self, network=None, name="deploy", connected=None, **options):
        """Return the proposal that the rules get as their input. `connected` limits the run to some clusters."""
        network = network or self.network
        command = Command(name, planner=plan_network, **options)

        def plan_run(running):
            proposal = plan_command(network, running, command)
            if connected is None and proposal.former_state and command.goal.changes_releases:
                require_former_clusters(proposal, proposal.former_state, proposal.removals)
            return proposal

        clusters = {cluster: ObservedCluster(network.cluster(cluster).context) for cluster in connected or ()}
        return self.evaluate(plan_run, network, clusters)

    def forbid(self, context, kind, namespace, error=DENIED):
        self.local_failures = {**self.local_failures, (context, kind, namespace): error}

    def hide_uid(self, *contexts):
        for context in contexts:
            self.forbid(context, "Namespace", cluster_identities.SYSTEM.name)

    def add(self, context, *objects):
        for obj in objects:
            self.put(context, obj)

    def select(self, context, kind, name="", namespace=None):
        """Return the objects of a kind whose names contain `name`."""
        objects = self.list_objects(context, kind)
        return [obj for obj in objects if name in obj.name and namespace in (None, obj.namespace)]

    def change(self, context, kind, name="", namespace=None, metadata=None, **content):
        """Replace fields of the objects that `select` finds."""
        objects = self.select(context, kind, name, namespace)
        assert objects, f"{context} has no {kind} {name}"
        for obj in objects:
            self.put(context, {**obj, **content}, **(metadata or {}))

    def delete(self, context, kind, name="", namespace=None):
        refs = {obj.ref for obj in self.select(context, kind, name, namespace)}
        assert refs, f"{context} has no {kind} {name}"
        self.delete_objects(context, refs.__contains__)

    def delete_namespace(self, context, namespace):
        self.delete_objects(context, lambda ref: namespace in (ref.namespace, ref.name))

    def uninstall(self, context, namespace=None):
        """Leave only the keys and volumes."""
        self.delete(context, "Secret", "sh.helm.release", namespace)
        self.delete(context, "StatefulSet", namespace=namespace)

    def annotate_records(self, context, annotations):
        for record in (KubeObject(self.objects_in(context)[ref]) for ref in RECORDS):
            self.put(context, record, annotations={**record.annotations, **annotations})

    def rewrite_records(self, context, entries):
        """Replace entries in both records. An entry with the value None is deleted."""
        for record in (KubeObject(self.objects_in(context)[ref]) for ref in RECORDS):
            data = {key: text for key, text in {**record.data, **entries}.items() if text is not None}
            self.put(context, {**record, "data": data})

    def record_homes(self, context, **homes):
        """Make these the only clusters that the records in a context list."""
        nothing = dict.fromkeys((cluster_identities.KEY, cluster_identities.MOVES_KEY))
        self.rewrite_records(context, nothing | cluster_identities.format_homes(homes))

    def install_namesake(self, context, source):
        """Fill a context with what `source` would hold after a separate deployment of the preset to other clusters."""
        other = ClusterModel()
        other.cluster_by_context = {cluster.context: f"other-{cluster.name}" for cluster in self.network.clusters}
        other.cluster_by_context[source] = self.identify(context)
        other.deploy(self.network).enforce()
        self.objects[self.identify(context)] = other.objects_in(source)
