"""Track how many validators each organization of a running Besu or GoQuorum network has, and has ever had."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import field, replace

from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.platforms.common.history_hooks import HistoryHooks
from bevel_tui.platforms.common.membership import Member
from bevel_tui.platforms.common.organizations import founder, identify_release
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.ethereum.consensus_limits import count_validators
from bevel_tui.platforms.ethereum.names import ethereum_roles
from bevel_tui.records.network import Network

_VOTERS_KEY = "voters.json"
_VOTING_KEY = "voting.json"
#: the release that publishes an organization's validators; nobody can vote for them until it has succeeded
ANNOUNCEMENT = "announce-validators"


@dataclass(frozen=True, slots=True)
class ValidatorHistory:
    """The recorded high-water marks of the validator counts.

    `of_founder` is the most validators the founder has ever had, and `voters` is the result of `list_voters`. `voting`
    holds the result of `count_voting` while a deployment is incomplete.
    """

    of_founder: int = 0
    voters: Mapping[str, int] = field(default_factory=dict)
    voting: Mapping[str, int] | None = None
    #: the validators that this run would vote out, and that are installed but not ready; not stored
    failed_leavers: tuple[Member, ...] = field(default=(), compare=False, kw_only=True)


def _read_history(recorded_state: PermanentFacts | None) -> ValidatorHistory:
    return (
        recorded_state.ledger
        if recorded_state is not None and isinstance(recorded_state.ledger, ValidatorHistory)
        else ValidatorHistory()
    )


def validators_of(network: Network) -> int:
    """Return how many validators the founder has."""
    return ethereum_roles(network, founder(network)).validators


def count_peak_validators(recorded_state: PermanentFacts | None) -> int:
    """Return the most validators that the founder has ever had."""
    return _read_history(recorded_state).of_founder


def list_voters(recorded_state: PermanentFacts | None, network: Network) -> dict[str, int]:
    """Return the organizations that vote through `besu.membership`, mapped to their peak validator counts.

    The result is empty as long as all validators are in the genesis. It is also empty for GoQuorum, and for a Besu
    network that still uses Bevel's voting chart, whose Job can only reach the founder's validators.
    """
    recorded = _read_history(recorded_state).voters
    first = founder(network)
    founded = validators_of(network if recorded_state is None else recorded_state.founding)
    if network.platform.type != "besu" or first.state == "existing":
        return {}
    has_changed = validators_of(network) != founded or count_peak_validators(recorded_state) > founded
    is_spread = count_validators(network) > validators_of(network)
    if not (recorded or is_spread or (has_changed and network.has_current_defaults)):
        return {}
    earlier = {**recorded, first.name: max(founded, count_peak_validators(recorded_state))}
    counts = {o.name: max(ethereum_roles(network, o).validators, earlier.get(o.name, 0)) for o in network.organizations}
    return {name: count for name, count in counts.items() if count}


def count_voting(recorded_state: PermanentFacts) -> Mapping[str, int]:
    """Return, for each organization, the maximum number of its validators that may currently be active on the ledger."""
    recorded = _read_history(recorded_state).voting
    return _count_wanted(recorded_state.applied) if recorded is None or recorded_state.is_complete else recorded


def list_failed_leavers(recorded_state: PermanentFacts) -> tuple[Member, ...]:
    """Return the validators that have to be voted out, and are installed but not ready."""
    return _read_history(recorded_state).failed_leavers


def _count_wanted(network: Network) -> dict[str, int]:
    counts = {o.name: ethereum_roles(network, o).validators for o in network.organizations}
    return {name: count for name, count in counts.items() if count}


def after(recorded_state: PermanentFacts, network: Network) -> ValidatorHistory:
    """Return the history to record when `network` is deployed.

    The counts of active validators stay the same, because no votes have been cast at the time of planning.
    """
    is_new = recorded_state.ledger is None and recorded_state.applied is recorded_state.founding
    voting = {founder(network).name: validators_of(network)} if is_new else count_voting(recorded_state)
    return ValidatorHistory(
        max(count_peak_validators(recorded_state), validators_of(network)),
        list_voters(recorded_state, network),
        None if voting == _count_wanted(network) else voting,
    )


def settle(recorded_state: PermanentFacts, releases: Mapping[str, Installed]) -> ValidatorHistory:
    """Return the history updated with the validators that may have been voted in by now.

    Validators that are being removed still count until the whole deployment has succeeded.
    """
    ledger = _read_history(recorded_state)
    wanted = _count_wanted(recorded_state.applied)
    if ledger.voting is None or recorded_state.is_complete:
        return replace(ledger, voting=None)
    voting = dict(ledger.voting)
    for organization in recorded_state.applied.organizations:
        step = identify_release(recorded_state.applied, organization, ANNOUNCEMENT)
        is_unannounced = organization.managed and step in releases and releases[step].progress != "done"
        if organization.name in wanted and not is_unannounced:
            voting[organization.name] = max(wanted[organization.name], voting.get(organization.name, 0))
    return replace(ledger, voting=voting)


def grew(recorded_state: PermanentFacts) -> bool:
    """Return False, because member organizations can plan from the preset alone, without this history."""
    return False


def to_data(ledger: ValidatorHistory) -> dict[str, str]:
    """Serialize the history as ConfigMap data."""
    data = {"validators": str(ledger.of_founder)}
    if ledger.voters:
        data[_VOTERS_KEY] = json.dumps(ledger.voters, sort_keys=True)
    if ledger.voting is not None:
        data[_VOTING_KEY] = json.dumps(ledger.voting, sort_keys=True)
    return data


def of_data(data: Mapping[str, str], founding: Network) -> ValidatorHistory:
    """Parse the history from ConfigMap data. Raise ValueError or TypeError if the data is invalid."""
    voting = _read_counts(data[_VOTING_KEY]) if _VOTING_KEY in data else None
    return ValidatorHistory(int(data.get("validators") or 0), _read_counts(data.get(_VOTERS_KEY) or "{}"), voting)


def _read_counts(text: str) -> dict[str, int]:
    return {str(name): int(count) for name, count in dict(json.loads(text)).items()}


HOOKS = HistoryHooks()
