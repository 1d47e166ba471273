"""Tell which steps of other operators a channel can answer for. `queries.operator_steps` asks it. This does no I/O."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms.fabric.charts import channel_update_chart
from bevel_tui.platforms.fabric.names import channels, fabric_roles
from bevel_tui.platforms.fabric.steps.channel_updates import CREATION_CHARTS
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ReleaseStep, Step


def is_visible(network: Network, step: Step) -> bool:
    """See `VisibleSteps`."""
    channel = find_changed_channel(step)
    return channel is not None and choose_reader(network, channel) is not None


def list_awaited_ids(network: Network, steps: Sequence[Step]) -> list[str]:
    """Return the other operators' shares in creating the channels that our orderers serve, but our peers don't join."""
    own = [organization for organization in network.organizations if organization.managed]
    if not any(fabric_roles(organization).orderers for organization in own):
        return []
    creations = (step for step in steps if isinstance(step, ReleaseStep) and step.chart in CREATION_CHARTS)
    foreign = (step for step in creations if all(step.organization != one.name for one in own))
    return [step.id for step in foreign if not any(is_participant(network, one, step.release) for one in own)]


def find_changed_channel(step: Step) -> str | None:
    """Return the channel that a step creates, or to which it submits an update."""
    if not isinstance(step, ReleaseStep):
        return None
    if step.chart in CREATION_CHARTS:
        return step.release
    is_submitting = step.chart == channel_update_chart.CHART and step.values["update"]["submits"]
    return str(step.values["update"]["channel"]) if is_submitting else None


def choose_reader(network: Network, channel: str) -> Organization | None:
    """Return one of our organizations that may read the channel, at least once it is admitted."""
    own = [organization for organization in network.organizations if organization.managed]
    members = [organization for organization in own if is_participant(network, organization, channel)]
    return next((one for one in own if fabric_roles(one).orderers), next(iter(members), None))


def is_participant(network: Network, organization: Organization, channel: str) -> bool:
    """Return whether the preset lists an organization in a channel."""
    return any(one.name == channel and organization.name in one.participants for one in channels(network))
