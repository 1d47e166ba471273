"""Small running networks whose keys, volumes and nodes a test can damage one at a time.

The organizations alpha, beta, gamma and delta each have their own cluster. A node is named as in messages, such as
``alpha/orderer1``. Unlike `ClusterModel`, this model has the charts' StatefulSets and claims, and the marks that a complete
deployment leaves on them.
"""

from __future__ import annotations

import functools
import json
from dataclasses import replace
from datetime import UTC, datetime

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.recording import founding_record
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.final_plan import plan_command
from bevel_tui.plan.observed import fingerprints, stored_positions
from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.observed.questions import BundleReports, ComparedBlocks, ImportedBundles, NewestBlocks
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.records.labels import HOME, RESTORED
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.platforms.besu.partners import BANK, make_settings

CLAIM = "PersistentVolumeClaim"
CLUSTERS = {"alpha": "east", "beta": "south", "gamma": "west", "delta": "north"}
DEPLOYED = "2026-02-01T00:00:00Z"
BACKUP = "2026-03-01T00:00:00Z"
LATER = "2026-04-01T00:00:00Z"
NOW = datetime(2026, 6, 1, tzinfo=UTC)

_BESU = {"type": "besu"}
_ONE_CHANNEL = {"type": "fabric", "channels": [{"name": "main"}]}
_TWO_CHANNELS = {"type": "fabric", "channels": [{"name": "main"}, {"name": "side", "participants": ["alpha", "gamma"]}]}
_VAULT = {"vault": {"address": "https://vault.test:8200", "token": {"env": "TOKEN"}}}
_RANGES = {"gateway": {"type": "ambassador"}, "exposure": {"source_ranges": ["10.0.0.0/8"]}}


def besu(validators, members=0):
    return {"validators": validators, "members": members}


def fabric(orderers, peers):
    return {"orderers": orderers, "peers": peers}


def _describe_collections(**members):
    collections = [{"name": name, "organizations": names} for name, names in members.items()]
    chaincode = {"name": "assets", "external": {"image": "example.test/assets:1"}, "collections": collections}
    return {**_ONE_CHANNEL, "chaincodes": [chaincode]}


#: the platform, the nodes of each organization, and any other fields of the preset
LAYOUTS = {
    "besu": (_BESU, [besu(4), besu(1, 1), besu(0, 1)], {}),
    "halves": (_BESU, [besu(2), besu(2), besu(0, 1)], {}),
    "sole": (_BESU, [besu(1), besu(0, 1), besu(0, 1)], {}),
    "public": (_BESU, [besu(1), besu(0, 1), besu(0, 1)], {"access": "public", "exposure": {"rpc": "public"}}),
    "partner": ({**_BESU, "external_nodes": [BANK]}, [besu(4), besu(0, 1)], {}),
    "joined": (make_settings(), [{"members": 1}, {"members": 1}], {}),
    "clique": ({**_BESU, "consensus": "clique", "version": "23.10.2"}, [besu(1), besu(0, 1)], {}),
    "tessera": (
        {**_BESU, "transaction_manager": "tessera", "version": "23.10.2"},
        [besu(1), besu(0, 1), besu(0, 1)],
        _RANGES | _VAULT,
    ),
    "vault": (_BESU, [besu(2), besu(2)], _VAULT),
    "fabric": (_TWO_CHANNELS, [fabric(2, 1), fabric(0, 2), fabric(1, 1)], {}),
    "solo": (_ONE_CHANNEL, [fabric(1, 0), fabric(0, 1), fabric(0, 1)], {}),
    "raft": (_ONE_CHANNEL, [fabric(3, 0), fabric(0, 1)], {}),
    "collections": (
        _describe_collections(prices=["beta"], orders=["beta", "gamma"]),
        [fabric(1, 0), fabric(0, 1), fabric(0, 1)],
        {},
    ),
    "quorum": ({"type": "quorum"}, [besu(4), {"members": 1}], _RANGES),
    "indy": (
        {"type": "indy"},
        [{"trustee": True, "stewards": 3}, {"stewards": 1}],
        {"gateway": {"type": "ambassador"}, "access": "public"},
    ),
    "corda": ({"type": "corda"}, [{"notaries": 1, "nodes": 0}, {"nodes": 1}], _RANGES),
}


def make_network(layout, **changes):
    """Return a layout's preset. `changes` has other nodes for an organization, or None to drop it."""
    return _make_network(layout, json.dumps(changes))


