"""Store the bundles that this operator has received, and what its last deployment has left open.

The content is in the operator's own clusters, so it is available from any of their machines. Each network has one
ConfigMap next to its inventory. Like ledger data, it is retained when a network is destroyed without purging its data.

A signed bundle is complete, so it replaces its sender's previous one, and never touches another sender's. Unsigned
bundles were checked against the plan when they were imported, and are merged item by item.
"""

from __future__ import annotations

import json
from collections.abc import Callable, ItemsView, Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.state.bundle_file import Bundle, Item, bundle_error, explain_item_mismatch
from bevel_tui.clusters.state.inventory import ensure_home
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.questions import BundleReports, SenderReport
from bevel_tui.platforms.common.chain_id import GENESIS_KEY, parse_chain_id
from bevel_tui.records.labels import HOME, network_labels, object_name
from bevel_tui.records.objects import KubeObject, MutableObject, Object
from bevel_tui.records.operator_waits import OPEN_WORK_KEY, OpenWork, read_open_work
from bevel_tui.records.steps import ClusterFact, HandoffStep, ObjectRef

#: maximum total bytes of received content per network; a ConfigMap is limited to 1 MiB
MAX_STORED = 1_000_000
#: Every signed bundle has the network's history. Besides the founder's, only this many of the newest copies are stored.
_STORED_HISTORIES = 3
_WRITE_ATTEMPTS = 5


def ref(network: str) -> ObjectRef:
    """Return a reference to the ConfigMap that holds a network's received bundles."""
    return ObjectRef("v1", "ConfigMap", f"{object_name(network)}-handoff", HOME)


def read_chain_id(items: Iterable[Item]) -> int | None:
    """Return the chain ID of the Besu or GoQuorum genesis among the items, if there is one."""
    return next(filter(None, (parse_chain_id(item.data.get(GENESIS_KEY, "")) for item in items)), None)


