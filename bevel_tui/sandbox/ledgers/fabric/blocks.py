"""Finds the running peers and orderers, and the orderers that are connected well enough to produce blocks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from bevel_tui.records.objects import Object
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.workloads.connections import is_hung, reached
from bevel_tui.sandbox.workloads.jobs import is_ready
from bevel_tui.sandbox.workloads.pod_requirements import environment
from bevel_tui.sandbox.workloads.service_backends import find_pod_component
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World

PEER_PORT = 7051
ORDERER_PORT = 7050
COUCHDB_PORT = 5984


class RunningNode(NamedTuple):
    """A peer or orderer whose pod is ready."""

    site: Site
    pod: Object

    def reaches(self, world: World, address: str) -> str | None:
        """Return the digest of the certificate that this node sees at ``host:port``, or None if nothing responds."""
        host, _, port = address.partition(":")
        component = reached(world, self.site, self.pod["metadata"]["namespace"], host, int(port))
        return identify_component(component)

    def crash(self, world: World, port: int, *lines: str) -> None:
        """End the process that listens on `port` with a panic."""
        meta = self.pod["metadata"]
        for container in world.running.get((self.site.name, meta["namespace"], meta["name"]), ()):
            ports = {entry.get("containerPort") for entry in container.spec.get("ports") or ()}
            if port in ports and container.status()["ready"]:
                container.end(2, *lines)

    def read_settings(self) -> dict[str, str]:
        """Return the merged environment variables of the node's containers."""
        environments = (
            environment(self.site.view, self.pod, container) for container in self.pod["spec"]["containers"]
        )
        return {name: text for variables in environments for name, text in variables.items()}


def identify_component(component: Component | None) -> str | None:
    """Return the digest of a component's certificate, or None if there is no component or certificate."""
    return digest(component.certificate) if component is not None and component.certificate else None


def running_nodes(world: World, port: int) -> dict[str, RunningNode]:
    """Return the running peers or orderers that serve `port`, keyed by certificate digest."""
    nodes = {}
    last_pods = world.ledger(Ledgers).last_pods
    for site, pod in world.list_pods():
        if node := _identify_running_pod(world, site, pod, port):
            nodes[node] = RunningNode(site, pod)
            last_pods[node] = (site.name, pod["metadata"]["namespace"], pod["metadata"]["name"])
    return nodes


def find_running_node(world: World, node: str, port: int) -> RunningNode | None:
    """Return one of the `running_nodes`. Callers ask for each node in turn, so its last pod is tried before all others."""
    cluster, namespace, name = world.ledger(Ledgers).last_pods.get(node, ("", "", ""))
    site = world.sites.get(cluster)
    pod = site.view.get("Pod", namespace, name) if site else None
    if site and pod and _identify_running_pod(world, site, pod, port) == node:
        return RunningNode(site, pod)
    return running_nodes(world, port).get(node)


def _identify_running_pod(world: World, site: Site, pod: Object, port: int) -> str | None:
    component = find_pod_component(world, site, pod, port) if is_ready(pod) else None
    if component is None or not component.certificate or is_hung(world, component):
        return None
    return digest(component.certificate)


def find_quorum(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode], start: str) -> list[str]:
    """Return the channel's consenters that are directly or indirectly connected to the orderer `start`."""
    active = {c for c in channel.consenters.values() if c in channel.orderers and c in orderers}
    if start not in active:
        return []
    links = {c: {orderers[c].reaches(world, address) for address in channel.consenters} for c in active}
    # An open connection may outlast a fault in one direction, but a new consenter has none.
    channel.uncontacted -= {reached for c in active for reached in links[c] if reached != c}
    active -= channel.uncontacted - {start}
    if start in channel.uncontacted:
        return [start]
    connected = [start]
    for consenter in connected:  # The list grows during the loop.
        connected += [c for c in sorted(active.difference(connected)) if c in links[consenter] or consenter in links[c]]
    return sorted(connected, key=list(channel.consenters.values()).index)


def find_leader(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode]) -> str | None:
    """Return the certificate digest of a channel's Raft leader, or None if no connected group has a majority."""
    for consenter in channel.consenters.values():
        leader = channel.choose_leader(find_quorum(world, channel, orderers, consenter))
        if leader:
            return leader
    return None
