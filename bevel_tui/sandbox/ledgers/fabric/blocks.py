"""The propagation of blocks in simulated channels: between connected orderers, and from them to peers."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from bevel_tui.records.objects import Object
from bevel_tui.sandbox.ledgers.fabric.ledgers import SimulatedChannel, digest
from bevel_tui.sandbox.workloads.connections import is_hung, reached
from bevel_tui.sandbox.workloads.jobs import is_ready
from bevel_tui.sandbox.workloads.pod_requirements import environment
from bevel_tui.sandbox.workloads.service_backends import of_pod
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World

PEER_PORT = 7051
ORDERER_PORT = 7050
COUCHDB_PORT = 5984


class RunningNode(NamedTuple):
    """A peer or orderer with a ready pod."""

    site: Site
    pod: Object

    def reaches(self, world: World, address: str) -> str | None:
        """The digest of the certificate at ``host:port``. None without an answer."""
        host, _, port = address.partition(":")
        component = reached(world, self.site, self.pod["metadata"]["namespace"], host, int(port))
        return identify_component(component)

    def read_settings(self) -> dict[str, str]:
        """The variables of all its containers."""
        environments = (
            environment(self.site.view, self.pod, container) for container in self.pod["spec"]["containers"]
        )
        return {name: text for variables in environments for name, text in variables.items()}


def identify_component(component: Component | None) -> str | None:
    """The digest of a component's certificate. None without a component or a certificate."""
    return digest(component.certificate) if component is not None and component.certificate else None


def running_nodes(world: World, port: int) -> dict[str, RunningNode]:
    """The running peers or orderers, by their certificate's digest."""
    nodes = {}
    for site, pod in world.list_pods():
        component = of_pod(world, site, pod, port) if is_ready(pod) else None
        if component is not None and component.certificate and not is_hung(world, component):
            nodes[digest(component.certificate)] = RunningNode(site, pod)
    return nodes


def find_quorum(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode], one: str) -> list[str]:
    """The consenters of a channel that are connected with `one`, directly or through others."""
    active = {c for c in channel.consenters.values() if c in channel.orderers and c in orderers}
    if one not in active:
        return []
    links = {c: {orderers[c].reaches(world, address) for address in channel.consenters} for c in active}
    connected = [one]
    for consenter in connected:  # grows while it is walked
        connected += [c for c in sorted(active.difference(connected)) if c in links[consenter] or consenter in links[c]]
    return sorted(connected, key=list(channel.consenters.values()).index)


def find_leader(world: World, channel: SimulatedChannel, orderers: Mapping[str, RunningNode]) -> str | None:
    """The certificate's digest of a channel's Raft leader. None if no group of connected consenters has a majority."""
    for consenter in channel.consenters.values():
        leader = channel.choose_leader(find_quorum(world, channel, orderers, consenter))
        if leader:
            return leader
    return None


def block_height(
    world: World, channel: SimulatedChannel, peer: str, where: RunningNode, orderers: Mapping[str, RunningNode]
) -> int:
    """The block height of a peer. It has all blocks while it is connected to an orderer of the channel."""
    delivers = channel.orderers & orderers.keys()
    if peer not in channel.heights or any(where.reaches(world, address) in delivers for address in channel.consenters):
        channel.heights[peer] = channel.height
    return channel.heights[peer]
