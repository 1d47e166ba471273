"""Deployed networks in memory, with real certificates, for the rules and the steps of a renewal.

The clusters run the renewal's Jobs and replace deleted pods at once, and note both in a journal. No ledger runs in them,
so the two readers that query nodes, `NodeStops` and `read_service_states`, answer what the test has set.
"""

from __future__ import annotations

import base64
import functools
import json
from collections import Counter
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.operation import StopSignal
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.kubernetes_objects.restricted_job import MARK
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.ledger.services import list_services
from bevel_tui.network.ledger.stop_rule import list_stoppable_nodes
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed.organization_certificates import read_expiry
from bevel_tui.platforms.common.certificates import vault_job
from bevel_tui.platforms.common.certificates.enrolment_records import (
    BEFORE,
    LISTS_KEY,
    REVOCATIONS,
    compute_fingerprint,
)
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate
from bevel_tui.platforms.common.organizations import find_organization, namespace_of
from bevel_tui.platforms.fabric.certificates.enrolment import PREPARES
from bevel_tui.platforms.fabric.certificates.identities import CA_SECRET
from bevel_tui.platforms.fabric.certificates.renewal_channels import CHANGES
from bevel_tui.records.errors import BevelError
from bevel_tui.records.labels import HOME, RENEWING
from bevel_tui.records.objects import Workload
from bevel_tui.renewal import missing_organizations, node_replacements, self_signed
from bevel_tui.renewal.decide.decide_renewal import list_due_renewals
from bevel_tui.renewal.decide.due_certificates import RenewalScope
from bevel_tui.renewal.renew import execute
from bevel_tui.sandbox.ledger_certificates import (
    create_authority,
    create_signing_certificate,
    issue_certificate,
    make_subject,
    reissue_certificate,
)
from tests.clusters.exchange.patchable_cluster import PatchableCluster, route_connections
from tests.laws.cluster_model import ClusterModel

DAY = 86400.0
MONTH = RenewalScope(30 * DAY)
POD_ADDRESS = "192.0.2.7"


def describe_network(platform, gateway, *organizations, **sections):
    """Return a preset. Each organization is its name, its cluster and its nodes."""
    clusters = dict.fromkeys(cluster for _, cluster, _ in organizations)
    return {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": platform,
        "gateway": {"type": gateway},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in clusters],
        "organizations": [
            {"name": name, "cluster": cluster, platform["type"]: nodes} for name, cluster, nodes in organizations
        ],
        **sections,
    }


def describe_fabric(orderers=3, peers=2):
    """alpha has no peers, so the ledger knows its administrator by certificate. beta and gamma each have a clerk."""
    return describe_network(
        {"type": "fabric", "state_database": "leveldb", "channels": [{"name": "orders", "participants": ["beta", "gamma"]}]},
        "haproxy",
        ("alpha", "east", {"orderers": orderers, "peers": 0}),
        ("beta", "west", {"orderers": 0, "peers": peers, "users": [{"name": "clerk"}]}),
        ("gamma", "west", {"orderers": 0, "peers": 1, "users": [{"name": "clerk"}]}),
    )  # fmt: skip


PRESETS = {
    "fabric": describe_fabric(),
    "besu": describe_network(
        {"type": "besu", "transaction_manager": "tessera"},
        "ambassador",
        ("alpha", "east", {"validators": 1, "members": 2}),
        ("beta", "west", {"validators": 0, "members": 1}),
        vault={"address": "https://vault.example.test:8200", "token": {"env": "VAULT_TOKEN"}},
    ),
    "corda": describe_network(
        {"type": "corda"},
        "ambassador",
        ("alpha", "east", {"notaries": 1, "nodes": 0}),
        ("beta", "west", {"nodes": 1}),
        ("gamma", "west", {"nodes": 1}),
        access="public",
    ),
}
#: the unit in the certificates of each Fabric identity
IDENTITIES = {
    "alpha": {"admin": "admin", "orderer1": "orderer", "orderer2": "orderer", "orderer3": "orderer"},
    "beta": {"admin": "admin", "clerk": "client", "peer0": "peer", "peer1": "peer"},
    "gamma": {"admin": "admin", "clerk": "client", "peer0": "peer"},
}


def build_network(document):
    return resolve_defaults(Network.model_validate(document))


@functools.cache
def load_network(platform):
    return build_network(PRESETS[platform])


