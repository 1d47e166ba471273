"""Steps for a GoQuorum network that has changed since its genesis. Its chart makes no keys for a later validator."""

from __future__ import annotations

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import secret_id
from bevel_tui.platforms.ethereum.validator_votes import ValidatorPlanner, plan_with_votes
from bevel_tui.platforms.quorum import planner
from bevel_tui.platforms.quorum.expected_objects import keys_name
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ObjectRef, Step


def steps(network: Network, past: PermanentFacts, ports: PortMap) -> list[Step]:
    """All steps of a network with that past, except the gateways'."""
    validators = ValidatorPlanner(plan_steps=planner.steps, locate_address=_locate_address, plan_keys=_plan_keys)
    return plan_with_votes(validators, network, past, ports)


def _locate_address(namespace: str, node: str) -> tuple[ObjectRef, str]:
    return ObjectRef("v1", "Secret", keys_name(node, namespace), namespace), "address"


def _plan_keys(network: Network, organization: Organization, node: str) -> Step:
    namespace = namespace_of(network, organization)
    step_id = secret_id(organization.cluster, namespace, keys_name(node, namespace))
    return planner.keys_step(network, organization, node, step_id)
