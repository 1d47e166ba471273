"""Decides whether a simulated peer can run a chaincode, and whether endorsements satisfy its policy.

As in Fabric, a peer runs the package that its organization has approved for the committed definition, and calls the
server whose address is in that package [core/chaincode/lifecycle/endorsement_info.go].
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from bevel_tui.platforms.fabric.definitions.policies import parse_policy
from bevel_tui.sandbox.ledgers.fabric.blocks import PEER_PORT
from bevel_tui.sandbox.ledgers.fabric.ledgers import InstalledPackage, Ledgers, SimulatedChannel, SimulatedDefinition
from bevel_tui.sandbox.ledgers.fabric.written_blocks import identify_node
from bevel_tui.sandbox.workloads.connections import is_hung
from bevel_tui.sandbox.workloads.service_backends import Unreachable, resolve_in_cluster
from bevel_tui.sandbox.workloads.shared_state import World


def is_endorsed(channel: SimulatedChannel, definition: SimulatedDefinition, members: Sequence[str]) -> bool:
    """Return whether endorsements from the MSPs in `members` satisfy a chaincode's policy.

    A chaincode without its own policy uses the channel's Endorsement policy.
    """
    if definition.policy:
        return parse_policy(definition.policy).is_satisfied_by(members)
    return channel.allows("Endorsement", members)


def has_approved(channel: SimulatedChannel, name: str, definition: SimulatedDefinition, msp: str) -> bool:
    """Return whether an organization's approval for the definition's sequence number is that definition."""
    return channel.approvals.get((name, definition.sequence), {}).get(msp) == definition


def find_package(world: World, channel: SimulatedChannel, name: str, peer: str) -> InstalledPackage | None:
    """Return the package with which a running peer executes a committed chaincode, if it has one."""
    definition = channel.committed[name]
    msp, _ = identify_node(world, peer, PEER_PORT)
    if not has_approved(channel, name, definition, msp):
        return None
    package_id = channel.packages.get((name, definition.sequence, msp), "")
    return world.ledger(Ledgers).installed.get(peer, {}).get(package_id)


def find_launch_problem(world: World, channel: SimulatedChannel, name: str, peer: str) -> str:
    """Return the error that prevents a peer from launching a committed chaincode, or an empty string if there is none."""
    package = find_package(world, channel, name, peer)
    if package is not None:
        problem = "" if package.address is None else _find_server_problem(world, package)
        return problem and f"failed to execute transaction: could not launch chaincode {package.id}: {problem}"
    definition = channel.committed[name]
    reason = "exists, but chaincode is not installed"
    if not has_approved(channel, name, definition, identify_node(world, peer, PEER_PORT)[0]):
        reason = f"at sequence {definition.sequence} on channel '{channel.name}' has not yet been approved by this org"
    return (
        f"make sure the chaincode {name} has been successfully defined on channel {channel.name} and try again: "
        f"chaincode definition for '{name}' {reason}"
    )


def _find_server_problem(world: World, package: InstalledPackage) -> str:
    """Return an error if the chaincode server is unreachable or serves a different package, else an empty string."""
    host, _, port = str(package.address).partition(":")
    if "svc" not in host.split("."):
        return ""  # Servers outside the cluster are not simulated.
    namespace = host.split(".")[1]
    # The hostname is resolved in the cluster that runs the organization's peer.
    for site in world.sites.values():
        if site.view.get("Namespace", None, namespace) is None:
            continue
        try:
            component = resolve_in_cluster(world, site, host, int(port))
        except Unreachable as error:
            return f"error creating grpc connection to {package.address}: {error}"
        if component is not None and is_hung(world, component):
            return "timeout expired while executing transaction"
        variables = component.pod["spec"]["containers"][0].get("env") or () if component else ()
        package_id = next((e.get("value") for e in variables if e["name"] == "CHAINCODE_ID"), None)
        if package_id != package.id:
            return f"chaincode registration failed: chaincode id is {package_id}"
    return ""


def choose_needed(msps: Sequence[str], is_enough: Callable[[Sequence[str]], bool]) -> list[str]:
    """Return organizations that satisfy a policy and have none to spare, preferring the first. Return none if all don't."""
    needed = list(msps) if is_enough(msps) else []
    for msp in reversed(msps):
        others = [other for other in needed if other != msp]
        needed = others if others and is_enough(others) else needed
    return needed