@functools.cache
def deploy_model(platform):
    """Return the clusters after a deployment. They are shared, so copy them before a change."""
    model = ClusterModel()
    model.deploy(load_network(platform)).enforce()
    return model


@functools.cache
def _propose(platform):
    return deploy_model(platform).propose(load_network(platform), "operate")


def sign(data, key):
    return serialization.load_pem_private_key(key, None).sign(data, ec.ECDSA(hashes.SHA256()))


def summarize(reports):
    """Return each report as a line such as ``due beta/peer0: its reason``."""
    return [f"{one.state} {one.organization}/{one.name}" + (f": {one.text}" if one.text else "") for one in reports]


async def collect(reports):
    """Return the summary of the reports, and the error that ended them, if any."""
    received = []
    try:
        async for report in reports:
            received.append(report)
    except BevelError as error:
        return summarize(received), error
    return summarize(received), None


class MemoryLedger:
    """A running network. Nodes, pods and Secrets are named as ``organization/name``."""

    def __init__(self, platform):
        self.network = load_network(platform)
        self.proposal = _propose(platform)
        self.steps = self.proposal.plan.steps
        self.journal = []
        #: the states of the nodes that don't work, and what the stop rule reports before a node's turn
        self.states = {}
        self.stop_reports = {}
        #: what the checking Job reports about a node: always, or only when it expects a new certificate
        self.faults = {}
        self.new_faults = {}
        self.leaders = set()
        #: how many times each StatefulSet's next pod does not become ready
        self.failed_starts = Counter()
        #: the kinds of channel updates and the servers whose Jobs fail
        self.refused = set()
        #: (kind, old, new) of each channel update, and the arguments of each Job by its role
        self.channel_updates = []
        self.arguments = {}
        self.clusters = {name: _RenewalCluster(name, self) for name in ("east", "west")}
        for name, cluster in self.clusters.items():
            cluster.load(deploy_model(platform).objects[name])

    @property
    def connections(self):
        return {name: cluster.access for name, cluster in self.clusters.items()}

    def attach(self, monkeypatch):
        """Let the product find the clusters, and the nodes' states."""
        route_connections(monkeypatch, self.clusters)
        monkeypatch.setattr(missing_organizations, "read_service_states", self._read_service_states)
        for module in (node_replacements, self_signed):
            monkeypatch.setattr(module, "NodeStops", lambda network, steps, clusters: _ScriptedStops(self))
        return self

    def select(self, *names):
        self.network = seen_by(self.network, names)

    def locate(self, path):
        """Return the cluster, the namespace and the name."""
        owner, _, name = path.partition("/")
        organization = find_organization(self.network, owner)
        return self.clusters[organization.cluster], namespace_of(self.network, organization), name

    def find(self, kind, path):
        cluster, namespace, name = self.locate(path)
        return cluster.find(kind, namespace, name)

    def edit(self, kind, path, change):
        cluster, namespace, name = self.locate(path)
        cluster.edit(kind, namespace, name, change)

    def remove(self, kind, path):
        cluster, namespace, name = self.locate(path)
        cluster.remove(self.find(kind, path).api_version, kind, namespace, name)

    def read(self, path):
        cluster, namespace, name = self.locate(path)
        return cluster.read_secret(namespace, name)

    def write(self, path, values, **metadata):
        """Add values to a Secret, which is created if it is missing."""
        cluster, namespace, name = self.locate(path)
        cluster.add_secret(namespace, name, self.read(path) | values, **metadata)

    def set_ready(self, path, is_ready):
        cluster, namespace, name = self.locate(path)
        cluster.start_pod(namespace, name, is_ready)

    def mount(self, path, *secrets):
        volumes = [{"name": name, "secret": {"secretName": name}} for name in secrets]
        self.edit("StatefulSet", path, {"spec": {"template": {"spec": {"volumes": volumes}}}})

    def delete_claim(self, path):
        """Leave a StatefulSet's pod as the last holder of a claim whose volume would be deleted."""
        cluster, namespace, name = self.locate(path)
        volume = {"name": "data", "persistentVolumeClaim": {"claimName": f"data-{name}-0"}}
        self.edit("Pod", f"{path}-0", {"spec": {"nodeName": "worker", "volumes": [volume]}})
        deleted = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
        cluster.add("PersistentVolumeClaim", namespace, f"data-{name}-0", metadata=deleted, spec={"volumeName": name})
        cluster.add("PersistentVolume", None, name, spec={"persistentVolumeReclaimPolicy": "Delete"})

    def list_events(self, *verbs):
        return [event for event in self.journal if event.split()[0] in verbs]

    def list_marks(self):
        """Return the label of each release that a renewal has marked."""
        return {
            _name_path(namespace, obj["metadata"]["labels"]["name"]): obj["metadata"]["labels"][RENEWING]
            for cluster in self.clusters.values()
            for (_, _, namespace, _), obj in cluster.objects.items()
            if RENEWING in obj["metadata"].get("labels", {})
        }

    def list_kept_certificates(self):
        """Return the Secrets that still have a certificate from before a renewal."""
        return sorted(
            _name_path(namespace, name)
            for cluster in self.clusters.values()
            for (_, _, namespace, name), obj in cluster.objects.items()
            if any(key.endswith(BEFORE) for key in obj.get("data", {}))
        )

    async def decide(self, rule, now=None):
        """Apply a rule to the proposal, with the clusters as they are now."""
        start = start_observation(self.network, self.connections)
        return await evaluate(
            lambda running: rule(replace(self.proposal, network=self.network, running=running)),
            start if now is None else replace(start, time=now),
            self.connections,
        )

    async def propose(self, scope=MONTH, now=None):
        return await self.decide(functools.partial(list_due_renewals, scope=scope), now)

    async def list_due(self, scope=MONTH, now=None):
        return summarize((await self.propose(scope, now)).list_reports())

    async def execute(self, scope=MONTH, *, stop_signal=None, unguarded_ids=()):
        """Renew what is due, and return the result of `collect`."""
        proposal = await self.propose(scope)
        return await collect(execute(proposal, self.connections, stop_signal or StopSignal(), scope, unguarded_ids))

    async def _read_service_states(self, network, steps, clusters):
        return {
            service: {node: self.states.get(str(node), "working") for node in service.quorum.list_nodes()}
            for service in list_services(network)
        }


