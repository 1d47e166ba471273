"""Build the genesis fields that Bevel's chart has no values for.

The genesis Job merges them into the file it creates.
"""

from __future__ import annotations

from bevel_tui.platforms.ethereum.besu_settings import FORKS, Besu
from bevel_tui.platforms.ethereum.consensus_limits import REQUEST_TIMEOUT

#: the name of the patch, and the Helm value that it reads
GENESIS_ADDITIONS = "besu-genesis-additions"
ADDITIONS_VALUE = "rawGenesisConfig.additions"

_WEI_PER_ETHER = 10**18
#: the minimum timeout of a QBFT round, in seconds
_SHORTEST_TIMEOUT = 4


def build_additions(besu: Besu) -> dict[str, object]:
    """Return the fields of genesis.json that differ from what the chart generates, which may be none."""
    forks = FORKS[1 : FORKS.index(besu.evm_version) + 1]
    config: dict[str, object] = {f"{fork}Time": 0 for fork in forks}
    consensus = {}
    if "osaka" in forks:
        # Osaka would otherwise cap a transaction at 16.8 million gas, regardless of the block gas limit.
        consensus["pertxgaslimit"] = 0
    if besu.empty_block_period and besu.consensus == "qbft":
        # If the proposer is down, validators wait for the empty block period and then for the timeout, even when
        # transactions are pending [besu: QbftBlockHeightManager.java].
        timeout = min(max(2 * besu.block_period, _SHORTEST_TIMEOUT), REQUEST_TIMEOUT)
        consensus |= {"emptyblockperiodseconds": besu.empty_block_period, "requesttimeoutseconds": timeout}
    if consensus:
        config[besu.consensus] = consensus
    additions = {
        "config": config,
        "gasLimit": None if besu.gas_limit is None else hex(besu.gas_limit),
        "alloc": {
            account.address.lower(): {"balance": hex(account.ether * _WEI_PER_ETHER)} for account in besu.accounts
        },
    }
    return {field: content for field, content in additions.items() if content}
