"""Validation rules for Substrate presets: validators, permitted nodes, names and IPFS nodes."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common import organizations
from bevel_tui.platforms.common.versions.supported_node_versions import find_obstacle, report_obstacle
from bevel_tui.platforms.common.versions.version_facts import read_limits
from bevel_tui.platforms.substrate import names
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import PresetProblem, error, warning

#: the minimum number of validators at which the finality gadget (GRANDPA) tolerates one failure
BFT_VALIDATORS = 4
#: the runtime's limit: MaxAuthorities of the pallets Aura and GRANDPA in dscp-node, as in Substrate's node template
MAX_VALIDATORS = 32


def check_validators(network: Network) -> Iterator[PresetProblem]:
    """Check the total number of validators, and that the founder has one to serve as the boot node."""
    path = ("organizations", 0, "substrate", "validators")
    total = sum(names.roles(o).validators for o in network.organizations)
    if names.roles(organizations.founder(network)).validators == 0:
        yield error(
            "validators-missing",
            path,
            f"the first organization, {organizations.founder(network).name}, needs a validator: all other nodes "
            "connect to it first, and its key is the first one in the genesis",
        )
    elif total > MAX_VALIDATORS:
        yield error(
            "validators-many",
            path,
            f"the network has {total} validators, but the chain's runtime supports at most {MAX_VALIDATORS}; above this limit, the nodes do not start",
        )
    elif total < BFT_VALIDATORS:
        yield warning(
            "validators-few",
            path,
            f"with {total} validator{'s' if total > 1 else ''}, the network cannot tolerate a validator failure; "
            f"Byzantine fault tolerance needs at least {BFT_VALIDATORS} (use fewer only for tests)",
        )


def check_members(network: Network) -> Iterator[PresetProblem]:
    """Check that every organization has a member node.

    The genesis lists the permitted nodes under each member, and only includes those of the member's own organization.
    [substrate-genesis/templates/genesis.yaml, nodeAuthorization.nodes]
    """
    for i, organization in enumerate(network.organizations):
        node_counts = names.roles(organization)
        path = ("organizations", i, "substrate", "members")
        if node_counts.members == 0 and node_counts.validators + node_counts.ipfs == 0:
            yield error("organization-empty", path, f"{organization.name} would have no nodes")
        elif node_counts.members == 0 and node_counts.validators:
            yield error(
                "validators-alone",
                path,
                f"{organization.name} has validators but no member node; Bevel's genesis admits nodes through the "
                "member nodes of their organization, so other nodes would not connect to these validators; one is enough",
            )
        elif node_counts.members == 0:
            yield error(
                "ipfs-alone",
                path,
                f"{organization.name} has IPFS nodes but no member node; IPFS nodes get their swarm keys from a member node in their namespace; one is enough",
            )


def check_version(network: Network) -> Iterator[PresetProblem]:
    """Check that Bevel's chart can run the requested version of the node."""
    obstacle = find_obstacle(read_limits("substrate"), names.read_settings(network).version)
    yield from report_obstacle(network, "dscp-node", obstacle)


def check_chart_word(network: Network) -> Iterator[PresetProblem]:
    """Check that no organization name contains the chart name, which would change the names of its objects.

    [substrate-node/_helpers.tpl]
    """
    for i, organization in enumerate(network.organizations):
        if names.NODE_CHART in organization.name:
            yield error(
                "chart-word",
                ("organizations", i, "name"),
                f"the name {organization.name} contains the chart name {names.NODE_CHART}, so the Services of its "
                "nodes would not have the names that the other nodes expect; choose a different name",
            )


def check_ipfs_clusters(network: Network) -> Iterator[PresetProblem]:
    """Warn if IPFS nodes span several clusters, because each announces a name that only resolves in its own cluster.

    No chart value changes this. [dscp-ipfs-node/templates/statefulset.yaml, Addresses.Announce]
    """
    places = [
        (i, organization)
        for i, organization in enumerate(network.organizations)
        if names.roles(organization).ipfs and names.roles(organization).members
    ]
    for i, organization in places:
        if organization.cluster != places[0][1].cluster:
            yield warning(
                "ipfs-clusters",
                ("organizations", i, "substrate", "ipfs"),
                "with Bevel's chart, IPFS nodes announce a name that only resolves in their own cluster; the "
                f"IPFS nodes of {organization.name} connect to the first IPFS node, in cluster "
                f"{places[0][1].cluster}, and exchange files with it, but nodes in other clusters cannot connect to them",
            )


RULES = (check_validators, check_members, check_version, check_chart_word, check_ipfs_clusters)