class FabricLedger(MemoryLedger):
    """At first, each CA has 900 days left, and each identity 300."""

    def __init__(self):
        super().__init__("fabric")
        for organization in IDENTITIES:
            self.issue(organization)

    def issue(self, organization, ca=900, *, lifetime=1024, **days):
        """Give an organization a new CA and new identities, with these days left. Only the chart's CAs last 1024."""
        cluster, namespace, _ = self.locate(organization)
        for name, values in _issue_secrets(organization, ca, lifetime, tuple(days.items())).items():
            cluster.add_secret(namespace, name, values)

    def read_end(self, path):
        """Return when a Secret's certificate expires."""
        values = self.read(path)
        return read_expiry(values.get("tls.crt") or values["signcerts"])

    def interrupt(self, path):
        """Leave an identity as a run does that is killed after it has written the new certificates."""
        authority = self.read(f"{path.partition('/')[0]}/{CA_SECRET}")
        for secret in (f"{path}-msp", f"{path}-tls"):
            values = self.read(secret)
            (key,) = values.keys() & {"signcerts", "servercrt", "clientcrt"}
            new = reissue_certificate(values[key], [], authority["tls.crt"], authority["tls.key"], 364)
            self.write(secret, {key: new, key + BEFORE: values[key]})

    def extend_ca(self, organization, *, is_interrupted=False):
        path = f"{organization}/{CA_SECRET}"
        old = self.read(path)
        longer = ExtendedCertificate(old["tls.crt"], datetime.now(UTC).replace(microsecond=0) + timedelta(1024))
        kept = {"tls.crt" + BEFORE: old["tls.crt"]} if is_interrupted else {}
        self.write(path, {"tls.crt": longer.signed(sign(longer.to_sign, old["tls.key"])), **kept})


@functools.cache
def _issue_secrets(organization, ca_days, lifetime, identity_days):
    ca, ca_key = create_authority(make_subject("", f"{organization}-ca"), [], lifetime, lifetime - ca_days)
    secrets = {CA_SECRET: {"tls.crt": ca, "tls.key": ca_key}}
    for name, days in (dict.fromkeys(IDENTITIES[organization], 300) | dict(identity_days)).items():
        unit = IDENTITIES[organization].get(name, "client")
        subject = make_subject("", f"{name}@{organization}-net", unit)
        certificate, key = issue_certificate(subject, [], ca, ca_key, 365, age=365 - days)
        secrets[f"{name}-msp"] = {"signcerts": certificate, "keystore": key, "cacerts": ca}
        # Bevel makes each user the administrator of their own MSP directory
        secrets[f"{name}-msp"]["admincerts"] = certificate if unit == "client" else secrets["admin-msp"]["signcerts"]
        side = "server" if unit in ("orderer", "peer") else "client"
        certificate, key = issue_certificate(subject, [], ca, ca_key, 365, age=365 - days)
        secrets[f"{name}-tls"] = {f"{side}crt": certificate, f"{side}key": key, "cacrt": ca}
    return secrets


