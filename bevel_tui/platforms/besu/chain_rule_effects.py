"""Work out how changing the block periods, the EVM version or the gas limit affects a running chain.

A change that cannot be applied to the running chain requires a new ledger. In that case, the effect explains what would
make the change possible. This module does no I/O.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from itertools import pairwise

from bevel_tui.platforms.besu import versions
from bevel_tui.platforms.besu.chain_rules import TIMED_SETTINGS, ChainRules, estimate_delay
from bevel_tui.platforms.besu.history import BesuHistory, plan_change, read_history, read_rules
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.versions.supported_node_versions import Version, format_version
from bevel_tui.platforms.common.versions.version_facts import read_current, read_since
from bevel_tui.platforms.ethereum.besu_settings import FORKS, HIGHEST_GAS_LIMIT
from bevel_tui.platforms.ethereum.consensus_limits import idle_period
from bevel_tui.records.commands import STATUS
from bevel_tui.records.effects import GENESIS, Effect, Fact, Kind, format_value, make_effect
from bevel_tui.records.network import Network

#: the values of `Effect.code` for changes that can and cannot be applied to the running chain
RULE_CHANGES = "rule-changes"
RULE_IS_FIXED = "rule-is-fixed"
#: Each block can move the gas limit by at most this fraction.
_GAS_STEP = 1 / 1024
_ADOPTED = "bevel-tui does not modify the pods or the genesis of an adopted organization"


def list_rule_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each changed rule.

    Yield another effect if the new Besu version does not support the chain's earlier rule changes.
    """
    time = read_history(recorded_state).unrecorded_change_time
    if time:
        yield _describe_forgotten_change(wanted, time)
        return
    yield from _list_timed_effects(recorded_state, wanted)
    yield from _list_gas_effects(recorded_state, wanted)
    yield from _find_incompatible_version(recorded_state, wanted)


def _describe_forgotten_change(wanted: Network, time: int) -> Effect:
    sentence = (
        f"the chain changed its rules on {datetime.fromtimestamp(time, UTC):%Y-%m-%d at %H:%M} UTC, but the new rules are missing "
        "from the network's records and nodes. To keep the ledger, restore a newer backup that includes the records"
    )
    effect = make_effect("rules-are-lost", wanted.name, sentence, "found", GENESIS)
    return effect.with_facts({Fact.LACKS_RECORDS: True})


def _make_effect(setting: str, old: object, new: object, kind: Kind, reason: str) -> Effect:
    code = RULE_CHANGES if kind in ("note", "warning") else RULE_IS_FIXED
    consent = "" if kind == "never" else GENESIS
    return Effect(f"platform.{setting}", format_value(old), format_value(new), kind, consent, reason, code, setting)


def _list_timed_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    change = plan_change(recorded_state, wanted)
    old = read_rules(recorded_state)
    if change is None:
        return
    obstacle = _find_obstacle(recorded_state, wanted, old, change.rules)
    rollout_obstacle = _find_rollout_obstacle(recorded_state, wanted, change.rules)
    facts = {
        Fact.NEEDS_ALL_VALIDATORS: True,
        Fact.BEGUN: change.rules == read_history(recorded_state).interrupted_rules,
    }
    minutes = math.ceil(
        estimate_delay(versions.read_settings(recorded_state.founding), read_history(recorded_state).changes, change)
        / 60
    )
    start = f"the change takes effect about {minutes} minutes after the deployment starts"
    for setting in TIMED_SETTINGS:
        old_value = getattr(old, setting)
        new_value = getattr(change.rules, setting)
        if old_value == new_value:
            continue
        if obstacle:
            yield _make_effect(setting, old_value, new_value, "found", obstacle)
        elif rollout_obstacle:
            yield _make_effect(setting, old_value, new_value, "never", rollout_obstacle).with_facts(facts)
        elif setting == "evm_version":
            code_limit = ". Contract creation code will be limited to 49,152 bytes"
            reason = f"{start}. A fork cannot be undone{code_limit if old_value == FORKS[0] else ''}"
            fork = _make_effect(setting, old_value, new_value, "warning", reason)
            yield replace(fork, is_one_way=True).with_facts(facts)
        else:
            yield _make_effect(setting, old_value, new_value, "note", start).with_facts(facts)


