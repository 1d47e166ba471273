"""The rules of a chain that change while it runs, and how Besu's genesis file states the changes. Pure.

The founding genesis never changes, because its text identifies the ledger. A node merges the changes into a copy when it
starts (`apply_chain_rules.sh`).

All nodes must switch at the same block, but they restart one at a time, and a run can end after any of them. So a change
has two phases. First each node gets the change with its time. Then a Secret in each organization confirms it.
A node that has no confirmation shortly before that time restarts without the change, so the chain keeps its rules.

Besu reads the `block` of a transition as a time at or after the first fork that has a time, and as a block number before
it [besu: ProtocolScheduleBuilder.java]. So only a chain that stays on London gets a number: one that it cannot reach before
the time of the change. On any other chain a number would apply to the past.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from bevel_tui.platforms.ethereum.besu_settings import FORKS, Besu

#: The settings that all nodes must change at one block. The gas limit follows the proposers' target instead.
TIMED_SETTINGS = ("block_period", "empty_block_period", "evm_version")
#: the release of the Job that waits for a change, and the entry of the Secret that confirms it
CONFIRMATION = "confirm-rules"
CONFIRMED_KEY = "confirmed"
#: where a node mounts that Secret
CONFIRMATION_FOLDER = "/etc/chain-rules"

#: Seconds before a change at which a node gives it up without a confirmation, and after which nobody confirms it. A kubelet
#: needs up to 90 seconds to show a new Secret to a pod.
_WITHDRAWAL_LEAD = 30
_CONFIRMATION_LEAD = 150
_SECONDS_PER_NODE = 90
_SPARE_SECONDS = 300

#: ``proposed``: nodes may have it. ``confirmed``: it takes effect. ``reached``: a run has seen blocks that follow it
State = Literal["proposed", "confirmed", "reached"]


@dataclass(frozen=True, slots=True)
class ChainRules:
    """The values of `TIMED_SETTINGS`."""

    block_period: int
    empty_block_period: int | None
    evm_version: str

    @classmethod
    def of(cls, besu: Besu) -> ChainRules:
        """The rules that a preset asks for."""
        return cls(besu.block_period, besu.empty_block_period, besu.evm_version)


@dataclass(frozen=True, slots=True)
class RuleChange:
    """The rules from the Unix time `time` on. `room` is the number of seconds that the run had for the change.

    With `block`, the rules begin at that block instead, which comes at that time or later.
    """

    time: int
    rules: ChainRules
    room: int
    state: State = "proposed"
    block: int = 0

    @property
    def secret(self) -> str:
        """The name of the Secret that confirms the change in a namespace."""
        return f"besu-rules-{self.time}"

    @property
    def confirm_by(self) -> int:
        """The time after which nobody confirms the change."""
        return self.time - _CONFIRMATION_LEAD

    @property
    def withdraw_at(self) -> int:
        """The time at which a node without a confirmation restarts without the change."""
        return self.time - _WITHDRAWAL_LEAD


def find_change_time(withdraw_at: int) -> int:
    """The inverse of `RuleChange.withdraw_at`."""
    return withdraw_at + _WITHDRAWAL_LEAD


def choose_room(node_count: int) -> int:
    """The seconds from the start of a run until its change, in which the nodes restart one at a time."""
    return _SPARE_SECONDS + _SECONDS_PER_NODE * node_count


def estimate_delay(founding: Besu, earlier: Sequence[RuleChange], change: RuleChange) -> float:
    """The seconds from the start of a run until its change. An idle chain reaches a block number later than a busy one."""
    former = earlier[-1].rules if earlier else ChainRules.of(founding)
    slowdown = max((former.empty_block_period or 0) / former.block_period, 1) if change.block else 1
    return change.room * slowdown


def build_config(founding: Besu, changes: Sequence[RuleChange]) -> dict[str, object]:
    """The entries that these changes add to ``config`` in the genesis. None of them affects the hash of block 0."""
    config: dict[str, object] = {}
    transitions = []
    former = ChainRules.of(founding)
    for change in changes:
        rules = change.rules
        forks = FORKS[FORKS.index(former.evm_version) + 1 : FORKS.index(rules.evm_version) + 1]
        config |= {f"{fork}Time": change.time for fork in forks}
        transition: dict[str, int] = {}
        if rules.block_period != former.block_period:
            transition["blockperiodseconds"] = rules.block_period
        if rules.empty_block_period != former.empty_block_period and founding.consensus == "qbft":
            transition["emptyblockperiodseconds"] = rules.empty_block_period or 0
        if "osaka" in forks:  # as in the genesis of a new chain
            transition["pertxgaslimit"] = 0
        if transition:
            transitions.append({"block": change.block or change.time, **transition})
        former = rules
    return {**config, "transitions": {founding.consensus: transitions}} if transitions else config


def build_node_values(founding: Besu, changes: Sequence[RuleChange]) -> dict[str, str]:
    """The value ``chainRules`` of a node's release. It ignores the states, so that a confirmation restarts no node."""
    return {
        "former": _format_entries(build_config(founding, changes[:-1])),
        "latest": _format_entries(build_config(founding, changes)),
        "withdrawAt": str(changes[-1].withdraw_at),
        "secret": changes[-1].secret,
    }


def _format_entries(config: dict[str, object]) -> str:
    """Text that fits after the opening brace of an object with further entries."""
    return "".join(f"{json.dumps(key)}:{json.dumps(value, separators=(',', ':'))}," for key, value in config.items())


def format_call(former: str, latest: str, withdraw_at: str, data_path: str) -> str:
    """The line of a node's start script that calls `apply_chain_rules.sh`."""
    paths = f"/etc/genesis/genesis.json {CONFIRMATION_FOLDER}/{CONFIRMED_KEY} {data_path} /tmp/genesis.json"
    return f"apply_chain_rules '{former}' '{latest}' {withdraw_at} {paths} || exit 1"
