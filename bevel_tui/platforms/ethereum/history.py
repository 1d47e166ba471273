"""The history of a running Besu or GoQuorum network: the largest numbers of validators that its organizations have had."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field

from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import Past
from bevel_tui.platforms.ethereum.consensus_limits import count_validators
from bevel_tui.platforms.ethereum.names import ethereum_roles
from bevel_tui.records.network import Network

_VOTERS_KEY = "voters.json"


@dataclass(frozen=True, slots=True)
class MostValidators:
    """The founder's largest number, and the result of `list_voters`."""

    of_founder: int = 0
    voters: Mapping[str, int] = field(default_factory=dict)


def _read(past: Past | None) -> MostValidators:
    return past.ledger if past is not None and isinstance(past.ledger, MostValidators) else MostValidators()


def validators_of(network: Network) -> int:
    """The founder's number of validators."""
    return ethereum_roles(network, founder(network)).validators


def most_validators(past: Past | None) -> int:
    """The largest number of validators that the founder has had."""
    return _read(past).of_founder


def list_voters(past: Past | None, network: Network) -> dict[str, int]:
    """The organizations that vote by `besu.membership`, each with the largest number of validators that it has had.

    Empty while the genesis has all validators. Also empty for GoQuorum, and for a Besu network that keeps the votes of
    Bevel's chart, which reach the founder's validators only.
    """
    recorded, first = _read(past).voters, founder(network)
    founded = validators_of(network if past is None else past.founding)
    has_changed = validators_of(network) != founded or most_validators(past) > founded
    is_spread = count_validators(network) > validators_of(network)
    if network.platform.type != "besu" or first.state == "existing":
        return {}
    if not (recorded or is_spread or (has_changed and network.has_current_defaults)):
        return {}
    earlier = {**recorded, first.name: max(founded, most_validators(past))}
    counts = {o.name: max(ethereum_roles(network, o).validators, earlier.get(o.name, 0)) for o in network.organizations}
    return {name: count for name, count in counts.items() if count}


def after(past: Past, network: Network) -> MostValidators:
    """The ledger's history after `network` has been applied."""
    return MostValidators(max(most_validators(past), validators_of(network)), list_voters(past, network))


def grew(past: Past) -> bool:
    """Always False, because members do not need the recorded past."""
    return False


def to_data(ledger: MostValidators) -> dict[str, str]:
    """Convert the history to entries of a ConfigMap."""
    voters = {_VOTERS_KEY: json.dumps(ledger.voters, sort_keys=True)} if ledger.voters else {}
    return {"validators": str(ledger.of_founder), **voters}


def of_data(data: Mapping[str, str], founding: Network) -> MostValidators:
    """Read the history from these entries. Raises ValueError or TypeError for invalid data."""
    voters = dict(json.loads(data.get(_VOTERS_KEY) or "{}"))
    return MostValidators(int(data.get("validators") or 0), {str(name): int(count) for name, count in voters.items()})