def make_corda_pair(days=10):
    """Return the values of a TLS Secret from Corda's charts, with these days left."""
    certificate, key = create_signing_certificate(["service.example.test"], 365, 365 - days)
    return {"tls.crt": certificate, "tls.key": key}


def make_tessera_pair(hosts, days=10, common_name="tessera.example.test"):
    """Return the values of a TLS Secret from the Ethereum charts, whose CA is thrown away."""
    authority = create_authority(make_subject("", "DLT Root CA"), [])
    certificate, key = issue_certificate(make_subject("", common_name), hosts, *authority, 1000, age=1000 - days)
    return {"tls.crt": certificate, "tls.key": key}


def make_database_values(days=10, ca_name="database"):
    """Return the values of the Secret of Corda's database, which has the same name as its CA."""
    ca, ca_key = create_authority(make_subject("", ca_name), [])
    certificate, key = issue_certificate(make_subject("", "database"), [], ca, ca_key, 365, age=365 - days)
    return {"mongodb.pem": key + certificate, "mongoCA.crt": ca}


def _name_path(namespace, name):
    return f"{namespace.partition('-')[0]}/{name}"


class _ScriptedStops:
    def __init__(self, ledger):
        self.ledger = ledger
        self.nodes = {node.id: node for node in list_stoppable_nodes(ledger.network)}

    def find_node(self, step_id):
        return self.nodes.get(step_id)

    async def plan_lanes(self, nodes, *, unjoined_first):
        assert all(node.managed for node in nodes), "other operators' nodes cannot be planned"
        return [], {node for node in nodes if str(node) in self.ledger.states}

    async def wait_for_turn(self, node, check_stop):
        self.ledger.journal.append(f"turn {node}")
        for report in self.ledger.stop_reports.get(str(node), ()):
            yield report

    def end_stop(self, step_id):
        self.ledger.journal.append(f"end {self.nodes[step_id]}")

    def record_node_return(self, step_id):
        self.ledger.journal.append(f"return {self.nodes[step_id]}")


