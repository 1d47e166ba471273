"""Steps for a Besu network that has changed since its genesis. The genesis or a hook stores each node's address."""

from __future__ import annotations

from functools import partial

from bevel_tui.platforms.besu import planner
from bevel_tui.platforms.besu.founding import add_founding_validators
from bevel_tui.platforms.besu.history import read_history
from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.ethereum.history import list_voters
from bevel_tui.platforms.ethereum.validator_votes import ValidatorPlanner, plan_with_first_genesis, plan_with_votes
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ObjectRef, Step


def steps(network: Network, past: PermanentFacts, ports: PortMap) -> list[Step]:
    """All steps of a network with that past, except the gateways'."""
    plan_steps = partial(planner.steps, past=past)
    validators = ValidatorPlanner(plan_steps=plan_steps, locate_address=_locate_address)
    if list_voters(past, network):
        planned = plan_with_first_genesis(validators, network, past, ports)
        return add_founding_validators(network, planned) if read_history(past).founds_together else planned
    return plan_with_votes(validators, network, past, ports)


def _locate_address(namespace: str, node: str) -> tuple[ObjectRef, str]:
    return ObjectRef("v1", "ConfigMap", f"{full_name('besu-node', node)}-address", namespace), "address"
