"""A testbed in which the operators of a Fabric network take turns, and no run waits for another."""

from __future__ import annotations

import contextlib

import yaml

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import HELM_PROCESSES, SPEED
from tests.faults.fault_testbed import read_outcome

NAMES = ("maker", "carrier", "bank")
CLUSTERS = {"maker": "east", "carrier": "west", "bank": "north", "insurer": "south"}


def build_document():
    batch = {"timeout": "500ms", "max_messages": 500}
    chaincode = {"name": "assets", "version": "1", "init": ["Init"], "external": {"image": "example.test/assets:1"}}
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {"type": "fabric", "channels": [{"name": "orders", "batch": batch}], "chaincodes": [chaincode]},
        "gateway": {"type": "haproxy"},
        "clusters": [],
        "organizations": [],
    }
    for name in NAMES:
        add_organization(document, name, orderers=1, users=[{"name": "app"}])
    return document


def add_organization(document, name, **roles):
    cluster = CLUSTERS[name]
    document["clusters"].append({"name": cluster, "context": f"bevel-{cluster}", "domain": f"{cluster}.example.test"})
    document["organizations"].append({"name": name, "cluster": cluster, "fabric": {"peers": 1, **roles}})


class Turns:
    def __init__(self, sandbox):
        self.document = build_document()
        self.world = sandbox.runtime.world
        self.kubeconfig = str(sandbox.kubeconfig)
        #: the events of each organization's runs in the last `deploy_in_turns`
        self.runs = {}

    @property
    def channels(self):
        return self.world.ledger(Ledgers).channels

    def seen_by(self, name):
        return seen_by(parse(yaml.safe_dump(self.document)), [name])

    async def deploy(self, name, *, waits_for_others=False, **more):
        """Deploy as one organization, and return the events."""
        options = RunOptions(
            kubeconfig=self.kubeconfig,
            journal=False,
            helm_processes=HELM_PROCESSES,
            waits_for_others=waits_for_others,
            **more,
        )
        events = [event async for event in api.deploy(self.seen_by(name), options)]
        assert events[-1].exit_code in (ExitCode.OK, ExitCode.WAITING), (name, *read_outcome(events))
        self.runs.setdefault(name, []).append(events)
        return events

    async def send_bundle(self, sender, receiver):
        options = RunOptions(kubeconfig=self.kubeconfig)
        try:
            bundle = await api.hand_over(self.seen_by(sender), [receiver], options)
        except BevelError as error:
            assert error.code in (Code.HANDOFF_EMPTY, Code.USAGE), error  # nothing yet, or nothing at all
            return
        try:
            await api.take_over(self.seen_by(receiver), bundle, options)
        except BevelError as error:  # a sender cannot know whether the receiver still waits for a step that it reports
            assert (str(error), bundle.items) == ("The handoff bundle contains nothing that you need.", ()), error

    async def deploy_in_turns(self, order, most_runs, bundles=(), **options):
        """Deploy until everyone has finished. Only the (sender, receiver) pairs in `bundles` exchange anything."""
        self.runs = {}
        unfinished = list(order)
        for name in order * most_runs:
            if name in unfinished:
                if (await self.deploy(name, **options))[-1].exit_code == ExitCode.OK:
                    unfinished.remove(name)
                for receiver in (receiver for sender, receiver in bundles if sender == name):
                    await self.send_bundle(name, receiver)
        assert not unfinished, {name: [run[-1].waits for run in runs] for name, runs in self.runs.items()}


def pair_with(name, others):
    """Return the pairs for bundles in both directions between one organization and the others."""
    return [pair for other in others if other != name for pair in ((name, other), (other, name))]


@contextlib.asynccontextmanager
async def start_turns(folder):
    specs = [ClusterSpec(f"bevel-{cluster}") for cluster in CLUSTERS.values()]
    domains = [f"{cluster}.example.test" for cluster in CLUSTERS.values()]
    async with serve(specs, speed=SPEED, state_dir=folder, domains=domains) as sandbox:
        yield Turns(sandbox)
