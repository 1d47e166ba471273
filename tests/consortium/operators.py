"""Operators of a consortium on simulated clusters. Each has one cluster, its own copy of the preset, and only deploys."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import copy
import subprocess
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.network.ownership import seen_by
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.deployed import HELM_PROCESSES, SPEED
from tests.sequences.shell import Shell

ID = "0b9f3c52-7d41-4e8a-9c16-5a2e7f80d3b4"
CLUSTERS = ("east", "west", "north", "south")
MEMBERS = ("maker", "carrier", "bank")


def describe_network(platform, roles, names=MEMBERS):
    """Return a preset in which each organization has its own cluster and these `roles`, and no cluster has a context."""
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": platform,
        "gateway": {"type": "haproxy"},
        "pods": {"size": "small"},
        "clusters": [],
        "organizations": [],
    }
    for name, cluster in zip(names, CLUSTERS, strict=False):
        add_member(document, name, cluster, roles)
    return document


def add_member(document, name, cluster, roles):
    if all(one["name"] != cluster for one in document["clusters"]):
        document["clusters"].append({"name": cluster, "domain": f"{cluster}.example.test"})
    document["organizations"].append({"name": name, "cluster": cluster, document["platform"]["type"]: dict(roles)})


def describe_fabric(names=MEMBERS):
    platform = {
        "type": "fabric",
        "state_database": "leveldb",
        "channels": [{"name": "orders", "participants": list(names), "batch": {"timeout": "500ms"}}],
        "chaincodes": [{"name": "assets", "external": {"image": "example.test/assets:1"}}],
    }
    return describe_network(platform, {"orderers": 1, "peers": 1}, names)


def describe_besu(names=MEMBERS):
    return describe_network({"type": "besu", "block_period": 2}, {"validators": 1, "members": 0}, names)


def create_repository(path):
    subprocess.run(["git", "init", "--quiet", "--bare", str(path)], check=True)
    return path


@dataclass
class Consortium:
    """`agreed` is the newest preset, without keys and exchange. `events` are those of the last run.

    Without `keys`, the preset has no ``consortium``.
    """

    sandbox: RunningSandbox
    folder: Path
    agreed: dict
    exchange: dict | None
    keys: dict | None = field(default_factory=dict)
    events: list = field(default_factory=list)

    def edit(self):
        """Start a new version of the agreed preset, and return it."""
        self.agreed = copy.deepcopy(self.agreed)
        return self.agreed

    @property
    def channels(self):
        return self.sandbox.runtime.world.ledger(Ledgers).channels

    def load(self, name, document=None):
        return seen_by(parse(self.dump_copy(name, document)), [name])

    def dump_copy(self, name, document=None):
        """Return an operator's copy of a preset, with the only context that it knows."""
        own = copy.deepcopy(document or self.agreed)
        if self.keys is not None:
            own["consortium"] = {"id": ID, **({"exchange": self.exchange} if self.exchange else {})}
        for organization in own["organizations"]:
            if organization["name"] in (self.keys or ()):
                organization["signing_key"] = self.keys[organization["name"]]
            if organization["name"] == name:
                cluster = next(one for one in own["clusters"] if one["name"] == organization["cluster"])
                cluster["context"] = f"own-{cluster['name']}"
        return yaml.safe_dump(own)

    async def run(self, name, line, *, prefix=""):
        """Run a command as an operator, and return its `Result`. ``PRESET`` stands for that operator's copy."""
        path = self.folder / f"{name}.yaml"
        path.write_text(self.dump_copy(name))
        options = f"--as {name} --kubeconfig {self.sandbox.kubeconfig}"
        return await Shell(asyncio.get_running_loop()).run(
            f"{prefix} bevel-tui {line.replace('PRESET', str(path))} {options}"
        )

    def build_options(self, **options):
        defaults = {"journal": False, "helm_processes": HELM_PROCESSES, "waits_for_others": False}
        return RunOptions(kubeconfig=str(self.sandbox.kubeconfig), **defaults | options)

    async def create_key(self, name, change="create"):
        (key,) = await api.create_signing_keys(self.load(name), change, self.build_options())
        if change != "rotate":
            self.keys[name] = key.public_key

    async def deploy(self, name, document=None, **options):
        """Run one deployment, and return its last event."""
        events = self.events = []
        async for event in api.deploy(self.load(name, document), self.build_options(**options)):
            events.append(event)
        return events[-1]

    async def take_turns(self, names=None, *, most=6, **options):
        """Deploy in turn until everybody is done, and return how many runs each has needed."""
        waiting = list(names or (one["name"] for one in self.agreed["organizations"]))
        runs = Counter()
        while waiting:
            name = waiting.pop(0)
            finished = await self.deploy(name, **options)
            runs[name] += 1
            assert finished.outcome in ("ok", "waiting"), (name, finished.error, finished.remedy)
            assert runs[name] <= most, (name, finished.waits)
            waiting += [name] * (finished.outcome == "waiting")
        return dict(runs)

    def list_notices(self, code):
        return [event.text for event in self.events if event.type == "notice" and event.code == code]

    def list_applied(self):
        """Return the releases that the last run has installed or upgraded."""
        return [event.step.rpartition("/")[2] for event in self.events if event.type == "release-applied"]

    def list_pods(self):
        """Return the UIDs of the pods of all StatefulSets and Deployments."""
        pods = (pod for site in self.sandbox.runtime.world.sites.values() for pod in site.view.all("Pod"))
        return {pod["metadata"]["uid"] for pod in pods if "job-name" not in pod["metadata"].get("labels", {})}

    def locate_namespace(self, name):
        """Return the simulated cluster of an organization in the agreed preset, and its namespace there."""
        network = self.load(name)
        (organization,) = (one for one in network.organizations if one.name == name)
        return self.sandbox.runtime.world.sites[f"own-{organization.cluster}"], namespace_of(network, organization)

    def read_secret(self, name, secret):
        """Return the decoded entries of an organization's Secret."""
        site, namespace = self.locate_namespace(name)
        entries = site.view.get("Secret", namespace, secret)["data"]
        return {key: base64.b64decode(value) for key, value in entries.items()}

    async def delete_object(self, name, api_version, kind, object_name):
        """Delete an object in an organization's namespace as its operator would, and return the object's reference."""
        site, namespace = self.locate_namespace(name)
        reference = ObjectRef(api_version, kind, object_name, namespace)
        async with await KubeClient.connect(site.name, str(self.sandbox.kubeconfig)) as client:
            assert await client.delete(reference), reference
        return reference

    def locate_bundle(self, name):
        return Path(self.exchange["folder"], f"{name}.{ID}.yaml")


@contextlib.asynccontextmanager
async def start_consortium(folder, document, place="folder", *, clusters=None, is_signed=True):
    """Start the clusters, and let the operators agree on their keys. `place` is ``folder``, ``git`` or None."""
    names = clusters or [one["name"] for one in document["clusters"]]
    exchange = None
    if place == "git":
        exchange = {"git": str(create_repository(folder / "exchange.git"))}
    elif place == "folder":
        (folder / "exchange").mkdir()
        exchange = {"folder": str(folder / "exchange")}
    specs = [ClusterSpec(f"own-{name}") for name in names]
    domains = [f"{name}.example.test" for name in names]
    async with serve(specs, speed=SPEED, state_dir=folder / "sandbox", domains=domains) as sandbox:
        consortium = Consortium(sandbox, folder, document, exchange, {} if is_signed else None)
        for organization in document["organizations"] if is_signed else ():
            await consortium.create_key(organization["name"])
        yield consortium
