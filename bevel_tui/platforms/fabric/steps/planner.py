"""Plan the steps for a Hyperledger Fabric network, version 2.2 or 2.5.

Every organization has a CA. The founder also runs orderers and the genesis Job, and other organizations may run
orderers too. Handoffs copy the orderers' CA certificate to organizations with peers, MSPs and orderer certificates to
the genesis Job, and the Job's output to the orderer organizations. Chaincodes come last. Behind a gateway, the
enrolment Jobs use the CA's public hostname, so they wait for DNS.
"""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.platforms.common.monitoring import monitoring_chart
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric import expected, monitoring
from bevel_tui.platforms.fabric.configuration.genesis_batches import choose_genesis_batches
from bevel_tui.platforms.fabric.expected.pods import BEHAVIOURS
from bevel_tui.platforms.fabric.history import ChannelHistory, after, get_channel_history
from bevel_tui.platforms.fabric.names import fabric_roles, list_partners
from bevel_tui.platforms.fabric.steps.chaincodes import Chaincodes
from bevel_tui.platforms.fabric.steps.channel_updates import (
    Signatures,
    add_update_steps,
    plan_address_updates,
    plan_batch_updates,
    wait_for_restorations,
)
from bevel_tui.platforms.fabric.steps.channels import ChannelPlanner
from bevel_tui.platforms.fabric.steps.ordering_changes import list_admitted_owners
from bevel_tui.platforms.fabric.steps.organizations import Organizations
from bevel_tui.records.network import Network
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ReleaseStep, Step

__all__ = ["behaviours", "manifests", "steps"]

behaviours = {**BEHAVIOURS, monitoring.CHART: monitoring_chart.BEHAVIOUR}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the Kubernetes objects of a Fabric release. Raise KeyError if the chart belongs to another platform."""
    return monitoring.build_manifests(step) if step.chart == monitoring.CHART else expected.manifests(step)


def steps(network: Network, ports: Mapping[tuple[str, str, str], int] | None = None) -> tuple[Step, ...]:
    """Return all steps for a Fabric network, except those for the gateways.

    `ports` is unused, because the gateways route all connections by hostname.
    """
    history = ChannelHistory(genesis_batches=choose_genesis_batches(network))
    planned = plan_without_updates(network, PermanentFacts(network, network, ledger=history))
    if not list_partners(network):
        return planned
    history = after(PermanentFacts(network, network), network)
    return tuple(add_update_steps(network, PermanentFacts(network, network, ledger=history), planned))


def plan_without_updates(network: Network, recorded_state: PermanentFacts) -> tuple[Step, ...]:
    """Return the steps of a new network, except for the channel updates that admit its external organizations."""
    history = get_channel_history(recorded_state)
    restored = history.restored
    absent = recorded_state.absent
    peers_first = frozenset(name for name, one in recorded_state.joined.items() if not fabric_roles(one).orderers)
    organizations = Organizations(network, peers_first, list_admitted_owners(history))
    planned = [step for organization in network.organizations for step in organizations.steps(organization)]
    channel_steps = ChannelPlanner(network, history.genesis_batches).steps()
    signatures = Signatures(network, history)
    updates = plan_batch_updates(signatures, channel_steps) + plan_address_updates(signatures, channel_steps)
    return (
        *planned,
        *channel_steps,
        *updates,
        *wait_for_restorations(Chaincodes(network, history.definitions, absent).steps(), updates, restored),
        *monitoring.plan_steps(network, planned),
    )
