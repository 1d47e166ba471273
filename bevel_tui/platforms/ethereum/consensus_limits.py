"""Calculate how long a healthy chain may go without a block, and how many validators it needs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.names import ethereum_roles
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

#: seconds between blocks on an idle GoQuorum chain with QBFT (quorum-genesis, emptyBlockPeriod)
EMPTY_BLOCK_PERIOD = 60
#: the maximum seconds before validators first switch to another proposer (both genesis charts, requesttimeoutseconds)
REQUEST_TIMEOUT = 20
_MOST_FAILED_ROUNDS = 2
#: a chain that needs more rounds than this is down for its clients, even if it resumes afterwards
_MOST_DOUBTFUL_ROUNDS = 3

#: the minimum number of validators that tolerates one failure
BFT_VALIDATORS = 4


def count_validators(network: Network) -> int:
    """Return the total number of validators across all organizations."""
    return sum(ethereum_roles(network, organization).validators for organization in network.organizations)


def idle_period(platform: Besu | Quorum) -> float:
    """Return the number of seconds between blocks when there are no transactions."""
    if isinstance(platform, Besu) and platform.genesis:
        return float(platform.genesis.idle_period)
    empty_period = (platform.empty_block_period or 0) if isinstance(platform, Besu) else EMPTY_BLOCK_PERIOD
    return float(max(platform.block_period, empty_period if platform.consensus == "qbft" else 0))


def longest_pause(network: Network) -> float:
    """Return the longest gap between blocks on an idle chain, in seconds, or 0 on platforms without validators.

    This assumes that as many validators are down as the chain tolerates. Each failed round takes twice as long as the
    previous one.
    """
    if not isinstance(network.platform, Besu | Quorum):
        return 0.0
    failing = max(min((count_validators(network) - 1) // 3, _MOST_FAILED_ROUNDS), 0)
    if network.platform.joins_chain:
        failing = _MOST_FAILED_ROUNDS  # the partners can add validators at any time
    return _add_rounds(network.platform, failing)


def find_pause(network: Network, failing: int) -> float:
    """Return the longest gap before the next block, given that its first `failing` proposers may be down."""
    return max(longest_pause(network), _add_rounds(read_settings(network), min(failing, _MOST_DOUBTFUL_ROUNDS)))


def _add_rounds(platform: Besu | Quorum, failing: int) -> float:
    timeout = platform.genesis.request_timeout if isinstance(platform, Besu) and platform.genesis else REQUEST_TIMEOUT
    return idle_period(platform) + timeout * ((1 << failing) - 1)


def count_needed_votes(network: Network, validators: int) -> int:
    """Return how many of the `validators` must vote with the network's consensus protocol."""
    return quorum(validators, read_settings(network).consensus)


def can_vote_back(network: Network) -> bool:
    """Return whether a deployment can vote a validator in again. Bevel's own voting chart only runs once."""
    is_own = all(organization.managed and organization.state == "new" for organization in network.organizations)
    return (
        network.platform.type == "besu" and is_own and network.has_current_defaults and not network.platform.joins_chain
    )


def quorum(validators: int, consensus: str) -> int:
    """Return how many of the `validators` must be running for the chain to create blocks."""
    return max(1, validators // 2 + 1 if consensus == "clique" else -(-2 * validators // 3))


def describe_cluster_loss(network: Network) -> Iterator[str]:
    """Yield a note saying which clusters the ledger cannot afford to lose, unless there is only one cluster."""
    counts: Counter[str] = Counter()
    for organization in network.organizations:
        counts[organization.cluster] += ethereum_roles(network, organization).validators
    if len(counts) < 2 or network.platform.joins_chain:
        return
    total = counts.total()
    needed = quorum(total, read_settings(network).consensus)
    critical = [f"{cluster} (it has {count})" for cluster, count in counts.items() if total - count < needed]
    fact = f"Blocks need {needed} of {total} validators, so the ledger"
    yield (
        f"{fact} stops with the loss of cluster {join_names(critical, 'or')}"
        if critical
        else f"{fact} survives the loss of any one cluster, unless others are voted in"
    )
