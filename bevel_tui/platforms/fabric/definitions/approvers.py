"""Choose the organizations that approve a chaincode without running it. No I/O.

A channel can outgrow a chaincode's `organizations`. The chaincode keeps working if it has its own endorsement policy,
but committing it again, or on a new network, needs the approvals of a majority of the channel.
"""

from __future__ import annotations

from collections.abc import Container, Sequence

from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric.names import channels, list_all_participants
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.records.network import Network


def list_candidates(network: Network, definition: Chaincode) -> list[str]:
    """Return the participants that don't run a chaincode from `split_by_channel`, and for which a Job can approve it."""
    participants = [name for one in channels(network) if one.name == definition.channel for name in one.participants]
    deployed = {organization.name for organization in network.organizations if organization.state == "new"}
    return [name for name in participants if name in deployed and name not in definition.organizations]


def choose_approvers(
    network: Network, definition: Chaincode, earlier: Sequence[str] = (), absent: Container[str] = ()
) -> tuple[str, ...]:
    """Return the `earlier` approvers, and as many more as a majority needs if the chaincode's organizations are none.

    Without its own endorsement policy, such a chaincode would be unusable, so nobody is added.
    """
    channel = next((one for one in channels(network) if one.name == definition.channel), None)
    if channel is None or not definition.endorsement:
        return tuple(earlier)
    majority = count_majority(len(list_all_participants(network, channel)))
    if len(definition.organizations) >= majority:
        return tuple(earlier)
    present = [name for name in (*definition.organizations, *earlier) if name not in absent]
    others = [name for name in list_candidates(network, definition) if name not in earlier]
    others.sort(key=lambda name: name in absent)
    return (*earlier, *others[: max(0, majority - len(present))])
