"""The history of a running Besu or GoQuorum network: how many validators its organizations have, and have had."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from bevel_tui.platforms.common.organizations import founder, identify_release
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.ethereum.consensus_limits import count_validators
from bevel_tui.platforms.ethereum.names import ethereum_roles
from bevel_tui.records.network import Network

_VOTERS_KEY = "voters.json"
_VOTING_KEY = "voting.json"
#: the release that publishes an organization's validators. Nobody can vote for them before it has succeeded
ANNOUNCEMENT = "announce-validators"


@dataclass(frozen=True, slots=True)
class MostValidators:
    """The founder's largest number, and the result of `list_voters`. `voting` is the result of `count_voting` while a
    deployment is incomplete."""

    of_founder: int = 0
    voters: Mapping[str, int] = field(default_factory=dict)
    voting: Mapping[str, int] | None = None


def _read(past: PermanentFacts | None) -> MostValidators:
    return past.ledger if past is not None and isinstance(past.ledger, MostValidators) else MostValidators()


def validators_of(network: Network) -> int:
    """The founder's number of validators."""
    return ethereum_roles(network, founder(network)).validators


def most_validators(past: PermanentFacts | None) -> int:
    """The largest number of validators that the founder has had."""
    return _read(past).of_founder


def list_voters(past: PermanentFacts | None, network: Network) -> dict[str, int]:
    """The organizations that vote by `besu.membership`, each with the largest number of validators that it has had.

    Empty while the genesis has all validators. Also empty for GoQuorum, and for a Besu network that keeps the votes of
    Bevel's chart, which reach the founder's validators only.
    """
    recorded = _read(past).voters
    first = founder(network)
    founded = validators_of(network if past is None else past.founding)
    if network.platform.type != "besu" or first.state == "existing":
        return {}
    has_changed = validators_of(network) != founded or most_validators(past) > founded
    is_spread = count_validators(network) > validators_of(network)
    if not (recorded or is_spread or (has_changed and network.has_current_defaults)):
        return {}
    earlier = {**recorded, first.name: max(founded, most_validators(past))}
    counts = {o.name: max(ethereum_roles(network, o).validators, earlier.get(o.name, 0)) for o in network.organizations}
    return {name: count for name, count in counts.items() if count}


def count_voting(past: PermanentFacts) -> Mapping[str, int]:
    """The most validators of each organization that the ledger may have now."""
    recorded = _read(past).voting
    return _count_wanted(past.applied) if recorded is None or past.is_complete else recorded


def _count_wanted(network: Network) -> dict[str, int]:
    counts = {o.name: ethereum_roles(network, o).validators for o in network.organizations}
    return {name: count for name, count in counts.items() if count}


def after(past: PermanentFacts, network: Network) -> MostValidators:
    """The ledger's history for a deployment of `network`. A plan changes no vote."""
    is_new = past.ledger is None and past.applied is past.founding
    voting = {founder(network).name: validators_of(network)} if is_new else count_voting(past)
    return MostValidators(
        max(most_validators(past), validators_of(network)),
        list_voters(past, network),
        None if voting == _count_wanted(network) else voting,
    )


def settle(past: PermanentFacts, releases: Mapping[str, Installed]) -> MostValidators:
    """The history with the validators that may have been voted in. Those that were to leave count until all has succeeded."""
    ledger = _read(past)
    wanted = _count_wanted(past.applied)
    if ledger.voting is None or past.is_complete:
        return replace(ledger, voting=None)
    voting = dict(ledger.voting)
    for organization in past.applied.organizations:
        step = identify_release(past.applied, organization, ANNOUNCEMENT)
        is_unannounced = organization.managed and step in releases and releases[step].progress != "done"
        if organization.name in wanted and not is_unannounced:
            voting[organization.name] = max(wanted[organization.name], voting.get(organization.name, 0))
    return replace(ledger, voting=voting)


def grew(past: PermanentFacts) -> bool:
    """Always False, because members do not need the recorded past."""
    return False


def to_data(ledger: MostValidators) -> dict[str, str]:
    """Convert the history to entries of a ConfigMap."""
    data = {"validators": str(ledger.of_founder)}
    if ledger.voters:
        data[_VOTERS_KEY] = json.dumps(ledger.voters, sort_keys=True)
    if ledger.voting is not None:
        data[_VOTING_KEY] = json.dumps(ledger.voting, sort_keys=True)
    return data


def of_data(data: Mapping[str, str], founding: Network) -> MostValidators:
    """Read the history from these entries. Raises ValueError or TypeError for invalid data."""
    voting = _read_counts(data[_VOTING_KEY]) if _VOTING_KEY in data else None
    return MostValidators(int(data.get("validators") or 0), _read_counts(data.get(_VOTERS_KEY) or "{}"), voting)


def _read_counts(text: str) -> dict[str, int]:
    return {str(name): int(count) for name, count in dict(json.loads(text)).items()}