@dataclass(slots=True)
class ReceivedContent:
    """The content of the received bundles.

    `signed` has the newest bundle of each organization of a consortium, including this operator's own without their
    items. The other content is from unsigned bundles: `items` is keyed by handoff, `done` by completed step, and
    `addresses` by cluster, each with the creation time of its bundle. `memory` is the network's recorded state, for
    operators whose organizations joined later.
    """

    items: dict[str, tuple[str, Item]] = field(default_factory=dict)
    done: dict[str, str] = field(default_factory=dict)
    addresses: dict[str, tuple[str, str]] = field(default_factory=dict)
    memory: tuple[str, dict[str, str]] = ("", {})
    signed: dict[str, Bundle] = field(default_factory=dict)
    #: by this operator's organization
    open_work: dict[str, OpenWork] = field(default_factory=dict)
    #: by receiving organization, the IDs of the steps that no exported bundle has covered yet; empty if it has all
    unexported: dict[str, list[str]] = field(default_factory=dict)
    #: the senders that `select_trusted` has left out; not stored
    former_senders: frozenset[str] = frozenset()

    def select_trusted(self, network: Network) -> ReceivedContent:
        """Return the content without the signed bundles that the preset's ID and keys no longer vouch for."""
        keys = {organization.name: organization.signing_key for organization in network.organizations}
        consortium = network.consortium and network.consortium.id
        trusted = {
            name: bundle
            for name, bundle in self.signed.items()
            if bundle.consortium == consortium and keys.get(name) in bundle.signatures[name].keys
        }
        return replace(self, signed=trusted, former_senders=frozenset(self.signed.keys() - trusted.keys()))

    def summarize(self, founder: str = "") -> BundleReports:
        """Return what the rules need to know. Of the signed bundles, only the `founder`'s can tell the chain ID."""
        founders_items = self.signed[founder].items if founder in self.signed else ()
        items = (*founders_items, *(item for _, item in self.items.values()))
        senders = {
            name: SenderReport(bundle.revision, bundle.memory, bundle.signatures[name].keys[-1])
            for name, bundle in self.signed.items()
            if bundle.revision is not None
        }
        done = frozenset(self.done).union(*(bundle.done for bundle in self.signed.values()))
        return BundleReports(done, self.memory[1], read_chain_id(items), senders)

    def find_item(self, handoff: str, senders: Iterable[str]) -> Item | None:
        """Return a handoff's item, unless it is missing or only somebody other than `senders` has signed it."""
        offered = (item for name in senders if name in self.signed for item in self.signed[name].items)
        unsigned = self.items[handoff][1] if handoff in self.items else None
        return next((item for item in offered if item.handoff == handoff), unsigned)

    def source(self, step: HandoffStep) -> MutableObject | None:
        """Return the received part of a handoff's source object, or None if no bundle has what the step transfers.

        A signed bundle has its sender's current objects, so one that was sent for another handoff serves as well. For
        example, a new peer then needs no bundle for the orderers' CA.
        """
        sender = str(step.organization)
        addressed = self.find_item(step.id, [sender])
        items = self.signed[sender].items if addressed is None and sender in self.signed else (addressed,)
        return next((item.as_object() for item in items if item and not explain_item_mismatch(step, item)), None)

    def is_done(self, step_id: str, owners: Iterable[str]) -> bool:
        """Return whether a step's `owners` have reported it as done."""
        return step_id in self.done or any(step_id in self.signed[name].done for name in owners if name in self.signed)

    def address(self, fact: ClusterFact) -> str | None:
        """Return an address in another operator's cluster, if a bundle contains it."""
        cluster = fact.cluster or ""
        signed = (bundle.addresses[cluster] for bundle in self.signed.values() if cluster in bundle.addresses)
        return next(signed, self.addresses[cluster][1] if cluster in self.addresses else None)

    def add(self, bundle: Bundle) -> None:
        """Add a bundle that was verified or checked, without overwriting anything that came from a newer one."""
        if bundle.signatures:
            for name in bundle.senders:
                self._add_signed(name, bundle)
            return
        stamp = bundle.plain()["created"]
        for item in bundle.items:
            if item.handoff not in self.items or self.items[item.handoff][0] <= stamp:
                self.items[item.handoff] = (stamp, item)
        for step in bundle.done:
            self.done[step] = max(stamp, self.done.get(step, ""))
        for cluster, address in bundle.addresses.items():
            if cluster not in self.addresses or self.addresses[cluster][0] <= stamp:
                self.addresses[cluster] = (stamp, address)
        if bundle.memory and self.memory[0] <= stamp:
            self.memory = (stamp, dict(bundle.memory))

    def _add_signed(self, name: str, bundle: Bundle) -> None:
        earlier = self.signed.get(name)
        keys = bundle.signatures[name].keys
        if earlier is not None and earlier.consortium == bundle.consortium:
            earlier_keys = earlier.signatures[name].keys
            is_same_key = earlier_keys[-1] == keys[-1]
            if bundle.created < earlier.created if is_same_key else keys[-1] in earlier_keys:
                return
            if earlier_keys[-1] in keys:
                bundle = bundle.fill_pending(earlier)
        self.signed[name] = bundle

    def merge(self, other: ReceivedContent) -> None:
        """Merge in the content stored in another cluster, preferring newer entries."""
        for handoff, (stamp, item) in other.items.items():
            if handoff not in self.items or self.items[handoff][0] < stamp:
                self.items[handoff] = (stamp, item)
        for step, stamp in other.done.items():
            self.done[step] = max(stamp, self.done.get(step, ""))
        for cluster, other_address in other.addresses.items():
            self.addresses[cluster] = max(other_address, self.addresses.get(cluster, ("", "")))
        self.memory = max(self.memory, other.memory, key=lambda one: one[0])
        for name, bundle in other.signed.items():
            self._add_signed(name, bundle)
        self.open_work |= other.open_work
        self.unexported |= other.unexported

    def to_data(self) -> dict[str, str]:
        """Return the data of the ConfigMap that stores this content. Empty parts are left out."""
        parts: dict[str, object] = {
            "items.json": {k: {"created": stamp, "item": item.plain()} for k, (stamp, item) in self.items.items()},
            "done.json": self.done,
            "addresses.json": {k: {"created": stamp, "address": a} for k, (stamp, a) in self.addresses.items()},
            "memory.json": {"created": self.memory[0], "memory": self.memory[1]} if self.memory[1] else {},
            "signed.json": self._dump_signed(),
            "unexported.json": self.unexported,
            OPEN_WORK_KEY: {name: work.model_dump(mode="json") for name, work in self.open_work.items()},
        }
        return {key: json.dumps(part, sort_keys=True) for key, part in parts.items() if part}

    def count_bytes(self) -> int:
        """Return how much of the ConfigMap this content takes."""
        return sum(map(len, self.to_data().values()))

    def _dump_signed(self) -> dict[str, object]:
        def rank(name: str) -> tuple[bool, int, str]:
            bundle = self.signed[name]
            return _is_from_founder(name, bundle), bundle.revision.number if bundle.revision else 0, name

        with_history = sorted(self.signed, key=rank, reverse=True)[: 1 + _STORED_HISTORIES]
        return {
            name: bundle.plain() | ({} if name in with_history else {"memory": {}})
            for name, bundle in self.signed.items()
        }


