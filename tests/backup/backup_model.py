"""Small deployed networks with their workloads and claims, and backups of them that the product's own rules write."""

from __future__ import annotations

import base64
import functools
import itertools
from dataclasses import replace
from datetime import datetime

import pytest

from bevel_tui.backup.decide.decide_volumes import decide_volumes
from bevel_tui.backup.decide.select_objects import select_backup
from bevel_tui.backup.restore import mark_restored
from bevel_tui.backup.restore_volumes import build_completion_patch
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.cluster_identities import MOVED_TO, format_homes, format_successor
from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.plan.observed.observed_state import Forbidden
from bevel_tui.plan.observed.rbac import MissingPermissions
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import RELEASE_ANNOTATION, KubeObject, Workload
from bevel_tui.records.steps import ObjectRef
from tests.laws.cluster_model import ClusterModel

CLAIM = "PersistentVolumeClaim"
INVENTORY, FOUNDING = inventory_ref("pay"), founding_ref("pay")
#: three times of backups
EARLIER, TAKEN, LATER = (f"2026-03-0{day}T00:00:00Z" for day in (1, 2, 3))
FORBIDDEN = Forbidden(Code.ACCESS_DENIED, "You may not read that.")
REGISTRY = {"server": "registry.example.test", "username": {"env": "USER_NAME"}, "password": {"env": "PASSWORD"}}
VAULT = {"address": "https://vault.example.test", "token": {"env": "VAULT_TOKEN"}}

_SERIALS = itertools.count(1)
_BESU = {"platform": {"type": "besu"}}
_FABRIC = {"platform": {"type": "fabric", "channels": [{"name": "main"}]}}
_VALIDATOR, _MEMBER = {"validators": 1, "members": 0}, {"members": 1}
_PEERS = {"mint": ("east", {"orderers": 1, "peers": 0}), "bank": ("west", {"peers": 2})}
_CHAINCODE = {
    "name": "assets",
    "version": "1",
    "external": {"image": "registry.example.test/assets:1"},
    "collections": [{"name": "prices", "organizations": ["bank"]}],
}
#: the settings of each network, and the cluster and nodes of its organizations
_LAYOUTS = {
    "alone": (_BESU, {"bank": ("west", _VALIDATOR)}),
    "apart": (_BESU, {"mint": ("east", _VALIDATOR), "bank": ("west", _MEMBER)}),
    "together": (_BESU, {"mint": ("west", _VALIDATOR), "bank": ("west", _MEMBER)}),
    "registry": (_BESU | {"registry": REGISTRY}, {"bank": ("west", _VALIDATOR)}),
    "vault": (_BESU | {"vault": VAULT}, {"mint": ("west", _VALIDATOR), "bank": ("west", _MEMBER)}),
    "fabric": (_FABRIC, _PEERS),
    "chaincode": (
        {"platform": _FABRIC["platform"] | {"chaincodes": [_CHAINCODE]}},
        _PEERS | {"mint": ("east", {"orderers": 1, "peers": 1})},
    ),
    "validators": (_BESU, {"bank": ("west", {"validators": 2, "members": 0}), "mint": ("east", _MEMBER)}),
    "only-mint": (_BESU, {"mint": ("east", _VALIDATOR)}),
}


def make_network(settings, organizations):
    return resolve_defaults(make_preset(settings, organizations))


def make_preset(settings, organizations):
    """A network whose defaults are not resolved yet. Each cluster is in the context of its name."""
    clusters = dict.fromkeys(cluster for cluster, _ in organizations.values())
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "pay",
        "gateway": {"type": "haproxy"},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.pay.test"} for name in clusters],
        "organizations": [
            {"name": name, "cluster": cluster, settings["platform"]["type"]: nodes}
            for name, (cluster, nodes) in organizations.items()
        ],
    }
    return Network.model_validate(document | settings)


def deploy_network(network):
    model = BackupModel()
    model.network = network
    model.deploy(network).enforce()
    model.proposal = model.propose(network, "back-up")
    model.install_workloads()
    model.responding = ("east", "west", "spare")
    return model