@functools.cache
def _make_network(layout, changes):
    settings, nodes, fields = LAYOUTS[layout]
    members = dict(zip(CLUSTERS, nodes, strict=False)) | json.loads(changes)
    members = {name: nodes for name, nodes in members.items() if nodes is not None}
    clusters = [{"name": CLUSTERS[name], "context": CLUSTERS[name]} for name in members]
    if settings["type"] != "indy":
        clusters = [{**cluster, "domain": f"{cluster['name']}.trade.test"} for cluster in clusters]
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": settings,
        "gateway": {"type": "haproxy"},
        "clusters": clusters,
        "organizations": [
            {"name": name, "cluster": CLUSTERS[name], settings["type"]: nodes} for name, nodes in members.items()
        ],
    }
    return resolve_defaults(Network.model_validate(document | fields))


def end_chain(block, last_hash=""):
    """Return the positions of a volume that ends at a block, on a ledger without channels."""
    return {"": ChainPosition(block + 1, last_hash)}


def end_channel(block, consenters=None, **fields):
    """Return the positions of a volume that ends at a block of channel main. `consenters` are release names."""
    hosts = consenters and tuple((f"key-of-{name}", f"{name}.trade.test") for name in consenters)
    return {"main": ChainPosition(block + 1, consenters=hosts, **fields)}


def change_organization(network, name, **fields):
    organizations = (one.model_copy(update=fields) if one.name == name else one for one in network.organizations)
    return network.model_copy(update={"organizations": tuple(organizations)})


def change_record(proposal, **fields):
    """Return a proposal whose last deployment has left another record."""
    return replace(proposal, last=replace(proposal.last, record=replace(proposal.last.record, **fields)))


def change_former_steps(proposal, step_ids, **fields):
    steps = (replace(step, **fields) if step.id in step_ids else step for step in proposal.former_steps)
    return replace(proposal, last=replace(proposal.last, steps=tuple(steps)))


def deploy_layout(layout, **changes):
    """Return a network at block 9 whose nodes are all ready. The `changes` were made in a second deployment."""
    return _deploy_layout(layout, json.dumps(changes)).copy()


@functools.cache
def _deploy_layout(layout, changes):
    model = deploy_layout(layout) if json.loads(changes) else DamageModel(make_network(layout))
    model.network = _make_network(layout, changes)
    proposal = model.deploy(model.network)
    proposal.enforce()
    model.steps = proposal.plan.steps
    model.mark_data()
    model.height = 9
    return model