class _RenewalCluster(PatchableCluster):
    def __init__(self, context, ledger):
        super().__init__(context)
        self.ledger = ledger

    def load(self, objects):
        """Take the records, releases and workloads of a `ClusterModel`, whose other Secrets hold no certificates."""
        self.add("Namespace", None, "kube-system", metadata={"uid": self.context})
        self.add("Namespace", None, HOME)
        for ref, obj in objects.items():
            if ref.namespace == HOME or ref.kind == "Namespace":
                self.put(obj)
            elif "values" in obj:
                self.add("Secret", ref.namespace, ref.name, metadata=obj["metadata"], type="helm.sh/release.v1")
            elif ref.kind == "StatefulSet":
                variables = [{"name": name, "value": "set"} for name in vault_job.ENVIRONMENT]
                pod = {"initContainers": [{"name": PREPARES, "image": "example.test/tools:1", "env": variables}]}
                self.put({**obj, "spec": {"replicas": 1, "template": {"spec": pod}}})
                self.start_pod(ref.namespace, ref.name, True)

    def start_pod(self, namespace, name, is_ready):
        owners = {"ownerReferences": [{"kind": "StatefulSet", "name": name, "controller": True}]}
        conditions = [{"type": "Ready", "status": str(is_ready)}]
        status = {"phase": "Running", "podIP": POD_ADDRESS, "conditions": conditions}
        self.add("Pod", namespace, f"{name}-0", metadata=owners, status=status)
        self.status(
            "StatefulSet", namespace, name, observedGeneration=1, updatedReplicas=1, readyReplicas=int(is_ready)
        )

    async def delete(self, ref, **options):
        existed = await super().delete(ref, **options)
        if ref.kind == "Job":
            self.remove("v1", "Pod", ref.namespace, ref.name)
        elif ref.kind == "Pod":
            name = ref.name.removesuffix("-0")
            path = _name_path(ref.namespace, name)
            self.ledger.journal.append(f"restart {path}")
            self.ledger.failed_starts[path] -= 1
            self.start_pod(ref.namespace, name, self.ledger.failed_starts[path] < 0)
        return existed

    async def patch(self, ref, change):
        labels = change.get("metadata", {}).get("labels", {})
        if RENEWING in labels:
            release = self.find("Secret", ref.namespace, ref.name).labels["name"]
            self.ledger.journal.append(
                f"{'mark' if labels[RENEWING] else 'unmark'} {_name_path(ref.namespace, release)}"
            )
        return await super().patch(ref, change)

    def _begin(self, key):
        """Run a Job."""
        _, _, namespace, name = key
        (container,) = Workload(self.objects[key]).pod_spec.containers
        role, arguments = container.name, list(container["args"])
        variables = {variable["name"]: variable["value"] for variable in container.env}
        self.ledger.arguments.setdefault(role, []).append(arguments)
        run = {
            "renewal": self._enrol if variables.get("CA_HOST") else self._check_nodes,
            "signing": self._sign,
            "channel-certificates": functools.partial(self._update_channels, variables),
            "shown-certificate": self._ask_server,
        }.get(role)
        if run is None:
            self.ledger.journal.append(f"{role} {namespace.partition('-')[0]}")
        reports = [*(run(namespace, arguments) if run else ()), "end"]
        self.log[f"{namespace}/{name}/{role}"] = tuple(f"{MARK} {report}" for report in reports)
        self.add("Pod", namespace, name, metadata={"labels": {"job-name": name}}, status={"phase": "Succeeded"})

    def _enrol(self, namespace, arguments):
        authority = self.read_secret(namespace, CA_SECRET)
        tasks = [argument.split() for argument in arguments]
        owners = dict.fromkeys(task[4].rpartition("-")[0] for task in tasks)
        self.ledger.journal.append(f"enrol {_name_path(namespace, ','.join(owners))}")
        for _, number, _, _, secret, key, *_ in tasks:
            old = self.read_secret(namespace, secret)[key]
            new = reissue_certificate(old, [], authority["tls.crt"], authority["tls.key"])
            yield f"certificate {number} {base64.b64encode(new).decode()}"

    def _check_nodes(self, namespace, arguments):
        tasks = [argument.split() for argument in arguments]
        self.ledger.journal.append(f"check {_name_path(namespace, ','.join(task[1] for task in tasks))}")
        for _, name, _, _, fingerprint, *_ in tasks:
            path = _name_path(namespace, name)
            state = self.ledger.faults.get(path, "well")
            if fingerprint != "-":
                is_served = fingerprint == compute_fingerprint(self.read_secret(namespace, f"{name}-tls")["servercrt"])
                state = self.ledger.new_faults.get(path, state) if is_served else "other-certificate"
            channel = {"name": "orders", "consensusRelation": "follower", "status": "onboarding"}
            channels = [channel | {"leads": path in self.ledger.leaders}] if name.startswith("orderer") else []
            yield f"node {name} {state} {json.dumps(channels)}"

    def _sign(self, namespace, arguments):
        for number, secret, key, _, data in map(str.split, arguments):
            self.ledger.journal.append(f"sign {_name_path(namespace, secret)}")
            signature = sign(base64.b64decode(data), self.read_secret(namespace, secret)[key])
            yield f"signature {number} {base64.b64encode(signature).decode()}"

    def _update_channels(self, variables, namespace, channels):
        kind = next(kind for kind, text in CHANGES.items() if text in variables["CHANGE"])
        self.ledger.journal.append(f"update {_name_path(namespace, kind)}")
        self.ledger.channel_updates.append((kind, *(base64.b64decode(variables[name]) for name in ("OLD", "NEW"))))
        lists = json.loads(self.find("ConfigMap", namespace, REVOCATIONS).data.get(LISTS_KEY, "[]"))
        for channel in channels:
            yield f"channel {channel} {'failed access denied' if kind in self.ledger.refused else 'done'}"
            yield from (f"list {channel} {text}" for text in lists)

    def _ask_server(self, namespace, arguments):
        self.ledger.journal.append(f"ask {_name_path(namespace, arguments[0])}")
        if arguments[0] in self.ledger.refused:
            yield "refused it presents another certificate"