@functools.cache
def _deploy(layout, _ledger):
    return deploy_network(make_network(*_LAYOUTS[layout]))


def deploy(layout, ledger="production"):
    """A running network named pay, whose organization bank is in cluster west. Each `ledger` has its own keys."""
    return _deploy(layout, ledger).copy()


def make_object(kind, name, namespace=None, *, labels=None, annotations=None, **content):
    metadata = {"name": name, "labels": labels or {}, "annotations": annotations or {}}
    if namespace:
        metadata["namespace"] = namespace
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata, **content}


def encode(text):
    return base64.b64encode(text.encode()).decode()


def list_names(objects):
    return [KubeObject(obj).name for obj in objects]


def drop_objects(backup, *names):
    return replace(backup, objects=tuple(obj for obj in backup.objects if KubeObject(obj).name not in names))


def edit_data(obj, changes):
    """Return a Secret or ConfigMap with other data. A value of None removes its key."""
    return {**obj, "data": {key: text for key, text in (obj["data"] | changes).items() if text is not None}}


def edit_saved(backup, name, changes):
    objects = (edit_data(obj, changes) if KubeObject(obj).name == name else obj for obj in backup.objects)
    return replace(backup, objects=tuple(objects))


def edit_saved_records(backup, changes):
    return edit_saved(edit_saved(backup, INVENTORY.name, changes), FOUNDING.name, changes)


def annotate_object(obj, annotations):
    return {**obj, "metadata": {**obj["metadata"], "annotations": {**KubeObject(obj).annotations, **annotations}}}


def annotate_volume(volume, annotations):
    return replace(volume, claim=annotate_object(volume.claim, annotations))


def mark_as_retired(backup, successor):
    """Return the backup as if it were taken after a move to the cluster `successor`, which is a `Home`."""
    mark = {MOVED_TO: format_successor(successor)}
    objects = (annotate_object(obj, mark) if KubeObject(obj).ref == FOUNDING else obj for obj in backup.objects)
    return replace(backup, objects=tuple(objects))


def catch_error(function, *arguments, **options):
    with pytest.raises(BevelError) as caught:
        function(*arguments, **options)
    return caught.value


