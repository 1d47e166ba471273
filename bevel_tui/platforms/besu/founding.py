"""Plan the steps that put every organization's validators into a new genesis, so that none has to be voted in.

Each block carries only one vote, so voting in a large network would take hundreds of blocks. Instead, the other
organizations generate their validator keys first, and send only the addresses to the founder's genesis Job. These steps
only exist in the run that creates the genesis. If a validator is still missing from the genesis, `membership` votes it
in. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.besu import keys
from bevel_tui.platforms.common.organizations import founder, identify_release
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.common.step_ids import dns_step_id, handoff_id
from bevel_tui.platforms.ethereum.names import besu_roles, releases
from bevel_tui.platforms.ethereum.passwords import plan_keys
from bevel_tui.platforms.ethereum.patch_names import ALL_VALIDATORS
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import HandoffStep, KeysStep, ObjectRef, ReleaseStep, Step

#: the chart folder that holds one file per address, and the prefix of the variables that pass the addresses to the Job
ADDRESS_FOLDER = "files/validators"
ADDRESS_VARIABLE = "OTHER_VALIDATOR_"


def can_share_genesis(network: Network) -> bool:
    """Return whether organizations besides the founder have validators whose keys can all be generated in this run.

    This is not possible with Vault, because the charts then generate the keys themselves.
    """
    return (
        network.has_current_defaults
        and network.vault is None
        and all(organization.managed and organization.state == "new" for organization in network.organizations)
        and any(besu_roles(organization).validators for organization in network.organizations[1:])
    )


def add_founding_validators(network: Network, steps: Sequence[Step]) -> list[Step]:
    """Return the steps of a new network, plus the steps that add all validator addresses to its genesis."""
    first = founder(network)
    genesis, *own_nodes = (identify_release(network, first, release.name) for release in releases(network, first))
    # Validators double their timeouts while they have no quorum, so the founder's validators should not start until the
    # other clusters' DNS records exist.
    domains = tuple(dns_step_id(owner.cluster) for owner in network.organizations if besu_roles(owner).validators)
    needs = dict.fromkeys(own_nodes, domains) | {genesis: ()}
    planned: list[Step] = []
    files: list[str] = []
    for organization, release in names_and_ports.nodes(network):
        if organization is first or release.role != "validator":
            continue
        node = release.name
        name = full_name("besu-node", release.name)
        node_keys = replace(plan_keys(network, organization, node, f"{name}-keys"), is_for_genesis=True)
        config_map = ObjectRef("v1", "ConfigMap", f"{name}-address", node_keys.namespace)
        copy = replace(_plan_handoff(node_keys, f"address-of-{node}", organization), target_object=config_map)
        address = _plan_handoff(node_keys, f"address-of-{node}", first)
        files.append(f"{ADDRESS_FOLDER}/{node}")
        planned += [node_keys, copy, replace(address, target_step=genesis, target_file=files[-1])]
        needs[identify_release(network, organization, node)] = (copy.id,)
        needs[genesis] += (address.id,)
    planned += [_add_files(step, files) if step.id == genesis else step for step in steps]
    return [replace(step, needs=tuple(dict.fromkeys((*step.needs, *needs.get(step.id, ()))))) for step in planned]


def _add_files(genesis: Step, files: Sequence[str]) -> Step:
    if not isinstance(genesis, ReleaseStep):
        return genesis
    # Later plans lack the files, which must not look like an edit of the genesis.
    return replace(
        genesis, files=tuple(files), incidental_files=tuple(files), patches=(*genesis.patches, ALL_VALIDATORS)
    )


def _plan_handoff(node_keys: KeysStep, what: str, target: Organization) -> HandoffStep:
    """Plan the handoff of a validator's address. The caller sets the destination within the target cluster."""
    return HandoffStep(
        id=handoff_id(what, str(node_keys.organization), target.name),
        cluster=node_keys.cluster,
        namespace=node_keys.namespace,
        organization=node_keys.organization,
        needs=(node_keys.id,),
        estimate=0.2,
        source=ObjectRef("v1", "Secret", node_keys.name, node_keys.namespace),
        key=keys.ADDRESS,
        target_cluster=target.cluster,
        policy="frozen",
    )
