"""Tracks the state shared by simulated Substrate nodes: connections and finalized blocks.

Blocks are finalized as long as more than two thirds of a chain's authorities are running and connected (GRANDPA). A
node receives blocks only from its peers and stores them in its volume.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from bevel_tui.records.objects import Object, Pod
from bevel_tui.sandbox.ledgers.common.blocks import Blocks, NodeVolumes, SimulatedDatabase
from bevel_tui.sandbox.workloads.connections import reached
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE
from bevel_tui.sandbox.workloads.jobs import is_ready
from bevel_tui.sandbox.workloads.pod_requirements import get_pod_script
from bevel_tui.sandbox.workloads.shared_state import Site, World

KEYS_KEY = "substrate-node-keys"
GENESIS = "substrate-genesis"
#: The block interval, in simulated seconds.
PERIOD = 6.0
_P2P_PORT = 30333


class SubstrateNode(NamedTuple):
    """A node whose pod is ready. `chain` is its genesis file, and `authority` the address of its Aura key."""

    site: Site
    pod: Object
    chain: str
    authority: str

    @property
    def uid(self) -> str:
        """The pod's UID."""
        return str(self.pod["metadata"]["uid"])

    @property
    def address(self) -> tuple[str, int]:
        """The address at which other nodes reach this node: its gateway if it has one, otherwise its own Service."""
        text = get_pod_script(self.pod)
        host = re.search(r'EXTERNAL_ADDRESS="?([^"\s]+)', text)
        port = re.search(r'EXTERNAL_P2P_PORT="(\d+)"', text)
        if host and port:
            return host[1].replace("${POD_INDEX}", "0"), int(port[1])
        meta = self.pod["metadata"]
        return f"{meta['name']}-rc-p2p.{meta['namespace']}", _P2P_PORT


@dataclass(slots=True)
class Chains:
    """The finalized blocks of all chains, keyed by genesis, and the volumes that store them."""

    blocks: dict[str, Blocks] = field(default_factory=dict)
    volumes: NodeVolumes = field(default_factory=NodeVolumes)

    def identify(self, node: SubstrateNode) -> str:
        """Return the ID of the volume that holds a node's blocks."""
        blocks = self.blocks.setdefault(node.chain, Blocks(PERIOD))
        return self.volumes.identify(blocks, node.site, node.pod, node.authority or node.uid, SimulatedDatabase())


class State(NamedTuple):
    """The state that a node reports. `age` is the age of its latest finalized block, in simulated seconds."""

    peers: int
    finalized: int
    age: float
    genesis: str


def state(world: World, site: Site, pod: Object) -> State:
    """Return the current state of the node that runs in a pod."""
    nodes = {node.uid: node for node in _list_nodes(world)}
    own_node = nodes.get(str(pod["metadata"]["uid"]))
    if own_node is None or not own_node.chain:
        return State(0, 0, 0.0, "")
    chain_nodes = [node for node in nodes.values() if node.chain == own_node.chain]
    links = {
        node.uid: {other.uid for other in chain_nodes if other is not node and _is_linked(world, node, other)}
        for node in chain_nodes
    }
    blocks = _finalize_blocks(world, own_node.chain, chain_nodes, links)
    branch, finalized = blocks.copy(world.ledger(Chains).identify(own_node))
    now = world.clock.now()
    age = (branch.newest(now, PERIOD) - finalized) * PERIOD
    age += 0.0 if branch.making or branch.changed is None else now - branch.changed
    genesis = "0x" + hashlib.sha256(own_node.chain.encode()).hexdigest()
    return State(len(links[own_node.uid]), finalized, age, genesis)


class ChainFollower:
    """Updates the chains when pods change, so that a chain only grows while enough of its nodes are running."""

    def __init__(self, world: World) -> None:
        self._world = world

    def watch(self, site: Site) -> None:
        """Update the chains whenever a node's pod or a firewall changes."""
        site.view.listen(["Pod", "ConfigMap"], lambda _change, kind, obj: self._handle_change(kind, obj))

    def _handle_change(self, kind: str, obj: Object) -> None:
        if _is_node(obj) if kind == "Pod" else obj["metadata"]["name"] == INSIDE:
            for chain in {node.chain: node for node in _list_nodes(self._world)}.values():
                state(self._world, chain.site, chain.pod)


def _is_node(pod: Object) -> bool:
    return Pod(pod).labels.get("app.kubernetes.io/name") == "substrate-node"


def _list_nodes(world: World) -> Iterator[SubstrateNode]:
    for site, pod in world.list_pods():
        if _is_node(pod) and is_ready(pod):
            chain = _read_data(site, "ConfigMap", pod, GENESIS).get("genesis", "")
            yield SubstrateNode(site, pod, chain, _read_authority(site, pod))


def _read_data(site: Site, kind: str, pod: Object, name: str) -> Mapping[str, str]:
    return site.view.read(kind, pod["metadata"]["namespace"], name).data


def read_storage(site: Site, pod: Object) -> Mapping[str, str]:
    """Return the storage entries of a node's chain. Simulated transactions never change the genesis storage."""
    with contextlib.suppress(ValueError, KeyError):
        specification = json.loads(base64.b64decode(_read_data(site, "ConfigMap", pod, GENESIS)["genesis"]))
        return dict(specification["genesis"]["raw"]["top"])
    return {}


def _read_authority(site: Site, pod: Object) -> str:
    name = re.search(r'secretName="([^"]*)"', get_pod_script(pod))
    with contextlib.suppress(ValueError, KeyError, TypeError):
        keys = base64.b64decode(_read_data(site, "Secret", pod, name[1] if name else "")[KEYS_KEY])
        return str(json.loads(keys)["data"]["aura_addr"])
    return ""


def _is_linked(world: World, node: SubstrateNode, other: SubstrateNode) -> bool:
    """Return whether either node can connect to the other. Nodes learn all addresses from the boot node."""

    def can_dial(caller: SubstrateNode, callee: SubstrateNode) -> bool:
        component = reached(world, caller.site, caller.pod["metadata"]["namespace"], *callee.address)
        return component is not None and component.pod["metadata"].get("uid") == callee.uid

    return can_dial(node, other) or can_dial(other, node)


def _finalize_blocks(world: World, chain: str, nodes: list[SubstrateNode], links: Mapping[str, set[str]]) -> Blocks:
    """Update and return the finalized blocks of a chain."""
    chains = world.ledger(Chains)
    volumes = {node.uid: chains.identify(node) for node in nodes}
    authorities = _read_authorities(chain)
    groups: list[tuple[frozenset[str], bool]] = []
    remaining = {node.uid for node in nodes}
    while remaining:
        group = [min(remaining)]
        for member_uid in group:  # The list grows during the loop.
            group += sorted(links[member_uid].difference(group))
        remaining.difference_update(group)
        votes = {voter.authority for voter in nodes if voter.uid in group} & authorities
        groups.append((frozenset(volumes[uid] for uid in group), 3 * len(votes) > 2 * len(authorities)))
    blocks = chains.blocks.setdefault(chain, Blocks(PERIOD))
    blocks.update(groups, world.clock.now())
    return blocks


def _read_authorities(chain: str) -> set[str]:
    with contextlib.suppress(ValueError, KeyError):
        return set(json.loads(base64.b64decode(chain))["properties"]["simulated"]["authorities"])
    return set()