class BackupModel(ClusterModel):
    """Objects are replaced, never edited, because copies share them."""

    network: Network
    #: the permissions that the user lacks, as (resource, verb) pairs
    denied = frozenset()

    def install_workloads(self):
        """Replace the model's bare StatefulSets and claims with those that the charts and Kubernetes create."""
        for context in self.objects:
            self.delete_objects(context, lambda ref: ref.kind in ("StatefulSet", CLAIM))
        for step in select_releases(self.proposal.plan.steps):
            for workload in map(Workload, manifests(step) if step.organization else ()):
                if workload.kind == "StatefulSet":
                    self._install_stateful_set(step, workload)

    def _install_stateful_set(self, step, workload):
        annotations = {RELEASE_ANNOTATION: step.release}
        self.put(step.cluster, workload.json, namespace=step.namespace, annotations=annotations, generation=1)
        for template in workload.claim_templates:
            name = f"{template.name}-{workload.name}-0"
            spec = {"accessModes": ["ReadWriteOnce"], "volumeName": f"pv-{name}"}
            claim = make_object(CLAIM, name, step.namespace, spec=spec, status={"phase": "Bound"})
            self.put(step.cluster, claim, creationTimestamp="2026-01-01T00:00:00Z")

    def put(self, context, obj, **metadata):
        """Store an object, with a new UID unless it has one, and return it."""
        stored = {**obj, "metadata": {"uid": f"uid-{next(_SERIALS)}", **obj["metadata"], **metadata}}
        self.objects_in(context)[KubeObject(stored).ref] = stored
        return stored

    def find(self, context, name, namespace=None):
        objects = self.objects_in(context)
        (found,) = (obj for ref, obj in objects.items() if ref.name == name and namespace in (None, ref.namespace))
        return found

    def annotate(self, context, name, annotations):
        obj = self.find(context, name)
        self.put(context, obj, annotations={**KubeObject(obj).annotations, **annotations})

    def edit(self, context, name, changes, namespace=None):
        self.put(context, edit_data(self.find(context, name, namespace), changes))

    def delete(self, context, *names):
        self.delete_objects(context, lambda ref: ref.name in names)

    def delete_namespace(self, context, name):
        self.delete_objects(context, lambda ref: name in (ref.namespace, ref.name))

    def scale_down(self, context, *names):
        """Stop the named StatefulSets, or else all of them."""
        for ref, obj in list(self.objects_in(context).items()):
            if ref.kind == "StatefulSet" and (ref.name in names or not names):
                self.put(context, {**obj, "spec": {**obj["spec"], "replicas": 0}}, generation=2)

    def edit_records(self, context, changes):
        for record in (INVENTORY, FOUNDING):
            self.edit(context, record.name, changes)

    def adopt(self, context, home):
        """Leave the records of a deployment that has moved cluster west to a context, and recorded it as `home`."""
        for record in (INVENTORY, FOUNDING):
            self.put(context, edit_data(self.find("west", record.name), format_homes({"west": home})))

    def hide_uid(self, context):
        """Forbid reading the namespace that identifies a cluster, and no other."""
        self.failures[self.identify(context), "kube-system"] = FORBIDDEN

    def forbid_namespace(self, context, namespace):
        self.failures[self.identify(context), namespace] = FORBIDDEN

    def find_failure(self, context, question):
        subject = getattr(question, "ref", question)
        place = subject.name if isinstance(subject, ObjectRef) and subject.kind == "Namespace" else subject.namespace
        return super().find_failure(context, question) or self.failures.get((self.identify(context), place))

    def retire(self, context, successor):
        """Leave the mark of a move to the cluster `successor`, which is a `Home`."""
        self.annotate(context, FOUNDING.name, {MOVED_TO: format_successor(successor)})

    def mark(self, context, name, organization="bank"):
        """Put the recorded fingerprint on an object, as a complete deployment does, and return the annotation."""
        recorded = fingerprints.read_recorded(self.find(context, FOUNDING.name)["data"])
        annotation = {fingerprints.ANNOTATION: fingerprints.format_mark("pay", recorded[organization])}
        self.annotate(context, name, annotation)
        return annotation

    def look(self, context="west"):
        """What a restore of cluster west observes in a context."""
        return self.observe("pay", "west", context)

    def propose_backup(self, time=TAKEN):
        """The proposal from after the deployment, with today's objects. That spares planning again."""
        running = self.evaluate(lambda running: running, self.network)
        answers = _AnswersWithPermissions(running.answers, self.denied)
        running = replace(running, answers=answers, time=datetime.fromisoformat(time).timestamp())
        return replace(self.proposal, running=running)

    def back_up(self, organization="bank", time=TAKEN, *, volumes=False):
        proposal = self.propose_backup(time)
        backup = select_backup(find_organization(self.network, organization), proposal, ("west",))
        if not volumes:
            return backup
        copies = decide_volumes(proposal, [organization], "copy", ()).organizations[organization].copies
        return replace(backup, volumes=tuple(volume for copy in copies for volume in copy.volumes.values()))

    def restore_objects(self, backup, context, *, only_records=False):
        for obj in map(KubeObject, backup.objects):
            if obj.namespace == HOME or not only_records:
                self.put(context, mark_restored(obj, backup))

    def restore_volumes(self, backup, context, *names):
        """Leave the claims that a finished restore leaves, for the named volumes or else for all."""
        for volume in backup.volumes:
            if volume.name in names or not names:
                annotations = build_completion_patch(backup, volume)["metadata"]["annotations"]
                claim = {**volume.claim, "status": {"phase": "Bound"}}
                self.put(context, claim, annotations=annotations, labels={RESTORED_FOR: "pay"})


class _AnswersWithPermissions(dict):
    def __init__(self, answers, denied):
        self.answers, self.denied = answers, denied

    def __contains__(self, question):
        return question in self.answers

    def __missing__(self, question):
        if isinstance(question, MissingPermissions):
            return tuple(need for need in question.needs if (need.resource, need.verb) in self.denied)
        return self.answers[question]
