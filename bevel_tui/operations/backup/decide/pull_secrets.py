"""The registry login for the pod that reads or fills volumes. Only a deployed network has that Secret."""

from __future__ import annotations

from bevel_tui.network.model import Network
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.platforms.common.release_steps import secret_steps
from bevel_tui.records.steps import ObjectRef, SecretStep


def list_pull_secrets(network: Network, organization: str) -> list[SecretStep]:
    """The step for the Secret with the login of a private registry, if the network has one."""
    if network.registry is None:
        return []
    steps = secret_steps(network, find_organization(network, organization))
    return [step for step in steps if step.name == network.registry.pull_secret]


def list_missing_pull_secrets(running: Running, network: Network, organization: str) -> list[SecretStep]:
    """Those of `list_pull_secrets` that the organization's namespace does not have."""
    return [
        step
        for step in list_pull_secrets(network, organization)
        if running.get(step.cluster, ObjectRef("v1", "Secret", step.name, step.namespace)) is None
    ]
