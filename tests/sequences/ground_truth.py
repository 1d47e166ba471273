"""Reads the actual state from the API servers and the simulated ledgers. Like `audit`, it imports nothing of the product."""

from __future__ import annotations

import base64
import copy
import json
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Any

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.ethereum.partner_chain import parse_joined
from bevel_tui.sandbox.ledgers.ethereum.programs import key_of
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, digest
from bevel_tui.sandbox.ledgers.fabric.orderers import find_leadership
from bevel_tui.sandbox.workloads.shared_state import World

#: the kinds that a refused command must leave as they are
_KINDS = ("Secret", "ConfigMap", "StatefulSet", "Deployment", "Service", "PersistentVolumeClaim")
#: containers that keep strangers away from a node
_GUARDS = {"rpc-proxy", "peer-filter"}
_VERSION = re.compile(r":v?(\d+(?:\.\d+)+)$")

Rules = dict[str, int]


@dataclass(frozen=True)
class Voters:
    """The keys that decide about blocks, how many of them must agree, and the keys of all nodes that have the ledger."""

    keys: frozenset[str]
    needed: int
    users: frozenset[str]


@dataclass(frozen=True)
class NodeRules:
    """The changes of a chain's rules that a running node follows `now`, and once all their times have passed."""

    node: str
    chain: str
    is_receiving_blocks: bool
    now: Rules
    finally_: Rules


def list_objects(world: World, kind: str) -> Iterator[tuple[str, dict[str, Any]]]:
    """The objects of a kind in all clusters, each with a name such as ``east/alpha-bes/node-0``."""
    for context, site in world.sites.items():
        for obj in site.view.all(kind, None):
            yield f"{context}/{obj['metadata'].get('namespace')}/{obj['metadata']['name']}", obj


def list_working_ledgers(world: World) -> set[str]:
    """The chains and channels that make blocks."""
    channels = world.ledger(Ledgers).channels
    chains = world.ledgers[Ledger]
    working = {name for name, channel in channels.items() if find_leadership(world, channel) is not None}
    return working | {node.chain for node in chains.nodes() if chains.is_receiving_blocks(node)}


def read_rules(world: World) -> list[NodeRules]:
    """The rules of each running node of a chain."""
    chains = world.ledgers[Ledger]
    future = copy.deepcopy(chains.rule_clock)
    future.skipped_to = 1 << 40
    return [
        NodeRules(
            f"{node.pod['metadata']['namespace']}/{node.pod['metadata']['name']}",
            node.chain,
            chains.is_receiving_blocks(node),
            chains.read_rules(node),
            future.read_rules(node.site, node.pod, node.key.public),
        )
        for node in chains.nodes()
    ]


def read_voters(world: World) -> dict[str, Voters]:
    """By chain or channel. A chain is only known while one of its nodes runs."""
    voters = {}
    for name, channel in world.ledger(Ledgers).channels.items():
        keys = frozenset(channel.consenters.values())
        voters[name] = Voters(keys, len(keys) // 2 + 1, frozenset(channel.peers | channel.orderers))
    chains = world.ledgers[Ledger]
    nodes = list(chains.nodes())
    for node in nodes:
        if parse_joined(node.genesis):  # the partners hold its voters' keys
            continue
        keys = chains.current(node.genesis)
        needed = len(keys) // 2 + 1 if '"clique"' in node.genesis else -(-2 * len(keys) // 3)
        voters[node.chain] = Voters(
            keys, needed, frozenset(one.key.address for one in nodes if one.chain == node.chain)
        )
    return voters


def list_node_keys(world: World, outsiders: Collection[str]) -> set[str]:
    """The nodes' keys that Secrets hold, in the form of `Voters`. Copies in the `outsiders` contexts do not count."""
    keys = set()
    for name, secret in list_objects(world, "Secret"):
        if name.partition("/")[0] in outsiders:
            continue
        data = secret.get("data") or {}
        if data.get("nodekey"):
            keys.add(key_of(base64.b64decode(data["nodekey"]).decode()).address)
        if data.get("servercrt"):
            keys.add(digest(base64.b64decode(data["servercrt"])))
    return keys


def list_data(world: World) -> set[str]:
    """The UIDs of all volume claims, and the names of the Secrets that hold a node's key."""
    data = {claim["metadata"]["uid"] for _, claim in list_objects(world, "PersistentVolumeClaim")}
    for name, secret in list_objects(world, "Secret"):
        if {"nodekey", "serverkey", "keystore"}.intersection(secret.get("data") or ()):
            data.add(name)
    return data


def read_guards(world: World) -> dict[str, frozenset[str]]:
    """By node and by load balancer, what keeps strangers away from it."""
    guards = {}
    for name, nodes in list_objects(world, "StatefulSet"):
        guards[name] = frozenset(one["name"] for one in nodes["spec"]["template"]["spec"]["containers"]) & _GUARDS
    for name, service in list_objects(world, "Service"):
        if service["spec"].get("type") == "LoadBalancer":
            ranges = service["spec"].get("loadBalancerSourceRanges")
            guards[f"Service {name}"] = frozenset({"source ranges"} if ranges else ())
    return guards


def read_versions(world: World) -> dict[str, tuple[int, ...]]:
    """The version of each container of a node. An image that cannot be pulled has never run, and so has none."""
    unpulled = {
        status["image"]
        for _, pod in list_objects(world, "Pod")
        for status in pod.get("status", {}).get("containerStatuses", ())
        if status.get("state", {}).get("waiting", {}).get("reason") in {"ErrImagePull", "ImagePullBackOff"}
    }
    return {
        f"{name} {container['name']}": tuple(map(int, version[1].split(".")))
        for name, nodes in list_objects(world, "StatefulSet")
        for container in nodes["spec"]["template"]["spec"]["containers"]
        if container["image"] not in unpulled and (version := _VERSION.search(container["image"]))
    }


def read_contents(world: World) -> dict[str, str]:
    """What people, and not controllers, decide about each object."""
    return {
        f"{kind} {name}": json.dumps([obj["metadata"]["uid"], obj.get("data"), obj.get("spec")], sort_keys=True)
        for kind in _KINDS
        for name, obj in list_objects(world, kind)
        if not obj["metadata"].get("namespace", "").startswith("kube-") and "deletionTimestamp" not in obj["metadata"]
    }