def _is_from_founder(name: str, bundle: Bundle) -> bool:
    return bundle.revision is not None and bundle.revision.terms.get("founder") == name


def parse_config_map(obj: Object | None) -> ReceivedContent:
    """Parse the ConfigMap of received bundles. Missing or corrupt content is treated as not received."""
    data = KubeObject(obj).data
    received = ReceivedContent(open_work=read_open_work(data))

    def read_entries(key: str) -> ItemsView[str, Any]:
        entries: dict[str, Any] = json.loads(data.get(key) or "{}")
        return entries.items()

    with suppress(ValueError, KeyError, TypeError, AttributeError):
        for handoff, entry in read_entries("items.json"):
            item = Item.model_validate(entry["item"])
            if item.handoff == handoff and item.digest == item.sha256:
                received.items[handoff] = (str(entry["created"]), item)
        received.done = {step: str(stamp) for step, stamp in read_entries("done.json")}
        for cluster, entry in read_entries("addresses.json"):
            received.addresses[cluster] = (str(entry["created"]), str(entry["address"]))
        if "memory.json" in data:
            entry = json.loads(data["memory.json"])
            received.memory = (str(entry["created"]), {key: str(text) for key, text in entry["memory"].items()})
    with suppress(ValueError, TypeError, AttributeError):
        for name, entry in read_entries("signed.json"):
            with suppress(ValueError):
                if name in (bundle := Bundle.model_validate(entry)).signatures:
                    received.signed[name] = bundle
        received.unexported = {name: list(map(str, step_ids)) for name, step_ids in read_entries("unexported.json")}
    return received


async def read(clients: Iterable[ClusterClient], network: str) -> ReceivedContent:
    """Return the received content from all clusters, merged. May raise ApiError."""
    received = ReceivedContent()
    for client in clients:
        received.merge(parse_config_map(await client.get(ref(network))))
    return received


async def update(client: ClusterClient, network: str, change: Callable[[ReceivedContent], None]) -> bool:
    """Apply `change` to a cluster's stored content, and return whether that changed it.

    No Lease is needed, because a write that another has overtaken is repeated. May raise ApiError or BevelError.
    """
    for attempt in range(1, _WRITE_ATTEMPTS + 1):
        config_map = await client.get(ref(network))
        received = parse_config_map(config_map)
        stored_data = received.to_data()
        change(received)
        data = received.to_data()
        if data == stored_data:
            return False
        if received.count_bytes() > MAX_STORED:
            raise bundle_error(f"the received material for network {network} would exceed the ConfigMap size limit")
        try:
            if await _write_data(client, network, config_map, data):
                break
        except ApiError as error:
            if error.status != 409 or attempt == _WRITE_ATTEMPTS:
                raise
    return True


async def _write_data(
    client: ClusterClient, network: str, existing: MutableObject | None, data: dict[str, str]
) -> bool:
    if existing is not None:
        existing["metadata"].pop("managedFields", None)
        await client.replace({**existing, "data": data})
        return True
    await ensure_home(client)
    metadata = {"name": ref(network).name, "namespace": HOME, "labels": network_labels(network)}
    return await create_missing(client, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})


async def forget(client: ClusterClient, network: str) -> bool:
    """Delete a network's received content, and return whether there was any. May raise ApiError."""
    return await client.delete(ref(network))
