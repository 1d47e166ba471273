"""Find the pull secret for the pod that reads or fills volumes.

The Secret exists only while the network is deployed.
"""

from __future__ import annotations

from bevel_tui.network.model import Network
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.platforms.common.release_steps import secret_steps
from bevel_tui.records.steps import ObjectRef, SecretStep


def list_pull_secrets(network: Network, organization: str) -> list[SecretStep]:
    """Return the step that creates the organization's pull secret, or an empty list if there is no private registry."""
    if network.registry is None:
        return []
    steps = secret_steps(network, find_organization(network, organization))
    return [step for step in steps if step.name == network.registry.pull_secret]


def list_missing_pull_secrets(running: ObservedState, network: Network, organization: str) -> list[SecretStep]:
    """Return the steps for the pull secrets that are missing from the organization's namespace."""
    return [
        step
        for step in list_pull_secrets(network, organization)
        if running.get(step.cluster, ObjectRef("v1", "Secret", step.name, step.namespace)) is None
    ]
