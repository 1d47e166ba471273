"""Rules for Indy: trustees, the number of stewards, identity names, and addresses in the genesis."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common import organizations
from bevel_tui.platforms.indy import names as indy
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import PresetProblem, error, warning

#: a pool of 3f + 1 stewards tolerates f failures
LEAST_STEWARDS = 4

#: providers whose clusters mostly have a single node, so its address is also that of the cluster
OF_ONE_NODE = frozenset({"minikube", "kind", "k3s"})

#: words that the key generator refuses as an attack. They match between word boundaries, and a hyphen is a boundary.
#: [images/indy-key-mgmt/src/identity_crypto_generator.py, prevent_injections]
FORBIDDEN = re.compile(r"\b(?:SELECT|INSERT|UPDATE|DELETE|DROP|UNION|CREATE|ALTER|EXEC|--)\b", re.IGNORECASE)


def check_trustees(network: Network) -> Iterator[PresetProblem]:
    """The first organization needs a trustee for the genesis. The preset's model allows only one for each
    organization."""
    if not indy.indy_roles(organizations.founder(network)).trustee:
        yield error(
            "trustee-missing",
            ("organizations", 0, "indy", "trustee"),
            f"the first organization, {organizations.founder(network).name}, creates the network and needs a "
            "trustee to register stewards and endorsers for organizations that have no trustee",
        )


def check_stewards(network: Network) -> Iterator[PresetProblem]:
    """All organizations together need at least four stewards, which is Bevel's minimum. Each organization needs an
    identity."""
    count = sum(indy.indy_roles(o).stewards for o in network.organizations)
    if count < LEAST_STEWARDS:
        yield error(
            "stewards-few",
            ("organizations",),
            f"{count} steward{'' if count == 1 else 's'} in total; an Indy pool needs {LEAST_STEWARDS} to tolerate one failure",
        )
    for i, organization in enumerate(network.organizations):
        roles = indy.indy_roles(organization)
        if not (roles.trustee or roles.endorser or roles.stewards):
            yield error(
                "organization-empty",
                ("organizations", i, "indy"),
                f"{organization.name} would have no identity; add stewards, an endorser or a trustee",
            )


def check_names(network: Network) -> Iterator[PresetProblem]:
    """Names must not contain words of SQL. The key generator refuses them, so the keys Job would always fail."""
    for i, organization in enumerate(network.organizations):
        match = FORBIDDEN.search(f"{organization.name}-steward")
        if match:
            yield error(
                "identity-word",
                ("organizations", i, "name"),
                f"Bevel's key generator rejects names that contain `{match[0]}`, to protect against SQL injection; choose another name",
            )


def check_addresses(network: Network) -> Iterator[PresetProblem]:
    """The genesis contains the address of every cluster with stewards, so these addresses must be unique and never
    change."""
    clusters_by_address: dict[str, str] = {}
    needed = names_and_ports.p2p_needed(network)
    for i, cluster in enumerate(network.clusters):
        path = ("clusters", i, "public_ip")
        if cluster.public_ip is not None:
            first_cluster = clusters_by_address.setdefault(cluster.public_ip, cluster.name)
            if first_cluster != cluster.name:
                yield error(
                    "public-ip-duplicate",
                    path,
                    f"clusters {first_cluster} and {cluster.name} have the same address, so the same ports would route to "
                    "stewards in both clusters",
                )
        elif needed.get(cluster.name) and cluster.gateway_address is None:
            yield from _report_missing_address(network, i)


def _report_missing_address(network: Network, i: int) -> Iterator[PresetProblem]:
    """The problems of a cluster with stewards for which the preset has no address."""
    cluster = network.clusters[i]
    path = ("clusters", i, "public_ip")
    if network.gateway.type == "none" and cluster.provider not in OF_ONE_NODE:
        yield warning(
            "address-of-node",
            path,
            f"the genesis permanently contains the address of a node in {cluster.name}; if the cluster has "
            "several nodes, specify an address that routes to those nodes",
        )
    elif network.gateway.type != "none" and cluster.provider == "aws":
        yield warning(
            "address-aws",
            path,
            "AWS load balancers have host names and changing addresses, but Indy's genesis requires a fixed IP "
            "address: reserve Elastic IPs, add them to gateway_annotations, and specify one of them here",
        )


RULES = (check_trustees, check_stewards, check_names, check_addresses)
