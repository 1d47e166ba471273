"""The consenters that the channels of a Fabric network list. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.membership import Member, Membership
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric.history import plan_changes, read_facts
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.records.effects import CHANNEL
from bevel_tui.records.network import Network

_ADVICE = "first reduce the number of orderers in the organization that is leaving, then deploy"


def list_memberships(past: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """Two lists for each channel: the one that must accept the updates, and the one after them."""
    facts, (planned, _) = read_facts(past), plan_changes(past, wanted)
    signers = {organization.name for organization in past.add_leaving(wanted).organizations}
    for channel in (channel.name for channel in channels(wanted) if channel.name in facts.participants):
        for ledger, running in ((facts, signers), (planned, set())):
            consenters = [consenter.partition("/") for consenter in ledger.list_consenters(channel)]
            yield Membership(
                service=f"channel {channel}",
                role="orderer",
                members=tuple(
                    Member(owner, name, runs_until_removed=owner in running) for owner, _, name in consenters
                ),
                needed=count_majority(len(consenters)),
                advice=_ADVICE,
                keeps_leavers=False,
                code="too-few-consenters",
                subject=channel,
                consent=f"{CHANNEL}{channel}",
            )