class DamageModel(ClusterModel):
    """Objects and attributes are replaced, never edited, because copies share them."""

    def __init__(self, network):
        super().__init__()
        self.network = network
        self.steps = plan_network(network).steps
        self.kubeconfig = None
        #: the steps that other operators' bundles report as done
        self.reported_ids = frozenset()
        #: what single nodes report instead of the defaults, by name. None means that the node does not respond
        self.reports = {}
        #: the queries to the nodes since the last call of `plan`
        self.queries = []

    def plan(self, network=None, name="check", *, operator=(), **options):
        """Return the proposal that the rules get. An `operator` only manages and sees the named organizations."""
        network = seen_by(network or self.network, operator)
        command = Command(name, planner=plan_network, **options)
        used = [one.cluster for one in network.organizations if one.managed and one.cluster not in command.away]
        clusters = {cluster: ObservedCluster(cluster, self.kubeconfig) for cluster in used}
        self.queries = []

        def plan_observed(running):
            running = replace(running, answers=_NodeAnswers(self, running.answers), time=NOW.timestamp())
            return plan_command(network, running, command)

        return self.evaluate(plan_observed, network, clusters)

    def begin(self, network):
        """Leave the records of a run that was killed before its first step."""
        self.store_first_record(self.propose(network))

    def find_step(self, node):
        organization, release = node.split("/")
        return next(step for step in select_releases(self.steps, organization) if step.release == release)

    def find_namespace(self, organization):
        return select_releases(self.steps, organization)[0].namespace

    def list_objects(self, organization, kind):
        objects = self.objects_in(CLUSTERS[organization])
        return [KubeObject(obj) for ref, obj in objects.items() if ref.kind == kind and ref.namespace != HOME]

    def find_object(self, organization, name, kind="Secret"):
        return next(obj for obj in self.list_objects(organization, kind) if obj.name == name)

    def put(self, organization, obj, *, metadata=(), **content):
        """Store an object with other top-level fields, and with additional `metadata`."""
        changed = {**obj, **content, "metadata": {**obj["metadata"], **dict(metadata)}}
        self.objects_in(CLUSTERS[organization])[KubeObject(changed).ref] = changed

    def create(self, organization, kind, name, *, metadata=(), **content):
        """Store a new object in an organization's namespace."""
        place = {"name": name, "namespace": None if kind == "Namespace" else self.find_namespace(organization)}
        obj = {"apiVersion": "batch/v1" if kind == "Job" else "v1", "kind": kind, "metadata": place}
        self.put(organization, obj, metadata=metadata, **content)

    def delete(self, organization, *names):
        known_names = {ref.name for ref in self.objects_in(CLUSTERS[organization])}
        assert known_names.issuperset(names)
        self.delete_objects(CLUSTERS[organization], lambda ref: ref.name in names)

    def delete_namespace(self, *organizations):
        for organization in organizations:
            namespace = self.find_namespace(organization)
            self.delete_objects(CLUSTERS[organization], lambda ref, name=namespace: name in (ref.namespace, ref.name))

    def delete_keys_and_releases(self, *organizations):
        for organization in organizations:
            self.delete(organization, *(secret.name for secret in self.list_objects(organization, "Secret")))

    def delete_all_records(self):
        for context in self.objects:
            self.delete_records(context)

    def restore_records(self, organization, source=None, taken=BACKUP):
        """Replace the records in an organization's cluster with those in a backup of the model `source`."""
        for ref, record in list((source or self).objects[CLUSTERS[organization]].items()):
            if ref.namespace == HOME and ref.kind == "ConfigMap":
                self.put(organization, record, metadata={"annotations": {RESTORED: taken}})

    def mark_data(self):
        proposal = self.plan(name="deploy")
        record = founding_record.build_initial_record(proposal, proposal.running, is_changing=False)
        for cluster, marks in founding_record._list_missing_marks(proposal, record, proposal.running):
            for ref, mark in marks.items():
                obj = self.objects[cluster][ref]
                metadata = {**obj["metadata"], "annotations": {fingerprints.ANNOTATION: mark}}
                self.objects[cluster][ref] = {**obj, "metadata": metadata}

    def remove_marks(self, *organizations):
        """Leave the keys and claims as they are before a deployment completes."""
        for organization in organizations or [one.name for one in self.network.organizations]:
            for obj in (*self.list_objects(organization, "Secret"), *self.list_objects(organization, CLAIM)):
                self.put(organization, obj, metadata={"annotations": {}})

    def list_sets(self, node):
        step = self.find_step(node)
        objects = self.objects_in(step.cluster)
        return [Workload(objects[ref]) for ref in list_rendered(step, "StatefulSet") if ref in objects]

    def list_claims(self, node):
        step = self.find_step(node)
        refs = self.observe("trade", step.cluster, step.cluster).claims_of(step)
        return [KubeObject(self.objects_in(step.cluster)[ref]) for ref in refs]

    def change_claims(self, node, containing="", **changes):
        for claim in self.list_claims(node):
            if containing in claim.name:
                self.put(self.find_step(node).organization, claim, **changes)

    def scale(self, node, replicas, *, ready=0):
        for workload in self.list_sets(node):
            spec = {**workload.spec, "replicas": replicas}
            self.put(self.find_step(node).organization, workload, spec=spec, status={"readyReplicas": ready})

    def stop_node(self, node, positions=None):
        """Scale a node to 0. With `positions`, a backup has then read its volume."""
        self.scale(node, 0)
        for claim in self.list_claims(node) if positions else ():
            token = stored_positions.read_idle_token(claim, self.list_sets(node))
            annotation = {stored_positions.ANNOTATION: stored_positions.format_positions(positions, token)}
            self.put(
                self.find_step(node).organization, claim, metadata={"annotations": {**claim.annotations, **annotation}}
            )

    def uninstall(self, *nodes):
        for node in nodes:
            step = self.find_step(node)
            refs = {self._locate_release(step), *list_rendered(step, "StatefulSet")}
            self.delete_objects(step.cluster, refs.__contains__)

    def fail_release(self, node):
        step = self.find_step(node)
        record = KubeObject(self.objects_in(step.cluster)[self._locate_release(step)])
        self.put(step.organization, record, metadata={"labels": {**record.labels, "status": "failed"}})

    def lose_volumes(self, *nodes, containing=""):
        """Stop the nodes and delete their claims."""
        for node in nodes:
            self.scale(node, 0)
            names = [claim.name for claim in self.list_claims(node) if containing in claim.name]
            self.delete(self.find_step(node).organization, *names)

    def replace_volume(self, node, containing="", annotations=(), **content):
        """Give a node the new claims that its StatefulSets create."""
        metadata = {"annotations": dict(annotations), "creationTimestamp": LATER}
        self.change_claims(node, containing, metadata=metadata, **content)

    def restore_volume(self, node, positions=None, taken=BACKUP):
        """Leave a node's claims as a restore does. Without `positions`, it could not read them."""
        step = self.find_step(node)
        self.delete_objects(step.cluster, set(list_rendered(step, "StatefulSet")).__contains__)
        annotations = {RESTORED: taken}
        if positions:
            annotations[stored_positions.ANNOTATION] = stored_positions.format_positions(positions, taken)
        self.change_claims(node, metadata={"annotations": annotations})

    def add_job(self, node, completed=None):
        """Add a release's first Job. Without the time at which it `completed`, it is still running."""
        step = self.find_step(node)
        status = {"active": 1}
        if completed:
            status = {"completionTime": completed, "conditions": [{"type": "Complete", "status": "True"}]}
        self.create(step.organization, "Job", list_rendered(step, "Job")[0].name, status=status)

    def add_mounting_pod(self, organization, source):
        """Add a running pod with a volume from the given `source`."""
        container = {"name": "node", "volumeMounts": [{"name": "files", "mountPath": "/files"}]}
        spec = {"containers": [container], "volumes": [{"name": "files", **source}]}
        status = {"containerStatuses": [{"name": "node", "state": {"running": {}}}]}
        self.create(organization, "Pod", "node-0", spec=spec, status=status)

    def _locate_release(self, step):
        return ObjectRef("v1", "Secret", f"sh.helm.release.v1.{step.release}.v1", step.namespace)

    def _install(self, proposal, step):
        super()._install(proposal, step)
        if not isinstance(step, ReleaseStep) or not step.organization or not list_rendered(step, "StatefulSet"):
            return
        objects = self.objects_in(step.cluster)
        for workload in map(Workload, manifests(step)):
            if workload.kind != "StatefulSet":
                continue
            installed = objects[ObjectRef("apps/v1", "StatefulSet", workload.name, step.namespace)]
            spec = {**workload.spec, "replicas": 1}
            self.put(step.organization, installed, spec=spec, status={"replicas": 1, "readyReplicas": 1})
            claim = objects.pop(ObjectRef("v1", CLAIM, f"data-{workload.name}-0", step.namespace))
            for template in workload.claim_templates:
                metadata = {"name": f"{template.name}-{workload.name}-0", "creationTimestamp": DEPLOYED}
                self.put(step.organization, claim, metadata=metadata, spec={}, status={"phase": "Bound"})