def _find_obstacle(recorded_state: PermanentFacts, wanted: Network, old: ChainRules, new: ChainRules) -> str:
    """Return the reason why the running chain cannot switch to the `new` rules, or "" if it can."""
    besu = versions.read_settings(wanted)
    ledger = read_history(recorded_state)
    if _has_unfinished_change(ledger):
        return "the previous rule change has not finished; to keep the ledger, redeploy that preset first"
    if FORKS.index(new.evm_version) < FORKS.index(old.evm_version):
        return "a fork cannot be undone"
    if besu.consensus == "clique":
        return "bevel-tui can only change the rules of a running QBFT or IBFT 2.0 chain"
    if besu.transaction_manager == "tessera" and new.evm_version != old.evm_version:
        return "private transactions with Tessera have not been tested with later forks"
    for network in (recorded_state.deployed, wanted):
        if not _supports_transition(versions.read_version(network), besu.consensus, old, new):
            return (
                f"Besu {versions.read_settings(network).version} cannot make this change. To keep the ledger, first deploy "
                f"platform.version: {read_current('besu')} on its own, then this change"
            )
    return ""


def _find_rollout_obstacle(recorded_state: PermanentFacts, network: Network, new: ChainRules) -> str:
    """Return the reason why this run cannot deliver a change to all nodes, or "" if it can."""
    if any(organization.state == "existing" for organization in network.organizations):
        return _ADOPTED
    others = [organization.name for organization in network.organizations if not organization.managed]
    if others:
        return (
            f"all nodes must receive the change before it takes effect, and this run cannot confirm that for {', '.join(others)}. "
            "A node that misses it would fork off. A single operator with access to all clusters must deploy it"
        )
    ledger = read_history(recorded_state)
    if new.evm_version == FORKS[0] and ledger.observed_at and ledger.head is None:
        return (
            "the change requires the latest block number, but no running node reported it. Deploy when "
            f"`{STATUS.spell()}` shows new blocks; you need permission for pods/portforward"
        )
    return ""


def _has_unfinished_change(ledger: BesuHistory) -> bool:
    # Whether an interrupted run confirmed its change is only known once the clusters have been read.
    if not ledger.changes or not ledger.observed_at:
        return False
    last = ledger.changes[-1]
    return last.state == "proposed" or (last.state == "confirmed" and bool(last.block))


def _supports_transition(version: Version | None, consensus: str, old: ChainRules, new: ChainRules) -> bool:
    """Return whether a Besu version supports the transition from the `old` rules to the `new` ones."""
    needs_time = old.block_period != new.block_period and new.evm_version != FORKS[0]
    return (
        new.evm_version in versions.list_working_forks(version, consensus)
        and (not needs_time or versions.has_change(version, "timed_transitions"))
        and (old.empty_block_period == new.empty_block_period or versions.has_change(version, "empty_block_period"))
    )


def _find_incompatible_version(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Refuse a Besu version that does not support the chain's earlier rule changes.

    For example, an older version would read a timestamp as a block number and reject the chain's blocks.
    """
    old = versions.read_settings(recorded_state.deployed)
    new = versions.read_settings(wanted)
    version = versions.read_version(wanted)
    changes = read_history(recorded_state).changes
    if old.version == new.version or version is None:
        return
    rules = [ChainRules.of(versions.read_settings(recorded_state.founding)), *(change.rules for change in changes)]
    if not all(_supports_transition(version, new.consensus, earlier, later) for earlier, later in pairwise(rules)):
        reason = "this version does not support the rule changes that the chain has already made"
        yield Effect("platform.version", old.version, new.version, "never", "", reason)


def _list_gas_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    old = versions.read_settings(recorded_state.deployed).gas_limit
    besu = versions.read_settings(wanted)
    if old == besu.gas_limit:
        return
    if any(organization.state == "existing" for organization in wanted.organizations):
        yield _make_effect("gas_limit", old, besu.gas_limit, "found", _ADOPTED)
        return
    if not versions.has_change(versions.read_version(wanted), "proportional_gas_limit"):
        needed = format_version(read_since("besu", "proportional_gas_limit"))
        reason = f"Besu {besu.version} changes the gas limit too slowly. To keep the ledger, use platform.version {needed} or later"
        yield _make_effect("gas_limit", old, besu.gas_limit, "found", reason)
        return
    blocks = math.ceil(abs(math.log((besu.gas_limit or HIGHEST_GAS_LIMIT) / (old or HIGHEST_GAS_LIMIT))) / _GAS_STEP)
    reason = (
        f"each block moves the limit by 1/1024, so the new limit is reached after about {blocks:,} blocks, "
        f"or {_format_duration(blocks * idle_period(besu))} on an idle chain"
    )
    if not all(organization.managed for organization in wanted.organizations):
        reason += ", provided that all validator operators deploy the same limit"
    yield _make_effect("gas_limit", old, besu.gas_limit, "note", reason)


def _format_duration(seconds: float) -> str:
    return f"{math.ceil(seconds / 60)} min" if seconds < 7200 else f"{round(seconds / 3600)} hours"
