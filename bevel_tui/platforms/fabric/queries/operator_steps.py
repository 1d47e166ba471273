"""Ask a channel about the steps of other operators, so that no bundle has to report them. See `LedgerQuestion`.

- A channel is created as soon as it has a leader, which only takes a majority of its orderers.
- An update is done if the channel's configuration has its result. The plan only has the last update of each subject, so
  none of them is superseded. A signature that is merely passed on leaves no trace, and neither does a restart.
- A commit Job asks the channel itself, and logs whose approvals are missing.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable
from bevel_tui.platforms.common.ledger_questions import LedgerQuestion
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.charts.orderer_roots import ROOT_PREFIX
from bevel_tui.platforms.fabric.configuration.channel_settings import ChannelConfig, decode_config
from bevel_tui.platforms.fabric.configuration.preset_differences import list_owners
from bevel_tui.platforms.fabric.configuration.update_results import describe_result, has_result
from bevel_tui.platforms.fabric.names import has_system_channel, list_partners
from bevel_tui.platforms.fabric.queries.member_reader import query_config
from bevel_tui.platforms.fabric.queries.orderer_reader import OrdererReader, open_orderer_reader
from bevel_tui.platforms.fabric.queries.peer_gateway import open_gateway
from bevel_tui.platforms.fabric.steps.channel_updates import CREATION_CHARTS
from bevel_tui.platforms.fabric.steps.release_builder import msp_id
from bevel_tui.platforms.fabric.steps.visible_steps import choose_reader, find_changed_channel, is_participant
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.steps import HandoffStep, ReleaseStep, Step

#: An election takes up to 10 s, after the orderers have connected to each other.
_ELECTION_ATTEMPTS = 15
_PAUSE_SECONDS = 2.0
#: [charts/lifecycle_scripts/commit.sh]
_MISSING_APPROVALS = re.compile(r"^Attempt \d+: .* Not approved by: (.+)\.$")


def find_question(network: Network, steps: Sequence[Step], step: Step) -> LedgerQuestion | None:
    """See `QuestionFinder`."""
    channel = find_changed_channel(step)
    reader = None if channel is None else choose_reader(network, channel)
    if not isinstance(step, ReleaseStep) or channel is None or reader is None:
        return None
    ask = _ask_about_creation if step.chart in CREATION_CHARTS else _ask_about_update
    return LedgerQuestion(partial(ask, network, reader, step), _list_prerequisites(steps, step, reader, channel))


def _list_prerequisites(steps: Sequence[Step], awaited: Step, reader: Organization, channel: str) -> tuple[str, ...]:
    """Return our steps that bring the reader's identity, the orderers' CA, and our share of the channel's quorum."""
    releases = [step for step in steps if isinstance(step, ReleaseStep) and step.managed]
    needed: list[Step] = [step for step in releases if step.chart in CREATION_CHARTS and step.release == channel]
    needed += (step for step in steps if _brings_root(step, reader))
    # nodes restart one at a time, so any of them may be queued behind a peer that waits for an update
    if not any(step.upgrades_after for step in releases):
        peers = (step for step in releases if step.chart == chart_names.PEER and step.organization == reader.name)
        needed += [*peers][:1]
    later_ids = _list_dependants(steps, awaited)
    return tuple(step.id for step in needed if step.id not in later_ids)


def _brings_root(step: Step, reader: Organization) -> bool:
    if not isinstance(step, HandoffStep) or step.target_object is None:
        return False
    return reader.name in step.receivers and step.target_object.name.startswith(ROOT_PREFIX)


def _list_dependants(steps: Sequence[Step], first: Step) -> set[str]:
    """Return the IDs of a step and of all that depend on it, however indirectly."""
    step_ids = {first.id}
    while added := {step.id for step in steps if not step_ids.isdisjoint(step.needs)} - step_ids:
        step_ids |= added
    return step_ids


async def _ask_about_creation(
    network: Network, organization: Organization, step: ReleaseStep, access: ContractAccess
) -> OperatorWait | None:
    reader = await open_orderer_reader(network, access, organization, step.release)
    orderers = (*reader.own, *reader.others)
    quorum = count_majority(len(orderers))
    for attempts_left in reversed(range(_ELECTION_ATTEMPTS)):
        responses = await reader.ask_all(reader.own)
        if not any(response.has_leader for response in responses):
            responses += await reader.ask_all(reader.others)
        if any(response.has_leader for response in responses):
            return None
        states = [response.state for response in responses]
        if "stalled" in states:
            raise LedgerUnreadable(f"channel {step.release} exists, but has lost its leader")
        if has_system_channel(network) and "absent" in states:  # one transaction creates it on all orderers
            return _wait_for([str(step.organization)], f"the creation of channel {step.release}")
        can_elect = len(states) - states.count("absent") >= quorum and "leaderless" in states
        if not can_elect or not attempts_left:
            break
        await access.pause(_PAUSE_SECONDS)
    other_states = zip(reader.others, states[len(reader.own) :], strict=True)
    missing = [str(orderer.endpoint.organization) for orderer, state in other_states if state != "leaderless"]
    if not missing or states.count("leaderless") >= quorum or set(states) == {"unknown"}:
        raise LedgerUnreadable(f"no orderer of channel {step.release} responds with a leader")
    return _wait_for(missing, f"a quorum of orderers in channel {step.release}")


async def _ask_about_update(
    network: Network, organization: Organization, step: ReleaseStep, access: ContractAccess
) -> OperatorWait | None:
    update = step.values["update"]
    if update.get("spent"):
        return None
    reader = await open_orderer_reader(network, access, organization, update["channel"])
    responses = await reader.ask_all(reader.own, with_config=True)
    configs = [response.config for response in responses]
    newest = _decode_newest(configs)
    if newest is None or not has_result(update, newest):  # our own orderers may be behind
        responses += await reader.ask_all(reader.others, with_config=True)
        configs = [response.config for response in responses]
        newest = _decode_newest(configs) or _decode_newest([await _read_from_peer(reader, organization)])
    if newest is not None and has_result(update, newest):
        return None
    if newest is None and not any(response.state == "forbidden" for response in responses):
        raise LedgerUnreadable(f"no node returned the configuration of channel {reader.channel}")
    return _wait_for([str(step.organization)], describe_result(update, list_owners(network)))


def _decode_newest(configs: Sequence[bytes]) -> ChannelConfig | None:
    decoded = (decode_config(config, {}) for config in configs if config)
    return max(decoded, key=lambda config: config.sequence, default=None)


async def _read_from_peer(reader: OrdererReader, organization: Organization) -> bytes:
    if is_participant(reader.network, organization, reader.channel):
        with suppress(BevelError):
            async with open_gateway(reader.network, reader.access, organization) as gateway:
                return await query_config(gateway, reader.channel)
    return b""


def read_job_wait(network: Network, step: ReleaseStep, line: str) -> OperatorWait | None:
    """See `JobWaitReader`."""
    match = _MISSING_APPROVALS.match(line.strip()) if step.chart == chart_names.COMMIT else None
    if match is None:
        return None
    missing_ids = match[1].split(", ")
    names = [one.name for one in network.organizations if not one.managed and msp_id(one) in missing_ids]
    names = names or [*list_partners(network, step.values["channel"]["name"])]
    return _wait_for(names, f"approval of chaincode {step.values['chaincode']['name']}") if names else None


def _wait_for(organizations: Sequence[str], subject: str) -> OperatorWait:
    return OperatorWait(organizations=tuple(sorted(set(organizations))), subject=subject, source="ledger")
