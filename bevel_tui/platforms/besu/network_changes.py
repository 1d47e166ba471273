"""Plan the steps for a Besu network that has changed since its genesis.

To vote on a validator, a Job reads its address from the ConfigMap that the genesis Job or a hook wrote.
"""

from __future__ import annotations

from functools import partial

from bevel_tui.platforms.besu import planner
from bevel_tui.platforms.besu.founding import add_founding_validators
from bevel_tui.platforms.besu.history import read_history
from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.ethereum.history import list_voters
from bevel_tui.platforms.ethereum.validator_votes import plan_votes, plan_with_original_genesis
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ObjectRef, Step


def steps(network: Network, recorded_state: PermanentFacts, ports: PortMap) -> list[Step]:
    """Return all steps for a network with the given history, except the gateway steps."""
    planned = plan_with_original_genesis(
        partial(planner.steps, recorded_state=recorded_state), network, recorded_state, ports
    )
    if not list_voters(recorded_state, network):
        return planned + plan_votes(network, recorded_state, _locate_address)
    return add_founding_validators(network, planned) if read_history(recorded_state).has_shared_genesis else planned


def _locate_address(namespace: str, node: str) -> tuple[ObjectRef, str]:
    return ObjectRef("v1", "ConfigMap", f"{full_name('besu-node', node)}-address", namespace), "address"