class _NodeAnswers(dict):
    """Adds the `DamageModel`'s bundles and reports to the answers of a `ClusterModel`."""

    def __init__(self, model, answers):
        self.model, self.answers = model, answers

    def __contains__(self, question):
        return question in self.answers

    def __missing__(self, question):
        if isinstance(question, ImportedBundles):
            return BundleReports(self.model.reported_ids, {})
        if isinstance(question, NewestBlocks):
            self.model.queries.append(question)
            names = {step.id: f"{step.organization}/{step.release}" for step in select_releases(question.plan.steps)}
            readings = {step_id: self._report(names[step_id]) for step_id in question.nodes}
            return {step_id: channels for step_id, channels in readings.items() if channels is not None}
        if isinstance(question, ComparedBlocks):
            self.model.queries.append(question)
            by_channel = {}
            for node in (*question.nodes, *question.others):
                for channel, figures in (self._report(str(node)) or {}).items():
                    by_channel.setdefault(channel, {})[node] = figures
            return by_channel
        return self.answers[question]

    def _report(self, node):
        """Return a node's figures for each channel. The entry ``channels`` of its report limits them."""
        report = self.model.reports.get(node, {})
        if report is None or self.model.height is None:
            return None
        figures = {"height": self.model.height, **self.model.figures, **report}
        channels = [channel.name for channel in getattr(self.model.network.platform, "channels", ())] or [""]
        channels = figures.pop("channels", channels)
        return {channel: replace(UNNAMED, channel=channel, **figures) for channel in channels}
