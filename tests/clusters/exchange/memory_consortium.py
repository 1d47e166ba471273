"""The sample networks with a separate operator for alpha, beta and gamma: their keys, bundles and exchange, in memory.

On Corda, alpha sends certificates and reports steps. On Besu, it sends the genesis. On Indy, beta sends an address.
"""

from __future__ import annotations

import base64
import functools
import json
from datetime import timedelta

from bevel_tui.clusters.state.bundle_file import creation_time, dump, item_of
from bevel_tui.network.consortium.agreement import TermsRevision
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.consortium.terms import read_terms
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.handoff.bundle_content import BundleSigner, NeededMaterial, ReadyMaterial, build_bundle
from bevel_tui.records.consortium import Consortium, Exchange
from bevel_tui.records.errors import BevelError, Code
from tests.laws.cluster_model import plan_network
from tests.laws.sample_networks import ORGANIZATIONS, make_network

ID = "0b9f3c52-7d41-4e8a-9c16-5a2e7f80d3b4"
OTHER_ID = "1b9f3c52-7d41-4e8a-9c16-5a2e7f80d3b4"
KEYS = {name: SigningKey.generate() for name in ORGANIZATIONS}
SHARED_FOLDER = Exchange(folder="/mnt/exchange")
START = creation_time()
ADDRESS = "192.0.2.1"
CHAIN_ID = 4711

#: what alpha hands over on Corda, by receiver, and the steps that it reports to both
CERTIFICATES = {name: [f"handoff/doorman/alpha->{name}", f"handoff/nms/alpha->{name}"] for name in ("beta", "gamma")}
SERVICES, DNS, NOTARY = REPORTED = ("east/alpha-ns/alpha", "east/dns", "east/alpha-ns/notary-alpha-1")


def see(ledger, *names):
    return seen_by(make_network(ledger), names)


@functools.cache
def plan_for(ledger, *names):
    return plan_network(see(ledger, *names))


def change_organization(network, name, **fields):
    organizations = (one.model_copy(update=fields) if one.name == name else one for one in network.organizations)
    return network.model_copy(update={"organizations": tuple(organizations)})


def add_consortium(network, exchange=None):
    for name, key in KEYS.items():
        network = change_organization(network, name, signing_key=key.public_keys[0])
    return network.model_copy(update={"consortium": Consortium(id=ID, exchange=exchange)})


def make_source(plan, step, text="public"):
    """Return the object that a handoff reads. `text` tells one version of it from another."""
    members = {other.member: text for other in plan.steps if getattr(other, "source", None) == step.source}
    content = json.dumps(members if step.member else {"config": {"chainId": CHAIN_ID}, "text": text})
    value = base64.b64encode(content.encode()).decode() if step.source.kind == "Secret" else content
    metadata = {"name": step.source.name, "namespace": step.source.namespace}
    return {"apiVersion": "v1", "kind": step.source.kind, "metadata": metadata, "data": {step.key: value}}


@functools.cache
def make_bundle_of(ledger="corda", sender="alpha", receivers=("beta", "gamma"), text="public"):
    """Return an unsigned bundle in which nothing is pending."""
    network, plan = see(ledger, sender), plan_for(ledger, sender)
    needed = NeededMaterial.find(network, plan, [sender], receivers)
    ready = ReadyMaterial(
        {step.id: item_of(step, make_source(plan, step, text)) for step in needed.exports},
        {step.id for step in needed.reported},
        {fact.cluster: ADDRESS for fact in needed.facts},
    )
    return alter(build_bundle(network, needed, ready, {}), created=START)


def alter(bundle, **fields):
    return bundle.model_copy(update=fields).sealed()


@functools.cache
def read_sample_terms(ledger):
    return read_terms(make_network(ledger))


def sign(bundle=None, *, key=None, seconds=0, consortium=ID, number=1, **fields):
    """Sign a bundle, by default alpha's on Corda, after changing its `fields`. It is dated `seconds` after `START`."""
    bundle = bundle or make_bundle_of()
    revision = TermsRevision(number=number, terms=read_sample_terms(bundle.platform))
    bundle = alter(bundle, created=START + timedelta(seconds=seconds), **fields)
    keys = {name: key or KEYS.get(name, KEYS["alpha"]) for name in bundle.senders}
    return BundleSigner(consortium, revision, keys).sign(bundle)


def list_handoffs(bundle):
    return [item.handoff for item in bundle.items]


class MemoryExchange:
    """An `ExchangeStore` that counts its readings and notes its authors."""

    def __init__(self):
        self.files = {}
        self.readings = 0
        self.authors = []
        self.is_down = False

    def put(self, name, content):
        """Put a bundle, some bytes, or an unreadable entry (None) in an organization's place."""
        self.files[f"{name}.{ID}.yaml"] = content if isinstance(content, bytes | None) else dump(content).encode()

    async def read_files(self, suffix, names):
        self.readings += 1
        self._respond()
        return {name: text if name in names else None for name, text in self.files.items() if name.endswith(suffix)}

    async def write_files(self, texts, author):
        self._respond()
        self.authors.append(author)
        self.files |= {name: text.encode() for name, text in texts.items()}

    def _respond(self):
        if self.is_down:
            raise BevelError(Code.EXCHANGE_UNAVAILABLE, "The exchange is down.")
