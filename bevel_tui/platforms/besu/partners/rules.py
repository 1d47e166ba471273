"""Preset validation rules and plan notes for `genesis` and `external_nodes`."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.besu import versions
from bevel_tui.platforms.common.versions.supported_node_versions import format_version
from bevel_tui.platforms.common.versions.version_facts import read_since
from bevel_tui.platforms.ethereum.besu_settings import FORKS
from bevel_tui.platforms.ethereum.names import besu_roles
from bevel_tui.records.network import BEVEL_DEFAULTS, Network
from bevel_tui.records.preset_problem import PresetProblem, error, warning

_NODES = ("platform", "external_nodes")
_CONFLICT = "join-conflict"


def check_joining(network: Network) -> Iterator[PresetProblem]:
    """Check that a network with `genesis` has what it needs to join, and nothing that only a new chain can have."""
    besu = versions.read_settings(network)
    if besu.genesis is None:
        return
    if "version" not in besu.model_fields_set:
        message = "is required with `genesis`; ask the chain's operators which Besu versions they support"
        yield error("join-incomplete", ("platform", "version"), message)
    if not besu.external_nodes:
        yield error("join-incomplete", _NODES, "needs the enode URL of at least one node of the chain that you join")
    for name in sorted(besu.model_fields_set & {"consensus", "chain_id"}):
        actual = getattr(besu.genesis, name)
        if getattr(besu, name) != actual:
            yield error(
                _CONFLICT, ("platform", name), f"the genesis has {actual}; check the file, or remove this field"
            )
    if besu.transaction_manager != "none":
        yield error(_CONFLICT, ("platform", "transaction_manager"), "Tessera is not supported when joining a chain")
    if besu.bootnodes:
        yield error(_CONFLICT, ("platform", "bootnodes"), "list the chain's bootnodes in `external_nodes` instead")
    if network.defaults == BEVEL_DEFAULTS:
        yield error(_CONFLICT, ("defaults",), "joining a chain requires the current defaults; remove this field")
    for index, organization in enumerate(network.organizations):
        if besu_roles(organization).validators:
            path = ("organizations", index, "besu", "validators")
            yield error(_CONFLICT, path, "must be 0, because only member nodes can join an existing chain")


def check_joined_forks(network: Network) -> Iterator[PresetProblem]:
    """Warn if the genesis has a fork that is newer than the Besu version. Besu ignores forks that it does not know."""
    besu = versions.read_settings(network)
    version = versions.read_version(network)
    if besu.genesis is None or version is None or "version" not in besu.model_fields_set:
        return
    names = {rule.name for rule in besu.genesis.schedule}
    forks = [fork for fork in FORKS[1:] if f"{fork}time" in names and not versions.has_change(version, fork)]
    if forks:
        needed = format_version(read_since("besu", forks[-1]))
        message = (
            f"the genesis has the {forks[-1]} fork, which Besu {besu.version} may not follow; {needed} supports it"
        )
        yield warning("fork-unsupported", ("platform", "version"), message)


def check_external_nodes(network: Network) -> Iterator[PresetProblem]:
    """Check that the external nodes are distinct, and that bevel-tui manages every list of peers."""
    nodes = versions.read_settings(network).external_nodes
    names_by_key: dict[str, str] = {}
    for index, node in enumerate(nodes):
        if node.name in names_by_key.values():
            yield error("external-node-twice", (*_NODES, index, "name"), f"{node.name} is listed twice")
        elif node.url.key in names_by_key:
            message = f"has the same key as {names_by_key[node.url.key]}"
            yield error("external-node-twice", (*_NODES, index, "enode"), message)
        names_by_key[node.url.key] = node.name
    adopted = [organization.name for organization in network.organizations if organization.state == "existing"]
    if nodes and adopted:
        yield error(
            _CONFLICT, _NODES, f"bevel-tui does not change the peers of adopted organizations: {', '.join(adopted)}"
        )


def list_partner_notes(network: Network) -> Iterator[str]:
    """Yield the plan's notes about the joined chain and the external nodes."""
    besu = versions.read_settings(network)
    if besu.genesis:
        yield (
            f"The nodes join chain {besu.genesis.chain_id} ({besu.genesis.consensus}). If it has an allowlist, send its "
            "operators the enodes that `bevel-tui connect` writes"
        )
    elif besu.external_nodes and network.gateway.type == "none":
        yield "Without a gateway, external nodes cannot dial your nodes, so they must accept connections from your pods"
    if besu.external_nodes and network.exposure.source_ranges:
        yield "External nodes can only dial your nodes if exposure.source_ranges includes their addresses"
