"""Plan the steps for a GoQuorum network that has changed since its genesis.

The chart does not generate keys for validators that are added later, so they get a separate key step.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.organizations import founder, identify_release, namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import secret_id
from bevel_tui.platforms.ethereum.history import validators_of
from bevel_tui.platforms.ethereum.names import list_validators
from bevel_tui.platforms.ethereum.passwords import plan_keys
from bevel_tui.platforms.ethereum.validator_votes import plan_votes, plan_with_original_genesis
from bevel_tui.platforms.quorum import planner
from bevel_tui.platforms.quorum.expected_objects import keys_name
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ObjectRef, Step


def steps(network: Network, recorded_state: PermanentFacts, ports: PortMap) -> list[Step]:
    """Return all steps for a network with the given history, except the gateway steps."""
    first = founder(network)
    founding_count = validators_of(recorded_state.founding)
    namespace = namespace_of(network, first)
    later_nodes = list_validators(network, first, validators_of(network))[founding_count:]
    nodes_by_step = {identify_release(network, first, node.name): node.name for node in later_nodes}
    planned: list[Step] = []
    for step in plan_with_original_genesis(planner.steps, network, recorded_state, ports):
        node = nodes_by_step.get(step.id)
        if node:
            # for a node that is not in the genesis, the hook would create empty keys
            keys = plan_keys(network, first, node, keys_name(node, namespace))
            keys = replace(keys, id=secret_id(first.cluster, namespace, keys.name))
            planned += [keys, replace(step, needs=(*step.needs, keys.id))]
        else:
            planned.append(step)
    return planned + plan_votes(network, recorded_state, _locate_address)


def _locate_address(namespace: str, node: str) -> tuple[ObjectRef, str]:
    return ObjectRef("v1", "Secret", keys_name(node, namespace), namespace), "address"
