"""Validation rules for Indy presets: trustees, the number of stewards, identity names and genesis addresses."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common import organizations
from bevel_tui.platforms.indy import names as indy
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import PresetProblem, error, warning

#: a pool of 3f + 1 stewards tolerates f failures
MIN_STEWARDS = 4

#: providers whose clusters usually have a single Kubernetes node, so the node's address is also the cluster's
SINGLE_NODE_PROVIDERS = frozenset({"minikube", "kind", "k3s"})

#: words that the key generator rejects as SQL injection. They match between word boundaries, which include hyphens.
#: [images/indy-key-mgmt/src/identity_crypto_generator.py, prevent_injections]
FORBIDDEN = re.compile(r"\b(?:SELECT|INSERT|UPDATE|DELETE|DROP|UNION|CREATE|ALTER|EXEC|--)\b", re.IGNORECASE)


def check_trustees(network: Network) -> Iterator[PresetProblem]:
    """Check that the first organization has a trustee for the genesis.

    The preset model already ensures that no organization has more than one trustee.
    """
    if not indy.indy_roles(organizations.founder(network)).trustee:
        yield error(
            "trustee-missing",
            ("organizations", 0, "indy", "trustee"),
            f"the first organization, {organizations.founder(network).name}, creates the network and needs a "
            "trustee to register stewards and endorsers for organizations that have no trustee",
        )


def check_stewards(network: Network) -> Iterator[PresetProblem]:
    """Check that the network has Bevel's minimum of four stewards, and that every organization has an identity."""
    count = sum(indy.indy_roles(o).stewards for o in network.organizations)
    if count < MIN_STEWARDS:
        yield error(
            "stewards-few",
            ("organizations",),
            f"{count} steward{'' if count == 1 else 's'} in total; an Indy pool needs {MIN_STEWARDS} to tolerate one failure",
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
    """Check that no organization name contains an SQL keyword, which would make Bevel's key generator fail."""
    for i, organization in enumerate(network.organizations):
        match = FORBIDDEN.search(f"{organization.name}-steward")
        if match:
            yield error(
                "identity-word",
                ("organizations", i, "name"),
                f"Bevel's key generator rejects names that contain `{match[0]}`, to protect against SQL injection; choose another name",
            )


def check_addresses(network: Network) -> Iterator[PresetProblem]:
    """Check that every cluster with stewards has a unique and stable address, because it goes into the genesis."""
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
    """Warn if a cluster with stewards has no address in the preset and the detected one may not be stable."""
    cluster = network.clusters[i]
    path = ("clusters", i, "public_ip")
    if network.gateway.type == "none" and cluster.provider not in SINGLE_NODE_PROVIDERS:
        yield warning(
            "address-of-node",
            path,
            f"the genesis permanently records the address of one Kubernetes node in {cluster.name}; if it has "
            "several nodes, specify an address that routes to them",
        )
    elif network.gateway.type != "none" and cluster.provider == "aws":
        yield warning(
            "address-aws",
            path,
            "AWS load balancers have hostnames and changing addresses, but Indy's genesis requires a fixed IP "
            "address; reserve Elastic IPs, add them to gateway_annotations, and specify one of them here",
        )


RULES = (check_trustees, check_stewards, check_names, check_addresses)
